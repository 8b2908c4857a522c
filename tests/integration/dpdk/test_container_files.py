# SPDX-License-Identifier: Apache-2.0
"""What draplugind writes for containers, on a made-up sysfs. The test plays statd."""

import json
import os

import pytest

import made_up_devices
from made_up_devices import BESIDE, GPU, RDMA, SHARING, VFIO

pytestmark = pytest.mark.needs_root

RESOURCE = "intel.com/sriov-net"
VARIABLE = "PCIDEVICE_INTEL_COM_SRIOV-NET"


@pytest.fixture
def node(procs, rundir):
    with made_up_devices.Node(procs, rundir) as made:
        yield made


def edits_for(node, *accesses):
    answer = node.prepare(*({"access": access} for access in accesses))
    assert not answer.get("error")
    (path,) = node.cdi_dir.iterdir()
    (device,) = json.loads(path.read_text())["devices"]
    return device["containerEdits"]


def paths(edits):
    assert all(file.keys() <= {"path", "hostPath", "permissions"} for file in edits["deviceNodes"])
    assert {file["permissions"] for file in edits["deviceNodes"]} == {"rw"}
    return [file["path"] for file in edits["deviceNodes"]]


def test_files_and_variables_of_the_device_plugin(node):
    both = {"resourceName": RESOURCE, "vhost": True}
    edits = edits_for(
        node,
        {"pciAddress": VFIO, "vfio": "group"} | both,
        {"pciAddress": RDMA, "rdma": "mlx5_3"} | both,
    )
    assert paths(edits) == [
        "/dev/vfio/vfio",
        "/dev/vfio/40",
        "/dev/vhost-net",
        "/dev/net/tun",
        "/dev/infiniband/uverbs3",
        "/dev/infiniband/rdma_cm",
    ]
    variables = dict(text.split("=", 1) for text in edits["env"])
    assert variables[VARIABLE] == f"{VFIO},{RDMA}"
    vhost = {"net-mount": "/dev/vhost-net", "tun-mount": "/dev/net/tun"}
    assert json.loads(variables[f"{VARIABLE}_INFO"]) == {
        VFIO: {
            "generic": {"deviceID": VFIO},
            "vfio": {"mount": "/dev/vfio/vfio", "dev-mount": "/dev/vfio/40"},
            "vhost": vhost,
        },
        RDMA: {
            "generic": {"deviceID": RDMA},
            "rdma": {
                "rdma_dev": "mlx5_3",
                "uverbs": "/dev/infiniband/uverbs3",
                "rdma_cm": "/dev/infiniband/rdma_cm",
            },
            "vhost": vhost,
        },
    }


def test_umad_on_request_and_never_issm(node):
    edits = edits_for(node, {"pciAddress": RDMA, "rdma": "mlx5_3", "umad": True})
    assert paths(edits) == [f"/dev/infiniband/{name}" for name in ("uverbs3", "umad2", "rdma_cm")]
    assert "env" not in edits


def test_cdev(node):
    node.tree.set(VFIO, **{"vfio-dev/vfio7/dev": "511:7"})
    edits = edits_for(node, {"pciAddress": VFIO, "vfio": "cdev"})
    assert paths(edits) == ["/dev/iommu", "/dev/vfio/devices/vfio7"]


def test_group_without_an_iommu(node):
    node.tree.write("devices/virtual/vfio/noiommu-40/dev", "240:0")
    access = {"pciAddress": VFIO, "vfio": "group"}
    assert "no IOMMU protects the node" in node.prepare({"access": access})["error"]
    group = edits_for(node, access | {"noIOMMU": True})["deviceNodes"][1]
    assert (group["path"], group["hostPath"]) == ("/dev/vfio/40", "/dev/vfio/noiommu-40")


@pytest.mark.parametrize(
    ("access", "message"),
    [
        ({"pciAddress": GPU, "vfio": "group"}, "is no network function"),
        ({"pciAddress": SHARING, "vfio": "group"}, f"shares IOMMU group 43 with {BESIDE}"),
        ({"pciAddress": RDMA, "vfio": "group"}, "is not bound to vfio-pci"),
        ({"pciAddress": "0000:09:00.0", "vfio": "group"}, "No such file"),
        ({"pciAddress": VFIO, "vfio": "cdev"}, "CONFIG_VFIO_DEVICE_CDEV"),
        ({"pciAddress": VFIO, "rdma": "mlx5_3"}, "has no file uverbsN"),
    ],
)
def test_no_file_of_another_device(node, access, message):
    assert message in node.prepare({"access": access})["error"]
    assert list(node.cdi_dir.iterdir()) == []


def of_multus(address, request="net", **more):
    multus = {"resourceName": RESOURCE, "deviceID": address, "contract": "cdi"}
    attributes = {
        "k8s.cni.cncf.io/resourceName": {"string": RESOURCE},
        "k8s.cni.cncf.io/deviceID": {"string": address},
    }
    return {"request": request, "multus": multus, "attributes": attributes, **more}


@pytest.mark.parametrize(("request_name", "names"), [("net", ["net"]), ("other", [])])
def test_multus_finds_each_device_once(node, request_name, names):
    """The kubelet lists a device with the CDI devices of all before it, too."""
    rdma = {"pciAddress": RDMA, "rdma": "mlx5_3"}
    first, last = node.prepare(of_multus(VFIO), of_multus(RDMA, request_name, access=rdma))[
        "devices"
    ]
    assert not first.get("cdi_device_ids")
    assert [name.split("=")[1] for name in last["cdi_device_ids"]] == [VFIO, RDMA]
    assert last.get("request_names", []) == names, "without any it is for all requests"
    info = json.loads((node.devinfo_dir / f"dpdk-{RDMA}-device.json").read_text())
    assert info["pci"] == {"pci-address": RDMA, "rdma-device": "mlx5_3"}
    node.unprepare()
    assert list(node.devinfo_dir.iterdir()) == []


def test_files_can_be_read_under_selinux(node):
    """A kernel without SELinux stores the label, and lets only CAP_SYS_ADMIN change it."""
    node.prepare({})
    node.unprepare()
    store = node.plugin_dir / "dra-device-metadata"
    os.setxattr(store, "security.selinux", b"system_u:object_r:container_var_lib_t:s0")
    assert not node.prepare({}).get("error")
    label = os.getxattr(store, "security.selinux")
    assert b"container_file_t" in label or "changing the SELinux label" in node.procs.all[0].log
