# SPDX-License-Identifier: Apache-2.0
"""statctl as it ships, mostly against statd as it ships; where an answer must be odd, statd is
Python's msgpack. Whole outputs are compared."""
import fcntl
import json
import os
import pathlib
import pty
import queue
import re
import shutil
import signal
import socket
import struct
import subprocess
import termios
import threading
import time
from xml.etree import ElementTree

import pytest
import yaml

import netclaim as nc
import mprpc
from procs import ROOT, as_user, patient, wait_for
from world import NamedPod

SHARE = "aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa"
POD = "pod-1"
POD_NAME = f"default/name-of-{POD}"
CONFIG = nc.config({"dummy": {"enabled": True, "count": 3},
                   "rxQueue": {"enabled": True, "ifaces": [{"ifName": "eth0", "count": 2}]}},
                  [{"name": "fast-net", "filter": {"deviceManagers": ["dummy"], "ifNames": ["dummy0", "dummy1"]}},
                   {"name": "rx-queue-pool", "filter": {"deviceManagers": ["rxQueue"]}},
                   {"name": "unused"}])
AGO = re.compile(r"just now|\d+ (s|min) ago")


class Statctl:
    def __init__(self, build, runtime_dir):
        self.program = str(build / "statctl")
        self.runtime_dir = runtime_dir

    def argv(self, *args):
        return [self.program, "--runtime-dir", str(self.runtime_dir), *args]

    def run(self, *args, via=(), **more):
        return subprocess.run([*via, *self.argv(*args)], capture_output=True, text=True, check=False,
                              stdin=subprocess.DEVNULL, timeout=patient(20), **more)

    def ok(self, *args):
        """Standard output of what must succeed and complain about nothing."""
        done = self.run(*args)
        assert (done.returncode, done.stderr) == (0, "")
        return done.stdout

    def json(self, *args):
        return json.loads(self.ok("-o", "json", *args))

    def fails(self, status, *args, **more):
        """Standard error of what must fail with this status and print nothing."""
        done = self.run(*args, **more)
        assert (done.returncode, done.stdout) == (status, "")
        return done.stderr


class Lines:
    """A statctl that goes on, and its lines as they come, without the time."""

    TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z (?=[a-z])")

    def __init__(self, statctl, *args):
        self.popen = subprocess.Popen(statctl.argv(*args), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                      text=True, stdin=subprocess.DEVNULL)
        self.lines = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.popen.stdout:
            self.lines.put(self.TIME.sub("", line.rstrip("\n"), count=1))

    def next(self, count=1):
        lines = [self.lines.get(timeout=patient(5)) for _ in range(count)]
        return lines if count > 1 else lines[0]

    def wait_end(self):
        status = self.popen.wait(patient(5))
        return status, self.popen.stderr.read()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.popen.kill()
        self.popen.wait()


class Setting:
    """statd with two managers that the test plays, and a front door to prepare claims by."""

    def __init__(self, procs, rundir):
        self.netclaim = nc.Netclaim(procs, rundir, CONFIG)
        self.statd = self.netclaim.start_statd(hook=False)
        self.statctl = Statctl(procs.build, self.netclaim.runtime_dir)
        self.front = None

    def complete(self):
        self.dummy = nc.MockManager(self.netclaim, "dummy", [nc.dedicated(f"dummy{i}") for i in range(3)])
        self.rx = nc.MockManager(self.netclaim, "rxQueue", [nc.shareable("eth0")])
        self.netclaim.wait_ready()
        self.front = self.netclaim.as_nrihookd()
        return self

    def prepare(self, name, results, **more):
        claim = nc.Claim(self.netclaim, name, results, pod_uid=POD, **more)
        self.front.call("claim.prepare", claim.ref)
        return claim

    def prints_as_json(self, command, *query):
        """The tables can change between the two reads, as when statd publishes them."""
        wait_for(lambda: self.statctl.json(command) == self.netclaim.query(*query), 10, f"the answer of statd from {command}")

    def prepare_both(self):
        """One dedicated device and one share."""
        return (self.prepare("c1", [nc.result("dummy0")], config=[nc.opaque({"podIfName": "net1"})], uid="uid-1"),
                self.prepare("c2", [nc.result("eth0", share=SHARE, capacity={"rxQueues": "1"})], uid="uid-2"))


@pytest.fixture
def setting(procs, rundir):
    return Setting(procs, rundir)


@pytest.fixture
def statctl(builddir, rundir):
    return Statctl(builddir, rundir)


@pytest.fixture
def fake(rundir):
    """A query.sock whose methods the test fills in."""
    server = mprpc.Server(rundir / "query.sock").start()
    yield server
    server.stop()


def row(device, **more):
    more.setdefault("State", "attached" if "SandboxID" in more else "prepared")
    if "Problem" in more:
        more["Problems"] = [{"kind": "failed", "message": more["Problem"]}]
    return {"DeviceName": device, "Manager": "dummy", "PreparedDevice": {}, "LogicalPool": "fast-net",
            "PodUID": "0e5d2a46-0000-4000-8000-000000000001", "ClaimUID": "uid-1", "Config": {}, "ShareID": "",
            "ConsumedCapacity": None, "ClaimNamespace": "default", "ClaimName": "claim-of-a-pod-5xk7p", **more}


def rows(devices=(), allocations=()):
    return lambda *_: {"revision": 1, "initialized": True, "devices": list(devices), "allocations": list(allocations)}


# --- status


def test_status_not_ready(setting):
    done = setting.statctl.run("status")
    assert (done.returncode, done.stderr) == (3, "")
    head, missing, peers, *_ = done.stdout.split("\n\n")
    assert re.sub(r"\([^ ]+Z\)", "(TIME)", AGO.sub("AGO", head)) == f"""\
netclaim {version()} on node worker-node-1
  state        not ready: statd is still starting
  started      AGO (TIME)
  driver       networkdriver.cilium.io
  config       file {setting.netclaim.config_path}
  claims       directory {setting.netclaim.claims_dir}
  slices       nothing is published yet
  devices      0
  allocations  0"""
    assert missing.splitlines() == [
        "Missing",
        f"  dmgr-dummy has not published its devices: missing, it has not connected yet; {advice('dmgr-dummy')}",
        f"  dmgr-rxqueue has not published its devices: missing, it has not connected yet; {advice('dmgr-rxqueue')}",
        f"  netnsd is not connected; {advice('netnsd')}",
        f"  draplugind is not connected; {advice('draplugind')}",
        f"  nrihookd is not connected; {advice('nrihookd')}"]
    assert [line.split()[:2] for line in peers.splitlines()] == [
        ["PROCESS", "STATE"], ["dmgr-dummy", "missing"], ["dmgr-rxqueue", "missing"], ["netnsd", "missing"],
        ["draplugind", "missing"], ["nrihookd", "missing"]]


def advice(daemon):
    chart = f"; if there is none, set the chart value managers.{daemon[5:]}" if daemon.startswith("dmgr-") else ""
    return f"start netclaim-{daemon}.service, or in a cluster see the container {daemon}{chart}"


def missing_shown(text):
    """The lines below Missing."""
    return text.split("\n\nMissing\n")[1].split("\n\n")[0].splitlines()


def test_status_degraded(setting):
    """What a pod with a claim needs is missing."""
    setting.complete()
    setting.front.notify("front.state", {"state": "connecting"})
    wait_for(lambda: ", published" in setting.netclaim.status()["slices"], what="publication")  # and then nothing changes
    done = setting.statctl.run("status")
    text = done.stdout
    assert (done.returncode, done.stderr) == (4, "")
    assert "  state        degraded: pods with claims may not start\n" in text
    assert missing_shown(text) == [
        f"  netnsd is not connected; {advice('netnsd')}", f"  draplugind is not connected; {advice('draplugind')}",
        "  nrihookd is not registered with the container runtime"]
    setting.rx.close()
    setting.netclaim.wait_peer("dmgr-rxqueue", "missing")
    assert missing_shown(setting.statctl.run("status").stdout)[0] == \
        f"  dmgr-rxqueue is not connected, it closed the connection; {advice('dmgr-rxqueue')}"
    line = next(line for line in text.splitlines() if line.startswith("dmgr-dummy"))
    assert AGO.sub("AGO", line).split() == ["dmgr-dummy", "published", "AGO", str(os.getpid()), str(os.geteuid()),
                                            "0", "3", "devices"]
    status = setting.statctl.run("-o", "json", "status")
    assert status.returncode == 4 and json.loads(status.stdout) == setting.netclaim.status()


