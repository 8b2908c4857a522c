# SPDX-License-Identifier: Apache-2.0
"""A real cluster whose one node is the test VM, with its emulated adapters."""

import contextlib
import json
import os
import pathlib
import shlex
import shutil
import subprocess

import agent
import qmp
import servers
from procs import ROOT, Process, wait_for
from real_cluster import ENDS_WITH_US, HERE, NODE, POD_SECONDS, REGISTRY, SERVICE, RealCluster

NODE_ADDRESS = "10.96.0.2"
PODS = "10.213.7.0/24"  # as node.sh has it

BOOT_SECONDS = 200  # to a ready node: a third of it on an idle machine, without KVM
VM_SECONDS = 4 * 3600
STATUS_EMULATOR_FAILED = 123  # of vmrun.sh
DISK_BYTES = 6 << 30
# From 2816 MiB on, QEMU has memory above 4 GiB, and the firmware puts the registers of the virtual
# functions there, too: their driver then never reaches the physical function, and they carry no
# packet.
MEMORY_MIB = 2560


class VmCluster(RealCluster):
    """directory: for the files that the node shares, with its logs, and for its disk.
    NETCLAIM_E2E_JOB names another directory for the shared files."""

    NETWORK = (
        "tuntap add dev tap0 mode tap",
        f"address add {SERVICE}/24 dev tap0",
        "link set tap0 up",
        f"route add {PODS} via {NODE_ADDRESS}",
    )

    def __init__(self, directory, progress):
        super().__init__(progress)
        self.job = pathlib.Path(os.environ.get("NETCLAIM_E2E_JOB", directory / "job"))
        self.job.mkdir(exist_ok=True)
        self.disk = directory / "disk"
        self.vm = None

    def start_nodes(self):
        made = self.authority.client(f"system:node:{NODE}", ["system:nodes"])
        for name, path in zip(("kubelet.crt", "kubelet.key"), made, strict=True):
            shutil.copy(path, self.job / name)
        self.kubeconfig(
            self.job / "kubeconfig", certificate=("/mnt/job/kubelet.crt", "/mnt/job/kubelet.key")
        )
        (self.job / "settings").write_text(
            f"name={NODE} address={NODE_ADDRESS}/24 host={SERVICE} registry={REGISTRY}\n"
            f"kubelet=({shlex.join(servers.command(self.version, 'kubelet'))}) tests={HERE}\n"
        )
        with open(self.disk, "wb") as disk:
            disk.truncate(DISK_BYTES)
        subprocess.run(["mke2fs", "-q", "-t", "ext4", self.disk], check=True)
        self.power_on()
        self._progress(f"node {NODE} is ready")

    def stop(self):
        if self.vm:
            self.power_off()
        self.disk.unlink(missing_ok=True)
        super().stop()

    def power_on(self):
        """Returns when the node is ready."""
        devices = (
            f"-m {MEMORY_MIB} -netdev tap,id=node,ifname=tap0,script=no,downscript=no "
            "-device virtio-net-pci,netdev=node "
            f"-drive file={self.disk},if=virtio,format=raw,cache=unsafe "
            "-device pcie-root-port,id=spare,chassis=9,slot=9 "
            f"-qmp unix:{self.job / 'qmp'},server=on,wait=off"
        )
        argv = [*ENDS_WITH_US, ROOT / "tests/vm/vmtest.sh", HERE / "node.sh"]
        argv += ["-j", self.job, "-t", VM_SECONDS, "-q", devices]
        for _ in range(2):
            self.vm = Process("vm", [str(word) for word in argv], self.job / "vm.log")
            wait_for(self._is_ready_or_ended, BOOT_SECONDS, "a ready node")
            if self.vm.status != STATUS_EMULATOR_FAILED:
                break
        assert self.vm.running(), f"the VM ended with status {self.vm.status}:\n{self.vm.log}"

    def power_off(self):
        """As a power failure."""
        if self.vm.running():
            qemu = int((self.job / "qemu.pid").read_text())
            self.vm.kill()
            wait_for(lambda: not os.path.exists(f"/proc/{qemu}"), 10, "the end of the VM")

    @contextlib.contextmanager
    def plugged(self, mac):
        """A virtio adapter is in the node's spare slot, on the wire of the others."""
        monitor = self.job / "qmp"
        qmp.run(monitor, "netdev_add", type="hubport", id="spare", hubid=0)
        adapter = {"driver": "virtio-net-pci", "bus": "spare", "netdev": "spare", "romfile": ""}
        qmp.run(monitor, "device_add", id="nic", mac=mac, **adapter)
        yield
        qmp.run(monitor, "device_del", "DEVICE_DELETED", id="nic")
        qmp.run(monitor, "netdev_del", id="spare")

    def _is_ready_or_ended(self):
        if not self.vm.running():
            return True
        with contextlib.suppress(OSError):
            return self.is_ready(NODE)

    def on_node(self, script, node=NODE):
        """The output of a script that bash runs there; it must succeed."""
        assert node == NODE
        status, output = agent.call(NODE_ADDRESS, script, POD_SECONDS)
        assert status == 0, f"{script}: {status}: {output}"
        return output

    def configure(self):
        """The driver reads it at its start, but waits for the first one."""
        established = "--for=condition=Established", "customresourcedefinition", "--all"
        self.kubectl("wait", *established, "--timeout=60s")
        self.kubectl("apply", "-f", HERE / "configuration.yaml", "-f", HERE / "objects.yaml")

    def stop_offering_queues(self):
        """The step of docs/update.md before netclaim is removed."""
        off = {"spec": {"deviceManagerConfigs": {"rxQueue": {"enabled": False}}}}
        self.kubectl("patch", "ndnc", NODE, "--type=merge", "-p", json.dumps(off))

        def has_ended():
            return '"rxQueue"' not in self.kubectl("get", "resourceslices", "-o", "json")

        wait_for(has_ended, POD_SECONDS, "ResourceSlices without receive queues")
