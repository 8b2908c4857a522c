# SPDX-License-Identifier: Apache-2.0
"""A pod of the CNI plugins and one of netclaim make the same random changes of their routing.

Each packet that they originate must leave both by the same link and next hop. NETCLAIM_SEED=7
begins with that seed. The destinations include none that netclaim(5) keeps on eth0.

Each next hop is a permanent neighbor with a MAC address of its own that no host has. So a packet is
in the capture when the call that sends it returns, shows its next hop, and gets no answer.
"""

import contextlib
import dataclasses
import errno
import itertools
import os
import random
import socket
import struct
import subprocess

import pytest

from lan_node import slow_down
from procs import wait_for
from program_sites import NEW_NODE_ADDRESS, PLAIN, PREFERRED, NetclaimSite, PluginSite
from settling import settle
from world import HOST, OUTSIDE, POD_GATEWAY, ROUTER, UPLINK, World, configure

pytestmark = [pytest.mark.needs_root, pytest.mark.usefixtures("net_admin")]

FIRST_SEED = int(os.environ.get("NETCLAIM_SEED", "1"))
STEPS = 12  # of one seed

# Each pair is for IPv4 and IPv6.
FAMILIES = socket.AF_INET, socket.AF_INET6
TUNNEL_ADDRESS, TUNNEL_PEER = ("10.77.0.2", "fd00:77::2"), ("10.77.0.1", "fd00:77::1")
LENGTHS = 24, 64
PRIVATE = "172.16.5.5", "fd00:16::5"
DESTINATIONS = OUTSIDE, PRIVATE, ("100.64.0.9", "2001:db8:ee::9"), HOST, TUNNEL_PEER
GATEWAYS = ("net1", ROUTER), ("net1", HOST), ("eth0", POD_GATEWAY), ("tun0", TUNNEL_PEER)
HALVES = ("0.0.0.0/1", "128.0.0.0/1"), ("::/3", "2000::/4", "3000::/4", "fc00::/7")
PREFIXES = (
    ("198.51.100.0/24", "2001:db8:ff::/48"),
    ("172.16.0.0/12", "fd00:16::/32"),
    ("192.0.2.0/25", "2001:db8:1::/120"),
    OUTSIDE,
)
ADDED_ADDRESSES = (
    ("192.0.2.99/24", "2001:db8:1::99/64"),
    ("192.0.2.98/32", "2001:db8:1::98/128"),
    ("203.0.113.9/32", "2001:db8:cc::9/128"),
)
LAST_RESORT = 61000, 62024  # the metrics of eth0's default routes behind a preferred one
HOPS = [
    *itertools.chain(*dict.fromkeys([*DESTINATIONS, *(gateway for _, gateway in GATEWAYS)])),
]
TABLE, MARK = 100, 51820
PORT, LOW_PORT = 4789, 500
ETH_P_ALL = 3


# --- the changes


