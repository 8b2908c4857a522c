# SPDX-License-Identifier: Apache-2.0
"""A device in a pod that has eth0 and default routes: packets arrive by both interfaces."""

import pytest

from dhcpd import Dhcpd
from known_defects import raise_route_conflict, route_conflict
from procs import patient, wait_for
from world import NODE, OUTSIDE, PEER, WIRE, NamedPod, reaches

pytestmark = pytest.mark.needs_root

FROM_POOL = {"podIfName": "net1", "interface": {"addressPool": "office"}}


def ping(*routes):
    """A command that ends with 0 if each (address, interface) answers by that interface."""
    steps = [
        f"ip route get {address} | grep ' dev {link} '\n"
        f"until busybox ping -c1 -W1 {address}; do :; done"
        for address, link in routes
    ]
    return "timeout", patient(10), "sh", "-exc", "\n".join(steps)


def check_both_networks(machine, parameters, *peers):
    routes = [(address, "net1") for address in peers] + [(address, "eth0") for address in OUTSIDE]
    ran = machine.run(machine.world.pod(), parameters, *ping(*routes))
    raise_route_conflict(ran.stderr)
    assert ran.returncode == 0, ran.stderr


@pytest.fixture
def server(rundir, world):
    """dnsmasq on the peer, not started."""
    made = Dhcpd(rundir, world.peer, WIRE)
    yield made
    made.stop()


def test_pods_reach_the_node_each_other_and_the_outside(world):
    one, other = world.pod(), world.pod(NamedPod)
    for address in (*NODE, *other.addresses, *OUTSIDE):
        wait_for(lambda address=address: reaches(one, address), what=f"an answer of {address}")


def test_addresses_of_the_claim(machine):
    machine.start()
    addresses = ["10.8.0.5/24", {"address": "fd00:8::5/64", "noDAD": True}]
    parameters = {"podIfName": "net1", "interface": {"addresses": addresses}}
    check_both_networks(machine, parameters, *PEER)


def test_dhcp_server_without_a_router(machine, server):
    server.start("--dhcp-option=option:router")
    machine.start([{"name": "office", "dhcp": {}}])
    check_both_networks(machine, FROM_POOL, PEER[0])


@route_conflict
@pytest.mark.parametrize("more", [{}, {"routes": []}], ids=["plain", "claim without routes"])
def test_dhcp_server_that_names_a_router(machine, server, more):
    server.start()
    machine.start([{"name": "office", "dhcp": {}}])
    check_both_networks(machine, FROM_POOL | more, PEER[0])


@pytest.mark.parametrize(
    "routed", [False, pytest.param(True, marks=route_conflict)], ids=["plain", "default"]
)
@pytest.mark.parametrize(
    "subnet, everything, peer",
    [("10.8.0.0/24", "0.0.0.0/0", PEER[0]), ("fd00:8::/64", "::/0", PEER[1])],
    ids=["ipv4", "ipv6"],
)
def test_ipam_plugin(machine, subnet, everything, peer, routed):
    ipam = {"type": "host-local", "dataDir": str(machine.directory / "cni"), "subnet": subnet}
    if routed:
        ipam["routes"] = [{"dst": everything}]
    machine.start([{"name": "office", "ipam": ipam}])
    check_both_networks(machine, FROM_POOL, peer)


@route_conflict
def test_two_devices_from_a_pool_with_a_route(machine, world):
    """Both get the pool's route, and no claim can avoid that."""
    ranges = [{"subnet": "10.8.0.0/24", "gateway": PEER[0]}]
    routes = [{"destination": "172.20.0.0/16", "gateway": PEER[0]}]
    machine.start([{"name": "office", "ranges": ranges, "routes": routes}])
    parameters = {"interface": {"addressPool": "office"}}
    ran = machine.run(world.pod(), parameters, "ip", "route", "get", "172.20.0.1", count=2)
    raise_route_conflict(ran.stderr)
    assert ran.returncode == 0 and f"via {PEER[0]}" in ran.stdout, ran.stderr
