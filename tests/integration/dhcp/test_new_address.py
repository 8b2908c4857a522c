# SPDX-License-Identifier: Apache-2.0
"""A running pod that has lost its lease takes the address that the server offers."""

import contextlib
import re
import shutil

import pytest

import netclaim as nc
import workloads
from dhcpd import Dhcpd
from lan_node import (
    LanNode,
    addresses_of,
    kinds,
    network_ready,
    next_hop,
    pod_named,
    routing_of,
    way,
)
from node_builder import Use
from procs import wait_for
from world import (
    HOST,
    LAN,
    NODE,
    OUTSIDE,
    PEER,
    ROUTER,
    UPLINK,
    WIRE,
    configure,
    reaches,
    source_seen,
)

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]
second_tier = pytest.mark.second_tier("leases stay true")

OPTIONS = ("--dhcp-authoritative", "--dhcp-option=58,3", "--dhcp-option=59,60")
ADDRESSES = "192.0.2.100,192.0.2.150"
RESERVED = "192.0.2.60"
DHCP = {"name": "lan", "dhcp": True}
VIA_ROUTER = {"routes": [{"destination": "198.51.100.0/24", "viaRouter": True}]}


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


@pytest.fixture
def server(node):
    return node.serve(*OPTIONS)


def restart(server, *options, addresses=ADDRESSES):
    server.stop()
    server.start(*OPTIONS, *options, addresses=addresses)


def reserve(server, address):
    restart(server, f"--dhcp-host=sensor,{address}")


def status_ips(use):
    return use.claim.status[0]["networkData"].get("ips")


def wait_address(node, use, address, seconds=20):
    def has_it():
        return status_ips(use) == [f"{address}/24"] and not kinds(node)

    wait_for(has_it, seconds, node.rows)
    assert addresses_of(use.pod) == [address] and network_ready(use) == ("True", "Attached")


def wait_problem(node, text, seconds=20):
    wait_for(lambda: text in nc.note(node.rows()[0]), seconds, node.rows)


def first_address(use):
    (address,) = addresses_of(use.pod)
    return address


def test_pod_follows_a_new_reservation(node, server, world):
    filters = {"antiSpoofing": True, "ingress": [{"from": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}]}
    node.start_networks(DHCP | VIA_ROUTER | filters | {"hostAccess": True})
    with pod_named(node, "sensor") as use:
        old, routing = first_address(use), routing_of(use.pod)
        reserve(server, RESERVED)
        wait_address(node, use, RESERVED)
        node.statd.wait_log(f"address of net1 in sensor from {old}/24 to {RESERVED}/24")
        assert routing_of(use.pod) == sorted(line.replace(old, RESERVED) for line in routing)
        assert source_seen(use.pod, world.peer, OUTSIDE[0]) == RESERVED
        assert source_seen(world.peer, use.pod, RESERVED)
        assert source_seen(world.node, use.pod, RESERVED) == NODE[0]
        assert old not in world.node.ip("route show table all")
        assert node.run_statctl("diagnose", "sensor").returncode == 0

        acks = server.count("DHCPACK")
        wait_for(lambda: server.count("DHCPACK") > acks, 10, "a renewal")
        # dnsmasq empties its file for a moment when it writes it
        wait_for(lambda: list(server.given().values()) == [RESERVED], 5, server.given)
        use.pod.ip(f"address add {old}/32 dev net1")
        assert not source_seen(use.pod, world.peer, ROUTER[0], source=old, seconds=0.5)
    wait_for(lambda: not server.given(), 5, "the release")


@second_tier
@pytest.mark.in_vm
def test_ipvlan_follows_a_new_reservation(node, server, world):
    node.start_networks(DHCP | {"type": "ipvlan"})
    with pod_named(node, "sensor") as use:
        reserve(server, RESERVED)
        wait_address(node, use, RESERVED)
        assert source_seen(world.peer, use.pod, RESERVED)