class Front:
    """draplugind or nrihookd, played."""

    def __init__(self, netclaim, role):
        self.peer = mprpc.connect(netclaim.runtime_dir / "front.sock")
        self.peer.call("front.hello", {"role": role, "version": mprpc.VERSION})

    def report(self, state, detail=None):
        self.peer.notify("front.state", {"state": state, "detail": detail})


def serve(setting):
    """Everything that a pod needs."""
    setting.complete()
    manager = mprpc.connect(setting.netclaim.runtime_dir / "manager.sock")
    manager.call("manager.hello", {"type": "netns", "version": mprpc.VERSION})
    draplugind = Front(setting.netclaim, "draplugind")
    draplugind.report("registered")
    return draplugind


def test_status_serving(setting):
    serve(setting)
    text = setting.statctl.ok("status", "--wait=20")
    assert "  state        serving: pods with claims can start\n" in text and "Missing" not in text
    assert setting.statctl.json("status")["state"] == "serving"


def test_status_slices_fail(setting):
    """As when the claims directory belongs to another user."""
    setting.netclaim.claims_dir.chmod(0o555)
    if os.geteuid() == 0:
        os.chown(setting.netclaim.claims_dir, 0, 0)
    serve(setting)
    wait_for(lambda: "failing" in setting.netclaim.status()["slices"], what="the failure")
    done = setting.statctl.run("status")
    assert done.returncode == 4
    line, = missing_shown(done.stdout)
    assert line.startswith("  the devices are not published: failing since ") and "Permission denied" in line


def test_last_failed_registration(setting):
    """It stays visible after draplugind has ended and started again, until it succeeds."""
    reason = "the kubelet did not register the driver in 10 attempts: it said no"
    draplugind = serve(setting)
    setting.statctl.ok("status", "--wait=20")
    draplugind.report("failed", reason)
    setting.netclaim.wait_peer("draplugind", "failed")
    draplugind.peer.close()
    setting.netclaim.wait_peer("draplugind", "missing")
    assert missing_shown(setting.statctl.run("status").stdout) == [
        f"  draplugind is not connected: {reason}; {advice('draplugind')}"]
    draplugind = Front(setting.netclaim, "draplugind")
    draplugind.report("registering", "attempt 1 of 10")
    setting.netclaim.wait_peer("draplugind", "registering")
    detail = f"attempt 1 of 10; last failure: {reason}"
    done = setting.statctl.run("status")
    assert missing_shown(done.stdout) == [f"  draplugind is not registered with the kubelet: {detail}"]
    assert next(line for line in done.stdout.splitlines() if line.startswith("draplugind")).endswith(detail)
    draplugind.report("registered")
    assert reason not in setting.statctl.ok("status", "--wait=20")


STATUS = {"version": "9", "nodeName": "n", "driverName": "d", "config": "c", "store": "s", "startedMs": 0,
          "ready": True, "state": "serving", "missing": [], "devices": 0, "allocations": 0, "revision": 1, "peers": []}


def test_wait(fake, statctl):
    """It asks until the node serves, and no more often than once in a second."""
    asked = []

    def status(*_):
        asked.append(time.monotonic())
        return {**STATUS, "state": "serving" if len(asked) > 2 else "degraded"}
    fake.methods["status"] = status
    assert "serving" in statctl.ok("status", "--wait=20")
    assert len(asked) == 3 and asked[2] - asked[0] > 1.9


def test_wait_in_vain(fake, statctl, rundir):
    """Then it ends as without waiting, but for a node without a configuration, which it has waited for."""
    fake.methods["status"] = lambda *_: {**STATUS, "state": "not ready"}
    assert statctl.run("status", "--wait=1").returncode == 3
    fake.methods["status"] = lambda *_: {**STATUS, "state": "degraded"}
    assert statctl.run("status", "--wait=1").returncode == 4
    fake.methods["status"] = lambda *_: {**STATUS, "state": "not configured"}
    assert statctl.run("status", "--wait=1").returncode == 3
    assert "not configured: the node offers no devices" in statctl.ok("status")
    assert "not configured" in statctl.ok("status", "--wait=3600", "--or-unconfigured")
    away = Statctl(pathlib.Path(statctl.program).parent, rundir / "none")
    assert "cannot reach statd" in away.fails(1, "status", "--wait=1")


def test_wait_for_statd(statctl, rundir):
    """It may start later."""
    with Lines(statctl, "status", "--wait=20") as lines:
        server = serving(rundir, status=lambda *_: STATUS)
        assert lines.next().startswith("netclaim 9 on node n")
        assert lines.wait_end() == (0, "")
        server.stop()


def test_wait_shows_progress(fake, statctl):
    """On a terminal, in one line that is removed at the end."""
    states = iter(["degraded", "serving"])
    fake.methods["status"] = lambda *_: {**STATUS, "state": next(states), "missing": ["netnsd is not connected"]}
    text = on_terminal(statctl, 80, "status", "--wait=20", env={"NO_COLOR": "1"})
    assert text.startswith("\r\x1b[Kwaiting: netnsd is not connected\r\x1b[Knetclaim 9 on node n\n")


def notes_shown(text):
    """The lines below Notes; None: it is not there."""
    parts = [part.splitlines() for part in text.split("\n\n")]
    return next((part[1:] for part in parts if part[0] == "Notes"), None)


def test_notes_of_managers(setting):
    """Each inventory's replace those of the one before, and they go with their manager."""
    setting.complete()
    assert setting.netclaim.status()["notes"] == [] and notes_shown(setting.statctl.run("status").stdout) is None
    setting.rx.publish(setting.rx.devices, ["eth0 has 1 queue"])
    setting.dummy.publish(setting.dummy.devices, ["the first", "the second"])
    told = ["dmgr-dummy: the first", "dmgr-dummy: the second", "dmgr-rxqueue: eth0 has 1 queue"]
    assert setting.netclaim.status()["notes"] == told
    assert notes_shown(setting.statctl.run("status").stdout) == [f"  {note}" for note in told]
    assert json.loads(setting.statctl.run("-o", "json", "status").stdout)["notes"] == told
    setting.dummy.publish(setting.dummy.devices, ["the third"])
    assert setting.netclaim.status()["notes"] == ["dmgr-dummy: the third", told[2]]
    setting.dummy.publish(setting.dummy.devices)
    assert setting.netclaim.status()["notes"] == told[2:]
    setting.dummy.publish(setting.dummy.devices, ["the fourth"])
    setting.rx.close()
    setting.netclaim.wait_peer("dmgr-rxqueue", "missing")
    assert setting.netclaim.status()["notes"] == ["dmgr-dummy: the fourth"]
    restarted = mprpc.connect(setting.netclaim.runtime_dir / "manager.sock")  # before the end of the old one is seen
    restarted.call("manager.hello", {"type": "dummy", "version": mprpc.VERSION})
    assert setting.netclaim.status()["notes"] == []
    restarted.close()


def test_what_the_kernel_leaves_open(setting):
    """Each process says it of itself; those that say the same stand together."""
    setting.complete()
    said = {"version": mprpc.VERSION, "leftOpen": "windows"}
    for name, method, who in (("manager.sock", "manager.hello", {"type": "netns"}),
                              ("front.sock", "front.hello", {"role": "draplugind"})):
        mprpc.connect(setting.netclaim.runtime_dir / name).call(method, {**who, **said})
    told = [line for line in setting.netclaim.status()["leftOpen"] if "windows" in line]
    assert told == ["windows: for netnsd, draplugind"]
    assert f"  {told[0]}\n" in setting.statctl.run("status").stdout.split("\n\nNot restricted by this kernel\n")[1]


@pytest.mark.parametrize("notes, words", [
    (["x"] * 65, "notes: has 65 elements, at most 64 are allowed"),
    (["x", "x" * 1024], "notes[1]: must have 1 to 1023 bytes"),
    ([""], "notes[0]: must have 1 to 1023 bytes"),
    ("x", "notes: "),
])
def test_notes_are_bounded(setting, notes, words):
    """What is refused changes nothing, and what a note may be is taken."""
    setting.complete()
    most = ["x" * 1023] * 64
    setting.dummy.publish(setting.dummy.devices, most)
    with pytest.raises(mprpc.Error) as error:
        setting.dummy.peer.call("manager.devices", {"devices": [], "notes": notes})
    assert error.value.code == "invalid" and words in str(error.value)
    status = setting.netclaim.status()
    assert status["notes"] == [f"dmgr-dummy: {note}" for note in most] and status["devices"] == 4


