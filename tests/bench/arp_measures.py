# SPDX-License-Identifier: Apache-2.0
"""The most packets of ARP and neighbor discovery that a node's switch port gets in one second.

The pods are idle, and have IPv4 addresses. Each row has a node and a LAN of its own.
"""

import contextlib
import pathlib
import tempfile
import time

from cni_plugins import call_plugin
from procs import MEMORY, Processes, wait_for
from watched_node import THREADS, WatchedNode, side_by_side
from wire_tap import busiest_second
from world import World

FEW, MANY = 3, 250
DEFAULT_INTERVAL = 10  # shorter than statd's, so that it finds the dead router soon
EVENTS = ("start", "change of mtu", "carrier returns", "router is dead")


class OfNetclaim:
    name = "netclaim, range"

    def __init__(self, node, lan, count):
        self.node, self.lan, self.count = node, lan, count

    def configure(self, interval):
        self.lan.make_room(self.count)
        self.node.start(interval)

    def start(self):
        self.node.run_together(self.lan, self.count, THREADS)
        self.node.wait_inspected()

    def change(self):
        self.lan.network["mtu"] = 1400
        self.node.reload()

    def wait_reported(self, kind, is_present=True):
        def is_reported():
            time.sleep(0.5)  # many rows keep statd busy
            return any(kind in kinds for kinds in self.node.problems().values()) == is_present

        wait_for(is_reported, 60 + self.count, f"the news about {kind}")


class WithDhcp(OfNetclaim):
    name = "netclaim, DHCP"

    def configure(self, interval):
        self.lan.use_dhcp()
        super().configure(interval)


class OfPlugin(OfNetclaim):
    name = "CNI plugin macvlan, static"
    change = None  # the plugin changes no running pod

    def configure(self, interval):
        self.lan.make_room(self.count)

    def start(self):
        def add(number):
            address = f"10.{100 + self.lan.number}.1.{number + 1}/16"
            config = {"cniVersion": "1.0.0", "name": "lan", "type": "macvlan"}
            config |= {"master": self.lan.parent}
            config |= {"ipam": {"type": "static", "addresses": [{"address": address}]}}
            call_plugin(self.node.world, pods[number], "ADD", config)

        pods = [self.node.world.pod() for _ in range(self.count)]
        side_by_side(add, range(self.count))

    def wait_reported(self, kind, is_present=True):
        """The plugin reports nothing."""


@contextlib.contextmanager
def new_node():
    with tempfile.TemporaryDirectory(prefix="netclaim-", dir=MEMORY) as name, World() as world:
        directory = pathlib.Path(name)
        directory.chmod(0o755)
        with contextlib.closing(WatchedNode(Processes(directory), directory, world)) as node:
            yield node


def recordings(kind, count, chosen):
    """The packets of each of EVENTS; None if there is no such event."""

    def record(event):
        with lan.record() as port:
            event()
            time.sleep(chosen.idle)  # this is what is measured
            return port.packets()

    def flap():
        lan.set_carrier(False)
        pods.wait_reported("no-carrier")
        lan.set_carrier(True)
        pods.wait_reported("no-carrier", is_present=False)  # statd waits whether the carrier stays

    def hang():
        lan.hang_router()
        pods.wait_reported("router-lost")

    with new_node() as node:
        lan = node.add_lan("lan")
        lan.keep_neighbors()
        pods = kind(node, lan, count)
        pods.configure(chosen.watch_interval or DEFAULT_INTERVAL)
        return [event and record(event) for event in (pods.start, pods.change, flap, hang)]


def arp(report, chosen):
    counts = (FEW,) if chosen.smoke else (FEW, MANY)
    cases = [(kind, count) for count in counts for kind in (OfPlugin, OfNetclaim)]
    cases.append((WithDhcp, chosen.pods))
    found = {f"{n} pods, {kind.name}": recordings(kind, n, chosen) for kind, n in cases}

    def table(key, what, counts_it):
        def most(packets):
            return None if packets is None else len(busiest_second(filter(counts_it, packets)))

        rows = [[name, *map(most, of_events)] for name, of_events in found.items()]
        report.table(key, f"The most {what} on the node's port in one second", ["", *EVENTS], rows)

    table("arp_and_discovery", "packets of ARP and neighbor discovery", lambda _: True)
    table("arp", "ARP packets", lambda packet: packet.is_arp)
