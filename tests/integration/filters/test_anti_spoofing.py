# SPDX-License-Identifier: Apache-2.0
"""What a pod with a packet socket can send, with antiSpoofing and with a booked bandwidth."""

import contextlib
import json
import socket
import struct
import time

import pytest

import forgeries
import frames
from child_node import link_in
from filter_node import FilterNode, at, own
from forgeries import (
    ADVERTISEMENT,
    ALL,
    ALL6,
    EXPERIMENT,
    ICMP6,
    OTHER_MAC,
    UDP,
    forged_frames,
    honest,
)
from frames import ip, ports
from lan_node import LanNode
from procs import wait_for
from world import HOST, PEER, configure, reaches, source_seen

pytestmark = pytest.mark.needs_root

(OWN, OWN6), (OTHER, OTHER6) = own(5), own(6)


@pytest.fixture
def node(procs, rundir, world):
    return FilterNode(procs, rundir, world)


def arrivals(node, use, sibling, sent, bypass):
    """The names of those frames that reach the wire, and of those that reach the sibling."""
    listeners = (node.world.peer, "far-lan"), (sibling.pod, "net1")
    return forgeries.arrivals(use.pod, listeners, sent, bypass, protocol=frames.IPV4)


@pytest.mark.parametrize("bypass", [False, True])
@pytest.mark.parametrize("field", [{}, {"antiSpoofing": True}], ids=["default", "true"])
def test_forged_sources_reach_neither_wire_nor_sibling(node, field, bypass):
    node.start_filtered(antiSpoofing=False)
    with node.use(0, at(5)) as use, node.use(1, at(6)) as sibling:
        mac = link_in(use.pod)["address"]
        good = {name: frames.ethernet(mac, *frame) for name, frame in honest(mac, *own(5)).items()}
        bad = forged_frames(mac, own(5), own(6))
        for seen in arrivals(node, use, sibling, bad, bypass):
            assert set(bad) - seen <= {"forged vlan tag"}, "which arrives without its tag"

        node.change_filter(use, sibling, **field)
        assert arrivals(node, use, sibling, good | bad, bypass) == [set(good)] * 2
        assert node.drops(use)["spoofing"] == len(bad)
        assert all(reaches(use.pod, address) for address in (*PEER, OTHER, OTHER6))


@pytest.mark.parametrize("mode", ["eui64", "random", "stable-privacy"])
def test_own_traffic_is_not_dropped(node, mode):
    secret = {"interfaceSysctlIPv6": {"stable_secret": "fd00::1"}} if "stable" in mode else {}
    node.start_filtered(antiSpoofing=True)
    node.world.peer.ip("address add fe80::8/64 dev wire nodad")
    with node.use(0, at(5, interface={"addrGenMode": mode}, **secret)) as use:
        (link,) = json.loads(use.pod.ip("-j address show net1 scope link"))
        (local,) = [address["local"] for address in link["addr_info"] if address]
        for address in OWN, OWN6, f"{local}%wire":
            node.world.peer.run("/bin/busybox", "ping", "-c1", "-W10", "-s3000", address)
        assert mode != "eui64" or node.drops(use) == {"spoofing": 0}


@pytest.mark.parametrize("mode", ["passthru", pytest.param("l2", marks=pytest.mark.in_vm)])
def test_child_follows_the_mac_address_of_its_parent(node, mode):
    node.start_filtered({"mode": mode, "count": 1}, antiSpoofing=True)
    with node.use(0, at(5)) as use:
        assert reaches(use.pod, PEER[0])
        node.world.node.ip(f"link set lan address {OTHER_MAC}")
        node.world.peer.ip("neighbor flush all")
        wait_for(
            lambda: reaches(use.pod, PEER[0]), 5, "an answer before the pod's neighbor entry ends"
        )
        assert OTHER_MAC in node.statctl("explain", "lan-0")


def set_tables_again(node, use):
    use.pod.run("nft", "flush ruleset")
    node.restart("statd")
    use.attach()
    wait_for(lambda: "chain sources" in use.pod.run("nft", "list ruleset"), 5, "the table")


def test_addresses_that_the_pod_has_added_stay_forbidden_in_a_new_table(node):
    node.start_filtered(antiSpoofing=True)
    with node.use(0, at(5)) as use, node.use(1, at(6)) as sibling:
        added = {
            "10.8.0.99": "/24",
            "fd00:8::99": "/64 nodad",
            "fd00:8::98": "/64 nodad valid_lft 600 preferred_lft 600",
            "fe80::97": "/64 nodad",
        }
        configure(use.pod, *(f"address add {a}{rest} dev net1" for a, rest in added.items()))
        set_tables_again(node, use)
        mac = link_in(use.pod)["address"]
        sent = {
            a: frames.ethernet(mac, *ip(a, ALL6 if ":" in a else ALL, UDP, ports(5000, 53)))
            for a in (OWN, OWN6, *added)
        }
        assert arrivals(node, use, sibling, sent, False) == [{OWN, OWN6}] * 2


