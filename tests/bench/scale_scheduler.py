# SPDX-License-Identifier: Apache-2.0
"""What the networks of many nodes cost the control plane: the scheduler's processor time for a pod,
the bytes of slices, and the servers' memory. The played nodes have copies of a real node's slices.
"""

import dataclasses
import pathlib
import time
from concurrent.futures import ThreadPoolExecutor

from fleet import SLICES, TEMPLATE, each, numbered_networks
from node import cpu_of
from procs import wait_for
from scale_comparison import RELEASE, THIS_BUILD
from scale_control_plane import wait_idle

NETWORKS = 10
HALF_FULL = 32  # pods of one network on a node
BATCH = 5  # pods that are created together
QUIET_SECONDS = 5  # slices that have not changed for so long are final
PROFILE_SECONDS = 10
NO_CLAIM, FIRST, LAST = "no claim", "first network", "last network"


@dataclasses.dataclass
class Costs:
    slice_bytes: int = 0
    added_mib: float = 0
    pod_ms: dict = dataclasses.field(default_factory=dict)  # by the name of the case


def quiet_slices(node, seconds):
    """Returns the node's slices, sorted by name, when they have not changed for this time."""
    slices, changed_at = None, None

    def is_quiet():
        nonlocal slices, changed_at
        if (found := node.slices()) != slices:
            slices, changed_at = found, time.monotonic()
        return time.monotonic() - changed_at >= seconds

    wait_for(is_quiet, 60, "the last change of the slices")
    return sorted(slices, key=lambda found: found["metadata"]["name"])


def pod_ms(comparison, fleet, network, way):
    """Schedules pods until the scheduler has worked for some seconds. Returns the mean of a pod."""
    scheduler, pods = fleet.cluster.scheduler, []
    enough_ns, max_pods = comparison.size((3e9, 100), (0, BATCH))
    wait_idle(scheduler)
    before = cpu_of(scheduler.pid)
    while not pods or (len(pods) < max_pods and cpu_of(scheduler.pid) - before < enough_ns):
        pods += fleet.schedule(BATCH, network, way)
    spent = cpu_of(scheduler.pid) - before
    fleet.delete_pods(pods)
    return spent / len(pods) / 1e6


def save_profile(fleet, network, way, path):
    """Uses pods of its own, so that profiling changes no figure."""
    pods, max_pods = [], BATCH * len(fleet.played.machines)
    wait_idle(fleet.cluster.scheduler)
    with ThreadPoolExecutor(1) as pool:
        profile = pool.submit(fleet.cluster.scheduler_profile, PROFILE_SECONDS)
        while not profile.done() and len(pods) < max_pods:
            pods += fleet.schedule(BATCH, network, way)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(profile.result())
    fleet.delete_pods(pods)


def fill_half(comparison, fleet, network, slices):
    """Prepares pods on the real node. The played nodes get the same devices and the new slices."""
    (node,) = fleet.real
    claims = fleet.scheduled_claims(HALF_FULL, network, node)
    for claim in claims:
        node.prepare(claim)
    results = [r for claim in claims for r in claim["status"]["allocation"]["devices"]["results"]]
    each(lambda name: fleet.allocated_claim(network, name, results), fleet.played.machines)
    changed = quiet_slices(node, comparison.size(QUIET_SECONDS, 1))
    if changed != slices:
        comparison.progress("  the real node has changed its slices; copying them again")
        fleet.copy_slices(changed)


def measure(comparison, build, n_nodes, shared=False):
    networks = numbered_networks(NETWORKS, **({"shared": True} if shared else {}))
    first, last = networks[0]["name"], networks[-1]["name"]
    form, costs = "shared" if shared else "numbered", Costs()

    def measure_case(case, network, way=TEMPLATE):
        costs.pod_ms[case] = pod_ms(comparison, fleet, network, way)
        comparison.progress(f"  {form}, {case}: {costs.pod_ms[case]:.1f} ms")
        if comparison.chosen.scale_profiles and network == last and way == TEMPLATE:
            name = "-".join(f"{build} {form} {case}".replace(",", "").split())
            path = pathlib.Path(comparison.chosen.scale_profiles, f"{name}.pprof")
            save_profile(fleet, network, way, path)
            comparison.progress(f"  saved {path}")

    with comparison.fleet(build, 1, n_nodes - 1) as fleet:
        cluster = fleet.cluster
        before = cluster.anonymous_mib()
        fleet.configure(networks)
        fleet.roll_out()
        slices = quiet_slices(fleet.real[0], 1)
        paths = (f"{SLICES}/{found['metadata']['name']}" for found in slices)
        costs.slice_bytes = sum(map(cluster.stored_bytes, paths))
        comparison.progress(f"  copying {len(slices)} slices to each node")
        fleet.copy_slices(slices)
        fleet.delete_pods(fleet.schedule(1, last))  # the scheduler compiles the class's expression
        costs.added_mib = cluster.anonymous_mib() - before

        measure_case(NO_CLAIM, None)
        measure_case(f"{FIRST}, {TEMPLATE}", first)
        for way in comparison.ways:
            measure_case(f"{LAST}, {way}", last, way)
        fill_half(comparison, fleet, last, slices)
        for way in comparison.ways:
            measure_case(f"{LAST}, half full, {way}", last, way)
    return costs


def scheduler(comparison):
    n_nodes = comparison.size(100, 3)
    old = measure(comparison, RELEASE, n_nodes)
    forms = {"numbered": measure(comparison, THIS_BUILD, n_nodes)}
    if comparison.can_share:
        forms["shared"] = measure(comparison, THIS_BUILD, n_nodes, shared=True)
    where = f"{n_nodes} nodes with {NETWORKS} networks, which are numbered in {RELEASE}"

    goals = {"numbered": "ratio 0.15", "shared": "ratio 0.03"}
    rows = [
        (f"{form}, {case}", old.pod_ms[case], ms, goals[form] if case.startswith(LAST) else None)
        for form, new in forms.items()
        for case, ms in new.pod_ms.items()
    ]
    comparison.table("scheduler", f"The scheduler's processor time for a pod, ms: {where}", rows)

    rows = []
    for form, new in forms.items():
        of_bytes, of_memory = ("ratio 0.03", "ratio 0.1") if form == "shared" else (None, None)
        rows += [
            (f"{form}, slices of a node, bytes", old.slice_bytes, new.slice_bytes, of_bytes),
            (f"{form}, added anonymous memory, MiB", old.added_mib, new.added_mib, of_memory),
        ]
    comparison.table("memory", f"What the four servers hold: {where}", rows)
