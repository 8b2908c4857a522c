# SPDX-License-Identifier: Apache-2.0
"""Breaks a pod or its network at random, and holds the verdict of statctl diagnose against packets.

Each case has a seed, and a world of its own. DIAGNOSE_CASES=1000 runs that many in the second tier.
"""

import json
import os
import random

import pytest

import sabotage
from lan_node import NETWORK, LanNode, addresses_of, pod_named
from procs import wait_for
from sabotage import Break
from traffic_trial import EchoServers, try_connections
from world import HOST, LAN, LAN_SUBNETS, OUTSIDE, ROUTER, UPLINK

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]

PORT, CLOSED_PORT = 8080, 9090
DUAL = NETWORK | {
    "gateway": ROUTER[0],
    "ranges": [{"subnet": LAN_SUBNETS[1], "rangeStart": "2001:db8:1::200", "gateway": ROUTER[1]}],
}
FAR_SUBNETS = ("198.51.100.0/24", "2001:db8:ff::/64")
ROUTED = DUAL | {"routes": [{"destination": to, "viaRouter": True} for to in FAR_SUBNETS]}
ONE_PORT = [{"ports": [{"port": PORT}, {"protocol": "UDP", "port": PORT}]}]
FILTERED = ROUTED | {"ingress": ONE_PORT, "egress": ONE_PORT}
ROUTER_MAC = "02:00:00:00:01:01"
NETWORKS = (
    ROUTED,
    DUAL | {"hostAccess": True},
    DUAL | {"parameters": {"interface": {"defaultRoute": "Preferred"}}},
    FILTERED | {"antiSpoofing": True},
    ROUTED | {"parameters": {"interface": {"sourceRouting": True}}},
    ROUTED
    | {"parameters": {"neighbors": [{"destination": ROUTER[0], "hardwareAddr": ROUTER_MAC}]}},
)
QUICK_SECONDS, PATIENT_SECONDS = 0.4, 2.5


