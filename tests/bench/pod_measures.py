# SPDX-License-Identifier: Apache-2.0
"""How long pods take to run in the cluster of tests/local: without a second interface, with a
claim of netclaim, with one of a driver that does nothing, and with the macvlan plugin of CNI
chained in the pod network. The cases take turns in a random order."""

import collections
import contextlib
import json
import math
import os
import pathlib
import random
import statistics
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path += [str(HERE.parent / name) for name in ("lib", "compat", "cluster", "e2e", "local")]
import idle_driver  # noqa: E402
from procs import wait_for  # noqa: E402
from report import median  # noqa: E402

NETWORK = "/etc/cni/net.d/10-bridge.conflist"
PLAIN, CLAIM, PLUGIN = "without a claim", "with a claim", "with the macvlan plugin"
IDLE = "with an idle driver"
CASES = PLAIN, CLAIM, IDLE, PLUGIN
GOAL = 1.05  # of CLAIM to IDLE
MOST_ROUNDS = 4  # times --bursts, while the ratio's interval includes the goal
PODS = "/api/v1/namespaces/default/pods"
# by the beginning of a program's name
PARTS = {
    "netclaim": ("statd", "draplugind", "nrihookd", "netnsd", "dmgr-", "ipam-", "operatord"),
    "kubelets": ("kubelet",),
    "API server": ("kube-apiserver", "etcd"),
    "scheduler": ("kube-scheduler",),
    "controllers": ("kube-controller",),
}
REST = "runtimes, the rest"


def running(report, chosen):
    """In a process of its own, because the cluster takes that into another network namespace."""
    argv = [sys.executable, "-B", __file__, str(chosen.pods), str(chosen.bursts)]
    done = subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=True)
    rows, (measured, spent, memory) = [], json.loads(done.stdout)
    for count, cases in measured.items():
        for case, seconds in cases.items():
            more = None if case == PLAIN else median(seconds) - median(cases[PLAIN])
            figures = len(seconds), min(seconds), median(seconds), max(seconds), more
            rows.append([f"{count} {case}", *figures])
    title = "From creating pods on two nodes until all are Running"
    report.table("running", title, ["s", "n", "min", "median", "max", "more"], rows)
    mean, least, most = ratio_of(measured[str(chosen.pods)])
    columns = ["", "ratio", "95% from", "to", "goal"]
    title = "netclaim beside the driver that does nothing"
    report.table(
        "running-ratio", title, columns, [[f"{chosen.pods} pods", mean, least, most, GOAL]]
    )
    rows = [[part, *(median(spent[case][part]) for case in CASES)] for part in (*PARTS, REST)]
    title = f"Processor time until {chosen.pods} pods are Running"
    report.table("running-cpu", title, ["s", *CASES], rows)
    title = f"Memory of the chart's pods, after {chosen.pods} pods have started on two nodes"
    report.table("running-memory", title, ["MiB", "PSS", "anonymous"], memory)


def ratio_of(seconds):
    """The geometric mean of the rounds' ratios, and its 95% confidence interval."""
    logs = [math.log(own / idle) for own, idle in zip(seconds[CLAIM], seconds[IDLE], strict=True)]
    mean, free = statistics.mean(logs), len(logs) - 1
    quantile = 1.96 + 2.4 / free + 2.7 / free**2 + 5.6 / free**4 if free else 0  # near Student's t
    margin = quantile * statistics.stdev(logs) / math.sqrt(len(logs)) if free else 0
    return math.exp(mean), math.exp(mean - margin), math.exp(mean + margin)


def is_undecided(seconds):
    _, least, most = ratio_of(seconds)
    return least < GOAL < most


def processor_seconds():
    """By part, so far. Children count once they have ended."""
    ticks = collections.Counter()
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name, _, fields = path.read_text().partition("(")[2].rpartition(")")
            if name == "servers":  # one program for all of Kubernetes
                name = path.with_name("cmdline").read_text().partition("\0")[2]
            for part, programs in PARTS.items():
                if name.startswith(programs):
                    ticks[part] += sum(map(int, fields.split()[11:15]))
    user, nice, system, _, _, irq, softirq = map(
        int, pathlib.Path("/proc/stat").read_text().split()[1:8]
    )
    ticks[REST] = user + nice + system + irq + softirq - ticks.total()
    return {part: ticks[part] / os.sysconf("SC_CLK_TCK") for part in (*PARTS, REST)}


