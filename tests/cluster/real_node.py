# SPDX-License-Identifier: Apache-2.0
"""Starts the daemons and the pods of the fixture real_node."""

from concurrent.futures import ThreadPoolExecutor

import mprpc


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
