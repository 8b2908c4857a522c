# SPDX-License-Identifier: Apache-2.0
"""`diagnose` neither ends the report of a fault, nor hastens one."""

import time

import pytest

import breakages
from procs import wait_for
from watched_node import failed_conditions

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

POD = "dead-router-0"
FAILOVER_SECONDS = 10  # docs/running-pods.md: a shorter silence is no fault


def test_dead_router_stays_reported_for_a_pod_with_its_own_mtu(node):
    dead = breakages.DeadRouter(node)
    dead.lan.network["mtu"] = 1400
    node.start(interval=1)
    (use,) = node.run_pods(dead.lan)
    use.pod.ip("link set net1 mtu 1500")
    dead.happen()
    node.wait_problems(dead.expected(), 40)
    wait_for(lambda: failed_conditions(use) == {"NetworkHealthy": "RouterLost"}, 10, "the claim")

    wait_for(lambda: "instead of 1400" in node.statctl("diagnose", POD), 20, "a diagnosis")
    failed = failed_conditions(use)
    dead.confirm()
    assert failed == {"NetworkHealthy": "RouterLost"}
    assert "router-lost is over" not in node.statd.log


def test_repeated_diagnose_does_not_report_a_failover(node):
    """A slow machine can only delay the report, and so cannot fail this test."""
    dead = breakages.DeadRouter(node)
    node.start()
    node.run_pods(dead.lan)
    began = time.monotonic()
    dead.happen()
    while time.monotonic() - began < FAILOVER_SECONDS:
        node.statctl("diagnose", POD)
        problems, seconds = node.problems(), time.monotonic() - began
        assert not problems or seconds >= FAILOVER_SECONDS, f"{problems} after {seconds:.1f} s"
