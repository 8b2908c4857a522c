# SPDX-License-Identifier: Apache-2.0
"""netclaim's routes, rules and nftables beside those that programs in the pod read or change.

Commands of ip(8) and nft(8) stand for the programs; tests/integration/programs has the real ones.
"""

import json
import os
import socket

import pytest

from datagrams import answer_source, udp_socket
from lan_node import NETWORK, LanNode, addresses_of, kinds, next_hop, pod_named, routing_of, way
from procs import wait_for
from world import (
    CILIUM_BPF,
    HOST,
    LAN_SUBNETS,
    NODE,
    OUTSIDE,
    ROUTER,
    SERVICE,
    SERVICES,
    UPLINK,
    World,
    configure,
    reaches,
    source_seen,
)

pytestmark = pytest.mark.needs_root

OWN = ("192.0.2.200", "2001:db8:1::200")
VIRTUAL = "192.0.2.99"
FAR = "203.0.113.0/24"
ROUTED = NETWORK | {"gateway": ROUTER[0]}
DUAL = ROUTED | {"ranges": [{"subnet": LAN_SUBNETS[1], "rangeStart": OWN[1], "gateway": ROUTER[1]}]}
TUNNEL = ("link add tun0 up type veth", "link set veth0 up", "address add 10.66.0.2/32 dev tun0")
VPN_CLIENTS = {
    "wg-quick": (
        "route add default dev tun0 table 51820",
        "rule add not fwmark 51820 table 51820",
        "rule add table main suppress_prefixlength 0",
    ),
    "halves": ("route add 0.0.0.0/1 dev tun0", "route add 128.0.0.0/1 dev tun0"),
}
RTMGRP_LINK = 1
MARK_ANSWER = 0x40000000


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def having(network, **interface):
    return network | {"parameters": {"interface": interface}}


def web(node, network, **spec):
    node.grants_net_admin = True
    node.start_networks(network, **spec)
    return pod_named(node, "web")


def cause_update(node, use):
    """The node gets an address, as from kube-vip, which the pod must then reach by eth0."""
    moved = "192.0.2.77"
    node.host.ip(f"address add {moved}/32 dev {UPLINK}")
    wait_for(lambda: f"to {moved} " in use.pod.ip("rule"), 10, "the update")
    node.wait_status_written()


def restart(node, use):
    node.kill("statd")
    node.restart("statd")
    use.attach()


def restart_manager(node, _use):
    node.restart("dmgr-macvlan")


def wait_watched(node):
    wait_for(lambda: not node.rows()[0].get("InspectionDue"), 20, "the inspection")


def default_routes(pod, version):
    routes = json.loads(pod.ip(f"-{version} -j route show table all"))
    return [route for route in routes if route["dst"] == "default"]


def udp_answer_from(world, pod, address):
    """The source of a wildcard server's answer to a client behind the router, or None."""
    with udp_socket(world.peer, 0, OUTSIDE[0]) as caller, udp_socket(pod) as server:
        caller.settimeout(0.2)
        try:
            return answer_source(caller, server, address)
        except TimeoutError:
            return None


# --- what programs find


@pytest.mark.parametrize(
    ("interface", "link"),
    [
        ({}, "eth0"),
        ({"defaultRoute": "Preferred"}, "net1"),
        ({"defaultRoute": "Fallback", "sourceRouting": True}, "eth0"),
    ],
    ids=["plain", "Preferred", "sourceRouting"],
)
def test_best_default_route_of_all_tables_is_the_one_in_use(node, interface, link):
    with web(node, having(DUAL, **interface)) as use:
        for version, outside in zip((4, 6), OUTSIDE, strict=True):
            best = min(default_routes(use.pod, version), key=lambda route: route.get("metric", 0))
            assert (best["dev"], best.get("table")) == (link, None)
            assert way(use.pod, outside) == link


@pytest.mark.parametrize("client", VPN_CLIENTS)
def test_vpn_takes_the_traffic_of_a_preferred_interface(node, client):
    with web(node, having(ROUTED, defaultRoute="Preferred")) as use:
        configure(use.pod, *TUNNEL, *VPN_CLIENTS[client])
        assert way(use.pod, OUTSIDE[0]) == "tun0"
        cause_update(node, use)
        assert way(use.pod, OUTSIDE[0]) == "tun0"


