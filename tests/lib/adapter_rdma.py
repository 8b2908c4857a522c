# SPDX-License-Identifier: Apache-2.0
"""The RDMA devices of simulated mlx5 adapters: their sysfs, their GUIDs, and NETLINK_RDMA.

    rdma = Rdma(simulation)  # before the manager starts
    adapter = rdma.add("mlx5", "port0", count=2)

To attach a claim with `rdma`, netnsd must run in the simulation, too. No device can move.
"""

import dataclasses
import itertools
import os
import shutil
import socket
import types
from errno import EEXIST

import adapter_kernel
import netlink_bytes as nl

NETLINK_RDMA = 20
# rdma/rdma_netlink.h
GET, SET, SYS_GET = ((5 << 10) + command for command in (1, 2, 6))
INDEX, NAME, NETNS_MODE, PROTOCOL = 1, 2, 66, 67


def guid_of_mac(mac):
    """node_guid_gen_from_mac(), mlx5/core/eswitch.c. It does so for all zeros, too."""
    return int.from_bytes(mac[:3] + b"\xff\xfe" + mac[3:], "big")


def stand_in_of(call):
    """The inode of the call's socket, if that stands in for one of NETLINK_RDMA."""
    with call.socket() as sock:
        is_stand_in = (sock.family, sock.proto) == (socket.AF_NETLINK, socket.NETLINK_USERSOCK)
        return os.fstat(sock.fileno()).st_ino if is_stand_in else None


@dataclasses.dataclass
class Device:
    index: int
    name: str
    guid: int
    protocol: str
    uverbs: int


class Rdma:
    def __init__(self, simulation):
        self.simulation, self.tree = simulation, simulation.tree
        self.is_exclusive = False
        self.ignores_ports = False  # a function starts with the GUID 0 whatever its port has
        self.adapters = []
        self.devices = {}  # by PCI address
        self.guids_of_macs = {}  # the node GUID that an Ethernet port has, by PCI address
        self.written = []  # each GUID that was set at a port of InfiniBand
        self.indexes = itertools.count(1)
        self.tree.write("devices/virtual/misc/rdma_cm/dev", "10:121")
        trap = simulation.kernel.trap
        trap.catch_sockets()
        trap.handle = self._handle
        self._uevent, simulation.uevent = simulation.uevent, self._follow_driver

    def add(self, *arguments, **more):
        """As Simulation.add()."""
        with self.simulation.lock:
            adapter = self.simulation.add(*arguments, **more)
            self.adapters.append(adapter)
            store = adapter.driver.store

            def store_guid(function, what, value):
                store(function, what, value)
                if what == "mac":  # mlx5_esw_set_vport_mac_locked(), eswitch.c
                    self.guids_of_macs[function.address] = guid_of_mac(value)
                if what.endswith("guid"):
                    self.written.append(value)

            adapter.driver.store = store_guid
            self._create(adapter, guid_of_mac(adapter.mac))
            for function in adapter.functions:
                self._start(function)
            return adapter

    def guid(self, function):
        """That programs see."""
        return self.devices[function.address].guid

    def restart(self, function):
        """Its RDMA device starts again, with the GUID that the port has now."""
        with self.simulation.lock:
            self._follow_driver("bind", "pci", function.address)

    # --- sysfs

    def _start(self, function):
        """The GUID is read only now: init_node_data(), drivers/infiniband/hw/mlx5/main.c."""
        guid = function.port.node_guid or self.guids_of_macs.get(function.address, 0)
        self._create(function, 0 if self.ignores_ports else guid)

    def _create(self, cable, guid):
        taken = {device.name for device in self.devices.values()}
        name = next(n for number in itertools.count() if (n := f"mlx5_{number}") not in taken)
        protocol = "ib" if cable.adapter.driver.is_infiniband else "roce"
        used = {device.uverbs for device in self.devices.values()}
        uverbs = next(number for number in itertools.count() if number not in used)
        self.devices[cable.address] = Device(next(self.indexes), name, guid, protocol, uverbs)
        files = {
            f"infiniband/{name}/node_guid": guid.to_bytes(8, "big").hex(":", 2),
            f"infiniband_verbs/uverbs{uverbs}/ibdev": name,
        }
        self.tree.set(cable.address, **files)

    def _follow_driver(self, action, subsystem, address):
        functions = {f.address: f for adapter in self.adapters for f in adapter.functions}
        if subsystem == "pci" and self.devices.pop(address, None) and action != "remove":
            for name in ("infiniband", "infiniband_verbs"):
                shutil.rmtree(self.tree.dir(address) / name)
        if action == "remove" and subsystem == "pci":
            self.guids_of_macs.pop(address, None)
        if action == "bind" and address in functions and functions[address].driver == "mlx5_core":
            self._start(functions[address])
        for adapter in self.adapters:
            if action == "bind" and address == adapter.address:
                self._create(adapter, guid_of_mac(adapter.mac))
        self._uevent(action, subsystem, address)

    # --- netlink

    def _handle(self, call):
        kernel = self.simulation.kernel
        if call.name == "socket":
            family, _, protocol = (argument & 0xFFFFFFFF for argument in call.arguments[:3])
            if (family, protocol) != (socket.AF_NETLINK, NETLINK_RDMA):
                return None
            callers = types.SimpleNamespace(path=f"/proc/{call.pid}/ns/net")
            with nl.open_in(callers, socket.NETLINK_USERSOCK, groups=None) as stand_in:
                return call.give(stand_in.fileno())
        if call.name == "getsockopt":
            level, option = (argument & 0xFFFFFFFF for argument in call.arguments[1:3])
            if (level, option) != (socket.SOL_SOCKET, socket.SO_PROTOCOL) or not stand_in_of(call):
                return None
            call.write(call.arguments[3], nl.words(NETLINK_RDMA))
            return 0
        if call.name == "sendmsg" and (inode := stand_in_of(call)):
            talk = kernel.conversations.setdefault(inode, adapter_kernel.Conversation())
            address, size = kernel._buffer(call)
            request = next(nl.messages(call.read(address, size)))
            talk.waiting.extend(map(bytes, self._answers(request)))
            return size
        return (yield from kernel.handle(call))

    def _answers(self, request):
        """drivers/infiniband/core/nldev.c"""

        def answer(attributes, flags=0):
            body = b"".join(nl.attribute(*pair) for pair in attributes.items())
            return request.answer(request.type, body, flags)

        if request.type == SYS_GET:
            return [answer({NETNS_MODE: bytes([not self.is_exclusive])}), request.acknowledgement()]
        if request.type == SET:
            asked = nl.attributes(request.body)
            error = self._rename(nl.number(asked[INDEX]), nl.text(asked[NAME]))
            return [request.acknowledgement(error)]
        listed = [
            {
                INDEX: nl.words(device.index),
                NAME: nl.terminated(device.name),
                PROTOCOL: nl.terminated(device.protocol),
            }
            for device in self.devices.values()
            if request.type == GET
        ]
        done = request.answer(nl.DONE, nl.words(0), nl.MULTI)
        return [*(answer(attributes, nl.MULTI) for attributes in listed), done]

    def _rename(self, index, name):
        if any(device.name == name for device in self.devices.values()):
            return EEXIST
        address, device = next(item for item in self.devices.items() if item[1].index == index)
        directory = self.tree.dir(address) / "infiniband"
        (directory / device.name).rename(directory / name)
        device.name = name
        return 0
