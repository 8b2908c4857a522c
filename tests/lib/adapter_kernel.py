# SPDX-License-Identifier: Apache-2.0
"""The kernel as a program sees it on a node with the adapters of adapters.py.

Requests that a driver would serve are answered here, with what adapter_drivers.py says. All others
go to the real kernel, and its answers about the simulated links are edited: they are devices of the
PCI bus then, and a port lists its functions.
"""

import collections
import os
import socket
import struct
import time
from errno import EBUSY, EINVAL, EIO, ENODEV, EOPNOTSUPP, ERANGE

import netlink_bytes as nl
from adapter_drivers import DETACHED, DOT1Q
from syscall_trap import Trap

SIOCETHTOOL = 0x8946
ETHTOOL_HEAD = 24  # bytes of a request that a driver gets: struct ethtool_rxfh
MSGHDR = struct.Struct("PIPNPNi")  # name and its length, vector and its length, control, flags
# IFLA_VF_* of linux/if_link.h
VF_INFO, VF_MAC, VF_VLAN, VF_RATE, VF_VLAN_LIST = 1, 1, 2, 6, 12
VF_NUMBERS = {4: "spoof_check", 5: "link_state", 9: "trust"}
VF_GUIDS = {10: "node_guid", 11: "port_guid"}
GUID = struct.Struct("=I4xQ")  # struct ifla_vf_guid
VF_STATS = 8
VF_COUNTERS = {
    "rx_packets": 0,
    "tx_packets": 1,
    "rx_bytes": 2,
    "tx_bytes": 3,
    "rx_dropped": 7,
    "tx_dropped": 8,
}
FILTER_VF, FILTER_SKIP_STATS = 1, 8
# generic netlink: linux/genetlink.h, linux/devlink.h, linux/ethtool_netlink.h
CONTROL, FAMILY_ID, FAMILY_NAME = 0x10, 1, 2
DEVLINK, PORT_GET, ESWITCH_GET = 0x3F0, 5, 29
DEVICE_NAME, PORT_IFINDEX, ESWITCH_MODE, PORT_FLAVOUR = 2, 6, 25, 77
ETHTOOL_HEADER, ETHTOOL_NAME = 1, 2
GENERIC_HEAD = bytes([1, 1, 0, 0])


def describe_function(index, port, is_infiniband, counters):
    """rtnl_fill_vfinfo(), net/core/rtnetlink.c. counters: None if they are not asked for."""
    vlan, qos, protocol = port.vlan
    tag = nl.words(index, vlan, qos)
    parts = {
        VF_MAC: nl.words(index) + port.mac.ljust(32, b"\0"),
        VF_VLAN: tag,
        VF_RATE: nl.words(index, *port.rates),
        **{kind: nl.words(index, getattr(port, name)) for kind, name in VF_NUMBERS.items()},
        VF_VLAN_LIST: nl.attribute(1, tag + struct.pack("!H2x", protocol)),
    }
    if counters is not None:
        parts[VF_STATS] = b"".join(
            nl.attribute(kind, struct.pack("=Q", counters.get(name, 0)))
            for name, kind in VF_COUNTERS.items()
        )
    if is_infiniband:
        parts |= {kind: GUID.pack(index, getattr(port, name)) for kind, name in VF_GUIDS.items()}
    return nl.attribute(VF_INFO, b"".join(nl.attribute(*pair) for pair in parts.items()))


def requested_settings(info):
    """(function's index, field of its port, value): do_setvfinfo(), net/core/rtnetlink.c"""
    for kind, value in nl.attributes(info).items():
        if kind == VF_MAC:
            yield nl.number(value), "mac", value[4:10]
        elif kind == VF_VLAN:
            yield nl.number(value), "vlan", (*struct.unpack_from("=II", value, 4), DOT1Q)
        elif kind == VF_VLAN_LIST:
            index, vlan, qos = struct.unpack_from("=III", value, 4)
            yield index, "vlan", (vlan, qos, *struct.unpack_from("!H", value, 16))
        elif kind in VF_GUIDS:
            yield nl.number(value), VF_GUIDS[kind], GUID.unpack(value)[1]
        elif kind == VF_RATE:
            yield nl.number(value), "rates", struct.unpack_from("=II", value, 4)
        else:
            yield nl.number(value), VF_NUMBERS[kind], nl.number(value[4:])


class Conversation:
    """A netlink socket of the program."""

    def __init__(self):
        self.waiting = collections.deque()  # datagrams that the program has yet to read
        self.request = None  # the last one
        self.refusal = 0  # replaces the kernel's acknowledgement


