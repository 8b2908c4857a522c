# SPDX-License-Identifier: Apache-2.0
"""A pod takes over an address while its port passes no frames. A neighbor has a long cache."""

import time

import pytest

from procs import wait_for
from watched_node import FIRST_POD, LINK, answers

pytestmark = pytest.mark.needs_root

EARLIER_POD = "02:00:00:00:00:99"
LISTENING, FORWARDING = 1, 3


@pytest.fixture
def lan(node):
    made = node.new_lan("lan")
    made.has_node_address = False
    made.plug_node()
    made.add_router()
    made.use_ipv6()
    for family, name in enumerate(("ipv4", "ipv6")):
        made.host.run("sysctl", "-w", f"net.{name}.neigh.{LINK}.base_reachable_time=3600")
        address = made.address(FIRST_POD, family)
        made.host.ip(f"neighbor replace {address} lladdr {EARLIER_POD} dev {LINK} nud reachable")
    return made


def test_ipv6_after_a_late_carrier(node, lan):
    node.world.peer.ip(f"link set {lan.port} down")
    node.start(interval=1)
    node.run_pod(lan)
    node.world.peer.ip(f"link set {lan.port} up")
    wait_for(lambda: answers(lan.host, lan.address(FIRST_POD)), 15, "an answer in IPv4")
    wait_for(lambda: answers(lan.host, lan.address(FIRST_POD, 1)), 5, "an answer in IPv6")


def test_ipv4_after_spanning_tree_of_the_switch(node, lan):
    node.world.peer.run("bridge", "link", "set", "dev", lan.port, "state", LISTENING)
    node.start(interval=1)
    node.run_pod(lan)
    time.sleep(12)
    node.world.peer.run("bridge", "link", "set", "dev", lan.port, "state", FORWARDING)
    wait_for(lan.works, 10, "an answer to the router")
    wait_for(lambda: answers(lan.host, lan.address(FIRST_POD)), 8, "an answer to the neighbor")
