# SPDX-License-Identifier: Apache-2.0
"""A VPN with the routes of OpenVPN gets the pod's own traffic, and the LAN gets the answers.

A veth pair stands for the tunnel. OUTSIDE exists twice: behind the router, and behind the tunnel.
"""

import contextlib
import select
import socket

import pytest

from datagrams import answer_source, udp_socket
from lan_node import NETWORK, LanNode, pod_named
from nsfd import Netns
from procs import patient
from world import LAN_SUBNETS, OUTSIDE, ROUTER, configure

pytestmark = pytest.mark.needs_root

OWN = ("192.0.2.200", "2001:db8:1::200")
IPV6 = {"subnet": LAN_SUBNETS[1], "rangeStart": OWN[1], "gateway": ROUTER[1]}
FAMILIES = socket.AF_INET, socket.AF_INET6
PORTS = 6881, 51820  # outside and inside the range from which the kernel chooses
TUNNEL_MACS = "02:00:00:00:66:01", "02:00:00:00:66:02"


@pytest.fixture
def pod(procs, rundir, world):
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK | {"gateway": ROUTER[0], "ranges": [IPV6]})
    with pod_named(node, "vpn") as use:
        use.pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=2")
        use.pod.ip(f"address replace {OWN[1]}/64 dev net1 nodad")
        yield use.pod


def start_vpn(world, pod):
    """Returns the far end."""
    far = world.enter_context(Netns())
    near_mac, far_mac = TUNNEL_MACS
    configure(
        pod,
        f"link add tun0 address {near_mac} type veth peer tun0 address {far_mac} netns {far.path}",
        "link set tun0 up",
        "address add 10.66.0.2/32 dev tun0",
        *(f"neighbor add {address} lladdr {far_mac} dev tun0" for address in OUTSIDE),
        *(f"route add {part} dev tun0" for part in ("0.0.0.0/1", "128.0.0.0/1", "2000::/4")),
    )
    configure(
        far,
        "link set lo up",
        "link set tun0 up",
        f"address add {OUTSIDE[0]} dev tun0",
        f"address add {OUTSIDE[1]} dev tun0 nodad",
        *(f"neighbor add {address} lladdr {near_mac} dev tun0" for address in OWN),
        *(f"route add {address} dev tun0" for address in OWN),
        "link show tun0",
    )
    pod.ip("link show tun0")
    return far


def first_to_receive(*sockets):
    ready, _, _ = select.select(sockets, [], [], patient(1))
    return ready[0] if ready else None


def tcp_socket(namespace, family, address, port=0):
    with namespace.entered():
        made = socket.socket(FAMILIES[family])
    made.settimeout(patient(1))
    made.bind((address, port))
    return made


def talk(one, other):
    for sender, receiver in (one, other), (other, one):
        sender.send(b"?")
        assert receiver.recv(1) == b"?"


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
