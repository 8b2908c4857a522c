# SPDX-License-Identifier: Apache-2.0
"""Dedicated receive queues with real drivers: RSS on igb, header split on netdevsim."""

import os
import random
import re
import socket
import subprocess
import sys

import pytest

import bpf
import mprpc
import netclaim as nc
import netdev_queues
import sriovlib
from netdevsim import Wire
from procs import patient, wait_for
from queue_node import NIC, QueueNode

FLOWS = 64
ZERO_COPY = {"requireZeroCopy": True}
# linux/ethtool_netlink.h
RINGS_GET, RINGS_SET, DATA_SPLIT, THRESHOLD, OFF, ON = 15, 16, 11, 17, 1, 2


def until(condition, what):
    wait_for(condition, 5, what)


# --- igb


@pytest.fixture
def igb(procs, rundir, world):
    """The node has one adapter, with four queues, and a pod's namespace the other."""
    for pf in sriovlib.pfs():
        sriovlib.set_count(pf, 0)
    near, far = map(sriovlib.link_of, sriovlib.pfs()[:2])
    node = QueueNode(procs, rundir, world)
    node.far = world.pod()
    queues = re.findall(r"Combined:\s*(\d+)", subprocess.getoutput(f"ethtool -l {near}"))[-1]
    moved = (near, world.node, NIC, 1), (far, node.far, "far", 2)
    for link, namespace, name, number in moved:
        sriovlib.ip("link", "set", link, "down")
        sriovlib.ip("link", "set", link, "netns", str(namespace.path), "name", name)
        namespace.ip(f"address add 10.6.0.{number}/24 dev {name}")
        namespace.ip(f"link set {name} up")
    node.ethtool(f"-L {NIC} combined 4")
    node.ethtool(f"-N {NIC} rx-flow-hash udp4 sdfn")
    yield node
    procs.finish()
    node.ethtool(f"-X {NIC} equal 1")
    node.ethtool(f"-L {NIC} combined {queues}")
    node.ethtool(f"-X {NIC} default")
    for link, namespace, name, _ in moved:
        namespace.ip(f"link set {name} netns {os.getpid()} name {link}")


def table(node):
    rows = re.findall(r"^ *\d+:((?: +\d+)+)$", node.ethtool(f"-x {NIC}"), re.MULTILINE)
    return [int(queue) for row in rows for queue in row.split()]


def arrivals(node):
    """Sends a datagram of each flow to the node. Returns the number of packets of each queue."""

    def counters():
        found = re.findall(r"rx_queue_\d_packets: (\d+)", node.ethtool(f"-S {NIC}"))
        return [int(count) for count in found]

    node.far.run("busybox", "ping", "-c", "1", "-w", "60", "10.6.0.1")
    before = counters()
    with node.world.node.entered():
        server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    with server:
        server.bind(("10.6.0.1", 7000))
        server.settimeout(patient(5))
        # Consecutive ports differ in few bits, which some random RSS keys map to one queue.
        for port in random.Random(1).sample(range(1024, 65536), FLOWS):
            with node.far.entered(), socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
                client.bind(("", port))
                client.sendto(b"for the node", server.getsockname())
            server.recv(64)
    return [now - was for now, was in zip(counters(), before, strict=True)]


@pytest.mark.needs_igb
def test_no_flow_of_the_node_arrives_on_reserved_queues(igb):
    before = table(igb)
    assert all(arrivals(igb)), "without netclaim every queue gets some"
    igb.start()
    assert igb.offered() == [3, 2]
    for killed in (), ("statd",), ("dmgr-rxqueue",):
        igb.restart(*killed)
        igb.wait_serving()
        counts = arrivals(igb)
        assert counts[2:] == [0, 0] and sum(counts) >= FLOWS
    igb.kill("dmgr-rxqueue")
    igb.offer(enabled=False)
    igb.restart("dmgr-rxqueue")
    until(lambda: table(igb) == before, "the earlier table")


@pytest.mark.needs_igb
def test_other_programs_change_table_and_queues(igb):
    igb.start(count=1)
    igb.ethtool(f"-X {NIC} start 2 equal 2")
    until(lambda: set(table(igb)) == {2}, "their table without the reserved queue")
    igb.ethtool(f"-L {NIC} combined 3")
    until(lambda: igb.offered() == [2] and set(table(igb)) == {0, 1}, "a table for three queues")
    igb.offer(enabled=False)
    until(lambda: set(table(igb)) == {0, 1, 2}, "the driver's table")


# --- netdevsim


