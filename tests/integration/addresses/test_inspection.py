# SPDX-License-Identifier: Apache-2.0
"""What netclaim finds out about a link after its pod has started."""

import json
import subprocess

import pytest

import netclaim as nc
from dhcpd import Dhcpd
from lan_node import NETWORK, LanNode, addresses_of, drop_foreign_macs, kinds, network_ready, way
from procs import wait_for
from slow_host import SlowHost
from world import FORWARDING, LAN, NODE, PEER, ROUTER, UPLINK, WIRE, configure, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

OWN = "192.0.2.200"
READY = ("True", "Attached")


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def wait_inspected(node):
    wait_for(lambda: not node.rows()[0].get("InspectionDue"), 20, "the inspection")


def published(use):
    return sorted(ip.partition("/")[0] for ip in use.claim.status[0]["networkData"]["ips"])


def test_healthy_link_is_announced_once_more(node, world):
    node.start_networks(NETWORK)
    with SlowHost(world, OWN, None) as listener, node.use("lan-0") as use:
        wait_for(lambda: listener.announcements, 5, "the first announcement")
        reaches(use.pod, ROUTER[0])
        wait_for(lambda: listener.announcements > 2, 20, "the inspection's")
        wait_inspected(node)
        assert not kinds(node) and network_ready(use) == READY


def test_late_conflict_is_reported_while_it_lasts(node, world):
    node.start_networks(NETWORK, statd=("--watch-interval", "3"))
    with node.use("lan-0") as use:
        with SlowHost(world, OWN, 0.15):
            wait_for(lambda: kinds(node) == ["address-conflict"], 20, "the conflict")
            assert world.host.links()[UPLINK]["address"] in node.statctl("status")
            assert use.claim.status[0]["conditions"][0]["reason"] == "AddressConflict"
        wait_for(lambda: not kinds(node), 20, "its end")


@pytest.mark.parametrize("restarts", [False, True], ids=["running", "restarted"])
def test_port_that_drops_foreign_mac_addresses(node, world, restarts):
    drop_foreign_macs(world)
    node.start_networks(NETWORK)
    with node.use("lan-0") as use:
        wait_for(lambda: kinds(node) == ["router-silent"], 20, "the problem")
        assert network_ready(use) == ("False", "RouterSilent")
        assert "ipvlan" in node.statctl("status")
        if restarts:
            node.kill("statd")
        world.peer.run("nft", "delete table netdev port")
        if restarts:
            node.restart("statd")
            use.attach()
        wait_for(lambda: network_ready(use) == READY and not kinds(node), 20, "its end")
        if not restarts:
            node.statd.wait_log("the problem router-silent is over")


def test_router_that_is_off_is_not_blamed_on_the_pod(node, world):
    node.start_networks(NETWORK)
    assert reaches(world.node, ROUTER[0])
    with node.use("lan-0"):
        world.peer.ip(f"address delete {ROUTER[0]}/24 dev router")
        wait_inspected(node)
        assert not kinds(node)


@pytest.mark.parametrize(
    ("end", "states", "fault"),
    [
        ("far", "down up", "has lost its carrier repeatedly"),
        ("near", "down up", "was set down repeatedly"),
        ("near", "up down", "was set down repeatedly"),
    ],
)
def test_parent_that_flaps(node, world, end, states, fault):
    """The fault does not depend on the state in which netclaim happens to find the parent."""
    node.start_networks(NETWORK)
    host, link = (world.node, UPLINK) if end == "near" else (world.peer, f"far-{UPLINK}")

    def flap_and_look():
        host.run("sh", "-c", f"printf 'link set {link} %s\n' {states} | ip -batch -")
        return fault in json.dumps(node.rows(nc.DEVICES))

    wait_for(flap_and_look, 20, "the fault")


@pytest.mark.parametrize("restarts", [False, True], ids=["running", "restarted"])
def test_parent_without_a_carrier(node, world, restarts):
    node.start_networks(NETWORK)
    with node.use("lan-0") as use:
        wait_inspected(node)
        world.peer.ip(f"link set far-{UPLINK} down")
        wait_for(lambda: network_ready(use) == ("False", "NoCarrier"), 20, "the condition")
        lost_at = use.claim.status[0]["conditions"][1]["lastTransitionTime"]
        assert f"parent {UPLINK} has no carrier" in node.statctl("allocations", "-o", "wide")
        assert "name-of-pod" in "".join(node.notes())
        if restarts:
            node.kill("statd")
            node.kill("dmgr-macvlan")
        world.peer.ip(f"link set far-{UPLINK} up")
        if restarts:
            node.restart("statd", "dmgr-macvlan")
            use.attach()
        wait_for(lambda: network_ready(use) == READY and not kinds(node), 30, "the carrier")
        if not restarts:  # a new statd does not know of an outage that is over
            assert use.claim.status[0]["conditions"][1]["lastTransitionTime"] >= lost_at


# --- router advertisements ------------------------------------------------------------------------


