# SPDX-License-Identifier: Apache-2.0
"""What a release's managers and address daemons have recorded or set up, this build takes over."""

import contextlib
import json
import socket
import threading

import pytest

import frames
import netclaim as nc
import queue_adapter
from child_node import link_in
from filter_node import FilterNode, all_tables, at, own, tables
from lan_node import (
    NETWORK,
    OF_POOL,
    RANGE,
    LanNode,
    addresses_of,
    annotate,
    kinds,
    next_hop,
    pod_named,
    power_off,
    way,
)
from node_builder import Use
from procs import wait_for
from queue_node import NIC, QUEUES, QueueNode, add_veth
from releases import released, since
from vpn import connection_to, listen, start_vpn, talk
from world import HOST, LAN_SUBNETS, NODE, OUTSIDE, ROUTER, UPLINK, reaches, source_seen

pytestmark = pytest.mark.needs_root


def from_release(version):
    return pytest.mark.parametrize("old", since(version), indirect=True)


def of_release(version):
    """For a behaviour that only this release has."""
    return pytest.mark.parametrize("old", [version], indirect=True)


def update(node, release):
    """Stops all daemons, and starts those of this release."""
    for daemon in reversed(node.daemons.values()):
        daemon.stop()
    node.procs.build = release.build
    node.restart(*(name for name in node.daemons if name != "draplugind"))


@from_release("0.3.0")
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


@from_release("0.3.0")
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


@from_release("0.3.0")
@pytest.mark.parametrize("source", ["ranges", "ipam", "dhcp"])
def test_child_has_its_address_after_a_boot_into_this_build(procs, rundir, world, old, new, source):
    """Only the claim's status is left. The address is not the first that a new pod would get."""
    node = LanNode(procs, rundir, world)
    first = {"rangeStart": "192.0.2.100"}
    plugin = {"type": "host-local", "subnet": LAN_SUBNETS[0]} | first | node.plugin_state()
    if source == "dhcp":
        node.serve()
    procs.build = old.build
    node.start_on_lan(
        pool={source: {"ranges": [RANGE | first], "ipam": plugin, "dhcp": {}}[source]}
    )
    with node.claim(OF_POOL, 1):
        use = node.claim(OF_POOL).__enter__()
    before = addresses_of(use.pod)
    power_off(node, use)
    procs.build = new.build
    node.restart(*(name for name in node.daemons if name != "draplugind"))
    node.hook.call("pod.sync", {"pods": []})
    world.peer.ip("neighbor flush all")
    with use:
        assert addresses_of(use.pod) == before and reaches(use.pod, ROUTER[0])
        assert not kinds(node) and "as for a new pod" not in node.statd.log


@from_release("0.4.0")
def test_filter_stays_and_can_be_removed(procs, rundir, world, old, new):
    """Only the release's record, of version 3, says that the pod has tables."""
    node = FilterNode(procs, rundir, world)
    procs.build = old.build
    node.start_filtered(ingress=[{"ports": [{"port": 80}]}], antiSpoofing=True)
    with node.use(0, at(5)) as use:
        update(node, new)
        use.attach()
        assert [node.accepts(use, own(5)[0], port) for port in (80, 81)] == [True, False]
        node.change_filter(use)
        assert tables(use.pod) == []


@of_release("0.5.0")
@pytest.mark.parametrize(
    "hurdle", ["none", "netnsd starts last", "netnsd is slow", "the pool is gone"]
)
def test_running_pod_gets_new_rules_against_spoofing(procs, rundir, world, old, new, hurdle):
    def drops_redirects():
        redirect = frames.ip(own(5)[0], own(6)[0], socket.IPPROTO_ICMP, bytes([5]) + bytes(35))
        frame = frames.ethernet(link_in(use.pod)["address"], *redirect)
        with frames.packet_socket(use.pod, "net1") as sender, contextlib.suppress(OSError):
            sender.sendto(frame, ("net1", frames.IPV4))
            return False
        return True

    node = FilterNode(procs, rundir, world)
    procs.build = old.build
    node.start_filtered(ingress=[{"ports": [{"port": 80}]}], antiSpoofing=True)
    with node.use(0, at(5)) as use:
        if hurdle == "the pool is gone":
            node.change_spec(pools=[{"name": "renamed", "filter": {}}])
        update(node, new)
        if hurdle == "netnsd starts last":
            node.kill("netnsd")
            node.wait_peer("netnsd", "missing")
            use.attach()
            wait_for(lambda: node.rows()[0].get("Problems"), 5, "the attempt without netnsd")
            node.restart("netnsd")
        elif hurdle == "netnsd is slow":
            node.daemons["netnsd"].suspend()
            use.attach()
            node.daemons["statd"].wait_log("netnsd did not answer netns.verify in time", 10)
            node.daemons["netnsd"].resume()
        else:
            use.attach()
        wait_for(drops_redirects, 3, "the new rules")
        wait_for(lambda: not node.rows()[0].get("Problems"), 3, node.rows)
        report = json.loads(node.run_statctl("-o", "json", "diagnose", "lan-0").stdout)
        checks = report["devices"][0]["checks"]
        assert [c["result"] for c in checks if c["check"] == "nftables"] == ["good"]
        assert [node.accepts(use, own(5)[0], port) for port in (80, 81)] == [True, False]


