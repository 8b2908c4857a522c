# SPDX-License-Identifier: Apache-2.0
"""The manager of receive queues as it ships, with statd, on interfaces with several queues: veth(4) has as many as it
is made with. Leases need another kernel and adapter."""
import json
import os
import subprocess
import time

import pytest

import ethtool
import netclaim as nc
import mprpc
from fake_statd import FakeStatd
from netclaim import opaque, result
from netns import Netns
from pod_links import network_data
from node_builder import Node
from procs import BUILD, wait_for
from sysfs_tree import SysfsTree
from world import NamedPod

pytestmark = pytest.mark.needs_root

SHARES = [f"aaaaaaaa-aaaa-4aaa-8aaa-{n:012d}" for n in range(9)]
QUEUE = {"rxQueues": "1"}


class RxQueueNode(Node):
    def __init__(self, procs, rundir, host, ifaces, tree=None):
        super().__init__(procs, rundir, None, nc.config({"rxQueue": {"enabled": True, "ifaces": ifaces}},
                                                       [{"name": "queues", "filter": {"deviceManagers": ["rxQueue"]}}]))
        self.host, self.tree = host, tree
        self.start_daemons("dmgr-rxqueue")

    def claim(self, name, share, device="nic0", config=(), capacity=None):
        return nc.Claim(self, name, [result(device, share=share, capacity=QUEUE if capacity is None else capacity)],
                       config, pod_uid=f"pod-{name}")

    def prepare(self, claim):
        """Returns the queue on the host's interface."""
        return self.state_of(super().prepare(claim))["physicalQueueID"]

    def refused(self, claim):
        with pytest.raises(mprpc.Error) as caught:
            self.hook.call("claim.prepare", claim.ref)
        return str(caught.value)

    def state_of(self, claim):
        row, = [row for row in self.rows() if row["ClaimUID"] == claim.uid]
        return row["PreparedDevice"]

    def devices(self):
        return {row["Name"]: row["Device"] for row in self.rows(nc.DEVICES)}

    def notes(self):
        return [note.removeprefix("dmgr-rxqueue: ") for note in self.status()["notes"]
                if "shows no RSS table" not in note]  # as no veth does


def nic(host, name="nic0", queues=8):
    host.ip("link", "add", name, "numrxqueues", str(queues), "type", "veth", "peer", "name", f"{name[:10]}-peer")
    host.ip("link", "set", name, "up")
    host.ip("link", "set", f"{name[:10]}-peer", "up")


@pytest.fixture
def host():
    with Netns() as netns:
        nic(netns)
        yield netns


@pytest.fixture
def node(procs, rundir, host):
    return RxQueueNode(procs, rundir, host, [{"ifName": "nic0", "count": 2}])


# --- the inventory


def test_device(procs, rundir, host):
    node = RxQueueNode(procs, rundir, host, [{"ifName": "nic0", "count": 3}])
    link, = json.loads(host.ip("-j", "link", "show", "nic0"))
    driver = host.run("/usr/sbin/ethtool", "-i", "nic0").split("version: ")[1].partition("\n")[0]
    assert node.devices() == {"nic0": {
        "name": "nic0", "ifName": "nic0", "kernelIfName": "nic0",
        "state": {"physicalIfName": "nic0", "hardwareAddress": link["address"], "mtu": 1500, "totalRXQueues": 8,
                  "reservedQueueIDs": [7, 6, 5]},
        "attributes": {"ifName": {"string": "nic0"}, "kernelIfName": {"string": "nic0"},
                       "macAddress": {"string": link["address"]}, "maxMTU": {"int": 1500}, "carrier": {"bool": True},
                       "rdma": {"bool": False}, "driverVersion": {"string": driver},
                       **dict.fromkeys(("canLeaseQueues", "canSteerFlows", "canSplitHeaders", "headerSplit", "dedicatedQueues"),
                                       {"bool": False})},
        "capacity": {"rxQueues": {"value": "3", "requestPolicy": {"default": "1", "validValues": ["1"]}}},
        "allowMultipleAllocations": True}}


