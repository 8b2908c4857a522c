# SPDX-License-Identifier: Apache-2.0
"""A sample of the crash walk, with a pod that has a whole port and another link; `make crashwalk` goes all of it, without
ports unless CRASHWALK_ARGS="--manager ports". See crash_walk.py."""
import dataclasses
import os
import socket

import pytest

import crash_walk
import managers

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

# walks; how many of them there are in all is for the trace to say. Stops take their time: a few.
KILLS = int(os.environ.get("NETCLAIM_CRASH_KILLS", "24"))
STOPS = int(os.environ.get("NETCLAIM_CRASH_STOPS", "4"))


@pytest.fixture(scope="module")
def walker(request):
    walker = crash_walk.Walker(managers.dummy(managers.Ports))
    walker.open()
    yield walker
    walker.close(failed=request.session.testsfailed > 0)


@pytest.mark.parametrize("fault, count", [("kill", KILLS), ("stop", STOPS)])
def test_nothing_is_lost(walker, fault, count):
    boundaries, _ = walker.boundaries()
    assert len(boundaries) > 100, "the trace is too short to be true"
    cases = crash_walk.evenly(crash_walk.cases_of(boundaries, crash_walk.DAEMONS, [fault]), count)
    failures, missed = crash_walk.walk_sample(walker, cases)
    print(crash_walk.summary(len(boundaries), len(cases), len(failures), missed, 0))
    assert not failures, "\n".join(f"{case}: {lost}" for case, lost in failures)
    assert missed <= len(cases) // 10, "boundaries do not come"


def test_connection_that_the_walk_has_left_open_is_no_leak(walker):
    """As grpcio does when draplugind greets it late."""
    if not walker.node:
        walker.open()
    with socket.socket(socket.AF_UNIX) as left:
        left.connect(walker.node.watcher.registry_socket)
        assert left.recv(1), "draplugind has accepted it"
        walker.compare()


def test_repeat_that_does_not_come_is_replaced_by_the_first_message(walker):
    boundaries, _ = walker.boundaries()
    first = next(boundary for boundary in boundaries if boundary.point.method == "device.setup")
    repeat = crash_walk.Boundary(dataclasses.replace(first.point, nth=99), first.side)
    assert crash_walk.walk_sample(walker, [crash_walk.Case(repeat, "statd", "kill")]) == ([], 0)
