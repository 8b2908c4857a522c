# SPDX-License-Identifier: Apache-2.0
"""rxQueue.netkit: the device that netclaim creates for a lease, in pods whose eth0 is a veth."""

import json
import struct

import pytest

import mprpc
import netdev_queues
import netdevsim
import queue_adapter
from node_builder import Use
from procs import wait_for
from queue_node import NIC, QUEUES, QueueNode, add_veth
from syscall_trap import Trap
from world import POD_LINKS

pytestmark = pytest.mark.in_vm

NETKIT = {"netkit": True}
DAEMONS = "statd", "dmgr-rxqueue"


@pytest.fixture
def wire(world):
    made = netdevsim.Wire(world.node)
    yield made
    made.close()


@pytest.fixture
def node(procs, rundir, world, wire):
    yield QueueNode(procs, rundir, world)
    procs.finish()


def claim(node, beside=None, device=NIC, **parameters):
    """beside: a claim of the same pod."""
    use = Use(node, device, {"rxQueue": NETKIT} | parameters).book(rxQueues="1")
    use.pod = beside.pod if beside else node.world.pod()
    if beside:
        use.sandbox = beside.sandbox
        use.claim.object["status"]["reservedFor"] = beside.claim.object["status"]["reservedFor"]
        use.claim.write()
    return use


def prepare(node, *uses):
    """As the kubelet does, so that the claims get metadata files."""
    with node.kubelet() as kubelet:
        kubelet.register()
        for use in uses:
            assert not kubelet.prepare([use.claim.ref])[use.claim.uid].get("error")


def reported(node, use):
    """(interface, its MAC address, queue), on which the metadata file and the status agree."""
    (path,) = node.plugin_dir.glob(f"dra-device-metadata/*_{use.claim.name}/*/*.json")
    (device,) = json.JSONDecoder().raw_decode(path.read_text())[0]["requests"][0]["devices"]
    node.wait_status_written()
    (entry,) = use.claim.status
    queue, network = device["attributes"]["rxQueueID"]["int"], device["networkData"]
    assert (entry["networkData"], entry["data"]["Dev"]["virtualQueueID"]) == (network, queue)
    assert entry["conditions"][0]["status"] == "True"
    return network["interfaceName"], network["hardwareAddress"], queue


def check_device(node, wire, use, name="rxq0"):
    link = use.pod.links()[name]
    assert "UP" in link["flags"] and wire.leases() == {7: 1}
    assert reported(node, use) == (name, link["address"], 1)
    return link["ifindex"]


def test_device_outlasts_restarts_and_goes_with_the_pod(node, wire):
    """Its name is one that the node has, too. The namespace outlives the sandbox."""
    node.start(count=1)
    use = claim(node, podIfName=NIC, interfaceSysctlIPv4={"arp_filter": "1"})
    prepare(node, use)
    use.attach()
    ifindex = check_device(node, wire, use, NIC)
    assert use.pod.sysctl(f"ipv4/conf/{NIC}/arp_filter") == "1"
    node.restart(*DAEMONS)
    node.wait_serving()
    use.attach()
    assert check_device(node, wire, use, NIC) == ifindex
    use.__exit__()
    assert set(use.pod.links()) == POD_LINKS and wire.leases() == {}
    second = claim(node)
    prepare(node, second)
    second.attach()
    check_device(node, wire, second)


def test_queues_of_one_adapter_share_the_device(node, wire):
    node.start(count=3)
    first = claim(node)
    uses = first, claim(node, first), claim(node, first, podIfName="rxq%d")
    prepare(node, *uses)
    first.attach()
    assert set(first.pod.links()) == POD_LINKS | {"rxq0", "rxq1"}
    found = [reported(node, use) for use in uses]
    assert [name for name, _, _ in found] == ["rxq0", "rxq0", "rxq1"]
    assert wire.leases() == {7 - n: queue for n, (_, _, queue) in enumerate(found)}
    first.detach()
    assert set(first.pod.links()) == POD_LINKS and wire.leases() == {}


def test_second_adapter_needs_another_name(node):
    node.start()
    section = {"enabled": True, "ifaces": [{"ifName": NIC}, {"ifName": netdevsim.FAR}]}
    node.set_spec(deviceManagerConfigs={"rxQueue": section})
    node.restart("statd")
    node.wait_serving()
    first = claim(node)
    first.prepare()
    with pytest.raises(mprpc.Error, match=f'"rxq0" is for queues of {NIC}.*another podIfName'):
        claim(node, first, netdevsim.FAR).prepare()
    claim(node, first, netdevsim.FAR, podIfName="rxq1").prepare()
    first.attach()
    assert set(first.pod.links()) == POD_LINKS | {"rxq0", "rxq1"}


