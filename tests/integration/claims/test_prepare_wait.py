# SPDX-License-Identifier: Apache-2.0
"""Prepares that wait for something that is on its way, with the test as device manager, draplugind and nrihookd."""
import concurrent.futures
import signal
import subprocess
import time

import pytest

import netclaim as nc
import mprpc
from netclaim import result
from procs import wait_for


@pytest.fixture
def calls():
    with concurrent.futures.ThreadPoolExecutor() as pool:
        yield pool


class Waiting:
    """A node whose prepares wait for up to these seconds."""

    def __init__(self, procs, rundir, seconds=30, hook=True):
        self.netclaim = nc.Netclaim(procs, rundir)
        self.statd = self.netclaim.start_statd("--prepare-wait", seconds, hook=hook)
        self.connect()
        self.front = mprpc.connect(self.netclaim.runtime_dir / "front.sock")

    def connect(self):
        self.manager = nc.MockManager(self.netclaim, "dummy", [nc.dedicated("dummy0"), nc.dedicated("dummy1")])
        self.netclaim.wait_ready()

    def claim(self, name, device="dummy0"):
        return nc.Claim(self.netclaim, name, [result(device)], pod_uid=f"pod-of-{name}")

    def prepare(self, claim, front=None):
        return [d["device"] for d in (front or self.front).call("claim.prepare", claim.ref)["devices"]]

    def unprepare(self, claim):
        self.front.call("claim.unprepare", claim.ref)

    def waits(self, claim):
        self.statd.wait_log(f"claim default/{claim.name} cannot be prepared yet; waiting")


def test_device_that_an_earlier_claim_releases(procs, rundir, calls, builddir):
    at = Waiting(procs, rundir)
    old, new, other = at.claim("old"), at.claim("new"), at.claim("other", "dummy1")
    at.prepare(old)
    prepared = calls.submit(at.prepare, new)
    at.waits(new)
    assert at.prepare(other) == ["dummy1"], "others do not wait"
    explain = [builddir / "statctl", f"--runtime-dir={at.netclaim.runtime_dir}", "explain", "name-of-pod-of-new"]
    explained = subprocess.run(explain, capture_output=True, text=True, check=False).stdout
    at.unprepare(old)
    assert prepared.result() == ["dummy0"]
    assert {row["ClaimUID"] for row in at.netclaim.rows()} == {new.uid, other.uid}
    assert "still held" in explained


def test_nrihookd_that_is_not_registered_yet(procs, rundir, calls):
    at = Waiting(procs, rundir, hook=False)
    claim = at.claim("c")
    prepared = calls.submit(at.prepare, claim)
    at.waits(claim)
    assert not at.manager.asked("device.setup")
    at.netclaim.as_nrihookd()
    assert prepared.result() == ["dummy0"]


def test_manager_that_restarts(procs, rundir, calls):
    at = Waiting(procs, rundir)
    claim = at.claim("c")
    at.manager.close()
    at.netclaim.wait_peer("dmgr-dummy", "missing")
    prepared = calls.submit(at.prepare, claim)
    at.waits(claim)
    at.connect()
    assert prepared.result() == ["dummy0"]


def test_manager_that_ends_between_two_devices(procs, rundir, calls):
    """The first one cannot be freed then. That is no reason to try again at once: statd would do nothing else."""
    at = Waiting(procs, rundir)
    claim = nc.Claim(at.netclaim, "c", [result("dummy0", "a"), result("dummy1", "b")])
    at.manager.failures["device.setup", "dummy1"] = at.manager.close
    prepared = calls.submit(at.prepare, claim)
    at.waits(claim)
    at.connect()
    assert prepared.result() == ["dummy0", "dummy1"]


