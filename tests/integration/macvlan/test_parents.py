# SPDX-License-Identifier: Apache-2.0
"""Parents by pattern, MAC address and default route, and several groups on one parent."""

import errno
import itertools
import json
import signal

import pytest

import mprpc
import netclaim as nc
from adapter_kernel import Failure
from adapters import Simulation
from child_node import PARENT, ChildNode, groups_config, link_in
from procs import wait_for
from world import NODE, PEER, ROUTER, UPLINK, configure, reaches

pytestmark = pytest.mark.needs_root

DEFAULT = {"parentIfName": "@default"}
ON_WIRE, ON_LAN = {"ipv4Addr": "10.8.0.5/24"}, {"ipv4Addr": "192.0.2.77/24"}
MAC = "02:00:00:00:0a:01"


@pytest.fixture
def node(procs, rundir, world):
    return ChildNode(procs, rundir, world)


def check(node, *objects):
    path = node.directory / "checked.yaml"
    path.write_text("\n---\n".join(json.dumps(each) for each in objects))
    return node.run_statctl("check", "--strict", path)


@pytest.mark.slow
def test_parent_is_offered_whichever_request_of_the_inventory_fails(node, procs, world):
    (node.directory / "kernel").mkdir()
    simulation = world.enter_context(Simulation(node.directory / "kernel", world.node, world.peer))
    node.via_of = lambda name: world.node.inside(*simulation.via * (name == "dmgr-macvlan"))
    try:
        node.start_groups({"parentIfName": "late"})
        for at in itertools.count():
            failure = simulation.kernel.failure = Failure(at, errno.ENOBUFS)
            world.node.ip("link add late type veth")  # stays down, so no later report follows
            node.wait_parents(net="late")
            simulation.kernel.failure = None
            if not failure.request:
                break
            world.node.ip("link delete late")
            node.wait_parents()
        assert at > 0
    finally:
        procs.finish()  # while their system calls are answered
        procs.all.clear()


# --- the default route


@pytest.mark.slow
def test_default_route_goes_and_moves(node, world):
    node.start_groups(DEFAULT | {"hostAccess": True})
    assert sorted(node.offered()) == ["net-0", "net-1"]
    with node.use("net-0", ON_LAN) as first:
        index = link_in(first.pod)["ifindex"]
        configure(world.node, "route delete default", f"route delete default via {ROUTER[1]}")
        node.wait_note(f"stays {UPLINK} while the node has no default route")
        node.restart("dmgr-macvlan")
        node.wait_note(f"stays {UPLINK}")
        assert node.parents() == {"net": UPLINK}
        configure(
            world.node,
            f"address add 10.8.0.2/24 dev {PARENT}",
            f"route add default via {ROUTER[0]} metric 200",
            f"route add default via {PEER[0]} metric 100",
        )
        node.wait_note(f"stays {UPLINK}, which has addresses, although the default route is on")
        node.restart("dmgr-macvlan")
        node.wait_note(f"stays {UPLINK}, which has addresses")
        assert node.parents() == {"net": UPLINK}
        world.node.ip(f"address flush dev {UPLINK} scope global")
        wait_for(
            lambda: node.offered()["net-1"]["attributes"]["parentIfName"]["string"] == PARENT,
            15,
            node.notes,
        )
        with node.use("net-1", ON_WIRE) as second:
            assert reaches(second.pod, PEER[0]) and reaches(world.node, "10.8.0.5")
            assert link_in(first.pod)["ifindex"] == index
            assert reaches(first.pod, ROUTER[0])
        configure(
            world.node,
            f"address add 192.0.2.10/24 dev {UPLINK}",
            f"route add default via {ROUTER[0]} metric 200",
        )
        # the kernel does not report the route that goes with an address
        world.node.ip(f"address delete 10.8.0.2/24 dev {PARENT}")
        node.wait_parents(net=UPLINK)


def test_parent_is_changed_to_the_default_route(node, world):
    """The running pod's parent has an address of the node, but never had the default route."""
    world.node.ip(f"address add 10.8.0.2/24 dev {PARENT}")
    node.start_groups({"parentIfName": PARENT})
    with node.use("net-0", ON_WIRE) as first:
        spec = json.dumps(node.spec()).replace(f'"{PARENT}"', '"@default"')
        node.change_spec(**json.loads(spec))
        first.attach()
        node.restart("dmgr-macvlan")
        node.wait_parents(net=UPLINK)
        with node.use("net-1", ON_LAN) as second:
            assert reaches(second.pod, ROUTER[0]) and reaches(first.pod, PEER[0])


