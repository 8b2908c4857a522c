# SPDX-License-Identifier: Apache-2.0
"""ingress and egress of pools, networks and claims, on pods that have eth0."""

import contextlib
import json
import shutil
import socket
import subprocess
import time

import pytest

import frames
import mprpc
import netclaim as nc
import scrape
import workloads
from adapter_node import Use
from adapters import Simulation
from child_node import link_in
from filter_node import DENY_ALL, FilterNode, at, block, own, tables, without_nftables
from lan_node import LanNode, addresses_of
from procs import BUILD, STATD_USER, wait_for
from world import OUTSIDE, PEER, POD_LINKS, ROUTER, WIRE, NamedPod, configure, reaches, source_seen

pytestmark = pytest.mark.needs_root

WITH_EGRESS = ["inet netclaim-net1", "netdev netclaim-net1", "netdev netclaim-packet-sockets-net1"]
WEB = [{"ports": [{"port": 80}]}]
FROM_PEER = [{"from": [block(f"{PEER[0]}/32"), block(f"{PEER[1]}/128")]}]


@pytest.fixture
def node(procs, rundir, world):
    return FilterNode(procs, rundir, world)


def refusal(call):
    with pytest.raises(mprpc.Error) as refused:
        call()
    return str(refused.value)


def problems(node):
    (row,) = node.rows(nc.ALLOCATIONS)
    return {problem["kind"]: problem["message"] for problem in row.get("Problems", ())}


# --- what passes


def test_connection_must_pass_pool_and_claim(node):
    node.start_filtered(
        ingress=FROM_PEER, egress=WEB, statd=(*scrape.ENDPOINT, "--metrics-traffic")
    )
    with node.use(0, at(5, ingress=WEB)) as use, node.use(1, at(6)) as sibling:
        for family in 0, 1:
            assert node.accepts(use, own(5)[family], 80)
            assert not node.accepts(use, own(5)[family], 81)
            assert not node.connects(use, sibling.pod, use.pod, own(5)[family], 80)
            assert node.opens(use, 80, family) and not node.opens(use, 81, family)
        assert node.accepts(sibling, own(6)[0], 81)
        assert source_seen(use.pod, node.world.peer, OUTSIDE[0]) == use.pod.addresses[0]
        assert source_seen(node.world.peer, use.pod, use.pod.addresses[1])

        drops = node.drops(use)
        assert drops["ingress"] >= 4 and drops["egress"] >= 2
        assert "RX-FILTERED" in node.statctl("traffic")
        samples = [s for f in scrape.Metrics().families for s in f.samples if "gress_" in s.name]
        assert {s.name: s.value for s in samples if s.labels["device"] == "lan-0"} == {
            f"netclaim_pod_{direction}_drops_total": count
            for direction, count in drops.items()
            if direction != "spoofing"
        }
        shown = " ".join(node.statctl("explain", "lan-0").split())
        assert "ingress pool lan allows everything from 10.8.0.1/32, fd00:8::1/128" in shown
        assert "ingress the claim allows TCP 80 from anywhere" in shown and "filter is set" in shown


def test_pod_without_a_filter_has_no_table(node):
    node.grants_net_admin = True
    node.start_filtered()
    with node.use(0, at(5)) as use:
        assert tables(use.pod) == [] and "filterDrops" not in node.traffic(use)
        assert "FILTERED" not in node.statctl("traffic")
        assert "filter" not in node.statctl("explain", "lan-0")


