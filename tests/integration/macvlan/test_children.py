# SPDX-License-Identifier: Apache-2.0
"""macvlan, ipvlan and VLAN interfaces in pods that have eth0, with packets to a peer on the wire.

The kernels of some machines have only macvlan; the other types are tested in the VM.
"""

import contextlib
import json
import signal
import subprocess

import pytest

import fake_runtime
import mprpc
import netclaim as nc
import nri_wire
import workloads
from child_node import PARENT, ChildNode, link_in
from dhcpd import Dhcpd
from procs import BUILD, STATD_USER, patient, wait_for
from world import PEER, POD_LINKS, ROUTER, UPLINK, WIRE, NamedPod, configure, reaches

pytestmark = pytest.mark.needs_root

MAC = "02:00:00:00:00:07"
IPVLAN = {"type": "IPVLAN"}
RANGE = {"name": "office", "ranges": [{"subnet": "10.8.0.0/24", "rangeStart": "10.8.0.50"}]}
PORT, FUNCTION = "0000:3b:00.0", "0000:3b:02.0"


@pytest.fixture
def node(procs, rundir, world):
    return ChildNode(procs, rundir, world)


def at(number, **options):
    return {"interface": {"addresses": [f"10.8.0.{number}/24"], **options}}


def refusal(node, use):
    """Of the prepare or the attach. Nothing is left of it."""
    use.pod = node.world.pod()
    before = set(node.world.node.links()), len(node.rows())
    with pytest.raises(mprpc.Error) as raised:
        use.prepare()
        use.attach()
    assert set(use.pod.links()) == POD_LINKS
    use.unprepare()
    assert (set(node.world.node.links()), len(node.rows())) == before
    return str(raised.value)


def faults(node, name=f"{PARENT}-0"):
    return [fault["message"] for fault in node.devices()[name].get("Faults", ())]


# --- macvlan


def test_configuration_of_cilium(node):
    node.start({"count": 2, "mode": "bridge"}, {"parentIfName": UPLINK, "count": 1})
    offered = node.offered()
    assert list(offered) == ["lan-0", "lan-1", "uplink0-0"]
    shown = ("kernelIfName", "parentIfName", "macvlanMode", "deviceManager")
    values = [offered["lan-1"]["attributes"][name]["string"] for name in shown]
    assert values == ["lan.1", "lan", "bridge", "macvlan"]
    with node.use("uplink0-0", {"podIfName": None, "ipv4Addr": "192.0.2.77/24"}) as use:
        assert set(use.pod.links()) == POD_LINKS | {"uplink0.0"}
        assert "uplink0.0" in use.pod.ip(f"route get {ROUTER[0]}")
        assert reaches(use.pod, ROUTER[0])
        assert reaches(node.world.node, ROUTER[0])
    assert set(use.pod.links()) == POD_LINKS


@pytest.mark.parametrize(("mode", "meet"), [("bridge", True), ("private", False), ("vepa", False)])
def test_modes(node, mode, meet):
    """The wire is a switch that returns no frame to its port."""
    node.start({"mode": mode})
    with node.use(0, at(5)) as one, node.use(1, at(6)) as other:
        assert link_in(one.pod)["linkinfo"]["info_data"]["mode"] == mode
        assert reaches(one.pod, PEER[0])
        assert reaches(other.pod, PEER[0])
        assert reaches(one.pod, "10.8.0.6") == meet


@pytest.mark.parametrize("is_listed", [True, False])
def test_mode_source(node, is_listed):
    sender = link_in(node.world.peer, WIRE)["address"] if is_listed else MAC
    node.start({"mode": "source", "sourceMACs": [sender]})
    with node.use(0, at(5)) as use:
        assert reaches(use.pod, PEER[0]) == is_listed


def test_mode_passthru_never_takes_the_uplink(node):
    node.start({"mode": "passthru"}, {"parentIfName": UPLINK, "mode": "passthru"})
    assert list(node.offered()) == ["lan-0"]
    node.wait_note("uplink0: a child in mode passthru would get all its traffic: the node uses it")
    with node.use(0, at(5)) as use:
        assert reaches(use.pod, PEER[0])
    node.world.node.ip(f"route add default dev {PARENT} metric 9")
    why = refusal(node, node.use(0))
    # An inventory that was already due may withdraw the device before the prepare checks it.
    if "is not in the inventory" in why:
        node.wait_note(
            "parent lan: a child in mode passthru would get all its traffic: the node uses it"
        )
    else:
        assert "the node uses it" in why


