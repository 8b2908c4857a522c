# SPDX-License-Identifier: Apache-2.0
"""Whole NICs: simulated adapters without virtual functions, and in the VM those of igb."""

import contextlib
import errno
import struct

import pytest

import mprpc
import netclaim as nc
import sriovlib
from adapter_node import ADDRESS, PEER, AdapterNode, Use
from child_node import link_in
from procs import wait_for
from world import UPLINK, reaches

pytestmark = pytest.mark.needs_root

VFIO = {"driver": "vfio-pci"}


@pytest.fixture
def node(adapter_node):
    return adapter_node


def add(node, name, driver="e1000e"):
    """An adapter without SR-IOV."""
    nic = node.simulation.add("ice", name)
    node.simulation.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
    node.simulation.tree.bind(nic.address, driver)
    return nic


@pytest.mark.parametrize("named", ["lan1", "storage-network-1", "MAC", "0000:3C:00.0", "la?[1-9]"])
def test_only_what_is_named(node, named):
    add(node, "lan0")
    nic = add(node, "lan1")
    node.world.node.ip("link property add dev lan1 altname storage-network-1")
    node.start(nics=[nic.mac.hex(":").upper() if named == "MAC" else named])
    assert list(node.offered()) == [nic.device]
    assert "nics:" not in node.statctl("status")


def test_function_of_a_virtual_machine_goes_and_returns(node):
    nic = add(node, "ens6", "iavf")
    node.world.node.ip("address add 10.9.0.9/24 dev ens6")
    node.put_peer(0)
    (node.simulation.tree.path / f"bus/pci/devices/{nic.address}/net/ens6/mtu").write_text("1500\n")
    node.start(nics=["ens6"])
    before = node.link(nic)
    assert node.offered()[nic.device]["attributes"]["maxMTU"]["int"] > 1500, "a claim can raise it"
    with node.use(nic, {"podIfName": "net1", "interface": ADDRESS | {"mtu": 1400}}) as use:
        assert reaches(use.pod, PEER)
        node.restart("dmgr-sriov")
        assert list(node.offered()) == [nic.device]
        assert "nics:" not in node.statctl("status")
        use.pod.ip("link set net1 address 02:00:00:00:00:66 alias mine")
    assert node.link(nic) == before
    assert "10.9.0.9/24" in node.world.node.ip("address show ens6")
    with pytest.raises(mprpc.Error, match="vlan: is for VFs .* is a whole NIC"):
        node.use(nic, {"vlan": 5}).prepare()
    with pytest.raises(mprpc.Error, match="type: is for macvlan, ipvlan and VLAN interfaces"):
        node.use(nic, {"interface": {"type": "IPVLAN"}}).prepare()
    node.use(nic, {"interface": {"type": "Passthrough"}}).prepare()


@pytest.mark.parametrize("driver", ["gve", "ena"])
def test_nic_that_cannot_set_its_address(node, driver):
    nic = node.simulation.add(driver, "ens6")
    node.put_peer(0)
    node.start(nics=["ens6"])
    before = node.link(nic)
    with node.use(nic, {"interface": ADDRESS}) as use:
        assert reaches(use.pod, PEER)
    assert node.link(nic) == before
    use = node.use(nic, {"interface": {"hardwareAddr": "02:00:00:00:00:66"}})
    with pytest.raises(mprpc.Error, match="not supported"):
        use.prepare()
        use.attach()
    use.unprepare()
    assert node.link(nic) == before


def test_setting_that_could_not_be_read_is_not_restored_as_zero(node):
    """The firmware answers about FEC only after a module was plugged in."""
    get_fec, set_fec, requests = 0x50, 0x51, []
    nic = add(node, "lan0")

    def ethtool(_, head):
        (command,) = struct.unpack_from("=I", head)
        requests.append(command)
        if command == get_fec:
            return struct.pack("=III", command, 8, 8) if has_module else errno.EIO
        return b"" if command == set_fec else None

    has_module, nic.driver.ethtool = False, ethtool
    node.start(nics=["lan0"])
    with node.use(nic):
        has_module = True
    assert get_fec in requests and set_fec not in requests


def test_what_is_not_offered_has_a_note(node):
    used, free = add(node, "lan0"), add(node, "lan1")
    node.world.node.ip("route add default dev lan0 table 7")
    node.world.node.ip("rule add fwmark 7 table 7")
    node.start(nics=["lan*", "eth9", UPLINK])
    assert list(node.offered()) == [free.device]
    node.wait_note(f"{used.address} is not offered: the node uses it: it has a default route")
    node.wait_note("nics: no adapter matches eth9")
    node.wait_note(f"nics: interface {UPLINK} is no PCI function")


