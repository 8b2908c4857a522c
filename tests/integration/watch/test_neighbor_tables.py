# SPDX-License-Identifier: Apache-2.0
"""A check only observes: no entry with a MAC address is deleted, invalidated or changed, in a pod
or on the node. Packets that need such an entry would wait for ARP, or be dropped."""

import pytest

from neighbor_monitor import NeighborMonitor
from watched_node import FIRST_POD, HOUR, LINK, ROUTER, mac_of
from world import configure, tune_neighbors

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

FAMILIES = (0, 1)


@pytest.fixture(params=[True, False], ids=["with NET_RAW", "without NET_RAW"])
def lan(node, request):
    node.has_net_raw = request.param
    made = node.add_lan("lan")
    made.use_ipv6()
    made.keep_neighbors()
    return made


def learn(lan, namespace, link, owner, last):
    """Gives the link the entries that an earlier talk with this host leaves. Linux does not touch
    them until a pod uses them. If they have no answer then, it soon invalidates them."""
    tune_neighbors(
        namespace, link, gc_stale_time=HOUR, delay_first_probe_time=1, retrans_time_ms=200
    )
    entry = f"lladdr {mac_of(owner, LINK)} dev {link} nud stale"
    configure(namespace, *(f"neighbor replace {lan.address(last, f)} {entry}" for f in FAMILIES))


def monitor(node, *namespaces):
    return [node.world.enter_context(NeighborMonitor(each)) for each in namespaces]


def run_pod_that_knows_its_router(node, lan, interval):
    """Returns the monitors of the node and of the pod."""
    node.start(interval)
    (use,) = node.run_pods(lan)
    learn(lan, node.host, lan.parent, lan.router, ROUTER)
    learn(lan, use.pod, "net1", lan.router, ROUTER)
    return monitor(node, node.host, use.pod)


def assert_unharmed(lan, tables, last):
    assert [table.harm() for table in tables] == [[], []], "on the node, and in the pod"
    assert tables[0].known() >= {lan.address(last, family) for family in FAMILIES}


def test_start_whose_first_address_a_host_has(node, lan):
    learn(lan, node.host, lan.parent, lan.join(FIRST_POD), FIRST_POD)
    learn(lan, node.host, lan.parent, lan.router, ROUTER)
    node.start(0.5)
    use = node.new_pod(lan)
    use.pod = node.world.pod()
    tables = monitor(node, node.host, use.pod)
    node.run_pod(lan, use)
    node.wait_inspected()
    node.wait_rounds(2)
    assert_unharmed(lan, tables, FIRST_POD)
    assert use.addresses == [lan.address(FIRST_POD + 1, family) for family in FAMILIES]


def test_diagnose(node, lan):
    def diagnose():
        done = node.run_statctl("diagnose", "default/lan-0", lan.address(ROUTER))
        assert lan.address(ROUTER) in done.stdout, done.stderr
        assert_unharmed(lan, tables, ROUTER)

    tables = run_pod_that_knows_its_router(node, lan, HOUR)
    # diagnose may send packets by the router, and those would have Linux check the entries
    tune_neighbors(node.host, lan.parent, delay_first_probe_time=HOUR)
    tune_neighbors(lan.uses[0].pod, "net1", delay_first_probe_time=HOUR)
    diagnose()
    lan.ignore_arp()
    diagnose()


def test_router_that_ignores_arp(node, lan):
    tables = run_pod_that_knows_its_router(node, lan, 0.5)
    lan.ignore_arp()
    if node.has_net_raw:
        node.wait_problems({"lan-0": ["router-lost"]})
    node.wait_rounds(8)
    assert_unharmed(lan, tables, ROUTER)
