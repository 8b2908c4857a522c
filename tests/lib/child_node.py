# SPDX-License-Identifier: Apache-2.0
"""statd, netnsd and dmgr-macvlan as they ship, on the node of a World.

The node has the link `lan`, which is on the wire. The test plays the kubelet and the runtime.
"""

import json

import netclaim as nc
from adapter_node import AdapterNode, Use
from procs import wait_for
from sysfs_tree import SysfsTree

PARENT = "lan"


class ChildNode(AdapterNode):
    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world, None)
        self.tree = SysfsTree(rundir / "sys")
        world.cable(PARENT)
        world.node.ip(f"link set {PARENT} up")

    def start(self, *ifaces, sriov=None, address_pools=(), statd=(), spec=None):
        """ifaces: of the manager's configuration, by default four children of PARENT. spec: more
        fields of the configuration."""
        ifaces = [{"parentIfName": PARENT, "count": 4} | iface for iface in ifaces or [{}]]
        managers = {"macvlan": {"enabled": True, "ifaces": ifaces}}
        managers |= {"sriov": {"enabled": True} | sriov} if sriov is not None else {}
        pool = {"name": "lan", "filter": {}, "offer": ["virtualFunctions", "physicalFunctions"]}
        self.configure(nc.config(managers, [pool]))
        self.set_spec(**{"addressPools": list(address_pools)} | (spec or {}))
        self.start_daemons(statd=statd)

    def start_manager(self):
        self.start_daemon("dmgr-macvlan")

    def start_groups(self, *ifaces, **pool):
        """Each entry has a group, by default "net", and a pool of that name with these fields."""
        self.configure(groups_config(*ifaces, **pool))
        self.start_daemons()

    def parents(self):
        """Of the devices that are offered, by group."""
        values = [device["attributes"] for device in self.offered().values()]
        return {v["group"]["string"]: v["parentIfName"]["string"] for v in values}

    def wait_parents(self, **wanted):
        wait_for(lambda: self.parents() == wanted, 15, lambda: (self.parents(), self.notes()))

    def use(self, device, parameters=None, bandwidth=None):
        """device: its name, or the number of a child of PARENT. bandwidth: of a share."""
        name = f"{PARENT}-{device}" if isinstance(device, int) else device
        use = Use(self, name, {"podIfName": "net1"} | (parameters or {}))
        return use.book(interfaces="1", bandwidth=bandwidth) if bandwidth else use


def groups_config(*ifaces, **pool):
    ifaces = [{"parentIfName": PARENT, "group": "net", "count": 2} | iface for iface in ifaces]
    pools = [{"name": i["group"], "filter": {"groups": [i["group"]]}} | pool for i in ifaces]
    return nc.config({"macvlan": {"enabled": True, "ifaces": ifaces}}, pools)


def link_in(namespace, name="net1"):
    return json.loads(namespace.ip(f"-d -j link show {name}"))[0]
