# SPDX-License-Identifier: Apache-2.0
"""A pod with a device on the node's LAN keeps its node and its cluster, and harms no one."""

import itertools
import json
import os
import random
import socket
import subprocess

import pytest

import netclaim as nc
from lan_node import OF_POOL, RANGE, RANGE6, LanNode, addresses_of, routing_of, way
from procs import BUILD
from world import (
    HOST,
    LAN,
    LAN_SUBNETS,
    NODE,
    OUTSIDE,
    POD_GATEWAY,
    POD_NETWORK_KINDS,
    POD_NETWORKS,
    ROUTER,
    SECOND_NODE,
    SECOND_POD,
    SERVICE,
    SERVICES,
    UPLINK,
    World,
    configure,
    source_seen,
)

pytestmark = pytest.mark.needs_root

STATIC = {"addresses": ["192.0.2.70/24", {"address": "2001:db8:1::70/64", "noDAD": True}]}
PREFERRED = OF_POOL | {"defaultRoute": "Preferred"}
POOL = {"ranges": [RANGE, RANGE6]}
ALIAS = ("192.0.2.20", "2001:db8:1::20")  # more addresses of the node
VIRTUAL = ("203.0.113.9", "2001:db8:9::9")


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


@pytest.mark.parametrize("family", [0, 1], ids=["IPv4", "IPv6"])
def test_pod_and_node_still_reach_each_other(node, world, family):
    """The kubelet's probe comes from the node's address where the pod's veth has none."""
    node.start_on_lan()
    with node.claim(STATIC) as use:
        own = use.pod.addresses[family]
        assert source_seen(use.pod, world.peer, ROUTER[family]) == addresses_of(use.pod)[family]
        assert source_seen(use.pod, world.node, NODE[family]) == own
        assert source_seen(world.node, use.pod, own, NODE[family]) == NODE[family]


def udp_answer_comes_from(client, server, address):
    """Of a server that listens on all addresses and leaves the source to the kernel."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with server.entered():
        listener = socket.socket(family, socket.SOCK_DGRAM)
    with client.entered():
        caller = socket.socket(family, socket.SOCK_DGRAM)
    with listener, caller:
        listener.settimeout(3)
        caller.settimeout(3)
        listener.bind(("", 0))
        caller.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        caller.sendto(b"?", (address, listener.getsockname()[1]))
        listener.sendto(b"!", listener.recvfrom(1)[1])
        return caller.recvfrom(1)[1][0]


def test_node_still_reaches_the_address_of_a_function(node, world):
    """Unlike a child, a VF hears its node, and must answer from its own address by its own link."""
    world.node.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=1")
    node.start_on_lan("vf")
    with node.claim(STATIC) as use:
        use.pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=1")
        for family, address in enumerate(addresses_of(use.pod)):
            assert source_seen(world.node, use.pod, address) == NODE[family]
            assert source_seen(use.pod, world.node, NODE[family], address) == address
            assert source_seen(use.pod, world.node, NODE[family]) == use.pod.addresses[family]
            assert udp_answer_comes_from(world.node, use.pod, address) == address
            assert way(use.pod, NODE[family]) == "net1"  # as rdma_cm asks
            assert way(use.pod, f"{NODE[family]} ipproto udp dport 30053") == "eth0"
        assert udp_answer_comes_from(world.node, use.pod, "192.0.2.255") == "192.0.2.70"


def test_function_reaches_the_node_directly_in_a_second_network(node, world):
    """An NFS server of the node exports to the storage network only."""
    world.cable("storage0", LAN)
    configure(world.node, "address add 10.20.0.2/24 dev storage0", "link set storage0 up")
    node.start_on_lan("vf")
    with node.claim({"addresses": ["10.20.0.5/24"]}) as use:
        assert source_seen(use.pod, world.node, "10.20.0.2") == "10.20.0.5"


@pytest.mark.parametrize("path", ["hostAccess", "by hand"])
def test_udp_server_answers_a_node_that_reaches_its_children(node, world, path):
    if path == "by hand":
        configure(
            world.node,
            f"link add shim link {UPLINK} type macvlan mode bridge",
            "address add 192.0.2.69/32 dev shim",
            "link set shim up",
            "route add 192.0.2.70/32 dev shim",
        )
    world.node.ip(f"address add {ALIAS[0]}/24 dev {UPLINK}")
    node.start_on_lan(parent={"hostAccess": True} if path == "hostAccess" else {})
    with node.claim(STATIC) as use:
        assert udp_answer_comes_from(world.node, use.pod, "192.0.2.70") == "192.0.2.70"
        assert udp_answer_comes_from(use.pod, world.node, ALIAS[0])


@pytest.mark.parametrize("family", [0, 1], ids=["IPv4", "IPv6"])
def test_other_routes_of_the_pod_keep_their_effect(node, world, family):
    """Also for a socket that is bound to eth0's address, and if a VPN adds them later."""
    barred, tunnelled = [("172.30.0.0/16", "172.31.0.1"), ("fd30::/32", "fd31::1")][family]
    node.start_on_lan()
    use = node.claim(STATIC)
    use.pod = pod = world.pod()
    pod.ip(f"route add unreachable {barred}")
    with use:
        own = pod.addresses[family]
        configure(pod, "link add tun0 up type veth", f"route add {tunnelled} dev tun0")
        pod.ip("link set veth0 up")
        assert way(pod, tunnelled, own) == "tun0"
        assert way(pod, HOST[family], own) == "eth0"
        with pytest.raises(AssertionError, match="No route to host"):
            configure(pod, f"route get {barred.partition('/')[0]} from {own}")


