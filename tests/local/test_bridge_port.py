# SPDX-License-Identifier: Apache-2.0
"""A guest behind the interface of a pod, in a network of the type bridge."""

import json

import pytest

import lan_pods
from local_cluster import ROUTER, ip
from nsfd import Netns
from procs import wait_for
from real_cluster import DRIVER, NODE
from world import add_guest, configure, reaches

GUEST, GUEST_MAC = "192.168.1.77", "02:00:00:00:99:01"
NETWORK = {"name": "vms", "type": "bridge", "parent": "br-lan"}
OPTIONS = "--namespace=kube-system", "--values=k8s/lan/values.yaml"
UPGRADE = "helm", "upgrade", "netclaim", "k8s", *OPTIONS


def add_bridge(node):
    """Without ARP it does not answer for the node's eth0, which is in the same LAN."""
    configure(node, "link add br-lan arp off up type bridge", "link set eth1 master br-lan up")


@pytest.fixture
def node(cluster, workloads):
    """The namespace of the one node that has the bridge, on a second cable to the LAN."""
    ip(f"link add second master br0 up type veth peer name eth1 netns {cluster.init_of(NODE)}")
    with cluster.netns_of_node(NODE) as namespace:
        add_bridge(namespace)
        cluster.run(*UPGRADE, f"--set-json=networks[1]={json.dumps(NETWORK)}")
        yield namespace
        lan_pods.delete_all(cluster)
        cluster.run(*UPGRADE)
        configure(namespace, "link delete br-lan", "link delete eth1")


def test_guest_with_its_own_mac_address_reaches_the_lan(cluster, node):
    def has_event(reason):
        return lan_pods.events_of(cluster, cluster.pod("default", "vm"), reason)

    lan_pods.create_claim(cluster, "vm", deviceClassName=f"vms.{DRIVER}")
    lan_pods.create_pod(cluster, "vm", node=None, claim="vm")
    lan_pods.wait_running(cluster, "vm")
    peers = [cluster.address_of(name) for name in cluster.pods_of("peer")]
    with cluster.netns_of_pod("vm") as pod, Netns() as guest:
        add_guest(pod, guest, f"{GUEST}/24", GUEST_MAC)
        wait_for(lambda: all(reaches(guest, to) for to in (ROUTER, *peers)), 20, "the LAN")
        assert GUEST_MAC in cluster.shell(f"ip neighbor show {GUEST}")
        node.ip("link delete br-lan")
        wait_for(lambda: has_event("DeviceLost"), 20, "the Event of the loss")
        assert not reaches(guest, ROUTER)
        add_bridge(node)
        wait_for(lambda: has_event("DeviceRepaired"), 20, "the Event of the repair")
        wait_for(lambda: reaches(guest, ROUTER), 20, "the LAN")
        lan_pods.delete(cluster, "vm")
        assert not [name for name in node.links() if name.startswith("ncb")]
