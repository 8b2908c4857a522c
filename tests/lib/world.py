# SPDX-License-Identifier: Apache-2.0
"""The networks around netclaim as a user has them, made of network namespaces.

    peer                        node                      pod
    router (bridge) ─ veth ─ uplink0 (default routes)
       │ │                      podN ─────── veth ─────── eth0 (default routes)
       │ └ host, second_node and its second_pod, each made when a test first uses it
    wire (bridge) ─── veth ─ the links of cable(), which netclaim gives to pods

The peer is the router of the node's LAN, and a host on the devices' network. The node forwards for
its pods by NODE_RULES. Their network is one of POD_NETWORK_KINDS:

    cilium   eth0 has host addresses; its gateway is an address on the node's end
    calico   the node's end has no address, so the node sends from that of its uplink
    flannel  eth0 is in the subnet of a bridge, and has a route to the pods of all nodes

"cilium" has a route to each pod, as Cilium has with endpointRoutes. CILIUM_BPF is Cilium with its
default routes and without kube-proxy. Its node has one route for all its pods, by cilium_host, and
one for those of other nodes. Nothing masquerades a pod, and the router has no route to pods.
"""

import contextlib
import functools
import itertools
import os
import pathlib
import socket
import subprocess

import netns
import nsfd
from settling import settle, settle_links

UPLINK = "uplink0"
# Each pair is an IPv4 and an IPv6 address.
ROUTER = ("192.0.2.1", "2001:db8:1::1")
NODE = ("192.0.2.10", "2001:db8:1::10")
SECOND_NODE = ("192.0.2.11", "2001:db8:1::11")
HOST = ("192.0.2.2", "2001:db8:1::2")  # on the LAN, and unknown to the node
LAN = "router"  # the peer's bridge
LAN_SUBNETS = ("192.0.2.0/24", "2001:db8:1::/64")
ADVERTISED = "fdaa:a:a:a:"  # how the addresses begin that hosts form themselves: real_lan.py
SECOND_POD = ("10.244.255.2", "fd00:244::2:2")
SERVICES = ("10.43.0.0/16", "fd00:43::/112")
SERVICE = ("10.43.0.10", "fd00:43::a")  # on the second node; only the node has a route to it
POD_NETWORK_KINDS = ("cilium", "calico", "flannel")
CILIUM_BPF = "cilium-bpf"
LOCAL_PODS = ("10.244.8.0/22", "fd00:244::8:0/112")  # of CILIUM_BPF
POD_GATEWAY = ("10.244.0.1", "fd00:244::1")
BRIDGE_GATEWAY = ("10.244.254.1", "fd00:244::3:1")  # of flannel
POD_NETWORKS = ("10.244.0.0/16", "fd00:244::/64")
WIRE = "wire"
PEER = ("10.8.0.1", "fd00:8::1")  # on the wire, in a /24 and a /64
OUTSIDE = ("198.51.100.7", "2001:db8:ff::7")  # the peer again: only a default route leads there

# Without these, Linux answers and sends ARP for OUTSIDE on the LAN, and a pod needs no gateway.
ARP_OF_A_ROUTER = ("net.ipv4.conf.all.arp_ignore=1", "net.ipv4.conf.all.arp_announce=2")
FORWARDING = ("net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")

# What a sandbox inherits: every node forwards, and kube-proxy sets route_localnet. k3s, whose
# network is flannel, also passes on the sysctls of IPv6.
INHERITED = ("ipv4/ip_forward", "ipv4/conf/all/route_localnet")
INHERITED_ON_K3S = (*INHERITED, "ipv6/conf/all/forwarding")

ARP_LIMIT = 15  # packets a second: the default of dynamic ARP inspection

# kube-proxy forwards no invalid packet. Cilium and Calico drop foreign sources of a pod.
NODE_RULES = """
table inet cluster {
    chain forward {
        type filter hook forward priority filter
        ct state invalid drop
        iifname "pod*" fib saddr . iif oif missing drop
    }
}
"""

# A mark and a table stand in for the BPF programs that deliver packets to pods.
ENDPOINTS = 2004
BPF_RULES = f"""
table inet cluster {{
    chain deliver {{
        ip daddr {LOCAL_PODS[0]} meta mark set {ENDPOINTS}
        ip6 daddr {LOCAL_PODS[1]} meta mark set {ENDPOINTS}
    }}
    chain prerouting {{
        type filter hook prerouting priority mangle
        iifname "pod*" meta mark set {ENDPOINTS}
        iifname "pod*" fib daddr type unicast fib saddr . mark . iif oif missing drop
        jump deliver
    }}
    chain output {{
        type route hook output priority mangle
        jump deliver
    }}
}}
"""

