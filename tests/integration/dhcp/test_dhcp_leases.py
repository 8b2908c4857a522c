# SPDX-License-Identifier: Apache-2.0
"""A pod uses an address only under a lease, and a lease is kept only for a pod that returns."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import netclaim as nc
import workloads
from clock import Clock
from dhcpd import Dhcpd
from lan_node import (
    NETWORK,
    LanNode,
    addresses_of,
    kinds,
    network_ready,
    pod_named,
    power_off,
    routing_of,
    way,
)
from node_builder import Use
from procs import BUILD, wait_for
from world import LAN, NODE, OUTSIDE, PEER, ROUTER, UPLINK, WIRE, reaches, source_seen

pytestmark = pytest.mark.needs_root
with_clock = pytest.mark.skipif("asan" in BUILD.name, reason="the sanitizer's library comes first")

BY_DHCP = {"name": "lan", "dhcp": True}
RENEWS_SOON = ("--dhcp-option=58,3", "--dhcp-option=59,60")
ADDRESSES = "192.0.2.100,192.0.2.150"


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def db_0(node, **more):
    return pod_named(node, "db-0", stateful_set="db", **more)


def lease_to_host(server, world, address, *options, is_last=False):
    """The pod's lease has ended, and the server has given its address to another host.
    is_last: the server has no other address."""
    mac = world.host.links()[UPLINK]["address"]
    server.stop()
    server.leases.write_text(f"{int(time.time()) + 3600} {mac} {address} laptop 00:6c\n")
    server.start(*options, addresses=f"{address},{address}" if is_last else ADDRESSES)
    world.host.ip(f"address add {address}/24 dev {UPLINK}")


def boot(node, use):
    power_off(node, use)
    node.restart(*node.daemons)
    node.hook.call("pod.sync", {"pods": []})


def unplug(node, world):
    world.node.ip(f"link delete {UPLINK}")
    wait_for(lambda: "lost" in kinds(node))


def plug(node, world):
    world.cable(UPLINK, LAN)
    world.node.ip(f"link set {UPLINK} up")
    wait_for(lambda: "lost" not in kinds(node), 20, "the repair")


def restart_with_clock(node, rundir, monkeypatch, name):
    clock = Clock(rundir)
    with monkeypatch.context() as patch:
        for variable, value in clock.environment.items():
            patch.setenv(variable, value)
        node.restart(name)
    return clock


# --- a pod that has not started -------------------------------------------------------------------


@pytest.mark.parametrize("options", [("--dhcp-authoritative",), ()], ids=["refuses", "ignores"])
def test_boot_after_the_lease_went_to_another_host(node, world, options):
    server = node.serve()
    node.start_networks(BY_DHCP | {"antiSpoofing": True, "ingress": [{"ports": [{"port": 80}]}]})
    use = db_0(node).__enter__()
    (address,) = addresses_of(use.pod)
    lease_to_host(server, world, address, *options)
    boot(node, use)
    world.peer.ip("neighbor flush all")
    with use:
        (new,) = addresses_of(use.pod)
        assert new != address and new in server.given().values()
        assert use.claim.status[0]["networkData"]["ips"] == [f"{new}/24"]
        assert source_seen(use.pod, world.peer, ROUTER[0]) == new
        assert way(use.pod, OUTSIDE[0], new) == "net1"
        assert source_seen(world.peer, world.host, address)
        assert not kinds(node)


@pytest.mark.slow
def test_boot_after_the_lease_went_to_another_pod(node):
    """The server has no offer for the earlier holder at first, whose lease seems to run."""
    server = node.serve()
    node.start_networks(BY_DHCP)
    first = db_0(node).__enter__()
    (address,) = addresses_of(first.pod)
    server.stop()
    server.leases.write_text("")
    server.start(addresses=f"{address},{address}")
    boot(node, first)
    with pod_named(node, "web", "lan-1") as second, ThreadPoolExecutor() as threads:
        assert addresses_of(second.pod) == [address]
        before = server.count("DHCPDISCOVER")
        start = threads.submit(first.__enter__)
        wait_for(lambda: start.done() or server.count("DHCPDISCOVER") > before + 2, 20, "a third")
        server.stop()
        server.start(addresses=ADDRESSES)
        assert addresses_of(start.result().pod) not in ([], [address])


def test_boot_keeps_the_address_that_the_server_confirms(node):
    server = node.serve()
    node.start_networks(BY_DHCP)
    use = pod_named(node, "web").__enter__()
    before, n_acks = addresses_of(use.pod), server.count("DHCPACK")
    boot(node, use)
    with use:
        assert addresses_of(use.pod) == before and server.count("DHCPACK") > n_acks


@pytest.mark.slow
def test_boot_without_the_server_uses_a_lease_that_still_runs(node):
    server = node.serve()
    node.start_networks(BY_DHCP)
    use = db_0(node).__enter__()
    before = addresses_of(use.pod)
    server.stop()
    boot(node, use)
    use.prepare()
    use.attach()
    assert addresses_of(use.pod) == before and reaches(use.pod, ROUTER[0])


def test_new_sandbox_gets_another_address_after_a_refusal(node, world):
    server = node.serve(*RENEWS_SOON)
    node.start_networks(BY_DHCP)
    with db_0(node) as use:
        (address,) = addresses_of(use.pod)
        lease_to_host(server, world, address, "--dhcp-authoritative", is_last=True)
        wait_for(lambda: not addresses_of(use.pod), 10, "the end of the address")
        use.detach()
        server.stop()
        server.start(addresses=ADDRESSES)
        use.pod, use.sandbox["sandboxID"] = None, "second"
        use.attach()
        assert addresses_of(use.pod) not in ([], [address])
        assert not kinds(node) and network_ready(use) == ("True", "Attached")


# --- a running pod --------------------------------------------------------------------------------


@pytest.mark.slow
def test_refused_address_leaves_the_pod_and_returns(node, world):
    routes = [{"destination": "10.9.0.0/16", "viaRouter": True}]
    server = node.serve(*RENEWS_SOON)
    node.start_networks(BY_DHCP | {"routes": routes, "hostAccess": True})
    with db_0(node) as use:
        (address,), routing = addresses_of(use.pod), routing_of(use.pod)
        lease_to_host(server, world, address, "--dhcp-authoritative", is_last=True)
        wait_for(lambda: not addresses_of(use.pod), 10, "the end of the address")
        wait_for(lambda: network_ready(use) == ("False", "NoLease"))
        assert kinds(node) == ["no-lease"] and "ips" not in use.claim.status[0]["networkData"]
        assert source_seen(world.node, world.host, address) == NODE[0]

        node.kill("ipam-dhcp")
        world.host.ip(f"address delete {address}/24 dev {UPLINK}")
        server.stop()
        server.leases.write_text("")
        server.start("--dhcp-authoritative", addresses=ADDRESSES)
        node.restart("ipam-dhcp")
        wait_for(lambda: not kinds(node) and routing_of(use.pod) == routing, 10, "the lease")
        assert node.rows()[0]["RecoveredSince"] > node.rows()[0]["AttachedSince"]
        assert source_seen(world.peer, use.pod, address)
        assert source_seen(world.node, use.pod, address)


def test_server_is_asked_after_a_repair(node, world):
    server = node.serve()
    node.start_networks(BY_DHCP)
    with db_0(node) as use:
        address, n_requests = addresses_of(use.pod), server.count("DHCPREQUEST")
        unplug(node, world)
        plug(node, world)
        wait_for(lambda: addresses_of(use.pod) == address and not kinds(node), 10, "the address")
        assert server.count("DHCPREQUEST") > n_requests
        assert source_seen(world.peer, use.pod, address[0])


@pytest.mark.parametrize("options", [("--dhcp-authoritative",), ()], ids=["refuses", "ignores"])
def test_repair_after_the_lease_went_to_another_host(node, world, options):
    server = node.serve()
    node.start_networks(BY_DHCP)
    with db_0(node) as use:
        (address,) = addresses_of(use.pod)
        unplug(node, world)
        lease_to_host(server, world, address, *options)
        plug(node, world)
        (new,) = wait_for(lambda: addresses_of(use.pod), 20, "an address")
        assert new != address and source_seen(use.pod, world.peer, ROUTER[0]) == new
        wait_for(lambda: network_ready(use) == ("True", "Attached") and not kinds(node))


@pytest.mark.slow
def test_repair_without_the_server_uses_a_lease_that_still_runs(node, world):
    server = node.serve()
    node.start_networks(BY_DHCP)
    with db_0(node) as use:
        address = addresses_of(use.pod)
        unplug(node, world)
        server.stop()
        plug(node, world)
        wait_for(lambda: addresses_of(use.pod) == address, 20, "the address")
        wait_for(lambda: kinds(node) == ["not-renewed"], 10, "the problem")
        server.start(addresses=ADDRESSES)


@with_clock
def test_repair_after_the_end_of_the_lease(node, world, rundir, monkeypatch):
    """Two hours pass for ipam-dhcp; the lease was for one."""
    server = node.serve()
    node.start_networks(BY_DHCP)
    clock = restart_with_clock(node, rundir, monkeypatch, "ipam-dhcp")
    with db_0(node) as use:
        unplug(node, world)
        server.stop()
        clock.let_pass(7200)
        plug(node, world)
        wait_for(lambda: "the lease has ended" in node.statctl("status"), 10, "the end")
        assert not addresses_of(use.pod)
        server.start(addresses=ADDRESSES)


# --- a lease that nothing renews ------------------------------------------------------------------


@with_clock
def test_lease_ends_while_ipam_dhcp_hangs(node, rundir, monkeypatch):
    node.serve()
    node.start_networks(BY_DHCP)
    clock = restart_with_clock(node, rundir, monkeypatch, "statd")
    with db_0(node) as use:
        address = addresses_of(use.pod)
        wait_for(lambda: "is renewed before" in node.statctl("diagnose", "db-0"), 10, "the lease")
        node.running("ipam-dhcp").suspend()
        clock.jump(3700)
        clock.let_pass(3700)
        wait_for(lambda: kinds(node) == ["no-lease"] and not addresses_of(use.pod), 10, "the end")
        node.running("ipam-dhcp").resume()
        wait_for(lambda: not kinds(node) and addresses_of(use.pod) == address, 20, node.rows)


@with_clock
@pytest.mark.slow
def test_lease_that_nothing_renews(node, rundir, monkeypatch):
    """The chart removes both daemons with the last network that has dhcp."""

    def of_lease():
        """The pod is also outdated, because its network has a range now."""
        return [kind for kind in kinds(node) if kind != "outdated"]

    server = node.serve()
    node.start_networks(BY_DHCP)
    with db_0(node) as use:
        address = addresses_of(use.pod)
        for name in "ipam-dhcp", "netnsd-dhcp":
            node.daemons.pop(name).stop()
        node.set_spec(networks=[NETWORK])
        clock = restart_with_clock(node, rundir, monkeypatch, "statd")
        use.attach()
        assert "1 device still has a lease" in node.statctl("status")
        wait_for(lambda: of_lease() == ["not-renewed"], 20, "the problem")
        assert addresses_of(use.pod) == address
        assert "Cure: run ipam-dhcp" in node.statctl("diagnose", "db-0")
        server.stop()
        server.leases.write_text("")
        server.start("--dhcp-authoritative", addresses=ADDRESSES)

        clock.jump(3600)
        clock.let_pass(3600)
        wait_for(lambda: of_lease() == ["no-lease"] and not addresses_of(use.pod), 10, "the end")

        node.start_daemon("netnsd-dhcp")
        node.start_daemon("ipam-dhcp")
        wait_for(lambda: not of_lease() and addresses_of(use.pod) == address, 10, "the lease")
        wait_for(lambda: " db-0 " in server.leases.read_text(), 5, "the host name")


@pytest.mark.in_vm
@pytest.mark.parametrize("member", [0, 1], ids=["first", "second"])
def test_bond_without_a_member_renews_its_lease(adapter_node, world, rundir, member):
    node = adapter_node
    workloads.load_module("bonding", "max_bonds=0")
    functions = [node.simulation.add("ice", f"port{n}", 1).functions[0] for n in (0, 1)]
    server = Dhcpd(rundir, world.peer, WIRE).start(*RENEWS_SOON)
    world.callback(server.stop)
    network = {"name": "lan", "type": "sriov", "parent": "port*", "dhcp": True}
    node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    node.start_daemons("netnsd", "dmgr-sriov", "netnsd-dhcp", "ipam-dhcp")
    use = Use(node, [f.device for f in functions], {"bond": {"mode": "active-backup"}}).__enter__()
    functions[member].bind(None)
    wait_for(lambda: "lost" in kinds(node))
    wait_for(lambda: reaches(use.pod, PEER[0]))
    node.restart("ipam-dhcp")
    before = server.count("DHCPACK")
    wait_for(lambda: server.count("DHCPACK") > before, 10, "a request for the lease")


# --- who keeps a lease, and under which name ------------------------------------------------------


def test_only_the_pod_of_a_statefulset_keeps_its_lease(node):
    server = node.serve()
    node.start_networks(BY_DHCP)
    for name in "pi-1a2b3c-exec-1", "train-x7k2p-worker-0", "build-417":
        with pod_named(node, name):
            pass
    with db_0(node) as use:
        address = addresses_of(use.pod)
    wait_for(lambda: list(server.given().values()) == address, 5, server.given)


@pytest.mark.in_vm
def test_statefulset_on_ipvlan_keeps_its_lease(node):
    server = node.serve("--dhcp-sequential-ip")
    node.start_networks(BY_DHCP | {"type": "ipvlan"})
    with db_0(node) as use:
        first = addresses_of(use.pod)
    with pod_named(node, "web-1"), db_0(node, device="lan-1") as use:
        assert addresses_of(use.pod) == first
    wait_for(lambda: list(server.given().values()) == first, 5, server.given)


@pytest.mark.parametrize(
    ("setting", "name"), [("pod", "db-0"), ("podAndNamespace", "db-0-shop"), ("none", "*")]
)
def test_host_name(node, setting, name):
    server = node.serve()
    node.start_networks(BY_DHCP | {"dhcpHostName": setting})
    with db_0(node, namespace="shop"):
        pass
    assert [line.split()[3] for line in server.leases.read_text().splitlines()] == [name]


def test_client_identifier_that_is_the_mac_address(node):
    server = node.serve(*RENEWS_SOON)
    node.start_networks(BY_DHCP | {"dhcpClientID": "mac"})
    with pod_named(node, "web") as use:
        mac, n_acks = use.pod.links()["net1"]["address"], server.count("DHCPACK")
        node.change_spec(networks=[BY_DHCP])
        use.attach()
        node.restart("ipam-dhcp")
        wait_for(lambda: server.count("DHCPACK") > n_acks, 10, "a renewal")
        assert [line.split()[4] for line in server.leases.read_text().splitlines()] == [f"01:{mac}"]
    wait_for(lambda: not server.leases.read_text(), 5, "the release")
