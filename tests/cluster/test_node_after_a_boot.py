# SPDX-License-Identifier: Apache-2.0
"""A real node that refuses its NodeConfig, reboots, or loses the API server."""

import shutil
import urllib.request

import pytest

import faults
import mprpc
from cluster_netclaim import CONFIGS, ClusterNetclaim
from controlplane import free_port
from played_nodes import MISTAKE, TAINT
from procs import wait_for
from real_node import start

ONE_VERSION = True
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-209"}

pytestmark = pytest.mark.needs_root


def start_by_hand(node, world, *networks, statd=()):
    node.cluster.create(node.config() | {"spec": {"networks": networks}})
    node.statd = node.start_statd(*statd)
    node.start_netnsd(via=world.node.inside())
    node.start_macvlan(via=world.node.inside())
    node.start_draplugind()
    node.plugin = node.kubelet()
    node.plugin.register()
    node.wait_conditions("Valid", "Applied")
    node.template("lan", "lan")


def power_off(node):
    node.wait_status_written()
    node.statd.kill()
    shutil.rmtree(node.state_dir)


def power_on(node):
    node.statd = node.start_statd("--prepare-wait", "30")
    node.wait_ready()
    node.hook.call("pod.sync", {"pods": []})


def address_of(node, claim):
    (device,) = node.hook.call("claim.prepare", node.ref(claim), timeout=60)["devices"]
    return device["ips"][0].partition("/")[0]


def in_use(node):
    return node.cluster.get(f"{CONFIGS}/{node.node}").get("status", {}).get("addressesInUse")


@pytest.mark.parametrize("is_off", [False, True], ids=["while on", "while off"])
def test_node_that_refuses_comes_back_with_its_networks(real_node, world, is_off):
    node = real_node
    start_by_hand(node, world, LAN)
    claim = node.pod_with_claim("old", "lan")
    before = address_of(node, claim)
    if is_off:
        power_off(node)
    node.patch_config({"networks": [LAN, MISTAKE]})
    if not is_off:
        node.wait_conditions("Invalid", "NotAccepted")
        power_off(node)
    power_on(node)
    cause, applied = node.wait_conditions("Invalid", "NotAccepted")
    assert "generation 1" in applied and node.conditions()["Stalled"] == ("True", "Invalid", cause)
    assert address_of(node, claim) == before
    assert address_of(node, node.pod_with_claim("new", "lan")) != before
    node.patch_config({"networks": [LAN]})
    node.wait_conditions("Valid", "Applied")
    assert "Stalled" not in node.conditions()


def test_fallback_has_no_range_that_the_node_has_given_up(real_node, world):
    node = real_node
    start_by_hand(node, world, LAN)
    claim = node.pod_with_claim("old", "lan")
    assert address_of(node, claim) == "192.168.1.200"
    power_off(node)
    node.patch_config({"networks": [LAN | {"range": "192.168.1.210-219"}, MISTAKE]})
    power_on(node)
    assert address_of(node, claim) == "192.168.1.210"


def test_lost_network_stalls_the_node_config(real_node, world):
    start_by_hand(real_node, world, LAN)
    real_node.patch_config({"networks": [LAN | {"parent": "eth9"}]})
    stalled = wait_for(lambda: real_node.conditions().get("Stalled"), 60, "the condition")
    assert stalled[0] == "True" and "eth9" in stalled[2]


def test_pod_keeps_an_address_outside_the_part_without_the_operator(
    real_node, played, world, procs
):
    node = real_node
    start(node, played, world, LAN)
    claim = node.pod_with_claim("old", "lan")
    before = address_of(node, claim)
    played.operator.patch(f"/api/v1/nodes/{node.node}", {"spec": {"unschedulable": True}})
    played.wait(lambda: played.ledger()[node.node] == {before} and in_use(node) == [before])
    next(process for process in procs.all if process.name == "operatord").stop()
    for _ in range(2):
        power_off(node)
        power_on(node)
        assert address_of(node, claim) == before
    assert not node.events("PlannedAnew")


def test_pod_gives_up_an_address_that_went_to_another_node(real_node, played, world):
    node = real_node
    other = played.join("other")
    start(node, played, world, LAN)
    claim = node.pod_with_claim("old", "lan")
    before = address_of(node, claim)
    power_off(node)
    down = {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}
    played.operator.patch(f"/api/v1/nodes/{node.node}/status", down)
    played.set_taints(node.node, TAINT)
    played.start_pods("other", "lan", 10)
    other.pods[:] = [before]
    up = {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
    played.operator.patch(f"/api/v1/nodes/{node.node}/status", up)
    played.set_taints(node.node)
    played.wait(lambda: "rangeStart" in str(node.cluster.get(f"{CONFIGS}/{node.node}")))
    power_on(node)
    played.wait(lambda: in_use(node) is not None)
    assert in_use(node) == []
    assert address_of(node, claim) != before
    assert before in node.wait_event("PlannedAnew")["note"]


@pytest.mark.slow
def test_node_says_that_its_token_is_rejected(played, cluster, procs, rundir, world):
    """The open watch still works. Only a new request shows it."""

    def is_usable():
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as answer:
            return b"\nnetclaim_api_server_usable 1\n" in answer.read()

    port = free_port()
    with faults.Proxy.of(cluster) as proxy:
        node = ClusterNetclaim(procs, rundir, cluster, server=proxy.url)
        start_by_hand(node, world, LAN, statd=["--metrics-address", f"127.0.0.1:{port}"])
        claim = node.pod_with_claim("old", "lan")
        address_of(node, claim)
        later = node.pod_with_claim("later", "lan")
        assert is_usable()
        proxy.rule("", "", faults.answer(401), times=None)
        with pytest.raises(mprpc.Error, match="401"):
            address_of(node, later)
        assert "401" in node.wait_missing("cannot use the API server", 60)
        assert node.status()["state"] == "degraded" and not is_usable()
        assert len(node.rows()) == 1
        proxy.forget()
        wait_for(is_usable, 60, "the recovery")
        assert node.status()["state"] == "serving" and address_of(node, later)
        node.plugin.close()
