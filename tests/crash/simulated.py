# SPDX-License-Identifier: Apache-2.0
"""Managers of managers.py whose requests lib/adapter_kernel.py sees: dmgr-sriov on a simulated
adapter (lib/adapters.py), and dmgr-macvlan."""

import contextlib
import functools
import pathlib
import struct
import tempfile

import managers
import netclaim as nc
import nsfd
import procs
import world
from adapter_drivers import DRIVERS
from adapters import Simulation
from crash_runtime import check_inside

COUNT = 3
ADDRESSES = [f"0000:3b:02.{index}" for index in range(COUNT)]
MAC = "02:00:00:00:0f:01"
KEPT = ("ifname", "address", "mtu", "ifalias")


class Trapped(managers.Manager):
    """Runs in a simulation, which has no adapter yet."""

    stack = simulation = None

    def wrap(self, host):
        self.stack = contextlib.ExitStack()
        directory = self.stack.enter_context(tempfile.TemporaryDirectory(dir=procs.MEMORY))
        wire = self.stack.enter_context(nsfd.Netns())
        self.simulation = self.stack.enter_context(Simulation(pathlib.Path(directory), host, wire))
        self.kernel = self.simulation.kernel
        return self.simulation.via

    def unwrap(self):
        self.stack.close()


class Children(Trapped, managers.Children):
    """Their parent can be deleted, and created again."""

    losses = ("parent",)

    def lose(self, _what, _devices):
        world.configure(self.simulation.node, "link delete lan")

    def regain(self, _what, _devices):
        self.equip(functools.partial(check_inside, self.simulation.node))


class Simulated(Trapped):
    """Functions that are up on the host. A claim gives each a VLAN, and one a MAC address."""

    name = program = "dmgr-sriov"
    physical = own_host = resets = verifies = True
    losses = ("functions", "driver")
    devices = tuple(address.replace(":", "-").replace(".", "-") for address in ADDRESSES)

    def __init__(self, driver):
        self.driver = driver
        self.has_ports = DRIVERS[driver].eswitch != "switchdev"
        self.adapter = self.arguments = None
        self.renewed = set()  # devices with a new link, which is down unless a free has restored it
        self.original = {}  # device -> (link, port)

    def configuration(self):
        pools = [
            {"name": device, "filter": {"pciAddrs": [address]}}
            for device, address in zip(self.devices, ADDRESSES, strict=True)
        ]
        return nc.config({"sriov": {"enabled": True}}, pools)

    def clear(self):
        """The namespace and its adapter are new ones."""

    def wrap(self, host):
        via = super().wrap(host)
        self.adapter = self.simulation.add(self.driver, "port0", COUNT)
        self.renewed = set(self.devices)
        self.refresh()
        self.arguments = ("--sysfs-root", self.simulation.tree.path)
        return via

    def refresh(self):
        if names := [f.name for f in self.adapter.functions if f.device in self.renewed]:
            world.configure(self.simulation.node, *(f"link set {name} up" for name in names))
        self.renewed = set()

    def lose(self, what, devices):
        """All functions are removed, as by sriov_numvfs, or the driver of some is unbound."""
        self.renewed |= set(devices)
        with self.simulation.lock:
            for function in [f for f in self.adapter.functions if f.device in devices]:
                if what == "functions":
                    self.adapter.remove_function(function)
                else:
                    function.bind(None)

    def regain(self, what, devices):
        """A new function has the address of the old one, so a free has only one right result."""
        with self.simulation.lock:
            for device in devices:
                if what == "functions":
                    function = self.adapter.add_function()
                    function.port = self.original[device][1].copy()
                else:
                    function = self.adapter.functions[self.devices.index(device)]
                if not function.driver:
                    function.bind(function.override or self.adapter.driver.vf_driver)
                if not function.exists:
                    function.mac = bytes.fromhex(
                        self.original[device][0]["address"].replace(":", "")
                    )
                    function.make_link()

    def parameters(self, number):
        vlan = {"vlan": 100 + number} if self.has_ports else {}
        return vlan | ({"vf": {"mac": MAC}} if number == 1 else {})

    def _function(self, link):
        found = (f for f in self.adapter.functions if f.far_index == link.get("link_index"))
        return next(found, None)

    def is_device(self, link):
        return bool(self._function(link))

    def device_named(self, link, _pod_names=()):
        return self._function(link).device

    @staticmethod
    def settled(link):
        return {key: link.get(key) for key in KEPT} | {"up": "UP" in link["flags"]}

    def remember(self):
        for function in self.adapter.functions:
            link = dict.fromkeys(KEPT) | {"ifname": function.name, "mtu": 1500, "up": True}
            link["address"] = function.mac.hex(":")
            self.original[function.device] = link, function.port.copy()

    def _unlike(self, link, wanted):
        now = self.settled(link)
        if self.device_named(link) in self.renewed and wanted["up"]:
            now["up"] = True
        return "".join(f", with {k} {now[k]}, not {v}" for k, v in wanted.items() if now[k] != v)

    def unlike_free(self, device, link, _links):
        was, port = self.original[device]
        now = self._function(link).port
        return self._unlike(link, was) + ("" if now == port else f", with {now}, not {port}")

    def unlike_prepared(self, device, link, links):
        parameters = self.parameters(self.devices.index(device))
        wanted = {key: self.original[device][0][key] for key in ("ifname", "mtu", "address")}
        wanted |= {"up": not parameters} | ({"address": MAC} if "vf" in parameters else {})
        return self._unlike(link, wanted) + self.unlike_attached(device, links)

    def unlike_attached(self, device, _links):
        number = self.devices.index(device)
        vlan, wanted = self.adapter.functions[number].port.vlan[0], self.parameters(number)
        return "" if vlan == wanted.get("vlan", 0) else f", in VLAN {vlan}"

    def lack_of_port(self, device, wishes):
        number = self.devices.index(device)
        port, parameters = self.adapter.functions[number].port, self.parameters(number)
        vf = parameters.get("vf", {}) | (wishes.parameters.get("vf", {}) if wishes else {})
        wanted = {"vlan": parameters.get("vlan", 0), **vf}
        now = {
            "vlan": port.vlan[0],
            "mac": port.mac.hex(":"),
            "trust": bool(port.trust),
            "maxTxRate": port.rates[1],
        }
        lacks = [
            f"{key} {now[key]}, not {value}" for key, value in wanted.items() if now[key] != value
        ]
        return f"its port has {'; '.join(lacks)}" if lacks else None


