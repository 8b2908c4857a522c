# SPDX-License-Identifier: Apache-2.0
"""`statctl test` on a host: what it says of a wire on which the test has made a known mistake."""

import json

import pytest

from dhcpd import Dhcpd
from planning_node import BRIDGE, JUMBO, PlanningNode
from world import LAN as LAN_BRIDGE
from world import LAN_SUBNETS, PEER, ROUTER, UPLINK
from world_node import PORT

pytestmark = pytest.mark.needs_root

LAN = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.209"}


@pytest.fixture
def node(procs, rundir, world):
    return PlanningNode(procs, rundir, world)


def run_test(node, *networks):
    done = node.on_host("statctl", "test", "-o", "json", *networks)
    assert done.returncode in (0, 4), done.stderr
    assert node.rows() == []
    return done.returncode, {row["network"]: row for row in json.loads(done.stdout)["tests"]}


def summaries(row):
    return [row[check]["summary"] for check in ("router", "mtu")]


def test_healthy_networks(node):
    ipv6 = {"ranges": [{"subnet": LAN_SUBNETS[1], "rangeStart": "2001:db8:1::100"}]}
    node.start(
        LAN | ipv6,
        LAN
        | {"name": "port", "type": "bridge", "parent": BRIDGE, "range": "192.0.2.210-219"}
        | {"gateway": ROUTER[0]},
        {"name": "vfs", "type": "sriov", "parent": PORT, "subnet": "10.8.0.0/24"}
        | {"gateway": PEER[0]},
        {"name": "alone", "subnet": "10.7.0.0/24"},
    )
    status, rows = run_test(node)
    assert status == 0, rows
    for name in "lan", "port", "vfs":
        assert summaries(rows[name]) == ["ok", "1500"], rows[name]
    assert summaries(rows["alone"]) == ["none", "not tested"]
    said = node.on_host("statctl", "test", "lan").stdout
    assert said.split()[:3] == ["NETWORK", "NODE", "ADDRESS"] and "192.0.2.20" in said
    assert said.endswith("3 checks passed, and 1 could not be made.\n")


def test_router_that_answers_no_ping_is_no_failure(node, world):
    world.peer.run("sysctl", "-w", "net.ipv4.icmp_echo_ignore_all=1")
    node.start(LAN)
    status, rows = run_test(node)
    assert (status, summaries(rows["lan"])) == (0, ["ok", "not tested"])


def test_wrong_gateway(node):
    node.start(LAN | {"gateway": "192.0.2.99"})
    status, rows = run_test(node)
    assert (
        status == 4 and "the router 192.0.2.99 does not answer" in rows["lan"]["router"]["reason"]
    )


def test_dhcp(node, world, tmp_path):
    node.start({"name": "lan", "dhcp": True})
    server = Dhcpd(tmp_path, world.peer, LAN_BRIDGE)
    server.start(f"--dhcp-option=option:router,{ROUTER[0]}", addresses="192.0.2.20,192.0.2.29")
    try:
        status, rows = run_test(node)
    finally:
        server.stop()
    assert (status, summaries(rows["lan"])) == (0, ["ok", "1500"]), rows


def test_switch_that_drops_large_frames(node, world):
    world.peer.ip(f"link set far-{JUMBO} mtu 4000")
    world.peer.ip(f"link set {LAN_BRIDGE} mtu 9000")
    node.start(LAN | {"parent": JUMBO, "gateway": ROUTER[0]})
    status, rows = run_test(node)
    # a veth passes four more bytes, for a VLAN tag
    assert status == 4 and "packets of more than 400" in rows["lan"]["mtu"]["reason"], rows


def test_filter_without_ping_is_not_blamed_on_the_wire(node):
    node.start(LAN | {"egress": [{"ports": [{"port": 53}]}]})
    status, rows = run_test(node)
    assert status == 0 and "egress filter" in rows["lan"]["router"]["reason"], rows


SCARCE = {
    "fixed": ({"name": "lan", "address": "192.0.2.53/24"}, "fixed address"),
    "mac": (
        LAN | {"type": "sriov", "parent": PORT, "parameters": {"vf": {"mac": "02:00:00:00:00:42"}}},
        "fixed address",
    ),
    "address": (LAN | {"range": "192.0.2.200"}, "two free addresses"),
    "statefulSet": (
        {"name": "lan", "ranges": [{"subnet": "10.7.0.0/24", "statefulSet": "default/db"}]},
        "two free addresses",
    ),
    "device": (LAN | {"count": 1}, "two free devices"),
    "share": (LAN | {"count": 1, "shared": True}, "two free devices"),
    "vf": (LAN | {"type": "sriov", "parent": PORT, "count": 1}, "two free devices"),
}


@pytest.mark.parametrize("scarce", SCARCE)
def test_never_takes_the_last(node, scarce):
    network, reason = SCARCE[scarce]
    node.start(network)
    status, rows = run_test(node)
    assert status == 0 and reason in rows["lan"]["address"]["reason"], rows
    assert "claim prepared" not in node.statd.log


def test_network_of_which_no_pod_starts(node):
    node.start(LAN | {"mtu": 9000})
    node.wait_unavailable("lan")
    done = node.on_host("statctl", "test")
    assert done.returncode == 4 and f"9000 is more than the 1500 of parent {UPLINK}" in done.stdout
    done = node.on_host("statctl", "test", "lam")
    assert done.returncode == 1 and "no network lam; the configuration has lan" in done.stderr
