# SPDX-License-Identifier: Apache-2.0
"""Devices that Multus attaches: netclaim prepares and publishes them and moves nothing. statd and draplugind are
those that ship; the device manager is the test's."""
import concurrent.futures
import json
import os
import subprocess
import threading

import pytest

import doc_commands
import netclaim as nc
import mprpc
import procs as procs_module
from netclaim import opaque, result
from node_builder import Node

RESOURCE = "intel.com/sriov_net"
POOL = {"name": "sriov", "filter": {"deviceManagers": ["sr-iov"]}, "attach": "multus", "resourceName": RESOURCE}
MIXED = {"name": "plain", "filter": {"deviceManagers": ["dummy"]}}
ADDRESSES = ["0000:03:02.1", "0000:03:02.2"]


def function(address):
    """A virtual function as dmgr-sriov reports it."""
    name = address.replace(":", "-").replace(".", "-")
    return {"name": name, "ifName": f"vf{address[-1]}", "kernelIfName": f"vf{address[-1]}", "state": {"Addr": address},
            "attributes": {"resource.kubernetes.io/pciBusID": {"string": address}}, "observe": True}


FIRST, SECOND = (function(address)["name"] for address in ADDRESSES)


class MultusNode(Node):
    def __init__(self, procs, rundir, pool):
        managers = {"sriov": {"enabled": True}, "dummy": {"enabled": True, "count": 1}}
        super().__init__(procs, rundir, None, nc.config(managers, [pool, MIXED]))
        self.devinfo_dir.mkdir()
        self.start_statd(hook=False)  # Multus needs no nrihookd
        self.mock("sr-iov", [function(address) for address in ADDRESSES],
                  rebuild=lambda name: next(f for f in map(function, ADDRESSES) if f["name"] == name))
        self.mock("dummy", [nc.dedicated("dummy0")])
        self.wait_ready()
        self.start_draplugind()
        self.kube = self.kubelet()
        self.kube.register()

    def prepare(self, claim):
        return self.kube.prepare([claim.ref])[claim.uid]

    def prepared(self, claim):
        answer = self.prepare(claim)
        assert "error" not in answer, answer
        return answer["devices"]

    def unprepare(self, claim):
        return self.kube.unprepare([claim.ref])[claim.uid].get("error", "")

    def published(self, device):
        """The attributes by which Multus finds it, in the ResourceSlice."""
        attributes = self.offered()[device]["attributes"]
        return {name.rpartition("/")[2]: value["string"] for name, value in attributes.items()
                if name.startswith("k8s.cni.cncf.io/")}

    def wait_published(self, device, expected):
        def look():
            try:
                return self.published(device) == expected
            except (OSError, ValueError, KeyError):
                return False
        procs_module.wait_for(look, what=f"{device} with {expected} in the slice")

    def metadata(self, claim, request="net"):
        directory = self.plugin_dir / "dra-device-metadata" / f"default_{claim.name}" / request
        path, = directory.iterdir()
        return path.name, json.JSONDecoder().raw_decode(path.read_text())[0]

    def devinfo(self):
        return {path.name: path.read_text() for path in self.devinfo_dir.iterdir()}

    def close(self):
        self.kube.close()
        self.close_mocks()


@pytest.fixture
def make_node(procs, rundir):
    nodes = []

    def make(**pool):
        nodes.append(MultusNode(procs, rundir, {**POOL, **pool}))
        return nodes[-1]
    yield make
    for node in nodes:
        node.close()


@pytest.fixture
def node(make_node):
    return make_node()


BY_MULTUS = {"deviceID": ADDRESSES[0], "resourceName": RESOURCE}
DEVINFO = {f"intel.com-sriov_net-{ADDRESSES[0]}-device.json":
           '{"type":"pci","version":"1.1.0","pci":{"pci-address":"%s"}}' % ADDRESSES[0]}


def test_device_is_prepared_and_not_moved(node):
    node.wait_published(FIRST, BY_MULTUS)
    node.wait_published("dummy0", {})
    claim = nc.Claim(node, "c1", [result(FIRST)], [opaque({"vlan": 7, "vf": {"trust": True}})])
    device, = node.prepared(claim)
    assert device["cdi_device_ids"] == [f"{nc.DRIVER}/metadata={claim.uid}_net"]
    for method in ("device.observe", "device.setup"):
        assert [call["byCNI"] for call in node.manager.asked(method)] == [True]

    name, metadata = node.metadata(claim)
    attributes = metadata["requests"][0]["devices"][0]["attributes"]
    assert name == "devices.json", "nrihookd takes a container with it for one without a device of ours"
    assert attributes["k8s.cni.cncf.io/deviceID"] == {"string": ADDRESSES[0]}
    assert attributes["resource.kubernetes.io/pciBusID"] == {"string": ADDRESSES[0]}
    assert node.devinfo() == DEVINFO
    assert os.stat(node.devinfo_dir / next(iter(DEVINFO))).st_mode & 0o777 == 0o444

    status, = claim.status
    assert "networkData" not in status and [c["type"] for c in status["conditions"]] == ["Ready"]
    assert node.marked_pods() == set(), "its pod starts without a call to statd"
    node.wait_published(FIRST, BY_MULTUS)
    shown = subprocess.run([procs_module.BUILD / "statctl", "--runtime-dir", node.runtime_dir, "allocations"],
                           check=True, capture_output=True, text=True).stdout
    assert "attached by Multus" in shown

    assert node.unprepare(claim) == ""
    assert [call["byCNI"] for call in node.manager.asked("device.free")] == [True]
    assert node.manager.asked("device.attach") == node.manager.asked("device.detach") == []
    assert node.devinfo() == {} and node.files_left() == []


