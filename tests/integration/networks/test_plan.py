# SPDX-License-Identifier: Apache-2.0
"""A node's example pods, and `statctl plan`. Real pods are the measure of both."""

import json
import os
import random
import subprocess

import pytest

import mprpc
import small_kernel
from lan_node import LanNode
from planning_node import BRIDGE, JUMBO, SMALL, UNPLUGGED, PlanningNode, config_of
from procs import BUILD, STATD_USER, children_of, paths_held_by, wait_for
from world import LAN_SUBNETS, ROUTER, UPLINK, configure
from world_node import FUNCTIONS, PORT, PORT_ADDRESS

pytestmark = pytest.mark.needs_root

LAN = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.209"}


@pytest.fixture
def node(procs, rundir, world):
    return PlanningNode(procs, rundir, world)


def reasons(network):
    return " ".join(group["reason"] for group in network["nodes"]["notOffering"])


MISTAKES = {
    "mtu": ({"parameters": {"interface": {"mtu": 9000}}}, "parameters.interface.mtu: 9000 is more"),
    "short mtu": ({"mtu": 9000}, f"start: mtu: 9000 is more than the 1500 of parent {UPLINK}"),
    "sysctl": ({"parameters": {"interfaceSysctlIPv4": {"arp_ignor": "1"}}}, "no such sysctl"),
    "value": ({"parameters": {"interfaceSysctlIPv4": {"rp_filter": "on"}}}, 'rp_filter = "on"'),
    "parent": ({"parent": "eth9"}, "parent eth9: the node has no interface"),
    "carrier": ({"parent": UNPLUGGED}, f"parent {UNPLUGGED} has no carrier"),
    "no bridge": ({"type": "bridge", "parent": UPLINK}, "bridge"),
    "adapter": ({"type": "sriov", "parent": "ens9*"}, "no physical function with SR-IOV matches"),
}


@pytest.mark.parametrize("mistake", MISTAKES)
def test_plan_and_statd_name_the_same_cause(node, mistake):
    fields, cause = MISTAKES[mistake]
    before = node.kernel_state()
    done = node.plan(LAN | fields)
    assert done.returncode == 4 and cause in done.stdout, done.stdout + done.stderr
    assert "lan: new; 0 of 1 node can offer it" in done.stdout
    assert node.kernel_state() == before
    node.start(LAN | fields)
    assert cause in node.wait_unavailable("lan")
    assert node.start_pod("lan").returncode != 0


def test_devices_stay_offered_for_a_claim_that_overrides_the_setting(node):
    node.start(LAN | {"mtu": 9000, "count": 2})
    node.wait_note("network lan: no pod can start: mtu: 9000")
    assert len(node.offered()) == 2
    assert node.run(node.world.pod(), {"interface": {"mtu": 1400}}, "true").returncode == 0


def test_example_follows_the_parent(node):
    node.start(LAN | {"mtu": 9000})
    node.wait_unavailable("lan")
    node.host.ip(f"link set {UPLINK} mtu 9000")
    wait_for(lambda: not node.why_unavailable("lan"), 4, "the network, before a timer's retry")
    node.host.ip(f"link set {UPLINK} mtu 1400")
    assert "the 1400 of parent" in node.wait_unavailable("lan")


@pytest.mark.parametrize("kind, fields", [("macvlan", {}), ("vlan", {"vlan": 20})])
def test_kernel_without_the_module(node, tmp_path, kind, fields):
    node.configure(config_of([LAN | fields]))
    node.start_statd("--standalone", hook=False)
    node.start_daemon("netnsd")
    node._start("dmgr-macvlan", via=node.host.inside(*small_kernel.without(tmp_path, kind)))
    node.wait_ready()
    assert f"the node's kernel has no {kind}" in node.wait_unavailable("lan")


DPDK = {"name": "dpdk", "type": "sriov", "parent": PORT, "parameters": {"driver": "vfio-pci"}}
NO_MODULE = "no pod can start: driver: the node has not loaded the module vfio-pci"


