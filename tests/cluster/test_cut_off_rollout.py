# SPDX-License-Identifier: Apache-2.0
"""What the operator does when nodes report that a change has cut their running pods off."""

import json
import re

import pytest

from operator_netclaim import CONFIGS, NODES, condition_of
from other_crds import replaced, with_plain_pools
from played_nodes import REFUSED, condition, gateway_of, run_test_of_chart
from procs import wait_for

ONE_VERSION = True
ROUTER, SILENT = "192.168.1.1", "192.168.1.254"
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-239", "gateway": ROUTER}
MISTYPED = LAN | {"gateway": SILENT, "ingress": []}
UNDONE = "The change is undone"


def roll_out(played, *options):
    """Only "a" has no pods."""
    for name in "abc":
        played.join(name).routers = (ROUTER,)
    played.configure(LAN)
    process = played.operator.start("operatord", "--max-unavailable", 1, *options)
    for name in "bc":
        played.start_pods(name, "lan", 2)
    played.wait_status("Complete", '"applied": 3')
    return process


def having(played, text):
    found = played.cluster.items(NODES)
    return {each["metadata"]["name"] for each in found if text in json.dumps(each["spec"])}


def generations(played):
    found = (each["metadata"] for each in played.cluster.items(NODES))
    return {each["name"]: each["generation"] for each in found}


def record_gateways(played):
    """For each node, the gateways that it runs from now on, without repetitions."""
    history = {name: [ROUTER] for name in played}
    step = played.step

    def step_and_record():
        step()
        for name, gateways in history.items():
            if (gateway := gateway_of(played[name].spec, "lan")) != gateways[-1]:
                gateways.append(gateway)

    played.step = step_and_record
    return history


def wait_undone(played, names="abc"):
    message = condition_of(played.wait_status("Stopped", UNDONE), "RolledOut")["message"]
    played.wait(lambda: all(gateway_of(played[name].spec, "lan") == ROUTER for name in names))
    return message


def accept(played, message):
    """Follows the message's command."""
    name, value = re.search(r"kubectl annotate --overwrite ndcc all (\S+)=(\S+)$", message).groups()
    played.operator.patch(f"{CONFIGS}/all", {"metadata": {"annotations": {name: value}}})


def test_change_is_undone_until_it_is_accepted(played, rundir):
    roll_out(played)
    history = record_gateways(played)
    played.configure(MISTYPED)
    message = wait_undone(played)
    assert "node b" in message and f"network lan: the gateway {SILENT} is silent" in message
    assert history == {"a": [ROUTER, SILENT, ROUTER], "b": [ROUTER, SILENT, ROUTER], "c": [ROUTER]}
    assert "may be stricter: ingress of network lan" in message
    played.wait(lambda: having(played, "ingress") == {*"abc"})
    result = run_test_of_chart(played, rundir)
    assert result.returncode == 1 and message in result.stdout

    accept(played, message)
    played.wait_status("Complete", '"generation": 2, "specJSON"')
    assert having(played, SILENT) == {*"abc"}

    # The pods are still cut off, and the next change leaves their next hops alone.
    played.configure(MISTYPED | {"mtu": 1400})
    played.wait_status("Complete", '"generation": 3, "specJSON"')

    # The router is renumbered. The annotation is still there, and accepts no other mistake.
    for machine in played.values():
        machine.routers = (SILENT,)
    played.configure(LAN)
    played.wait_status("Stopped", UNDONE)


def test_acceptance_does_not_cover_the_same_mistake_later(played):
    roll_out(played)
    played.configure(MISTYPED)
    accept(played, wait_undone(played))
    played.wait_status("Complete", '"generation": 2, "specJSON"')
    played.configure(LAN)
    played.wait_status("Complete", '"generation": 3, "specJSON"')
    played.configure(MISTYPED)
    wait_undone(played)


def test_outage_during_a_change_of_other_fields(played):
    roll_out(played)
    for machine in played.values():
        machine.routers = ()
    played.wait(lambda: "PodsCutOff" in json.dumps(played.cluster.items(NODES)))
    before = generations(played)
    played.configure(LAN | {"mtu": 1400, "ingress": []})
    played.wait_status("Complete", '"generation": 2, "specJSON"')
    assert generations(played) == {name: number + 1 for name, number in before.items()}


def test_pods_that_stay_cut_off_do_not_clear_the_change(played):
    """The old router dies while the node returns to it."""
    roll_out(played)
    played.configure(MISTYPED)
    played.wait(lambda: gateway_of(played["b"].spec, "lan") == SILENT)
    played["b"].routers = played["c"].routers = ()
    wait_undone(played)
    assert played.operator.status("all")["lastGood"]["generation"] == 1


