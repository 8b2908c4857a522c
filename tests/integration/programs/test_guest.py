# SPDX-License-Identifier: Apache-2.0
"""A guest of QEMU in a pod whose net1 is a port of the node's bridge.

The guest is the iPXE in the ROM of its network adapter.
"""

import shutil

import pytest

import workloads
from dhcpd import Dhcpd
from procs import wait_for
from program_sites import BRIDGE
from world import HOST, LAN, NODE, OUTSIDE, UPLINK, configure

pytestmark = [pytest.mark.needs_root, pytest.mark.slow, pytest.mark.second_tier("programs in pods")]

GUEST, MAC = "192.0.2.120", "02:00:00:00:99:01"
# iPXE answers pings while it waits for a key.
SCRIPT = "#!ipxe\nprompt The guest is waiting\n"
QEMU = (
    "-nodefaults -no-user-config -nographic -serial stdio -accel tcg -m 32 -boot n"
    " -netdev tap,id=lan,ifname=tap0,script=no,downscript=no"
    f" -device virtio-net-pci,netdev=lan,mac={MAC}"
)


def add_bridge_to_node(world):
    configure(
        world.node,
        f"link add {BRIDGE} type bridge",
        f"address flush dev {UPLINK}",
        f"link set {UPLINK} master {BRIDGE}",
        f"address add {NODE[0]}/24 dev {BRIDGE}",
        f"link set {BRIDGE} up",
        f"link show {BRIDGE}",
    )


def serve_script(world, directory):
    """The LAN's router is the server of DHCP and TFTP."""
    (directory / "wait.ipxe").write_text(SCRIPT)
    server = Dhcpd(directory, world.peer, LAN)
    world.callback(server.stop)
    options = "--enable-tftp", f"--tftp-root={directory}", "--dhcp-boot=wait.ipxe"
    return server.start(*options, addresses=f"{GUEST},{GUEST}")


@pytest.mark.in_vm
def test_qemu_boots_from_the_lan(site, procs, rundir):
    workloads.load_module("tun")
    world = site.world
    add_bridge_to_node(world)
    server = serve_script(world, rundir)
    pod = site.bridge_pod()
    configure(
        pod,
        "link add guests up type bridge",
        "tuntap add tap0 mode tap",
        "link set tap0 master guests up",
        "link set net1 master guests",
    )
    qemu = procs.start(shutil.which("qemu-system-x86_64"), *QEMU.split(), via=pod.inside())
    wait_for(lambda: "wait.ipxe to" in server.log() or not qemu.running(), 40, server.log)
    assert f"DHCPACK({LAN}) {GUEST} {MAC}" in server.log()

    def check():
        for client, source in (world.host, HOST[0]), (world.peer, OUTSIDE[0]):
            client.run("/bin/busybox", "ping", "-c1", "-W30", "-I", source, GUEST)

    site.verify(check)
    qemu.stop()
