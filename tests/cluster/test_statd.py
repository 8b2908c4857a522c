# SPDX-License-Identifier: Apache-2.0
"""statd in a cluster, from its configuration to the end of a claim, against the real servers: what the
scheduler allocates is prepared as it stands, and all that statd asks for is allowed by k8s/rbac.yaml."""
import json
import os
import socket
import uuid

import pytest

import netclaim as nc
import mprpc
from cluster_netclaim import ACCOUNT, BOTH, CONFIGS, DUMMY, POOLS, RESOURCE, ClusterNetclaim
from procs import BUILD, wait_for
from world import NamedPod


class Setting:
    """A netclaim whose statd is up and has published three dummies, and two queues if asked for."""

    def __init__(self, procs, rundir, cluster, managers=None, server=None):
        self.netclaim = ClusterNetclaim(procs, rundir, cluster, server=server)
        self.netclaim.create_config(managers or DUMMY)
        self.statd = self.netclaim.start_statd()
        self.connect(managers)
        names = [f"dummy{i}" for i in range(3)] + (["eth0"] if managers else [])
        self.netclaim.wait_published(*names)
        self.draplugind = self.netclaim.start_draplugind()
        self.kubelet = self.netclaim.kubelet()
        self.kubelet.register()

    def connect(self, managers=None):
        self.dummy = nc.MockManager(self.netclaim, "dummy", [nc.dedicated(f"dummy{i}") for i in range(3)])
        self.rx = None
        if managers:
            self.rx = nc.MockManager(self.netclaim, "rxQueue", [nc.shareable("eth0")],
                                    prepared={"ifName": "eth0", "state": {"physicalQueueID": 7}})

    def attach(self, claim):
        """Of the claim's pod, to a new namespace."""
        with NamedPod() as netns:
            fd = netns.open()
            try:
                pod = self.netclaim.cluster.claim(self.netclaim.namespace, claim["metadata"]["name"])["status"]["reservedFor"][0]
                self.netclaim.hook.call("pod.attach", {"podUID": pod["uid"], "sandboxID": "sandbox-1"}, [fd])
            finally:
                os.close(fd)

    def restart(self, managers=None, new_boot=False, options=()):
        """new_boot: as after a restart of the node, by its records."""
        self.netclaim.wait_status_written()
        self.statd.kill()
        if new_boot:
            (self.netclaim.state_dir / "boot").write_text("11111111-2222-3333-4444-555555555555")
        self.statd = self.netclaim.start_statd(*options)
        self.connect(managers)
        self.netclaim.wait_ready()

    def prepare(self, *claims):
        entries = self.kubelet.prepare([self.netclaim.ref(c) for c in claims])
        return [entries[c["metadata"]["uid"]] for c in claims]

    def prepared(self, claim):
        entry, = self.prepare(claim)
        assert "error" not in entry, entry
        return entry["devices"]

    def unprepare(self, claim):
        uid = claim["metadata"]["uid"]
        return self.kubelet.unprepare([self.netclaim.ref(claim)])[uid].get("error", "")


@pytest.fixture
def setting(cluster, procs, rundir):
    made = Setting(procs, rundir, cluster)
    yield made
    made.kubelet.close()


@pytest.fixture
def sharing(cluster, procs, rundir):
    if cluster.minor < 36 and not cluster.feature_gates.get("DRAConsumableCapacity"):
        pytest.skip("this cluster was started without the feature gate DRAConsumableCapacity")
    made = Setting(procs, rundir, cluster, BOTH)
    yield made
    made.kubelet.close()


# --- configuration

def scrape(path):
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(path))
        connection.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        with connection.makefile() as answer:
            return answer.read()


