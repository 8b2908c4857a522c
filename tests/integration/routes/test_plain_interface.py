# SPDX-License-Identifier: Apache-2.0
"""With interface.plain, a pod has the addresses and routes that the CNI plugins would give it."""

import contextlib
import errno
import json
import socket

import pytest

import mprpc
from cni_plugins import pod_of_plugins
from datagrams import answer_source, udp_socket
from lan_node import NETWORK, OF_POOL, RANGE, RANGE6, LanNode, addresses_of, pod_named, routing_of
from node_builder import Use
from procs import wait_for
from world import HOST, NODE, OUTSIDE, PEER, ROUTER, UPLINK, source_seen

pytestmark = pytest.mark.needs_root

OWN = "192.0.2.200"
IS_PLAIN = {"plain": True}
ORDINARY = NETWORK | {"gateway": ROUTER[0], "routes": [{"destination": "10.50.0.0/16"}]}
PLAIN = ORDINARY | {"parameters": {"interface": IS_PLAIN}}
NETLINK_NETFILTER = 12
RULE_GROUPS, NFTABLES_GROUPS = (8, 19), (7,)  # RTNLGRP_IPV*_RULE; NFNLGRP_NFTABLES


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


@contextlib.contextmanager
def no_reports(pod, protocol, groups):
    """Fails if the kernel reports a change to these netlink groups of the pod."""
    with pod.entered():
        listener = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol)
    with listener:
        listener.bind((0, sum(1 << group - 1 for group in groups)))
        yield
        with pytest.raises(OSError, match=f"Errno {errno.EAGAIN}"):
            listener.recv(1 << 16, socket.MSG_DONTWAIT)


def rules_and_tables(pod):
    """All that is beyond the main and the local table."""
    rules = [r for v in "46" for r in json.loads(pod.ip(f"-j -{v} rule"))]
    routes = json.loads(pod.ip("-j route show table all"))
    return (
        [rule for rule in rules if rule["priority"] not in (0, 32766, 32767)]
        + [route for route in routes if route.get("table", "main") not in ("main", "local")]
        + pod.run("nft", "list tables").splitlines()
    )


def diagnosis(node, *peer):
    """The checks that are bad."""
    report = json.loads(node.run_statctl("-o", "json", "diagnose", "web", *peer).stdout)
    (device,) = report["devices"]
    return [check for check in device["checks"] if check["result"] == "bad"]


@pytest.mark.parametrize("kind", ["macvlan", "vf"])
def test_pod_never_gets_a_rule(node, world, kind):
    """After its first rule the kernel keeps a namespace on the slower way of route lookups."""
    node.grants_net_admin = True
    routes = [{"destination": f"{OUTSIDE[0]}/32"}, {"destination": f"{OUTSIDE[1]}/128"}]
    ranges = [RANGE | {"rangeStart": OWN}, RANGE6 | {"rangeStart": "2001:db8:1::200"}]
    node.start_on_lan(kind, {"ranges": ranges, "routes": routes})
    use = node.claim(OF_POOL | IS_PLAIN | {"defaultRoute": "Fallback"})
    use.pod = pod = world.pod()
    with (
        no_reports(pod, socket.NETLINK_ROUTE, RULE_GROUPS),
        no_reports(pod, NETLINK_NETFILTER, NFTABLES_GROUPS),
        use,
    ):
        world.node.ip(f"address add 192.0.2.77/32 dev {UPLINK}")
        node.restart(*node.daemons)
        use.attach()
        node.wait_status_written()
        assert rules_and_tables(pod) == []
        for family, own in enumerate(addresses_of(pod)):
            assert source_seen(pod, world.host, HOST[family]) == own
            assert source_seen(world.peer, pod, own, OUTSIDE[family]) == OUTSIDE[family]


def test_routes_are_those_of_the_plugin(node, world):
    def routes_of(pod):
        routes = json.loads(pod.ip("-j -4 route show table all dev net1"))
        return [(r["dst"], r.get("gateway"), r.get("table"), r.get("metric")) for r in routes]

    ipam = {
        "type": "static",
        "addresses": [{"address": f"{OWN}/24"}],
        "routes": [{"dst": "10.50.0.0/16", "gw": ROUTER[0]}],
    }
    with pod_of_plugins(world, [{"type": "macvlan", "master": UPLINK, "ipam": ipam}]) as other:
        expected = routes_of(other)
    node.start_networks(PLAIN)
    with pod_named(node, "web") as use:
        assert routes_of(use.pod) == expected


