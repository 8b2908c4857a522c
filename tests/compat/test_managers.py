# SPDX-License-Identifier: Apache-2.0
"""This build takes over what the last release's managers and address daemons have left."""

import contextlib
import shutil
import socket
import threading

import pytest

import netclaim as nc
from child_node import link_in
from filter_node import FilterNode, all_tables, at, own, tables
from lan_node import (
    NETWORK,
    OF_POOL,
    RANGE,
    LanNode,
    addresses_of,
    next_hop,
    pod_named,
    way,
)
from node_builder import Use
from procs import wait_for
from queue_node import NIC
from vpn import connection_to, listen, start_vpn, talk
from world import HOST, LAN_SUBNETS, NODE, OUTSIDE, ROUTER, UPLINK, reaches

pytestmark = pytest.mark.needs_root


def update(node, release):
    """Stops all daemons, and starts those of this release."""
    for daemon in reversed(node.daemons.values()):
        daemon.stop()
    node.procs.build = release.build
    node.restart(*(name for name in node.daemons if name != "draplugind"))


def test_rss_table_and_steering_rules(queue_node, old, new):
    """Only the release's record has the table of before."""
    node, adapter = queue_node, queue_node.adapter
    node.ethtool(f"-X {NIC} weight 1 0 3 1 0 0 2 2")
    before = adapter.table
    node.procs.build = old.build
    node.start()
    with node.use({"podEndpoint": {"port": "8080", "protocol": "TCP"}}):
        rules, table = dict(adapter.rules), adapter.table
        assert rules and table != before
        for daemon in reversed(node.daemons.values()):
            daemon.stop()
        node.procs.build = new.build
        node.start()
        node.wait_well()
        assert (adapter.rules, adapter.table) == (rules, table)
    assert not adapter.rules
    node.offer(enabled=False)
    wait_for(lambda: adapter.table == before, what="the table of before")


@pytest.mark.parametrize("source", ["ranges", "ipam", "dhcp"])
def test_child_keeps_its_address_and_returns_it(procs, rundir, world, old, new, source):
    node = LanNode(procs, rundir, world)
    first = {"rangeStart": "192.0.2.100"}
    plugin = {"type": "host-local", "subnet": LAN_SUBNETS[0]} | first | node.plugin_state()
    server = node.serve() if source == "dhcp" else None
    links = set(world.node.links())
    procs.build = old.build
    pool = {source: {"ranges": [RANGE | first], "ipam": plugin, "dhcp": {}}[source]}
    pool["routes"] = [{"destination": "198.51.100.0/24"}]
    node.start_on_lan(pool=pool)
    with node.claim(OF_POOL) as use:
        index, (address,) = link_in(use.pod)["ifindex"], addresses_of(use.pod)
        update(node, new)
        use.attach()  # as nrihookd reports the pods that run
        with node.claim(OF_POOL, 1) as other:
            assert addresses_of(other.pod) != [address]
        assert (link_in(use.pod)["ifindex"], addresses_of(use.pod)) == (index, [address])
        assert reaches(use.pod, ROUTER[0])
        assert [(row["State"], row.get("Problem")) for row in node.rows()] == [("attached", None)]
        wait_for(lambda: not server or "leaseTerms" in str(node.records()), what="the server")
    assert {name for name in world.node.links() if not name.startswith("pod")} == links
    assert node.records() == {}
    wait_for(lambda: not [*rundir.glob(f"cni/*/{address}"), *rundir.glob("ipam/*.json")])
    wait_for(lambda: not (server and server.given()), what="the release of the leases")


def test_filter_stays_and_can_be_removed(procs, rundir, world, old, new):
    """Only the release's record says that the pod has tables."""
    node = FilterNode(procs, rundir, world)
    procs.build = old.build
    node.start_filtered(ingress=[{"ports": [{"port": 80}]}], antiSpoofing=True)
    with node.use(0, at(5)) as use:
        update(node, new)
        use.attach()
        assert [node.accepts(use, own(5)[0], port) for port in (80, 81)] == [True, False]
        node.change_filter(use)
        assert tables(use.pod) == []


@contextlib.contextmanager
def no_packet_is_lost(client, server, address):
    """Sends one datagram after the other meanwhile. Each must arrive from the same source."""
    sources, ended = [], threading.Event()
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with server.entered():
        receiver = socket.socket(family, socket.SOCK_DGRAM)
    with client.entered():
        sender = socket.socket(family, socket.SOCK_DGRAM)

    def exchange():
        try:
            while not ended.wait(0.001):
                sender.sendto(b"?", (address, receiver.getsockname()[1]))
                sources.append(receiver.recvfrom(1)[1][0])
        except OSError as error:
            sources.append(error)

    with receiver, sender:
        receiver.bind(("", 0))
        receiver.settimeout(5)
        thread = threading.Thread(target=exchange)
        thread.start()
        try:
            wait_for(lambda: sources, what="the first datagram")  # the router limits ARP
            yield
            wanted = len(sources) + 10
            wait_for(lambda: len(sources) >= wanted or not thread.is_alive(), what="datagrams")
        finally:
            ended.set()
            thread.join()
    assert len(set(sources)) == 1 and len(sources) > 10, set(sources)


