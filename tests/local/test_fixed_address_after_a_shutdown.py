# SPDX-License-Identifier: Apache-2.0
"""A node is shut down in order: first its pods end, then it loses power."""

import pytest

import lan_pods
import test_second_day
from local_cluster import NODES
from procs import wait_for
from test_second_day import DNS, HELM_TEST, create_pod

ADDRESS = DNS["address"].partition("/")[0]
upgrade = test_second_day.upgrade


@pytest.mark.second_tier("restarts under a real kubelet")
def test_unused_fixed_address_goes_to_the_next_pod(cluster, upgrade):
    def run_on(node, name):
        create_pod(cluster, name, "dns", nodeSelector={"kubernetes.io/hostname": node})
        lan_pods.wait_running(cluster, name)
        assert cluster.address_of(name) == ADDRESS

    def ledger():
        return cluster.kubectl(
            "-n=kube-system", "get", "configmaps", "-o=jsonpath={.items[*].data}"
        )

    upgrade(DNS)
    cluster.shell(HELM_TEST)
    run_on(NODES[1], "old")
    assert ADDRESS in ledger()
    lan_pods.delete(cluster, "old")
    wait_for(lambda: ADDRESS not in ledger(), 15, ledger)
    cluster.power_off(NODES[1])
    try:
        run_on(NODES[0], "new")
    finally:
        cluster.power_on(NODES[1])
        wait_for(lambda: cluster.is_serving(NODES[1]), lan_pods.SECONDS, "netclaim after the boot")
