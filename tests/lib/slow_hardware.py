# SPDX-License-Identifier: Apache-2.0
"""Makes the calls of a MockManager take as long as a test wants."""

import threading

from procs import patient


class Gate:
    """Holds the calls of one method for these devices until it is opened. The manager then serves
    one call at a time, as a real one does."""

    def __init__(self, manager, method, *devices):
        self.reached, self.is_open = threading.Event(), threading.Event()
        manager.peer.in_turn = frozenset(manager.peer.methods)
        for device in devices:
            manager.failures[method, device] = self._hold

    def _hold(self):
        self.reached.set()
        self.is_open.wait(patient(30))

    def wait(self):
        """Until the manager has begun such a call."""
        assert self.reached.wait(patient(10)), "the manager was not called"

    def open(self):
        self.is_open.set()


def slow_down(manager, method, seconds):
    """The hardware needs this time for each call."""
    serve = manager.peer.methods[method]

    def slowly(*arguments):
        threading.Event().wait(seconds)
        return serve(*arguments)

    manager.peer.methods[method] = slowly
