# SPDX-License-Identifier: Apache-2.0
"""Each pod with an address in a network's subnet has that network's gateway."""

import pytest

from lan_node import NETWORK, LanNode, annotate, next_hop, pod_named, power_off
from world import LAN_SUBNETS, OUTSIDE, ROUTER

pytestmark = pytest.mark.needs_root

ROUTED = NETWORK | {"gateway": ROUTER[0], "routes": [{"destination": "198.51.100.0/24"}]}
OF_DB = {
    "subnet": LAN_SUBNETS[0],
    "rangeStart": "192.0.2.190",
    "rangeEnd": "192.0.2.194",
    "statefulSet": "default/db",
}
BY_ROUTER = ("net1", ROUTER[0])


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def test_stateful_set_as_in_the_guide(node):
    """The network of docs/addresses.md, with the gateway and route of docs/running-pods.md."""
    node.start_networks(ROUTED | {"ranges": [OF_DB]})
    with pod_named(node, "web-abc") as other, pod_named(node, "db-0", "lan-1") as db:
        assert next_hop(other.pod, OUTSIDE[0]) == BY_ROUTER
        assert next_hop(db.pod, OUTSIDE[0]) == BY_ROUTER


@pytest.mark.parametrize(
    "ips", [["192.0.2.77"], ["192.0.2.77", "10.9.9.9/24"]], ids=["one", "second-subnet"]
)
def test_annotation_with_several_addresses(node, ips):
    """The origins of the addresses also return from the claim's status after a boot."""
    node.start_networks(ROUTED)
    with annotate(pod_named(node, "dns"), ips=ips) as use:
        assert next_hop(use.pod, OUTSIDE[0]) == BY_ROUTER
        power_off(node, use)
        node.restart(*node.daemons)
        use.prepare()
        use.attach()
        assert next_hop(use.pod, OUTSIDE[0]) == BY_ROUTER