def test_attributes_of_the_adapter(procs, rundir, host):
    """The device has them, and what containers read of a share; also after a restart."""
    tree = SysfsTree(rundir / "sys")
    tree.pf("0000:03:00.1", "nic0", total=0, numa_node=1)
    tree.set_netdev("0000:03:00.1", "nic0", speed=25000)
    node = RxQueueNode(procs, rundir, host, [{"ifName": "nic0", "count": 2}], tree)
    expected = {
        "resource.kubernetes.io/pciBusID": "0000:03:00.1", "pfPCIAddr": "0000:03:00.1", "adapter": "0000:03:00",
        "vendor": "0x8086", "deviceID": "0x10c9", "driver": "igb", "resource.kubernetes.io/pcieRoot": "pci0000:00",
        "numaNode": 1, "resource.kubernetes.io/numaNode": 1, "linkSpeed": 25000, "maxMTU": 1500, "carrier": True}

    def has_all(device):
        shown = {name: next(iter(value.values())) for name, value in device["attributes"].items()}
        return expected.items() <= shown.items()
    assert has_all(node.devices()["nic0"])
    a = node.claim("a", SHARES[0])
    node.prepare(a)
    node.manager.kill()
    node.start_daemon("dmgr-rxqueue")
    node.wait_ready()
    assert has_all(node.devices()["nic0"])
    node.unprepare(a)


def test_changes_of_the_interface(procs, rundir, host):
    """Its attributes follow, and change once a second at most, however often it does."""
    statd = FakeStatd(rundir, {"enabled": True, "ifaces": [{"ifName": "nic0", "count": 2}]})
    statd.start()
    via = ["nsenter", f"--net={host.path}", "--"]
    procs.start("dmgr-rxqueue", "--runtime-dir", rundir, via=via)
    statd.next_hello()
    statd.restore()
    device, = statd.next_inventory()
    changes = "".join(f"link set nic0 mtu {mtu}\n" for _ in range(500) for mtu in (1400, 1300)) + "link set nic0-peer down\n"
    begin = time.monotonic()
    subprocess.run([*via, "ip", "-batch", "-"], input=changes, text=True, check=True)
    inventories = 0
    while [device["attributes"][name] for name in ("maxMTU", "carrier")] != [{"int": 1300}, {"bool": False}]:
        device, = statd.next_inventory()
        inventories += 1
    assert inventories <= time.monotonic() - begin + 1
    statd.stop()


def test_port_that_flaps_is_one_fault(node, host):
    """It loses its carrier as often as the kernel can, and the inventory changes once."""
    def faults():
        return [fault["message"] for fault in node.devices()["nic0"].get("faults", ())]
    assert not faults()
    before = node.status()["revision"]
    # without `link show`, a busy kernel may report only the last state
    flaps = "".join(f"link set nic0-peer {state}\nlink show nic0\n" for _ in range(500) for state in ("down", "up"))
    subprocess.run([*node.host.inside(), "ip", "-batch", "-"], input=flaps, text=True, check=True, stdout=subprocess.DEVNULL)
    wait_for(faults, what="the fault")
    assert [fault.partition(",")[0] for fault in faults()] == ["port nic0 has lost its carrier repeatedly"]
    assert node.status()["revision"] - before <= 3  # the carrier, the fault, and its taint


def test_links_with_the_marks_of_others(procs, rundir, host):
    """One that no claim knows is its own manager's to free."""
    host.ip("link", "set", "nic0-peer", "alias", "netclaim:11111111-2222-3333-4444-555555555555:dummy0")
    node = RxQueueNode(procs, rundir, host, [{"ifName": "nic0", "count": 2}])
    wait_for(lambda: node.status()["ready"], 5, "a statd that has asked for leftovers")
    assert node.prepare(node.claim("a", SHARES[0])) == 7
    assert node.manager.running()


@pytest.mark.parametrize("count, queues, reserved", [
    (1, 1, None), (8, 8, None), (1, 2, [1]), (3, 4, [3, 2, 1]), (4, 64, [63, 62, 61, 60])])
