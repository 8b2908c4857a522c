# SPDX-License-Identifier: Apache-2.0
"""A host without Kubernetes whose networks are planned and tested with statctl."""

import json
import subprocess

import netclaim as nc
from procs import BUILD, STATD_USER, patient, wait_for
from world import LAN, configure
from world_node import Machine

JUMBO, SMALL, UNPLUGGED, BRIDGE = "jumbo0", "small0", "unplugged0", "br0"


def config_of(networks):
    return nc.config({}, []) | {"spec": {"networks": list(networks)}}


class PlanningNode(Machine):
    """Beside its uplink and an adapter with two VFs, it has links to the LAN with other MTUs, one
    without a carrier, and a bridge to the LAN."""

    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world)
        for name in JUMBO, SMALL, UNPLUGGED, "member0":
            world.cable(name, to=LAN)
        configure(world.peer, f"link set far-{UNPLUGGED} down", f"link set far-{JUMBO} mtu 9000")
        configure(
            world.node,
            f"link set {JUMBO} addrgenmode none mtu 9000 up",
            f"link set {SMALL} mtu 1200 up",
            f"link set {UNPLUGGED} up",
            f"link add {BRIDGE} type bridge",
            f"link set member0 addrgenmode none master {BRIDGE} up",
            f"link set {BRIDGE} addrgenmode none up",
        )

    def start(self, *networks):
        self.configure(config_of(networks))
        types = {"sriov" if n.get("type") in ("sriov", "nic") else "macvlan" for n in networks}
        names = ["netnsd", *(f"dmgr-{kind}" for kind in sorted(types))]
        names += ["netnsd-dhcp", "ipam-dhcp"] if any("dhcp" in n for n in networks) else []
        self.start_daemons(*names, statd=["--standalone"])

    def on_host(self, program, *argv):
        command = self.host.inside(BUILD / program, "--runtime-dir", self.runtime_dir, *argv)
        return subprocess.run(
            command, capture_output=True, text=True, timeout=patient(60), check=False
        )

    def plan(self, *networks, more=()):
        path = self.directory / "planned.json"
        path.write_text(json.dumps(config_of(networks)))
        return self.on_host("statctl", "plan", path, "--sysfs-root", self.tree.path, *more)

    def planned(self, *networks):
        """The JSON of each network, by its name."""
        done = self.plan(*networks, more=["-o", "json"])
        assert done.returncode in (0, 4), done.stderr
        return {network["name"]: network for network in json.loads(done.stdout)["networks"]}

    def start_pod(self, network, *more):
        """Runs a command with a device of the network, as a pod without parameters."""
        options = "--statd-user", STATD_USER, "--quiet", "--network", network, *more
        return self.on_host("netclaim-run", *options, "--", "true")

    def why_unavailable(self, network):
        pools = json.loads(self.statctl("pools", "-o", "json", network))["pools"]
        return pools[0].get("whyUnavailable")

    def wait_unavailable(self, network):
        return wait_for(lambda: self.why_unavailable(network), 10, f"the example pod of {network}")

    def kernel_state(self):
        """What a plan must leave as it is."""
        links = self.host.links().values()
        settings = "ifindex", "ifname", "flags", "mtu", "master", "address", "promiscuity"
        kept = [{name: link.get(name) for name in settings} for link in links]
        return kept, self.host.ip("-4 route show table all"), self.host.run("tc", "qdisc")


def plan_of_node(node, config, via=(), more=()):
    """The record that the node's agent sends to the plugin."""
    options = "--runtime-dir", node.runtime_dir
    argv = node.host.inside(*via, BUILD / "statctl", *options, "agent", *more)
    request = json.dumps({"plan": config})
    done = subprocess.run(
        argv, input=request, capture_output=True, text=True, timeout=patient(60), check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)["node"]
