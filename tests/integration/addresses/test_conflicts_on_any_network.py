# SPDX-License-Identifier: Apache-2.0
"""Another holder of the pod's address that no ARP request of the node reaches."""

import pytest

from lan_node import NETWORK, LanNode, addresses_of, kinds, pod_named
from nsfd import Netns
from procs import wait_for
from world import ROUTER, UPLINK, WIRE, configure, reaches

pytestmark = pytest.mark.needs_root

FIRST = "192.0.2.200"
TAKEN = {"IPv4": "10.8.0.16/24", "IPv6": "fd00:8::16/64"}


@pytest.fixture
def node(procs, rundir, world):
    world.cable("second")
    configure(world.node, "link set second up", "link show second")
    return LanNode(procs, rundir, world)


def on_wire(address, **more):
    """The node has this network's link, but no address on it."""
    return {"name": "lan", "parent": "second", "address": address} | more


def macvlan_of_multus(world, address, kind="macvlan mode bridge"):
    pod = world.pod()
    configure(world.node, f"link add link {UPLINK} name net1 netns {pod.path} type {kind}")
    configure(pod, f"address add {address}/24 dev net1", "link set net1 up", "link show net1")
    assert reaches(pod, ROUTER[0])
    return pod


def conflict_line(node):
    lines = node.statctl("diagnose", "web").splitlines()
    return next(line for line in lines if line.startswith("  conflict"))


@pytest.mark.slow
def test_look_after_the_attach_finds_a_host_that_has_come_since_the_prepare(node, world):
    node.start_networks(on_wire(TAKEN["IPv4"]), statd=("--watch-interval", "1"))
    use = pod_named(node, "web")
    use.prepare()
    world.peer.ip(f"address add {TAKEN['IPv4']} dev {WIRE}")
    with use:
        wait_for(lambda: kinds(node) == ["address-conflict"], 10, "the problem")


@pytest.mark.parametrize("family", TAKEN)
def test_diagnose_finds_it_through_anti_spoofing(node, world, family):
    node.start_networks(on_wire(TAKEN[family], antiSpoofing=True))
    with pod_named(node, "web"):
        assert "no other host" in conflict_line(node)
        world.peer.ip(f"address add {TAKEN[family]} dev {WIRE}" + " nodad" * (family == "IPv6"))
        assert f"{world.peer.links()[WIRE]['address']} also has" in conflict_line(node)


def host_in_vlan(world, *addresses):
    host = world.enter_context(Netns())
    world.peer.ip(f"link add link {WIRE} name port netns {host.path} type vlan id 7")
    added = (f"address add {each} dev port" + " nodad" * (":" in each) for each in addresses)
    configure(host, "link set port up", *added, "link show port")
    return host


@pytest.mark.in_vm
@pytest.mark.parametrize("family", TAKEN)
def test_ipvlan_finds_it(node, world, family):
    node.start_networks(on_wire(TAKEN[family], type="ipvlan"))
    with pod_named(node, "web"):
        assert "no other host" in conflict_line(node)
        world.peer.ip(f"address add {TAKEN[family]} dev {WIRE}" + " nodad" * (family == "IPv6"))
        assert "also has" in conflict_line(node)


@pytest.mark.in_vm
def test_ipvlan_finds_it_in_its_vlan(node, world):
    node.start_networks(on_wire(TAKEN["IPv4"], type="ipvlan", vlan=7))
    with pod_named(node, "web"):
        assert "no other host" in conflict_line(node)
        host_in_vlan(world, TAKEN["IPv4"])
        assert "also has" in conflict_line(node)


@pytest.mark.in_vm
@pytest.mark.parametrize(
    ("mode", "is_nodes_vlan"),
    [("l2", False), ("l2", True), ("l3", True)],
    ids=["own VLAN interface", "node's VLAN interface", "l3"],
)
def test_ipvlan_skips_the_hosts_of_its_vlan_only(node, world, mode, is_nodes_vlan):
    """In mode l3 the node asks from its own address, which a reverse path filter would drop."""
    host = host_in_vlan(world, "10.9.0.50/24", "10.9.0.51/24", "fd00:9::50/64")
    filters = (f"net.ipv4.conf.{link}.rp_filter={int(mode == 'l2')}" for link in ("all", "port"))
    host.run("sysctl", "-w", *filters)
    world.peer.ip(f"address add 10.9.0.52/24 dev {WIRE}")
    if is_nodes_vlan:
        own = "link add link second name own7 up type vlan id 7"
        configure(world.node, own, "address add fe80::7/64 dev own7 nodad", "link show own7")
    network = {"name": "lan", "parent": "second", "type": "ipvlan", "mode": mode, "vlan": 7}
    ranges = [{"subnet": "10.9.0.0/24", "rangeStart": "10.9.0.50"}]
    ranges += [{"subnet": "fd00:9::/64", "rangeStart": "fd00:9::50"}]
    node.start_networks(network | {"ranges": ranges, "conflictDetection": True})
    with pod_named(node, "web") as use:
        assert addresses_of(use.pod) == ["10.9.0.52", "fd00:9::51"]
        assert mode == "l3" or reaches(host, "10.9.0.52")


@pytest.mark.in_vm
def test_ipvlan_skips_a_permanent_neighbor_of_its_parent(node, world):
    world.node.ip("neighbor add 10.9.0.50 lladdr 02:00:00:00:09:50 dev second nud permanent")
    network = {"name": "lan", "parent": "second", "type": "ipvlan", "subnet": "10.9.0.0/24"}
    node.start_networks(network | {"range": "10.9.0.50-10.9.0.59", "conflictDetection": True})
    with pod_named(node, "web") as use:
        assert addresses_of(use.pod) == ["10.9.0.51"]
        assert "PERMANENT" in world.node.ip("neighbor show 10.9.0.50 dev second")


@pytest.mark.in_vm
@pytest.mark.parametrize("more", [{}, {"addressSpace": "own"}], ids=["node asks", "ipvlan asks"])
def test_ipvlan_of_another_program_is_skipped(node, world, more):
    macvlan_of_multus(world, FIRST, "ipvlan mode l2")
    node.start_networks(NETWORK | {"type": "ipvlan"} | more)
    with pod_named(node, "web") as use:
        assert addresses_of(use.pod) == ["192.0.2.201"]


def test_without_net_raw_it_is_not_checked(node, monkeypatch):
    without = ["/usr/bin/setpriv", "--bounding-set=-net_raw"]
    monkeypatch.setattr(node, "via_of", lambda name, usual=node.via_of: [*usual(name), *without])
    node.start_networks(on_wire(TAKEN["IPv4"]))
    with pod_named(node, "web"):
        assert "not checked" in (line := conflict_line(node)) and "NET_RAW" in line


def test_macvlan_of_another_program_is_skipped_or_reported(node, world):
    macvlan_of_multus(world, FIRST)
    node.start_networks(NETWORK)
    with pod_named(node, "web") as use:
        (own,) = addresses_of(use.pod)
        assert own != FIRST
        later = macvlan_of_multus(world, own)
        assert f"{later.links()['net1']['address']} also has" in conflict_line(node)
