# SPDX-License-Identifier: Apache-2.0
"""Draws filters and connections, and compares the kernel with the rules of a NetworkPolicy."""

import collections
import contextlib
import ipaddress
import os
import random
import socket
import struct

import pytest

import frames
from child_node import link_in
from filter_node import FilterNode, at, block, own
from world import WIRE

pytestmark = pytest.mark.needs_root

PROTOCOLS = {"TCP": 6, "UDP": 17, "SCTP": 132, "other": 253}
AREAS = ("172.16.0.0/22", "2001:db8:7::/118", "0.0.0.0/0", "::/0", "128.0.0.0/1", "8000::/1")
PORTS = (1, 2, 79, 80, 81, 443, 1000, 1001, 65534, 65535)
Connection = collections.namedtuple("Connection", "peer protocol port number")

# --- the model


def in_block(ip_block, address):
    def has(subnet):
        return address in ipaddress.ip_network(subnet)

    return has(ip_block["cidr"]) and not any(map(has, ip_block.get("except", ())))


def in_ports(entry, connection):
    first, last = entry.get("port", 0), entry.get("endPort", entry.get("port", 65535))
    return entry.get("protocol", "TCP") == connection.protocol and first <= connection.port <= last


def allows(rules, connection):
    def matches(rule):
        peers, ports = rule.get("from") or rule.get("to"), rule.get("ports")
        has_peer = not peers or any(in_block(p["ipBlock"], connection.peer) for p in peers)
        return has_peer and (not ports or any(in_ports(entry, connection) for entry in ports))

    return rules is None or any(map(matches, rules))


# --- drawing


def draw_subnet(draw, within, least):
    length = min(within.max_prefixlen, within.prefixlen + draw.choice([least, 1, 2, 3, 6, 10]))
    address = within[draw.choice([0, -1, draw.randrange(within.num_addresses)])]
    return ipaddress.ip_network((address, length), strict=False)


def draw_block(draw, edges):
    cidr = draw_subnet(draw, ipaddress.ip_network(draw.choice(AREAS)), 0)
    count = draw.choice([0, 0, 1, 3]) if cidr.num_addresses > 1 else 0
    exceptions = [draw_subnet(draw, cidr, 1) for _ in range(count)]
    edges += [subnet[end] for subnet in (cidr, *exceptions) for end in (0, -1)]
    return block(str(cidr), *map(str, exceptions))


def draw_port(draw):
    first, last = sorted(draw.choices(PORTS, k=2))
    protocol = draw.choice([{}, *({"protocol": name} for name in ("TCP", "UDP", "SCTP"))])
    return protocol | draw.choice([{}, {"port": first}, {"port": first, "endPort": last}])


def draw_filter(draw, edges):
    def rule(peers):
        made = {peers: [draw_block(draw, edges) for _ in range(draw.choice([0, 1, 2, 4]))]}
        made["ports"] = [draw_port(draw) for _ in range(draw.choice([0, 1, 2, 5]))]
        return {key: value for key, value in made.items() if value or draw.random() < 0.5}

    return {
        direction: [rule(peers) for _ in range(draw.choice([0, 1, 2, 3, 3, 4]))]
        for direction, peers in (("ingress", "from"), ("egress", "to"))
        if draw.random() < 0.8
    }


def is_routable(address):
    is_special = address.is_multicast or address.is_loopback or address.is_link_local
    return not is_special and int(address) >> address.max_prefixlen - 8 not in (0, 255)


def draw_connections(draw, edges, count):
    near = [edge + step for edge in edges for step in (-1, 0, 1) if is_routable(edge)]
    near += [ipaddress.ip_address("172.16.1.1"), ipaddress.ip_address("2001:db8:7::101")]
    peers = draw.choices([address for address in near if is_routable(address)], k=count)
    return [
        Connection(peer, draw.choice(list(PROTOCOLS)), draw.choice(PORTS), 2000 + number)
        for number, peer in enumerate(peers)
    ]


