# SPDX-License-Identifier: Apache-2.0
"""Each system call that a daemon makes in the life of a claim fails once, with each error that it can have.

What the calls are is read from a life without a fault. strace is attached to one daemon for one step, and makes the
n-th call of a kind fail. Kubelet, runtime and supervisor do what they always do: they try again, and start what has
ended. The step must succeed then, the pod never runs without its devices, and at the end nothing is left: no row,
record, file or descriptor, and no device that two have had.

The suite takes every SAMPLE-th fault; NETCLAIM_FAULTS=all in the environment takes all, in some minutes."""
import collections
import contextlib
import errno
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import threading
import time

import grpc
import pytest

import netclaim as nc
import procs as procs_module
import test_draplugind
from fake_runtime import Runtime, pod
from netclaim import opaque, result
from kubelet import CLAIMS_REQUEST, PREPARE_RESPONSE, UNPREPARE_RESPONSE, Client, checked, dra_path
from nri_wire import CREATE, REMOVE, RUN, STOP, Violation
from procs import wait_for
from test_draplugind import UID, UID2
from test_killed_anywhere import DEVICES, LOST, Kernel, Manager
from world import NamedPod

pytestmark = [pytest.mark.slow, pytest.mark.needs_root, pytest.mark.skipif(not shutil.which("strace"), reason="needs strace")]

SAMPLE = 1 if os.environ.get("NETCLAIM_FAULTS") == "all" else 31
CONFIG = nc.config({"dummy": {"enabled": True, "count": 3}, "sriov": {"enabled": True}}, [{"name": "all", "filter": {}}])
DAEMONS = ("statd", "draplugind", "nrihookd", "netnsd")
NO_ANSWER = "no answer"
# what is said when a process or connection has ended of it
ENDED = (f"{NO_ANSWER}|StatusCode.UNAVAILABLE|no process that serves|statd is not (running|ready yet)|"
         "the process that writes files has ended|the driver is stopping|the child in the namespace died|nrihookd is not registered")
STEPS = ("prepare", "run", "create", "restart", "stop", "unprepare")

# Others have none that is real, or are about memory: a process without any ends, as when it is killed.
ERRORS = {
    "openat": "EMFILE EIO ENOMEM ENOSPC EROFS", "openat2": "EMFILE ENOMEM", "socket": "EMFILE ENOMEM", "accept4": "EMFILE",
    "socketpair": "EMFILE", "fcntl": "EMFILE", "read": "EIO ENOMEM", "write": "ENOSPC EIO", "getdents64": "EIO ENOMEM",
    "newfstatat": "EIO ENOMEM", "fstatfs": "EIO", "faccessat2": "EIO", "fchmod": "EIO EROFS", "fchownat": "EIO",
    "mkdirat": "ENOSPC EIO EROFS", "renameat": "ENOSPC EIO EROFS", "unlinkat": "EIO EROFS", "ftruncate": "EIO",
    "sendmsg": "ENOMEM EINTR", "recvmsg": "ENOMEM EINTR", "recvfrom": "ENOMEM", "bind": "ENOMEM", "connect": "ENOMEM",
    "setns": "ENOMEM", "clone": "EAGAIN", "poll": "EINTR ENOMEM", "epoll_ctl": "ENOMEM ENOSPC", "wait4": "EINTR",
}


class Tracer:
    """strace at a daemon and its children, until end()."""

    def __init__(self, process, *options):
        self.path, self.log = process.log_path.with_suffix(".strace"), None
        pids = [process.pid, *procs_module.children_of(process.pid)]
        self.popen = subprocess.Popen(["strace", "-f", *(f"-p{pid}" for pid in pids), "-o", self.path, *options],
                                      stderr=subprocess.PIPE, text=True)
        for _ in pids:  # a child may have ended meanwhile, or be ending
            assert re.search("attached|No such process|Operation not permitted", self.popen.stderr.readline())

    def end(self):
        if self.log is None:
            self.popen.terminate()
            self.popen.communicate()
            self.log = self.path.read_text()

    def counts(self):
        """call -> the numbers of those that it saw, in each process anew."""
        counted = collections.Counter(re.findall(r"^(\d+) +(\w+)\(", self.log, re.M))
        return {call: range(1, 1 + max(n for (_, other), n in counted.items() if other == call)) for _, call in counted}