def test_configuration_is_waited_for(cluster, procs, rundir):
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    metrics = rundir / "metrics.sock"
    statd = netclaim.start_statd("--metrics-address", f"unix:{metrics}", ready=False)
    # a server that has only just heard of the kind says so, and is asked again
    netclaim.wait_missing(f"waiting for a CiliumNetworkDriverNodeConfig named {netclaim.node}")
    assert netclaim.status()["state"] == "not configured"  # such a pod of the DaemonSet is ready
    assert "\nnetclaim_ready " not in scrape(metrics)  # and no alert fires

    netclaim.create_config(DUMMY)
    statd.wait_log("network driver configuration found", 30)
    nc.MockManager(netclaim, "dummy", [nc.dedicated("dummy0")])
    netclaim.wait_ready()
    assert "\nnetclaim_ready 1\n" in scrape(metrics)
    assert netclaim.status()["notes"] == []
    assert netclaim.status()["driverName"] == nc.DRIVER  # the server filled in the default

    cluster.ok("DELETE", f"{CONFIGS}/{netclaim.node}")
    wait_for(lambda: netclaim.status()["notes"], 30, "a note about the end of the configuration")
    assert "was deleted" in netclaim.status()["notes"][0]
    assert netclaim.status()["ready"]


def test_configuration_that_is_deleted_while_a_pod_has_a_device(setting):
    """The node offers no devices any more, and the pod's is freed all the same, also after a restart."""
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("app", "one")
    setting.prepared(claim)
    netclaim.cluster.ok("DELETE", f"{CONFIGS}/{netclaim.node}")
    wait_for(lambda: not netclaim.published(), 60, "the end of the offers")
    setting.restart()
    assert "was deleted" in netclaim.status()["notes"][0]
    assert setting.unprepare(claim) == "" and netclaim.rows() == []
    netclaim.create_config(DUMMY)
    wait_for(lambda: setting.dummy.config.get("enabled"), 30, "the manager's configuration")
    setting.dummy.publish([nc.dedicated("dummy0")])
    netclaim.wait_published("dummy0")
    assert netclaim.status()["notes"] == []


def test_invalid_configuration_is_told_and_the_next_one_is_used(cluster, procs, rundir):
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    netclaim.create_config(DUMMY, [POOLS[0], POOLS[0]])
    statd = netclaim.start_statd(ready=False)
    statd.wait_log("invalid configuration", 30)
    assert "duplicated pool name" in netclaim.wait_missing("CiliumNetworkDriverNodeConfig")
    netclaim.patch_config({"pools": POOLS})
    statd.wait_log("restored what was prepared", 30)


def test_node_that_has_not_registered_is_waited_for(cluster, procs, rundir):
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    name = f"late-{uuid.uuid4().hex[:6]}"
    netclaim.node = name
    statd = netclaim.start_statd(ready=False)
    statd.wait_log(f"no Node named {name}", 30)
    assert name in netclaim.wait_missing("a Node named")
    cluster.make_node(name)
    netclaim.token_file.write_text(cluster.driver_token(*ACCOUNT, name))
    netclaim.create_config(DUMMY)
    statd.wait_log("restored what was prepared", 60)


def test_server_that_is_too_old_is_waited_for(cluster, proxy, procs, rundir):
    def old(exchange, _rule):
        exchange.reply(200, {"Content-Type": "application/json"},
                       json.dumps({"major": "1", "minor": "33+", "gitVersion": "v1.33.9"}).encode())
    proxy.rule("GET", "^/version", old, times=None)
    netclaim = ClusterNetclaim(procs, rundir, cluster, server=proxy.url)
    netclaim.start_statd(ready=False)
    assert netclaim.wait_missing("v1.33.9") == "waiting for Kubernetes v1.34 or later; this server is v1.33.9"
    assert not proxy.seen("GET", "nodes")