@pytest.mark.parametrize("kind", ["macvlan", "vf", pytest.param("ipvlan", marks=pytest.mark.in_vm)])
def test_dhcp_and_slaac_under_deny_all(procs, rundir, world, kind):
    node = LanNode(procs, rundir, world)
    world.peer.run("sysctl", "-w", "net.ipv6.conf.all.forwarding=1")
    server = node.serve("--enable-ra", "--dhcp-range=2001:db8:1::,ra-only", "--dhcp-option=58,3")
    pools = [{"name": "lan", "filter": {}, "antiSpoofing": True} | DENY_ALL]
    node.start_on_lan(kind, pool={"dhcp": {}}, spec={"pools": pools})
    with node.claim({"addressing": "SLAAC"}) as use:
        (address,) = addresses_of(use.pod)
        assert not reaches(world.peer, address)
        assert "lladdr" in world.peer.ip(f"neighbor show {address}")
    with node.claim({"addressPool": "lan"}) as use:
        # The router's advertisement may have added an IPv6 address by now.
        leased = [address for address in addresses_of(use.pod) if ":" not in address]
        assert leased == list(server.given().values())
        acknowledged = server.count("DHCPACK")
        wait_for(lambda: server.count("DHCPACK") > acknowledged, 20, server.log)
        assert not reaches(use.pod, ROUTER[0])


@pytest.mark.parametrize("family", [0, 1])
def test_path_mtu_discovery_when_nothing_may_come_in(node, family):
    peer, far = node.world.peer, node.world.host
    narrow = ("192.0.2.2/32", "2001:db8:1::2/128")[family]
    target = narrow.partition("/")[0]
    peer.ip(f"route add {narrow} dev router mtu lock 1300")
    node.start_filtered(ingress=[], egress=[{"to": [block(narrow)]}], antiSpoofing=True)
    with node.use(0, at(5, routes=[{"destination": narrow, "gateway": PEER[family]}])) as use:
        with use.pod.entered():
            sender = socket.socket((socket.AF_INET, socket.AF_INET6)[family], socket.SOCK_DGRAM)
        with sender:
            sender.sendto(bytes(1400), (target, 9))
            wait_for(lambda: "mtu 1300" in use.pod.ip(f"route get {target}"), 20, "the path's MTU")
        assert source_seen(use.pod, far, target) == own(5)[family]


def test_forwarded_packets_are_filtered_too(node):
    node.start_filtered(ingress=[], parameters={"interface": {"forwarding": True}})
    with node.use(0, at(5)) as use:
        node.world.peer.ip(f"route add 10.244.0.1 via {own(5)[0]}")
        assert not node.connects(use, node.world.peer, node.world.node, "10.244.0.1", 80)


def test_network_has_the_same_fields(node):
    network = {"name": "lan", "parent": "lan", "antiSpoofing": True, "ingress": WEB, "egress": []}
    node.configure(nc.config({"macvlan": {"enabled": True}}, []))
    node.set_spec(networks=[network])
    node.start_daemons()
    with node.use(0, at(5)) as use:
        assert tables(use.pod) == WITH_EGRESS
        assert node.accepts(use, own(5)[0], 80) and not node.opens(use, 80)


def start_networks(node, *networks, statd=()):
    node.configure(nc.config({"macvlan": {"enabled": True}}, []))
    node.set_spec(networks=[{"parent": "lan"} | network for network in networks])
    node.start_daemons(statd=statd)


def network(name, subnet, first, **more):
    span = f"{subnet}.{first}-{subnet}.{first + 4}"
    return {"name": name, "subnet": f"{subnet}.0/24", "range": span} | more


def test_address_is_not_reached_by_another_device(node):
    """Each interface of the pod answers ARP for all its addresses, and accepts their packets."""
    start_networks(node, network("shut", "10.8.0", 5, ingress=WEB), network("open", "10.9.0", 5))
    with Use(node, ["open-0", "shut-0"], None) as use:
        mac = link_in(use.pod, "net1")["address"]
        node.world.peer.ip(f"neighbor replace {own(5)[0]} lladdr {mac} dev {WIRE}")
        assert node.accepts(use, own(5)[0], 80) and not node.accepts(use, own(5)[0], 81)
        assert node.connects(use, use.pod, use.pod, own(5)[0], 81)


def test_two_devices_in_one_subnet_with_anti_spoofing(node):
    """The answers of both leave by the first."""
    start_networks(node, network("lan", "10.8.0", 5, antiSpoofing=True))
    with Use(node, ["lan-0", "lan-1"], None) as use:
        assert all(reaches(node.world.peer, own(number)[0]) for number in (5, 6))
        assert node.drops(use)["spoofing"] == 0


