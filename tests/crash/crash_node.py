# SPDX-License-Identifier: Apache-2.0
"""A netclaim for walks: every daemon as it ships, with the proxy between statd and the others, a kubelet
that watches for whoever makes its sockets anew, and a look at everything that must be as it was."""
import collections
import contextlib
import ctypes
import json
import os
import re
import socket
import subprocess
import threading
import time

import grpc

import netclaim as nc
import kubelet as kubelet_module
import link_wishes
import mprpc
import procs as procs_module
import rpc_proxy
from crash_runtime import LIBC, POLL_SECONDS, Refused, check_at

WORKING = {"netnsd": "connected", "draplugind": "registered", "nrihookd": "registered"}  # and the manager

KUBELET_SECONDS = 3  # this kubelet is not as patient as the real one
SETTLE_SECONDS = 75  # the longest deadlines in netclaim are of 30 s, and one comes after another


class Lost(AssertionError):
    """What netclaim promises did not hold."""


def wait_for(condition, seconds, what):
    """As procs.wait_for, with a reason that may be computed when it is needed."""
    deadline = time.monotonic() + seconds * procs_module.STRETCH
    pause = POLL_SECONDS / 16  # most of what is waited for has all but happened
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise Lost(f"{what() if callable(what) else what} (waited for {seconds * procs_module.STRETCH} s)")
        time.sleep(pause)
        pause = min(2 * pause, POLL_SECONDS)


# --- the callers -----------------------------------------------------------------------------------


class WatchingKubelet(kubelet_module.Kubelet):
    """Registers a plugin each time it creates its registration socket, as the kubelet's watch does."""

    def __init__(self, root, driver):
        super().__init__(root, driver)
        self._registered = None  # the socket that was registered last
        self._changing = threading.Lock()
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self._thread.start()

    def close(self):
        if threading.current_thread() is not self._thread:
            self._ended.set()
            self._thread.join()
        super().close()

    def _identity(self):
        try:
            found = os.stat(self.registry_socket)
        except FileNotFoundError:
            return None
        return found.st_ino, found.st_ctime_ns

    def is_current(self):
        return self._identity() == self._registered

    def _watch(self):
        while not self._ended.wait(POLL_SECONDS):
            identity = self._identity()
            if identity in (None, self._registered):
                continue
            with contextlib.suppress(grpc.RpcError, grpc.FutureTimeoutError, AssertionError,
                                     kubelet_module.WrongAnswer):
                self._register()
                self._registered = identity

    def _register(self):
        client = self.registration()
        try:
            info = self.get_info(client)
            self.notify(client)
        finally:
            client.close()
        with self._changing:
            super().close()
            client = kubelet_module.Client(info["endpoint"])
            self._dial(client)
            self.client = client

    def _dial(self, client):
        try:
            grpc.channel_ready_future(client.channel).result(KUBELET_SECONDS)
        except grpc.FutureTimeoutError:
            client.close()
            raise

    def registration(self):
        authority = self.registry_socket.replace("/", "%2F")
        client = kubelet_module.Client(self.registry_socket, authority)
        self._dial(client)
        return client

    def try_claims(self, verb, claims):
        """prepare or unprepare, once; raises Refused for whatever reason it was not done."""
        with self._changing:
            if not self.client:
                raise Refused("no driver is registered")
            start = self.start_prepare if verb == "prepare" else self.start_unprepare
            try:
                future = start(claims, timeout=KUBELET_SECONDS)
            except ValueError as e:
                raise Refused(str(e)) from e
        try:
            entries = kubelet_module.checked(claims, future.result())
        except grpc.FutureCancelledError as e:
            raise Refused("the driver was registered anew") from e
        except grpc.RpcError as e:
            raise Refused(e.details()) from e
        for entry in entries.values():
            if "error" in entry:
                raise Refused(entry["error"])
        return entries


def peer_of(fd):
    """The process at the other end; 0: it is no connection. Without a socket object: another thread may close it meanwhile."""
    credentials = (ctypes.c_int * 3)()
    LIBC.getsockopt(fd, socket.SOL_SOCKET, socket.SO_PEERCRED, credentials, ctypes.byref(ctypes.c_uint(ctypes.sizeof(credentials))))
    return credentials[0]


def own_connections_to(pid):
    """How many connections this process has to that one, for which a child may have made the sockets."""
    family = {pid, *procs_module.children_of(pid)}
    return sum(peer_of(int(fd)) in family for fd in os.listdir("/proc/self/fd"))