def test_what_is_wrong_with_the_command_line_is_said(cluster, procs, rundir):
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    for arguments, text in (
            (["--kubeconfig", netclaim.kubeconfig], "--node-name"),
            (["--node-name", "n"], "--kubeconfig"),
            (["--kubeconfig", rundir / "none", "--node-name", "n"], "No such file"),
            (["--kubeconfig", netclaim.kubeconfig, "--kube-context", "other", "--node-name", "n"], "other")):
        statd = procs.start("statd", "--runtime-dir", netclaim.runtime_dir, "--user", nc.STATD_USER, *arguments)
        assert statd.wait_exit() == 1
        assert text in statd.log


def test_what_the_process_holds(setting):
    """With the network it is still without capabilities, threads, or more than it needs."""
    with open(f"/proc/{setting.statd.pid}/status", encoding="ascii") as lines:
        status = dict(line.rstrip("\n").split(":\t", 1) for line in lines if ":\t" in line)
    assert {status[name].split()[0] for name in ("CapPrm", "CapEff", "CapInh", "CapAmb")} == {"0" * 16}
    assert set(status["Uid"].split()) == {nc.STATD_USER.split(":")[0]}
    assert (status["NoNewPrivs"], status["Threads"]) == ("1", "1")
    if "asan" not in BUILD.name:  # a sanitized build has no filter
        assert status["Seccomp"] == "2"


# --- claims as the scheduler leaves them

def test_one_write_has_the_preparation_and_the_sandbox(setting):
    netclaim = setting.netclaim
    setting.statd.stop()
    setting.statd = netclaim.start_statd("--status-delay", "60000")
    setting.connect()
    netclaim.start_netnsd()
    netclaim.wait_peer("netnsd", "connected")
    netclaim.wait_ready()
    netclaim.template("one", "fast-net", {"podIfName": "net1"})
    claim = netclaim.pod_with_claim("p1", "one")
    mark = netclaim.mark()
    setting.dummy.attached = {"hardwareAddress": "02:00:00:00:00:01", "ips": ["192.0.2.1/24"]}
    setting.prepared(claim)
    assert netclaim.status()["statusDue"] == 1
    setting.attach(claim)
    assert [(c.verb, c.subresource) for c in netclaim.calls(mark)] == [("get", ""), ("patch", "status")]
    entry, = netclaim.entries(claim)
    assert [(c["type"], c["status"], c["reason"]) for c in entry["conditions"]] == [
        ("Ready", "True", "Ready"), ("NetworkReady", "True", "Attached")]
    assert entry["networkData"] == {
        "interfaceName": "net1", "hardwareAddress": "02:00:00:00:00:01", "ips": ["192.0.2.1/24"]}


def test_dedicated_device_from_template_to_the_end(setting, cluster):
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net", {"podIfName": "net1", "interfaceSysctlIPv4": {"arp_filter": "1"}})
    claim = netclaim.pod_with_claim("p1", "one")
    mark, counted = netclaim.mark(), netclaim.counted()
    device, = setting.prepared(claim)
    assert netclaim.counted() - counted == {"get resourceclaims": 1, "patch resourceclaims/status": 1}
    assert device["pool_name"] == netclaim.node and device["request_names"] == ["net"]
    entry, = netclaim.entries(claim)
    assert entry["device"] == device["device_name"]
    assert entry["pool"] == netclaim.node and "shareID" not in entry
    assert [(c["type"], c["status"], c["reason"]) for c in entry["conditions"]] == [
        ("Ready", "True", "Ready"), ("NetworkReady", "False", "NotAttached")]
    assert entry["networkData"] == {"interfaceName": "net1"}
    assert entry["data"]["Config"]["podIfName"] == "net1"
    assert entry["data"]["LogicalPool"] == "fast-net"
    assert [(c.verb, c.resource, c.subresource, c.code) for c in netclaim.calls(mark)] == [
        ("get", "resourceclaims", "", 200), ("patch", "resourceclaims", "status", 200)]

    mark = netclaim.mark()
    assert setting.prepared(claim) == [device]
    assert [c.verb for c in netclaim.calls(mark)] == ["get"]  # nothing to be written

    mark = netclaim.mark()
    assert setting.unprepare(claim) == ""
    assert netclaim.rows() == [] and netclaim.calls(mark) == []


