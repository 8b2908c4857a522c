# SPDX-License-Identifier: Apache-2.0
"""What the rules for answers add to an attach, and take of throughput and memory.

A pod with default settings takes turns with one that has `plain`, and so no such rules.
"""

import contextlib
import re
import types
from collections import defaultdict
from pathlib import Path

import netclaim as nc
import nsfd
from children_measures import PARENT, ip, pause
from datagrams import call_from_many, udp_socket
from filter_measures import OWN, PEER, gigabits, node_with
from lan_measures import HOST
from report import median
from world import add_pod_network

LAN, APART = "the node's LAN with its router", "no router, no overlap"
ADDRESSES = {LAN: OWN, APART: "172.21.0.2"}
PEERS = 100_000
PLAIN = {"plain": True, "default": False}


@contextlib.contextmanager
def pod_at(node, address, is_plain=False):
    """Yields a new namespace with eth0, and the nanoseconds of RunPodSandbox."""
    parameters = {"podIfName": "net%d", "interface": {"addresses": [f"{address}/24"]}}
    parameters["interface"]["plain"] = is_plain
    claim = node.claim(f"{PARENT}-0", config=[nc.opaque(parameters)])
    path = node.netns("pod")
    with open(path, "rb") as inside:
        pod = types.SimpleNamespace(path=path, fd=inside.fileno())
        pod.entered = lambda: nsfd.Netns.entered(pod)
        add_pod_network(pod, HOST, "calico")
        claim.prepare()
        pause()
        yield pod, claim.run(path)
    claim.stop(path)
    claim.unprepare()
    node.wait_status_written()
    node.end_netns(path)


def kernel_kib():
    found = re.findall(r"(?:SUnreclaim|VmallocUsed): +(\d+)", Path("/proc/meminfo").read_text())
    return sum(map(int, found))


def memory_of_peers(pod, peer):
    rows, before = [], kernel_kib()
    with udp_socket(pod) as server:
        for turn in 1, 2:
            call_from_many(peer, server, OWN, PEERS)
            rows.append([f"{turn * PEERS:,}", kernel_kib() - before])
    return rows


def answers(report, chosen):
    figures = defaultdict(lambda: defaultdict(list))
    with contextlib.ExitStack() as stack:
        peer = stack.enter_context(nsfd.Netns())
        ip(f"link add {PARENT} up type veth peer name wire netns {peer.path}")
        stack.callback(ip, f"link delete {PARENT}")
        peer.ip(f"address add {PEER}/24 dev wire")
        peer.ip("link set wire up")
        ip(f"address add 172.20.0.10/24 dev {PARENT}")
        ip(f"route add default via {PEER}")
        node = stack.enter_context(node_with({}, chosen.dir))
        for _ in range(min(chosen.reps, 60)):
            for network, address in ADDRESSES.items():
                for name, is_plain in PLAIN.items():
                    with pod_at(node, address, is_plain) as (pod, took):
                        figures[f"RunPodSandbox, {network}, ms"][name].append(took / 1e6)
                        if network == LAN:
                            figures["TCP, Gbit/s"][name].append(gigabits(pod.path, peer))
        with pod_at(node, OWN) as (pod, _):
            memory = memory_of_peers(pod, peer)
    medians = {what: [median(of[name]) for name in PLAIN] for what, of in figures.items()}
    rows = [[what, old, new, new - old, new / old] for what, (old, new) in medians.items()]
    report.table("answers", "Rules for answers", ["", *PLAIN, "more", "ratio"], rows)
    report.table("answers_memory", "UDP peers of one pod", ["peers", "kernel's KiB"], memory)
