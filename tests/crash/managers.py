# SPDX-License-Identifier: Apache-2.0
"""The device managers that walks go with: how each is started and configured, which devices it has, and
what their links look like.

    manager = Dummy()                 dummy links, in a network namespace made for the node
    manager = Dummy(STAND_IN)         ifb links instead, where the kernel makes no dummy ones
    manager = Ports()                 the same, which statd takes for a port with virtual functions
    manager = Children()              macvlan links, which exist only in pods
    manager = BridgePorts()           veths on a bridge that has no other port
    manager = Bonded()                dummy links, of which each claim makes a bond
    manager = Nics()                  the real adapters whole
    manager = Sriov()                 functions of real adapters
    manager = Rdma()                  the same with RDMA devices
    manager = RxQueue()               receive queues of one adapter, which are reserved
    manager = LeasedRxQueue()         and leased to the pods' interfaces, which few kernels and adapters can

Each device is a pool of its own, so that a command can ask for it.
"""
import contextlib
import json
import os
import pathlib
import subprocess

import netclaim as nc
import netdev_queues
import procs
import sriovlib
import workloads
from netclaim import STAND_IN  # noqa: F401 (also of those who import this module)
from world import add_pod_network


class Manager:
    """What most managers need not care for."""
    shared = False  # several claims have the same device at once
    by_cni = False  # Multus has a CNI plugin move its devices
    has_ports = False  # its devices are virtual functions
    resets = False  # its adapter can be reset
    parts = {}  # virtual function -> the port that it is a part of, where claims can have the whole port, too
    amend = None  # changes messages of the manager, before statd has them
    statd_arguments = draplugind_arguments = ()
    in_pod = False  # its links are made in the pod
    binds = False  # its devices have no link while they are prepared
    bonds = False  # the devices of a claim are one bond in the pod
    verifies = False  # it notices a link that is not in its pod
    losses = ()  # what the kernel can take from it, and give back: lose() and regain()
    kernel = None  # the adapter_kernel.Kernel that answers its requests, and can fail one
    without = ()  # kinds of the model walk's steps that it cannot have

    def equip(self, check):
        """Makes what the host has before its daemons start; check runs a command there."""

    def wrap(self, _host):
        """The command through which the manager is started, inside the node's network namespace."""
        return []

    def unwrap(self):
        """Ends what that has begun."""

    def refresh(self):
        """Before a walk: undoes what the losses of the one before have changed."""

    def as_simulated(self, network_data):
        """What a link in a pod has, as the manager sees it."""
        return network_data

    def lack_of_port(self, _device, _wishes):
        """Which setting of a claim the port of a prepared device does not have; None: none is known."""

    @staticmethod
    def snapshot():
        """What the host's links have beside what `ip link` shows: those that are made for a claim have nothing."""

    def connect(self, netns):
        """Makes what the pod's network makes before the sandbox is reported."""
        add_pod_network(netns)

    def disconnect(self, netns):
        """And deletes it."""


class Dummy(Manager):
    name = "dmgr-dummy"
    arguments = ()
    physical = False  # a device is a link as long as it is prepared, and no longer
    own_host = True  # the node's network namespace is made for it
    kinds = ("dummy", "ifb")

    def __init__(self, program="dmgr-dummy", count=3):
        self.program = program
        self.devices = tuple(f"dummy{n}" for n in range(count))

    def configuration(self):
        return nc.config({"dummy": {"enabled": True, "count": len(self.devices)}},
                        [{"name": device, "filter": {"ifNames": [device]}} for device in self.devices])

    @staticmethod
    def parameters(_number):
        """A claim's, for the device of this number, besides its name in the pod."""
        return {}

    def is_device(self, link):
        return link.get("linkinfo", {}).get("info_kind") in self.kinds

    def device_named(self, link, pod_names=()):
        """The device whose link this is, by its name on the host or in a pod; None: it cannot be said."""
        name = link["ifname"]
        if name in self.devices:
            return name
        return self.devices[pod_names.index(name)] if name in pod_names else None

    def clear(self):
        """Before a node is made: the namespace is a new one."""

    def remember(self):
        """The host's links before any claim: there are none."""

    @staticmethod
    def settled(link):
        """Without what may differ from one look to the next."""
        return link

    def unlike_free(self, _device, _link, _links):
        """How a link on the host differs from what it was before any claim; "": not at all."""
        return ", though nothing holds it"

    def unlike_prepared(self, _device, _link, _links):
        """The same for one that is prepared."""
        return ""

    def unlike_attached(self, _device, _links):
        """The same for what of it stays on the host."""
        return ""


