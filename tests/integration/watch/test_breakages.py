# SPDX-License-Identifier: Apache-2.0
"""A network breaks under running pods, and nobody runs `diagnose`."""

import time

import pytest

import breakages
from procs import wait_for
from watched_node import LINK, LONG, ROUTER, answers, failed_conditions, side_by_side

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

INTERVAL = 1
PROMISED_SECONDS = 120
# A pod whose lease is not renewed still has its network.
REASONS = {
    "no-carrier": "NoCarrier",
    "router-lost": "RouterLost",
    "router-silent": "RouterSilent",
    "address-conflict": "AddressConflict",
    "lost": "DeviceLost",
}
OTHERS = (
    breakages.DeadIpv6Router,
    breakages.TakenIpv6Address,
    breakages.TakenAddressWithoutNode,
)


def start(node, kinds, interval, pods=1):
    """Returns the breakages, none of which has happened."""
    made = [kind(node) for kind in kinds]
    node.start(interval)
    node.run_pods(*[each.lan for each in made] * pods)
    side_by_side(lambda each: each.confirm_cure(), made)
    assert node.problems() == {}
    return made


def let_happen(made):
    """Returns the problems that the node must report."""
    for each in made:
        each.happen()
    side_by_side(lambda each: each.confirm(), made)
    return {pod: problems for each in made for pod, problems in each.expected().items()}


def cure(made):
    for each in made:
        each.cure()


def check_claims(made):
    """A silent router alone must not withdraw a DNS name or evict a pod."""
    for each in made:
        for use in each.lan.uses:
            failed = failed_conditions(use)
            reason = REASONS.get(each.problem)
            assert failed.get("NetworkHealthy") == reason, (each.lan.name, failed)
            assert reason != "RouterLost" or failed.keys() == {"NetworkHealthy"}


def check_cured(node, made):
    side_by_side(lambda each: each.confirm_cure(), made)
    wait_for(lambda: not any(map(failed_conditions, node.uses())), 5, "good conditions")
    assert node.problems() == {}


def check_reports(node, kinds):
    made = start(node, kinds, INTERVAL)
    node.wait_problems(let_happen(made))
    check_claims(made)
    for each in made:
        if isinstance(each, breakages.FlushedAddress):
            each.confirm_cure()
    cure(made)
    node.wait_problems({}, 30)
    check_cured(node, made)


def test_breakages_are_reported_until_their_cure(node):
    check_reports(node, (*breakages.NINE, *OTHERS))


def restart_statd(node):
    node.restart("statd")
    for use in node.uses():
        use.attach()  # as nrihookd does


def times_of_problems(node):
    rows = node.rows()
    return {(r["PodName"], p["kind"]): p["since"] for r in rows for p in r.get("Problems", ())}


def test_problems_keep_their_times_over_a_restart_and_end_without_statd(node):
    kinds = [kind for kind in breakages.NINE if kind is not breakages.DeletedParent]
    made = start(node, kinds, INTERVAL)
    wanted = let_happen(made)
    node.wait_problems(wanted)
    node.wait_status_written()
    before = times_of_problems(node)
    restart_statd(node)
    node.wait_rounds(2)  # by then each daemon has told the new statd what it knows
    node.wait_problems(wanted)
    assert times_of_problems(node).items() >= before.items()
    node.kill("statd")
    cure(made)
    restart_statd(node)
    node.wait_problems({}, 30)
    check_cured(node, made)


@pytest.mark.in_vm
@pytest.mark.second_tier("the watch")
def test_breakages_of_ipvlan(node):
    check_reports(node, (breakages.TakenAddressOfIpvlan, breakages.DeadRouterOfIpvlan))


def seconds_until(began, pods, is_reached):
    """For each pod, when the function first returned true; at most twice the promised time."""
    times = {}

    def look():
        reached = is_reached()
        times.update({pod: time.monotonic() - began for pod in reached if pod not in times})
        return times.keys() >= pods or time.monotonic() - began > 2 * PROMISED_SECONDS

    wait_for(look, 2 * PROMISED_SECONDS)
    return {pod: round(times.get(pod, 2 * PROMISED_SECONDS)) for pod in sorted(pods)}


