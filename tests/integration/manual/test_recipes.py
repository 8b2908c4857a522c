# SPDX-License-Identifier: Apache-2.0
"""The recipes of docs/applications.md. Plain sockets send what the applications send."""

import contextlib
import re
import select
import socket
import struct

import pytest
import yaml

import nsfd
from datagrams import answer_source, udp_socket
from lan_node import LanNode, addresses_of, way
from procs import ROOT, wait_for
from thread_router import advertise_thread
from world import HOST, LAN, OUTSIDE, ROUTER, SERVICE, SERVICES, UPLINK, configure, source_seen

pytestmark = pytest.mark.needs_root

MDNS, SSDP, BROADCAST = "224.0.0.251", "239.255.255.250", "255.255.255.255"
THREAD_DEVICE = "fd11:22::7"
FAR = "203.0.113.9"  # behind the tunnel
TUNNEL = "10.99.0.2"  # the pod's end


def recipe(heading):
    """The network below this heading, moved to the LAN of the World."""
    text = (ROOT / "docs/applications.md").read_text().replace("192.168.1.", "192.0.2.")
    text = text.replace("10.96.0.0/12", SERVICES[0])
    block = re.search(rf"^## {heading}.*?```yaml\n(.*?)```", text, re.MULTILINE | re.DOTALL)
    (network,) = yaml.safe_load(block[1])["networks"]
    return network


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def member(namespace, group):
    """A socket that receives the group's packets, on the interface that the kernel chooses."""
    made = udp_socket(namespace)
    if group != BROADCAST:
        request = socket.inet_aton(group) + bytes(4)
        made.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, request)
    return made


def repeat_until_heard(sender, receiver, group):
    """The kernel may update a link's multicast filter only some time after the join."""

    def is_heard():
        sender.sendto(b"?", (group, receiver.getsockname()[1]))
        return select.select([receiver], [], [], 0.1)[0]

    wait_for(is_heard, 5, f"a packet to {group}")


def check_discovery(pod, host):
    (own,) = addresses_of(pod)
    for group in MDNS, SSDP, BROADCAST:
        with udp_socket(pod) as searcher, member(host, group) as device:
            assert answer_source(searcher, device, group) == HOST[0]
        with udp_socket(host) as searcher, member(pod, group) as service:
            repeat_until_heard(searcher, service, group)
            assert answer_source(searcher, service, group) == own


def test_discovery(node, world):
    node.start_networks(recipe("Home Assistant"))
    with node.use("home-0") as use:
        check_discovery(use.pod, world.host)
        assert source_seen(world.peer, use.pod, *addresses_of(use.pod), OUTSIDE[0])


@pytest.mark.second_tier("recipes")
@pytest.mark.parametrize(
    ("fields", "has_route"),
    [
        ({"gateway": ROUTER[0], "routes": [{"destination": f"{OUTSIDE[0]}/32"}]}, True),
        ({"dhcp": True}, True),
        ({"dhcp": True, "routes": []}, False),
    ],
    ids=["routes", "DHCP", "DHCP without its routes"],
)
def test_running_pod_gets_discovery_beside_its_routes(node, world, fields, has_route):
    node.serve(f"--dhcp-option=option:classless-static-route,{OUTSIDE[0]}/32,{ROUTER[0]}")
    network = recipe("Home Assistant") | fields
    if "dhcp" in fields:
        del network["subnet"], network["range"]
    node.start_networks(network | {"discovery": False})
    with node.use("home-0") as use, node.use("home-1") as other:
        sources = addresses_of(use.pod) if has_route else use.pod.addresses
        assert way(use.pod, SSDP) == "eth0"
        node.change_spec(networks=[network])
        use.attach()
        other.attach()
        with node.use("home-2") as new:
            for pod in use.pod, new.pod:
                check_discovery(pod, world.host)
        assert source_seen(use.pod, world.peer, OUTSIDE[0]) == sources[0]
        node.change_spec(networks=[network | {"discovery": False}])
        use.attach()
        assert way(use.pod, SSDP) == way(use.pod, BROADCAST) == "eth0"
        assert source_seen(use.pod, world.peer, OUTSIDE[0]) == sources[0]


