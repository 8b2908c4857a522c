# SPDX-License-Identifier: Apache-2.0
"""What the statuses of both kinds of configuration say of networks, in the user's words."""

import pytest

from operator_netclaim import CONFIGS, NODES
from played_nodes import run_test_of_chart
from real_node import refusals, start

ONE_VERSION = True
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-209"}
IOT = {"name": "iot", "subnet": "10.7.0.0/24", "nodeSelector": {"iot": "true"}}
STORAGE = {"name": "storage", "subnet": "10.9.0.0/24"}


def roll_out(played, *networks):
    played.configure(*networks)
    played.operator.start("operatord", "--max-unavailable", 1)
    return played.wait_status("Complete", f'"updated": {len(played)}')


def test_released_node_is_not_blamed_on_the_selector(played, plugin):
    played.join("a", iot="true")
    played.join("b")
    roll_out(played, LAN, IOT)
    played.start_pods("a", "iot")
    played.power_off("a")
    plugin("release a")
    played.wait_status("is out of service")
    shown = plugin("networks")
    assert "no node is selected" not in shown, shown
    assert "iot: its only node, a, is out of service" in shown
    assert "lan, iot: not offered by a, which is out of service" in shown and " 1/2 " in shown

    played.set_taints("a")
    played.set_reachable("a", True)
    played.wait(lambda: " 2/2 " in plugin("networks") and "service" not in plugin("networks"))


def test_full_entry_of_two_with_one_name(played, plugin):
    played.join("a", rack="a")
    played.join("b", rack="b")
    small = LAN | {"range": "192.168.1.200-201", "nodeSelector": {"rack": "a"}}
    roll_out(played, small, {"name": "lan", "subnet": "10.1.0.0/24", "nodeSelector": {"rack": "b"}})
    played.start_pods("a", "lan", 2)
    played["a"].waiting.append("lan")
    played.wait_status("network lan has no IPv4 address left for node a", '"podsWaiting": 1')
    full = "lan: the entry of node a, with 192.168.1.200-192.168.1.201, is full: 2 of its 2"
    assert full in plugin("networks")


def table(cluster, path):
    found = cluster.ok("GET", path, accept="application/json;as=Table;v=v1;g=meta.k8s.io")
    names = [column["name"] for column in found["columnDefinitions"]]
    return {row["cells"][0]: dict(zip(names, row["cells"], strict=True)) for row in found["rows"]}


def test_columns_agree_with_the_test_of_the_chart(played, cluster, rundir):
    played.join("a", ("eth0", "br1"))
    played.join("b")
    roll_out(played, LAN, {"name": "vms", "type": "bridge", "parent": "br1"})
    played.wait_status("Complete", "no parent", '"offering": 1', '"offering": 2')
    assert "applied on 2 of 2 nodes" in run_test_of_chart(played, rundir).stdout
    columns = {"Nodes": 2, "Applied": 2, "Lacking": 1, "Refused": 0, "Rolled-Out": "True"}
    assert columns.items() <= table(cluster, CONFIGS)["all"].items()
    lacking = table(cluster, NODES)["b"]
    assert lacking["State"] == "NetworkUnavailable" and "False" not in lacking.values()
    assert played.operator.status("all")["nodes"]["applied"] == 1


@pytest.mark.needs_root
def test_refusal_names_the_network(real_node, played, plugin, world):
    """The node does not get iot, and gets the ranges of the others as address pools."""
    start(real_node, played, world, LAN, wait=3)
    stateful = {"ranges": [{"subnet": "10.9.0.0/24", "statefulSet": "default/db"}]}
    mistakes = [
        ([STORAGE | {"gateway": "10.8.0.1"}], "network storage: gateway: 10.8.0.1 is no address"),
        ([STORAGE | {"mode": "bridged"}], "network storage: mode: "),
        ([STORAGE | {"routes": [{"destination": "x"}]}], "network storage: routes[0].destination"),
        ([STORAGE | stateful, STORAGE | stateful | {"name": "b"}], "network b: ranges: overlaps"),
    ]
    for networks, words in mistakes:
        played.configure(IOT, LAN, *networks)
        played.wait_status("has a mistake", words)
        [line] = [line for line in plugin("networks").splitlines() if "has a mistake" in line]
        assert words in line and "spec." not in line, line


@pytest.mark.needs_root
def test_refusal_of_a_pod_names_the_network(real_node, played, world):
    start(real_node, played, world, LAN | {"range": "192.168.1.200"}, wait=3)
    assert not refusals(real_node, played, "lan", ["first"])
    message = refusals(real_node, played, "lan", ["second"])
    assert "network lan has no free IPv4 address" in message and "pool" not in message


@pytest.mark.needs_root
def test_new_network_of_which_no_pod_starts_fails_the_test(
    real_node, played, world, rundir, plugin
):
    start(real_node, played, world, LAN)
    played.configure(LAN, STORAGE | {"mtu": 9000})
    played.wait_status("Complete", "no pod can start: mtu: 9000 is more than")
    assert f"storage: not working on {real_node.node}: no pod can start: mtu" in plugin("networks")
    tested = run_test_of_chart(played, rundir)
    assert tested.returncode == 1 and "mtu: 9000" in tested.stdout + tested.stderr


def test_long_cause_is_shortened_visibly(played, plugin):
    machine = played.join("a")
    roll_out(played, LAN)
    machine.links = ()
    machine.once_offered = {"offeredWith": "00000000", "problem": "a" + "€" * 100}
    played.configure(LAN | {"count": 9})
    played.wait_status("Stopped", "has lost a network")
    shown = plugin("networks")
    end = r"\u20ac..."  # the plugin escapes a node's characters that are not ASCII
    assert f"{end}; undo the change" in shown and shown.rstrip().endswith(end)


@pytest.mark.parametrize("code", ["not-connected", "not-registered"])
def test_daemon_that_restarts_is_no_lost_network(played, code):
    machine = played.join("a")
    roll_out(played, LAN)
    machine.links, machine.once_offered = (), {"offeredWith": "00000000"}
    machine.lack, machine.lack_codes = "it is away", (code,)
    played.configure(LAN | {"count": 9})
    played.wait(lambda: machine.networks()["lan"].get("count") == 9)
    played.join("b")  # the status that counts it is made after the report of a
    assert "lost" not in str(played.wait_status("InProgress", '"selected": 2'))
    machine.lack, machine.lack_codes = "", ()
    played.wait_status("Stopped", "lost")
