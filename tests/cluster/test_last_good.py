# SPDX-License-Identifier: Apache-2.0
"""A rollout that has stopped, while nodes reboot, come and go; and what GitOps sees of it."""

import json
import re
import subprocess

import pytest
import yaml

import clients
import servers
from operator_netclaim import CONFIGS, NETWORKS, NODES, condition_of
from played_nodes import MISTAKE, REFUSED
from procs import ROOT

ONE_VERSION = True
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-239"}
ON_ETH1 = LAN | {"parent": "eth1"}
STORAGE = {"name": "storage", "subnet": "10.20.0.0/24"}
OF_ARGO = {"Current": "Healthy", "InProgress": "Progressing", "Failed": "Degraded"}


@pytest.fixture
def operator(played):
    """It has rolled LAN out to three nodes, of which only "a" lacks eth1."""
    for name in "abc":
        links = ("eth0",) if name == "a" else ("eth0", "eth1")
        played.join(name, links).once_offered = {"offeredWith": "1"}
        played.set_boot_id(name, "first")
    played.configure(LAN)
    process = played.operator.start("operatord", "--max-unavailable", 1)
    played.wait_status("Complete", '"applied": 3', "lastGood")
    return process


@pytest.fixture(scope="module")
def kstatus():
    try:
        program = clients.program("kstatus")
    except servers.Unavailable as e:
        pytest.skip(str(e))

    def judge(found):
        """The manual's health check for Argo CD must agree."""
        result = run([program], json.dumps(found))
        script = f"obj = {as_lua(found)}\nprint((function() {health_check()} end)().status)"
        assert run(["lua5.1", "-"], script).strip() == OF_ARGO[result.split()[0]]
        return result

    return judge


def run(argv, text):
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=True).stdout


def as_lua(value):
    if isinstance(value, dict):
        return "{" + ",".join(f"[{json.dumps(k)}]={as_lua(v)}" for k, v in value.items()) + "}"
    if isinstance(value, list):
        return "{" + ",".join(map(as_lua, value)) + "}"
    return json.dumps(value)


def health_check():
    page = (ROOT / "docs/installation.md").read_text()
    block = re.search(r"resource\.customizations\.health\S+: .*?(?=```)", page, re.DOTALL)[0]
    [script] = yaml.safe_load(block).values()
    return script


def having(played, text):
    """The nodes whose NodeConfig has this text."""
    found = played.cluster.items(NODES)
    return {each["metadata"]["name"] for each in found if text in json.dumps(each["spec"])}


def catch_up(played):
    """Returns when the operator has acted on all earlier events: a new node has its networks."""
    name = f"new-{len(played)}"
    node = played.join(name)
    played.wait(node.offered)
    return node


def restart(played, operator):
    operator.stop()
    return played.operator.start("again", "--max-unavailable", 1)


@pytest.mark.usefixtures("operator")
def test_mistake_reaches_no_node(played):
    mark = played.cluster.mark()
    played.configure(LAN, MISTAKE)
    status = played.wait_status("Stopped")
    message = condition_of(status, "RolledOut")["message"]
    assert "network iot" in message and "10.41.0.10" in message
    assert not played.operator.writes(mark, configs_only=True)
    assert catch_up(played).offered() == ["lan"]
    assert not having(played, "iot")


def test_first_configuration_has_a_mistake(played):
    played.join("a")
    played.configure(LAN, MISTAKE)
    played.operator.start("operatord")
    played.wait_status("Stopped", "no node gets it")
    played.start_pods("a", "lan")
    assert not having(played, "iot")


@pytest.mark.usefixtures("operator")
def test_mistake_in_a_range_takes_no_addresses(played):
    played.configure(LAN | {"range": "192.168.2.200-239"})
    played.wait_status("Stopped")
    played.start_pods("a", "lan", 20)
    played.join("d")
    played.start_pods("d", "lan", 5)


@pytest.mark.usefixtures("operator")
def test_refused_change_reaches_no_further_node_while_all_reboot(played):
    played.configure(LAN, REFUSED)
    played.wait_status("Stopped", "node a refuses")
    for name in "abc":
        played.power_off(name)
        played.wait_status("Stopped", '"notReady": 1')
        assert having(played, "refused") <= {"a"}
        played.set_reachable(name, True)
        played.wait_status("Stopped", '"notReady": 0')
        played.start_pods(name, "lan")
    catch_up(played)
    assert not having(played, "refused")