def test_command_leaves_no_table_in_a_lasting_namespace(node):
    shut = network("shut", "10.8.0", 5, antiSpoofing=True, **DENY_ALL)
    start_networks(node, shut, network("open", "10.8.0", 15), statd=("--standalone",))
    pod = node.world.pod(NamedPod)
    for name, status in ("shut", 1), ("open", 0):
        words = ["--runtime-dir", node.runtime_dir, "--statd-user", STATD_USER, "--network", name]
        words += ["--netns", pod.path, "--", "/bin/busybox", "ping", "-c1", "-W1", PEER[0]]
        command = node.world.node.inside(BUILD / "netclaim-run", *words)
        assert subprocess.run(command, capture_output=True, check=False).returncode == status
    assert not tables(pod)


def test_long_list_of_blocks(node):
    blocks = [block(f"10.{9 + n // 100}.{n % 100 * 2}.0/24") for n in range(10000)]
    node.start_filtered(egress=[{"to": [*blocks, block("10.8.0.0/24", "10.8.0.2/32")]}])
    node.world.peer.ip(f"address add 10.8.0.2/24 dev {WIRE}")
    with node.use(0, at(5)) as use:
        assert node.opens(use, 80)
        assert not node.connects(use, use.pod, node.world.peer, "10.8.0.2", 80)
        assert "and 9993 more" in node.statctl("explain", "lan-0")


def most_rules(peers, ipv4, ipv6, *n_ports):
    """256 rules with so many separate subnets of each family, and ports of each protocol."""
    return [
        {
            peers: [block(f"10.{n}.{2 * i}.0/24") for i in range(ipv4)]
            + [block(f"fd00:{n:x}:{2 * i:x}::/64") for i in range(ipv6)],
            "ports": [
                {"protocol": protocol, "port": 1000 + 128 * n + 2 * i}
                for protocol, count in zip(("TCP", "UDP", "SCTP"), n_ports, strict=True)
                for i in range(count)
            ],
        }
        for n in range(256)
    ]


@pytest.mark.parametrize(
    "counts",
    [(2, 2, 2, 2, 2), (13, 13, 13, 13, 12), (32, 29, 1, 1, 1), (33, 1, 28, 1, 1), (1, 1, 60, 1, 1)],
    ids=["short", "even", "most-comparisons", "sets-of-subnets", "sets-of-ports"],
)
@pytest.mark.slow
def test_most_rules(node, counts):
    """All but the first have the most entries, too. The peer is in the rule of 10.8.0.0/24."""
    node.start_filtered(ingress=most_rules("from", *counts), egress=most_rules("to", *counts))
    port = 1000 + 128 * 8
    with node.use(0, at(5)) as use:
        assert tables(use.pod) == WITH_EGRESS
        for family in 0, 1:
            assert node.accepts(use, own(5)[family], port) and node.opens(use, port, family)
            assert not node.accepts(use, own(5)[family], port + 1)


def test_filter_that_takes_long_on_a_busy_node(node):
    """strace(1) delays the second request of each child of netnsd: a transaction of nftables."""
    node.start_filtered(ingress=WEB)
    use = node.use(0, at(5))
    use.prepare()
    delay = node.procs.start(
        shutil.which("strace"),
        *("-f", "-o", "/dev/null", "-p", node.daemons["netnsd"].pid),
        *("-e", "inject=setsockopt:delay_enter=1600000:when=3"),
        name="strace",
    )
    delay.wait_log("attached")
    with use:
        delay.kill()
        assert node.accepts(use, own(5)[0], 80) and not node.accepts(use, own(5)[0], 81)


