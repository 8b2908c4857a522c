# SPDX-License-Identifier: Apache-2.0
"""operatord at real API servers: which NodeConfigs there are, which of several operators writes, and how a change
reaches the nodes."""
import re

import pytest

import faults
from cluster_netclaim import install
from manifest_cases import NODE_CONFIGS
from operator_netclaim import CONFIGS, LEASE, LEASE_SECONDS, NODES, USER, OperatorNetclaim, spec_of
from procs import BUILD, wait_for
from test_privileges import SECCOMP_MODE_FILTER, limits, sign, status

ROLE = "role"


def role(name):
    return {"matchLabels": {ROLE: name}}


def expression(operator, *values, key=ROLE):
    return {"matchExpressions": [{"key": key, "operator": operator, "values": list(values)}]}


@pytest.fixture
def netclaim(cluster, procs, rundir):
    made = OperatorNetclaim(procs, rundir, cluster)
    made.clean()
    yield made
    procs.finish()
    procs.all.clear()
    made.clean()


# --- which configuration a node has


def test_conflict_comes_and_goes(netclaim):
    """The names are in the order of the ages, which may be the same second."""
    netclaim.make_node("n1", role="a")
    netclaim.make_node("n2", role="b")
    netclaim.make_config("c1", role("a"))
    netclaim.make_config("c2")
    netclaim.start()
    netclaim.wait_owners(n1="c1")  # n2 is selected by the loser alone
    netclaim.wait_conflict("c2", True)
    netclaim.wait_rollout("c2", "Conflict", "node n1 belongs to c1, which is older", selected=0)
    netclaim.wait_rollout("c1", "Complete", selected=1, updated=1)
    netclaim.select("c2", role("b"))
    netclaim.wait_owners(n1="c1", n2="c2")
    netclaim.wait_conflict("c2", False)
    netclaim.select("c2", {})
    netclaim.wait_owners(n1="c1")
    netclaim.wait_conflict("c2", True)
    netclaim.cluster.ok("DELETE", f"{CONFIGS}/c1")
    netclaim.wait_owners(n1="c2", n2="c2")
    netclaim.wait_conflict("c2", False)


def test_equal_age_is_decided_by_name(netclaim):
    netclaim.make_node("n1")

    def same_second():
        netclaim.clean()
        ages = {netclaim.make_config(name)["metadata"]["creationTimestamp"] for name in ("z", "a")}
        return len(ages) == 1
    wait_for(same_second, 30, "two configurations of one second")
    netclaim.start()
    netclaim.wait_owners(n1="a")
    netclaim.wait_conflict("z", True)


def test_start_with_existing_objects(netclaim):
    """Equal: its spec is untouched. Different: replaced, with its labels kept. Not selected: deleted, with an Event."""
    for node in ("n1", "n2", "n3"):
        netclaim.make_node(node, role="b" if node == "n3" else "a")
    netclaim.make_config("c1", role("a"))
    equal = netclaim.make_node_config("n1", spec_of("c1"))
    netclaim.make_node_config("n2", spec_of("by-hand"))
    netclaim.patch(f"{NODES}/n2", {"metadata": {"labels": {"kept": "yes"}}})
    netclaim.make_node_config("n3", spec_of("by-hand"))
    netclaim.make_node_config("no-node", spec_of("by-hand"))
    since = netclaim.cluster.mark()
    operator = netclaim.start()
    netclaim.wait_owners(n1="c1", n2="c1")
    assert netclaim.cluster.get(f"{NODES}/n1")["metadata"]["generation"] == equal["metadata"]["generation"]
    assert netclaim.cluster.get(f"{NODES}/n2")["metadata"]["labels"] == {"kept": "yes"}
    operator.wait_log("deleted a NodeConfig that the operator had not made.*node=n3")
    operator.wait_log("replaced a NodeConfig that the operator had not made.*node=n2")

    def events():
        found = netclaim.cluster.items("/apis/events.k8s.io/v1/namespaces/default/events")
        return {(e["reason"], e["regarding"]["name"]) for e in found if e["reportingController"] == "netclaim-operatord"}
    wait_for(lambda: {("Deleted", "n3"), ("Deleted", "no-node"), ("Replaced", "n2")} <= events(), 30, "the events")
    assert sorted(netclaim.writes(since, configs_only=True)) == [
        ("delete", NODE_CONFIGS, "n3"), ("delete", NODE_CONFIGS, "no-node"), ("patch", NODE_CONFIGS, "n1"), ("patch", NODE_CONFIGS, "n2")]