def test_reserved_queues(procs, rundir, host, count, queues, reserved):
    nic(host, "nic1", queues)
    node = RxQueueNode(procs, rundir, host, [{"ifName": "nic1", "count": count}])
    if reserved:
        assert node.devices()["nic1"]["state"]["reservedQueueIDs"] == reserved
    else:
        numbers = {1: "1 active receive queue, and 1 is", 8: "8 active receive queues, and 8 are"}[count]
        assert node.devices() == {} and node.notes() == [
            f"RX queue interface nic1: has {numbers} to be reserved: at least one "
            "must stay with the host"]


def test_interface_that_is_not_there_yet_or_down(procs, rundir, host):
    """Each is offered when it can be; the others are not concerned."""
    host.ip("link", "set", "nic0", "down")
    nic(host, "nic2")
    node = RxQueueNode(procs, rundir, host, [{"ifName": name} for name in ("nic0", "nic1", "nic2")])
    assert list(node.devices()) == ["nic2"]
    down, missing = node.notes()
    assert down == "RX queue interface nic0: is down: run 'ip link set nic0 up' on the node"
    assert missing.startswith("RX queue interface nic1: ")
    host.ip("link", "set", "nic0", "up")
    wait_for(lambda: list(node.devices()) == ["nic0", "nic2"], what="the interface that is up")
    nic(host, "nic1")
    wait_for(lambda: list(node.devices()) == ["nic0", "nic1", "nic2"] and not node.notes(), 10, "the new interface")
    host.ip("link", "del", "nic2")
    wait_for(lambda: list(node.devices()) == ["nic0", "nic1"], what="the end of the interface")


def test_number_of_queues_changes(node, host):
    """Which is no change of the link."""
    host.run("/usr/bin/python3", ethtool.__file__, "nic0", "channels", "4", "5")
    wait_for(lambda: node.devices()["nic0"]["state"]["reservedQueueIDs"] == [4, 3], 3, "the last queues that there are now")


def test_interface_whose_name_is_no_name_of_a_device(procs, rundir, host):
    nic(host, "Nic_0.1")
    node = RxQueueNode(procs, rundir, host, [{"ifName": "Nic_0.1"}])
    (name, device), = node.devices().items()
    assert name.startswith("nicx0x1-") and device["attributes"]["ifName"] == {"string": "Nic_0.1"}
    assert node.prepare(node.claim("a", SHARES[0], name)) == 7


# --- shares


def test_each_share_has_a_queue(node):
    a, b, c = (node.claim(name, SHARES[n]) for n, name in enumerate("abc"))
    assert [node.prepare(a), node.prepare(b), node.prepare(a)] == [7, 6, 7]
    assert "consumedCapacity.rxQueues: device nic0 has less than 1 left" in node.refused(c)
    node.unprepare(a)
    assert node.prepare(c) == 7
    for claim in b, c:
        node.unprepare(claim)
    assert node.rows() == [] and node.files_left() == []


def test_state_of_a_prepared_share(node):
    """As the Cilium Network Driver writes it, and what a container reads."""
    a = node.claim("a", SHARES[0], config=[opaque({"podIfName": "net1"})])
    node.prepare(a)
    state = node.state_of(a)
    del state["hardwareAddress"]
    assert state == {"physicalIfName": "nic0", "mtu": 1500, "totalRXQueues": 8, "reservedQueueIDs": [7, 6], "prepared": True,
                     "shareID": SHARES[0], "podIfName": "net1", "physicalQueueID": 7, "virtualQueueID": 1}
    entry, = a.status
    assert entry["shareID"] == SHARES[0] and entry["networkData"]["interfaceName"] == "net1"
    b = node.claim("b", SHARES[1])
    node.prepare(b)
    assert b.status[0]["networkData"]["interfaceName"] == "eth0"
    # the command that its documentation has for this
    shown = subprocess.run(
        f"""{BUILD}/statctl --runtime-dir {node.runtime_dir} statedb |
          jq '.["networkdriver-dra-allocations"][] | select(.Manager == "rxQueue") |
              {{DeviceName, ShareID, ConsumedCapacity, PreparedDevice}}' | jq -s .""",
        shell=True, check=True, capture_output=True, text=True).stdout
    assert json.loads(shown) == [{"DeviceName": "nic0", "ShareID": share, "ConsumedCapacity": QUEUE,
                                  "PreparedDevice": node.state_of(claim)} for share, claim in zip(SHARES, (a, b))]


