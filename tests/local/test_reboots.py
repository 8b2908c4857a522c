# SPDX-License-Identifier: Apache-2.0
"""Nodes reboot some time after a change of the values, or after a restore of etcd."""

import json
import os
import re
import shutil
import signal
import subprocess
import time

import pytest

import lan_pods
from authority import Authority
from local_cluster import NODES, ip
from nsfd import Netns
from procs import wait_for
from real_cluster import DRIVER

LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.100-192.168.1.199"}
MISTAKE = {"name": "iot", "subnet": "10.40.0.0/24", "range": "10.41.0.10-10.41.0.20"}
HELM = "netclaim", "--namespace=kube-system"
SECONDS = 120
LONG = pytest.mark.second_tier("reboots")


@pytest.fixture(autouse=True)
def usual_values(cluster, workloads):
    yield
    apply(cluster)
    wait_for(lambda: all(map(cluster.is_serving, NODES)), SECONDS, "netclaim")
    wait_started(cluster, *cluster.pods_of("peer"))


def apply(cluster, *networks, check=True):
    path = cluster.desk / "values.json"
    path.write_text(json.dumps({"networks": [LAN, *networks]}))
    cluster.run("helm", "upgrade", HELM[0], "k8s", HELM[1], f"--values={path}")
    cluster.run("helm", "test", *HELM, check=check)


def create_pod(cluster, name, network, node=NODES[1]):
    main = lan_pods.container(resources={"limits": {f"{DRIVER}/{network}": "1"}})
    lan_pods.create_pod(cluster, name, node, containers=[main], resourceClaims=[])


def start_pod(cluster, name, network, node=NODES[1]):
    """Returns its address, once the claim's status has it."""
    create_pod(cluster, name, network, node)
    lan_pods.wait_running(cluster, name)
    return cluster.address_of(name)


def addresses(cluster, prefix, nodes=NODES):
    """Of net1 in all sandboxes, as the kernel has them."""
    script = "for f in /run/netns/*; do nsenter --net=$f ip -o -4 address show net1; done; true"
    text = "".join(cluster.on_node(script, node) for node in nodes)
    return sorted(found for found in re.findall(r"inet (\S+)/", text) if found.startswith(prefix))


def let_pods_start(cluster, is_done, what):
    """A changed annotation makes the kubelet try again. The kubelet itself does so within 90 s."""

    def look():
        cluster.kubectl("annotate", "pods", "--all", "--overwrite", f"try={time.time()}")
        return is_done()

    return wait_for(look, SECONDS, what)


def wait_started(cluster, *names):
    def answer():
        return all(cluster.kubectl("exec", n, "--", "echo", "ok", check=False) for n in names)

    let_pods_start(cluster, answer, f"pods {names}")


def events_of(cluster, name, *reasons):
    pod = cluster.pod("default", name)
    return "\n".join(text for each in reasons for text in lan_pods.events_of(cluster, pod, each))


def answers(address):
    ip("neighbor flush all")
    return subprocess.run(["ping", "-c1", "-w10", address], check=False).returncode == 0


def reboot(cluster, *nodes):
    for node in nodes:
        cluster.power_off(node)
    cluster.power_on(*nodes)


def test_mistake_in_another_network_does_not_keep_pods_down(cluster):
    before = sorted(map(cluster.address_of, cluster.pods_of("peer")))
    path = cluster.desk / "values.json"
    path.write_text(json.dumps({"networks": [LAN, MISTAKE]}))
    options = "--wait --timeout=20s"
    cluster.shell(f"! helm upgrade {' '.join(HELM)} k8s --values={path} {options}")
    assert "10.41.0.10" in cluster.shell("! k8s/kubectl-netclaim status")
    reboot(cluster, *NODES)
    let_pods_start(
        cluster, lambda: addresses(cluster, "192.168.1.") == before, "the same addresses"
    )
    assert all(map(answers, before))


@LONG
def test_router_that_dies_while_the_node_is_off(cluster, request):
    router, node = "10.42.0.1", NODES[1]
    own = f"{router}/24 dev br0"
    ip(f"address add {own}")
    request.addfinalizer(lambda: ip(f"address flush dev br0 to {router}"))
    apply(cluster, {"name": "storage", "subnet": "10.42.0.0/24", "gateway": router})
    address = start_pod(cluster, "db", "storage")
    known = "-ojsonpath={.status.conditions[*].knownRouters[*].address}"
    wait_for(lambda: router in cluster.kubectl("get", "ndnc", node, known), 30, "the router")

    cluster.power_off(node)
    ip(f"address delete {own}")
    cluster.power_on(node)
    wait_started(cluster, "db")

    def is_reported():
        return "RouterLost" in cluster.shell("k8s/kubectl-netclaim pods || true")

    wait_for(is_reported, SECONDS, "the report")
    ip(f"address add {own}")
    assert answers(address)
    wait_for(lambda: not is_reported(), SECONDS, "the end of the report")