def test_halves_of_a_vpn_take_bound_sockets_but_no_answers(node, world):
    with web(node, ROUTED) as use:
        assert source_seen(use.pod, world.peer, OUTSIDE[0], OWN[0]) == OWN[0]
        configure(use.pod, *TUNNEL, *VPN_CLIENTS["halves"])
        assert not source_seen(use.pod, world.peer, OUTSIDE[0], OWN[0], seconds=0.2)
        with (
            udp_socket(world.peer, 0, OUTSIDE[0]) as caller,
            udp_socket(use.pod, port=53) as server,
        ):
            assert answer_source(caller, server, OWN[0]) == OWN[0]


def test_ipv6_routes_of_openvpn_take_no_answers(node, world):
    with web(node, DUAL) as use:
        parts = "::/3", "2000::/4", "3000::/4", "fc00::/7"
        configure(use.pod, *TUNNEL, *(f"route add {part} dev tun0" for part in parts))
        for client in OUTSIDE[1], "fd00:9::7":
            assert way(use.pod, client, OWN[1]) == "tun0"
            assert way(use.pod, client, f"{OWN[1]} mark {MARK_ANSWER}") == "net1"


@pytest.mark.parametrize("state", ["stale", "failed", "incomplete"])
def test_preferred_route_stays_in_use_while_its_router_is_in_doubt(node, state):
    """Of two default routes with one metric, the kernel likes the one with a reachable gateway."""
    with web(node, having(ROUTED, defaultRoute="Preferred")) as use:
        assert reaches(use.pod, NODE[0]) and reaches(use.pod, OUTSIDE[0])
        mac = "lladdr 02:00:00:00:01:01" * (state == "stale")
        use.pod.ip(f"neighbor replace {ROUTER[0]} dev net1 {mac} nud {state}")
        assert [way(use.pod, OUTSIDE[0]) for _ in range(3)] == ["net1"] * 3


@pytest.mark.parametrize("metrics", [(100, 100), (0, 1)], ids=["room", "no room"])
def test_preferred_route_beside_other_metrics_of_eth0(node, world, metrics):
    node.start_networks(having(DUAL, defaultRoute="Preferred"))
    use = pod_named(node, "web")
    use.pod = world.pod()
    for version, metric in zip((4, 6), metrics, strict=True):
        (own,) = default_routes(use.pod, version)
        use.pod.ip(f"-{version} route delete default")
        use.pod.ip(f"-{version} route add default via {own['gateway']} dev eth0 metric {metric}")
    with use:
        for family in 0, 1:
            assert source_seen(use.pod, world.peer, OUTSIDE[family]) == OWN[family]
            assert source_seen(use.pod, world.node, NODE[family]) == use.pod.addresses[family]


def test_preferred_route_that_becomes_a_fallback_gives_up_its_place(node):
    with web(node, having(DUAL, defaultRoute="Preferred")) as use:
        node.change_spec(networks=[having(DUAL, defaultRoute="Fallback")])
        use.attach()
        wait_for(lambda: [way(use.pod, to) for to in OUTSIDE] == ["eth0"] * 2, 10, "eth0")
        assert "net1" in use.pod.ip("-6 route show default")


def test_first_of_two_preferred_interfaces_wins(node):
    node.start_networks(having(DUAL, defaultRoute="Preferred"))
    use, second = node.use("lan-0"), node.use("lan-1", {"podIfName": "net2"})
    second.claim.object["status"]["reservedFor"] = use.claim.object["status"]["reservedFor"]
    second.claim.write()
    second.prepare()
    with use:
        assert "net2" in use.pod.ip("route show default")
        assert [way(use.pod, outside) for outside in OUTSIDE] == ["net1", "net1"]
        assert "/1 " not in use.pod.ip("-4 route") + use.pod.ip("-6 route")
    second.unprepare()


# --- what is the pod's


def test_default_route_of_the_pod_does_not_replace_the_gateway(node):
    """The pod sends the traffic of one user to a VPN gateway on the LAN."""
    with web(node, ROUTED) as use:
        configure(
            use.pod,
            "rule add uidrange 1000-1000 table 100",
            f"route add default via {HOST[0]} table 100",
            f"route add default via {HOST[0]} metric 5",
        )
        cause_update(node, use)
        assert next_hop(use.pod, f"{OUTSIDE[0]} from {OWN[0]}") == ("net1", ROUTER[0])


def test_diagnose_accepts_a_replaced_preferred_route_but_no_deleted_one(node):
    with web(node, having(ROUTED, defaultRoute="Preferred")) as use:
        use.pod.ip(f"route replace default via {HOST[0]}")
        assert "No fault was found" in node.statctl("diagnose", "web")
        use.pod.ip("route delete default")
        assert "lacks the route 'default via" in node.run_statctl("diagnose", "web").stdout


