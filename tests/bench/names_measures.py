# SPDX-License-Identifier: Apache-2.0
"""operatord --names with a real API server and the policies of k8s/names. All Services are in one
namespace, which is the worst case for the operator and for the policy."""

import concurrent.futures
import itertools
import time

from cluster_measures import Running  # isort: skip, it extends the path

from names_netclaim import ACCOUNT, Names, device
from node import Sample, cpu_of
from procs import Processes

PODS_A_SERVICE = 10
SERVICES, SMOKE_SERVICES = 500, 3
CHANGES = 100
START_SECONDS = 600


def device_of(number, ready=True):
    high, low = divmod(number, 250)
    return device(f"10.1.{high}.{low + 1}/16", f"fd00::{number + 1:x}/64", ready=ready)


def fill(names, n_services):
    def make(service):
        name = f"s{service}"
        names.make_service(name, ports=[{"name": "http", "port": 80}])
        for number in range(service * PODS_A_SERVICE, (service + 1) * PODS_A_SERVICE):
            pod = f"p{number}"
            names.make_pod(pod, device_of(number), app=name, hostname=pod, subdomain=name)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(make, range(n_services)))


def start(names, name):
    """The process, and nanoseconds until all slices are right."""
    begin = time.monotonic_ns()
    process = names.start(name)
    names.wait_idle(name, START_SECONDS)
    return process, time.monotonic_ns() - begin


def delays(names, numbers, change):
    """Nanoseconds from sending each change until a watch has the slices of both families."""
    path = names.path("endpointslices")
    since = names.cluster.ok("GET", f"{path}?limit=1")["metadata"]["resourceVersion"]
    events, taken = names.cluster.events(path, since), []
    for number in numbers:
        begin = time.monotonic_ns()
        change(number)
        for event in itertools.islice(events, 2):
            unready = [e for e in event["object"]["endpoints"] if not e["conditions"]["ready"]]
            assert f"p{number}" in [e["targetRef"]["name"] for e in unready], event
        taken.append(time.monotonic_ns() - begin)
    events.close()
    return taken


def measure(report, chosen, names):
    n_services = SMOKE_SERVICES if chosen.smoke else SERVICES
    title = f"{n_services * PODS_A_SERVICE} pods with two addresses in {n_services} Services"
    fill(names, n_services)
    first, written = start(names, "first")
    assert names.metrics("first")["netclaim_names_endpoints"] == 2 * n_services * PODS_A_SERVICE
    firsts = [service * PODS_A_SERVICE for service in range(min(CHANGES, n_services))]
    of_pods = delays(names, firsts, lambda n: names.set_ready(f"p{n}", False))
    seconds = [number + 1 for number in firsts]
    of_claims = delays(names, seconds, lambda n: names.set_devices(f"p{n}", device_of(n, False)))
    memory = Sample(first.pid)
    first.stop()

    since = names.cluster.mark()
    second, restarted = start(names, "second")
    time.sleep(1)  # it returns free memory to the kernel
    before, cpu = Sample(second.pid), cpu_of(second.pid)
    time.sleep(chosen.idle)  # this is what is measured
    wakeups, cpu = Sample(second.pid).switches - before.switches, cpu_of(second.pid) - cpu
    report.latencies(
        "names_times",
        f"{title}: a change should take at most 1000 ms",
        [
            ("a pod is not ready, until its slices show it", of_pods, None),
            ("a claim loses NetworkReady, until the same", of_claims, None),
            ("first start, until all slices are written", [written], None),
            ("restart, until all slices are compared", [restarted], None),
        ],
    )
    report.table(
        "names_memory",
        "operatord --names, KiB; it should have less than 51200",
        ["", "PSS", "anonymous", "RSS", "peak RSS"],
        [["after the changes", memory.pss, memory.anonymous, memory.rss, memory.peak]],
    )
    report.table(
        "names_idle",
        f"the restart and {chosen.idle} s of idling, in which it renews its Lease",
        ["", "other writes", "wake-ups/s", "CPU us/s"],
        [[ACCOUNT[1], len(names.writes(since)), wakeups / chosen.idle, cpu / chosen.idle / 1000]],
    )


def names(report, chosen):
    with Running(chosen.dir) as running:
        if running:
            processes = Processes(running.root)
            try:
                measure(report, chosen, Names(processes, running.root, running.plane))
            finally:
                processes.finish()
