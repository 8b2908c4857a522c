# SPDX-License-Identifier: Apache-2.0
"""What `plan` reads from a cluster's objects, and how it joins the answers of the nodes."""

import json

import pytest

from played_plugin import CLUSTER_CONFIGS, PlayedPlugin

LAN = {"name": "lan", "subnet": "10.8.0.0/24", "range": "10.8.0.100-109"}
GOOD = {"result": "good"}
ANNOTATION = "k8s.v1.cni.cncf.io/networks"
NODE_INFO = {
    "operatingSystem": "linux",
    "architecture": "amd64",
    "kubeletVersion": "v1.36.0",
    "kernelVersion": "6.1.0",
    "containerRuntimeVersion": "containerd://2.1.0",
}


def node_object(number):
    status = {"conditions": [{"type": "Ready", "status": "True"}], "nodeInfo": NODE_INFO}
    status["addresses"] = [{"type": "InternalIP", "address": f"10.8.0.{number + 2}"}]
    spec = {"podCIDRs": [f"10.244.{number}.0/24"]}
    return {"metadata": {"name": f"node-{number}"}, "spec": spec, "status": status}


class Cluster(PlayedPlugin):
    """Two nodes, on each of which one pod of lan runs and would need another address."""

    def __init__(self, directory, present=LAN):
        config = {"metadata": {"name": "netclaim"}, "spec": {"spec": {"networks": [present]}}}
        nodes = [json.dumps(node_object(number)) for number in range(2)]
        super().__init__(directory, {"nodes": nodes, CLUSTER_CONFIGS: [json.dumps(config)]})
        self.facts, self.pool, self.new_addresses, self.n_asked = {}, {}, [], 0

    def reply_to(self, verb, first="", rest=""):
        if verb != "ask":
            return super().reply_to(verb, first, rest)
        self.n_asked += 1
        pool = {"name": "lan", "isNetwork": True, "isPlanned": True, "verdict": GOOD} | self.pool
        pod = {"namespace": "default", "name": f"web-{self.n_asked}", "pool": "lan"}
        pod |= {"verdict": GOOD, "addressPool": "lan", "newAddresses": self.new_addresses}
        plan = dict.fromkeys(("hasStatd", "hasNRISocket", "isNRIConnected"), True)
        return json.dumps({"node": plan | {"pools": [pool], "pods": [pod]} | self.facts})

    def plan(self, network, *options, **values):
        path = self.directory / "values.yaml"
        path.write_text(json.dumps({"networks": [network], **values}))
        return self.run("plan", path, *options).read_text()


def test_healthy_cluster(tmp_path):
    cluster = Cluster(tmp_path)
    head, _, last = cluster.plan(LAN).splitlines()
    assert head == "lan: unchanged; 2 of 2 nodes can offer it"
    assert cluster.status == 0 and last.startswith("No problem was found. ")


def test_range_without_the_addresses_of_nodes_is_too_small(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.new_addresses = ["10.8.0.4/24"]
    [lan] = json.loads(cluster.plan(LAN | {"range": "10.8.0.2-4"}, "-o", "json"))["networks"]
    assert (cluster.status, lan["pods"]["notStartingAgain"]) == (4, ["default/web-2"])
    assert lan["whyNotStarting"][0]["pods"] == ["default/web-2"]


@pytest.mark.parametrize(
    ("network", "facts", "said"),
    [
        ({"name": "lan", "address": "10.8.0.3/24"}, {}, "10.8.0.3, is that of a node"),
        ({"name": "lan", "subnet": "10.244.1.0/25"}, {}, "pod subnet in 10.244.1.0/25"),
        (LAN, {"isNRIConnected": False}, "not connected to the container runtime"),
    ],
    ids=["address of a node", "pod subnet", "NRI"],
)
def test_problem(tmp_path, network, facts, said):
    cluster = Cluster(tmp_path)
    cluster.facts = facts
    assert said in cluster.plan(network)
    assert cluster.status == 4


def test_nodes_of_another_cluster_config(tmp_path):
    cluster = Cluster(tmp_path)
    cluster.lists[CLUSTER_CONFIGS] = [json.dumps({"metadata": {"name": "older"}, "spec": {}})]
    assert "the ClusterConfig older selects the same node" in cluster.plan(LAN)
    assert cluster.status == 4


POOLS = {"pools": [{"name": "fast", "filter": {"deviceManagers": ["sr-iov"]}}]}
OTHER_RACK = {"nodeSelector": {"rack": "9"}}


@pytest.mark.parametrize(
    ("values", "options", "status", "said"),
    [
        ({"nodeConfig": POOLS} | OTHER_RACK, [], 4, "it selects no node"),
        ({"nodeConfig": POOLS} | OTHER_RACK, ["--node=node-1"], 0, "does not select this node"),
        ({"networks": [LAN | OTHER_RACK]}, [], 4, "it selects no node"),
        ({"networks": [LAN | OTHER_RACK]}, ["--node=node-1"], 0, "does not select this node"),
    ],
    ids=["long form", "long form, one node", "network", "network, one node"],
)
def test_no_planned_node_is_selected(tmp_path, values, options, status, said):
    cluster = PlayedPlugin(tmp_path, {"nodes": [json.dumps(node_object(1))]})
    (tmp_path / "values.yaml").write_text(json.dumps(values))
    printed = cluster.run("plan", tmp_path / "values.yaml", *options).read_text()
    assert cluster.status == status and said in printed, cluster.errors
    assert "No problem" not in printed and ("selects no node" in printed) == bool(status)


UNCHECKED = {"unchecked": [{"field": "ipam", "reason": "no plugin was asked"}]}


@pytest.mark.parametrize(
    ("pool", "facts", "options"),
    [
        (UNCHECKED, {}, []),
        ({}, UNCHECKED, []),
        ({}, {"hasStatd": False}, []),
        ({}, {}, ["--node=node-1"]),
    ],
    ids=["field of a network", "field of the spec", "no statd", "one node"],
)
def test_last_line_says_that_something_was_not_checked(tmp_path, pool, facts, options):
    cluster = Cluster(tmp_path)
    cluster.pool, cluster.facts = pool, facts
    last = cluster.plan(LAN | {"range": "10.8.0.100-105"}, *options).splitlines()[-1]
    assert cluster.status == 0 and "not checked" in last and "No problem" not in last


@pytest.mark.parametrize(
    ("definitions", "chart", "is_listed", "result"),
    [
        (["old"], {"enabled": True}, True, "good"),
        (["default/old"], {"enabled": True}, True, "good"),
        (["team/old", "unused"], {"enabled": True}, True, "bad"),
        (["old", "unused"], {}, True, "bad"),
        (["unused"], {"enabled": True, "besideMultus": True}, True, "not-checked"),
        (["old"], {"enabled": True}, False, "not-checked"),
    ],
)
def test_removed_definition(tmp_path, definitions, chart, is_listed, result):
    cluster = Cluster(tmp_path, LAN | {"definitions": ["old", "unused"]})
    pod = {"name": "web-1", "namespace": "default", "annotations": {ANNOTATION: "old@net1"}}
    cluster.lists["pods"] = [json.dumps({"metadata": pod})] if is_listed else None
    printed = cluster.plan(LAN | {"definitions": definitions}, "-o", "json", multusAnnotation=chart)
    [lan] = json.loads(printed)["networks"]
    assert lan["result"] == result
    assert lan["pods"]["notStartingAgain"] == (["default/web-1"] if result == "bad" else [])
