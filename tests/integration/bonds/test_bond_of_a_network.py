# SPDX-License-Identifier: Apache-2.0
"""The network and the claim of docs/bonds.md on both igb adapters, with a pod on each port."""

import contextlib
import json
import socket

import pytest

import sriovlib
import workloads
from dhcpd import Dhcpd
from node_builder import Node
from planning_node import config_of
from procs import wait_for
from sriovlib import device_name, ip, link_of, vfs_of
from world import Pod, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.needs_igb]

NETWORK = {"name": "redundant", "type": "sriov", "parent": "52:54:00:00:00:0?", "count": 2}
SUBNET = {"subnet": "10.9.0.0/24"}
BOND = {"podIfName": "net1", "bond": {"mode": "active-backup"}}
MAC = "02:00:00:00:0b:01"
PORT = 9000


@pytest.fixture(scope="module")
def pfs():
    workloads.load_module("bonding", "max_bonds=0")
    for pf in sriovlib.pfs():
        sriovlib.set_count(pf, 0)
        ip("link", "set", link_of(pf), "up")
    yield sriovlib.pfs()
    for pf in sriovlib.pfs():
        sriovlib.set_count(pf, 0)


def start(procs, rundir, pfs, network, *daemons):
    node = Node(procs, rundir, None, config_of([NETWORK | network]))
    node.start_daemons("netnsd", "dmgr-sriov", *daemons)
    wait_for(lambda: len(node.devices()) == 4, 30, node.notes)
    wait_for(lambda: all(map(sriovlib.has_carrier, pfs)), 20, "the wire")
    return node


@contextlib.contextmanager
def pod_with(node, pfs, index, parameters=None):
    """It has the VF with this index of each of these PFs."""
    use = node.use([device_name(vfs_of(pf)[index]) for pf in pfs], parameters)
    with Pod() as use.pod, use:
        yield use.pod


def link(pod):
    return json.loads(pod.ip("-d -j address show net1"))[0]


def address_of(pod):
    return next(a["local"] for a in link(pod)["addr_info"] if a["family"] == "inet")


def each_member_active(bonded):
    """Fails over while both ports work, as after the return of a carrier."""
    for member in "net1_0", "net1_1":

        def is_active(member=member):
            bonded.run("sh", "-c", f"ip link set net1 type bond active_slave {member} || true")
            return link(bonded)["linkinfo"]["info_data"].get("active_slave") == member

        wait_for(is_active, 20, f"{member} being active")
        yield member


def check_reached(bonded, peers, member):
    address = address_of(bonded)
    for n, peer in enumerate(peers):
        what = f"an answer on port {n} while {member} is active"
        wait_for(lambda peer=peer: reaches(peer, address), 15, what)


def copies_of_a_broadcast(sender, receiver):
    """How often it arrives before two unicasts that are sent after it."""
    with receiver.entered():
        server = socket.socket(type=socket.SOCK_DGRAM)
    with sender.entered():
        client = socket.socket(type=socket.SOCK_DGRAM)
    with server, client:
        server.bind(("", PORT))
        server.settimeout(15)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        client.sendto(b"all", ("10.9.0.255", PORT))
        received = [server.recv(16)]
        for _ in range(2):
            client.sendto(b"one", (address_of(receiver), PORT))
            while (data := server.recv(16)) != b"one":
                received.append(data)
    return len(received)


def test_both_ports_reach_the_bond_and_broadcasts_arrive_once(pfs, procs, rundir):
    node = start(procs, rundir, pfs, SUBNET)
    with (
        pod_with(node, pfs[:1], 1) as first,
        pod_with(node, pfs[1:], 1) as second,
        pod_with(node, pfs, 0, BOND) as bonded,
    ):
        for member in each_member_active(bonded):
            check_reached(bonded, (first, second), member)
            assert copies_of_a_broadcast(first, bonded) == 1


@pytest.mark.second_tier("bonds")
@pytest.mark.parametrize(
    "network, parameters",
    [
        ({}, {"interface": {"hardwareAddr": MAC}}),
        ({}, {"vf": {"mac": MAC}}),
        ({}, {"bond": BOND["bond"] | {"failOverMac": 0}}),
        ({"macSpoofCheck": True}, {}),
    ],
    ids=["hardwareAddr", "vf.mac", "failOverMac", "macSpoofCheck"],
)
def test_both_ports_reach_a_bond_with_a_fixed_mac(pfs, procs, rundir, network, parameters):
    node = start(procs, rundir, pfs, SUBNET | network)
    with (
        pod_with(node, pfs[:1], 1) as first,
        pod_with(node, pfs[1:], 1) as second,
        pod_with(node, pfs, 0, BOND | parameters) as bonded,
    ):
        mac = link(bonded)["address"]
        for member in each_member_active(bonded):
            check_reached(bonded, (first, second), member)
            assert link(bonded)["address"] == mac


@pytest.mark.second_tier("bonds")
@pytest.mark.parametrize(
    "network, parameters",
    [({}, {}), ({"macSpoofCheck": True}, {"bond": BOND["bond"] | {"failOverMac": 1}})],
    ids=["default", "macSpoofCheck"],
)
def test_two_bonds_with_different_active_ports(pfs, procs, rundir, network, parameters):
    node = start(procs, rundir, pfs, SUBNET | network | {"parameters": BOND | parameters})
    with pod_with(node, pfs, 0) as one, pod_with(node, pfs, 1) as other:
        for _ in each_member_active(other):
            for member in each_member_active(one):
                check_reached(one, [other], member)


@pytest.mark.second_tier("bonds")
def test_both_ports_reach_a_bond_with_dhcp(pfs, procs, rundir):
    node = start(procs, rundir, pfs, {"dhcp": True}, "netnsd-dhcp", "ipam-dhcp")
    node.grants_net_admin = True  # a pod is the DHCP server; the bond keeps its guard

    def static(n):
        return {"interface": {"addresses": [f"10.8.0.{n}/24"]}}

    with (
        pod_with(node, pfs[:1], 1, static(2)) as first,
        pod_with(node, pfs[1:], 1, static(1)) as second,
        contextlib.ExitStack() as stack,
    ):
        server = Dhcpd(rundir, second, "net1")
        stack.callback(server.stop)
        server.start("--dhcp-option=58,5", "--dhcp-option=59,9", lease="2m")
        node.grants_net_admin = False
        with pod_with(node, pfs, 0, BOND) as bonded:
            for member in each_member_active(bonded):
                check_reached(bonded, (first, second), member)
                before = server.count("DHCPACK")
                wait_for(lambda n=before: server.count("DHCPACK") > n, 30, "a renewal")
                assert server.given() == {link(bonded)["address"]: address_of(bonded)}
