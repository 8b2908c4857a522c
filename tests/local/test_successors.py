# SPDX-License-Identifier: Apache-2.0
"""Changes and faults that running pods do not feel or cannot escape, but that new pods can."""

import re

import pytest

import lan_pods
from changes import HELM_TEST, LAN, answers, spec_of, start, wait_inspected
from local_cluster import NODES, ip
from procs import wait_for

GATEWAY = "10.41.0.1"
STORAGE = {"name": "storage", "parent": "eth1", "subnet": "10.41.0.0/24", "gateway": GATEWAY}


@pytest.fixture
def adapters(cluster):
    """eth1 of node N is at `portN` of a switch with the gateway. eth2 leads nowhere."""
    ip("link add switch up type bridge")
    ip(f"address add {GATEWAY}/24 dev switch")
    for number, node in enumerate(NODES):
        netns = cluster.init_of(node)
        ip(f"link add port{number} master switch up type veth peer name eth1 netns {netns}")
        ip(f"link add other{number} arp off up type veth peer name eth2 netns {netns}")
        cluster.on_node("ip link set eth1 up && ip link set eth2 up", node)
    yield
    for link in ("port0", "port1", "other0", "other1", "switch"):
        ip(f"link delete {link}")


@pytest.fixture
def storage(cluster, adapters, set_values):
    """Each node has one pod of STORAGE, which has heard the gateway."""
    set_values(LAN, STORAGE, watchInterval=1)
    cluster.shell(HELM_TEST)
    for number, node in enumerate(NODES):
        assert answers(start(cluster, f"old{number}", "storage", node))
    wait_inspected(cluster)
    show = "get", "ndnc", "-o", "jsonpath={..heardBy}"
    wait_for(lambda: cluster.kubectl(*show).count("eth1") == len(NODES), 30, "the first probes")
    return lambda network, **more: set_values(LAN, network, watchInterval=1, **more)


def networks(cluster):
    return cluster.shell("k8s/kubectl-netclaim networks")


def test_wrong_parent_is_undone_until_it_is_accepted(cluster, storage):
    storage(STORAGE | {"parent": "eth2"})
    wait_for(lambda: "eth2" in cluster.kubectl("get", "resourceslices", "-ojson"), 30, "the trial")
    for number, node in enumerate(NODES):
        lan_pods.create(cluster, "v1", "Pod", f"new{number}", spec_of("storage", node))
    printed = cluster.shell(f"! {HELM_TEST}")
    assert "10.41.0.1 has answered before, but does not answer by eth2" in printed
    lan_pods.wait_running(cluster, "new0", "new1")
    assert answers(cluster.address_of("new0")) and answers(cluster.address_of("new1"))

    storage(STORAGE | {"parent": "eth2"}, acceptChange=re.search(r"Change to (\w+)", printed)[1])
    cluster.shell(HELM_TEST)
    assert not answers(start(cluster, "accepted", "storage"))


def test_right_parent_is_rolled_out(cluster, storage):
    for number in range(len(NODES)):
        ip(f"link set other{number} master switch arp on")
    storage(STORAGE | {"parent": "eth2"})
    cluster.shell(HELM_TEST)
    for number in range(len(NODES)):
        ip(f"link set port{number} nomaster arp off")
    assert answers(start(cluster, "new", "storage"))


def test_new_pod_avoids_a_dead_port(cluster, storage):
    def is_withdrawn():
        return f"not offered by {NODES[0]}: its router answers other nodes" in networks(cluster)

    def node_of_new(name):
        """The preference stands for a node with less load, which the scheduler would choose."""
        there = {"key": "kubernetes.io/hostname", "operator": "In", "values": [NODES[0]]}
        liking = [{"weight": 100, "preference": {"matchExpressions": [there]}}]
        affinity = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": liking}}
        assert answers(start(cluster, name, "storage", affinity=affinity))
        return cluster.pod("default", name)["spec"]["nodeName"]

    ip("link set port0 nomaster arp off")  # as a port in another VLAN
    wait_for(is_withdrawn, 60, "the withdrawal")
    lan_pods.delete(cluster, "old0")
    cluster.on_node("kill $(pgrep -ox statd)", NODES[0])
    cluster.shell(f"{HELM_TEST} || true")
    assert node_of_new("first") == NODES[1]

    ip("link set port0 master switch arp on")
    wait_for(lambda: not is_withdrawn(), 60, "the offer")
    assert node_of_new("second") == NODES[0]


def test_nothing_is_withdrawn_if_all_nodes_have_lost_the_router(cluster, storage):
    def all_have_lost_it():
        shown = cluster.kubectl("get", "ndnc", "-o", "jsonpath={..routerLost}")
        return shown.split() == ["true"] * len(NODES) and "not offered" not in networks(cluster)

    ip("link set switch arp off")
    try:
        wait_for(all_have_lost_it, 60, "the reports")
        for number, node in enumerate(NODES):
            lan_pods.create(cluster, "v1", "Pod", f"new{number}", spec_of("storage", node))
        lan_pods.wait_running(cluster, "new0", "new1")
    finally:
        ip("link set switch arp on")
