# SPDX-License-Identifier: Apache-2.0
"""dmgr-sriov reads and sets VLANs of a physical function with 512 virtual functions. The kernel lists them in one
attribute, whose 16-bit length wraps (common/netdev/links/nl_vf.c); from Linux 7.3 on it lists the first 256 only, and this test fails.

The physical function is a netdevsim device. It is not on a PCI bus, so sysfs is made of files. The virtual functions have
no links: dmgr-sriov changes their VLANs and nothing else.

The suite vm-netdevsim runs this file."""
import os
import pathlib
import subprocess
import uuid

import pytest

from fake_statd import FakeStatd
from sriovlib import device_name, ip
from sysfs_tree import SysfsTree

pytestmark = pytest.mark.in_vm

COUNT = 512
INDEXES = (0, 334, 335, 336, 511)  # the length wraps at some 335 functions
PF = "0000:01:00.0"
NETDEVSIM = pathlib.Path("/sys/bus/netdevsim")
DEBUGFS = pathlib.Path("/sys/kernel/debug")


def address_of(index):
    return f"0000:{2 + index // 256:02x}:{index // 8 % 32:02x}.{index % 8}"


@pytest.fixture
def pf():
    """The name of the physical function's link."""
    subprocess.run(["mount", "-t", "debugfs", "debugfs", DEBUGFS], check=True)
    (NETDEVSIM / "new_device").write_text("1 1")  # its number, and how many ports it has
    device = NETDEVSIM / "devices/netdevsim1"
    (DEBUGFS / "netdevsim/netdevsim1/max_vfs").write_text(str(COUNT))
    (device / "sriov_numvfs").write_text(str(COUNT))
    yield os.listdir(device / "net")[0]
    (NETDEVSIM / "del_device").write_text("1")
    subprocess.run(["umount", DEBUGFS], check=True)


class Manager(FakeStatd):
    """dmgr-sriov, called by the test in statd's place."""

    def __init__(self, procs, rundir, pf):
        super().__init__(rundir, {"enabled": True})
        tree = SysfsTree(rundir / "sys")
        tree.pf(PF, pf, total=COUNT, numvfs=COUNT)
        for index in INDEXES:
            tree.vf(PF, index, address_of(index), driver="vfio-pci")
        self.start()
        procs.start("dmgr-sriov", "--runtime-dir", rundir, "--sysfs-root", tree.path)
        self.next_hello()
        self.restore()
        self.devices = {device["name"]: device for device in self.next_inventory()}

    def allocation(self, index, vlan):
        return {"device": self.devices[device_name(address_of(index))], "claimUID": str(uuid.uuid4()),
                "config": {"vlan": vlan}}

    def setup(self, index, vlan):
        allocation = self.allocation(index, vlan)
        return {**allocation, "device": self.call("device.setup", allocation)["device"]}

    def vlans(self):
        """The VLAN of each function, as dmgr-sriov reads it for a new claim."""
        return {index: self.call("device.observe", self.allocation(index, 4094))["device"]["state"]["PortVLAN"]
                for index in INDEXES}


@pytest.fixture
def manager(procs, rundir, pf):
    m = Manager(procs, rundir, pf)
    yield m
    m.stop()


def test_vlans_behind_the_wrap(manager, pf):
    for index in INDEXES:
        ip("link", "set", pf, "vf", index, "vlan", 1000 + index, "qos", 3)
    before = {index: {"ID": 1000 + index, "QoS": 3} for index in INDEXES}
    assert manager.vlans() == before
    prepared = [manager.setup(index, 2000 + index) for index in INDEXES]
    assert manager.vlans() == {index: {"ID": 2000 + index} for index in INDEXES}
    for allocation in prepared:
        manager.call("device.free", allocation)
    assert manager.vlans() == before