class Changes:
    """Each method returns commands of ip(8) for one family. {net1} stands for that address."""

    def __init__(self, rng, family):
        self.rng, self.family = rng, family

    def pick(self, *choices):
        return self.rng.choice(choices)

    def way(self):
        link, gateway = self.pick(*GATEWAYS)
        return self.pick(*[f"via {gateway[self.family]} dev {link}"] * 4, "dev tun0")

    def prefix(self):
        return self.pick(*PREFIXES)[self.family]

    def replace_default(self):
        return [f"route replace default {self.way()}"]

    def delete_and_add_default(self):
        return ["route del default", f"route add default {self.way()}"]

    def add_default(self):
        return [f"route add default {self.way()} metric {self.pick(50, 2000)}"]

    def delete_default(self):
        return ["route del default"]

    def halves(self):
        way = self.way()
        return [f"route replace {half} {way}" for half in HALVES[self.family]]

    def delete_halves(self):
        return [f"route del {half}" for half in HALVES[self.family]]

    def route(self):
        return [f"route replace {self.prefix()} {self.way()}"]

    def refusing_route(self):
        kind = self.pick("unreachable", "blackhole", "prohibit")
        return [f"route replace {kind} {self.pick('default', self.prefix())}"]

    def delete_route(self):
        return [f"route del {self.prefix()}"]

    def rule(self):
        selector = self.pick(
            "from {net1}",
            f"to {self.prefix()}",
            "ipproto udp",
            f"ipproto tcp dport {PORT}",
            f"fwmark {MARK}",
            "fwmark 0/0xffffffff",
        )
        return [
            f"route replace {self.pick('default', self.prefix())} {self.way()} table {TABLE}",
            f"rule add {self.pick('', 'priority 1000')} {selector} table {TABLE}",
        ]

    def delete_rule(self):
        return [f"rule del table {self.pick(TABLE, MARK)}"]

    def wg_quick(self):
        return [
            f"route add default dev tun0 table {MARK}",
            f"rule add not fwmark {MARK} table {MARK}",
            "rule add table main suppress_prefixlength 0",
        ]

    def address(self):
        address = self.pick(*ADDED_ADDRESSES)[self.family]
        return [f"address {self.pick('add', 'add', 'del')} {address} dev net1"]

    def new_tunnel(self):
        """The routes of the earlier tunnel go with it."""
        return ["link del tun0", *TUNNEL]


KINDS = [
    method
    for name, method in vars(Changes).items()
    if not name.startswith("_") and name not in ("pick", "way", "prefix")
]
TUNNEL = (
    "link add tun0 type veth peer name tun1",
    "link set tun1 up",
    "link set tun0 up",
    *(f"address add {a}/{n} dev tun0" for a, n in zip(TUNNEL_ADDRESS, LENGTHS, strict=True)),
)
NEIGHBORS = [
    f"neighbor replace {hop} lladdr 02:00:00:00:ee:{number:02x} dev {link}"
    for link in ("eth0", "net1", "tun0")
    for number, hop in enumerate(HOPS)
]


# --- the packets


@dataclasses.dataclass(frozen=True)
class Probe:
    kind: str
    port: int  # 0: an ephemeral one
    source: str  # "eth0" or "net1" for the address of that link, another address, or ""
    destination: str
    mark: int


@dataclasses.dataclass(frozen=True)
class Way:
    """link is None for a packet that has not left."""

    link: str | None
    next_hop: str | None = None
    source: str | None = dataclasses.field(default=None, compare=False)
    error: int | None = dataclasses.field(default=None, compare=False)


def probes(rng, family):
    added = (address[family].partition("/")[0] for address in ADDED_ADDRESSES)
    kinds = [("ping", 0), *itertools.product(("tcp", "udp", "connected udp"), (0, LOW_PORT))]
    sources = "", "net1", "eth0", rng.choice([TUNNEL_ADDRESS[family], *added])
    return [
        Probe(kind, port, source, destination[family], rng.choice([0, 0, 0, MARK]))
        for (kind, port), source, destination in itertools.product(kinds, sources, DESTINATIONS)
    ]


