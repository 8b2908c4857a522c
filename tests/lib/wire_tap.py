# SPDX-License-Identifier: Apache-2.0
"""Recognizes and counts the frames of ARP and neighbor discovery."""

import contextlib
import socket
import struct

import frames

ARP_REQUEST, ARP_REPLY = b"\0\1", b"\0\2"
SOLICITATION, ADVERTISEMENT = 135, 136


def is_probe(frame):
    """An ARP request, or a neighbor solicitation."""
    (kind,) = struct.unpack_from("!H", frame, 12)
    if kind == frames.IPV6:
        return frame[20] == socket.IPPROTO_ICMPV6 and frame[54] == SOLICITATION
    return kind == frames.ARP and frame[20:22] == ARP_REQUEST


def claimed_address(frame):
    """Of an ARP reply or a neighbor advertisement, as bytes."""
    (kind,) = struct.unpack_from("!H", frame, 12)
    if kind == frames.IPV6 and frame[20] == socket.IPPROTO_ICMPV6 and frame[54] == ADVERTISEMENT:
        return frame[62:78]
    return frame[28:32] if kind == frames.ARP and frame[20:22] == ARP_REPLY else None


class Tap(contextlib.AbstractContextManager):
    """Counts the probes that a link receives from now on."""

    def __init__(self, namespace, link):
        self.socket = frames.packet_socket(namespace, link)
        self.socket.setblocking(False)
        self.seen = 0

    def probes(self):
        with contextlib.suppress(BlockingIOError):
            while True:
                frame, (_, _, direction, *_) = self.socket.recvfrom(128)
                self.seen += direction != socket.PACKET_OUTGOING and is_probe(frame)
        return self.seen

    def __exit__(self, *_):
        self.socket.close()
