# SPDX-License-Identifier: Apache-2.0
"""Only an answer ends the report of a dead router. A link that cannot ask shows nothing."""

import time

import pytest

import breakages
from procs import wait_for
from watched_node import failed_conditions

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

POD = "dead-router-0"


def test_pulled_cable_does_not_end_the_report_of_a_dead_router(node):
    dead = breakages.DeadRouter(node)
    node.start(interval=1)
    (use,) = node.run_pods(dead.lan)
    dead.happen()
    node.wait_problems(dead.expected(), 40)
    wait_for(lambda: "NetworkHealthy" in failed_conditions(use), 10, "the claim")

    def stays_failed(seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            assert "NetworkHealthy" in failed_conditions(use), "the claim shows a healthy network"
            time.sleep(0.1)

    dead.peer.ip(f"link set {dead.lan.port} down")
    stays_failed(5)
    wait_for(lambda: "no-carrier" in node.problems().get(POD, ()), 20, "the lost carrier")
    assert not dead.lan.works()
    assert "router-lost is over" not in node.statd.log  # the text of the Event NetworkRecovered

    dead.peer.ip(f"link set {dead.lan.port} up")
    stays_failed(8)
    dead.cure()
    node.wait_problems({}, 40)
    dead.confirm_cure()