@pytest.mark.parametrize("phase, is_held", [("Running", True), ("Succeeded", False), ("Failed", False)])
def test_boot_restores_no_claim_of_a_pod_that_has_ended(setting, cluster, phase, is_held):
    """The claim of a template keeps its status until the controller deletes it, and that may have gone down with the node."""
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("p1", "one")
    setting.prepared(claim)
    netclaim.wait_status_written()
    if not is_held:
        assert setting.unprepare(claim) == ""
    controllers = cluster.processes["kube-controller-manager"]
    controllers.suspend()
    try:
        pod = cluster.pod(netclaim.namespace, "p1")
        pod["status"]["phase"] = phase
        cluster.ok("PUT", f"/api/v1/namespaces/{netclaim.namespace}/pods/p1/status", pod)
        setting.restart(new_boot=True)
        assert netclaim.entries(claim) and len(netclaim.rows()) == is_held
    finally:
        controllers.resume()


def test_claim_that_was_made_by_hand(setting, cluster):
    netclaim = setting.netclaim
    cluster.create({"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim",
                    "metadata": {"name": "mine", "namespace": netclaim.namespace},
                    "spec": {"devices": {"requests": [{"name": "net", "firstAvailable": [
                        {"name": "first", "deviceClassName": netclaim.device_class("fast-net")}]}]}}})
    cluster.make_pod(netclaim.namespace, "p1", {"net": "mine"},
                     spec={"nodeSelector": {"kubernetes.io/hostname": netclaim.node}})
    pod = cluster.wait_bound(netclaim.namespace, "p1")
    claim = cluster.claims_of(pod)["net"]
    assert claim["status"]["allocation"]["devices"]["results"][0]["request"] == "net/first"
    device, = setting.prepared(claim)
    assert device["request_names"] == ["net"]
    mark = netclaim.mark()
    assert setting.unprepare(claim) == ""
    assert netclaim.entries(claim) == [], "its pod and the claim stay, and nothing is prepared"
    assert [(c.verb, c.subresource, c.code) for c in netclaim.calls(mark)] == [("patch", "status", 200)]
    setting.restart(new_boot=True)
    assert netclaim.rows() == []


def test_two_claims_get_two_shares_and_the_third_waits(sharing, cluster):
    netclaim = sharing.netclaim
    # the scheduler of 1.34 finds nothing for a request of a capacity when other devices of the pool have
    # none; the device's policy makes it one queue as well
    netclaim.template("queue", "rx-queue-pool", capacity={"rxQueues": "1"} if cluster.minor > 34 else None)
    claims = [netclaim.pod_with_claim(f"p{i}", "queue") for i in range(2)]
    netclaim.make_pod("p2", "queue")
    assert "cannot allocate all claims" in cluster.wait_pending(netclaim.namespace, "p2")
    devices = [sharing.prepared(claim)[0] for claim in claims]
    assert [d["device_name"] for d in devices] == ["eth0", "eth0"]
    shares = [claim["status"]["allocation"]["devices"]["results"][0]["shareID"] for claim in claims]
    assert [d["share_id"] for d in devices] == shares and shares[0] != shares[1]
    for claim, share in zip(claims, shares):
        entry, = netclaim.entries(claim)
        assert entry["shareID"] == share
        assert entry["data"]["ConsumedCapacity"] == {"rxQueues": "1"}
    rows = netclaim.rows()
    assert sorted(r["ShareID"] for r in rows) == sorted(shares)

    sharing.restart(BOTH)
    assert sorted(r["ShareID"] for r in netclaim.rows()) == sorted(shares)
    assert [sharing.prepared(claim)[0] for claim in claims] == devices
    # the one that is given back is the third pod's
    assert sharing.unprepare(claims[0]) == ""
    cluster.delete_pod(netclaim.namespace, "p0")
    third = cluster.wait_bound(netclaim.namespace, "p2", 120)
    assert sharing.prepared(cluster.claims_of(third)["net"])


