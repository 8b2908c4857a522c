# SPDX-License-Identifier: Apache-2.0
"""Random events of a node beside a real dnsmasq, which forgets its leases and gives them away.

After each event the node must settle so that

    no pod has an address that the server gave to another host
    a pod that has no address says so
    no pod that has ended has a lease, unless it was a StatefulSet's
"""

import os
import random
import shutil
import time

import pytest

import mprpc
from lan_node import LanNode, addresses_of, kinds, pod_named
from procs import wait_for
from world import LAN, UPLINK

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

RENEWS_SOON = ("--dhcp-option=58,3", "--dhcp-option=59,60")  # dnsmasq ignores a T1 below 3 s
ADDRESSES = "192.0.2.100,192.0.2.199"
STATEFUL = ("db-0", "db-1")
NAMES = (*STATEFUL, "job-1", "web-x7k2p")
SETTLE_SECONDS = 30


class Walk:
    def __init__(self, node, seed):
        self.node, self.world, self.random = node, node.world, random.Random(seed)
        self.server = node.serve("--dhcp-authoritative", *RENEWS_SOON, addresses=ADDRESSES)
        self.pods, self.given_away, self.story = {}, set(), []
        node.start_networks({"name": "lan", "parent": UPLINK, "dhcp": True})

    def leases(self):
        return [line.split() for line in self.server.leases.read_text().splitlines()]

    def rewrite_leases(self, change):
        self.server.stop()
        self.server.leases.write_text("".join(" ".join(line) + "\n" for line in change()))
        self.server.start("--dhcp-authoritative", *RENEWS_SOON, addresses=ADDRESSES)

    def give_away(self, addresses):
        """The server forgets all pods, and leases these addresses to other hosts."""
        self.given_away |= set(addresses)
        end = str(int(time.time()) + 3600)
        self.rewrite_leases(
            lambda: [
                [end, f"02:00:00:00:09:{int(address.rpartition('.')[2]):02x}", address, "*", "*"]
                for address in self.given_away
            ]
        )

    def some_addresses(self):
        return [a for use in self.pods.values() for a in addresses_of(use.pod) if self.coin()]

    def coin(self):
        return self.random.random() < 0.5

    def start(self, uses):
        """A server that has forgotten a pod can offer that pod's address again and again, until
        the pod has renewed its lease. The kubelet would retry a pod that declines it."""
        refused = []
        for use in uses:
            try:
                use.__enter__()
            except mprpc.Error as error:
                if "which another device has already" not in error.message:
                    raise
                refused.append(use)
        for use in refused:
            use.__enter__()
        assert all(addresses_of(use.pod) for use in uses)

    # --- events ---

    def start_or_end(self):
        name = self.random.choice(NAMES)
        if name in self.pods:
            self.pods.pop(name).__exit__()
            return
        owner = "db" if name in STATEFUL else None
        use = pod_named(self.node, name, f"lan-{NAMES.index(name)}", stateful_set=owner)
        self.start([use])
        self.pods[name] = use

    def reassign(self):
        self.give_away(self.some_addresses())

    def kill(self):
        name = self.random.choice(sorted(self.node.daemons))
        self.node.restart(name)
        for use in self.pods.values() if name == "statd" else ():
            use.attach()

    def lose_parent(self):
        addresses = self.some_addresses()
        self.world.node.ip(f"link delete {UPLINK}")
        wait_for(lambda: kinds(self.node).count("lost") == len(self.pods), 20, "the loss")
        self.give_away(addresses)
        self.world.cable(UPLINK, LAN)
        self.world.node.ip(f"link set {UPLINK} up")
        wait_for(lambda: "lost" not in kinds(self.node), 30, "the repair")
        wait_for(self.node.offered, 20, "the devices")
        self.assert_no_conflict()

    def boot(self):
        addresses = self.some_addresses()
        self.node.wait_status_written()
        for name in self.node.daemons:
            self.node.kill(name)
        shutil.rmtree(self.node.state_dir)
        for use in self.pods.values():
            use.pod.ip("link delete net1")
            use.pod, use.sandbox["sandboxID"] = None, use.sandbox["sandboxID"] + "b"
        self.give_away(addresses)
        self.node.restart(*self.node.daemons)
        self.node.hook.call("pod.sync", {"pods": []})
        self.start(self.pods.values())
        self.assert_no_conflict()

    # --- checks ---

    def conflicts(self):
        return [
            name for name, use in self.pods.items() if self.given_away & {*addresses_of(use.pod)}
        ]

    def assert_no_conflict(self):
        assert not self.conflicts(), self.story

    def untruths(self):
        without = sorted(name for name, use in self.pods.items() if not addresses_of(use.pod))
        reported = sorted(row["PodName"] for row in self.node.rows() if row.get("LeaseLost"))
        holders = {line[3] for line in self.leases()} - {"*", *self.pods, *STATEFUL}
        return [
            *(f"{name} has the address of another host" for name in self.conflicts()),
            *(f"{name} has ended, and has a lease" for name in holders),
            *([f"{without} have no address, {reported} say so"] if without != reported else []),
        ]

    def step(self):
        events = [self.start_or_end] * 4 + [self.reassign, self.kill, self.lose_parent, self.boot]
        event = self.random.choice(events)
        self.story.append(event.__name__)
        event()
        wait_for(lambda: not self.untruths(), SETTLE_SECONDS, lambda: (self.untruths(), self.story))


@pytest.mark.parametrize(("seed", "steps"), [(3, 14), (2, 150)], ids=["short", "long"])
def test_leases_stay_true(procs, rundir, world, seed, steps):
    walk = Walk(LanNode(procs, rundir, world), int(os.environ.get("NETCLAIM_SEED", seed)))
    for _ in range(steps):
        walk.step()
    assert {"reassign", "lose_parent", "boot"} <= set(walk.story) or "NETCLAIM_SEED" in os.environ
