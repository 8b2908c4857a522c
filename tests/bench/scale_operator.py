# SPDX-License-Identifier: Apache-2.0
"""The operator with many nodes: its first rollout, one node's report, and its memory."""

import time
from typing import NamedTuple

from fleet import numbered_networks
from node import Sample, cpu_of
from report import median
from scale_comparison import RELEASE, THIS_BUILD
from scale_control_plane import wait_idle

NETWORKS = 10
PODS = 5
# The operator delays the counts in a ClusterConfig's status by up to 5 s. That write is part of
# the cost of a report.
REPORT_SECONDS = 6
STREAM, STREAM_GAP_SECONDS = 50, 0.1


class Costs(NamedTuple):
    rollout_seconds: float
    rollout_cpu_seconds: float
    single_ms: float
    in_stream_ms: float
    peak_mib: float
    n_scheduled: int | None


def report_ms(comparison, fleet, operator, network):
    """Returns the operator's processor time for the report of a pod's start on a played node:
    of a single one, and of one in a stream."""
    n_single, seconds = comparison.size((3, REPORT_SECONDS), (1, 1))
    names = list(fleet.played.machines)

    def spent_on(nodes):
        before, end = cpu_of(operator.pid), time.monotonic() + seconds
        for name in nodes:
            fleet.played.start_pod(name, network)
            time.sleep(STREAM_GAP_SECONDS)
        time.sleep(max(0, end - time.monotonic()))  # this is what is measured
        return (cpu_of(operator.pid) - before) / 1e6

    spent_on([])  # the rollout's last delayed write must not count
    single = median([spent_on([name]) for name in names[:n_single]])
    stream = names[n_single:][:STREAM]
    return single, spent_on(stream) / len(stream)


def measure(comparison, build, n_nodes, shared):
    """Only shared networks get slices: the numbered ones of 1,000 nodes would take 19 GiB."""
    networks = numbered_networks(NETWORKS, **({"shared": True} if shared else {}))
    last, n_scheduled = networks[-1]["name"], None
    with comparison.fleet(build, 1, n_nodes - 1) as fleet:
        fleet.configure(networks)
        wait_idle(*fleet.cluster.processes.values())
        comparison.progress("  rolling out")
        begin = time.monotonic()
        operator = fleet.roll_out()
        rollout = time.monotonic() - begin, cpu_of(operator.pid) / 1e9
        comparison.progress("  pods start, one at a time")
        reports = report_ms(comparison, fleet, operator, last)
        if shared:
            slices = fleet.real[0].slices()
            comparison.progress(f"  copying {len(slices)} slices to each node")
            fleet.copy_slices(slices)
            n_scheduled = len(fleet.schedule(PODS, last))
        return Costs(*rollout, *reports, Sample(operator.pid).peak / 1024, n_scheduled)


def operator(comparison):
    n_nodes = comparison.size(1000, 10)
    old = measure(comparison, RELEASE, n_nodes, shared=False)
    new = measure(comparison, THIS_BUILD, n_nodes, comparison.can_share)
    rows = [
        ("processor time for a single report, ms", old.single_ms, new.single_ms, "ratio 0.1"),
        ("for one of 10 reports a second, ms", old.in_stream_ms, new.in_stream_ms, "ratio 0.1"),
        ("peak memory, MiB", old.peak_mib, new.peak_mib, 64),
        ("until the first rollout is complete, s", old.rollout_seconds, new.rollout_seconds, None),
        ("processor time for it, s", old.rollout_cpu_seconds, new.rollout_cpu_seconds, None),
    ]
    title = f"The operator: {n_nodes} nodes with {NETWORKS} networks"
    if comparison.can_share:
        title += ", which are shared in this build"
        rows.append(("pods scheduled with the slices of all nodes", None, new.n_scheduled, PODS))
    comparison.table("operator", title, rows)
