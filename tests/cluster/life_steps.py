# SPDX-License-Identifier: Apache-2.0
"""Chooses the steps of a walk over a cluster's life.

A step is the name of a method of life_walk.Walk with its arguments. The steps depend only on the
seed, not on what the cluster does, so a failed walk can be repeated and shortened.
"""

import itertools
import random

from life_networks import FIXED, LINKS, MISTAKES, NAMES, REPLICAS, STATEFUL, Network
from life_wire import SEGMENT_OF, SUBNETS

NODES = ("n1", "n2", "n3")
FIRST_NETWORKS = {
    "lan": Network("eth0", "10.1.0", 36, 51),
    "store": Network("eth1", "10.2.0", 36, 51),
    FIXED: Network("eth1", "10.2.0", 68, 68),
    STATEFUL: Network("eth2", "10.2.1", 36, 38),
}
AGENT = "agent"  # begins the name of a DaemonSet's pod
MAX_PODS = 12
BLOCK = 32  # a network stays within one block of a subnet, which others may have had before
BACKED_UP = ("config", "node configs", "ledger", "claims")

# Each round takes these in a random order, and leaves out those that are not possible.
ROUND = (
    *["create"] * 8,
    *["delete", "reboot", "mistake", "resize", "restore"] * 3,
    *["move", "switch_off", "operator", "recreate"] * 2,
    *["add", "remove", "renumber", "correct", "spoil", "drain", "replace", "release"],
    *["back_up", "blackout", "reboot_all", "printer"],
)


