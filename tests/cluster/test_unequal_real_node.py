# SPDX-License-Identifier: Apache-2.0
"""One node with the real daemons among played ones: what it reports, and what its pods are told."""

import pytest

from played_nodes import MISTAKE, TAINT
from procs import wait_for
from real_node import refusals, start

ONE_VERSION = True
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-192.168.1.250"}
DNS = {"name": "dns", "address": "192.168.1.200/24"}

pytestmark = pytest.mark.needs_root


@pytest.fixture
def node(real_node):
    return real_node


def test_lack_of_a_new_network_and_loss_of_an_old_one(node, played, world):
    other = played.join("other", ("eth0", "eth9"))
    start(node, played, world, LAN)
    storage = {"name": "storage", "parent": "eth9"}
    played.configure(LAN, storage)
    status = played.wait_status("Complete", "parent eth9")
    assert status["networks"][1]["nodes"]["notOffering"][0]["node"] == node.node
    assert other.offered() == ["lan", "storage"]

    for more in [], [storage]:  # a later change does not hide the loss
        played.configure(LAN | {"parent": "eth9"}, *more)
        played.wait_status("Stopped", f"{node.node} has lost a network", "lan: parent eth9")
        assert "parent" not in other.networks()["lan"]
    played.configure(LAN)
    played.wait_status("Complete", '"applied": 2')


@pytest.mark.parametrize(
    "change",
    [{"mtu": 9000}, {"subnet": "192.168.2.0/24", "range": "192.168.2.200-192.168.2.250"}],
    ids=["mtu", "subnet"],
)
def test_change_that_keeps_pods_from_starting_stops_the_rollout(node, played, world, change):
    lan = LAN | {"routes": [{"destination": "10.9.0.0/16", "gateway": "192.168.1.1"}]}
    played.join("other")
    start(node, played, world, lan)
    played.wait_status("Complete", '"applied": 2')
    played.configure(lan | change)
    played.wait_status("Stopped", f"{node.node} has lost a network", "no pod can start")


def test_removed_gateway_that_a_route_needs_stops_the_rollout(node, played, world):
    lan = LAN | {"parameters": {"routes": [{"destination": "10.9.0.0/16", "viaRouter": True}]}}
    played.join("other")
    start(node, played, world, lan | {"gateway": "192.168.1.1"})
    played.wait_status("Complete", '"applied": 2')
    played.configure(lan)
    played.wait_status("Stopped", f"{node.node} has lost a network", "no pod can start")


def test_part_grows_while_a_rollout_is_stopped(node, played, world):
    played.join("other")
    start(node, played, world, LAN)
    played.wait_status("Complete", '"applied": 2')
    played.configure(LAN, MISTAKE)
    played.wait_status("has a mistake")
    assert not refusals(node, played, "lan", "abcdefgh")
    assert played.wait_status("Stopped")["nodes"]["updated"] == 0


def test_pods_of_a_dead_node_start_here(node, played, world):
    played.join("dead")
    start(node, played, world, LAN)
    played.start_pods("dead", "lan", 30)
    played.power_off("dead")
    played.set_taints("dead", TAINT)
    assert not refusals(node, played, "lan", [f"p{i}" for i in range(30)])


def test_waiting_pod_is_told_who_has_the_address(node, played, world):
    other = played.join("other")
    start(node, played, world, LAN, DNS, wait=6)
    played.start_pods("other", "dns")
    node.wait_conditions("Valid", "Applied")
    message = refusals(node, played, "dns", ["first"])
    assert "192.168.1.200, is in use on node other" in message and "Recreate" in message
    assert "Pod" in {event["regarding"]["kind"] for event in node.events("PrepareWaiting")}
    played.wait_status('"podsWaiting": 1')
    node.cluster.ok(
        "DELETE", f"/api/v1/namespaces/{node.namespace}/pods/first?gracePeriodSeconds=0"
    )
    played.wait(lambda: node.conditions().get("PodsHaveAddresses", "?")[0] == "True")

    other.pods = []
    assert not refusals(node, played, "dns", ["second"])
    assert "pod second has 192.168.1.200" in refusals(node, played, "dns", ["third"])


@pytest.mark.second_tier("unequal nodes")
def test_waiting_pod_is_told_when_the_holder_of_its_address_dies(node, played, world):
    played.join("other")
    start(node, played, world, LAN, DNS, wait=3)
    played.start_pods("other", "dns")
    node.wait_conditions("Valid", "Applied")
    assert "Recreate" in refusals(node, played, "dns", ["first"])
    played.power_off("other")
    played.wait_status("kubectl netclaim release other")
    message = refusals(node, played, "dns", ["second"])
    assert "kubectl netclaim release other" in message and "Recreate" not in message


def test_network_without_count_takes_the_existing_vfs(simulation, node, world):
    functions = simulation.add("ice", "port0", 4).functions
    network = {"name": "fast", "type": "sriov", "parent": "port0"}
    node.cluster.create(node.config() | {"spec": {"networks": [network]}})
    node.start_statd()
    node.start_netnsd(via=world.node.inside())
    node.start_sriov("--sysfs-root", simulation.tree.path, via=world.node.inside(*simulation.via))
    node.start_draplugind()
    with node.kubelet() as kubelet:
        kubelet.register()
        node.wait_published(*(function.device for function in functions))
        wait_for(lambda: node.conditions().get("Applied", "?")[0] == "True", 15, node.conditions)


def test_missing_adapters_are_lacks_of_their_networks(simulation, node, played, world):
    simulation.add("ice", "port0", 4)
    parents = (
        ("sriov", "port7"),
        ("sriov", "ens*"),
        ("sriov", "02:00:00:00:00:99"),
        ("nic", "port8"),
    )
    played.configure(
        *({"name": f"n{i}", "type": t, "parent": p} for i, (t, p) in enumerate(parents))
    )
    played.operator.start()
    node.start_statd()
    node.start_netnsd(via=world.node.inside())
    node.start_sriov("--sysfs-root", simulation.tree.path, via=world.node.inside(*simulation.via))
    node.start_draplugind()
    with node.kubelet() as kubelet:
        kubelet.register()
        node.wait_conditions("Valid", "NetworkUnavailable")
        played.wait_status("Complete", *(parent for _, parent in parents))