def test_options_and_a_second_sandbox(node):
    """The host has a link of the name, too."""
    node.world.cable("net1")
    node.start(address_pools=[RANGE])
    parameters = {
        "interface": {"addressPool": "office", "mtu": 1400},
        "ethtool": {"features": {"rx-gro": False}},
        "routes": [{"destination": "10.77.0.0/16", "gateway": PEER[0]}],
    }
    on_host = set(node.world.node.links())
    with node.use(0, parameters) as use:
        first = link_in(use.pod)
        assert (first["mtu"], first["group"]) == (1400, str(0x6E63626F))  # not that of the host
        assert "generic-receive-offload: off" in use.pod.run("ethtool", "-k", "net1")
        assert "src 10.8.0.50" in use.pod.ip("route get 10.77.0.1")
        use.detach()
        use.pod, use.sandbox["sandboxID"] = None, "second"
        use.attach()
        assert link_in(use.pod)["address"] == first["address"]
        assert reaches(use.pod, PEER[0])
        assert use.claim.status[0]["networkData"]["hardwareAddress"] == first["address"]
    assert {name for name in node.world.node.links() if not name.startswith("pod")} == on_host


def test_runtime_learns_that_the_mac_address_is_taken(node, rundir):
    """The manager waits for the address to become free, but not as long as the runtime does."""
    node.start()
    use = node.use(0, at(5, hardwareAddr=MAC))
    use.prepare()
    node.hook.close()
    configure(node.host, f"link add mine up link {PARENT} address {MAC} type macvlan")
    namespace = node.world.pod(NamedPod)
    pod = fake_runtime.pod("sandbox", namespace.path, use.sandbox["podUID"])
    with contextlib.ExitStack() as stack:
        runtime = fake_runtime.Runtime(rundir / "nri.sock", "0.12", 2.0).listen()
        stack.callback(runtime.stop)
        node.start_nrihookd("--nri-socket", runtime.path, via=node.host.inside())
        plugin = runtime.accept().synchronize([])
        cause = f"another interface on its parent has the MAC address {MAC}"
        wait_for(lambda: cause in plugin.event(nri_wire.RUN, pod)[1], 8, cause)
        configure(node.host, "link delete mine")
        assert plugin.event(nri_wire.RUN, pod)[0] == 0
        assert reaches(namespace, PEER[0])


def test_runtime_does_not_wait_for_the_deletion(node):
    """The device is the claim's until its link is gone."""
    node.start()
    with node.use(0, at(5)) as use:
        node.manager.signal(signal.SIGSTOP)
        use.detach()
        assert "net1" in use.pod.links()
        assert node.rows()[0]["SandboxID"]
        node.manager.kill()
        node.wait_peer("dmgr-macvlan", "missing")
        node.start_manager()
        wait_for(lambda: "net1" not in use.pod.links(), 20, "the deletion")


def test_child_that_the_pod_has_disguised(node):
    node.start()
    with node.use(0) as use:
        disguise = ("link set net1 down", "link set net1 name mine alias x")
        configure(use.pod, *disguise, "link add link eth0 name net1 type macvlan")
    assert set(use.pod.links()) == POD_LINKS | {"net1"}


