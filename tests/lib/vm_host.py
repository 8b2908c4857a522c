# SPDX-License-Identifier: Apache-2.0
"""A Host in QEMU: the test VM's kernel, and a Debian with udev and ifupdown on an ext4 disk.

Each boot has a new boot ID, and a power cut loses what the kernel has not yet written. udev loads
the driver of the uplink and names it. There is no `node`: sh() uses a virtual serial port.
"""

import base64
import json
import os
import shutil
import socket
import subprocess

import tools
from booted_host import HOST, ROUTER, UPLINK_MAC, Host
from debian_hosts import output_of
from procs import ROOT, patient, wait_for

KERNEL = tools.cache() / "vm"
PARAMETERS = (
    "console=ttyS0 quiet panic=-1 mitigations=off no_timer_check random.trust_cpu=on "
    "transparent_hugepage=never init_on_alloc=0 systemd.getty_auto=0 systemd.show_status=0 "
    "systemd.journald.forward_to_console=1"
)
# below the kernel's modules; the whole tree would take long to index
MODULES = "net lib crypto drivers/net/*.ko* drivers/net/ipvlan"
SECONDS_TO_BOOT = 100

# Reads a script from each line, and answers with a line of its status, output and errors.
SHELL = """
set -e
exec <>/dev/vport*p1 >&0
echo ready
while head -n 1 | base64 -d >/run/script; do
	bash -e /run/script </dev/null >/run/out 2>/run/err && status=0 || status=$?
	echo "$status,$(base64 -w0 /run/out),$(base64 -w0 /run/err)"
done
"""
FILES = {
    "etc/machine-id": "0123456789abcdef0123456789abcdef\n",
    "etc/hostname": "this-host\n",
    "etc/fstab": "/dev/vda / ext4 defaults 0 0\n",
    "etc/network/interfaces": (
        f"allow-hotplug enp0s5\niface enp0s5 inet static\n address {HOST}/24\n gateway {ROUTER}\n"
    ),
    "etc/test-shell": SHELL,
    "etc/systemd/system/test-shell.service": "[Service]\nExecStart=/bin/bash /etc/test-shell\n",
    "etc/systemd/system/basic.target.d/test.conf": "[Unit]\nWants=test-shell.service\n",
}


def encoded(data):
    return base64.b64encode(data).decode()


class VmHost(Host):
    SECONDS_TO_ANSWER = 120  # on a busy machine, the emulated one takes four minutes to boot

    def __init__(self, system):
        output_of(ROOT / "tests/vm/vmtest.sh")  # fetches QEMU and the kernel
        super().__init__(system)
        self.qemu = self.shell = self.monitor = None
        self.disk, self.initrd = self.directory / "disk.ext4", self.directory / "initrd"
        self.lan.router.ip("tuntap add wire mode tap")
        self.lan.router.ip("link set wire master lan up")
        self.make_disk()

    def make_disk(self):
        tree, version = self.directory / "tree", (KERNEL / "version").read_text().strip()
        output_of("cp", "-a", self.system, tree)
        modules = tree / "usr/lib/modules" / version
        modules.mkdir(parents=True)
        output_of("sh", "-c", f"cp -a --parents {MODULES} {modules}", cwd=KERNEL / "modules")
        output_of("depmod", "--basedir", tree, version)
        for name, text in FILES.items():
            (tree / name).parent.mkdir(exist_ok=True)
            (tree / name).write_text(text)
        output_of("mke2fs", "-q", "-t", "ext4", "-d", tree, self.disk, "2G")
        shutil.rmtree(tree)
        parts = KERNEL / "modules", self.initrd, "/bin/busybox", ROOT / "tests/vm/init-disk"
        output_of(ROOT / "tests/vm/mkinitramfs.sh", *parts, "virtio_blk", "ext4")

    @property
    def is_on(self):
        return self.qemu is not None

    def boot(self, carrier=True):
        shell, monitor = socket.socketpair(), socket.socketpair()
        descriptors = shell[1].fileno(), monitor[1].fileno()
        # One processor: with two, QEMU now and then runs code that the kernel has replaced.
        options = f"""-M q35 -cpu max -smp 1 -m 1G -nodefaults -no-user-config -display none
            -accel {os.environ.get("NETCLAIM_VM_ACCEL", "tcg,thread=multi")} -no-reboot -S
            -kernel {KERNEL}/vmlinuz -initrd {self.initrd} -serial file:{self.directory}/console
            -drive file={self.disk},format=raw,if=virtio,cache=unsafe
            -netdev tap,id=wire,ifname=wire,script=no,downscript=no
            -device virtio-net-pci,id=uplink,netdev=wire,addr=5,mac={UPLINK_MAC},romfile=
            -chardev socket,id=shell,fd={descriptors[0]}
            -device virtio-serial-pci -device virtserialport,chardev=shell,name=shell
            -chardev socket,id=monitor,fd={descriptors[1]} -mon monitor,mode=control"""
        argv = self.lan.router.inside("qemu-system-x86_64", *options.split(), "-append", PARAMETERS)
        self.qemu = subprocess.Popen(argv, stdin=subprocess.DEVNULL, pass_fds=descriptors)
        self.shell, self.monitor = self.stream(*shell), self.stream(*monitor)
        self.command("qmp_capabilities")
        self.set_carrier(carrier)
        self.command("cont")
        assert self.shell.readline() == "ready\n"

    @staticmethod
    def stream(ours, theirs):
        with ours, theirs:
            ours.settimeout(patient(SECONDS_TO_BOOT))
            return ours.makefile("rw")

    def command(self, name, /, **arguments):
        """A command of QEMU's monitor."""
        print(json.dumps({"execute": name, "arguments": arguments}), file=self.monitor, flush=True)
        while "return" not in (reply := json.loads(self.monitor.readline())):
            assert "error" not in reply, reply

    def set_carrier(self, is_on):
        self.command("set_link", name="uplink", up=is_on)

    def sh(self, script, check=True):
        print(encoded(script.encode()), file=self.shell, flush=True)
        status, *texts = self.shell.readline().split(",")
        output, errors = (base64.b64decode(text).decode(errors="replace") for text in texts)
        assert status == "0" or not check, f"{script}: {status}\n{output}{errors}"
        return output

    def install_package(self, path):
        self.sh(f"base64 -d >/tmp/package.deb <<END\n{encoded(path.read_bytes())}\nEND")
        self.sh("dpkg --install /tmp/package.deb")

    def flush_disk(self):
        self.sh("sync")

    def journal(self):
        return (self.directory / "console").read_text(errors="replace")

    def shut_down(self):
        self.journals.append(self.journal())
        print(encoded(b"systemctl --no-block poweroff"), file=self.shell, flush=True)
        wait_for(lambda: self.qemu.poll() is not None, SECONDS_TO_BOOT, "the end of the shutdown")
        self._turn_off()

    def _turn_off(self):
        self.qemu.kill()
        self.qemu.wait()
        self.shell.close()
        self.monitor.close()
        self.qemu = None
