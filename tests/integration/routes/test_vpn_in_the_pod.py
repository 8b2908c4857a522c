# SPDX-License-Identifier: Apache-2.0
"""A VPN with the routes of OpenVPN gets the pod's own traffic, and the LAN gets the answers."""

import contextlib
import socket
import struct

import pytest

from datagrams import answer_source, flows_of, udp_socket
from lan_node import NETWORK, LanNode, pod_named
from procs import patient, wait_for
from vpn import OWN, connection_to, first_to_receive, listen, start_vpn, talk, tcp_socket, tcp_spy
from world import LAN, LAN_SUBNETS, OUTSIDE, ROUTER, UPLINK, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.usefixtures("net_admin")]

IPV6 = {"subnet": LAN_SUBNETS[1], "rangeStart": OWN[1], "gateway": ROUTER[1]}
PORTS = 6881, 51820  # outside and inside the range from which the kernel chooses
families = pytest.mark.parametrize("family", [0, 1], ids=["IPv4", "IPv6"])


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


@pytest.fixture
def pod(node):
    node.start_networks(NETWORK | {"gateway": ROUTER[0], "ranges": [IPV6]})
    with pod_named(node, "vpn") as use:
        use.pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=2")
        use.pod.ip(f"address replace {OWN[1]}/64 dev net1 nodad")
        yield use.pod


def check_own_udp(world, pod, far, family, port):
    to = OUTSIDE[family], 7000
    with (
        udp_socket(pod, family, OWN[family], port) as own,
        udp_socket(world.peer, family, *to) as outside,
        udp_socket(far, family, *to) as tunnelled,
    ):
        for replier in tunnelled, outside, tunnelled:  # a reply from the LAN changes nothing
            own.sendto(b"?", to)
            assert first_to_receive(outside, tunnelled) is tunnelled, (family, port)
            replier.sendto(*tunnelled.recvfrom(1))
            own.recv(1)


def check_own_tcp(pod, far, family, port):
    with (
        tcp_socket(pod, family, OWN[family], port) as own,
        tcp_socket(far, family, OUTSIDE[family]) as listener,
    ):
        listener.listen()
        own.connect(listener.getsockname())
        with listener.accept()[0] as accepted:
            accepted.settimeout(patient(1))
            talk(own, accepted)


@pytest.mark.parametrize("protocol", ["UDP", "TCP"])
def test_own_traffic_from_any_port_enters_the_tunnel(world, pod, protocol):
    far = start_vpn(world, pod)
    for family in 0, 1:
        for port in PORTS:
            if protocol == "UDP":
                check_own_udp(world, pod, far, family, port)
            else:
                check_own_tcp(pod, far, family, port)


def test_flows_that_are_older_than_the_tunnel(world, pod):
    """The pod's own flow moves into the tunnel, and an accepted connection stays outside."""
    to = OUTSIDE[0], 7000
    with contextlib.ExitStack() as stack:
        own = stack.enter_context(udp_socket(pod, 0, OWN[0], PORTS[0]))
        outside = stack.enter_context(udp_socket(world.peer, 0, *to))
        listener = stack.enter_context(tcp_socket(pod, 0, OWN[0], PORTS[1]))
        client = stack.enter_context(tcp_socket(world.peer, 0, OUTSIDE[0]))
        own.sendto(b"?", to)
        outside.sendto(*outside.recvfrom(1))
        own.recv(1)
        listener.listen()
        client.connect(listener.getsockname())
        accepted = stack.enter_context(listener.accept()[0])
        tunnelled = stack.enter_context(udp_socket(start_vpn(world, pod), 0, *to))
        own.sendto(b"?", to)
        assert first_to_receive(outside, tunnelled) is tunnelled
        talk(accepted, client)


@pytest.mark.parametrize("port", PORTS)
def test_servers_on_any_port_answer_through_the_lan(world, pod, port):
    start_vpn(world, pod)
    for family in 0, 1:
        for address in "", OWN[family]:
            with (
                udp_socket(pod, family, address, port) as server,
                udp_socket(world.peer, family, OUTSIDE[family]) as caller,
            ):
                assert answer_source(caller, server, OWN[family]) == OWN[family]
        with (
            tcp_socket(pod, family, OWN[family], port) as listener,
            tcp_socket(world.peer, family, OUTSIDE[family]) as client,
        ):
            listener.listen()
            client.connect(listener.getsockname())
            with listener.accept()[0] as accepted:
                talk(accepted, client)