@pytest.mark.parametrize(
    ("iface", "parameters", "message"),
    [
        ({}, {"interface": {"mtu": 9000}}, "interface.mtu: 9000 is more than the 1500 of parent"),
        ({}, {"interface": {"type": "Passthrough"}}, "is a child of an interface"),
        ({}, {"interface": {"addressing": "Inherit"}}, "has no addresses to inherit"),
        ({}, {"interface": {"type": "VLAN"}}, "a VLAN interface needs its ID"),
        ({}, {"interface": IPVLAN, "vlan": 5}, "use a parent that is in the VLAN"),
        ({}, {"interface": IPVLAN | {"hardwareAddr": MAC}}, "has the address of its parent"),
        ({}, {"vf": {"trust": True}}, "vf: is for VFs, and device lan-0 is a macvlan"),
        ({}, {"podIfName": "eth0"}, "eth0"),
        ({}, {"ethtool": {"features": {"no-such": True}}}, "no-such"),
        ({}, {"routes": [{"destination": "10.244.0.1/32"}]}, "routes[0]"),
        ({"mode": "private"}, {"interface": IPVLAN}, "gives the children of lan the type macvlan"),
        ({"type": "macvlan"}, {"vlan": 5}, "vlan: the node's configuration gives"),
        ({"type": "vlan"}, {}, "vlan: is missing"),
        ({"mode": "l2"}, {"interface": {"ipvlan": {"mode": "L3"}}}, "the mode l2"),
        ({"mode": "l3"}, {"interface": {"addressing": "SLAAC"}}, "needs broadcasts"),
    ],
)
def test_refusal_names_its_cause(node, iface, parameters, message):
    node.start(iface)
    assert message in refusal(node, node.use(0, parameters))


@pytest.mark.parametrize(
    ("first", "second", "message"),
    [
        ({}, {"interface": IPVLAN}, "cannot have children of ipvlan beside those of macvlan"),
        ({"vlan": 5}, {"vlan": 5}, "VLAN 5 exists already"),
        ({"interface": IPVLAN}, {"interface": {"ipvlan": {"mode": "L3"}}}, "must have the mode l2"),
        (at(5, hardwareAddr=MAC), at(6, hardwareAddr=MAC), f"has the MAC address {MAC};"),
    ],
)
def test_children_that_exclude_each_other(node, first, second, message):
    """Also for a manager that knows the first one only from statd."""
    node.start()
    holder = node.use(0, first)
    holder.prepare()
    node.manager.kill()
    node.wait_peer("dmgr-macvlan", "missing")
    node.start_manager()
    said = refusal(node, node.use(1, second))
    assert message in said
    assert holder.claim.uid in said
    holder.unprepare()
    node.use(1, second).prepare()


# --- parents


@pytest.mark.slow
def test_parent_comes_fails_and_goes(node):
    world = node.world
    node.start({"parentIfName": "late", "count": 1})
    node.wait_note("parent late: the node has no interface of this name")
    world.cable("late")
    wait_for(lambda: "late-0" in node.devices(), 10, "the device")
    assert faults(node, "late-0") == ["parent late is down: run 'ip link set late up' on the node"]
    world.node.ip("link set late up")
    wait_for(lambda: not faults(node, "late-0"), 30, "the end of the fault")
    world.peer.ip("link set far-late down")
    wait_for(lambda: faults(node, "late-0") == ["parent late has no carrier"], 30, "the fault")
    use = node.use("late-0")
    use.prepare()
    world.node.ip("link set late down")
    world.node.ip("link delete late")
    with pytest.raises(mprpc.Error, match="parent late: the node has no interface of this name"):
        use.attach()
    use.unprepare()
    wait_for(lambda: not node.devices(), 10, "the end of the device")


def test_port_of_a_bridge(node):
    configure(node.world.node, "link add br0 up type bridge", f"link set {PARENT} master br0")
    node.start({}, {"parentIfName": "br0", "count": 1})
    node.wait_note("parent lan: is a port of 'br0': make that the parent")
    with node.use("br0-0", at(5)) as use:
        # newer kernels update the receive filter of a parent in the background
        wait_for(lambda: link_in(node.world.node, "br0")["promiscuity"], what="the receive filter")
        assert reaches(use.pod, PEER[0])


def test_place_of_the_parent_which_stays_on_the_host(node):
    """The parent is a virtual function. Neither it nor its port goes to a pod."""
    for name in ("port0", "other"):
        node.world.cable(name)
    node.tree.pf(PORT, "port0", total=8, numvfs=2)
    node.tree.vf(PORT, 0, FUNCTION, PARENT, numa_node=1)
    node.tree.vf(PORT, 1, "0000:3b:02.1", "other", numa_node=1)
    node.start({"count": 1}, sriov={})
    wait_for(lambda: set(node.offered()) == {"lan-0", "0000-3b-02-1"}, 10, node.offered)
    attributes = node.offered()["lan-0"]["attributes"]
    assert attributes["resource.kubernetes.io/numaNode"] == {"int": 1}
    assert attributes["resource.kubernetes.io/pcieRoot"] == {"string": "pci0000:00"}
    assert "resource.kubernetes.io/pciBusID" not in attributes
    child = node.use(0)
    child.prepare()
    node.world.node.ip(f"link set {PARENT} alias netclaim:{child.claim.uid}:x mtu 1400")
    wait_for(lambda: "lan-0" not in node.devices(), 10, "only the allocation being left")
    for whole in ("0000-3b-02-0", "0000-3b-00-0"):
        assert "stays on the host, for its child lan-0" in refusal(node, node.use(whole))