class Failure:
    """One request of the program fails with `error`, after `at` others that count."""

    def __init__(self, at, error, counts=lambda: True):
        self.at, self.error, self.counts = at, error, counts
        self.request = None  # a description of the one that has failed

    def error_of(self, request):
        if self.request or not self.counts():
            return 0
        self.at -= 1
        self.request = request if self.at < 0 else None
        return self.error if self.request else 0


class Kernel:
    def __init__(self, directory, simulation):
        self.simulation = simulation
        self.conversations = {}  # by the socket's inode
        self.paths = []  # that the program has opened, and links that it has read
        self.failure = None  # a Failure, of a netlink request, an ethtool ioctl or a write to sysfs
        self.trap = Trap(directory, self.handle)

    def handle(self, call):
        self.simulation.catch_up()
        return (yield from getattr(self, f"_{call.name}")(call))

    def _planned_error(self, request):
        failure = self.failure
        return failure.error_of(request) if failure else 0

    def _cable_named(self, name):
        return next((c for c in self.simulation.cables.values() if c.name == name), None)

    @staticmethod
    def _is_detached(cable):
        if hasattr(cable, "port"):
            return cable.adapter.driver.is_detached(cable)
        return bool(cable) and cable.adapter.driver.port_is_detached(cable.adapter)

    # --- sysfs

    def _readlinkat(self, call):
        yield from ()
        self.paths.append(call.text(call.arguments[1]))

    def _openat(self, call):
        """A read of sriov_numvfs waits for a write: sriov_numvfs_show(), drivers/pci/iov.c."""
        path = call.text(call.arguments[1])
        self.paths.append(path)
        if path.endswith("sriov_numvfs"):
            whole = f"{call.path_of_fd()}/{path}"
            while any(a.is_creating and a.address in whole for a in self.simulation.adapters):
                yield 0.01

    def _write(self, call):
        directory, _, name = call.path_of_fd().rpartition("/")
        if name not in ("sriov_numvfs", "unbind", "drivers_probe", "driver_override"):
            return None
        text = call.read(call.arguments[1], call.arguments[2]).decode()
        if error := self._planned_error(f"write to {name}"):
            return -error
        if name == "sriov_numvfs":
            (adapter,) = (a for a in self.simulation.adapters if directory.endswith(a.address))
            return -(yield from self._create(adapter, int(text))) or len(text)
        address = directory.rpartition("/")[2] if name == "driver_override" else text
        function = next((c for c in self.simulation.cables.values() if c.address == address), None)
        if not function:
            return -ENODEV
        while function.is_locked:  # device_lock()
            yield 0.01
        function.is_locked = True
        try:
            return -(yield from getattr(self, f"_{name}")(function, text)) or len(text)
        finally:
            function.is_locked = False

    @staticmethod
    def _driver_override(function, text):
        yield from ()
        function.override = text.strip()
        return 0

    @staticmethod
    def _unbind(function, _):
        while function.is_open:  # vfio_unregister_group_dev(), drivers/vfio/vfio_main.c
            yield 0.01
        function.resets += 1
        function.bind(None)
        return 0

    def _drivers_probe(self, function, _):
        """It succeeds also if no driver takes the function: drivers_probe_store(), bus.c."""
        adapter = function.adapter
        wanted = function.override or adapter.driver.vf_driver
        began = time.monotonic()
        while time.monotonic() < began + adapter.probe_seconds:  # a test may shorten it
            yield 0.02
        if not function.driver and wanted not in adapter.refusing_drivers:
            function.bind(wanted)
            link = self._make_link(function, bool(function.override))
            self.trap.spawn(link, seconds=adapter.driver.link_seconds)
        return 0

    @staticmethod
    def _make_link(function, is_new=False):
        yield from ()
        function.make_link(is_new)

    def _create(self, adapter, count):
        """sriov_numvfs_store(), drivers/pci/iov.c: it succeeds with fewer functions, too."""
        driver = adapter.driver
        while adapter.is_creating:
            yield 0.01
        if adapter.functions:
            return 0 if count == len(adapter.functions) else EBUSY
        if count > 64:
            return ERANGE
        if driver.needs_port_up and not adapter.is_up:
            return 0
        adapter.is_creating = True
        for _ in range(min(count, adapter.most_functions)):
            began = time.monotonic()
            while time.monotonic() < began + driver.function_seconds:  # a test may shorten it
                yield 0.02
            self.trap.spawn(self._make_link(adapter.add_function()), seconds=driver.link_seconds)
        yield 0
        adapter.is_creating = False
        return 0

    def _ioctl(self, call):
        yield from ()
        if call.arguments[1] & 0xFFFFFFFF != SIOCETHTOOL:
            return None
        if error := self._planned_error("ethtool ioctl"):
            return -error
        cable = self._cable_named(call.text(call.arguments[2]))
        if self._is_detached(cable):
            return -DETACHED
        (data,) = struct.unpack("P", call.read(call.arguments[2] + 16, struct.calcsize("P")))
        answer = cable and cable.adapter.driver.ethtool(cable, call.read(data, ETHTOOL_HEAD))
        if answer is None or isinstance(answer, int):
            return answer and -answer
        call.write(data, answer)
        return 0

    # --- netlink

    @staticmethod
    def _buffer(call):
        """Address and size of the first buffer of the call's struct msghdr."""
        vector = MSGHDR.unpack(call.read(call.arguments[1], MSGHDR.size))[2]
        return struct.unpack("PN", call.read(vector, struct.calcsize("PN")))

    def _sendmsg(self, call):
        with call.socket() as sock:
            if sock.family != socket.AF_NETLINK:
                return None
            talk = self.conversations.setdefault(os.fstat(sock.fileno()).st_ino, Conversation())
            address, size = self._buffer(call)
            request = talk.request = next(nl.messages(call.read(address, size)))
            if error := self._planned_error(f"netlink {sock.proto}, type {request.type}"):
                talk.waiting.append(bytes(request.acknowledgement(error)))
                return size
            if sock.proto != socket.NETLINK_ROUTE:
                answers = self._generic(request)
                talk.waiting.extend(map(bytes, answers or ()))
                return size if answers else None
            if request.type not in (nl.SETLINK, nl.NEWLINK):
                return None
            change = nl.Link(request.body)
            cable = self.simulation.cable_of(nl.get_link(sock, change.index, change.name))
        if not cable:
            return None
        error = yield from self._change(cable, change)
        if error is None:
            return None
        if nl.NET_NS_FD in change.attributes and hasattr(cable, "port"):
            # do_setlink(), net/core/rtnetlink.c, has moved the link when its driver refuses
            call.write(address + nl.HEADER.size + 8, bytes(8))  # ifi_flags, ifi_change
            talk.refusal = error
            return None
        talk.waiting.append(bytes(request.acknowledgement(error)))
        return size

    def _change(self, cable, change):
        """Returns an errno, 0 if it is done, or None if it is left to the real kernel."""
        adapter, wanted = cable.adapter, change.attributes
        driver = adapter.driver
        if cable is adapter and nl.VFINFO_LIST in wanted:
            return (yield from self._set_port(adapter, wanted[nl.VFINFO_LIST]))
        if nl.ADDRESS in wanted and not driver.sets_mac:
            return EOPNOTSUPP  # netif_set_mac_address(), net/core/dev.c
        if not hasattr(cable, "port"):
            return EINVAL if nl.NET_NS_FD in wanted and driver.eswitch == "switchdev" else None
        was_up, moves = bool(cable.last.flags & nl.IFF_UP), nl.NET_NS_FD in wanted
        sets_up = change.change & nl.IFF_UP
        if was_up and (moves or (sets_up and not change.flags & nl.IFF_UP)):
            yield from driver.close(cable)
        opens = sets_up and change.flags & nl.IFF_UP and (moves or not was_up)
        if driver.is_detached(cable) and (opens or nl.ADDRESS in wanted or nl.MTU in wanted):
            return DETACHED
        if nl.ADDRESS in wanted:
            if error := driver.set_own_mac(cable, wanted[nl.ADDRESS]):
                return error
            cable.mac = wanted[nl.ADDRESS]
            cable.connect()
        return (driver.open(cable) or None) if opens else None

    @staticmethod
    def _set_port(adapter, functions):
        for index, what, value in requested_settings(nl.attributes(functions)[VF_INFO]):
            if index >= len(adapter.functions) or (what == "rates" and 0 < value[1] < value[0]):
                return EINVAL
            function = adapter.functions[index]
            if error := (yield from adapter.driver.set(function, what, value)):
                return error
            function.connect()
        return 0

    def _generic(self, request):
        """The answers; None: the real kernel has them."""
        asked = nl.attributes(request.body[4:])

        def answer(kind, attributes, flags=0):
            body = b"".join(nl.attribute(*pair) for pair in attributes.items())
            return request.answer(kind, GENERIC_HEAD + body, flags)

        if request.type == CONTROL:
            if nl.text(asked[FAMILY_NAME]) != "devlink":
                return None
            family = answer(CONTROL, {FAMILY_ID: struct.pack("=H", DEVLINK)})
            return [family, request.acknowledgement()]
        if request.type != DEVLINK:
            name = nl.attributes(asked.get(ETHTOOL_HEADER, b"")).get(ETHTOOL_NAME, b"?")
            is_detached = self._is_detached(self._cable_named(nl.text(name)))
            return [request.acknowledgement(DETACHED)] if is_detached else None
        named = nl.text(asked.get(DEVICE_NAME, b""))
        adapters = [a for a in self.simulation.adapters if a.driver.eswitch and a.address == named]
        if request.body[0] == PORT_GET:
            ports = [
                {PORT_IFINDEX: nl.words(a.last.index), PORT_FLAVOUR: bytes(2)} for a in adapters
            ]
            done = request.answer(nl.DONE, nl.words(0), nl.MULTI)
            return [*(answer(DEVLINK, port, nl.MULTI) for port in ports), done]
        if request.body[0] != ESWITCH_GET or not adapters:
            return [request.acknowledgement(EIO)]
        mode = struct.pack("=H", adapters[0].driver.eswitch == "switchdev")
        return [answer(DEVLINK, {ESWITCH_MODE: mode}), request.acknowledgement()]

    def _recvmsg(self, call):
        talk = self.conversations.get(os.stat(f"/proc/{call.pid}/fd/{call.fd}").st_ino)
        if not talk:
            return None
        if not talk.waiting:
            with call.socket() as sock:
                if sock.proto != socket.NETLINK_ROUTE:
                    return None
                datagram = sock.recv(1 << 16, socket.MSG_DONTWAIT)
            edited = []
            for message in nl.messages(datagram):
                edited.append(bytes((yield from self._edit(talk, message))))
            talk.waiting.append(b"".join(edited))
        return self._deliver(call, talk)

    def _deliver(self, call, talk):
        flags, at = call.arguments[2], call.arguments[1]
        datagram = talk.waiting[0] if flags & socket.MSG_PEEK else talk.waiting.popleft()
        address, size = self._buffer(call)
        call.write(address, datagram[:size])
        name, _, vector, count, control, _, _ = MSGHDR.unpack(call.read(at, MSGHDR.size))
        kernel = struct.pack("=H10x", socket.AF_NETLINK)
        call.write(name, kernel)
        is_cut = socket.MSG_TRUNC if len(datagram) > size else 0
        call.write(at, MSGHDR.pack(name, len(kernel), vector, count, control, 0, is_cut))
        return len(datagram) if flags & socket.MSG_TRUNC else min(len(datagram), size)

    def _edit(self, talk, message):
        if message.type == nl.ERROR and talk.refusal:
            refusal, talk.refusal = talk.refusal, 0
            return message if nl.number(message.body) else talk.request.acknowledgement(refusal)
        link = nl.Link(message.body) if message.type == nl.NEWLINK else None
        cable = self.simulation.cable_of(link)
        if not cable:
            return message
        link = nl.Link(message.body)
        for kind in (nl.LINKINFO, nl.LOWER, nl.LINK_NETNSID):
            del link.attributes[kind]
        link.attributes[nl.PARENT_NAME] = nl.terminated(cable.address)
        if cable.adapter.driver.is_infiniband and hasattr(cable, "port"):  # RFC 4391, 9.1.1
            queue_pair = link.index.to_bytes(4, "big")
            link.attributes[nl.ADDRESS] = queue_pair + struct.pack("!QQ", 0xFE80 << 48, cable.guid)
        if cable.port_name:
            link.attributes[nl.PORT_NAME] = nl.terminated(cable.port_name)
            link.attributes[nl.SWITCH_ID] = nl.words(cable.adapter.far_index)
        mask = nl.Link(talk.request.body).attributes.get(nl.EXT_MASK, bytes(4))
        if cable is cable.adapter and nl.number(mask) & FILTER_VF:
            link.attributes[nl.NUM_VF] = nl.words(len(cable.functions))
        if nl.NUM_VF in link.attributes and cable.adapter.driver.has_ports:
            cable.listings += 1
            listed = b""
            for function in list(cable.functions):
                if port := (yield from cable.driver.get(function)):
                    counters = None if nl.number(mask) & FILTER_SKIP_STATS else function.counters
                    listed += describe_function(
                        function.index, port, cable.driver.is_infiniband, counters
                    )
            link.attributes[nl.VFINFO_LIST] = listed
        return nl.Message(message.type, message.flags, message.seq, bytes(link))
