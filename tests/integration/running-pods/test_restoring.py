# SPDX-License-Identifier: Apache-2.0
"""netclaim restores a running pod's addresses and nftables, unless the pod means to do without."""

import contextlib
import socket
import subprocess

import pytest

from lan_node import NETWORK, OF_POOL, RANGE, RANGE6, LanNode, addresses_of, kinds, network_ready
from nsfd import Netns
from procs import BUILD, STATD_USER, wait_for
from scrape import ENDPOINT, Metrics
from world import (
    HOST,
    OUTSIDE,
    ROUTER,
    UPLINK,
    add_guest,
    configure,
    reaches,
    source_seen,
)

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]
variant = pytest.mark.second_tier("the watch")

OWN = "192.0.2.200"
FAR = f"{OUTSIDE[0]}/32"
ROUTED = NETWORK | {"gateway": ROUTER[0], "routes": [{"destination": FAR}]}
FILTERED = ROUTED | {"antiSpoofing": True, "ingress": [{"ports": [{"protocol": "UDP"}]}]}
POOL = {"ranges": [RANGE | {"rangeStart": OWN}]}
FLUSH = "address flush dev net1"
ADDRESSES, TABLES = "has restored the interface's addresses", "has restored its tables"
READY = ("True", "Attached")


@pytest.fixture
def node(procs, rundir, world):
    yield LanNode(procs, rundir, world)
    procs.finish()  # while the simulation of a NIC answers system calls
    procs.all.clear()


def start(node, network, interval=0.3):
    node.start_networks(network, statd=("--watch-interval", str(interval)))


def start_counting(node, network, interval):
    """For wait_looks()."""
    node.start_networks(network, statd=("--watch-interval", str(interval), *ENDPOINT))


def wait_restored(node, what, times=1, seconds=10):
    wait_for(lambda: node.statd.log.count(what) == times, seconds, lambda: node.statd.log)


def wait_looks(n):
    first = Metrics().value("netclaim_watch_looks_total")
    wait_for(lambda: Metrics().value("netclaim_watch_looks_total") >= first + n, 30, f"{n} looks")


def is_routed(world, use, address=OWN, outside=OUTSIDE[0]):
    """Whether connections in both directions between the pod and a host behind the router work."""
    return (
        source_seen(use.pod, world.peer, outside, seconds=1) == address
        and source_seen(world.peer, use.pod, address, outside, seconds=1) == outside
    )


# --- addresses


def test_address_and_routes_come_back(node, world):
    start(node, ROUTED)
    with node.use("lan-0") as use:
        use.pod.ip(FLUSH)
        wait_restored(node, ADDRESSES)
        assert is_routed(world, use) and reaches(world.host, OWN)
        assert f"removed the address {OWN}/24" in node.statd.log and not kinds(node)
        wait_for(lambda: use.claim.status[0]["networkData"].get("ips"), 5, "the claim's status")


@variant
@pytest.mark.parametrize("command", [FLUSH, f"-6 {FLUSH} scope global"])
def test_addresses_of_both_families_come_back(node, world, command):
    routes = [{"destination": FAR}, {"destination": f"{OUTSIDE[1]}/128"}]
    start(node, ROUTED | {"ranges": [RANGE6], "routes": routes, "antiSpoofing": True})
    with node.use("lan-0") as use:
        before = addresses_of(use.pod)
        use.pod.ip(command)
        wait_restored(node, ADDRESSES)
        for own, outside in zip(before, OUTSIDE, strict=True):
            wait_for(lambda a=own, b=outside: is_routed(world, use, a, b), 10, own)
        assert "fe80::" in use.pod.ip("address show net1") and not kinds(node)


@variant
def test_leased_address_comes_back(node, world):
    node.serve()
    start(node, {"name": "lan", "dhcp": True})
    with node.use("lan-0") as use:
        (leased,) = addresses_of(use.pod)
        use.pod.ip(FLUSH)
        wait_restored(node, ADDRESSES)
        assert source_seen(world.peer, use.pod, leased, OUTSIDE[0]) == OUTSIDE[0]


@variant
@pytest.mark.parametrize("kind", ["vf", "nic", pytest.param("ipvlan", marks=pytest.mark.in_vm)])
def test_address_of_another_kind_of_device_comes_back(node, world, kind):
    node.start_on_lan(kind, POOL, statd=("--watch-interval", "0.3"))
    with node.claim(OF_POOL) as use:
        (own,) = addresses_of(use.pod)
        use.pod.ip(FLUSH)
        wait_restored(node, ADDRESSES)
        assert reaches(world.host, own)


def test_address_stays_away_while_another_host_has_it(node, world):
    start(node, ROUTED)
    with node.use("lan-0") as use:
        use.pod.ip("link set net1 down")  # so that it is not restored in between
        use.pod.ip(FLUSH)
        world.host.ip(f"address add {OWN}/24 dev {UPLINK}")
        use.pod.ip("link set net1 up")
        # an inspection may report the other host, too
        wait_for(
            lambda: "altered" in kinds(node) and network_ready(use)[0] == "False", 10, node.rows
        )
        problems = {problem["kind"]: problem["message"] for problem in node.rows()[0]["Problems"]}
        assert world.host.links()[UPLINK]["address"] in problems["altered"]
        assert not addresses_of(use.pod)
        world.host.ip(f"address delete {OWN}/24 dev {UPLINK}")
        wait_for(lambda: network_ready(use) == READY, 10, node.rows)
        assert is_routed(world, use) and not kinds(node)


