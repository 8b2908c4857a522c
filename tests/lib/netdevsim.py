# SPDX-License-Identifier: Apache-2.0
"""An adapter that leases queues, on the node of a World in the test VM."""

import contextlib
import pathlib
import socket

import pytest

import netdev_queues
from queue_node import NIC, QUEUES

BUS = pathlib.Path("/sys/bus/netdevsim")
FAR = "far"
NUMBERS = {NIC: 7, FAR: 8}


class Wire:
    """NIC, and at the other end of its wire FAR, with twice the queues. Both are on the node."""

    def __init__(self, host):
        if not BUS.exists():
            pytest.skip("netdevsim could not be built for this VM's kernel: make vmtest says why")
        self.host = host
        self._add(FAR, 2 * QUEUES)
        self.add_adapter()

    def _add(self, name, queues):
        before = set(self.host.links())
        self.host.run("sh", "-c", f"echo {NUMBERS[name]} 1 {queues} >{BUS}/new_device")
        (made,) = set(self.host.links()) - before
        self.host.ip(f"link set {made} name {name} addrgenmode none up")

    def add_adapter(self):
        self._add(NIC, QUEUES)
        links = self.host.links()
        ends = (f"{self.host.fd}:{links[name]['ifindex']}" for name in NUMBERS)
        (BUS / "link_device").write_text(" ".join(ends))

    @staticmethod
    def remove_adapter():
        (BUS / "del_device").write_text(str(NUMBERS[NIC]))

    @staticmethod
    def close():
        for number in NUMBERS.values():
            with contextlib.suppress(OSError):  # a test that failed may have removed it
                (BUS / "del_device").write_text(str(number))

    def leases(self):
        """{queue of NIC: its number in the pod}"""
        with self.host.entered():
            return netdev_queues.leases(NIC)

    def send(self, queue, *frames):
        """They arrive on this queue of NIC."""
        script = f"mount -t sysfs none /sys; echo $0 >{xps_file(queue)}"
        self.host.run("unshare", "-m", "sh", "-ec", script, "3")
        with self.host.entered(), socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as wire:
            for frame in frames:
                wire.sendto(frame, (FAR, 0))
        self.host.run("unshare", "-m", "sh", "-ec", script, "0")


def xps_file(queue):
    """With the VM's processors in this file, FAR sends to that queue of the adapter: the XDP
    program of netdevsim sees the number of the sender's queue less one."""
    return f"/sys/class/net/{FAR}/queues/tx-{queue + 1}/xps_cpus"