@pytest.mark.parametrize("form", ["several next hops", "nexthop object", "lifetime"])
def test_default_route_of_another_form(node, world, form):
    family = int(form == "lifetime")
    via = f"via {POD_GATEWAY[family]} dev eth0"
    node.start_on_lan()
    use = node.claim(STATIC)
    use.pod = pod = world.pod()
    commands = {
        "several next hops": [
            f"route add default nexthop {via} nexthop via 10.244.0.2 dev eth0 onlink"
        ],
        "nexthop object": [f"nexthop add id 7 {via}", "route add default nhid 7"],
        "lifetime": [f"route add default {via} expires 600"],
    }
    configure(pod, f"route del default {via}", *commands[form])
    with use:
        assert source_seen(pod, world.node, NODE[family]) == pod.addresses[family]


def test_node_with_an_address_from_dhcpv6(node, world):
    """It has a /128, and its subnet is a route."""
    configure(
        world.node,
        f"address add 2001:db8:1::99/128 dev {UPLINK} nodad",
        f"route add {LAN_SUBNETS[1]} dev {UPLINK} metric 100",
        f"address del {NODE[1]}/64 dev {UPLINK}",
    )
    assert world.host
    node.start_on_lan(pool={"ranges": [RANGE6 | {"rangeStart": HOST[1]}]})
    with node.claim(OF_POOL) as use:
        assert addresses_of(use.pod) == ["2001:db8:1::3"]


@pytest.mark.parametrize("of", ["pool", "claim"])
def test_range_does_not_give_the_gateway_of_a_route(node, of):
    routes = {"routes": [{"destination": "172.30.0.0/16", "gateway": "10.20.0.1"}]}
    node.start_on_lan(
        pool={"ranges": [{"subnet": "10.20.0.0/24"}]} | (routes if of == "pool" else {})
    )
    with node.claim(OF_POOL, **routes if of == "claim" else {}) as use:
        assert addresses_of(use.pod) == ["10.20.0.2"]


def test_table_of_the_claim_leaves_the_cluster_on_eth0(node, world):
    assert world.second_pod
    node.start_on_lan(spec={"clusterSubnets": [*SERVICES, *POD_NETWORKS]})
    routes = [{"destination": "default", "gateway": router, "table": 100} for router in ROUTER]
    rules = [{"table": 100}, {"destination": "::/0", "table": 100}]
    on_link = [{"destination": subnet, "table": 100} for subnet in LAN_SUBNETS]
    use = node.claim(STATIC, routes=on_link + routes, rules=rules)
    use.pod = pod = world.pod()
    before = routing_of(pod)
    with use:
        for family, own in enumerate(pod.addresses):
            assert way(pod, OUTSIDE[family]) == "net1"
            assert source_seen(pod, world.second_node, SERVICE[family]) == own
            assert source_seen(pod, world.second_pod, SECOND_POD[family]) == own
    assert routing_of(pod) == before


def test_route_to_the_very_address_of_the_node_is_followed(node):
    node.start_on_lan("vf")
    routes = [{"destination": f"{NODE[0]}/32"}, {"destination": f"{NODE[1]}/128"}]
    with node.claim(STATIC, routes=routes) as use:
        assert [way(use.pod, f"{address} ipproto tcp") for address in NODE] == ["net1", "net1"]


