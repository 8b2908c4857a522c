# SPDX-License-Identifier: Apache-2.0
"""Packet filters on a macvlan: what they add to an attach, and take of TCP's throughput."""

import contextlib
import os
import socket
import threading
import time
from collections import defaultdict

import netclaim as nc
import nsfd
import procs
import releases
from children_measures import PARENT, ip, pause
from node import Node, Sample, daemons_with
from report import median

OWN, PEER, PORT = "172.20.0.2", "172.20.0.1", 5201
CHUNK, TRANSFER_SECONDS = 1 << 20, 0.25


def blocks(count):
    """None of them touches another, so each is an interval of its own."""
    return [{"ipBlock": {"cidr": f"10.{n // 100}.{n % 100 * 2}.0/24"}} for n in range(count)]


def twenty_rules():
    """Ten each way. Only the last one allows the connection that is measured."""

    def rules(peers):
        others = [{peers: blocks(3), "ports": [{"port": 1000 + n}]} for n in range(9)]
        return [*others, {peers: [{"ipBlock": {"cidr": f"{PEER}/32"}}], "ports": [{"port": PORT}]}]

    return {"ingress": rules("from"), "egress": rules("to")}


GUARDED = "20 rules and antiSpoofing"
FILTERS = {
    "none": {},
    "20 rules": twenty_rules(),
    GUARDED: twenty_rules() | {"antiSpoofing": True},
    "1,000 blocks": {"ingress": [{"from": blocks(1000)}]},
    "10,000 blocks": {"ingress": [{"from": blocks(10000)}]},
}


@contextlib.contextmanager
def node_with(fields, directory, build=procs.BUILD):
    with Node(directory=directory, build=build) as node:
        ifaces = [{"parentIfName": PARENT, "count": 1}]
        pools = [{"name": "fast-net", "filter": {"deviceManagers": ["macvlan"]}} | fields]
        node.configure(nc.config({"macvlan": {"enabled": True, "ifaces": ifaces}}, pools))
        node.daemon_names = daemons_with("dmgr-macvlan")
        node.start()
        yield node


@contextlib.contextmanager
def running_pod(node):
    """Yields its namespace, which is new, and the nanoseconds of RunPodSandbox."""
    parameters = {"podIfName": "net1", "interface": {"addresses": [f"{OWN}/24"]}}
    claim = node.claim(f"{PARENT}-0", config=[nc.opaque(parameters)])
    netns = node.netns("pod")
    claim.prepare()
    pause()
    yield netns, claim.run(netns)
    claim.stop(netns)
    claim.unprepare()
    node.wait_status_written()
    node.end_netns(netns)


def socket_in(netns):
    with nsfd.entered(netns):
        return socket.socket()


def gigabits(netns, peer):
    """Per second, of one TCP connection from the pod. Each end has a processor."""

    def receive(accepted):
        os.sched_setaffinity(0, {processors[-1]})
        while accepted.recv_into(room, CHUNK, socket.MSG_TRUNC):
            pass

    processors, room, sent = sorted(os.sched_getaffinity(0)), bytearray(CHUNK), 0
    with peer.entered():
        listener = socket.create_server((PEER, PORT))
    with listener, socket_in(netns) as sender:
        sender.connect((PEER, PORT))
        with listener.accept()[0] as accepted:
            receiver = threading.Thread(target=receive, args=(accepted,))
            receiver.start()
            os.sched_setaffinity(0, {processors[0]})
            began = time.monotonic()
            while (took := time.monotonic() - began) < TRANSFER_SECONDS:
                sent += sender.send(room)
            os.sched_setaffinity(0, processors)
            sender.shutdown(socket.SHUT_WR)
            receiver.join()
    return sent * 8 / took / 1e9


def filters(report, chosen):
    released = {name: f"{name}, {releases.LAST}" for name in ("none", GUARDED)}
    times, rates = defaultdict(list), defaultdict(list)
    with contextlib.ExitStack() as stack:
        peer = stack.enter_context(nsfd.Netns())
        ip(f"link add {PARENT} up type veth peer name wire netns {peer.path}")
        stack.callback(ip, f"link delete {PARENT}")
        peer.ip(f"address add {PEER}/24 dev wire")
        peer.ip("link set wire up")
        old_build = releases.last().build
        nodes = {
            old: stack.enter_context(node_with(FILTERS[name], chosen.dir, old_build))
            for name, old in released.items()
        }
        nodes |= {n: stack.enter_context(node_with(f, chosen.dir)) for n, f in FILTERS.items()}
        for _ in range(min(chosen.reps, 40)):
            for name, node in nodes.items():
                with running_pod(node) as (netns, took):
                    times[name].append(took)
                    if name == "none" or "rules" in name:
                        rates[name].append(gigabits(netns, peer))
        memory = [[name, Sample(nodes[name].pids()["netnsd"]).anonymous] for name in nodes]
    beside = dict.fromkeys(released.values()) | released
    rows = [(name, values, beside.get(name, "none")) for name, values in times.items()]
    report.latencies("filters", "RunPodSandbox of a macvlan with an address, by its filter", rows)
    rows = [[n, median(v), median(v) / median(rates["none"])] for n, v in rates.items()]
    report.table("filters_tcp", "One TCP connection", ["filter", "Gbit/s", "ratio"], rows)
    report.table("filters_memory", "netnsd afterwards", ["filter", "anonymous KiB"], memory)
