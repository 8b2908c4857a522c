# SPDX-License-Identifier: Apache-2.0
"""The summary of a cluster whose objects the test supplies, in the place of the plugin."""

import json
import time

import pytest

from played_plugin import CLUSTER_CONFIGS, NODE_CONFIGS, PlayedPlugin

DEGRADED = "node a is applying the configuration: Degraded: set the chart value ipamDhcp.enabled"
COMPLETE = [{"type": "RolledOut", "status": "True"}]
OPERATOR = {"status": {"availableReplicas": 1}}


def summary_of(directory, lists):
    """lists: the name of a resource -> its items, or None if it cannot be listed."""
    texts = {kind: items and [*map(json.dumps, items)] for kind, items in lists.items()}
    plugin = PlayedPlugin(directory, texts)
    return json.loads(plugin.run("summary", "-ojson").read_text()) | {"status": plugin.status}


def cluster(n_updated=2, **more):
    rollout = {"type": "RolledOut", "status": "False", "reason": "InProgress", "message": DEGRADED}
    nodes = {"selected": 2, "updated": 2}
    status = {"observedGeneration": 1, "nodes": nodes, "conditions": [rollout], **more}
    daemons = {"desiredNumberScheduled": 2, "numberReady": 2, "updatedNumberScheduled": n_updated}
    config = {"metadata": {"name": "netclaim", "generation": 1}, "status": status}
    return {"daemonsets": [{"status": daemons}], CLUSTER_CONFIGS: [config]}


def test_advice_of_a_node_is_withheld_while_netclaim_restarts(tmp_path):
    assert DEGRADED in summary_of(tmp_path, cluster())["rollouts"][0]["message"]
    message = summary_of(tmp_path, cluster(n_updated=1))["rollouts"][0]["message"]
    assert "when netclaim's pods have restarted" in message and "chart value" not in message


def test_update_is_stuck_when_a_new_pod_stays_unready(tmp_path):
    def result(age_s):
        created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - age_s))
        lists = cluster(n_updated=1)
        lists["daemonsets"][0]["status"]["numberReady"] = 1
        lists["pods"] = [{"metadata": {"creationTimestamp": created}, "spec": {"nodeName": "b"}}]
        return summary_of(tmp_path, lists)["daemons"]["result"]

    assert (result(0), result(600)) == ("in-progress", "bad")


@pytest.mark.parametrize("unread", [CLUSTER_CONFIGS, "deployments"])
def test_list_that_cannot_be_read_is_not_called_good(tmp_path, unread):
    lists = cluster(conditions=COMPLETE) | {"deployments": [OPERATOR]}
    assert [each["result"] for each in summary_of(tmp_path, lists)["rollouts"]] == ["good"]
    [rollout] = summary_of(tmp_path, lists | {unread: None})["rollouts"]
    assert rollout["result"] == "not-checked" and "request timed out" in rollout["message"]


@pytest.mark.parametrize("daemon_sets", [None, [], [{}], [{"status": {}}]])
def test_daemons_without_counts_are_not_called_good(tmp_path, daemon_sets):
    assert summary_of(tmp_path, {"daemonsets": daemon_sets})["daemons"]["result"] == "not-checked"


def test_reply_without_pods_is_not_called_good(tmp_path):
    """The played plugin answers with an empty object."""
    text = PlayedPlugin(tmp_path, {}).run("summary").read_text()
    assert "0 with a problem" not in text and "not checked: pods.withDevices" in text


@pytest.mark.parametrize(("selected", "status"), [(0, 0), (1, 4)])
def test_network_for_an_empty_group_of_nodes_is_no_fault(tmp_path, selected, status):
    network = {"name": "lan", "nodes": {"selected": selected, "offering": 0}}
    for n_nodes in 2, selected:
        lists = cluster(conditions=COMPLETE, networks=[network], nodes={"selected": n_nodes})
        assert summary_of(tmp_path, lists)["status"] == status


@pytest.mark.parametrize(("result", "shown", "status"), [("bad", "bad", 4), ("warning", "good", 0)])
def test_health_is_that_of_the_operator(tmp_path, result, shown, status):
    health = {"result": result, "reason": "OfALaterRelease", "message": "a: the node's cause"}
    network = {"name": "lan", "nodes": {"selected": 2, "offering": 2}, "health": health}
    summary = summary_of(tmp_path, cluster(conditions=COMPLETE, networks=[network]))
    [lan] = summary["networks"]
    assert (lan["result"], lan["problem"], lan["health"]) == (shown, health["message"], health)
    assert summary["status"] == status