# --- the kernel


@contextlib.contextmanager
def raw_sockets(pod, protocols):
    """By the version of IP and the name of the protocol."""
    with contextlib.ExitStack() as stack, pod.entered():
        made = {
            (version, name): stack.enter_context(socket.socket(family, socket.SOCK_RAW, number))
            for version, family in ((4, socket.AF_INET), (6, socket.AF_INET6))
            for name, number in protocols.items()
        }
        for raw in made.values():
            raw.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"net1")
            raw.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
            raw.setblocking(False)
        yield made


def received(node, use, connections):
    """Numbers of those that reach the pod. The kernel delivers a frame before send() returns."""
    mac, numbers = link_in(use.pod)["address"], set()
    with (
        frames.packet_socket(node.world.peer, WIRE) as wire,
        raw_sockets(use.pod, PROTOCOLS) as raws,
    ):
        for c in connections:
            target, header = own(5)[c.peer.version == 6], frames.ports(c.number, c.port)
            packet = frames.ip(str(c.peer), target, PROTOCOLS[c.protocol], header)
            wire.send(frames.ethernet("02:00:00:00:00:99", *packet, to=mac))
            with contextlib.suppress(BlockingIOError):
                data = raws[c.peer.version, c.protocol].recv(100)
                numbers.add(struct.unpack("!H", data[-len(header) :][:2])[0])
    return numbers


def sent(use, connections):
    """With other ports and protocols than received(), or the packets would be its answers."""
    numbers = set()
    with raw_sockets(use.pod, PROTOCOLS | {"other": 254}) as raws:
        for c in connections:
            with contextlib.suppress(PermissionError):
                raw = raws[c.peer.version, c.protocol]
                raw.sendto(frames.ports(c.number + 10000, c.port), (str(c.peer), 0))
                numbers.add(c.number)
    return numbers


def check_claim(node, draw, of_pool, edges):
    """Returns the numbers of connections that were allowed and denied."""
    of_claim = draw_filter(draw, edges)
    connections = draw_connections(draw, edges, 120)
    outcomes = collections.Counter()
    with node.use(0, at(5, interfaceSysctlIPv4={"rp_filter": "0"}, **of_claim)) as use:
        use.pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=0")
        use.pod.ip("route add default via fd00:8::1 dev net1 metric 5000")
        use.pod.ip("route add default via 10.8.0.1 dev net1 metric 5000")
        found = {"ingress": received(node, use, connections)}
        drops = node.drops(use)  # before the peer answers what the pod sends
        found["egress"] = sent(use, connections)
        drops["egress"] = node.drops(use).get("egress", 0) - drops.get("egress", 0)
    for direction, numbers in found.items():
        filters = of_pool.get(direction), of_claim.get(direction)
        for c in connections:
            is_allowed = all(allows(rules, c) for rules in filters)
            assert (c.number in numbers) == is_allowed, (direction, c, filters)
            outcomes[is_allowed] += 1
        assert drops.get(direction, 0) == len(connections) - len(numbers)
    return outcomes


@pytest.mark.parametrize("pools", [pytest.param(4, id="few"), pytest.param(60, id="many")])
@pytest.mark.slow
def test_kernel_agrees_with_the_model(procs, rundir, world, pools):
    seed = int(os.environ.get("NETCLAIM_SEED", pools))
    print("NETCLAIM_SEED", seed)
    draw, outcomes = random.Random(seed), collections.Counter()
    node = FilterNode(procs, rundir, world)
    node.start_filtered()
    for _ in range(pools):
        edges = []
        of_pool = draw_filter(draw, edges)
        node.change_filter(**of_pool)
        for _ in range(3):
            outcomes += check_claim(node, draw, of_pool, list(edges))
    assert min(outcomes[True], outcomes[False]) > outcomes.total() // 10, outcomes