@pytest.mark.parametrize("count", [32, 33], ids=["compared", "in-sets"])
def test_lists_around_the_size_that_gets_a_set(node, count):
    """The kernel limits the size of a rule. An interval up to the highest port has no end."""
    ports = [{"port": 65535 - 2 * i} for i in range(count)]
    blocks = [block(f"fd00:{2 * i:x}::/64") for i in range(count)]
    node.start_filtered(ingress=[{"from": blocks, "ports": ports}])
    with node.use(0, at(5)) as use:
        lowest = ports[-1]["port"]
        for port in 65535, lowest:
            assert node.accepts(use, own(5)[1], port)
            assert not node.accepts(use, own(5)[1], port - 1)


@pytest.mark.in_vm
@pytest.mark.second_tier("packet filters")
def test_port_of_a_vrf(node):
    node.start_filtered(ingress=WEB, egress=WEB)
    with node.use(0, at(5, interface={"vrf": {"name": "red"}})) as use:
        use.pod.run("sysctl", "-w", "net.ipv4.tcp_l3mdev_accept=1")
        assert node.accepts(use, own(5)[0], 80) and not node.accepts(use, own(5)[0], 81)
        ping = use.pod.inside("/bin/busybox", "ping", "-c1", "-W1", "-I", "red", PEER[0])
        assert subprocess.run(ping, capture_output=True, check=False).returncode != 0
        assert node.drops(use)["egress"] == 1


@pytest.fixture
def adapters(node, rundir, world):
    """Two simulated NICs for a bond."""
    workloads.load_module("bonding", "max_bonds=0")
    (rundir / "adapters").mkdir()
    simulation = world.enter_context(Simulation(rundir / "adapters", world.node, world.peer))
    node.simulation, node.tree = simulation, simulation.tree
    return [simulation.add("ice", f"port{n}", 0) for n in (0, 1)]


@pytest.mark.in_vm
def test_bond_under_deny_all(node, adapters, world):
    """LACP, ARP and a failover work; only the claim's one port is open."""
    far = [f"far{adapter.far_index}" for adapter in adapters]
    pool = {"name": "lan", "filter": {"deviceManagers": ["sr-iov"]}, "antiSpoofing": True}
    pool |= {"offer": ["physicalFunctions"], "egress": []}
    node.configure(nc.config({"sriov": {"enabled": True}}, [pool]))
    node.start_daemons()
    world.callback(node.daemons["dmgr-sriov"].stop)  # before its simulation
    backup, lacp = (
        {"mode": "active-backup", "failOverMac": 1},
        {"mode": "802.3ad", "lacpRate": "fast"},
    )
    for options in backup, lacp:
        if options is lacp:
            lag = ["link add lag type bond mode 802.3ad lacp_rate fast"]
            lag += [f"link set lag master {WIRE} up"]
            lag += [f"link set {end} {how}" for end in far for how in ("down", "master lag")]
            configure(world.peer, *lag)
        parameters = at(5, podIfName="net1", bond=options, ingress=WEB)
        with Use(node, [adapter.device for adapter in adapters], parameters) as use:
            # a carrier comes before both ends of LACP agree, so a first connection can fail
            wait_for(lambda: reaches_web(node, use), 60, f"a connection over {options}")
            if options is lacp:
                wait_for(lambda: distributing(use.pod) == 2, 60, lambda: use.pod.ip("-d link"))
            assert not node.accepts(use, own(5)[0], 81)
            assert not node.opens(use, 80)
            with frames.packet_socket(use.pod, "net1_1") as member, pytest.raises(OSError):
                member.send(frames.ethernet("02:00:00:00:00:99", 0x88B5, bytes(50)))
            datagram = frames.ip(own(5)[0], PEER[0], 17, frames.ports(5000, 53))
            for link in "net1", "net1_0":
                with frames.packet_socket(use.pod, link) as sender, pytest.raises(OSError):
                    sender.send(frames.ethernet(link_in(use.pod)["address"], *datagram))
            use.pod.ip("link set net1_0 down")
            wait_for(lambda: reaches_web(node, use), 30, "the failover")
        world.peer.ip("neighbor flush all")


