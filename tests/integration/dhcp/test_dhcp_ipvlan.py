# SPDX-License-Identifier: Apache-2.0
"""Leases of ipvlan children, which receive a unicast only for an address that they have."""

import pytest

from child_node import ChildNode
from dhcpd import Dhcpd
from procs import wait_for
from world import WIRE

pytestmark = [pytest.mark.needs_root, pytest.mark.in_vm]

PARAMETERS = {"interface": {"addressPool": "office"}}


@pytest.fixture
def node(procs, rundir, world):
    made = ChildNode(procs, rundir, world)
    made.start({"type": "ipvlan"}, address_pools=[{"name": "office", "dhcp": {}}])
    return made


@pytest.fixture
def server(node):
    made = Dhcpd(node.directory, node.world.peer, WIRE)
    yield made
    made.stop()


def test_lease_is_released(node, server):
    server.start()
    with node.use(0, PARAMETERS):
        assert server.given()
    wait_for(lambda: server.given() == {}, what="the release")


@pytest.mark.parametrize("daemon", ["ipam-dhcp", "statd"])
def test_lease_is_renewed_and_released_after_a_restart(node, server, daemon):
    server.start("--dhcp-option=58,3", "--dhcp-option=59,60", lease="2m")
    with node.use(0, PARAMETERS) as use:
        node.running(daemon).kill()
        if daemon == "statd":
            node.start_statd()
            node.wait_peer("dmgr-macvlan", "published", 30)
            node.wait_ready()
            node.hook.call("pod.sync", {"pods": [use.sandbox]})
            use.attach()  # as nrihookd does: statd needs the namespace again
        else:
            node.wait_peer(daemon, "missing")
            node.start_ipam_dhcp()
        node.wait_peer("ipam-dhcp", "registered", 30)
        node.wait_peer("netnsd-dhcp", "connected", 30)
        before = server.count("DHCPACK")
        wait_for(lambda: server.count("DHCPACK") > before + 1, 30, "two renewals")
    wait_for(lambda: server.given() == {}, what="the release")
