# SPDX-License-Identifier: Apache-2.0
"""A node is shut down in order: first its pods end, then it loses power."""

import json

import pytest

import lan_pods
from local_cluster import NODES
from procs import wait_for
from real_cluster import DRIVER

pytestmark = pytest.mark.usefixtures("workloads")

ADDRESS = "192.168.1.53"
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.100-192.168.1.199"}
FIXED = {"name": "dns", "address": f"{ADDRESS}/24"}


def apply(cluster, values):
    options = "netclaim", "--namespace=kube-system"
    cluster.run("helm", "upgrade", options[0], "k8s", options[1], f"--values={values}")
    cluster.run("helm", "test", *options, "--logs")


def run_pod(cluster, name, node):
    main = lan_pods.container(resources={"limits": {f"{DRIVER}/dns": "1"}})
    lan_pods.create_pod(cluster, name, node, containers=[main], resourceClaims=[])
    lan_pods.wait_running(cluster, name)
    assert cluster.address_of(name) == ADDRESS


@pytest.mark.second_tier("restarts under a real kubelet")
def test_unused_fixed_address_goes_to_the_next_pod(cluster):
    def ledger():
        return cluster.kubectl("-n=kube-system", "get", "cm", "-o=jsonpath={.items[*].data}")

    path = cluster.desk / "fixed.json"
    path.write_text(json.dumps({"networks": [LAN, FIXED]}))
    apply(cluster, path)
    run_pod(cluster, "old", NODES[1])
    assert ADDRESS in ledger()
    lan_pods.delete(cluster, "old")
    wait_for(lambda: ADDRESS not in ledger(), 15, ledger)
    cluster.power_off(NODES[1])
    try:
        run_pod(cluster, "new", NODES[0])
    finally:
        cluster.power_on(NODES[1])
        wait_for(lambda: cluster.is_serving(NODES[1]), lan_pods.SECONDS, "netclaim after the boot")
        apply(cluster, "k8s/lan/values.yaml")
