# SPDX-License-Identifier: Apache-2.0
"""No descriptor is left, for a connection or for one that a message carries: the daemon sleeps, serves the
clients that it has, and takes up the others as soon as there is one again. And no memory."""
import contextlib
import itertools
import os
import pathlib
import re
import signal
import socket
import subprocess

import pytest

import mprpc
from netclaim import result
from procs import BUILD, as_user, wait_for
from test_attach import at, netns  # noqa: F401 (fixtures)
from test_draplugind import C1, UID, node  # noqa: F401 (a fixture)

pytestmark = pytest.mark.needs_root


def limit(pid, what, soft, hard):
    """Its own user may do that without a capability."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    uid, gid = (int(re.search(rf"{name}:\t(\d+)", status)[1]) for name in ("Uid", "Gid"))
    subprocess.run([*as_user(uid, gid), "prlimit", f"--pid={pid}", f"--{what}={soft}:{hard}"], check=True)


@contextlib.contextmanager
def starved(process, at_most=None):
    """It can open nothing more; with at_most, not even after it has closed a higher descriptor."""
    limits = re.search(r"Max open files +(\d+) +(\d+)", pathlib.Path(f"/proc/{process.pid}/limits").read_text())
    used = set(map(int, os.listdir(f"/proc/{process.pid}/fd")))
    limit(process.pid, "nofile", at_most or next(n for n in itertools.count() if n not in used), limits[2])
    try:
        yield
    finally:
        limit(process.pid, "nofile", *limits.groups())


def wait_asleep(process):
    """One that tries without a pause never is."""
    def state():
        return pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()[0] == "S"
    wait_for(state, what=f"{process.name} being asleep")


def connect(path):
    client = socket.socket(socket.AF_UNIX)
    client.connect(str(path))
    return client


def test_connections_to_draplugind(node):  # noqa: F811
    """More than once: what a library has in reserve for that is there for the first time."""
    kubelet = node.registered()
    kubelet.prepare([C1])
    for _ in range(3):
        with contextlib.ExitStack() as clients:
            with starved(node.process):
                clients.enter_context(connect(node.dra_socket))
                wait_asleep(node.process)
                assert "error" not in kubelet.prepare([C1])[UID], "its files are its child's"
                late = clients.enter_context(connect(node.dra_socket))
            late.settimeout(10)
            assert late.recv(9)[3] == 4, "it is greeted with SETTINGS"


def test_connections_to_statd(at):  # noqa: F811
    sock = at.netclaim.runtime_dir / "query.sock"
    with contextlib.closing(mprpc.connect(sock)) as before:
        assert before.call("status")["ready"]
        with starved(at.statd):
            late = mprpc.connect(sock)
            at.statd.wait_log("cannot accept a connection")
            wait_asleep(at.statd)
            assert before.call("status")["ready"]
        with contextlib.closing(late):
            assert late.call("status")["ready"]


def test_descriptor_of_a_message(at, netns):  # noqa: F811
    """The namespace of a sandbox does not arrive: the pod is refused, and attached at the next try."""
    at.prepare("c1", [result("dummy0")])
    with starved(at.statd, at_most=3):
        with pytest.raises(mprpc.Error, match="unavailable"):
            at.attach(netns)
        at.statd.wait_log("no descriptor is left for one that it sends")
    at.front = mprpc.connect(at.netclaim.runtime_dir / "front.sock")
    assert at.attach(netns) == 1
    assert at.attached() == [("dummy0", "sandbox-1", "dummy0")]


@pytest.mark.skipif("asan" in BUILD.name, reason="it takes no limit of its address space")
def test_memory(at, netns):  # noqa: F811
    """A process without any ends, and the next one knows what it knew."""
    at.prepare("c1", [result("dummy0")])
    at.attach(netns)
    attached = at.attached()
    size = re.search(r"VmSize:\s+(\d+)", pathlib.Path(f"/proc/{at.statd.pid}/status").read_text())[1]
    limit(at.statd.pid, "as", int(size) * 1024, "")
    with pytest.raises(mprpc.Error, match="unavailable"):
        at.front.call("claim.prepare", {"namespace": "x" * (3 << 20)})
    assert at.statd.wait_exit() == -signal.SIGABRT and "out of memory" in at.statd.log
    at.close()
    at.statd = at.netclaim.start_statd()
    at.connect()
    assert at.attached() == attached