@pytest.mark.in_vm
@pytest.mark.parametrize("has_anti_spoofing", [True, False])
def test_bond_has_the_strictest_check_of_its_members(node, adapters, world, has_anti_spoofing):
    checks = {"macSpoofCheck": True}, {"antiSpoofing": has_anti_spoofing}
    pools = [
        {"name": f"lan{n}", "filter": {"pciAddrs": [adapters[n].address]}, **check}
        | {"offer": ["physicalFunctions"]}
        for n, check in enumerate(checks)
    ]
    node.configure(nc.config({"sriov": {"enabled": True}}, pools))
    node.start_daemons()
    world.callback(node.daemons["dmgr-sriov"].stop)  # before its simulation
    parameters = at(5, podIfName="net1", bond={"mode": "active-backup", "failOverMac": 0})
    for members in adapters, adapters[::-1]:
        with Use(node, [adapter.device for adapter in members], parameters) as use:
            mac = use.pod.links()["net1"]["address"]
            honest, forged = (
                frames.ethernet(mac, *frames.ip(source, PEER[0], 17, frames.ports(5000, 53)))
                for source in (own(5)[0], own(6)[0])
            )
            if not has_anti_spoofing:
                forged = frames.ethernet("02:00:00:00:00:99", 0x88B5, bytes(50))
            for link in "net1_0", "net1_1":
                with frames.packet_socket(use.pod, link) as member:
                    member.send(honest)
                    with pytest.raises(OSError, match="No buffer space"):
                        member.send(forged)


def distributing(pod):
    """How many members the switch has taken into its bond, by its LACP frames."""
    links = json.loads(pod.ip("-d -j link"))
    members = [link.get("linkinfo", {}).get("info_slave_data", {}) for link in links]
    return sum(bool(member.get("ad_partner_oper_port_state", 0) & 0x20) for member in members)


def reaches_web(node, use):
    node.world.peer.ip("neighbor flush all")
    with use.pod.entered():
        listener = socket.create_server(("", 80))
    with node.world.peer.entered():
        caller = socket.socket()
    with listener, caller:
        caller.settimeout(2)
        return caller.connect_ex((own(5)[0], 80)) == 0


# --- changes


def test_changed_pool_reaches_running_pods(node):
    node.grants_net_admin = True
    node.start_filtered()
    with node.use(0, at(5)) as use:
        node.change_filter(use, ingress=WEB, antiSpoofing=True)
        assert node.accepts(use, own(5)[0], 80) and not node.accepts(use, own(5)[0], 81)
        dropped = node.drops(use)["ingress"]
        with use.pod.entered():
            listener = socket.create_server(("", 80))
        with node.world.peer.entered():
            caller = socket.create_connection((own(5)[0], 80), 10)
        with listener, caller, listener.accept()[0] as accepted:
            before = generation(use.pod)
            node.change_filter(use, ingress=[], antiSpoofing=True)
            assert generation(use.pod) == before + 1, "one transaction"
            assert node.drops(use)["ingress"] == dropped
            caller.send(b"still open")
            assert accepted.recv(20) == b"still open"
        assert not node.accepts(use, own(5)[0], 80)

        node.change_filter(use, ingress=[], antiSpoofing=True)
        assert generation(use.pod) == before + 1, "nothing has changed"
        node.change_filter(use)
        assert tables(use.pod) == [] and node.accepts(use, own(5)[0], 81)


def generation(pod):
    """The number of transactions in the namespace: NFT_MSG_GETGEN."""
    with pod.entered():
        netlink = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 12)
    with netlink:
        netlink.send((20).to_bytes(4, "little") + bytes([16, 10, 1]) + bytes(13))
        return int.from_bytes(netlink.recv(200)[18:20], "big")


def test_removed_pool_opens_nothing(node):
    node.start_filtered(ingress=[])
    with node.use(0, at(5)) as use:
        waiting = node.use(1, at(6))
        waiting.prepare()
        node.change_spec(pools=[{"name": "other", "filter": {}}])
        use.attach()
        assert not node.accepts(use, own(5)[0], 80)
        assert "as it was when pool lan was removed" in node.statctl("explain", "lan-0")
        assert "pool lan had a filter, and is no longer in" in refusal(waiting.attach)
        assert set(waiting.pod.links()) == POD_LINKS
        waiting.unprepare()