def test_default_route_comes_later_and_is_of_ipv6(node, world):
    configure(
        world.node,
        "route delete default",
        f"route delete default via {ROUTER[1]}",
        f"route add default dev {PARENT} table 7",
    )
    node.start_groups(DEFAULT)
    node.wait_note("group net: parent @default: the node has no default route")
    world.node.ip(f"route add default via {ROUTER[1]}")
    node.wait_parents(net=UPLINK)


def test_other_routes_and_links_wake_nothing(node, world):
    node.start_groups(DEFAULT)
    node.wait_parents(net=UPLINK)
    node.manager.signal(signal.SIGSTOP)
    try:
        before = waiting_bytes(world)
        configure(
            world.node, f"route add 10.77.0.0/16 via {ROUTER[0]}", "rule add fwmark 7 table 7"
        )
        world.pod()
        assert waiting_bytes(world) == before
        world.node.ip(f"route add default via {ROUTER[0]} metric 9")
        assert waiting_bytes(world) > before
    finally:
        node.manager.signal(signal.SIGCONT)


def waiting_bytes(world):
    """In the rtnetlink sockets that have joined no group of IPv6 addresses, as that of links."""
    rows = [line.split() for line in world.node.run("cat", "/proc/net/netlink").splitlines()[1:]]
    return sum(int(row[4]) for row in rows if row[1] == "0" and not int(row[3], 16) & 0x100)


# --- patterns and addresses


def test_pattern_must_match_one(node, world):
    node.start_groups({"parentIfName": "stor*"})
    node.wait_note("group net: parent stor*: no Ethernet interface of the node matches")
    world.node.ip(f"link property add dev {PARENT} altname storage-network-1")
    node.wait_parents(net=PARENT)
    with node.use("net-0", ON_WIRE) as use:
        world.cable("stor2")
        node.wait_note(f"several interfaces match, and only one may: {PARENT}, stor2")
        wait_for(lambda: "net-1" not in node.offered(), 10, node.offered)
        assert reaches(use.pod, PEER[0])
        world.node.ip("link set stor2 name other")
        wait_for(lambda: "net-1" in node.offered(), 10, node.notes)
        world.node.ip(f"link delete {PARENT}")
        node.wait_note(f"is lost: its parent {PARENT} does not exist")
        world.cable(PARENT)
        world.node.ip(f"link set {PARENT} up")
        world.node.ip(f"link property add dev {PARENT} altname storage-network-1")
        wait_for(lambda: "net1" in use.pod.links() and reaches(use.pod, PEER[0]), 15, node.rows)


def test_links_that_belong_together(node, world):
    """A bridge has the address of its port, and a pattern matches its macvlan and pods' links."""
    configure(
        world.node,
        f"link set {PARENT} address {MAC}",
        f"link add pool0 address {MAC} up type bridge",
        f"link set {PARENT} master pool0",
        "link add pool0.m link pool0 type macvlan",
    )
    world.pod()
    node.start_groups({"parentIfName": MAC.upper()}, {"parentIfName": "po*", "group": "other"})
    node.wait_parents(net="pool0", other="pool0")
    configure(world.node, "link set pool0 address 02:00:00:00:0a:02")
    node.wait_note(f"group net: parent {PARENT}: is a port of 'pool0': make that the parent")


# --- groups


def test_two_groups_on_one_parent(node, world):
    node.start_groups(DEFAULT | {"hostAccess": True}, {"parentIfName": UPLINK, "group": "guests"})
    pools = {name: d["attributes"]["pool"]["string"] for name, d in node.offered().items()}
    assert pools == {"net-0": "net", "net-1": "net", "guests-0": "guests", "guests-1": "guests"}
    with node.use("net-0", ON_LAN) as one, node.use("guests-0", {"ipv4Addr": "192.0.2.78/24"}):
        node.restart("statd", "dmgr-macvlan")
        assert reaches(one.pod, "192.0.2.78") and reaches(one.pod, NODE[0])
        routed = [line.split()[0] for line in world.node.ip("route show proto 110").splitlines()]
        assert routed == ["192.0.2.77"]


