# SPDX-License-Identifier: Apache-2.0
"""The node of many pods gets an address, and loses it again."""

import contextlib
import ctypes
import socket
import time

import netclaim as nc
from calls_measures import new_pod
from children_measures import PARENT, ip, node_with_children
from lost_measures import PODS, ROUNDS, cost, repeat
from nsfd import CLONE_NEWNET

RTMGRP_IPV4_RULE = 0x80
REST_SECONDS = 2
VIRTUAL = "192.0.2.40"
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


def until_all_follow(namespaces, change):
    """Nanoseconds until each pod has added or deleted a rule for the address."""
    time.sleep(REST_SECONDS)
    with contextlib.ExitStack() as stack:
        watches = [stack.enter_context(watch_rules(netns)) for netns in namespaces]
        began = time.monotonic_ns()
        ip(f"address {change} {VIRTUAL}/32 dev {PARENT}")
        for watch in watches:
            while socket.inet_aton(VIRTUAL) not in watch.recv(65536):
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
