# SPDX-License-Identifier: Apache-2.0
"""Multus runs before netclaim attaches, and calls its first interface net1."""

import json

import pytest

import netclaim as nc
import workloads
from lan_node import NETWORK, LanNode
from node_builder import Use
from procs import wait_for
from world import OUTSIDE, PEER, source_seen

pytestmark = pytest.mark.needs_root


def test_numbered_name_skips_a_link_of_the_pod(procs, rundir, world):
    node = LanNode(procs, rundir, world)
    node.start_on_lan()
    use = node.claim({"addresses": ["192.0.2.70/24"]}, podIfName="net%d")  # a network's default
    use.pod = world.pod()
    use.pod.ip("link add net1 type bridge")
    with use:
        assert "192.0.2.70/24" in use.pod.ip("address show net2")


def test_filter_and_status_have_the_new_name(procs, rundir, world):
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK | {"ingress": []})
    use = Use(node, ["lan-0", "lan-1"], None)
    use.pod = pod = world.pod()
    pod.ip("link add net1 type bridge")
    pod.ip("link property add dev net1 altname net3")
    with use:
        assert set(pod.links()) == {"lo", "eth0", "net1", "net2", "net4"}
        tables = pod.run("nft", "list", "tables")
        assert "netclaim-net4" in tables and "netclaim-net1" not in tables
        wait_for(lambda: '"interfaceName": "net4"' in json.dumps(use.claim.status), 10, "net4")
        node.restart("statd", "dmgr-macvlan")
        use.attach()
        assert set(pod.links()) == {"lo", "eth0", "net1", "net2", "net4"}
    assert set(pod.links()) == {"lo", "eth0", "net1"}


@pytest.mark.in_vm
def test_bond_gets_one_new_number(adapter_node, world):
    node = adapter_node
    workloads.load_module("bonding", "max_bonds=0")
    functions = [node.simulation.add("ice", f"port{n}", 1).functions[0] for n in (0, 1)]
    network = {"name": "lan", "type": "sriov", "parent": "port*"}
    network |= {"subnet": "10.8.0.0/24", "gateway": PEER[0]}
    node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    node.start_daemons("netnsd", "dmgr-sriov")
    use = Use(node, [f.device for f in functions], {"bond": {"mode": "active-backup"}})
    use.pod = pod = world.pod()
    pod.ip("link add net1 type bridge")
    with use:
        assert [link["master"] for link in pod.links().values() if "master" in link] == ["net2"] * 2
        wait_for(lambda: source_seen(world.peer, pod, "10.8.0.2", OUTSIDE[0]), 20, "an answer")
        assert "10.8.0.2" in pod.run("nft", "list", "table", "inet", "netclaim")
