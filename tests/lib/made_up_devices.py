# SPDX-License-Identifier: Apache-2.0
"""draplugind on a made-up sysfs with devices of each kind. The test plays statd and the kubelet."""

import uuid

import netclaim as nc
from fake_statd import FakeStatd
from sysfs_tree import SysfsTree

PF, VFIO, RDMA, GPU = "0000:01:00.0", "0000:01:10.0", "0000:01:10.1", "0000:05:00.0"
SHARING, BESIDE = "0000:01:10.2", "0000:01:10.3"  # on vfio-pci, in one IOMMU group
ADDRESSES = (PF, VFIO, RDMA, GPU, SHARING, BESIDE)


def make_tree(path):
    tree = SysfsTree(path)
    tree.pf(PF, "port0", total=8)
    for index, (address, group) in enumerate({VFIO: 40, SHARING: 43, BESIDE: 43}.items()):
        tree.vf(PF, index, address, driver="vfio-pci")
        tree.set_group(address, group)
    tree.vf(PF, 3, RDMA, "vf1", driver="mlx5_core")
    tree.set(RDMA, **{"infiniband_verbs/uverbs3/ibdev": "mlx5_3"})
    tree.set(RDMA, **{f"infiniband_mad/{name}/ibdev": "mlx5_3" for name in ("issm2", "umad2")})
    tree.write("devices/virtual/misc/rdma_cm/dev", "10:121")
    tree.vf(PF, 4, GPU, driver="vfio-pci", **{"class": "0x030200"})
    tree.set_group(GPU, 42)
    tree.set(GPU, **{"infiniband_verbs/uverbs9/ibdev": "mlx5_9", "vfio-dev/vfio9/dev": "511:9"})
    return tree


class Node(nc.Netclaim):
    def __init__(self, procs, directory):
        super().__init__(procs, directory)
        self.tree = make_tree(directory / "sys")
        self.devinfo_dir.mkdir()
        self.runtime_dir.mkdir(mode=0o755)
        self.devices, self.claim = [], None
        settings = {"nodeName": "node-1", "retryIntervalMs": 1000, "registrationTimeoutMs": 10000}
        self.statd = FakeStatd(self.runtime_dir, **settings)
        self.statd.prepare = lambda _: {"devices": self.devices}
        self.caller = self.kubelet()

    def __enter__(self):
        self.statd.start()
        self.start_draplugind("--sysfs-root", self.tree.path)
        self.caller.register()
        return self

    def __exit__(self, *_):
        self.caller.close()
        self.statd.stop()

    def prepare(self, *devices):
        """Returns draplugind's answer to the kubelet."""
        self.devices = [
            {"request": "net", "pool": "node-1", "device": f"d{number}"} | device
            for number, device in enumerate(devices)
        ]
        self.claim = {"namespace": "default", "name": "dpdk", "uid": str(uuid.uuid4())}
        return self.caller.prepare([self.claim])[self.claim["uid"]]

    def unprepare(self):
        self.devices = []
        self.caller.unprepare([self.claim])