def test_removed_pool_opens_nothing_for_a_pod_that_waited(node):
    """Its claim was prepared before the pool got the filter."""
    node.start_filtered()
    use = node.use(0, at(5))
    use.prepare()
    node.change_filter(ingress=[])
    wait_for(lambda: "poolFilters" in json.dumps(node.rows(nc.ALLOCATIONS)), 10, "the filter")
    node.change_spec(pools=[{"name": "other", "filter": {}, "ingress": []}])
    assert "pool lan had a filter" in refusal(use.attach)


LAN, OTHER = {"name": "lan", "filter": {}}, {"name": "other", "filter": {}}
EMPTY_LAN = {"name": "lan", "filter": {"parentIfNames": ["eth9"]}}
FILTERS = {
    "ingress": {"ingress": []},
    "spoofing": {"antiSpoofing": True},
    "parameters": {"parameters": {"ingress": []}},
}


def wait_offered(node, pool):
    """Until the slices have the device in this pool, and the clock of files has passed that."""
    slices, probe = node.claims_dir / "resourceslices.json", node.directory / "probe"
    wait_for(lambda: slices.exists() and f'"{pool}"' in pools_in(slices), 10, "the slices")
    node.statctl("status")  # statd has finished what follows the write
    now = time.time()
    wait_for(lambda: probe.touch() or probe.stat().st_mtime > now + 0.001, 10, "the clock")


def pools_in(slices):
    devices = [d for s in json.loads(slices.read_text())["items"] for d in s["spec"]["devices"]]
    return json.dumps([d["attributes"]["pool"] for d in devices])


@pytest.mark.parametrize("shut", FILTERS.values(), ids=FILTERS)
def test_device_that_leaves_its_pool_before_the_prepare(node, shut):
    """Each change is a restart of statd."""
    node.start_filtered(**shut)
    wait_offered(node, "lan")
    use = node.use(0, at(5))  # the scheduler has chosen the device
    node.change_spec(pools=[EMPTY_LAN | shut])
    assert "is no longer in a pool" in refusal(use.prepare)
    for pools in [], [EMPTY_LAN | shut, OTHER], [OTHER | {"egress": []}], [OTHER]:
        node.change_spec(pools=pools)
        message = refusal(use.prepare)
        assert (
            f"has left {'pool' if pools else 'network'} lan" in message
            and "delete the pod" in message
        )
    wait_for(lambda: "other" not in saved_offers(node), 10, "the unfiltered pool to be forgotten")
    node.change_spec(pools=[LAN | shut])
    with use:
        assert tables(use.pod)


def test_device_that_has_left_its_pool_serves_later_claims(node):
    node.grants_net_admin = True
    node.start_filtered(ingress=[])
    wait_offered(node, "lan")
    old, named = node.use(0, at(5)), node.use(1, at(6, pool="other"))
    node.change_spec(pools=[OTHER])
    wait_offered(node, "other")
    with named, node.use(0, at(7)) as later:
        assert tables(named.pod) == tables(later.pod) == []
    node.restart("statd")
    assert "has left pool lan" in refusal(old.prepare)

    node.change_spec(pools=[EMPTY_LAN, OTHER])  # the user removes the filter
    wait_for(lambda: "lan" not in saved_offers(node), 10, "the pool to be forgotten")
    with old:
        assert tables(old.pod) == []


def saved_offers(node):
    return json.loads((node.state_dir / "filtered-offers.json").read_text())


def test_device_may_leave_a_pool_without_a_filter(node):
    node.start_filtered()
    wait_offered(node, "lan")
    moved, outside = node.use(0, at(5)), node.use(1, at(6))
    node.change_spec(pools=[OTHER])
    moved.prepare()
    node.change_spec(pools=[EMPTY_LAN])
    outside.prepare()
    assert not (node.state_dir / "filtered-offers.json").exists()