def advertise(node, world, *more):
    world.peer.run("sysctl", "-w", *FORWARDING)
    node.serve("--enable-ra", "--dhcp-range=2001:db8:1::,ra-only", "--ra-param=router,4,600", *more)


@pytest.mark.parametrize("is_late", [False, True], ids=["before the pod", "after the inspection"])
def test_advertised_address_is_in_the_status(node, world, is_late):
    node.start_networks(NETWORK | {"routerAdvertisements": True})
    if not is_late:
        advertise(node, world)
    with node.use("lan-0") as use:
        if is_late:
            wait_inspected(node)
            advertise(node, world)
        wait_for(lambda: len(published(use)) == 2, 30, "the address")
        assert published(use) == sorted(addresses_of(use.pod))
        assert way(use.pod, NODE[1]) == "eth0"
        node.restart("statd")
        use.attach()
        use.pod.ip(f"address delete {published(use)[1]}/64 dev net1")
        use.pod.run("sysctl", "-w", "net.ipv6.conf.net1.accept_ra=0")
        wait_for(lambda: published(use) == sorted(addresses_of(use.pod)), 10, "the change")


def test_network_refuses_advertisements(node, world, rundir):
    world.cable("second")
    configure(world.node, "link set second up", "link show second")
    world.peer.run("sysctl", "-w", *FORWARDING)
    world.peer.ip(f"address add fe80::1/64 dev {WIRE} nodad")
    router = Dhcpd(rundir, world.peer, WIRE).start("--enable-ra", "--dhcp-range=fd00:8::,ra-only")
    world.callback(router.stop)
    wire = {"parent": "second", "subnet": "10.8.0.0/24", "gateway": PEER[0]}
    refusing = wire | {"name": "shut", "range": "10.8.0.20", "routerAdvertisements": False}
    node.start_networks(
        refusing, wire | {"name": "open", "range": "10.8.0.30", "routerAdvertisements": True}
    )
    with node.use("shut-0") as shut, node.use("open-0") as other:
        wait_for(lambda: len(published(other)) == 2, 30, "the other pod's address")
        assert addresses_of(shut.pod) == published(shut) == ["10.8.0.20"]
        node.change_spec(networks=[refusing, refusing | {"name": "open", "range": "10.8.0.30"}])
        other.attach()
        wait_for(lambda: published(other) == ["10.8.0.30"], 10, "the end of that address")
        assert "fd00:8:" not in other.pod.ip("-6 route show table all dev net1")
        assert "default" not in other.pod.ip("-6 route show table all dev net1")


def test_network_without_addresses_refuses_advertisements(node, world):
    advertise(node, world)
    node.start_networks({"name": "lan"})
    with node.use("lan-0") as use:

        def routes():
            return use.pod.ip("-6 route show dev net1")

        wait_for(lambda: addresses_of(use.pod) and "default" in routes(), 30, "an advertisement")
        node.change_spec(networks=[{"name": "lan", "routerAdvertisements": False}])
        use.attach()
        wait_for(lambda: not addresses_of(use.pod) and "2001:" not in routes(), 5, routes)
        assert "default" not in routes()


def test_advertised_prefix_without_an_address_is_removed(node, world):
    node.start_networks(NETWORK | {"routerAdvertisements": True})
    with node.use("lan-0") as use:

        def routes():
            return use.pod.ip("-6 route show dev net1")

        use.pod.run("sysctl", "-w", "net.ipv6.conf.net1.autoconf=0")
        world.peer.ip(f"address add fd00:7::1/64 dev {LAN} nodad")
        advertise(node, world, "--dhcp-range=fd00:7::,ra-only")
        wait_for(lambda: "2001:db8:1::/64" in routes() and "fd00:7::/64" in routes(), 30, routes)
        use.pod.ip("address add fd00:7::5/64 dev net1 nodad")
        use.pod.ip("route add fd00:6::/64 dev net1 proto kernel metric 256 expires 600")
        node.change_spec(networks=[NETWORK | {"routerAdvertisements": False}])
        use.attach()
        wait_for(lambda: "2001:db8:1::/64" not in routes(), 5, routes)
        assert all(own in routes() for own in ("fd00:6::/64", "fd00:7::/64", "fe80::/64"))


# --- the state directory --------------------------------------------------------------------------


def test_full_state_directory_is_reported(node):
    node.state_dir.mkdir(parents=True, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "none", node.state_dir], check=True)
    try:
        node.start_networks(NETWORK)
        wait_for(lambda: "not published" not in str(node.status()["missing"]), 10, "the slices")
        before = node.status()["missing"]
        filler = node.state_dir / "filler"
        subprocess.run(["cp", "/dev/zero", filler], check=False, capture_output=True)
        assert f"{node.state_dir} is full" in "".join(node.status()["missing"])
        filler.unlink()
        assert node.status()["missing"] == before
    finally:
        subprocess.run(["umount", "--lazy", node.state_dir], check=True)
