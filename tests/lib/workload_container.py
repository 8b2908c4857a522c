# SPDX-License-Identifier: Apache-2.0
"""A confined container of a real containerd, with the applications of workloads.py."""

import pathlib

import cri
import sriovlib
import workloads
from sriovlib import PCI


class Container:
    """Has the tree's programs. It is not root, and is confined as Kubernetes' restricted level."""

    def __init__(self, pod, name, cdi_devices=(), mounts=()):
        shown = {
            "/usr": workloads.TREE / "usr",
            "/lib": workloads.TREE / "usr/lib",
            "/lib64": workloads.TREE / "usr/lib64",
            "/etc/libibverbs.d": workloads.TREE / "etc/libibverbs.d",
        } | dict(mounts)
        security = {
            "capabilities": {"drop_capabilities": ["ALL"]},
            "namespace_options": {"pid": 1},
            "run_as_user": {"value": workloads.USER},
            "run_as_group": {"value": workloads.USER},
            "no_new_privs": 1,
            "seccomp": {"profile_type": 0},
        }
        config = {
            "metadata": {"name": name},
            "image": {"image": cri.IMAGE},
            "command": ["/pause"],
            "envs": [{"key": "PATH", "value": "/usr/bin"}],
            "cdi_devices": [{"name": device} for device in cdi_devices],
            "mounts": [
                {"container_path": to, "host_path": str(source), "readonly": 1}
                for to, source in shown.items()
            ],
            "linux": {"security_context": security},
        }
        self.cri = pod.lab.cri
        self.id = self.cri.start(pod.id, pod.config, config)

    def try_to(self, script):
        """Its status and output."""
        return self.cri.execute(self.id, "/usr/bin/busybox", "sh", "-c", script)

    def run(self, script):
        status, output = self.try_to(script)
        assert status == 0, f"{script}: {status}: {output}"
        return output


def function_of(container):
    """The function that the container's VFIO file opens; None: there is none."""
    status, minor = container.try_to("set /dev/vfio/[0-9]*; busybox stat -c %T $1 <$1")
    for address in (vf for pf in sriovlib.pfs() for vf in sriovlib.vfs_of(pf)):
        path = pathlib.Path("/dev/vfio", (PCI / address / "iommu_group").resolve().name)
        if status == 0 and path.exists() and path.stat().st_rdev & 0xFF == int(minor, 16):
            return address
    return None
