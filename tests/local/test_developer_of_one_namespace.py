# SPDX-License-Identifier: Apache-2.0
"""A user who has only the role `view` or `edit`, in one namespace, and the guide's recipe for a pod
that is unready when net1 is dead."""

import contextlib
import json
import subprocess

import pytest
import yaml

import doc_commands
import lan_pods
from lan_pods import SECONDS
from local_cluster import NODES, ROUTER, ip
from procs import ROOT, wait_for
from real_cluster import DRIVER, NODE

PLUGIN = "k8s/kubectl-netclaim --as=developer --namespace=default"
VALUES = "k8s/lan/values.yaml"
UPGRADE = f"helm upgrade netclaim k8s --namespace=kube-system --values={VALUES}"
[LAN] = yaml.safe_load((ROOT / VALUES).read_text())["networks"]
RECIPE = "docs/applications.md", "A pod that is unready when net1 is dead"
SECOND_HOST = "192.168.1.10"
ENFORCE = "pod-security.kubernetes.io/enforce"


def run(cluster, words):
    """The exit status, and all that the plugin prints."""
    printed, _, status = cluster.shell(f"{PLUGIN} {words} 2>&1; echo -n @$?").rpartition("@")
    assert "forbidden" not in printed.lower(), printed
    return int(status), printed


@contextlib.contextmanager
def bound(cluster, role):
    def may_list():
        return cluster.kubectl("auth", "can-i", "list", "pods", "--as=developer", check=False)

    binding = "rolebinding", "developer"
    cluster.kubectl("create", *binding, f"--clusterrole={role}", "--user=developer")
    try:
        wait_for(may_list, SECONDS, "the role")
        yield
    finally:
        cluster.kubectl("delete", *binding)


@pytest.mark.parametrize("role", ["view", "edit"])
def test_networks_and_an_own_pod(cluster, chart, role):
    name = cluster.pods_of("peer")[0]
    with bound(cluster, role):
        status, printed = run(cluster, "networks")
        assert status == 0 and "lan" in printed.split() and "192.168" not in printed, printed
        for words in "pods", f"explain {name}", f"diagnose {name}":
            status, printed = run(cluster, words)
            assert status == 0 and f" {cluster.address_of(name)}/24 " in printed, printed
        assert "net1  NetworkReady=True" in printed
        status, printed = run(cluster, "status")
        assert status == 1 and printed.count("\n") == 1 and "needs an administrator" in printed


@pytest.fixture
def storage(cluster, workloads):
    """A network on a second adapter of each node. Returns the switch's port of the first node."""

    def upgrade(options=""):
        cluster.shell(f"{UPGRADE} {options}")

    for number, node in enumerate(NODES):
        ip(f"link add port{number} up type veth peer name eth1 netns {cluster.init_of(node)}")
        cluster.on_node("ip link set eth1 up", node)
    networks = [LAN, {"name": "storage", "parent": "eth1", "subnet": "10.7.0.0/24"}]
    upgrade(f"--set-json='networks={json.dumps(networks)}'")
    yield "port0"
    lan_pods.delete_all(cluster)
    upgrade()
    for number in range(len(NODES)):
        ip(f"link delete port{number}")


@pytest.mark.second_tier("kubectl netclaim")
def test_pulled_cable_is_the_cause_for_every_user(cluster, storage):
    def create_pod(name):
        container = lan_pods.container(resources={"limits": {f"{DRIVER}/storage": 1}})
        lan_pods.create_pod(cluster, name, resourceClaims=[], containers=[container])

    def wait_shown(words, text):
        def shown():
            return cluster.shell(f"k8s/kubectl-netclaim {words} 2>&1")

        return wait_for(lambda: text in (printed := shown()) and printed, SECONDS, shown)

    for name in "one", "two":
        create_pod(name)
    lan_pods.wait_running(cluster, "one", "two")
    ping = f"ping -I net1 -c 1 -W 2 {cluster.address_of('two')} >/dev/null && echo answers || true"
    assert cluster.in_pod("one", ping)
    ip(f"link set {storage} down")
    assert not cluster.in_pod("one", ping)
    networks = wait_shown("networks", " bad\n")
    [note] = [line for line in networks.splitlines() if line.startswith(f"storage: {NODE}: ")]
    assert "eth1" in note
    assert wait_shown("pods", f"storage: {NODE}: ").count("NoCarrier: ") == 2
    with bound(cluster, "view"):
        status, printed = run(cluster, "diagnose one")
    assert status == 4 and "Likely cause (storage): NoCarrier: " in printed, printed
    assert "Events:" in printed, printed
    create_pod("three")
    explained = wait_shown("explain three", f"Not offered by {NODE}: ")
    assert "carrier" in explained and "raise" not in explained, explained
    ip(f"link set {storage} up")
    wait_for(lambda: "NoCarrier" not in wait_shown("pods", "one"), SECONDS, "the end of the report")
    assert cluster.in_pod("one", ping)


@contextlib.contextmanager
def dropping(rule):
    """The LAN's hosts drop the packets that match."""
    words = ["INPUT", *rule.split(), "-j", "DROP"]
    subprocess.run(["iptables", "-I", *words], check=True)
    try:
        yield
    finally:
        subprocess.run(["iptables", "-D", *words], check=True)


@pytest.fixture
def recipe(cluster, workloads):
    """The name of the guide's pod, which was admitted under `restricted`."""
    [pod] = doc_commands.manifests(*RECIPE)
    pod["metadata"] |= {"namespace": "default", "labels": lan_pods.LABEL}
    pod["spec"]["terminationGracePeriodSeconds"] = 1
    cluster.kubectl("label", "namespace", "default", f"{ENFORCE}=restricted")
    try:
        cluster.create(pod)
    finally:
        cluster.kubectl("label", "namespace", "default", f"{ENFORCE}-")
    ip(f"address add {SECOND_HOST}/24 dev br0")
    yield pod["metadata"]["name"]
    ip(f"address delete {SECOND_HOST}/24 dev br0")


def test_recipe_is_ready_only_while_net1_passes_packets(cluster, recipe):
    def is_ready():
        conditions = cluster.pod("default", recipe)["status"]["conditions"]
        return any(each["type"] == "Ready" and each["status"] == "True" for each in conditions)

    def answers():
        argv = ["ping", "-c", "1", "-W", "2", "-I", SECOND_HOST, address]
        return subprocess.run(argv, capture_output=True, check=False).returncode == 0

    lan_pods.wait_running(cluster, recipe)
    wait_for(is_ready, SECONDS, "the ready pod")
    address = cluster.address_of(recipe)
    assert answers()
    with dropping(f"-s {address} -d {ROUTER}"):
        with dropping(f"-s {address}"):
            assert not answers()
            wait_for(lambda: not is_ready(), SECONDS, "the unready pod")
        assert answers()
        wait_for(is_ready, SECONDS, "the ready pod, of which only the router is silent")