@pytest.mark.parametrize("capacity, words", [
    ({}, "invalid RX queue allocation: consumed rxQueues capacity is required"),
    ({"rxQueues": "2"}, "consumedCapacity.rxQueues: 2 is no value that device nic0 allows")])
def test_allocation_that_is_not_one_queue(node, capacity, words):
    assert words in node.refused(node.claim("a", SHARES[0], capacity=capacity))


def test_vlan(node):
    assert "device nic0 is a receive queue" in node.refused(
        node.claim("a", SHARES[0], config=[opaque({"vlan": 5})]))


def test_pod_whose_interface_leases_no_queue(node):
    """Claims' sysctls are for that interface; the status says what is missing. What the kernel can lease:
    tests/vm/test_leases.py."""
    node.start_netnsd(via=node.host.inside())
    node.wait_peer("netnsd", "connected")
    sandbox = {"podUID": "pod-1", "sandboxID": "s1"}
    with NamedPod() as pod:
        a, b = (node.claim(name, SHARES[n], config=[opaque({"interfaceSysctlIPv4": {"arp_filter": "1"}})])
                for n, name in enumerate("ab"))
        fd = pod.open()
        for claim in a, b:
            claim.object["status"]["reservedFor"][0]["uid"] = "pod-1"
            claim.write()
            node.prepare(claim)
        with pytest.raises(mprpc.Error, match="writing the files of the claim's containers"):
            node.hook.call("pod.attach", sandbox, [fd])
        node.start_draplugind()
        node.wait_peer("draplugind", "registering")
        assert node.hook.call("pod.attach", sandbox, [fd])["devices"] == 2
        os.close(fd)
        assert pod.sysctl("ipv4/conf/eth0/arp_filter") == "1"
        shown = network_data(pod.ip("-j", "addr"), "eth0")
        for claim, queue in (a, 7), (b, 6):
            assert claim.status[0]["networkData"] == shown and shown["ips"] == [f"{pod.addresses[0]}/32", f"{pod.addresses[1]}/128"]
            message = claim.status[0]["conditions"][0]["message"]
            assert message.startswith(f"leasing RX queue nic0/{queue} to eth0: "), message
        files = list(node.plugin_dir.glob("dra-device-metadata/*/*/*.json"))
        assert len(files) == 2 and all('"rxQueueID"' in path.read_text() for path in files)
        node.hook.call("pod.detach", sandbox)
        for claim in a, b:
            node.unprepare(claim)


def test_interface_that_is_renamed(procs, rundir, host):
    """It is another device then, with the same queues."""
    host.ip("link", "property", "add", "dev", "nic0", "altname", "rack3")
    node = RxQueueNode(procs, rundir, host, [{"ifName": "rack3", "count": 2}])
    a, b = node.claim("a", SHARES[0]), node.claim("b", SHARES[1], device="nic9")
    assert node.prepare(a) == 7
    for change in ["down"], ["name", "nic9"], ["up"]:
        host.ip("link", "set", "nic9" if change == ["up"] else "nic0", *change)
    wait_for(lambda: "nic9" in node.devices(), 20, "the device's new name")
    assert node.prepare(b) == 6
    for claim in a, b:
        node.unprepare(claim)


def test_interfaces_with_the_same_address(procs, rundir, host):
    """As the ports of a bond have it: each has its own queues."""
    nic(host, "nic1")
    host.ip("link", "set", "nic1", "address", json.loads(host.ip("-j", "link", "show", "nic0"))[0]["address"])
    node = RxQueueNode(procs, rundir, host, [{"ifName": name, "count": 1} for name in ("nic0", "nic1")])
    assert [node.prepare(node.claim(name, SHARES[n], device=f"nic{n}")) for n, name in enumerate("ab")] == [7, 7]


