# SPDX-License-Identifier: Apache-2.0
"""What a pod waits for, beside the last release: with a real API server, VFs of a made-up sysfs,
and pauses in which the daemons sleep and trim their heaps. The two builds take turns."""

import contextlib
import os
import pathlib
import random
import socket
import statistics
import subprocess
import tempfile
import time
import types
import uuid
from collections import defaultdict

import fake_runtime
import netclaim as nc
import nri_wire
import procs
import releases
from children_measures import IFLA_NET_NS_PID, PARENT, ip
from claims_measures import ApiClaim
from cluster_measures import Running, make_claims, source_of
from lan_measures import HOST, OUTSIDE, calls_of_a_start, node_on_lan
from node import Node, Sample, cpu_of_all, journaled, kind_of_link
from options_measures import link, number
from report import median
from sysfs_tree import SysfsTree
from world import add_pod_network

SLOT_SECONDS, JITTER_SECONDS = 0.1, 0.02  # three slots are more than a daemon rests before a trim
REST_SECONDS = 1
IDLE_SECONDS, IDLE_NS = 2, 120e6  # a node that computes less in that time only watches its pods
PER_ADAPTER = 125
CALLS = ("prepare", "RunPodSandbox", "StopPodSandbox", "unprepare")
# Their times gather at two or three ticks of the timer, between which a median jumps.
MOVES = ("RunPodSandbox", "StopPodSandbox", "the four calls back to back")
ABOVE_KERNEL = "RunPodSandbox, less the bare move"
IN_A_ROW, LIFE_CPU = "the four calls back to back", "the CPU of a claim's life"
FIRST_START = "first start with {:,} devices, until the kubelet has its answer"
MACVLAN = "a macvlan's start"
RESTART, RESTART_CPU = "restart, until a new pod has its device", "the CPU of that restart"
MEMORY = "anonymous memory of the full node, KiB"
BARE_LINK = "bare0"


def address_of(index):
    adapter, own = divmod(index, PER_ADAPTER)
    return f"0000:{adapter + 1:02x}:{own // 8 + 1:02x}.{own % 8}"


def device_of(index):
    return address_of(index).replace(":", "-").replace(".", "-")


@contextlib.contextmanager
def functions(count):
    """Yields a sysfs with so many, and a prefix of their links' names that no other one has."""
    prefix = f"f{uuid.uuid4().hex[:4]}"
    with tempfile.TemporaryDirectory(prefix="netclaim-bench-", dir="/dev/shm") as root:
        tree = SysfsTree(pathlib.Path(root, "sys"))
        for index in range(count):
            adapter, own = divmod(index, PER_ADAPTER)
            port = f"0000:{adapter + 1:02x}:00.0"
            if own == 0:
                n = min(PER_ADAPTER, count - index)
                tree.pf(port, f"{prefix}p{adapter}", n, numvfs=n)
            tree.vf(port, own, address_of(index), f"{prefix}v{index}")
        group, kind = random.randrange(1, 1 << 24), kind_of_link()
        batch = "".join(f"link add {prefix}v{i} group {group} type {kind}\n" for i in range(count))
        subprocess.run(["ip", "-batch", "-"], input=batch, text=True, check=True)
        try:
            yield tree, prefix
        finally:
            subprocess.run(
                ["ip", "link", "delete", "group", str(group)], capture_output=True, check=False
            )


@contextlib.contextmanager
def cluster_node(running, directory, build, count):
    """Its daemons are not started yet."""
    netclaim = running.netclaim()
    with (
        functions(count) as (tree, prefix),
        Node(
            directory=directory, source=source_of(netclaim), sysfs_root=tree.path, build=build
        ) as node,
    ):
        netclaim.create_config(node.managers, node.pools)
        node.netclaim, node.n_claims = netclaim, 0
        node.hide_link = lambda n: tree.remove_netdev(address_of(n), f"{prefix}v{n}")
        yield node


def claims_of(node, count, device):
    """device: returns the index of the function for the number of a claim."""
    made = make_claims(node.netclaim, count, lambda n: device_of(device(n)), node.n_claims, 1, True)
    node.n_claims += count
    return [ApiClaim(node, node.netclaim, claim) for claim in made]


def in_a_slot(call, *words):
    time.sleep(SLOT_SECONDS + random.uniform(0, JITTER_SECONDS))
    return call(*words)


def new_pod(node):
    netns = node.netns(uuid.uuid4().hex)
    add_pod_network(types.SimpleNamespace(path=netns), HOST, "calico")
    return netns


def lives(times, nodes, count):
    """nodes: by build. The bare kernel takes the third slot of each call."""
    claims = {build: claims_of(node, count, lambda _: 0) for build, node in nodes.items()}
    any_node = next(iter(nodes.values()))
    ip(f"link add {BARE_LINK} index 900000 type {kind_of_link()}")
    back = link(socket.if_nametoindex(BARE_LINK), (IFLA_NET_NS_PID, number(os.getpid())))
    for turn in range(count):
        pods = {build: new_pod(node) for build, node in nodes.items()}
        other = new_pod(any_node)
        bare = {
            "RunPodSandbox": lambda to=other: any_node.bare.ask("attach", BARE_LINK, to, BARE_LINK)[
                1
            ],
            "StopPodSandbox": lambda to=other: any_node.bare.time("requests", to, back),
        }
        for name in CALLS:
            for build in random.sample(list(nodes), len(nodes)):
                claim = claims[build][turn]
                call = {"prepare": claim.prepare, "unprepare": claim.unprepare}.get(name)
                moves = claim.run if name == "RunPodSandbox" else claim.stop
                took = in_a_slot(call) if call else in_a_slot(moves, pods[build])
                times[name][build].append(took)
            times[name]["bare"].append(in_a_slot(bare.get(name, lambda: 0)))
        for build, node in nodes.items():
            node.end_netns(pods[build])
        any_node.end_netns(other)
    ip(f"link delete {BARE_LINK}")