@pytest.mark.parametrize(
    ("cause", "reason", "node"),
    [("router-lost", "RouterLost", "b"), ("altered", "DeviceAltered", "a")],
)
def test_failures_of_nodes_without_an_operator(tmp_path, cause, reason, node):
    """A cause that concerns the network comes before one of a single pod."""

    def config(name, its_cause):
        failure = {"network": "lan", "cause": its_cause, "pods": 2, "message": f"is {its_cause}"}
        conditions = [
            {"type": "NetworksOffered", "status": "True", "networks": [{"name": "lan"}]},
            {"type": "NetworksHealthy", "status": "False", "failures": [failure]},
        ]
        return {"metadata": {"name": name}, "spec": {}, "status": {"conditions": conditions}}

    summary = summary_of(tmp_path, {NODE_CONFIGS: [config("b", cause), config("a", "altered")]})
    [lan] = summary["networks"]
    assert lan["health"]["reason"] == reason and lan["podsFailing"] == 4
    causes = "all report this cause" if cause == "altered" else "report different causes"
    assert lan["problem"] == f"{node}: is {cause} (in all, 4 pods fail on 2 nodes, which {causes})"
    assert summary["status"] == (4 if cause == "router-lost" else 0)


@pytest.mark.parametrize(("observed", "result"), [(1, "good"), (2, "bad")])
def test_old_status_of_a_removed_node_is_ignored(tmp_path, observed, result):
    metadata = {"name": "a", "generation": 2, "managedFields": [{"manager": "netclaim-operatord"}]}
    failed = {"type": "Applied", "status": "False"}
    status = {"observedGeneration": observed, "conditions": [failed]}
    lists = {NODE_CONFIGS: [{"metadata": metadata, "spec": {}, "status": status}]}
    assert summary_of(tmp_path, lists)["rollouts"][0]["result"] == result


def with_list_of_fields(kind, spec):
    """An object that has had networks, as the server shows it with Cilium's CRD."""
    condition = {f'k:{{"type":"{kind}"}}': {"f:fields": {".": {}, "f:networks.name": {}}}}
    managed = [{"fieldsV1": {"f:status": {"f:conditions": condition}}}]
    return {"metadata": {"name": "a", "generation": 1, "managedFields": managed}, "spec": spec}


@pytest.mark.parametrize("spec", [{}, {"networks": [{"name": "lan"}]}], ids=["hidden", "complete"])
def test_hidden_fields_are_a_problem(tmp_path, spec):
    for lists in (
        {CLUSTER_CONFIGS: [with_list_of_fields("RolledOut", {"spec": spec})]},
        {NODE_CONFIGS: [with_list_of_fields("Accepted", spec)]},
    ):
        [rollout] = summary_of(tmp_path, lists | {"deployments": [OPERATOR]})["rollouts"]
        is_named = "FieldsHidden: " in rollout["message"] and "(networks)" in rollout["message"]
        assert (rollout["result"] == "bad", is_named) == (not spec, not spec), rollout


def test_status_that_the_crd_hides_is_not_waited_for(tmp_path):
    lists = cluster()
    status = lists[CLUSTER_CONFIGS][0]["status"]
    del status["observedGeneration"], status["nodes"]
    [rollout] = summary_of(tmp_path, lists | {"deployments": [OPERATOR]})["rollouts"]
    assert rollout["result"] == "not-checked" and "k8s/crds" in rollout["message"]


ACCEPTS = {"conditions": [{"type": "Accepted", "status": "True"}]}
REFUSES = {"conditions": [{"type": "Accepted", "status": "False", "message": "a mistake"}]}


@pytest.mark.parametrize(
    ("operators", "spec", "statuses", "result", "text"),
    [
        ([], {}, [ACCEPTS], "good", "1 node has a NodeConfig"),
        ([], {}, [ACCEPTS, {}], "not-checked", "1 of 2 NodeConfigs has no status, that of n1"),
        ([], {}, [{}, REFUSES], "bad", "1 of 2 NodeConfigs is not applied, that of n1: a"),
        ([], {}, [], "bad", "no node has a NodeConfig"),
        ([], {"networks": [{"name": "lan"}]}, [{}], "bad", "has the field networks.name, which"),
        ([OPERATOR], {}, [{}], "in-progress", "has not processed"),
    ],
)
def test_cluster_config_of_ciliums_operator(tmp_path, operators, spec, statuses, result, text):
    config = {"metadata": {"name": "all", "generation": 1}, "spec": {"spec": spec}}
    nodes = [{"metadata": {"name": f"n{i}"}, "status": each} for i, each in enumerate(statuses)]
    lists = {"deployments": operators, CLUSTER_CONFIGS: [config], NODE_CONFIGS: nodes}
    rollout = summary_of(tmp_path, lists)["rollouts"][0]
    assert rollout["result"] == result and text in rollout["message"], rollout


def test_node_that_is_not_ready_does_not_count_as_rolled_out(tmp_path):
    lists = cluster(conditions=COMPLETE, nodes={"selected": 2, "notReady": 1})
    assert summary_of(tmp_path, lists)["rollouts"][0]["message"].endswith("rolled out to 1 node")
