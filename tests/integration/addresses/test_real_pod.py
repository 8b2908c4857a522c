# SPDX-License-Identifier: Apache-2.0
"""Addresses in a pod that has eth0 and default routes.

The pod's first command sends one packet, with no second try. Afterwards the pod is as it was.
"""

import concurrent.futures
import json
import re
import subprocess

import pytest
import yaml

from dhcpd import Dhcpd
from procs import ROOT, patient, wait_for
from world import NODE, OUTSIDE, PEER, WIRE, NamedPod, configure, reaches

pytestmark = pytest.mark.needs_root

SUBNETS = ("10.8.0.0/24", "fd00:8::/64")
OWN = ("10.8.0.5", "fd00:8::5")
BOTH = [f"{OWN[0]}/24", f"{OWN[1]}/64"]
RANGES = [{"subnet": subnet, "gateway": peer} for subnet, peer in zip(SUBNETS, PEER, strict=True)]
DEFAULTS = [{"destination": "default", "gateway": peer} for peer in PEER]
DHCP = {"name": "office", "dhcp": {}}
FAMILIES = pytest.mark.parametrize("family", [0, 1], ids=["ipv4", "ipv6"])


def link(**options):
    return {"podIfName": "net1", "interface": options}


FROM_POOL = link(addressPool="office")


def ping(address, source=None):
    """An address that is tentative, or a link without a carrier, fails at once or loses it."""
    return f"busybox ping -c1 -W{patient(3):.0f} {f'-I {source} ' if source else ''}{address}"


def leaves_by(name, *addresses):
    return [f"ip route get {address} | grep ' dev {name} '" for address in addresses]


def routing_of(pod):
    shown = (pod.ip(f"{family} {what}") for family in ("-4", "-6") for what in ("rule", "route"))
    return "".join(shown)


def run(machine, parameters, *commands, pod=None, count=1):
    """Returns what the commands print."""
    pod = pod or machine.world.pod()
    before = routing_of(pod)
    ran = machine.run(pod, parameters, "sh", "-exc", "\n".join(commands), count=count)
    assert ran.returncode == 0, ran.stderr + ran.stdout
    assert routing_of(pod) == before
    return ran.stdout


def refusal(machine, parameters, pod=None):
    ran = machine.run(pod or machine.world.pod(), parameters, "true")
    assert ran.returncode != 0
    wait_for(lambda: machine.rows() == [], what=machine.rows)
    return ran.stderr


def check_both_networks(machine, parameters, *peers, pod=None):
    """Returns the addresses and routes of the link."""
    commands = [*map(ping, peers), "ip address show net1", "ip route show dev net1"]
    commands += ["ip -6 route show dev net1", *leaves_by("net1", *peers)]
    shown = run(machine, parameters, *commands, *leaves_by("eth0", *OUTSIDE), pod=pod)
    assert len(peers) == 1 and ":" not in peers[0] or "tentative" not in shown
    return shown


@pytest.fixture
def server(rundir, world):
    """dnsmasq on the peer, not started."""
    made = Dhcpd(rundir, world.peer, WIRE)
    yield made
    made.stop()


@pytest.fixture
def beside():
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        yield pool.submit


def test_pods_reach_the_node_each_other_and_the_outside(world):
    one, other = world.pod(), world.pod(NamedPod)
    for address in (*NODE, *other.addresses, *OUTSIDE):
        wait_for(lambda address=address: reaches(one, address), what=f"an answer of {address}")


# --- each kind of address


@pytest.mark.parametrize(
    "parameters",
    [
        link(addresses=BOTH),
        link(addresses=[BOTH[0], {"address": BOTH[1], "noDAD": True}]),
        {"podIfName": "net1", "ipv4Addr": BOTH[0], "ipv6Addr": BOTH[1]},
        FROM_POOL,
    ],
    ids=["static", "noDAD", "Cilium", "ranges"],
)
def test_both_families_in_a_pod_whose_new_links_have_no_ipv6(machine, world, parameters):
    machine.start([{"name": "office", "ranges": RANGES, "routes": DEFAULTS}])
    pod = world.pod()
    pod.run("sysctl", "-w", "net.ipv6.conf.default.disable_ipv6=1")
    check_both_networks(machine, parameters, *PEER, pod=pod)


@pytest.mark.parametrize(
    "parameters",
    [FROM_POOL, link(addressing="DHCP"), link(dhcp=True)],
    ids=["pool", "addressing", "dranet"],
)
def test_dhcp_server_that_names_a_router(machine, server, parameters):
    server.start("--dhcp-option=option:mtu,1400")
    machine.start([DHCP])
    shown = check_both_networks(machine, parameters, PEER[0])
    assert f"default via {PEER[0]} proto 110 metric 1" in shown and "mtu 1400" in shown
    assert machine.world.node.links()["fn0"]["mtu"] == 1500
    wait_for(lambda: server.given() == {}, what="the address's return")


