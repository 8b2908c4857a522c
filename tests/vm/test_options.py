# SPDX-License-Identifier: Apache-2.0
"""What a claim can ask of a function's port and of its link's driver: dmgr-sriov sets it, ip(8) and ethtool(8) read it,
and after the claim all is as before.

The virtual functions in sysfs are files. Their ports are those of a netdevsim device, which has every setting; the links
of two of them are another netdevsim device and the physical function of a real adapter, whose drivers have more settings
than that of its virtual functions (tests/integration/sriov/test_sriov_vm.py has those)."""
import json
import os
import pathlib
import re
import subprocess
import uuid

import pytest

import mprpc
import sriovlib
from fake_statd import FakeStatd
from sriovlib import device_name, ip
from sysfs_tree import SysfsTree

pytestmark = pytest.mark.in_vm

NETDEVSIM = pathlib.Path("/sys/bus/netdevsim")
PF = "0000:71:00.0"
BARE, SIMULATED, REAL = "0000:72:00.0", "0000:72:00.1", "0000:72:00.2"  # functions, by what their links are
ADDRESSES = [BARE, SIMULATED, REAL]


def new_netdevsim(number, queues):
    (NETDEVSIM / "new_device").write_text(f"{number} 1 {queues}")
    return os.listdir(NETDEVSIM / f"devices/netdevsim{number}/net")[0]


def settings(link):
    """All that ethtool(8) shows of the driver, whose versions differ in white space."""
    return {option: re.sub("[ \\t]+", " ", subprocess.run(["ethtool", option, link], capture_output=True, text=True,
                                                          check=False).stdout)
            for option in ("-k", "-l", "-g", "-c", "-a", "-x", "--show-priv-flags", "--show-fec")}


class Manager(FakeStatd):
    """dmgr-sriov, called by the test in statd's place."""

    def __init__(self, procs, rundir):
        super().__init__(rundir, {"enabled": True})
        self.pf = new_netdevsim(8, 1)
        (NETDEVSIM / "devices/netdevsim8/sriov_numvfs").write_text(str(len(ADDRESSES)))
        self.links = {SIMULATED: new_netdevsim(9, 8), REAL: sriovlib.link_of(sriovlib.pfs()[1])}
        # before that it has no mode at all, which nobody can set again
        subprocess.run(["ethtool", "--set-fec", self.links[SIMULATED], "encoding", "off"], check=True)
        tree = SysfsTree(rundir / "sys")
        tree.pf(PF, self.pf, total=len(ADDRESSES), numvfs=len(ADDRESSES))
        for index, addr in enumerate(ADDRESSES):
            tree.vf(PF, index, addr, name=self.links.get(addr), driver="igbvf" if addr in self.links else "vfio-pci")
        self.start()
        self.process = procs.start("dmgr-sriov", "--runtime-dir", rundir, "--sysfs-root", tree.path)
        self.next_hello()
        self.restore()
        self.devices = {device["name"]: device for device in self.next_inventory()}

    def stop(self):
        super().stop()
        ip("link", "set", self.links[REAL], "alias", "")  # what a test that failed has left is not the next one's matter
        for number in (8, 9):
            (NETDEVSIM / "del_device").write_text(str(number))

    def port(self, addr):
        link, = json.loads(ip("-d", "-j", "link", "show", self.pf))
        return link["vfinfo_list"][ADDRESSES.index(addr)]

    def observe(self, addr, config):
        allocation = {"device": self.devices[device_name(addr)], "claimUID": str(uuid.uuid4()), "config": config}
        return {**allocation, "device": self.call("device.observe", allocation)["device"]}

    def state(self, addr):
        link = self.links.get(addr)
        if not link:
            return self.port(addr), None, None, None
        shown, = json.loads(ip("-d", "-j", "link", "show", link))
        return self.port(addr), sriovlib.settled(shown), settings(link), sriovlib.adapters()[link]


@pytest.fixture
def manager(procs, rundir):
    if not NETDEVSIM.exists():
        pytest.skip("netdevsim could not be built for this VM's kernel: make vmtest says why")
    m = Manager(procs, rundir)
    yield m
    m.stop()


def test_kernel_of_the_adapters(manager):
    """What the tests below rely on, for whom they fail."""
    print(manager.state(SIMULATED), manager.state(REAL))
    assert manager.port(BARE)["trust"] is False


