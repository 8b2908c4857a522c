# SPDX-License-Identifier: Apache-2.0
"""netclaim-run: a command gets devices without Kubernetes, and they are back however it ends."""
import json
import os
import shutil
import signal
import subprocess
import sys
import threading

import pytest
import yaml

import netclaim as nc
import mprpc
import procs as procs_module
from netns import Netns
from procs import wait_for
from world import NamedPod

pytestmark = pytest.mark.needs_root

CONFIG = nc.config({"dummy": {"enabled": True, "count": 2}}, [{"name": "try-out", "filter": {"deviceManagers": ["dummy"]}}])
CLAIM = {
    "apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "nic"},
    "spec": {"devices": {
        "requests": [{"name": "link", "exactly": {"deviceClassName": f"try-out.{nc.DRIVER}"}}],
        "config": [{"requests": ["link"], "opaque": {"driver": nc.DRIVER, "parameters": {
            "podIfName": "net1", "interfaceSysctlIPv6": {"accept_ra": "0"}}}}]}}}


class Host(nc.Netclaim):
    """A host without Kubernetes: no kubelet, no container runtime."""

    def __init__(self, procs, rundir, netns, kind):
        super().__init__(procs, rundir, CONFIG)
        self.netns = netns
        self.via = ["nsenter", f"--net={self.netns.path}", "--"]
        self.kind = kind
        self.started = []

    def start(self):
        self.statd = self.start_statd()
        self.netnsd = self.start_netnsd(via=self.via)
        self.manager = self.start_dummy(via=self.via, kind=self.kind)
        self.wait_working()

    def wait_working(self):
        self.wait_peer("netnsd", "connected", 20)
        self.wait_peer("dmgr-dummy", "published", 20)
        self.wait_ready()

    def claim(self, name="nic.yaml", change=lambda claim: None):
        claim = json.loads(json.dumps(CLAIM))
        change(claim)
        path = self.directory / name
        path.write_text(yaml.safe_dump(claim))
        return path

    def argv(self, *args):
        return [str(arg) for arg in (*self.via, procs_module.BUILD / "netclaim-run", "--runtime-dir", self.runtime_dir,
                                     "--statd-user", procs_module.STATD_USER, *args)]

    def run(self, *args):
        return subprocess.run(self.argv(*args), capture_output=True, text=True, timeout=30, check=False)

    def begin(self, *args):
        """A command that says when it runs, and ends when its input does."""
        process = subprocess.Popen(self.argv(*args, "--", "sh", "-c", "ip -br link; echo; cat"), text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.started.append(process)
        shown = []
        while (line := process.stdout.readline()).strip():
            shown.append(line.split()[0].partition("@")[0])
        return process, shown

    def serve(self, *args):
        """A service, which waits for its device without a limit."""
        argv = self.argv("--keep-waiting", "--name=web", "--claim", self.claim(), *args)
        self.started.append(subprocess.Popen(argv, stderr=subprocess.PIPE, text=True))
        return self.started[-1]

    def links(self):
        return [link["ifname"] for link in json.loads(self.netns.ip("-j", "link")) if link["ifname"] != "lo"]

    def wait_clean(self):
        wait_for(lambda: self.rows() == [] and self.links() == [] and self.records() == {}, 20, "the devices to be back")
        wait_for(lambda: not list(self.claims_dir.glob("netclaim-run_*")), 20, "the claims to be removed")

    def close(self):
        for process in self.started:
            if process.poll() is None:
                process.kill()
            process.communicate()


@pytest.fixture
def host(procs, rundir, pytestconfig):
    with Netns() as netns:
        host = Host(procs, rundir, netns, "ifb" if pytestconfig.why_no_dummy else "dummy")
        host.start()
        yield host
        host.close()


def test_a_command_has_its_device(host):
    ran = host.run("--claim", host.claim(), "--", "sh", "-c",
                   'ip -br link; echo "$NETCLAIM_INTERFACES"; cat /proc/sys/net/ipv6/conf/net1/accept_ra; exit 7')
    assert ran.returncode == 7, ran.stderr
    assert [line.split()[0] for line in ran.stdout.splitlines()] == ["lo", "net1", "net1", "0"]
    assert ran.stderr == "netclaim-run: net1 is dummy0 of pool try-out\n"
    host.wait_clean()


def test_networks_need_no_claim(host):
    ran = host.run("--network", "try-out", "--network=try-out", "--", "sh", "-c", 'echo "$NETCLAIM_INTERFACES"')
    assert (ran.returncode, ran.stdout) == (0, "dummy0 dummy1\n"), ran.stderr
    host.wait_clean()
    process, shown = host.begin("--network", "try-out", "--claim", host.claim())
    assert sorted(shown) == ["dummy1", "lo", "net1"]
    process.communicate("", 20)
    host.wait_clean()


@pytest.mark.parametrize("program, options, name", [
    ("_My..Server_2.", [], "my-server-2"), ("[", [], "command"), ("x", ["--name=web"], "web")])
def test_name_in_a_network(host, program, options, name):
    (host.directory / program).symlink_to(procs_module.BUILD / "statctl")
    ran = host.run("--network=try-out", *options, "--", host.directory / program, "--runtime-dir", host.runtime_dir, "-ojson", "allocations")
    assert [row["PodName"] for row in json.loads(ran.stdout)["allocations"]] == [name]
    host.wait_clean()


def test_unknown_network(host):
    for name in "lan", 'L"AN':
        ran = host.run("--network=try-out", "--network", name, "--", "true")
        assert (ran.returncode, ran.stderr) == (125, f'netclaim-run: there is no network "{name}"; the networks are: try-out\n')
    ran = host.run("--network=try-out", "--name=Web", "--", "true")
    assert ran.returncode == 125 and ran.stderr.startswith("netclaim-run: --name Web: ")
    host.wait_clean()


def test_commands_get_devices_of_their_own(host):
    """And none is left for a third: a free one is never promised twice."""
    claim = host.claim()
    first, shown = host.begin("--claim", claim)
    assert "net1" in shown
    second, shown = host.begin("--claim", claim)
    assert "net1" in shown
    assert sorted(row["DeviceName"] for row in host.rows()) == ["dummy0", "dummy1"]
    third = host.run("--claim", claim, "--", "true")
    assert third.returncode == 125
    assert f'{claim}: request link: needs 1 device, but pool "try-out" has 0 available (2 in total)' in third.stderr
    assert first.communicate("", 20) and second.communicate("", 20)
    assert first.returncode == second.returncode == 0
    host.wait_clean()


@pytest.mark.parametrize("ended", ["netclaim-run", "command"])
def test_killed(host, ended):
    process, _ = host.begin("--claim", host.claim())
    child, = procs_module.children_of(process.pid)
    os.kill(process.pid if ended == "netclaim-run" else child, signal.SIGKILL)
    process.wait(20)
    assert process.returncode == (-9 if ended == "netclaim-run" else 137)
    host.wait_clean()


def test_statd_is_restarted_while_a_command_runs(host):
    """The command keeps its device, and netclaim-run gives it back to the new statd."""
    process, _ = host.begin("--claim", host.claim())
    host.statd.kill()
    host.statd = host.start_statd()
    host.wait_working()
    host.statd.wait_log("waiting for its netclaim-run", 20)
    host.statd.wait_log("a command has its devices", 20)
    assert [row["PodIfName"] for row in host.rows()] == ["net1"]
    assert process.poll() is None
    process.communicate("", 20)
    assert process.returncode == 0
    host.wait_clean()


@pytest.mark.parametrize("has_records", [True, False])
def test_a_command_keeps_its_device_while_statd_has_no_netnsd(host, has_records):
    """statd cannot look into the command's namespace at once. That is no reason to take the device away."""
    process, _ = host.begin("--claim", host.claim())
    host.wait_status_written()
    child, = procs_module.children_of(process.pid)
    netns = f"--net=/proc/{child}/ns/net"

    def link():
        return subprocess.check_output(["nsenter", netns, "ip", "-o", "link", "show", "net1"], text=True)
    before = link()
    host.statd.kill()
    host.netnsd.kill()
    if not has_records:
        shutil.rmtree(host.state_dir)
    subprocess.run(["nsenter", netns, "ip", "address", "add", "192.0.2.9/24", "dev", "net1"], check=True)  # a reason to look
    host.statd = host.start_statd()
    host.statd.wait_log("a command keeps its devices.*no process that serves netns.socket", 20)
    host.start_netnsd(via=host.via)
    host.statd.wait_log("a command has its devices", 20)
    assert link() == before
    process.communicate("", 20)
    host.wait_clean()


def test_a_service_that_has_waited_keeps_its_device_too(host):
    with NamedPod() as netns:
        host.netnsd.kill()
        process = host.serve("--netns", netns.path)
        assert any("netns.socket" in line for line in process.stderr)
        host.netnsd = host.start_netnsd(via=host.via)
        assert any("net1 is dummy0" in line for line in process.stderr)
        host.wait_status_written()
        host.statd.kill()
        host.netnsd.kill()
        shutil.rmtree(host.state_dir)
        host.statd = host.start_statd()
        host.statd.wait_log("a command keeps its devices", 20)
        host.start_netnsd(via=host.via)
        host.statd.wait_log("a command has its devices", 20)
        process.terminate()
        assert process.wait(20) == 0
        assert "net1" not in netns.ip("link")
    host.wait_clean()


def test_a_command_ends_as_soon_as_statd_is_back(host):
    """Before netclaim-run has repeated its run.start."""
    process, _ = host.begin("--claim", host.claim())
    uid = host.rows()[0]["PodUID"]
    host.statd.kill()
    process.kill()
    process.wait()
    host.statd = host.start_statd()
    host.wait_working()
    front = mprpc.connect(host.runtime_dir / "front.sock")
    front.call("run.end", {"uid": uid})
    assert host.rows() == []
    host.wait_clean()


@pytest.mark.slow
def test_both_end_before_statd_is_back(host):
    process, _ = host.begin("--claim", host.claim())
    host.statd.kill()
    process.kill()
    process.wait()
    host.statd = host.start_statd()
    host.wait_working()
    host.statd.wait_log("a command has ended; its devices are back", 60)
    host.wait_clean()


def test_a_namespace_is_held(host):
    """For a service or a container that is started in it."""
    with NamedPod() as netns:
        process = subprocess.Popen(host.argv("--claim", host.claim(), "--netns", netns.path), stderr=subprocess.PIPE, text=True)
        host.started.append(process)
        assert process.stderr.readline() == "netclaim-run: net1 is dummy0 of pool try-out\n"
        assert "net1" in netns.ip("link")
        process.terminate()
        assert process.wait(20) == 0
        assert "net1" not in netns.ip("link")
    host.wait_clean()


class MockHost(Host):
    """The test is the device manager."""

    def start(self, faulty=()):
        self.statd = self.start_statd()
        self.netnsd = self.start_netnsd(via=self.via)
        faults = [{"fault": "no-carrier", "message": "it has no carrier"}]
        self.manager = nc.MockManager(self, "dummy", [
            nc.dedicated(name, **({"faults": faults} if name in faulty else {})) for name in ("dummy0", "dummy1")])
        self.wait_peer("netnsd", "connected", 20)
        self.wait_ready()

    def close(self):
        super().close()
        self.manager.close()

    def claim_without_sysctls(self):
        """The manager makes no link, so there is none to set up."""
        def change(claim):
            del claim["spec"]["devices"]["config"][0]["opaque"]["parameters"]["interfaceSysctlIPv6"]
        return self.claim(change=change)

    def run_claim(self):
        """What netclaim-run reports."""
        return self.run("--claim", self.claim_without_sysctls(), "--", "true").stderr


@pytest.fixture
def mock_host(procs, rundir):
    with Netns() as netns:
        host = MockHost(procs, rundir, netns, None)
        yield host
        host.close()


def test_device_with_a_fault_is_not_chosen(mock_host):
    mock_host.start(faulty=["dummy0"])
    assert mock_host.run_claim() == "netclaim-run: net1 is dummy1 of pool try-out\n"


def test_all_devices_have_a_fault(mock_host):
    mock_host.start(faulty=["dummy0", "dummy1"])
    assert "device dummy1 has no-carrier: it has no carrier" in mock_host.run_claim()


def test_device_of_a_record_that_cannot_be_read_is_not_chosen(mock_host):
    mock_host.start()
    claim = nc.Claim(mock_host, "c1", [nc.result("dummy0")])
    mock_host.hook.call("claim.prepare", claim.ref)
    mock_host.wait_status_written()
    mock_host.statd.kill()
    mock_host.manager.close()
    path = mock_host.state_dir / "claims" / f"{claim.uid}.json"
    path.write_text(path.read_text()[:-40])
    claim.status_path.unlink()
    mock_host.start()
    assert mock_host.rows() == []
    assert mock_host.run_claim() == "netclaim-run: net1 is dummy1 of pool try-out\n"


def function(name):
    """A device without a link, as on vfio-pci. It is in use without being in a namespace."""
    return {"name": name, "state": {"Name": name}, "attributes": {"pciBusID": {"string": name}}}


def test_a_command_keeps_a_device_that_needs_no_attach(mock_host):
    host = mock_host
    host.start()
    host.manager.publish([function("dummy0")])
    process, _ = host.begin("--network=try-out")
    host.wait_status_written()
    process.send_signal(signal.SIGSTOP)  # it connects again when the manager is set to fail
    host.statd.kill()
    host.manager.close()
    shutil.rmtree(host.state_dir)
    host.statd = host.start_statd()
    host.manager = nc.MockManager(host, "dummy", [function("dummy0")], rebuild=function)
    host.manager.fail_once("device.recover", "dummy0", mprpc.Error("internal", "not now"))
    process.send_signal(signal.SIGCONT)
    host.statd.wait_log("a command has its devices", 20)
    assert len(host.manager.asked("device.recover")) == 2
    assert host.manager.asked("device.free") == []
    process.communicate("", 20)
    host.wait_clean()


def test_a_running_command_gets_a_forgotten_device_at_the_second_try(mock_host):
    """The second claim had no status yet when the records were lost."""
    host = mock_host
    host.start()
    process, _ = host.begin("--claim", host.claim_without_sysctls(), "--network=try-out")
    host.wait_status_written()
    process.send_signal(signal.SIGSTOP)  # it connects again when the manager is set to fail
    host.statd.kill()
    host.manager.close()
    shutil.rmtree(host.state_dir)
    status, = host.claims_dir.glob("netclaim-run_*-1.status.json")
    status.unlink()
    host.statd = host.start_statd()
    host.manager = nc.MockManager(host, "dummy", [nc.dedicated("dummy0"), nc.dedicated("dummy1")])
    host.manager.fail_once("device.setup", "dummy1", mprpc.Error("internal", "not now"))
    process.send_signal(signal.SIGCONT)
    host.statd.wait_log("a command keeps its devices.*not now", 20)
    host.statd.wait_log("a command has its devices", 20)
    assert sorted(row["DeviceName"] for row in host.rows()) == ["dummy0", "dummy1"]
    process.communicate("", 20)
    host.wait_clean()


def test_a_service_that_still_waits_keeps_nothing(mock_host):
    """statd has ended while it attached the device. The service may get another one."""
    host = mock_host
    host.start()
    killed = threading.Event()
    host.manager.failures["device.attach", "dummy0"] = killed.wait
    with NamedPod() as netns:
        process = host.serve("--netns", netns.path)
        wait_for(lambda: host.manager.asked("device.attach"), 20, "the attach")
        process.send_signal(signal.SIGSTOP)  # it connects again when the manager is set to fail
        host.statd.kill()
        killed.set()
        host.manager.close()
        host.statd = host.start_statd()
        host.manager = nc.MockManager(host, "dummy", [nc.dedicated("dummy0")])
        host.manager.failures["device.attach", "dummy0"] = mprpc.Error("conflict", "not this one")
        process.send_signal(signal.SIGCONT)
        wait_for(lambda: host.manager.asked("device.free"), 20, "the device to be freed")
        process.terminate()
        process.wait(20)
    host.wait_clean()


def refused(claim, **fields):
    claim["spec"]["devices"]["requests"][0]["exactly"].update(fields)


@pytest.mark.parametrize("change, message", [
    (lambda c: refused(c, deviceClassName="fast"), 'request link: no pool "fast" has devices; \'statctl pools\' lists the pools'),
    (lambda c: refused(c, selectors=[]), "selectors: is not a field of a request that is served without a scheduler"),
    (lambda c: refused(c, allocationMode="All"), "allocationMode: must be ExactCount without a scheduler"),
    (lambda c: c.update(kind="Pod"), "kind: must be ResourceClaim or ResourceClaimTemplate, not Pod"),
    (lambda c: c["spec"]["devices"]["config"][0]["opaque"]["parameters"].update(vlann=3), "vlann"),
])
def test_refused(host, change, message):
    ran = host.run("--claim", host.claim(change=change), "--", "true")
    assert ran.returncode == 125 and message in ran.stderr, ran.stderr
    host.wait_clean()


def test_command_lines(host):
    claim = host.claim()
    for args, status, message in [
            (["--", "true"], 2, "no claim is given"),
            (["--claim", claim], 2, "no command is given"),
            (["--claim", "/nowhere.yaml", "--", "true"], 125, "/nowhere.yaml: No such file or directory"),
            (["--claim", claim, "--netns", "nowhere", "--", "true"], 125, "'ip netns add nowhere' makes one"),
            (["--claim", claim, "--", "/nowhere"], 127, "/nowhere: No such file or directory"),
            (["--claim", claim, "--", "/"], 126, "/: Permission denied")]:
        ran = host.run(*args)
        assert ran.returncode == status and message in ran.stderr, (args, ran)
    host.wait_clean()


CALL = """
import array, os, sys  # socket would import array later, when this user cannot read it
import mprpc
os.setgid(int(sys.argv[2])); os.setuid(int(sys.argv[2]))
try:
    mprpc.connect(sys.argv[1]).call("run.end", {})
except mprpc.Error as e:
    print(e.code, e.message)
"""


def test_is_for_root_only(host):
    """Not for draplugind or nrihookd, which open the same socket and may be compromised."""
    socket = host.runtime_dir / "front.sock"
    os.chown(socket, -1, 64702)
    done = subprocess.run([sys.executable, "-c", CALL, socket, "64702"], capture_output=True, text=True, check=True,
                          env={"PYTHONPATH": os.path.dirname(nc.__file__), "PYTHONDONTWRITEBYTECODE": "1"})
    assert done.stdout == "conflict only root can run a command with devices\n"


def test_without_statd(host):
    host.statd.stop()
    ran = host.run("--wait", "1", "--claim", host.claim(), "--", "true")
    assert ran.returncode == 125 and "cannot reach statd" in ran.stderr


def hold(host, name, netns):
    """A service, as netclaim@.service starts it. Returns the process and its device."""
    process = subprocess.Popen(host.argv("--network=try-out", "--name", name, "--netns", netns.path), stderr=subprocess.PIPE, text=True)
    host.started.append(process)
    return process, process.stderr.readline().split()[3]


def test_a_service_keeps_the_device_whose_mac_address_it_has(host):
    with NamedPod() as first, NamedPod() as second:
        services = [hold(host, "web", first), hold(host, "wiki", second)]
        assert [device for _, device in services] == ["dummy0", "dummy1"]
        for process, _ in services:
            process.terminate()
            process.wait(20)
        assert " is dummy0 " in host.run("--network=try-out", "--", "true").stderr
        host.statd.kill()
        host.statd = host.start_statd()
        host.wait_working()
        assert [hold(host, "wiki", second)[1], hold(host, "web", first)[1]] == ["dummy1", "dummy0"]
        for process in host.started:
            process.terminate()
        host.wait_clean()


def test_a_service_waits_for_the_devices_of_its_predecessor(host):
    """It would get other addresses as web-2."""
    with NamedPod() as earlier, NamedPod() as netns:
        process, _ = hold(host, "web", earlier)
        host.statd.kill()
        process.kill()
        process.wait()
        uid = json.loads(next(host.claims_dir.glob("netclaim-run_*-0.json")).read_text())["status"]["reservedFor"][0]["uid"]
        host.statd = host.start_statd()
        host.wait_working()
        ran = host.run("--wait=1", "--network=try-out", "--name=web", "--netns", netns.path)
        assert ran.returncode == 125 and "the last command named web are not free yet" in ran.stderr
        mprpc.connect(host.runtime_dir / "front.sock").call("run.end", {"uid": uid})
        process, device = hold(host, "web", netns)
        assert (device, [row["PodClaimName"] for row in host.rows()]) == ("dummy0", ["web"])
        process.terminate()
        host.wait_clean()


def test_a_service_that_ends_after_a_restart_of_statd_passes_its_namespace_first(host):
    """Without the namespace, no manager could take a VF out of it."""
    with NamedPod() as netns:
        process, _ = hold(host, "web", netns)
        name = host.rows()[0]["PodIfName"]
        process.send_signal(signal.SIGSTOP)
        host.statd.kill()
        host.statd = host.start_statd()
        host.wait_working()
        process.terminate()
        process.send_signal(signal.SIGCONT)
        assert process.wait(20) == 0
        host.manager.wait_log("device detached")
        assert name not in netns.ip("link")
    host.wait_clean()


def has_unread_call(host):
    shown = host.netns.run("ss", "-xH", "src", host.runtime_dir / "front.sock")
    return any(int(line.split()[2]) > 0 for line in shown.splitlines())


def test_a_service_passes_its_namespace_if_statd_dies_during_run_end(host):
    with NamedPod() as netns:
        process, _ = hold(host, "web", netns)
        host.statd.suspend()
        process.terminate()
        wait_for(lambda: has_unread_call(host), what="run.end")
        host.statd.kill()
        host.statd = host.start_statd()
        assert process.wait(20) == 0
        host.manager.wait_log("device detached")
    host.wait_clean()


@pytest.mark.slow
def test_a_service_ends_although_statd_stays_away(host):
    with NamedPod() as netns:
        process, _ = hold(host, "web", netns)
        host.statd.kill()
        process.terminate()
        assert process.wait(60) == 0
        host.statd = host.start_statd()
        wait_for(lambda: not host.rows(), 10, host.rows)
    host.wait_clean()


@pytest.mark.parametrize("is_own", [True, False], ids=["own link", "another link"])
def test_link_is_deleted_in_a_namespace_that_statd_never_gets_again(host, is_own):
    with NamedPod() as netns:
        process, _ = hold(host, "web", netns)
        uid, name = (host.rows()[0][field] for field in ("PodUID", "PodIfName"))
        host.statd.kill()
        process.kill()
        process.wait()
        if not is_own:  # as when the kernel has given the namespace's number to a newer one
            netns.ip("link", "set", name, "alias", "netclaim:another-claim:dummy0")
        host.statd = host.start_statd()
        host.wait_working()
        mprpc.connect(host.runtime_dir / "front.sock").call("run.end", {"uid": uid})
        assert (name not in netns.ip("link")) == is_own
    host.wait_clean()


def test_a_command_outlasts_the_state_directory(host):
    """That is no boot."""
    process, _ = host.begin("--claim", host.claim())
    host.wait_status_written()
    host.statd.kill()
    shutil.rmtree(host.state_dir)
    host.statd = host.start_statd()
    host.statd.wait_log("a command has its devices", 20)
    assert [row["PodIfName"] for row in host.rows()] == ["net1"]
    process.communicate("", 20)
    host.wait_clean()


def reload(host, path=None):
    argv = [procs_module.BUILD / "statd", "--reload", "--config", path or host.config_path, "--runtime-dir", host.runtime_dir,
            "--user", procs_module.STATD_USER]
    done = subprocess.run(argv, capture_output=True, text=True, timeout=30, check=False)
    return done.returncode, done.stderr


def test_reload(host):
    process, _ = host.begin("--claim", host.claim())
    host.configure(nc.config({"dummy": {"enabled": True, "count": 3}}, [{"name": "other", "filter": {"deviceManagers": ["dummy"]}}]))
    assert reload(host) == (0, "")
    wait_for(lambda: host.status()["devices"] == 3, 20, "the third device")
    assert host.run("--network=other", "--network=other", "--", "true").returncode == 0
    process.communicate("", 20)
    host.wait_clean()


@pytest.mark.parametrize("change, message", [
    ({"spec": {"pols": []}}, "spec.pols"),
    ({"metadata": {"name": "other"}}, "to other needs a restart of statd"),
    ({"spec": CONFIG["spec"] | {"driverName": "other.example.com"}}, "is applied only in part: spec.driverName"),
])
def test_reload_that_fails(host, change, message):
    host.configure(CONFIG | change)
    status, said = reload(host)
    assert status == 1 and message in said, said
    assert any(message.rpartition(": ")[2] in note for note in host.status()["notes"])
    assert host.run("--network=try-out", "--", "true").returncode == 0
    host.wait_clean()


def test_reload_of_another_file(host):
    status, said = reload(host, host.claim())
    assert status == 1 and "statd was not started with --config" in said