@pytest.fixture
def netdevsim(procs, rundir, world):
    node = QueueNode(procs, rundir, world)
    node.wire = Wire(world.node)
    yield node
    procs.finish()
    node.wire.close()


def with_netkit(node, options=None):
    use = node.use(options)
    use.pod = node.world.pod()
    use.pod.ip("link delete eth0")
    netdev_queues.make_netkit("eth0", use.pod.path, 4, None)
    use.pod.ip("link set eth0 up")
    return use


def rings(node, *changes):
    """(header split, its threshold). ethtool 6.1 knows neither setting."""
    ask, attribute = netdev_queues.ask, netdev_queues.attribute
    with node.world.node.entered():
        (found,) = ask(16, 16, netdev_queues.ACK, b"\3\1\0\0" + attribute(2, "ethtool"))
        family = int.from_bytes(netdev_queues.attributes(found[4:])[1], sys.byteorder)
        head = b"\1\0\0" + attribute(0x8001, attribute(2, NIC))
        if changes:
            values = attribute(DATA_SPLIT, bytes(changes[:1])) + attribute(THRESHOLD, changes[1])
            ask(16, family, netdev_queues.ACK, bytes([RINGS_SET]) + head + values)
        (answer,) = ask(16, family, netdev_queues.ACK, bytes([RINGS_GET]) + head)
    values = netdev_queues.attributes(answer[4:])
    return values[DATA_SPLIT][0], int.from_bytes(values[THRESHOLD], sys.byteorder)


@pytest.mark.in_vm
@pytest.mark.parametrize("away", [(), ("dmgr-rxqueue",)], ids=str)
def test_lease_stays_while_the_adapter_is_down_and_ends_with_it(netdevsim, away):
    node, host = netdevsim, netdevsim.world.node
    node.start()
    with with_netkit(node) as use:
        host.ip(f"link set {NIC} down")
        node.wait_problem("lost", f"its adapter {NIC} is down")
        host.ip(f"link set {NIC} up")
        node.wait_well()
        for name in away:
            node.kill(name)
        node.wire.remove_adapter()
        node.wire.add_adapter()
        node.restart(*away)
        node.wait_serving()
        node.wait_problem("lost", f"the lease of RX queue {NIC}/7 has ended")
        with pytest.raises(mprpc.Error, match="the pod has no interface eth0"):
            use.attach()
        assert "lost" in node.problems()


@pytest.mark.in_vm
def test_header_split_is_set_and_restored(netdevsim):
    node = netdevsim
    before = rings(node, OFF, 128)
    assert before == (OFF, 128)
    node.start(headerSplit=True)
    assert rings(node) == (ON, 0)
    abilities = {"canLeaseQueues": True, "canSplitHeaders": True, "headerSplit": True}
    assert node.attributes().items() >= (abilities | {"canSteerFlows": False}).items()
    use = with_netkit(node, ZERO_COPY)
    use.prepare()
    use.attach()
    assert not nc.note(node.rows()[0])
    node.offer(enabled=False)
    node.restart("dmgr-rxqueue")
    node.wait_serving()
    assert rings(node) == (ON, 0), "a claim still has a queue"
    use.pod.ip("link delete eth0")
    use.__exit__()
    until(lambda: rings(node) == before, "the earlier settings")


@pytest.mark.in_vm
def test_what_zero_copy_lacks(netdevsim):
    def refusal(use):
        with pytest.raises(mprpc.Error) as raised:
            use.prepare()
            use.attach()
        use.unprepare()
        return str(raised.value)

    node = netdevsim
    node.start()
    assert "configuration does not set headerSplit" in refusal(node.use(ZERO_COPY))
    node.offer(headerSplit=True, headerSplitThreshold=64)
    node.wait_serving()
    assert rings(node) == (ON, 64) and "Threshold" in refusal(node.use(ZERO_COPY))
    node.offer(headerSplit=True)
    node.wait_serving()
    assert f"leasing RX queue {NIC}/7 to eth0" in refusal(node.use(ZERO_COPY))
    node.offer()
    node.wait_serving()
    with node.world.node.entered():
        bpf.attach_xdp(socket.if_nametoindex(NIC), "driver")
    node.offer(headerSplit=True)
    node.wait_serving()
    assert "tcp-data-split can not be enabled" in node.notes()
    assert "the adapter has an XDP program" in refusal(node.use(ZERO_COPY))
    use = with_netkit(node)
    use.prepare()
    use.attach()
    node.wait_status_written()
    assert "the adapter has an XDP program" in use.claim.status[0]["conditions"][0]["message"]