class Chooser:
    """Each method of ROUND yields its steps, or none."""

    def __init__(self, seed):
        self.rng, self.numbers = random.Random(seed), itertools.count(1)
        self.node_numbers = itertools.count(len(NODES) + 1)
        self.networks, self.nodes, self.pods = dict(FIRST_NETWORKS), list(NODES), {}
        self.off = self.cordoned = self.backup = None  # at most one node is off, and one cordoned
        self.removed = {}  # their pods may keep them in force
        self.has_operator = True
        self.is_pending = False  # the operator has not seen a good change
        self.is_mistaken = self.has_deleted_node = False
        self.mistakes = itertools.cycle(self.rng.sample(MISTAKES, len(MISTAKES)))

    def steps(self):
        for name in [*self.networks, *self.networks]:
            yield from self.create(name)
        yield from self.back_up()
        while True:
            for verb in self.rng.sample(ROUND, len(ROUND)):
                yield from getattr(self, verb)()
                if self.off and self.rng.random() < 0.15:
                    yield from self.switch_off()
                if not self.has_operator and self.rng.random() < 0.1:
                    yield from self.operator()

    def any_node(self):
        return self.rng.choice([node for node in self.nodes if node != self.off])

    def any_network(self):
        return self.rng.choice(list(self.networks))

    # --- the ClusterConfig and the Networks

    def _changed(self):
        self.is_pending = not self.has_operator

    def _change(self, name, network):
        self.networks[name] = network
        self.removed.pop(name, None)
        self._changed()
        yield "change", name, *network

    def _place(self, name, parent):
        served = [*self.networks.values(), *self.removed.values()]
        used = {(network.subnet, network.first // BLOCK) for network in served}
        blocks = itertools.product(SUBNETS[SEGMENT_OF[parent]], (1, 2, 3))
        subnet, block = self.rng.choice([block for block in blocks if block not in used])
        size = {FIXED: 1, STATEFUL: REPLICAS}.get(name) or self.rng.choice((6, 16))
        return Network(parent, subnet, block * BLOCK + 4, block * BLOCK + 3 + size)

    def add(self):
        if missing := [name for name in NAMES if name not in self.networks]:
            name = self.rng.choice(missing)
            yield from self._change(name, self._place(name, self.rng.choice(LINKS)))
            yield from self.create(name)

    def remove(self):
        if len(self.networks) > 3:
            name = self.any_network()
            self.removed[name] = self.networks.pop(name)
            self._changed()
            yield "remove", name

    def move(self):
        name = self.any_network()
        old = self.networks[name]
        parent = self.rng.choice([link for link in LINKS if link != old.parent])
        if SEGMENT_OF[parent] == old.segment:
            yield from self._change(name, old._replace(parent=parent))
        else:
            yield from self._change(name, self._place(name, parent))

    def renumber(self):
        name = self.any_network()
        yield from self._change(name, self._place(name, self.networks[name].parent))

    def resize(self):
        """Grows or shrinks a range at both ends. A StatefulSet's range moves by one address."""
        name = self.rng.choice([name for name in self.networks if name != FIXED])
        old = self.networks[name]
        start = old.first - old.first % BLOCK
        if name == STATEFUL:
            first = start + self.rng.choice([n for n in (3, 4, 5) if start + n != old.first])
            last = first + REPLICAS - 1
        else:
            first, last = start + self.rng.randint(0, 8), start + self.rng.randint(12, 24)
        yield from self._change(name, old._replace(first=first, last=last))

    def mistake(self):
        if self.is_pending:
            return
        kind, name = next(self.mistakes), self.any_network()
        if kind == "rare parent" and self.networks[name].segment != "storage":
            kind = "missing parent"
        self.is_mistaken = True
        yield "mistake", kind, name
        if self.rng.random() < 0.5:
            yield from self.rng.choice((self.reboot_all, self.blackout))()

    def correct(self):
        if self.is_mistaken:
            self.is_mistaken = False
            self._changed()
            yield ("correct",)

    # --- pods

    def create(self, network=None):
        network, node = network or self.any_network(), self.any_node()
        is_agent = node == self.cordoned or self.rng.random() < 0.2
        name = f"{AGENT if is_agent else network}-{next(self.numbers)}"
        if network == STATEFUL:
            names = (f"{STATEFUL}-{ordinal}" for ordinal in range(REPLICAS))
            name = node != self.cordoned and next((n for n in names if n not in self.pods), None)
        if network == FIXED and sum(of == FIXED for of, _ in self.pods.values()) > 1:
            name = None
        if name and len(self.pods) < MAX_PODS:
            self.pods[name] = network, node
            yield "create", name, network, node

    def delete(self):
        if self.pods:
            name = self.rng.choice(list(self.pods))
            del self.pods[name]
            yield "delete", name

    def recreate(self):
        """A pod ends, and its successor starts on any node."""
        names = [name for name, (network, _) in self.pods.items() if network in self.networks]
        if names:
            name = self.rng.choice(names)
            network, _ = self.pods.pop(name)
            yield "delete", name
            yield from self.create(network)

    # --- nodes

    def reboot(self):
        yield "reboot", self.any_node()

    def reboot_all(self):
        """One node after the other, as for an update of the kernel."""
        if self.off:
            yield from self.switch_off()
        for node in self.rng.sample(self.nodes, len(self.nodes)):
            if self.rng.random() < 0.5:
                yield "reboot", node
            else:
                yield "shut_down", node
                yield "boot", node

    def blackout(self):
        self.off = None
        yield ("blackout",)

    def switch_off(self):
        """Or on again."""
        node, self.off = self.off, None if self.off else self.any_node()
        yield ("boot", node) if node else (self.rng.choice(("cut_power", "shut_down")), self.off)

    def printer(self):
        """Another host takes a pod's address while the pod's node is off."""
        if not self.off:
            yield from self.switch_off()
        yield "give_printer_an_address_of", self.off
        yield from self.switch_off()

    def drain(self):
        """Or ends the drain."""
        if self.cordoned:
            node, self.cordoned = self.cordoned, None
            yield "uncordon", node
            return
        node = self.cordoned = self.any_node()
        self.pods = {n: p for n, p in self.pods.items() if p[1] != node or n.startswith(AGENT)}
        yield "drain", node

    def replace(self):
        if not self.has_operator:
            yield from self.operator()
        if not self.off and not self.cordoned:
            yield from self.drain()
            yield from self.create()
        old, new = self.off or self.cordoned, f"n{next(self.node_numbers)}"
        self.nodes[self.nodes.index(old)] = new
        self.pods = {name: pod for name, pod in self.pods.items() if pod[1] != old}
        self.off, self.cordoned = None, None if self.cordoned == old else self.cordoned
        yield from self.release()
        self.has_deleted_node = True
        yield "replace", old, new

    def release(self):
        if self.has_deleted_node and self.has_operator:
            self.has_deleted_node = False
            yield ("release",)

    # --- the operator, and backups

    def operator(self):
        self.has_operator, self.is_pending = not self.has_operator, False
        yield ("start_operator" if self.has_operator else "stop_operator",)

    def spoil(self):
        if self.has_operator:
            yield from self.operator()
        node = self.any_node()
        yield "spoil_node_config", node
        yield "reboot", node

    def back_up(self):
        self.backup = dict(self.networks), dict(self.pods)
        yield ("back_up",)

    def restore(self):
        what = self.rng.choice([*((one,) for one in BACKED_UP), BACKED_UP])
        networks, pods = self.backup
        if "config" in what:
            served = self.removed | self.networks
            self.removed = {name: kept for name, kept in served.items() if name not in networks}
            self.networks = dict(networks)
            self._changed()
        if "claims" in what:
            self.pods |= {n: p for n, p in pods.items() if p[0] != STATEFUL and p[1] in self.nodes}
        if "ledger" in what or "node configs" in what:
            self.has_operator, self.is_pending = True, False
        yield "restore", *what


def steps_of(seed, count):
    return list(itertools.islice(Chooser(seed).steps(), count))