class StartTracer(Tracer):
    """strace at a daemon that it starts. It runs beside it, not as its parent."""

    def __init__(self, node, name, *options):
        self.path, self.log = node.directory / "start.strace", None
        try:
            node.start(name, ("strace", "-D", "-I2", "-f", "-s", "99", "-o", self.path, *options))
        except AssertionError:  # it ended before it was ready
            node.daemons[name] = node.procs.all[-1]
        self.process = node.daemons[name]
        self.process.pid = self.process.popen.pid  # what strace was

    def _pids(self):
        for pid in procs_module.session_members({self.process.session}):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if pathlib.Path(f"/proc/{pid}/comm").read_text() == "strace\n":
                    yield pid

    def end(self):
        if self.log is None:
            for pid in self._pids():
                os.kill(pid, signal.SIGTERM)
            wait_for(lambda: not list(self._pids()), what="the end of strace")
            self.log = self.path.read_text()

    def counts(self):
        """Only those of the confined process: what fails before ends it."""
        before = self.log[:self.log.index("privileges dropped")]
        return {call: range(1 + len(re.findall(rf"^\d+ +{call}\(", before, re.M)), 1 + numbers[-1])
                for call, numbers in super().counts().items()}


class Node(nc.Netclaim):
    """All of a node: the managers, the kubelet and the runtime are the test's."""

    def __init__(self, procs, directory):
        super().__init__(procs, directory, CONFIG)
        self.kernel, self.over = Kernel(), threading.Event()
        self.daemons, self.held = {}, {}
        self.plugin, self.pods = None, []
        self.runtime = Runtime(directory / "nri.sock").listen()
        for name in DAEMONS:
            self.start(name)
        self.keepers = [threading.Thread(target=self._watch_registry), threading.Thread(target=self._accept)] + [
            threading.Thread(target=self._manage, args=item) for item in DEVICES.items()]
        for keeper in self.keepers:
            keeper.start()
        self.wait_whole()
        self.client = Client(self.plugin_dir / "dra.sock")

    def start(self, name, via=()):
        more = ("--nri-socket", self.runtime.path) if name == "nrihookd" else ()
        self.daemons[name] = getattr(self, f"start_{name}")(*more, via=via)

    def _watch_registry(self):
        """The kubelet registers the driver when its socket is a new one."""
        seen = None
        with self.kubelet() as kubelet:
            while not self.over.wait(procs_module.POLL_SECONDS):
                with contextlib.suppress(OSError, AssertionError, grpc.RpcError, grpc.FutureTimeoutError):
                    info = os.stat(kubelet.registry_socket)
                    if seen != (info.st_ino, info.st_ctime_ns):
                        kubelet.register()
                        seen = (info.st_ino, info.st_ctime_ns)

    def _accept(self):
        """The runtime takes each registration of nrihookd."""
        while not self.over.is_set():
            with contextlib.suppress(Violation, EOFError, OSError):
                self.plugin = self.runtime.accept(0.1).synchronize(self.pods)

    def _manage(self, kind, names):
        """A device manager, which connects again when its connection has ended."""
        while not self.over.wait(procs_module.POLL_SECONDS):
            with contextlib.suppress(AssertionError, *LOST):
                manager = type(f"Manager_{kind}", (Manager,), {"kind": kind})(
                    self.kernel, self, kind, [nc.dedicated(name) for name in names])
                while not self.over.is_set() and not manager.peer.closed.wait(procs_module.POLL_SECONDS):
                    pass
                manager.close()

    def repair(self):
        """Starts what has ended, as its supervisor does."""
        for name, process in list(self.daemons.items()):
            if not process.running():
                assert process.status not in (-signal.SIGSEGV, -signal.SIGBUS), f"{name} ended with {process.status}"
                process.expected = True
                self.start(name)

    def wait_whole(self):
        def look():
            self.repair()
            with contextlib.suppress(*LOST):
                status = self.status()
                return status["ready"] and all(peer["state"] in ("connected", "published", "registered")
                                               for peer in status["peers"])
        wait_for(look, 20, "all being connected")

    def claims(self, method, claim):
        """The error of that claim, or None."""
        try:
            response = self.client.call(
                dra_path("v1", f"Node{method}Resources"), CLAIMS_REQUEST,
                PREPARE_RESPONSE if method == "Prepare" else UNPREPARE_RESPONSE, {"claims": [claim.ref]}, 10)
            return checked([claim.ref], response)[claim.uid].get("error")
        except grpc.RpcError as e:
            return f"{e.code()}: {e.details()}"

    def event(self, event, told):
        """The error that the runtime got, or None."""
        plugin = self.plugin
        try:
            return plugin.event(event, told, timeout=5)[1] or None
        except (Violation, EOFError, OSError) as e:
            plugin.close()
            wait_for(lambda: self.repair() or self.plugin is not plugin, 10, "nrihookd's registration")
            return f"{NO_ANSWER}: {e}"

    def check_descriptors(self):
        """As many as after the last life of the same processes; without sockets, since that of a query is open a
        moment longer than it."""
        def held():
            return [re.sub(r":\[\d+\]", "", path) for path in procs_module.paths_held_by(process.pid)
                    if not path.startswith("socket:")]
        for process in self.daemons.values():
            before = self.held.setdefault(process.pid, held())
            wait_for(lambda: held() == before, what=f"{process.name} having {before}")

    def close(self):
        self.over.set()
        for keeper in self.keepers:
            keeper.join()
        self.client.close()
        self.runtime.stop()