@pytest.mark.parametrize("named_by", ["clusterSubnets", "rules"])
def test_preferred_route_keeps_the_cluster(node, world, named_by):
    """Without clusterSubnets the pods' subnet follows from the address of eth0."""
    assert world.second_pod
    by_node = named_by == "clusterSubnets"
    spec = {"clusterSubnets": [*SERVICES, *POD_NETWORKS]} if by_node else {}
    node.start_on_lan(pool=POOL, spec=spec)
    rules = [] if by_node else [{"destination": subnet} for subnet in SERVICES]
    with node.claim(PREFERRED, rules=rules) as use:
        for family, own in enumerate(use.pod.addresses):
            assert way(use.pod, OUTSIDE[family]) == "net1"
            assert source_seen(use.pod, world.node, NODE[family]) == own
            assert source_seen(use.pod, world.second_node, SERVICE[family]) == own
            assert source_seen(use.pod, world.second_pod, SECOND_POD[family]) == own
            # a client in the cluster that connects to the interface is answered from there
            assert way(use.pod, SECOND_POD[family], addresses_of(use.pod)[family]) == "net1"


def test_cluster_subnet_that_covers_everything(rundir):
    config = nc.config({}, [])
    config["spec"]["clusterSubnets"] = ["0.0.0.0/0"]
    (rundir / "config.json").write_text(json.dumps(config))
    command = [BUILD / "statctl", "check", rundir / "config.json"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert "clusterSubnets[0]: covers every address" in done.stdout + done.stderr


def test_route_of_a_link_without_an_address(node, world):
    """Its packets have the address of eth0, and still leave by the link."""
    node.start_on_lan()
    use = node.claim({"addressing": "Unnumbered"}, routes=[{"destination": LAN_SUBNETS[0]}])
    use.pod = world.pod()
    before = routing_of(use.pod)
    with use:
        own = use.pod.addresses[0]
        assert way(use.pod, ROUTER[0]) == way(use.pod, ROUTER[0], own) == "net1"
        assert source_seen(world.node, use.pod, own, NODE[0]) == NODE[0]
    assert routing_of(use.pod) == before


def test_rules_of_other_programs_come_first(node, world):
    """As those of a service mesh do, for marked packets from the pod's address."""
    node.start_on_lan()
    use = node.claim(STATIC)
    use.pod = world.pod()
    configure(
        use.pod,
        "rule add priority 32764 fwmark 0x111 lookup 100",
        "route add local default dev lo table 100",
    )
    with use:
        assert way(use.pod, f"{HOST[0]} mark 0x111", use.pod.addresses[0]) == "lo"


def test_network_that_the_node_is_not_in_adds_nothing(node, world):
    node.start_on_lan()
    with node.claim({"addresses": ["172.20.0.5/24"]}) as use:
        assert len(use.pod.ip("-4 rule").splitlines()) == 3
        assert len(use.pod.ip("-6 rule").splitlines()) == 2


def test_two_devices_of_a_pod(node, world):
    node.start_on_lan(pool=POOL)
    first = node.claim(PREFERRED)
    second = node.claim(OF_POOL | {"sourceRouting": True}, child=1, podIfName="net2")
    second.claim.object["status"]["reservedFor"] = first.claim.object["status"]["reservedFor"]
    second.claim.write()
    first.pod = world.pod()
    before = routing_of(first.pod)
    second.prepare()
    with first:
        assert "net2" in first.pod.links()
        for family, own in enumerate(first.pod.addresses):
            assert source_seen(first.pod, world.node, NODE[family]) == own
    second.unprepare()
    assert routing_of(first.pod) == before


# --- any configuration

KINDS = ("macvlan", "vf", "nic")
SOURCES = ("static", "range", "plugin", "DHCP", "SLAAC")
ROUTES = ("none", "Fallback", "Preferred", "sourceRouting", "wide", "table")
FIRST_SEED = int(os.environ.get("NETCLAIM_SEED", "1"))
QUICK, LONG = 6, 90


def draw(seed):
    """Consecutive seeds go through all values of each choice before they repeat one."""
    drawn = []
    for values in KINDS, SOURCES, ROUTES, POD_NETWORK_KINDS:
        turn, at = divmod(seed - 1, len(values))
        drawn.append(random.Random(f"{values} {turn}").sample(values, len(values))[at])
    return drawn


def address_source(node, source):
    """The address pool, and the claim's `interface`."""
    if source == "static":
        return None, STATIC
    if source == "range":
        return POOL, OF_POOL
    if source == "plugin":
        ranges = [[RANGE | {"rangeStart": NODE[0]}], [RANGE6 | {"rangeStart": NODE[1]}]]
        return {"ipam": {"type": "host-local", "ranges": ranges} | node.plugin_state()}, OF_POOL
    if source == "DHCP":
        node.serve()
        return {"dhcp": {}}, OF_POOL
    node.serve("--enable-ra", "--dhcp-range=2001:db8:1::,ra-only", f"--ra-param={LAN},high,0,600")
    return None, {"addressing": "SLAAC"}


def route_parameters(routes, source):
    """More of `interface`, and the other parameters."""
    families = {"DHCP": [0], "SLAAC": [1]}.get(source, [0, 1])
    routers = [ROUTER[family] if source != "SLAAC" else "fe80::1" for family in families]
    defaults = [{"destination": "default", "gateway": router} for router in routers]
    if routes in ("Fallback", "Preferred"):
        return {"defaultRoute": routes}, {"routes": defaults} if source == "static" else {}
    if routes == "sourceRouting" and source != "SLAAC":
        return {"sourceRouting": True}, {}
    if routes == "wide":  # over the pods, the Services and the node's other addresses
        wide = ("10.0.0.0/8", "192.0.0.0/4"), ("fc00::/7", "2001:db8::/32")
        by = zip(families, routers, strict=True)
        return {}, {"routes": [{"destination": to, "gateway": r} for f, r in by for to in wide[f]]}
    if routes == "table":
        outside = [{"destination": ("192.0.0.0/4", "2001:db8::/32")[f]} for f in families]
        return {}, {
            "routes": [route | {"table": 100} for route in defaults],
            "rules": [rule | {"table": 100} for rule in outside],
        }
    return {}, {}


def connections(world, pod):
    """(client, server, address) -> the client's address as the server sees it, if it connects."""
    places = {
        "node": (world.node, [NODE, ALIAS, VIRTUAL]),
        "second node": (world.second_node, [SECOND_NODE, SERVICE]),
        "second pod": (world.second_pod, [SECOND_POD]),
        "router": (world.peer, [ROUTER, OUTSIDE]),
        "host": (world.host, [HOST]),
        "pod": (pod, [pod.addresses]),
    }
    found = {}
    for client, server in itertools.permutations(places, 2):
        for address in itertools.chain(*places[server][1]):
            only_in_cluster = address in (*SERVICE, *VIRTUAL)
            if only_in_cluster and client != "pod":
                continue
            found[client, server, address] = source_seen(
                places[client][0], places[server][0], address
            )
    for source in (*NODE, *ALIAS, *VIRTUAL):
        own = pod.addresses[":" in source]
        found["node", source, own] = source_seen(world.node, pod, own, source)
    return found


@pytest.fixture
def drawn_world(seed, rundir):
    """Tests name it before `procs`: a simulated adapter must outlive its manager."""
    print(f"seed {seed}: {draw(seed)}")
    with World(draw(seed)[3]) as made:
        yield made


def check_harms_no_one(node, kind, source, routes):
    world = node.world
    assert world.host and world.second_pod
    for family in 0, 1:
        world.node.ip(f"address add {ALIAS[family]}/{(24, 64)[family]} dev {UPLINK} nodad")
        world.node.ip(f"address add {VIRTUAL[family]} dev lo")
    pool, interface = address_source(node, source)
    more, parameters = route_parameters(routes, source)
    covers_cluster = routes in ("Preferred", "wide")
    spec = {"clusterSubnets": [*SERVICES, *POD_NETWORKS]} if covers_cluster else {}
    node.start_on_lan(kind, pool, spec=spec)
    use = node.claim(interface | more, **parameters)
    use.pod = pod = world.pod()
    pod.run("sysctl", "-w", "net.ipv4.conf.eth0.rp_filter=1")
    before, routing = connections(world, pod), (routing_of(pod), routing_of(world.node))
    assert all(before.values()), [key for key, seen in before.items() if not seen]
    with use:
        own = addresses_of(pod)
        assert own and not {*own} & {*NODE, *ALIAS, *ROUTER, *HOST, *SECOND_NODE}
        for address in own:
            assert source_seen(world.host, pod, address)
        during = connections(world, pod)
        assert all(during.values()), [key for key, seen in during.items() if not seen]
        for (client, server, address), seen in during.items():
            if client == "pod" and (server == "node" or address in (*SERVICE, *SECOND_POD)):
                assert seen in pod.addresses, address
            if server == "pod":
                assert way(pod, seen, address) == "eth0", client
    assert all(connections(world, pod).values())
    assert (routing_of(pod), routing_of(world.node)) == routing
    assert set(pod.links()) == {"lo", "eth0"}


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + QUICK))
def test_what_worked_still_works(drawn_world, procs, rundir, seed):
    check_harms_no_one(LanNode(procs, rundir, drawn_world), *draw(seed)[:3])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(FIRST_SEED + QUICK, FIRST_SEED + LONG))
def test_more_seeds(drawn_world, procs, rundir, seed):
    check_harms_no_one(LanNode(procs, rundir, drawn_world), *draw(seed)[:3])


@pytest.mark.in_vm
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 3))
@pytest.mark.second_tier("addresses of the node's LAN")
def test_what_worked_still_works_with_ipvlan(drawn_world, procs, rundir, seed):
    check_harms_no_one(LanNode(procs, rundir, drawn_world), "ipvlan", *draw(seed)[1:3])
