# SPDX-License-Identifier: Apache-2.0
"""What the operator does when nodes report that a change has cut their running pods off."""

import json
import re

import pytest

import releases
from operator_netclaim import CONFIGS, NODES, condition_of
from other_crds import replaced, with_plain_pools
from played_nodes import gateway_of, run_test_of_chart
from procs import wait_for

ONE_VERSION = True
ROUTER, SILENT = "192.168.1.1", "192.168.1.254"
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-239", "gateway": ROUTER}
MISTYPED = LAN | {"gateway": SILENT, "ingress": []}
UNDONE = "No part of the change is in force, not even its filters"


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


def wait_undone(played):
    message = condition_of(played.wait_status("Stopped", UNDONE), "RolledOut")["message"]
    played.wait(lambda: all(gateway_of(m.spec, "lan") == ROUTER for m in played.values()))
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
    assert not having(played, "ingress")
    result = run_test_of_chart(played, rundir)
    assert result.returncode == 1 and message in result.stdout

    accept(played, message)
    played.wait_status("Complete", '"generation": 2, "specJSON"')
    assert having(played, SILENT) == {*"abc"}

    # The pods are cut off already, so they do not stop the next change.
    played.wait(lambda: json.dumps(played.cluster.items(NODES)).count('cut-off-before": "2"') == 2)
    played.configure(MISTYPED | {"mtu": 1400})
    played.wait_status("Complete", '"generation": 3, "specJSON"')

    # The router is renumbered. The annotation is still there, and accepts no other mistake.
    for machine in played.values():
        machine.routers = (SILENT,)
    played.wait(lambda: "cut-off-before" not in json.dumps(played.cluster.items(NODES)))
    played.configure(LAN)
    played.wait_status("Stopped", UNDONE)


def test_acceptance_does_not_cover_the_same_mistake_later(played):
    roll_out(played)
    played.configure(MISTYPED)
    accept(played, wait_undone(played))
    played.wait_status("Complete", '"generation": 2, "specJSON"')
    played.configure(LAN)
    played.wait_status("Complete", '"generation": 3, "specJSON"')
    played.wait(lambda: "cut-off-before" not in json.dumps(played.cluster.items(NODES)))
    played.configure(MISTYPED)
    wait_undone(played)


def test_outage_that_the_return_does_not_cure(played):
    """The nodes notice the dead router only when they inspect their pods for the change."""
    roll_out(played)
    history = record_gateways(played)
    for name in "bc":
        machine, answer = played[name], played[name].answer

        def answer_and_notice(config, machine=machine, answer=answer):
            if SILENT in json.dumps(config["spec"]):
                machine.routers = ()
            return answer(config)

        machine.answer = answer_and_notice
    played.configure(MISTYPED)
    played.wait_status("Complete", '"generation": 2, "specJSON"')
    once_back = [ROUTER, SILENT, ROUTER, SILENT]
    assert history == {"a": [ROUTER, SILENT], "b": once_back, "c": once_back}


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

    for number, name in enumerate("abb"):
        wait_for(lambda name=name: is_due(name), 30, f"the next spec of {name}")
        operator.stop()
        played.step()
        operator = played.operator.start(f"operatord-{number}", "--max-unavailable", 1)
    wait_undone(played)
    assert history["b"] == [ROUTER, SILENT, ROUTER] and history["c"] == [ROUTER]


@pytest.mark.second_tier("operator")
def test_released_operator_stops_at_the_node(played, procs):
    procs.build = releases.released("0.6.0").build
    roll_out(played, "--deadline", 2)
    played.configure(MISTYPED)
    played.wait_status("Stopped", "node b", "PodsCutOff")
    assert having(played, SILENT) == {"a", "b"}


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