class Children(Dummy):
    """macvlan links on one parent."""
    name = "dmgr-macvlan"
    kinds = ("macvlan",)
    in_pod = verifies = True

    def __init__(self):
        super().__init__(self.name)
        self.devices = tuple(f"lan-{n}" for n in range(3))

    def configuration(self):
        return nc.config({"macvlan": {"enabled": True, "ifaces": [{"parentIfName": "lan", "count": len(self.devices)}]}},
                         [{"name": device, "filter": {"ifNames": [device.replace("-", ".")]}} for device in self.devices])

    def equip(self, check):
        check("sh", "-ec", "ip link delete lan || true; ip link add lan type veth peer name wire; "
                           "for end in lan wire; do ip link set $end addrgenmode none up; done; ip link show lan")

    @staticmethod
    def settled(link):
        return {key: link.get(key) for key in ("ifname", "address", "mtu", "ifalias", "master")}


class BridgePorts(Children):
    """veths on a bridge without other ports, which would take their address and lose its MTU with them."""
    kinds = ("veth",)

    def configuration(self):
        configuration = super().configuration()
        configuration["spec"]["deviceManagerConfigs"]["macvlan"]["ifaces"][0]["type"] = "bridge"
        return configuration

    def equip(self, check):
        check("sh", "-ec", "ip link delete lan || true; ip link add lan mtu 9000 type bridge; ip link set lan addrgenmode none up")

    def is_device(self, link):
        """Neither eth0 nor a port."""
        return super().is_device(link) and link["ifname"] != "eth0" and not link["ifname"].startswith(("ncb", "pod"))

    def unlike_attached(self, device, links):
        ports = [link for link in links if f" device {device}," in link.get("ifalias", "")]
        works = [(port.get("master"), "UP" in port["flags"]) for port in ports] == [("lan", True)]
        return "" if works else f", with the ports {ports}"


class Bonded(Dummy):
    """The devices of a claim are the members of a bond. Their names in the pod do not say which they are; their marks do."""
    bonds = True
    without = ("mark",)

    def __init__(self):
        super().__init__(count=4)

    def clear(self):
        workloads.load_module("bonding", "max_bonds=0")

    @staticmethod
    def parameters(_number):
        return {"bond": {"mode": "balance-xor"}}

    def device_named(self, link, _pod_names=()):
        name = link.get("ifalias", "").rpartition(":")[2] or link["ifname"]
        return name if name in self.devices else None


class Multus(Dummy):
    """The same, of pools that Multus attaches. Only the model walk knows what its plugins do."""
    by_cni = True

    def configuration(self):
        configuration = super().configuration()
        for pool in configuration["spec"]["pools"]:
            pool.update({"attach": "multus", "resourceName": f"example.com/{pool['name']}"})
        return configuration


def devices_in(message):
    """Each device that a part of a message describes."""
    if isinstance(message, dict) and "state" in message:
        yield message
    elif isinstance(message, (dict, list)):
        for value in message.values() if isinstance(message, dict) else message:
            yield from devices_in(value)