@pytest.mark.parametrize("pods", [pytest.param(4, marks=LONG)])
def test_nine_breakages_with_default_settings(node, pods):
    """The time depends on a pod's turn, so each LAN has several. All have just used the router."""
    made = start(node, breakages.NINE, None, pods)
    flushed = made[0].lan
    for use, lan in ((use, each.lan) for each in made for use in each.lan.uses):
        use.pod.ip("neighbor flush dev net1")
        assert answers(use.pod, lan.address(ROUTER))

    began = time.monotonic()
    wanted = let_happen(made)

    def reported():
        found = node.problems()
        pods = {pod for pod in wanted if found.get(pod) == wanted[pod]}
        return pods | ({flushed.name} if flushed.works() else set())

    reports = seconds_until(began, {*wanted, flushed.name}, reported)
    print("seconds until the report or repair:", reports)
    assert max(reports.values()) <= PROMISED_SECONDS and node.problems() == wanted
    check_claims(made)

    began = time.monotonic()
    cure(made)
    ends = seconds_until(began, {*wanted}, lambda: wanted.keys() - node.problems().keys())
    print("seconds until its end:", ends)
    assert max(ends.values()) <= PROMISED_SECONDS
    check_cured(node, made)


def test_changed_gateway_and_new_pod_on_an_isolated_port(node):
    """Neither pod has ever had an answer from its router, but the node knows of one."""
    changed, isolated = node.add_lan("changed"), breakages.IsolatedPort(node)
    node.start(INTERVAL)
    node.run_pods(changed, isolated.lan)
    assert changed.works() and isolated.lan.works()

    right = changed.network["gateway"]
    changed.network["gateway"] = changed.address(254)
    node.reload()
    wait_for(lambda: not changed.works(), 10, "the effect of the new gateway")
    isolated.happen()
    node.run_pod(isolated.lan)
    isolated.confirm()
    node.wait_problems({"changed-0": ["router-lost"]} | isolated.expected())

    changed.network["gateway"] = right
    node.reload()
    isolated.cure()
    node.wait_problems({}, 30)
    changed.wait_works()
    isolated.confirm_cure()


def test_change_that_a_pod_takes_only_in_part_is_inspected(node):
    lan = node.add_lan("changed")
    lan.network["routes"] = [{"destination": "10.99.0.0/16", "gateway": lan.network.pop("gateway")}]
    node.start(INTERVAL)
    node.run_pods(lan)
    lan.network["routes"][0]["gateway"] = lan.address(254)
    lan.network["mtu"] = 9000  # more than the parent's
    node.reload()
    node.wait_problems({"changed-0": ["outdated", "router-lost"]})


def test_reports_outlast_a_restart_of_statd(node):
    kinds = breakages.DeadRouter, breakages.MacFilter, breakages.TakenAddress
    *made, late = start(node, (*kinds, breakages.IsolatedPort), INTERVAL)
    wanted = let_happen(made)
    node.wait_problems(wanted)
    node.wait_status_written()

    node.kill("statd")
    wanted |= let_happen([late])
    node.restart_statd()
    node.wait_problems(wanted)
    check_claims([*made, late])
    assert " is over" not in node.statd.log

    node.kill("statd")
    cure([*made, late])
    node.restart_statd()
    check_cured(node, [*made, late])


def test_new_pod_does_not_hear_the_router_of_the_last_one(node):
    """As after a mistyped vlan, which running pods do not get. The node's subnet is no cause."""
    lan = node.new_lan("storage")
    lan.has_node_address = False
    lan.plug_node()
    lan.add_router()
    node.host.ip(f"address add 192.168.1.10/24 dev {lan.parent}")
    node.start(INTERVAL)
    [old] = node.run_pods(lan)
    old.__exit__(None, None, None)
    lan.uses.clear()
    lan.claims.pop(0)
    lan.router.ip(f"link set {LINK} arp off")

    node.restart_statd()
    node.run_pod(lan)
    assert not lan.works()
    node.wait_problems({"storage-0": ["router-lost"]})
    shown = node.statctl("diagnose", "storage-0")
    assert "does not answer" in shown and "subnet" not in shown


def test_router_that_is_off_at_first_and_then_takes_the_address(node):
    lan = node.add_lan("late")
    own = f"{lan.address(ROUTER)}/24 dev {LINK}"
    lan.router.ip(f"address delete {own}")
    node.start(INTERVAL)
    [use] = node.run_pods(lan)
    [note] = node.status()["silentRouters"]
    assert lan.address(ROUTER) in note and note in " ".join(node.statctl("status").split())
    assert node.problems() == {}

    lan.router.ip(f"address add {own}")
    wait_for(lambda: "silentRouters" not in node.status(), 20, "the end of the note")

    lan.router.ip(f"address add {use.addresses[0]}/24 dev {LINK}")
    node.wait_problems({"late-0": ["address-conflict", "router-silent"]}, 40)
    [failure] = node.status()["failures"]
    assert f"also has its address {use.addresses[0]}" in failure and "ipvlan" not in failure
