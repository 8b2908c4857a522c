# SPDX-License-Identifier: Apache-2.0
"""A cluster's life: changes, mistakes, pods, reboots, drains, new nodes and restored backups.

The API server, the scheduler, the operator and the daemons of three nodes are real, and packets
decide. NETCLAIM_SEED=7 chooses the seed of the short walk, and the first of the long walks.
"""

import os

import pytest

from life_steps import steps_of
from life_walk import Walk

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]
ONE_VERSION = True

FIRST = int(os.environ.get("NETCLAIM_SEED", "1"))
SHORT_STEPS = 60
LONG_WALKS, LONG_STEPS = 8, 125

# The steps that show an earlier fault, and what the walk says there.
FAULTS = {
    "mistake-and-reboot": (
        [("create", "web", "lan", "n1"), ("mistake", "new network", "lan"), ("blackout",)],
        "web does not start on n1: statd is not ready",
    ),
    "address-outside-the-part-and-mistake": (
        [
            ("create", "old", "dns", "n1"),
            ("create", "waiting", "dns", "n1"),
            ("shut_down", "n1"),
            ("boot", "n1"),
            ("stop_operator",),
            ("spoil_node_config", "n1"),
            ("reboot", "n1"),
        ],
        "old does not start on n1: network dns has no free IPv4 address",
    ),
    "new-network-in-a-spoilt-backup": (
        [
            ("stop_operator",),
            ("spoil_node_config", "n1"),
            ("back_up",),
            ("start_operator",),
            ("remove", "dns"),
            ("restore", "config", "node configs"),
        ],
        "the rollout of dns is not ['Complete']",
    ),
    "move-and-reboot": (
        [
            ("create", "web", "lan", "n1"),
            ("change", "lan", "eth1", "10.2.1", 68, 83),
            ("reboot", "n1"),
        ],
        "unreachable in the segment storage: web at 10.1.0.",
    ),
    "address-taken-while-off": (
        [
            ("create", "web", "lan", "n1"),
            ("cut_power", "n1"),
            ("give_printer_an_address_of", "n1"),
            ("boot", "n1"),
        ],
        "answers from the printer and web",
    ),
    "restored-claim": (
        [
            ("create", "old", "dns", "n1"),
            ("back_up",),
            ("delete", "old"),
            ("create", "new", "dns", "n2"),
            ("restore", "claims"),
            ("reboot", "n1"),
        ],
        "10.2.0.68 answers from new and old",
    ),
    "restored-claim-on-the-same-node": (
        [
            ("create", "old", "dns", "n1"),
            ("back_up",),
            ("delete", "old"),
            ("create", "new", "dns", "n1"),
            ("restore", "claims"),
            ("reboot", "n1"),
        ],
        "10.2.0.68 answers from new and old",
    ),
}


def walk(cluster, procs, rundir, seed, count):
    with Walk(cluster, procs, rundir) as life:
        life.run(steps_of(seed, count), f"seed {seed}")


def test_short_walk(cluster, procs, rundir):
    walk(cluster, procs, rundir, FIRST, SHORT_STEPS)


@pytest.mark.second_tier("a cluster's life")
@pytest.mark.parametrize("seed", range(FIRST, FIRST + LONG_WALKS))
def test_long_walk(cluster, procs, rundir, seed):
    walk(cluster, procs, rundir, seed, LONG_STEPS)


@pytest.mark.second_tier("a cluster's life")
@pytest.mark.parametrize("fault", FAULTS)
def test_steps_that_failed(cluster, procs, rundir, fault):
    with Walk(cluster, procs, rundir) as life:
        life.run(FAULTS[fault][0], fault)
