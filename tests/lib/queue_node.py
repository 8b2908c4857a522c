# SPDX-License-Identifier: Apache-2.0
"""statd, netnsd and dmgr-rxqueue as they ship, on the node of a World that has the link NIC."""

import json
import subprocess

import netclaim as nc
from node_builder import Node, Use
from procs import wait_for

NIC, QUEUES = "nic0", 8
IPS = ["10.244.0.7", "fd00:244::7"]


def add_veth(world):
    world.node.ip(f"link add {NIC} up numrxqueues {QUEUES} type veth peer name far")
    world.node.ip("link set far up")


class QueueNode(Node):
    def __init__(self, procs, rundir, world, adapter=None):
        """adapter: a QueueAdapter; without one NIC is as the kernel has it."""
        super().__init__(procs, rundir, world)
        self.adapter = adapter
        self.via = world.node.inside(*(adapter.via if adapter else ()))

    def offer(self, enabled=True, **iface):
        section = {"enabled": enabled, "ifaces": [{"ifName": NIC, "count": 2} | iface]}
        self.configure(nc.config({"rxQueue": section}, [{"name": "queues", "filter": {}}]))
        self.restart("statd")

    def start(self, **iface):
        self.offer(**iface)
        self.restart("dmgr-rxqueue")
        self.start_draplugind()
        self.start_daemon("netnsd")
        self.wait_serving()

    def wait_serving(self):
        self.wait_peer("dmgr-rxqueue", "published", 30)
        self.wait_peer("netnsd", "connected", 30)
        with self.kubelet() as kubelet:
            kubelet.register()
        self.wait_peer("draplugind", "registered", 30)

    def restart(self, *names):
        """Also for the first start. It does not wait: the manager may be held or disabled."""
        for name in names:
            self.kill(name)
            if name == "statd":
                self.start_statd()
            else:
                self.start_rxqueue(via=self.via)

    def ethtool(self, words):
        command = [*self.via, "/usr/sbin/ethtool", *words.split()]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    def report_a_change(self, queues=QUEUES):
        """The simulation sends no report of its own."""
        for count in queues - 1, queues:
            self.world.node.run("ethtool", "-L", NIC, "rx", str(count))

    def offered(self):
        return [
            q for row in self.rows(nc.DEVICES) for q in row["Device"]["state"]["reservedQueueIDs"]
        ]

    def attributes(self):
        (row,) = self.rows(nc.DEVICES)
        return {name: next(iter(v.values())) for name, v in row["Device"]["attributes"].items()}

    def problems(self):
        """{kind: message} of the one allocation, without the note of a pod that has no lease."""
        (row,) = self.rows()
        listed = row.get("Problems", ())
        return {p["kind"]: p["message"] for p in listed if p["kind"] != "incomplete"}

    def wait_problem(self, kind, text):
        wait_for(lambda: text in self.problems().get(kind, ""), 8, self.problems)

    def wait_well(self, state="attached"):
        wait_for(lambda: self.rows()[0]["State"] == state and not self.problems(), 8, self.rows)

    def use(self, queue_options=None, ips=IPS):
        use = Use(self, NIC, {"rxQueue": queue_options} if queue_options else {}).book(rxQueues="1")
        use.attach_with = {"ips": ips}
        return use

    def write_pod(self, use, *ports):
        name = use.claim.object["status"]["reservedFor"][0]["name"]
        spec = {"containers": [{"name": "other"}], "initContainers": [{"ports": list(ports)}]}
        pod = {"kind": "Pod", "metadata": {"name": name, "namespace": "default"}, "spec": spec}
        (self.claims_dir / "pod.json").write_text(json.dumps(pod))