POD_LINKS = {"lo", "eth0"}
FIRST_INDEX = 1_000_000  # of the pairs of eth0: above those of all other links

_pod_numbers = itertools.count()
_peers = []  # of the Worlds that exist


def configure(namespace, *commands):
    """Runs commands of ip(8) in a namespace, in one process: in the VM each start is slow."""
    with nsfd.entered(namespace.path):
        done = subprocess.run(
            ["ip", "-batch", "-"],
            input="\n".join(commands) + "\n",
            capture_output=True,
            text=True,
            check=False,
        )
    assert done.returncode == 0, f"{commands}: {done.stderr}"
    settle(namespace, " ".join(commands))


def settle_switches():
    """A bridge of the peer forwards to a link some time after that link has come up."""
    for peer in _peers:
        settle_links(peer)


def limit_arp(router, link, address):
    """A router polices what reaches its processor: ARP and neighbor discovery have a limit each.

    Every ARP packet counts, but only those for this address are dropped: a test may give the
    namespace further addresses, which stand for other hosts.
    """
    chain = f'chain input {{ type filter hook input priority filter; iifname "{link}"'
    is_over = f"limit rate over {ARP_LIMIT}/second burst {ARP_LIMIT} packets"
    discovery = "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert }"
    router.run(
        "nft",
        f"table arp policer {{ {chain} {is_over} arp daddr ip {address} drop; }}; }};"
        f" table ip6 policer {{ {chain} {discovery} {is_over} drop; }}; }}",
    )


def tune_neighbors(namespace, link, **values):
    """Sets parameters of arp(7) for a link, in both families."""
    with namespace.entered():
        for family, (name, value) in itertools.product(("ipv4", "ipv6"), values.items()):
            pathlib.Path("/proc/sys/net", family, "neigh", link, name).write_text(str(value))


def _addresses(link, pair, lengths):
    """No address waits for duplicate address detection, so a test sees no late change."""
    return (
        f"link set {link} addrgenmode none",
        f"address add {pair[0]}/{lengths[0]} dev {link}",
        f"address add {pair[1]}/{lengths[1]} dev {link} nodad",
        f"link set {link} up",
    )


@functools.cache
def _spare_node(_pid):
    """Holds the node's end of eth0 for the pods of tests that have no World, one a process."""
    return nsfd.Netns()


def _cilium(end, own):
    """The commands for the node and for the pod."""
    on_node = (
        *_addresses(end, POD_GATEWAY, (32, 128)),
        f"address add fe80::1/64 dev {end} nodad",  # for neighbor discovery when it forwards
        *(f"route add {address} dev {end}" for address in own),
    )
    return on_node, (
        *_addresses("eth0", own, (32, 128)),
        *(f"route add {gateway} dev eth0" for gateway in POD_GATEWAY),
        *(f"route add default via {gateway} dev eth0" for gateway in POD_GATEWAY),
    )


def _cilium_bpf(end, own):
    on_node = (
        f"link set {end} addrgenmode none",
        f"link set {end} up",
        f"address add fe80::1/64 dev {end} nodad",
        f"address add {POD_GATEWAY[1]}/128 dev {end} nodad noprefixroute",  # BPF answers for it
        *(f"route add {address} dev {end} table {ENDPOINTS}" for address in own),
    )
    return on_node, _cilium(end, own)[1]


def _calico(end, own):
    """A permanent neighbor stands in for proxy ARP."""
    mac = "ee:ee:ee:ee:ee:ee"
    on_node = (
        f"link set {end} address {mac} addrgenmode none",
        f"link set {end} up",
        f"address add fe80::1/64 dev {end} nodad",
        *(f"route add {address} dev {end}" for address in own),
    )
    return on_node, (
        *_addresses("eth0", own, (32, 128)),
        f"neighbor add 169.254.1.1 lladdr {mac} dev eth0",
        "route add 169.254.1.1 dev eth0",
        *(f"route add default via {gateway} dev eth0" for gateway in ("169.254.1.1", "fe80::1")),
    )


def _flannel(end, own):
    return (f"link set {end} master cni0 up",), (
        *_addresses("eth0", own, (24, 112)),
        *(f"route add {to} via {by}" for to, by in zip(POD_NETWORKS, BRIDGE_GATEWAY, strict=True)),
        *(f"route add default via {gateway}" for gateway in BRIDGE_GATEWAY),
    )