def test_diagnose_names_a_default_route_of_the_pod_that_takes_the_cluster(node):
    with web(node, ROUTED, clusterSubnets=list(SERVICES)) as use:
        use.pod.ip(f"route replace default via {HOST[0]}")
        found = node.run_statctl("diagnose", "web", "to", SERVICE[0]).stdout
        assert "needs a route to the cluster" in " ".join(found.split())


def test_routes_and_rules_with_netclaims_protocol_stay(node):
    """keepalived 2.0 marks its routes and rules with 112."""
    with web(node, NETWORK | {"parameters": {"rules": [{"mark": 1, "table": 7}]}}) as use:
        configure(
            use.pod,
            f"route add 172.16.0.0/12 via {HOST[0]} proto 112",
            f"route add 172.17.0.0/16 via {HOST[0]} proto 112 table 7",
            "rule add to 172.17.0.0/16 table 7 protocol 112",
        )
        cause_update(node, use)
        assert (
            next_hop(use.pod, "172.16.0.1") == next_hop(use.pod, "172.17.0.1") == ("net1", HOST[0])
        )
        assert "172.17.0.0/16" in use.pod.ip("rule")


@pytest.mark.parametrize("what", ["routes", "rules"])
def test_pod_with_more_than_netclaim_would_read_keeps_its_node(procs, rundir, what):
    """With Calico the kubelet's probes come from the node's address."""
    with World("calico") as world:
        node = LanNode(procs, rundir, world)
        with web(node, DUAL) as use:
            pod = use.pod
            form = (
                f"route add {{}} via {HOST[0]} proto bird"
                if what == "routes"
                else "rule add to {} table 9"
            )
            configure(
                pod, *(form.format(f"172.{16 + n // 256}.{n % 256}.0/24") for n in range(1100))
            )
            cause_update(node, use)
            for family in 0, 1:
                assert source_seen(pod, world.node, NODE[family]) == pod.addresses[family]
                assert source_seen(world.node, pod, pod.addresses[family])
            node.host.ip(f"address delete 192.0.2.77/32 dev {UPLINK}")
            wait_for(lambda: "192.0.2.77" not in pod.ip("rule"), 10, "the next update")
            assert not kinds(node)


def test_changed_route_of_the_network_is_found_among_learnt_ones(node):
    with web(node, ROUTED | {"routes": [{"destination": FAR, "viaRouter": True}]}) as use:
        learnt = (f"172.{16 + n // 256}.{n % 256}.0/24" for n in range(300))
        configure(use.pod, *(f"route add {to} via {HOST[0]} proto bird" for to in learnt))
        node.change_spec(networks=[ROUTED])
        use.attach()
        wait_for(lambda: way(use.pod, "203.0.113.1") == "eth0", 10, "the end of the route")
        assert way(use.pod, "172.16.0.1") == "net1"


# --- what is netclaim's


@pytest.mark.parametrize("occasion", [restart, restart_manager, cause_update])
def test_tables_rules_and_nftables_come_back(node, world, occasion):
    network = ROUTED | {"antiSpoofing": True, "ingress": [{"ports": [{"protocol": "UDP"}]}]}
    with web(node, network, clusterSubnets=list(SERVICES)) as use:
        before = routing_of(use.pod), sorted(use.pod.run("nft", "list tables").splitlines())
        tables = {route["table"] for route in default_routes(use.pod, 4) if "table" in route}
        configure(use.pod, *(f"route flush table {table}" for table in tables))
        use.pod.ip("rule flush protocol 112")
        use.pod.run("nft", "flush ruleset")
        assert source_seen(world.host, use.pod, OWN[0])
        occasion(node, use)

        def state():
            routing = [line for line in routing_of(use.pod) if "192.0.2.77" not in line]
            return routing, sorted(use.pod.run("nft", "list tables").splitlines())

        wait_for(lambda: state() == before, 10, lambda: (state(), before))
        assert udp_answer_from(world, use.pod, OWN[0]) == OWN[0]
        assert not source_seen(world.host, use.pod, OWN[0], seconds=0.2)


def test_restart_writes_no_table_that_is_there(node):
    with web(node, ROUTED | {"antiSpoofing": True}) as use:
        before = use.pod.run("nft", "--handle", "list ruleset")
        restart(node, use)
        assert use.pod.run("nft", "--handle", "list ruleset") == before