def test_dpdk_network_needs_the_module_and_an_iommu(node):
    before = node.kernel_state()
    assert NO_MODULE in reasons(node.planned(DPDK)["dpdk"])
    module = node.tree.drivers / "vfio-pci"
    module.mkdir()
    assert "no IOMMU protects the node" in reasons(node.planned(DPDK)["dpdk"])
    for group, address in enumerate(FUNCTIONS.values()):
        node.tree.set_group(address, group)
    assert node.planned(DPDK)["dpdk"]["result"] == "good"

    module.rmdir()
    node.start(DPDK)
    assert NO_MODULE in node.wait_unavailable("dpdk")
    node.wait_note(f"network dpdk: {NO_MODULE}")
    assert "modprobe vfio-pci" in node.start_pod("dpdk").stderr
    assert NO_MODULE in node.why_unavailable("dpdk")
    module.mkdir()
    wait_for(lambda: not node.why_unavailable("dpdk"), 30, "the next example pod")
    assert node.kernel_state() == before
    assert not list(node.tree.path.glob("devices/**/driver_override"))


def test_dpdk_network_of_functions_that_are_bound_already(node):
    for name, address in FUNCTIONS.items():
        node.tree.remove_netdev(address, name)
        node.tree.bind(address, "vfio-pci")
    assert "no IOMMU protects the node" in reasons(node.planned(DPDK)["dpdk"])
    for group, address in enumerate(FUNCTIONS.values()):
        node.tree.set_group(address, group)
    assert node.planned(DPDK)["dpdk"]["result"] == "good"


def test_rdma_network_of_functions_without_rdma(node):
    roce = {"name": "roce", "type": "sriov", "parent": PORT, "parameters": {"rdma": True}}
    why = reasons(node.planned(roce)["roce"])
    assert "no pod can start: rdma: " in why and "has no RDMA" in why


def test_example_sends_no_packet_and_leaves_no_namespace(node, world):
    def received():
        link = json.loads(world.peer.ip(f"-j -s link show far-{JUMBO}"))[0]
        return link["stats64"]["rx"]["packets"]

    node.host.run("sysctl", "-w", f"net.ipv6.conf.{JUMBO}.disable_ipv6=1")  # the node's own packets
    before = received()
    node.start(LAN | {"parent": JUMBO, "gateway": ROUTER[0]}, {"name": "last", "mtu": 9000})
    node.wait_unavailable("last")
    assert (node.why_unavailable("lan"), received()) == (None, before)
    own = os.readlink(f"/proc/{node.running('netnsd').pid}/ns/net")

    def foreign_namespaces():
        held = {name for process in node.daemons.values() for name in paths_held_by(process.pid)}
        return {name for name in held if name.startswith("net:")} - {own}

    # a daemon may still be closing the namespace of the last example pod
    wait_for(lambda: not foreign_namespaces(), 10, "the end of the example pods")


def test_plan_leaves_the_links_of_the_running_manager(node, procs):
    """A manager deletes the link for hostAccess when no network has that setting."""
    node.start(LAN | {"hostAccess": True})
    hold(node, procs, "lan")
    before = node.kernel_state()
    assert any(link["ifname"].startswith("nc") for link in before[0])
    assert node.planned({"name": "other"})["other"]["result"] == "good"
    assert node.kernel_state() == before


def test_plan_creates_no_vfs_and_brings_no_port_up(node):
    node.tree.pf("0000:5e:00.0", "port1", total=4)
    node.world.cable("port1")
    before = node.kernel_state()
    [network] = node.planned({"name": "fast", "type": "sriov", "parent": "port1"}).values()
    [unsure] = network["nodes"]["notChecked"]
    assert network["result"] == "not-checked" and "would be" in unsure["reason"]
    assert (node.tree.dir("0000:5e:00.0") / "sriov_numvfs").read_text().strip() == "0"
    assert (node.tree.dir(PORT_ADDRESS) / "sriov_numvfs").read_text().strip() == "2"
    assert node.kernel_state() == before


def test_daemons_of_a_killed_plan_end(node):
    path = node.directory / "many.json"
    path.write_text(json.dumps(config_of({"name": f"n{i}", "count": 1} for i in range(250))))
    argv = node.host.inside(BUILD / "statctl", "--runtime-dir", node.runtime_dir, "plan", path)
    with subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as plan:

        def is_trying():
            names = os.listdir(directory := f"/proc/{plan.pid}/fd")
            return any(os.path.exists(f"{directory}/{n}/") or is_netns(directory, n) for n in names)

        # before it becomes statctl, nsenter has a namespace open too
        wait_for(lambda: len(children_of(plan.pid)) == 2, 10, "the daemons")
        wait_for(is_trying, 10, "the first example pod")
        plan.kill()
        plan.communicate(timeout=10)  # the daemons have its standard error


