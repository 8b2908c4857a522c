# SPDX-License-Identifier: Apache-2.0
"""Netlink messages as bytes: netlink(7) and rtnetlink(7)."""

import contextlib
import ctypes
import dataclasses
import os
import socket
import struct

HEADER = struct.Struct("=IHHII")  # length, type, flags, sequence number, port
LINK = struct.Struct("=BxHiII")  # struct ifinfomsg: family, type, index, flags, change
ERROR, DONE, NEWLINK, DELLINK, GETLINK, SETLINK = 2, 3, 16, 17, 18, 19
REQUEST, MULTI = 1, 2
IFF_UP = 1
# IFLA_* of linux/if_link.h
ADDRESS, IFNAME, MTU, LOWER, LINKINFO, IFALIAS, NUM_VF, VFINFO_LIST = 1, 3, 4, 5, 18, 20, 21, 22
NET_NS_FD, EXT_MASK, SWITCH_ID, LINK_NETNSID, PORT_NAME, PARENT_NAME = 28, 29, 36, 37, 38, 56

_libc = ctypes.CDLL(None, use_errno=True)


def attribute(kind, value):
    return struct.pack("=HH", 4 + len(value), kind) + value + bytes(-len(value) % 4)


def attributes(data):
    """type -> value, in their order."""
    found, at = {}, 0
    while at + 4 <= len(data):
        length, kind = struct.unpack_from("=HH", data, at)
        found[kind & 0x3FFF] = data[at + 4 : at + length]
        at += max(4, length + -length % 4)
    return found


def words(*numbers):
    return struct.pack(f"={len(numbers)}I", *numbers)


def number(value):
    return struct.unpack_from("=I", value)[0]


def text(value):
    return value.partition(b"\0")[0].decode(errors="replace")


def terminated(string):
    return string.encode() + b"\0"


@dataclasses.dataclass
class Message:
    type: int
    flags: int
    seq: int
    body: bytes

    def __bytes__(self):
        head = HEADER.pack(HEADER.size + len(self.body), self.type, self.flags, self.seq, 0)
        return head + self.body + bytes(-len(self.body) % 4)

    def answer(self, kind, body, flags=0):
        return Message(kind, flags, self.seq, body)

    def acknowledgement(self, error=0):
        return self.answer(ERROR, struct.pack("=i", -error) + bytes(self)[: HEADER.size])


def messages(datagram):
    at = 0
    while at < len(datagram):
        length, kind, flags, seq, _ = HEADER.unpack_from(datagram, at)
        yield Message(kind, flags, seq, datagram[at + HEADER.size : at + length])
        at += length + -length % 4


class Link:
    """The body of a message about a link."""

    def __init__(self, body):
        self.head = body[: LINK.size]
        self.family, _, self.index, self.flags, self.change = LINK.unpack(self.head)
        self.attributes = attributes(body[LINK.size :])

    def __bytes__(self):
        return self.head + b"".join(attribute(*pair) for pair in self.attributes.items())

    @property
    def name(self):
        return text(self.attributes.get(IFNAME, b""))

    @property
    def lower(self):
        """Of a veth the index of its other end."""
        return number(self.attributes.get(LOWER, bytes(4)))


def get_link(sock, index=0, name=""):
    """Asks the kernel; None: there is no such link. No other answer may be waiting."""
    body = LINK.pack(0, 0, index, 0, 0) + (b"" if index else attribute(IFNAME, terminated(name)))
    sock.send(bytes(Message(GETLINK, REQUEST, 0, body)))
    while (answer := next(messages(sock.recv(1 << 16)))).seq != 0:
        pass
    return Link(answer.body) if answer.type == NEWLINK else None


@contextlib.contextmanager
def entered(namespace):
    """Only this thread is in the network namespace meanwhile."""
    with open("/proc/thread-self/ns/net", "rb") as own, open(namespace.path, "rb") as other:
        if _libc.setns(other.fileno(), 0) < 0:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
        try:
            yield
        finally:
            _libc.setns(own.fileno(), 0)


def open_in(namespace, protocol=socket.NETLINK_ROUTE, groups=0):
    """A socket in the network namespace. With groups=None it is not bound."""
    with entered(namespace):
        sock = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol)
    sock.setsockopt(socket.SOL_SOCKET, 33, 16 << 20)  # SO_RCVBUFFORCE
    if groups is not None:
        sock.bind((0, groups))
    return sock
