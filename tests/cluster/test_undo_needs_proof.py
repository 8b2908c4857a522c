# SPDX-License-Identifier: Apache-2.0
"""A change that leaves the next hops alone stays in force, whatever happens to the router."""

import pytest

from lan_node import addresses_of
from real_node import end_pod, run_pod, start, wait_inspected, wait_verdict
from world import LAN, LAN_SUBNETS, ROUTER, reaches

ONE_VERSION = True
pytestmark = pytest.mark.needs_root

GOOD = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-239", "gateway": ROUTER[0]}
STRICTER = GOOD | {"mtu": 1400, "ingress": []}


def change_without_router(node, played, world, pod):
    """Returns when the operator has rolled STRICTER out, or suspects it."""
    wait_inspected(node, played)
    assert reaches(world.host, addresses_of(pod)[0])
    world.peer.ip(f"link set {LAN} arp off")
    played.configure(STRICTER)
    wait_verdict(played, 2, or_message="cut off")


def assert_in_force(played, world, pod):
    reason, message = wait_verdict(played, 2)
    assert reason == "Complete", message
    assert not reaches(world.host, addresses_of(pod)[0])


def test_router_that_restarts_during_the_change(real_node, played, world):
    start(real_node, played, world, GOOD)
    pod = run_pod(real_node, world, "web")

    change_without_router(real_node, played, world, pod)
    world.peer.ip(f"link set {LAN} arp on")

    assert_in_force(played, world, pod)


def test_pod_that_ends_while_the_router_is_dead(real_node, played, world):
    """Fewer pods are cut off then, but none is cured."""
    start(real_node, played, world, GOOD)
    pod = run_pod(real_node, world, "web")
    run_pod(real_node, world, "job")

    change_without_router(real_node, played, world, pod)
    end_pod(real_node, "job")
    wait_verdict(played, 2)
    world.peer.ip(f"link set {LAN} arp on")

    assert_in_force(played, world, pod)
