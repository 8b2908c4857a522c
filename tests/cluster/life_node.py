# SPDX-License-Identifier: Apache-2.0
"""A machine of the walk over a cluster's life: real daemons under a played kubelet and runtime.

Each boot has a new network namespace, an empty /run and a new boot ID.
"""

import dataclasses
import json
import shutil
import uuid

import mprpc
import world
from cluster_netclaim import ClusterNetclaim
from controlplane import MERGE_PATCH
from life_wire import OF_NODES, SEGMENT_OF, Host
from nsfd import Netns
from procs import Processes, patient

CORDON = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}
CALL_SECONDS = 30


@dataclasses.dataclass(eq=False)
class Pod:
    name: str
    network: str
    node: Machine
    uid: str
    claim: dict
    sandbox: world.Pod | None = None  # while it runs
    sandbox_id: str = ""
    host: Host | None = None  # from its last start
    segment: str = ""  # where it must answer
    refusal: str = ""  # why it does not start
    keeps_address: bool = False  # after the next boot
    claimed: str = ""  # the address in its claim's status


class Machine(ClusterNetclaim):
    def __init__(self, build, directory, cluster, namespace, segments, links):
        """The node has the name of the directory, which is n and a number."""
        directory.mkdir()
        procs = Processes(directory, build)
        super().__init__(procs, directory, cluster, name=directory.name, namespace=namespace)
        self.segments, self.links = segments, links
        self.address = f"{OF_NODES}.{200 + int(self.node[1:])}"
        self.netns = self.plugin = None
        self.ports, self.pods = {}, []
        self._patch(
            "/status", status={"addresses": [{"type": "InternalIP", "address": self.address}]}
        )

    @property
    def is_on(self):
        return self.netns is not None

    # --- the Node

    def _patch(self, subresource, **change):
        path = f"/api/v1/nodes/{self.node}{subresource}"
        self.cluster.ok("PATCH", path, change, content_type=MERGE_PATCH)

    def set_ready(self, status, **more):
        self._patch("/status", status={"conditions": [{"type": "Ready", "status": status}]} | more)

    def set_cordoned(self, is_cordoned):
        self._patch("", spec={"unschedulable": is_cordoned, "taints": [CORDON] * is_cordoned})

    # --- power

    def boot(self):
        self.netns = Netns()
        for name, segment in self.segments.items():
            links = [link for link in self.links if SEGMENT_OF[link] == name]
            self.ports[segment] = segment.plug(self.netns, links)
        world.configure(
            self.netns,
            "link set lo up",
            f"address add {self.address}/24 dev eth0",
            f"route add default via {OF_NODES}.1",
        )
        self.set_ready("True", nodeInfo={"bootID": str(uuid.uuid4())})
        self.procs.all.clear()
        self.start_statd(ready=False)
        self.start_netnsd(via=self.netns.inside())
        self.start_macvlan(via=self.netns.inside())
        self.start_draplugind()

    def kill_daemons(self):
        for process in self.procs.all:
            if process.running():
                process.kill()
        self.procs.finish()
        for connection in filter(None, (self.hook, self.plugin)):
            connection.close()
        self.hook = self.plugin = None

    def power_off(self):
        if not self.is_on:
            return
        for segment, ports in self.ports.items():
            segment.unplug(ports)
        self.kill_daemons()
        for pod in self.pods:
            self._end_sandbox(pod)
        self.netns.close()
        self.netns = None
        for directory in self.runtime_dir, self.cdi_dir:
            shutil.rmtree(directory, ignore_errors=True)

    def check_daemons(self):
        for process in self.procs.all:
            assert process.running(), f"{self.node}: {process.name} ended with {process.status}"

    # --- the kubelet and the runtime

    def why_not_serving(self):
        """Registers the driver once statd is ready, and returns nothing from then on."""
        if self.plugin:
            return ""
        try:
            status = self.status()
        except (OSError, mprpc.Error) as e:
            return f"statd does not answer: {e}"
        if not status["ready"]:
            return f"statd is not ready: {status['missing']}"
        self.as_nrihookd().call("pod.sync", {"pods": []}, timeout=patient(CALL_SECONDS))
        self.plugin = self.kubelet()
        self.plugin.register(CALL_SECONDS)
        return ""

    def try_to_start(self, pod):
        """Returns whether the pod runs now."""
        pod.refusal = self.why_not_serving() or self._prepare(pod) or self._attach(pod)
        return not pod.refusal

    def _prepare(self, pod):
        return self.plugin.prepare([pod.claim])[pod.claim["uid"]].get("error", "")

    def _attach(self, pod):
        pod.sandbox, pod.sandbox_id = world.Pod(self.netns), uuid.uuid4().hex
        try:
            self._tell("pod.attach", pod, [pod.sandbox.fd])
        except mprpc.Error as e:
            self._tell("pod.detach", pod)
            self._end_sandbox(pod)
            return str(e)
        (link,) = json.loads(pod.sandbox.ip("-json address show net1"))
        (address,) = (found["local"] for found in link["addr_info"] if found["family"] == "inet")
        pod.host = Host(pod.name, address, link["address"])
        return ""

    def stop(self, pod):
        if pod.sandbox:
            self._tell("pod.detach", pod)
            self._end_sandbox(pod)
        if self.plugin:
            answer = self.plugin.unprepare([pod.claim])[pod.claim["uid"]]
            assert not answer.get("error"), f"{pod.name} cannot end: {answer}"

    def _tell(self, method, pod, fds=()):
        sandbox = {"podUID": pod.uid, "sandboxID": pod.sandbox_id}
        self.hook.call(method, sandbox, fds, timeout=patient(CALL_SECONDS))

    @staticmethod
    def _end_sandbox(pod):
        if pod.sandbox:
            pod.sandbox.close()
        pod.sandbox = None