def claim_of_two_drivers(netclaim, cluster, count=1):
    """Named two, with so many devices of ours and one of another driver; returns it and that driver's name."""
    other = f"other-{netclaim.node}.example.com"
    cluster.create({"apiVersion": "resource.k8s.io/v1", "kind": "ResourceSlice",
                    "metadata": {"name": f"other-{netclaim.node}"},
                    "spec": {"driver": other, "nodeName": netclaim.node, "devices": [{"name": "gpu0"}],
                             "pool": {"name": netclaim.node, "generation": 1, "resourceSliceCount": 1}}})
    cluster.create({"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass", "metadata": {"name": other},
                    "spec": {"selectors": [{"cel": {"expression": f'device.driver == "{other}"'}}]}})
    cluster.create({"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim",
                    "metadata": {"name": "two", "namespace": netclaim.namespace},
                    "spec": {"devices": {"requests": [
                        {"name": "gpu", "exactly": {"deviceClassName": other}},
                        {"name": "net", "exactly": {"deviceClassName": netclaim.device_class("fast-net"), "count": count}}]}}})
    cluster.make_pod(netclaim.namespace, "p1", {"net": "two"},
                     spec={"nodeSelector": {"kubernetes.io/hostname": netclaim.node}})
    return cluster.claims_of(cluster.wait_bound(netclaim.namespace, "p1"))["net"], other


def test_entries_of_other_drivers_stay(setting, cluster):
    """Both drivers have a device in the claim; the other one's entry is there before ours is."""
    netclaim = setting.netclaim
    claim, other = claim_of_two_drivers(netclaim, cluster)
    path = f"{RESOURCE}/namespaces/{netclaim.namespace}/resourceclaims/two/status"
    cluster.ok("PATCH", f"{path}?fieldManager=other&force=true",
               {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "two"},
                "status": {"devices": [{"driver": other, "pool": netclaim.node, "device": "gpu0",
                                        "data": {"theirs": True}}]}}, content_type="application/apply-patch+yaml")
    device, = setting.prepared(claim)
    netclaim.wait_status_written()
    assert device["request_names"] == ["net"]
    devices = netclaim.claim_now(claim)["status"]["devices"]
    assert sorted(d["driver"] for d in devices) == sorted([other, nc.DRIVER])
    assert next(d for d in devices if d["driver"] == other)["data"] == {"theirs": True}
    assert setting.unprepare(claim) == ""


PATCHED = [("get", ""), ("patch", "status")]
SPLICED = PATCHED + [("get", ""), ("update", "status")]  # the patch was refused


@pytest.mark.parametrize("parameters, spaced, calls", [
    # members in another order than the server's own
    ({"podIfName": "net1", "interfaceSysctlIPv4": {"arp_filter": "1"}}, False, PATCHED),
    ({"podIfName": "net1"}, True, SPLICED),
    ({"podIfName": "net1", "interfaceSysctlIPv4": {"arp_filter": "a < b & c > d"}}, False, SPLICED),
], ids=["unsorted", "white space", "escaped"])
def test_opaque_parameters_are_never_written_anew(setting, cluster, parameters, spaced, calls):
    """The server keeps them as bytes and takes any other form for a change of the allocation."""
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net", parameters, spaced=spaced)
    claim = netclaim.pod_with_claim("p1", "one")
    mark = netclaim.mark()
    device, = setting.prepared(claim)
    entry, = netclaim.entries(claim)
    assert entry["device"] == device["device_name"] and entry["networkData"] == {"interfaceName": "net1"}
    condition = entry["conditions"][0]
    assert (condition["type"], condition["reason"], condition["message"]) == ("Ready", "Ready", "Device is ready")
    assert condition["lastTransitionTime"][:4] >= "2024"
    now = netclaim.claim_now(claim)
    assert now["status"]["allocation"] == claim["status"]["allocation"]
    assert now["status"]["reservedFor"] == claim["status"]["reservedFor"]
    assert now["spec"] == claim["spec"]
    assert [(c.verb, c.subresource) for c in netclaim.calls(mark)] == calls
    setting.restart()
    assert setting.prepared(claim) == [device]
    assert setting.unprepare(claim) == ""


