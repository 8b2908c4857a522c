# SPDX-License-Identifier: Apache-2.0
"""An answer leaves the pod by the interface on which its request arrived."""

import json
import os
import socket
import struct

import pytest

from datagrams import IP_PKTINFO, answer_source, call_from_many, flows_of, udp_socket
from filter_node import all_tables, without_nftables
from lan_node import NETWORK, RANGE6, LanNode, addresses_of, routing_of, way
from node_builder import Use
from procs import wait_for
from world import (
    FORWARDING,
    HOST,
    LAN,
    LAN_SUBNETS,
    OUTSIDE,
    PEER,
    ROUTER,
    SERVICE,
    SERVICES,
    WIRE,
    configure,
    source_seen,
)

pytestmark = pytest.mark.needs_root

OWN = ("192.0.2.200", "2001:db8:1::200")
DUAL = NETWORK | {"ranges": [{"subnet": LAN_SUBNETS[1], "rangeStart": OWN[1]}]}
# The node has no address in this one.
SECOND = {"name": "iot", "parent": "lan", "subnet": "10.8.0.0/24", "range": "10.8.0.50-60"}
families = pytest.mark.parametrize("family", [0, 1], ids=["IPv4", "IPv6"])


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def assert_answers(client, pod, address, source=""):
    family = int(":" in address)
    assert source_seen(client, pod, address, source)
    with udp_socket(client, family, source) as caller, udp_socket(pod, family) as server:
        assert answer_source(caller, server, address) == address


def router_of(pod, address=OWN[0]):
    (route,) = json.loads(pod.ip(f"-j route get {OUTSIDE[':' in address]} from {address}"))
    return route["dev"] != "eth0" and route["gateway"]


@pytest.mark.parametrize("rp_filter", [0, 1, 2])
def test_router_of_the_node_needs_no_setting(node, world, rp_filter):
    node.start_networks(DUAL)
    use = Use(node, "lan-0", None)
    use.pod = pod = world.pod()
    pod.run("sysctl", "-w", f"net.ipv4.conf.all.rp_filter={rp_filter}")
    before = routing_of(pod)
    with use:
        for family in 0, 1:
            for address in OWN[family], pod.addresses[family]:
                assert_answers(world.peer, pod, address, OUTSIDE[family])
                assert_answers(world.host, pod, address)
            assert source_seen(pod, world.peer, OUTSIDE[family]) == pod.addresses[family]
            assert source_seen(pod, world.host, HOST[family]) == OWN[family]
    assert routing_of(pod) == before


@pytest.mark.parametrize("source", ["DHCP", "advertisement", "link-local gateway"])
def test_router_that_the_node_does_not_know(node, world, source):
    configure(world.node, *(f"route delete default via {router}" for router in ROUTER))
    node.serve("--enable-ra", "--dhcp-range=2001:db8:1::,ra-only", f"--ra-param={LAN},high,0,600")
    fields = {
        "DHCP": {"dhcp": True, "parameters": {"interface": {"defaultRoute": "None"}}},
        "advertisement": {"parameters": {"interface": {"addressing": "SLAAC"}}},
        "link-local gateway": {
            "ranges": [RANGE6 | {"gateway": "fe80::1", "rangeStart": OWN[1]}],
            "parameters": {"interfaceSysctlIPv6": {"accept_ra": "0"}},
        },
    }
    node.start_networks({"name": "lan", "parent": "uplink0"} | fields[source])
    with Use(node, "lan-0", None) as use:
        address = addresses_of(use.pod)[0]
        assert_answers(world.peer, use.pod, address, OUTSIDE[":" in address])


def advertise(world, router, lifetime_s):
    """Sends a router advertisement without options on the wire: RFC 4861, 4.2."""
    world.peer.ip(f"address replace {router}/64 dev {WIRE} nodad")
    with world.peer.entered(), socket.socket(socket.AF_INET6, socket.SOCK_RAW, 58) as sender:
        index = socket.if_nametoindex(WIRE)
        sender.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        sender.bind((router, 0, 0, index))
        sender.sendto(struct.pack("!B5xH8x", 134, lifetime_s), ("ff02::1", 0, 0, index))


@pytest.mark.parametrize("restarted", [(), ("statd",), ("dmgr-macvlan",)], ids="".join)
def test_running_pod_follows_the_advertised_router(node, world, restarted):
    """The node is not in the subnet, and the pod starts before the first advertisement."""
    node.grants_net_admin = True
    own = "fd00:8::50"
    world.peer.run("sysctl", "-w", *FORWARDING)
    node.start_networks(SECOND | {"subnet": "fd00:8::/64", "range": own})
    with Use(node, "iot-0", None) as use:
        advertise(world, "fe80::a", 600)
        wait_for(lambda: all_tables(use.pod), 10, "the rules")
        assert_answers(world.peer, use.pod, own, OUTSIDE[1])
        node.restart(*restarted)
        use.attach()
        advertise(world, "fe80::b", 600)
        advertise(world, "fe80::a", 0)
        wait_for(lambda: router_of(use.pod, own) == "fe80::b", 10, "the second router")
        advertise(world, "fe80::b", 0)
        wait_for(lambda: not router_of(use.pod, own) and not all_tables(use.pod), 10, "no router")