class Sender(contextlib.ExitStack):
    """A pod, with a capture of all its links."""

    def __init__(self, pod):
        super().__init__()
        self.pod = pod
        self.addresses = {"eth0": pod.addresses, "net1": pod.lan}
        pod.run("sysctl", "-w", "net.ipv4.ping_group_range=0 0")
        pod.run("sysctl", "-w", *(f"net.ipv6.conf.{c}.accept_dad=0" for c in ("default", "net1")))
        assert all(self.change(0, TUNNEL))
        with pod.entered():
            self.capture = self.enter_context(
                socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
            )
        self.capture.setblocking(False)

    def change(self, family, commands):
        """Returns whether each command has succeeded."""
        succeeded = []
        with self.pod.entered():
            for command in commands:
                words = command.format(net1=self.pod.lan[family]).split()
                option = [] if words[0] == "address" else [f"-{(4, 6)[family]}"]
                nodad = ["nodad"] * (words[:2] == ["address", "add"] and ":" in words[2])
                done = subprocess.run(
                    ["ip", *option, *words, *nodad], capture_output=True, check=False
                )
                succeeded.append(done.returncode == 0)
                settle(self.pod, " ".join([*words, *nodad]))
        if TUNNEL[0] in commands:
            configure(self.pod, *NEIGHBORS)
        return succeeded

    def ways(self, family, all_probes):
        with self.pod.entered():
            return [self.way(family, probe) for probe in all_probes]

    def way(self, family, probe):
        source = self.addresses.get(probe.source, [probe.source] * 2)[family]
        try:
            send(family, probe, source)
        except OSError as error:
            return Way(None, error=error.errno)
        start, size = (14 + 12, 4) if family == 0 else (14 + 8, 16)
        wanted = socket.inet_pton(FAMILIES[family], probe.destination)
        with contextlib.suppress(BlockingIOError):
            while True:
                frame, (link, _, direction, *_) = self.capture.recvfrom(2048)
                if direction == socket.PACKET_OUTGOING and frame[start + size :].startswith(wanted):
                    sent_from = socket.inet_ntop(FAMILIES[family], frame[start : start + size])
                    return Way(link, HOPS[frame[5]], sent_from)
        return Way(None)

    def link_of(self, family, address):
        added = [pair[family].partition("/")[0] for pair in ADDED_ADDRESSES]
        if address in (self.pod.lan[family], *added):
            return "net1"
        return "eth0" if address == self.pod.addresses[family] else None

    def routing(self, family):
        shown = "rule", "route show table all"
        return "\n".join(self.pod.ip(f"-{(4, 6)[family]} {what}") for what in shown)


def send(family, probe, source):
    kind = socket.SOCK_STREAM if probe.kind == "tcp" else socket.SOCK_DGRAM
    protocol = (socket.IPPROTO_ICMP, socket.IPPROTO_ICMPV6)[family] * (probe.kind == "ping")
    echo_request = struct.pack("!B7x", (8, 128)[family])
    with socket.socket(FAMILIES[family], kind | socket.SOCK_NONBLOCK, protocol) as sock:
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, probe.mark)
        if source or probe.port:
            sock.bind((source, probe.port))
        if probe.kind in ("udp", "ping"):
            sock.sendto(echo_request, (probe.destination, PORT))
            return
        with contextlib.suppress(BlockingIOError):
            sock.connect((probe.destination, PORT))
        if probe.kind != "tcp":
            sock.send(echo_request)


# --- the comparison


def compare(plugins, netclaim, family, rng, story):
    sent = probes(rng, family)
    ways = zip(sent, plugins.ways(family, sent), netclaim.ways(family, sent), strict=True)

    def is_judged(theirs, ours):
        """netclaim sends a packet by the link of its source, if it would leave by the other one of
        eth0 and net1, or if the pod has no route for it at all."""
        if theirs.error == errno.ENETUNREACH:
            return not ours.link or ours.link != netclaim.link_of(family, ours.source)
        return {plugins.link_of(family, theirs.source), theirs.link} != {"eth0", "net1"}

    judged = [row for row in ways if is_judged(*row[1:])]
    wrong = [f"{probe}\n\tplugins:  {a}\n\tnetclaim: {b}" for probe, a, b in judged if a != b]
    assert not wrong, "\n".join(
        [*story, f"{len(wrong)} packets differ:", *wrong[:6], netclaim.routing(family)]
    )
    return {way.link for _, way, _ in judged}


def pod_of_plugins(site, routing):
    """Multus deletes the default routes of eth0, which netclaim keeps as the last resort."""
    pod = site.pod(routing)
    if routing == PREFERRED:
        for gateway, metric in zip(POD_GATEWAY, LAST_RESORT, strict=True):
            pod.ip(f"route add default via {gateway} dev eth0 metric {metric}")
    return pod