def test_lost_link_comes_back_with_its_filter(node):
    node.start_filtered(ingress=WEB, antiSpoofing=True)
    with node.use(0, at(5)) as use:
        node.world.node.ip("link delete lan")
        wait_for(lambda: "lost" in problems(node), 20, "the loss")
        node.world.cable("lan")
        node.world.node.ip("link set lan up")
        wait_for(lambda: not problems(node), 20, lambda: problems(node))
        assert node.accepts(use, own(5)[0], 80) and not node.accepts(use, own(5)[0], 81)
        with frames.packet_socket(use.pod, "net1") as raw, pytest.raises(OSError):
            raw.send(frames.ethernet("02:00:00:00:00:99", 0x88B5, bytes(50)))


@pytest.mark.parametrize(
    "command, report",
    [
        ("nft flush ruleset", "the pod has removed its filter"),
        ("ip link set net1 name data0", "the pod has renamed net1 to data0"),
    ],
    ids=["flush", "rename"],
)
def test_pod_that_removes_its_filter_is_reported(node, command, report):
    node.start_filtered(ingress=[])
    with node.use(0, at(5)) as use:
        assert report not in node.statctl("traffic")
        if "name" in command:  # this also has statd check the tables, and restore a missing one
            use.pod.ip("link set net1 down")
        use.pod.run(*command.split())
        assert report in node.statctl("traffic")


def test_filter_is_restored_from_its_record(node):
    node.start_filtered()
    with node.use(0, at(5, ingress=[])) as filtered, node.use(1, at(6)) as plain:
        filtered.detach()
        wait_for(lambda: "back from the pod" in node.statctl("explain", "lan-0"), 10, "its return")
        node.restart("statd")
        plain.attach()
        filtered.pod = None
        filtered.sandbox["sandboxID"] += "-next"
        filtered.attach()
        assert not node.accepts(filtered, own(5)[0], 80)


# --- failures


def test_filter_that_cannot_be_set_refuses_the_pod(node):
    node.start_filtered(ingress=[])
    use = node.use(0, at(5))
    use.prepare()
    without_nftables(node)
    assert refusal(use.attach).startswith("invalid: the node's kernel has no nftables")
    assert set(use.pod.links()) == POD_LINKS
    use.unprepare()


def test_change_that_fails_is_shown_and_repeated(node):
    node.start_filtered(ingress=WEB)
    with node.use(0, at(5)) as use:
        without_nftables(node)
        node.change_filter(use, ingress=[])
        assert "has no nftables" in problems(node)["filter"]
        assert "is not set" in node.statctl("explain", "lan-0")
        wait_for(lambda: "FilterOutdated" in json.dumps(use.claim.status), 10, "the condition")
        node.kill("netnsd")
        node.wait_peer("netnsd", "missing")
        node.start_daemon("netnsd")
        wait_for(lambda: not problems(node), 20, lambda: problems(node))
        assert not node.accepts(use, own(5)[0], 80)


@pytest.mark.parametrize("victim", ["statd", "netnsd", "dmgr-macvlan"])
def test_link_is_never_up_without_its_tables(node, victim):
    """The daemon is killed at each of its messages, while the kernel's reports show the order."""
    node.start_filtered(ingress=[], antiSpoofing=True)
    for message in range(1, 40):
        use = node.use(0, at(5))
        use.prepare()
        use.pod = node.world.pod()
        killer = node.procs.start(
            shutil.which("strace"),
            *("-o", "/dev/null", "-p", node.daemons[victim].pid),
            *("-e", f"inject=sendmsg,sendto,write,writev:signal=KILL:when={message}"),
            name=f"strace-{message}",
        )
        killer.wait_log("attached")
        try:
            use.attach()
            is_done = True
        except mprpc.Error, OSError, EOFError:
            is_done = False
        check_not_exposed(use.pod)
        for process in killer, node.daemons[victim]:  # strace ends with what it has killed
            with contextlib.suppress(ProcessLookupError):
                process.kill()
        node.restart(victim)
        use.attach()
        assert len(tables(use.pod)) == 2 and "UP" in link_in(use.pod)["flags"]
        use.detach()
        use.unprepare()
        if is_done:
            break
    assert is_done and message > 3