def test_second_advertised_router_takes_over_from_a_silent_one(node, world):
    own = "fd00:8::50"
    world.peer.run("sysctl", "-w", *FORWARDING)
    node.start_networks(SECOND | {"subnet": "fd00:8::/64", "range": own})
    with Use(node, "iot-0", None) as use:
        advertise(world, "fe80::a", 600)
        wait_for(lambda: router_of(use.pod, own) == "fe80::a", 10, "the first router")
        advertise(world, "fe80::b", 600)
        world.peer.ip(f"address delete fe80::a/64 dev {WIRE}")
        use.pod.ip("neighbor replace fe80::a dev net1 nud failed")
        wait_for(lambda: router_of(use.pod, own) == "fe80::b", 10, "the second router")
        assert_answers(world.peer, use.pod, own, OUTSIDE[1])


def test_status_is_true_after_a_restart_during_a_change(node, world):
    def is_outdated():
        return "DeviceOutdated" in json.dumps(use.claim.status)

    node.start_networks(NETWORK)
    with Use(node, "lan-0", None) as use:
        node.kill("netnsd")
        world.node.ip(f"route replace default via {HOST[0]}")
        wait_for(is_outdated, 10, "the condition")
        node.wait_status_written()
        node.restart("statd", "netnsd")
        use.attach()
        assert router_of(use.pod) == HOST[0]
        wait_for(lambda: not is_outdated(), 3, "the end of the condition")


def test_running_pod_follows_the_router(node, world):
    node.start_networks(NETWORK | {"parent": "uplink0"})
    with Use(node, "lan-0", None) as use:
        world.node.ip(f"route replace default via {HOST[0]}")
        wait_for(lambda: router_of(use.pod) == HOST[0], 10, "the node's new router")
        world.node.ip("route delete default")
        wait_for(lambda: not router_of(use.pod), 10, "no router")
        node.change_spec(networks=[NETWORK | {"parent": "uplink0", "gateway": ROUTER[0]}])
        use.attach()
        assert_answers(world.peer, use.pod, OWN[0], OUTSIDE[0])


def test_router_that_the_kernel_refuses_stops_no_pod(node, world):
    """The gateway is an address of the pod's eth0."""
    node.start_networks(NETWORK | {"ranges": [RANGE6 | {"gateway": "2001:db8:1::9"}]})
    use = Use(node, "lan-0", None)
    use.pod = world.pod()
    use.pod.ip("address add 2001:db8:1::9/128 dev eth0 nodad")
    with use:
        node.manager.wait_log("the kernel refuses the router")


def test_empty_routes_use_no_router(node):
    node.start_networks(NETWORK | {"gateway": ROUTER[0], "routes": []})
    with Use(node, "lan-0", None) as use:
        assert not router_of(use.pod)


def test_network_without_router_or_node_gets_nothing(node):
    node.grants_net_admin = True
    node.start_networks(SECOND)
    with Use(node, "iot-0", None) as use:
        assert (all_tables(use.pod), len(use.pod.ip("rule").splitlines())) == ([], 3)


def test_host_of_one_network_calls_the_other_addresses(node, world):
    node.start_networks(NETWORK, SECOND | {"gateway": PEER[0]})
    with Use(node, ["lan-0", "iot-0"], None) as use:
        use.pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=1")
        assert_answers(world.host, use.pod, "10.8.0.50")
        assert_answers(world.peer, use.pod, OWN[0], PEER[0])
        assert_answers(world.peer, use.pod, use.pod.addresses[0], PEER[0])


@pytest.mark.parametrize("by", ["the network", "the pod"])
def test_answers_stay_on_their_link_if_another_one_has_the_default_route(node, world, by):
    preferred = {"parameters": {"interface": {"defaultRoute": "Preferred"}}}
    second = SECOND | {"gateway": PEER[0]} | (preferred if by == "the network" else {})
    node.start_networks(NETWORK, second)
    with Use(node, ["lan-0", "iot-0"], None) as use:
        if by == "the pod":
            use.pod.ip(f"route replace default via {PEER[0]} dev net2")
        else:
            assert way(use.pod, OUTSIDE[0], OWN[0]) == "net1"
        use.pod.run(
            "nft",
            "add table ip own; add chain ip own out { type filter hook postrouting priority 0; }; "
            f"add rule ip own out oifname net2 ip saddr {OWN[0]} drop",
        )
        assert_answers(world.peer, use.pod, OWN[0], OUTSIDE[0])


