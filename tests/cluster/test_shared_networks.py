# SPDX-License-Identifier: Apache-2.0
"""A network with `shared: true`, the real scheduler, and a change of that setting under pods."""

import pytest

from cluster_netclaim import RESOURCE
from controlplane import MERGE_PATCH
from procs import wait_for
from real_node import start
from world import ROUTER, reaches

ONE_VERSION = True
LAN = {"name": "lan", "subnet": "192.0.2.0/24", "range": "192.0.2.200-192.0.2.250", "count": 3}
NUMBERED = ["lan-0", "lan-1", "lan-2"]
LIMIT = "example.com/lan"

pytestmark = pytest.mark.needs_root


def run(node, claim, world):
    """Returns the pod's sandbox."""
    (owner,) = claim["status"]["reservedFor"]
    node.hook.call("claim.prepare", node.ref(claim))
    pod = world.pod()
    node.hook.call("pod.attach", {"podUID": owner["uid"], "sandboxID": owner["name"]}, [pod.fd])
    return pod


def end(node, claim):
    node.hook.call("claim.unprepare", node.ref(claim))
    node.cluster.delete_pod(node.namespace, claim["status"]["reservedFor"][0]["name"])


def offered(node):
    """For how many pods the node's slices have room, by device."""
    return {
        name: int(device.get("capacity", {}).get("interfaces", {"value": 1})["value"])
        for name, device in node.published().items()
    }


def form(is_shared, count):
    return {"lan-shared": count} if is_shared else dict.fromkeys(NUMBERED[:count], 1)


@pytest.mark.parametrize("was_shared", [False, True], ids=["to shared", "to numbered"])
def test_switch_disturbs_no_pod(real_node, played, world, was_shared):
    node = real_node

    def wait_offer(count):
        wait_for(lambda: offered(node) == form(not was_shared, count), 30, lambda: offered(node))

    start(node, played, world, LAN | {"shared": was_shared})
    assert offered(node) == form(was_shared, 3)
    running, scheduled, last = (node.pod_with_claim(name, "lan") for name in "abc")
    pods = [run(node, running, world)]
    link = pods[0].links()["net1"]["ifindex"]

    played.configure(LAN | {"shared": not was_shared})
    wait_offer(2)
    pods += [run(node, claim, world) for claim in (scheduled, last)]
    wait_for(lambda: not offered(node), 30, "a node that is full")
    played.wait_status("Complete", '"offering": 1', '"used": 3')
    end(node, last)
    wait_offer(1)
    pods[2] = run(node, node.pod_with_claim("new", "lan"), world)

    assert all(reaches(pod, ROUTER[0]) for pod in pods)
    assert pods[0].links()["net1"]["ifindex"] == link
    assert not any(row.get("Problems") for row in node.rows())
    for claim in running, scheduled:
        end(node, claim)
    wait_offer(3)
    assert [row["Name"] for row in node.rows("networkdriver-dra-devices")] == [*offered(node)]


def test_pod_that_asks_for_two_is_told_why_it_waits(real_node, played, world, plugin):
    node, cluster = real_node, played.cluster
    start(node, played, world, LAN | {"shared": True})
    path = f"{RESOURCE}/deviceclasses/{node.device_class('lan')}"
    cluster.ok("PATCH", path, {"spec": {"extendedResourceName": LIMIT}}, content_type=MERGE_PATCH)
    main = {"name": "main", "image": "none", "resources": {"limits": {LIMIT: "2"}}}
    cluster.make_pod(node.namespace, "two", spec={"containers": [main]})
    cluster.wait_pending(node.namespace, "two")
    assert "gets one interface, not 2" in plugin(f"explain {node.namespace}/two")


@pytest.mark.second_tier("large clusters")
def test_server_without_shares_gets_numbered_devices(cluster, real_node, played, world):
    cluster.restart({"DRAConsumableCapacity": False})
    start(real_node, played, world, LAN | {"shared": True})
    real_node.wait_published(*NUMBERED)
    assert reaches(run(real_node, real_node.pod_with_claim("a", "lan"), world), ROUTER[0])
    assert any("DRAConsumableCapacity" in note for note in real_node.status()["notes"])