@of_release("0.5.0")
def test_renamed_link_keeps_its_rules_against_spoofing(procs, rundir, world, old, new):
    node = FilterNode(procs, rundir, world)
    procs.build = old.build
    node.start_filtered(antiSpoofing=True)
    # with a gateway, the pod also has the table for answers in its earlier form
    routes = [{"destination": "0.0.0.0/0", "gateway": own(1)[0]}]
    with node.use(0, at(5, routes=routes)) as use:
        for command in ("net1 down", "net1 name data0", "data0 up"):
            use.pod.ip(f"link set {command}")
        update(node, new)
        use.attach()
        outcome = node.daemons["statd"].wait_log("comparing the pod's nftables tables: (.*)")
        assert "they are in place" in outcome[1]
        assert not node.rows()[0].get("Problems")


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


@from_release("0.4.0")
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
        update(node, old)  # a downgrade reads the records
        use.attach()
        assert [(row["State"], row.get("Problem")) for row in node.rows()] == [("attached", None)]


def without_origins(records):
    """Later releases add origins, direct peers and the fence, which earlier ones ignore."""
    for record in records.values():
        for device in record["devices"]:
            device["Config"]["learnt"].pop("addresses", None)
            for added in "direct", "revision", "due", "fence":
                device["Answers"].pop(added, None)
    return records


@from_release("0.5.0")
def test_record_of_version_4(procs, rundir, world, old, new):
    node = LanNode(procs, rundir, world)
    procs.build = old.build
    node.start_networks(NETWORK | {"parameters": {"interface": {"sourceRoutingOnly": True}}})
    with Use(node, "lan-0", None) as use:
        records = without_origins(node.records())
        assert [record["version"] for record in records.values()] == [4]
        for release in new, old:
            update(node, release)
            use.attach()
            wait_for(lambda: without_origins(node.records()) == records, 5, node.records)
            assert source_seen(world.peer, use.pod, "192.0.2.200", OUTSIDE[0])


@from_release("0.6.0")
def test_record_of_version_5(procs, rundir, world, old, new):
    node = LanNode(procs, rundir, world)
    procs.build = old.build
    node.start_networks(NETWORK | {"addressSpace": "lab"})
    with Use(node, "lan-0", None) as use:
        records = without_origins(node.records())
        assert [record["version"] for record in records.values()] == [5]
        for release in new, old:
            update(node, release)
            use.attach()
            wait_for(lambda: without_origins(node.records()) == records, 5, node.records)
            assert reaches(use.pod, ROUTER[0])