def test_only_a_netkit_device_in_single_mode_is_adopted(node, wire):
    node.start(count=1)
    use = claim(node)
    prepare(node, use)

    def check_refused():
        with pytest.raises(mprpc.Error, match="already has an interface rxq0, which is no netkit"):
            use.attach()
        use.detach()
        assert wire.leases() == {}
        use.pod.ip("link delete rxq0")  # it has stayed
        use.sandbox["sandboxID"] += "-next"

    use.pod.ip("link add rxq0 type veth peer name other")
    check_refused()
    with node.host.entered():
        netdev_queues.make_netkit("rxq0", use.pod.path, 4, "pair")
    check_refused()
    netdev_queues.make_netkit("rxq0", use.pod.path, 4)  # as a killed manager leaves it
    use.pod.ip("link set rxq0 up")
    ifindex = use.pod.links()["rxq0"]["ifindex"]
    use.attach()
    assert check_device(node, wire, use) == ifindex


@pytest.mark.parametrize("change", ["renamed device", "adapter down"])
def test_device_is_deleted_after_a_change(node, wire, change):
    node.start()
    with claim(node) as use:
        if change == "renamed device":
            use.pod.ip("link set rxq0 name mine")
            use.pod.ip("link add rxq0 type dummy")
        else:
            node.host.ip(f"link set {NIC} down")
    node.host.ip(f"link set {NIC} up")
    assert set(use.pod.links()) - POD_LINKS == ({"rxq0"} if change == "renamed device" else set())
    assert wire.leases() == {}


@pytest.mark.parametrize("away", [(), ("dmgr-rxqueue",)], ids=str)
def test_device_returns_with_its_adapter(node, wire, away):
    """With headerSplit at a threshold, the row has a note as if the queue were not leased."""
    node.start(headerSplit=True, headerSplitThreshold=64)
    use = claim(node, interfaceSysctlIPv4={"arp_filter": "1"})
    prepare(node, use)
    use.attach()
    for name in away:
        node.kill(name)
    wire.remove_adapter()
    assert "rxq0" not in use.pod.links()
    if not away:
        node.wait_problem("lost", f"its adapter {NIC} does not exist")
        node.wait_status_written()
        assert use.claim.status[0]["conditions"][0]["status"] == "False"
    wire.add_adapter()
    node.restart(*away)
    wait_for(wire.leases, 30, "the new lease")
    node.wait_well()
    check_device(node, wire, use)
    assert use.pod.sysctl("ipv4/conf/rxq0/arp_filter") == "1"


def check_nothing_is_left(node, use, cause):
    use.prepare()
    with pytest.raises(mprpc.Error, match=cause):
        use.attach()
    assert set(use.pod.links()) == POD_LINKS
    use.unprepare()
    assert node.rows() == []
    with_lease_optional = node.use()
    with_lease_optional.prepare()
    assert node.rows()[0]["PreparedDevice"]["physicalQueueID"] == 7


def test_driver_without_leases(procs, rundir, world):
    add_veth(world)
    adapter = queue_adapter.QueueAdapter(rundir, NIC, QUEUES)
    node = QueueNode(procs, rundir, world, adapter)
    try:
        node.start()
        use = node.use(NETKIT | {"allTraffic": True})
        check_nothing_is_left(node, use, f"leasing RX queue {NIC}/7 to rxq0: Lease device ")
        assert adapter.inserted and not adapter.rules
    finally:
        procs.finish()
        adapter.trap.close()


def test_kernel_without_netkit(procs, rundir, world, wire):
    """The kernel is asked for a kind of link that it does not have."""

    def misspell(call):
        yield from ()
        if call.name == "sendmsg":
            address, size = queue_adapter.QueueAdapter._buffer(call)
            kind = struct.pack("=HH", 11, netdev_queues.INFO_KIND) + b"netkit"
            if (at := call.read(address, size).find(kind)) >= 0:
                call.write(address + at + 4, b"nokind")

    trap = Trap(rundir, misspell)
    node = QueueNode(procs, rundir, world, trap)
    try:
        node.start()
        check_nothing_is_left(node, node.use(NETKIT), r"no netkit devices \(CONFIG_NETKIT\)")
        assert wire.leases() == {}
    finally:
        procs.finish()
        trap.close()
