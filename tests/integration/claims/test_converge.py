# SPDX-License-Identifier: Apache-2.0
"""A claim reaches its goal from every state: after a boot, a lost call or a lost holder, and
beside slow hardware. statd and netnsd are real; the test decides what the managers answer."""

import concurrent.futures

import pytest

import mprpc
import netclaim as nc
import test_attach
from netclaim import opaque, result
from procs import wait_for
from slow_hardware import Gate
from sysfs_tree import SysfsTree
from test_attach import POD
from world import NamedPod

pytestmark = pytest.mark.needs_root

at, netns = test_attach.at, test_attach.netns


def boot(at, hook_lists=None):
    """The node starts again, with the claims' status and without records."""
    at.netclaim.wait_status_written()
    at.statd.stop()
    at.close()
    (at.netclaim.state_dir / "boot").write_text("11111111-2222-3333-4444-555555555555")
    at.statd = at.netclaim.start_statd("--prepare-wait", "5")
    at.connect()
    if hook_lists is not None:
        at.front.call("pod.sync", {"pods": hook_lists})


def states(at):
    return {row["DeviceName"]: row["State"] for row in at.netclaim.rows()}


def ready(claim):
    [entry] = claim.status
    return next(c["status"] for c in entry["conditions"] if c["type"] == "Ready")


@pytest.fixture
def background():
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        yield pool.submit


# --- held is not prepared


@pytest.mark.parametrize("device", ["vf1", "vf0"], ids=["vfio-pci", "link"])
def test_first_prepare_after_a_boot_sets_the_device_up_again(at, device):
    claim = at.prepare("c1", [result(device)], config=[opaque({"vlan": 1001})])
    boot(at, hook_lists=[])
    for _ in range(2):
        at.front.call("claim.prepare", claim.ref)
    assert [call["config"]["vlan"] for call in at.sriov.asked("device.recover")] == [1001]
    assert states(at) == {device: "prepared"}


def test_held_device_that_cannot_be_set_up_is_not_ready(at):
    claim = at.prepare("c1", [result("vf1")], config=[opaque({"vlan": 1001})])
    boot(at)
    at.sriov.fail_once("device.recover", "vf1", mprpc.Error("internal", "the port refuses"))
    with pytest.raises(mprpc.Error, match="the port refuses"):
        at.front.call("claim.prepare", claim.ref)
    assert states(at) == {"vf1": "held"} and ready(claim) == "False"
    at.restart_statd()
    at.front.call("claim.prepare", claim.ref)
    assert states(at) == {"vf1": "prepared"} and ready(claim) == "True"


def test_held_device_that_no_longer_exists_is_refused(at):
    claim = at.prepare("c1", [result("vf1")])
    boot(at)
    at.sriov.publish([nc.dedicated("vf0")])
    with pytest.raises(mprpc.Error, match="vf1 is not in the inventory"):
        at.front.call("claim.prepare", claim.ref)


def test_entry_of_another_node_is_not_restored(at):
    claim = at.prepare("c1", [result("dummy0")])
    at.netclaim.wait_status_written()
    for path in claim.path, claim.status_path:
        path.write_text(path.read_text().replace(nc.NODE, "another-node"))
    boot(at)
    assert at.netclaim.rows() == []


def test_free_without_an_answer_stays_a_free(at):
    claim = at.prepare("c1", [result("dummy0")])
    assert claim.status
    at.dummy.failures["device.free", "dummy0"] = mprpc.Error("deadline", "no answer")
    with pytest.raises(mprpc.Error):
        at.front.call("claim.unprepare", claim.ref)
    at.restart_statd()
    wait_for(lambda: not at.netclaim.rows(), what="the free")
    assert claim.status is None
    assert "was being prepared" not in at.statd.log


# --- no holder is immortal


def delete(claim):
    claim.path.unlink()