def test_status_ages(fake, statctl):
    now = int(time.time() * 1000)
    ages = {"a": 0, "b": 7, "c": 3 * 60 + 5, "d": 5 * 3600 + 100, "e": 49 * 3600, "f": -3600}
    peers = [{"role": role, "state": "registered", "sinceMs": now - seconds * 1000 - 300}
             for role, seconds in ages.items()]
    fake.methods["status"] = lambda *_: {
        "version": "9", "nodeName": "n", "driverName": "d", "config": "c", "store": "s", "startedMs": now,
        "ready": True, "state": "serving", "missing": [], "devices": 0, "allocations": 0, "revision": 1, "peers": peers}
    text = statctl.ok("status")
    assert "Missing" not in text
    table = text.split("\n\n")[1].splitlines()
    shown = {line.split()[0]: line[line.index("registered") + 12:line.index("registered") + 22].strip()
             for line in table[1:]}
    assert shown == {"a": "just now", "b": "7 s ago", "c": "3 min ago", "d": "5 h ago", "e": "2 d ago",
                     "f": "just now"}


@pytest.mark.parametrize("due, words", [(0, None), (1, "to be written: 1 claim"), (2, "to be written: 2 claims")])
def test_status_to_be_written(fake, statctl, due, words):
    """Beside the number of allocations, and why among the notes."""
    note = "the status of 2 claims is not written yet: the API server is away"
    fake.methods["status"] = lambda *_: {
        "version": "9", "nodeName": "n", "driverName": "d", "config": "c", "store": "s", "startedMs": 0,
        "ready": True, "state": "serving", "missing": [], "notes": [note] if due else [], "devices": 0, "allocations": 2,
        "revision": 1, "statusDue": due, "peers": []}
    text = statctl.ok("status")
    lines = text.split("\n\n")[0].splitlines()
    line = f"  status       {words}"
    assert lines[lines.index("  allocations  2") + 1:] == ([line] if words else [])
    assert notes_shown(text) == ([f"  {note}"] if due else None)
    assert statctl.json("status")["statusDue"] == due


# --- tables


def test_devices(setting):
    setting.complete().prepare_both()
    assert setting.statctl.ok("devices") == """\
DEVICE  MANAGER  POOL           INTERFACE  STATE
dummy0  dummy    fast-net       dummy0     prepared
dummy1  dummy    fast-net       dummy1     free
eth0    rxQueue  rx-queue-pool  eth0       prepared
dummy: in no pool, so not published: dummy2 (device matches no pool)
"""
    setting.prepare("c3", [nc.result("eth0", share=SHARE.replace("a", "b"), capacity={"rxQueues": "1"})])
    assert "eth0    rxQueue  rx-queue-pool  eth0       0 attached, 2 prepared\n" in setting.statctl.ok("devices")
    setting.prints_as_json("devices", "table.list")


