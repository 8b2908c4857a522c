# SPDX-License-Identifier: Apache-2.0
"""Starts the daemons and the pods of the fixture real_node."""

from concurrent.futures import ThreadPoolExecutor

import mprpc
from operator_netclaim import NODES, condition_of
from procs import wait_for

VERDICT_SECONDS = 90


def start_daemons(node, world, wait=30, statd=()):
    node.statd = node.start_statd("--prepare-wait", str(wait), *statd)
    node.start_netnsd(via=world.node.inside())
    node.start_macvlan(via=world.node.inside())
    node.start_draplugind()
    node.plugin = node.kubelet()
    node.plugin.register()


def start(node, played, world, *networks, wait=30, statd=()):
    played.configure(*networks)
    played.operator.start("operatord", "--max-unavailable", 1)
    start_daemons(node, world, wait, statd)
    played.wait(lambda: node.published() and node.conditions())
    for network in networks:
        node.template(network["name"], network["name"])


def run_pod(node, world, name):
    claim = node.pod_with_claim(name, "lan")
    node.hook.call("claim.prepare", node.ref(claim), timeout=60)
    (user,) = claim["status"]["reservedFor"]
    sandbox = world.pod()
    node.hook.call("pod.attach", {"podUID": user["uid"], "sandboxID": name}, [sandbox.fd])
    return sandbox


def end_pod(node, name):
    """Ends the sandbox of a pod of run_pod()."""
    (row,) = (row for row in node.rows() if row["PodName"] == name)
    node.hook.call("pod.detach", {"podUID": row["PodUID"], "sandboxID": name})


def wait_inspected(node, played):
    """Until the node has inspected its pods, and the rollout is complete."""
    wait_for(lambda: not any(row.get("InspectionDue") for row in node.rows()), 30, "the inspection")
    played.wait_status("Complete", '"applied": 1')


def rollout_of(played, generation):
    """The reason and the message of RolledOut; both are empty before this generation."""
    found = condition_of(played.operator.status("all"), "RolledOut")
    is_current = found["observedGeneration"] == generation
    return (found["reason"], found["message"]) if is_current else ("", "")


def wait_verdict(played, generation, or_message=None):
    """Returns rollout_of() when the rollout has ended, or its message has this text."""

    def look():
        reason, message = rollout_of(played, generation)
        is_found = reason in ("Complete", "Stopped") or (or_message and or_message in message)
        return is_found and (reason, message)

    return wait_for(look, VERDICT_SECONDS, lambda: str(played.cluster.items(NODES)))


def refusals(node, played, network, names):
    """Of pods that start at once."""

    def prepare(name):
        try:
            node.hook.call(
                "claim.prepare", node.ref(node.pod_with_claim(name, network)), timeout=60
            )
        except mprpc.Error as e:
            return str(e)
        return ""

    with ThreadPoolExecutor(len(names)) as pool:
        results = [pool.submit(prepare, name) for name in names]
        played.wait(lambda: all(result.done() for result in results))
    return "".join(result.result() for result in results)
