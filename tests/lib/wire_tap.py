# SPDX-License-Identifier: Apache-2.0
"""Recognizes, counts and records the frames of ARP and neighbor discovery."""

import bisect
import contextlib
import ctypes
import dataclasses
import errno
import socket
import struct
import time

import frames
from procs import wait_for

ARP_REQUEST, ARP_REPLY = b"\0\1", b"\0\2"
SOLICITATION, ADVERTISEMENT = 135, 136
SOLICITED = 0x40  # a flag of an advertisement
SO_ATTACH_FILTER, SO_RCVBUFFORCE, SO_TIMESTAMPNS, PACKET_IGNORE_OUTGOING = 26, 33, 35, 23
TIMESPEC = struct.Struct("ll")

LOAD_16, LOAD_8, IF_EQUAL, RETURN = 0x28, 0x30, 0x15, 0x06
# Classic BPF: the operation, the instructions to skip if true and if false, the operand.
ONLY_ARP_AND_DISCOVERY = (
    (LOAD_16, 0, 0, 12),
    (IF_EQUAL, 6, 0, frames.ARP),
    (IF_EQUAL, 0, 6, frames.IPV6),
    (LOAD_8, 0, 0, 20),
    (IF_EQUAL, 0, 4, socket.IPPROTO_ICMPV6),
    (LOAD_8, 0, 0, 54),
    (IF_EQUAL, 1, 0, SOLICITATION),
    (IF_EQUAL, 0, 1, ADVERTISEMENT),
    (RETURN, 0, 0, 128),
    (RETURN, 0, 0, 0),
)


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


@dataclasses.dataclass(frozen=True)
class Packet:
    """Of ARP, or a neighbor solicitation or advertisement."""

    time: float  # at which the kernel has received it
    frame: bytes

    @property
    def is_arp(self):
        return struct.unpack_from("!H", self.frame, 12) == (frames.ARP,)

    @property
    def sender(self):
        return self._address(28 if self.is_arp else 22)

    @property
    def target(self):
        return self._address(38 if self.is_arp else 62)

    @property
    def is_answer(self):
        """An announcement is none, also if it has the form of a reply."""
        if self.is_arp:
            return self.frame[20:22] == ARP_REPLY and self.sender != self.target
        return self.frame[54] == ADVERTISEMENT and bool(self.frame[58] & SOLICITED)

    def _address(self, at):
        family, size = (socket.AF_INET, 4) if self.is_arp else (socket.AF_INET6, 16)
        return socket.inet_ntop(family, self.frame[at : at + size])

    def __repr__(self):
        verb = "asks for" if is_probe(self.frame) else "answers" if self.is_answer else "announces"
        return (
            f"{self.time % 1000:.3f} {self.frame[6:12].hex(':')} {self.sender} {verb} {self.target}"
        )


def busiest_second(packets):
    """The packets of the second that has the most. It may begin at any moment."""
    packets = sorted(packets, key=lambda packet: packet.time)
    times = [packet.time for packet in packets]
    spans = (range(n, bisect.bisect_left(times, first + 1)) for n, first in enumerate(times))
    return [packets[n] for n in max(spans, key=len, default=())]


def assert_at_most(limit, packets):
    """In any one second."""
    busiest = busiest_second(packets)
    shown = "\n".join(map(repr, busiest[:40]))
    assert len(busiest) <= limit, f"{len(busiest)} packets in one second, not {limit}:\n{shown}"


class Recorder(contextlib.AbstractContextManager):
    """Keeps the Packets that a link receives from now on, also after it has been down.

    Their times are the kernel's, so a test that reads them late sees no burst that never was.
    """

    def __init__(self, namespace, link):
        with namespace.entered():
            self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        code = b"".join(struct.pack("HBBI", *each) for each in ONLY_ARP_AND_DISCOVERY)
        buffer = ctypes.create_string_buffer(code)
        program = struct.pack("HP", len(ONLY_ARP_AND_DISCOVERY), ctypes.addressof(buffer))
        self._socket.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, program)
        self._socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        self._socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        self._socket.setsockopt(frames.SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
        self._socket.bind((link, frames.ALL_PROTOCOLS))
        self._socket.setblocking(False)
        self._packets = []

    def packets(self):
        while True:
            try:
                frame, [(_, _, stamp)], *_ = self._socket.recvmsg(128, 64)
            except BlockingIOError:
                return list(self._packets)
            except OSError as error:
                if error.errno != errno.ENETDOWN:
                    raise
            else:
                seconds, nanoseconds = TIMESPEC.unpack(stamp)
                self._packets.append(Packet(seconds + nanoseconds / 1e9, frame))

    def arp(self):
        """What a switch with ARP inspection counts."""
        return [packet for packet in self.packets() if packet.is_arp]

    def unasked(self):
        return [packet for packet in self.packets() if not packet.is_answer]

    def wait_unasked(self, count, seconds=20):
        """Until so many more have come."""
        wanted = len(self.unasked()) + count
        wait_for(lambda: len(self.unasked()) >= wanted, seconds, f"{count} more packets")

    def wait_silence(self, length=2.5, seconds=30):
        """Until nothing unasked has come for longer than the pause between two announcements."""
        began = time.time()

        def is_silent():
            return time.time() - max([began, *(p.time for p in self.unasked()[-1:])]) > length

        wait_for(is_silent, seconds, lambda: f"silence after {self.unasked()[-5:]}")

    def __exit__(self, *_):
        self._socket.close()
