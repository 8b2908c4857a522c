# SPDX-License-Identifier: Apache-2.0
"""What a container reads of its devices when it starts: the metadata files, after the pod has them."""
import json
import os
import threading

import pytest

import netclaim as nc
import mprpc
from netclaim import dedicated, opaque, result
from procs import wait_for
from test_claims import Setting
from world import NamedPod

pytestmark = pytest.mark.needs_root

SHARE = "aaaaaaaa-aaaa-4aaa-8aaa-000000000001"
NETWORK = {"hardwareAddress": "02:00:00:00:00:01", "ips": ["192.0.2.1/24", "2001:db8::1/64"]}


class Pods(Setting):
    def __init__(self, procs, rundir):
        super().__init__(procs, rundir)
        self.netclaim.start_netnsd()
        self.netclaim.wait_peer("netnsd", "connected")

    def attach(self, sandbox="sandbox-1", pod="pod-1"):
        with NamedPod() as netns:
            fd = netns.open()
            try:
                self.netclaim.hook.call("pod.attach", {"podUID": pod, "sandboxID": sandbox}, [fd])
            finally:
                os.close(fd)

    def path(self, claim, request="net"):
        return self.netclaim.plugin_dir / "dra-device-metadata" / f"default_{claim.name}" / request / "metadata.json"

    def read(self, claim, request="net"):
        """Generation and devices, which each version has."""
        text = self.path(claim, request).read_text()
        first, end = json.JSONDecoder().raw_decode(text)
        second = json.loads(text[end:])
        assert [o.pop("apiVersion").rpartition("/")[2] for o in (first, second)] == ["v1beta1", "v1alpha1"] and first == second
        return first["metadata"]["generation"], [d for r in first["requests"] for d in r["devices"]]


@pytest.fixture
def at(procs, rundir):
    setting = Pods(procs, rundir)
    yield setting
    setting.close()


def test_addresses(at):
    """They are there when the attach is answered, and another sandbox has others."""
    claim = at.claim("c1", [result("dummy0"), result("dummy1", "other")], config=[opaque({"podIfName": "net1"}, ["net"])])
    at.prepared(claim)
    assert at.read(claim)[1][0]["networkData"] == {"interfaceName": "net1"}
    at.dummy.attached = NETWORK
    at.attach()
    generation, [device] = at.read(claim)
    assert generation == 2 and device["networkData"] == {"interfaceName": "net1", **NETWORK}
    assert at.read(claim, "other")[1][0]["networkData"] == {"interfaceName": "dummy1", **NETWORK}
    at.prepared(claim)  # as after a restart of the kubelet
    assert at.read(claim) == (2, [device])
    at.netclaim.hook.call("pod.detach", {"podUID": "pod-1", "sandboxID": "sandbox-1"})
    at.dummy.attached = {"hardwareAddress": NETWORK["hardwareAddress"]}
    at.attach("sandbox-2")
    generation, [device] = at.read(claim)
    assert generation == 3 and "ips" not in device["networkData"]


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_gate_opens_with_the_first_attach(at, is_interrupted):
    def gate():
        (spec,) = at.netclaim.cdi_dir.glob("*.json")
        _, mount = json.loads(spec.read_text())["devices"][0]["containerEdits"]["mounts"]
        return mount["hostPath"].removeprefix("/proc/sys/net/ipv4/conf/")

    at.prepared(at.claim("c1", [result("dummy0")]))
    assert gate() == "netclaim has not attached the device/tag"
    if is_interrupted:
        at.draplugind.stop()
    at.attach()
    if is_interrupted:
        at.restart_statd()
        at.netclaim.start_draplugind()
    wait_for(lambda: gate() == "dummy0/tag", what="the open gate")


def test_what_is_known_before(at):
    """What the device and the claim say is in the file from the beginning, and the attach changes nothing."""
    at.dummy.publish([{**dedicated("dummy0"), "hardwareAddress": NETWORK["hardwareAddress"]}])
    wait_for(lambda: at.netclaim.rows(nc.DEVICES)[0]["Device"].get("hardwareAddress"), what="the address")
    claim = at.claim("c1", [result("dummy0")], config=[opaque({"interface": {"addresses": NETWORK["ips"]}})])
    at.prepared(claim)
    before = at.read(claim)
    assert before[1][0]["networkData"] == {"interfaceName": "dummy0", **NETWORK}
    at.dummy.attached = NETWORK
    at.draplugind.stop()
    at.attach()
    assert at.read(claim) == before and "lacks the addresses" not in at.statd.log