def test_allocations(setting):
    setting.complete()
    assert setting.statctl.ok("allocations") == "(none)\n"
    claim, _ = setting.prepare_both()
    setting.dummy.failures["device.free", "dummy0"] = mprpc.Error("internal", "no way to free it")
    with pytest.raises(mprpc.Error):
        setting.front.call("claim.unprepare", claim.ref)
    header, dummy, share, problem = setting.statctl.ok("allocations").splitlines()
    assert header.split() == ["DEVICE", "POOL", "CLAIM", "POD", "STATE", "IN-POD", "ADDRESS", "AGE"]
    since = [time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(r["StateSince"] // 1000)) for r in setting.netclaim.rows()]
    assert dummy.split()[:-1] == ["dummy0", "fast-net", "default/c1", POD_NAME, "prepared", "-", "-"]
    assert share.split()[:-1] == [f"eth0/{SHARE}", "rx-queue-pool", "default/c2", POD_NAME, "prepared", "-", "-"]
    assert re.fullmatch(r"\d+s", dummy.split()[-1])
    assert [line.split()[8] for line in setting.statctl.ok("-o", "wide", "allocations").splitlines()[:3]] == ["SINCE", *since]
    assert problem.startswith("dummy0: ") and problem.endswith("no way to free it")
    setting.prints_as_json("allocations", "table.list", {"table": nc.ALLOCATIONS})


@pytest.mark.parametrize("more, state, problem", [
    *(({"State": state}, state, None) for state in ("held", "preparing", "prepared", "releasing")),
    *(({"State": state, "SandboxID": "box-1", "PodIfName": "net1", "Problem": "it hangs"}, state, "it hangs")
      for state in ("attaching", "attached", "detaching")),
    ({"State": "preparing", "Problem": "no way to free it"}, "preparing", "no way to free it"),
])
def test_state(fake, statctl, more, state, problem):
    """The same in every view. What is on its way is no problem."""
    fake.methods["table.list"] = rows([{"Name": "dummy0", "Manager": "dummy", "Dev": {}}], [row("dummy0", **more)])
    fake.methods["table.watch"] = fake.methods["table.list"]
    assert statctl.ok("devices").splitlines()[1].split() == ["dummy0", "dummy", "-", "-", state]
    _, shown, *below = statctl.ok("allocations").splitlines()
    assert shown.split()[-4:] == [state, more.get("PodIfName", "-"), "-", "-"]
    assert below == ([f"dummy0: {problem}"] if problem else [])
    with Lines(statctl, "watch") as lines:
        told = lines.next(2)[1]
    assert f" state={state} " in told
    assert re.findall(r'problem="(.*)"', told) == ([problem] if problem else [])
    assert statctl.json("allocations")["allocations"][0].get("Problem") == more.get("Problem")


def devices(*names, **more):
    return [{"Name": name, "Manager": "dummy", "Dev": {}, "Pool": "fast-net", **more} for name in names]


def first_column(text):
    return [line.split()[0] for line in text.splitlines()]


def test_natural_order(fake, statctl):
    fake.methods["table.list"] = rows(devices("dummy1", "dummy10", "dummy2"), [row("dummy10"), row("dummy2")])
    order = ["dummy1", "dummy2", "dummy10"]
    assert first_column(statctl.ok("devices")) == ["DEVICE", *order]
    assert [device["Name"] for device in statctl.json("devices")["devices"]] == order
    assert statctl.ok("-o", "name", "devices").split() == order
    assert first_column(statctl.ok("--no-headers", "allocations")) == order[1:]
    assert first_column(statctl.ok("--no-headers", "--sort=state", "devices")) == ["dummy1", "dummy2", "dummy10"]
    assert first_column(statctl.ok("--no-headers", "--sort", "STATE", "devices", "dummy1", "dummy2")) == order[:2]


def test_many_devices_in_no_pool(fake, statctl):
    """One line for each manager and reason; -o wide and a device's name show single devices."""
    idle = devices(*(f"dummy{n}" for n in range(9)), Pool=None, Note="device matches no pool")
    fake.methods["table.list"] = rows(devices("dummy9") + idle)
    assert statctl.ok("devices").splitlines()[1:] == [
        "dummy9  dummy    fast-net  -          free",
        "dummy: in no pool, so not published: dummy0, dummy1, dummy2, dummy3 and 5 more (device matches no pool)"]
    assert len(statctl.ok("-o", "wide", "devices").splitlines()) == 1 + 10 + 9
    assert statctl.ok("devices", "dummy3").splitlines()[1].split() == ["dummy3", "dummy", "-", "-", "free"]


def test_filters(fake, statctl):
    fake.methods["table.list"] = lambda _, params, __: rows(
        [] if params.get("table") == nc.ALLOCATIONS else
        devices("dummy0", "dummy1") + devices("eth0", Manager="rxQueue", Pool="rx"),
        [row("dummy0", PodName="app-1"), row("eth0", Manager="rxQueue", LogicalPool="rx", ClaimName="c2",
                                             ClaimUID="uid-2-of-eth0", PodName="app-2")])()

    def names(*args):
        return statctl.ok("-o", "name", *args).split()
    assert names("devices", "dummy*") == ["dummy0", "dummy1"]
    assert names("devices", "dummy1", "eth0") == ["dummy1", "eth0"]
    for option in ("--pool=rx", "--manager=rxQueue", "--claim=c2", "--claim=default/c2", "--claim=uid-2-of-eth0",
                   "--claim=uid-2-of", "--pod=app-2", "--pod=default/app-2", "--pod=*-2"):
        assert names("devices", option) == names("allocations", option) == ["eth0"], option
    assert names("devices", "--pod=nobody") == names("allocations", "--pod=other/app-1") == []
    assert [a["DeviceName"] for a in statctl.json("devices", "--pod=app-1")["allocations"]] == ["dummy0"]
    assert statctl.fails(1, "devices", "dummy7") == (
        "statctl: there is no device dummy7; 'statctl devices' lists them\n")


def test_wide(fake, statctl):
    attributes = {"pfName": {"string": "ens1f0"}, "resource.kubernetes.io/pciBusID": {"string": "0000:03:00.1"},
                  "driver": {"string": "iavf"}, "numaNode": {"int": 1}}
    device = {"name": "vf", "kernelIfName": "ens1f0v0", "state": {}, "attributes": attributes}
    fake.methods["table.list"] = rows(
        devices("vf", Device=device),
        [row("vf", PodName="app", Config={"podIfName": "net1", "vlan": 7, "interfaceSysctlIPv4": {"arp_filter": "1"}, "interface": {
            "mtu": 9000, "addresses": [{"address": "10.0.0.2/24"}]}})])
    users = ["default/claim-of-a-pod-5xk7p", "default/app"]
    assert statctl.ok("--no-headers", "-o", "wide", "devices").split() == [
        "vf", "dummy", "fast-net", "ens1f0v0", "prepared", "ens1f0", "0000:03:00.1", "iavf", "1", "ok", *users]
    assert statctl.ok("--no-headers", "-o", "wide", "allocations").split() == [
        "vf", "fast-net", *users, "prepared", "-", "10.0.0.2/24", "-", "-", "dummy", "uid-1", UID, "podIfName=net1", "interface.mtu=9000",
        "interface.addresses=[{\"address\":\"10.0.0.2/24\"}]", "interfaceSysctlIPv4.arp_filter=1", "vlan=7"]


def test_faults(fake, statctl):
    faults = [{"fault": "no-carrier", "message": "port ens1f0 has no carrier", "effect": "NoExecute",
               "since": int(time.time() * 1000) - 300000},
              {"fault": "not-clean", "message": "device vf: it is stuck", "effect": "NoSchedule", "since": 1}]
    held = row("vf", State="releasing", Problem="device vf: it is stuck")
    fake.methods["table.list"] = rows(devices("vf", Faults=faults), [held])
    fake.methods["status"] = lambda *_: STATUS
    fake.methods["history"] = lambda *_: {"entries": []}
    assert "no-carrier,not-clean" in statctl.ok("--no-headers", "-o", "wide", "devices").split()
    told = statctl.ok("explain", "vf")
    assert "no-carrier (5 min ago, taint NoExecute): port ens1f0 has no carrier\n" in told
    assert "'systemctl restart netclaim-dmgr-dummy': the device is restored at once" in told
    fake.methods["table.list"] = rows(devices("vf", Faults=faults[1:]), [row("vf")])
    assert "the kubelet has the device restored" in statctl.ok("explain", "vf")


def test_device_of_a_claim_that_is_not_in_the_inventory(fake, statctl):
    """A port, for example, that no pool offers any more."""
    fake.methods["table.list"] = rows(devices("dummy0"), [row("vf", Problems=[{"kind": "not-clean", "message": "it is stuck"}])])
    fake.methods["status"] = lambda *_: STATUS
    fake.methods["history"] = lambda *_: {"entries": []}
    told = statctl.ok("explain", "vf")
    assert "its manager does not report the device any more" in told and "claim default/" in told
    assert "the kubelet has the device restored" in told


def test_yaml(fake, statctl):
    """Any reader finds the same in it as in the JSON, whatever the texts are."""
    odd = ["yes", "", "1.5", "a: b", "#", "-", "null", "0x1", "~", "\x1b[31m\n", "\u00e4", "y", "a b", " a"]
    nested = {"a": [], "b": {}, "list": [[1, [2]], {"x": [{"y": None}]}, True], **{text or "none": text for text in odd}}
    fake.methods["table.list"] = rows(devices("dummy0", Dev=nested), [row("dummy0")])
    fake.methods["status"] = lambda *_: STATUS
    for command in "devices", "allocations", "status":
        assert yaml.safe_load(statctl.ok("-o", "yaml", command)) == statctl.json(command)
    assert "  - Name: dummy0\n" in statctl.ok("-o", "yaml", "devices").replace("\n- ", "\n  - ")


def test_states_of_shares(fake, statctl):
    """The two states that last are always counted, the others where there are any."""
    attached = {"SandboxID": "box-1", "PodIfName": "net1"}
    more = [attached, attached, {}, {**attached, "State": "attaching"}, {"State": "preparing"}]

    def shown(count):
        shares = [row("eth0", ShareID=f"share-{n}", **more[n]) for n in range(count)]
        fake.methods["table.list"] = rows([{"Name": "eth0", "Manager": "rxQueue", "Dev": {}, "Pool": "rx"}], shares)
        return statctl.ok("devices").splitlines()[1].split(maxsplit=4)[4]
    assert [shown(count) for count in range(6)] == [
        "free", "attached", "2 attached, 0 prepared", "2 attached, 1 prepared", "2 attached, 1 attaching, 1 prepared",
        "2 attached, 1 attaching, 1 prepared, 1 preparing"]


def test_pools(setting):
    setting.complete().prepare_both()
    assert setting.statctl.ok("pools") == """\
POOL           DEVICES  TAKEN  FREE  FILTER
fast-net             2      1     1  deviceManagers=dummy ifNames=dummy0,dummy1
rx-queue-pool        1      1     1  deviceManagers=rxQueue
unused               0      0     0  none: matches no device

Pool unused is empty: it has no filter: "filter: {}" takes every device

In no pool, so not published: dummy2
"""
    setting.prints_as_json("pools", "pools")


def test_pool_that_takes_everything(fake, statctl):
    fake.methods["pools"] = lambda *_: {"pools": [{"name": "all", "filter": {}, "devices": ["a"], "allocated": []}],
                                        "unmatched": []}
    assert statctl.ok("pools") == """\
POOL  DEVICES  TAKEN  FREE  FILTER
all         1      0     1  empty: matches every device
"""


# --- statedb


DEVICES_DUMP = """\
  "networkdriver-dra-devices": [
    {"Name":"dummy0","Manager":"dummy","Dev":{"Name":"dummy0"}},
    {"Name":"dummy1","Manager":"dummy","Dev":{"Name":"dummy1"}},
    {"Name":"dummy2","Manager":"dummy","Dev":{"Name":"dummy2"}},
    {"Name":"eth0","Manager":"rxQueue","Dev":{"physicalIfName":"eth0"}}
  ]"""
ALLOCATIONS_DUMP = f"""\
  "networkdriver-dra-allocations": [
    {{"DeviceName":"dummy0","Manager":"dummy","PreparedDevice":{{"Name":"dummy0"}},"LogicalPool":"fast-net",\
"PodUID":"pod-1","ClaimUID":"uid-1","Config":{{"podIfName":"net1"}},"ShareID":"","ConsumedCapacity":null}},
    {{"DeviceName":"eth0","Manager":"rxQueue","PreparedDevice":{{"physicalIfName":"eth0"}},\
"LogicalPool":"rx-queue-pool","PodUID":"pod-1","ClaimUID":"uid-2","Config":{{}},"ShareID":"{SHARE}",\
"ConsumedCapacity":{{"rxQueues":"1"}}}}
  ]"""

# as users of the Cilium Network Driver have them in their scripts
JQ_STATE = """{
    inventory: .["networkdriver-dra-devices"] | map({Name, Manager}),
    allocations: .["networkdriver-dra-allocations"] |
      map({DeviceName, Manager, LogicalPool, ShareID, ConsumedCapacity,
           PodUID, ClaimUID, Config})
  }"""
JQ_RX_QUEUE = """.["networkdriver-dra-allocations"][] |
      select(.Manager == "rxQueue") |
      {DeviceName, ShareID, ConsumedCapacity, PreparedDevice}"""


def jq(program, text):
    return json.loads(subprocess.run(["jq", program], input=text, capture_output=True, text=True, check=True).stdout)


def test_statedb(setting):
    setting.complete()
    assert setting.statctl.ok("statedb", "allocations") == '{\n  "networkdriver-dra-allocations": [\n  ]\n}\n'
    setting.prepare_both()
    dump = setting.statctl.ok("statedb")
    assert dump == f"{{\n{DEVICES_DUMP},\n{ALLOCATIONS_DUMP}\n}}\n"
    assert setting.statctl.ok("-o", "json", "statedb") == dump
    for name in "devices", nc.DEVICES:
        assert setting.statctl.ok("statedb", name) == f"{{\n{DEVICES_DUMP}\n}}\n"
    assert setting.statctl.ok("statedb", nc.ALLOCATIONS) == f"{{\n{ALLOCATIONS_DUMP}\n}}\n"
    state = jq(JQ_STATE, dump)
    assert state["inventory"] == [{"Name": f"dummy{i}", "Manager": "dummy"} for i in range(3)] + [
        {"Name": "eth0", "Manager": "rxQueue"}]
    assert state["allocations"][0] == {
        "DeviceName": "dummy0", "Manager": "dummy", "LogicalPool": "fast-net", "ShareID": "",
        "ConsumedCapacity": None, "PodUID": "pod-1", "ClaimUID": "uid-1", "Config": {"podIfName": "net1"}}
    assert jq(JQ_RX_QUEUE, dump) == {"DeviceName": "eth0", "ShareID": SHARE, "ConsumedCapacity": {"rxQueues": "1"},
                                     "PreparedDevice": {"physicalIfName": "eth0"}}


def test_unknown_table(statctl):
    """It does not need statd to say so."""
    for command in "statedb", "watch":
        assert statctl.fails(2, command, "pools") == (
            'statctl: there is no table "pools"; the tables are devices and allocations\nTry \'statctl --help\'.\n')


# --- watch


def test_watch_tells_rows_and_changes(setting):
    setting.complete()
    with Lines(setting.statctl, "watch") as lines:
        assert lines.next(4) == [
            "present device     dummy0 manager=dummy pool=fast-net",
            "present device     dummy1 manager=dummy pool=fast-net",
            'present device     dummy2 manager=dummy note="device matches no pool"',
            "present device     eth0 manager=rxQueue pool=rx-queue-pool"]
        claim, _ = setting.prepare_both()
        assert lines.next(4) == [
            f"{op}  allocation {device} state={state} claim=default/{claim} pod={POD_NAME}"
            for device, claim in (("dummy0", "c1"), (f"eth0/{SHARE}", "c2"))
            for op, state in (("insert", "preparing"), ("update", "prepared"))]
        setting.front.call("claim.unprepare", claim.ref)
        for op in "update", "delete":
            assert lines.next() == f"{op}  allocation dummy0 state=releasing claim=default/c1 pod={POD_NAME}"
        setting.dummy.publish(setting.dummy.devices[1:])
        assert lines.next() == "delete  device     dummy0 manager=dummy pool=fast-net"
        setting.statd.stop()
        assert lines.wait_end() == (1, "statctl: lost the connection to statd: it closed the connection\n")


@pytest.mark.needs_root
def test_attached_in_every_view(setting):
    setting.complete().prepare_both()
    setting.netclaim.start_netnsd()
    setting.netclaim.wait_peer("netnsd", "connected")
    with Lines(setting.statctl, "watch", "allocations") as lines, NamedPod() as netns:
        lines.next(2)
        fd = netns.open()
        setting.front.call("pod.attach", {"podUID": POD, "sandboxID": "box-1"}, [fd])
        os.close(fd)
        assert [line for line in lines.next(6) if " dummy0 " in line] == [
            f"update  allocation dummy0 state={state} claim=default/c1 pod={POD_NAME} interface=net1 sandbox=box-1"
            for state in ("attaching", "attaching", "attached")]  # the second has what the manager has answered
        assert "dummy0  dummy    fast-net       dummy0     attached\n" in setting.statctl.ok("devices")
        assert setting.statctl.ok("allocations").splitlines()[1].split()[-4:-2] == ["attached", "net1"]
        setting.front.call("pod.detach", {"podUID": POD, "sandboxID": "box-1"})
        assert f"update  allocation dummy0 state=detached claim=default/c1 pod={POD_NAME}" in lines.next(4)


def test_watch_json(setting):
    setting.complete()
    with Lines(setting.statctl, "watch", "-o", "json") as lines:
        peer = mprpc.connect(setting.netclaim.runtime_dir / "query.sock")
        now = peer.call("table.watch")
        assert [json.loads(line) for line in lines.next(4)] == [
            {"table": nc.DEVICES, "revision": now["revision"], "op": "present", "device": device}
            for device in now["devices"]]
        setting.prepare_both()
        told = [json.loads(line) for line in lines.next(4)]

        def events():
            return [params for method, params in peer.seen if method == "table.event"]
        wait_for(lambda: len(events()) >= 4, what="the same events")
        assert told == events()[:4]
        peer.close()
    with Lines(setting.statctl, "-o", "json", "watch", nc.ALLOCATIONS) as lines:
        now = setting.netclaim.query("table.list")
        assert [json.loads(line) for line in lines.next(2)] == [
            {"table": nc.ALLOCATIONS, "revision": now["revision"], "op": "present", "allocation": allocation}
            for allocation in now["allocations"]]


def test_watch_of_some_rows(setting):
    """As an option of the commands, with their filters."""
    setting.complete()
    _, claim = setting.prepare_both()
    with Lines(setting.statctl, "devices", "--watch", "dummy1") as lines, \
            Lines(setting.statctl, "allocations", "-w", "--claim=c2") as allocations:
        assert lines.next() == "present device     dummy1 manager=dummy pool=fast-net"
        assert f"present allocation eth0/{SHARE} " in allocations.next()
        setting.front.call("claim.unprepare", claim.ref)
        assert f"update  allocation eth0/{SHARE} state=releasing " in allocations.next()
        setting.dummy.publish(setting.dummy.devices[:1])
        assert lines.next() == "delete  device     dummy1 manager=dummy pool=fast-net"


def serving(rundir, **methods):
    """A query.sock that the test ends itself."""
    server = mprpc.Server(rundir / "query.sock")
    server.methods.update({name.replace("_", "."): method for name, method in methods.items()})
    return server.start()


def test_watch_reconnects(statctl, rundir):
    """It shows the rows again, because it has missed changes."""
    server = serving(rundir, table_watch=rows(devices("a")))
    with Lines(statctl, "watch", "--reconnect") as lines:
        for _ in range(2):
            assert lines.next() == "present device     a manager=dummy pool=fast-net"
            server.stop()
            server = serving(rundir, table_watch=rows(devices("a")))
    server.stop()


# --- topology


def function(name, node, pf):
    return {"Pool": "p", "Name": name, "Manager": "sr-iov", "Dev": {}, "Device": {
        "name": name, "kernelIfName": f"{pf}v0", "state": {},
        "attributes": {"pfName": {"string": pf}, "numaNode": {"int": node}}}}


def test_topology(fake, statctl):
    """A line goes on as long as there is something below it."""
    fake.methods["table.list"] = rows(
        [function("vf-10", 0, "ens1"), function("vf-2", 0, "ens1"), function("vf-3", 0, "ens2"),
         function("vf-4", 1, "ens3"), *devices("dummy0")],
        [row("vf-2", PodName="app", SandboxID="box-1", PodIfName="net1")])
    done = statctl.run("topology", env={**os.environ, "LC_ALL": "C.UTF-8"})
    assert done.stdout == """\
NUMA node 0
├─ physical function ens1
│  ├─ vf-2 (ens1v0) attached: claim default/claim-of-a-pod-5xk7p, pod default/app as net1
│  └─ vf-10 (ens1v0) free
└─ physical function ens2
   └─ vf-3 (ens2v0) free
NUMA node 1
└─ physical function ens3
   └─ vf-4 (ens3v0) free
no NUMA node
└─ manager dummy
   └─ dummy0 free
"""
    ascii_only = statctl.run("topology", "--manager=dummy", env={**os.environ, "LC_ALL": "C"}).stdout
    assert ascii_only == "no NUMA node\n`- manager dummy\n   `- dummy0 free\n"


def test_topology_as_an_image(fake, statctl):
    fake.methods["table.list"] = rows(
        [function("vf-1", 0, "<a&b>"), function("vf-2", 0, "<a&b>")], [row("vf-2", PodName="app", SandboxID="box-1")])
    image = ElementTree.fromstring(statctl.ok("-o", "svg", "topology"))
    svg = "{http://www.w3.org/2000/svg}"
    assert [text.text for text in image.iter(f"{svg}text")] == [
        "NUMA node 0", "physical function <a&b>", "vf-1 (<a&b>v0) free",
        "vf-2 (<a&b>v0) attached: claim default/claim-of-a-pod-5xk7p, pod default/app"]
    assert [mark.get("class") for mark in image.iter(f"{svg}circle")] == ["free", "taken"]


# --- explain


def explained(statctl, name):
    """Heading and fields, without ages and times."""
    text = re.sub(r" \([-\dT:]+Z\)", "", AGO.sub("AGO", statctl.ok("explain", name)))
    return [line.split(maxsplit=1) if line.startswith("  ") and line[2] != " " else line.strip()
            for line in text.splitlines()]


@pytest.mark.needs_root
def test_explain(setting):
    """A claim by its own name, by its pod's and by its device's, at each step."""
    serve(setting)
    setting.statctl.ok("status", "--wait=20")
    claim = setting.prepare("c1", [nc.result("dummy0")], uid="uid-1", config=[nc.opaque({"podIfName": "net1"})])
    head = ["claim default/c1", ["UID", "uid-1"], ["pod", POD_NAME]]
    hint = "see", f"also     kubectl -n default describe pod name-of-{POD}"
    shown = explained(setting.statctl, "c1")
    assert shown[:6] == [*head, ["device", "dummy0"], ["step", "prepared"], ["since", "AGO"]]
    assert ["waits", "for    the container runtime to start the pod's sandbox"] in shown and shown[-1] == list(hint)
    for name in "default/c1", "uid-1", f"name-of-{POD}", POD_NAME:
        assert explained(setting.statctl, name) == shown
    assert explained(setting.statctl, "dummy0")[:4] == [
        "device dummy0", ["manager", "dummy"], ["pool", "fast-net"], "claim default/c1"]
    assert ["step", "free"] in explained(setting.statctl, "dummy1")
    assert ["note", "device matches no pool"] in explained(setting.statctl, "dummy2")
    setting.front.call("claim.unprepare", claim.ref)
    assert explained(setting.statctl, "c1")[:3] == [*head[:2], ["step", "given back: it holds no device"]]


@pytest.mark.parametrize("client, is_shown", [("02:00:00:00:00:09", True), ("02:00:00:00:00:01", False)])
def test_explain_names_the_mac_address_that_the_dhcp_server_knows(fake, statctl, client, is_shown):
    """An ipvlan has the MAC address of the node, and another one in its DHCP messages."""
    held = row("lan-0", HardwareAddress="02:00:00:00:00:01", Config={"learnt": {"clientMAC": client}})
    fake.methods["table.list"] = rows(allocations=[held])
    fake.methods["status"] = lambda *_: STATUS
    fake.methods["history"] = lambda *_: {"entries": []}
    assert (f"DHCP client  {client}" in statctl.ok("explain", "uid-1")) == is_shown


def test_explain_failure(setting):
    """Of a claim that holds nothing, so no table has it."""
    serve(setting)
    setting.dummy.failures["device.setup", "dummy0"] = mprpc.Error("internal", "the driver says no")
    with pytest.raises(mprpc.Error):
        setting.prepare("c1", [nc.result("dummy0")], uid="uid-1")
    for name in "c1", POD_NAME:
        shown = explained(setting.statctl, name)
        assert shown[0] == "claim default/c1" and ["step", "not prepared"] in shown
        error, = [line for line in shown if line[:1] == ["last"]]
        assert error[1].startswith("error   AGO: the driver says no [")
        assert error[1].endswith("[preparing device dummy0, claim default/c1]")
    setting.dummy.failures.clear()
    claim = setting.prepare("c1", [nc.result("dummy0")], uid="uid-1")
    setting.front.call("claim.unprepare", claim.ref)
    assert ["step", "given back: it holds no device"] in explained(setting.statctl, "c1")


def test_explain_what_nobody_knows(setting):
    setting.complete()
    done = setting.statctl.run("explain", "nothing")
    assert done.returncode == 1
    assert done.stderr.startswith("statctl: this node knows no device, and no recent claim or pod, named nothing. ")
    assert "  node         degraded: netnsd is not connected; start netclaim-netnsd.service" in done.stdout


def test_history_is_bounded(setting):
    """The claims that were idle for longest are forgotten."""
    setting.complete()
    for n in range(130):
        with pytest.raises(mprpc.Error):
            setting.front.call("claim.prepare", {"namespace": "default", "name": f"c{n}", "uid": f"uid-{n}"})
    entries = setting.netclaim.query("history")["entries"]
    assert {e["claimUID"] for e in entries} == {f"uid-{n}" for n in range(2, 130)}
    assert all(e["error"] and e["errorMs"] for e in entries)


def test_no_new_privileges(setting):
    setting.complete()
    with Lines(setting.statctl, "watch") as lines:
        lines.next()
        with open(f"/proc/{lines.popen.pid}/status") as status:
            assert "NoNewPrivs:\t1\n" in status.read()


def test_events_behind_the_answer_come_after_the_rows(fake, statctl):
    event = {"table": nc.DEVICES, "revision": 2, "op": "insert", "device": {"Name": "b", "Manager": "dummy", "Dev": {}}}

    def watch(peer, _, __):
        # both in one write: the answer first
        result = rows([{"Name": "a", "Manager": "dummy", "Dev": {}}])()
        packed = mprpc.msgpack.packb([mprpc.RESPONSE, 1, None, result]) + mprpc.msgpack.packb(
            [mprpc.NOTIFICATION, "table.event", [event]])
        peer._sock.sendall(packed)
        return {}

    fake.methods["table.watch"] = watch
    with Lines(statctl, "watch") as lines:
        assert lines.next(2) == ["present device     a manager=dummy", "insert  device     b manager=dummy"]


def test_watch_ends_quietly_with_its_reader(setting):
    setting.complete()
    with subprocess.Popen(setting.statctl.argv("watch"), stdout=subprocess.PIPE, stderr=subprocess.PIPE) as popen:
        popen.stdout.readline()
        popen.stdout.close()
        setting.prepare_both()  # the next line finds nobody
        assert popen.wait(patient(5)) == -signal.SIGPIPE
        assert popen.stderr.read() == b""


# --- terminals


def on_terminal(statctl, columns, *args, env=None):
    """What a terminal so wide is sent."""
    master, slave = pty.openpty()
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
    subprocess.run(statctl.argv(*args), stdout=slave, stderr=slave, stdin=subprocess.DEVNULL, check=True,
                   env={**os.environ, "LC_ALL": "C.UTF-8", "COLUMNS": "", **(env or {})}, timeout=patient(20))
    os.close(slave)
    sent = b""
    while True:
        try:
            more = os.read(master, 65536)
        except OSError:  # EIO: nobody has it open any more
            break
        if not more:
            break
        sent += more
    os.close(master)
    return sent.decode().replace("\r\n", "\n")


def test_colours_on_a_terminal_only(fake, statctl):
    fake.methods["table.list"] = rows(allocations=[
        row("dummy0", SandboxID="box-1", PodIfName="net1"),
        row("dummy1", Problem="a name is taken")])
    red, green, off = "\x1b[31m", "\x1b[32m", "\x1b[0m"
    text = on_terminal(statctl, 120, "allocations")
    assert f"{green}attached{off}" in text
    assert f"{red}prepared{off}" in text
    assert f"{red}dummy1: a name is taken{off}\n" in text
    plain = statctl.ok("allocations")
    assert "\x1b" not in plain
    assert re.sub(r"\x1b\[\d*m", "", text).split() == plain.split()
    assert "\x1b" not in on_terminal(statctl, 120, "allocations", env={"NO_COLOR": "1"})


UID = "0e5d2a46-0000-4000-8000-000000000001"
LONG = "storage-network-of-tenant-blue-with-a-long-name"


def test_narrow_terminal(fake, statctl):
    """UIDs are shortened first, then names in the middle, and no cell is folded."""
    fake.methods["table.list"] = rows(allocations=[
        row("dummy0", SandboxID="box-1", PodIfName="net1"), row("dummy1", LogicalPool=LONG, PodName="app-7x2kp")])
    plain = {"NO_COLOR": "1", "COLUMNS": ""}
    whole = statctl.ok("allocations").splitlines()
    assert UID in whole[1] and f" {LONG} " in whole[2] and max(map(len, whole)) > 120

    def shown(columns, *more, env=()):
        return on_terminal(statctl, columns, "allocations", *more, env={**plain, **dict(env)}).splitlines()
    assert shown(200) == whole
    assert shown(80, "--no-trunc") == whole
    assert shown(80, env={"COLUMNS": "200"}) == whole
    narrow = shown(120)
    assert len(narrow) == 3 and max(map(len, narrow)) <= 120
    assert narrow[1].split() == [
        "dummy0", "fast-net", "default/claim-of-a-pod-5xk7p", UID[:8], "attached", "net1", "-", "-"]
    assert re.search(" storage-\\S*\N{HORIZONTAL ELLIPSIS}\\S*-name ", narrow[2])
    assert shown(200, env={"COLUMNS": "120"}) == narrow
    tiny = shown(20)  # runs over
    assert len(tiny) == 3 and tiny[2].split() == ["dummy1", "de\N{HORIZONTAL ELLIPSIS}lt/ap\N{HORIZONTAL ELLIPSIS}2kp", "-", "-"]


def at_80_columns(statctl, *args):
    lines = on_terminal(statctl, 80, *args, env={"NO_COLOR": "1", "COLUMNS": ""}).splitlines()
    assert max(map(len, lines)) <= 80, "\n".join(lines)
    return [line.split() for line in lines]


def attached(device, pod, claim, addresses, minutes=5, namespace="default"):
    since = int(time.time() - 60 * minutes) * 1000
    return row(device, State="attached", SandboxID="box-1", PodIfName="net1", PodName=pod, ClaimName=claim, LogicalPool="lan",
               ClaimNamespace=namespace, IPs=addresses, StateSince=since)


@pytest.mark.parametrize("allocation, shown", [
    (("eth0-0", "pihole", "pihole", ["192.168.1.200/24"], 5, "netclaim-run"),
     "eth0-0 lan pihole netclaim-run/pihole attached net1 192.168.1.200 5m"),
    (("0000-03-01-0", "web-7d9f8b6c5-x2x7q", "web-7d9f8b6c5-x2x7q-extended-resources-abcde",
              ["2001:db8::5/64", "192.168.100.200/24"], 200, "team-of-the-shop"),
     "0000-03-01-0 lan tea\N{HORIZONTAL ELLIPSIS}op/web-7d9f8b6c5-x2x7q attached 192.168.100.200+1 3h"),
    (("eth0-0", "db-0", "db-0-lan", ["2001:db8:1234:5678:1234:56ff:fe78:9abc/64"], 5000),
     "eth0-0 default/db-0 attached 2001:db8:1234:5678:1234:56ff:fe78:9abc 3d"),
], ids=["host", "deployment", "slaac"])
def test_allocations_at_80_columns(fake, statctl, allocation, shown):
    allocation = attached(*allocation)
    fake.methods["table.list"] = rows(allocations=[allocation])
    assert at_80_columns(statctl, "allocations")[1] == shown.split()
    assert ",".join(allocation["IPs"]) in statctl.ok("allocations").split()


def test_sorted_by_age(fake, statctl):
    fake.methods["table.list"] = rows(allocations=[attached(f"d{n}", "p", "c", [], age) for n, age in enumerate((200, 5000, 50))])
    assert statctl.ok("-o", "name", "--sort=age", "allocations").split() == ["d2", "d0", "d1"]


def test_traffic_at_80_columns(fake, statctl):
    """Errors are shown before the counters that are zero."""
    counters = {"rxBytes": 123456789012, "txBytes": 9876543210, "rxPackets": 123456789, "txPackets": 98765432,
                "rxDrops": 0, "txDrops": 0, "rxErrors": 7, "txErrors": 0}
    fake.methods["traffic"] = lambda *_: {"allocations": [{
        "device": "0000-03-01-0", "namespace": "default", "podName": "web-7d9f8b6c5-x2x7q", "ifName": "net1", "carrier": True,
        "counters": counters}]}
    shown = dict(zip(*at_80_columns(statctl, "traffic")))
    assert shown["POD"] == "def\N{HORIZONTAL ELLIPSIS}lt/web-7d9f8b6c5-x2x7q"
    assert [shown[name] for name in ("RX-BYTES", "TX-BYTES", "RX-ERR")] == ["123456789012", "9876543210", "7"]


def test_text_is_folded_at_80_columns(setting):
    setting.complete().prepare_both()
    for args in ("pools",), ("--help",), ("devices", "dummy0", "eth0"):
        folded = "".join(word for line in at_80_columns(setting.statctl, *args) for word in line)
        assert folded == "".join(setting.statctl.ok(*args).split())
    assert at_80_columns(setting.statctl, "--methods")[-1] == "one change of a table".split()


def test_colour_on_request(fake, statctl):
    fake.methods["table.list"] = rows(allocations=[row("dummy1", Problem="a name is taken")])
    assert "\x1b[31m" in statctl.ok("--color=always", "allocations")
    assert "\x1b" in on_terminal(statctl, 120, "allocations", "--color=always", env={"NO_COLOR": "1"})
    for args, env in (("--color=never",), {}), ((), {"TERM": "dumb"}):
        assert "\x1b" not in on_terminal(statctl, 120, "allocations", *args, env=env)


def test_control_characters_do_not_reach_the_terminal(fake, statctl):
    evil = "\x1b]0;owned\x07\x1b[31m"
    fake.methods["table.list"] = rows([{"Name": f"d{evil}", "Manager": "dummy", "Dev": {}, "Note": f"n{evil}"}],
                                      [row("dummy0", Problem=f"p{evil}", ClaimName=f"c{evil}")])
    fake.methods["table.watch"] = fake.methods["table.list"]
    for args in ("devices",), ("allocations",), ("statedb",), ("-o", "json", "devices"):
        assert re.findall(r"[\x00-\x09\x0b-\x1f]", statctl.ok(*args)) == []
    with Lines(statctl, "watch") as lines:
        assert not re.search(r"[\x00-\x1f]", "".join(lines.next(2)))


# --- what goes wrong


def test_no_statd(statctl, rundir):
    advice = ("Is statd running? See 'systemctl status netclaim-statd' and netclaim-statd(8). "
              "Use --runtime-dir if its sockets are in another directory.\n")
    path = rundir / "query.sock"
    for command in "status", "devices", "allocations", "pools", "watch", "statedb":
        assert statctl.fails(1, command) == f"statctl: cannot reach statd at {path}: No such file or directory. {advice}"
    dead = socket.socket(socket.AF_UNIX)
    dead.bind(str(path))
    dead.close()
    assert statctl.fails(1, "status") == f"statctl: cannot reach statd at {path}: Connection refused. {advice}"


def test_runtime_dir_by_default(builddir):
    done = subprocess.run([builddir / "statctl", "--help"], capture_output=True, text=True, check=True)
    assert "(default: /run/netclaim)" in " ".join(done.stdout.split())


def test_path_too_long(builddir):
    long = Statctl(builddir, "/" + "x" * 200)
    assert long.fails(1, "status") == (f"statctl: cannot reach statd: /{'x' * 200}/query.sock: "
                                       "a socket's path may have at most 107 bytes\n")


@pytest.mark.needs_root
def test_who_may_ask(procs, rundir):
    netclaim = nc.Netclaim(procs, rundir, CONFIG)
    netclaim.start_statd("--query-group", "64702")
    statctl = Statctl(procs.build, netclaim.runtime_dir)
    # neither the build nor the machine's root directory need be open to everybody
    stranger = {"via": as_user(64701, 64701)}
    copy = rundir / "statctl"
    copy.write_bytes((procs.build / "statctl").read_bytes())
    copy.chmod(0o755)
    statctl.program = str(copy)
    assert statctl.fails(1, "status", **stranger) == (
        f"statctl: cannot reach statd at {netclaim.runtime_dir}/query.sock: Permission denied. "
        "Only root and members of group 64702 have access.\n")
    assert statctl.run("status", via=as_user(64701, 64701, [64702])).returncode == 3
    os.chown(netclaim.runtime_dir / "query.sock", -1, 0)
    assert "Only root and members of group root have access." in statctl.fails(1, "status", **stranger)
    netclaim.runtime_dir.chmod(0o700)
    assert statctl.fails(1, "status", **stranger).endswith("This user has no access to the directory.\n")


def test_statd_that_breaks(fake, statctl):
    fake.methods["status"] = lambda *_: {"version": "9"}
    assert statctl.fails(1, "status") == "statctl: answer of statd to status: nodeName: is required\n"
    assert statctl.fails(1, "pools") == "statctl: there is no method pools\n"
    fake.methods["status"] = lambda peer, *_: peer._sock.sendall(b"\xc1")
    assert "statctl: statd disconnected during status: " in statctl.fails(1, "status")
    fake.methods["status"] = lambda peer, *_: peer.close()
    assert statctl.fails(1, "status") == "statctl: statd disconnected during status: it closed the connection\n"


@pytest.mark.parametrize("args, complaint", [
    ((), "no command"),
    (("statsu",), 'unknown command "statsu"; did you mean status?'),
    (("device",), 'unknown command "device"; did you mean devices?'),
    (("aallocations",), 'unknown command "aallocations"; did you mean allocations?'),
    (("dump",), 'unknown command "dump"'),
    (("status", "x"), "status takes no operand"),
    (("watch", "devices", "x"), "watch takes one operand only"),
    (("-o", "table", "statedb"), "statedb prints JSON only"),
    (("explain",), "explain needs the name of a device, network, pool, claim or pod, or an IP address"),
    (("-o", "xml", "status"), 'option --output: "xml" is not table, wide, json, yaml, name or svg'),
    (("-o", "name", "status"), "status cannot print the format name"),
    (("-o", "yaml", "-w", "devices"), "devices --watch cannot print the format yaml"),
    (("--wait=1", "devices"), "devices has no option --wait; it is for status, settle and agent"),
    (("multus",), "multus needs the name of a pod, or its file with --pod"),
    (("--nad=a", "multus", "app"), "--nad, --claim and --slice are for a pod in a file, which --pod names"),
    (("--nad=a", "check"), "check has no option --nad; it is for multus"),
    (("--pod=a", "pools"), "pools has no option --pod; it is for devices, allocations, traffic, topology and multus"),
    (("-w", "status"), "status has no option --watch; it is for devices, allocations and traffic"),
    (("--sort=x", "pools"), 'there is no column "x"; the columns are POOL, DEVICES, TAKEN, FREE, FILTER'),
    (("-w", "--pod=a", "devices"),
     "the changes of devices cannot be chosen by claim or pod; 'statctl allocations --watch' can"),
    (("--output",), "option --output needs a value"),
    (("--runtime-dir=", "status"), "option --runtime-dir: the path is empty"),
    (("--outptu=json", "status"), "unknown option --outptu; did you mean --output?"),
    (("--methods", "status"), "--methods takes no command"),
])
def test_usage(statctl, args, complaint):
    assert statctl.fails(2, *args) == f"statctl: {complaint}\nTry 'statctl --help'.\n"


def test_full_disk(fake, statctl):
    fake.methods["pools"] = lambda *_: {"pools": [], "unmatched": []}
    fake.methods["table.watch"] = rows([{"Name": "a", "Manager": "dummy", "Dev": {}}])
    for args in ("pools",), ("watch",), ("--methods",):
        with open("/dev/full", "w") as full:
            done = subprocess.run(statctl.argv(*args), stdout=full, stderr=subprocess.PIPE, text=True, check=False,
                                  timeout=patient(20))
        assert (done.returncode, done.stderr) == (1, "statctl: standard output: No space left on device\n")


# --- what it says about itself


def version():
    return (ROOT / "VERSION").read_text().strip()


def test_version(statctl, rundir):
    assert statctl.ok("--version") == f"statctl {version()}\n"
    server = serving(rundir, status=lambda *_: STATUS)
    assert statctl.ok("version") == f"statctl {version()}\nstatd   9\n"
    server.stop()
    assert f"statctl {version()}\nstatd   unknown: cannot reach statd" in statctl.ok("version")


def test_help(statctl):
    assert statctl.ok("help") == statctl.ok("--help")


def test_methods(statctl):
    source = (ROOT / "common/wire/api.c").read_text()
    declared = re.findall(r'\[API_\w+\] = \{"([a-z.]+)"', source)
    assert len(declared) > 20
    lines = statctl.ok("--methods").splitlines()
    assert lines[0].split() == ["METHOD", "FROM", "TO", "DEADLINE-MS", "FDS-IN", "FDS-OUT", "WHAT"]
    assert [line.split()[0] for line in lines[1:]] == declared
    by_name = {line.split()[0]: line.split(maxsplit=6)[1:] for line in lines[1:]}
    assert by_name["device.attach"][:5] == ["statd", "manager", "10000", "2", "0"]
    assert by_name["front.state"][2] == "-"
    methods = statctl.json("--methods")
    assert list(methods) == declared
    assert methods["netns.socket"] == {
        "from": "statd", "to": "netnsd", "deadlineMs": 1500, "requestFds": 1, "resultFds": 1,
        "what": "opens a socket in the received network namespace and returns it",
        "params": {"protocol": "route, generic or RDMA netlink, or packets for DHCP", "ifName": "interface in the namespace; only for dhcp",
                   "ifIndex": "of that interface, which may have another name by now",
                   "frames": "the socket has whole Ethernet frames, also those for a guest behind the interface"}, "result": {}}
    assert methods["front.state"]["result"] is None


# --- completion


def complete(*words, program="statctl"):
    """What bash offers for the last of these words."""
    script = """
        . "$1"; shift
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
        complete -p statctl | grep -q -- '-F _statctl' || exit 9
        _statctl && printf '%s\\n' "${COMPREPLY[@]}"
    """
    done = subprocess.run(["bash", "-ec", script, "bash", ROOT / "completions/statctl", program, *words],
                          capture_output=True, text=True, check=True)
    assert done.stderr == ""
    return set(done.stdout.split())


def options_of(text):
    options = re.findall(r"^ +(?:(-\w), )?(--[\w-]+)", text, re.MULTILINE)
    return {word for pair in options for word in pair if word}


def commands_of(text):
    return set(re.findall(r"^  (\w+)(?: [A-Z]+)?(?: \[\w+\](?:\.\.\.)?)?  +", text.split("Commands:\n")[1], re.MULTILINE))


def test_completion_is_complete(statctl):
    text = statctl.ok("--help")
    options, commands = options_of(text), commands_of(text)
    assert len(options) == 41 and len(commands) == 23
    assert complete("") == options | commands
    tables = {"devices", "allocations", nc.DEVICES, nc.ALLOCATIONS}
    for command in commands:
        takes_table = f"{command} [TABLE]" in text
        found = complete(command, "")
        if command in ("check", "convert", "plan"):  # and the files of this directory
            assert found > options
        else:
            assert found == options | (tables if takes_table else {"config"} if command == "schema" else set())


def test_completion_of_parts(tmp_path):
    assert complete("st") == {"status", "statedb"}
    assert complete("--me") == {"--methods"}
    assert complete("watch", "net") == {nc.DEVICES, nc.ALLOCATIONS}
    assert complete("-o", "json", "watch", "de") == {"devices"}
    assert complete("-o", "") == complete("--output", "") == complete("--output", "=") == {
        "table", "wide", "json", "yaml", "name", "svg"}
    assert complete("--output", "=", "j") == {"json"}
    (tmp_path / "run").mkdir()
    (tmp_path / "rum").write_text("")
    assert complete("--runtime-dir", f"{tmp_path}/ru") == {f"{tmp_path}/run"}
    assert complete("--runtime-dir", "=", f"{tmp_path}/ru") == {f"{tmp_path}/run"}


@pytest.fixture
def known(fake):
    """Devices, pools, a claim and a pod that statd knows."""
    fake.methods["table.list"] = rows(devices("dummy0", "dummy1"), [row("dummy0", PodName="app")])
    fake.methods["pools"] = lambda *_: {"pools": [{"name": "fast-net", "devices": [], "allocated": []}], "unmatched": []}


CLAIM = "default/claim-of-a-pod-5xk7p"


@pytest.mark.usefixtures("known")
def test_completion_of_names(statctl, rundir):
    def names(*words):
        return complete("--runtime-dir", str(rundir), *words, program=statctl.program)
    assert names("devices", "d") == names("allocations", "d") == names("topology", "dumm") == {"dummy0", "dummy1"}
    assert names("pools", "f") == names("pools", "--pool", "") == {"fast-net"}
    assert names("explain", "d") == {"dummy0", "dummy1", CLAIM, "default/app"}
    assert names("devices", "--claim", "") == names("devices", "--claim", "=", "def") == {CLAIM}
    assert names("devices", "--pod", "") == {"default/app"}
    assert complete("--runtime-dir", "=", str(rundir), "devices", "d", program=statctl.program) == {"dummy0", "dummy1"}


def fish(program, line):
    """What fish offers at the end of this line, without the descriptions."""
    if not shutil.which("fish"):
        pytest.skip("fish is not installed")
    script = f"set -p PATH {pathlib.Path(program).parent}; source {ROOT}/completions/statctl.fish; complete -C '{line}'"
    done = subprocess.run(["fish", "--no-config", "-c", script], capture_output=True, text=True, check=True)
    assert done.stderr == ""
    return {offered.split("\t")[0] for offered in done.stdout.splitlines()}


@pytest.mark.usefixtures("known")
def test_fish(statctl, rundir):
    text = statctl.ok("--help")
    run = f"statctl --runtime-dir={rundir}"
    assert fish(statctl.program, "statctl ") == commands_of(text)
    assert {word.rstrip("=") for word in fish(statctl.program, "statctl --")} == {
        option for option in options_of(text) if option.startswith("--")}
    assert fish(statctl.program, f"{run} devices ") == {"dummy0", "dummy1"}
    assert fish(statctl.program, f"{run} explain def") == {CLAIM, "default/app"}
    assert fish(statctl.program, f"{run} devices --pod=") == {"--pod=default/app"}


def test_zsh(statctl):
    text = statctl.ok("--help")
    source = (ROOT / "completions/_statctl").read_text()
    assert set(re.search(r"'1:command:\((.*)\)'", source)[1].split()) == commands_of(text)
    assert set(re.findall(r"^\t'\*?(?:\(.*\)'\{-\w,)?(--[\w-]+)", source, re.MULTILINE)) == {
        option for option in options_of(text) if option.startswith("--")}
    if shutil.which("zsh"):
        subprocess.run(["zsh", "-n", ROOT / "completions/_statctl"], check=True)
