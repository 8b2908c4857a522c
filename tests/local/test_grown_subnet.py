# SPDX-License-Identifier: Apache-2.0
"""A full /24 becomes a /23 under a running pod."""

import pytest

import lan_pods
from procs import wait_for
from real_cluster import DRIVER, NODE

pytestmark = pytest.mark.second_tier("a cluster on one machine")


def start(cluster, name):
    container = lan_pods.container(resources={"limits": {f"{DRIVER}/grown": 1}})
    spec = lan_pods.pod_spec(NODE, resourceClaims=[], containers=[container])
    lan_pods.create(cluster, "v1", "Pod", name, spec)
    lan_pods.wait_running(cluster, name)
    return cluster.address_of(name)


def test_old_pod_reaches_a_new_one(cluster, set_networks):
    network = {"name": "grown", "subnet": "10.42.0.0/24", "range": "10.42.0.10-11"}
    set_networks(network)
    start(cluster, "old")
    start(cluster, "old2")
    wider = {"subnet": "10.42.0.0/23", "range": "10.42.0.10-10.42.1.99"}
    set_networks(network | wider | {"exclude": ["10.42.0.12-10.42.0.255"]})
    address = start(cluster, "new")
    assert address.startswith("10.42.1.")

    ping = f"ping -c 1 -W 2 {address} || true"
    wait_for(lambda: "bytes from" in cluster.in_pod("old", ping), 10, "the new pod's answer")
