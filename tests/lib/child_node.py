# SPDX-License-Identifier: Apache-2.0
"""statd, netnsd and dmgr-macvlan as they ship, on the node of a World.

The node has the link `lan`, which is on the wire. The test plays the kubelet and the runtime.
"""

import json
import uuid

import netclaim as nc
from adapter_node import AdapterNode, Use
from sysfs_tree import SysfsTree

PARENT = "lan"


class ChildNode(AdapterNode):
    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world, None)
        self.tree = SysfsTree(rundir / "sys")
        world.cable(PARENT)
        world.node.ip(f"link set {PARENT} up")
        world.node.links()  # has the kernel update the carrier now

    def start(self, *ifaces, sriov=None, address_pools=(), statd=(), spec=None):
        """ifaces: of the manager's configuration, by default four children of PARENT. spec: more
        fields of the configuration."""
        ifaces = [{"parentIfName": PARENT, "count": 4} | iface for iface in ifaces or [{}]]
        managers = {"macvlan": {"enabled": True, "ifaces": ifaces}}
        managers |= {"sriov": {"enabled": True} | sriov} if sriov is not None else {}
        pool = {"name": "lan", "filter": {}, "offer": ["virtualFunctions", "physicalFunctions"]}
        config = nc.config(managers, [pool])
        config["spec"]["addressPools"] = list(address_pools)
        config["spec"] |= spec or {}
        self.configure(config)
        on_node = self.world.node.inside()
        self.start_statd(*statd, hook="--standalone" not in statd)
        self.start_netnsd(via=on_node)
        self.start_manager()
        if sriov is not None:
            trap = self.simulation.via if self.simulation else ()
            self.start_sriov("--sysfs-root", self.tree.path, via=self.world.node.inside(*trap))
            self.wait_peer("dmgr-sriov", "published", 30)
        if any("dhcp" in pool for pool in address_pools):
            self.start_netnsd_dhcp(via=on_node)
            self.start_ipam_dhcp()
            self.wait_peer("netnsd-dhcp", "connected", 30)
            self.wait_peer("ipam-dhcp", "registered", 30)
        if any("ipam" in pool for pool in address_pools):
            self.start_ipam_cni("--plugin-dir", "/usr/lib/cni", via=on_node)
            self.wait_peer("ipam-cni", "connected", 30)
        self.wait_peer("netnsd", "connected", 30)
        self.wait_ready()

    def start_manager(self):
        via = self.world.node.inside()
        self.manager = self.start_macvlan("--sysfs-root", self.tree.path, via=via)
        self.wait_peer("dmgr-macvlan", "published", 30)

    def use(self, device, parameters=None, bandwidth=None):
        """device: its name, or the number of a child of PARENT. bandwidth: of a share."""
        name = f"{PARENT}-{device}" if isinstance(device, int) else device
        use = Use(self, name, {"podIfName": "net1"} | (parameters or {}))
        if bandwidth:
            booked = {"interfaces": "1", "bandwidth": bandwidth}
            share = nc.result(name, share=str(uuid.uuid4()), capacity=booked)
            use.claim.object["status"]["allocation"]["devices"]["results"] = [share]
            use.claim.write()
        return use

    def devices(self):
        return {row["Name"]: row for row in self.rows(nc.DEVICES)}


def link_in(namespace, name="net1"):
    return json.loads(namespace.ip(f"-d -j link show {name}"))[0]
