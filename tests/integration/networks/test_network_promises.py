# SPDX-License-Identifier: Apache-2.0
"""Promises of a network that hold only if filters, addresses, repairs and restarts cooperate."""

import contextlib
import shutil
import socket
import time

import pytest

import frames
import mprpc
import netclaim as nc
from child_node import PARENT
from filter_node import FilterNode, tables
from lan_node import LanNode, addresses_of
from node_builder import Use
from procs import wait_for
from world import LAN_SUBNETS, PEER, ROUTER, UPLINK, WIRE, reaches

pytestmark = pytest.mark.needs_root

LAN = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.220"}


class FilteredLan(LanNode, FilterNode):
    pass


@pytest.fixture
def node(procs, rundir, world):
    return FilteredLan(procs, rundir, world)


def start(node, network, *more):
    node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    node.start_daemons("netnsd", "dmgr-macvlan", *more)


def test_port_of_dhcp_opens_no_other_port(node):
    start(node, LAN | {"egress": []})
    with Use(node, "lan-0", None) as use:
        with use.pod.entered():
            sender = socket.socket(type=socket.SOCK_DGRAM)
        with sender, pytest.raises(PermissionError):
            sender.bind(("", 68))
            sender.sendto(b"?", (ROUTER[0], 53))


def test_removed_network_keeps_its_anti_spoofing(node):
    start(node, LAN | {"antiSpoofing": True})
    with Use(node, "lan-0", None) as use:
        node.change_spec(networks=[LAN | {"name": "other"}])
        use.attach()
        assert tables(use.pod) == ["netdev netclaim-net1"]


def test_host_access_of_a_network(node, world):
    start(node, LAN | {"hostAccess": True})
    with Use(node, "lan-0", None) as use:
        assert any(reaches(world.node, addresses_of(use.pod)[0]) for _ in range(3))


def test_lease_is_renewed_after_an_update(node):
    server = node.serve("--dhcp-option=58,3")
    start(node, {"name": "lan", "dhcp": True}, "netnsd-dhcp", "ipam-dhcp")
    with Use(node, "lan-0", None) as use:
        node.restart(*node.daemons)
        before = server.count("DHCPACK")
        use.attach()
        wait_for(lambda: server.count("DHCPACK") > before, 10, "a renewal")


def test_hosts_have_time_to_answer_an_address_probe(node, world):
    """A veth answers at once, and a real host does not. A busy machine only adds time."""
    start(node, LAN)
    for number in range(10):
        use = Use(node, f"lan-{number}", None)
        with frames.packet_socket(world.peer, f"far-{UPLINK}") as wire:
            use.pod, began = world.pod(), time.monotonic()
            use.prepare()
            use.attach()
            assert time.monotonic() - began >= 0.030
            target = bytes(6) + frames.packed(f"192.0.2.{200 + number}")  # of an ARP request
            while wire.recv(2000)[32:42] != target:
                pass


@pytest.mark.slow
def test_failed_repair_is_repeated_without_an_event(node, world):
    """The node sees nothing of it when another host gives up the pod's address."""

    def failures():
        return node.statd.log.count("another host")

    start(node, {"name": "lan", "parent": PARENT})
    with Use(node, "lan-0", {"ipv6Addr": "fd00:8::5/64"}) as use:
        world.peer.ip(f"address add fd00:8::5/64 dev {WIRE} nodad")
        world.node.ip(f"link delete {PARENT}")
        wait_for(lambda: not node.devices(), 10, "an inventory without the parent")
        world.cable(PARENT)
        world.node.ip(f"link set {PARENT} up")
        wait_for(lambda: node.devices() and failures(), 20, "the last event, and a failed repair")
        known = failures()
        wait_for(lambda: failures() >= known + 2, 20, "two more tries")
        world.peer.ip(f"address del fd00:8::5/64 dev {WIRE}")
        wait_for(lambda: node.rows()[0]["State"] == "attached", 30, "the repair")
        assert any(reaches(use.pod, PEER[1]) for _ in range(3))


def test_slaac_address_is_filtered_on_eth0_too(node, world):
    """The filter is set before the link has this address."""
    world.peer.run("sysctl", "-w", "net.ipv6.conf.all.forwarding=1")
    node.serve("--enable-ra", "--dhcp-range=2001:db8:1::,ra-only")
    start(node, {"name": "lan", "ingress": []})
    with Use(node, "lan-0", {"interface": {"addressing": "SLAAC"}}) as use:
        (address,) = addresses_of(use.pod)
        world.node.ip(f"route add {address} via {use.pod.addresses[1]}")
        assert node.connects(use, world.node, use.pod, use.pod.addresses[1], 80)
        assert not node.connects(use, world.node, use.pod, address, 81)


@pytest.mark.slow
def test_filter_change_that_is_interrupted_and_undone(node):
    """statd is killed before each message that it reads while it opens a port."""
    closed, opened = LAN | {"ingress": []}, LAN | {"ingress": [{"ports": [{"port": 5432}]}]}
    start(node, closed)
    with Use(node, "lan-0", None) as use:
        (address,) = addresses_of(use.pod)

        def is_open():
            return "5432" in use.pod.run("nft", "-n", "list", "ruleset")

        was_open = []
        while was_open.count(True) < 2:
            node.change_spec(networks=[opened])
            message = len(was_open) + 1
            killer = node.procs.start(
                shutil.which("strace"),
                *("-o", "/dev/null", "-p", node.statd.pid),
                *("-e", f"inject=recvmsg:signal=KILL:when={message}"),
                name=f"strace-{message}",
            )
            killer.wait_log("attached")
            with contextlib.suppress(mprpc.Error, OSError, EOFError):
                use.attach()
            wait_for(lambda: is_open() or not node.statd.running(), what="the port, or the kill")
            for process in killer, node.statd:
                with contextlib.suppress(ProcessLookupError):
                    process.kill()
            was_open.append(is_open())
            node.set_spec(networks=[closed])
            node.restart("statd")
            use.attach()
            assert not node.accepts(use, address, 5432)
