# SPDX-License-Identifier: Apache-2.0
"""Simulated SR-IOV adapters: their state, their links and their sysfs.

    with Simulation(directory, node, wire) as simulation:
        adapter = simulation.add("ice", "port0", count=2)
        start(*node.inside(*simulation.via, "dmgr-sriov", "--sysfs-root", simulation.tree.path))

A port and each function is a veth in the namespace `node`, so it moves and carries packets. Its
other end is in the namespace `wire`, on the bridge of its VLAN. adapter_kernel.py makes these look
like an adapter to the program, and adapter_drivers.py has what each driver does.
"""

import dataclasses
import itertools
import shutil
import socket
import time

import adapter_kernel
import netlink_bytes as nl
import world
from adapter_drivers import CLOUD_DRIVERS, DOT1Q, DRIVERS, NO_MAC, OTHER_DRIVERS
from sysfs_tree import SysfsTree

FIRST_FAR_INDEX = 2_000_000  # no other link has these indexes, so they identify the near ends
FIRST_NEAR_INDEX = 3_000_000
KOBJECT_UEVENT = 15


@dataclasses.dataclass
class Port:
    """What the physical function holds for a virtual one."""

    mac: bytes = NO_MAC
    is_locked: bool = False  # the address was set at the port; the kernel does not report it
    vlan: tuple = (0, 0, DOT1Q)  # ID, priority, protocol
    rates: tuple = (0, 0)
    spoof_check: int = 0
    link_state: int = 0
    trust: int = 0
    node_guid: int = 0
    port_guid: int = 0

    def copy(self, **changes):
        return dataclasses.replace(self, **changes)


class Cable:
    """A link of an adapter, and the PCI function below which sysfs shows it."""

    port_name = None

    def __init__(self, adapter, address, name):
        self.adapter, self.address, self.first_name = adapter, address, name
        self.simulation = adapter.simulation
        self.device = address.replace(":", "-").replace(".", "-")
        self.far_index = next(self.simulation.far_indexes)
        self.mac = bytes([2, 0x5A]) + self.far_index.to_bytes(4, "big")
        self.name = None  # on the node; None: it is not there
        self.last = None  # nl.Link, as it was seen last
        self.exists = False
        self.bridge = None
        self.rss_xfrm = 2  # RXH_XFRM_SYM_OR_XOR: its hash is symmetric
        self.simulation.cables[self.far_index] = self

    def plug(self, name, more="", keep_index=False):
        self.exists, self.bridge = True, None
        far = f"far{self.far_index}"
        # the kernel takes the far end's index only with one for the near end
        index = self.last.index if keep_index else next(self.simulation.near_indexes)
        world.configure(
            self.simulation.node,
            f"link add {name} index {index} {more} address {self.mac.hex(':')} type veth"
            f" peer name {far} index {self.far_index} netns {self.simulation.wire.path}",
        )
        self.connect()
        self.simulation.catch_up()

    def unplug(self):
        self.exists = False
        world.configure(self.simulation.wire, f"link del far{self.far_index}")
        self.simulation.catch_up()

    def wanted_bridge(self):
        return self.simulation.bridge(0)

    def connect(self):
        """Puts the far end where the adapter would send the link's frames."""
        bridge = self.wanted_bridge() or "none"
        if self.exists and bridge != self.bridge:
            master = "nomaster" if bridge == "none" else f"master {bridge}"
            self.simulation.try_configure(f"link set far{self.far_index} {master} up")
            self.bridge = bridge

    def show(self, name):
        """Has sysfs and its events follow the link's name on the node."""
        tree, old, self.name = self.simulation.tree, self.name, name
        if old == name:
            return
        if old and name:
            tree.rename_netdev(self.address, old, name)
        elif old:
            tree.remove_netdev(self.address, old)
        else:
            files = {"speed": self.adapter.driver.speed, "phys_port_name": self.port_name}
            tree.add_netdev(self.address, name, **files)
        action = "move" if old and name else "add" if name else "remove"
        self.simulation.uevent(action, "net", f"{self.address}/net/{name or old}")

    def come_back(self):
        """Its namespace has ended. The kernel deletes a veth then, and returns a device."""
        alias = nl.text(self.last.attributes.get(nl.IFALIAS, b""))
        mtu = nl.number(self.last.attributes[nl.MTU])
        name = f"dev{self.last.index}"
        self.plug(name, f"mtu {mtu}", keep_index=True)
        world.configure(self.simulation.node, f'link set {name} alias "{alias}"')