def test_program_that_keeps_removing_the_address_is_reported(node, world):
    start(node, ROUTED, 0.5)
    with node.use("lan-0") as use:
        for times in 1, 2, 3:
            use.pod.ip(FLUSH)
            wait_restored(node, ADDRESSES, times)
        use.pod.ip(FLUSH)
        wait_for(lambda: network_ready(use) == ("False", "DeviceAltered"), 10, node.rows)
        assert not reaches(world.host, OWN) and "again and again" in node.statctl("status")
        wait_restored(node, ADDRESSES, 4, 20)  # after the pause
        wait_for(lambda: network_ready(use) == READY, 5, node.rows)
        assert is_routed(world, use) and not kinds(node)


def test_watch_false_ends_the_report_of_a_missing_address(node, world):
    start(node, ROUTED)
    with node.use("lan-0") as use:
        use.pod.ip("link set net1 down")
        use.pod.ip(FLUSH)
        world.host.ip(f"address add {OWN}/24 dev {UPLINK}")
        use.pod.ip("link set net1 up")
        wait_for(lambda: "altered" in kinds(node), 10, node.rows)
        node.set_spec(networks=[ROUTED | {"watch": False}])
        options = "--config", node.config_path, "--runtime-dir", node.runtime_dir
        subprocess.run([BUILD / "statd", "--reload", *options, "--user", STATD_USER], check=True)
        wait_for(lambda: "altered" not in kinds(node), 3, node.rows)
        assert not addresses_of(use.pod)


TAKEOVERS = {
    "down": ["link set net1 down", FLUSH],
    "bridge": ["link add br0 up type bridge", "link set net1 master br0", FLUSH],
    "renamed": ["link set net1 down", FLUSH, "link set net1 name data0", "link set data0 up"],
    "MAC address": ["link set net1 address 02:00:00:00:99:02", FLUSH],
    "other address": ["address add 10.99.0.1/24 dev net1", f"address delete {OWN}/24 dev net1"],
    "loopback": [f"address add {OWN}/32 dev lo", FLUSH],
    "routed on": ["link add tap0 up type veth", f"route add {OWN}/32 dev tap0", FLUSH],
    "child": ["link add link net1 name child up type macvlan mode bridge", FLUSH],
    "promiscuous": ["link set net1 promisc on", FLUSH],
    "no ARP": ["link set net1 arp off", FLUSH],
    "packet socket": [FLUSH],
}


@pytest.mark.parametrize(
    "how", [pytest.param(how, marks=() if how == "packet socket" else variant) for how in TAKEOVERS]
)
def test_pod_that_uses_its_link_in_its_own_way_is_left_alone(node, how):
    start_counting(node, ROUTED, 0.1)
    with node.use("lan-0") as use, contextlib.ExitStack() as sockets:
        if how == "packet socket":  # as gVisor and VPP have
            with use.pod.entered():
                stack = sockets.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_RAW))
                stack.bind(("net1", 3))
        configure(use.pod, *TAKEOVERS[how])
        wait_looks(12)
        assert f"{OWN}/24" not in use.pod.ip("address show")
        assert not kinds(node) and node.statd.complaints == []


def test_guest_keeps_the_address(node, world):
    node.start_on_lan("vf", POOL, statd=("--watch-interval", "0.05", *ENDPOINT))
    with node.claim(OF_POOL) as use, Netns() as guest:
        add_guest(use.pod, guest, f"{OWN}/24")
        wait_looks(40)
        assert source_seen(world.host, guest, OWN) == HOST[0]
        assert f"{OWN}/24" not in use.pod.ip("address show")
        assert not kinds(node) and node.statd.complaints == []


# --- nftables


@pytest.mark.parametrize(
    "command",
    [
        "flush ruleset",
        "flush chain inet netclaim-net1 ingress",
        pytest.param("flush table inet netclaim-net1", marks=variant),
        pytest.param("add table inet netclaim-net1 { flags dormant; }", marks=variant),
    ],
)
def test_filter_comes_back(node, world, command):
    start_counting(node, FILTERED, 0.3)
    with node.use("lan-0") as use:
        before = sorted(use.pod.run("nft", "list tables").splitlines())
        use.pod.run("nft", command)
        wait_restored(node, TABLES)
        assert not source_seen(world.host, use.pod, OWN, seconds=0.3)
        assert source_seen(use.pod, world.host, HOST[0]) == OWN
        assert sorted(use.pod.run("nft", "list tables").splitlines()) == before
        wait_looks(2)
        assert node.statd.log.count(TABLES) == 1 and not kinds(node)


def test_firewall_that_keeps_flushing_is_reported(node, world):
    start(node, FILTERED, 1)
    with node.use("lan-0") as use:
        for times in 1, 2, 3:
            use.pod.run("nft", "flush ruleset")
            wait_restored(node, TABLES, times)
        use.pod.run("nft", "flush ruleset")
        wait_for(lambda: use.claim.status[0]["conditions"][0]["reason"] == "DeviceAltered", 10, "")
        assert "packet filter" in use.claim.status[0]["conditions"][0]["message"]
        assert network_ready(use) == READY and source_seen(world.host, use.pod, OWN) == HOST[0]
        node.restart("statd")
        use.attach()
        wait_for(lambda: use.claim.status[0]["conditions"][0]["reason"] == "Ready", 10, node.rows)
        assert not source_seen(world.host, use.pod, OWN, seconds=0.3)
