# SPDX-License-Identifier: Apache-2.0
"""A macvlan with an address: in the node's subnet, where other hosts are asked, and outside it.

The claims take turns with those of the last release, so that the machine's other work meets all.
"""

import contextlib
import json
import os
import subprocess
import time
import types
from collections import defaultdict

import netclaim as nc
import procs
import releases
from children_measures import PARENT, ip, pause
from node import Node, daemons_with
from world import add_pod_network

PLUGINS = "/usr/lib/cni"
SANDBOX_SECONDS = 0.1
OTHERS = 8  # claims that are prepared at the same time as the one that is timed
LAN = {"subnet": "192.0.2.0/24", "rangeStart": "192.0.2.100"}
FAR = [{"subnet": "172.20.0.0/24"}]
OUTSIDE = {"name": "outside", "ranges": FAR, "conflictDetection": False}
POOLS = [
    OUTSIDE,
    {"name": "lan", "ranges": [LAN]},
    {"name": "unasked", "ranges": [LAN], "conflictDetection": False},
    {"name": "by-device", "ranges": FAR},
]
HOST = types.SimpleNamespace(path=f"/proc/{os.getpid()}/ns/net")


@contextlib.contextmanager
def node_on_lan(directory, build, address_pools):
    with Node(directory=directory, build=build) as node:
        ifaces = [{"parentIfName": PARENT, "count": 1 + OTHERS}]
        pools = [{"name": "fast-net", "filter": {"deviceManagers": ["macvlan"]}}]
        config = nc.config({"macvlan": {"enabled": True, "ifaces": ifaces}}, pools)
        config["spec"]["addressPools"] = address_pools
        node.configure(config)
        node.daemon_names = daemons_with("dmgr-macvlan")
        node.start()
        node.pod = node.netns("pod")
        add_pod_network(types.SimpleNamespace(path=node.pod), HOST, "calico")
        yield node


def claim_of(node, pool, child=0):
    parameters = {"podIfName": "net1", "interface": {"addressPool": pool}}
    return node.claim(f"{PARENT}-{child}", config=[nc.opaque(parameters)])


def calls_of_a_start(node, pool):
    """Nanoseconds of the prepare, and of RunPodSandbox."""

    def life(_):
        claim = claim_of(node, pool)
        pause()
        took = claim.prepare(), claim.run(node.pod)
        claim.stop(node.pod)
        claim.unprepare()
        node.wait_status_written()
        return took

    return in_new_pod(node, life)


def start_of_a_pod(node, pool):
    return sum(calls_of_a_start(node, pool))


def prepare_behind(node, pool):
    """Nanoseconds of a prepare outside the node's subnets, which arrives after those of others."""
    claims = [claim_of(node, pool, 1 + i) for i in range(OTHERS)] + [claim_of(node, "outside")]
    pause()
    *_, took = node.kubelet_peer.ask("prepare", *(word for c in claims for word in c.words))
    for claim in claims:
        claim.unprepare()
    node.wait_status_written()
    return took


def life_with_sandbox(node):
    """Nanoseconds of the calls for the README's network. Those of the end have no pauses."""
    claim = node.claim("lan-0")
    pause()
    took = {"prepare": claim.prepare()}
    time.sleep(SANDBOX_SECONDS)
    took["RunPodSandbox"] = claim.run(node.pod)
    time.sleep(SANDBOX_SECONDS)
    for name, event in ("StopPodSandbox", "stop"), ("RemovePodSandbox", "remove"):
        took[name] = node.tell(event, claim.pod_uid, claim.sandbox, node.pod)
    took["unprepare"] = claim.unprepare()
    node.wait_status_written()
    return took


def life_by_plugins(node):
    """Nanoseconds of ADD and DEL of Debian's macvlan with host-local."""
    ipam = {"type": "host-local", "dataDir": str(node.directory / "cni"), "ranges": [[LAN]]}
    network = {"cniVersion": "1.0.0", "name": "lan", "master": PARENT, "ipam": ipam}
    variables = {"CONTAINERID": "bench", "NETNS": str(node.pod), "IFNAME": "net1", "PATH": PLUGINS}

    def call(command):
        environment = {f"CNI_{k}": v for k, v in (variables | {"COMMAND": command}).items()}
        text, began = json.dumps(network).encode(), time.perf_counter_ns()
        subprocess.run(
            [f"{PLUGINS}/macvlan"], input=text, env=environment, check=True, capture_output=True
        )
        return time.perf_counter_ns() - began

    pause()
    time.sleep(SANDBOX_SECONDS)
    took = {"ADD": call("ADD")}
    time.sleep(SANDBOX_SECONDS)
    return took | {"DEL": call("DEL")}


