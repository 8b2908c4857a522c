# SPDX-License-Identifier: Apache-2.0
"""The kernel copies a macvlan's broadcast to all its siblings, so the watch sends few of them."""

import pytest

from procs import BUILD, wait_for
from watched_node import LINK, mac_of
from wire_tap import Tap
from world import configure

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

PODS = 30  # from 26 on, the parent sends every second probe


def test_siblings_get_few_probes_and_rivals_are_found(node):
    node.grants_net_admin = True
    lan = node.add_lan("many", count=PODS)
    lan.claims = [(f"many-{n}", None) for n in range(PODS)]
    node.start(0.5)
    uses = node.run_pods(*[lan] * PODS)

    with Tap(uses[0].pod, "net1") as sibling, Tap(lan.host, LINK) as host:
        wait_for(lambda: host.probes() >= 2 * PODS, 30, "two probes for each pod")
        assert sibling.probes() < 0.7 * host.probes()
    assert node.problems() == {}

    configure(lan.host, f"address add {uses[1].addresses[0]}/24 dev {LINK}")
    configure(uses[0].pod, f"address add {uses[2].addresses[0]}/24 dev net1")
    node.wait_problems({f"many-{n}": ["address-conflict"] for n in (1, 2)}, 60)
    shown = node.statctl("allocations", "-o", "json")
    assert mac_of(lan.host, LINK) in shown and mac_of(uses[0].pod) in shown


@pytest.mark.second_tier("the watch")
def test_more_pods_than_the_manager_has_sockets_for(node):
    """A manager keeps a socket in up to 512 pods, which must leave descriptors for more."""
    count = 530
    lan = node.add_lan(
        "large", count=count, subnet="10.101.0.0/16", range="10.101.1.1-10.101.3.250"
    )
    lan.claims = [(f"large-{n}", None) for n in range(count)]
    node.start(None if "asan" in BUILD.name else 10)  # a sanitized netnsd forks ten times slower
    uses = [node.run_pod(lan) for _ in range(count)]
    assert len({use.addresses[0] for use in uses}) == count


@pytest.mark.second_tier("many pods at once")
def test_new_pods_cause_no_update_of_the_others(node):
    """From about 70 pods on, the node's addresses need several messages, and the next pod's
    eth0 can interrupt their listing."""
    count, attached = 150, "device attached device=large-0 "
    lan = node.add_lan("large", count=count, subnet="10.101.0.0/16", range="10.101.1.1-250")
    lan.claims = [(f"large-{n}", None) for n in range(count)]
    node.start(None)
    node.run_pod(lan)
    at_start = node.daemons["dmgr-macvlan"].log.count(attached)
    for _ in range(count - 1):
        node.run_pod(lan)
    assert node.daemons["dmgr-macvlan"].log.count(attached) == at_start > 0
