# SPDX-License-Identifier: Apache-2.0
"""Claims with adminAccess: they see devices, also those of other claims, and neither hold nor change them."""
import json
import subprocess

import pytest

import netclaim as nc
from netclaim import opaque, result
from test_claims import SHARE_A, Setting


@pytest.fixture
def at(procs, rundir):
    setting = Setting(procs, rundir)
    yield setting
    setting.close()


def seen(device, request="mon", **more):
    return result(device, request, **more) | {"adminAccess": True}


def monitors(at):
    return [(m["ClaimName"], m["DeviceName"]) for m in at.netclaim.query("monitors")["monitors"]]


def metadata(at, name, request="mon"):
    """The first object of the file, which has the name of those for which nothing is attached."""
    path, = (at.netclaim.plugin_dir / "dra-device-metadata" / f"default_{name}" / request).iterdir()
    assert path.name == "devices.json"
    return json.JSONDecoder().raw_decode(path.read_text())[0]


def test_beside_the_owner(at):
    """Before it and after it, several at once; the device's manager is not called for them."""
    early = at.claim("early", [seen("dummy0")], pod_uid="pod-2")
    device, = at.prepared(early)
    assert device == {"request_names": ["mon"], "pool_name": nc.NODE, "device_name": "dummy0",
                      "cdi_device_ids": [f"{nc.DRIVER}/metadata={early.uid}_mon"]}
    owner = at.claim("owner", [result("dummy0")])
    at.prepared(owner)
    late = at.claim("late", [seen("dummy0"), seen("dummy1")], pod_uid="pod-3")
    assert [d["device_name"] for d in at.prepared(late)] == ["dummy0", "dummy1"]
    assert sorted(monitors(at)) == [("early", "dummy0"), ("late", "dummy0"), ("late", "dummy1")]
    assert [r["ClaimName"] for r in at.rows()] == ["owner"] and at.setups() == ["dummy0"]
    assert at.netclaim.marked_pods() == {"pod-1"}, "the sandboxes of the others wait for nothing"
    found, = metadata(at, "early")["requests"]
    assert found["devices"] == [{
        "driver": nc.DRIVER, "pool": nc.NODE, "name": "dummy0", "attributes": {
            "deviceManager": {"string": "dummy"}, "ifName": {"string": "dummy0"},
            "kernelIfName": {"string": "dummy0"}, "pool": {"string": "fast-net"}}}]

    assert at.unprepare(early) == "" and at.unprepare(late) == ""
    assert monitors(at) == [] and at.frees() == [] and len(at.rows()) == 1
    assert early.status is None and late.status is None
    assert at.unprepare(owner) == "" and at.netclaim.files_left() == [] and at.netclaim.records() == {}


def test_status(at):
    claim = at.claim("c1", [seen("dummy0"), result("dummy0"), seen("dummy1"), seen("eth0", share=SHARE_A)])
    at.prepared(claim)
    assert [(s["device"], s["conditions"][0]["reason"], "data" in s) for s in claim.status] == [
        ("dummy0", "Ready", True), ("dummy1", "Monitored", False), ("eth0", "Monitored", False)]
    assert claim.status[2]["shareID"] == SHARE_A
    written = claim.status
    at.prepared(claim)
    assert claim.status == written


def test_shared_by_pods(at):
    claim = at.claim("c1", [seen("dummy0")], reserved=["pod-1", "pod-2"])
    at.prepared(claim)
    monitor, = at.netclaim.query("monitors")["monitors"]
    assert "PodUID" not in monitor


def test_restart(at):
    """What a claim sees is known again, also when the device is no more."""
    both = at.claim("both", [result("dummy1"), seen("dummy0")])
    only = at.claim("only", [seen("dummy0")])
    for claim in (both, only):
        at.prepared(claim)
    before = at.netclaim.query("monitors")
    records = at.netclaim.records()
    assert set(records) == {both.uid, only.uid}
    at.restart_statd()
    assert at.netclaim.query("monitors") == before
    at.dummy.publish([nc.dedicated("dummy1")])
    file = metadata(at, "only")
    at.prepared(only)
    assert metadata(at, "only") == file
    assert "dummy0 is not in the inventory" in at.refused(at.claim("new", [seen("dummy0")]))
    assert [len(claim.status) for claim in (both, only)] == [2, 1]
    for claim in (both, only):
        assert at.unprepare(claim) == ""
    assert at.frees() == ["dummy1"] and monitors(at) == [] and at.netclaim.records() == {}


def test_parameters_without_effect(at):
    claim = at.claim("c1", [result("dummy0"), seen("dummy1")], config=[opaque({"podIfName": "x"}, ["mon"])])
    assert "config[0]: request mon has adminAccess" in at.refused(claim)
    assert monitors(at) == [] and at.setups() == []


def test_statctl(at, builddir):
    at.prepared(at.claim("c1", [seen("dummy0")], pod_uid="pod-2"))
    at.prepared(at.claim("c2", [seen("dummy1")]))

    def run(*args):
        return subprocess.run([builddir / "statctl", "--runtime-dir", at.netclaim.runtime_dir, *args], check=True,
                              capture_output=True, text=True).stdout

    lines = [line.split() for line in run("monitors", "dummy0").splitlines()]
    assert lines == [["DEVICE", "CLAIM", "POD", "REQUEST"], ["dummy0", "default/c1", "default/name-of-pod-2", "mon"]]
    assert sorted(m["DeviceName"] for m in json.loads(run("-o", "json", "monitors"))["monitors"]) == ["dummy0", "dummy1"]
    for name in ("dummy0", "c1", "name-of-pod-2"):
        assert "monitor default/c1" in run("explain", name)
