# SPDX-License-Identifier: Apache-2.0
"""What a script learns of a dead network, and what a node's account may read."""

import pytest

import lan_pods
from procs import wait_for
from real_cluster import DRIVER, NODE

pytestmark = pytest.mark.usefixtures("workloads")

UPGRADE = "helm upgrade netclaim k8s --namespace=kube-system --values="
HELM_TEST = "helm test netclaim --namespace=kube-system"
VALUES = """networks:
  - {name: lan, subnet: 192.168.1.0/24, range: 192.168.1.100-192.168.1.199}
  - {name: storage, parent: eth1, subnet: 10.41.0.0/24}
"""


def status_of(cluster, command):
    return int(cluster.shell(f"k8s/kubectl-netclaim {command} >/dev/null 2>&1; echo $?"))


@pytest.mark.second_tier("kubectl netclaim")
def test_status_of_a_node_fails_for_a_dead_network(cluster):
    cluster.on_node("ip link add eth1 up type veth peer name far1; ip link set far1 up")
    (cluster.desk / "two.yaml").write_text(VALUES)
    try:
        cluster.shell(f"{UPGRADE}{cluster.desk}/two.yaml && {HELM_TEST}")
        lan_pods.create_claim(cluster, "server", deviceClassName=f"storage.{DRIVER}")
        lan_pods.create_pod(cluster, "server", claim="server")
        lan_pods.wait_running(cluster, "server")
        cluster.on_node("ip link set far1 down")
        wait_for(lambda: status_of(cluster, "summary") == 4, 60, "the summary's verdict")
        assert status_of(cluster, f"--node={NODE} status") == 4
        assert status_of(cluster, "networks") == status_of(cluster, "pods -A") == 0
    finally:
        cluster.on_node("ip link set far1 up")
        lan_pods.delete_all(cluster)
        cluster.shell(f"{UPGRADE}k8s/lan/values.yaml")
        cluster.on_node("ip link delete eth1")


def test_account_of_a_node_does_not_list_all_pods(cluster):
    account = "--as=system:serviceaccount:kube-system:netclaim"
    assert cluster.kubectl("get", "pods", "--all-namespaces", account, check=False) is None
