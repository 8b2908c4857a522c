# SPDX-License-Identifier: Apache-2.0
"""What a pod of a default network does to the others, with the runtime's default capabilities."""

import contextlib
import socket

import pytest

import frames
import mprpc
import netclaim as nc
from child_node import link_in
from dhcpd import Dhcpd
from filter_node import block
from forgeries import EXPERIMENT, arrivals, forged_frames
from lan_node import NETWORK, LanNode, addresses_of, way
from node_builder import Use
from procs import wait_for
from small_kernel import restart_without
from thread_router import advertise_thread
from world import HOST, LAN, OUTSIDE, ROUTER, UPLINK, WIRE, configure, reaches, source_seen

pytestmark = pytest.mark.needs_root

UDP = 17
SLAAC = {"accept_ra": "2", "autoconf": "1", "accept_dad": "0"}


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def send(pod, kind, payload, to=None):
    """By a packet socket, which needs NET_RAW. A filter may drop the frame."""
    frame = frames.ethernet(link_in(pod)["address"], kind, payload, *([to] if to else []))
    with frames.packet_socket(pod, "net1") as sender, contextlib.suppress(OSError):
        sender.send(frame)


def test_pod_does_not_take_the_routers_traffic(node):
    node.start_networks(NETWORK)
    with Use(node, "lan-0", None) as use:
        assert reaches(node.world.host, OUTSIDE[0])
        mac = link_in(use.pod)["address"]
        kind, reply = frames.arp_reply(mac, ROUTER[0])
        announcement = reply[:18] + frames.mac_bytes(mac) + frames.packed(ROUTER[0])
        send(use.pod, kind, announcement)
        assert reaches(node.world.host, OUTSIDE[0]), "a host of the LAN has lost its router"


def test_pod_does_not_serve_leases_to_other_pods(node):
    """The server's routes take the other pod's default route from eth0, too."""
    node.start_networks(NETWORK, {"name": "office", "dhcp": True})
    node.serve("--dhcp-reply-delay=2")
    with Use(node, "lan-0", None) as tenant:
        (address,) = addresses_of(tenant.pod)
        (node.directory / "tenant").mkdir()
        server = Dhcpd(node.directory / "tenant", tenant.pod, "net1")
        node.world.callback(server.stop)
        routes = f"--dhcp-option=121,0.0.0.0/1,{address},128.0.0.0/1,{address}"
        server.start(routes, addresses="192.0.2.60,192.0.2.69")
        with Use(node, "office-0", None) as other:
            assert (server.given(), way(other.pod, OUTSIDE[0])) == ({}, "eth0")


def test_egress_binds_a_packet_socket(node):
    node.start_networks(NETWORK | {"egress": []})
    host = node.world.host
    with host.entered():
        listener = socket.socket(type=socket.SOCK_DGRAM)
    with listener, Use(node, "lan-0", None) as use:
        listener.bind(("", 514))
        listener.settimeout(2)
        (address,) = addresses_of(use.pod)
        assert not reaches(use.pod, HOST[0])
        datagram = frames.ports(5000, 514)
        kind, packet = frames.ip(address, HOST[0], UDP, datagram)
        send(use.pod, kind, packet, link_in(host, "uplink0")["address"])
        with pytest.raises(TimeoutError):
            listener.recv(100)


@pytest.mark.parametrize("bypass", [False, True])
def test_packet_socket_sends_what_egress_allows(node, bypass):
    rule = {"to": [block(f"{HOST[0]}/32"), block(f"{HOST[1]}/128")]}
    rule["ports"] = [{"protocol": "UDP", "port": 53}]
    node.start_networks(NETWORK | {"egress": [rule], "antiSpoofing": False})
    with Use(node, "lan-0", None) as use:
        mac, (address,) = link_in(use.pod)["address"], addresses_of(use.pod)
        sent = {"another type": frames.ethernet(mac, EXPERIMENT, bytes(50))}
        for source, host, router in zip((address, "fe80::5"), HOST, ROUTER, strict=True):
            for to, port in (host, 53), (host, 54), (router, 53):
                packet = frames.ip(source, to, UDP, frames.ports(5000, port))
                sent[to, port] = frames.ethernet(mac, *packet)
        tagged = sent[HOST[0], 54]
        sent["tagged"] = tagged[:12] + bytes.fromhex("81000000") + tagged[12:]
        wire = [(node.world.peer, LAN)]
        assert arrivals(use.pod, wire, sent, bypass) == [{(HOST[0], 53), (HOST[1], 53)}]
        assert f'"egress": {len(sent) - 2}' in node.statctl("traffic", "-o", "json")
        assert arrivals(use.pod, wire, sent, bypass, protocol=frames.ARP) == [set()]
        assert source_seen(node.world.host, use.pod, address), "an answer needs no rule"


