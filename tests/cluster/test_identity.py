# SPDX-License-Identifier: Apache-2.0
"""db-0 with the real API server: the cluster's ID, and a range that is not divided."""

import pytest

import mprpc
import netclaim as nc
from cluster_netclaim import ACCOUNT, DUMMY, POOLS, ClusterNetclaim
from controlplane import MERGE_PATCH
from operator_netclaim import NODES, OperatorNetclaim
from procs import wait_for

ONE_VERSION = True
ROLE = "/apis/rbac.authorization.k8s.io/v1/clusterroles/netclaim"
STABLE = {"stableMAC": True}


@pytest.fixture
def operator(cluster, procs, rundir):
    made = OperatorNetclaim(procs, rundir, cluster)
    made.clean()
    yield made
    procs.finish()
    procs.all.clear()
    made.clean()


@pytest.fixture
def nodes(cluster, procs, rundir):
    made = []
    for name in "ab":
        (rundir / name).mkdir()
        made.append(ClusterNetclaim(procs, rundir / name, cluster))
        made[-1].namespace = made[0].namespace
    yield made
    for node in made:
        if hasattr(node, "manager"):
            node.manager.close()


def start(node, interface):
    node.statd = node.start_statd()
    node.manager = nc.MockManager(node, "dummy", [nc.dedicated(f"dummy{i}") for i in range(4)])
    node.wait_published(*(f"dummy{i}" for i in range(4)))
    node.template(node.node, "fast-net", {"interface": interface})


def live(node, name="db-0"):
    """One life of a pod. Returns its device."""
    claim = node.ref(node.pod_with_claim(name, node.node))
    (device,) = node.hook.call("claim.prepare", claim, timeout=60)["devices"]
    node.hook.call("claim.unprepare", claim)
    node.cluster.delete_pod(node.namespace, name)
    return device


def reads_of_the_id(node):
    calls = node.cluster.calls(ACCOUNT, node.started_at)
    return sum(call.resource == "namespaces" for call in calls)


def test_id_is_the_uid_of_the_system_namespace(cluster, nodes):
    uid = cluster.get("/api/v1/namespaces/kube-system")["metadata"]["uid"]
    nodes[0].create_config()
    nodes[1].create_config(clusterID=uid)
    for node in nodes:
        start(node, STABLE)
    mac = live(nodes[1])["hardwareAddress"]
    assert reads_of_the_id(nodes[0]) == 0
    assert live(nodes[0])["hardwareAddress"] == mac != live(nodes[0], "db-1")["hardwareAddress"]
    assert reads_of_the_id(nodes[0]) == 1


def test_without_the_permission(cluster, nodes):
    node = nodes[0]
    node.create_config()
    rules = cluster.get(ROLE)["rules"]
    fewer = [rule for rule in rules if rule["resources"] != ["namespaces"]]
    cluster.ok("PATCH", ROLE, {"rules": fewer}, content_type=MERGE_PATCH)
    try:
        start(node, STABLE)
        claim = node.ref(node.pod_with_claim("db-0", node.node))
        cure = "unavailable: .*apply k8s/rbac.yaml again, or set spec.clusterID"
        with pytest.raises(mprpc.Error, match=cure):
            node.hook.call("claim.prepare", claim)
        node.template("plain", "fast-net")
        node.hook.call("claim.prepare", node.ref(node.pod_with_claim("web", "plain")))
    finally:
        cluster.ok("PATCH", ROLE, {"rules": rules}, content_type=MERGE_PATCH)

    def is_prepared():
        try:
            return node.hook.call("claim.prepare", claim)
        except mprpc.Error:
            return None

    assert wait_for(is_prepared, 30, "the permission")["devices"][0]["hardwareAddress"]


def span(first, last, **more):
    ends = {"rangeStart": f"172.31.0.{first}", "rangeEnd": f"172.31.0.{last}"}
    return {"subnet": "172.31.0.0/16"} | ends | more


def test_operator_gives_the_range_to_all_nodes(operator, nodes):
    """The other range has one address beside it, so one node has no part. A ClusterConfig that
    selects no node reserves another."""
    reserved = span(1, 4, statefulSet=f"{nodes[0].namespace}/db")
    pool = {"name": "lan", "ranges": [span(1, 6), reserved], "addressesPerNode": 1}
    elsewhere = {"name": "lan", "ranges": [span(5, 5, statefulSet="a/b")]}
    operator.make_config(
        "none", {"matchLabels": {"is": "none"}}, spec={"addressPools": [elsewhere]}
    )
    spec = {"deviceManagerConfigs": DUMMY, "pools": POOLS, "addressPools": [pool]}
    operator.make_config("all", spec=spec)
    operator.start()
    for node in nodes:
        start(node, STABLE | {"addressPool": "lan"})
    pools = (operator.cluster.get(f"{NODES}/{node.node}")["spec"]["addressPools"] for node in nodes)
    ranges = sorted((pool["ranges"] for (pool,) in pools), key=len)
    assert ranges == [[reserved], [reserved, span(6, 6)]]
    lives = [live(node, "db-2") for node in nodes]
    assert lives[0]["ips"] == lives[1]["ips"] == ["172.31.0.3/16"]
    assert lives[0]["hardwareAddress"] == lives[1]["hardwareAddress"]