@FAMILIES
def test_ipam_plugin_that_returns_a_default_route(machine, family):
    ipam = {"type": "host-local", "dataDir": str(machine.directory / "cni")}
    ipam |= {"subnet": SUBNETS[family], "routes": [{"dst": ("0.0.0.0/0", "::/0")[family]}]}
    machine.start([{"name": "office", "ipam": ipam}])
    assert f"default via {PEER[family]}" in check_both_networks(machine, FROM_POOL, PEER[family])


def advertise(server):
    server.netns.ip(f"address add fe80::8/64 dev {WIRE} nodad")
    server.netns.run("sysctl", "-w", "net.ipv6.conf.all.forwarding=1")
    server.start("--enable-ra", "--dhcp-range=fd00:8::,ra-only", f"--ra-param={WIRE},high,0,600")


def test_slaac(machine, server):
    """The router's preference is higher than that of the pod's own default route."""
    advertise(server)
    machine.start()
    shown = check_both_networks(machine, link(addressing="SLAAC"), PEER[1])
    assert "inet6 fd00:8::" in shown and "default via fe80::8" in shown


def test_unnumbered(machine, server):
    advertise(server)
    machine.start()
    parameters = link(addressing="Unnumbered") | {"routes": [{"destination": SUBNETS[0]}]}
    shown = run(
        machine, parameters, "ip address show net1", "cat /proc/sys/net/ipv6/conf/net1/accept_ra"
    )
    assert "scope global" not in shown and shown.endswith("\n0\n")


def test_example_of_the_manual(machine, world):
    page = (ROOT / "man/netclaim.5.scd").read_text()
    parameters = yaml.safe_load(re.search(r"```\n(parameters:\n.*?)```", page, re.DOTALL)[1])
    del parameters["parameters"]["vlan"]  # this adapter has none
    configure(world.peer, f"address add 10.0.0.1/24 dev {WIRE}")
    machine.start()
    check_both_networks(machine, parameters["parameters"], "10.0.0.1")


# --- routes


@pytest.mark.parametrize("source", ["ranges", "dhcp", "pool without routes"])
def test_no_routes(machine, server, source):
    server.start()
    pools = {"ranges": {"name": "office", "ranges": RANGES, "routes": DEFAULTS}, "dhcp": DHCP}
    machine.start([pools.get(source, DHCP | {"routes": []})])
    parameters = FROM_POOL | ({"routes": []} if source in pools else {})
    assert "default via" not in check_both_networks(machine, parameters, PEER[0])


def test_learnt_default_route_is_behind_one_with_a_higher_metric(machine, world):
    pod = world.pod()
    configure(pod, "route del default", "route add default via 10.244.0.1 metric 100")
    routes = [route | {"metric": 5} for route in DEFAULTS]
    machine.start([{"name": "office", "ranges": RANGES, "routes": routes}])
    check_both_networks(machine, FROM_POOL, *PEER, pod=pod)


@pytest.mark.parametrize("choice, name", [("Preferred", "net1"), ("None", "eth0")])
def test_claim_chooses_its_default_route(machine, choice, name):
    """The pool has gateways, and no routes."""
    machine.start([{"name": "office", "ranges": RANGES}])
    parameters = link(addressPool="office", defaultRoute=choice)
    commands = [*leaves_by(name, *OUTSIDE), *map(ping, OUTSIDE), "ip route show dev net1"]
    assert ("default" in run(machine, parameters, *commands)) == (choice == "Preferred")


@pytest.mark.parametrize("of", ["pool", "claim"])
def test_two_devices_with_the_same_route(machine, of):
    routes = [{"destination": "172.20.0.0/16", "gateway": PEER[0]}]
    machine.start([{"name": "office", "ranges": RANGES[:1], "routes": routes}])
    parameters = {"interface": {"addressPool": "office"}} | (
        {"routes": routes} if of == "claim" else {}
    )
    assert run(machine, parameters, "ip route show 172.20.0.0/16", count=2).count("via") == 2


@FAMILIES
def test_two_devices_in_one_subnet(machine, world, family):
    """The peer sees each address at its own device, and each reaches the outside by it."""
    machine.start([{"name": "office", "ranges": [RANGES[family]]}])
    macs = {name: world.node.links()[name]["address"] for name in ("fn0", "fn1")}
    own = dict(zip(macs, (PEER[family][:-1] + digit for digit in "23"), strict=True))
    commands = []
    for name, address in own.items():
        for target in PEER[family], OUTSIDE[family]:
            commands += [*leaves_by(name, f"{target} from {address}"), ping(target, address)]
    parameters = {"interface": {"addressPool": "office", "sourceRouting": True}}
    run(machine, parameters, *commands, *leaves_by("eth0", *OUTSIDE), count=2)
    assert {name: neighbor(world, address) for name, address in own.items()} == macs


# --- a link that takes its time, and its neighbors


def neighbor(world, address):
    entries = json.loads(world.peer.ip(f"-json neighbor show {address} dev {WIRE}"))
    return entries[0].get("lladdr") if entries else None


def wait_up(pod):
    wait_for(lambda: "UP" in pod.links().get("net1", {}).get("flags", ()), 10, "the link")