def test_the_binary_form_has_all_of_the_interface(setting):
    """A claim whose parameters have white space is written in it."""
    netclaim = setting.netclaim
    netclaim.start_netnsd()
    netclaim.wait_peer("netnsd", "connected")
    netclaim.template("one", "fast-net", {"podIfName": "net1"}, spaced=True)
    claim = netclaim.pod_with_claim("p1", "one")
    setting.dummy.attached = {"hardwareAddress": "02:00:00:00:00:01", "ips": ["192.0.2.1/24", "2001:db8::1/64"]}
    setting.prepared(claim)
    setting.attach(claim)
    netclaim.wait_status_written()
    entry, = netclaim.entries(claim)
    assert entry["networkData"] == {"interfaceName": "net1", **setting.dummy.attached}
    assert setting.unprepare(claim) == ""


def test_other_drivers_data_is_never_written_anew(setting, cluster):
    netclaim = setting.netclaim
    claim, other = claim_of_two_drivers(netclaim, cluster)
    path = f"{RESOURCE}/namespaces/{netclaim.namespace}/resourceclaims/two/status"
    theirs = {"driver": other, "pool": netclaim.node, "device": "gpu0", "data": {"b": [1, 2], "a": "<>"},
              "conditions": [{"type": "Ready", "status": "False", "reason": "Slow", "message": "",
                              "lastTransitionTime": "2026-01-02T03:04:05Z"}]}
    status = {**claim["status"], "devices": [theirs]}
    cluster.ok("PUT", path, json.dumps({**claim, "status": status}, indent=1))
    assert setting.prepared(claim)
    devices = netclaim.claim_now(claim)["status"]["devices"]
    assert [d for d in devices if d["driver"] == other] == [theirs]
    assert len(netclaim.entries(claim)) == 1
    assert setting.unprepare(claim) == ""


def test_claim_that_is_not_the_one_asked_for(setting):
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("p1", "one")
    impostor = json.loads(json.dumps(claim))
    impostor["metadata"]["uid"] = str(uuid.uuid4())
    entry, = setting.prepare(impostor)
    assert "replaced" in entry["error"]
    missing = json.loads(json.dumps(claim))
    missing["metadata"].update({"name": "none", "uid": str(uuid.uuid4())})
    entry, = setting.prepare(missing)
    assert "not found" in entry["error"]
    assert setting.prepared(claim)


def test_failure_is_an_event_of_the_claim(setting):
    netclaim = setting.netclaim
    netclaim.template("bad", "fast-net", {"podIfName": "a-name-that-is-too-long"})
    claim = netclaim.pod_with_claim("p1", "bad")
    entry, = setting.prepare(claim)
    assert "too long" in entry["error"]
    event = netclaim.wait_event("PrepareFailed")
    assert event["regarding"]["uid"] == claim["metadata"]["uid"]
    assert event["regarding"]["kind"] == "ResourceClaim"
    assert event["type"] == "Warning" and "too long" in event["note"]
    # the kubelet repeats its call, and there is one event
    setting.prepare(claim)
    setting.prepare(claim)
    assert len(netclaim.events("PrepareFailed")) == 1


