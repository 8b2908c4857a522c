# SPDX-License-Identifier: Apache-2.0
"""One commit has a mistyped gateway and a new image, so the pod is replaced during the change."""

import pytest

from lan_node import next_hop
from procs import wait_for
from real_node import VERDICT_SECONDS, end_pod, run_pod, start, wait_inspected, wait_verdict
from world import LAN_SUBNETS, OUTSIDE, ROUTER, reaches

ONE_VERSION = True
pytestmark = pytest.mark.needs_root

SILENT = "192.0.2.254"
GOOD = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-239", "gateway": ROUTER[0]}
GOOD |= {"routes": [{"destination": "198.51.100.0/24"}]}


def mistype_gateway(node, played, world):
    """Returns when the pod "old" has the mistake."""
    start(node, played, world, GOOD)
    old = run_pod(node, world, "old")
    wait_inspected(node, played)
    assert reaches(old, OUTSIDE[0])
    played.configure(GOOD | {"gateway": SILENT})
    wait_for(lambda: next_hop(old, OUTSIDE[0]) == ("net1", SILENT), 30, "the change")


def assert_undone(played, pod):
    reason, message = wait_verdict(played, 2)
    assert reason == "Stopped" and SILENT in message
    assert played.operator.status("all")["lastGood"]["generation"] == 1
    wait_for(lambda: reaches(pod, OUTSIDE[0]), VERDICT_SECONDS, "an answer through the router")


def test_new_pod_starts_before_the_old_one_ends(real_node, played, world):
    mistype_gateway(real_node, played, world)
    new = run_pod(real_node, world, "new")
    end_pod(real_node, "old")
    assert_undone(played, new)


def test_new_pod_starts_after_the_old_one_has_ended(real_node, played, world):
    mistype_gateway(real_node, played, world)
    end_pod(real_node, "old")
    new = run_pod(real_node, world, "new")
    assert_undone(played, new)
