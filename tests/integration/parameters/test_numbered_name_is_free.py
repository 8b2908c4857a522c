# SPDX-License-Identifier: Apache-2.0
"""net%d does not choose a name that another device of the pod asks for."""

import pytest

import netclaim as nc
from child_node import PARENT, ChildNode
from lan_node import NETWORK, LanNode
from node_builder import Use

pytestmark = pytest.mark.needs_root


@pytest.mark.parametrize("devices", [["fixed-0", "lan-0"], ["lan-0", "fixed-0"]], ids="+".join)
def test_fixed_name_in_either_order(procs, rundir, world, devices):
    node = ChildNode(procs, rundir, world)
    fixed = {"name": "fixed", "parent": PARENT, "parameters": {"podIfName": "net1"}}
    networks = [{"name": "lan", "parent": PARENT}, fixed]
    node.configure(nc.config({}, []) | {"spec": {"networks": networks}})
    node.start_daemons("netnsd", "dmgr-macvlan")
    with Use(node, devices, None) as use:
        assert {"net1", "net2"} <= set(use.pod.links())


def test_fixed_name_of_a_claim_that_is_prepared_later(procs, rundir, world):
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK)
    numbered, fixed = Use(node, "lan-0", None), Use(node, "lan-1", {"podIfName": "net1"})
    fixed.claim.object["status"]["reservedFor"] = numbered.claim.object["status"]["reservedFor"]
    fixed.claim.write()
    numbered.prepare()
    fixed.prepare()
    with numbered:
        assert "192.0.2.200/24" in numbered.pod.ip("address show net2")
        assert "192.0.2.201/24" in numbered.pod.ip("address show net1")
    fixed.unprepare()
