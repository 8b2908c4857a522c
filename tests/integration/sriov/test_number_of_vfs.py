# SPDX-License-Identifier: Apache-2.0
"""When netclaim creates the VFs of a network: after an accident, and not after a decision."""

import pytest

import sriovlib
from node_builder import Node
from planning_node import config_of
from procs import wait_for
from sriovlib import PCI, link_of, vfs_of

pytestmark = pytest.mark.needs_root

NETWORK = {"name": "fast", "type": "sriov", "parent": "port0", "subnet": "10.9.0.0/24"}
REMOVED = "its virtual functions were removed"


def wait_devices(node, count):
    wait_for(lambda: len(node.devices()) == count, 30, node.notes)


def start(node, devices, **network):
    node.configure(config_of([NETWORK | network]))
    node.start_daemons("netnsd", "dmgr-sriov")
    wait_devices(node, devices)


def remove(node, adapter, count):
    """Returns when netclaim has decided to leave the port without VFs."""
    adapter.remove_functions()
    node.wait_note(f"echo {count} > /sys/bus/pci/devices/{adapter.address}/sriov_numvfs")
    assert not adapter.functions


def test_removed_vfs_return_only_with_the_driver(adapter_node):
    adapter = adapter_node.simulation.add("ice", "port0")
    start(adapter_node, 2, count=2)
    remove(adapter_node, adapter, 2)
    adapter.reload()
    wait_devices(adapter_node, 2)
    assert REMOVED not in adapter_node.notes()


@pytest.mark.second_tier("virtual functions")
def test_removed_vfs_return_with_another_configuration_or_a_start(adapter_node):
    node = adapter_node
    adapter = node.simulation.add("ice", "port0")
    start(node, 2, count=2)
    remove(node, adapter, 2)
    node.restart("statd")
    assert REMOVED in node.notes() and not adapter.functions
    node.change_spec(networks=[NETWORK | {"count": 3}])
    wait_devices(node, 3)
    remove(node, adapter, 3)
    node.restart("dmgr-sriov")
    wait_devices(node, 3)


@pytest.mark.second_tier("virtual functions")
def test_removal_makes_way_for_a_changed_count(adapter_node):
    node = adapter_node
    adapter = node.simulation.add("ice", "port0", 3)
    start(node, 3, count=3)
    node.change_spec(networks=[NETWORK | {"count": 2}])
    node.wait_note("not 2 as configured")
    adapter.remove_function(adapter.functions[2])
    wait_devices(node, 2)  # only a step on the way to none
    old = list(adapter.functions)
    adapter.remove_functions()
    wait_for(lambda: len(adapter.functions) == 2 and adapter.functions != old, 30, node.notes)


@pytest.mark.second_tier("virtual functions")
def test_reload_restores_the_number_that_the_administrator_chose_last(adapter_node):
    node = adapter_node
    adapter = node.simulation.add("ice", "port0", 12)
    start(node, 12)
    remove(node, adapter, 12)
    with node.simulation.lock:
        for _ in range(10):
            adapter.add_function().make_link()
    wait_devices(node, 10)
    remove(node, adapter, 10)
    adapter.reload()
    wait_devices(node, 10)


def test_count_above_the_limit_creates_as_many_as_the_adapter_has(adapter_node):
    adapter_node.simulation.add("ice", "port0", total=2)
    start(adapter_node, 2, count=16)
    (note,) = (line for line in adapter_node.notes().splitlines() if "virtual functions" in line)
    assert "can have at most 2 virtual functions, not 16" in note


@pytest.mark.needs_igb
def test_administrator_changes_the_number_of_unused_vfs(procs, rundir):
    """The network has no count, so it accepts any number. The kernel requires the write of 0."""
    pf, other = sriovlib.pfs()
    sriovlib.set_count(other, 0)  # an earlier test may have left some
    sriovlib.set_count(pf, 2)
    node = Node(procs, rundir)
    try:
        start(node, 2, parent=link_of(pf))
        (PCI / pf / "sriov_numvfs").write_text("0")
        node.wait_note(REMOVED)
        (PCI / pf / "sriov_numvfs").write_text("1")
        wait_devices(node, 1)
        assert len(vfs_of(pf)) == 1 and REMOVED not in node.notes()
    finally:
        node.kill("dmgr-sriov")
        sriovlib.set_count(pf, 0)