def memory_rows(n_nodes):
    """The mean of the nodes' pods, and of the operator's replicas."""
    kib, n_operators = collections.defaultdict(collections.Counter), 0
    for path in pathlib.Path("/proc").glob("[0-9]*/smaps_rollup"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name = path.with_name("comm").read_text().strip()
            if name.startswith(PARTS["netclaim"]):
                n_operators += name == "operatord"
                for key, size, _ in map(str.split, path.read_text().splitlines()[1:]):
                    kib[name == "operatord"][key] += int(size)
    pods = ("a node's pod", kib[False], n_nodes), ("an operator", kib[True], n_operators)
    keys = "Pss:", "Anonymous:"
    return [[name, *(sums[key] / count / 1024 for key in keys)] for name, sums, count in pods]


@contextlib.contextmanager
def plugin_chained(cluster):
    """Every new pod gets a macvlan of eth0, with an address from host-local. The runtime gives
    each plugin of a chain the same interface name, so a script changes that."""
    before = {node: cluster.on_node(f"cat {NETWORK}", node) for node in cluster.nodes}

    def write(node, path, text):
        cluster.on_node(
            f"cat >{path}.new <<'END'\n{text}\nEND\nchmod +x {path}.new; mv {path}.new {path}", node
        )

    for number, (node, text) in enumerate(before.items()):
        plugins = cluster.job / node / "containerd/usr/lib/cni"
        cluster.on_node("mkdir -p /opt/cni/bin", node)
        write(node, "/opt/cni/bin/second", f"#!/bin/sh\nCNI_IFNAME=net1 exec {plugins}/macvlan")
        ranges = [[{"subnet": f"192.168.{2 + number}.0/24"}]]
        ipam = {"type": "host-local", "dataDir": "/run/cni-ipam-second", "ranges": ranges}
        network = json.loads(text)
        # first in the chain: the runtime looks for eth0 in the result of the last plugin
        network["plugins"].insert(0, {"type": "second", "master": "eth0", "ipam": ipam})
        write(node, NETWORK, json.dumps(network))
    yield
    for node, text in before.items():
        write(node, NETWORK, text)


def start_pods(cluster, case, count):
    import lan_pods

    without = {"resourceClaims": [], "containers": [lan_pods.container(resources={})]}
    idle = {"resourceClaims": [{"name": "link", "resourceClaimTemplateName": idle_driver.TEMPLATE}]}
    changes = {CLAIM: {}, IDLE: idle}.get(case, without)
    nodes = list(cluster.nodes)
    for number in range(count):
        lan_pods.create_pod(cluster, f"timed-{number}", nodes[number % len(nodes)], **changes)
    watch = f"{PODS}?labelSelector=test=local&fieldSelector=status.phase!=Running&limit=1"
    wait_for(lambda: not cluster.items(watch), 120, "running pods")


def seconds_to_run(cluster, case, count):
    """Also returns the processor seconds of each part."""
    import lan_pods

    before, started = processor_seconds(), time.monotonic()
    start_pods(cluster, case, count)
    seconds = time.monotonic() - started
    spent = {part: now - before[part] for part, now in processor_seconds().items()}
    assert ("net1" in cluster.in_pod("timed-0", "ip -o address")) == (case in (CLAIM, PLUGIN)), case
    lan_pods.delete_all(cluster)
    return seconds, spent


def main(many, bursts):
    import demo
    import lan_pods
    from local_cluster import LocalCluster

    with contextlib.redirect_stdout(sys.stderr):
        demo.fetch()
    measured = {count: {case: [] for case in CASES} for count in (1, many)}
    spent = {case: collections.defaultdict(list) for case in CASES}

    def measure(case, counts):
        with plugin_chained(cluster) if case == PLUGIN else contextlib.nullcontext():
            for count in counts:
                seconds, parts = seconds_to_run(cluster, case, count)
                measured[count][case].append(seconds)
        for part, used in parts.items():
            spent[case][part].append(used)

    with LocalCluster(lambda _: None) as cluster:
        demo.show(cluster, lambda _: None)
        lan_pods.create_template(cluster)
        with idle_driver.installed(cluster):
            for number in range(bursts * MOST_ROUNDS):
                if number >= bursts and not is_undecided(measured[many]):
                    break
                print(f"round {number + 1}", file=sys.stderr, flush=True)
                cases = CASES if number < bursts else (CLAIM, IDLE)
                for case in random.sample(cases, len(cases)):
                    measure(case, (1, 1, 1, many) if number < bursts else (many,))
        start_pods(cluster, CLAIM, many)
        memory = memory_rows(len(cluster.nodes))
    json.dump([measured, spent, memory], sys.stdout)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