@LONG
def test_address_and_parent_belong_to_the_same_segment(cluster, request):
    def plug(node, port):
        peer = f"peer name eth1 netns {cluster.init_of(node)}"
        ip(f"link add name {port} master br1 up type veth {peer}")
        cluster.on_node("ip link set eth1 up", node)

    ip("link add br1 up type bridge")
    request.addfinalizer(lambda: ip("link delete br1"))
    ip("address replace 10.30.0.1/24 dev br0")
    ip("address add 10.31.0.1/24 dev br1")
    plug(NODES[0], "port0")
    plug(NODES[1], "port1")
    apply(cluster, {"name": "st", "subnet": "10.30.0.0/24", "range": "10.30.0.100-107"})
    old = start_pod(cluster, "store", "st")
    moved = {"name": "st", "parent": "eth1", "subnet": "10.31.0.0/24", "range": "10.31.0.100-107"}
    apply(cluster, moved)
    assert answers(old)
    mark = f"no longer has the address {old}"
    wait_for(
        lambda: mark in cluster.shell("k8s/kubectl-netclaim pods || true"), SECONDS, "the mark"
    )
    reboot(cluster, NODES[1])
    plug(NODES[1], "port2")
    [address] = let_pods_start(cluster, lambda: addresses(cluster, "10.3"), "the pod")
    assert address.startswith("10.31.") and answers(address)
    wait_for(lambda: mark in events_of(cluster, "store", "PlannedAnew"), SECONDS, "the Event")


@LONG
@pytest.mark.parametrize("later", ["192.168.1.220-229", "192.168.1.210-219"], ids=["moved", "same"])
def test_address_is_not_taken_from_a_host(cluster, later):
    office = {"name": "office", "subnet": "192.168.1.0/24"}
    apply(cluster, office | {"range": "192.168.1.210-219"})
    old = start_pod(cluster, "web", "office")
    apply(cluster, office | {"range": later})
    cluster.power_off(NODES[1])
    with Netns() as host:
        peer = f"peer name eth0 netns /proc/{os.getpid()}/fd/{host.fd}"
        ip(f"link add name printer master br0 up type veth {peer}")
        with host.entered():
            ip("link set eth0 up")
            ip(f"address add {old}/24 dev eth0")
        is_there = answers(old)
        cluster.power_on(NODES[1])
        assert is_there
        [address] = let_pods_start(cluster, lambda: addresses(cluster, "192.168.1.2"), "the pod")
        assert address != old and answers(address)
        ip("link delete printer")


@LONG
def test_fixed_address_is_not_in_two_pods_after_a_restore(cluster):
    fixed = "192.168.1.53"
    data, snapshot = cluster.directory / "etcd", cluster.directory / "snapshot"
    apply(cluster, {"name": "dns", "address": f"{fixed}/24"})
    start_pod(cluster, "old", "dns")
    os.kill(cluster.processes["etcd"].pid, signal.SIGSTOP)
    shutil.copytree(data, snapshot)
    os.kill(cluster.processes["etcd"].pid, signal.SIGCONT)
    lan_pods.delete(cluster, "old")
    start_pod(cluster, "new", "dns", NODES[0])
    cluster.kill_apiserver()
    cluster.processes["etcd"].kill()
    shutil.rmtree(data)
    snapshot.rename(data)
    cluster._start_etcd()
    cluster.start_apiserver()
    try:
        reboot(cluster, NODES[1])
        reasons = "PrepareWaiting", "FailedPrepareDynamicResources"

        def has_tried():
            waits = "network dns" in events_of(cluster, "old", *reasons)
            return waits or addresses(cluster, fixed, NODES[1:])

        let_pods_start(cluster, has_tried, "a try of the restored pod")
        assert len(addresses(cluster, fixed)) == 1
    finally:
        reboot(cluster, NODES[0])


@LONG
def test_stateful_set_whose_range_grows_downwards(cluster):
    def storage(first):
        subnet = {"subnet": "10.32.0.0/24"}
        own = {"rangeStart": first, "rangeEnd": "10.32.0.99", "statefulSet": "default/db"}
        return subnet | {"name": "st", "range": "10.32.0.100-107", "ranges": [subnet | own]}

    def names_holder():
        return "which is pod db-0" in events_of(cluster, "db-1", "PrepareWaiting")

    apply(cluster, storage("10.32.0.98"))
    start_pod(cluster, "db-0", "st", NODES[0])
    start_pod(cluster, "db-1", "st")
    apply(cluster, storage("10.32.0.97"))
    lan_pods.delete(cluster, "db-1")
    create_pod(cluster, "db-1", "st")
    wait_for(lambda: names_holder() or lan_pods.is_running(cluster, "db-1"), SECONDS, "a try")
    assert addresses(cluster, "10.32.") == ["10.32.0.98"]
    lan_pods.delete(cluster, "db-0")
    assert start_pod(cluster, "db-0", "st", NODES[0]) == "10.32.0.97"
    wait_started(cluster, "db-1")
    assert addresses(cluster, "10.32.") == ["10.32.0.97", "10.32.0.98"]


@LONG
def test_rejected_tokens(cluster, tmp_path):
    """The key of the service accounts is replaced."""

    def restarts():
        pods = cluster.items("/api/v1/pods?labelSelector=app.kubernetes.io/name=netclaim")
        return [c["restartCount"] for pod in pods for c in pod["status"]["containerStatuses"]]

    key, before = cluster._account_key, restarts()
    peers = [*map(cluster.address_of, cluster.pods_of("peer"))]
    cluster._account_key = Authority(tmp_path).service_account_key()
    try:
        cluster.restart()
        wait_for(lambda: not any(map(cluster.is_serving, NODES)), SECONDS, "degraded nodes")
        printed = cluster.shell("! k8s/kubectl-netclaim status")
        assert "cannot use the API server" in printed and "401" in printed
        assert all(map(answers, peers))
    finally:
        cluster._account_key = key
        cluster.restart()
    wait_for(lambda: all(map(cluster.is_serving, NODES)), SECONDS, "the recovery")
    assert restarts() == before