def replace(claim):
    claim.object["metadata"]["uid"] = "bbbbbbbb-bbbb-4bbb-8bbb-bbbbbbbbbbbb"
    claim.write()


def deallocate(claim):
    claim.object["status"] = {}
    claim.write()


@pytest.mark.parametrize("fate", [delete, replace, deallocate])
@pytest.mark.parametrize("device", ["dummy0", "vf1"], ids=["link", "vfio-pci"])
def test_holder_that_has_lost_the_device_is_freed(at, device, fate):
    holder = at.prepare("c1", [result(device)])
    boot(at, hook_lists=[])
    fate(holder)
    successor = at.prepare("c2", [result(device)], pod_uid="pod-2")
    assert [row["ClaimUID"] for row in at.netclaim.rows()] == [successor.uid]
    frees = at.dummy.asked("device.free") + at.sriov.asked("device.free")
    assert [call["claimUID"] for call in frees] == [holder.uid]


@pytest.mark.parametrize(
    "device, fate, is_running",
    [("dummy0", None, False), ("dummy0", delete, True), ("vf1", delete, True)],
    ids=["its claim has the device", "its pod has the link", "its pod may have the function"],
)
def test_holder_that_may_need_the_device_stays(at, netns, device, fate, is_running):
    holder = at.prepare("c1", [result(device)])
    if is_running:
        at.attach(netns)
        at.front.call("pod.sync", {"pods": [{"podUID": POD, "sandboxID": "sandbox-1"}]})
    if fate:
        fate(holder)
    with pytest.raises(mprpc.Error, match=f"held by claim {holder.uid}"):
        at.prepare("c2", [result(device)], pod_uid="pod-2")
    at.front.call("claim.unprepare", holder.ref)  # waits for whatever the refusal has begun
    assert "no longer has this device" not in at.statd.log


# --- claims as Kubernetes writes them


@pytest.mark.parametrize("is_booted", [False, True], ids=["kubelet restarts", "node boots"])
def test_waiting_second_pod_does_not_harm_the_first(at, netns, is_booted):
    claim = at.prepare("c1", [result("dummy0")])
    claim.object["status"]["reservedFor"].append(
        {"resource": "pods", "name": "second", "uid": "pod-2"}
    )
    claim.write()
    if is_booted:
        boot(at, hook_lists=[])
    at.front.call("claim.prepare", claim.ref)
    assert at.attach(netns) == 1
    assert [row["PodUID"] for row in at.netclaim.rows()] == [POD]


def test_result_with_consumed_counters_is_accepted(at):
    counters = {"shared": [{"counterSet": "port", "counters": {"functions": {"value": "1"}}}]}
    at.prepare("c1", [result("dummy0") | {"consumedCounters": counters}])
    assert len(at.netclaim.rows()) == 1


def test_files_return_when_an_unprepare_fails(at):
    """The kubelet may give the unprepare up, and then starts containers without a prepare."""
    at.netclaim.start_draplugind()
    claim = nc.Claim(at.netclaim, "c1", [result("dummy0")])
    with at.netclaim.kubelet() as kubelet:
        kubelet.register()
        kubelet.prepare([claim.ref])
        files = set(at.netclaim.files_left())
        at.dummy.fail_once("device.free", "dummy0", mprpc.Error("internal", "it is stuck"))
        assert "it is stuck" in kubelet.unprepare([claim.ref])[claim.uid]["error"]
        wait_for(lambda: set(at.netclaim.files_left()) == files, what="the claim's files")
        assert kubelet.unprepare([claim.ref]) == {claim.uid: {}}
    assert at.netclaim.files_left() == []


# --- slow hardware


