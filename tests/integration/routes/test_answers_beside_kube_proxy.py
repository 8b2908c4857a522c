# SPDX-License-Identifier: Apache-2.0
"""Answers leave the pod where their request has arrived. The node has two rules of the kind that
kube-proxy makes: it forwards no invalid packet, and it translates the address of a Service."""

import socket

import pytest

from lan_node import OF_POOL, RANGE, LanNode, addresses_of
from world import NODE, OUTSIDE, source_seen

pytestmark = pytest.mark.needs_root

POOL = {"ranges": [RANGE | {"rangeStart": "192.0.2.200"}]}
NODE_PORT, PORT = 30053, 5353


@pytest.fixture
def node(procs, rundir, world):
    world.node.run(
        "nft",
        "add table ip proxy;"
        "add chain ip proxy services { type nat hook prerouting priority -100; }",
    )
    return LanNode(procs, rundir, world)


@pytest.mark.parametrize("source", ["gateway", "Fallback", "DHCP", "control"])
def test_client_behind_the_router_is_answered(node, world, source):
    """The client is in another VLAN or a VPN, or comes by a port forward of the router."""
    interface = {
        "Fallback": {"defaultRoute": "Fallback"},
        "control": {"defaultRoute": "Fallback", "sourceRouting": True},
    }.get(source, {})
    if source == "DHCP":
        node.serve()
    node.start_on_lan(pool={"dhcp": {}} if source == "DHCP" else POOL)
    with node.claim(OF_POOL | interface) as use:
        [address] = addresses_of(use.pod)
        assert source_seen(world.host, use.pod, address)
        way = use.pod.ip(f"route get {OUTSIDE[0]} from {address}")
        assert source_seen(world.peer, use.pod, address, OUTSIDE[0]) == OUTSIDE[0], way


def answer_comes_from(client, pod, to):
    """The server listens on all addresses, and leaves the source to the kernel."""
    with pod.entered():
        server = socket.socket(type=socket.SOCK_DGRAM)
    with client.entered():
        caller = socket.socket(type=socket.SOCK_DGRAM)
    with server, caller:
        server.settimeout(5)
        caller.settimeout(5)
        server.bind(("", PORT))
        caller.sendto(b"?", to)
        server.sendto(b"!", server.recvfrom(1)[1])
        return caller.recvfrom(1)[1]


@pytest.mark.parametrize("client", ["host", "second_node"])
def test_udp_service_still_answers(node, world, client):
    """A hostPort, and a Service with externalTrafficPolicy Local, keep the client's address."""
    client, service = getattr(world, client), (NODE[0], NODE_PORT)
    node.start_on_lan(pool=POOL)
    use = node.claim(OF_POOL)
    use.pod = pod = world.pod()
    rule = f"udp dport {NODE_PORT} dnat to {pod.addresses[0]}:{PORT}"
    world.node.run("nft", f"add rule ip proxy services {rule}")
    assert answer_comes_from(client, pod, service) == service
    with use:
        assert answer_comes_from(client, pod, service) == service
