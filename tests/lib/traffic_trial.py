# SPDX-License-Identifier: Apache-2.0
"""Real connections by TCP and UDP, to echo servers that run in a thread of the test."""

import concurrent.futures
import contextlib
import selectors
import socket
import threading

TYPES = {"tcp": socket.SOCK_STREAM, "udp": socket.SOCK_DGRAM}


def new_socket(namespace, address, protocol):
    with namespace.entered():
        return socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, TYPES[protocol])


class EchoServers(contextlib.ExitStack):
    """A UDP server leaves the source of its answers to the kernel, as simple programs do."""

    def __init__(self, places):
        """places: each has a namespace, an address, which may be a wildcard, and a port."""
        super().__init__()
        self.selector = self.enter_context(selectors.DefaultSelector())
        for namespace, address, port in places:
            for protocol in TYPES:
                server = self.enter_context(new_socket(namespace, address, protocol))
                server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                server.bind((address, port))
                if protocol == "tcp":
                    server.listen()
                self.selector.register(server, selectors.EVENT_READ, protocol)
        stop, stopped = (self.enter_context(end) for end in socket.socketpair())
        self.selector.register(stopped, selectors.EVENT_READ, "stop")
        thread = threading.Thread(target=self._serve)
        thread.start()
        self.callback(thread.join)
        self.callback(stop.send, b"!")

    def _serve(self):
        while True:
            for key, _ in self.selector.select():
                if key.data == "stop":
                    return
                with contextlib.suppress(OSError):
                    self._answer(key.fileobj, key.data)

    @staticmethod
    def _answer(server, protocol):
        if protocol == "udp":
            server.sendto(*server.recvfrom(100))
            return
        with server.accept()[0] as accepted:
            accepted.send(b"!")


def _is_answered(client, source, endpoint, seconds):
    with client:
        client.settimeout(seconds)
        try:
            client.bind((source, 0))
            client.connect(endpoint)
            if client.type == socket.SOCK_DGRAM:
                client.send(b"!")
            return client.recv(1) == b"!"
        except OSError:
            return False


def try_connections(calls, seconds):
    """Makes all calls at once, and returns whether each was answered.

    Each call has a namespace, a source or "", a protocol, and the server's address and port.
    """
    with concurrent.futures.ThreadPoolExecutor(len(calls)) as threads:
        results = [
            threads.submit(
                _is_answered, new_socket(namespace, to[0], protocol), source, to, seconds
            )
            for namespace, source, protocol, to in calls
        ]
    return [result.result() for result in results]