@pytest.mark.parametrize("late", [False, True], ids=["carrier", "late carrier"])
def test_neighbor_learns_a_reused_address(machine, world, beside, late):
    """The pod sends nothing. Its own permanent neighbor survives the announcement."""
    for address in OWN:
        world.peer.ip(f"neighbor add {address} lladdr 02:00:00:00:07:01 dev {WIRE} nud stale")
    machine.start()
    mac, pod = world.node.links()["fn0"]["address"], world.pod()
    if late:
        world.peer.ip("link set far-fn0 down")
    parameters = link(addresses=[BOTH[0], {"address": BOTH[1], "noDAD": True}])
    parameters["neighbors"] = [{"destination": "10.8.0.9", "hardwareAddr": "02:00:00:00:00:09"}]
    commands = "ip link show net1 | grep LOWER_UP", "ip neighbor show 10.8.0.9 | grep PERMANENT"
    running = beside(run, machine, parameters, *commands, pod=pod)
    if late:
        wait_up(pod)
        world.peer.ip("link set far-fn0 up")
    running.result()
    wait_for(lambda: {neighbor(world, address) for address in OWN} == {mac}, what="the new MAC")


@pytest.mark.slow
def test_link_without_a_carrier_does_not_stop_its_pod(machine, world):
    machine.start()
    world.peer.ip("link set far-fn0 down")
    run(machine, link(addresses=BOTH), "ip link show net1 | grep NO-CARRIER")
    machine.statd.wait_log("has no carrier, so the pod starts before its addresses can be used")


def test_address_that_another_host_has(machine):
    """The port of the peer's bridge may begin to forward only after the first solicitation."""
    machine.start()
    patient_dad = {"interfaceSysctlIPv6": {"dad_transmits": "3"}}
    said = refusal(machine, link(addresses=[f"{PEER[1]}/64"]) | patient_dad)
    assert f"cannot have the static address {PEER[1]}/64, because the host" in said
    machine.change_pool(limits=[{}])  # only the kernel's check is left
    said = refusal(machine, link(addresses=[f"{PEER[1]}/64"]) | patient_dad)
    assert f"another host in its network has the address {PEER[1]}/64" in said


def test_pod_that_waits_for_a_router_delays_no_other(machine, world, server, beside):
    machine.start()
    pod = world.pod()
    waiting = beside(run, machine, link(addressing="SLAAC"), ping(PEER[1]), pod=pod)
    wait_up(pod)
    check_both_networks(machine, link(addresses=BOTH[:1]), PEER[0])
    machine.statd.wait_log("waiting for a router to advertise the prefix of device", 10)
    assert not waiting.done()
    advertise(server)
    waiting.result()


def test_no_router(machine):
    machine.start()
    assert "no router has advertised a prefix" in refusal(machine, link(addressing="SLAAC"))


@pytest.mark.second_tier("an address that does not come")
def test_port_with_spanning_tree(machine, world, server):
    """The kernel's own: a port listens for 15 s and learns for 15 s before it forwards."""
    configure(world.peer, f"link set {WIRE} type bridge stp_state 1 forward_delay 1500")
    server.start()
    machine.start([DHCP])
    assert "inet 10.8.0." in run(machine, FROM_POOL, "ip address show net1")
    assert server.count("DHCPDISCOVER") == 1


# --- a DHCP server that errs


def holding(machine, parameters):
    """A command that has a device until its input ends; it has printed the device's addresses."""
    argv = machine.command(machine.world.pod(), parameters, "sh", "-c", "ip -br a show net1; cat")
    return subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


@pytest.mark.slow
def test_server_offers_an_address_that_another_device_has(machine, server):
    """The client declines it, and takes the next one."""
    server.start("--dhcp-sequential-ip", addresses="10.8.0.10,10.8.0.11")
    machine.start([DHCP])
    with holding(machine, link(addresses=["10.8.0.10/24"])) as first:
        assert "10.8.0.10/24" in first.stdout.readline()
        assert "inet 10.8.0.11/24" in check_both_networks(machine, FROM_POOL, PEER[0])
    assert server.count("DHCPDECLINE") == 1


@pytest.mark.second_tier("an address that does not come")
def test_server_has_no_other_address(machine, server):
    server.start(addresses="10.8.0.10,10.8.0.10")
    machine.start([DHCP])
    with holding(machine, FROM_POOL) as first:
        assert "10.8.0.10/24" in first.stdout.readline()
        server.stop()
        server.leases.unlink()
        server.start(addresses="10.8.0.10,10.8.0.10")
        said = machine.run(machine.world.pod(), FROM_POOL, "true").stderr
        assert f"DHCP server {PEER[0]} has given 10.8.0.10, which another device has" in said
        assert server.given() == {} and len(machine.rows()) == 1


def test_reservation_is_not_blocked_by_a_lease_that_was_not_released(machine, world, server):
    reservation = f"--dhcp-host={world.node.links()['fn0']['address']},10.8.0.7"
    server.start(reservation)
    machine.start([DHCP])
    with holding(machine, FROM_POOL) as first:
        assert "10.8.0.7/24" in first.stdout.readline()
        server.stop()
    server.start(reservation)
    assert "inet 10.8.0.7/24" in check_both_networks(machine, FROM_POOL, PEER[0])