# --- a shared parent


def test_booked_bandwidth(node):
    node.start({"shared": True, "count": 3, "bandwidth": "10M"})
    capacity = node.offered()["lan-shared"]["capacity"]
    assert [capacity[name]["value"] for name in ("interfaces", "bandwidth")] == ["3", "10M"]
    with node.use("lan-shared", at(5), "8M") as use, node.use("lan-shared", at(6), "0") as free:
        assert reaches(use.pod, "10.8.0.6")
        assert "less than 3M left" in refusal(node, node.use("lan-shared", {}, "3M"))
        assert "too little" in refusal(node, node.use("lan-shared", {}, "100"))
        assert "tbf" not in free.pod.run("tc", "qdisc", "show", "dev", "net1")
        assert reaches(use.pod, PEER[0])
        flood = (
            "import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.setblocking(False)\n"
            "s.setsockopt(socket.SOL_SOCKET, 32, 1 << 24)\n"  # SO_SNDBUFFORCE
            f"for _ in range(5000): s.sendto(bytes(1400), ('{PEER[0]}', 9))"
        )
        use.pod.run("/usr/bin/python3", "-c", flood)
        (limit,) = json.loads(use.pod.run("tc", "-s", "-j", "qdisc", "show", "dev", "net1"))
        assert (limit["kind"], limit["options"]["rate"]) == ("tbf", 1_000_000)
        assert limit["drops"] > 0


# --- a host without Kubernetes


def run(node, request, parameters, *argv):
    devices = {
        "requests": [{"name": "nic", "exactly": {"deviceClassName": "lan"} | request}],
        "config": [{"opaque": {"driver": nc.DRIVER, "parameters": parameters}}],
    }
    path = node.directory / "web.json"
    path.write_text(json.dumps({"kind": "ResourceClaim", "spec": {"devices": devices}}, indent=1))
    options = ["--runtime-dir", node.runtime_dir, "--statd-user", STATD_USER, "--claim", path]
    command = [BUILD / "netclaim-run", *options, "--name", "web", *argv]
    return subprocess.run(command, capture_output=True, text=True, timeout=patient(60), check=False)


def test_status_of_a_host_without_devices(node):
    node.start({"parentIfName": "absent0"}, statd=["--standalone"])
    assert "serving: but commands can get no device" in node.statctl("status", "--wait=10")


def test_command_with_a_share(node):
    node.start({"shared": True, "bandwidth": "1G"}, statd=["--standalone"])
    assert "serving: commands can get devices" in node.statctl("status", "--wait=10")
    statctl = f"{BUILD}/statctl --runtime-dir {node.runtime_dir}"
    script = f"ping -c1 {PEER[0]}; /sbin/tc qdisc; {statctl} allocations; {statctl} explain web"
    booked = {"capacity": {"requests": {"bandwidth": "100M"}}}
    ran = run(node, booked, at(5), "--", "busybox", "sh", "-ec", script)
    assert ran.returncode == 0, ran.stderr
    assert "rate 100Mbit" in ran.stdout
    assert "claim netclaim-run/web" in ran.stdout
    assert "kubectl" not in ran.stdout + node.statctl("explain", "lan-shared")
    ran = run(node, {"capacity": {"requests": {"bandwidth": "2G"}}}, {}, "true")
    assert "with this capacity left" in ran.stderr


def test_mistake_is_named_by_file_and_line(node):
    node.start(statd=["--standalone"])
    ran = run(node, {}, {"podIfName": "net1", "interface": {"mtu": 5}}, "true")
    lines = (node.directory / "web.json").read_text().splitlines()
    number = next(n for n, line in enumerate(lines, 1) if "mtu" in line)
    assert f"web.json:{number}: spec.devices.config[0].opaque: parameters.interface" in ran.stderr


