# SPDX-License-Identifier: Apache-2.0
"""Servers and clients in many network namespaces, all in one thread.

A server answers with its host's name. It listens on all addresses and does not use IP_PKTINFO, so
the kernel chooses the source of a UDP answer. A client's socket is connected, so it accepts an
answer only from the address and port that it called.
"""

import contextlib
import functools
import selectors
import socket
import struct
import time
from typing import NamedTuple

PORT = 8080
PROTOCOLS = {"TCP": socket.SOCK_STREAM, "UDP": socket.SOCK_DGRAM}
ETH_P_ARP = 0x0806
ARP = struct.Struct("!6sH6s4s6s4s")  # types and lengths, operation, sender, target (RFC 826)
ARP_REQUEST, ARP_REPLY = 1, 2


class Call(NamedTuple):
    client: str
    server: str  # the host that must answer
    protocol: str
    address: str
    port: int


def answer_tcp(sock, name):
    with contextlib.suppress(OSError), sock.accept()[0] as connection:  # the client reports it
        connection.send(name.encode())


def answer_udp(sock, name):
    with contextlib.suppress(OSError):  # the client reports it
        sock.sendto(name.encode(), sock.recvfrom(64)[1])


def answer_arp(sock, address):
    head, operation, mac, sender, _, target = ARP.unpack(sock.recv(ARP.size))
    if (operation, target) == (ARP_REQUEST, socket.inet_aton(address)):
        link, *_, own_mac = sock.getsockname()
        reply = ARP.pack(head, ARP_REPLY, own_mac, target, mac, sender)
        sock.sendto(reply, (link, ETH_P_ARP, 0, 0, mac))


class Hosts(contextlib.ExitStack):
    """Network namespaces by name. Their servers answer only during failures()."""

    def __init__(self, dual_stack):
        super().__init__()
        self.family = socket.AF_INET6 if dual_stack else socket.AF_INET
        self.namespaces = {}
        self.selector = self.enter_context(selectors.DefaultSelector())

    def add(self, name, netns):
        """Takes over the namespace, and starts its servers."""
        self.namespaces[name] = self.enter_context(netns)
        tcp, udp = (self._open(name, self.family, kind) for kind in PROTOCOLS.values())
        tcp.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        for sock, answer in (tcp, answer_tcp), (udp, answer_udp):
            self._serve(sock, ("", PORT), answer, name)
        tcp.listen(4096)  # all calls come before the first accept; socket.SOMAXCONN may be 128

    def announce(self, name, address):
        """As MetalLB: the host answers its neighbors on eth0 for an address that is on no link."""
        if ":" in address:
            netns = self.namespaces[name]
            netns.run(
                "sysctl", "net.ipv6.conf.eth0.proxy_ndp=1", "net.ipv6.neigh.eth0.proxy_delay=0"
            )
            netns.ip(f"neighbor add proxy {address} dev eth0")
            self.callback(netns.ip, f"neighbor delete proxy {address} dev eth0")
        else:  # a proxy entry of IPv4 works only with a route by another link
            sock = self._open(name, socket.AF_PACKET, socket.SOCK_DGRAM)
            self._serve(sock, ("eth0", ETH_P_ARP), answer_arp, address)

    def failures(self, calls, seconds):
        """Makes all calls at once, each from a new socket. Returns call -> why it failed."""
        answers = {}

        def receive(sock, call):
            try:
                answer = sock.recv(64).decode()
                answers[call] = None if answer == call.server else f"answer {answer!r}"
            except OSError as e:
                answers[call] = e.strerror
            self.selector.unregister(sock)
            waiting.remove(sock)

        waiting = set()
        with contextlib.ExitStack() as sockets:
            for call in calls:
                family = socket.AF_INET6 if ":" in call.address else socket.AF_INET
                sock = self._open(call.client, family, PROTOCOLS[call.protocol])
                sockets.enter_context(sock)
                try:
                    with contextlib.suppress(BlockingIOError):
                        sock.connect((call.address, call.port))
                    if call.protocol == "UDP":
                        sock.send(b"?")
                except OSError as e:
                    answers[call] = e.strerror
                    continue
                self._watch(sock, receive, call)
                waiting.add(sock)
            deadline = time.monotonic() + seconds
            while waiting and (ready := self.selector.select(deadline - time.monotonic())):
                for key, _ in ready:
                    key.data()
            for sock in waiting:
                self.selector.unregister(sock)
        return {call: why for call in calls if (why := answers.get(call, "no answer"))}

    def _open(self, name, family, kind):
        with self.namespaces[name].entered():
            return socket.socket(family, kind | socket.SOCK_NONBLOCK)

    def _serve(self, sock, address, handler, argument):
        self.enter_context(sock).bind(address)
        self._watch(sock, handler, argument)

    def _watch(self, sock, handler, argument):
        callback = functools.partial(handler, sock, argument)
        self.selector.register(sock, selectors.EVENT_READ, callback)