# --- ports ----------------------------------------------------------------------------------------

VLAN = {"vlan": 7}


@pytest.mark.parametrize("config,shown", [
    (VLAN, {"vlan_list": [{"vlan": 7}]}),
    ({**VLAN, "vf": {"qos": 5}}, {"vlan_list": [{"vlan": 7, "qos": 5}]}),
    ({**VLAN, "vf": {"vlanProto": "802.1ad"}}, {"vlan_list": [{"vlan": 7, "protocol": "802.1ad"}]}),
    ({"vf": {"spoofChk": True}}, {"spoofchk": True}),
    ({"vf": {"trust": True}}, {"trust": True}),
    ({"vf": {"linkState": "disable"}}, {"link_state": "disable"}),
    ({"vf": {"linkState": "enable"}}, {"link_state": "enable"}),
    ({"vf": {"maxTxRate": 300}}, {"rate": {"max_tx": 300, "min_tx": 20}}),
    ({"vf": {"minTxRate": 50, "maxTxRate": 0}}, {"rate": {"max_tx": 0, "min_tx": 50}}),
    ({"vf": {"minTxRate": 200, "maxTxRate": 300, "trust": True}}, {"rate": {"max_tx": 300, "min_tx": 200}, "trust": True}),
])
def test_port(manager, config, shown):
    """Before, the port has a minimum and a maximum rate."""
    ip("link", "set", manager.pf, "vf", 0, "min_tx_rate", 20, "max_tx_rate", 100)
    before = manager.port(BARE)
    observed = manager.observe(BARE, config)
    assert manager.port(BARE) == before
    for _ in range(2):  # a repeated setup changes nothing
        manager.call("device.setup", observed)
        during = manager.port(BARE)
        assert {key: value for key, value in during.items() if key in shown} == shown
        assert {key for key in during if during[key] != before.get(key)} - {"tx_rate"} <= set(shown)  # that is max_tx again
    manager.call("device.free", observed)
    assert manager.port(BARE) == before


def test_port_that_somebody_else_changes(manager):
    """What is not the claim's any more is left alone, and the rest restored."""
    ip("link", "set", manager.pf, "vf", 0, "trust", "on", "spoofchk", "on", "max_tx_rate", 100)
    observed = manager.observe(BARE, {"vf": {"trust": False, "spoofChk": False, "maxTxRate": 300}})
    manager.call("device.setup", observed)
    ip("link", "set", manager.pf, "vf", 0, "max_tx_rate", 500)
    manager.call("device.free", observed)
    port = manager.port(BARE)
    assert port["trust"] and port["spoofchk"] and port["rate"]["max_tx"] == 500
    assert "left alone: vf.maxTxRate" in manager.process.log


def test_port_of_a_record_of_the_first_version(manager):
    """It has a VLAN alone."""
    ip("link", "set", manager.pf, "vf", 0, "vlan", 5, "qos", 2)
    before = manager.port(BARE)
    observed = manager.observe(BARE, VLAN)
    assert observed["device"]["state"]["PortVLAN"] == {"ID": 5, "QoS": 2} and "Port" not in observed["device"]["state"]
    manager.call("device.setup", observed)
    manager.call("device.free", observed)
    assert manager.port(BARE) == before


@pytest.mark.parametrize("config,said", [
    ({"vf": {"qos": 3}}, "vf.qos"),
    ({"vlan": 0, "vf": {"vlanProto": "802.1ad"}}, "vf.vlanProto"),
    ({"ethtool": {"features": {"gro": True}}}, "ethtool: virtual function 0000:72:00.0 has no link"),
])
def test_port_that_cannot_be_so(manager, config, said):
    before = manager.port(BARE)
    allocation = {"device": manager.devices[device_name(BARE)], "claimUID": str(uuid.uuid4()), "config": config}
    assert said in manager.refused("invalid", "device.setup", allocation)
    assert manager.port(BARE) == before


# --- drivers --------------------------------------------------------------------------------------


