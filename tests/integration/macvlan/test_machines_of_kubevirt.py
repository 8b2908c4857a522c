# SPDX-License-Identifier: Apache-2.0
"""KubeVirt's bridge binding gives the guest the pod's MAC and IP address. The link gets another
name and MAC address, and becomes a port of a bridge in the pod."""

import contextlib
import socket

import pytest

import nsfd
from definitions import Converted, definition
from lan_node import LanNode, addresses_of, kinds, network_ready
from node_builder import Use
from procs import wait_for
from world import NODE, ROUTER, UPLINK, add_guest, configure, reaches

pytestmark = pytest.mark.needs_root

MAC = "02:00:00:00:99:01"
MACHINE = {"interface": {"hardwareAddr": MAC}}
OPTIONS = ("--dhcp-authoritative", "--dhcp-option=58,3", "--dhcp-option=59,60")
ETH_P_ALL = 3
IPV4, ARP = b"\x08\x00", b"\x08\x06"


@pytest.fixture
def node(procs, rundir, world):
    configure(
        world.node,
        "link add br0 type bridge",
        f"address flush dev {UPLINK}",
        f"link set {UPLINK} master br0",
        f"address add {NODE[0]}/24 dev br0",
        "link set br0 up",
        f"route replace default via {ROUTER[0]}",
        "link show br0",
    )
    return LanNode(procs, rundir, world)


@pytest.fixture
def guest():
    with nsfd.Netns() as namespace:
        yield namespace


def start(node, **fields):
    converted = Converted(definition({"type": "bridge", "bridge": "br0"} | fields))
    assert converted.status == 0, converted.errors
    node.start_networks(*converted.networks)


def add_machine(use, guest, address):
    add_guest(use.pod, guest, f"{address}/24", MAC)
    use.pod.ip("link set net1-nic address 02:00:00:00:99:02")
    wait_for(lambda: reaches(guest, ROUTER[0]), 10, "an answer of the router")


@contextlib.contextmanager
def only_the_guest_speaks_for(world, address, link=UPLINK):
    """Checks the source of all DHCP requests, and of all that is sent from the address."""
    with world.peer.entered():
        wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, 0)
        wire.bind((f"far-{link}", ETH_P_ALL))
    with wire:
        yield
        own, macs = socket.inet_aton(address), set()
        with contextlib.suppress(BlockingIOError):
            while frame := wire.recv(2000):
                kind, packet = frame[12:14], frame[14:]
                if kind == IPV4 and packet[9] == socket.IPPROTO_UDP and packet[22:24] == b"\0\x43":
                    macs |= {frame[6:12], packet[56:62]}  # and "chaddr"
                elif own == {IPV4: packet[12:16], ARP: packet[14:18]}.get(kind):
                    macs.add(frame[6:12])
        assert {mac.hex(":") for mac in macs} == {MAC}


def wait_renewals(server, n):
    acks = server.count("DHCPACK")
    wait_for(lambda: server.count("DHCPACK") >= acks + n, 20, server.log)


def network_data(use):
    return use.claim.status[0]["networkData"]


def test_diagnose_finds_no_fault_in_the_recipe_for_machines(node, guest):
    start(node, macspoofchk=True, disableContainerInterface=True)
    with Use(node, "lan-0", MACHINE) as use:
        add_machine(use, guest, "192.0.2.77")
        done = node.run_statctl("diagnose", "lan-0")
        assert done.returncode == 0, done.stdout


@pytest.mark.slow
@pytest.mark.parametrize(
    "checks_mac", [False, pytest.param(True, marks=pytest.mark.second_tier("leases stay true"))]
)
def test_machine_with_a_lease_keeps_its_traffic_through_an_update(node, world, guest, checks_mac):
    server = node.serve(*OPTIONS)
    start(node, ipam={"type": "dhcp"}, macspoofchk=checks_mac)
    with Use(node, "lan-0", MACHINE) as use:
        (address,) = addresses_of(use.pod)
        add_machine(use, guest, address)
        with only_the_guest_speaks_for(world, address):
            wait_renewals(server, 1)
            node.restart(*node.daemons)
            use.attach()
            wait_renewals(server, 2)
            assert reaches(guest, ROUTER[0])
        # only a client that has heard the answer to its renewal learns the new end
        end = node.rows()[0]["Config"]["learnt"]["leaseEnd"]
        wait_for(lambda: node.rows()[0]["Config"]["learnt"]["leaseEnd"] > end, 10, node.rows)
        node.wait_status_written()
        assert network_data(use)["ips"] == [f"{address}/24"] and not kinds(node)
        assert network_data(use)["hardwareAddress"] == MAC
        assert node.run_statctl("diagnose", "lan-0").returncode == 0
    wait_for(lambda: not server.given(), 5, "the release")


@pytest.mark.slow
@pytest.mark.second_tier("leases stay true")
def test_machine_with_a_lease_behind_a_vf(procs, rundir, world, guest):
    """statd does not expect a guest there, and learns of it at the next renewal."""
    node = LanNode(procs, rundir, world)
    server = node.serve(*OPTIONS)
    node.start_on_lan("vf", {"dhcp": {}})
    with node.claim({"addressPool": "lan"} | MACHINE["interface"]) as use:
        (address,) = addresses_of(use.pod)
        add_machine(use, guest, address)
        with only_the_guest_speaks_for(world, address, "fn0"):
            wait_renewals(server, 3)
        assert not kinds(node) and reaches(guest, ROUTER[0])


def test_claim_keeps_the_address_of_a_range(node, guest):
    start(node, ipam={"type": "whereabouts", "range": "192.0.2.200-192.0.2.239/24"})
    with Use(node, "lan-0", MACHINE) as use:
        (address,) = addresses_of(use.pod)
        add_machine(use, guest, address)
        node.restart(*node.daemons)
        use.attach()
        node.wait_status_written()
        assert network_data(use)["ips"] == [f"{address}/24"] and reaches(guest, ROUTER[0])


@pytest.mark.slow
@pytest.mark.second_tier("leases stay true")
def test_pod_takes_no_address_beside_its_machine(node, world, guest):
    """Neither another one that the server offers, nor the machine's when that is leased again."""
    server = node.serve(*OPTIONS)
    start(node, ipam={"type": "dhcp"})
    with Use(node, "lan-0", MACHINE) as use:
        (address,) = addresses_of(use.pod)
        add_machine(use, guest, address)
        with only_the_guest_speaks_for(world, address):
            server.stop()
            offers = server.count("DHCPOFFER")
            server.start(*OPTIONS, f"--dhcp-host={MAC},192.0.2.60", addresses="192.0.2.0,static")
            wait_for(lambda: server.count("DHCPOFFER") > offers + 1, 20, server.log)
            wait_for(lambda: network_ready(use) == ("False", "NoLease"), 10, node.rows)
            assert "restart the virtual machine" in node.statctl("diagnose", "lan-0")
            assert "192.0.2.60" not in server.given().values()

            server.stop()
            server.start(*OPTIONS, f"--dhcp-host={MAC},{address}", addresses="192.0.2.0,static")
            wait_for(lambda: network_data(use).get("ips") == [f"{address}/24"], 40, node.rows)
            assert address not in use.pod.ip("address") and not kinds(node)
            assert reaches(guest, ROUTER[0])


def test_convert_advises_against_addresses_for_machines():
    plain = {"type": "bridge", "bridge": "br0"}
    assert "KubeVirt" in Converted(definition(plain | {"ipam": {"type": "dhcp"}})).errors
    assert "KubeVirt" not in Converted(definition(plain)).errors