@pytest.mark.slow
@pytest.mark.parametrize(
    "interface",
    [{}, {"defaultRoute": "Fallback", "sourceRouting": True}],
    ids=["plain", "by source"],
)
def test_answers_come_back_when_the_pod_sets_its_link_up_again(node, world, interface):
    with web(node, having(ROUTED, **interface) | {"routerAdvertisements": False}) as use:
        for _ in "before the watch begins", "while it runs":
            configure(use.pod, "link set net1 down", "link set net1 up")
            wait_for(lambda: way(use.pod, OUTSIDE[0], OWN[0]) == "net1", 10, "the table")
            assert source_seen(world.peer, use.pod, OWN[0], OUTSIDE[0])


@pytest.mark.slow
def test_routes_and_ipv6_come_back_unless_the_pod_takes_the_link_over(node, world):
    with web(node, having(DUAL, defaultRoute="Preferred") | {"discovery": True}) as use:
        wait_watched(node)
        configure(use.pod, "link set net1 down", "link set net1 up")
        for outside, own in zip(OUTSIDE, OWN, strict=True):
            wait_for(lambda a=outside, b=own: source_seen(use.pod, world.peer, a) == b, 10, outside)
        assert way(use.pod, "239.255.255.250") == "net1" and not kinds(node)
        configure(use.pod, "link set net1 down", "address flush dev net1", "link set net1 up")
        restart(node, use)
        assert not addresses_of(use.pod) and way(use.pod, OUTSIDE[0]) == "eth0"


# The node has no address in these subnets, so the interface has no router.
ISLAND = {"name": "lan", "subnet": "10.77.0.0/24", "routerAdvertisements": False}
LOST_WITH_THE_LINK = {
    "route": (ISLAND | {"routes": [{"destination": FAR, "gateway": "10.77.0.254"}]}, FAR),
    "IPv6": (ISLAND | {"subnet": "fd00:77::/64"}, "inet6 fd00:77::"),
    "neighbor": (
        ISLAND
        | {
            "parameters": {
                "neighbors": [{"destination": "10.77.0.254", "hardwareAddr": "02:00:00:00:77:01"}]
            }
        },
        "02:00:00:00:77:01",
    ),
}


def settings_of(pod):
    return "".join(pod.ip(f"{what} show dev net1") for what in ("route", "address", "neighbor"))


@pytest.mark.slow
@pytest.mark.second_tier("the pod's own routing")
@pytest.mark.parametrize("what", LOST_WITH_THE_LINK)
def test_interface_without_a_router_is_set_up_again(node, what):
    network, setting = LOST_WITH_THE_LINK[what]
    with web(node, network) as use:
        for _ in "before the watch begins", "while it runs":
            assert setting in settings_of(use.pod)
            configure(use.pod, "link set net1 down", "link set net1 up")
            wait_for(lambda: setting in settings_of(use.pod), 10, setting)
        assert not kinds(node)


@pytest.mark.parametrize(
    "commands",
    [
        [f"route delete {FAR}"],
        ["link set net1 down", "address flush dev net1", "link set net1 up"],
        ["link add br0 up type bridge", "link set net1 down", "link set net1 master br0 up"],
    ],
    ids=["deleted", "no address", "bridged"],
)
def test_route_that_the_pod_has_given_up_stays_away(node, commands):
    with web(node, LOST_WITH_THE_LINK["route"][0]) as use:
        configure(use.pod, *commands)
        restart(node, use)
        assert FAR not in settings_of(use.pod) and not kinds(node)


@pytest.mark.parametrize("kind", ["macvlan", pytest.param("ipvlan", marks=pytest.mark.in_vm)])
def test_mtu_and_ipv6_come_back_after_a_change_that_no_manager_saw(node, world, kind):
    with web(node, DUAL | {"type": kind}) as use:

        def seen():
            link = use.pod.links().get("net1")
            return link and (link["mtu"], addresses_of(use.pod))

        before = seen()
        node.kill("dmgr-macvlan")
        configure(world.node, f"link set {UPLINK} mtu 1200", f"link set {UPLINK} mtu 1500")
        node.restart("dmgr-macvlan")
        wait_for(lambda: seen() == before, 10, seen)
        wait_for(lambda: source_seen(world.host, use.pod, OWN[1]), 10, "IPv6")