class Case:
    def __init__(self, node, use, dice):
        self.node, self.use, self.dice = node, use, dice
        self.world, self.pod = node.world, use.pod
        self.v6 = dice.random() < 0.35
        self.own = addresses_of(self.pod)[self.v6]
        self.port = PORT

    def connections(self):
        """The words for diagnose, and the call."""
        peers = (self.world.host, HOST[self.v6]), (self.world.peer, OUTSIDE[self.v6])
        for namespace, peer in peers:
            for protocol in "tcp", "udp":
                named = f"[{peer}]:{self.port}/{protocol}"
                yield ("to", named), (self.pod, "", protocol, (peer, self.port))
                yield ("from", named), (namespace, peer, protocol, (self.own, self.port))

    def servers(self):
        hosts = (
            (self.pod, "::"),
            (self.world.host, HOST[self.v6]),
            (self.world.peer, OUTSIDE[self.v6]),
        )
        return EchoServers([(*host, port) for host in hosts for port in (PORT, CLOSED_PORT)])

    def works(self, calls, seconds):
        """What the neighbor tables remember would hide a fault for half a minute."""
        for namespace in self.pod, self.world.host, self.world.peer:
            namespace.ip("neighbor flush all")
        return try_connections(calls, seconds)

    def change_network(self, *networks):
        self.node.change_spec(networks=list(networks))
        self.use.attach()  # as nrihookd does when statd is back
        wait_for(lambda: not any(row.get("Change") for row in self.node.rows()), 10, "the change")

    def of_network(self, network):
        def keep_filter(*networks):
            self.change_network(network | {"ingress": ONE_PORT, "egress": ONE_PORT})
            self.change_network(*networks)
            self.port = CLOSED_PORT

        def silence_router():
            hook = f'type filter hook ingress device "{LAN}" priority 0; policy drop'
            self.world.peer.run("nft", f"table netdev off {{ chain in {{ {hook}; }}; }}")

        host, wrong = self.world.host, sabotage.NOBODY[0]
        take = f"address add {self.own}/{64 if self.v6 else 24} dev {UPLINK}" + " nodad" * self.v6
        other = NETWORK | {"name": "other", "range": "192.0.2.50-192.0.2.60"}
        return [
            Break("address taken", lambda: host.ip(take), (host.links()[UPLINK]["address"],)),
            Break("router silent", silence_router, (ROUTER[self.v6],)),
            Break(
                "wrong gateway", lambda: self.change_network(network | {"gateway": wrong}), (wrong,)
            ),
            Break("closed", lambda: self.change_network(network | {"egress": []}), ("egress",)),
            Break("renamed", lambda: keep_filter(network | {"name": "office"}), ("network lan",)),
            Break("removed", lambda: keep_filter(other), ("network lan",)),
        ]

    def choose_break(self, network, routing_before):
        """The kind is chosen first, because the kinds have very different numbers of objects."""
        pod, family = self.pod, 6 if self.v6 else 4
        kinds = [
            *[lambda: sabotage.of_routing(pod, routing_before, family)] * 3,
            *[lambda: sabotage.of_nftables(pod)] * 2,
            *[lambda: sabotage.firewalls(pod, PORT, self.dice)] * 2,
            lambda: sabotage.of_addresses(pod) + sabotage.of_neighbors(pod),
            lambda: sabotage.of_link(pod) + sabotage.of_sysctls(pod),
            lambda: sabotage.vpns(pod, family),
            lambda: self.of_network(network),
        ]
        return self.dice.choice(self.dice.choice(kinds)())

    def contradiction(self, words, works, names):
        """Returns how the diagnosis of a connection disagrees with its packets, or None."""
        if works:
            report = json.loads(
                self.node.run_statctl("-o", "json", "diagnose", "web", *words).stdout
            )
            drops = [check for check in report["devices"][0]["checks"] if check["dropsConnection"]]
            return f"works, but: {drops}" if drops else None
        shown = self.node.run_statctl("diagnose", "web", *words).stdout
        if shown.endswith("No fault was found.\n"):
            return f"fails, but:\n{shown}"
        faults = [
            line for line in shown.splitlines() if "Likely cause" in line or "not checked: " in line
        ]
        is_named = not names or any(name in line for line in faults for name in names)
        return None if is_named else f"fails, and none of {names} is named:\n{shown}"


def run_case(procs, rundir, world, seed):
    dice = random.Random(seed)
    network = dice.choice(NETWORKS)
    node = LanNode(procs, rundir, world)
    node.start_networks(network)
    use = pod_named(node, "web")
    use.pod = world.pod()
    routing_before = sabotage.routing_lines(use.pod)
    with use, (case := Case(node, use, dice)).servers():
        worked = case.works([call for _, call in case.connections()], QUICK_SECONDS)
        assert any(worked) and node.run_statctl("diagnose", "web").returncode == 0
        chosen = case.choose_break(network, routing_before)
        chosen.apply()
        connections = list(case.connections())
        results = case.works([call for _, call in connections], QUICK_SECONDS)
        print(f"{sum(worked)} connections worked before and {sum(results)} after: {chosen.what}")
        for (words, call), works, has_worked in zip(connections, results, worked, strict=True):
            names = chosen.names * has_worked
            if case.contradiction(words, works, names):
                # the machine may have been slow, or netclaim has repaired the pod meanwhile
                found = case.contradiction(words, *case.works([call], PATIENT_SECONDS), names)
                assert not found, f"after '{chosen.what}', {' '.join(words)} {found}"


@pytest.mark.parametrize("seed", range(3))
def test_sample(procs, rundir, world, seed):
    run_case(procs, rundir, world, seed)


@pytest.mark.parametrize("seed", range(100, 100 + int(os.environ.get("DIAGNOSE_CASES", "60"))))
def test_many(procs, rundir, world, seed):
    run_case(procs, rundir, world, seed)