def forges(node, use):
    """Whether the pod can pose as the router. explain must agree."""
    own = addresses_of(use.pod)[0], "fe80::5"
    sent = forged_frames(link_in(use.pod)["address"], own, ROUTER)
    (seen,) = arrivals(use.pod, [(node.world.peer, LAN)], sent)
    explained = node.statctl("explain", "lan-0")
    assert ("none against spoofing" in explained) == bool(seen), explained
    return bool(seen)


def with_capabilities(add, drop=()):
    return {"capabilities": {"add": list(add), "drop": list(drop)}}


def test_only_a_pod_that_could_remove_the_guard_has_none(node):
    node.start_networks(NETWORK)
    for context, is_exempt in (
        ({}, False),
        ({"privileged": False}, False),
        (with_capabilities(["NET_RAW", "SYS_PTRACE"]), False),
        (with_capabilities(["NET_ADMIN"], ["NET_ADMIN"]), False),
        (with_capabilities(["ALL"], ["NET_ADMIN"]), False),
        (with_capabilities(["ALL"], ["ALL"]), False),
        (with_capabilities(["CAP_NET_ADMIN"]), False),  # containerd ignores that name
        ({"privileged": True}, True),
        (with_capabilities(["net_admin"], ["ALL"]), True),
        (with_capabilities(["ALL"]), True),
    ):
        with Use(node, "lan-0", None).with_pod({}, context) as use:
            assert forges(node, use) == is_exempt, context
    with Use(node, "lan-0", None).with_pod({}, init=[{"privileged": True}]) as use:
        assert forges(node, use)


def test_claim_that_passes_to_another_pod_gets_its_guard(node):
    node.start_networks(NETWORK)
    use = Use(node, "lan-0", None).with_net_admin()
    use.prepare()
    use.attach()
    assert forges(node, use)
    use.detach()
    use.claim.object["status"]["reservedFor"][0] |= {"name": "next", "uid": "pod-next"}
    use.claim.write()
    use.sandbox, use.pod = {"podUID": "pod-next", "sandboxID": "sandbox-next"}, None
    with use:
        assert not forges(node, use)


PLAIN = {"interface": {"plain": True}}
TEMPORARY = {"interfaceSysctlIPv6": {"use_tempaddr": "2", "accept_ra": "1"}}


@pytest.mark.parametrize(
    ("network", "claim", "is_exempt"),
    [
        ({"antiSpoofing": False}, None, True),
        ({"parameters": PLAIN}, None, True),
        ({"parameters": PLAIN}, PLAIN, True),
        ({"parameters": {"interface": {"forwarding": True}}}, None, True),
        ({"parameters": TEMPORARY}, None, True),
        ({"macSpoofCheck": True}, None, False),
        ({}, PLAIN, False),
    ],
    ids=["false", "plain", "both plain", "router", "temporary", "mac", "plain claim"],
)
def test_only_the_administrator_exempts_a_pod(node, network, claim, is_exempt):
    node.start_networks(NETWORK | network)
    with Use(node, "lan-0", claim) as use:
        assert forges(node, use) == is_exempt
        assert reaches(use.pod, ROUTER[0])


def test_claim_for_addresses_that_the_guard_would_drop_is_refused(node):
    node.start_networks(NETWORK)
    use = Use(node, "lan-0", TEMPORARY)
    use.prepare()
    with pytest.raises(mprpc.Error, match="use_tempaddr: antiSpoofing would drop"):
        use.attach()
    use.detach()
    use.unprepare()


def test_guard_outlasts_its_network(node):
    other = {"name": "other", "subnet": "10.77.0.0/24"}
    node.start_networks(NETWORK, other)
    with Use(node, "lan-0", None) as use:
        node.change_spec(networks=node.spec()["networks"][1:])
        use.attach()
        sent = forged_frames(link_in(use.pod)["address"], own=HOST, other=ROUTER)
        assert arrivals(use.pod, [(node.world.peer, LAN)], sent) == [set()]


