# SPDX-License-Identifier: Apache-2.0
"""A pod with `ips` takes only the routes of the network's address pool."""

import contextlib

import pytest

import mprpc
import netclaim as nc
from lan_node import NETWORK, LanNode, addresses_of, annotate, pod_named
from world import LAN_SUBNETS, ROUTER

pytestmark = pytest.mark.needs_root

OWN = "192.0.2.53"


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def with_ips(node):
    return annotate(pod_named(node, "dns"), ips=[f"{OWN}/24"])


def test_pod_starts_on_a_node_without_a_part(node):
    """The operator writes this configuration when other nodes use the whole range."""
    pool = {"name": "lan", "ranges": [], "withoutPart": [LAN_SUBNETS[0]]}
    node.start_networks({"name": "lan", "addressPool": "lan"}, addressPools=[pool])
    with with_ips(node) as use:
        assert addresses_of(use.pod) == [OWN]


def test_allowed_address_is_not_outside_the_limits(node):
    node.start_networks(NETWORK | {"limits": [{"subnets": ["192.0.2.48/28"]}]})
    with with_ips(node):
        assert "would be refused" not in node.notes()


def test_address_that_stricter_limits_forbid_is_reported(node):
    limit = {"addressPools": ["lan"]}
    node.start_networks(NETWORK | {"limits": [limit | {"subnets": ["192.0.2.48/28"]}]})
    with with_ips(node) as use:
        node.change_spec(networks=[NETWORK | {"limits": [limit]}])
        use.attach()
        assert "would be refused" in node.notes()


def test_ipv4_address_in_a_network_with_an_ipv6_route(node):
    ranges = [{"subnet": LAN_SUBNETS[1], "rangeStart": "2001:db8:1::100"}]
    routes = [{"destination": "2001:db8:ff::/64", "gateway": ROUTER[1]}]
    node.start_networks(NETWORK | {"ranges": ranges, "routes": routes})
    with with_ips(node) as use:
        assert OWN in addresses_of(use.pod)


@pytest.mark.parametrize(
    ("networks", "older", "starts"),
    [
        ("dpdk", True, True),
        ("infra/fast", True, True),
        ("dpdk", False, False),
        ("lan", True, False),
    ],
)
def test_older_pod_needs_no_interface_for_dpdk(node, world, networks, older, starts):
    """Multus gives a pod no interface for a VF on vfio-pci."""
    dpdk = {"name": "dpdk", "type": "sriov", "parent": "none", "parameters": {"driver": "vfio-pci"}}
    both = [NETWORK | {"definitions": ["lan"]}, dpdk | {"definitions": ["dpdk", "infra/fast"]}]
    node.configure(nc.config({}, []) | {"spec": {"networks": both}})
    node.start_daemons("netnsd", "dmgr-macvlan", "dmgr-sriov")
    request = {"podUID": "left", "sandboxID": "left", "podName": "left", "podNamespace": "default"}
    request |= {"networks": networks, "older": older}
    refusal = pytest.raises(mprpc.Error, match="has no claim for that")
    with contextlib.nullcontext() if starts else refusal:
        node.hook.call("pod.attach", request, [world.pod().fd])