class Bound(Simulated):
    """The same of ice, in pools that bind them to vfio-pci."""

    binds = True

    def __init__(self):
        super().__init__("ice")

    def configuration(self):
        configuration = super().configuration()
        for pool in configuration["spec"]["pools"]:
            pool |= {"driver": "vfio-pci", "resourceName": f"example.com/{pool['name']}"}
        return configuration

    def wrap(self, host):
        via = super().wrap(host)
        self.draplugind_arguments = self.arguments
        return via

    def snapshot(self):
        return [(f.driver, f.override, repr(f.port)) for f in self.adapter.functions]

    def unlike_bound(self, device):
        """How it differs from a prepared one; "": not at all."""
        number = self.devices.index(device)
        function, own = self.adapter.functions[number], self.original[device][1].mac.hex(":")
        mac = self.parameters(number).get("vf", {"mac": own})["mac"]
        now = function.driver, function.port.mac.hex(":"), function.port.is_locked
        unlike = "" if now == ("vfio-pci", mac, True) else f", with {now}"
        return unlike + self.unlike_attached(device, ())

    def unlike_free(self, device, link, links):
        override = self._function(link).override
        return super().unlike_free(device, link, links) + (override and f", kept for {override}")


class WithoutGuids(Simulated):
    """Functions of InfiniBand, which get a GUID and a new bind in each walk. One claim sets it."""

    def __init__(self):
        super().__init__("mlx5")
        self.driver, self.has_ports = "mlx5-infiniband", False

    def configuration(self):
        configuration = super().configuration()
        for pool in configuration["spec"]["pools"]:
            pool["offer"] = ["infiniBandFunctions"]
        return configuration

    def refresh(self):
        super().refresh()
        with self.simulation.lock:
            for function in self.adapter.functions:
                function.guid = function.port.node_guid = function.port.port_guid = 0

    def parameters(self, number):
        return {"vf": {"guid": f"{MAC}:00:01"}} if number == 1 else {}

    def as_simulated(self, network_data):
        """The link is a veth, and has the address of IPoIB only in adapter_kernel.py."""
        mac = network_data["hardwareAddress"]
        (function,) = (f for f in self.adapter.functions if f.mac.hex(":") == mac)
        address = struct.pack("!IQQ", function.last.index, 0xFE80 << 48, function.guid)
        return network_data | {"hardwareAddress": address.hex(":")}

    def unlike_free(self, device, link, _links):
        function = self._function(link)
        is_of_claim = function.guid.to_bytes(8, "big").hex(":").startswith(MAC)
        unlike = self._unlike(link, self.original[device][0])
        return unlike + (", with the claim's GUID" if is_of_claim else "")

    def unlike_prepared(self, device, link, links):
        wanted = {key: self.original[device][0][key] for key in ("ifname", "mtu", "up")}
        wanted["up"] &= not self.parameters(self.devices.index(device))
        return self._unlike(link, wanted) + self.unlike_attached(device, links)

    def unlike_attached(self, device, _links):
        function = self.adapter.functions[self.devices.index(device)]
        guids = function.guid, function.port.node_guid, function.port.port_guid
        return "" if all(guids) and len(set(guids)) == 1 else f", with the GUIDs {guids}"


class BoundForMultus(Bound):
    """As for KubeVirt. netclaim attaches nothing, and the CNI plugin finds no link to move."""

    by_cni, without = True, ("cni", "jam")

    def configuration(self):
        configuration = super().configuration()
        for pool in configuration["spec"]["pools"]:
            pool["attach"] = "multus"
        return configuration


KINDS = {driver: functools.partial(Simulated, driver) for driver in DRIVERS}