class Function(Cable):
    def __init__(self, adapter, index):
        address = f"{adapter.address[:8]}{2 + index // 8:02x}.{index % 8}"
        super().__init__(adapter, address, f"{adapter.first_name}v{index}")
        self.index = index
        self.busy_until = 0  # its own driver is resetting it
        self.counters = {}  # of its port, by the names of struct ifla_vf_stats
        self.resets = 0  # by unbinding its driver
        driver = adapter.driver
        self.driver, self.override = driver.vf_driver, ""
        self.is_locked = False  # by a write to sysfs
        self.is_open = False  # by a process, through vfio-pci
        self.representor_cable = None  # in switchdev mode
        self.guid = 0  # that its driver has started with
        # functions that are created again in the same order get the same groups
        self.group = adapter.groups.setdefault(index, self.far_index - FIRST_FAR_INDEX)
        mac = self.mac if driver.learns_mac else NO_MAC
        self.port = Port(mac=mac, spoof_check=driver.spoof_check_at_first)

    @property
    def is_busy(self):
        return self.adapter.is_resetting or time.monotonic() < self.busy_until

    def wanted_bridge(self):
        passes = self.adapter.driver.passes_frames(self)
        return self.simulation.bridge(self.port.vlan[0]) if passes else None

    def take_mac(self, mac):
        """Its driver adopts the port's address; simulated only while it is on the node."""
        if self.name and mac != self.mac:
            self.mac = mac
            world.configure(self.simulation.node, f"link set {self.name} address {mac.hex(':')}")

    def bind(self, driver):
        """Another driver, or none. Only the adapter's own makes a link."""
        with self.simulation.lock:
            if self.exists:
                self.unplug()
            self.driver = driver
            self.simulation.vfio.remove(self)
            if driver == "vfio-pci":
                self.simulation.vfio.add(self)
            self.simulation.tree.bind(self.address, driver)
            self.simulation.uevent("bind" if driver else "unbind", "pci", self.address)

    def set_open(self, is_open):
        """Opening resets it, and its port forgets an address without a lock: igb_reset_vf()."""
        with self.simulation.lock:
            self.is_open = is_open
            self.simulation.tree.set(self.address, enable=int(is_open))
            if is_open and not self.port.is_locked:
                self.port.mac = NO_MAC

    def make_link(self, is_new=False):
        """is_new: it has been with another driver, so its own chooses a random address."""
        if self.driver != self.adapter.driver.vf_driver or self.exists:
            return
        if self.port.mac != NO_MAC:
            self.mac = self.port.mac
        elif is_new:
            self.mac = bytes([0xFE]) + next(self.simulation.near_indexes).to_bytes(5, "big")
            self.adapter.driver.set_own_mac(self, self.mac)
        self.guid = self.port.port_guid
        self.plug(self.first_name)