def is_netns(directory, name):
    try:
        return os.readlink(f"{directory}/{name}").startswith("net:")
    except FileNotFoundError:
        return False


# --- running pods


def hold(node, procs, network, name="web"):
    options = "--runtime-dir", node.runtime_dir, "--statd-user", STATD_USER, "--name", name
    more = "--network", network, "--netns", node.world.pod().path
    procs.start("netclaim-run", *options, *more, via=node.host.inside(), name=f"run-{name}")
    wait_for(lambda: any(row.get("State") == "attached" for row in node.rows()), 10, node.rows)


CHANGES = {
    "route": ({"routes": [{"destination": "10.5.0.0/16", "gateway": ROUTER[0]}]}, "changing", 0),
    "sysctl": ({"parameters": {"interfaceSysctlIPv4": {"rp_filter": "2"}}}, "changing", 0),
    "macSpoofCheck": ({"macSpoofCheck": True}, "changing", 0),
    "addressSpace": ({"addressSpace": "lab"}, "changing", 0),
    "replacesResource": ({"replacesResource": "example.com/lan"}, None, 0),
    "parent": ({"parent": JUMBO}, "keepingOldSettings", 0),
    "name in the pod": ({"parameters": {"podIfName": "lan0"}}, "keepingOldSettings", 0),
    "count": ({"count": 9}, None, 0),
    "mtu": ({"mtu": 9000}, "notStartingAgain", 4),
    "limits": ({"limits": [{"namespaces": ["team"]}]}, "notStartingAgain", 4),
    "renamed": ({"name": "office"}, "notStartingAgain", 4),
}


def test_what_a_change_does_to_running_pods(node, procs):
    node.start(LAN)
    hold(node, procs, "lan")
    assert node.planned(LAN)["lan"]["change"] == "unchanged"
    for name, (fields, effect, status) in CHANGES.items():
        done = node.plan(LAN | fields, more=["-o", "json"])
        [network] = [n for n in json.loads(done.stdout)["networks"] if n["name"] == "lan"]
        affected = {key: pods for key, pods in network["pods"].items() if pods}
        assert affected == ({effect: ["netclaim-run/web"]} if effect else {}), name
        assert network["change"] == ("removed" if name == "renamed" else "changed"), name
        assert done.returncode == status, name
    said = node.plan(LAN | CHANGES["sysctl"][0] | {"parent": JUMBO}).stdout
    assert "lan: changed (parent and parameters.interfaceSysctlIPv4.rp_filter)" in said
    assert "1 running pod would keep the old parent until restarted: netclaim-run/web" in said


def test_running_pods_get_the_new_gateway_of_a_range(node, procs):
    own = {"subnet": LAN_SUBNETS[0], "rangeStart": "192.0.2.200"}
    node.start({"name": "lan", "ranges": [own]})
    hold(node, procs, "lan")
    pods = node.planned({"name": "lan", "ranges": [own | {"gateway": ROUTER[0]}]})["lan"]["pods"]
    assert pods["changing"] and not pods["keepingOldSettings"]


def test_present_pods_exclude_a_mode(node, procs):
    node.start(LAN | {"parent": JUMBO})
    hold(node, procs, "lan")
    network = node.planned(LAN | {"parent": JUMBO, "mode": "passthru"})["lan"]
    assert network["result"] == "bad" and "present pods have left" in reasons(network), network


def test_present_pods_are_blamed_only_if_the_kernel_has_ipvlan(node, procs):
    node.start(LAN)
    hold(node, procs, "lan")
    add = "ip link add wire type veth && ip link add link wire name child type ipvlan"
    has_ipvlan = subprocess.run(["unshare", "--net", "sh", "-c", add], check=False).returncode == 0
    network = node.planned(LAN | {"type": "ipvlan"})["lan"]
    cause = "beside those of macvlan" if has_ipvlan else "modprobe ipvlan"
    assert network["result"] == "bad" and cause in reasons(network), network


def test_file_with_a_mistake(node):
    done = node.plan(LAN | {"gateway": "10.8.0.1"})
    assert (done.returncode, done.stdout) == (1, "") and "gateway" in done.stderr


# --- the property

