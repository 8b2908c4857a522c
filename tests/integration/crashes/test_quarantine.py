# SPDX-License-Identifier: Apache-2.0
"""A device that cannot be freed: it stays held, is shown with the reason, and comes back."""
import json
import subprocess

import pytest

import netclaim as nc
import mprpc
from netclaim import result
from procs import wait_for
from test_claims import Setting

STUCK = mprpc.Error("internal", "the adapter does not answer")


@pytest.fixture(name="at")
def setting(procs, rundir):
    running = Setting(procs, rundir)
    yield running
    running.close()


def faults(at):
    """Those of dummy0, as the table has them."""
    return {fault["fault"]: fault["message"] for row in at.netclaim.rows(nc.DEVICES) if row["Name"] == "dummy0"
            for fault in row.get("Faults", ())}


def taints(at):
    slices = json.loads((at.netclaim.claims_dir / "resourceslices.json").read_text())["items"]
    return {taint["key"]: taint["effect"] for s in slices for device in s["spec"]["devices"]
            if device["name"] == "dummy0" for taint in device.get("taints", ())}


def explained(at, builddir):
    return subprocess.run([builddir / "statctl", "--runtime-dir", at.netclaim.runtime_dir, "explain", "dummy0"],
                          capture_output=True, text=True, check=True).stdout


def test_failed_unprepare(at, builddir):
    stream = at.kubelet.watch_health()
    assert {d["device"]["device_name"]: d["health"] for d in next(stream)}["dummy0"] == 1
    c = at.claim("c1", [result("dummy0")])
    at.prepared(c)
    assert not faults(at)
    at.dummy.failures["device.free", "dummy0"] = STUCK
    assert "does not answer" in at.unprepare(c)
    wait_for(lambda: taints(at) == {f"{nc.DRIVER}/not-clean": "NoSchedule"}, what="the taint")
    assert "the adapter does not answer" in faults(at)["not-clean"]
    assert "the kubelet has the device restored" in explained(at, builddir)
    sick, = [d for d in next(stream) if d["device"]["device_name"] == "dummy0"]
    assert sick["health"] == 2 and "the adapter does not answer" in sick["message"]
    # a manager that is away is no fault of the device
    del at.dummy.failures["device.free", "dummy0"]
    assert at.unprepare(c) == ""
    wait_for(lambda: not faults(at) and not taints(at), what="a clean device")


def test_failed_preparation(at, builddir):
    """Nobody asks for the device to be freed again but statd, and at once when the manager has been restarted."""
    at.dummy.failures["device.setup", "dummy1"] = mprpc.Error("internal", "first trouble")
    at.dummy.failures["device.free", "dummy0"] = STUCK
    at.refused(at.claim("c1", [result("dummy0"), result("dummy1", "b")]))
    wait_for(lambda: taints(at), what="the taint")
    assert "'systemctl restart netclaim-dmgr-dummy'" in explained(at, builddir)
    at.dummy.close()
    at.dummy = nc.MockManager(at.netclaim, "dummy", [nc.dedicated(f"dummy{i}") for i in range(3)])
    wait_for(lambda: not faults(at) and not taints(at), what="a clean device")
    assert at.prepared(at.claim("c2", [result("dummy0")]))