class Adapter(Cable):
    """A port with its functions. Tests change the attributes of `driver` for other durations."""

    port_name = "p0"

    def __init__(self, simulation, driver, address, name, total):
        self.simulation, self.driver = simulation, driver
        super().__init__(self, address, name)
        self.functions = []
        self.groups = {}  # of the IOMMU, by the index of a function
        self.reset_until = 0
        self.has_trained = True  # its wire, which a real port needs seconds for when it comes up
        self.is_creating = False  # a write to sriov_numvfs holds the device's lock
        self.most_functions = total  # that the driver manages to create
        self.probe_seconds = 0  # of a function's driver, after it was unbound
        self.refusing_drivers = set()  # whose probe fails
        self.listings = 0  # times that the settings of all functions were read
        simulation.tree.pf(address, None, total=total, driver=driver.pf_driver)
        self.plug(name, "up")

    @property
    def is_resetting(self):
        return time.monotonic() < self.reset_until

    @property
    def is_up(self):
        return bool(self.last.flags & nl.IFF_UP)

    def reset(self, seconds):
        """Begins a reset of the whole adapter; 0 ends one."""
        self.reset_until = time.monotonic() + seconds

    def add_function(self):
        tree, driver = self.simulation.tree, self.driver
        function = Function(self, len(self.functions))
        files = {"class": driver.pci_class, "enable": 0, "driver_override": "(null)"}
        tree.vf(self.address, function.index, function.address, driver=driver.vf_driver, **files)
        tree.set_group(function.address, function.group)
        tree.write(f"bus/pci/drivers/{driver.vf_driver}/unbind", "")
        self.functions.append(function)
        tree.set(self.address, sriov_numvfs=len(self.functions))
        self.simulation.uevent("bind", "pci", function.address)
        if driver.eswitch == "switchdev":  # its name sorts before the port's
            representor = Cable(self, self.address, f"eth{function.far_index}")
            representor.port_name = f"pf0vf{function.index}"
            representor.plug(representor.first_name, "up")
            function.representor = representor.first_name
            function.representor_cable = representor
        return function

    def remove_function(self, function):
        """As a write of 0 to sriov_numvfs does."""
        with self.simulation.lock:
            self.simulation.vfio.remove(function)
            if function.exists:
                function.unplug()
            if representor := function.representor_cable:
                representor.unplug()
                del self.simulation.cables[representor.far_index]
            self.simulation.tree.remove(function.address)
            self.functions.remove(function)
            del self.simulation.cables[function.far_index]
            self.simulation.tree.set(self.address, sriov_numvfs=len(self.functions))
            self.simulation.uevent("remove", "pci", function.address)

    def remove_functions(self):
        with self.simulation.lock:
            for function in self.functions[::-1]:
                self.remove_function(function)

    def reload(self):
        """Its driver is unbound, which removes the functions, and bound again."""
        with self.simulation.lock:
            self.remove_functions()
            tree = self.simulation.tree
            # sysfs reuses no inode number; this file system would
            (tree.dir(self.address) / "driver").rename(tree.path / f"unbound-{time.time_ns()}")
            tree.bind(self.address, self.driver.pf_driver)
            self.simulation.uevent("bind", "pci", self.address)


class VfioFiles:
    """Each bind to vfio-pci takes the lowest free number: ida_alloc_max(), drivers/vfio."""

    def __init__(self, tree):
        self.tree = tree
        self.has_cdev = False  # CONFIG_VFIO_DEVICE_CDEV
        self.numbers = {}  # by function
        self.pinned = set()  # by the open file of a group that is gone; sysfs lacks them
        self.history = []  # (number, PCI address) of each bind
        self._directories = {}

    def add(self, function):
        used = {*self.numbers.values(), *self.pinned}
        number = self.numbers[function] = next(n for n in itertools.count() if n not in used)
        self.history.append((number, function.address))
        device = self.tree.dir(function.address)
        directories = self._directories[function] = [device / f"vfio-dev/vfio{number}"]
        if (group := device / "iommu_group").is_symlink():
            directories.append(self.tree.path / "devices/virtual/vfio" / group.readlink().name)
        for directory in directories:
            self.tree.write(directory / "dev", f"511:{number}")
        if not self.has_cdev:
            (directories[0] / "dev").unlink()

    def remove(self, function):
        self.numbers.pop(function, None)
        for directory in self._directories.pop(function, ()):
            shutil.rmtree(directory)


