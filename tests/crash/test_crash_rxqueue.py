# SPDX-License-Identifier: Apache-2.0
"""The crash walk with receive queues, of which each claim of the pod has one: a sample. On this machine they are only
reserved; the test VM's kernel leases them. `make crashwalk CRASHWALK_ARGS="--manager rxqueue"` (or `leases`, `netkit`) goes all
of it. See crash_walk.py."""
import os

import pytest

import crash_walk
import managers
from crash_walk import Boundary, Case
from rpc_proxy import DOWN, UP, Point

KILLS = int(os.environ.get("NETCLAIM_CRASH_QUEUES", "12"))

# Around the moment when the kernel has leased a queue and nobody has recorded it, and when the lease ends. In the VM the whole trace takes too long.
LEASING = (
    Case(Boundary(Point("attach", "dmgr-rxqueue", UP, "response", "device.attach", 1), "before"), "statd", "kill"),
    Case(Boundary(Point("attach", "dmgr-rxqueue", DOWN, "request", "device.attach", 3), "after"), "dmgr-rxqueue", "kill"),
    Case(Boundary(Point("detach", "dmgr-rxqueue", UP, "response", "device.detach", 1), "before"), "statd", "kill"),
)


def walk_all(walker, cases):
    failures, missed = crash_walk.walk_sample(walker, cases)
    assert not failures, "\n".join(f"{case}: {lost}" for case, lost in failures)
    assert missed <= len(cases) // 10, "boundaries do not come"


@pytest.fixture
def walker(request):
    manager = request.param()
    walker = crash_walk.Walker(manager)
    walker.open()
    yield walker
    walker.close(failed=request.session.testsfailed > 0)
    manager.remove()


@pytest.mark.slow
@pytest.mark.needs_root
@pytest.mark.parametrize("walker", [managers.RxQueue], indirect=True, ids=["reserved"])
def test_nothing_is_lost(walker):
    boundaries, _ = walker.boundaries()
    assert len(boundaries) > 100, "the trace is too short to be true"
    walk_all(walker, crash_walk.evenly(
        crash_walk.cases_of(boundaries, crash_walk.daemons_of(walker.manager), ["kill"]), KILLS))


@pytest.mark.in_vm
@pytest.mark.skipif(not managers.LeasedRxQueue.BUS.exists(), reason="netdevsim could not be built: make vmtest says why")
@pytest.mark.parametrize("walker", [managers.LeasedRxQueue, managers.NetkitRxQueue], indirect=True, ids=["leased", "netkit"])
def test_no_lease_is_lost(walker):
    walk_all(walker, LEASING)