SETTINGS = [
    *({"parent": name} for name in (JUMBO, JUMBO, SMALL, UNPLUGGED, "eth9", BRIDGE, "member0")),
    *({"mtu": mtu} for mtu in (576, 1280, 1500, 1501, 9000, 9001)),
    {"type": "bridge", "parent": BRIDGE},
    {"type": "ipvlan", "parent": JUMBO},
    {"type": "sriov", "parent": PORT},
    {"mode": "private"},
    {"vlan": 20},
    {"shared": True},
    {"hostAccess": True},
    {"gateway": ROUTER[0]},
    {"ranges": [{"subnet": "fd00:77::/64"}]},
    {"routes": [{"destination": "10.5.0.0/16", "gateway": ROUTER[0]}]},
    {"routes": [{"destination": "10.5.0.0/16", "gateway": "10.99.0.1"}]},
    {"routes": [{"destination": "fd00:5::/64", "gateway": "fd00:77::1"}]},
    {"ingress": [{"ports": [{"port": 80}]}]},
    {"antiSpoofing": True},
    {"advertisedRoutes": True},
    {"discovery": True},
]
PARAMETERS = [
    *(
        {"interfaceSysctlIPv4": {name: "1"}}
        for name in ("arp_ignore", "arp_ignor", "mc_forwarding")
    ),
    *({"interfaceSysctlIPv6": {"mtu": value}} for value in ("1280", "1000", "4000")),
    {"interfaceSysctlIPv6": {"accept_ra": "never"}},
    {"interfaceSysctlIPv6": {"disable_ipv6": "1"}},
    {"interface": {"vrf": {"name": "blue", "table": 7}}},
    {"interface": {"gsoMaxSize": 20000}},
    {"interface": {"addrGenMode": "none"}},
    {"rules": [{"priority": 100, "source": LAN_SUBNETS[0], "table": 9}]},
    {"neighbors": [{"destination": "192.0.2.77", "hardwareAddr": "02:00:00:00:00:77"}]},
]


def is_valid(networks):
    argv, text = [BUILD / "statctl", "check", "-"], json.dumps(config_of(networks))
    done = subprocess.run(argv, input=text, capture_output=True, text=True, check=False)
    return done.returncode == 0


def random_networks(chance):
    networks = []
    while len(networks) < 8:
        first = 20 + 10 * len(networks)
        network = {"name": f"n{len(networks)}", "count": 1, "subnet": LAN_SUBNETS[0]}
        network |= {"range": f"192.0.2.{first}-{first + 5}"}
        for fields in chance.sample(SETTINGS, chance.randrange(4)):
            network |= fields
        for parameters in chance.sample(PARAMETERS, chance.randrange(3)):
            network["parameters"] = network.get("parameters", {}) | parameters
        if network.get("type") == "sriov":
            network.pop("vlan", None)  # the simulated adapter has no port settings for its VFs
        networks += [network] if is_valid([*networks, network]) else []
    return networks


@pytest.mark.parametrize("seed", range(int(os.environ.get("PLAN_SEEDS", "5"))))
def test_pod_starts_if_and_only_if_the_plan_accepts_its_network(node, seed):
    networks = random_networks(random.Random(seed))
    configure(node.world.peer, f"link set far-{PORT} up")
    planned = node.planned(*networks)
    node.start(*networks)
    for network in networks:
        name = network["name"]
        is_bad = planned[name]["result"] == "bad"
        if is_bad:  # after a boot, a node first waits for a carrier
            node.wait_unavailable(name)
        # netclaim-run repeats a refused request until its time is over, but awaits the last answer
        done = node.start_pod(name, *(["--wait", "2"] if is_bad else []))
        said = f"{network}\nplan: {planned[name]['nodes']}\npod: {done.stderr}"
        assert planned[name]["result"] == ("bad" if done.returncode else "good"), said
        assert "cannot reach statd" not in done.stderr, said
        if not done.returncode:
            assert node.why_unavailable(name) is None, said


@pytest.mark.parametrize(
    ("own", "field"), [(None, "network lan: mtu"), ({"interface": {"mtu": 9001}}, "interface.mtu")]
)
def test_pod_names_the_mtu_as_it_was_written(procs, rundir, world, own, field):
    node = LanNode(procs, rundir, world)
    node.start_networks(LAN | {"mtu": 9000})
    with pytest.raises(mprpc.Error, match=f"{field}: 900. is more"), node.use("lan-0", own):
        pass
