# SPDX-License-Identifier: Apache-2.0
"""A message about a network has the user's words: "network", its name, and its own fields."""

import json
import subprocess

import pytest

import mprpc
import netclaim as nc
from lan_node import NETWORK, LanNode
from node_builder import Use
from procs import BUILD, STATD_USER
from world import LAN_SUBNETS, ROUTER

STATEFUL = {"subnet": "10.0.0.0/24", "statefulSet": "default/db"}
NIC = {"type": "nic", "parent": "eth1"}
IPV6 = {"parameters": {"interfaceSysctlIPv6": {"accept_ra": "0"}}}
needs_root = pytest.mark.needs_root


def check(*networks, options=(), **node_config):
    """Each network is on a line of its own, from line 2 on."""
    lines = ["networks:", *(f"  - {json.dumps(network)}" for network in networks)]
    text = "\n".join([*lines, f"nodeConfig: {json.dumps(node_config)}"])
    argv = [BUILD / "statctl", "check", *options, "-"]
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("second", "words"),
    [
        ({"vlan": 0}, "spec.networks[1].vlan: "),
        ({"vlan": 0, "nodeSelector": {"a": "b"}}, "spec.networks[1].vlan: "),
        ({"ranges": [STATEFUL]}, "spec.networks[1].ranges: overlaps"),
        ({"count": 4096}, "spec.networks[1].count: with this network a node has 4097 devices"),
        ({"dhcp": True, "nodeLocal": True}, "nodeLocal: is for ranges"),
        ({"mtu": 1000} | IPV6, "would not start: mtu: 1000 is too small for IPv6"),
    ],
)
def test_check_names_the_network(second, words):
    [line] = check({"name": "a", "ranges": [STATEFUL]}, {"name": "b"} | second).stderr.splitlines()
    assert "input:3: " in line and words in line and line.endswith(" [network b]"), line
    assert "pool" not in line.lower()


def test_field_for_programs_stays():
    done = check({"name": "a", "vlan": 0}, options=("-o", "json"))
    [mistake] = json.loads(done.stdout)["objects"][0]["mistakes"]
    assert mistake["field"] == "spec.networks[0].vlan"


def test_adapter_of_a_network_and_of_a_pool():
    pool = {"name": "long", "filter": {"ifNames": ["eth1"]}}
    said = check({"name": "a"}, {"name": "b"} | NIC, pools=[pool]).stderr
    assert "input:3: spec.networks[1].parent: eth1 is also in pool long (at line 4)" in said


def test_network_without_a_name():
    elsewhere = {"subnet": "10.0.0.0/24", "nodeSelector": {"a": "b"}}
    [line] = check({"name": "a"}, elsewhere).stderr.splitlines()
    assert "input:3: spec.networks[1].name: is required" in line


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def refusal(node, device, parameters=None):
    with pytest.raises(mprpc.Error) as refused:
        Use(node, device, parameters).prepare()
    return str(refused.value)


@needs_root
def test_refusals_and_notes(node):
    node.start_networks(
        NETWORK | {"range": "192.0.2.200", "limits": [{"parameters": ["podIfName"]}]},
        {"name": "router", "subnet": LAN_SUBNETS[0], "range": f"{ROUTER[0]}-3"},
        {"name": "plugin", "ipam": {"type": "static"}},
        {"name": "absent", "parent": "eth9"},
        {"name": "borrowed", "addressPool": "long"},
        addressPools=[{"name": "long", "ipam": {"type": "static"}}],
    )
    with Use(node, "lan-0", None):
        said = {
            "network lan has no free IPv4 address": refusal(node, "lan-1"),
            "parameters of network lan": refusal(node, "lan-2", {"interface": {"mtu": 1400}}),
            "is in network router": refusal(node, "router-0", {"pool": "lan"}),
            "network plugin needs ipam-cni": refusal(node, "plugin-0"),
            "network router: its ranges have": node.notes(),
            "network absent: parent eth9": node.notes(),
            "network lan\n": node.statctl("explain", "lan"),
            "Network absent has no device": node.statctl("pools"),
        }
        for words, text in said.items():
            assert words in text and "pool " not in text.replace("parameters.pool", ""), text
        assert ["network", "lan"] in map(str.split, node.statctl("explain", "lan-0").splitlines())
    assert "address pool long needs ipam-cni" in refusal(node, "borrowed-0")
    assert all(pool["network"] for pool in json.loads(node.statctl("pools", "-o", "json"))["pools"])