def test_claims_that_wake_each_other(procs, rundir, calls):
    """Each frees its first device when the second one fails, for which the other does not have to try at once."""
    at = Waiting(procs, rundir)
    at.manager.close()
    at.netclaim.wait_peer("dmgr-dummy", "missing")
    at.manager = nc.MockManager(at.netclaim, "dummy", [nc.dedicated(f"dummy{i}") for i in range(4)])
    at.netclaim.wait_ready()
    unavailable = mprpc.Error("unavailable", "not yet")
    at.manager.failures = {("device.setup", "dummy1"): unavailable, ("device.setup", "dummy3"): unavailable}
    claims = [nc.Claim(at.netclaim, f"c{i}", [result(f"dummy{i}", "a"), result(f"dummy{i + 1}", "b")], pod_uid=f"p{i}") for i in (0, 2)]
    began = time.monotonic()
    prepared = [calls.submit(at.prepare, claim, mprpc.connect(at.netclaim.runtime_dir / "front.sock")) for claim in claims]
    wait_for(lambda: len(at.manager.asked("device.setup")) >= 40, 60, "ten tries of each")
    assert time.monotonic() - began > 0.4
    at.manager.failures.clear()
    assert [one.result() for one in prepared] == [["dummy0", "dummy1"], ["dummy2", "dummy3"]]


def test_limit(procs, rundir):
    at = Waiting(procs, rundir, seconds=1)
    old, new = at.claim("old"), at.claim("new")
    at.prepare(old)
    with pytest.raises(mprpc.Error, match="device dummy0 is still held by claim"):
        at.prepare(new)
    at.waits(new)
    assert [row["ClaimUID"] for row in at.netclaim.rows()] == [old.uid]


@pytest.mark.parametrize("later", ["unprepare", "prepare"])
def test_later_call_for_the_same_claim_ends_the_wait(procs, rundir, calls, later):
    at = Waiting(procs, rundir)
    old, new = at.claim("old"), at.claim("new")
    at.prepare(old)
    first = calls.submit(at.prepare, new)
    at.waits(new)
    second = calls.submit(at.unprepare if later == "unprepare" else at.prepare, new)
    with pytest.raises(mprpc.Error, match="a later call for the same claim has replaced this one"):
        first.result()
    if later == "unprepare":
        second.result()
    at.unprepare(old)
    if later == "prepare":
        assert second.result() == ["dummy0"]
    else:
        assert at.prepare(at.claim("third")) == ["dummy0"], "nobody prepares it behind the unprepare"


def test_caller_that_goes_while_it_waits(procs, rundir, calls):
    at = Waiting(procs, rundir)
    old, new = at.claim("old"), at.claim("new")
    at.prepare(old)
    gone = mprpc.connect(at.netclaim.runtime_dir / "front.sock")
    unheard = calls.submit(at.prepare, new, gone)
    at.waits(new)
    gone.close()
    with pytest.raises(mprpc.Error, match="the connection ended"):
        unheard.result()
    at.unprepare(old)
    assert at.prepare(at.claim("third")) == ["dummy0"]


def test_stop_of_statd_ends_the_wait(procs, rundir, calls):
    at = Waiting(procs, rundir)
    old, new = at.claim("old"), at.claim("new")
    at.prepare(old)
    unanswered = calls.submit(at.prepare, new)
    at.waits(new)
    at.statd.stop()
    with pytest.raises(mprpc.Error, match="the connection ended"):
        unanswered.result()


def test_failure_while_statd_stops(procs, rundir, calls):
    """draplugind repeats a call without an answer to the next statd; the kubelet would wait for a minute after an error."""
    at = Waiting(procs, rundir)

    def end():
        at.statd.signal(signal.SIGTERM)
        at.statd.wait_log("Terminated: stopping")
        at.manager.close()
    at.manager.failures["device.setup", "dummy0"] = end
    with pytest.raises(mprpc.Error, match="the connection ended"):
        at.prepare(at.claim("c"))
    assert at.statd.wait_exit() == 0


def test_without_nrihookd_no_pod_gets_a_link(procs, rundir):
    """It would start without its device; one that is for a program in user space is not attached by anybody."""
    at = Waiting(procs, rundir, seconds=0, hook=False)
    with pytest.raises(mprpc.Error, match="nrihookd is not registered with the container runtime, so the pod would "
                                          "start without device dummy0"):
        at.prepare(at.claim("c"))
    assert at.netclaim.rows() == []
    at.manager.publish([{"name": "vf0", "ifName": "vf0", "state": {}, "attributes": {"ifName": {"string": "vf0"}}}])
    assert at.prepare(at.claim("user-space", "vf0")) == ["vf0"]
