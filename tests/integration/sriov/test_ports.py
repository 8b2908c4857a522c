# SPDX-License-Identifier: Apache-2.0
"""Ports and their virtual functions as devices of one node: statd and dmgr-sriov as they ship, with an adapter of files."""
import pytest

import netclaim as nc
from netclaim import result
from node_builder import Node
from nsfd import Netns
from procs import wait_for
from sysfs_tree import SysfsTree

pytestmark = pytest.mark.needs_root
PORT, FUNCTION = "0000-03-00-0", "0000-03-10-0"
FUNCTIONS = {"name": "functions", "filter": {"deviceManagers": ["sr-iov"]}, "offer": ["virtualFunctions"]}
PORTS = {"name": "ports", "filter": {"deviceManagers": ["sr-iov"]}, "offer": ["physicalFunctions"]}


class PortNode(Node):
    def __init__(self, procs, rundir, host, wire):
        super().__init__(procs, rundir, None, nc.config({"sriov": {"enabled": True}}, [PORTS, FUNCTIONS]))
        self.host = host
        self.tree = SysfsTree(rundir / "sys")
        self.tree.pf("0000:03:00.0", "port0", total=1)
        self.tree.vf("0000:03:00.0", 0, "0000:03:10.0", driver="vfio-pci")
        wire.ip("link add cable type veth peer name port0")
        wire.ip("link set cable up")
        wire.ip(f"link set port0 netns {host.path}")
        host.ip("link set port0 up")
        self.start_daemons("dmgr-sriov")
        wait_for(lambda: self.pools() == {PORT: "ports", FUNCTION: "functions"}, what="both pools")

    def pools(self):
        return {row["Name"]: row.get("Pool") for row in self.rows(nc.DEVICES)}

    def faults(self):
        return {row["Name"]: [fault["fault"] for fault in row.get("Faults", ())] for row in self.rows(nc.DEVICES)}


@pytest.fixture
def wire():
    with Netns() as netns:
        yield netns


@pytest.fixture
def node(procs, rundir, wire):
    with Netns() as host:
        yield PortNode(procs, rundir, host, wire)


def test_functions_return_after_a_port_that_no_pool_offers(node):
    """A claim has the port while the last pool of ports is removed. Until it ends, the functions are not offered."""
    claim = nc.Claim(node, "port", [result(PORT)])
    node.hook.call("claim.prepare", claim.ref)
    node.statd.kill()
    node.configure(nc.config({"sriov": {"enabled": True}}, [FUNCTIONS]))
    node.start_statd()
    node.wait_ready()
    wait_for(lambda: node.pools() == {FUNCTION: None}, what="an inventory without the port")
    node.hook.call("claim.unprepare", claim.ref)
    wait_for(lambda: node.pools() == {FUNCTION: "functions"}, what="the function that is free")


@pytest.mark.slow
def test_port_that_loses_its_carrier_while_a_claim_has_it(node, wire):
    """Its link is down for the claim; afterwards it is a fault, also if the manager has restarted meanwhile."""
    claim = nc.Claim(node, "port", [result(PORT)])
    node.hook.call("claim.prepare", claim.ref)
    wire.ip("link set cable down")
    node.manager.kill()
    node.start_daemon("dmgr-sriov")
    node.wait_ready()
    assert node.faults() == {PORT: [], FUNCTION: []}
    node.hook.call("claim.unprepare", claim.ref)
    wait_for(lambda: node.faults() == {PORT: ["no-carrier"], FUNCTION: ["no-carrier"]}, 30, "the fault")