def test_slow_frees_fail_no_other_pod(at, netns, background):
    """An attach and a prepare wait for longer than a call once could take. The attach overtakes
    the frees that have not begun."""
    names = [f"vf{i}" for i in range(5)]
    at.sriov.publish([nc.dedicated(name, observe=True) for name in names])
    leaving = [at.prepare(name, [result(name)], pod_uid=f"pod-{name}") for name in names[:3]]
    at.prepare("attaches", [result("vf3")])
    arriving = nc.Claim(at.netclaim, "arrives", [result("vf4")], pod_uid="pod-2")
    gate = Gate(at.sriov, "device.free", *names)
    at.sriov.calls.clear()

    calls = [background(at.front.call, "claim.unprepare", claim.ref) for claim in leaving]
    gate.wait()
    calls.append(background(at.front.call, "claim.prepare", arriving.ref))
    attach = background(at.attach, netns)
    waiting = "waiting for dmgr-sriov, which works for other pods before device vf3"
    wait_for(lambda: attach.done() or waiting in at.statd.log, what="the attach's waiting")
    gate.open()

    assert attach.result() == 1
    for call in calls:
        call.result()
    methods = [method for method, _ in at.sriov.calls]
    assert methods[:2] == ["device.free", "device.attach"]


def test_running_pods_do_not_keep_a_new_one_waiting(at, world, background):
    """After a restart all of them are attached again."""
    names = [f"vf{i}" for i in range(4)]
    at.sriov.publish([nc.dedicated(name) for name in (*names, "new")])
    for name in names:
        at.prepare(name, [result(name)], pod_uid=name)
    at.front.call("pod.sync", {"pods": [{"podUID": name, "sandboxID": name} for name in names]})
    gate = Gate(at.sriov, "device.attach", *names)
    at.sriov.calls.clear()
    answers = [
        at.front.send_call("pod.attach", {"podUID": name, "sandboxID": name}, [world.pod().fd])
        for name in names
    ]
    gate.wait()
    prepare = background(at.prepare, "new", [result("new")], pod_uid="new")
    wait_for(lambda: "new" in states(at), what="the prepare's waiting")
    gate.open()
    prepare.result()
    for answer in answers:
        answer()
    methods = [method for method, _ in at.sriov.calls]
    assert methods[: methods.index("device.setup")].count("device.attach") <= 2


def test_end_of_the_sandbox_stops_its_attach(at, netns, background):
    at.prepare("c1", [result(f"dummy{i}", f"r{i}") for i in range(3)])
    gate = Gate(at.dummy, "device.attach", "dummy0")
    attach = background(at.attach, netns)
    gate.wait()
    assert set(states(at).values()) == {"attaching"}
    sandbox = {"podUID": POD, "sandboxID": "sandbox-1"}
    wait_detached = at.front.send_call("pod.detach", sandbox)
    at.front.call("pod.check", sandbox)  # statd reads the calls in their order
    gate.open()
    with pytest.raises(mprpc.Error, match="the sandbox has ended"):
        attach.result()
    wait_detached()
    assert len(at.dummy.asked("device.attach")) == len(at.dummy.asked("device.detach")) == 1
    assert set(states(at).values()) == {"prepared"}
    with NamedPod() as successor:
        assert at.attach(successor, "sandbox-2") == 3


# --- idle


def test_manager_that_is_not_enabled_waits_for_statd(procs, rundir):
    """It says hello once and then has no timer. statd wakes it by closing its connection."""
    netclaim = nc.Netclaim(procs, rundir)
    statd = netclaim.start_statd()
    manager = netclaim.start_sriov("--sysfs-root", SysfsTree(rundir / "sys").path)
    manager.wait_log("not enabled")

    def sleeps():
        """Whether it waits in epoll_pwait() without a timeout."""
        with open(f"/proc/{manager.pid}/syscall", encoding="ascii") as file:
            return file.read().split()[4:5] in (["0xffffffff"], ["0xffffffffffffffff"])

    wait_for(sleeps, 2, "a wait without a timeout")
    statd.stop()
    netclaim.configure(nc.config({"sriov": {"enabled": True}}, []))
    netclaim.start_statd()
    netclaim.wait_peer("dmgr-sriov", "published")
