# SPDX-License-Identifier: Apache-2.0
"""A node with the real daemons. The benchmark plays its kubelet and its container runtime."""

import contextlib
import functools
import queue
import time

import nsfd
import world
from cluster_netclaim import ClusterNetclaim
from kubelet import checked
from procs import wait_for

# The harness of the tests has other defaults than the daemons.
LOG_LEVEL = ("--log-level", "info")
STATD_DEFAULTS = ("--prepare-wait", "30", "--status-delay", "5000", *LOG_LEVEL)
CALL_SECONDS = 300  # statd's own limit ends a prepare, also on an overloaded machine


class RealNode(ClusterNetclaim):
    """statd, draplugind, netnsd and dmgr-macvlan, with an uplink that leads nowhere."""

    def __init__(self, procs, directory, cluster):
        super().__init__(procs, directory, cluster)
        self.host = nsfd.Netns()
        self.plugin = self.kubelet()

    def start(self):
        """Needs the node's NodeConfig, or an operator that writes it."""
        world.configure(
            self.host,
            "link add eth0 type veth peer name far",
            "link set far up",
            "link set eth0 up",
            f"address add {world.NODE[0]}/24 dev eth0",
            f"route add default via {world.ROUTER[0]}",
        )
        self.start_statd(*STATD_DEFAULTS)
        self.start_netnsd(*LOG_LEVEL, via=self.host.inside())
        self.start_macvlan(*LOG_LEVEL, via=self.host.inside())
        self.start_draplugind(*LOG_LEVEL)
        self.plugin.register(60)

        def is_ready():
            return (
                self.conditions() and self.published() and ", published" in self.status()["slices"]
            )

        wait_for(is_ready, 60, lambda: f"the slices of a node with {self.conditions()}")

    def close(self):
        self.plugin.close()
        try:
            self.procs.finish()
        finally:
            self.host.close()

    def addresses(self):
        """Returns the first address of each prepared device."""
        return [row["Config"]["interface"]["addresses"][0]["address"] for row in self.rows()]

    def prepare(self, claim):
        (answer,) = self.plugin.prepare([self.ref(claim)]).values()
        assert "error" not in answer, answer

    @contextlib.contextmanager
    def running(self, claim):
        """The claim's pod has a sandbox with its device in this context, and is deleted then."""
        (pod,) = claim["status"]["reservedFor"]
        sandbox = {"podUID": pod["uid"], "sandboxID": pod["name"]}
        self.prepare(claim)
        with world.Pod(self.host) as namespace:
            self.hook.call("pod.attach", sandbox, [namespace.fd])
            yield
            self.hook.call("pod.detach", sandbox)
        self.plugin.unprepare([self.ref(claim)])
        self.cluster.delete_pod(claim["metadata"]["namespace"], pod["name"])


def prepare_at_once(claims):
    """Prepares each (node, claim) in a call of its own, as a kubelet does. Returns the seconds
    until each success, and the message of each refusal."""
    ended, begin = queue.SimpleQueue(), time.monotonic()

    def on_end(uid, call):
        ended.put((time.monotonic() - begin, uid, call))

    calls = []  # gRPC cancels a call that has no reference
    for node, claim in claims:
        calls.append(node.plugin.start_prepare([node.ref(claim)], timeout=CALL_SECONDS))
        calls[-1].add_done_callback(functools.partial(on_end, claim["metadata"]["uid"]))
    successes, refusals = [], []
    for seconds, uid, call in (ended.get() for _ in calls):
        error = call.exception() or checked([{"uid": uid}], call.result())[uid].get("error")
        if error:
            refusals.append(str(error))
        else:
            successes.append(seconds)
    return successes, refusals
