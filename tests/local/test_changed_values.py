# SPDX-License-Identifier: Apache-2.0
"""helm upgrade under running pods."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

import lan_pods
from local_cluster import NODES, ROUTER
from procs import wait_for

HELM_TEST = "helm test netclaim --namespace=kube-system --logs"


@pytest.fixture
def upgrade(cluster, workloads):
    """Changes fields of the network. Afterwards the first values are in force again."""

    def run(**fields):
        changes = [f"--set-json=networks[0].{k}={json.dumps(v)}" for k, v in fields.items()]
        options = "--namespace=kube-system", "--values=k8s/lan/values.yaml"
        cluster.run("helm", "upgrade", "netclaim", "k8s", *options, *changes)

    yield run
    run()
    assert "applied on 2 of 2 nodes" in cluster.shell(HELM_TEST)


def test_filter_of_running_and_new_pods(cluster, upgrade):
    def ping(source, target):
        command = f"ping -I net1 -c 1 -W 1 {cluster.address_of(target)} || true"
        return "bytes from" in cluster.in_pod(source, command)

    left, right = cluster.pods_of("peer")
    lan_pods.check(cluster, left, right)
    upgrade(ingress=[{"from": [{"ipBlock": {"cidr": f"{ROUTER}/32"}}]}])
    wait_for(lambda: not ping(left, right) and not ping(right, left), 30, "the filters")
    lan_pods.create_pod(cluster, "new")
    lan_pods.wait_running(cluster, "new")
    assert not ping(left, "new")
    for name in left, right, "new":
        cluster.run("ping", "-c", "1", "-W", "10", cluster.address_of(name))


def test_routes_and_service_subnets_of_running_pods(cluster, upgrade):
    def link_to(address):
        return cluster.in_pod(pod, f"ip route get {address}").partition(" dev ")[2].split()[0]

    pod, _ = cluster.pods_of("peer")
    upgrade(routes=[{"destination": "172.16.0.0/12", "gateway": ROUTER}])
    wait_for(lambda: link_to("172.20.0.1") == "net1", 30, "the route")
    running = cluster.pod("default", pod)
    wait_for(lambda: lan_pods.events_of(cluster, running, "DeviceUpdated"), 30, "the Event")
    services = {"apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR"}
    cluster.create(services | {"metadata": {"name": "more"}, "spec": {"cidrs": ["172.20.0.0/24"]}})
    try:
        wait_for(lambda: link_to("172.20.0.1") == "eth0", 30, "the rule for the Services")
        assert link_to("172.20.1.1") == "net1"
    finally:
        cluster.kubectl("delete", "--wait=false", "servicecidr", "more")
    upgrade(routes=[{"destination": "172.16.0.0/13", "gateway": ROUTER}])
    wait_for(
        lambda: len(lan_pods.events_of(cluster, running, "DeviceUpdated")) > 1, 30, "a second Event"
    )


def test_helm_test_fails_for_a_mistake(cluster, upgrade):
    upgrade(gateway="192.168.2.1")
    printed = cluster.shell(f"! {HELM_TEST}")
    assert "has a mistake" in printed and "192.168.2.1" in printed and "serving" not in printed
    lan_pods.check(cluster, *cluster.pods_of("peer"))


@pytest.mark.usefixtures("workloads")
def test_helm_test_while_statd_is_replaced(cluster):
    cluster.kubectl("--namespace=kube-system", "delete", "--ignore-not-found", "pod/netclaim-test")
    pids = {node: cluster.on_node("pgrep -ox statd", node).strip() for node in NODES}
    for node, pid in pids.items():
        cluster.on_node(f"kill -STOP {pid}", node)

    def running_on():
        pod = cluster.pod("kube-system", "netclaim-test")
        return pod and pod["status"]["phase"] == "Running" and pod["spec"]["nodeName"]

    with ThreadPoolExecutor() as pool:
        printed = pool.submit(cluster.shell, HELM_TEST)
        own = None
        try:
            own = wait_for(running_on, 30, "the test's pod")
        finally:
            for node, pid in pids.items():
                cluster.on_node(f"kill -{'KILL' if node == own else 'CONT'} {pid}", node)
        assert "serving: pods with claims can start" in printed.result()