def check_not_exposed(pod):
    link = pod.links().get("net1")
    if link and "UP" in link["flags"]:
        assert tables(pod) == ["inet netclaim-net1", "netdev netclaim-net1"]


# --- mistakes


def rule(**fields):
    return {"ingress": [fields]}


MISTAKES = [
    (rule(**{"from": [block("10.0.0.0/33")]}), "ingress[0].from[0].ipBlock.cidr: "),
    (rule(**{"from": [block("10.0.0.1/24")]}), "is an address in a subnet"),
    (rule(**{"from": [block("10.0.0.0/24", "10.0.1.0/25")]}), "except[0]: 10.0.1.0/25 must be"),
    (rule(**{"from": [block("10.0.0.0/8", "::/16")]}), "must be a smaller subnet within"),
    (rule(**{"from": [{"podSelector": {}}]}), "podSelector"),
    (rule(to=[block("10.0.0.0/8")]), "ingress[0].to: "),
    (rule(ports=[{"port": 90, "endPort": 80}]), "ports[0]: endPort: 80 is less than port 90"),
    (rule(ports=[{"endPort": 80}]), "endPort: needs port"),
    (rule(ports=[{"port": "http"}]), "ports[0].port: must be a whole number"),
    (rule(ports=[{"protocol": "GRE"}]), "ports[0].protocol: "),
    ({"egress": [{}] * 257}, "egress: has 257 elements, at most 256"),
    ({"egress": [{"ports": [{}] * 9000}] * 2}, "egress: has 18000 subnets, exceptions and ports"),
    ({"egress": [], "parameters": {"rdma": True}}, "egress: cannot be enforced, because RDMA"),
    (
        {
            "antiSpoofing": True,
            "type": "sriov",
            "parent": "p",
            "parameters": {"driver": "vfio-pci"},
        },
        "antiSpoofing: cannot be enforced, because a driver in user space",
    ),
]


@pytest.mark.parametrize(("fields", "message"), MISTAKES, ids=range(len(MISTAKES)))
def test_mistake_in_a_network_is_named(tmp_path, fields, message):
    config = nc.config({}, [])
    config["spec"] = {"networks": [{"name": "lan"} | fields]}
    (tmp_path / "node.json").write_text(json.dumps(config))
    argv = [BUILD / "statctl", "check", tmp_path / "node.json"]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    said = " ".join((done.stdout + done.stderr).split())
    assert done.returncode == 1 and "spec.networks[0]" in said and message in said, said


@pytest.mark.parametrize(
    ("iface", "pool", "parameters", "message"),
    [
        ({}, {}, rule(**{"from": [{"podSelector": {}}]}), "a filter has no selectors"),
        (
            {},
            {},
            {"egress": [], "rdma": True},
            "parameters.egress: cannot be enforced, because RDMA",
        ),
        ({}, {"ingress": []}, {"rdma": True}, "pool lan has ingress, which cannot be enforced"),
        ({"mode": "l3s"}, {"ingress": []}, {}, "mode l3s bypasses"),
    ],
    ids=["selector", "rdma", "rdma-in-pool", "l3s"],
)
def test_claim_is_refused(node, iface, pool, parameters, message):
    node.start_filtered(iface, **pool)
    assert message in refusal(node.use(0, parameters).prepare)


def test_function_on_vfio_cannot_be_filtered(adapter_node):
    """A device that has been handed out before shows that it lacks the filter."""
    node = adapter_node
    first, second = node.simulation.add("mlx5", "port0", 2).functions
    node.start({"allowedDrivers": ["vfio-pci"]})
    running = node.use(first, {"driver": "vfio-pci"})
    running.prepare()
    node.change_pool(ingress=[])
    assert "(VFIO) bypasses" in refusal(node.use(second, {"driver": "vfio-pci"}).prepare)
    assert "(VFIO) bypasses" in wait_for(lambda: problems(node), 10, "the problem")["filter"]
    running.unprepare()
