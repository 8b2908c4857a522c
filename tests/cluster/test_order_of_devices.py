# SPDX-License-Identifier: Apache-2.0
"""For each pod and node, the scheduler evaluates the class for every free device until one fits."""

import pytest

import servers
from cluster_netclaim import ClusterNetclaim
from procs import wait_for

NAMES = [f"net{i}" for i in range(10)]
LAST = NAMES[-1]

pytestmark = pytest.mark.needs_root


@pytest.fixture
def node(cluster, procs, rundir, world):
    made = ClusterNetclaim(procs, rundir, cluster)
    cluster.create(made.config() | {"spec": {"networks": [{"name": name} for name in NAMES]}})
    made.statd = made.start_statd()
    made.start_netnsd(via=world.node.inside())
    made.start_macvlan(via=world.node.inside())
    wait_for(lambda: len(made.published()) == 640 and is_published(made), 60, "all devices")
    return made


def is_published(node):
    return ", published" in node.status()["slices"]


def free_pools(node):
    """For each slice, the pools of its free devices in their order."""
    taken = {row["DeviceName"] for row in node.rows()}
    slices = sorted(node.slices(), key=lambda found: found["metadata"]["name"])
    return [
        [
            d["attributes"]["pool"]["string"]
            for d in one["spec"]["devices"]
            if d["name"] not in taken
        ]
        for one in slices
    ]


def generations(node):
    return {one["spec"]["pool"]["generation"] for one in node.slices()}


def test_each_slice_begins_with_all_networks(node):
    """Before Kubernetes 1.36 the scheduler begins with any slice."""
    assert [set(pools[:10]) for pools in free_pools(node)] == [set(NAMES)] * 10


def test_network_of_a_half_full_node_is_found_early(node, cluster):
    (first,) = generations(node)
    node.template(LAST, LAST)
    for number in range(32):
        node.hook.call("claim.prepare", node.ref(node.pod_with_claim(f"p{number}", LAST)))
    if servers.number_of(cluster.version)[:2] < [1, 36]:
        assert generations(node) == {first}
        return
    wait_for(lambda: generations(node) == {first + 1} and is_published(node), 30, "one move")
    in_order = [pool for pools in free_pools(node) for pool in pools]
    assert max(map(in_order.index, NAMES)) < 32

    node.statd.stop()
    node.start_statd()
    wait_for(lambda: is_published(node), 30, "the publication")
    assert generations(node) == {first + 1}