@pytest.mark.parametrize("statd_ends", [False, True])
def test_without_draplugind(at, statd_ends):
    """The pod starts, and the file has the rest when draplugind is back, also from another statd."""
    claims = [at.claim(f"c{i}", [result(f"dummy{i}")]) for i in range(2)]
    for claim in claims:
        at.prepared(claim)
    at.draplugind.stop()
    at.netclaim.wait_peer("draplugind", "missing")
    at.dummy.attached = NETWORK
    at.attach()
    assert at.statd.log.count("lacks the addresses") == 1 and [at.read(claim)[0] for claim in claims] == [1, 1]
    if statd_ends:
        at.restart_statd()
    at.netclaim.start_draplugind()
    wait_for(lambda: [at.read(claim)[0] for claim in claims] == [2, 2], what="the files")
    assert at.read(claims[1])[1][0]["networkData"] == {"interfaceName": "dummy1", **NETWORK}


def test_draplugind_is_called_for_what_is_new(at):
    """Once for a claim, and not for a pod that another statd attaches again."""
    claim = at.claim("c1", [result("dummy0"), result("dummy1", "other")])
    at.prepared(claim)
    at.draplugind.stop()
    at.dummy.attached = NETWORK
    told = []

    def be_draplugind():
        front = mprpc.connect(at.netclaim.runtime_dir / "front.sock", {
            "claim.changed": lambda _, params, fds: told.append(params["prepared"]["devices"][1].get("ips")) or {}})
        front.call("front.hello", {"role": "draplugind", "version": mprpc.VERSION})
        return front
    front = be_draplugind()
    at.attach()
    assert told == [NETWORK["ips"]]
    front.close()
    at.restart_statd()
    at.netclaim.wait_peer("netnsd", "connected")
    front = be_draplugind()
    at.dummy.attached = NETWORK
    at.attach()
    assert len(at.dummy.asked("device.attach")) == 2 and len(told) == 1
    at.dummy.attached = {**NETWORK, "ips": ["192.0.2.9/24"]}
    at.attach("sandbox-2")
    assert told[1:] == [["192.0.2.9/24"]]
    front.close()


def test_prioritized_list_of_a_template(at):
    """The path has the request, the file the subrequest that was chosen; its content does not depend on what had it written."""
    claim = at.claim("c1-x7k2p", [result("dummy1", "net/fast"), result("dummy0", "net/fast"),
                                  result("eth0", "rx", share=SHARE, capacity={"rxQueues": "1"})],
                     annotations={"resource.kubernetes.io/pod-claim-name": "nic"})
    assert [(d["request_names"], len(d.get("cdi_device_ids", ()))) for d in at.prepared(claim)] == [
        (["net"], 1), (["net"], 0), (["rx"], 1)]
    at.dummy.attached = at.rx.attached = NETWORK
    at.attach()
    files = [at.path(claim, request).read_text() for request in ("net", "rx")]
    at.prepared(claim)
    assert [at.path(claim, request).read_text() for request in ("net", "rx")] == files
    for text, name, devices in zip(files, ("net/fast", "rx"), (["dummy0", "dummy1"], ["eth0"])):
        metadata, _ = json.JSONDecoder().raw_decode(text)
        request, = metadata["requests"]
        assert metadata["podClaimName"] == "nic" and metadata["metadata"]["generation"] == 2
        assert request["name"] == name and [d["name"] for d in request["devices"]] == devices
        assert all(d["networkData"]["ips"] == NETWORK["ips"] for d in request["devices"])
    mounts = [json.loads(spec.read_text())["devices"][0]["containerEdits"]["mounts"][0]["containerPath"]
              for spec in sorted(at.netclaim.cdi_dir.glob("*.json"))]
    assert mounts == [f"/var/run/kubernetes.io/dra-device-attributes/resourceclaimtemplates/nic/{request}/{nc.DRIVER}-metadata.json"
                      for request in ("net", "rx")]


def test_never_half(at):
    """A reader sees whole files, whose generations rise."""
    claim = at.claim("c1", [result("dummy0")])
    at.prepared(claim)
    seen, over = [], threading.Event()

    def read():
        while not over.is_set():
            seen.append(at.read(claim)[0])

    reader = threading.Thread(target=read)
    reader.start()
    try:
        for i in range(20):
            at.dummy.attached = {**NETWORK, "ips": [f"192.0.2.{i}/24"]}
            at.attach(f"sandbox-{i}")
    finally:
        over.set()
        reader.join()
    assert at.read(claim)[0] == 21 and seen == sorted(seen) and seen[0] >= 1


def test_request_with_devices_of_two_drivers(at):
    """Each driver has its own file in the request's directory of the container."""
    claim = at.claim("c1", [result("gpu0", driver="gpu.example.com"), result("dummy0")])
    at.prepared(claim)
    assert [d["name"] for d in at.read(claim)[1]] == ["dummy0"]
    spec, = at.netclaim.cdi_dir.glob("*.json")
    mount, _gate = json.loads(spec.read_text())["devices"][0]["containerEdits"]["mounts"]
    assert mount["containerPath"].endswith(f"/resourceclaims/c1/net/{nc.DRIVER}-metadata.json")
