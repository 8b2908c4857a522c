# SPDX-License-Identifier: Apache-2.0
"""Many children in one VLAN of their parent, on the node's VLAN interface or on the manager's."""

import json
import socket
import struct

import pytest

import mprpc
from child_node import PARENT, ChildNode, link_in
from procs import wait_for
from world import NODE, PEER, WIRE, configure, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.in_vm]

IN_VLAN = "10.9.0.1"  # the peer
ETH_P_ARP = 0x806
ARP_REPLY = (2).to_bytes(2, "big")
TYPES = ["macvlan", "ipvlan"]


@pytest.fixture
def node(procs, rundir, world):
    configure(
        world.peer,
        f"link add link {WIRE} name v7 up type vlan id 7",
        f"address add {IN_VLAN}/24 dev v7",
        "address add fe80::7/64 dev v7 nodad",
    )
    return ChildNode(procs, rundir, world)


def at(number):
    return {"ipv4Addr": f"10.9.0.{number}/24"}


def vlan_links(world):
    """ip prints an empty object for each link of another type."""
    links = json.loads(world.node.ip("-j link show type vlan"))
    return [link["ifname"] for link in links if link]


def wait_reached(node, use):
    wait_for(lambda: "net1" in use.pod.links() and reaches(use.pod, IN_VLAN), 20, node.rows)


@pytest.mark.parametrize("kind", TYPES)
def test_pods_share_a_vlan(node, world, kind):
    node.start_groups({"vlan": 7, "type": kind}, {"group": "plain"})
    assert not vlan_links(world)
    plain = node.use("plain-0", {"ipv4Addr": "10.8.0.5/24"})
    with node.use("net-0", at(2)) as one, node.use("net-1", at(3) | {"vlan": 7}) as other, plain:
        (name,) = vlan_links(world)
        index = link_in(world.node, name)["ifindex"]
        node.restart("statd", "dmgr-macvlan")
        for use in one, other, plain:
            use.attach()  # as nrihookd does
        assert link_in(world.node, name)["ifindex"] == index
        wait_reached(node, one)
        assert reaches(one.pod, "10.9.0.3") and reaches(plain.pod, PEER[0])
        world.node.ip(f"link delete {name}")
        wait_reached(node, one)
        world.node.ip(f"link delete {PARENT}")
        node.wait_note(f"all 3 pods on parent {PARENT} fail: its parent {PARENT}")
        world.cable(PARENT)
        world.node.ip(f"link set {PARENT} up")
        wait_reached(node, one)
        wait_reached(node, other)
    wait_for(lambda: not vlan_links(world), 10, "the end of the VLAN interface")


@pytest.mark.parametrize(
    ("kind", "mtus"),
    [("macvlan", [9000]), ("macvlan", [1000, 1500]), ("ipvlan", [1000, 1500])],
    ids=str,
)
def test_running_pod_follows_the_parents_mtu(node, world, kind, mtus):
    """An MTU below 1280 resets the IPv6 settings that keep the VLAN interface without address."""
    node.start_groups({"vlan": 7, "type": kind})
    with node.use("net-0", at(2)) as use:
        (name,) = vlan_links(world)
        configure(world.node, *(f"link set {PARENT} mtu {mtu}" for mtu in mtus))
        wait_for(lambda: link_in(use.pod)["mtu"] == mtus[-1], 5, "the parent's MTU")
        wait_reached(node, use)
        assert "inet" not in world.node.ip(f"address show dev {name}")


def test_interface_below_ipvlans_is_set_up_once(node, world):
    """Release 0.5.0 has left it with NOARP. Each report of the link causes an inventory."""
    node.start_groups({"vlan": 7, "type": "ipvlan"})
    with node.use("net-0", at(2)):
        (name,) = vlan_links(world)
        world.node.ip(f"link set {name} arp off")
        node.restart("dmgr-macvlan")
        wait_for(lambda: "NOARP" not in link_in(world.node, name)["flags"], 10, "ARP")
        world.node.run("sysctl", "-w", f"net/ipv4/conf/{name}/rp_filter=2")
        with node.use("net-1", at(3)):
            assert world.node.run("sysctl", "-n", f"net/ipv4/conf/{name}/rp_filter").strip() == "2"


def test_interface_outlasts_its_entry_and_ends_with_its_child(node, world):
    node.start_groups({"vlan": 7})
    with node.use("net-0", at(2)) as use:
        node.change_spec(deviceManagerConfigs={"macvlan": {"enabled": True}})
        node.restart("dmgr-macvlan")
        use.attach()
        wait_reached(node, use)
    node.restart("dmgr-macvlan")
    wait_for(lambda: not vlan_links(world), 10, "the end of the VLAN interface")