@pytest.mark.parametrize("end", ["is off", "reboots at once", "is deleted"])
def test_rollout_stays_stopped_when_its_node(played, operator, end):
    played.configure(ON_ETH1)
    played.wait_status("Stopped", "node a has lost a network", '"stopped"')
    if end == "is deleted":
        played.delete("a")
    elif end == "is off":
        played.power_off("a")
    else:
        played.set_boot_id("a", "second")
    played.wait_status("Stopped", '"updated": 0', "netclaim-retry")
    restart(played, operator)
    assert catch_up(played).offered() == ["lan"]
    assert not having(played, "eth1")
    played.wait_status("Stopped", "node a has lost a network")


@pytest.mark.usefixtures("operator")
def test_rollout_goes_on_when_the_spec_works_after_all(played):
    played.configure(ON_ETH1)
    played.wait_status("Stopped", '"stopped"')
    played["a"].links = "eth0", "eth1"
    status = played.wait_status("Complete", '"generation": 2, "specJSON"')
    assert "stopped" not in status and having(played, "eth1") == {*"abc"}


@pytest.mark.usefixtures("operator")
def test_administrator_tries_the_same_spec_again(played):
    played.configure(ON_ETH1)
    played.wait_status("Stopped", '"stopped"')
    played.delete("a")
    played.wait_status("Stopped", '"selected": 2')
    played.operator.patch(f"{CONFIGS}/all", {"metadata": {"annotations": {"netclaim-retry": "1"}}})
    played.wait_status("Complete", '"applied": 2')
    assert having(played, "eth1") == {"b", "c"}


@pytest.mark.usefixtures("operator")
def test_fallback_has_no_former_addresses(played):
    """step() fails if two nodes could give out one address."""
    played.start_pods("a", "lan", 20)
    played["a"].pods.clear()
    played.configure(LAN, REFUSED)
    played.wait_status("Stopped", "node a refuses")
    played.start_pods("b", "lan", 30)
    played.power_off("a")
    played.wait(lambda: not having(played, "refused"))
    played.set_reachable("a", True)
    played.start_pods("a", "lan", 3)


@pytest.mark.usefixtures("operator")
def test_older_spec_is_replaced_but_a_later_one_stays(played):
    older = played.cluster.get(f"{NODES}/c")
    played.configure(LAN, STORAGE)
    played.wait_status("Complete", '"applied": 3')
    played["b"].links = played["c"].links = ("eth0",)
    played["a"].links = ("eth0", "eth1")
    played.configure(ON_ETH1, STORAGE)
    played.wait_status("Stopped")
    played.configure(ON_ETH1, STORAGE, MISTAKE)
    played.wait_status("has a mistake")
    annotations = older["metadata"]["annotations"]
    played.operator.patch(
        f"{NODES}/c", {"metadata": {"annotations": annotations}, "spec": older["spec"]}
    )
    played.wait(lambda: "storage" in played["c"].networks())
    assert "a" in having(played, "eth1")


@pytest.mark.usefixtures("operator")
def test_node_that_got_the_change_while_it_was_off_is_set_back(played):
    played["a"].links, played["b"].links = ("eth0", "eth1"), ("eth0",)
    played["b"].is_reachable = False  # it answers last
    played.power_off("c")
    played.configure(ON_ETH1)
    played.wait(lambda: having(played, "eth1") == {"a", "b", "c"})
    played["b"].is_reachable = True
    played.wait_status("Stopped", "node b")
    played.wait(lambda: having(played, "eth1") == {"a", "b"})


def test_kstatus_follows_the_rollout(played, operator, kstatus):
    def now():
        return kstatus(played.cluster.get(f"{CONFIGS}/all"))

    def wait(word):
        played.wait(lambda: now().startswith(word))

    assert now().startswith("Current")
    played.configure(LAN, MISTAKE)
    assert not now().startswith("Current")
    wait("Failed")
    assert "network iot" in now()

    played["a"].is_reachable = False  # it is Ready, but has not answered yet
    played.configure(LAN, STORAGE)
    played.wait_status("InProgress")
    assert now().startswith("InProgress")
    played.power_off("a")
    wait("Current")
    assert played.wait_status("Complete")["nodes"]["notReady"] == 1

    operator.stop()
    played.cluster.ok("DELETE", f"{CONFIGS}/all")
    played.configure(LAN)
    assert now().startswith("InProgress"), "no operator has seen it"


def test_kstatus_follows_a_network(played, kstatus):
    def wait_result(word):
        played.wait(lambda: kstatus(played.cluster.get(f"{NETWORKS}/lan")).startswith(word))

    played.join("a")
    assert kstatus(played.operator.apply_network(LAN)).startswith("InProgress")
    played.operator.start()
    wait_result("Current")
    played.operator.apply_network(MISTAKE | {"name": "lan"})
    wait_result("Failed")