def test_own_rules_and_filter_still_apply(node, world):
    node.start_networks(PLAIN | {"ingress": []})
    far = {"destination": f"{OUTSIDE[0]}/32", "table": 7}
    with Use(node, "lan-0", {"rules": [far], "routes": [far | {"viaRouter": True}]}) as use:
        assert source_seen(use.pod, world.peer, OUTSIDE[0]) == OWN
        assert source_seen(world.host, use.pod, OWN, seconds=1) is None
        rule, route, *tables = rules_and_tables(use.pod)
        assert rule["table"] == route["table"] == "7"
        assert not [table for table in tables if table.endswith(" netclaim")]


@pytest.mark.parametrize(
    ("other", "name"),
    [
        ({"sourceRouting": True}, "sourceRouting,"),
        ({"sourceRoutingOnly": True}, "sourceRoutingOnly"),
        ({"vrf": {"name": "red"}}, "vrf"),
        ({"defaultRoute": "Preferred"}, "defaultRoute: Preferred"),
    ],
)
def test_claim_that_contradicts_its_network_is_refused(node, other, name):
    node.start_networks(PLAIN)
    with pytest.raises(mprpc.Error, match=f"plain: cannot be used with {name}"):
        Use(node, "lan-0", {"interface": other}).prepare()


@pytest.mark.parametrize("plain_is_first", [True, False])
def test_ordinary_interface_beside_a_plain_one(node, world, plain_is_first):
    world.cable("wire0")
    world.node.ip("link set wire0 up")
    fast = {"name": "fast", "parent": "wire0", "subnet": "10.8.0.0/24", "gateway": PEER[0]}
    node.start_networks(ORDINARY, fast | {"parameters": {"interface": IS_PLAIN}})
    uses = [Use(node, "fast-0", {"podIfName": "fast"}), Use(node, "lan-0", {"podIfName": "net1"})]
    first, second = uses if plain_is_first else reversed(uses)
    second.claim.object["status"]["reservedFor"] = first.claim.object["status"]["reservedFor"]
    second.claim.write()
    second.prepare()
    with first:
        pod = first.pod
        assert source_seen(pod, world.peer, PEER[0]).startswith("10.8.0.")
        assert source_seen(pod, world.node, NODE[0]) == pod.addresses[0]
        with udp_socket(world.peer, 0, OUTSIDE[0]) as caller, udp_socket(pod) as server:
            assert answer_source(caller, server, OWN) == OWN
        assert [line for line in routing_of(pod) if "dev fast table 2" in line] == []
        assert "from 10.8.0." not in pod.ip("rule")
    second.unprepare()


def test_running_pod_follows_the_setting(node, world):
    def change(network, is_done, what):
        node.change_spec(networks=[network])
        use.attach()
        wait_for(is_done, 10, what)
        node.wait_status_written()
        assert diagnosis(node) == []

    node.start_networks(ORDINARY)
    with pod_named(node, "web") as use:
        pod = use.pod
        before, main = routing_of(pod), pod.ip("route")
        change(PLAIN, lambda: rules_and_tables(pod) == [], "a pod without rules and tables")
        assert pod.ip("route") == main
        assert source_seen(world.host, pod, OWN) == HOST[0]
        change(ORDINARY, lambda: pod.run("nft", "list tables"), "the table for answers")
        assert routing_of(pod) == before
        with udp_socket(world.peer, 0, OUTSIDE[0]) as caller, udp_socket(pod) as server:
            assert answer_source(caller, server, OWN) == OWN


def test_diagnose_names_the_setting(node, world):
    node.start_networks(PLAIN)
    with pod_named(node, "web") as use:
        assert diagnosis(node) == []
        assert source_seen(world.host, use.pod, OWN) == HOST[0]
        assert diagnosis(node, "from", HOST[0]) == []
        assert source_seen(world.peer, use.pod, OWN, OUTSIDE[0], seconds=1) is None
        (check,) = diagnosis(node, "from", OUTSIDE[0])
        assert "with interface.plain the pod has no routing rule" in check["message"]
        assert source_seen(use.pod, world.node, NODE[0], seconds=1) is None
        (check,) = diagnosis(node, "to", NODE[0])
        assert "own node. With interface.plain" in check["message"]


def test_host_access_reaches_the_node(node, world):
    """A kubelet's probe comes from the node's address on the LAN, as with Calico."""
    node.start_networks(PLAIN | {"hostAccess": True})
    with pod_named(node, "web") as use:
        assert source_seen(use.pod, world.node, NODE[0]) == OWN
        assert source_seen(world.node, use.pod, use.pod.addresses[0], NODE[0]) == NODE[0]
        assert diagnosis(node, "to", NODE[0]) == []
        assert rules_and_tables(use.pod) == []
