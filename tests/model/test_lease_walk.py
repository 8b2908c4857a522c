# SPDX-License-Identifier: Apache-2.0
"""Random events of a node beside a real dnsmasq, which forgets its leases, gives them away,
and gets new reservations.

After each event the node must settle so that

    no pod has an address that the server gave to another host
    each pod has one address, which is its reserved one if it has a reservation
    no two pods have the same address, and the router reaches each pod at the one in its status
    no pod that has ended has a lease, unless it was a StatefulSet's
"""

import os
import random
import shutil
import time

import pytest

import mprpc
import netclaim as nc
from lan_node import LanNode, addresses_of, kinds, pod_named
from procs import wait_for
from world import LAN, UPLINK, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

RENEWS_SOON = ("--dhcp-option=58,3", "--dhcp-option=59,60")  # dnsmasq ignores a T1 below 3 s
ADDRESSES = "192.0.2.100,192.0.2.199"
STATEFUL = ("db-0", "db-1")
NAMES = (*STATEFUL, "job-1", "web-x7k2p")
SETTLE_SECONDS = 45  # a pod that is given the address of another one pauses for 10, then 20


class Walk:
    def __init__(self, node, seed):
        self.node, self.world, self.random = node, node.world, random.Random(seed)
        self.server = node.serve("--dhcp-authoritative", *RENEWS_SOON, addresses=ADDRESSES)
        self.pods, self.given_away, self.story = {}, set(), []
        self.reserved = {}  # by the pod's name
        self.unreserved = list(range(210, 250))
        node.start_networks({"name": "lan", "parent": UPLINK, "dhcp": True})

    def leases(self):
        return [line.split() for line in self.server.leases.read_text().splitlines()]

    def rewrite_leases(self, change):
        self.server.stop()
        self.server.leases.write_text("".join(" ".join(line) + "\n" for line in change()))
        hosts = [f"--dhcp-host={name},{address}" for name, address in self.reserved.items()]
        self.server.start("--dhcp-authoritative", *RENEWS_SOON, *hosts, addresses=ADDRESSES)

    def give_away(self, addresses):
        """The server forgets all pods, and leases these addresses to other hosts."""
        self.given_away |= set(addresses)
        self.reserved = {n: a for n, a in self.reserved.items() if a not in self.given_away}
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

    def reserve(self):
        if self.unreserved:
            name = self.random.choice(sorted(self.pods) or NAMES)
            self.reserved[name] = f"192.0.2.{self.unreserved.pop()}"
            self.rewrite_leases(self.leases)

    def reserve_and_kill(self):
        """The kill comes at some point of the change, unless no pod runs."""
        refusals = self.server.count("DHCPNAK")
        self.reserve()
        deadline = time.monotonic() + 4
        wait_for(lambda: self.server.count("DHCPNAK") > refusals or time.monotonic() > deadline)
        time.sleep(self.random.uniform(0, 1))
        self.kill()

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

    def untruth_of(self, name, use):
        addresses = addresses_of(use.pod)
        if len(addresses) != 1 or addresses[0] != self.reserved.get(name, addresses[0]):
            return f"{name} has {addresses}, and the reservation {self.reserved.get(name)}"
        if use.claim.status[0].get("networkData", {}).get("ips") != [f"{addresses[0]}/24"]:
            return f"{name} has {addresses}, and the status {use.claim.status}"
        return None if reaches(self.world.peer, addresses[0]) else f"{name} does not answer"

    def untruths(self):
        addresses = [address for use in self.pods.values() for address in addresses_of(use.pod)]
        assert len(set(addresses)) == len(addresses), (addresses, self.story)
        holders = {line[3] for line in self.leases()} - {"*", *self.pods, *STATEFUL}
        return [
            *(f"{name} has the address of another host" for name in self.conflicts()),
            *(f"{name} has ended, and has a lease" for name in holders),
            *(
                f"{row['PodName']}: {nc.note(row)}"
                for row in self.node.rows()
                if nc.has_problem(row, "no-lease")
            ),
            *filter(None, (self.untruth_of(name, use) for name, use in self.pods.items())),
        ]

    def step(self):
        events = [self.start_or_end] * 4 + [self.reassign, self.kill, self.lose_parent, self.boot]
        events += [self.reserve, self.reserve_and_kill]
        event = self.random.choice(events)
        self.story.append(event.__name__)
        event()
        wait_for(lambda: not self.untruths(), SETTLE_SECONDS, lambda: (self.untruths(), self.story))


@pytest.mark.parametrize(("seed", "steps"), [(3, 14), (2, 150)], ids=["short", "long"])
def test_leases_stay_true(procs, rundir, world, seed, steps):
    walk = Walk(LanNode(procs, rundir, world), int(os.environ.get("NETCLAIM_SEED", seed)))
    for _ in range(steps):
        walk.step()
    expected = {"reassign", "lose_parent", "boot", "reserve_and_kill"}
    assert expected <= set(walk.story) or "NETCLAIM_SEED" in os.environ