@of_release("0.5.0")
def test_pod_that_lacks_its_gateway_gets_it(procs, rundir, world, old, new):
    """Release 0.5.0 gives none to the pod of a StatefulSet, or to one with two addresses."""
    node = LanNode(procs, rundir, world)
    of_db = {"subnet": LAN_SUBNETS[0], "rangeStart": "192.0.2.190", "rangeEnd": "192.0.2.194"}
    network = NETWORK | {"gateway": ROUTER[0], "routes": [{"destination": "198.51.100.0/24"}]}
    procs.build = old.build
    node.start_networks(network | {"ranges": [of_db | {"statefulSet": "default/db"}]})
    with (
        pod_named(node, "web") as web,
        pod_named(node, "db-0", "lan-1") as db,
        annotate(pod_named(node, "dns", "lan-2"), ips=["192.0.2.77", "10.9.9.9/24"]) as dns,
    ):
        uses, routing = (web, db, dns), web.pod.ip("route")

        def have_gateway():
            return [next_hop(use.pod, OUTSIDE[0]) == ("net1", ROUTER[0]) for use in uses]

        assert have_gateway() == [True, False, False]
        with contextlib.ExitStack() as senders:
            for use in uses:
                senders.enter_context(no_packet_is_lost(use.pod, world.peer, ROUTER[0]))
            senders.enter_context(no_packet_is_lost(web.pod, world.peer, OUTSIDE[0]))
            update(node, new)
            for use in uses:
                use.attach()
            wait_for(lambda: all(have_gateway()), what=have_gateway)
        assert web.pod.ip("route") == routing
        assert all(reaches(use.pod, OUTSIDE[0]) for use in uses)
        update(node, old)  # a downgrade reads the records
        assert len(node.rows()) == len(uses)


@of_release("0.5.0")
@pytest.mark.parametrize("by_source", [False, True], ids=["plain", "sourceRouting"])
def test_preferred_halves_become_a_default_route(procs, rundir, world, old, new, by_source):
    node = LanNode(procs, rundir, world)
    interface = {"defaultRoute": "Preferred", "sourceRouting": by_source}
    network = NETWORK | {"gateway": ROUTER[0], "parameters": {"interface": interface}}
    procs.build = old.build
    node.start_networks(network | {"ranges": [{"subnet": LAN_SUBNETS[1], "gateway": ROUTER[1]}]})
    with Use(node, "lan-0", None) as use:

        def defaults():
            shown = use.pod.ip("route show table all").splitlines()
            return [line for line in shown if line.startswith("default") or "/1 " in line]

        def is_converted():
            in_tables = [line for line in defaults() if " table " in line]
            return not any("/1 " in line for line in defaults()) and all(
                " metric 100" in line and "metric 1024" not in line for line in in_tables
            )

        assert sum("/1 " in line for line in defaults()) == 4
        with (
            no_packet_is_lost(use.pod, world.peer, OUTSIDE[0]),
            no_packet_is_lost(use.pod, world.node, NODE[0]),
        ):
            if by_source:  # as on a host, where the manager may be updated last
                procs.build = new.build
                node.restart("statd")
                use.attach()
                node.restart("dmgr-macvlan")
            else:
                update(node, new)
                use.attach()
            wait_for(is_converted, what=defaults)
        for version, outside in zip((4, 6), OUTSIDE, strict=True):
            assert "net1" in use.pod.ip(f"-{version} route show default").splitlines()[0]
            assert source_seen(use.pod, world.peer, outside) in addresses_of(use.pod)
        update(node, old)  # after a downgrade the pod keeps its way
        use.attach()
        assert way(use.pod, OUTSIDE[0]) == "net1" and way(use.pod, NODE[0]) == "eth0"


@pytest.mark.parametrize("old", ["0.5.0", "0.6.0"], indirect=True)
def test_preferred_route_takes_the_place_of_eth0s(procs, rundir, world, old, new):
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
        for release in old, new:
            update(node, release)
            use.attach()
            assert [next_hop(pod, to) for to in OUTSIDE] == [("net1", by) for by in ROUTER]
        for version, outside, gateway in zip((4, 6), OUTSIDE, HOST, strict=True):
            pod.ip(f"-{version} route del default")
            pod.ip(f"-{version} route add default via {gateway}")
            assert next_hop(pod, outside) == ("net1", gateway)


@from_release("0.5.0")
def test_connections_beside_a_vpn_keep_their_ways(procs, rundir, world, old, new):
    procs.build = old.build
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK)
    with pod_named(node, "vpn") as use, contextlib.ExitStack() as stack:
        use.pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=2")
        sides = [world.peer, start_vpn(world, use.pod)]
        if old is released("0.5.0"):
            sides.pop()  # 0.5.0 cannot answer from this address through the tunnel
        listener = stack.enter_context(listen(use.pod, 0, 80))
        connections = [stack.enter_context(connection_to(listener, side)) for side in sides]
        update(node, new)
        use.attach()
        wait_for(lambda: node.run_statctl("diagnose", "vpn").returncode == 0, 20, "the update")
        assert "accepted-ipv4" in use.pod.run("nft", "list", "ruleset")
        for client, server in connections:
            talk(server, client)
