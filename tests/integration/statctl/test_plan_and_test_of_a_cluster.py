# SPDX-License-Identifier: Apache-2.0
"""`plan` and `test` of a cluster whose objects and pods the test supplies, instead of the plugin.
The protocol is in statctl/relay/relay.h."""

import json
import subprocess

import pytest

from procs import BUILD

LAN = {"name": "lan", "subnet": "10.8.0.0/24"}
NODE_INFO = {
    "operatingSystem": "linux",
    "architecture": "amd64",
    "kubeletVersion": "v1.36.0",
    "kernelVersion": "6.1.0",
    "containerRuntimeVersion": "containerd://2.1.0",
}
GOOD = {"verdict": {"result": "good"}}
NODE_STATUS = {"conditions": [{"type": "Ready", "status": "True"}], "nodeInfo": NODE_INFO}


def run_on_cluster(argv, node_configs, agent, listed=None, cluster_configs=()):
    """The exit status and the JSON. agent(number of the pod, request) answers for the pods.
    listed gets the objects that statctl has read."""
    pods = []
    lists = {
        "nodes": [{"metadata": each["metadata"], "status": NODE_STATUS} for each in node_configs],
        "ciliumnetworkdrivernodeconfigs": node_configs,
        "ciliumnetworkdriverclusterconfigs": cluster_configs,
        "pods": [{"metadata": {"name": "netclaim-x"}}],
    }

    def reply_to(verb, first="", rest=""):
        if verb == "get":
            resource = first.partition("?")[0].rpartition("/")[2]
            name = first.partition("fieldSelector=metadata.name=")[2].partition("&")[0]
            items = [o for o in lists.get(resource, []) if name in ("", o["metadata"]["name"])]
            if listed is not None:
                listed.extend(items)
            return {"gitVersion": "v1.36.0", "metadata": {}, "items": items}
        if verb == "node":
            return {"pools": [{"name": "lan", "settings": LAN, "freeDevices": 9}]}
        if verb.endswith("-pod"):
            pods.append({"metadata": {"name": f"pod-{first}"}, "status": {"phase": "Running"}})
        return agent(int(first), json.loads(rest)) if verb == "ask" else {"items": pods}

    command = [BUILD / "statctl", "--cluster", "-o", "json", *argv]
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen(command, text=True, **pipes) as statctl:
        for line in statctl.stderr:
            mark, *words = line.strip().split(" ", 3)
            if mark == "@netclaim" and words[0] not in ("hello", "go"):
                reply = json.dumps(reply_to(*words))
                print(f"0 {len(reply)}\n{reply}", end="", file=statctl.stdin, flush=True)
        printed = json.load(statctl.stdout)
    return statctl.returncode, printed


def good_plan(*networks, pods=()):
    """The answer of a node."""
    pools = [{"name": name, "isNetwork": True, "isPlanned": True} | GOOD for name in networks]
    node = {"pools": pools, "pods": pods, "hasStatd": True}
    return {"node": node | {"hasNRISocket": True, "isNRIConnected": True}}


def plan_over(tmp_path, spec, manager, values):
    """The node a has this spec from this client, and a pod of the network old."""
    path = tmp_path / "values.yaml"
    path.write_text(json.dumps(values))
    config = {"metadata": {"name": "a", "managedFields": [{"manager": manager}]}, "spec": spec}
    names = [network["name"] for network in values.get("networks", ())]
    verdict = {"result": "good" if "old" in names else "bad"}
    pod = {"namespace": "default", "name": "web", "pool": "old", "verdict": verdict}
    answer = good_plan(*names, pods=[pod] if "networks" in spec else [])
    return run_on_cluster(["plan", path], [config], lambda *_: answer)


@pytest.mark.parametrize(
    ("manager", "values", "expected"),
    [
        ("kubectl", {"networks": [LAN]}, (4, "removed", ["default/web"])),
        ("kubectl", {"networks": [LAN, {"name": "old"}]}, (0, "unchanged", [])),
        ("netclaim-operatord", {"networks": [LAN]}, None),
        ("kubectl", {"networks": []}, None),
    ],
    ids=["lost", "taken over", "of another ClusterConfig", "without an operator"],
)
def test_plan_compares_with_a_node_config_made_by_hand(tmp_path, manager, values, expected):
    status, plan = plan_over(tmp_path, {"networks": [{"name": "old"}]}, manager, values)
    old = [each for each in plan["networks"] if each["name"] == "old"]
    found = [(status, each["change"], each["pods"]["notStartingAgain"]) for each in old]
    assert found == ([expected] if expected else [])


def test_plan_warns_of_pools_that_were_made_by_hand(tmp_path):
    status, plan = plan_over(tmp_path, {"pools": [{"name": "old"}]}, "kubectl", {"networks": [LAN]})
    assert (status, plan["result"]) == (0, "not-checked")
    assert "made by hand" in plan["requirements"][0]["reason"]


def test_plan_of_one_node_reads_no_other(tmp_path):
    path = tmp_path / "values.yaml"
    path.write_text(json.dumps({"networks": [LAN]}))
    configs = [{"metadata": {"name": n}, "spec": {"networks": [{"name": n}]}} for n in "ab"]
    answer = good_plan("lan")
    listed = []
    _, plan = run_on_cluster(["plan", path, "--node=b"], configs, lambda *_: answer, listed)
    assert {n["name"]: n["change"] for n in plan["networks"]} == {"lan": "new", "b": "removed"}
    assert {each["metadata"]["name"] for each in listed} == {"b"}


def offering(node, **lack):
    offered = {"type": "NetworksOffered", "networks": [{"name": "lan", **lack}]}
    return {"metadata": {"name": node}, "status": {"conditions": [offered]}}


