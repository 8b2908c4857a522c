# SPDX-License-Identifier: Apache-2.0
"""A VPN with the routes of OpenVPN in a pod, and connections beside it.

A veth pair stands for the tunnel. OUTSIDE exists twice: behind the router, and behind the tunnel.
"""

import contextlib
import select
import socket

from nsfd import Netns
from procs import patient
from world import OUTSIDE, configure

OWN = ("192.0.2.200", "2001:db8:1::200")
FAMILIES = socket.AF_INET, socket.AF_INET6
TUNNEL_MACS = "02:00:00:00:66:01", "02:00:00:00:66:02"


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


@contextlib.contextmanager
def connection_to(listener, namespace):
    """A client at OUTSIDE, and the socket that the pod has accepted. Both have sent data."""
    family = int(":" in listener.getsockname()[0])
    with tcp_socket(namespace, family, OUTSIDE[family]) as client:
        client.connect((OWN[family], listener.getsockname()[1]))
        with listener.accept()[0] as accepted:
            accepted.settimeout(patient(1))
            talk(accepted, client)
            yield client, accepted


def listen(pod, family, port):
    listener = tcp_socket(pod, family, "", port)
    listener.listen()
    return listener


def tcp_spy(namespace, family=0):
    """A socket that gets a copy of each TCP packet for the namespace."""
    with namespace.entered():
        return socket.socket(FAMILIES[family], socket.SOCK_RAW, socket.IPPROTO_TCP)