class Ports(Dummy):
    """Three links that statd takes for a port and its two virtual functions, and one more. Their manager would prepare all of
    them at once, so it is for statd alone to prevent that."""
    parts = {"dummy2": "dummy0", "dummy3": "dummy0"}
    offers_ports = has_functions = True

    def __init__(self, program="dmgr-dummy"):
        super().__init__(program, count=4)

    def configuration(self):
        configuration = super().configuration()
        for pool in configuration["spec"]["pools"]:
            pool["offer"] = ["physicalFunctions"] * self.offers_ports + ["virtualFunctions"]
        return configuration

    def clear(self):
        self.offers_ports = self.has_functions = True

    def set_functions(self, there):
        self.has_functions = there

    def is_there(self, device):
        """As dmgr-sriov has it: it looks at ports only if a pool offers them."""
        return self.offers_ports if device in self.parts.values() else self.has_functions or device not in self.parts

    def amend(self, message):
        for device in devices_in(message):
            if device["name"] in self.parts:
                device["partOf"] = self.parts[device["name"]]
            elif device["name"] in self.parts.values():
                device["parts"] = len(self.parts)
        if message[-2] == "manager.devices":
            inventory = message[-1][0]
            inventory["devices"] = [device for device in inventory["devices"] if self.is_there(device["name"])]


class Sriov(Manager):
    """Virtual functions of the adapters that there are, each in a VLAN of its own while it is claimed, in this
    network namespace."""
    name = program = "dmgr-sriov"
    arguments = ("--sysfs-root", "/sys")
    physical = True
    has_ports = verifies = True
    own_host = False

    def __init__(self, counts=(2, 1)):
        self.counts = dict(zip(sriovlib.pfs(), counts))
        assert len(self.counts) == len(counts), "there are not enough adapters with SR-IOV"
        self.addresses = {}  # device -> its address on the bus
        self.original = {}  # device -> (link, VLAN of its port)
        self.clear()
        for pf, count in self.counts.items():  # their addresses stay the same
            sriovlib.set_count(pf, count)
            self.addresses.update((sriovlib.device_name(addr), addr) for addr in sriovlib.vfs_of(pf))
        self.devices = tuple(self.addresses)

    def configuration(self):
        ifaces = [{"ifName": sriovlib.link_of(pf), "vfCount": count} for pf, count in self.counts.items()]
        return nc.config({"sriov": {"enabled": True, "sysBusPCIDevPath": "/sys", "ifaces": ifaces}},
                        [{"name": device, "filter": {"pciAddrs": [addr]}} for device, addr in self.addresses.items()])

    @staticmethod
    def vlan(number):
        return 100 + number

    def parameters(self, number):
        return {"vlan": self.vlan(number)}

    def is_device(self, link):
        return link.get("parentdev") in self.addresses.values()

    def device_named(self, link, _pod_names=()):
        return sriovlib.device_name(link["parentdev"])

    def clear(self):
        for pf in self.counts:
            sriovlib.set_count(pf, 0)
            sriovlib.ip("link", "set", sriovlib.link_of(pf), "up")

    settled = staticmethod(sriovlib.settled)
    snapshot = staticmethod(sriovlib.snapshot)

    def remember(self):
        procs.wait_for(lambda: all(map(sriovlib.link_of, self.addresses.values())), 20, "links of all functions")
        procs.wait_for(lambda: all(map(sriovlib.has_carrier, self.counts)), 20, "the wire: without it igb takes no rate")
        links = json.loads(sriovlib.ip("-d", "-j", "link"))
        for link in links:
            if self.is_device(link):
                device = self.device_named(link)
                self.original[device] = self.settled(link), self.port_vlan(device, links)

    def port_vlan(self, device, links):
        addr = self.addresses[device]
        pf = next(pf for pf in self.counts if addr in sriovlib.vfs_of(pf))
        link = next(link for link in links if link.get("parentdev") == pf)
        return link["vfinfo_list"][sriovlib.vfs_of(pf).index(addr)].get("vlan_list", [{}])[0].get("vlan", 0)

    def _unlike(self, device, link, links, vlan, but=()):
        before, now = self.original[device][0], self.settled(link)
        found = [f"{key} {now.get(key)}, not {before.get(key)}" for key in sorted({*before, *now} - {*but})
                 if before.get(key) != now.get(key)]
        return "".join(f", with {text}" for text in found) + self._unlike_vlan(device, links, vlan)

    def _unlike_vlan(self, device, links, wanted):
        vlan = self.port_vlan(device, links)
        return "" if vlan == wanted else f", in VLAN {vlan}, not {wanted}"

    def unlike_free(self, device, link, links):
        return self._unlike(device, link, links, self.original[device][1])

    def unlike_prepared(self, device, link, links):
        return self._unlike(device, link, links, self.vlan(self.devices.index(device)), ["ifalias"])

    def unlike_attached(self, device, links):
        return self._unlike_vlan(device, links, self.vlan(self.devices.index(device)))


