# SPDX-License-Identifier: Apache-2.0
"""The daemons of the twin walk's node, which may be killed at any message.

The device manager and netnsd reach statd through a proxy, which can hold one message back. The
walk's own thread then runs the interruption. So no method here blocks on the daemons: each wait
calls tend(), which also starts the daemons that were killed.
"""

import threading
import time

import mprpc
import rpc_proxy
from lan_node import LanNode
from node_builder import MANAGERS, WORKING
from procs import wait_for

PROXIED = ("netnsd", *MANAGERS.values())
RECOVERY_SECONDS = 20


class HoldingProxy(rpc_proxy.Proxy):
    """Counts the requests and responses about devices and namespaces."""

    def __init__(self, *arguments):
        self.is_holding = False
        self.last_message = time.monotonic()
        self.calls = []  # the method of each request of statd
        self._left, self._method = 0, None
        self._released = threading.Event()
        super().__init__(*arguments)

    def hold(self, at, method=None):
        """Stops before the at-th message from now on, or the at-th of this method."""
        self._released.clear()
        self.last_message = time.monotonic()
        self._method, self._left = method, at

    def release(self):
        self._left, self.is_holding = 0, False
        self._released.set()

    def is_idle_for(self, seconds):
        return self.quiet() and time.monotonic() - self.last_message >= seconds

    def _hit(self, point, side):
        self.trace.clear()
        self.last_message = time.monotonic()
        if (side, point.direction, point.kind) == ("before", rpc_proxy.DOWN, "request"):
            self.calls.append(point.method)
        if side == "before" and point.method.startswith(self._method or ("device.", "netns.")):
            self._left -= 1
            if self._left == 0:
                self.is_holding = True
                self._released.wait()


class ProxiedNode(LanNode):
    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world)
        methods = rpc_proxy.read_methods(self.statctl("--methods"))
        self.proxy = HoldingProxy(rundir / "proxy", self.runtime_dir, methods)
        self.on_hold = None  # the interruption
        self.is_synchronized = False  # statd has the namespaces of the running pods

    def close(self):
        """Ends the daemons first, because statd finishes its calls."""
        self.proxy.release()
        try:
            self.procs.finish()
        finally:
            self.proxy.close()

    def _start(self, program, *more, via=(), name=None):
        if (name or program) in PROXIED and self.proxy.front not in more:
            more = (*more, "--runtime-dir", self.proxy.front)
        return super()._start(program, *more, via=via, name=name)

    def end_daemon(self, name, how):
        """how: "stop" or "kill". The next tend() starts the daemon again."""
        if name in self.daemons and not self.daemons[name].expected:
            getattr(self.running(name), how)()

    def _states(self):
        return {peer["role"]: peer["state"] for peer in self.status()["peers"]}

    def tend(self):
        """Runs an interruption that is due, and starts the daemons that the walk has ended."""
        assert not self.proxy.problems, self.proxy.problems[0]
        if self.proxy.is_holding:
            self.on_hold()
            self.proxy.release()
        if self.statd.expected:
            self.start_again("statd")
            self.is_synchronized = False
        for name, process in list(self.daemons.items()):
            if not process.expected:
                self.running(name)
            elif self._states().get(name, "missing") == "missing":
                self.start_again(name)

    def _works(self):
        self.tend()
        states = self._states()
        return self.status()["ready"] and all(
            not process.expected and states.get(name) == WORKING.get(name)
            for name, process in self.daemons.items()
            if name != "statd"
        )

    def _result_of(self, call):
        """call: from send_call() with the timeout 0."""

        def answer():
            self.tend()
            try:
                return call()
            except TimeoutError:
                return None

        return wait_for(answer, RECOVERY_SECONDS, "statd's answer")[0]

    def _synchronize(self, uses):
        """Does what nrihookd does for a new statd. Only a call without an answer is repeated."""
        self.is_synchronized = True
        pods = {"pods": [use.sandbox for use in uses]}
        try:
            wanted = self._result_of(self.hook.send_call("pod.sync", pods, timeout=0))
        except mprpc.Error:
            self.is_synchronized = False
            return
        attaches = [
            self.hook.send_call("pod.attach", use.sandbox, [use.pod.fd], timeout=0)
            for use in uses
            if use.sandbox["sandboxID"] in wanted.get("sandboxIDs", ())
        ]
        for attach in attaches:
            try:
                self._result_of(attach)
            except mprpc.Error as error:
                self.is_synchronized &= error.code not in ("unavailable", "deadline")

    def recover(self, uses):
        """Returns when all daemons work, and statd knows the sandboxes of these pods."""

        def is_recovered():
            if self._works() and not self.is_synchronized:
                self._synchronize(uses)
            return self.is_synchronized and self._works()

        wait_for(is_recovered, RECOVERY_SECONDS, lambda: f"working daemons: {self._states()}")