def check_thread(pod, border_router):
    def is_reached():
        advertise_thread(border_router)
        seen = source_seen(pod, border_router, THREAD_DEVICE, seconds=0.2)
        return seen and seen.startswith("fd11:1:") and seen

    own = wait_for(is_reached, 10, lambda: pod.ip("-6 route"))
    with udp_socket(border_router, 1, THREAD_DEVICE) as device, udp_socket(pod, 1) as server:
        assert answer_source(device, server, own) == own


@pytest.mark.parametrize(
    "event",
    [
        "start",
        *(pytest.param(e, marks=pytest.mark.second_tier("recipes")) for e in ("change", "repair")),
    ],
)
def test_matter(node, world, event):
    configure(
        world.host,
        f"address add {THREAD_DEVICE} dev lo",
        f"address add fd11:1::1/64 dev {UPLINK} nodad",
    )
    world.cable("second", LAN)
    world.node.ip("link set second up")
    network = recipe("Matter") | ({"parent": "second"} if event == "repair" else {})
    node.start_networks(network | ({"advertisedRoutes": False} if event == "change" else {}))
    with node.use("matter-0") as use:
        if event == "change":
            advertise_thread(world.host)
            assert way(use.pod, THREAD_DEVICE) == "eth0"
            node.change_spec(networks=[network])
            use.attach()
        check_thread(use.pod, world.host)
        if event == "repair":
            world.node.ip("link delete second")
            assert "net1" not in use.pod.links()
            world.cable("second", LAN)
            world.node.ip("link set second up")
            wait_for(lambda: "net1" in use.pod.links(), 10, "the repair")
            check_thread(use.pod, world.host)


def connected_answer_source(caller, server, address):
    """As iperf3 and nc answer."""
    caller.sendto(b"?", (address, server.getsockname()[1]))
    server.connect(server.recvfrom(1)[1])
    server.send(b"!")
    return caller.recvfrom(1)[1][0]


def test_dns_and_dhcp_server(node, world):
    own = "192.0.2.53"
    node.start_networks(recipe("A DNS and DHCP server"))
    with node.use("dns-0").with_net_admin() as use:
        for client, source in (world.host, ""), (world.peer, OUTSIDE[0]), (world.node, ""):
            assert source_seen(client, use.pod, own, source)
            with udp_socket(client, 0, source) as caller, udp_socket(use.pod, port=53) as server:
                assert answer_source(caller, server, own) == own
        for bound in own, "":
            with (
                udp_socket(world.peer, 0, OUTSIDE[0]) as caller,
                udp_socket(use.pod, 0, bound) as server,
            ):
                assert connected_answer_source(caller, server, own) == (
                    bound or use.pod.addresses[0]
                )

        world.host.ip(f"address flush dev {UPLINK}")
        with udp_socket(world.host, port=68) as client, udp_socket(use.pod, port=67) as server:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, UPLINK.encode())
            server.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"net1")
            client.sendto(b"discover", (BROADCAST, 67))
            assert server.recvfrom(8) == (b"discover", ("0.0.0.0", 68))
            server.sendto(b"offer", (BROADCAST, 68))
            assert client.recvfrom(8) == (b"offer", (own, 67))


def add_tunnel(world, pod):
    """A veth pair stands in for the tunnel. Returns its far side, which also has OUTSIDE."""
    far = world.enter_context(nsfd.Netns())
    configure(
        pod,
        f"link add tun0 type veth peer name tun0 netns {far.path}",
        f"address add {TUNNEL}/24 dev tun0",
        "link set tun0 up",
    )
    configure(
        far,
        "link set lo up",
        *(f"address add {address} dev tun0" for address in ("10.99.0.1/24", FAR, OUTSIDE[0])),
        "link set tun0 up",
        f"route add default via {TUNNEL}",
    )
    configure(pod, "link show tun0")
    return far