class Nics(Sriov):
    """The adapters themselves, which are down on the host."""
    has_ports = False

    def __init__(self):
        super().__init__((0, 0))
        self.addresses = {sriovlib.device_name(address): address for address in self.counts}
        self.devices = tuple(self.addresses)

    def configuration(self):
        configuration = super().configuration()
        configuration["spec"]["deviceManagerConfigs"]["sriov"] = {"enabled": True, "nics": list(self.counts)}
        return configuration

    def parameters(self, number):
        return {}

    def clear(self):
        for pf in self.counts:
            sriovlib.set_count(pf, 0)
            sriovlib.bind(pf, None)  # as new, whatever a pod has left of which no record is there
            for state in "up", "down":  # igb sets its number of queues then
                sriovlib.ip("link", "set", sriovlib.link_of(pf), state)

    def remember(self):
        links = filter(self.is_device, json.loads(sriovlib.ip("-d", "-j", "link")))
        self.original = {self.device_named(link): (self.settled(link), 0) for link in links}

    def _unlike_vlan(self, device, links, wanted):
        return ""


class Rdma(Sriov):
    """The same, each with an RDMA device in software that moves with it."""

    def __init__(self):
        self.stack = contextlib.ExitStack()
        super().__init__()

    def parameters(self, number):
        return super().parameters(number) | {"rdma": True}

    def clear(self):
        super().clear()
        self.unwrap()

    def unwrap(self):
        self.stack.close()

    def remember(self):
        super().remember()
        self.stack.enter_context(workloads.soft_roce("exclusive", map(sriovlib.link_of, self.addresses.values())))

    @staticmethod
    def snapshot():
        return sriovlib.snapshot(), workloads.rdma_links()

    def _rdma_link(self, device):
        """The link of its RDMA device; None: that is in a pod; "": its link is."""
        links, name = workloads.rdma_links(), f"rxe{self.devices.index(device)}"
        return links[name] or "" if name in links else None

    def unlike_free(self, device, link, links):
        is_there = self._rdma_link(device) == link["ifname"]
        return super().unlike_free(device, link, links) + ("" if is_there else ", without its RDMA device")

    def unlike_attached(self, device, links):
        is_away = self._rdma_link(device) is None
        return super().unlike_attached(device, links) + ("" if is_away else ", and its RDMA device on the host")


