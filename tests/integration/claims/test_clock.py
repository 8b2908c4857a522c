# SPDX-License-Identifier: Apache-2.0
"""The wall clock jumps, by a library that stands before the C library's: nothing waits for the time that was, or
comes sooner. Only what is shown to people has the new time. The other clock jumps where a test would take minutes."""
import datetime
import itertools

import pytest

from clock import Clock
from procs import BUILD, wait_for
from test_faults import Life, netns, node  # noqa: F401 (fixtures)
from test_kube import (  # noqa: F401 (fixtures)
    Watched, begin_stream, begin_watch, certificate, chunk, failed, http1, line, pod, pod_list, reply, start, versions)
from test_starved import wait_asleep

pytestmark = [pytest.mark.needs_root,
              pytest.mark.skipif("asan" in BUILD.name, reason="the sanitizer's library is to be the first")]

HOUR, YEAR = 3600, 365 * 24 * 3600


@pytest.fixture
def clock(rundir, monkeypatch):
    clock = Clock(rundir)
    for name, value in clock.environment.items():
        monkeypatch.setenv(name, value)
    return clock


@pytest.mark.parametrize("jumps", [(-10 * YEAR, YEAR), (HOUR, -HOUR), (200 * YEAR, 0)], ids=str)
def test_life_of_a_claim(clock, node, netns, jumps):  # noqa: F811
    """It is another time whenever a manager is called."""
    times, handle = itertools.cycle(jumps), node.kernel.handle

    def jump(method, params):
        clock.jump(next(times))
        handle(method, params)
    node.kernel.handle = jump
    life = Life(node, netns)
    assert node.claims("Prepare", life.claim) is None
    clock.jump(next(times))  # while its status is due
    node.wait_status_written()
    years = {(datetime.datetime.now() + datetime.timedelta(seconds=seconds)).year for seconds in jumps}
    assert {int(condition["lastTransitionTime"][:4]) for device in life.claim.status
            for condition in device["conditions"]} <= years
    for step in ("run", "create", "stop", "unprepare"):
        getattr(life, step)()
    assert life.said == []
    life.check_end()
    for process in node.daemons.values():
        wait_asleep(process)


def test_certificate(clock, http1, start):  # noqa: F811
    """It is not valid at every time; when the clock is right again, so is the connection."""
    server = http1(lambda _s, c, *_: reply(c, 200, {}, Connection="close") or False)
    with start(server) as tool:
        assert tool.get("/x") == {}
        for jump in (10 * YEAR, -10 * YEAR):
            clock.jump(jump)
            assert "certificate" in failed(lambda: tool.get("/x")).message
            clock.jump(0)
            assert tool.get("/x") == {}


def test_a_watch_that_stays_silent(clock, http1, start):  # noqa: F811
    """The server's data is from a backup: it accepts a version that it has not reached yet, and leaves out what changes up
    to that. The watch goes on where it was until nothing has come for 5 minutes, however long each stream is."""
    def until(seconds, *pieces):
        def script(connection):
            begin_stream(connection)
            for piece in pieces:
                chunk(connection, piece)
            wait_asleep(tool)
            clock.let_pass(seconds)
            connection.sendall(b"0\r\n\r\n")
            return True
        return script
    server = http1(Watched(until(200), until(250, line("BOOKMARK", pod("", "20"))), until(480), until(570),
                           lists=[pod_list("a", version="10"), pod_list("b", version="5")]))
    with start(server) as tool:
        watch = begin_watch(tool)
        watch.event("begin")
        watch.event("added", "b")
        watch.event("synced")
        wait_for(lambda: versions(server) == ["10", "10", "20", "20", "5"], what="the watch from the new list")
        assert watch.nothing_yet()
