# SPDX-License-Identifier: Apache-2.0
"""The whole node side: grpcio as the kubelet, a real containerd, and every daemon as it ships, but dmgr-dummy
where the kernel makes no dummy links: then they are ifb links; the test VM has both. A claim is prepared, its pod's sandbox is made by CRI and ended, the claim is unprepared,
and nothing is left."""
import json
import os
import pathlib
import uuid
from collections import Counter

import pytest

import netclaim as nc
import procs as procs_module
from crilib import leaves_refused_sandboxes
from netclaim import opaque, result

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]

DAEMONS = ("statd", "netnsd", "dmgr-dummy", "draplugind", "nrihookd")


class Node(nc.Netclaim):
    """Netclaim inside the lab: its network namespace is the node's."""

    def __init__(self, procs, rundir, lab, kind):
        super().__init__(procs, rundir)
        self.lab = lab
        self.kind = kind
        self.cdi_dir = lab.run / "cdi"
        self.daemons = {}

    def start(self, name):
        # the runtime's /run is the lab's own; everything else is the same inside and outside
        starters = {
            "statd": self.start_statd,
            "netnsd": lambda: self.start_netnsd(via=self.lab.via),
            "dmgr-dummy": lambda: self.start_dummy(via=self.lab.via, kind=self.kind),
            "draplugind": self.start_draplugind,
            "nrihookd": lambda: self.start_nrihookd("--nri-socket", self.lab.nri_socket, via=self.lab.via),
        }
        self.daemons[name] = starters[name]()

    def start_all(self):
        for name in DAEMONS:
            self.start(name)
        self.wait_working()

    def wait_working(self):
        self.wait_peer("netnsd", "connected", 20)
        self.wait_peer("dmgr-dummy", "published", 20)
        self.wait_peer("nrihookd", "registered", 20)

    def restart_all(self):
        for name in reversed(DAEMONS):
            self.daemons[name].stop(20)
        self.start_all()

    def host_links(self):
        """Names of the node's links, but for those that the pods' network is made of."""
        names = [link["ifname"] for link in json.loads(self.lab.check("ip", "-j", "link"))]
        return sorted(n for n in names if n != "labbr0" and not n.startswith("veth"))

    def descriptors(self):
        """How many descriptors of which kind each daemon has open."""
        def of(pid):
            return sorted(held.split("[")[0] for held in procs_module.paths_held_by(pid) if "dra-" not in held)
        return {name: of(process.pid) for name, process in self.daemons.items()}


@pytest.fixture
def node(procs, rundir, lab, pytestconfig):
    node = Node(procs, rundir, lab, "ifb" if pytestconfig.why_no_dummy else "dummy")
    node.start_all()
    return node


class World:
    """One claim of one pod, step by step."""

    def __init__(self, node, kubelet, name="c1", config=(), results=None):
        self.node = node
        self.kubelet = kubelet
        self.pod_uid = str(uuid.uuid4())
        self.claim = nc.Claim(node, name, results or [result("dummy0")], config=config, pod_uid=self.pod_uid)
        self.pod = None

    def prepare(self):
        entry = self.kubelet.prepare([self.claim.ref])[self.claim.uid]
        assert "error" not in entry, entry
        return entry["devices"]

    def run(self):
        self.pod = self.node.lab.pod("pod1", self.pod_uid)

    def stop(self):
        self.pod.stop()

    def remove(self):
        self.pod.remove()

    def unprepare(self):
        assert "error" not in self.kubelet.unprepare([self.claim.ref])[self.claim.uid]

    def link(self, name="net1"):
        link, = json.loads(self.pod.ip("-j", "-d", "link", "show", name))
        return link

    def sysctl(self, leaf):
        return self.node.lab.check("nsenter", f"--net={self.pod.netns()}", "cat", f"/proc/sys/net/{leaf}").strip()


CONFIG = [opaque({"podIfName": "net1", "interfaceSysctlIPv4": {"arp_filter": "1"},
                  "interfaceSysctlIPv6": {"accept_ra": "0", "addr_gen_mode": "1"}})]


@pytest.fixture
def kubelet(node):
    with node.kubelet() as kubelet:
        kubelet.register(20)
        yield kubelet


@pytest.fixture
def world(node, kubelet):
    return World(node, kubelet, config=CONFIG)


def assert_attached(world):
    link = world.link()
    assert link["linkinfo"]["info_kind"] == world.node.kind and "UP" in link["flags"]
    assert world.claim.uid in link["ifalias"]
    assert world.sysctl("ipv4/conf/net1/arp_filter") == "1"
    assert world.sysctl("ipv6/conf/net1/accept_ra") == "0"
    assert "inet6" not in world.pod.ip("addr", "show", "net1"), "it was told to make no address before it was up"
    assert "dummy0" not in world.node.host_links()


def assert_nothing_left(world, links):
    assert world.node.rows() == [] and world.node.files_left() == []
    assert world.node.host_links() == links


def test_a_pod_with_a_claim(world):
    node = world.node
    world.unprepare()  # of nothing: the kubelet's connection is there from here on
    links, descriptors = node.host_links(), node.descriptors()
    device, = world.prepare()
    assert "dummy0" in node.host_links()
    world.run()
    assert_attached(world)
    world.pod.start_container(cdi_devices=device["cdi_device_ids"])
    world.stop()
    assert "dummy0" not in node.host_links() and "net1" not in node.host_links(), "nothing is moved"
    world.remove()
    world.unprepare()
    assert_nothing_left(world, links)
    # one that was about to be closed may be among those of before
    procs_module.wait_for(lambda: all(Counter(held) <= Counter(descriptors[name]) for name, held in node.descriptors().items()), 5,
                          lambda: f"{descriptors}, not {node.descriptors()}")


