# SPDX-License-Identifier: Apache-2.0
"""A pod with a device for Multus and a limit for a network. Multus after 4.3 starts it only if the
network's device has two attributes. `statctl multus` plays Multus, with the node's own slices."""

import json

import pytest

import netclaim as nc
import podresources
from definitions import definition, statctl
from node_builder import Node
from procs import wait_for
from sysfs_tree import SysfsTree

pytestmark = pytest.mark.needs_root

LAN = {"name": "lan"}
CONVERTED = LAN | {"definitions": ["default/lan"]}
VF = "example.com/vf"


def findings_of_multus(directory, device):
    """For a pod whose limit for the network has got this device."""
    resource = {"k8s.v1.cni.cncf.io/resourceName": VF}
    place = {"driver": nc.DRIVER, "pool": "p"}
    mapping = {"containerName": "c", "requestName": "r", "resourceName": f"{nc.DRIVER}/lan"}
    allocation = {"devices": {"results": [place | {"request": "r", "device": device["name"]}]}}
    objects = [
        {
            "kind": "Pod",
            "metadata": {
                "name": "app",
                "uid": "u",
                "annotations": {"k8s.v1.cni.cncf.io/networks": "vf"},
            },
            "spec": {"nodeName": "n1", "containers": [{"name": "c"}]},
            "status": {
                "extendedResourceClaimStatus": {
                    "resourceClaimName": "x",
                    "requestMappings": [mapping],
                }
            },
        },
        definition({"type": "sriov"}, "vf", annotations=resource),
        {"kind": "ResourceClaim", "metadata": {"name": "x"}, "status": {"allocation": allocation}},
        {
            "kind": "ResourceSlice",
            "spec": place | {"nodeName": "n1", "pool": {"name": "p"}, "devices": [device]},
        },
    ]
    files = directory / "objects", directory / "kubelet"
    files[0].write_text(json.dumps({"kind": "List", "items": objects}))
    files[1].write_bytes(podresources.answer({"default/app": {"c": [(VF, ["0000:03:02.0"])]}}))
    done = statctl("multus", "-o", "json", "--pod", files[0], "--pod-resources", files[1])
    return [
        each["message"] for each in json.loads(done.stdout)["findings"] if each["level"] != "note"
    ]


@pytest.mark.parametrize(
    ("spec", "starts"),
    [
        ({"networks": [CONVERTED]}, True),
        ({"networks": [LAN], "multusAttributes": True}, True),
        ({"networks": [CONVERTED], "multusAttributes": False}, False),
        ({"networks": [LAN]}, False),
    ],
    ids=["converted", "on", "off", "default"],
)
def test_multus_accepts_the_device_of_a_network(rundir, world, procs, tmp_path, spec, starts):
    node = Node(procs, rundir, world, nc.config({}, []) | {"spec": spec})
    node.tree = SysfsTree(rundir / "sys")
    node.start_daemons("netnsd", "dmgr-macvlan")
    device = wait_for(node.offered, 10, "a device")["lan-0"]
    findings = findings_of_multus(tmp_path, device)
    assert (not findings, "k8s.cni.cncf.io" in str(device)) == (starts, starts), findings
    with node.use("lan-0") as use:
        assert "net1" in use.pod.links()
        # draplugind takes a prepared device with these attributes for one that Multus attaches
        prepared = str(use.prepare())
        assert "deviceManager" in prepared
        assert "k8s.cni.cncf.io" not in prepared


def test_resource_that_is_too_long_for_an_attribute():
    spec = {"driverName": "d" * 55 + ".example", "networks": [CONVERTED]}

    def check(**more):
        return statctl("check", "-", text=json.dumps(nc.config({}, []) | {"spec": spec | more}))

    assert check().returncode == 0
    assert "extendedResourceName" in check(multusAttributes=True).stderr
