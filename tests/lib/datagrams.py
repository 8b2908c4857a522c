# SPDX-License-Identifier: Apache-2.0
"""UDP sockets in network namespaces."""

import socket

from procs import patient


def udp_socket(namespace, family=0, address="", port=0):
    """family: 0 for IPv4, 1 for IPv6."""
    with namespace.entered():
        made = socket.socket((socket.AF_INET, socket.AF_INET6)[family], socket.SOCK_DGRAM)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    made.settimeout(patient(5))
    made.bind((address, port))
    return made


def answer_source(caller, server, address, answer=b"!"):
    """The server leaves the source of its answer to the kernel. Returns the one that arrives."""
    caller.sendto(b"?", (address, server.getsockname()[1]))
    server.sendto(answer, server.recvfrom(1)[1])
    received, (source, *_) = caller.recvfrom(len(answer))
    assert received == answer
    return source