@pytest.mark.parametrize("claim", [None, PLAIN], ids=["default", "plain"])
def test_two_networks_in_one_subnet(node, claim):
    ranges = "192.0.2.200-192.0.2.209", "192.0.2.210-192.0.2.219"
    node.start_networks(
        *(NETWORK | {"name": n, "range": r} for n, r in zip("ab", ranges, strict=True))
    )
    with Use(node, ["a-0", "b-0"], claim) as use:
        for address in "192.0.2.200", "192.0.2.210":
            assert address in use.pod.ip("address")
            assert source_seen(node.world.host, use.pod, address)
        assert ("from 192.0.2." in use.pod.ip("rule")) == (claim is None)


CHOSEN = {"a": ("10.77.0.5", "fd77::5"), "b": ("10.77.0.6", "fd77::6")}
CALLER = "10.77.0.9", "fd77::9"


def with_lengths(addresses):
    return [f"{address}/{64 if ':' in address else 24}" for address in addresses]


def use_on_two_parents(node, second_leads_to, *fields):
    """A pod with net1 and net2 in the same subnets, whose claim has chosen the addresses."""
    node.world.cable("second", second_leads_to)
    node.world.node.ip("link set second up")
    networks = (
        {"name": "a", "range": "10.77.0.200-209"},
        {"name": "b", "range": "10.77.0.210-219", "parent": "second"},
    )
    common = {"subnet": "10.77.0.0/24"}
    node.start_networks(*(common | n | f for n, f in zip(networks, fields, strict=True)))
    use = Use(node, [], None)
    use.claim.object["status"]["allocation"]["devices"] = {
        "results": [nc.result(f"{name}-0", name) for name in CHOSEN],
        "config": [
            nc.opaque({"interface": {"addresses": with_lengths(addresses)}}, [name])
            for name, addresses in CHOSEN.items()
        ],
    }
    use.claim.write()
    return use


GATEWAY = {"gateway": "10.77.0.1"}


@pytest.mark.parametrize(
    "fields",
    [({}, {}), ({}, GATEWAY), (GATEWAY, {}), (GATEWAY, GATEWAY)],
    ids=["no-router", "second", "first", "both"],
)
def test_chosen_addresses_on_two_parents_of_one_lan(node, world, fields):
    configure(world.host, *(f"address add {a} dev {UPLINK} nodad" for a in with_lengths(CALLER)))
    with use_on_two_parents(node, LAN, *fields) as use:
        for address in (*CHOSEN["a"], *CHOSEN["b"]):
            assert source_seen(world.host, use.pod, address), address


def test_chosen_address_stays_on_its_wire(node, world):
    configure(world.peer, *(f"address add {a} dev {WIRE} nodad" for a in with_lengths(CALLER)))
    with use_on_two_parents(node, WIRE, {}, {}) as use:
        mac = link_in(use.pod)["address"]
        sent = {
            name: frames.ethernet(mac, *frames.arp_request(mac, addresses[0], CALLER[0]))
            for name, addresses in CHOSEN.items()
        }
        assert arrivals(use.pod, [(world.peer, LAN)], sent) == [{"a"}]
        for address in CHOSEN["b"]:
            assert source_seen(world.peer, use.pod, address), address


@pytest.mark.parametrize("inherited", ["use_tempaddr=2", "addr_gen_mode=3"])
def test_random_addresses_of_the_node_are_not_inherited(node, world, inherited):
    """With devconf_inherit_init_net, a new sandbox has the node's IPv6 defaults."""
    node.start_networks(NETWORK | {"parameters": {"interfaceSysctlIPv6": SLAAC}})
    world.host.ip(f"address add fd11:1::9/64 dev {UPLINK} nodad")
    use = Use(node, "lan-0", None)
    use.pod = world.pod()
    use.pod.run("sysctl", "-w", f"net.ipv6.conf.default.{inherited}")
    with use:

        def has_address():
            advertise_thread(world.host)
            return "fd11:1:" in use.pod.ip("address show net1 -tentative")

        wait_for(has_address, 10, "an address from the advertisement")
        assert source_seen(use.pod, world.host, "fd11:1::9")
        assert '"spoofing": 0' in node.statctl("traffic", "-o", "json")


def test_pod_starts_on_a_kernel_without_the_hook(node):
    node.start_networks(NETWORK)
    restart_without(node, "netnsd", "objref")
    with Use(node, "lan-0", None) as use:
        assert reaches(use.pod, ROUTER[0])
        assert forges(node, use)
        assert "CONFIG_NETFILTER_EGRESS" in node.statctl("explain", "lan-0")
        assert not any(row.get("Problems") for row in node.rows())
