# SPDX-License-Identifier: Apache-2.0
"""This build beside the last release. They take turns, so that the machine's other work meets
both."""

import contextlib
import os
import time
from collections import defaultdict

import fake_runtime
import procs
import releases
from claims_measures import Bench
from cluster_measures import Running, source_of
from measures import at_any_moment, settle
from node import Node, Sample, cpu_of_all, journaled
from report import median
from sysfs_tree import SysfsTree

TURNS = 4
FEW = 8
REST_SECONDS = 1  # after which a daemon has returned the memory of its work


def claims(figures, chosen, running, directory, build):
    count = max(1, chosen.claims // TURNS)
    netclaim = running.netclaim()
    with Node(count, directory, source_of(netclaim), build=build) as node:
        netclaim.create_config(node.managers, node.pools)
        node.start()
        bench = Bench(netclaim, node)
        for claim in bench.claims(count, of_template=True):
            figures["one GET of the claim, ms"].append(at_any_moment(bench.read, claim) / 1e6)
            figures["prepare, ms"].append(at_any_moment(claim.prepare) / 1e6)
            figures["unprepare, ms"].append(at_any_moment(claim.unprepare) / 1e6)
            settle(node)  # the link is deleted after the answer
        bench.api.close()


def anonymous(node):
    settle(node, REST_SECONDS)
    return sum(Sample(pid).anonymous for pid in node.pids().values())


def few_devices(figures, chosen, build):
    with Node(FEW, chosen.dir, build=build) as node:
        node.start()
        figures[f"anonymous with {FEW} devices, KiB"].append(anonymous(node))


def full_node(figures, chosen, build):
    with Node(chosen.many, chosen.dir, build=build) as node:
        node.start()
        pods = []
        for number in range(chosen.many):
            claim = node.claim(f"dummy{number}")
            path = node.netns(claim.pod_uid)
            claim.prepare()
            claim.run(path)
            pods.append(fake_runtime.pod(claim.sandbox, path, claim.pod_uid))
        node.wait_status_written()
        figures[f"anonymous with {chosen.many} pods, KiB"].append(anonymous(node))
        for _ in range(TURNS):
            node.stop()
            figures[f"restart with {chosen.many} pods, CPU ms"].append(restart(node, pods) / 1e6)


def restart(node, pods):
    """Returns the nanoseconds of all daemons and their children."""
    runtime = fake_runtime.Runtime(node.nri_socket).listen()
    for name in node.daemon_names:
        node.daemons[name] = node.procs.start(*node.command(name))
    runtime.accept().synchronize(pods)
    descriptors = f"/proc/{node.daemons['statd'].pid}/fd"
    procs.wait_for(lambda: len(os.listdir(descriptors)) > len(pods), 60, "all namespaces")
    settle(node, 0.2)
    spent = cpu_of_all(node)
    runtime.stop()
    return spent


def idle(figures_of, chosen, builds):
    """Both at the same time: they have nothing to do."""
    seconds = 6 * chosen.idle
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Node(FEW, chosen.dir, build=build)) for build in builds]
        for build, node in zip(builds, nodes, strict=True):
            node.start()
            node.sysfs_root = SysfsTree(node.root / "sys").path
            for name in "dmgr-sriov", "dmgr-rxqueue", "dmgr-macvlan":
                if (build / name).exists():  # an older release has fewer
                    node.daemons[name] = node.procs.start(*node.command(name))

        def switches():
            return [sum(Sample(pid).switches for pid in node.pids().values()) for node in nodes]

        time.sleep(2 * chosen.idle)  # until the pauses of the start have their final length
        before = switches()
        time.sleep(seconds)  # this is what is measured
        for build, first, last in zip(builds, before, switches(), strict=True):
            figures_of[build]["wake-ups a minute"].append((last - first) * 60 / seconds)


def release(report, chosen):
    version = releases.LAST
    builds = releases.last().build, procs.BUILD
    figures_of = {build: defaultdict(list) for build in builds}
    with Running() as running, journaled(chosen.dir) as directory:
        for build in builds * TURNS if running else ():
            print(f"claims of {build}", flush=True)
            claims(figures_of[build], chosen, running, directory, build)
    for build in builds * TURNS:
        few_devices(figures_of[build], chosen, build)
    for build in builds:
        print(f"{chosen.many} pods of {build}", flush=True)
        full_node(figures_of[build], chosen, build)
    idle(figures_of, chosen, builds)
    old, new = ({name: median(v) for name, v in figures_of[build].items()} for build in builds)
    rows = [
        [name, old[name], new[name], new[name] / old[name] if old[name] else None] for name in old
    ]
    title = f"Medians beside release {version}"
    report.table("release", title, ["", version, "this build", "ratio"], rows)