@pytest.mark.parametrize("killed", ["statd", "manager", "both"])
def test_restart(node, killed):
    """Shares keep their queues, and no other share gets one of them."""
    a, b, c = (node.claim(name, SHARES[n]) for n, name in enumerate("abc"))
    assert [node.prepare(a), node.prepare(b)] == [7, 6]
    node.unprepare(a)
    if killed != "manager":
        node.statd.kill()
    if killed != "statd":
        node.manager.kill()
    if killed != "manager":
        node.start_statd()
    if killed != "statd":
        node.start_daemon("dmgr-rxqueue")
    node.wait_peer("dmgr-rxqueue", "published")
    node.wait_ready()
    assert [node.prepare(b), node.prepare(c)] == [6, 7]


@pytest.mark.parametrize("changed, words", [
    ({"physicalQueueID": 0}, "physicalQueueID 0 is not in reservedQueueIDs"),
    ({"reservedQueueIDs": []}, "reservedQueueIDs"), ({"shareID": None}, "needs shareID and podIfName"),
    ({"shareID": SHARES[1]}, f"the queue belongs to share {SHARES[1]}"),
    ({"physicalIfName": "nic1"}, "physicalIfName 'nic1' is not that of device 'nic0'"),
    ({}, f"RX queue nic0/7 is already reserved for share {SHARES[1]}")])
def test_state_that_cannot_be_restored(procs, rundir, host, changed, words):
    """As after a boot, if somebody has changed the claim's status; the other share is not concerned."""
    def allocation(share, **more):
        state = {"physicalIfName": "nic0", "totalRXQueues": 8, "reservedQueueIDs": [7, 6], "prepared": True, "shareID": share,
                 "podIfName": "eth0", "physicalQueueID": 7, "virtualQueueID": 1, **more}
        return {"claimUID": f"claim-{share}", "shareID": share, "consumedCapacity": QUEUE, "device": {
            "name": "nic0", "ifName": "eth0", "kernelIfName": "eth0",
            "state": {key: value for key, value in state.items() if value is not None}}}
    statd = FakeStatd(rundir, {"enabled": True, "ifaces": [{"ifName": "nic0", "count": 2}]})
    statd.start()
    procs.start("dmgr-rxqueue", "--runtime-dir", rundir, via=["nsenter", f"--net={host.path}", "--"])
    statd.next_hello()
    good, bad = statd.restore(allocation(SHARES[1], virtualQueueID=2), allocation(SHARES[0], **changed))
    assert good["device"]["state"]["physicalQueueID"] == 7 and words in bad["error"]
    assert good["device"]["state"]["virtualQueueID"] == 2, "that of its lease"
    statd.stop()


def test_shares_stay_when_the_configuration_changes(procs, rundir, host):
    nic(host, "nic1")
    ifaces = [{"ifName": "nic0", "count": 2}]
    statd = FakeStatd(rundir, {"enabled": True, "ifaces": ifaces})
    statd.start()
    procs.start("dmgr-rxqueue", "--runtime-dir", rundir, via=["nsenter", f"--net={host.path}", "--"])
    statd.next_hello()
    statd.restore()
    device, = statd.next_inventory()

    def queue_of(share):
        allocation = {"claimUID": f"claim-{share}", "shareID": share, "consumedCapacity": QUEUE, "device": device}
        return statd.call("device.setup", allocation)["device"]["state"]["physicalQueueID"]
    assert queue_of(SHARES[0]) == 7
    ifaces = [{"ifName": "nic0", "count": 3}, {"ifName": "nic1", "count": 1}]
    statd.call("manager.configure", {"config": {"enabled": True, "ifaces": ifaces}})
    device, other = statd.next_inventory()
    assert device["state"]["reservedQueueIDs"] == [7, 6, 5] and other["name"] == "nic1"
    assert [queue_of(share) for share in SHARES[:3]] == [7, 6, 5]
    statd.stop()


def test_interface_that_goes_while_its_queue_is_used(node, host):
    a = node.claim("a", SHARES[0])
    node.prepare(a)
    host.ip("link", "del", "nic0")
    node.unprepare(a)
    assert node.rows() == []
