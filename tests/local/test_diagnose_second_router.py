# SPDX-License-Identifier: Apache-2.0
"""The manual leads from the watch's report to `diagnose`."""

import pytest

import lan_pods
from local_cluster import NODES, ip
from procs import wait_for
from real_cluster import DRIVER

pytestmark = pytest.mark.second_tier("a cluster on one machine")

GATEWAYS = "10.41.0.1", "fd00:41::1"
STORAGE = {
    "name": "storage",
    "parent": "eth1",
    "subnet": "10.41.0.0/24",
    "gateways": list(GATEWAYS),
    "ranges": [{"subnet": "fd00:41::/64", "rangeStart": "fd00:41::100"}],
}


@pytest.fixture
def adapters(cluster):
    """eth1 of each node is on a switch that has both gateways."""
    ip("link add switch up type bridge")
    ip(f"address add {GATEWAYS[0]}/24 dev switch")
    ip(f"address add {GATEWAYS[1]}/64 dev switch nodad")
    for number, node in enumerate(NODES):
        netns = cluster.init_of(node)
        ip(f"link add port{number} master switch up type veth peer name eth1 netns {netns}")
        cluster.on_node("ip link set eth1 up", node)
    yield
    for number in range(len(NODES)):
        ip(f"link delete port{number}")
    ip("link delete switch")


def is_inspected(cluster):
    show = "/proc/$(pgrep -ox statd)/root/usr/bin/statctl -o json allocations"
    return not any("InspectionDue" in cluster.on_node(show, node) for node in NODES)


def test_diagnose_names_the_lost_ipv6_router(cluster, adapters, set_networks):
    set_networks(STORAGE, watchInterval=1)
    container = lan_pods.container(resources={"limits": {f"{DRIVER}/storage": 1}})
    spec = lan_pods.pod_spec(None, resourceClaims=[], containers=[container])
    lan_pods.create(cluster, "v1", "Pod", "server", spec)
    lan_pods.wait_running(cluster, "server")
    wait_for(lambda: is_inspected(cluster), 30, "the inspections")

    ip(f"address delete {GATEWAYS[1]}/64 dev switch")
    pods = "k8s/kubectl-netclaim pods 2>&1"
    wait_for(lambda: "RouterLost" in cluster.shell(pods), 120, "the report")
    told = cluster.shell("k8s/kubectl-netclaim diagnose default/server 2>&1; echo status $?")
    assert f"{GATEWAYS[1]} " in told and "status 0" not in told, told