@pytest.mark.needs_dummy
@pytest.mark.second_tier("dummy links")
def test_a_pod_with_a_dummy_link(world):
    """The same with dmgr-dummy itself, which the test VM can run."""
    test_a_pod_with_a_claim(world)


def test_the_container_sees_its_metadata(world):
    device, = world.prepare()
    world.run()
    container = world.pod.start_container(cdi_devices=device["cdi_device_ids"])
    pid = world.node.lab.cri.container_info(container)["pid"]
    path = f"/proc/{pid}/root/var/run/kubernetes.io/dra-device-attributes/resourceclaims/c1/net/{nc.DRIVER}-metadata.json"
    metadata, _ = json.JSONDecoder().raw_decode(world.node.lab.check("cat", path))
    entry, = metadata["requests"][0]["devices"]
    assert entry["networkData"] == {"interfaceName": "net1", "hardwareAddress": world.link()["address"]}
    assert entry["attributes"]["pool"] == {"string": "fast-net"}
    world.stop()
    world.remove()
    world.unprepare()


@pytest.mark.parametrize("at", range(4), ids=["after-nothing", "after-prepare", "after-attach", "after-detach"])
def test_all_daemons_restart_between_two_steps(world, at):
    node = world.node
    links = node.host_links()
    for number, step in enumerate((world.prepare, world.run, world.stop, world.unprepare)):
        if number == at:
            node.restart_all()
            world.kubelet.register(20)
        step()
        if step == world.run:  # pylint: disable=comparison-with-callable
            assert_attached(world)
    world.remove()
    assert_nothing_left(world, links)


@pytest.mark.parametrize("name", DAEMONS)
def test_one_daemon_is_killed_between_all_steps(world, name):
    node = world.node
    links = node.host_links()
    for step in (world.prepare, world.run, world.stop, world.unprepare):
        step()
        node.daemons[name].kill()
        node.start(name)
        node.wait_working()
        if name == "draplugind":
            world.kubelet.register(20)
    world.remove()
    assert_nothing_left(world, links)


def test_a_link_that_is_gone_is_made_again(world):
    world.prepare()
    assert world.claim.status
    world.node.lab.check("ip", "link", "del", "dummy0")
    world.run()
    assert_attached(world)
    entry, = world.claim.status
    assert [(c["type"], c["status"]) for c in entry["conditions"]] == [("Ready", "True"), ("NetworkReady", "True")]
    world.node.daemons["statd"].wait_log("allocated device link not found; re-creating on demand")
    world.stop()
    world.remove()
    world.unprepare()


def test_a_name_that_the_network_has_taken(node, kubelet):
    if leaves_refused_sandboxes(node.daemons["nrihookd"]):
        pytest.skip("this containerd leaks a sandbox whose hook fails (fixed in 2.2.6); shown on 1.7")
    world = World(node, kubelet, config=[opaque({"podIfName": "eth0"})])
    world.prepare()
    with pytest.raises(Exception, match='interface name collision.*"eth0" already exists') as error:
        world.run()
    assert "Set another podIfName" in str(error.value)
    assert "dummy0" in node.host_links(), "the device stays"
    world.unprepare()
    procs_module.wait_for(lambda: "dummy0" not in node.host_links(), what="the deletion of the link, after the answer")


def test_vlan_is_refused(node, kubelet):
    world = World(node, kubelet, config=[opaque({"vlan": 100})])
    entry = kubelet.prepare([world.claim.ref])[world.claim.uid]
    assert "vlan" in entry["error"] and "dummy" in entry["error"]
    assert "dummy0" not in node.host_links() and node.rows() == []


def test_pods_without_claims_and_of_the_hosts_network(node):
    for options in ({}, {"host_network": True}):
        pod = node.lab.pod("other", **options)
        pod.stop()
        pod.remove()


def test_two_claims_and_a_second_sandbox_of_the_same_pod(node, kubelet):
    a = World(node, kubelet, "a", [opaque({"podIfName": "net1"})])
    b = World(node, kubelet, "b", [opaque({"podIfName": "net2"})], [result("dummy1")])
    b.claim.object["status"]["reservedFor"][0]["uid"] = a.pod_uid
    b.claim.write()
    links = node.host_links()
    a.prepare()
    b.prepare()
    for _ in range(2):
        a.run()
        assert {a.link("net1")["linkinfo"]["info_kind"], a.link("net2")["linkinfo"]["info_kind"]} == {node.kind}
        a.stop()
        a.remove()
    a.unprepare()
    b.unprepare()
    assert_nothing_left(a, links)


def test_runtime_restarts_under_a_running_pod(world):
    node = world.node
    links = node.host_links()
    world.prepare()
    world.run()
    node.lab.kill_runtime()
    node.wait_peer("nrihookd", "connecting", 20)
    node.lab.start_runtime()
    node.wait_peer("nrihookd", "registered", 20)
    assert_attached(world)
    world.stop()
    world.remove()
    world.unprepare()
    assert_nothing_left(world, links)


def test_pod_that_started_while_the_hook_was_away_is_attached_late(world):
    node = world.node
    world.prepare()
    node.daemons["nrihookd"].stop(20)
    world.run()
    node.start("nrihookd")
    node.daemons["nrihookd"].wait_log(r"late attach: 1 device\b", 20)
    assert_attached(world)
    world.stop()
    world.remove()
    world.unprepare()


def test_reads_only_its_own_files(node):
    """What the daemons hold open outside of netclaim's directories."""
    for process in node.daemons.values():
        for target in procs_module.paths_held_by(process.pid):
            if target.startswith("/"):
                assert target == "/dev/null" or target.startswith("/proc/") or \
                    node.directory in pathlib.Path(target).parents, (process.name, target)
