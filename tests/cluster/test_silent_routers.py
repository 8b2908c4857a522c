# SPDX-License-Identifier: Apache-2.0
"""A real node asks a network's router by the way that the next pod would take."""

import json

import pytest

from operator_netclaim import NODES
from played_nodes import Machine
from procs import wait_for
from real_node import end_pod, run_pod, start, wait_inspected, wait_verdict
from world import LAN, LAN_SUBNETS, ROUTER, configure, reaches

ONE_VERSION = True
pytestmark = pytest.mark.needs_root

GOOD = {"name": "lan", "parent": "port", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-239"}
GOOD |= {"gateway": ROUTER[0]}


class Witness(Machine):
    """Its pods have heard the router."""

    def conditions(self, is_refused):
        accepted, *others = super().conditions(is_refused)
        known = [{"pool": "lan", "address": ROUTER[0], "router": True}]
        return [accepted | {"knownRouters": known}, *others]


def config_of(node):
    return json.dumps(node.cluster.get(f"{NODES}/{node.node}"))


@pytest.fixture
def node(real_node, played, world):
    """Its pod `old` has heard the router by `port`. Its link `spare` leads nowhere."""
    for name in "port", "spare":
        world.cable(name, LAN)
        world.node.ip(f"link set {name} up")
    configure(world.peer, "link set far-spare nomaster arp off")
    start(real_node, played, world, GOOD, statd=("--watch-interval", "1"))
    assert reaches(run_pod(real_node, world, "old"), ROUTER[0])
    wait_inspected(real_node, played)
    wait_for(lambda: "heardBy" in config_of(real_node), 30, "the first trial")
    return real_node


def test_new_pod_waits_until_a_wrong_parent_is_undone(node, played, world):
    played.configure(GOOD | {"parent": "spare"})
    wait_for(lambda: "spare" in json.dumps(node.published()), 30, "the devices of the new parent")
    assert reaches(run_pod(node, world, "new"), ROUTER[0])
    reason, message = wait_verdict(played, 2)
    assert reason == "Stopped" and "does not answer by spare" in message


def test_dead_port_is_withdrawn_only_while_another_node_hears_the_router(node, played, world):
    configure(world.peer, "link set far-port nomaster arp off")
    wait_for(lambda: "routerLost" in config_of(node), 60, "the report")
    played.join("other")
    played["other"] = Witness({}, ("port",))
    played.wait(played["other"].offered)
    assert node.published()

    played.start_pods("other", "lan")
    played.wait(lambda: not node.published())
    end_pod(node, "old")
    configure(world.peer, f"link set far-port master {LAN} arp on")
    wait_for(node.published, 30, "the offer")
    assert reaches(run_pod(node, world, "new"), ROUTER[0])
