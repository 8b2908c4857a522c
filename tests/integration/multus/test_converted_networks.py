# SPDX-License-Identifier: Apache-2.0
"""A pod of a converted network, compared with one for which Debian's CNI plugins have run.

Each difference that the comparison allows is in the section CONVERSION of statctl(1).
"""

import json
import socket
import subprocess

import pytest

import netclaim as nc
from adapter_node import PEER as PEER_IN_VLAN
from adapters import Simulation
from cni_plugins import PLUGINS, pod_of_plugins
from definitions import COMPLETE, Converted, definition
from dhcpd import Dhcpd
from lan_node import addresses_of
from node_builder import Node
from procs import is_listening, wait_for
from sysfs_tree import SysfsTree
from world import NODE, OUTSIDE, PEER, WIRE, configure, reaches

pytestmark = pytest.mark.needs_root

PARENT = "lan0"
MACVLAN = {"type": "macvlan", "master": PARENT}
BRIDGE = {"type": "bridge", "bridge": "br0"}
SUBNETS = ("10.8.0.0/24", "fd00:8::/64")
ROUTES = [{"dst": "0.0.0.0/0"}, {"dst": "10.9.0.0/16", "gw": "10.8.0.9"}]
RANGE = {"type": "host-local", "subnet": SUBNETS[0], "rangeStart": "10.8.0.50", "routes": ROUTES}
DUAL = {
    "type": "host-local",
    "ranges": [[{"subnet": subnet}] for subnet in SUBNETS],
    "routes": [{"dst": "10.9.0.0/16"}, {"dst": "fd00:9::/64"}, {"dst": "239.0.0.0/8"}],
}
STATIC = {
    "type": "static",
    "addresses": [{"address": "10.8.0.7/24", "gateway": PEER[0]}, {"address": "fd00:8::7/64"}],
    "routes": [{"dst": "10.9.0.0/16"}, {"dst": "fd00:9::/64"}],
}
SYSCTLS = {"net.ipv4.conf.IFNAME.arp_filter": "1", "net.ipv6.neigh.IFNAME.mcast_solicit": "7"}
TUNING = {"type": "tuning", "mtu": 1300, "promisc": True, "allmulti": True, "sysctl": SYSCTLS}
SBR = {"type": "sbr"}
MAC = {"mac": "02:00:00:00:00:0a"}
BY_ROUTER = [{"dst": "0.0.0.0/0", "gw": PEER[0]}, {"dst": "fd00:9::/64", "gw": PEER[1]}]
# A pod's annotation asks for these addresses where the plugin static has none.
ASKED = ["10.8.0.20/24", "fd00:8::20/64"]
DESTINATIONS = ("10.8.0.30", "10.9.0.7", "fd00:8::30", "fd00:9::7", *OUTSIDE)
OPTION_121 = "--dhcp-option=121,10.9.0.0/16,10.8.0.9"


def annotated(*routes):
    return MACVLAN | {"capabilities": {"ips": True}, "ipam": {"type": "static", "routes": routes}}


CHAINS = {
    "host-local": [MACVLAN | {"mtu": 1400, "ipam": RANGE}],
    "two-families": [MACVLAN | {"mode": "private", "ipam": DUAL}],
    "static": [MACVLAN | MAC | {"ipam": STATIC}],
    "no-ipam": [MACVLAN | {"mode": "vepa"}],
    "default-parent": [{"type": "macvlan"}],
    "passthru": [MACVLAN | {"mode": "passthru", "ipam": RANGE}],
    "dhcp": [MACVLAN | {"ipam": {"type": "dhcp"}}],
    "tuning": [MACVLAN | {"ipam": RANGE}, TUNING | MAC],
    "sbr": [MACVLAN | {"ipam": RANGE}, SBR],
    "static-sbr": [
        MACVLAN | {"ipam": {"type": "static", "addresses": STATIC["addresses"][:1]}},
        SBR,
    ],
    "annotation": [annotated(ROUTES[1], {"dst": "fd00:9::/64"})],
    "annotation-default": [annotated(BY_ROUTER[0])],
    "annotation-sbr": [annotated(*BY_ROUTER), SBR],
    "annotation-sbr-no-router": [annotated(), SBR],
    "dhcp-121": [MACVLAN | {"ipam": {"type": "dhcp", "request": [{"option": "121"}]}}],
    "dhcp-sbr": [MACVLAN | {"ipam": {"type": "dhcp"}}, SBR],
    "sysctl-of-net1": [
        MACVLAN,
        {"type": "tuning", "sysctl": {"net.ipv4.conf.net1.arp_filter": "1"}},
    ],
    "bridge": [BRIDGE | {"mtu": 1400, "ipam": RANGE}],
    "annotation-bridge": [annotated(*BY_ROUTER) | BRIDGE | {"master": None}, SBR],
    "host-device": [{"type": "host-device", "device": PARENT, "ipam": RANGE}],
    "ipvlan": [{"type": "ipvlan", "master": PARENT, "ipam": RANGE}],
    "ipvlan-l3": [{"type": "ipvlan", "master": PARENT, "mode": "l3", "ipam": STATIC}],
    "vlan": [{"type": "vlan", "master": PARENT, "vlanId": 20, "ipam": RANGE}],
}
NEED_VM = ("ipvlan", "ipvlan-l3", "vlan")