@pytest.mark.parametrize("addr,options,shown", [
    (SIMULATED,
     {"rings": {"rx": 256, "tx": 128}, "channels": {"combined": 4}, "coalesce": {"rxUsecs": 33, "txFrames": 9},
      "pause": {"rx": True, "tx": True}, "fec": ["rs"], "features": {"hw-tc-offload": True}},
     {"-g": ["RX: 256", "TX: 128"], "-l": ["Combined: 4"], "-c": ["rx-usecs: 33", "tx-frames: 9"],
      "-a": ["RX: on", "TX: on"], "--show-fec": ["Configured FEC encodings: RS"], "-k": ["hw-tc-offload: on"]}),
    (SIMULATED, {"fec": ["auto"], "coalesce": {"adaptiveRx": True}}, {"--show-fec": ["Auto"], "-c": ["Adaptive RX: on"]}),
    (REAL,
     {"rings": {"rx": 512}, "coalesce": {"rxUsecs": 100}, "features": {"tso": False, "rx-gro": False},
      "privateFlags": {"legacy-rx": True}, "rss": {"equal": 2}},
     {"-g": ["RX: 512"], "-c": ["rx-usecs: 100"], "-k": ["tcp-segmentation-offload: off", "generic-receive-offload: off"],
      "--show-priv-flags": ["legacy-rx: on"], "-x": [" 120: 0 1 0 1 0 1 0 1"]}),
    (REAL, {"features": {"tx": False}, "channels": {"combined": 1}}, {"-k": ["tx-checksumming: off"], "-l": ["Combined: 1"]}),
])
def test_driver(manager, addr, options, shown):
    before = manager.state(addr)
    observed = manager.observe(addr, {"ethtool": options})
    assert manager.state(addr) == before
    for _ in range(2):
        manager.call("device.setup", observed)
        during = settings(manager.links[addr])
        for option, texts in shown.items():
            print(during[option])
            assert all(text in during[option] and text not in before[2][option] for text in texts)
    manager.call("device.free", observed)
    assert manager.state(addr) == before
    assert "could not be restored" not in manager.process.log


def test_channels_after_a_restored_table(manager):
    """Once an RSS table has been written, as after a claim, the kernel keeps all queues that it names."""
    subprocess.run(["ethtool", "-X", manager.links[REAL], "weight", "1", "3"], check=True)
    try:
        before = manager.state(REAL)
        observed = manager.observe(REAL, {"ethtool": {"channels": {"combined": 1}}})
        manager.call("device.setup", observed)
        assert "Combined: 1" in settings(manager.links[REAL])["-l"]
        manager.call("device.free", observed)
        assert manager.state(REAL) == before
    finally:
        subprocess.run(["ethtool", "-X", manager.links[REAL], "weight", "1", "1"], check=True)


@pytest.mark.parametrize("addr,options,said", [
    (SIMULATED, {"rings": {"tx": 128, "rx": 1000000}}, "ethtool.rings: rx: requested ring size exceeds maximum"),
    (SIMULATED, {"privateFlags": {"a": True}}, "ethtool.privateFlags"),
    (SIMULATED, {"rings": {"rx": 256}, "fec": ["rs", "none"]}, "ethtool.fec: each is one of"),
    (REAL, {"features": {"tx-checksum-ipv7": True}}, "ethtool.features: tx-checksum-ipv7: the link does not have it; did you mean tx-ch"),
    (REAL, {"rings": {"rx": 512}, "features": {"tx-checksum-ipv4": True}},
     "ethtool.features: tx-checksum-ipv4: the link does not let it be switched on"),
    (REAL, {"rings": {"rx": 512}, "fec": ["rs"]}, "ethtool.fec"),
    (REAL, {"coalesce": {"txFrames": 5}}, "ethtool.coalesce: txFrames: "),
    (REAL, {"rss": {"key": "01:02"}}, "ethtool.rss: key"),
])
def test_driver_that_refuses(manager, addr, options, said):
    """With a port that is set before: all is undone, also without an observed state."""
    before = manager.state(addr)
    allocation = {"device": manager.devices[device_name(addr)], "claimUID": str(uuid.uuid4()),
                  "config": {"vlan": 9, "vf": {"trust": True}, "ethtool": options}}
    with pytest.raises(mprpc.Error) as error:
        manager.call("device.setup", allocation)
    assert said in str(error.value)
    assert manager.state(addr) == before


def test_ring_that_the_driver_rounds(manager):
    observed = manager.observe(REAL, {"ethtool": {"rings": {"rx": 5}}})
    manager.call("device.setup", observed)
    assert "ethtool.rings.rx: the driver has made 64 of 5" in manager.process.log
    manager.call("device.free", observed)