@pytest.mark.in_vm
@pytest.mark.second_tier("running pods are as new ones")
def test_manager_that_preempts_the_kernels_report_misses_no_address(node):
    """The VM's kernel is preemptible: the manager runs between the copies for its two sockets."""
    with web(node, ROUTED) as use:
        manager = node.daemons["dmgr-macvlan"].pid
        os.sched_setscheduler(manager, os.SCHED_FIFO, os.sched_param(1))
        os.sched_setaffinity(manager, {0})
        wait_watched(node)
        for address in (f"192.0.2.{n}" for n in range(20, 30)):
            node.host.run("taskset", "-c", "0", "ip", "address", "add", address, "dev", UPLINK)
            wait_for(lambda a=address: f"to {a} " in use.pod.ip("rule"), 10, address)
            node.statctl(
                "diagnose", "default/web"
            )  # takes a moment, in which the manager goes idle


# --- addresses that the pod adds


def test_virtual_address_answers_at_once_while_no_daemon_runs(node, world):
    with web(node, ROUTED) as use:
        node.kill("statd")
        use.pod.ip(f"address add {VIRTUAL}/32 dev net1")
        assert source_seen(world.peer, use.pod, VIRTUAL, OUTSIDE[0])
        node.restart("statd")
        use.attach()
        assert udp_answer_from(world, use.pod, VIRTUAL) == VIRTUAL
        node.wait_status_written()
        assert use.claim.status[0]["networkData"]["ips"] == [f"{OWN[0]}/24"]


@pytest.mark.slow
def test_virtual_address_outside_the_subnet_answers_by_udp_too(node, world):
    far = "203.0.113.9"
    with web(node, ROUTED) as use:
        world.peer.ip(f"route add {far} via {OWN[0]}")
        wait_watched(node)
        for address in VIRTUAL, far:
            use.pod.ip(f"address add {address}/32 dev net1")
            wait_for(lambda a=address: udp_answer_from(world, use.pod, a) == a, 10, address)
        assert source_seen(world.peer, use.pod, far, OUTSIDE[0])
        node.wait_status_written()
        assert use.claim.status[0]["networkData"]["ips"] == [f"{OWN[0]}/24"]


def test_packets_that_the_pod_forwards_for_its_lan_keep_their_way(node):
    """A VPN gateway sends them by its default route, although their source is in its subnet."""
    with web(node, ROUTED | {"parameters": {"interface": {"forwarding": True}}}) as use:
        assert way(use.pod, OUTSIDE[0], f"{HOST[0]} iif net1") == "eth0"


@pytest.mark.slow
def test_second_announcement_is_no_event_of_the_link(node):
    with web(node, ROUTED | {"routerAdvertisements": False}) as use:
        use.pod.ip("link show net1")  # the kernel reports the carrier now, not later
        with use.pod.entered():
            events = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK)
        with events:
            events.bind((0, RTMGRP_LINK))
            wait_watched(node)
            node.statctl("diagnose", "default/web")  # its rounds follow the announcement
            with pytest.raises(BlockingIOError):
                events.recv(1)


# --- beside Cilium


@pytest.mark.parametrize("has_router", [True, False], ids=["router", "no router"])
def test_host_access_answers_pods_of_the_node_that_nothing_masquerades(procs, rundir, has_router):
    with World(CILIUM_BPF) as world:
        node, client = LanNode(procs, rundir, world), world.pod()
        with web(node, DUAL | {"hostAccess": True} | ({} if has_router else {"routes": []})) as use:
            for family in 0, 1:
                assert source_seen(client, use.pod, OWN[family]) == client.addresses[family]
                with udp_socket(client, family) as caller, udp_socket(use.pod, family) as server:
                    assert answer_source(caller, server, OWN[family]) == OWN[family]
                if has_router:
                    assert source_seen(world.peer, use.pod, OWN[family], OUTSIDE[family])


@pytest.mark.parametrize("first", ["10.44.0.1", "192.0.2.33"], ids=["elsewhere", "in the LAN"])
def test_host_access_answers_pods_that_the_node_masquerades_to_its_first_address(
    node, world, first
):
    client = world.pod()
    world.node.run(
        "nft",
        "add table ip nat; add chain ip nat out { type nat hook postrouting priority srcnat; }; "
        f"add rule ip nat out ip saddr {client.addresses[0]} masquerade",
    )
    with web(node, ROUTED | {"hostAccess": True}) as use:
        assert source_seen(client, use.pod, OWN[0]) == NODE[0]
        world.node.ip(f"address add {first}/32 dev lo")
        wait_for(lambda: source_seen(client, use.pod, OWN[0], seconds=0.2) == first, 10, first)
        with pod_named(node, "later", "lan-1") as later:
            (address,) = addresses_of(later.pod)
            assert source_seen(client, later.pod, address) == first
            assert source_seen(world.peer, later.pod, address, OUTSIDE[0])
