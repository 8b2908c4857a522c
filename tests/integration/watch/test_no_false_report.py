# SPDX-License-Identifier: Apache-2.0
"""The watch reports nothing, and repairs nothing, on networks that work.

Each Event of a running pod is also a line of statd's log, so the log stands for the Events.
"""

import re

import pytest

import healthy_lans as lans
from watched_node import LONG, failed_conditions, side_by_side

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

INTERVAL = 0.3  # a look takes almost as long
ROUNDS_OF_QUIET = 40  # after each disturbance: more than a silent router needs to become a problem
# The routing rules of these pods follow the addresses that their programs add and remove.
FOLLOWS = re.compile("dmgr-macvlan: device attached device=(keepalived|guest|late-guest)")
# The VM allows few descriptors, and these nodes run without draplugind.
OF_THE_TEST = re.compile("the limit of descriptors|no process that serves claim.changed")
TYPES = (
    *(lans.Macvlan, lans.BridgePort, lans.Vf, lans.Nic),
    *(lans.Dhcp, lans.Slaac, lans.OnlySlaac, lans.DualStack, lans.Filtered),
)
ROUTERS = (
    *(lans.NoRouter, lans.RouterThatNeverAnswers, lans.RouterThatIgnoresPings, lans.Loss),
    *(lans.Failover, lans.FailoverToAnotherMac),
)
PROGRAMS = lans.Keepalived, lans.KeepalivedWithVmac, lans.Vpn, lans.Guest, lans.LateGuest
TYPES_OF_VM = lans.Ipvlan, lans.Vlan, lans.Bond


def conditions(node):
    return [[device["conditions"] for device in use.claim.status] for use in node.uses()]


def start(node, kinds):
    made = [kind(node) for kind in kinds]
    node.start(INTERVAL)
    for each in made:
        for _ in range(each.pods):
            node.run_pod(each.lan)
        each.on_start()
    node.wait_inspected()
    for each in made:
        each.on_running()
    side_by_side(lambda each: each.check(), made)
    return made


@pytest.mark.parametrize(
    ("kinds", "rounds"),
    [
        pytest.param((*TYPES, *ROUTERS, *PROGRAMS), ROUNDS_OF_QUIET, id="short"),
        pytest.param(TYPES, 1000, id="types", marks=LONG),
        pytest.param(ROUTERS, 1000, id="routers", marks=LONG),
        pytest.param(PROGRAMS, 1000, id="programs", marks=LONG),
        pytest.param(TYPES_OF_VM, 1000, id="vm", marks=[*LONG, pytest.mark.in_vm]),
    ],
)
def test_no_false_report(node, kinds, rounds):
    made = start(node, kinds)
    before, log = conditions(node), set(node.logged("info"))
    devices = len(node.rows())
    first = node.looks()
    while node.looks() < first + rounds * devices:
        side_by_side(lambda each: each.disturb(), made)
        node.wait_rounds(ROUNDS_OF_QUIET)
        assert node.problems() == {}
        complaints = [line for daemon in node.daemons.values() for line in daemon.complaints]
        assert [line for line in complaints if not OF_THE_TEST.search(line)] == []
        side_by_side(lambda each: each.check(), made)
    print(f"{node.looks() - first:.0f} looks at {devices} devices")
    assert [line for line in set(node.logged("info")) - log if not FOLLOWS.search(line)] == []
    assert conditions(node) == before and not any(map(failed_conditions, node.uses()))
