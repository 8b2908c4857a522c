# SPDX-License-Identifier: Apache-2.0
"""The summary of a cluster whose objects the test supplies, in the place of the plugin."""

import json
import subprocess
import time

import pytest

from netclaim import DRIVER

DEGRADED = "node a is applying the configuration: Degraded: set the chart value ipamDhcp.enabled"
CLUSTER_CONFIGS = "ciliumnetworkdriverclusterconfigs"
NODE_CONFIGS = "ciliumnetworkdrivernodeconfigs"
OPERATOR = {"status": {"availableReplicas": 1}}


def summary_of(builddir, lists):
    """lists: the name of a resource -> its items. The protocol is in statctl/relay/relay.h."""
    argv = [builddir / "statctl", "--cluster", "summary", "-o", "json"]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(argv, text=True, **pipes) as statctl:
        for line in statctl.stderr:
            if line.startswith("@netclaim get "):
                resource = line.partition("?")[0].strip().rpartition("/")[2]
                reply = json.dumps({"metadata": {}, "items": lists.get(resource, [])})
                print(f"0 {len(reply)}\n{reply}", end="", file=statctl.stdin, flush=True)
        return json.load(statctl.stdout)


def cluster(n_updated=2, **more):
    rollout = {"type": "RolledOut", "status": "False", "reason": "InProgress", "message": DEGRADED}
    nodes = {"selected": 2, "updated": 2}
    status = {"observedGeneration": 1, "nodes": nodes, "conditions": [rollout], **more}
    daemons = {"desiredNumberScheduled": 2, "numberReady": 2, "updatedNumberScheduled": n_updated}
    config = {"metadata": {"name": "netclaim", "generation": 1}, "status": status}
    return {"daemonsets": [{"status": daemons}], CLUSTER_CONFIGS: [config]}


def test_advice_of_a_node_is_withheld_while_netclaim_restarts(builddir):
    assert DEGRADED in summary_of(builddir, cluster())["rollouts"][0]["message"]
    message = summary_of(builddir, cluster(n_updated=1))["rollouts"][0]["message"]
    assert "when netclaim's pods have restarted" in message and "chart value" not in message


def test_update_is_stuck_when_a_new_pod_stays_unready(builddir):
    def result(age_s):
        created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - age_s))
        lists = cluster(n_updated=1)
        lists["daemonsets"][0]["status"]["numberReady"] = 1
        lists["pods"] = [{"metadata": {"creationTimestamp": created}, "spec": {"nodeName": "b"}}]
        return summary_of(builddir, lists)["daemons"]["result"]

    assert (result(0), result(600)) == ("in-progress", "bad")


def test_pods_that_multus_has_left_count_also_without_their_names(builddir):
    left = {"count": 120, "names": ["default/old"]}
    pods = summary_of(builddir, cluster(podsLeftByMultus=left))["pods"]
    assert pods["withProblems"] == 120
    assert [(p["pod"], p["problem"].partition(":")[0]) for p in pods["problems"]] == [
        ("default/old", "left by Multus")
    ]
    advice = pods["problems"][0]["problem"]  # the table shortens it to 100 bytes
    assert "replace a static pod with a DaemonSet" in advice and len(advice) <= 100


def test_problem_of_a_ready_device_counts(builddir):
    """As test_problem_of_a_ready_device_is_shown of the plugin."""

    def problems(message, *more):
        driver = {"driver": DRIVER}
        ready = {"type": "Ready", "status": "True", "reason": "Ready", "message": message}
        status = {
            "allocation": {"devices": {"results": [driver]}},
            "reservedFor": [{"name": "web"}],
            "devices": [driver | {"conditions": [ready, *more]}],
        }
        claim = {"metadata": {"namespace": "ns", "name": "lan"}, "status": status}
        pods = summary_of(builddir, cluster() | {"resourceclaims": [claim]})["pods"]
        assert (pods["withDevices"], pods["withProblems"]) == (1, len(pods["problems"]))
        return [each["problem"] for each in pods["problems"]]

    assert problems("no rate limit") == ["no rate limit"]
    silent = {"status": "False", "reason": "RouterSilent", "message": "no answer"}
    assert problems("no rate limit", silent) == ["RouterSilent: no answer"]
    assert not problems("Device is ready, and attached by Multus")
    assert not problems("leasing RX queue nic0/7 to eth0: this kernel leases no queues")
    # as release 0.5.0 writes them
    assert not problems("its ipvlan mode is l3s, like that of the node's interface 'own'")
    assert not problems("BPF programs of the host were detached: 7, 8")


def test_pod_that_shares_a_claim_or_stays_unattached_counts(builddir):
    def problems(users, *conditions):
        driver = {"driver": DRIVER}
        status = {
            "allocation": {"devices": {"results": [driver]}},
            "reservedFor": [{"name": user} for user in users],
            "devices": [driver | {"conditions": conditions}],
        }
        claim = {"metadata": {"namespace": "ns", "name": "lan"}, "status": status}
        pods = summary_of(builddir, cluster() | {"resourceclaims": [claim]})["pods"]
        return {each["pod"]: each["problem"] for each in pods["problems"]}

    def unattached(age_s):
        since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - age_s))
        return {"status": "False", "reason": "NotAttached", "lastTransitionTime": since}

    ((pod, problem),) = problems(["web", "second"]).items()
    assert pod == "ns/second" and "the pod web uses its claim" in problem
    assert not problems(["web"], unattached(0))
    assert "lacked an interface" in problems(["web"], unattached(600))["ns/web"]


