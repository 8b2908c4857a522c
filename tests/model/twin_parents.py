# SPDX-License-Identifier: Apache-2.0
"""The two adapters of the twin walk's node. Each is the parent of one network.

lan    on the LAN of the World, with the node's default routes
store  on the wire of the World
"""

import dataclasses
import fnmatch

from procs import wait_for
from world import LAN, WIRE, configure

DEVICES = 6  # of each network: two pods and a twin have up to two each
DRIVER = "mlx5"
DEFAULT_MTU = 1500


@dataclasses.dataclass(frozen=True)
class Segment:
    """What an adapter is connected to. The peer has the host numbers 1 and 3 there."""

    network: str
    bridge: str
    stem: str  # of the adapter's names, which end in one digit
    mac: str  # of the adapter
    prefix4: str
    prefix6: str

    def ipv4(self, host):
        return f"{self.prefix4}{host}"

    def ipv6(self, host):
        return f"{self.prefix6}{host}"

    @property
    def usual_addresses(self):
        """Of the node."""
        return [self.ipv4("10/24"), self.ipv6("10/64")]


SEGMENTS = {
    "lan": Segment("lan", LAN, "up", "00:00:5e:00:53:01", "192.0.2.", "2001:db8:1::"),
    "store": Segment("store", WIRE, "st", "00:00:5e:00:53:02", "10.8.0.", "fd00:8::"),
}


class Parent:
    """The node's link on a segment. Name, MTU and addresses outlast the link."""

    def __init__(self, world, segment):
        self.world, self.segment = world, segment
        self.name, self.mtu = f"{segment.stem}0", DEFAULT_MTU
        self.addresses = segment.usual_addresses
        self.is_plugged = False  # pods can have devices of it
        self.has_carrier = True
        self.index = None  # None: the node does not have the link

    def is_chosen_by(self, selector):
        """selector: the field `parent` of a network."""
        if selector is None:
            return self.segment.bridge == LAN
        return selector == self.segment.mac or fnmatch.fnmatch(self.name, selector)

    def _configure(self, *commands):
        """Runs the commands, and then adds the addresses and routes that the link lacks."""
        if self.index is None:
            return
        commands = [*commands, f"address replace fe80::10/64 dev {self.name} nodad"]
        for address in self.addresses:
            commands += [f"address replace {address} dev {self.name}{' nodad' * (':' in address)}"]
        if self.segment.bridge == LAN:
            for router in self.segment.ipv4(1), "fe80::1":
                commands += [f"route replace default via {router} dev {self.name} onlink"]
        # Asking for a link has the kernel update its carrier now, not up to a second later.
        configure(self.world.node, *commands, f"link show {self.name}")
        configure(self.world.peer, f"link show {self.far_name}", f"link show {self.segment.bridge}")

    def _bring_up(self):
        self.index = self.world.node.links()[self.name]["ifindex"]
        self._configure(
            f"link set {self.name} addrgenmode none", f"link set {self.name} mtu {self.mtu} up"
        )

    def rename(self, name):
        """Kernels before 6.2 rename a link only while it is down."""
        old, self.name = self.name, name
        self._configure(
            f"link set {old} down", f"link set {old} name {name}", f"link set {name} up"
        )

    def far_names(self):
        """The ends of its cables at the switch."""
        return [self.far_name] if self.index else []

    def set_carrier(self, has_carrier):
        """A new link has a carrier, so the scene does not replace one that has none."""
        self.has_carrier = has_carrier
        state = "up" if has_carrier else "down"
        configure(self.world.peer, *(f"link set {far} {state}" for far in self.far_names()))
        self._configure()

    def set_mtu(self, mtu):
        self.mtu = mtu
        self._configure(f"link set {self.name} mtu {mtu}")

    def set_addresses(self, addresses):
        lost = [address for address in self.addresses if address not in addresses]
        self.addresses = addresses
        self._configure(*(f"address del {address} dev {self.name}" for address in lost))


class MacvlanParent(Parent):
    """A veth. The kernel deletes its children with it."""

    @property
    def far_name(self):
        return f"far-{self.segment.network}"

    def plug(self):
        configure(
            self.world.peer,
            f"link add {self.far_name} type veth peer name {self.name}"
            f" address {self.segment.mac} netns {self.world.node.path}",
            f"link set {self.far_name} master {self.segment.bridge} up",
        )
        self._bring_up()
        self.is_plugged = True

    def unplug(self):
        configure(self.world.node, f"link delete {self.name}")
        self.is_plugged, self.index = False, None

    def devices(self):
        return [f"{self.segment.network}-{number}" for number in range(DEVICES)]


class PhysicalFunction(Parent):
    """The port of a simulated adapter. The port stays, and its VFs are removed and created."""

    def __init__(self, world, segment, simulation):
        super().__init__(world, segment)
        self.simulation = simulation
        self.adapter = simulation.add(DRIVER, self.name)
        self.far_name = f"far{self.adapter.far_index}"
        self._connect(self.adapter)
        add_function = self.adapter.add_function
        self.adapter.add_function = lambda: self._connect(add_function())
        configure(world.node, f"link set {self.name} address {segment.mac}")
        self._bring_up()

    def _connect(self, cable):
        """The simulation would connect each link to the wire."""
        on_wire = cable.wanted_bridge
        cable.wanted_bridge = lambda: on_wire() and self.segment.bridge
        cable.connect()
        return cable

    def far_names(self):
        functions = self.adapter.functions
        return [self.far_name, *(f"far{each.far_index}" for each in functions if each.exists)]

    def plug(self):
        """The manager creates the VFs itself if it finds none when it is configured."""
        wait_for(lambda: not self.adapter.is_creating, what="the end of the manager's creation")
        with self.simulation.lock:
            for _ in range(DEVICES - len(self.adapter.functions)):
                self.adapter.add_function().make_link()
        self.is_plugged = True

    def unplug(self):
        with self.simulation.lock:
            for function in self.adapter.functions[::-1]:
                self.adapter.remove_function(function)
        self.is_plugged = False

    def devices(self):
        return [function.device for function in self.adapter.functions]
