# SPDX-License-Identifier: Apache-2.0
"""A node with running pods whose configuration is planned and changed, and which then reboots.

A boot makes a new World with new adapters, so no link, VF or file in /run outlasts it. The claims
and their status do. The test plays the scheduler, the kubelet and the runtime.
"""

import contextlib
import dataclasses
import itertools
import json
import shutil
import subprocess
import time
import uuid

import mprpc
import netclaim as nc
from adapters import Simulation
from dhcpd import Dhcpd
from field_changes import config_of
from lan_node import pod_named
from node_builder import MANAGERS, Node
from procs import BUILD, Processes, patient, wait_for
from queue_adapter import QueueAdapter
from queue_node import NIC, QUEUES, add_veth
from real_lan import RealWorld
from world import LAN, WIRE, configure

PORT = "port0"
UNITS = {"k": 10**3, "M": 10**6, "G": 10**9, "T": 10**12}


@dataclasses.dataclass
class Pod:
    namespace: str
    name: str
    pool: str  # or network
    parameters: dict | None = None  # of its claim


@dataclasses.dataclass
class Scene:
    name: str
    net: str  # the first three bytes of its subnet
    spec: dict
    pods: list
    adapter: str | None = None  # "queues", or the driver of PORT


def quantity(text):
    return int(text[:-1]) * UNITS[text[-1]] if text[-1] in UNITS else int(text)


def share_of(device):
    """What a request without amounts consumes."""
    capacities = device.get("capacity", {}).items()
    return {key: c.get("requestPolicy", {}).get("default", c["value"]) for key, c in capacities}


def has_room(device, n_users):
    if any(taint["effect"] != "None" for taint in device.get("taints", ())):
        return False
    if not device.get("allowMultipleAllocations"):
        return n_users == 0
    return all(
        (n_users + 1) * quantity(amount) <= quantity(device["capacity"][key]["value"])
        for key, amount in share_of(device).items()
    )