def test_slaac_address_is_allowed_in_a_new_table(node):
    """With stable-privacy it has another identifier than the link-local address."""
    sysctls = {"stable_secret": "fd00::1", "accept_dad": "0", "autoconf": "1"}
    interface = {"addrGenMode": "stable-privacy"}
    prefix = struct.pack("!BBBBII4x", 3, 4, 64, 0xC0, 600, 600)  # RFC 4861, 4.6.2
    prefix += socket.inet_pton(socket.AF_INET6, "fd00:9::")
    peer = node.world.peer
    node.start_filtered(antiSpoofing=True)
    peer.ip("address add fe80::8/64 dev wire nodad")
    peer.ip("address add fd00:9::1/64 dev wire nodad")
    with node.use(0, at(5, interface=interface, interfaceSysctlIPv6=sysctls)) as use:
        with peer.entered(), socket.socket(socket.AF_INET6, socket.SOCK_RAW, ICMP6) as router:
            index = socket.if_nametoindex("wire")
            router.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
            router.bind(("fe80::8", 0, 0, index))
            router.sendto(ADVERTISEMENT + prefix, (ALL6, 0, 0, index))
        wait_for(lambda: "fd00:9:" in use.pod.ip("address show net1"), 5, "the address")
        set_tables_again(node, use)
        assert source_seen(use.pod, peer, "fd00:9::1").startswith("fd00:9:")


def test_inherited_addresses_are_allowed(procs, rundir, world):
    node, inherited, added = LanNode(procs, rundir, world), "192.0.2.50", "192.0.2.51"
    node.start_on_lan("vf", spec={"pools": [{"name": "lan", "filter": {}, "antiSpoofing": True}]})
    world.node.ip(f"address add {inherited}/24 dev fn0")
    with node.claim({"addressing": "Inherit"}) as use:
        assert source_seen(use.pod, world.host, HOST[0]) == inherited
        use.pod.ip(f"address add {added}/24 dev net1")
        set_tables_again(node, use)
        assert source_seen(use.pod, world.host, HOST[0]) == inherited
        assert not source_seen(use.pod, world.host, HOST[0], added, seconds=0.2)


# --- bandwidth

BYTES_PER_S = 1_000_000


def sent_by_parent(node):
    return json.loads(node.world.node.ip("-s -j link show lan"))[0]["stats64"]["tx"]["bytes"]


@pytest.mark.parametrize("bypass", [False, True])
def test_packet_socket_keeps_to_its_booking(node, bypass):
    """DPDK's af_packet bypasses the qdisc by default."""
    node.start({"shared": True, "count": 3, "bandwidth": "10M"})
    with node.use("lan-shared", {}, "8M") as use:
        mac = link_in(use.pod)["address"]
        frame = frames.ethernet(mac, EXPERIMENT, bytes(1400), to=OTHER_MAC)
        began, before = time.monotonic(), sent_by_parent(node)
        with frames.packet_socket(use.pod, "net1", bypass) as sender:
            sender.setblocking(False)
            for _ in range(20000):
                with contextlib.suppress(OSError):
                    sender.send(frame)
        sent, seconds = sent_by_parent(node) - before, time.monotonic() - began
        assert node.drops(use)["bandwidth"] > 0
    assert 0 < sent < 2 * BYTES_PER_S * (seconds + 0.1), f"{sent} bytes in {seconds:.2f} s"


def test_limit_comes_back_after_the_pod_has_flushed_its_ruleset(node):
    node.start({"shared": True, "count": 3, "bandwidth": "10M"})
    with node.use("lan-shared", {}, "8M") as use:
        assert "chain bandwidth" in use.pod.run("nft", "list ruleset")
        use.pod.run("nft", "flush ruleset")
        node.restart("statd")
        use.attach()
        wait_for(lambda: "chain bandwidth" in use.pod.run("nft", "list ruleset"), 5, "the table")
        assert node.drops(use) == {"bandwidth": 0, "spoofing": 0}


def test_tcp_is_shaped_and_not_policed(node):
    node.start({"shared": True, "count": 3, "bandwidth": "100M"})
    with node.use("lan-shared", at(5), "80M") as use:
        with node.world.peer.entered():
            listener = socket.create_server(("", 80))
        with use.pod.entered():
            caller = socket.create_connection((PEER[0], 80), 10)
        with listener, caller, listener.accept()[0] as accepted:
            for _ in range(20):
                caller.sendall(bytes(100_000))
                assert len(accepted.recv(100_000, socket.MSG_WAITALL)) == 100_000
        assert node.drops(use) == {"bandwidth": 0, "spoofing": 0}
