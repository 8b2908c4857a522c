# SPDX-License-Identifier: Apache-2.0
"""Bursts of pods in a small range, what a pod makes a node write, and a ledger with pages."""

import json

import pytest

import stored
from cluster_netclaim import ACCOUNT, RESOURCE
from operator_netclaim import NODES, add_nodes, vlans
from procs import wait_for
from real_node import refusals, start

ONE_VERSION = True
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-192.168.1.250"}
LIMIT = "example.com/lan"


@pytest.mark.needs_root
def test_pods_start_at_once_where_idle_nodes_have_the_range(real_node, played, world):
    """At one address a second, 40 pods would need more than a prepare waits."""
    for number in range(50):
        played.join(f"idle-{number}")
    start(real_node, played, world, LAN)
    played.wait_status("Complete", '"applied": 51')
    assert not refusals(real_node, played, "lan", [f"p{i}" for i in range(40)])
    assert played.cluster.get(f"{NODES}/{real_node.node}")["metadata"]["generation"] < 20


@pytest.mark.needs_root
def test_pod_costs_two_writes(real_node, played, world):
    """With a limit, whose claim ends with its pod. The first pod stays."""
    node, cluster = real_node, played.cluster
    start(node, played, world, LAN)
    path = f"{RESOURCE}/deviceclasses/{node.device_class('lan')}"
    played.operator.patch(path, {"spec": {"extendedResourceName": LIMIT}})

    def in_use():
        return cluster.get(f"{NODES}/{node.node}")["status"]["addressesInUse"]

    def start_pod(name):
        before = in_use()
        main = {"name": "main", "image": "none", "resources": {"limits": {LIMIT: "1"}}}
        cluster.make_pod(node.namespace, name, spec={"containers": [main]})
        (claim,) = cluster.claims_of(cluster.wait_bound(node.namespace, name)).values()
        node.hook.call("claim.prepare", node.ref(claim))
        wait_for(lambda: in_use() != before and node.entries(claim), 10, "both statuses")
        return claim

    first = start_pod("first")
    since = cluster.mark()
    for number in range(5):
        node.hook.call("claim.unprepare", node.ref(start_pod(f"p{number}")))
        node.wait_status_written()
        cluster.delete_pod(node.namespace, f"p{number}")
    reads = "get", "list", "watch"
    writes = [c.resource for c in cluster.calls(ACCOUNT, since) if c.verb not in reads]
    assert len(writes) == 2 * 5, writes
    node.hook.call("claim.unprepare", node.ref(first))
    wait_for(lambda: in_use() == [], 10, "the report of the last address")


@pytest.mark.needs_root
@pytest.mark.second_tier("large clusters")
def test_freed_address_is_reported_without_another_change(real_node, played, world):
    start(real_node, played, world, LAN)
    assert not refusals(real_node, played, "lan", "ab")
    played.wait_status('"used": 2')
    (claim,) = played.cluster.claims_of(played.cluster.pod(real_node.namespace, "a")).values()
    real_node.hook.call("claim.unprepare", real_node.ref(claim))
    wait_for(lambda: '"used": 1' in json.dumps(played.operator.status("all")), 60, "the count")


def test_800_nodes_with_50_networks_get_configurations(played):
    operator = played.operator
    add_nodes(operator, 800)
    played.configure(*vlans(50))
    operator.start("operatord", "--lease-duration", 60)
    wait_for(lambda: operator.status("all").get("nodes", {}).get("updated") == 800, 300, "all")
    assert len(operator.ledger()) == 800
    assert sum(map(len, operator.ledger_texts().values())) > 2**20


def test_released_ledger_is_folded_by_operators_that_are_killed(played, plugin):
    operator, last = played.operator, "worker-00079"
    bundle = stored.load("0.4.0/ledger-large")  # the last release whose ledger has no pages
    operator.put_back(bundle)
    written, configured = operator.ledger(), bundle["parts"]

    def head():
        return json.loads(operator.ledger_texts()["netclaim-addresses"])

    stages = lambda: len(operator.ledger_texts()) > 1, lambda: "pages" in head()
    for number, has_come in enumerate(stages):
        running = operator.start(f"killed-{number}", "--lease-duration", 3)
        if number > 0:
            operator.make_node("new")  # the next change of the head lists the pages
        wait_for(has_come, 30, f"stage {number}")
        running.kill()
        assert operator.ledger().items() >= written.items()

    # Only the ledger knows the parts now.
    played.cluster.delete_all(NODES)
    operator.start("last", "--lease-duration", 3)
    wait_for(lambda: operator.parts().items() >= configured.items(), 60, "the same NodeConfigs")
    folded = next(name for name in written if name not in head()["nodes"])
    for name in {folded, last}:
        played.cluster.ok("DELETE", f"/api/v1/nodes/{name}")
        assert "are free" in plugin(f"release {name}")
        assert name not in operator.ledger()
        assert "no node named" in plugin(f"release {name}", 1)