def test_parameter_that_is_ignored_is_an_event_of_the_claim(setting):
    netclaim = setting.netclaim
    setting.restart(options=["--unknown-parameters=warn"])
    netclaim.template("mistyped", "fast-net", {"vlna": 7})
    claim = netclaim.pod_with_claim("p1", "mistyped")
    setting.prepared(claim)
    event = netclaim.wait_event("ParameterIgnored")
    assert event["regarding"]["uid"] == claim["metadata"]["uid"] and "vlna" in event["note"]


def test_attach_that_fails_and_one_that_comes_late_are_events_of_the_pod(setting):
    netclaim = setting.netclaim
    netclaim.start_netnsd()
    netclaim.wait_peer("netnsd", "connected")
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("p1", "one")
    device, = setting.prepared(claim)
    pod, = claim["status"]["reservedFor"]
    sandbox = {"podUID": pod["uid"], "sandboxID": "s1"}
    front = netclaim.as_nrihookd()

    def attach():
        fd = netns.open()
        try:
            front.call("pod.attach", {**sandbox, "podName": "p1", "podNamespace": netclaim.namespace}, [fd])
        finally:
            os.close(fd)
    failure = "device.attach", device["device_name"]
    with NamedPod() as netns:
        setting.dummy.failures[failure] = mprpc.Error("internal", "the cable is out")
        with pytest.raises(mprpc.Error):
            attach()
        failed = netclaim.wait_event("AttachFailed")
        assert (failed["regarding"]["kind"], failed["regarding"]["uid"]) == ("Pod", pod["uid"])
        assert "the cable is out" in failed["note"]
        assert not netclaim.events("AttachedLate")

        setting.dummy.failures.clear()
        assert front.call("pod.sync", {"pods": [sandbox]}) == {"sandboxIDs": ["s1"]}
        attach()
        late = netclaim.wait_event("AttachedLate")
        assert (late["regarding"]["name"], late["regarding"]["uid"]) == ("p1", pod["uid"])
        front.call("pod.detach", sandbox)
    front.close()


def test_leftover_of_an_interrupted_preparation_is_an_event_of_the_claim(setting):
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("p1", "one")
    setting.statd.kill()
    (netclaim.state_dir / "boot").unlink()  # the records were lost
    setting.statd = netclaim.start_statd()
    uid = claim["metadata"]["uid"]
    manager = nc.MockManager(netclaim, "dummy", [nc.dedicated("dummy0")], leftovers=[
        {"device": nc.dedicated("dummy0"), "claimUID": uid, "config": {}}])
    event = netclaim.wait_event("LeftoverFreed")
    assert event["regarding"]["uid"] == uid and "dummy0" in event["note"]
    assert [freed["claimUID"] for freed in manager.asked("device.free")] == [uid]


def test_missing_right_is_named(setting, cluster):
    if cluster.minor < 36:
        pytest.skip("granular status authorization is of Kubernetes 1.36 and later")
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("p1", "one")
    path = "/apis/rbac.authorization.k8s.io/v1/clusterroles/netclaim"
    role = cluster.ok("GET", path)
    try:
        rules = [r for r in role["rules"] if "resourceclaims/driver" not in r["resources"]]
        cluster.ok("PATCH", path, {"rules": rules}, content_type="application/merge-patch+json")

        assert setting.prepared(claim), "it is prepared, and its status is due"

        def noted():
            return next((n for n in netclaim.status().get("notes", []) if "is not written yet" in n), None)
        note = wait_for(noted, 30, "a note of what is wrong")
        assert "associated-node:patch on resourceclaims/driver" in note and nc.DRIVER in note
        assert netclaim.status()["statusDue"] == 1
    finally:
        cluster.ok("PATCH", path, {"rules": role["rules"]}, content_type="application/merge-patch+json")
    wait_for(lambda: not netclaim.status().get("statusDue"), 90, "the status's being written")
    assert len(netclaim.entries(claim)) == 1


# --- restarts

@pytest.mark.parametrize("new_boot, claims_read", [
    (False, {}), (True, {("list", "pods"): 1, ("get", "resourceclaims"): 3})])
