# SPDX-License-Identifier: Apache-2.0
"""A real node's running pod gets a change that may cut it off from clients behind the router."""

import re

import pytest

from lan_node import next_hop
from operator_netclaim import NODES, condition_of
from played_nodes import run_test_of_chart
from procs import wait_for
from real_node import run_pod, start, start_daemons
from world import LAN, LAN_SUBNETS, NODE, OUTSIDE, ROUTER, reaches

ONE_VERSION = True
pytestmark = pytest.mark.needs_root

SILENT = "192.0.2.254"
GOOD = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-239", "gateway": ROUTER[0]}
GOOD |= {"routes": [{"destination": "198.51.100.0/24"}]}
MISTYPED = GOOD | {"gateway": SILENT}
FAST = "--watch-interval", "1"
UNDONE = "The change is undone"
SECONDS = 90


def wait_inspected(node):
    wait_for(lambda: not any(row.get("InspectionDue") for row in node.rows()), 30, "the inspection")


@pytest.fixture
def pod(real_node, played, world):
    """On the only node of the cluster."""
    start(real_node, played, world, GOOD, statd=FAST)
    sandbox = run_pod(real_node, world, "web")
    wait_inspected(real_node)
    played.wait_status("Complete", '"applied": 1')
    assert next_hop(sandbox, OUTSIDE[0]) == ("net1", ROUTER[0]) and reaches(sandbox, OUTSIDE[0])
    return sandbox


def wait_rollout(played, reason, generation):
    """Returns the message."""

    def look():
        found = condition_of(played.operator.status("all"), "RolledOut")
        return (found["reason"], found["observedGeneration"]) == (reason, generation) and found

    return wait_for(look, SECONDS, lambda: str(played.cluster.items(NODES)))["message"]


def wait_gateway(pod, gateway):
    wait_for(lambda: next_hop(pod, OUTSIDE[0]) == ("net1", gateway), SECONDS, f"gateway {gateway}")


def generation_of(node):
    return node.cluster.get(f"{NODES}/{node.node}")["metadata"]["generation"]


@pytest.mark.parametrize("gateway", [SILENT, NODE[0]], ids=["nobody", "the pod's node"])
def test_mistyped_gateway_is_undone(real_node, played, pod, rundir, gateway):
    played.configure(GOOD | {"gateway": gateway})
    result = run_test_of_chart(played, rundir)
    assert result.returncode == 1 and UNDONE in result.stdout
    message = wait_rollout(played, "Stopped", 2)
    assert all(text in message for text in (real_node.node, "network lan", gateway)), message
    assert next_hop(pod, OUTSIDE[0]) == ("net1", ROUTER[0]) and reaches(pod, OUTSIDE[0])


def test_gateway_that_a_pod_has_is_undone(real_node, played, pod):
    """That pod answers the probes of all others, and forwards none of their packets."""
    [address] = re.findall(r"inet (\S+)/", pod.ip("-4 address show dev net1"))
    played.configure(GOOD | {"gateway": address})
    message = wait_rollout(played, "Stopped", 2)
    assert UNDONE in message and f"the gateway {address} is the address of pod" in message
    assert next_hop(pod, OUTSIDE[0]) == ("net1", ROUTER[0]) and reaches(pod, OUTSIDE[0])
    real_node.wait_conditions("Valid", "Applied")


def test_filter_that_drops_everything(played, pod):
    played.configure(GOOD | {"ingress": [], "egress": [], "mtu": 1400})
    wait_rollout(played, "Complete", 2)
    assert not reaches(pod, OUTSIDE[0]), "the pod has the change when the rollout is complete"


@pytest.mark.second_tier("operator")
@pytest.mark.usefixtures("pod")
def test_router_dies_with_the_change(real_node, played, world):
    before = generation_of(real_node)
    world.peer.ip(f"address delete {ROUTER[0]}/24 dev {LAN}")
    played.configure(GOOD | {"mtu": 1400})
    wait_rollout(played, "Complete", 2)
    assert generation_of(real_node) - before == 1


@pytest.mark.second_tier("operator")
@pytest.mark.usefixtures("pod")
def test_pod_that_was_cut_off_before(real_node, played, world):
    world.peer.ip(f"address delete {ROUTER[0]}/24 dev {LAN}")
    real_node.wait_event("RouterLost", SECONDS)
    before = generation_of(real_node)
    played.configure(MISTYPED)
    wait_rollout(played, "Complete", 2)
    assert generation_of(real_node) - before == 1


def kill_statd(node, pod, meanwhile=lambda: None):
    node.statd.kill()
    meanwhile()
    node.statd = node.start_statd(*FAST)
    [row] = node.rows()
    node.wait_peer("dmgr-macvlan", "published", 30)
    node.hook.call("pod.attach", {"podUID": row["PodUID"], "sandboxID": "web"}, [pod.fd])


@pytest.mark.second_tier("nothing is lost when a daemon is killed")
def test_statd_is_killed_at_each_step(real_node, played, pod):
    def change():
        played.configure(MISTYPED)
        played.wait(lambda: SILENT in str(real_node.cluster.get(f"{NODES}/{real_node.node}")))

    kill_statd(real_node, pod, change)
    wait_gateway(pod, SILENT)
    kill_statd(real_node, pod)
    wait_gateway(pod, ROUTER[0])
    kill_statd(real_node, pod)
    assert UNDONE in wait_rollout(played, "Stopped", 2)
    assert reaches(pod, OUTSIDE[0])


@pytest.mark.second_tier("operator")
def test_node_config_that_was_made_by_hand(real_node, world):
    made = real_node.config() | {"spec": {"networks": [GOOD]}}
    real_node.cluster.create(made)
    start_daemons(real_node, world, statd=FAST)
    real_node.wait_conditions("Valid", "Applied")
    real_node.template("lan", "lan")
    pod = run_pod(real_node, world, "web")
    wait_inspected(real_node)

    real_node.patch_config({"networks": [MISTYPED]})
    _, message = real_node.wait_conditions("Valid", "PodsCutOff")
    assert (
        "network lan has pods that a change has left without a router" in message
        and SILENT in message
    )
    assert real_node.conditions()["Stalled"][0] == "True" and not reaches(pod, OUTSIDE[0])

    world.peer.ip(f"address add {SILENT}/24 dev {LAN}")
    real_node.wait_conditions("Valid", "Applied")
    wait_for(lambda: reaches(pod, OUTSIDE[0]), 30, "an answer by the renumbered router")
