# SPDX-License-Identifier: Apache-2.0
"""Samples of the crash walk with bound functions, RDMA devices, children, whole NICs and bonds.

`make crashwalk CRASHWALK_ARGS="--manager KIND"` goes all of one.
"""

import contextlib

import pytest

import crash_walk

pytestmark = [pytest.mark.needs_root]


def walk(kind, methods, count):
    """Kills each daemon at some of the messages of these methods."""
    walker = crash_walk.Walker(crash_walk.KINDS[kind]())
    with contextlib.ExitStack() as stack:
        stack.callback(walker.close, failed=True)
        walker.open()
        boundaries, _ = walker.boundaries()
        chosen = [boundary for boundary in boundaries if any(m in str(boundary) for m in methods)]
        assert all(any(method in str(boundary) for boundary in chosen) for method in methods)
        every = crash_walk.cases_of(chosen, crash_walk.daemons_of(walker.manager), ["kill"])
        failures, missed = crash_walk.walk_sample(walker, crash_walk.evenly(every, count))
    assert not failures, "\n".join(f"{case}: {lost}" for case, lost in failures)
    assert missed <= count // 4, "boundaries do not come"


def test_nothing_is_lost_of_a_bound_function():
    walk("vfio", ("device.setup", "device.free"), 12)


def test_nothing_is_lost_of_a_function_that_gets_a_guid():
    walk("guid", ("device.setup", "device.free"), 12)


@pytest.mark.needs_igb
def test_nothing_is_lost_of_an_rdma_device():
    walk("rdma", ("device.rdma", "netns.rdma"), 4)


def test_nothing_is_lost_of_a_child():
    walk("macvlan", ("device.attach", "device.detach"), 12)


def test_nothing_is_lost_of_a_bridge_port():
    walk("bridge", ("device.attach", "device.detach"), 12)


@pytest.mark.needs_igb
def test_nothing_is_lost_of_a_whole_nic():
    walk("nics", ("device.attach", "device.free"), 4)


@pytest.mark.in_vm
@pytest.mark.second_tier("bonds")
def test_nothing_is_lost_of_a_bond():
    walk("bond", ("device.attach", "device.detach"), 8)