@pytest.mark.second_tier("recipes")
@pytest.mark.parametrize("program", ["wg-quick", "OpenVPN"])
def test_vpn_client(node, world, program):
    commands = {
        "wg-quick": (
            "route add default dev tun0 table 51820",
            "rule add not fwmark 51820 table 51820",
            "rule add table main suppress_prefixlength 0",
        ),
        "OpenVPN": ("route add 0.0.0.0/1 dev tun0", "route add 128.0.0.0/1 dev tun0"),
    }
    node.start_networks(recipe("A VPN client"))
    with node.use("vpn-client-0") as use:
        (own,) = addresses_of(use.pod)
        assert source_seen(use.pod, world.peer, OUTSIDE[0]) == own
        far = add_tunnel(world, use.pod)
        configure(use.pod, *commands[program])
        assert source_seen(use.pod, far, OUTSIDE[0]) == TUNNEL
        assert source_seen(use.pod, world.second_node, SERVICE[0]) == use.pod.addresses[0]
        assert source_seen(use.pod, far, OUTSIDE[0], own) == own
        if program == "wg-quick":
            with udp_socket(use.pod) as tunnel, udp_socket(world.peer, 0, OUTSIDE[0]) as server:
                tunnel.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, 51820)
                tunnel.sendto(b"?", server.getsockname())
                assert server.recvfrom(1)[1][0] == own


@pytest.mark.second_tier("recipes")
def test_vpn_gateway(node, world):
    node.start_networks(recipe("A VPN gateway"))
    with node.use("vpn-gateway-0") as use:
        far = add_tunnel(world, use.pod)
        use.pod.run("sysctl", "-w", "net.ipv4.conf.tun0.forwarding=1")
        use.pod.ip(f"route add {FAR} dev tun0")
        world.host.ip(f"route add {FAR} via 192.0.2.54")
        assert source_seen(world.host, far, FAR) == HOST[0]
        assert source_seen(far, world.host, HOST[0], FAR) == FAR


def vrrp_socket(pod):
    with pod.entered():
        made = socket.socket(socket.AF_INET, socket.SOCK_RAW, 112)
        group = struct.pack("4s4xi", socket.inet_aton("224.0.0.18"), socket.if_nametoindex("net1"))
    made.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, group)
    made.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, group)
    return made


@contextlib.contextmanager
def as_master(pod, address):
    """Adds the address, and announces it by ARP."""
    pod.ip(f"address add {address}/24 dev net1")
    mac, ip = (
        bytes.fromhex(pod.links()["net1"]["address"].replace(":", "")),
        socket.inet_aton(address),
    )
    with pod.entered(), socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as arp:
        request = struct.pack("!HHBBH6s4s6x4s", 1, 0x800, 6, 4, 1, mac, ip, ip)
        arp.sendto(request, ("net1", 0x806, 0, 0, b"\xff" * 6))
    yield
    pod.ip(f"address delete {address}/24 dev net1")


@pytest.mark.second_tier("recipes")
@pytest.mark.usefixtures("net_admin")
def test_virtual_address(node, world):
    virtual = "192.0.2.240"
    node.start_networks(recipe("A virtual address"))
    with node.use("ha-0") as first, node.use("ha-1") as second:
        with vrrp_socket(first.pod) as master, vrrp_socket(second.pod) as backup:
            repeat_until_heard(master, backup, "224.0.0.18")
            assert [backup.recvfrom(64)[1][0]] == addresses_of(first.pod)
        for pod in first.pod, second.pod:
            with as_master(pod, virtual):
                assert source_seen(world.host, pod, virtual) == HOST[0]
                assert source_seen(world.peer, pod, virtual, OUTSIDE[0]) == OUTSIDE[0]
