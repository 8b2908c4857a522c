# SPDX-License-Identifier: Apache-2.0
"""Queues of netdevsim that are leased to real pods, on pod networks of veths and of netkit."""

import copy
import pathlib
import re
import shlex
import subprocess

import pytest
import yaml

import af_xdp_example as example
import cilium_examples
import device_pods
import netdevsim
from procs import ROOT, wait_for
from real_cluster import HERE, NODE, POD_SECONDS

pytestmark = pytest.mark.needs_root

ADAPTER, QUEUE = "ens3f0", 7
BRIDGE_PLUGIN = "$NETCLAIM_CACHE/containerd/21/usr/lib/cni/bridge"
DEBIAN_PYTHON = "/usr/bin/python3"
PYTHON = f"env PYTHONPATH={ROOT}/tests/lib {DEBIAN_PYTHON} -BS"


@pytest.fixture
def adapter(cluster, chart):
    if ADAPTER not in cluster.links():
        pytest.skip("netdevsim could not be built for this VM's kernel: make vmtest says why")
    if cluster.minor <= 34:
        pytest.skip("the scheduler of 1.34 finds no queue behind other devices")


def python_on_node(cluster, code):
    return cluster.on_node(f"{PYTHON} -c {shlex.quote(code)}")


def leases(cluster):
    code = f"import netdev_queues; print(netdev_queues.leases({ADAPTER!r}))"
    return yaml.safe_load(python_on_node(cluster, code))


def python_files(scripts):
    """Debian's Python, with the modules that the scripts import: {path in an image: file}."""
    imports = {line for text in scripts for line in re.findall("^import .*", text, re.MULTILINE)}
    listing = "print(*(getattr(m, '__file__', '') for m in sys.modules.values()))"
    code = "\n".join([*imports, "import array, encodings.idna, site", listing])
    modules = subprocess.check_output([DEBIAN_PYTHON, "-IS", "-c", code], text=True).split()
    programs = [DEBIAN_PYTHON, *(path for path in modules if path.endswith(".so"))]
    libraries = re.findall(r"(/\S+) \(", subprocess.check_output(["ldd", *programs], text=True))
    return {path[1:]: pathlib.Path(path) for path in (*programs, *modules, *libraries)}


@pytest.fixture
def applied(cluster, adapter):
    """The example runs, and its adapter has a wire. Returns its objects."""
    objects, far, bus = example.objects(NODE), netdevsim.FAR, netdevsim.BUS
    cluster.on_node(f"""set -e
        echo 8 1 16 >{bus}/new_device
        ip link set $(ls {bus}/devices/netdevsim8/net) name {far} addrgenmode none up
        exec 5</proc/self/ns/net
        cd /sys/class/net
        echo 5:$(<{ADAPTER}/ifindex) 5:$(<{far}/ifindex) >{bus}/link_device
        echo 3 >{netdevsim.xps_file(QUEUE)}""")
    path = cluster.directory / "af-xdp.yaml"
    path.write_text(yaml.safe_dump_all(objects.values()))
    files = python_files(objects["ConfigMap"]["data"].values())
    with cluster.registry.serving("python", files, {"Env": ["PATH=/usr/bin:/bin"]}):
        cluster.kubectl("apply", "-f", path)
        yield objects
    cluster.kubectl("delete", "-f", path, "--ignore-not-found", "--cascade=foreground")
    cluster.on_node(f"echo 8 >{bus}/del_device")
    cluster.configure()
    cluster.wait_applied()


def check_receives(cluster, pod):
    def wait_line(line):
        def log():
            return cluster.kubectl("logs", pod)

        wait_for(lambda: line in log(), POD_SECONDS / 4, lambda: f"{line!r} in {log()}")

    cluster.wait_ready(f"pod/{pod}")
    wait_line("receiving on queue 1 of rxq0 in copy mode")
    assert " veth " in cluster.in_pod(pod, "ip -d link show eth0", "-n")
    assert leases(cluster) == {QUEUE: 1}
    wire = "socket.socket(socket.AF_PACKET, socket.SOCK_RAW)"
    frame = example.frame(f"for {pod}")
    python_on_node(cluster, f"import socket; {wire}.sendto({frame!r}, ({netdevsim.FAR!r}, 0))")
    wait_line(f"{len(frame)} bytes: b'for {pod}'")


def test_example_receives_and_its_queue_goes_to_the_next_pod(cluster, applied):
    """The node offers one queue, so the second pod waits for that of the first."""
    first = applied["Pod"]["metadata"]["name"]
    check_receives(cluster, first)
    second = copy.deepcopy(applied["Pod"])
    second["metadata"] = {"name": "second", "namespace": "default"}
    cluster.create(second)
    device_pods.delete(cluster, first)
    check_receives(cluster, "second")
    device_pods.delete(cluster, "second")
    assert leases(cluster) == {}


def test_rx_queue_app_has_its_lease_on_a_network_of_netkit_devices(cluster, adapter):
    """The plugin takes the place of bridge, so that containerd has no configuration to reload."""
    pod, manifest = "rx-queue-app", cilium_examples.EXAMPLES / "queue.yaml"
    cluster.on_node(f"""set -e
        printf '#!/bin/sh\\nexec {PYTHON} {HERE}/netkit_cni.py\\n' >/run/node/netkit
        chmod +x /run/node/netkit
        mount --bind /run/node/netkit {BRIDGE_PLUGIN}""")
    try:
        cluster.kubectl("apply", "-f", manifest)
        cluster.wait_ready(f"pod/{pod}")
        device = cilium_examples.metadata_of(cluster, pod, "rx-queue")
        assert device["networkData"]["interfaceName"] == "eth0"
        assert leases(cluster) == {QUEUE: device["attributes"]["rxQueueID"]["int"]}
        cluster.on_node(f"busybox ping -c 1 -w 30 {cluster.pod('default', pod)['status']['podIP']}")
        device_pods.delete(cluster, pod)
        assert leases(cluster) == {}
    finally:
        cluster.kubectl("delete", "-f", manifest, "--ignore-not-found")
        cluster.on_node(f"umount {BRIDGE_PLUGIN}")
