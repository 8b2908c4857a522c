# SPDX-License-Identifier: Apache-2.0
"""`statctl test` on a host: what it says of a wire on which the test has made a known mistake."""

import json
from concurrent.futures import ThreadPoolExecutor, wait

import pytest

from dhcpd import Dhcpd
from planning_node import BRIDGE, JUMBO, PlanningNode
from procs import BUILD, STATD_USER
from world import LAN as LAN_BRIDGE
from world import LAN_SUBNETS, PEER, ROUTER, UPLINK
from world_node import FUNCTIONS, PORT

pytestmark = pytest.mark.needs_root

LAN = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.209"}
VFS = {"name": "vfs", "type": "sriov", "parent": PORT, "subnet": "10.8.0.0/24", "gateway": PEER[0]}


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
        VFS,
        {"name": "alone", "subnet": "10.7.0.0/24"},
    )
    status, rows = run_test(node)
    assert status == 0, rows
    for name in "lan", "port", "vfs":
        assert summaries(rows[name]) == ["ok", "1500"], rows[name]
    assert summaries(rows["alone"]) == ["none", "not tested"]
    said = node.on_host("statctl", "test", "lan").stdout
    assert said.split()[:3] == ["NETWORK", "NODE", "ADDRESS"] and "192.0.2.20" in said
    assert said.endswith("3 checks passed, and 1 could not be made. Another host answered.\n")
    assert node.on_host("statctl", "test").stdout.endswith("answered, except on alone.\n")


def test_router_that_answers_no_ping_is_no_failure(node, world):
    world.peer.run("sysctl", "-w", "net.ipv4.icmp_echo_ignore_all=1")
    node.start(LAN)
    status, rows = run_test(node)
    assert (status, summaries(rows["lan"])) == (0, ["only ARP", "not tested"])
    router = rows["lan"]["router"]
    assert router["result"] == "not-checked" and "not even the node's" in router["reason"]


@pytest.mark.parametrize("parent", [{}, {"parent": UPLINK}], ids=["default", "explicit"])
def test_subnet_of_another_lan_without_a_gateway(node, parent):
    """An isolated network may be intended, so it is no failure."""
    node.start({"name": "lan", "subnet": "192.168.0.0/24"} | parent)
    status, rows = run_test(node)
    router = rows["lan"]["router"]
    assert (status, router["result"]) == (0, "not-checked")
    assert f"outside the subnet {LAN_SUBNETS[0]} of the parent's LAN" in router["reason"]
    assert not rows["lan"]["outsideHostAnswered"]


def test_silent_router_on_a_second_adapter(node, world):
    world.node.ip(f"address add 10.9.0.10/24 dev {JUMBO}")
    node.start({"name": "lan", "parent": JUMBO, "subnet": "10.9.0.0/24", "gateway": "10.9.0.1"})
    assert run_test(node)[1]["lan"]["router"]["causes"] == ["gateway", "parent"]


def test_node_as_the_router_is_no_other_host(node, world):
    world.node.ip(f"address add 10.9.0.1/24 dev {BRIDGE}")
    private = {"subnet": "10.9.0.0/24", "gateway": "10.9.0.1"}
    node.start({"name": "lan", "type": "bridge", "parent": BRIDGE} | private)
    done = node.on_host("statctl", "test")
    assert done.returncode == 0 and done.stdout.endswith("No other host answered.\n"), done.stdout


@pytest.mark.parametrize("is_dropped", [False, True])
def test_view_of_a_node_that_may_not_ping(node, world, is_dropped):
    """statd's container has no CAP_NET_RAW, and a new namespace allows no ping sockets."""
    if is_dropped:
        chain = "chain in { type filter hook input priority 0; udp dport 33434 drop; }"
        world.peer.run("nft", f"table ip firewall {{ {chain}; }}")
    node.start(LAN)
    statctl = [BUILD / "statctl", "--runtime-dir", node.runtime_dir, "agent"]
    agent = ["setpriv", "--bounding-set=-net_raw", "--inh-caps=-net_raw", *statctl]
    run = "--statd-user", STATD_USER, "--quiet", "--name=probe-1", "--network=lan", "--"
    script = f"echo '{json.dumps({'viewOfPods': 'probe-'})}' | \"$@\""
    done = node.on_host("netclaim-run", *run, "sh", "-c", script, "sh", *node.host.inside(*agent))
    [pod] = json.loads(done.stdout)["pods"]
    assert pod["routers"] == [{"address": ROUTER[0], "refusesUDP": not is_dropped}]


@pytest.mark.slow
@pytest.mark.second_tier("plan and test")
def test_carrier_that_comes_late(node, world):
    """The time is the subject: the pings alone give up after three seconds."""
    for function in FUNCTIONS:
        world.peer.ip(f"link set far-{function} down")
    node.start(VFS)
    with ThreadPoolExecutor() as pool:
        running = pool.submit(run_test, node)
        node.statd.wait_log("devices attached")
        assert not wait([running], timeout=8).done
        for function in FUNCTIONS:
            world.peer.ip(f"link set far-{function} up")
        status, rows = running.result()
    assert (status, summaries(rows["vfs"])) == (0, ["ok", "1500"]), rows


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


def test_ingress_filter_lets_the_routers_answer_in(node):
    node.start(LAN | {"ingress": [{"ports": [{"port": 80}]}]})
    status, rows = run_test(node)
    assert (status, summaries(rows["lan"])) == (0, ["ok", "1500"]), rows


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


@pytest.mark.parametrize("network", [LAN, VFS], ids=["macvlan", "vf"])
def test_takes_the_last_device_on_request(node, network):
    node.start(network | {"count": 1})
    done = node.on_host("statctl", "test")
    assert done.returncode == 0 and "add --last-device" in done.stdout
    assert done.stdout.splitlines()[-1].startswith("Not checked: no check could be made.")
    status, rows = run_test(node, "--last-device")
    assert (status, summaries(rows[network["name"]])) == (0, ["ok", "1500"]), rows


def test_network_of_which_no_pod_starts(node):
    node.start(LAN | {"mtu": 9000})
    node.wait_unavailable("lan")
    done = node.on_host("statctl", "test")
    assert done.returncode == 4 and f"9000 is more than the 1500 of parent {UPLINK}" in done.stdout
    done = node.on_host("statctl", "test", "lam")
    assert done.returncode == 1 and "no network lam; the configuration has lan" in done.stderr