def serve_dhcp(world, rundir, options):
    """Starts a server with one address, and the plugin's daemon. Returns the daemon's socket."""
    server = Dhcpd(rundir, world.peer, WIRE)
    world.callback(server.stop)
    server.start(*options, addresses="10.8.0.77,10.8.0.77")
    path = rundir / "cni-dhcp.sock"
    daemon = subprocess.Popen(world.node.inside(f"{PLUGINS}/dhcp", "daemon", "-socketpath", path))
    world.callback(daemon.wait)
    world.callback(daemon.terminate)
    wait_for(lambda: is_listening(path), 10, "the socket of the plugin's daemon")
    return str(path)


def with_own_files(plugins, world, rundir):
    """The plugins keep their state in the test's directory."""
    state = {"dataDir": str(rundir / "cni")}
    main, *others = plugins
    ipam = main.get("ipam", {})
    if ipam.get("type") == "host-local":
        main = main | {"ipam": ipam | state}
    elif ipam.get("type") == "dhcp":
        path = serve_dhcp(world, rundir, [OPTION_121] if "request" in ipam else [])
        main = main | {"ipam": ipam | {"daemonSocketPath": path}}
    return [main, *(each | state if each["type"] == "tuning" else each for each in others)]


def routes_of(pod, table, families=(4, 6)):
    """Without metrics. The kernel adds the routes of link-local addresses in its own time."""
    listed = [pod.ip(f"-j -{family} route show table all dev net1") for family in families]
    return sorted(
        (route["dst"], route.get("gateway", ""))
        for text in listed
        for route in json.loads(text)
        if route.get("table", "main") == table and route["dst"] != "fe80::/64"
    )


def way(pod, query):
    (route,) = json.loads(pod.ip(f"-j route get {query}"))
    return route["dev"], route.get("gateway")


def ways_of(pod, addresses, destinations):
    """For sockets that are not bound, and for those that are bound to each address."""
    queries = list(destinations)
    for own in addresses:
        queries += [f"{to} from {own}" for to in destinations if (":" in to) == (":" in own)]
    return {query: way(pod, query) for query in queries}


def state_of(pod, has_fixed_mac):
    links = pod.links()
    link, (listed,) = links["net1"], json.loads(pod.ip("-j address show net1"))
    addresses = [each for each in listed["addr_info"] if each["scope"] == "global"]
    rules = json.loads(pod.ip("-j rule"))
    rules = [rule for rule in rules if rule.get("protocol") != "112"]  # for answers: statctl(1)
    own_rules = [rule for rule in rules if rule["src"] in [each["local"] for each in addresses]]
    return {
        "links": sorted(links),
        "kind": link["linkinfo"]["info_kind"],
        "mode": link["linkinfo"].get("info_data", {}).get("mode"),
        "parent": link.get("link_index"),
        "flags": set(link["flags"]) & {"UP", "PROMISC", "ALLMULTI", "NOARP"},
        "mtu": link["mtu"],
        "mac": has_fixed_mac and link["address"],
        "sysctls": [
            pod.sysctl(key.replace("IFNAME", "net1").replace(".", "/")[4:]) for key in SYSCTLS
        ],
        "addresses": sorted(
            (each["local"], each["prefixlen"], each.get("broadcast")) for each in addresses
        ),
        "routes": routes_of(pod, "main"),
        "source routes": {rule["src"]: routes_of(pod, rule["table"], [4]) for rule in own_rules},
        "ways": ways_of(pod, [each["local"] for each in addresses], DESTINATIONS),
        "accept_ra": pod.sysctl("ipv6/conf/net1/accept_ra"),
    }


def add_parent(node, world, rundir, is_adapter):
    if not is_adapter:
        node.tree = SysfsTree(rundir / "sys")
        world.cable(PARENT)
        world.node.ip(f"link set {PARENT} up")
        return
    (rundir / "adapters").mkdir()
    node.simulation = world.enter_context(Simulation(rundir / "adapters", world.node, world.peer))
    node.tree = node.simulation.tree
    nic = node.simulation.add("ice", PARENT)
    node.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
    nic.wanted_bridge = lambda: WIRE
    nic.connect()
    world.node.ip(f"link set {PARENT} down")