def test_macvlan_and_ipvlan_exclude_each_other(node):
    macvlan, ipvlan = {}, {"group": "cloud", "type": "ipvlan"}
    node.start_groups(macvlan, ipvlan)
    node.wait_note("group cloud: parent lan: it cannot have children of ipvlan beside those of")
    assert node.parents() == {"net": PARENT}
    use = node.use("net-0")
    use.prepare()
    node.change_spec(**groups_config(ipvlan, macvlan)["spec"])
    node.wait_note(f"(device net-0 of claim {use.claim.uid})")
    assert node.parents() == {"net": PARENT}
    use.unprepare()
    node.wait_parents(cloud=PARENT)


def test_address_of_the_parent_is_refused(node, world):
    """No limit can allow it."""
    node.start()
    node.change_pool(limits=[{}])
    use = node.use(0, {"interface": {"hardwareAddr": link_in(world.node, PARENT)["address"]}})
    with pytest.raises(mprpc.Error, match=f"is the address of parent {PARENT}"):
        use.prepare()


# --- a configured VLAN, as far as it needs no VLAN interface


def test_one_device_for_a_vlan_interface(node):
    node.start_groups({"type": "vlan", "vlan": 7, "count": 0}, {"group": "many", "vlan": 7})
    assert list(node.offered()) == ["net-0"]
    assert node.offered()["net-0"]["attributes"]["vlan"] == {"int": 7}
    node.wait_note("group many: parent lan: VLAN 7 exists already (the devices of net)")
    with pytest.raises(mprpc.Error, match="gives the children of net the VLAN 7"):
        node.use("net-0", {"vlan": 8}).prepare()
    node.use("net-0").prepare()


def test_limits_judge_the_configured_vlan(node):
    entries = [{"type": "vlan", "vlan": 7}, {"type": "vlan", "vlan": 8, "group": "other"}]
    node.start_groups(*entries, limits=[{"vlans": [0, 7]}])
    node.use("net-0").prepare()
    with pytest.raises(mprpc.Error, match="vlan: 8 is not allowed"):
        node.use("other-0").prepare()


@pytest.mark.parametrize(
    ("allowed", "parameters", "message"),
    [
        (7, {}, ""),
        (7, {"vlan": 7}, ""),
        ("7-8", {"vlan": 8}, "gives the children of net the VLAN 7"),
        (0, {}, "vlan: 7 is not allowed"),
    ],
)
def test_check_knows_the_vlan_of_a_group(node, allowed, parameters, message):
    config = groups_config(DEFAULT | {"vlan": 7}, limits=[{"vlans": [allowed]}])
    config["spec"]["deviceManagerConfigs"]["macvlan"]["ifaces"] += [
        {"parentIfName": "eth1", "count": 1}
    ]
    head = {"apiVersion": "resource.k8s.io/v1", "metadata": {"name": "net", "namespace": "a"}}
    selector = {"cel": {"expression": f'device.attributes["{nc.DRIVER}"].pool == "net"'}}
    device_class = head | {
        "kind": "DeviceClass",
        "metadata": {"name": "net"},
        "spec": {"selectors": [selector]},
    }
    devices = {
        "requests": [{"name": "nic", "exactly": {"deviceClassName": "net"}}],
        "config": [{"opaque": {"driver": nc.DRIVER, "parameters": parameters}}],
    }
    done = check(
        node, config, device_class, head | {"kind": "ResourceClaim", "spec": {"devices": devices}}
    )
    assert (done.returncode == 0) == (not message) and message in done.stderr, done.stderr


@pytest.mark.parametrize(
    ("ifaces", "message"),
    [
        ([DEFAULT], "ifaces[0]: group: is missing"),
        ([{"parentIfName": "@uplink", "group": "a"}], "only @default may begin with @"),
        ([{"parentIfName": "02:00:00:00:01", "group": "a"}], "is no MAC address"),
        ([{"group": "a" * 41}], "group: has more than 40 characters"),
        (
            [{"group": "a"}, {"group": "a"}],
            "ifaces[1].group: the devices of ifaces[0] are named a-N",
        ),
        ([{"group": "lan"}, {}], "ifaces[0].group: the devices of ifaces[1] are named lan-N"),
        ([{"vlan": 1}, {"vlan": 2}], "duplicate parent interface: lan"),
        ([{"vlan": 7, "hostAccess": True}], "hostAccess: the node needs an address in the VLAN"),
    ],
)
def test_mistakes(node, ifaces, message):
    ifaces = [{"parentIfName": PARENT, "count": 1} | iface for iface in ifaces]
    done = check(node, nc.config({"macvlan": {"enabled": True, "ifaces": ifaces}}, []))
    assert done.returncode == 1 and message in done.stderr, done.stderr