class Simulation:
    def __init__(self, directory, node, wire):
        self.node, self.wire = node, wire
        self.tree = SysfsTree(directory / "sys")
        self.tree.write("bus/pci/drivers_probe", "")
        self.tree.write("bus/pci/drivers/vfio-pci/unbind", "")
        self.vfio = VfioFiles(self.tree)
        self.adapters = []
        self.cables = {}  # by the index of the far end
        self.far_indexes = itertools.count(FIRST_FAR_INDEX)
        self.near_indexes = itertools.count(FIRST_NEAR_INDEX)
        self.uppers = {}  # index of a link on top of a function -> its file in sysfs
        self.questions, self.wire_questions = nl.open_in(node), nl.open_in(wire)
        self.node_events, self.wire_events = nl.open_in(node, groups=1), nl.open_in(wire, groups=1)
        self.uevents = nl.open_in(node, KOBJECT_UEVENT)
        self.kernel = adapter_kernel.Kernel(directory, self)
        self.lock, self.via = self.kernel.trap.lock, self.kernel.trap.via
        self.kernel.trap.watch(self.node_events.fileno(), lambda _: self.catch_up())
        self.kernel.trap.watch(self.wire_events.fileno(), lambda _: self._return_lost_links())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        try:
            self.kernel.trap.close()
        finally:
            for sock in (self.questions, self.wire_questions, self.node_events, self.wire_events):
                sock.close()
            self.uevents.close()

    def add(self, driver, name, count=0, total=64):
        """An adapter of this family, whose port is up, with `count` functions that are down."""
        with self.lock:
            address = f"0000:{0x3B + len(self.adapters):02x}:00.0"
            kind = (DRIVERS | OTHER_DRIVERS | CLOUD_DRIVERS)[driver]
            adapter = Adapter(self, kind(), address, name, total)
            if driver in CLOUD_DRIVERS:
                self.tree.set(address, sriov_totalvfs=None, sriov_numvfs=None)
            self.adapters.append(adapter)
            for _ in range(count):
                adapter.add_function().make_link()
            return adapter

    def bridge(self, vlan):
        """The name of the VLAN's bridge on the wire, which exists afterwards."""
        name = f"vlan{vlan}" if vlan else world.WIRE
        with self.lock:
            if not nl.get_link(self.wire_questions, name=name):
                world.configure(self.wire, f"link add {name} up type bridge")
        return name

    def try_configure(self, command):
        """On the wire. A far end may be deleted at any time, with the namespace of its link."""
        try:
            world.configure(self.wire, command)
        except AssertionError as failure:
            if "Cannot find device" not in str(failure) and "No such device" not in str(failure):
                raise

    def uevent(self, action, subsystem, below):
        path = f"/{self.tree.dir(below).relative_to(self.tree.path)}"
        text = f"{action}@{path}\0ACTION={action}\0DEVPATH={path}\0SUBSYSTEM={subsystem}\0"
        self.uevents.send(bytes(nl.Message(0x10, nl.REQUEST, 1, text.encode())))

    def cable_of(self, link):
        """Which of the simulated links this one is; None: another. Remembers how it was seen."""
        cable = self.cables.get(link.lower) if link else None
        if cable:
            cable.last = link
            cable.mac = link.attributes[nl.ADDRESS]
        return cable

    @staticmethod
    def _reports(sock):
        while True:
            try:
                datagram = sock.recv(1 << 16, socket.MSG_DONTWAIT)
            except BlockingIOError:
                return
            for message in nl.messages(datagram):
                if (link := nl.Link(message.body)).family == socket.AF_UNSPEC:
                    yield message.type == nl.NEWLINK, link

    def catch_up(self):
        """Brings sysfs up to date with the links on the node."""
        with self.lock:
            while reports := list(self._reports(self.node_events)):
                for exists, link in reports:
                    if exists and (cable := self.cable_of(link)):
                        cable.show(link.name)
                    elif not exists and (cable := self._cable_on_node(link.index)):
                        cable.show(None)
                    else:
                        self._show_upper(exists, link)
                nl.get_link(self.questions, 1)  # waits for the end of the change, under RTNL

    def _cable_on_node(self, index):
        return next((c for c in self.cables.values() if c.name and c.last.index == index), None)

    def _show_upper(self, exists, link):
        if not exists and link.index in self.uppers:
            self.uppers.pop(link.index).unlink(missing_ok=True)
        if not exists or not link.lower or nl.LINK_NETNSID in link.attributes:
            return
        if link.index not in self.uppers and (cable := self._cable_on_node(link.lower)):
            path = self.tree.dir(cable.address) / "net" / cable.name / f"upper_{link.name}"
            path.symlink_to("..")
            self.uppers[link.index] = path

    def _return_lost_links(self):
        for exists, far in list(self._reports(self.wire_events)):
            cable = None if exists else self.cables.get(far.index)
            if cable and cable.exists and not nl.get_link(self.wire_questions, far.index):
                self.catch_up()
                cable.come_back()