class Life:
    """Of a claim with two devices and its pod, step by step. said is what was answered before a step succeeded."""

    def __init__(self, node, netns):
        self.node, self.netns = node, netns
        self.told, self.ids = None, itertools.count(1)
        self.tracer, self.said = None, []
        self.claim = nc.Claim(node, "c1", [result("dummy0", "a"), result("vf0", "b")], [
            opaque({"podIfName": "net1", "interfaceSysctlIPv4": {"arp_filter": "1"}}, ["a"])])

    def go(self, daemon, faulty=None, options=()):
        """All steps, with strace at the daemon in one or in each. Returns the tracers."""
        tracers = {}
        for step in STEPS:
            traced = faulty in (None, step)
            if traced and step == "restart":
                self.node.daemons[daemon].stop()
                tracers[step] = self.tracer = StartTracer(self.node, daemon, *options)
            elif traced:
                tracers[step] = self.tracer = Tracer(self.node.daemons[daemon], *options)
            if traced or step != "restart":
                getattr(self, step)()
            if traced:
                self.tracer.end()
        self.check_end()
        return tracers

    def again(self, once, *args):
        """As long as it fails."""
        end = time.monotonic() + 20 * procs_module.STRETCH
        while (text := once(*args)) is not None:
            self.said.append(text)
            if self.tracer:
                self.tracer.end()  # in a child the same call is the n-th each time
            self.node.repair()
            assert time.monotonic() < end, self.said

    def prepare(self):
        self.again(self.node.claims, "Prepare", self.claim)
        self.node.wait_status_written()

    def run(self):
        self.again(self.run_once)

    def run_once(self):
        """A sandbox that is refused is taken down, and the next one has another id. One whose start had no answer
        runs: what it lacks is found when its first container is created."""
        self.told = pod(str(next(self.ids)), self.netns.path, uid="pod-1")
        self.node.pods = [self.told]
        text = self.node.event(RUN, self.told)
        if text is None or text.startswith(NO_ANSWER):
            return None
        self.stop()
        return text

    def create(self):
        """A container is created when the devices are there; where no answer came, they come late."""
        self.again(self.node.event, CREATE, self.told)
        wait_for(lambda: self.node.kernel.sandbox == dict.fromkeys(("dummy0", "vf0"), self.told["id"]),
                 what="both devices being in the sandbox")

    def restart(self):
        """Of the daemon, with a pod that runs."""
        self.node.wait_whole()
        wait_for(lambda: {row.get("SandboxID") for row in self.node.rows()} == {self.told["id"]},
                 what="what the record said, or the runtime's list if it could not be read")
        self.create()

    def stop(self):
        self.node.pods = []
        self.again(self.node.event, STOP, self.told)
        self.again(self.node.event, REMOVE, self.told)

    def unprepare(self):
        self.again(self.node.claims, "Unprepare", self.claim)
        self.node.wait_status_written()

    def check_end(self):
        node = self.node
        node.wait_whole()
        if node.records() or node.marked_pods():
            assert re.search("the record of a (claim is not up to date|pod could not be removed)", node.daemons["statd"].log)
            node.daemons["statd"].stop()
            node.wait_whole()
        assert (node.rows(), node.kernel.owner, node.kernel.sandbox, node.kernel.wrong) == ([], {}, {}, [])
        assert (node.records(), node.marked_pods(), node.files_left()) == ({}, set(), [])
        node.check_descriptors()