def test_command_sees_its_own_network(node):
    """In a mount namespace of the test's, so that /etc stays as it is."""
    node.start(statd=["--standalone"])
    pod = node.world.pod(NamedPod)
    own = node.directory / "etc/netns" / pod.name
    own.mkdir(parents=True)
    (own / "hosts").write_text("10.8.0.1 peer\n")
    run(node, {}, {"podIfName": "net1"}, "true")
    inside = "ls /sys/class/net; cat /etc/hosts; stat -f -c %T /sys/fs/cgroup"
    script = f"""mount -t overlay -o lowerdir={node.directory}/etc:/etc none /etc
        {BUILD}/netclaim-run --runtime-dir {node.runtime_dir} --statd-user {STATD_USER} \
            --claim {node.directory}/web.json --netns {pod.name} -- sh -c '{inside}'
        stat -f -c %T /sys/fs/cgroup; ! grep -q peer /etc/hosts"""
    shown = subprocess.check_output(["unshare", "--mount", "sh", "-ec", script], text=True).split()
    assert shown == ["eth0", "lo", "net1", "10.8.0.1", "peer", shown[-1], shown[-1]]


# --- ipvlan, VLAN, bonds


@pytest.mark.in_vm
@pytest.mark.parametrize("mode", ["L2", "L3"])
def test_ipvlan(node, mode):
    node.start()
    address = link_in(node.world.node, PARENT)["address"]
    if mode == "L3":  # the node routes for its children
        node.world.node.ip(f"address add 10.8.0.2/24 dev {PARENT}")
        node.world.peer.ip("route add 10.8.0.4/30 via 10.8.0.2")
    options = IPVLAN | {"ipvlan": {"mode": mode, "flag": "Bridge"}}
    with node.use(0, at(5, **options)) as one, node.use(1, at(6, **options)):
        link = link_in(one.pod)
        assert (link["address"], link["linkinfo"]["info_data"]["mode"]) == (address, mode.lower())
        assert reaches(one.pod, PEER[0])
        assert reaches(one.pod, "10.8.0.6")


@pytest.mark.in_vm
@pytest.mark.second_tier("children and whole NICs")
def test_vlan_on_a_bond(node):
    world = node.world
    workloads.load_module("bonding", "max_bonds=0")
    bond = ("link add bond0 type bond mode active-backup", f"link set {PARENT} down")
    configure(world.node, *bond, f"link set {PARENT} master bond0", "link set bond0 up")
    configure(
        world.peer,
        f"link add link {WIRE} name v7 up type vlan id 7",
        "address add 10.9.0.1/24 dev v7",
    )
    node.start({"parentIfName": "bond0"})
    tagged = {"ipv4Addr": "10.9.0.2/24"}
    one, other = (node.use(f"bond0-{n}", tagged | {"vlan": 7 + n}) for n in (0, 1))
    with one, other:
        assert reaches(one.pod, "10.9.0.1")
        assert not reaches(other.pod, "10.9.0.1")


@pytest.mark.in_vm
@pytest.mark.second_tier("children and whole NICs")
def test_links_of_other_programs(node):
    configure(
        node.world.node,
        f"link add link {PARENT} name theirs type ipvlan",
        f"link add link {PARENT} name lan.9 type vlan id 9",
    )
    node.start()
    assert "children of macvlan beside those of ipvlan" in refusal(node, node.use(0))
    assert "parent lan: VLAN 9 exists already" in refusal(node, node.use(1, {"vlan": 9}))


@pytest.mark.parametrize("kind", ["MACVLAN", pytest.param("IPVLAN", marks=pytest.mark.in_vm)])
def test_dhcp(node, kind):
    """Children of ipvlan have one MAC address, and receive no unicast before they have an IP."""
    server = Dhcpd(node.directory, node.world.peer, WIRE).start()
    try:
        node.start(address_pools=[{"name": "office", "dhcp": {}}])
        parameters = {"interface": {"type": kind, "addressPool": "office"}}
        with node.use(0, parameters) as one, node.use(1, parameters) as other:
            first, second = (use.claim.status[0]["networkData"]["ips"][0] for use in (one, other))
            assert first != second
            assert reaches(one.pod, second.partition("/")[0])
            assert reaches(other.pod, PEER[0])
    finally:
        server.stop()
