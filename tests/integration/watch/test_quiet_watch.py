# SPDX-License-Identifier: Apache-2.0
"""Where the watch must send nothing, and when the node must not wake up for it."""

import pathlib
import time

import pytest

from procs import wait_for
from watched_node import answers

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

INTERVAL = 0.3
ROUNDS = 5
PLAIN = {"interface": {"plain": True}}


def test_no_probe_without_the_watch_or_with_plain(node):
    """The probes of an ordinary network show that the count works, and that time has passed."""
    ordinary = node.add_lan("ordinary")
    unwatched, plain = node.add_lan("off", watch=False), node.add_lan("plain", parameters=PLAIN)
    node.start(INTERVAL)
    node.run_pods(ordinary, unwatched, plain)
    with ordinary.tap() as tap:  # until the announcements of a new interface are over
        wait_for(lambda: tap.probes() >= 2 * ROUNDS, 10, "probes")

    with ordinary.tap() as tap, unwatched.tap() as of_unwatched, plain.tap() as of_plain:
        node.wait_rounds(ROUNDS, watched=2)
        assert tap.probes() >= ROUNDS - 2
        assert (of_unwatched.probes(), of_plain.probes()) == (0, 0)

        unwatched.network["watch"], ordinary.network["watch"] = True, False
        node.reload()
        wait_for(lambda: of_unwatched.probes() >= 4 * ROUNDS, 10, "probes after the change")
        before = tap.probes()
        node.wait_rounds(ROUNDS, watched=2)
        assert tap.probes() == before
    assert node.problems() == {}
    assert all(answers(lan.router, lan.uses[0].addresses[0]) for lan in node.lans)


def wake_ups(node):
    paths = (pathlib.Path(f"/proc/{daemon.pid}/status") for daemon in node.daemons.values())
    return [
        path.read_text().partition("\nvoluntary_ctxt_switches:")[2].split()[0] for path in paths
    ]


def wait_asleep(node):
    """Until no daemon has woken up for several intervals."""
    last, since = None, None

    def has_slept():
        nonlocal last, since
        if (counts := wake_ups(node)) != last:
            last, since = counts, time.monotonic()
        return time.monotonic() - since > ROUNDS * INTERVAL

    wait_for(has_slept, 10, "a time without a wake-up")


def test_node_without_attached_devices_does_not_wake_up(node):
    lan = node.add_lan("lan")
    node.start(INTERVAL)
    wait_asleep(node)
    assert node.looks() == 0
    (use,) = node.run_pods(lan)
    node.wait_rounds(2)
    use.detach()  # the claim stays prepared
    wait_asleep(node)