def test_nodes_move_and_go(netclaim):
    operator = netclaim.start()
    netclaim.make_node("n1", role="a")
    netclaim.make_node("n2", role="b")
    sriov = {"enabled": True, "ifaces": [{"ifName": "ens1f0", "vfCount": 4}]}
    netclaim.make_config("c1", role("a"), spec_of("c1", deviceManagerConfigs={"sriov": sriov}))
    netclaim.make_config("c2", role("b"))
    netclaim.wait_owners(n1="c1", n2="c2")
    netclaim.wait_rollout("c2", "Complete", selected=1)
    # what decides nothing is not written: a node's annotation, another label
    since = netclaim.cluster.mark()
    netclaim.patch("/api/v1/nodes/n1", {"metadata": {"annotations": {"a": "b"}, "labels": {"other": "x"}}})
    netclaim.patch("/api/v1/nodes/n1", {"metadata": {"labels": {ROLE: "b"}}})
    netclaim.wait_owners(n1="c2", n2="c2")
    netclaim.wait_rollout("c1", "Complete", selected=0)
    netclaim.wait_rollout("c2", "Complete", selected=2, updated=2)
    assert netclaim.writes(since, configs_only=True) == [("patch", NODE_CONFIGS, "n1")]
    # the server refuses another vfCount in an object: it is made anew
    sriov["ifaces"][0]["vfCount"] = 8
    netclaim.make_config("c3", role("c"), spec_of("c3", deviceManagerConfigs={"sriov": sriov}))
    netclaim.patch("/api/v1/nodes/n1", {"metadata": {"labels": {ROLE: "a"}}})
    netclaim.wait_owners(n1="c1", n2="c2")
    netclaim.patch("/api/v1/nodes/n1", {"metadata": {"labels": {ROLE: "c"}}})
    netclaim.wait_owners(n1="c3", n2="c2")
    netclaim.cluster.ok("DELETE", "/api/v1/nodes/n1")
    netclaim.wait_owners(n2="c2")
    netclaim.cluster.ok("DELETE", f"{CONFIGS}/c2")
    netclaim.wait_owners()
    assert " error " not in operator.log


def test_selectors(netclaim):
    netclaim.start()
    for node, labels in {"n1": {ROLE: "a"}, "n2": {ROLE: "b"}, "n3": {}}.items():
        netclaim.make_node(node, **labels)
    netclaim.make_config("c1", expression("In", "a", "x"))
    netclaim.wait_owners(n1="c1")
    netclaim.select("c1", expression("NotIn", "a"))
    netclaim.wait_owners(n2="c1", n3="c1")
    netclaim.select("c1", expression("Exists"))
    netclaim.wait_owners(n1="c1", n2="c1")
    netclaim.select("c1", expression("DoesNotExist"))
    netclaim.wait_owners(n3="c1")
    # an invalid selector: the node keeps what it has, and other configurations work
    netclaim.select("c1", expression("In"))
    netclaim.wait_rollout("c1", "InvalidNodeSelector", "spec.nodeSelector.matchExpressions[0]: role: In and NotIn need")
    netclaim.make_config("c2", role("a"))
    netclaim.wait_owners(n1="c2", n3="c1")
    netclaim.cluster.ok("DELETE", f"{CONFIGS}/c2")
    netclaim.wait_owners(n3="c1")
    netclaim.patch(f"{CONFIGS}/c1", {"spec": {"nodeSelector": None}})
    netclaim.wait_owners(n1="c1", n2="c1", n3="c1")


def test_drift(netclaim):
    netclaim.make_node("n1")
    netclaim.make_config("c1")
    operator = netclaim.start()
    netclaim.wait_owners(n1="c1")
    netclaim.wait_rollout("c1", "Complete", selected=1, updated=1)
    netclaim.patch(f"{NODES}/n1", {"spec": {"pools": spec_of("edited")["pools"]}})
    netclaim.wait_owners(n1="c1")
    operator.wait_log("the NodeConfig was changed by another client; restored.*node=n1")
    netclaim.cluster.ok("DELETE", f"{NODES}/n1")
    netclaim.wait_owners(n1="c1")
    assert "netclaim_operator_leader 1\n" in netclaim.get("/metrics")
    wait_for(lambda: 'netclaim_operator_nodes{config="c1",state="updated"} 1\n' in netclaim.get("/metrics"), 30, "the new NodeConfig")
    assert netclaim.get("/healthz") == "ok\n"