def lives_in_a_row(times, nodes, count):
    """Work that a call leaves for later is in the next call's time here."""
    claims = {build: claims_of(node, count, lambda _: 0) for build, node in nodes.items()}
    for turn in range(count):
        for build in random.sample(list(nodes), len(nodes)):
            node, claim, pod = nodes[build], claims[build][turn], new_pod(nodes[build])
            before, took = cpu_of_all(node), in_a_slot(claim.prepare)
            began = time.monotonic_ns()
            claim.run(pod)
            claim.stop(pod)
            claim.unprepare()
            times[IN_A_ROW][build].append(took + time.monotonic_ns() - began)
            times[LIFE_CPU][build].append(in_a_slot(cpu_of_all, node) - before)
            node.end_netns(pod)


def paced(times, chosen, running, directory, builds):
    with contextlib.ExitStack() as stack:
        nodes = {b: stack.enter_context(cluster_node(running, directory, b, 4)) for b in builds}
        for node in nodes.values():
            node.start()
        lives(times, nodes, min(chosen.reps, 100))
        lives_in_a_row(times, nodes, min(chosen.reps, 100))


def first_starts(times, chosen, running, directory, builds):
    for count, most in (8, 15), (chosen.many * 11 // 10, 5):
        for build in builds * min(chosen.starts, most):
            with cluster_node(running, directory, build, count) as node:
                times[FIRST_START.format(count)][build].append(in_a_slot(node.start)[1])


def macvlans(times, chosen, builds):
    ip(f"link add {PARENT} up type veth peer name wire")
    ip("link set wire up")
    with contextlib.ExitStack() as stack:
        stack.callback(ip, f"link delete {PARENT}")
        nodes = {b: stack.enter_context(node_on_lan(chosen.dir, b, [OUTSIDE])) for b in builds}
        for build in builds * min(chosen.reps, 40):
            prepare, run = in_a_slot(calls_of_a_start, nodes[build], "outside")
            times[MACVLAN][build].append(prepare + run)
            times["its RunPodSandbox"][build].append(run)


def restart(node, pods, claim):
    """Returns the nanoseconds until the claim's pod has its device, and those that all daemons have
    computed until each running pod has been checked."""
    netns = node.netns(claim.pod_uid)
    pod = fake_runtime.pod(uuid.uuid4().hex * 2, netns, claim.pod_uid)
    runtime = fake_runtime.Runtime(node.nri_socket, timeout=30).listen()
    node.kubelet_peer.send("register", node.kubelet_dir, nc.DRIVER)
    began = time.monotonic_ns()
    for name in node.daemon_names:
        node.daemons[name] = node.procs.start(*node.command(name))
    plugin = runtime.accept()
    plugin.synchronize(pods)
    node.kubelet_peer.answer()
    claim.prepare()
    plugin.event(nri_wire.RUN, pod)
    took = time.monotonic_ns() - began
    descriptors = f"/proc/{node.daemons['statd'].pid}/fd"
    procs.wait_for(lambda: len(os.listdir(descriptors)) > len(pods), 60, "all namespaces")
    before, spent = None, cpu_of_all(node)
    while before is None or spent - before > IDLE_NS:  # the running pods have their turns slowly
        time.sleep(IDLE_SECONDS)
        before, spent = spent, cpu_of_all(node)
    assert sum(row["State"] == "attached" for row in node.rows()) == len(pods) + 1
    plugin.event(nri_wire.STOP, pod)
    claim.unprepare()
    runtime.stop()
    node.end_netns(netns)
    return took, spent


def full_node(times, chosen, running, directory, build):
    with cluster_node(running, directory, build, chosen.many + 1) as node:
        node.start()
        pods = []
        for index, claim in enumerate(claims_of(node, chosen.many, lambda n: n)):
            netns = node.netns(claim.pod_uid)
            claim.prepare()
            claim.run(netns)
            node.hide_link(index)  # sysfs shows only the links of its own namespace
            pods.append(fake_runtime.pod(claim.sandbox, netns, claim.pod_uid))
        node.wait_status_written()
        time.sleep(REST_SECONDS)
        times[MEMORY][build].append(sum(Sample(pid).anonymous for pid in node.pids().values()))
        for claim in claims_of(node, chosen.restores, lambda _: chosen.many):
            node.stop()
            took, spent = restart(node, pods, claim)
            times[RESTART][build].append(took)
            times[RESTART_CPU][build].append(spent)


def calls(report, chosen):
    builds = old, new = releases.last().build, procs.BUILD
    times = defaultdict(lambda: defaultdict(list))
    macvlans(times, chosen, builds)
    with Running() as running, journaled(chosen.dir) as directory:
        if running:
            paced(times, chosen, running, directory, builds)
            first_starts(times, chosen, running, directory, builds)
        for build in builds if running else ():
            print(f"{chosen.many} pods of {build}", flush=True)
            full_node(times, chosen, running, directory, build)
    rows = []
    for name, of in times.items():
        unit = 1 if name == MEMORY else 1e6
        middle = statistics.mean if name in MOVES else median
        before, now, bare = (middle(of[key] or [0]) / unit for key in (old, new, "bare"))
        rows.append([name, before, now, now / before, bare or None])
        if name == "RunPodSandbox":
            rows.append(
                [ABOVE_KERNEL, before - bare, now - bare, (now - bare) / (before - bare), None]
            )
    columns = ["ms", releases.LAST, "this build", "ratio", "the bare move"]
    report.table(
        "calls",
        f"Medians (means of the moves) beside the last release; a full node has {chosen.many} pods",
        columns,
        rows,
    )
