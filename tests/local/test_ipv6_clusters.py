# SPDX-License-Identifier: Apache-2.0
"""The chart in clusters whose nodes, pods and API server have IPv6 as their first family."""

import json

import pytest

import demo
from local_cluster import IPV4, IPV6, NODES, LocalCluster, NetnsOf
from real_cluster import DRIVER

LAN = {"name": "lan", "subnet": "fd00:1::/64", "range": "fd00:1::100-199", "definitions": ["lan"]}
VALUES = {"networks": [LAN], "names": {"enabled": True}, "multusAnnotation": {"enabled": True}}
DEPLOYMENTS = "netclaim-operator", "netclaim-names", "netclaim-network-status"


@pytest.fixture(params=[(IPV6,), (IPV6, IPV4)], ids=["IPv6 only", "IPv6 first"])
def ipv6_cluster(request, possible):
    with (
        NetnsOf("/proc/thread-self/ns/net") as before,
        before.entered(),
        LocalCluster(print, families=request.param) as cluster,
    ):
        yield cluster


def test_chart_and_two_pods(ipv6_cluster):
    cluster = ipv6_cluster
    (cluster.desk / "values.json").write_text(json.dumps(VALUES))
    helm = "helm", "--namespace=kube-system"
    cluster.run(*helm, "install", "netclaim", "k8s", "--values", cluster.desk / "values.json")
    cluster.kubectl("apply", "-f", demo.EXAMPLE)
    for name in DEPLOYMENTS:
        cluster.kubectl("-n", "kube-system", "rollout", "status", f"deploy/{name}", "--timeout=2m")
    pods = cluster.items("/api/v1/namespaces/kube-system/pods")
    assert all(":" in pod["status"]["podIP"] for pod in pods)
    cluster.shell(demo.ROLLOUT)
    assert "is rolled out" in cluster.run(*helm, "test", "netclaim", "--logs")

    cluster.kubectl("rollout", "status", "deployment/peer", "--timeout=2m")
    left, right = cluster.pods_of("peer")
    assert {cluster.pod("default", name)["spec"]["nodeName"] for name in (left, right)} == {*NODES}
    for name, other in (left, right), (right, left):
        cluster.kubectl("exec", name, "--", "ping", "-I", "net1", "-c1", cluster.address_of(other))
        cluster.in_pod(name, f"nc -w 5 {cluster.service} 443 </dev/null")
    assert cluster.address_of(left) in cluster.shell(f"k8s/kubectl-netclaim pods --driver={DRIVER}")
