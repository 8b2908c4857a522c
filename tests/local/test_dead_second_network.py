# SPDX-License-Identifier: Apache-2.0
"""A running pod loses its traffic, but not its carrier. Nobody runs `diagnose`."""

import re

import pytest

import lan_pods
from changes import HELM_TEST, LAN, answers, wait_inspected
from local_cluster import ip
from procs import wait_for
from real_cluster import DRIVER, NODE

GATEWAY = "10.41.0.1"
CLIENT = "10.99.0.7"  # behind the LAN's router
SECONDS = 120


def failures_of(cluster, name):
    """The reasons of the claim's false conditions."""
    [claim] = cluster.claims_of(cluster.pod("default", name)).values()
    conditions = [c for d in claim["status"].get("devices", ()) for c in d.get("conditions", ())]
    return {c["reason"] for c in conditions if c["status"] == "False"}


@pytest.fixture
def server(cluster, set_values):
    """The address of the healthy pod `server`, on a second adapter. The switch's port is `port`."""
    ip("link add switch up type bridge")
    ip(f"address add {GATEWAY}/24 dev switch")
    ip(f"link add port master switch up type veth peer name eth1 netns {cluster.init_of(NODE)}")
    try:
        cluster.on_node("ip link set eth1 up && ip address add 10.41.0.11/24 dev eth1")
        storage = {"name": "storage", "parent": "eth1", "subnet": "10.41.0.0/24"}
        storage |= {"gateway": GATEWAY, "range": "10.41.0.100-139"}
        set_values(
            LAN, storage | {"nodeSelector": {"kubernetes.io/hostname": NODE}}, watchInterval=1
        )
        cluster.shell(HELM_TEST)
        lan_pods.create_claim(cluster, "server", deviceClassName=f"storage.{DRIVER}")
        lan_pods.create_pod(cluster, "server", claim="server")
        lan_pods.wait_running(cluster, "server")
        address = cluster.address_of("server")
        wait_inspected(cluster)
        assert answers(address, GATEWAY) and not failures_of(cluster, "server")
        yield address
    finally:
        ip("link delete port")
        ip("link delete switch")


@pytest.mark.second_tier("a cluster on one machine")
def test_port_that_is_moved_to_another_vlan(cluster, server):
    ip("link set port nomaster arp off")
    assert not answers(server, GATEWAY)
    wait_for(lambda: "RouterLost" in failures_of(cluster, "server"), SECONDS, "the condition")
    pod = cluster.pod("default", "server")
    wait_for(lambda: lan_pods.events_of(cluster, pod, "RouterLost"), 30, "the Event")

    ip("link set port master switch arp on")
    wait_for(lambda: not failures_of(cluster, "server"), SECONDS, "the end of the report")
    assert answers(server, GATEWAY)


@pytest.fixture
def client():
    ip(f"address add {CLIENT}/32 dev lo")
    yield CLIENT
    ip(f"address delete {CLIENT}/32 dev lo")


def test_mistyped_gateway_does_not_cut_off_all_pods(cluster, set_values, client):
    def reached():
        return [answers(address, client) for address in addresses]

    pods = [cluster.pod("default", name) for name in cluster.pods_of("peer")]
    addresses = [cluster.address_of(pod["metadata"]["name"]) for pod in pods]
    wait_inspected(cluster)
    assert all(reached())

    mistyped = LAN | {"gateway": "192.168.1.254"}
    set_values(mistyped)
    printed = cluster.shell(f"! {HELM_TEST}")
    assert "The change is undone" in printed
    assert "network lan" in printed and "192.168.1.254" in printed
    assert all(reached())
    [node] = re.findall(r"pods on node (\S+) are cut off", printed)
    warned = [p for p in pods if ".254" in str(lan_pods.events_of(cluster, p, "RouterLost"))]
    assert [pod["spec"]["nodeName"] for pod in warned] == [node]

    # The router gets that address, and the administrator goes on.
    ip("address add 192.168.1.254/24 dev br0")
    try:
        set_values(mistyped, acceptChange=re.search(r"acceptChange to (\w+)", printed)[1])
        assert "applied on 2 of 2 nodes" in cluster.shell(HELM_TEST)
        for pod in pods:
            assert "192.168.1.254" in cluster.in_pod(
                pod["metadata"]["name"], "ip route show table all"
            )
        set_values(LAN)
        cluster.shell(HELM_TEST)
    finally:
        ip("address delete 192.168.1.254/24 dev br0")