def test_pods_lose_no_packet_and_then_follow_their_network(procs, rundir, world, old, new):
    node = LanNode(procs, rundir, world)
    network = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.250"}
    network |= {
        "hostAccess": True,
        "antiSpoofing": True,
        "parameters": {"interface": {"mtu": 1400}},
    }
    routes = [{"destination": f"198.51.100.{at}/25", "gateway": ROUTER[0]} for at in (0, 128)]
    procs.build = old.build
    node.configure(nc.config({}, []) | {"spec": {"networks": [network | {"routes": routes[:1]}]}})
    node.start_daemons("netnsd", "dmgr-macvlan")
    with Use(node, "lan-0", None) as use:
        with (
            no_packet_is_lost(use.pod, world.peer, ROUTER[0]),
            no_packet_is_lost(use.pod, world.node, NODE[0]),
            no_packet_is_lost(world.node, use.pod, "192.0.2.200"),
        ):
            update(node, new)
            use.attach()
            wait_for(lambda: "inet netclaim" in all_tables(use.pod), what="the rules for answers")
            assert way(use.pod, "203.0.113.1", "192.0.2.200") == "net1"
            world.node.ip(f"address add 192.0.2.40/32 dev {UPLINK}")
            wait_for(lambda: "192.0.2.40" in use.pod.ip("rule"), what="a rule for the address")
            node.change_spec(networks=[network | {"routes": routes[1:], "parameters": {}}])
            use.attach()
            wait_for(lambda: routes[1]["destination"] in use.pod.ip("route"), what="the route")
        assert routes[0]["destination"] not in use.pod.ip("route")
        assert link_in(use.pod)["mtu"] == 1500


def test_downgrade_by_the_manual(procs, rundir, world, old, new):
    """docs/update.md: the pods stop, and the state directory is deleted."""
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK)
    with node.use("lan-0") as use:
        assert [record["version"] for record in node.records().values()] == [6]
    for daemon in reversed(node.daemons.values()):
        daemon.stop()
    shutil.rmtree(node.state_dir)
    procs.build = old.build
    node.restart(*node.daemons)
    with node.use("lan-0") as use:
        assert reaches(use.pod, ROUTER[0])


def test_rollback_under_a_running_pod(procs, rundir, world, old, new):
    """The last release cannot read the record, and takes the claim's status."""
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK)
    with node.use("lan-0") as use:
        node.wait_status_written()
        with no_packet_is_lost(use.pod, world.peer, ROUTER[0]):
            update(node, old)
            with node.use("lan-1") as other:
                assert addresses_of(other.pod) != addresses_of(use.pod)
            update(node, new)
            use.attach()
    assert node.records() == {}


def test_preferred_route_keeps_the_place_of_eth0s(procs, rundir, world, old, new):
    node = LanNode(procs, rundir, world)
    network = NETWORK | {
        "gateway": ROUTER[0],
        "ranges": [
            {"subnet": LAN_SUBNETS[1], "rangeStart": "2001:db8:1::200", "gateway": ROUTER[1]}
        ],
        "parameters": {"interface": {"defaultRoute": "Preferred"}},
    }
    procs.build = old.build
    node.start_networks(network)
    with pod_named(node, "web") as use:
        pod = use.pod

        def is_converted():
            routes = pod.ip("-6 route show default")
            has_sysctl = pod.sysctl("ipv6/conf/net1/ra_defrtr_metric") == "2048"
            return has_sysctl and "net1 proto 110 metric 1024" in routes.splitlines()[0]

        with contextlib.ExitStack() as senders:
            for family in 0, 1:
                senders.enter_context(no_packet_is_lost(pod, world.peer, OUTSIDE[family]))
                senders.enter_context(no_packet_is_lost(pod, world.node, NODE[family]))
            update(node, new)
            use.attach()
            wait_for(is_converted, what=lambda: pod.ip("-6 route"))
        assert "No fault was found" in node.statctl("diagnose", "default/web")
        assert [next_hop(pod, to) for to in OUTSIDE] == [("net1", by) for by in ROUTER]
        for version, outside, gateway in zip((4, 6), OUTSIDE, HOST, strict=True):
            pod.ip(f"-{version} route del default")
            pod.ip(f"-{version} route add default via {gateway}")
            assert next_hop(pod, outside) == ("net1", gateway)


def test_connections_beside_a_vpn_keep_their_ways(procs, rundir, world, old, new):
    procs.build = old.build
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK)
    with pod_named(node, "vpn") as use, contextlib.ExitStack() as stack:
        use.pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=2")
        sides = [world.peer, start_vpn(world, use.pod)]
        listener = stack.enter_context(listen(use.pod, 0, 80))
        connections = [stack.enter_context(connection_to(listener, side)) for side in sides]
        update(node, new)
        use.attach()
        wait_for(lambda: node.run_statctl("diagnose", "vpn").returncode == 0, 20, "the update")
        assert "accepted-ipv4" in use.pod.run("nft", "list", "ruleset")
        for client, server in connections:
            talk(server, client)
