# SPDX-License-Identifier: Apache-2.0
"""Virtual functions of real adapters that Multus attaches. The test does what sriov-cni does when a pod starts, and is
not called when it ends: netclaim restores what is left."""
import os

import pytest

import netclaim as nc
import mprpc
import sriovlib
from netclaim import opaque, result
from procs import wait_for
from sriovlib import device_name, ip, link_of
from test_sriov_vm import Node, assert_as_before, configuration, functions, wait_links  # noqa: F401 (a fixture)
from world import NamedPod

pytestmark = [pytest.mark.needs_root, pytest.mark.needs_igb]

INDEX = 3


@pytest.fixture
def node(procs, rundir, functions):  # noqa: F811
    made = Node(procs, rundir)
    config = configuration()
    config["spec"]["pools"][0].update({"attach": "multus", "resourceName": "intel.com/sriov_net"})
    made.configure(config)
    made.start_all()
    wait_links(functions)
    return made


def add(pf, addr, netns):
    """As sriov-cni, with a VLAN, a MAC address and more in the NetworkAttachmentDefinition."""
    mac = "02:00:00:00:00:77"
    ip("link", "set", link_of(pf), "vf", INDEX, "mac", mac)
    ip("link", "set", link_of(pf), "vf", INDEX, "vlan", 55, "qos", 3)
    ip("link", "set", link_of(pf), "vf", INDEX, "spoofchk", "off")
    name = link_of(addr)
    ip("link", "set", name, "down")
    ip("link", "set", name, "name", "temp_77")
    ip("link", "set", "temp_77", "netns", netns.name)
    netns.ip("link", "set", "temp_77", "name", "net1", "mtu", "1400")
    netns.ip("link", "set", "net1", "alias", name)
    netns.ip("link", "set", "net1", "up")
    netns.ip("addr", "add", "10.9.0.2/24", "dev", "net1")


def test_function_that_was_left_by_its_cni_plugin(node, functions):  # noqa: F811
    pf = sriovlib.pfs()[0]
    addr = functions()[pf, INDEX]
    before = sriovlib.snapshot()
    claim = nc.Claim(node, "c1", [result(device_name(addr))], [opaque({"vlan": 7})])
    node.hook.call("claim.prepare", claim.ref)
    assert sriovlib.vlan_of(pf, INDEX) == 7 and link_of(addr)

    with NamedPod() as netns:
        add(pf, addr, netns)
        held = netns.open()
    try:
        assert link_of(addr) is None
        assert {row["DeviceName"]: row.get("Problem") for row in node.rows()} == {device_name(addr): None}
        with pytest.raises(mprpc.Error, match="it is in another network namespace and returns when that ends"):
            node.hook.call("claim.unprepare", claim.ref)
    finally:
        os.close(held)
    wait_for(lambda: link_of(addr), 20, "the function's return")
    node.hook.call("claim.unprepare", claim.ref)
    assert_as_before(before)
    assert node.rows() == []
    assert "could not be restored" not in node.daemons["dmgr-sriov"].log