@pytest.mark.parametrize(
    "case", [pytest.param(c, marks=pytest.mark.in_vm) if c in NEED_VM else c for c in CHAINS]
)
@pytest.mark.slow
def test_pod_is_as_with_the_plugins(rundir, world, procs, case):
    """procs comes last, so that the daemons end before the simulated adapter."""
    node = Node(procs, rundir, world)
    add_parent(node, world, rundir, case == "host-device")
    plugins = with_own_files(CHAINS[case], world, rundir)
    has_fixed_mac = case in ("static", "tuning", "passthru", "host-device", "ipvlan", "ipvlan-l3")
    if "bridge" in case:
        steps = f"link set {PARENT} master br0", "link set br0 up", "link show br0"
        configure(world.node, "link add br0 type bridge", *steps)
    if case == "vlan":
        configure(
            world.peer,
            f"address del {PEER[0]}/24 dev {WIRE}",
            f"link add link {WIRE} name tagged up type vlan id 20",
            f"address add {PEER[0]}/24 dev tagged",
        )
    asked = ASKED if case.startswith("annotation") else []
    with pod_of_plugins(world, plugins, asked) as pod:
        expected = state_of(pod, has_fixed_mac)

    done = Converted(definition({"cniVersion": "1.0.0", "name": "lan", "plugins": plugins}))
    assert done.status == COMPLETE, done.errors
    node.configure(nc.config({}, []) | {"spec": done.values})
    manager = "dmgr-sriov" if case == "host-device" else "dmgr-macvlan"
    node.start_daemons("netnsd", manager, *(("netnsd-dhcp", "ipam-dhcp") if "dhcp" in case else ()))
    parameters = {"interface": {"addresses": asked}} if asked else None
    with node.use(min(wait_for(node.offered, 10, "a device")), parameters) as use:
        found = state_of(use.pod, has_fixed_mac)
        if case == "vlan":
            expected |= {"kind": "macvlan", "mode": "bridge", "parent": found["parent"]}
        if "bridge" in case:  # each pod has another veth on the node
            expected["parent"] = found["parent"]
        if case == "two-families":  # a bound socket uses the range's gateway
            for to, own, router in zip(OUTSIDE, ("10.8.0.2", "fd00:8::2"), PEER, strict=True):
                expected["ways"][f"{to} from {own}"] = ("net1", router)
        if case in ("static", "ipvlan-l3"):  # and that of the static address
            expected["ways"][f"{OUTSIDE[0]} from 10.8.0.7"] = ("net1", PEER[0])
        if case == "dhcp-121":  # and the router of the lease's first route
            expected["ways"][f"{OUTSIDE[0]} from 10.8.0.77"] = ("net1", "10.8.0.9")
        is_ipv4 = {":" in address for address, *_ in expected["addresses"]} == {False}
        if is_ipv4 and "sbr" not in case:
            expected["accept_ra"] = "0"
        assert found == expected
        if expected["addresses"] and case != "ipvlan-l3":  # that one needs a route on the peer
            wait_for(lambda: reaches(use.pod, PEER[0]), 10, "an answer of the peer")


def is_answered_by_udp(client, server, address):
    with server.entered():
        listener = socket.socket(type=socket.SOCK_DGRAM)
    with client.entered():
        caller = socket.socket(type=socket.SOCK_DGRAM)
    with listener, caller:
        listener.settimeout(5)
        caller.settimeout(3)
        listener.bind(("", 5300))
        caller.connect((address, 5300))
        caller.send(b"?")
        listener.sendto(*listener.recvfrom(1))
        try:
            return bool(caller.recv(1))
        except TimeoutError:
            return False


def test_sbr_keeps_a_service_of_udp_for_clients_of_the_lan(rundir, world, procs):
    """The Service keeps the client's address, as with externalTrafficPolicy: Local."""
    ipam = {"type": "static", "addresses": [{"address": "192.0.2.200/24"}]}
    done = Converted(definition({"plugins": [{"type": "macvlan", "ipam": ipam}, SBR]}))
    node = Node(procs, rundir, world, nc.config({}, []) | {"spec": done.values})
    node.tree = SysfsTree(rundir / "sys")
    node.start_daemons("netnsd", "dmgr-macvlan")
    use = node.use(min(wait_for(node.offered, 10, "a device")))
    use.pod = world.pod()
    rule = f"udp dport 5300 dnat ip to {use.pod.addresses[0]}"
    hook = "type nat hook prerouting priority dstnat"
    world.node.run("nft", f"table inet service {{ chain c {{ {hook}; {rule}; }}; }}")
    assert is_answered_by_udp(world.host, use.pod, NODE[0])
    with use:
        assert is_answered_by_udp(world.host, use.pod, NODE[0])


def test_function_has_the_settings_of_sriov(adapter_node):
    """Debian has neither sriov-cni nor whereabouts, so the expected values are the definition's."""
    node = adapter_node
    (function,) = node.simulation.add("ice", PARENT, 1).functions
    node.put_peer(20)
    ipam = {"type": "whereabouts", "range": "10.9.0.0/24", "exclude": ["10.9.0.0/29"]}
    config = {"type": "sriov", "vlan": 20, "spoofchk": "off", "trust": "on", "ipam": ipam}
    (network,) = Converted(definition(config)).networks
    node.configure(nc.config({}, []) | {"spec": {"networks": [network | {"parent": PARENT}]}})
    node.start_daemons("netnsd", "dmgr-sriov")
    with node.use(function) as use:
        port = function.port
        assert (port.vlan[0], port.spoof_check, port.trust) == (20, 0, 1)
        assert addresses_of(use.pod) == ["10.9.0.8"]
        wait_for(lambda: reaches(use.pod, PEER_IN_VLAN), 10, "an answer of the peer")