@second_tier
@pytest.mark.in_vm
def test_bond_follows_the_server(adapter_node, world, rundir):
    node = adapter_node
    workloads.load_module("bonding", "max_bonds=0")
    functions = [node.simulation.add("ice", f"port{n}", 1).functions[0] for n in (0, 1)]
    server = Dhcpd(rundir, world.peer, WIRE).start(*OPTIONS)
    world.callback(server.stop)
    network = DHCP | {"type": "sriov", "parent": "port*", "antiSpoofing": True}
    node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    node.start_daemons("netnsd", "dmgr-sriov", "netnsd-dhcp", "ipam-dhcp")
    with Use(node, [f.device for f in functions], {"bond": {"mode": "active-backup"}}) as use:
        restart(server, addresses="10.8.0.200,10.8.0.200")
        wait_address(node, use, "10.8.0.200")
        assert reaches(use.pod, PEER[0])
        wait_for(lambda: not any(row.get("Change") for row in node.rows()), 10, node.rows)
        assert all(e["networkData"]["ips"] == ["10.8.0.200/24"] for e in use.claim.status)


def renumber(server, world):
    world.peer.ip(f"address add 10.77.0.1/24 dev {LAN}")
    restart(server, "--dhcp-sequential-ip", addresses="10.77.0.60,10.77.0.69")


@second_tier
def test_pod_follows_a_renumbered_lan(node, server, world):
    node.start_networks(DHCP | VIA_ROUTER)
    with pod_named(node, "sensor") as use:
        renumber(server, world)
        wait_address(node, use, "10.77.0.60")
        assert next_hop(use.pod, OUTSIDE[0]) == ("net1", "10.77.0.1")
        assert source_seen(use.pod, world.peer, OUTSIDE[0]) == "10.77.0.60"
        assert way(use.pod, "203.0.113.7", "10.77.0.60") == "net1"
        assert f"via {ROUTER[0]} " not in use.pod.ip("route show table all")


@second_tier
@pytest.mark.parametrize("subnet", ["of the node", "another"])
def test_address_of_another_host_is_declined(node, server, world, subnet):
    """The node cannot probe in a subnet in which it has no address."""
    taken = HOST[0] if subnet == "of the node" else "10.77.0.60"
    configure(world.host, f"address replace {taken}/24 dev {UPLINK}")
    wait_for(lambda: reaches(world.host, ROUTER[0]), 10, "the host")
    node.start_networks(DHCP)
    with pod_named(node, "sensor") as use:
        if subnet == "of the node":
            reserve(server, taken)
        else:
            renumber(server, world)

        def is_declined():
            assert taken not in addresses_of(use.pod)
            return server.count("DHCPDECLINE")

        wait_for(is_declined, 20, server.log)
        wait_problem(node, f"that other hosts have, such as {taken}")
        if subnet == "of the node":
            restart(server)  # without the reservation
        (address,) = wait_for(lambda: addresses_of(use.pod), 30, node.rows)
        assert address != taken
        wait_address(node, use, address)
        assert source_seen(world.peer, use.pod, address)


@second_tier
@pytest.mark.parametrize("taken", [NODE[0], "192.0.2.61"], ids=["its own", "a next hop"])
def test_address_of_the_node_is_not_requested(node, server, world, taken):
    """Also by a statd that has prepared no claim since its start."""
    node.start_networks(DHCP)
    with pod_named(node, "sensor") as use:
        world.node.ip("route add 10.9.0.0/16 via 192.0.2.61")
        node.restart("statd")
        use.attach()
        old, mac = first_address(use), use.pod.links()["net1"]["address"]
        restart(server, f"--dhcp-host={mac},{taken}")
        wait_for(lambda: set(addresses_of(use.pod)) - {old}, 30, node.rows)
        assert first_address(use) != taken and taken not in server.given().values()
        wait_address(node, use, first_address(use))
        assert source_seen(world.peer, use.pod, first_address(use))


@second_tier
def test_address_of_another_pod_is_declined(node, server):
    fixed = {"name": "fixed", "address": f"{RESERVED}/24"}
    node.start_networks(DHCP | {"conflictDetection": False}, fixed)
    with pod_named(node, "sensor") as use, pod_named(node, "dns", "fixed-0"):
        reserve(server, RESERVED)
        wait_for(lambda: server.count("DHCPDECLINE"), 20, server.log)
        assert not addresses_of(use.pod)
        assert "which device fixed-0 has already" in node.statctl("status")