def test_restart_restores_without_the_manager_being_asked(setting, cluster, new_boot, claims_read):
    """From the node's own record; in the first start of a boot from the claims' status."""
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net", {"podIfName": "net1"})
    claims = [netclaim.pod_with_claim(f"p{i}", "one") for i in range(3)]
    devices = [setting.prepared(claim) for claim in claims]
    rows = sorted((r["DeviceName"], r["ClaimUID"], r["PodUID"], r["LogicalPool"]) for r in netclaim.rows())
    slices = {s["metadata"]["name"]: s["metadata"]["resourceVersion"] for s in netclaim.slices()}
    mark = netclaim.mark()
    setting.restart(new_boot=new_boot)
    assert sorted((r["DeviceName"], r["ClaimUID"], r["PodUID"], r["LogicalPool"]) for r in netclaim.rows()) == rows
    assert setting.dummy.asked("device.setup") == []
    wait_for(lambda: ", published" in netclaim.status()["slices"], 30, "publication")
    counts = {}
    for call in netclaim.calls(mark):
        key = (call.verb, call.resource)
        counts[key] = counts.get(key, 0) + 1
    if new_boot and cluster.minor < 36:  # it refuses the list as the node, so statd asks again in its own name
        claims_read = claims_read | {("list", "pods"): 2}
    if "within 10.0 s" not in setting.statd.log:  # a server with other work may let a call wait, which is repeated then
        assert counts == {("get", "/version"): 1, ("get", "nodes"): 1, ("list", "ciliumnetworkdrivernodeconfigs"): 1,
                          ("list", "resourceslices"): 1, **claims_read}
    assert {s["metadata"]["name"]: s["metadata"]["resourceVersion"] for s in netclaim.slices()} == slices
    assert [setting.prepared(claim) for claim in claims] == devices
    for claim in claims:
        assert setting.unprepare(claim) == ""


def test_a_namespace_named_as_that_of_commands(setting, cluster):
    """A user may name one netclaim-run: its pods are pods, whether their claims are prepared or only allocated."""
    netclaim = setting.netclaim
    netclaim.namespace = cluster.make_namespace(name="netclaim-run")
    netclaim.template("one", "fast-net")
    prepared, allocated = (netclaim.pod_with_claim(name, "one") for name in ("prepared", "allocated"))
    devices = setting.prepared(prepared)
    for new_boot in (False, True):
        setting.restart(new_boot=new_boot)
        assert "waiting for its netclaim-run" not in setting.statd.log
        assert setting.prepared(prepared) == devices
    assert setting.prepared(allocated)
    for claim in (prepared, allocated):
        assert setting.unprepare(claim) == ""


@pytest.mark.second_tier("an API server that fails")
def test_server_that_is_down_after_a_boot_is_waited_for(setting, cluster):
    """Only the claims' status says then what is held."""
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("p1", "one")
    assert setting.prepared(claim)
    netclaim.wait_status_written()
    setting.statd.kill()
    (netclaim.state_dir / "boot").write_text("11111111-2222-3333-4444-555555555555")
    cluster.kill_apiserver()
    try:
        setting.statd = netclaim.start_statd(ready=False)
        assert "API server" in netclaim.wait_missing("waiting for")
    finally:
        cluster.start_apiserver()
    setting.statd.wait_log("restored what was prepared", 60)
    assert [r["ClaimUID"] for r in netclaim.rows()] == [claim["metadata"]["uid"]]
    setting.connect()
    netclaim.wait_ready()
    assert setting.unprepare(claim) == ""


@pytest.mark.second_tier("an API server that fails")
def test_unprepare_needs_no_server(setting, cluster):
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("p1", "one")
    assert setting.prepared(claim)
    cluster.kill_apiserver()
    try:
        assert setting.unprepare(claim) == ""
        assert netclaim.rows() == []
    finally:
        cluster.start_apiserver()