@needs_root
def test_command_on_a_host(node):
    node.start_networks(NETWORK | {"count": 1})

    def run(network):
        options = ["--runtime-dir", node.runtime_dir, "--statd-user", STATD_USER]
        argv = [BUILD / "netclaim-run", *options, "--network", network, "--", "true"]
        return subprocess.run(argv, capture_output=True, text=True, check=False).stderr

    assert "net1 is lan-0 of network lan" in run("lan")
    with Use(node, "lan-0", None):
        assert 'needs 1 device, but network "lan" has 0 available (1 in total)' in run("lan")


@needs_root
def test_status_shows_why_statd_does_not_start(node):
    def start_with(network):
        node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
        options = ["--config", node.config_path, "--claims-dir", node.claims_dir]
        options += ["--runtime-dir", node.runtime_dir, "--user", STATD_USER]
        done = subprocess.run(
            [BUILD / "statd", *options, "--query-group", "64777"], capture_output=True, check=False
        )
        assert done.returncode == 1

    def status():
        done = node.run_statctl("status")
        assert done.returncode == 1
        return done.stderr

    node.runtime_dir.mkdir(exist_ok=True)
    start_with(NETWORK | {"gateway": "10.8.0.1"})
    assert f"{node.config_path}:1: spec.networks[0]: gateway: 10.8.0.1 is no" in status()
    assert status().endswith("[network lan]\n")
    recorded = (node.runtime_dir / "start-failure").stat()
    assert (recorded.st_mode & 0o777, recorded.st_gid) == (0o640, 64777)
    start_with(NETWORK | {"vlan": 0})
    assert "vlan" in status() and "gateway" not in status()

    node.configure(nc.config({}, []) | {"spec": {"networks": [NETWORK]}})
    assert "vlan" not in status() and f"since {node.config_path} was changed" in status()
    statd = node.start_statd(hook=False)
    statd.stop()
    assert "Is statd running?" in status()


@pytest.mark.parametrize("more", [{}, {"nodeSelector": {"a": "b"}}])
def test_fixed_address_in_the_range_of_a_stateful_set(more):
    db = {"name": "db", "ranges": [STATEFUL | {"rangeStart": "10.0.0.10", "rangeEnd": "10.0.0.19"}]}
    dns = {"name": "dns", "address": "10.0.0.12/24"} | more
    done = check(db, dns)
    assert done.returncode == 0
    assert "input:3: spec.networks[1]: the fixed address 10.0.0.12 is in the range" in done.stderr
    assert check(db, dns | {"address": "10.0.0.20/24"}).stderr == ""
    assert check(db, dns | {"addressSpace": "other", "vlan": 7}).stderr == ""


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ({"mode": "passthru"}, {"mode": "passthru"}),
        ({"mode": "passthru"}, {}),
        ({}, {"mode": "passthru"}),
        ({"type": "ipvlan", "mode": "l2"}, {"type": "ipvlan", "mode": "l3"}),
    ],
)
def test_modes_that_cannot_share_a_parent(first, second):
    a, b = {"name": "a", "parent": "eth1"} | first, {"name": "b", "parent": "eth1"} | second
    done = check(a, b)
    assert done.returncode == 0
    assert "input:3: spec.networks[1]: network a has the same parent" in done.stderr
    assert check(a, b | {"parent": "eth2"}).stderr == check(a, b | {"vlan": 7}).stderr == ""
    assert check(a | {"nodeSelector": {"n": "1"}}, b | {"nodeSelector": {"n": "2"}}).stderr == ""


@pytest.mark.parametrize("parent", [{}, {"parent": "eth*"}, {"parent": "02:00:00:00:00:01"}])
def test_two_spaces_on_what_may_be_one_link(parent):
    a = {"name": "a", "subnet": "10.0.0.0/24"} | parent
    b = {"name": "b", "subnet": "10.0.0.0/24", "parent": "eth0", "addressSpace": "b"}
    done = check(a, b, options=("--strict",))
    assert done.returncode == 0
    assert "advice: " in done.stderr and "networks a and b have the same subnet" in done.stderr
    assert check(a, b | {"vlan": 7}).stderr == check(a | {"parent": "eth1"}, b).stderr == ""
