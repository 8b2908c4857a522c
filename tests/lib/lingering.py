# SPDX-License-Identifier: Apache-2.0
"""A descriptor that no process closes without waiting."""
import contextlib
import socket
import struct


def lingering():
    """A TCP socket with an hour to send what its other end does not read; and that other end. A close of the last
    descriptor of it waits, unless it is the process's end that closes it."""
    with socket.socket() as listening:
        listening.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        listening.bind(("127.0.0.1", 0))
        listening.listen()
        ours = socket.create_connection(listening.getsockname())
        other, _ = listening.accept()
    ours.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 3600))
    ours.setblocking(False)
    with contextlib.suppress(BlockingIOError):
        while True:
            ours.send(bytes(1 << 16))
    return ours, other
