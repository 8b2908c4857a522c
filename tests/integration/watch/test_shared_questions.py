# SPDX-License-Identifier: Apache-2.0
"""One pod asks the router for its whole network. The fault of a single pod must still be found."""

import pytest

from procs import wait_for
from watched_node import HOUR, LINK, ROUTER, answers, mac_of

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

PODS = 5


def drop_frames_of(lan, uses):
    """As a switch does that allows only some MAC addresses."""
    macs = ", ".join(mac_of(use.pod) for use in uses)
    hook = f'type filter hook ingress device "{lan.port}" priority 0'
    rules = f"table netdev port {{ chain in {{ {hook}; ether saddr {{ {macs} }} drop; }}; }}"
    lan.world.peer.run("nft", rules)


def start(node, interval):
    lan = node.add_lan("lan")
    lan.keep_neighbors()
    node.start(interval)
    node.run_pods(*[lan] * PODS)
    return lan


def test_idle_pods_take_turns(node):
    lan = start(node, 1)
    with lan.record() as port:

        def questions():
            return [packet for packet in port.unasked() if packet.target == lan.address(ROUTER)]

        wait_for(lambda: len(questions()) >= PODS, 30, "a question of each pod")
        first = questions()[:PODS]
    assert {packet.sender for packet in first} == {use.addresses[0] for use in lan.uses}
    assert first[-1].time - first[0].time > PODS - 1, "one question in an interval"


@pytest.mark.parametrize("steps", [[1], [3, 4]], ids=["one", "three-and-one"])
def test_only_the_filtered_pods_are_reported(node, steps):
    """The silence of three pods counts for all, unless a pod still has an answer. That answer must
    not count for a fourth pod that has asked in vain."""
    lan = start(node, 1)
    for n_filtered in steps:
        drop_frames_of(lan, lan.uses[:n_filtered])
        assert lan.reached() == [n >= n_filtered for n in range(PODS)]
        node.wait_problems({f"lan-{n}": ["router-silent"] for n in range(n_filtered)}, 40)
    assert not [line for line in node.logged("warn") if f"lan-{PODS - 1}" in line]

    lan.world.peer.run("nft", "delete table netdev port")
    node.wait_problems({}, 30)


def test_new_pod_asks_for_itself(node):
    lan = start(node, HOUR)
    use = node.new_pod(lan)
    use.pod = node.world.pod()
    known = ", ".join([mac_of(node.host, lan.parent), *(mac_of(u.pod) for u in lan.uses[:PODS])])
    hook = f'type filter hook ingress device "{lan.port}" priority 0'
    rules = f"table netdev port {{ chain in {{ {hook}; ether saddr != {{ {known} }} drop; }}; }}"
    lan.world.peer.run("nft", rules)
    node.run_pod(lan, use)
    node.wait_problems({f"lan-{PODS}": ["router-silent"]}, 60)


def test_dead_router_without_net_raw_is_reported_when_a_pod_uses_it(node):
    node.has_net_raw = False
    lan = node.add_lan("lan")
    node.start(1)
    (use,) = node.run_pods(lan)
    lan.hang_router()

    def has_problem():
        assert not answers(use.pod, lan.address(ROUTER))
        return node.problems().get("lan-0")

    use.pod.ip("neighbor flush dev net1")  # the kernel would take up to a minute to give up
    wait_for(has_problem, 60, "the report")
    lan.router.run("nft", "delete table netdev hung")
    node.wait_problems({}, 30)


def test_diagnose_names_the_silent_router_of_the_other_family(node):
    lan = node.add_lan("lan")
    lan.use_ipv6()
    node.start(HOUR)
    node.run_pods(lan)
    lan.router.ip(f"address delete {lan.address(ROUTER, 1)}/64 dev {LINK}")
    done = node.run_statctl("diagnose", "default/lan-0")
    assert done.returncode != 0 and f"{lan.address(ROUTER, 1)} has stopped" in done.stdout


def test_lost_carrier_ends_no_conflict(node):
    lan = node.add_lan("lan")
    node.start(1)
    (use,) = node.run_pods(lan)
    lan.host.ip(f"address add {use.addresses[0]}/24 dev {LINK}")
    node.wait_problems({"lan-0": ["address-conflict"]})
    lan.set_carrier(False)
    node.wait_problems({"lan-0": ["address-conflict", "no-carrier"]})
    assert "address-conflict is over" not in node.statd.log
