# SPDX-License-Identifier: Apache-2.0
"""Nodes that are drained and deleted, and NodeConfigs that are restored from a backup."""

import pytest

from operator_netclaim import NODES
from real_node import start

ONE_VERSION = True
STORAGE = {"name": "storage", "subnet": "10.20.0.0/24", "range": "10.20.0.100-10.20.0.199"}
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-209"}
DNS = {"name": "dns", "address": "192.168.1.53/24"}
LEAVING = {
    "cordon": {"unschedulable": True},
    "autoscaler": {"taints": [{"key": "ToBeDeletedByClusterAutoscaler", "effect": "NoSchedule"}]},
    "karpenter": {"taints": [{"key": "karpenter.sh/disrupted", "effect": "NoSchedule"}]},
}


def drain_after_a_peak(played, how="cordon"):
    """The pod of a DaemonSet stays."""
    played.join("base")
    node = played.join("burst")
    played.configure(STORAGE)
    played.operator.start("operatord")
    played.start_pods("burst", "storage", 1 + 55)
    played.operator.patch("/api/v1/nodes/burst", {"spec": LEAVING[how]})
    del node.pods[1:]
    played.wait(lambda: played.ledger()["burst"] == {*node.pods})
    return node


@pytest.mark.parametrize("how", LEAVING)
def test_deleted_node_holds_only_the_addresses_of_its_pods(played, how):
    pods = drain_after_a_peak(played, how).pods
    played.delete("burst")
    played.join("next")
    played.start_pods("next", "storage", 99)
    assert played.ledger()["burst"] == {*pods}


def test_cordoned_node_gets_addresses_for_pods_that_wait(played):
    node = drain_after_a_peak(played)
    played.start_pods("burst", "storage", 2)
    played.wait(lambda: played.ledger()["burst"] == {*node.pods})
    played.wait_status("Complete", '"applied": 2', "EnoughAddresses")
    played.operator.patch("/api/v1/nodes/burst", {"spec": {"unschedulable": False}})
    played.wait(lambda: played.ledger()["burst"] > {*node.pods})


@pytest.mark.needs_root
@pytest.mark.parametrize("kept", [("name",), ("name", "annotations")], ids=["bare", "annotated"])
def test_restored_node_config_still_gets_addresses(real_node, played, world, procs, kept):
    """The output of `kubectl get -o yaml` has no managedFields."""
    node, path = real_node, f"{NODES}/{real_node.node}"
    played.join("other")
    start(node, played, world, LAN, DNS)
    played.wait_status("Complete", '"applied": 2')
    [operator] = [process for process in procs.all if process.name == "operatord"]
    operator.stop()
    saved = node.cluster.get(path)
    del saved["status"]
    saved["metadata"] = {key: saved["metadata"][key] for key in kept}
    node.cluster.ok("DELETE", path)
    node.cluster.ok("POST", f"{NODES}?fieldManager=kubectl-create", saved)
    played.operator.start("again")
    played.wait(lambda: node.published() and "PodsHaveAddresses" in node.conditions())
    claim = node.ref(node.pod_with_claim("server", "dns"))
    (device,) = node.hook.call("claim.prepare", claim, timeout=60)["devices"]
    assert device["ips"] == [DNS["address"]]