# --- netclaim -------------------------------------------------------------------------------------


class Node(nc.Netclaim):
    """All daemons, with the proxy in their middle. manager: managers.py."""

    proxy_type = rpc_proxy.Proxy
    statd_arguments = ()
    lacks_devices = False  # statd repeats a detach or a free until they are back
    more_daemons = ()  # that only connect to statd

    def __init__(self, directory, manager, pods_of):
        self.processes = procs_module.Processes(directory)
        super().__init__(self.processes, directory, manager.configuration())
        self.statd_dir = directory / "statd"
        self.statd_dir.mkdir()
        self.manager = manager
        methods = rpc_proxy.read_methods(subprocess.run(
            [procs_module.BUILD / "statctl", "--methods"], check=True, capture_output=True, text=True).stdout)
        for verb in ("prepare", "unprepare"):
            methods[f"claim.{verb}"].seconds = KUBELET_SECONDS
        self.proxy = self.proxy_type(self.runtime_dir, self.statd_dir, methods)
        self.proxy.amend = manager.amend
        self.pods = pods_of(self)
        self.daemons = {}
        self.stopped = set()  # pids that were, for a while
        self.changing = threading.RLock()  # which process is which daemon
        self.kept_netns = None  # (descriptor, what it had before the devices) of a sandbox that ends
        self.names = ("statd", "netnsd", manager.name, "draplugind", "nrihookd", *self.more_daemons)
        for name in self.names:
            self.start(name)
        self.watcher = WatchingKubelet(str(self.kubelet_dir), nc.DRIVER)

    def start(self, name):
        """Does not wait for it."""
        common = ["--runtime-dir", self.statd_dir if name == "statd" else self.runtime_dir, "--log-level", "debug"]
        special = {
            "statd": ["--config", self.config_path, "--claims-dir", self.claims_dir, "--user", nc.STATD_USER, "--status-delay", "20",
                      *self.manager.statd_arguments, *self.statd_arguments],
            "draplugind": ["--kubelet-dir", self.kubelet_dir, "--cdi-dir", self.cdi_dir, "--devinfo-dir", self.devinfo_dir,
                           *self.manager.draplugind_arguments],
            "nrihookd": ["--nri-socket", self.pods.nri_socket, "--kubelet-dir", self.kubelet_dir,
                         "--state-dir", self.state_dir],
            "ipam-cni": ["--records-dir", self.directory / "ipam", "--plugin-data-dir", self.directory / "cni"],
            self.manager.name: self.manager.arguments,
        }
        program = self.manager.program if name == self.manager.name else name
        self.daemons[name] = self.procs.start(program, *common, *special.get(name, ()), name=name,
                                              via=self.pods.via.get(name, ()))

    def forget_ended(self):
        """Those that were killed have left nothing behind; their pids may be others' from here on."""
        self.processes.all = list(self.daemons.values())
        self.stopped.clear()

    def was_stopped(self, name):
        return self.daemons[name].pid in self.stopped

    def restart(self, name):
        with self.changing:
            self.daemons[name].kill()
            if name == "statd":  # the next one has no way into the namespace, whose end gives the devices back
                self.let_go_of_netns()
            self.start(name)

    def keep_netns(self, sandbox):
        """Keeps the namespace of a sandbox that ends as long as statd does."""
        if getattr(sandbox, "before", None) is None:
            return
        with self.changing:
            fd = sandbox.netns.open()
            self.kept_netns = fd, sandbox.before
            if os.readlink(f"/proc/self/fd/{fd}") not in procs_module.paths_held_by(self.daemons["statd"].pid):
                self.let_go_of_netns()

    def let_go_of_netns(self):
        kept, self.kept_netns = self.kept_netns, None
        if kept:
            os.close(kept[0])

    def assert_nothing_left_in_netns(self):
        """The devices have left the namespace that is kept, if there is one."""
        with self.changing:
            if not self.kept_netns:
                return
            fd, before = self.kept_netns
            left = link_wishes.look(lambda *command: check_at(f"/proc/self/fd/{fd}", *command))
            self.let_go_of_netns()
        if left != before:
            raise Lost(f"the sandbox's namespace had\n{before}\nand has\n{left}")

    def close(self, failed=False):
        self.let_go_of_netns()
        self.watcher.close()
        try:
            self.processes.finish()
        except AssertionError:
            if not failed:
                raise
        finally:
            self.proxy.close()
            self.pods.close()

    def query(self, method, params=None):
        try:
            peer = mprpc.connect(self.statd_dir / "query.sock")
        except OSError as e:
            raise mprpc.Error("unavailable", str(e)) from e
        try:
            return peer.call(method, params)
        finally:
            peer.close()

    @property
    def state_dir(self):
        return self.statd_dir / "state"

    # --- what the world is

    @staticmethod
    def all_links(check):
        return json.loads(check("ip", "-d", "-j", "link"))

    def host_links(self):
        links = [self.manager.settled(link) for link in self.all_links(self.pods.check) if self.pods.is_the_hosts(link)]
        return sorted(links, key=lambda link: link["ifname"])

    def devices_of(self, links):
        """device -> link, of links on the host."""
        return {self.manager.device_named(link): link for link in links if self.manager.is_device(link)}

    def descriptors(self, name):
        """How many of which kind."""
        held = []
        with contextlib.suppress(FileNotFoundError):  # it has just been killed
            held = procs_module.paths_held_by(self.daemons[name].pid)
        kinds = collections.Counter(re.sub(r"^/proc/\d+/", "/proc/PID/", path.split(":[")[0]) for path in held)
        if name == "draplugind":  # grpcio keeps a connection that it was making when its channel was closed
            kinds["socket"] -= own_connections_to(self.daemons[name].pid)
        return dict(sorted(kinds.items()))

    def steady_descriptors(self):
        """Those of all daemons, when the last question's connection has ended as well."""
        seen, looks = [], 5 * procs_module.STRETCH

        def look():
            seen.append({name: self.descriptors(name) for name in self.names})
            return seen[-looks:] == seen[-1:] * looks
        wait_for(look, 5, "the descriptors do not stay as they are")
        return seen[-1]

    def files(self):
        files = [p for top in (self.claims_dir, self.cdi_dir, self.kubelet_dir) for p in top.rglob("*")]
        return sorted(str(p.relative_to(self.directory)) for p in files)

    def steady_devices(self):
        """Without the speed of the port, which has none for a moment after its functions were made."""
        rows = self.rows(nc.DEVICES)
        for row in rows:
            row.get("Device", {}).get("attributes", {}).pop("linkSpeed", None)
        return rows

    def world(self):
        """Everything that a life cycle must leave as it found it: (what, how it is), one after the other."""
        yield "allocations", self.rows()
        yield "devices", self.steady_devices()
        yield "files", self.files()
        yield "descriptors", {name: self.descriptors(name) for name in self.names}
        yield "processes", len(procs_module.session_members({process.session for process in self.processes.all}))
        yield "links", self.host_links()
        yield "snapshot", self.manager.snapshot()

    def processes_of_statd(self):
        """statd, and those that are connected to it."""
        return self.daemons

    def unlinked(self):
        return self.proxy.unlinked({name: process.pid for name, process in self.processes_of_statd().items()})

    def working(self):
        status = self.status()
        peers = {peer["role"]: peer for peer in status["peers"]}
        states = {**WORKING, **dict.fromkeys(self.more_daemons, "connected"), self.manager.name: "published"}
        return status["ready"] and (self.lacks_devices or not status.get("repeatsDue")) and all(
            peers[name]["state"] == state and not peers[name].get("pending") for name, state in states.items())

    def settle(self, condition=lambda: True):
        """Waits until everybody is at work, nothing is under way, and the condition holds."""
        def calm():
            for process in self.daemons.values():
                if not process.running() and not process.expected:
                    raise Lost(f"{process.name} ended by itself with status {process.status}")
            try:
                return not self.unlinked() and self.proxy.quiet() and self.watcher.is_current() and \
                    self.working() and condition()
            except (mprpc.Error, TimeoutError):  # statd is stopped, or starts
                return False
        wait_for(calm, SETTLE_SECONDS, lambda: f"netclaim does not come to rest: {self.state()}")

    def state(self):
        """For a report."""
        try:
            status = self.status()
            peers = {peer["role"]: (peer["state"], peer.get("pending", 0)) for peer in status["peers"]}
            rows = [(r["DeviceName"], r.get("SandboxID", "")[:12], r.get("Problem")) for r in self.rows()]
            return {"ready": status["ready"], "missing": status.get("missing"), "peers": peers, "rows": rows,
                    "unlinked": self.unlinked(), "quiet": self.proxy.quiet()}
        except (mprpc.Error, TimeoutError) as e:
            return str(e)
