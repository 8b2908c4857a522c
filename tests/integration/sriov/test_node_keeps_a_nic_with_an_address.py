# SPDX-License-Identifier: Apache-2.0
"""A network's pattern also matches the NIC by which the node reaches its storage."""

import contextlib
import socket

import pytest

import mprpc
import netclaim as nc
from procs import wait_for
from world import PEER, configure, reaches

pytestmark = pytest.mark.needs_root


def test_node_keeps_its_storage_link(adapter_node):
    node, world = adapter_node, adapter_node.world
    used, spare = (node.simulation.add("ice", name) for name in ("enp59s0", "enp59s1"))
    for nic in used, spare:
        node.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
    used.wanted_bridge = lambda: "wire"
    used.connect()
    configure(world.node, "address add 10.8.0.10/24 dev enp59s0")
    with world.peer.entered():
        listener = socket.create_server(("", 2049))
    with world.node.entered():
        mount = socket.create_connection((PEER[0], 2049), 5)
    network = {"name": "fast", "type": "nic", "parent": "enp59s*", "subnet": "10.40.0.0/24"}
    node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    node.start_daemons("netnsd", "dmgr-sriov")
    with listener, mount:
        assert spare.device in node.offered()
        with contextlib.suppress(mprpc.Error):
            use = node.use(used)
            use.prepare()
            use.attach()
        has_link = "enp59s0" in world.node.links()
        assert (used.device in node.offered(), has_link) == (False, True)
        assert reaches(world.node, PEER[0])

    configure(world.node, "address add 10.7.0.10/24 dev enp59s1", "link set enp59s1 up")
    wait_for(lambda: spare.device not in node.offered(), 10, "the end of its offer")
    node.change_spec(networks=[network | {"parent": "enp59s0"}])
    wait_for(lambda: used.device in node.offered(), 10, "the NIC that is named exactly")
    with node.use(used):
        assert "enp59s0" not in world.node.links()
