# SPDX-License-Identifier: Apache-2.0
"""The fake statd, on Python's msgpack: for a test of one other daemon alone.

    statd = FakeStatd(rundir, {"enabled": True}).start()
    procs.start("dmgr-dummy", "--runtime-dir", rundir)
    statd.next_hello()
    statd.restore()
    devices = statd.next_inventory()

It serves front.sock and manager.sock. A test adds a method to front.methods or manager.methods.
"""

import math
import queue
import socket
import threading
import time

import pytest

import mprpc
from procs import STRETCH, patient, wait_for

DRIVER = "networkdriver.cilium.io"


class FakeStatd:
    def __init__(self, rundir, config=None, **settings):
        """config: what a manager gets at its hello. settings: changes what the others get."""
        self.rundir, self.config = rundir, config or {}
        self.more = {}  # what a manager gets beside its configuration
        self.settings = {
            "driverName": DRIVER,
            "nodeName": "n",
            "retryIntervalMs": 100,
            "registrationTimeoutMs": 5000,
            "maxAttempts": 3,
            "ready": True,
        } | settings
        self.hellos, self.hello_times, self.states = [], [], []
        self.new_hellos, self.inventories, self.appeared, self.lost = (
            queue.Queue() for _ in range(4)
        )
        self.notes = []  # of the inventory that next_inventory() returned last
        self.refusal, self.refusals = None, math.inf  # an mprpc.Error, for the first so many hellos
        self.calls = []  # (method, claim's UID) in the order of their arrival
        self.prepare = lambda ref: {"devices": []}  # a test may replace these two
        self.unprepare = lambda ref: {}
        self.is_serving = False
        self.front = mprpc.Server(
            rundir / "front.sock",
            {
                "front.hello": lambda peer, params, fds: self._hello(params, self.settings),
                "front.state": lambda peer, params, fds: self.states.append(params),
                "claim.prepare": lambda peer, params, fds: self._claim_call("prepare", params),
                "claim.unprepare": lambda peer, params, fds: self._claim_call("unprepare", params),
                "address.lost": lambda peer, params, fds: self.lost.put(params),
            },
        )
        self.manager = mprpc.Server(
            rundir / "manager.sock",
            {
                "manager.hello": lambda peer, params, fds: self._hello(
                    params, {"config": self.config, **self.more}
                ),
                "manager.devices": lambda peer, params, fds: self.inventories.put(params),
                "manager.appeared": lambda peer, params, fds: self.appeared.put(params["name"]),
            },
        )

    def start(self):
        self.front.start()
        self.manager.start()
        self.is_serving = True
        return self

    def stop(self):
        for server in (self.front, self.manager) if self.is_serving else ():
            server.stop()
            server.peers.clear()  # or the next start could find one that is still closing
        self.is_serving = False

    def _hello(self, params, answer):
        refusal = self.refusal if len(self.hellos) < self.refusals else None
        self.hello_times.append(time.monotonic())
        self.hellos.append(params)
        self.new_hellos.put(params)
        if refusal:
            raise refusal
        return answer

    # --- with draplugind and nrihookd

    def _claim_call(self, method, params):
        self.calls.append((method, params["uid"]))
        return getattr(self, method)(params)

    def wait_call_count(self, count):
        wait_for(lambda: len(self.calls) >= count, what=f"{count} calls of statd")

    def wait_state(self, state):
        return wait_for(
            lambda: [s for s in self.states if s["state"] == state][-1:], what=f"state {state}"
        )[0]

    # --- with a manager or netnsd

    def call(self, method, params, fds=()):
        return self.manager.wait_peer().call(method, params, fds)

    def refused(self, code, method, params, fds=()):
        """The message of a call that must fail with this code."""
        with pytest.raises(mprpc.Error) as e:
            self.call(method, params, fds)
        assert e.value.code == code, e.value
        return e.value.message

    def call_in_pod(self, method, params, pod, refused=None):
        """With the pod's namespace and a socket in it. refused: the code that it must get."""
        with socket.socket(fileno=pod.open_socket()) as sock:
            fds = [pod.fd, sock.fileno()]
            return (
                self.refused(refused, method, params, fds)
                if refused
                else self.call(method, params, fds)
            )

    def next_hello(self):
        hello = self.new_hellos.get(timeout=patient(10))
        hello.pop("leftOpen", None)  # the kernel's matter
        return hello

    def next_inventory(self):
        inventory = self.inventories.get(timeout=patient(10))
        self.notes = inventory.get("notes", [])
        return inventory.get("devices", [])

    def next_appeared(self):
        return self.appeared.get(timeout=patient(10))

    def restore(self, *allocations):
        def ask():
            try:
                return [self.call("device.restore", {"allocations": list(allocations)})]
            except mprpc.Error as e:
                # each call has a thread here: this one was faster than the answer to hello
                if "hello and device.restore come first" not in e.message:
                    raise
                return None

        return wait_for(ask, what="the manager's configuration")[0].get("verdicts", [])


class Held:
    """A handler that answers when the test permits it."""

    def __init__(self, result):
        self.result = result
        self.go = threading.Event()

    def __call__(self, params):
        self.go.wait(30 * STRETCH)
        return self.result


def without_place(attached):
    """The result of device.attach without where the link is, which test_traffic.py checks."""
    return {name: value for name, value in attached.items() if name != "link"}
