# SPDX-License-Identifier: Apache-2.0
"""The parent of many pods is deleted and created again: once, and all the time."""

import subprocess
import time

import netclaim as nc
from children_measures import PARENT, ip, node_with_children
from node import Sample
from procs import wait_for

PODS = 100
ROUNDS = 5
STORM_SECONDS = 10
DAMPER_SECONDS = 8  # until the manager has looked at a new parent for the last time


def create_parent():
    ip(f"link add {PARENT} type veth peer name wire")
    ip("link set wire up")
    ip(f"link set {PARENT} up")


def until_all_say(claims, status):
    """Nanoseconds until NetworkReady of each claim has this value."""
    began = time.monotonic_ns()
    for claim in claims:
        wait_for(lambda c=claim: c.status[0]["conditions"][1]["status"] == status, 30, "a status")
    return time.monotonic_ns() - began


def cost(node, name, action):
    """A row with what all daemons use meanwhile."""

    def totals():
        samples = [Sample(pid) for pid in node.pids().values()]
        switches, memory = sum(s.switches for s in samples), sum(s.anonymous for s in samples)
        return time.monotonic(), switches, sum(node.cpu().values()), memory

    before = totals()
    action()
    seconds, switches, cpu, memory = (b - a for a, b in zip(before, totals(), strict=True))
    return [name, switches / seconds, cpu / seconds / 1e7, memory]


def repeat(action, storms=1):
    end = time.monotonic() + storms * STORM_SECONDS
    while time.monotonic() < end:
        action()


def costs(node, claims, netns, chosen):
    def idle():
        time.sleep(chosen.idle)  # this is what is measured

    def flap_link():
        commands = f"link set {PARENT} down\nlink set {PARENT} up\n" * 20
        subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)

    def flap_in_pod():
        commands = "link set net1 down\nlink set net1 up\n" * 20
        command = ["nsenter", f"--net={netns}", "ip", "-batch", "-"]
        subprocess.run(command, input=commands, text=True, check=True)

    def recreate():
        ip(f"link delete {PARENT}")
        create_parent()

    time.sleep(DAMPER_SECONDS)
    rows = [cost(node, "idle", idle)]
    rows.append(cost(node, "a pod sets its link down and up", lambda: repeat(flap_in_pod)))
    ip(f"link delete {PARENT}")
    until_all_say(claims, "False")
    time.sleep(DAMPER_SECONDS)
    rows.append(cost(node, "idle, all are lost", idle))
    create_parent()
    rows.append(cost(node, "the parent is deleted and created", lambda: repeat(recreate)))
    rows.append(cost(node, "that goes on", lambda: repeat(recreate, 3)))
    wait_for(lambda: all(r["State"] == "attached" for r in node.rows()), 30, "the repairs")
    time.sleep(DAMPER_SECONDS)  # each repaired pod is inspected
    rows.append(cost(node, "the parent goes down and up", lambda: repeat(flap_link)))
    rows.append(cost(node, "that goes on, too", lambda: repeat(flap_link, 2)))
    return rows


def lost(report, chosen):
    deletions, reports, repairs, starts = [], [], [], 0
    with node_with_children(PODS, chosen.dir) as node:
        claims = []
        for i in range(PODS):
            parameters = {"podIfName": "net1", "ipv4Addr": f"172.20.0.{i + 1}/24"}
            claims.append(node.claim(f"{PARENT}-{i}", config=[nc.opaque(parameters)]))
            claims[-1].prepare()
            netns = node.netns(claims[-1].pod_uid)
            starts += claims[-1].run(netns)
        for _ in range(ROUNDS):
            until_all_say(claims, "True")
            began = time.monotonic_ns()
            ip(f"link delete {PARENT}")
            deletions.append(time.monotonic_ns() - began)
            reports.append(until_all_say(claims, "False"))
            create_parent()
            repairs.append(until_all_say(claims, "True"))
        rows = costs(node, claims, netns, chosen)
    first = f"RunPodSandbox of the {PODS} pods"
    times = [
        (first, [starts], None),
        ("bare: the deletion of their parent", deletions, None),
        ("from then until all statuses say so", reports, first),
        ("from its return until all say that they are ready", repairs, first),
    ]
    report.latencies("lost", f"{PODS} macvlan children lose their parent", times)
    columns = ["", "wake-ups/s", "CPU %", "more KiB"]
    report.table("lost_costs", f"All daemons, with {PODS} children", columns, rows)
