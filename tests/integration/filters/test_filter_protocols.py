# SPDX-License-Identifier: Apache-2.0
"""Filters that allow ICMP, VRRP and the answers to a discovery."""

import contextlib
import select
import socket

import pytest

import mprpc
from datagrams import udp_socket
from filter_node import FilterNode, at, block, own
from procs import wait_for
from world import PEER, WIRE, reaches

pytestmark = pytest.mark.needs_root

VRRP, SSDP = 112, 1900
GROUPS = ["224.0.0.1", "10.8.0.255", "255.255.255.255", "ff02::1"]


@pytest.fixture
def node(procs, rundir, world):
    world.peer.ip(f"address add fe80::1/64 dev {WIRE} nodad")
    return FilterNode(procs, rundir, world)


def allowing(protocol):
    return [{"ports": [{"protocol": protocol}]}]


def passes(use, sender, receiver, to):
    """Whether a packet arrives, or else the pod's filter drops it."""
    before = use.node.drops(use)
    with contextlib.suppress(PermissionError):  # the pod's own filter
        sender.sendto(b"!", to)

    def has_arrived():
        return bool(select.select([receiver], [], [], 0)[0])

    wait_for(lambda: has_arrived() or use.node.drops(use) != before, 20, "a packet or a drop")
    return has_arrived()


def vrrp_socket(namespace, family):
    with namespace.entered():
        return socket.socket((socket.AF_INET, socket.AF_INET6)[family], socket.SOCK_RAW, VRRP)


@pytest.mark.parametrize("protocol", ["ICMP", "VRRP"])
def test_protocol_without_ports(node, world, protocol):
    node.start_filtered()
    peers = {"from": [block("10.8.0.0/24"), block("fd00:8::/64")]}
    with node.use(0, at(5, ingress=[allowing(protocol)[0] | peers])) as use:
        for family, address in enumerate(own(5)):
            with (
                vrrp_socket(world.peer, family) as sender,
                vrrp_socket(use.pod, family) as receiver,
            ):
                assert passes(use, sender, receiver, (address, 0)) == (protocol == "VRRP")
            assert reaches(world.peer, address) == (protocol == "ICMP")
            assert not node.accepts(use, address, 80)


def test_port_of_such_a_protocol_is_refused(node):
    node.start_filtered()
    with pytest.raises(mprpc.Error, match="the protocol ICMP takes no port"):
        node.use(0, at(5, ingress=[{"ports": [{"protocol": "ICMP", "port": 8}]}])).prepare()


def is_answered(use, group, port=0, of_pod=True):
    """The pod or the peer sends a request to the group, and the other answers by unicast."""
    family, ends = int(":" in group), [use.pod, use.node.world.peer]
    with (
        udp_socket(ends[not of_pod], family, port=port) as seeker,
        udp_socket(ends[of_pod], family, port=SSDP) as device,
    ):
        seeker.setsockopt(
            socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"net1" if of_pod else WIRE.encode()
        )
        seeker.sendto(b"?", (group, SSDP))
        return passes(use, device, seeker, device.recvfrom(1)[1])


def test_pod_that_may_send_anything_gets_answers(node, world):
    node.start_filtered(ingress=[])
    with node.use(0, at(5)) as use:
        assert [group for group in GROUPS if not is_answered(use, group)] == []
        assert not is_answered(use, GROUPS[0], port=5353)
        with (
            udp_socket(world.peer, 0, PEER[0]) as sender,
            udp_socket(use.pod, port=61000) as silent,
        ):
            assert not passes(use, sender, silent, (own(5)[0], 61000))


@pytest.mark.parametrize("of_pod", [True, False], ids=["the pod seeks", "the pod answers"])
def test_filter_of_both_directions_needs_the_rule(node, of_pod):
    asks, answers = ("egress", "ingress") if of_pod else ("ingress", "egress")
    requests = {asks: [{"ports": [{"protocol": "UDP", "port": SSDP}]}]}
    node.start_filtered(**requests, **{answers: []})
    with node.use(0, at(5)) as use:
        assert not is_answered(use, GROUPS[0], of_pod=of_pod)
        node.change_filter(use, **requests, **{answers: allowing("Discovery")})
        for port, group in enumerate(GROUPS, 5000):
            assert is_answered(use, group, port, of_pod), group