@pytest.mark.parametrize("group", ["default", "7"])
def test_group_of_eth0_is_as_before_in_the_end(node, world, group):
    node.start_networks(NETWORK)
    use = Use(node, "lan-0", None)
    use.pod = pod = world.pod()
    pod.ip(f"link set eth0 group {group}")
    with use:
        assert router_of(pod) == ROUTER[0]
        assert_answers(world.peer, pod, OWN[0], OUTSIDE[0])
    assert pod.links()["eth0"]["group"] == group


def test_bound_socket_keeps_services_tunnels_and_hosts_behind_the_pod(node):
    node.start_networks(NETWORK, SECOND, clusterSubnets=list(SERVICES))
    with Use(node, ["lan-0", "iot-0"], None) as use:
        configure(
            use.pod,
            "link add tun0 up type veth",
            "link set veth0 up",
            "route add 172.31.0.0/24 dev tun0",
            "route add 128.0.0.0/1 dev tun0",
        )
        ways = [way(use.pod, to, OWN[0]) for to in (SERVICE[0], "172.31.0.2", PEER[0], OUTSIDE[0])]
        assert ways == ["eth0", "tun0", "net2", "tun0"]


# --- UDP


@families
def test_one_client_calls_both_addresses_in_turn(node, world, family):
    """The server has one socket for both families. Some answers exceed the MTU of eth0."""
    node.start_networks(DUAL)
    with (
        Use(node, "lan-0", None) as use,
        udp_socket(world.host, family) as caller,
        udp_socket(use.pod, 1) as server,
    ):
        use.pod.ip("link set eth0 mtu 1400")
        use.pod.run("ethtool", "-K", "eth0", "tx", "off")  # the client then checks the sums
        for size in 1, 1440, 9000:
            for address in use.pod.addresses[family], OWN[family]:
                assert answer_source(caller, server, address, os.urandom(size)) == address


def test_client_moves_to_an_address_that_has_no_rules(node, world):
    node.grants_net_admin = True
    node.start_networks(NETWORK, SECOND)
    with (
        Use(node, ["lan-0", "iot-0"], None) as use,
        udp_socket(world.peer, 0, PEER[0]) as caller,
        udp_socket(use.pod) as server,
    ):
        for address in use.pod.addresses[0], "10.8.0.50":
            assert answer_source(caller, server, address) == address
        use.pod.run("sh", "-c", "nft list ruleset | nft --check --file -")


@pytest.mark.parametrize("name", ["iot", "zone"], ids=["attached first", "attached last"])
def test_host_of_a_network_without_rules_calls_eth0(node, world, name):
    second = SECOND | {"name": name}
    node.start_networks(NETWORK, second)
    with Use(node, sorted(["lan-0", f"{name}-0"]), None) as use:
        assert_answers(world.peer, use.pod, use.pod.addresses[0], PEER[0])
        routes = [{"destination": f"{OUTSIDE[0]}/32"}]
        node.change_spec(networks=[NETWORK, second | {"routes": routes}])
        use.attach()
        wait_for(lambda: OUTSIDE[0] in use.pod.run("nft", "list", "ruleset"), 10, "the update")
        assert_answers(world.peer, use.pod, use.pod.addresses[0], OUTSIDE[0])


def test_sockets_that_are_bound_keep_their_source(node, world):
    node.start_networks(NETWORK)
    with (
        Use(node, "lan-0", None) as use,
        udp_socket(world.host) as caller,
        udp_socket(use.pod, 0, OWN[0], 53) as first,
        udp_socket(use.pod, 0, use.pod.addresses[0], 53) as second,
    ):
        clients = {}
        for server in first, second:
            caller.sendto(b"?", server.getsockname())
            clients[server] = server.recvfrom(1)[1]
        for server, client in clients.items():
            server.sendto(b"!", client)
            assert caller.recvfrom(1)[1] == server.getsockname()


def test_server_with_pktinfo_keeps_its_sources(node, world):
    """One client calls each address in turn, and then has a request under way to both."""
    node.start_networks(NETWORK)
    with (
        Use(node, "lan-0", None) as use,
        udp_socket(world.host) as caller,
        udp_socket(use.pod) as server,
    ):
        server.setsockopt(socket.SOL_IP, IP_PKTINFO, 1)
        both = OWN[0], use.pod.addresses[0]
        for called in both[:1], both[1:], both, both[::-1], both:
            requests = {}
            for address in called:
                caller.sendto(b"?", (address, server.getsockname()[1]))
                requests[address] = server.recvmsg(1, 64)
            for address, (_, info, _, client) in requests.items():
                server.sendmsg([b"!"], info, 0, client)
                assert caller.recvfrom(1)[1][0] == address