def in_new_pod(node, life):
    """In a pod that has had an interface before, netclaim would find its earlier tables."""
    node.pod = node.netns("pod")
    add_pod_network(types.SimpleNamespace(path=node.pod), HOST, "calico")
    took = life(node)
    node.end_netns(node.pod)
    return took


@contextlib.contextmanager
def node_of_readme(directory, build, addresses):
    network = {"name": "lan", "parent": PARENT, "subnet": LAN["subnet"], "range": addresses}
    with Node(directory=directory, build=build) as node:
        node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
        node.daemon_names = daemons_with("dmgr-macvlan")
        node.start()
        yield node


def plugins(report, chosen):
    with parent_on_lan(), contextlib.ExitStack() as stack:
        ip(f"route add default via 192.0.2.1 dev {PARENT}")
        node = stack.enter_context(node_of_readme(chosen.dir, procs.BUILD, "192.0.2.200-219"))
        old_build = releases.last().build
        old = stack.enter_context(node_of_readme(chosen.dir, old_build, "192.0.2.220-239"))
        lives, old_lives = [], []
        for _ in range(min(chosen.reps, 100)):
            lives.append(in_new_pod(node, life_by_plugins) | in_new_pod(node, life_with_sandbox))
            old_lives.append(in_new_pod(old, life_with_sandbox))

    def sums(of, calls):
        return [sum(life[call] for call in calls) for life in of]

    def rows_of(command, together, *calls):
        base = f"{command} of macvlan and host-local"
        return [
            (base, sums(lives, [command]), None),
            (together, sums(lives, calls), base),
            *((f"  {call}", sums(lives, [call]), base) for call in calls),
            (f"the same with {releases.LAST}", sums(old_lives, calls), base),
        ]

    rows = rows_of("ADD", "prepare and RunPodSandbox, 100 ms apart", "prepare", "RunPodSandbox")
    report.latencies("lan_plugins", "The README's network; the ratio should be at most 0.5", rows)
    calls = "StopPodSandbox", "RemovePodSandbox", "unprepare"
    report.latencies("lan_end", "The pod's end", rows_of("DEL", "without a pause", *calls))


@contextlib.contextmanager
def parent_on_lan():
    ip(f"link add {PARENT} up type veth peer name wire")
    try:
        ip("link set wire up")
        ip(f"address add 192.0.2.10/24 dev {PARENT}")
        yield
    finally:
        ip(f"link delete {PARENT}")


def lan(report, chosen):
    version = releases.LAST
    old_build = releases.last().build
    times = defaultdict(list)
    with parent_on_lan(), contextlib.ExitStack() as stack:
        old = stack.enter_context(node_on_lan(chosen.dir, old_build, [OUTSIDE]))
        new = stack.enter_context(node_on_lan(chosen.dir, procs.BUILD, POOLS))
        for _ in range(min(chosen.reps, 100)):
            times["released"].append(start_of_a_pod(old, "outside"))
            for pool in POOLS:
                times[pool["name"]].append(start_of_a_pod(new, pool["name"]))
            for pool in "unasked", "lan":
                times["behind", pool].append(prepare_behind(new, pool))
    released, outside = f"outside, unasked, {version}", "outside, conflictDetection: false"
    rows = [
        (released, times["released"], None),
        (outside, times["outside"], released),
        ("in its subnet, conflictDetection: false", times["unasked"], outside),
        ("in its subnet", times["lan"], outside),
        ("outside the node's subnets", times["by-device"], outside),
    ]
    report.latencies("lan", "Prepare and RunPodSandbox of a macvlan with an address", rows)
    quiet = f"behind {OTHERS} claims that ask no one"
    rows = [
        (quiet, times["behind", "unasked"], None),
        (f"behind {OTHERS} claims that ask", times["behind", "lan"], quiet),
    ]
    report.latencies("lan_others", "A prepare outside the node's subnets", rows)