def add_pod_network(pod, node=None, kind="cilium", own=None):
    """Does what the cluster's network plugin does for a sandbox. Returns eth0's addresses."""
    node = node or _spare_node(os.getpid())
    number = next(_pod_numbers) % (250 * 250)
    if kind == "flannel":
        own = (f"10.244.254.{2 + number % 250}", f"fd00:244::3:{2 + number:x}")
    if kind == CILIUM_BPF:
        own = (f"10.244.{8 + number % 4}.{1 + number % 250}", f"fd00:244::8:{number % 250:x}01")
    own = own or (f"10.244.{1 + number // 250}.{1 + number % 250}", f"fd00:244::1:{number:x}")
    end = f"pod{number}"
    with nsfd.entered(pod.path):
        for name in INHERITED_ON_K3S if kind == "flannel" else INHERITED:
            pathlib.Path("/proc/sys/net", name).write_text("1")
    plugins = {"cilium": _cilium, CILIUM_BPF: _cilium_bpf, "calico": _calico, "flannel": _flannel}
    on_node, in_pod = plugins[kind](end, own)
    # Cilium makes the pair on the node, so no link that moves into the pod has the index of eth0.
    index = FIRST_INDEX + 2 * number
    configure(
        node,
        f"link add {end} index {index} type veth peer name eth0 index {index + 1} netns {pod.path}",
        *on_node,
    )
    configure(pod, "link set lo up", *in_pod, "address add fe80::2/64 dev eth0 nodad")
    settle_links(node)
    return own


class Pod(nsfd.Netns):
    """A sandbox with eth0 and default routes, which exists as long as its descriptor."""

    def __init__(self, node=None, of_user=False, network="cilium"):
        super().__init__(of_user)
        self.addresses = add_pod_network(self, node, network)


class NamedPod(netns.Netns):
    """The same in /run/netns, where nrihookd and netclaim-run look for namespaces."""

    def __init__(self, node=None, network="cilium"):
        super().__init__()
        self.addresses = add_pod_network(self, node, network)


def reaches(namespace, address):
    """Whether one ping from this namespace is answered within a second."""
    settle_switches()
    ping = ["nsenter", f"--net={namespace.path}", "/bin/busybox", "ping", "-c1", "-W1", address]
    return subprocess.run(ping, capture_output=True, check=False).returncode == 0


def source_seen(client, server, address, source="", seconds=3):
    """Connects by TCP. Returns the client's address as the server sees it, or None."""
    settle_switches()
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with server.entered():
        listener = socket.create_server(("", 0), family=family)
    with client.entered():
        caller = socket.socket(family)
    with listener, caller:
        listener.settimeout(seconds)
        caller.settimeout(seconds)
        caller.bind((source, 0))
        if caller.connect_ex((address, listener.getsockname()[1])) != 0:
            return None
        accepted, (seen, *_) = listener.accept()
        accepted.close()
        return seen


def add_guest(pod, guest, address, mac="02:00:00:00:99:01"):
    """Does to net1 what KubeVirt's bridge binding does, with a namespace in place of the VM."""
    configure(
        pod,
        "link add k6t-net1 type bridge",
        "link set net1 down",
        "address flush dev net1",
        "link set net1 name net1-nic",
        "link add net1 type bridge",  # in place of a dummy link, which not every kernel has
        "link set net1-nic master k6t-net1 up",
        f"link add tap1 type veth peer name eth0 address {mac} netns {guest.path}",
        "link set tap1 master k6t-net1 up",
        "link set k6t-net1 up",
    )
    configure(guest, "link set lo up", f"address add {address} dev eth0", "link set eth0 up")
    settle_links(pod)


