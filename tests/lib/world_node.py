# SPDX-License-Identifier: Apache-2.0
"""netclaim's daemons as they ship, on the node of a World, with an adapter that carries packets.

The adapter's sysfs is made of files. Its port and its functions are links on the wire.
"""

import itertools
import json
import subprocess

import netclaim as nc
from node_builder import Node
from procs import BUILD, STATD_USER, patient
from sysfs_tree import SysfsTree

PORT, PORT_ADDRESS = "port0", "0000:3b:00.0"
FUNCTIONS = {"fn0": "0000:3b:02.0", "fn1": "0000:3b:02.1"}
POOL = "lan"


class Machine(Node):
    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world)
        self.claim_numbers = itertools.count(1)
        self.tree = SysfsTree(rundir / "sys")
        self.tree.pf(PORT_ADDRESS, PORT, total=8, numvfs=len(FUNCTIONS))
        for index, (name, address) in enumerate(FUNCTIONS.items()):
            self.tree.vf(PORT_ADDRESS, index, address, name)
        for name in (PORT, *FUNCTIONS):
            world.cable(name)
        world.node.ip(f"link set {PORT} up")

    def start(self, address_pools=()):
        """Starts the daemons that the pool of functions and these address pools need."""
        pool = {"name": POOL, "filter": {"deviceManagers": ["sr-iov"]}}
        self.configure(nc.config({"sriov": {"enabled": True}}, [pool]))
        self.set_spec(addressPools=list(address_pools))
        self.start_daemons()

    def command(self, pod, parameters, *argv, count=1):
        """What runs argv in the pod while that has `count` functions with these parameters."""
        devices = {
            "requests": [{"name": "nic", "exactly": {"deviceClassName": POOL, "count": count}}],
            "config": [{"opaque": {"driver": nc.DRIVER, "parameters": parameters}}],
        }
        claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
        path = self.directory / f"claim-{next(self.claim_numbers)}.json"
        path.write_text(
            json.dumps(claim | {"metadata": {"name": "nic"}, "spec": {"devices": devices}})
        )
        options = ["--runtime-dir", self.runtime_dir, "--statd-user", STATD_USER]
        options += ["--claim", path, "--netns", pod.path]
        return self.world.node.inside(BUILD / "netclaim-run", *options, "--", *argv)

    def run(self, pod, parameters, *argv, count=1):
        return subprocess.run(
            self.command(pod, parameters, *argv, count=count),
            capture_output=True,
            text=True,
            timeout=patient(60),
            check=False,
        )