def walk(sites, routing, seed):
    """Returns the links by which packets have left. netclaim restarts once on the way."""
    rng, story, links = random.Random(seed), [f"NETCLAIM_SEED={seed}"], set()
    restart = rng.randrange(STEPS)
    with (
        Sender(pod_of_plugins(sites[0], routing)) as plugins,
        Sender(sites[1].pod(routing)) as netclaim,
    ):
        for step, family in itertools.product(range(STEPS), (0, 1)):
            commands = rng.choice(KINDS)(Changes(rng, family))
            story.append(f"IPv{(4, 6)[family]}: {'; '.join(commands)}")
            succeeded = plugins.change(family, commands)
            assert netclaim.change(family, commands) == succeeded, "\n".join(story)
            if (step, family) == (restart, 0):
                story.append("netclaim restarts")
                sites[1].restart()
            links |= compare(plugins, netclaim, family, rng, story)
    return links


def walk_all(procs, world, routing, seeds):
    with (
        World() as other_world,
        PluginSite(procs, other_world) as plugins,
        NetclaimSite(procs, world) as netclaim,
    ):
        links = set().union(*(walk((plugins, netclaim), routing, seed) for seed in seeds))
    assert {"eth0", "net1", "tun0"} <= links


@pytest.mark.slow
@pytest.mark.parametrize("routing", [PLAIN, PREFERRED])
def test_few_seeds(procs, world, routing):
    walk_all(procs, world, routing, range(FIRST_SEED, FIRST_SEED + 3))


@pytest.mark.slow
@pytest.mark.second_tier("packets leave as with the CNI plugins")
@pytest.mark.parametrize("first", range(3, 43, 8))
@pytest.mark.parametrize("routing", [PLAIN, PREFERRED])
def test_many_seeds(procs, world, routing, first):
    walk_all(procs, world, routing, range(FIRST_SEED + first, FIRST_SEED + first + 8))


@pytest.mark.parametrize("source", ["net1", "eth0"])
def test_tunnel_keeps_its_packets_while_netclaim_replaces_the_rules(procs, world, source):
    """The seeds meet such a moment only by chance, so each request to the kernel is delayed."""
    probe = Probe("udp", 0, source, OUTSIDE[0], 0)
    with NetclaimSite(procs, world) as site, Sender(site.pod()) as sender:
        sender.change(0, ["route replace default dev tun0"])
        links, n_rules = set(), len(sender.pod.ip("rule").splitlines())

        def is_replaced():
            links.update(way.link for way in sender.ways(0, [probe] * 20))
            rules = sender.pod.ip("rule")
            return NEW_NODE_ADDRESS in rules and len(rules.splitlines()) == n_rules + 1

        delay = slow_down(site.node, site.node.daemons["dmgr-macvlan"], 0.02)
        world.node.ip(f"address add {NEW_NODE_ADDRESS}/32 dev {UPLINK}")
        wait_for(lambda: NEW_NODE_ADDRESS in sender.pod.ip("rule"), 30, "the new rules")
        wait_for(is_replaced, 30, "the end of the old rules")
        delay.kill()
        assert links == {"tun0"}


@pytest.mark.parametrize("routing", [PLAIN, PREFERRED])
def test_unreachable_route_stops_all_packets_when_the_tunnel_ends(procs, world, routing):
    """The advice of docs/applications.md."""
    with NetclaimSite(procs, world) as site, Sender(site.pod(routing)) as sender:
        for family in 0, 1:
            guard = "route add unreachable default metric 5000"
            sender.change(family, ["route replace default dev tun0", guard])
        sender.pod.ip("link del tun0")
        for family in 0, 1:
            for source in "", sender.pod.lan[family], sender.pod.addresses[family]:
                probe = Probe("tcp", 0, source, OUTSIDE[family], 0)
                assert sender.ways(family, [probe]) == [Way(None)], probe
