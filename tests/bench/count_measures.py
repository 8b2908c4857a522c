# SPDX-License-Identifier: Apache-2.0
"""What the daemons do for each call of a plain claim, as strace sees it.

A call ends with its answer, but StopPodSandbox only when the device has left the pod.

A daemon's timer may add to one life of a pod, so a figure is the least of several."""

import contextlib
import re
import shutil
import signal
import time

import procs
from calls_measures import CALLS, device_of, functions, new_pod
from children_measures import PARENT, ip
from lan_measures import OUTSIDE, claim_of, node_on_lan
from node import Node, family

LIVES, DETACHED = 5, "devices detached from a sandbox"
COUNTED = {
    "messages": re.compile(r"send(msg|to)\(\d+<UNIX"),
    "netlink requests": re.compile(r"send(msg|to)\(\d+<NETLINK"),
    "files opened": re.compile(r"open(at2?)?\("),
    "system calls": re.compile(r"\w+\("),
}


@contextlib.contextmanager
def traced(node):
    """Yields a list, which afterwards has the time and the text of each system call."""
    path, calls = node.root / "trace", []
    pids = [each.name for pid in node.pids().values() for each in family(pid)]
    words = ["-f", "-ttt", "-yy", "-s0", "-o", path, *(f"-p{pid}" for pid in pids)]
    strace = node.procs.start(shutil.which("strace"), *words, name="strace")
    for pid in pids:
        if strace.wait_log(rf"Process {pid} attached|(PTRACE_SEIZE, {pid}\))")[1]:
            # A child may end after the listing, as dmgr-sriov's does just after the start.
            assert procs.state_of(pid) in "XZ", f"strace cannot attach to the living process {pid}"
    yield calls
    strace.expected = True
    strace.signal(signal.SIGINT)
    strace.wait_exit()
    for line in path.read_text().splitlines():
        _, moment, text = line.split(maxsplit=2)
        calls.append((float(moment), text))


def count_lives(node, new_claim):
    """Returns the counts of each call."""
    spans, statd = {name: [] for name in CALLS}, node.daemons["statd"]
    with traced(node) as calls:
        for life in range(LIVES):
            claim, pod = new_claim(), new_pod(node)
            steps = (
                (claim.prepare, ()),
                (claim.run, (pod,)),
                (claim.stop, (pod,)),
                (claim.unprepare, ()),
            )
            for name, (step, words) in zip(CALLS, steps, strict=True):
                began = time.time()
                step(*words)
                if name == "StopPodSandbox":
                    procs.wait_for(lambda n=life: statd.log.count(DETACHED) > n, 10, "the detach")
                spans[name].append((began, time.time()))
            node.wait_status_written()
            node.end_netns(pod)

    def count(pattern, began, ended):
        return sum(began <= moment <= ended and bool(pattern.match(text)) for moment, text in calls)

    return {
        name: [min(count(pattern, *span) for span in spans[name]) for pattern in COUNTED.values()]
        for name in CALLS
    }


def counts(report, chosen):
    with functions(1) as (tree, _), Node(directory=chosen.dir, sysfs_root=tree.path) as node:
        node.start()
        of_kind = {"function": count_lives(node, lambda: node.claim(device_of(0)))}
    ip(f"link add {PARENT} up type veth peer name wire")
    ip("link set wire up")
    with node_on_lan(chosen.dir, procs.BUILD, [OUTSIDE]) as node:
        of_kind["macvlan"] = count_lives(node, lambda: claim_of(node, "outside"))
    ip(f"link delete {PARENT}")
    rows = [[f"{kind} {name}", *row] for kind, of in of_kind.items() for name, row in of.items()]
    report.table("counts", "Each call, with claims as files", ["call", *COUNTED], rows)
