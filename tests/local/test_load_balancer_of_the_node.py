# SPDX-License-Identifier: Apache-2.0
"""MetalLB puts a Service's address on no link, and the node's answers to ARP reach other hosts
only. So the node's pods must call that address by eth0, although it is in the subnet of net1."""

import pytest

import lan_pods
from local_cluster import NODES
from procs import wait_for

ADDRESS = "192.168.1.240"
PLAIN = lan_pods.container(resources={})
SERVER = PLAIN | {"command": ["httpd", "-f", "-p", "80", "-h", "/etc"]}


@pytest.mark.usefixtures("workloads")
def test_pod_reaches_a_load_balancer_that_its_node_announces(cluster):
    def answer_for(name):
        command = f"timeout 10 wget -q -O - http://{ADDRESS}/hostname || true"
        return cluster.in_pod(name, command).strip()

    lan_pods.create_load_balancer(
        cluster, "web", [ADDRESS], selector={"name": "web"}, ports=[{"port": 80}]
    )
    lan_pods.create_pod(cluster, "web", NODES[1], resourceClaims=[], containers=[SERVER])
    lan_pods.create_pod(cluster, "plain", resourceClaims=[], containers=[PLAIN])
    lan_pods.create_pod(cluster, "claiming")
    lan_pods.wait_running(cluster, "web", "plain", "claiming")
    wait_for(lambda: answer_for("plain") == "web", lan_pods.SECONDS, "the rules of kube-proxy")
    assert answer_for("claiming") == "web"
