# SPDX-License-Identifier: Apache-2.0
"""Filters as people write them, and what a node says of a pool that they leave empty."""

import json
from xml.etree import ElementTree

import pytest

import netclaim as nc
from node_builder import Node
from scrape import UnixConnection, get

pytestmark = pytest.mark.needs_root

ON = {"sriov": {"enabled": True}}


def function(number):
    texts = {"vendor": "0x15b3", "deviceID": "0x101e", "driver": "mlx5_core", "pfName": "pf0"}
    texts["resource.kubernetes.io/pciBusID"] = f"0000:3b:00.{number}"
    attributes = {name: {"string": text} for name, text in texts.items()}
    return nc.dedicated(f"vf{number}", attributes=attributes | {"vfID": {"int": number}})


class PoolsNode(Node):
    def __init__(self, procs, rundir, pools, managers=None):
        pools = [{"name": name, "filter": given} for name, given in pools.items()]
        super().__init__(procs, rundir, None, nc.config(managers or ON, pools))
        self.start_statd("--metrics-address", f"unix:{rundir}/metrics.sock")
        if not managers:
            self.mock("sr-iov", [function(n) for n in range(4)])
        self.wait_ready()


def test_spellings(procs, rundir):
    pools = {
        "a": {"pciAddrs": ["3B:00.0"]},
        "b": {"pfNames": ["pf0#1-2"], "drivers": ["mlx5-core"]},
        "c": {"vendorIDs": ["15b3"], "deviceIDs": ["0x101E"]},
    }
    node = PoolsNode(procs, rundir, pools)
    found = {pool["name"]: pool["devices"] for pool in node.query("pools")["pools"]}
    assert found == {"a": ["vf0"], "b": ["vf1", "vf2"], "c": ["vf3"]}
    assert "empty" not in node.statctl("pools")


def test_reasons(procs, rundir):
    """The reason is that of the device which comes nearest."""
    pools = {
        "a": {"pfNames": ["pf0#0"]},
        "b": {"pfNames": ["pf0#0"]},
        "c": {"pciAddrs": ["3b:00.2"], "vendorIDs": ["8086"]},
        "d": {"pfNames": ["pf0#4-7"]},
    }
    reasons = {
        "b": "device vf0 also matches pool a, which comes first",
        "c": "it refuses device vf2 because vendorIDs does not contain 0x15b3",
        "d": "it refuses device vf0 because pfNames does not contain pf0#0",
    }
    node = PoolsNode(procs, rundir, pools)
    for name, reason in reasons.items():
        node.statd.wait_log(f"pool {name} is empty: {reason}")
        assert f"Pool {name} is empty: {reason}\n" in node.statctl("pools")
        assert reason in node.statctl("explain", name)
    assert "pool c: vendorIDs does not contain 0x15b3" in node.statctl("explain", "vf2")
    assert "vf2 not offered" in node.statctl("topology")
    node.manager.publish([function(n) for n in range(5)])
    assert "Pool d" not in node.statctl("pools")
    assert node.statd.log.count("pool c is empty") == 1


@pytest.mark.parametrize(
    "managers, given, words",
    [
        ({"sriov": {"ifaces": [{"ifName": "pf0"}]}}, {}, "sriov.enabled: is missing"),
        (None, None, "filter: has nothing below it"),
        (None, {"vendorIDs": ["15b3:101e"]}, 'vendorIDs[0]: "15b3:101e" is not a PCI ID'),
        (None, {"pfNames": ["pf0#3-"]}, "write them like pf0#0-3,7"),
        (None, {"parentIfNames": ["ens*"]}, "not as a pattern"),
        (None, {"ifNames": ["ens1,ens2"]}, "not as a list"),
    ],
)
def test_what_cannot_be_meant(procs, rundir, managers, given, words):
    """A node runs with it and says so; the check warns of it."""
    node = PoolsNode(procs, rundir, {"p": given}, managers)
    assert any(words in note for note in node.status()["notes"])
    node.statd.wait_log("the configuration probably has a mistake")
    assert ("sriov does not have" in node.statctl("pools")) == bool(managers)
    done = node.run_statctl("check", node.config_path)
    assert done.returncode == 0 and done.stderr.startswith("warning: ") and words in done.stderr
    assert node.run_statctl("check", "--strict", node.config_path).returncode == 1


def test_names_stay_text(procs, rundir):
    controls = "\x1b\x7f\x9b\u202e\uffff"
    name = f"a{controls}b"
    node = PoolsNode(procs, rundir, {name: {"pfNames": ["pf0#0"]}, f"e{name}": {"drivers": [name]}})
    node.manager.publish([function(0), nc.dedicated("x", attributes={"pfName": {"string": name}})])
    node.statd.wait_log("is empty")
    shown = [get(connection=UnixConnection(str(rundir / "metrics.sock")))[2], node.statd.log]
    commands = "pools", "pools -o json", "pools -o yaml", "devices -o wide", "explain x", "topology"
    for command in *commands, "topology -o svg", f"pools x{name}":
        done = node.run_statctl(*command.split(" "))
        shown.append(done.stdout + done.stderr)
    assert all(shown) and not set("".join(shown)) & set(controls)
    assert json.loads(node.statctl("pools", "-o", "json"))["pools"][0]["name"] == name
    ElementTree.fromstring(node.statctl("topology", "-o", "svg"))