def test_firewall_of_the_pod_sees_no_mark(world, pod):
    pod.run(
        "nft",
        "add table inet own; add chain inet own out { type filter hook output priority -300; }; "
        "add rule inet own out meta mark != 0 drop",
    )
    check_own_udp(world, pod, start_vpn(world, pod), 0, PORTS[0])


def test_ping_of_a_routed_client_is_answered(world, pod):
    start_vpn(world, pod)
    for own, client in zip(OWN, OUTSIDE, strict=True):
        world.peer.ip(f"route add {own} dev {LAN} src {client}")
        assert reaches(world.peer, own)


# --- what the pod remembers


def update(node, pod):
    """The node gets an address of the LAN, which changes the pod's rules and its nftables."""
    node.host.ip(f"address add 192.0.2.77/32 dev {UPLINK}")
    wait_for(lambda: "192.0.2.77" in pod.run("nft", "list", "ruleset"), 10, "the update")


def add_address(node, pod):
    wait_for(lambda: not node.rows()[0].get("InspectionDue"), 20, "the watch of the addresses")
    pod.ip("address add 192.0.2.99/24 dev net1")
    wait_for(lambda: "192.0.2.99" in pod.run("nft", "list", "ruleset"), 10, "the update")


@pytest.mark.parametrize("change", [update, pytest.param(add_address, marks=pytest.mark.slow)])
def test_connections_keep_their_ways_over_an_update(node, world, pod, change):
    """Each port has a client with one address on both sides. The server speaks first."""
    far = start_vpn(world, pod)
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(listen(pod, *at)) for at in enumerate(PORTS)]
        connections = [
            stack.enter_context(connection_to(listener, side))
            for listener in listeners
            for side in (far, world.peer)
        ]
        change(node, pod)
        for client, server in connections:
            talk(server, client)


def forget_all(pod):
    for name in flows_of(pod):
        pod.run("nft", f"flush set inet netclaim {name}")


@families
@pytest.mark.parametrize("lose", [forget_all, lambda pod: pod.run("nft", "flush ruleset")])
def test_lost_state_leaves_data_in_the_tunnel(world, pod, family, lose):
    far = start_vpn(world, pod)
    with (
        tcp_spy(world.peer, family) as lan,
        listen(pod, family, 80) as listener,
        connection_to(listener, far) as (client, server),
    ):
        lose(pod)
        server.send(b"private")
        assert first_to_receive(lan, client) is client


def test_syn_from_the_lan_does_not_move_a_tunnelled_connection(world, pod):
    far = start_vpn(world, pod)
    with listen(pod, 0, 80) as listener, connection_to(listener, far) as (client, server):
        with tcp_socket(world.peer, 0, *client.getsockname()) as twin:
            twin.setblocking(False)
            twin.connect_ex(server.getsockname())
            wait_for(lambda: flows_of(pod)["inbound-ipv4"], 5, "the SYN")
        talk(server, client)


def test_udp_request_from_the_tunnel_is_answered_there(world, pod):
    far = start_vpn(world, pod)
    with (
        udp_socket(pod, port=53) as server,
        udp_socket(world.peer, 0, OUTSIDE[0], 7000) as outside,
        udp_socket(far, 0, OUTSIDE[0], 7000) as tunnelled,
    ):
        for caller in tunnelled, outside, tunnelled:
            assert answer_source(caller, server, OWN[0]) == OWN[0]


@pytest.mark.parametrize("end", ["close", "reset"])
def test_only_an_open_connection_is_remembered_for_days(world, pod, end):
    def expires_s():
        (seconds,) = flows_of(pod)["accepted-ipv4"].values()
        return seconds

    start_vpn(world, pod)
    with listen(pod, 0, 80) as listener, connection_to(listener, world.peer) as (client, server):
        assert expires_s() > 4 * 24 * 3600
        if end == "reset":
            client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        else:
            server.close()
            assert client.recv(1) == b""
        client.close()
        wait_for(lambda: "ESTAB" not in pod.run("ss", "-t"), 5, "the end of the connection")
    assert expires_s() <= 180


@pytest.mark.slow
def test_full_set_moves_no_flow_out_of_the_tunnel(node, world, pod):
    far = start_vpn(world, pod)
    for own_port in 6000, 6001:
        with udp_socket(pod, 0, OWN[0], own_port) as busy:
            for port in range(10_000, 43_000):
                busy.sendto(b"", (OUTSIDE[0], port))
    check_own_udp(world, pod, far, 0, PORTS[0])
    # an older kernel can take too long to list the set, which is then "not checked"
    hint = "behind the router is full"
    wait_for(lambda: hint in node.run_statctl("diagnose", "vpn").stdout, 10, "the hint")
