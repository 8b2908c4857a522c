# SPDX-License-Identifier: Apache-2.0
"""`plan` agrees with what the VFs of an adapter do afterwards."""

import contextlib
import json
import subprocess

import pytest

import mprpc
import netclaim as nc
from planning_node import config_of
from procs import BUILD, patient

pytestmark = pytest.mark.needs_root

FAST = {"name": "fast", "type": "sriov", "parent": "port0", "vlan": 20, "subnet": "10.9.0.0/24"}


def start(node, *networks):
    node.configure(config_of(networks))
    node.start_daemons("netnsd", "dmgr-sriov")


def plan(node, config):
    """The result, and the whole JSON as text."""
    path = node.directory / "planned.json"
    path.write_text(json.dumps(config))
    options = "--runtime-dir", node.runtime_dir, "plan", path, "--sysfs-root", node.tree.path
    command = node.host.inside(*node.simulation.via, BUILD / "statctl", *options, "-o", "json")
    done = subprocess.run(command, capture_output=True, text=True, timeout=patient(60), check=False)
    assert done.returncode in (0, 4), done.stderr
    return json.loads(done.stdout)["result"], done.stdout


def assert_plan(node, network, result, said=""):
    found, printed = plan(node, config_of([network]))
    assert found == result and said in printed, printed


def test_more_vfs_than_the_adapter_can_have(adapter_node):
    adapter_node.simulation.add("mlx5", "port0", 8, total=8)
    start(adapter_node, FAST | {"count": 8})
    assert_plan(adapter_node, FAST | {"count": 8}, "good")
    assert_plan(adapter_node, FAST | {"count": 16}, "bad", "at most 8 virtual functions")


def test_fewer_vfs_than_running_pods(adapter_node):
    adapter = adapter_node.simulation.add("mlx5", "port0", 4)
    start(adapter_node, FAST | {"count": 4})
    with contextlib.ExitStack() as pods:
        for function in adapter.functions[:3]:
            pods.enter_context(adapter_node.use(function))
        assert_plan(adapter_node, FAST | {"count": 3}, "good", "until the node reboots")
        result, printed = plan(adapter_node, config_of([FAST | {"count": 2}]))
    [fast] = json.loads(printed)["networks"]
    assert (result, len(fast["pods"]["notStartingAgain"])) == ("bad", 1), printed


@pytest.mark.parametrize(
    ("driver", "parameters", "result", "said"),
    [
        ("mlx5-switchdev", {}, "bad", "switchdev mode"),
        ("mlx5", {"vf": {"vlanProto": "802.1ad"}}, "bad", "only 802.1Q"),
        ("i40e", {"vf": {"minTxRate": 100}}, "not-checked", "vf.minTxRate"),
        ("ice", {"ethtool": {"channels": {"combined": 999}}}, "not-checked", "ethtool"),
    ],
    ids=["switchdev", "802.1ad", "minTxRate", "ethtool"],
)
def test_setting_that_the_adapter_refuses(adapter_node, driver, parameters, result, said):
    adapter = adapter_node.simulation.add(driver, "port0", 2)
    network = FAST | {"parameters": parameters}
    assert_plan(adapter_node, network, result, said)
    start(adapter_node, network)
    with pytest.raises(mprpc.Error):
        adapter_node.use(adapter.functions[0]).prepare()


def test_setting_that_a_running_pod_has_is_checked(adapter_node):
    adapter = adapter_node.simulation.add("mlx5", "port0", 2)
    limited = FAST | {"parameters": {"vf": {"maxTxRate": 100}}}
    start(adapter_node, limited)
    with adapter_node.use(adapter.functions[0]):
        assert_plan(adapter_node, limited, "good")
        other = FAST | {"parameters": {"vf": {"maxTxRate": 200}}}
        assert_plan(adapter_node, other, "not-checked", "vf.maxTxRate")


def test_mtu_above_that_of_the_pf(adapter_node):
    adapter_node.simulation.add("mlx5", "port0", 2)
    assert_plan(adapter_node, FAST | {"mtu": 1500}, "good")
    assert_plan(adapter_node, FAST | {"mtu": 9000}, "not-checked", "the 1500 of the PF port0")


@pytest.mark.parametrize(
    ("ethtool", "result"),
    [({"rings": {"rx": 512}}, "bad"), ({"features": {"tx-checksumming": False}}, "not-checked")],
    ids=["rings", "features"],
)
def test_ethtool_on_a_macvlan(adapter_node, ethtool, result):
    assert_plan(
        adapter_node, {"name": "lan", "parameters": {"ethtool": ethtool}}, result, "ethtool"
    )


def test_long_form_with_a_missing_adapter(adapter_node):
    adapter_node.simulation.add("ice", "port0", 2)
    sriov = {"enabled": True, "ifaces": [{"ifName": "missing0", "vfCount": 4}]}
    pool = {"name": "other", "filter": {"pfNames": ["missing0"]}}
    result, printed = plan(adapter_node, nc.config({"sriov": sriov}, [pool]))
    assert result == "bad" and "missing0" in printed, printed


def test_renamed_network_of_a_running_pod(adapter_node):
    """The VF stays, but a pod that is created again asks for the old name."""
    adapter = adapter_node.simulation.add("mlx5", "port0", 2)
    start(adapter_node, FAST)
    with adapter_node.use(adapter.functions[0]):
        assert_plan(adapter_node, FAST | {"name": "renamed"}, "bad", "default/name-of-pod")
