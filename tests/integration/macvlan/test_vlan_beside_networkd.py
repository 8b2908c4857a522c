# SPDX-License-Identifier: Apache-2.0
"""systemd-networkd runs DHCP on every link of the node, as it does on Flatcar."""

import subprocess

import pytest

from child_node import PARENT, link_in
from dhcpd import Dhcpd
from lan_node import LanNode
from node_builder import Use
from procs import wait_for
from world import WIRE, configure, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.in_vm]

SERVER = "10.9.0.1"
# Without a writable /sys, networkd does not wait for udev.
NETWORKD = """
set -e
mount -t tmpfs tmpfs /run
mount -t sysfs -o ro sysfs /sys
mkdir -p /run/systemd/network
for name in ncv control; do
cat >/run/systemd/network/00-$name.network <<END
[Match]
Name=$name*
[Network]
DHCP=yes
[DHCPv4]
VendorClassIdentifier=node-$name
END
done
SYSTEMD_LOG_LEVEL=debug SYSTEMD_LOG_TARGET=console exec /lib/systemd/systemd-networkd
"""


@pytest.fixture
def networkd(world, rundir):
    """Returns a function that reads its log."""
    log = rundir / "networkd.log"
    argv = world.node.inside("unshare", "--mount", "sh", "-c", NETWORKD)
    with open(log, "wb") as out, subprocess.Popen(argv, stdout=out, stderr=out) as process:
        wait_for(lambda: "Enumeration completed" in log.read_text(), 20, log.read_text)
        yield log.read_text
        process.kill()


@pytest.fixture
def server(world, rundir):
    configure(
        world.peer,
        f"link add link {WIRE} name v7 up type vlan id 7",
        f"address add {SERVER}/24 dev v7",
    )
    running = Dhcpd(rundir, world.peer, "v7").start(addresses="10.9.0.10,10.9.0.99")
    yield running
    running.stop()


@pytest.mark.parametrize("kind", ["macvlan", "ipvlan"])
def test_node_gets_no_lease_in_the_vlan_of_its_pods(procs, rundir, world, server, networkd, kind):
    node = LanNode(procs, rundir, world)
    node.start_networks({"name": "iot", "type": kind, "parent": PARENT, "vlan": 7, "dhcp": True})
    name = f"ncv{link_in(world.node, PARENT)['ifindex']:x}.7"
    world.cable("spare")
    world.node.ip("link set spare up")

    def check_node():
        """A link of the node's own, which asks later, shows that networkd has had the time."""
        world.node.ip("link add link spare control type vlan id 7")
        wait_for(lambda: "inet " in world.node.ip("address show control"), 20, networkd)
        world.node.ip("link delete control")
        assert "inet " not in world.node.ip(f"address show {name}")
        assert "node-control" in server.log() and "node-ncv" not in server.log()

    with Use(node, "iot-0", None) as use:
        wait_for(lambda: f"{name}: DHCPv4 client: STARTED" in networkd(), 20, networkd)
        check_node()
        world.node.ip(f"link set {PARENT} address 02:00:00:00:77:01")
        check_node()
        wait_for(lambda: reaches(use.pod, SERVER), 20, "a ping from the pod")
