# SPDX-License-Identifier: Apache-2.0
"""The networks around netclaim as a user has them, made of network namespaces.

    peer                      node                      pod
    router ──── veth ──── uplink0 (default routes)
                          podN ─────── veth ─────── eth0 (default routes)
    wire (bridge) ─ veth ─ the links of cable(), which netclaim gives to pods

The pod's network is that of Cilium: eth0 has a host address of each family and default routes
by the node, which forwards. The peer is the node's router, and a host on the devices' network.
"""

import contextlib
import functools
import itertools
import os
import subprocess

import netns
import nsfd

UPLINK = "uplink0"
# Each pair is an IPv4 and an IPv6 address.
ROUTER = ("192.0.2.1", "2001:db8:1::1")
NODE = ("192.0.2.10", "2001:db8:1::10")
POD_GATEWAY = ("10.244.0.1", "fd00:244::1")
POD_NETWORKS = ("10.244.0.0/16", "fd00:244::/64")
WIRE = "wire"
PEER = ("10.8.0.1", "fd00:8::1")  # on the wire, in a /24 and a /64
OUTSIDE = ("198.51.100.7", "2001:db8:ff::7")  # the peer again: only a default route leads there

POD_LINKS = {"lo", "eth0"}
FIRST_INDEX = 1_000_000  # of the pairs of eth0: above those of all other links

_pod_numbers = itertools.count()


def configure(namespace, *commands):
    """Runs commands of ip(8) in a namespace, in one process: in the VM each start is slow."""
    done = subprocess.run(
        ["nsenter", f"--net={namespace.path}", "ip", "-batch", "-"],
        input="\n".join(commands) + "\n",
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, f"{commands}: {done.stderr}"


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


def add_pod_network(pod, node=None):
    """Does what the cluster's network plugin does for a sandbox. Returns eth0's addresses."""
    node = node or _spare_node(os.getpid())
    number = next(_pod_numbers) % (250 * 250)
    own = (f"10.244.{1 + number // 250}.{1 + number % 250}", f"fd00:244::1:{number:x}")
    end = f"pod{number}"
    # Cilium makes the pair on the node, so no link that moves into the pod has the index of eth0.
    index = FIRST_INDEX + 2 * number
    configure(
        node,
        f"link add {end} index {index} type veth peer name eth0 index {index + 1} netns {pod.path}",
        *_addresses(end, POD_GATEWAY, (32, 128)),
        f"address add fe80::1/64 dev {end} nodad",  # for neighbor discovery when it forwards
        *(f"route add {address} dev {end}" for address in own),
    )
    configure(
        pod,
        "link set lo up",
        *_addresses("eth0", own, (32, 128)),
        "address add fe80::2/64 dev eth0 nodad",
        *(f"route add {gateway} dev eth0" for gateway in POD_GATEWAY),
        *(f"route add default via {gateway} dev eth0" for gateway in POD_GATEWAY),
        "link show eth0",  # has the kernel update the link's state now, not up to a second later
    )
    return own


class Pod(nsfd.Netns):
    """A sandbox with eth0 and default routes, which exists as long as its descriptor."""

    def __init__(self, node=None, of_user=False):
        super().__init__(of_user)
        self.addresses = add_pod_network(self, node)


class NamedPod(netns.Netns):
    """The same in /run/netns, where nrihookd and netclaim-run look for namespaces."""

    def __init__(self, node=None):
        super().__init__()
        self.addresses = add_pod_network(self, node)


def reaches(namespace, address):
    """Whether one ping from this namespace is answered within a second."""
    ping = ["nsenter", f"--net={namespace.path}", "/bin/busybox", "ping", "-c1", "-W1", address]
    return subprocess.run(ping, capture_output=True, check=False).returncode == 0


class World(contextlib.ExitStack):
    """A node, its peer and any number of pods. All of them end with the `with` statement."""

    def __init__(self):
        super().__init__()
        self.node = self.enter_context(nsfd.Netns())
        self.peer = self.enter_context(nsfd.Netns())
        configure(
            self.peer,
            "link set lo up",
            *(f"address add {address} dev lo" for address in OUTSIDE),
            f"link add router type veth peer name {UPLINK} netns {self.node.path}",
            *_addresses("router", ROUTER, (24, 64)),
            "address add fe80::1/64 dev router nodad",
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
        self.node.run("sysctl", "-w", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")

    def cable(self, name):
        """Gives the node a link of this name, down, whose other end is on the wire."""
        configure(
            self.peer,
            f"link add far-{name} type veth peer name {name} netns {self.node.path}",
            f"link set far-{name} master {WIRE} up",
        )

    def pod(self, kind=Pod):
        """A new sandbox on the node; kind is Pod or NamedPod."""
        return self.enter_context(kind(self.node))