def advertise(world):
    """A router with a lifetime of 600 s: RFC 4861, 4.2. The kernel adds the checksum."""
    source = b"\1\1" + bytes.fromhex(link_in(world.peer, "v7")["address"].replace(":", ""))
    with (
        world.peer.entered(),
        socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) as raw,
    ):
        raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        body = struct.pack("!BBHBBHII", 134, 0, 0, 64, 0, 600, 0, 0) + source
        raw.sendto(body, ("ff02::1", 0, 0, socket.if_nametoindex("v7")))


def has_router(namespace, link):
    return "router" in namespace.ip(f"-6 neigh show dev {link}")


@pytest.mark.parametrize("kind", TYPES)
def test_node_stays_out_of_the_vlan(node, world, kind):
    node.start_groups({"vlan": 7, "type": kind})
    with node.use("net-0", at(2)) as use:
        (name,) = vlan_links(world)
        world.node.run("sysctl", "-w", f"net/ipv6/conf/{name}/accept_ra=2")
        use.pod.run("sysctl", "-w", "net.ipv6.conf.net1.accept_ra=2")
        wait_for(lambda: advertise(world) or has_router(use.pod, "net1"), 10, "the advertisement")
        assert not world.node.ip(f"-6 route show default dev {name}")
        assert not world.node.ip(f"-o address show dev {name}")
        world.peer.ip(f"route add {NODE[0]} dev v7")
        assert not reaches(world.peer, NODE[0])
        assert "lladdr" not in world.peer.ip(f"neigh show {NODE[0]} dev v7")


def probe_by_unicast(world, raw, mac, address):
    """An ARP probe (RFC 5227) has no sender address, so no reverse path filter drops it."""
    own = bytes.fromhex(link_in(world.peer, "v7")["address"].replace(":", ""))
    body = struct.pack("!HHBBH6s10x4s", 1, 0x800, 6, 4, 1, own, socket.inet_aton(address))
    raw.sendto(body, ("v7", ETH_P_ARP, 0, 0, bytes.fromhex(mac.replace(":", ""))))


def test_node_answers_no_probe_that_is_sent_to_an_ipvlan(node, world):
    """The pod's answer to the second probe shows that the node has had the first."""
    node.start_groups({"vlan": 7, "type": "ipvlan"})
    with (
        node.use("net-0", at(2)) as use,
        world.peer.entered(),
        socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as raw,
    ):
        raw.bind(("v7", ETH_P_ARP))
        raw.settimeout(10)
        for address in NODE[0], "10.9.0.2":
            probe_by_unicast(world, raw, link_in(use.pod)["address"], address)
        while (packet := raw.recv(100))[6:8] != ARP_REPLY:  # netclaim sends probes, too
            pass
        assert socket.inet_ntoa(packet[14:18]) == "10.9.0.2"


@pytest.mark.second_tier("children in VLANs")
def test_interface_of_the_node_is_left_alone(node, world):
    own = f"link add link {PARENT} name own7 mtu 1400 up type vlan id 7"
    world.node.ip(own)
    node.start_groups({"vlan": 7})
    assert node.offered()["net-0"]["attributes"]["maxMTU"] == {"int": 1400}
    with node.use("net-0", at(2)) as use:
        wait_reached(node, use)
        world.node.ip("link delete own7")
        node.wait_note("the interface of VLAN 7 on it, does not exist")
        world.node.ip(own)  # the manager has not taken the VLAN
        wait_reached(node, use)
    node.restart("dmgr-macvlan")
    assert vlan_links(world) == ["own7"]
    assert "NOARP" not in link_in(world.node, "own7")["flags"]


@pytest.mark.second_tier("children in VLANs")
def test_vlan_interface_is_offered_only_while_the_node_has_none(node, world):
    node.start_groups({"vlan": 7, "type": "vlan"}, {"group": "plain"})
    with node.use("net-0", at(2)) as use:
        wait_reached(node, use)
        with pytest.raises(mprpc.Error, match="VLAN 7 exists already.*many pods share a VLAN"):
            node.use("plain-0", {"vlan": 7}).prepare()
    wait_for(lambda: "net1" not in use.pod.links(), 10, "the end of the child")
    world.node.ip(f"link add link {PARENT} name own7 type vlan id 7")
    node.wait_parents(plain=PARENT)
    node.wait_note("group net: parent lan: VLAN 7 exists already (interface 'own7' of the node)")
    world.node.ip("link delete own7")
    node.wait_parents(net=PARENT, plain=PARENT)