class RebootedNode(Node):
    def __init__(self, directory, scene):
        super().__init__(Processes(directory), directory, None, config_of(scene.spec))
        self.scene = scene
        self.uses = {}  # by the pod's name
        self.power = contextlib.ExitStack()
        self.boots = itertools.count()
        self.queues = self.dhcpd = None

    # --- the machine

    def boot(self):
        directory = self.directory / f"boot{next(self.boots)}"
        directory.mkdir()
        self.world = world = self.power.enter_context(RealWorld())
        self.host = world.node
        for name in "spare0", "small0", "unplugged0":
            world.cable(name)
        configure(world.peer, "link set far-unplugged0 down")
        configure(
            world.node,
            "link set spare0 up",
            "link set small0 mtu 1200 up",
            "link set unplugged0 up",
        )
        self.simulation = self.power.enter_context(Simulation(directory, world.node, world.peer))
        self.tree = self.simulation.tree
        if self.scene.adapter == "queues":
            add_veth(world)
            (directory / "queues").mkdir()
            self.queues = QueueAdapter(directory / "queues", NIC, QUEUES)
            self.power.callback(self.queues.trap.close)
        elif self.scene.adapter:
            driver = self.simulation.add(self.scene.adapter, PORT, total=8).driver
            driver.function_seconds = driver.link_seconds = 0
        self.power.callback(self._end_processes)
        self.start_statd()
        self.start_draplugind()
        self._start_needed()

    def _end_processes(self):
        if self.hook:
            self.hook.close()
        for name in self.daemons:
            self.kill(name)
        if self.dhcpd:
            self.dhcpd.stop()
        self.procs.finish()
        self.procs.all.clear()
        self.daemons, self.hook, self.dhcpd = {}, None, None

    def reboot(self):
        self.wait_status_written()
        self.power.close()
        shutil.rmtree(self.runtime_dir)
        (self.claims_dir / "resourceslices.json").unlink(missing_ok=True)
        for use in self.uses.values():
            use.pod = None
            use.sandbox["sandboxID"] += "-2"
        self.boot()
        self._sync_pods()

    def via_of(self, name):
        if name == "dmgr-rxqueue" and self.queues:
            return self.host.inside(*self.queues.via)
        return super().via_of(name)

    def needed_daemons(self):
        """As the chart chooses them."""
        spec = self.spec()
        sections = spec.get("deviceManagerConfigs", {})
        names = {MANAGERS[name] for name in MANAGERS if sections.get(name, {}).get("enabled")}
        for network in spec.get("networks", ()):
            is_pci = network.get("type") in ("sriov", "nic", "infiniband")
            names.add("dmgr-sriov" if is_pci else "dmgr-macvlan")
        text = json.dumps(spec).lower()
        names |= {"ipam-cni"} if '"ipam"' in text else set()
        return ["netnsd", *sorted(names), *(["netnsd-dhcp", "ipam-dhcp"] if "dhcp" in text else [])]

    def _start_needed(self):
        needed = self.needed_daemons()
        if "ipam-dhcp" in needed and not self.dhcpd:
            self.dhcpd = Dhcpd(self.directory, self.world.peer, WIRE)
            self.dhcpd.log_path.unlink(missing_ok=True)
            self.dhcpd.start(f"--interface={LAN}", "--dhcp-range=192.0.2.100,192.0.2.150,1h")
        for name in needed:
            if name not in self.daemons:
                self.start_daemon(name)
        wait_for(self._is_ready, 20, self.status)

    def _has_refusing_manager(self):
        """Such a node never gets ready. Its pods show what follows from that."""
        return any("restore failed" in peer.get("detail", "") for peer in self.status()["peers"])

    def wait_peer(self, role, state, timeout=5):
        def has_settled():
            states = {peer["role"]: peer["state"] for peer in self.status()["peers"]}
            return states.get(role) == state or (
                role in MANAGERS.values() and self._has_refusing_manager()
            )

        wait_for(has_settled, timeout, self.status)

    def _is_ready(self):
        if self._has_refusing_manager():
            return True
        status = self.status()
        states = {peer["role"]: peer["state"] for peer in status["peers"]}
        functions = [f for adapter in self.simulation.adapters for f in adapter.functions]
        is_probing = any(f.driver == f.adapter.driver.vf_driver and not f.last for f in functions)
        return status["ready"] and states["draplugind"] != "missing" and not is_probing

    def _sync_pods(self):
        running = [use.sandbox for use in self.uses.values() if use.pod]
        try:
            self.hook.call("pod.sync", {"pods": running})
        except mprpc.Error as error:
            assert "statd is not ready" in str(error)

    def _restart_statd(self):
        """Afterwards the slices are those of the present configuration and claims."""
        self.statd.stop()
        (self.claims_dir / "resourceslices.json").unlink(missing_ok=True)
        self.start_again("statd")
        self._start_needed()
        self._sync_pods()

    # --- the configuration

    def plan(self, spec):
        """The finished process of `statctl plan -o json`."""
        path = self.directory / "planned.json"
        path.write_text(json.dumps(config_of(spec)))
        via = (self.queues or self.simulation).via if self.scene.adapter else ()
        options = "--runtime-dir", self.runtime_dir, "--sysfs-root", self.tree.path, "-o", "json"
        argv = self.host.inside(*via, BUILD / "statctl", "plan", path, *options)
        return subprocess.run(
            argv, capture_output=True, text=True, timeout=patient(60), check=False
        )

    def apply(self, spec):
        """Under the running pods."""
        self.wait_status_written()
        self.configure(config_of(spec))
        self._restart_statd()

    # --- pods

    def _schedule(self, pod):
        """Gives the pod a claim with a device, if one is free."""
        spec = self.spec()
        # The chart's class follows a network's vfPool. A class of the long form stays as it is.
        networks = spec.get("networks", ())
        shared = next((n.get("vfPool") for n in networks if n["name"] == pod.pool), None)
        results = [
            use.claim.object["status"]["allocation"]["devices"]["results"][0]["device"]
            for use in self.uses.values()
        ]
        for name, device in self.offered().items():
            is_of_pool = device["attributes"]["pool"]["string"] == (shared or pod.pool)
            if is_of_pool and has_room(device, results.count(name)):
                break
        else:
            return
        use = pod_named(self, pod.name, name, pod.namespace, pod.name.rpartition("-")[0])
        allocation = use.claim.object["status"]["allocation"]["devices"]
        (result,) = allocation["results"]
        result["driver"] = spec.get("driverName", nc.DRIVER)
        of_class = [({"pool": pod.pool}, "FromClass")] if shared else []
        of_claim = [(pod.parameters, "FromClaim")] if pod.parameters else []
        allocation["config"] = [
            nc.opaque(parameters, driver=result["driver"], source=source)
            for parameters, source in of_class + of_claim
        ]
        if device.get("allowMultipleAllocations"):
            result |= {"shareID": str(uuid.uuid4()), "consumedCapacity": share_of(device)}
        use.claim.write()
        self.uses[pod.name] = use

    def start_pod(self, pod):
        """Returns why it does not start, or None."""
        if pod.name not in self.uses:
            self._schedule(pod)
        if not (use := self.uses.get(pod.name)):
            return "no device is free"
        (result,) = use.claim.object["status"]["allocation"]["devices"]["results"]
        if result["driver"] != self.spec().get("driverName", nc.DRIVER):
            return f"the kubelet has no driver {result['driver']}"
        try:
            use.prepare()
            use.pod = use.pod or self.world.pod()
            use.attach_with = {"ips": list(use.pod.addresses)}
            use.attach()
        except mprpc.Error as error:
            return str(error)
        return None

    def start_pods(self, seconds):
        """Returns {pod: cause} of those that have not started after trying for so long."""
        waiting = dict.fromkeys(pod.name for pod in self.scene.pods)

        def all_run():
            for pod in self.scene.pods:
                if pod.name in waiting:
                    waiting[pod.name] = self.start_pod(pod)
                    if not waiting[pod.name]:
                        del waiting[pod.name]
            return not waiting

        deadline = time.monotonic() + patient(seconds)
        wait_for(lambda: all_run() or time.monotonic() > deadline, seconds + 120, "the pods")
        return waiting

    def delete_pods(self):
        for use in self.uses.values():
            use.detach()
            use.unprepare()
            use.claim.path.unlink()
        self.uses.clear()
        # A device that has left its pool stays in the slices until a moment after its claim's end.
        self._restart_statd()
