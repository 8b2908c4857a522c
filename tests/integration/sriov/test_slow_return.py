# SPDX-License-Identifier: Apache-2.0
"""A VF that is slow to leave its pod holds up neither the runtime nor other pods."""

import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import mprpc
from adapter_node import ADDRESS, PEER
from procs import wait_for
from world import reaches

pytestmark = pytest.mark.needs_root

PARAMETERS = {"vlan": 1001, "podIfName": "net1", "interface": ADDRESS}


@pytest.fixture
def node(adapter_node):
    return adapter_node


def stop(node, use):
    """As nrihookd does."""
    node.hook.call("pod.detach", use.sandbox | {"early": True})


def states(node):
    return [row["State"] for row in node.rows()]


def start(node, driver):
    """Returns a function, its link as it was, and its running pod."""
    function = node.simulation.add(driver, "port0", 1).functions[0]
    node.simulation.add("bnxt", "port1", 1)
    node.start()
    node.put_peer(1001)
    before, use = node.link(function), node.use(function, PARAMETERS)
    use.prepare()
    use.attach()
    return function, before, use


def hold_in_close(function):
    """The driver does not stop the link before the returned event is set."""
    release = threading.Event()

    def close(_):
        while not release.is_set():
            yield 0.01

    function.adapter.driver.close = close
    return release


def test_runtime_does_not_wait_but_the_kubelet_does(node):
    function, before, use = start(node, "bnxt")
    release = hold_in_close(function)
    stop(node, use)
    stop(node, use)  # the runtime removes the sandbox
    (record,) = node.records().values()
    assert [device["State"] for device in record["devices"]] == states(node) == ["detaching"]
    with ThreadPoolExecutor() as pool:
        unprepared = pool.submit(use.unprepare)
        assert not unprepared.done()
        release.set()
    unprepared.result()
    assert node.link(function) == before and node.rows() == []


def test_new_sandbox_gets_the_function_when_it_is_back(node):
    function, _, use = start(node, "bnxt")
    release = hold_in_close(function)
    stop(node, use)
    use.pod, use.sandbox["sandboxID"] = None, "second"
    with ThreadPoolExecutor() as pool:
        attached = pool.submit(use.attach)
        release.set()
    attached.result()
    assert reaches(use.pod, PEER)


def test_statd_is_killed_before_the_function_is_back(node):
    function, before, use = start(node, "bnxt")
    node.running("netnsd").suspend()
    stop(node, use)
    node.restart("statd", "netnsd")
    node.hook.call("pod.sync", {"pods": []})
    wait_for(lambda: "not on the host" in node.rows()[0].get("Problem", ""), 10, node.rows)
    use.pod.ip(f"link set net1 netns {node.host.path}")  # as the end of its namespace does
    wait_for(lambda: states(node) == ["prepared"], 10, node.rows)
    use.unprepare()
    assert node.link(function) == before


def test_manager_is_killed_before_the_function_is_back(node):
    function, before, use = start(node, "bnxt")
    release = hold_in_close(function)
    stop(node, use)
    node.kill("dmgr-sriov")
    release.set()
    node.restart("dmgr-sriov")
    wait_for(lambda: states(node) == ["prepared"], 10, node.rows)
    use.unprepare()
    assert node.link(function) == before


def has_waiting_call(node):
    """A prepare that waits shows in the device's state, an attach only in the log."""
    return "preparing" in states(node) or "waiting for dmgr-sriov" in node.running("statd").log


@pytest.mark.parametrize(
    ("step", "done"), [("prepare", "claim prepared"), ("attach", "devices attached")]
)
def test_adapter_that_resets_delays_no_other_pod(node, step, done):
    function, before, use = start(node, "mlx5")
    use.pod.ip("link set net1 mtu 1300")  # the adapter refuses to restore that
    other = node.use(node.simulation.adapters[1].functions[0], {"podIfName": "net1"})
    if step == "attach":
        other.prepare()
    function.adapter.reset(3600)
    manager = node.running("dmgr-sriov")
    manager.suspend()  # until both calls wait for it, the detach first
    stop(node, use)
    with ThreadPoolExecutor() as pool:
        call = pool.submit(getattr(other, step))
        wait_for(lambda: has_waiting_call(node), 10, node.rows)
        manager.resume()
    call.result()
    wait_for(lambda: any("Problem" in row for row in node.rows()), 20, node.rows)
    log = node.running("statd").log
    assert log.rindex(done) < log.index("detaching device")
    function.adapter.reset(0)
    use.unprepare()
    assert node.link(function) == before


def test_failure_after_the_answer_is_reported_and_retried(node):
    function, before, use = start(node, "mlx5")
    use.pod.ip("link set net1 mtu 1300")
    function.adapter.reset(3600)
    stop(node, use)
    wait_for(lambda: "detaching device" in node.rows()[0].get("Problem", ""), 10, node.rows)
    with pytest.raises(mprpc.Error, match="detaching device"):
        use.unprepare()
    function.adapter.reset(0)
    use.unprepare()
    assert node.link(function) == before
