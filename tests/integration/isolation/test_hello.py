# SPDX-License-Identifier: Apache-2.0
"""What the clients of statd do while it does not take them: one policy for all of them (common/wire/statd_client.h)."""
import socket

import pytest

import mprpc
from fake_statd import FakeStatd
from procs import STRETCH, wait_for

pytestmark = pytest.mark.needs_root

REASON = "the role is taken by pid 1"
SYSFS = "bus/pci/devices"
CLIENTS = ("draplugind", "nrihookd", "netnsd", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue", "dmgr-macvlan", "ipam-cni", "ipam-dhcp")


class Supervisor:
    """systemd, as sd_notify(3) sees it."""

    def __init__(self, path):
        self.path = str(path)
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(self.path)
        self.socket.setblocking(False)
        self.status = ""

    def look(self):
        """The status that was notified last."""
        try:
            while True:
                for line in self.socket.recv(65536).decode().splitlines():
                    if line.startswith("STATUS="):
                        self.status = line.removeprefix("STATUS=")
        except BlockingIOError:
            return self.status


@pytest.fixture
def statd(rundir):
    s = FakeStatd(rundir, ready=False)
    s.refusal, s.refusals = mprpc.Error("conflict", REASON), 2
    yield s.start()
    s.stop()


def arguments(program, rundir):
    if program == "draplugind":
        (rundir / "kubelet").mkdir()
        return "--kubelet-dir", rundir / "kubelet", "--cdi-dir", rundir / "cdi"
    if program == "nrihookd":
        return "--nri-socket", rundir / "nri.sock"
    if program == "dmgr-sriov":
        (rundir / "sys" / SYSFS).mkdir(parents=True)
        return "--sysfs-root", rundir / "sys"
    if program == "ipam-cni":
        return "--records-dir", rundir / "ipam", "--plugin-data-dir", rundir / "cni"
    return ()


def restored(manager):
    """Whether it has taken device.restore, which it does when it has read the answer to its hello."""
    try:
        manager.call("device.restore", {"allocations": []}, timeout=10 * STRETCH)
        return True
    except mprpc.Error:
        return False


@pytest.mark.parametrize("program", CLIENTS)
def test_start_before_the_runtime_directory_exists(procs, rundir, program):
    process = procs.start(program, "--runtime-dir", rundir / "run", *arguments(program, rundir))
    process.wait_log("cannot reach statd")


def test_each_new_reason_is_logged_once(procs, rundir):
    process = procs.start("dmgr-dummy", "--runtime-dir", rundir)
    process.wait_log("cannot reach statd.*No such file")
    with socket.socket(socket.AF_UNIX) as deaf:
        deaf.bind(str(rundir / "manager.sock"))
        process.wait_log("cannot reach statd.*refused")
    assert process.log.count("cannot reach statd") == 2


@pytest.mark.parametrize("program", CLIENTS)
def test_refused_hello(statd, procs, rundir, program):
    """The process lives, says why once and in its status, and comes back after pauses that grow."""
    supervisor = Supervisor(rundir / "notify.sock")
    process = procs.start(program, "--runtime-dir", rundir, "--log-level", "info", *arguments(program, rundir),
                          env={"NOTIFY_SOCKET": supervisor.path})
    process.wait_log(f"; trying again .*{REASON}")
    wait_for(lambda: REASON in supervisor.look(), what="the reason in the status")
    wait_for(lambda: len(statd.hellos) == 3, 10, "the third hello")
    assert statd.hello_times[1] - statd.hello_times[0] >= 0.9
    assert statd.hello_times[2] - statd.hello_times[1] >= 1.9
    assert process.log.count(REASON) == 1
    assert "lost statd" not in process.log
    if program.startswith("dmgr"):
        wait_for(lambda: restored(statd.manager.wait_peer()), what="a manager that serves")
    wait_for(lambda: REASON not in supervisor.look(), what="another status")
