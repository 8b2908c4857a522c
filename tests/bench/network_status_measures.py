# SPDX-License-Identifier: Apache-2.0
"""operatord --network-status with a real API server and the policy of k8s/network-status."""

import concurrent.futures
import time

from cluster_measures import Running  # isort: skip, it extends the path

from names_measures import start
from network_status_netclaim import NETWORKS, STATUS, NetworkStatus, interface
from node import Sample
from procs import Processes

PODS, SMOKE_PODS = 1000, 10
ATTACHED_LATER = 10  # one of so many pods


def attached(number):
    high, low = divmod(number, 250)
    return interface("net1", f"10.1.{high}.{low + 1}/16", f"fd00::{number + 1:x}/64")


def fill(part, n_pods):
    def make(number):
        waits = number % ATTACHED_LATER == 0
        device = interface("net1", reason="NotAttached") if waits else attached(number)
        part.make_pod(f"p{number}", {NETWORKS: "lan"}, device)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(make, range(n_pods)))


def delays(part, numbers):
    """Nanoseconds from sending each claim's status until a watch has the pod's annotation."""
    path = part.path("pods")
    since = part.cluster.ok("GET", f"{path}?limit=1")["metadata"]["resourceVersion"]
    events, taken = part.cluster.events(path, since), []
    for number in numbers:
        begin = time.monotonic_ns()
        part.set_devices(f"p{number}", attached(number))
        metadata = next(events)["object"]["metadata"]
        taken.append(time.monotonic_ns() - begin)
        assert metadata["name"] == f"p{number}" and STATUS in metadata["annotations"], metadata
    events.close()
    return taken


def measure(report, chosen, part):
    n_pods = SMOKE_PODS if chosen.smoke else PODS
    fill(part, n_pods)
    first, written = start(part, "first")
    taken = delays(part, range(0, n_pods, ATTACHED_LATER))
    memory = Sample(first.pid)
    first.stop()
    _, restarted = start(part, "second")
    writes = sum(n for key, n in part.metrics("second").items() if "writes_total" in key)
    report.latencies(
        "network_status_times",
        f"{n_pods} pods with Multus's annotation: an attach should take at most 1000 ms",
        [
            ("a claim's status has the interface, until the pod's annotation", taken, None),
            ("first start, until all annotations are written", [written], None),
            ("restart, until all annotations are compared", [restarted], None),
        ],
    )
    report.table(
        "network_status_memory",
        "operatord --network-status, KiB; a restart should write nothing",
        ["", "PSS", "anonymous", "peak RSS", "writes of a restart"],
        [["after the changes", memory.pss, memory.anonymous, memory.peak, int(writes)]],
    )


def network_status(report, chosen):
    with Running(chosen.dir) as running:
        if running:
            processes = Processes(running.root)
            try:
                measure(report, chosen, NetworkStatus(processes, running.root, running.plane))
            finally:
                processes.finish()
