# SPDX-License-Identifier: Apache-2.0
"""RFC 2131, 3.1: a client that finds its address in use must decline it, and ask again.

The host has a static address in the server's range, and the server does not ping.
"""

import pytest

from lan_node import LanNode, addresses_of, pod_named
from procs import wait_for
from world import HOST, LAN, UPLINK, configure, reaches

pytestmark = pytest.mark.needs_root

DHCP = {"name": "lan", "dhcp": True}
FROM_THE_HOST_ON = f"{HOST[0]},192.0.2.5"


@pytest.fixture
def node(procs, rundir, world):
    made = LanNode(procs, rundir, world)
    wait_for(lambda: reaches(world.host, "192.0.2.1"), 10, "the host")
    return made


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["macvlan", pytest.param("ipvlan", marks=pytest.mark.in_vm)])
def test_host_keeps_an_address_that_the_server_leases_too(node, world, kind):
    server = node.serve("--dhcp-sequential-ip", addresses=FROM_THE_HOST_ON)
    node.start_networks(DHCP | {"type": kind})
    with pod_named(node, "sensor") as use:
        (address,) = addresses_of(use.pod)
        assert address != HOST[0] and server.count("DHCPDECLINE") == 1
        assert reaches(world.host, address)
        host_mac = world.host.links()[UPLINK]["address"]
        assert host_mac in world.peer.ip(f"neighbor show {HOST[0]} dev {LAN}")


@pytest.mark.slow
@pytest.mark.in_vm
def test_ipvlan_declines_where_the_node_has_no_address(node, world):
    world.cable("second", LAN)
    configure(world.node, f"address flush dev {UPLINK}", "link set second up", "link show second")
    node.serve("--dhcp-sequential-ip", addresses=FROM_THE_HOST_ON)
    node.start_networks(DHCP | {"type": "ipvlan", "parent": "second"})
    with pod_named(node, "sensor") as use:
        (address,) = addresses_of(use.pod)
        assert address != HOST[0]


@pytest.mark.slow
def test_host_has_taken_the_address_before_the_next_sandbox(node, world):
    server = node.serve()
    node.start_networks(DHCP)
    with pod_named(node, "sensor") as use:
        (first,) = addresses_of(use.pod)
        use.detach()
        world.host.ip(f"address add {first}/24 dev {UPLINK}")
        use.pod = None
        use.sandbox["sandboxID"] += "-2"
        use.attach()
        (second,) = addresses_of(use.pod)
        assert second != first and server.count("DHCPDECLINE") == 1
        assert reaches(world.host, second)


def test_proxy_makes_no_pod_decline(node, world):
    """Otherwise one pod would use up the server's whole range."""
    configure(world.host, "link set lo up", "route add local 192.0.2.64/26 dev lo")
    server = node.serve(addresses="192.0.2.90,192.0.2.100")
    node.start_networks(DHCP)
    with pod_named(node, "sensor") as use:
        assert addresses_of(use.pod) and server.count("DHCPDECLINE") == 0
        assert "that is a proxy" in node.statd.log


def test_without_conflict_detection(node):
    server = node.serve("--dhcp-sequential-ip", addresses=FROM_THE_HOST_ON)
    node.start_networks(DHCP | {"conflictDetection": False})
    with pod_named(node, "sensor") as use:
        assert addresses_of(use.pod) == [HOST[0]] and server.count("DHCPDECLINE") == 0