@second_tier
def test_pod_outside_the_limits_gets_no_other_address(node, server):
    node.start_networks(DHCP)
    with pod_named(node, "sensor") as use:
        node.change_spec(networks=[DHCP | {"limits": [{"namespaces": ["other"]}]}])
        use.attach()
        reserve(server, RESERVED)
        wait_problem(node, f"the DHCP server has given {RESERVED}/24: ")
        assert not addresses_of(use.pod)
        node.change_spec(networks=[DHCP])
        use.attach()
        wait_address(node, use, RESERVED)


@second_tier
def test_pod_ends_while_it_has_no_lease(node, server):
    """No goal of the claim waits for the server."""
    node.start_networks(DHCP)
    with pod_named(node, "sensor") as use:
        restart(server, addresses="192.0.2.0,static")
        wait_for(lambda: network_ready(use) == ("False", "NoLease"), 20, node.rows)
        node.hook.call("pod.detach", use.sandbox, timeout=2)


@second_tier
def test_pod_with_a_new_mac_address_renews_from_it(node, server):
    node.start_networks(DHCP)
    with pod_named(node, "sensor") as use:
        address = first_address(use)
        use.pod.ip("link set net1 address 02:00:00:00:99:02")
        wait_for(
            lambda: f"02:00:00:00:99:02 {address}" in server.leases.read_text(), 20, server.log
        )
        end = node.rows()[0]["Config"]["learnt"]["leaseEnd"]
        wait_for(lambda: node.rows()[0]["Config"]["learnt"]["leaseEnd"] > end, 10, node.rows)
        assert not kinds(node) and first_address(use) == address


def kill_at(node, name, call, n):
    """Kills the daemon when it makes this system call for the nth time from now on."""
    tracer = node.procs.start(
        shutil.which("strace"),
        *("-o", "/dev/null", "-p", node.running(name).pid),
        *("-e", f"inject={call}:signal=KILL:when={n}"),
        name="strace",
    )
    tracer.wait_log("attached")
    return tracer


@second_tier
@pytest.mark.parametrize(
    ("name", "call", "step"),
    [
        ("statd", "renameat,renameat2", 1),
        ("dmgr-macvlan", "sendmsg,sendto", 23),
        ("ipam-dhcp", "sendmsg,sendto", 2),
    ],
    ids=["statd", "dmgr-macvlan", "ipam-dhcp"],
)
def test_daemon_is_killed_during_the_change(node, server, world, name, call, step):
    """One change for each point, until the daemon outlasts a whole change."""
    node.start_networks(DHCP | VIA_ROUTER | {"antiSpoofing": True, "hostAccess": True})
    with pod_named(node, "sensor") as use:
        first, routing = first_address(use), routing_of(use.pod)
        for n in range(1, 40):
            old, new = first_address(use), f"192.0.2.{200 + n}"
            process = node.running(name)
            tracer = kill_at(node, name, call, n * step)
            reserve(server, new)
            change = f"from {old}/24 to {new}/24"
            wait_for(lambda: not process.running() or change in node.statd.log, 30, node.rows)  # noqa: B023
            was_killed = not process.running()
            for ending in process, tracer:  # the tracer may kill, and end, at any moment
                with contextlib.suppress(ProcessLookupError):
                    ending.kill()
                ending.wait_exit()
            log = node.statd.log
            node.restart(name)
            use.attach()
            wait_address(node, use, new, 30)
            wait_for(lambda: change in log + node.statd.log, 10, change)  # noqa: B023
            wanted = sorted(re.sub(rf"{re.escape(first)}\b", new, line) for line in routing)
            wait_for(lambda: routing_of(use.pod) == wanted, 10, lambda: routing_of(use.pod))  # noqa: B023
            assert source_seen(world.node, use.pod, new) and source_seen(world.peer, use.pod, new)
            if not was_killed:
                break
        assert 2 < n < 39