@pytest.fixture
def node(procs, rundir):
    rundir.chmod(0o755)
    node = Node(procs, rundir)
    yield node
    node.close()


@pytest.fixture
def netns():
    with NamedPod() as ns:
        ns.ip("link", "add", "net1", "type", "veth", "peer", "name", "other")  # that has the sysctl
        yield ns


@pytest.mark.parametrize("daemon", DAEMONS)
def test_fault(node, netns, daemon):
    tracers = Life(node, netns).go(daemon)
    faults = [(step, call, error, nth) for step, tracer in tracers.items() for call, seen in tracer.counts().items()
              for error in ERRORS.get(call, "").split() for nth in seen]
    ended = set()
    assert len(faults) > 80  # a sanitized netnsd, which sets up no sandbox, has about 95
    # At the end of each child, libuv's handler of SIGCHLD writes to a pipe that is its lock. Such a write cannot fail, and strace
    # cannot tell it from the others.
    faults = [fault for fault in faults if (daemon, fault[1]) != ("netnsd", "write")]
    for step, call, error, nth in faults[::SAMPLE]:
        life = Life(node, netns)
        try:
            life.go(daemon, step, ("-e", f"trace={call}", "-e", f"inject={call}:error={error}:when={nth}"))
            why = os.strerror(getattr(errno, error))
            of_libnl = "|Out of memory" if error == "ENOMEM" else ""
            assert all(re.search(f"{why}|{ENDED}{of_libnl}", text) for text in life.said)
            assert why in next((p.log for p in reversed(node.procs.all) if p.status == 1 and p.pid not in ended), why)
            ended.update(process.pid for process in node.procs.all if process.status)
        except BaseException:
            print(f"{daemon}: {step}, {call} number {nth} failed with {error}; what was said: {life.said}")
            raise


@pytest.mark.parametrize("path, call, error, nth", [
    ("{state}/claims", "getdents64", "EIO", 3), ("{uid}.json", "openat", "EMFILE", 1), ("boot", "openat", "EIO", 1)])
def test_records_are_read_whole_or_not_at_all(node, netns, path, call, error, nth):
    """What a start does not see it would hand out again. The first listing is for the files' owner."""
    life = Life(node, netns)
    life.go("statd", "restart", ("-P", path.format(state=node.state_dir, uid=life.claim.uid), "-e", f"trace={call}",
                                 "-e", f"inject={call}:error={error}:when={nth}"))
    failed = [process.log for process in node.procs.all if process.name == "statd" and process.status == 1]
    assert failed and "the records of this node cannot be read" in failed[0] and os.strerror(getattr(errno, error)) in failed[0]


def test_file_of_the_next_claim_of_that_name(rundir, procs):
    """It is not taken for the one that goes when it cannot be read."""
    at = test_draplugind.Node(rundir, procs)
    try:
        kubelet = at.registered()
        ref, following = (test_draplugind.claim("default", "c1", uid) for uid in (UID, UID2))
        assert kubelet.prepare([ref]) and kubelet.prepare([following])
        tracer = Tracer(at.process, "-P", "metadata.json", "-e", "trace=openat", "-e", "inject=openat:error=EIO")
        assert "Input/output error" in kubelet.unprepare([ref])[UID]["error"]
        tracer.end()
        assert kubelet.unprepare([ref]) == {UID: {}}
        assert UID2 in at.metadata_path().read_text()
    finally:
        at.finish()