@pytest.mark.parametrize("parameters,named", [
    ({"podIfName": "net1"}, "podIfName"), ({"interface": {"name": "net1"}}, "podIfName"),
    ({"interface": {"addresses": ["10.0.0.2/24"]}}, "interface"), ({"interface": {"mtu": 9000}}, "interface"),
    ({"routes": [{"destination": "10.0.0.0/8"}]}, "routes"),
    ({"interfaceSysctlIPv4": {"rp_filter": "2"}}, "interfaceSysctlIPv4")])
def test_what_only_a_cni_plugin_can_do_is_refused(node, parameters, named):
    claim = nc.Claim(node, "c1", [result(FIRST)], [opaque(parameters)])
    error = node.prepare(claim)["error"]
    assert f"parameters.{named}: Multus attaches the devices of pool sriov" in error
    assert node.manager.asked("device.setup") == [] and node.devinfo() == {}


def test_what_the_cni_left_keeps_the_claim_until_it_is_restored(node):
    claim = nc.Claim(node, "c1", [result(FIRST)])
    node.prepared(claim)
    node.manager.failures["device.free", FIRST] = mprpc.Error("busy", "the link is in another network namespace")
    assert "the link is in another network namespace" in node.unprepare(claim)
    assert [row["DeviceName"] for row in node.rows()] == [FIRST]
    node.manager.failures.clear()
    assert node.unprepare(claim) == "" and node.rows() == [] and node.devinfo() == {}


def test_multus_finds_a_device_as_it_was_prepared(node):
    """Whatever the configuration says by then, and after a restart."""
    claim = nc.Claim(node, "c1", [result(FIRST)])
    node.prepared(claim)
    node.configure(nc.config({"sriov": {"enabled": True}, "dummy": {"enabled": True, "count": 1}},
                            [{**POOL, "resourceName": "other.com/net"}, MIXED]))
    node.restart("statd")
    node.wait_published(SECOND, {"deviceID": ADDRESSES[1], "resourceName": "other.com/net"})
    assert node.published(FIRST) == BY_MULTUS
    node.prepared(claim)
    assert node.devinfo() == DEVINFO
    assert node.unprepare(claim) == ""
    node.wait_published(FIRST, {"deviceID": ADDRESSES[0], "resourceName": "other.com/net"})


def test_caller_that_goes_while_another_prepares_its_claim(node):
    """It is not taken for a command, which cannot have a device of Multus."""
    claim = nc.Claim(node, "c1", [result(FIRST)])
    observed, go_on = threading.Event(), threading.Event()

    def fail():
        observed.set()
        go_on.wait(20)
        node.manager.failures.clear()
        raise mprpc.Error("invalid", "the first one fails")
    node.manager.failures["device.observe", FIRST] = fail
    with concurrent.futures.ThreadPoolExecutor() as calls:
        first = calls.submit(node.prepare, claim)
        assert observed.wait(20)
        gone = mprpc.connect(node.runtime_dir / "front.sock")
        with pytest.raises(TimeoutError):
            gone.call("claim.prepare", claim.ref, timeout=0.01)
        node.status()
        gone.close()
        node.status()  # statd has seen that the caller is gone
        go_on.set()
        assert "the first one fails" in first.result(20)["error"]
    node.statd.wait_log("claim prepared")


def test_file_of_a_device_that_the_claim_no_longer_has(node):
    claim = nc.Claim(node, "c1", [result(FIRST)])
    node.prepared(claim)
    claim.object["status"]["allocation"]["devices"]["results"] = [result(SECOND)]
    claim.write()
    node.prepared(claim)
    assert list(node.devinfo()) == [f"intel.com-sriov_net-{ADDRESSES[1]}-device.json"]


def test_older_multus_reads_the_names_of_cdi_devices(make_node):
    node = make_node(multusContract="cdi")
    claim = nc.Claim(node, "c1", [result(SECOND), result(FIRST)])
    assert [d.get("cdi_device_ids") for d in node.prepared(claim)] == [
        None, [f"{nc.DRIVER}/metadata={address}" for address in reversed(ADDRESSES)]]
    path, = node.cdi_dir.iterdir()
    devices = json.loads(path.read_text())["devices"]
    assert [d["name"] for d in devices] == list(reversed(ADDRESSES))
    assert all(os.path.exists(d["containerEdits"]["mounts"][0]["hostPath"]) for d in devices)
    assert node.unprepare(claim) == "" and node.files_left() == []

    node.as_nrihookd()
    mixed = nc.Claim(node, "c2", [result(FIRST, "a"), result("dummy0", "b")])
    assert "request them by two claims" in node.prepare(mixed)["error"]


def test_page_about_the_device_plugin(rundir):
    """statctl finds nothing wrong with its objects, and the DeviceClass names the resource of the pool."""
    objects = doc_commands.manifests("docs/device-plugin.md")
    (rundir / "page.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    done = subprocess.run([procs_module.BUILD / "statctl", "check", rundir / "page.json"], capture_output=True, text=True,
                          check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    config, device_class = ([o for o in objects if o["kind"] == kind][0]["spec"]
                            for kind in ("CiliumNetworkDriverNodeConfig", "DeviceClass"))
    assert config["pools"][0]["resourceName"] == device_class["extendedResourceName"]