def test_undo_reaches_one_node_at_a_time(played):
    """Only the last node has pods, and one node is off."""
    for name in "abcde":
        played.join(name).routers = (ROUTER,)
    played.configure(LAN)
    played.operator.start("operatord", "--max-unavailable", 1)
    played.start_pods("e", "lan")
    played.wait_status("Complete", '"applied": 5')
    played["e"].is_reachable = False  # it answers last
    played.power_off("a")
    played.configure(MISTYPED)
    played.wait(lambda: having(played, SILENT) == {*"abcde"})
    played["e"].is_reachable = True
    played.step()

    waiting = {*"bcde"}

    def has_next_returned():
        return having(played, SILENT) < waiting

    while waiting:
        wait_for(has_next_returned, 20, "the next node")
        returned = waiting - having(played, SILENT)
        assert len(returned) == 1 and "e" not in waiting - returned
        waiting -= returned
        played.step()
    wait_undone(played, "bcde")


def test_filter_stays_on_nodes_that_are_set_back_for_another_cause(played):
    roll_out(played)
    played.configure(LAN | {"antiSpoofing": True}, REFUSED)
    played.wait_status("Stopped", "node a refuses", "antiSpoofing of network lan")
    played.power_off("a")
    played.join("new")
    played.wait(lambda: not having(played, "refused") and played["new"].offered())
    assert having(played, "antiSpoofing") == {"a", "new"}


def test_invalid_filter_does_not_remove_the_one_that_an_undo_has_kept(played):
    roll_out(played)
    played.configure(MISTYPED)
    wait_undone(played)
    played.wait(lambda: having(played, "ingress") == {*"abc"})
    invalid = [{"from": [{"ipBlock": {"cidr": "10.0.0.0/8", "except": ["192.0.2.0/24"]}}]}]
    played.configure(LAN | {"ingress": invalid, "range": "192.168.1.200-229"})
    played.wait_status("has a mistake", "is not set back: ingress of network lan")
    new = played.join("new")
    played.wait(new.offered)
    assert having(played, "ingress") == {*"abc"}


def test_undo_goes_on_when_a_node_refuses_the_kept_filter(played):
    """It does not bring that filter to a node that the change has not reached."""
    roll_out(played)
    answer = played["b"].answer

    def refuse_the_return(config):
        status, text = answer(config), json.dumps(config["spec"])
        if "ingress" in text and SILENT not in text:
            status["conditions"][0] = condition("Accepted", "Invalid")
        return status

    played["b"].answer = refuse_the_return
    played.configure(MISTYPED)
    wait_undone(played)
    new = played.join("new")
    played.wait(new.offered)
    assert having(played, "ingress") == {"a", "b", "new"}


def test_all_nodes_get_the_change_at_once(played):
    roll_out(played, "--max-unavailable", "100%")
    played.configure(MISTYPED)
    wait_undone(played)
    assert played.operator.status("all")["lastGood"]["generation"] == 1
    played.configure(LAN | {"ingress": []})
    played.wait_status("Complete", '"applied": 3')


@pytest.mark.second_tier("operator")
def test_operator_is_replaced_before_each_report(played):
    operator = roll_out(played)
    history = record_gateways(played)
    played.configure(MISTYPED)

    def is_due(name):
        config = played.cluster.get(f"{NODES}/{name}")
        return gateway_of(config["spec"], "lan") != history[name][-1]

    for number, names in enumerate(["a", "bc", "bc"]):
        wait_for(lambda names=names: any(map(is_due, names)), 30, f"the next spec of {names}")
        operator.stop()
        played.step()
        operator = played.operator.start(f"operatord-{number}", "--max-unavailable", 1)
    wait_undone(played)
    # A new operator may take the nodes in another order.
    assert sorted([history["b"], history["c"]]) == [[ROUTER], [ROUTER, SILENT, ROUTER]]


def without_the_rollouts_memory(path, version):
    """No status has lastGood, stopped or lacks. The pools lose fields, as replaced() expects."""
    with_plain_pools(path, version)
    status = version["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]
    del status["conditions"]["items"]["properties"]["lacks"]
    for name in "lastGood", "stopped":
        status.pop(name, None)


@pytest.mark.second_tier("CRDs that hide fields")
def test_older_crds(played):
    with replaced(played.cluster, without_the_rollouts_memory):
        roll_out(played)
        played.configure(MISTYPED)
        accept(played, wait_undone(played))
        played.wait_status("Complete", '"updated": 3')