class World(contextlib.ExitStack):
    """A node, its peer and any number of pods. All of them end with the `with` statement."""

    def __init__(self, network="cilium"):
        super().__init__()
        self.network = network
        self.node = self.enter_context(nsfd.Netns())
        self.peer = self.enter_context(nsfd.Netns())
        _peers.append(self.peer)
        self.callback(_peers.remove, self.peer)
        configure(
            self.peer,
            "link set lo up",
            *(f"address add {address} dev lo" for address in OUTSIDE),
            f"link add {LAN} address 02:00:00:00:01:01 type bridge mcast_snooping 0",
            f"link add far-{UPLINK} type veth peer name {UPLINK} netns {self.node.path}",
            f"link set far-{UPLINK} addrgenmode none",
            f"link set far-{UPLINK} master {LAN} up",
            *_addresses(LAN, ROUTER, (24, 64)),
            f"address add fe80::1/64 dev {LAN} nodad",
            *(
                f"route add {pods} via {node}"
                for pods, node in zip(POD_NETWORKS, NODE, strict=True)
            ),
            f"link add {WIRE} type bridge",
            *_addresses(WIRE, PEER, (24, 64)),
        )
        configure(
            self.node,
            "link set lo up",
            *_addresses(UPLINK, NODE, (24, 64)),
            f"address add fe80::10/64 dev {UPLINK} nodad",
            *(f"route add default via {router}" for router in ROUTER),
        )
        self.peer.run("sysctl", "-w", *ARP_OF_A_ROUTER)
        self.node.run("sysctl", "-w", *FORWARDING)
        self.node.run("nft", BPF_RULES if network == CILIUM_BPF else NODE_RULES)
        if network == CILIUM_BPF:
            self._add_cilium_host()
        settle_links(self.peer)
        if network == "flannel":
            configure(
                self.node,
                "link add cni0 address 02:00:00:00:02:01 type bridge mcast_snooping 0",
                *_addresses("cni0", BRIDGE_GATEWAY, (24, 112)),
                "address add fe80::1/64 dev cni0 nodad",
            )

    def _add_cilium_host(self):
        configure(self.peer, *(f"route delete {pods}" for pods in POD_NETWORKS))
        configure(
            self.node,
            "link add cilium_host type veth peer name cilium_net",
            "link set cilium_net up",
            *_addresses("cilium_host", POD_GATEWAY, (32, 128)),
            *(
                f"route add {pods} via {POD_GATEWAY[0]} dev cilium_host src {POD_GATEWAY[0]}"
                for pods in (LOCAL_PODS[0], "10.244.12.0/22")
            ),
            f"route add {LOCAL_PODS[1]} dev cilium_host",
            f"rule add fwmark {ENDPOINTS} table {ENDPOINTS}",
        )
        self.node.ip(f"-6 rule add fwmark {ENDPOINTS} table {ENDPOINTS}")

    def cable(self, name, to=WIRE):
        """Gives the node a link of this name, down, whose other end is on the wire or the LAN."""
        configure(
            self.peer,
            f"link add far-{name} type veth peer name {name} netns {self.node.path}",
            f"link set far-{name} master {to} up",
        )

    def pod(self, kind=Pod):
        """A new sandbox on the node; kind is Pod or NamedPod."""
        return self.enter_context(kind(self.node, network=self.network))

    def _join_lan(self, name, addresses):
        made = self.enter_context(nsfd.Netns())
        made.run("sysctl", "-w", "net.ipv6.conf.default.accept_ra=0")  # its routes are static
        configure(
            self.peer,
            f"link add far-{name} type veth peer name {UPLINK} netns {made.path}",
            f"link set far-{name} master {LAN} up",
        )
        configure(
            made,
            "link set lo up",
            *_addresses(UPLINK, addresses, (24, 64)),
            f"address add fe80::{addresses[1].rpartition(':')[2]}/64 dev {UPLINK} nodad",
            *(f"route add default via {router}" for router in ROUTER),
        )
        settle_links(self.peer)
        self.peer.run("sysctl", "-w", *FORWARDING)
        return made

    @functools.cached_property
    def host(self):
        """Another host on the LAN. It reaches the node's pods by the router."""
        return self._join_lan("host", HOST)

    @functools.cached_property
    def second_node(self):
        """The nodes route to each other's pods directly."""
        second = self._join_lan("second", SECOND_NODE)
        second.run("sysctl", "-w", *FORWARDING)
        for family in 0, 1:
            configure(
                second,
                f"route add {POD_NETWORKS[family]} via {NODE[family]}",
                f"address add {SERVICE[family]} dev lo",
            )
            self.peer.ip(f"route add {SECOND_POD[family]} via {SECOND_NODE[family]}")
            behind = SECOND_POD[family], SERVICES[family]
            configure(self.node, *(f"route add {to} via {SECOND_NODE[family]}" for to in behind))
        return second

    @functools.cached_property
    def second_pod(self):
        pod = self.enter_context(nsfd.Netns())
        pod.addresses = add_pod_network(pod, self.second_node, "calico", SECOND_POD)
        return pod
