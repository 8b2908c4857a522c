# SPDX-License-Identifier: Apache-2.0
"""A second DHCP server on a LAN of a WatchedNode, and the messages that the pods send to both."""

import contextlib
import dataclasses
import signal
import socket
import time

import frames
from dhcpd import Dhcpd
from watched_node import LINK

DISCOVER, REQUEST = 1, 3
EVERYONE = "255.255.255.255"
BOOTP = 42  # where the message begins in a frame
OPTIONS = BOOTP + 240


def second_server(lan):
    """It has another range, and refuses all addresses of the router's server."""
    directory = lan.node.directory / f"{lan.name}-second"
    directory.mkdir()
    server = Dhcpd(directory, lan.host, LINK)
    lan.world.callback(server.stop)
    return server.start("--dhcp-authoritative", addresses=f"{lan.address(160)},{lan.address(190)}")


@contextlib.contextmanager
def late(server):
    """The server answers only after the block."""
    server.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        server.process.send_signal(signal.SIGCONT)


@dataclasses.dataclass
class Message:
    type: int
    own: str  # "ciaddr"
    to: str
    to_mac: str
    exchange: bytes = dataclasses.field(default=b"", compare=False)  # "xid"
    read_at: float = dataclasses.field(default=0, compare=False)


def type_of(frame):
    at = OPTIONS
    while frame[at] != 53:
        at += 2 + frame[at + 1]
    return frame[at + 2]


class DhcpTap(contextlib.AbstractContextManager):
    """Reads the messages of the LAN's pods from now on, at the switch."""

    def __init__(self, lan):
        self.socket = frames.packet_socket(lan.world.peer, lan.port)

    def next(self):
        while True:
            frame, (_, kind, direction, *_) = self.socket.recvfrom(1600)
            is_udp = kind == frames.IPV4 and frame[23] == socket.IPPROTO_UDP
            if direction != socket.PACKET_OUTGOING and is_udp and frame[36:38] == bytes([0, 67]):
                own, to = (socket.inet_ntoa(frame[at : at + 4]) for at in (BOOTP + 12, 30))
                mac, exchange = frame[:6].hex(":"), frame[BOOTP + 4 : BOOTP + 8]
                return Message(type_of(frame), own, to, mac, exchange, time.monotonic())

    def __exit__(self, *_):
        self.socket.close()
