# SPDX-License-Identifier: Apache-2.0
"""A pod's gateway and routes do not depend on which addresses the operator gives its node."""

import pytest

from lan_node import next_hop
from operator_netclaim import NODES
from real_node import run_pod, start
from world import LAN_SUBNETS, OUTSIDE, ROUTER

ONE_VERSION = True
pytestmark = pytest.mark.needs_root

FAR = {"destination": "198.51.100.0/24"}
LAN = {
    "name": "lan",
    "subnet": LAN_SUBNETS[0],
    "range": "192.0.2.200-192.0.2.239",
    "gateway": ROUTER[0],
    "routes": [FAR],
}
BY_ROUTER = ("net1", ROUTER[0])


def range_of_db(node, first, last):
    ends = {"rangeStart": f"192.0.2.{first}", "rangeEnd": f"192.0.2.{last}"}
    return {"subnet": LAN_SUBNETS[0], "statefulSet": f"{node.namespace}/db"} | ends


def pool_of(node):
    (pool,) = node.cluster.get(f"{NODES}/{node.node}")["spec"]["addressPools"]
    return pool


def fill_network(node, played, count=39):
    """Pods of another node take all free addresses, until this node has no part.

    A node that stays Ready may keep a part with only the addresses of its pods."""

    def set_ready(status):
        conditions = [{"type": "Ready", "status": status}]
        path = f"/api/v1/nodes/{node.node}/status"
        played.operator.patch(path, {"status": {"conditions": conditions}})

    set_ready("False")
    played.start_pods("other", "lan", count)
    set_ready("True")
    played.wait(lambda: "withoutPart" in pool_of(node) and node.conditions())


def test_stateful_set_has_the_gateway_of_the_range_around_it(real_node, played, world):
    """As netclaim(5) says."""
    start(real_node, played, world, LAN | {"ranges": [range_of_db(real_node, 210, 214)]})
    assert next_hop(run_pod(real_node, world, "web-abc"), OUTSIDE[0]) == BY_ROUTER
    assert next_hop(run_pod(real_node, world, "db-0"), OUTSIDE[0]) == BY_ROUTER


def test_new_route_reaches_a_pod_of_a_full_network(real_node, played, world):
    played.join("other")
    start(real_node, played, world, LAN)
    pod = run_pod(real_node, world, "web")
    fill_network(real_node, played)
    played.configure(LAN | {"routes": [FAR, {"destination": "203.0.113.0/24"}]})
    played.wait_status("Complete", '"applied": 2')
    assert pool_of(real_node)["subnets"] == [{"subnet": LAN_SUBNETS[0], "gateway": ROUTER[0]}]
    played.wait(lambda: next_hop(pod, "203.0.113.1") == BY_ROUTER)


def test_running_pod_keeps_its_gateway_when_the_network_fills(real_node, played, world):
    """No configuration changes."""
    played.join("other")
    start(real_node, played, world, LAN | {"ranges": [range_of_db(real_node, 190, 194)]})
    pod = run_pod(real_node, world, "web")
    assert next_hop(pod, OUTSIDE[0]) == BY_ROUTER
    fill_network(real_node, played, 39 + 5)  # played pods also take the StatefulSet's addresses
    played.wait_status("Complete", '"applied": 2')
    assert next_hop(pod, OUTSIDE[0]) == BY_ROUTER
