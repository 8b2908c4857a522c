# SPDX-License-Identifier: Apache-2.0
"""Random events in a cluster of ten unequal nodes, with the real operator and API server.

No address is ever on two nodes. After each round every reachable node has the networks that select
it, and no pod waits while its network has a free address.
"""

import itertools
import random

import pytest

from played_nodes import REFUSED, TAINT, span

ONE_VERSION = True
FIXED = "10.1.0.3"  # within the range of lan


class Walk:
    def __init__(self, played, seed):
        self.played, self.rng, self.numbers = played, random.Random(seed), itertools.count()
        self.tainted, self.running = set(), None
        self.change_networks()
        for _ in range(10):
            self.join()
        self.restart_operator()

    def entry(self, name, net, rack=None, **more):
        ends = f"10.{net}.0.{self.rng.randint(1, 2)}-10.{net}.0.{self.rng.choice((6, 12, 30))}"
        entry = {
            "name": name,
            "subnet": f"10.{net}.0.0/24",
            "range": ends,
            "count": self.rng.randint(60, 64),
            "shared": self.rng.random() < 0.5,
        }
        return entry | ({"nodeSelector": {"rack": rack}} if rack else {}) | more

    def entries_of(self, machine):
        return {
            e["name"]: e
            for e in self.networks
            if e.get("nodeSelector", {}).items() <= machine.labels.items()
        }

    # --- events

    def change_networks(self, _name=None):
        optional = [
            self.entry("dns", 1, range=f"{FIXED}-{FIXED}"),
            self.entry("rack", 3, "a"),
            self.entry("rack", 4, "b"),
        ]
        self.networks = [self.entry("lan", 1), self.entry("storage", 2, parent="eth1")]
        self.networks += [entry for entry in optional if self.running and self.rng.random() < 0.8]
        self.played.configure(*self.networks)

    def join(self):
        links = self.rng.choice((("eth0",), ("eth0", "eth1")))
        self.played.join(f"n{next(self.numbers)}", links, rack=self.rng.choice("abc"))

    def restart_operator(self, _name=None):
        if self.running:
            self.rng.choice((self.running.kill, self.running.stop))()
        options = "--max-unavailable", 3, "--lease-duration", 3, "--address-hold", 3
        self.running = self.played.operator.start(f"operator-{next(self.numbers)}", *options)

    def change_label(self, name):
        self.played[name].labels = labels = {"rack": self.rng.choice("abc")}
        self.played.operator.patch(f"/api/v1/nodes/{name}", {"metadata": {"labels": labels}})

    def cut_off(self, name):
        """Its pods go on running."""
        self.played.set_reachable(name, False)

    def die(self, name):
        self.played.power_off(name)
        self.played.set_taints(name, TAINT)
        self.tainted.add(name)

    def replace(self, name):
        self.played.delete(name)
        self.join()

    def bring_back(self):
        for name, machine in self.played.items():
            if not machine.is_reachable and self.rng.random() < 0.4:
                self.played.set_reachable(name, True)
                self.played.set_taints(name)
                self.tainted.discard(name)

    def change_pods(self):
        for machine in self.played.values():
            machine.pods = [pod for pod in machine.pods if self.rng.random() < 0.6]
            machine.waiting = [
                name for name in machine.offered() for _ in range(self.rng.choice((0, 0, 0, 1, 3)))
            ]

    # --- what must follow

    def has_settled(self):
        taken = {pod for machine in self.played.values() for pod in machine.pods}
        for name, addresses in self.played.ledger().items():
            if (
                name in self.played
                and not self.played[name].is_reachable
                and name not in self.tainted
            ):
                taken |= addresses
        return all(self.is_served(m, taken) for m in self.played.values() if m.is_reachable)

    def is_served(self, machine, taken):
        def counts(entries):
            return {name: (entry["count"], entry["shared"]) for name, entry in entries.items()}

        entries = self.entries_of(machine)
        fixed = {"lan": {FIXED}} if "dns" in entries else {}
        return counts(machine.networks()) == counts(entries) and not any(
            span(entries[name]["range"]) - taken - fixed.get(name, set())
            for name in machine.waiting
        )

    def round(self):
        events = (
            self.change_networks,
            self.restart_operator,
            self.change_label,
            self.cut_off,
            self.die,
            self.replace,
        )
        self.bring_back()
        for event in self.rng.sample(events, 4):
            event(self.rng.choice(list(self.played)[1:]))
            self.change_pods()
            self.played.step()
        self.played.wait(self.has_settled)

    def round_with_stopped_rollout(self):
        self.played.configure(*self.networks, REFUSED)
        self.played.wait_status("Stopped")
        self.change_pods()
        self.played.wait(self.has_settled)
        self.change_networks()


@pytest.mark.parametrize(
    "seed, rounds", [(1, 4), (2, 12), (3, 12)], ids=["short", "long-2", "long-3"]
)
def test_walk(played, seed, rounds):
    walk = Walk(played, seed)
    played.wait(walk.has_settled)
    for number in range(rounds):
        walk.round()
        if number % 4 == 1:
            walk.round_with_stopped_rollout()
