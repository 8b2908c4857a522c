# SPDX-License-Identifier: Apache-2.0
"""Pods that send datagrams without a pause to the client behind their router, which counts them.

with Traffic(lan.router) as traffic:
    traffic.add(use)
    node.reload()
    assert not traffic.finish()
"""

import collections
import contextlib
import socket
import struct
import threading
import time

from datagrams import udp_socket
from procs import patient, wait_for
from wire_tap import SO_RCVBUFFORCE
from world import OUTSIDE

NUMBER = struct.Struct("H")  # of a flow: all that a datagram says


class Traffic(contextlib.ExitStack):
    """A flow is one pod in one family: 0 is IPv4, and 1 IPv6. Nothing is sent back."""

    def __init__(self, router, families=(0,), pause=0.2, to=OUTSIDE):
        """pause: the seconds between two datagrams of a flow. to: the client's addresses."""
        super().__init__()
        self._pause, self._servers, self._flows = pause, {}, []
        self._missing, self._turns = collections.Counter(), 0
        self.missing = 0  # after the last turn; some of these datagrams may still arrive
        for family in families:
            server = self.enter_context(udp_socket(router, family, to[family]))
            server.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 16 << 20)
            server.setblocking(False)
            self._servers[family] = server
        self._is_over = threading.Event()
        self._sender = threading.Thread(target=self._send)
        self._sender.start()
        self.callback(self._stop)

    def add(self, use):
        """The pod begins to send, from the addresses of net1."""
        for family, server in self._servers.items():
            client = udp_socket(use.pod, family, use.addresses[family])
            client.setblocking(False)
            client.connect(server.getsockname())
            self._flows.append((client, use.addresses[family]))

    def _send(self):
        while not self._is_over.wait(self._pause):
            for number, (client, _) in enumerate(list(self._flows)):
                self._missing[number] += 1
                with contextlib.suppress(OSError):  # a datagram that cannot be sent is lost
                    client.send(NUMBER.pack(number))
            self._receive()
            self.missing = self._missing.total()
            self._turns += 1

    def _receive(self):
        for server in self._servers.values():
            with contextlib.suppress(BlockingIOError):
                while True:
                    self._missing[NUMBER.unpack(server.recv(NUMBER.size))[0]] -= 1

    def _stop(self):
        self._is_over.set()
        self._sender.join()
        for client, _ in self._flows:
            client.close()

    def wait_turns(self, count):
        """Until each flow has sent so many datagrams more."""
        wanted = self._turns + count + 1
        wait_for(lambda: self._turns >= wanted, 10 + count * self._pause, f"{count} datagrams")

    def finish(self):
        """Returns the number of lost datagrams by their source address."""
        self._stop()
        deadline = time.monotonic() + patient(1)  # some may wait for their router's MAC address
        while +self._missing and time.monotonic() < deadline:
            time.sleep(0.05)
            self._receive()
        return {self._flows[number][1]: count for number, count in (+self._missing).items()}
