# SPDX-License-Identifier: Apache-2.0
"""When the operator takes addresses from a node, and when it must not."""

import pytest

import faults
from cluster_netclaim import RESOURCE
from operator_netclaim import NODES
from played_nodes import part_of
from real_node import refusals, start
from world import configure

ONE_VERSION = True
FIXED = "192.168.1.200"
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": f"{FIXED}-209"}
DNS = {"name": "dns", "address": f"{FIXED}/24"}


def start_played(played, *networks, nodes="ab"):
    for name in nodes:
        played.join(name)
    played.configure(*networks)
    played.operator.start("operatord")


def test_unused_fixed_address_returns_at_once(played):
    start_played(played, LAN, DNS)
    played.start_pods("a", "dns")
    played.wait_status("Complete", '"total": 1, "used": 1')
    assert FIXED in played.ledger()["a"]
    played["a"].pods.clear()
    played.wait(lambda: FIXED not in played.ledger()["a"])
    played.power_off("a")
    played.start_pods("b", "dns")


def test_node_that_shuts_down_gives_up_all_but_what_its_pods_have(played):
    start_played(played, LAN, nodes="abc")
    played.start_pods("a", "lan", 2)
    played.wait_status("Complete", '"applied": 3')
    silent = played.ledger()["c"]
    played.set_reachable("c", False)
    stopping = {"type": "Ready", "status": "False", "message": "node is shutting down"}
    played.operator.patch("/api/v1/nodes/a/status", {"status": {"conditions": [stopping]}})
    played.wait(lambda: not part_of(played["a"].spec, "lan"))
    played.wait(lambda: played.ledger()["a"] == set(played["a"].pods))
    played["a"].pods.clear()
    played.wait(lambda: not played.ledger().get("a"))
    assert silent and played.ledger()["c"] == silent
    played.set_reachable("a", True)
    played.start_pods("a", "lan")


def prepare(node, name, network):
    claim = node.ref(node.pod_with_claim(name, network))
    (device,) = node.hook.call("claim.prepare", claim, timeout=60)["devices"]
    return claim, device["ips"]


def in_use(node):
    return node.cluster.get(f"{NODES}/{node.node}")["status"].get("addressesInUse")


@pytest.mark.needs_root
def test_statd_reports_freed_addresses_before_it_ends(real_node, played, world):
    """Otherwise it reports them only after 30 seconds."""
    start(real_node, played, world, LAN)
    claim, _ = prepare(real_node, "web", "lan")
    played.wait(lambda: in_use(real_node))
    real_node.hook.call("claim.unprepare", claim)
    real_node.statd.stop()
    assert in_use(real_node) == []


@pytest.mark.needs_root
@pytest.mark.parametrize("lose_answer", [faults.hang_after, faults.cut_after])
def test_last_report_corrects_an_unconfirmed_write(real_node, played, world, proxy, lose_answer):
    """The server lists an address, but neither its answer nor the watch has shown statd that."""
    node = real_node
    node.cluster.kubeconfig(node.kubeconfig, token_file=node.token_file, server=proxy.url)
    node.kubeconfig.chmod(0o644)
    start(node, played, world, LAN)
    prepare(node, "stays", "lan")
    played.wait(lambda: in_use(node) == [FIXED])

    def lose_second_address(exchange, rule):
        act = lose_answer() if b"192.168.1.201" in exchange.body else faults.passed()
        act(exchange, rule)

    proxy.rule("PATCH", f"{NODES}/", lose_second_address, times=None)
    watch = proxy.rule("GET", NODES, faults.hang(), times=None)
    proxy.cut()
    watch.wait()
    claim, _ = prepare(node, "leaves", "lan")
    played.wait(lambda: "192.168.1.201" in str(in_use(node)))
    node.hook.call("claim.unprepare", claim)
    node.statd.stop()
    assert in_use(node) == [FIXED]


@pytest.mark.needs_root
def test_each_space_has_the_address_once(real_node, played, world):
    tenant = DNS | {"name": "tenant", "addressSpace": "tenant"}
    configure(
        world.node, "link add line up type veth peer name far", "link set far up", "link show"
    )
    played.join("other", ("eth0", "line"))
    start(real_node, played, world, DNS, tenant | {"parent": "line"})
    first, ips = prepare(real_node, "first", "dns")
    assert prepare(real_node, "second", "tenant")[1] == ips == [DNS["address"]]
    played.wait(lambda: len(in_use(real_node) or ()) == 2)

    played["other"].waiting = ["tenant", "dns"]
    real_node.hook.call("claim.unprepare", first)
    played.wait(lambda: played["other"].pods)
    assert played["other"].waiting == ["tenant"] and not part_of(played["other"].spec, "tenant")

    played.configure(DNS, tenant)
    played.wait_status("Stopped", "network dns has the same parent")


@pytest.mark.needs_root
def test_pod_in_two_spaces_gets_two_addresses(real_node, played, world):
    """Both parts of the node begin with the same single address, and a pod has no address twice."""
    red = LAN | {"name": "red", "addressSpace": "red", "range": f"{FIXED}-201"}
    played.join("other", ("eth0", "line"))
    configure(
        world.node, "link add line up type veth peer name far", "link set far up", "link show"
    )
    start(
        real_node,
        played,
        world,
        red,
        red | {"name": "blue", "addressSpace": "blue", "parent": "line"},
    )
    requests = [
        {"name": name, "exactly": {"deviceClassName": real_node.device_class(name)}}
        for name in ("red", "blue")
    ]
    requests[0]["name"] = "net"
    templates = f"{RESOURCE}/namespaces/{real_node.namespace}/resourceclaimtemplates"
    manifest = {"metadata": {"name": "both"}, "spec": {"spec": {"devices": {"requests": requests}}}}
    real_node.cluster.ok("POST", templates, manifest)
    assert not refusals(real_node, played, "both", ["first"])


@pytest.mark.needs_root
@pytest.mark.parametrize("spaces", [(None, "new"), ("old", None), ("old", "new")], ids=str)
def test_pod_keeps_its_address_when_the_space_changes(real_node, played, world, spaces):
    before, after = (DNS | ({"addressSpace": space} if space else {}) for space in spaces)
    played.join("other")
    start(real_node, played, world, before)
    claim, _ = prepare(real_node, "first", "dns")
    played["other"].waiting = ["dns"]
    played.configure(after)
    played.wait_status("Complete", '"applied": 2', '"total": 1, "used": 1')
    assert not played["other"].pods
    real_node.hook.call("claim.unprepare", claim)
    played.wait(lambda: played["other"].pods == [FIXED])