def test_filter_knows_a_corrected_answer(node, world):
    node.start_networks(NETWORK | {"ingress": [{}], "egress": [], "antiSpoofing": True})
    with Use(node, "lan-0", None) as use:
        assert_answers(world.peer, use.pod, OWN[0], OUTSIDE[0])
        assert_answers(world.host, use.pod, use.pod.addresses[0])


@pytest.mark.slow
def test_full_table_drops_nothing(node, world):
    node.start_networks(NETWORK)
    with (
        Use(node, "lan-0", None) as use,
        udp_socket(use.pod) as server,
        udp_socket(world.peer, 0, OUTSIDE[0]) as known,
    ):
        assert answer_source(known, server, OWN[0]) == OWN[0]
        call_from_many(world.peer, server, OWN[0], 100_000)
        sets = use.pod.run("nft", "list", "ruleset").split("\tset ")
        assert 60_000 < max(listed.count("expires") for listed in sets) <= 65_535
        assert answer_source(known, server, OWN[0]) == OWN[0]
        assert_answers(world.host, use.pod, OWN[0])
        assert_answers(world.host, use.pod, use.pod.addresses[0])

        def is_reported():
            """An older kernel can take too long to list the set, which is then "not checked"."""
            found = node.run_statctl("diagnose", f"default/name-of-{use.sandbox['podUID']}")
            return found.returncode == 4 and f"UDP clients of {OWN[0]} is full" in found.stdout

        wait_for(is_reported, 10, "the report of the full set")


@families
def test_peers_whose_answers_are_right_get_no_entry(node, world, family):
    node.start_networks(DUAL)
    with Use(node, "lan-0", None) as use:
        pod, own = use.pod, OWN[family]
        pod.ip(f"address replace {OWN[1]}/64 dev net1 nodad")
        assert_answers(world.host, pod, own)
        assert_answers(world.pod(), pod, pod.addresses[family])
        assert_answers(world.peer, pod, pod.addresses[family], OUTSIDE[family])
        assert_answers(pod, pod, own)
        assert not any(flows_of(pod).values())
        assert_answers(world.peer, pod, own, OUTSIDE[family])
        assert any(flows_of(pod).values())


@pytest.mark.slow
def test_routed_client_is_answered_beside_busy_hosts_of_the_lan(node, world):
    node.start_networks(NETWORK)
    with Use(node, "lan-0", None) as use, udp_socket(use.pod, port=1812) as server:
        for host, address in (world.host, HOST[0]), (world.peer, ROUTER[0]):
            with host.entered():
                for port in range(20000, 53000):  # a new port for each query, as resolvers do
                    with socket.socket(type=socket.SOCK_DGRAM) as client:
                        client.bind((address, port))
                        client.sendto(b"?", (OWN[0], 1812))
                        server.recv(1)
        with udp_socket(world.peer, 0, OUTSIDE[0]) as client:
            assert answer_source(client, server, OWN[0]) == OWN[0]


def test_stream_keeps_its_source_when_addresses_come_and_go(node, world):
    def wait_sets(n):
        wait_for(lambda: sum("called" in name for name in flows_of(use.pod)) == n, 10, "the update")

    node.start_networks(NETWORK)
    with (
        Use(node, "lan-0", None) as use,
        udp_socket(use.pod) as server,
        udp_socket(world.peer, 0, OUTSIDE[0]) as caller,
    ):
        assert answer_source(caller, server, OWN[0]) == OWN[0]
        for verb, n_sets in ("add", 3), ("delete", 2):
            use.pod.ip(f"address {verb} 192.0.2.99/24 dev net1")
            node.restart("statd")
            use.attach()
            wait_sets(n_sets)
            server.sendto(b"!", caller.getsockname())
            assert caller.recvfrom(1)[1][0] == OWN[0]


def test_pod_starts_without_nftables(node, world):
    node.start_networks(NETWORK)
    use = Use(node, "lan-0", None)
    use.prepare()
    without_nftables(node)
    with use:
        assert source_seen(world.peer, use.pod, OWN[0], OUTSIDE[0])
        node.wait_note("may answer from the wrong one: the node's kernel has no nftables")
        wait_for(lambda: "has no nftables" in json.dumps(use.claim.status), 10, "the condition")
        node.kill("netnsd")
        node.wait_peer("netnsd", "missing")
        node.start_daemon("netnsd")
        node.restart("statd")
        use.attach()
        assert_answers(world.peer, use.pod, OWN[0], OUTSIDE[0])
        assert "nftables" not in node.statctl("status")
