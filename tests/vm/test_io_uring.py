# SPDX-License-Identifier: Apache-2.0
"""Zero-copy receive with the parameters and the program of docs/receive-queues.md.

netdevsim_split.c makes the adapter write into the program's buffers.
"""

import contextlib
import hashlib
import json
import pathlib
import random
import re
import socket
import sys

import pytest

import doc_commands
import netdev_queues
import netdevsim
import nsfd
from netdevsim import FAR
from node_builder import Use
from procs import ROOT, wait_for
from queue_node import NIC, QueueNode
from world import configure

pytestmark = pytest.mark.in_vm

GUIDE = "docs/receive-queues.md"
SPLIT_BYTES = pathlib.Path("/sys/module/netdevsim/parameters/split_bytes")
DISABLED = pathlib.Path("/proc/sys/kernel/io_uring_disabled")
POD, PORT, QUEUE = "10.6.0.2", 9000, 7
SECONDS = 30
second_tier = pytest.mark.second_tier("leases of receive queues")


class Site:
    """A node that routes between its pod and a sender at the far end of the adapter's wire."""

    def __init__(self, procs, rundir, world):
        self.procs, self.rundir, self.world = procs, rundir, world
        self.node, self.far = QueueNode(procs, rundir, world), world.enter_context(nsfd.Netns())
        self.node.start(headerSplit=True, count=1)
        configure(
            world.node,
            f"link set {FAR} netns {self.far.path}",
            f"address add 10.7.0.1/24 dev {NIC}",
        )
        configure(self.far, f"link set {FAR} up", f"address add 10.7.0.2/24 dev {FAR}")
        self.far.ip("route add default via 10.7.0.1")
        # netdevsim takes no n-tuple rules, and receives on the queue that the sender has used
        script = (
            f"mount -t sysfs none /sys; echo 3 >/sys/class/net/{FAR}/queues/tx-{QUEUE}/xps_cpus"
        )
        self.far.run("unshare", "-m", "sh", "-ec", script)

    def _make_pod(self, network):
        host, pod = self.world.node, self.world.enter_context(nsfd.Netns())
        if network == "veth":
            host.ip(f"link add to-pod type veth peer name eth0 netns {pod.path}")
        else:
            with host.entered():
                netdev_queues.make_netkit("eth0", pod.path, 4, "to-pod")
        host.ip("link set to-pod up")
        self.gateway = "pods" if network == "bridge" else "to-pod"
        if network == "bridge":
            configure(host, "link add pods up type bridge", "link set to-pod master pods")
        host.ip(f"address add 10.6.0.1/24 dev {self.gateway}")
        configure(pod, "link set eth0 up", f"address add {POD}/24 dev eth0")
        pod.ip("route add default via 10.6.0.1")
        return pod

    def start_pod(self, network, **changes):
        """Returns the message of the claim's condition Ready."""
        (example,) = doc_commands.manifests(GUIDE, "io_uring")
        options = example["parameters"]["rxQueue"] | changes
        assert options.pop("podEndpoint") == {"port": PORT, "protocol": "TCP"}
        self.use = use = Use(self.node, NIC, {"rxQueue": options}).book(rxQueues="1")
        use.pod = self._make_pod(network)
        with self.node.kubelet() as kubelet:
            kubelet.register()
            assert not kubelet.prepare([use.claim.ref])[use.claim.uid].get("error")
        use.attach()
        self.node.wait_status_written()
        return use.claim.status[0]["conditions"][0]["message"]

    def start_receiver(self):
        """With the capability and the limit that the guide names."""
        script = self.rundir / "receiver.py"
        script.write_text(re.search(r"```python\n(.*?)```", (ROOT / GUIDE).read_text(), re.S)[1])
        (metadata,) = self.node.plugin_dir.glob("dra-device-metadata/*/*/*")
        confined = "prlimit", f"--memlock={64 << 20}", "setpriv", "--bounding-set=-all,+net_admin"
        via = self.use.pod.inside(*confined)
        return self.procs.start(sys.executable, "-IS", script, metadata, name="receiver", via=via)

    def connect(self, receiver):
        wait_for(lambda: "listening" in receiver.log, SECONDS, lambda: receiver.log)
        with self.far.entered():
            return socket.create_connection((POD, PORT), SECONDS)

    def check_receives(self, size, meanwhile=lambda: None):
        data, before = random.randbytes(size), int(SPLIT_BYTES.read_text())
        receiver = self.start_receiver()
        with self.connect(receiver) as sender:
            meanwhile()
            sender.sendall(data)
        line = f"received {size} bytes, SHA-256 {hashlib.sha256(data).hexdigest()}"
        wait_for(lambda: line in receiver.log, SECONDS, lambda: receiver.log)
        assert receiver.wait_exit(SECONDS) == 0
        assert int(SPLIT_BYTES.read_text()) - before >= size

    def dropped(self):
        (link,) = json.loads(self.world.node.ip(f"-s -j link show {self.gateway}"))
        return link["stats64"]["tx"]["dropped"]


@pytest.fixture
def site(procs, rundir, world):
    with contextlib.closing(netdevsim.Wire(world.node)):
        yield Site(procs, rundir, world)
        procs.finish()


def test_example_receives_without_a_copy(site):
    assert site.start_pod("netkit") == "Device is ready"
    site.check_receives(100_000)


@second_tier
def test_lease_of_eth0_outlasts_the_daemons_and_the_buffers(site):
    """The data is larger than the program's buffers, so it must return them."""

    def restart():
        site.node.restart("statd", "dmgr-rxqueue")
        site.node.wait_serving()

    assert site.start_pod("netkit", netkit=False) == "Device is ready"
    site.check_receives(20 << 20, restart)


@pytest.mark.parametrize("network", ["veth", pytest.param("bridge", marks=second_tier)])
def test_status_reports_a_pod_network_that_drops_the_data(site, network):
    assert f"no zero-copy receive: the pod network uses a {network}," in site.start_pod(network)
    receiver = site.start_receiver()
    with site.connect(receiver) as sender:
        before = site.dropped()
        sender.sendall(b"lost")
        wait_for(lambda: site.dropped() >= before + 2, SECONDS, "the data and its repetition")
        assert receiver.log == "listening\n"
    receiver.kill()


@second_tier
def test_status_reports_that_io_uring_is_disabled(site):
    DISABLED.write_text("2")
    try:
        assert "kernel.io_uring_disabled is 2" in site.start_pod("netkit")
        receiver = site.start_receiver()
        assert receiver.wait_exit(SECONDS) == 1 and "Operation not permitted" in receiver.log
    finally:
        DISABLED.write_text("0")
