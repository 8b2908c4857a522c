# SPDX-License-Identifier: Apache-2.0
"""Answers some system calls of an unchanged program in place of the kernel: seccomp_unotify(2).

    trap = Trap(directory, handle)
    subprocess.run([*trap.via, "program"])

handle(call) is a generator. It yields the seconds for which the call blocks, and returns the call's
result, a negative errno, or None to let the kernel carry it out. All handlers run in one thread,
which holds `lock` while it is not waiting. Run as a program, this file is that `via`.
"""

import contextlib
import ctypes
import fcntl
import heapq
import itertools
import os
import select
import socket
import struct
import sys
import threading
import time

# the audit number of the architecture, seccomp(2), and the calls that are trapped
ARCHITECTURE, SYS_SECCOMP, CALLS = {
    "x86_64": (
        0xC000003E,
        317,
        {"write": 1, "ioctl": 16, "sendmsg": 46, "recvmsg": 47, "openat": 257, "readlinkat": 267},
    ),
    "aarch64": (
        0xC00000B7,
        277,
        {"write": 64, "ioctl": 29, "sendmsg": 211, "recvmsg": 212, "openat": 56, "readlinkat": 78},
    ),
}[os.uname().machine]
SOCKET_CALLS = {  # trapped on request
    "x86_64": {"socket": 41, "getsockopt": 55},
    "aarch64": {"socket": 198, "getsockopt": 209},
}[os.uname().machine]
NAMES = {number: name for name, number in (CALLS | SOCKET_CALLS).items()}
SYS_PIDFD_OPEN, SYS_PIDFD_GETFD = 434, 438  # a Python built for old kernels lacks os.pidfd_open
NEW_LISTENER, WAIT_KILLABLE_RECV = 1 << 3, 1 << 5
NOTIF_RECV, NOTIF_SEND, CONTINUE = 0xC0502100, 0xC0182101, 1
NOTIF_ADDFD = 0x40182103
NOTIFICATION = struct.Struct("=QIIiIQ6Q")  # id, pid, flags, call, architecture, address, arguments

_libc = ctypes.CDLL(None, use_errno=True)


def _checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


def _copy_descriptor(pid, fd):
    pidfd = _checked(_libc.syscall(SYS_PIDFD_OPEN, pid, 0))
    try:
        return _checked(_libc.syscall(SYS_PIDFD_GETFD, pidfd, fd, 0))
    finally:
        os.close(pidfd)


class Call:
    """A system call in which a process waits."""

    def __init__(self, listener, notification):
        self.listener = listener
        self.id, self.pid, _, call, _, _, *self.arguments = NOTIFICATION.unpack(notification)
        self.name = NAMES[call]
        self.fd = ctypes.c_int(self.arguments[0]).value

    def read(self, address, size):
        with open(f"/proc/{self.pid}/mem", "rb", buffering=0) as memory:
            return os.pread(memory.fileno(), size, address)

    def write(self, address, data):
        with open(f"/proc/{self.pid}/mem", "wb", buffering=0) as memory:
            os.pwrite(memory.fileno(), data, address)

    def text(self, address):
        return self.read(address, 256).partition(b"\0")[0].decode(errors="replace")

    def path_of_fd(self):
        return os.readlink(f"/proc/{self.pid}/fd/{self.fd}")

    def socket(self):
        """A duplicate of the socket that the call is about."""
        return socket.socket(fileno=_copy_descriptor(self.pid, self.fd))

    def give(self, fd):
        """Gives the process a duplicate of a descriptor, and returns its number there."""
        request = bytearray(struct.pack("=QIIII", self.id, 0, fd, 0, os.O_CLOEXEC))
        return fcntl.ioctl(self.listener, NOTIF_ADDFD, request)

    def end(self, result):
        answer = (0, 0, CONTINUE) if result is None else (max(result, 0), min(result, 0), 0)
        with contextlib.suppress(OSError, ValueError):  # the process was killed
            fcntl.ioctl(self.listener, NOTIF_SEND, struct.pack("=QqiI", self.id, *answer))


