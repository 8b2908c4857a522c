# SPDX-License-Identifier: Apache-2.0
"""statd, netnsd and dmgr-sriov as they ship, on the node of a World with simulated adapters.

The test plays the kubelet and the runtime.
"""

import netclaim as nc
import world as world_module
from node_builder import Node, Use

PEER = "10.9.0.1"  # a host in a VLAN of the wire
ADDRESS = {"addresses": ["10.9.0.2/24"]}  # parameters of `interface` with which a pod reaches it


class AdapterNode(Node):
    def __init__(self, procs, rundir, world, simulation):
        super().__init__(procs, rundir, world)
        self.simulation, self.tree = simulation, simulation and simulation.tree

    def start(self, pool=None, **sriov):
        """sriov: the manager's configuration. pool: more fields of the one pool."""
        pool = {"name": "lan", "filter": {"deviceManagers": ["sr-iov"]}} | (pool or {})
        self.configure(nc.config({"sriov": {"enabled": True, **sriov}}, [pool]))
        self.start_daemons()

    def start_manager(self):
        self.start_daemon("dmgr-sriov")

    def use(self, function, parameters=None):
        return Use(self, function.device, parameters)

    def put_peer(self, vlan):
        """Gives the wire a host with the address PEER in this VLAN."""
        bridge = self.simulation.bridge(vlan)
        world_module.configure(self.world.peer, f"address add {PEER}/24 dev {bridge}")

    def link(self, function):
        """What must be as before of a function's link on the node."""
        self.simulation.catch_up()
        link = self.world.node.links()[function.name]
        kept = {key: link.get(key) for key in ("ifname", "address", "mtu", "ifalias", "master")}
        return kept | {"up": "UP" in link["flags"]}