def test_pods_of_a_node_that_is_not_ready_count(builddir):
    lists = cluster() | {"nodes": [], "resourceclaims": []}
    lists["daemonsets"][0]["status"]["numberReady"] = 1
    for node, is_ready in ("a", "True"), ("b", "Unknown"):
        conditions = [{"type": "Ready", "status": is_ready}]
        lists["nodes"].append({"metadata": {"name": node}, "status": {"conditions": conditions}})
        status = {
            "allocation": {"devices": {"results": [{"driver": DRIVER, "pool": node}]}},
            "reservedFor": [{"name": f"on-{node}"}],
        }
        lists["resourceclaims"].append({"metadata": {"namespace": "ns"}, "status": status})
    pods = summary_of(builddir, lists)["pods"]
    assert pods["problems"] == [{"pod": "ns/on-b", "problem": "its node b is not Ready"}]
    assert (pods["withDevices"], pods["withProblems"]) == (2, 1)


@pytest.mark.parametrize(("observed", "result"), [(1, "good"), (2, "bad")])
def test_old_status_of_a_removed_node_is_ignored(builddir, observed, result):
    metadata = {"name": "a", "generation": 2, "managedFields": [{"manager": "netclaim-operatord"}]}
    failed = {"type": "Applied", "status": "False"}
    status = {"observedGeneration": observed, "conditions": [failed]}
    lists = {NODE_CONFIGS: [{"metadata": metadata, "spec": {}, "status": status}]}
    assert summary_of(builddir, lists)["rollouts"][0]["result"] == result


def with_list_of_fields(kind, spec):
    """An object that has had networks, as the server shows it with Cilium's CRD."""
    condition = {f'k:{{"type":"{kind}"}}': {"f:fields": {".": {}, "f:networks.name": {}}}}
    managed = [{"fieldsV1": {"f:status": {"f:conditions": condition}}}]
    return {"metadata": {"name": "a", "generation": 1, "managedFields": managed}, "spec": spec}


@pytest.mark.parametrize("spec", [{}, {"networks": [{"name": "lan"}]}], ids=["hidden", "complete"])
def test_hidden_fields_are_a_problem(builddir, spec):
    for lists in (
        {CLUSTER_CONFIGS: [with_list_of_fields("RolledOut", {"spec": spec})]},
        {NODE_CONFIGS: [with_list_of_fields("Accepted", spec)]},
    ):
        [rollout] = summary_of(builddir, lists | {"deployments": [OPERATOR]})["rollouts"]
        is_named = "FieldsHidden: " in rollout["message"] and "(networks)" in rollout["message"]
        assert (rollout["result"] == "bad", is_named) == (not spec, not spec), rollout


def test_status_that_the_crd_hides_is_not_waited_for(builddir):
    lists = cluster()
    status = lists[CLUSTER_CONFIGS][0]["status"]
    del status["observedGeneration"], status["nodes"]
    [rollout] = summary_of(builddir, lists | {"deployments": [OPERATOR]})["rollouts"]
    assert rollout["result"] == "not-checked" and "k8s/crds" in rollout["message"]


REFUSES = {"conditions": [{"type": "Accepted", "status": "False", "message": "a mistake"}]}


@pytest.mark.parametrize(
    ("operators", "spec", "statuses", "result", "text"),
    [
        ([], {}, [{}], "good", "1 node has a NodeConfig"),
        ([], {}, [{}, REFUSES], "bad", "1 of 2 NodeConfigs is not applied, that of n1: a"),
        ([], {}, [], "bad", "no node has a NodeConfig"),
        ([], {"networks": [{"name": "lan"}]}, [{}], "bad", "has the field networks.name, which"),
        ([OPERATOR], {}, [{}], "in-progress", "has not processed"),
    ],
)
def test_cluster_config_of_ciliums_operator(builddir, operators, spec, statuses, result, text):
    config = {"metadata": {"name": "all", "generation": 1}, "spec": {"spec": spec}}
    nodes = [{"metadata": {"name": f"n{i}"}, "status": each} for i, each in enumerate(statuses)]
    lists = {"deployments": operators, CLUSTER_CONFIGS: [config], NODE_CONFIGS: nodes}
    rollout = summary_of(builddir, lists)["rollouts"][0]
    assert rollout["result"] == result and text in rollout["message"], rollout


def test_node_that_is_not_ready_does_not_count_as_rolled_out(builddir):
    complete = [{"type": "RolledOut", "status": "True"}]
    lists = cluster(conditions=complete, nodes={"selected": 2, "notReady": 1})
    assert summary_of(builddir, lists)["rollouts"][0]["message"].endswith("rolled out to 1 node")