def test_holds_what_its_readme_says(netclaim):
    operator, table = netclaim.start(), sign("operatord")
    operator.wait_log("nodes are selected by")
    now = status(operator.pid)
    assert table["capabilities"] == "none; no new privileges" and now["NoNewPrivs"] == "1"
    assert {int(now[kind], 16) for kind in ("CapPrm", "CapEff", "CapInh", "CapAmb", "CapBnd")} == {0}
    assert set(now["Uid"].split()) == {USER.split(":")[0]} and now["Groups"].split() == []
    assert "asan" in BUILD.name or int(now["Seccomp"]) == SECCOMP_MODE_FILTER
    assert limits(operator.pid, "Max open files") == [re.search(r"\d+", table["descriptors"])[0]] * 2


def test_cilium_nodes(netclaim):
    """Their labels count beside those of the Nodes. They may be left over from a Cilium that no longer runs, so a Node needs
    none, its own labels have precedence, and a CiliumNode without a Node is no node."""
    install(netclaim.cluster)
    netclaim.cluster.apply({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "ciliumnodes.cilium.io"}, "spec": {
            "group": "cilium.io", "scope": "Cluster",
            "names": {"kind": "CiliumNode", "listKind": "CiliumNodeList", "plural": "ciliumnodes", "singular": "ciliumnode"},
            "versions": [{"name": "v2", "served": True, "storage": True, "schema": {"openAPIV3Schema": {
                "type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}})
    netclaim.cluster.create({"apiVersion": "cilium.io/v2", "kind": "CiliumNode", "metadata": {"name": "n1", "labels": {ROLE: "a"}}})
    netclaim.cluster.create({"apiVersion": "cilium.io/v2", "kind": "CiliumNode", "metadata": {"name": "n0", "labels": {ROLE: "a"}}})
    netclaim.make_node("n1")
    netclaim.make_node("n2", role="a")
    netclaim.make_config("c1", role("a"))
    operator = netclaim.start()
    netclaim.wait_owners(n1="c1", n2="c1")
    netclaim.patch("/api/v1/nodes/n1", {"metadata": {"labels": {ROLE: "b"}}})
    netclaim.wait_owners(n2="c1")
    netclaim.patch("/api/v1/nodes/n1", {"metadata": {"labels": {ROLE: None}}})
    netclaim.wait_owners(n1="c1", n2="c1")
    netclaim.cluster.ok("DELETE", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/ciliumnodes.cilium.io")
    netclaim.wait_owners(n2="c1")
    assert operator.running()


# --- failures of the server


@pytest.mark.parametrize("code", (409, 410, 429, 500))
def test_refused_writes(netclaim, proxy, code):
    """They are repeated, and the state is right in the end."""
    netclaim.make_node("n1")
    netclaim.make_config("c1")
    rules = [proxy.rule("POST", NODE_CONFIGS, faults.answer(code)), proxy.rule("PATCH", "status", faults.answer(code)),
             proxy.rule("POST", NODE_CONFIGS, faults.cut_after())]
    netclaim.start(server=proxy.url)
    netclaim.wait_owners(n1="c1")
    netclaim.wait_rollout("c1", "Complete", selected=1, updated=1)
    for rule in rules:
        rule.wait()


@pytest.mark.second_tier("operator")
def test_server_restarts(netclaim):
    netclaim.make_node("n1")
    netclaim.make_config("c1")
    netclaim.start()
    netclaim.wait_owners(n1="c1")
    netclaim.cluster.kill_apiserver()
    netclaim.cluster.start_apiserver()
    netclaim.make_node("n2")
    netclaim.wait_owners(60, n1="c1", n2="c1")


# --- several operators


def leader(netclaim):
    lease = netclaim.cluster.get(LEASE)
    return lease and lease["spec"].get("holderIdentity")


def test_one_of_two_writes(netclaim, proxy):
    """The leader is stopped: the other takes over. It goes on: it writes nothing. The other is killed, and so on."""
    netclaim.make_node("n1", role="a")
    netclaim.make_config("c1", role("a"))
    first = netclaim.start("first", server=proxy.url)
    first.wait_log("this is the leader now", 30)
    second = netclaim.start("second")
    # its last write: one that it has begun as the leader may arrive later, see test_server_refuses_late_writes
    netclaim.wait_rollout("c1", "Complete", selected=1, updated=1)
    second.wait_log("nodes and configurations are known", 30)
    assert "this is the leader now" not in second.log

    first.suspend()
    second.wait_log("this is the leader now", LEASE_SECONDS * 2)
    netclaim.make_node("n2", role="a")
    netclaim.wait_owners(n1="c1", n2="c1")
    known = len(proxy.requests)
    first.resume()
    netclaim.make_node("n3", role="a")
    netclaim.cluster.ok("DELETE", f"{NODES}/n2")
    first.wait_log("no longer the leader", 30)
    netclaim.wait_owners(n1="c1", n2="c1", n3="c1")
    assert [r for r in proxy.seen(path="cilium.io", since=known) if r.method != "GET"] == []

    second.kill()
    netclaim.cluster.ok("DELETE", f"{NODES}/n1")
    wait_for(lambda: len(re.findall("this is the leader now", first.log)) == 2, LEASE_SECONDS * 2, "the first again")
    netclaim.wait_owners(n1="c1", n2="c1", n3="c1")


@pytest.mark.second_tier("operator")
def test_leader_is_killed_while_it_writes(netclaim, proxy):
    """What it had sent arrives after what the next leader has written, and changes nothing."""
    netclaim.make_node("n1")
    netclaim.make_config("c1", spec=spec_of("old"))
    first = netclaim.start("first", server=proxy.url)
    netclaim.wait_owners(n1="old")
    second = netclaim.start("second")
    second.wait_log("nodes and configurations are known", 30)
    answered = []

    def pass_on_later(exchange, rule):
        rule.released.wait()  # whether the client lives or not
        answered.append(exchange.ask().status)
        raise faults.Cut
    late = proxy.rule("PATCH", NODE_CONFIGS, pass_on_later)
    netclaim.patch(f"{CONFIGS}/c1", {"spec": {"spec": spec_of("late")}})
    late.wait()
    first.kill()
    netclaim.patch(f"{CONFIGS}/c1", {"spec": {"spec": spec_of("new")}})
    netclaim.wait_owners(n1="new")
    late.release()
    wait_for(lambda: answered, 30, "the answer to the late write")
    assert answered == [409]
    assert netclaim.owners() == {"n1": "new"}


def test_server_refuses_late_writes(netclaim):
    """In the form of writer.c: one that a former leader sent before another client changed the object."""
    old = netclaim.make_node_config("n1", spec_of("old"))["metadata"]
    netclaim.patch(f"{NODES}/n1", {"spec": spec_of("new")})
    patch = [{"op": "replace", "path": "/metadata/resourceVersion", "value": old["resourceVersion"]},
             {"op": "replace", "path": "/spec", "value": spec_of("late")}]
    assert netclaim.cluster.api("PATCH", f"{NODES}/n1", patch, content_type="application/json-patch+json")[0] == 409
    options = {"apiVersion": "v1", "kind": "DeleteOptions",
               "preconditions": {"uid": old["uid"], "resourceVersion": old["resourceVersion"]}}
    assert netclaim.cluster.api("DELETE", f"{NODES}/n1", options)[0] == 409
    assert netclaim.owners() == {"n1": "new"}


@pytest.mark.second_tier("operator")
def test_leader_without_a_server(netclaim, proxy):
    """It stops before the other begins."""
    netclaim.make_node("n1")
    first = netclaim.start("first", server=proxy.url)
    first.wait_log("this is the leader now", 30)
    second = netclaim.start("second")
    second.wait_log("nodes and configurations are known", 30)
    proxy.refuse()
    second.wait_log("this is the leader now", LEASE_SECONDS * 2)
    first.wait_log("no longer the leader: the lease could not be renewed in time")

    def time_of(process, text):
        return re.search(rf"^(\S+) .*{text}", process.log, re.MULTILINE)[1]
    assert time_of(first, "no longer the leader") < time_of(second, "this is the leader now")
    netclaim.make_config("c1")
    netclaim.wait_owners(n1="c1")
    proxy.listen()


def test_each_outage_is_logged_once(netclaim, proxy):
    operator = netclaim.start("first", server=proxy.url)
    operator.wait_log("this is the leader now", 30)

    def retries(level=""):
        return len(re.findall(rf"^\S+ {level}.*; retrying", operator.log, re.MULTILINE))
    for outages in 1, 2:
        enough = retries() + 6
        proxy.refuse()
        wait_for(lambda enough=enough: retries() >= enough, 30, "calls that fail")
        assert retries("warn") == outages
        proxy.listen()
        wait_for(lambda outages=outages: operator.log.count("the API server answers again") == outages, 30, "an answer")


def test_late_answer_does_not_end_an_outage(netclaim, proxy):
    """A server that shuts down takes no new request, and completes those that it has."""
    operator = netclaim.start("first", server=proxy.url)
    operator.wait_log("nodes and configurations are known", 30)
    operator.wait_log("this is the leader now", 30)
    late = proxy.rule("POST", "nodeconfigs", faults.delay())
    netclaim.make_node("n1")
    netclaim.make_config("c1")
    late.wait()
    refused = proxy.rule("", "", faults.answer(503), times=None)
    operator.wait_log("; retrying", 30)
    late.release()
    netclaim.wait_owners(n1="c1")
    refused.wait(len(refused.caught) + 2)
    assert "answers again" not in operator.log
    assert len(re.findall(r"^\S+ warn .*; retrying", operator.log, re.MULTILINE)) == 1
    proxy.forget()
    operator.wait_log("the API server answers again", 30)


def test_lease_is_given_back(netclaim):
    first = netclaim.start("first")
    first.wait_log("this is the leader now", 30)
    second = netclaim.start("second", "--lease-duration", 120)
    second.wait_log("nodes and configurations are known", 30)
    first.stop()
    second.wait_log("this is the leader now", 30)  # the lease time of the second is far from over
    assert leader(netclaim)


# --- a changed configuration


def test_rollout_stops_at_the_first_refusal(netclaim):
    nodes = [f"n{i}" for i in range(1, 7)]
    for node in nodes:
        netclaim.make_node(node)
    netclaim.make_config("c1")
    netclaim.start("operatord", "--max-unavailable", 2, "--silence", 3600)
    netclaim.wait_owners(**dict.fromkeys(nodes, "c1"))  # without a NodeConfig, all at once
    assert netclaim.wait_rollout("c1", "InProgress", updated=6)["message"] == "node n1 has not confirmed the configuration"
    for node in nodes:
        netclaim.report(node)
    netclaim.wait_rollout("c1", "Complete", selected=6, updated=6, applied=6)

    netclaim.patch(f"{CONFIGS}/c1", {"spec": {"spec": spec_of("bad")}})
    condition = netclaim.wait_rollout("c1", "InProgress", updated=2, applied=0)
    changed = [node for node, pool in netclaim.owners().items() if pool == "bad"]
    assert condition["message"] == f"node {min(changed)} has not confirmed the configuration"
    netclaim.report(changed[0], accepted=False, message='pool "bad" is bad')
    netclaim.wait_rollout("c1", "Stopped", f'node {changed[0]} refuses the configuration: Invalid: pool "bad" is bad', refused=1)
    netclaim.report(changed[1])
    netclaim.wait_rollout("c1", "Stopped", selected=6, updated=2, applied=1, refused=1)
    assert sorted(netclaim.owners().values()) == ["bad"] * 2 + ["c1"] * 4

    # a better one goes to all, one batch after the other
    netclaim.patch(f"{CONFIGS}/c1", {"spec": {"spec": spec_of("good")}})
    done = set()
    while len(done) < len(nodes):
        netclaim.wait_rollout("c1", "InProgress", updated=len(done) + 2, applied=len(done))
        batch = {node for node, pool in netclaim.owners().items() if pool == "good"} - done
        assert len(batch) == 2 and (done or changed[0] in batch)
        for node in batch:
            netclaim.report(node)
        done |= batch
    netclaim.wait_rollout("c1", "Complete", updated=6, applied=6)


def test_rollout_stops_at_a_node_that_takes_too_long(netclaim):
    for node in ("n1", "n2"):
        netclaim.make_node(node)
    netclaim.make_config("c1")
    netclaim.start("operatord", "--max-unavailable", 1, "--deadline", 1)
    netclaim.wait_owners(n1="c1", n2="c1")
    netclaim.report("n1")
    netclaim.report("n2")
    netclaim.wait_rollout("c1", "Complete", applied=2)
    netclaim.patch(f"{CONFIGS}/c1", {"spec": {"spec": spec_of("new")}})
    condition = netclaim.wait_rollout("c1", "Stopped", "does not run the configuration in time", updated=1, applied=0)
    assert "check that netclaim runs there. The last good" in condition["message"]
    [slow] = [node for node, pool in netclaim.owners().items() if pool == "new"]
    netclaim.report(slow)
    netclaim.wait_owners(n1="new", n2="new")
