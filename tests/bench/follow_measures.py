# SPDX-License-Identifier: Apache-2.0
"""The node of many pods gets an address, and loses it again."""

import contextlib
import ctypes
import socket
import subprocess
import time

import netclaim as nc
from calls_measures import new_pod
from children_measures import PARENT, ip, node_with_children
from lost_measures import PODS, ROUNDS, cost, repeat
from nsfd import CLONE_NEWNET
from procs import BUILD

RTMGRP_IPV4_RULE = 0x80
REST_SECONDS = 2
VIRTUAL = "192.0.2.40"
LEARNT_ROUTES = 100_000
LEARNT_ROUNDS = 7
LIBC = ctypes.CDLL(None)


def watch_rules(netns):
    """A socket that gets the changes of the namespace's rules."""
    with open("/proc/thread-self/ns/net", "rb") as own, open(netns, "rb") as other:
        assert LIBC.setns(other.fileno(), CLONE_NEWNET) == 0
        watch = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE)
        assert LIBC.setns(own.fileno(), CLONE_NEWNET) == 0
    watch.bind((0, RTMGRP_IPV4_RULE))
    watch.settimeout(30)
    return watch


def until_all_follow(namespaces, change, address=VIRTUAL):
    """Nanoseconds until each pod has added or deleted a rule for the address."""
    time.sleep(REST_SECONDS)
    with contextlib.ExitStack() as stack:
        watches = [stack.enter_context(watch_rules(netns)) for netns in namespaces]
        began = time.monotonic_ns()
        ip(f"address {change} {address}/32 dev {PARENT}")
        for watch in watches:
            while socket.inet_aton(address) not in watch.recv(65536):
                pass
        return time.monotonic_ns() - began


def flap_address():
    for change in "add", "del":
        ip(f"address {change} {VIRTUAL}/32 dev {PARENT}")


def follow(report, chosen):
    times, namespaces, starts = {"add": [], "del": []}, [], 0
    with node_with_children(PODS, chosen.dir) as node:
        ip(f"address add 192.0.2.10/24 dev {PARENT}")
        for i in range(PODS):
            parameters = {"podIfName": "net1", "ipv4Addr": f"192.0.2.{i + 100}/24"}
            claim = node.claim(f"{PARENT}-{i}", config=[nc.opaque(parameters)])
            claim.prepare()
            namespaces.append(new_pod(node))
            starts += claim.run(namespaces[-1])
        for change in [*times] * ROUNDS:
            times[change].append(until_all_follow(namespaces, change))
        time.sleep(REST_SECONDS)
        costs = [
            cost(node, "idle", lambda: time.sleep(chosen.idle)),
            cost(node, "the address comes and goes", lambda: repeat(flap_address)),
            cost(node, "that goes on", lambda: repeat(flap_address)),
        ]
    first = f"RunPodSandbox of the {PODS} pods"
    rows = [
        (first, [starts], None),
        ("until all have a rule for a new address of the node", times["add"], first),
        ("until all have lost that rule with the address", times["del"], first),
    ]
    report.latencies("follow", f"{PODS} pods in the subnet of their node", rows)
    columns = ["", "wake-ups/s", "CPU %", "more KiB"]
    report.table("follow_costs", f"All daemons, with {PODS} children", columns, costs)


def learn_routes(netns, gateway):
    """As a routing daemon does."""
    destinations = (f"{20 + (n >> 16)}.{n >> 8 & 255}.{n & 255}.0/24" for n in range(LEARNT_ROUTES))
    commands = "".join(f"route add {to} via {gateway} proto bird\n" for to in destinations)
    argv = ["nsenter", f"--net={netns}", "ip", "-batch", "-"]
    subprocess.run(argv, input=commands, text=True, check=True)


def time_of_diagnose(node, device, peer):
    argv = [BUILD / "statctl", "--runtime-dir", node.runtime_dir, "diagnose", device, peer]
    began = time.monotonic_ns()
    shown = subprocess.run(argv, capture_output=True, text=True, check=False).stdout
    assert "the pod has all routes" in shown and "nftables allow" in shown, shown
    return time.monotonic_ns() - began


def learnt(report, chosen):
    """Each pod is in a subnet of its own, so a new address of the node updates only one of them."""
    pods = {"no learnt route": "192.0.2", f"{LEARNT_ROUTES:,} learnt routes": "198.51.100"}
    times, namespaces = {name: [] for name in pods}, {}
    with node_with_children(len(pods), chosen.dir) as node:
        for i, (name, subnet) in enumerate(pods.items()):
            ip(f"address add {subnet}.10/24 dev {PARENT}")
            parameters = {"podIfName": "net1", "ipv4Addr": f"{subnet}.100/24"}
            claim = node.claim(f"{PARENT}-{i}", config=[nc.opaque(parameters)])
            claim.prepare()
            namespaces[name] = new_pod(node)
            claim.run(namespaces[name])
        learn_routes(namespaces[name], f"{subnet}.2")
        for change in ["add", "del"] * LEARNT_ROUNDS:
            for name, subnet in pods.items():
                times[name].append(until_all_follow([namespaces[name]], change, f"{subnet}.40"))
        diagnoses = {
            name: [
                time_of_diagnose(node, f"{PARENT}-{i}", f"{subnet}.2:80")
                for _ in range(LEARNT_ROUNDS)
            ]
            for i, (name, subnet) in enumerate(pods.items())
        }
    first = next(iter(pods))
    rows = [(name, times[name], None if name == first else first) for name in pods]
    report.latencies("learnt", "Until a pod has followed an address of its node", rows)
    rows = [(name, diagnoses[name], None if name == first else first) for name in pods]
    report.latencies("learnt_diagnose", "statctl diagnose of a connection", rows)