def probe(number, request):
    """Each pod has a subnet of its own, whose router answers packets of any size."""
    router = {"address": f"10.{number}.0.1", "answers": True}
    router |= {"largest": 1500} if request.get("fullSize") else {}
    return {"mtu": 1500, "addresses": [f"10.{number}.0.2/24"], "hosts": [router]}


@pytest.mark.parametrize(("history", "expected"), [({}, 0), ({"offeredWith": "1234abcd"}, 4)])
def test_node_without_the_network_fails_only_if_a_change_took_it(history, expected):
    configs = [offering("a"), offering("b", problem="the MTU is too large", **history)]
    status, printed = run_on_cluster(["test"], configs, probe)
    assert status == expected and "MTU is too large" in printed["tests"][1]["address"]["reason"]


def test_pods_in_different_subnets_send_large_packets_to_their_routers():
    status, printed = run_on_cluster(["test"], [offering("a"), offering("b")], probe)
    assert status == 0 and [row["mtu"]["summary"] for row in printed["tests"]] == ["1500"] * 2


def test_plan_is_content_once_the_values_have_those_pools(tmp_path):
    old = {"pools": [{"name": "old", "filter": {}}]}
    _, plan = plan_over(tmp_path, old, "kubectl", {"networks": [LAN], "nodeConfig": old})
    assert "made by hand" not in json.dumps(plan)


@pytest.mark.parametrize(
    ("manager", "spec", "observed", "is_tested"),
    [
        ("netclaim-operatord", {}, 1, False),
        ("netclaim-operatord", {}, 2, True),
        ("netclaim-operatord", {"networks": [LAN]}, 1, True),
        ("netclaim-operatord", {"pools": [{"name": "lan"}]}, 1, True),
        ("netclaim-operatord", {"addressPools": [{"name": "lan"}]}, 1, True),
        ("kubectl", {}, 1, True),
    ],
    ids=["removed", "current status", "networks", "pools", "address pools", "made by hand"],
)
def test_node_from_which_netclaim_was_removed_is_left_out(manager, spec, observed, is_tested):
    other = offering("b") | {"spec": spec}
    other["metadata"] |= {"generation": 2, "managedFields": [{"manager": manager}]}
    other["status"]["observedGeneration"] = observed
    _, printed = run_on_cluster(["test"], [offering("a"), other], probe)
    assert {row["node"] for row in printed["tests"]} == ({"a", "b"} if is_tested else {"a"})


FILTERED = LAN | {"ingress": [{"ports": [{"port": 80}]}]}
MISTYPED = {"networks": [FILTERED | {"gateway": "10.8.0.2"}]}
LAST_GOOD = {"lastGood": {"generation": 2, "specJSON": json.dumps({"networks": [LAN]})}}
STALLED = {"type": "Stalled", "status": "True", "message": "the router is silent"}


def stopped(*conditions):
    status = LAST_GOOD | {"conditions": conditions}
    return {"metadata": {"name": "netclaim"}, "spec": {"spec": MISTYPED}, "status": status}


def refused_by_node():
    config = offering("a") | {"spec": MISTYPED}
    config["status"]["conditions"] += [STALLED, {"type": "Accepted", "status": "False"} | LAST_GOOD]
    return config


def plan_beside(tmp_path, document, node_config, *cluster_configs):
    path = tmp_path / "planned.yaml"
    path.write_text(json.dumps(document))
    answer = good_plan("lan")
    argv = ["plan", path]
    return run_on_cluster(argv, [node_config], lambda *_: answer, None, cluster_configs)[1]


@pytest.mark.parametrize(
    ("conditions", "network", "fields"),
    [
        ([STALLED], LAN, []),
        ([STALLED], FILTERED, ["ingress"]),
        ([STALLED], MISTYPED["networks"][0], ["gateway", "ingress"]),
        ([], FILTERED, ["gateway"]),
    ],
    ids=["back", "corrected", "the same again", "in progress"],
)
def test_plan_compares_with_what_is_in_force(tmp_path, conditions, network, fields):
    node = {"metadata": {"name": "a", "managedFields": [{"manager": "netclaim-operatord"}]}}
    plan = plan_beside(tmp_path, {"networks": [network]}, node, stopped(*conditions))
    assert sorted(plan["networks"][0]["fields"]) == fields
    unchecked = [each["reason"] for each in plan["findings"] if each["result"] == "not-checked"]
    assert any(STALLED["message"] in reason for reason in unchecked) == bool(conditions)


@pytest.mark.parametrize("is_values", [True, False], ids=["values", "NodeConfig"])
def test_plan_compares_with_what_a_refusing_node_runs(tmp_path, is_values):
    spec = {"networks": [FILTERED]}
    head = {"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverNodeConfig"}
    document = spec if is_values else head | {"metadata": {"name": "a"}, "spec": spec}
    assert plan_beside(tmp_path, document, refused_by_node())["networks"][0]["fields"] == [
        "ingress"
    ]


@pytest.mark.parametrize(
    ("node", "cluster_configs", "expected"),
    [
        (offering("a"), [stopped(STALLED)], "ClusterConfig netclaim is not rolled out"),
        (refused_by_node(), [], "node a refuses its NodeConfig"),
        (offering("a"), [stopped()], None),
    ],
    ids=["stopped", "refused", "in force"],
)
def test_test_says_that_a_change_is_not_in_force(node, cluster_configs, expected):
    status, printed = run_on_cluster(["test"], [node], probe, None, cluster_configs)
    reasons = [row["address"].get("reason") for row in printed["tests"][1:]]
    assert status == 0 and [expected in r for r in reasons] == ([True] if expected else [])