class Trap:
    def __init__(self, directory, handle):
        self.handle = handle
        self.lock = threading.RLock()
        self.failures = []  # exceptions of handlers
        self.door = socket.create_server(str(directory / "trap.sock"), family=socket.AF_UNIX)
        self.via = ["/usr/bin/python3", "-IS", __file__, self.door.getsockname()]
        self.bell = os.eventfd(0)
        self.readers = {}  # descriptor -> what is called with its events
        self.events = select.epoll()
        self.due = []  # a heap of (time, number, generator, call)
        self.numbers = itertools.count()
        self.is_closed = False
        self.watch(self.door.fileno(), self._admit)
        self.watch(self.bell, lambda _: os.eventfd_read(self.bell))
        self.thread = threading.Thread(target=self._serve, daemon=True)
        self.thread.start()

    def close(self):
        self.is_closed = True
        os.eventfd_write(self.bell, 1)
        self.thread.join()
        for fd, reader in list(self.readers.items()):
            if hasattr(reader, "listener"):
                self._forget(fd)
        self.events.close()
        self.door.close()
        os.close(self.bell)
        if self.failures:
            raise self.failures[0]

    def catch_sockets(self):
        """Programs that start from now on have SOCKET_CALLS trapped, too."""
        self.via.append("--socket")

    def watch(self, fd, reader):
        self.readers[fd] = reader
        self.events.register(fd, select.EPOLLIN)

    def spawn(self, generator, call=None, seconds=0):
        """Runs a generator like a handler's, in the trap's thread."""
        with self.lock:
            entry = (time.monotonic() + seconds, next(self.numbers), generator, call)
            heapq.heappush(self.due, entry)
        os.eventfd_write(self.bell, 1)

    def _forget(self, fd):
        self.events.unregister(fd)
        self.readers.pop(fd).listener.close()

    def _admit(self, _):
        connection, _ = self.door.accept()
        with connection, contextlib.suppress(OSError, ValueError):  # it may be killed at once
            pid, fd = map(int, connection.recv(64).split())
            listener = os.fdopen(_copy_descriptor(pid, fd), "rb", buffering=0)

            def reader(events):
                self._receive(listener, events)

            reader.listener = listener
            self.watch(listener.fileno(), reader)
            connection.send(b"\n")

    def _receive(self, listener, events):
        if not events & select.EPOLLIN:  # all of its processes have ended
            self._forget(listener.fileno())
            return
        notification = bytearray(NOTIFICATION.size)
        with contextlib.suppress(FileNotFoundError):  # the call was interrupted
            fcntl.ioctl(listener, NOTIF_RECV, notification)
            call = Call(listener, notification)
            self._advance(self.handle(call), call)

    def _advance(self, generator, call):
        result = None
        try:
            self.spawn(generator, call, next(generator))
            return
        except StopIteration as end:
            result = end.value
        except Exception as failure:
            if not call or self._is_waiting(call):
                self.failures.append(failure)
        if call:
            call.end(result)

    @staticmethod
    def _is_waiting(call):
        """Whether its process lives: else reading its memory and descriptors fails."""
        try:
            fcntl.ioctl(call.listener, 0x40082102, struct.pack("=Q", call.id))  # NOTIF_ID_VALID
        except (OSError, ValueError):
            return False
        return True

    def _serve(self):
        while not self.is_closed:
            seconds = max(0, self.due[0][0] - time.monotonic()) if self.due else -1
            ready = self.events.poll(seconds)
            with self.lock:
                for fd, events in ready:
                    self.readers[fd](events)
                while self.due and self.due[0][0] <= time.monotonic():
                    self._advance(*heapq.heappop(self.due)[2:])


def _install_filter(calls):
    """Returns the descriptor on which the trapped calls arrive."""
    load, equals, end, allow, notify = 0x20, 0x15, 0x06, 0x7FFF0000, 0x7FC00000
    program = [(load, 0, 0, 4), (equals, 0, len(calls) + 1, ARCHITECTURE), (load, 0, 0, 0)]
    program += [(equals, len(calls) - at, 0, call) for at, call in enumerate(calls)]
    program += [(end, 0, 0, allow), (end, 0, 0, notify)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("=HBBI", *line) for line in program))
    header = struct.pack("HP", len(program), ctypes.addressof(code))
    return _checked(_libc.syscall(SYS_SECCOMP, 1, NEW_LISTENER | WAIT_KILLABLE_RECV, header))


def _run_trapped(path, *command):
    calls = list(CALLS.values())
    if command[0] == "--socket":
        calls, command = [*calls, *SOCKET_CALLS.values()], command[1:]
    with socket.socket(socket.AF_UNIX) as door:
        door.connect(path)
        door.send(f"{os.getpid()} {_install_filter(calls)}".encode())
        door.recv(1)
    os.execv(command[0], command)


if __name__ == "__main__":
    _run_trapped(*sys.argv[1:])