def test_adapter_with_functions_is_a_port(node):
    port = node.simulation.add("ice", "port0", 1)
    node.start(nics=["port0"])
    assert list(node.offered()) == [port.functions[0].device]
    assert "matches no pool that offers physicalFunctions" in node.statctl("explain", port.device)


# --- igb


class RealNode(AdapterNode):
    """On the VM's own network. The first adapter is the NIC."""

    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world, None)
        self.address, other = sriovlib.pfs()
        self.device = sriovlib.device_name(self.address)
        for address in (self.address, other):
            sriovlib.set_count(address, 0)
        # An earlier test may have left the link renamed. After a replug it has the kernel's name.
        sriovlib.bind(self.address, None)
        pool = {"name": "lan", "filter": {}, "allowedDrivers": ["vfio-pci"]}
        sriov = {"enabled": True, "nics": [sriovlib.link_of(self.address)]}
        self.configure(nc.config({"sriov": sriov}, [pool]))
        self.start_statd()
        self.start_netnsd()
        self.start_sriov("--sysfs-root", "/sys")
        self.wait_peer("dmgr-sriov", "published", 30)
        self.wait_peer("netnsd", "connected", 30)
        self.wait_ready()

    def driver(self):
        return (sriovlib.PCI / self.address / "driver").readlink().name

    def settings(self):
        name = wait_for(lambda: sriovlib.link_of(self.address), 20, "the link")
        shown = sriovlib.ip("-o", "link", "show", name).split()
        return (
            name,
            shown[shown.index("mtu") + 1],
            shown[shown.index("link/ether") + 1],
            "alias" in shown,
        )


@pytest.fixture
def real(procs, rundir, world):
    node = RealNode(procs, rundir, world)
    name = sriovlib.link_of(node.address)
    yield node
    (sriovlib.PCI.parent / "rescan").write_text("1")
    now = wait_for(lambda: sriovlib.link_of(node.address), 20, "the link")
    sriovlib.ip("link", "set", now, "down", "mtu", "1500")
    with contextlib.suppress(AssertionError):
        sriovlib.ip("link", "set", now, "name", name)


@pytest.mark.needs_igb
@pytest.mark.second_tier("children and whole NICs")
def test_bound_for_its_claim(real):
    sriovlib.ip("link", "set", sriovlib.link_of(real.address), "mtu", "1400")
    before = real.settings()
    use = Use(real, real.device, VFIO)
    assert use.prepare()["devices"][0]["access"]["vfio"] == "group"
    assert real.driver() == "vfio-pci"
    real.wait_status_written()
    assert list(real.offered()) == [real.device]
    use.unprepare()
    assert (real.driver(), real.settings()) == ("igb", before)


@pytest.mark.needs_igb
@pytest.mark.parametrize("is_same", [False, True], ids=["another", "the same"])
@pytest.mark.second_tier("children and whole NICs")
def test_unplugged_under_its_pod(real, is_same):
    """What is plugged in there next gets nothing of the claim if it has another MAC address."""
    link = sriovlib.link_of(real.address)
    sriovlib.ip(
        "link", "set", link, "mtu", "1400", *["address", "02:00:00:00:00:77"] * (not is_same)
    )
    with Use(real, real.device, {"podIfName": "net1"}) as use:
        assert link_in(use.pod)["mtu"] == 1400
        (sriovlib.PCI / real.address / "remove").write_text("1")
        wait_for(lambda: not real.rows(nc.DEVICES), 20, "the end of the device")
        assert "was unplugged" in real.rows()[0]["Problem"]
        (sriovlib.PCI.parent / "rescan").write_text("1")
        wait_for(lambda: real.rows(nc.DEVICES), 20, "the device")
        if is_same:
            wait_for(lambda: real.rows()[0]["State"] == "attached", 20, real.rows)
            assert link_in(use.pod)["parentdev"] == real.address
        else:
            assert "was unplugged" in real.rows(nc.DEVICES)[0]["Faults"][0]["message"]
    assert real.settings()[1] == ("1400" if is_same else "1500")
    wait_for(lambda: not real.rows(nc.DEVICES)[0].get("Faults"), 20, "the end of the fault")
    with Use(real, real.device, {"podIfName": "net1"}) as use:
        assert link_in(use.pod)["parentdev"] == real.address