class RxQueue(Manager):
    """Receive queues of one adapter. They are the same device, of which each claim has a share. This one leases none:
    veth(4)."""
    name = program = "dmgr-rxqueue"
    arguments = ()
    own_host = True
    physical = True
    shared = True
    statd_arguments = "--prepare-wait", "0"  # else one too many waits for a queue
    leases = False
    queues = 8
    interface = "eth0"  # in the pod
    options = {}  # further parameters of its claims

    def __init__(self, count=3):
        self.count = count  # of the queues that are reserved
        self.nic = "nic0"
        self.devices = (self.nic,)

    def configuration(self):
        return nc.config({"rxQueue": {"enabled": True, "ifaces": [{"ifName": self.nic, "count": self.count}]}},
                        [{"name": self.nic, "filter": {"ifNames": [self.nic]}}])

    @property
    def reserved(self):
        return set(range(self.queues - self.count, self.queues))

    def clear(self):
        """The namespace is a new one."""

    def remove(self):
        """The adapter, for good: it ends with the namespace."""

    def remember(self):
        """All is known."""

    def equip(self, check):
        check("ip", "link", "add", self.nic, "numrxqueues", str(self.queues), "type", "veth", "peer", "name", "wire")
        check("ip", "link", "set", self.nic, "up")
        check("ip", "link", "set", "wire", "up")  # without it there is no carrier, which is a fault

    @staticmethod
    def set_carrier(check, there):
        """Of the adapter."""
        check("ip", "link", "set", "wire", "up" if there else "down")

    def leased(self):
        """Queue -> the queue of the pod's interface that has leased it."""
        return {}

    def leased_to(self, _pods):
        """Queue -> which of the pods has leased it; pods: label -> a descriptor of its namespace."""
        return {}

    @staticmethod
    def share(device, uuid, request="net"):
        """An allocation result."""
        return nc.result(device, request, share=uuid, capacity={"rxQueues": "1"})

    @staticmethod
    def settled(link):
        return link

    @staticmethod
    def is_device(_link):
        """No link is: a queue stays where it is."""
        return False


class LeasedRxQueue(RxQueue):
    """The adapter is a netdevsim(4) device in this network namespace, the pods' interfaces are netkit devices."""
    own_host = False
    leases = True
    BUS = pathlib.Path("/sys/bus/netdevsim")
    NUMBER = 8

    def __init__(self, count=3):
        super().__init__(count)
        self.clear()

    def remove(self):
        if (self.BUS / f"devices/netdevsim{self.NUMBER}").exists():
            (self.BUS / "del_device").write_text(str(self.NUMBER))

    def clear(self):
        """A new one: that of a walk that was given up may still have leases."""
        self.remove()
        (self.BUS / "new_device").write_text(f"{self.NUMBER} 1 {self.queues}")
        self.nic, = os.listdir(self.BUS / f"devices/netdevsim{self.NUMBER}/net")
        self.devices = (self.nic,)

    def equip(self, check):
        check("ip", "link", "set", self.nic, "up")

    def connect(self, netns):
        netdev_queues.make_netkit("eth0", netns.path, 1 + self.count)

    def disconnect(self, netns):
        netns.ip("link", "del", "eth0")

    def leased(self):
        return netdev_queues.leases(self.nic)

    def leased_to(self, pods):
        numbers = netdev_queues.leases(self.nic, netdev_queues.LEASE_NETNS_ID)
        labels = {netdev_queues.netns_id(fd): label for label, fd in pods.items()} if numbers else {}
        return {queue: labels.get(number, f"namespace {number}") for queue, number in numbers.items()}


class NetkitRxQueue(LeasedRxQueue):
    """The pods' eth0 is a veth device, and the manager creates the netkit device."""
    interface = "rxq0"
    options = {"rxQueue": {"netkit": True}}
    connect, disconnect = Manager.connect, Manager.disconnect


def dummy(kind=Dummy):
    """As this kernel can have it."""
    tried = subprocess.run(["unshare", "--net", "ip", "link", "add", "type", "dummy"], capture_output=True, check=False)
    return kind() if tried.returncode == 0 else kind(STAND_IN)


LINKS = {"dummy": dummy, "macvlan": Children, "sriov": Sriov, "nics": Nics}  # what commands call those whose devices are links
KINDS = {**LINKS, "ports": lambda: dummy(Ports), "bridge": BridgePorts, "bond": Bonded, "rdma": Rdma, "rxqueue": RxQueue, "leases": LeasedRxQueue}
