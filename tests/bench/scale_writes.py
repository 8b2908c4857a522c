# SPDX-License-Identifier: Apache-2.0
"""The writes of statd and the operator for a pod's life, from the audit log, without Leases.

All cases run at the same time. Each has a real node and a ClusterConfig of its own.
"""

import collections
import contextlib
import time
from concurrent.futures import ThreadPoolExecutor

import cluster_netclaim
import operator_netclaim
from fleet import numbered_networks
from procs import wait_for

AFTER_SECONDS = 35  # for writes that are delayed
SERIES_POD_SECONDS = 1
SINGLE_POD_SECONDS = 3  # statd inspects an interface 2 s after the attach
WRITE_VERBS = {"create", "update", "patch", "delete", "deletecollection"}
WRITERS = {"statd": cluster_netclaim.ACCOUNT, "operator": operator_netclaim.ACCOUNT}
NODE_OF_TOKEN = "authentication.kubernetes.io/node-name"


def writes_for(fleet, node, since):
    """Counts writes by writer and resource. A write that belongs to no node, as one of the ledger,
    counts for every node."""
    others = {other.node for other in fleet.real if other is not node}
    counts = collections.Counter()
    for writer, account in WRITERS.items():
        for event in fleet.cluster.audit(account, since):
            if event["verb"] not in WRITE_VERBS or "dryRun=" in event["requestURI"]:
                continue
            target = event["objectRef"]
            names = {target.get("name"), *event["user"].get("extra", {}).get(NODE_OF_TOKEN, ())}
            if target["resource"] != "leases" and not names & others:
                counts[f"{writer}: {target['resource'].removeprefix('ciliumnetworkdriver')}"] += 1
    return counts


def count_writes(comparison, fleet, node, network, way, n_pods):
    """Returns the writes for one pod. With several pods, the node also has a pod that stays."""
    with contextlib.ExitStack() as stack:
        if n_pods > 1:
            (claim,) = fleet.scheduled_claims(1, network, node, way)
            stack.enter_context(node.running(claim))
            wait_for(lambda: node.entries(claim), 30, "the status of the pod that stays")
        time.sleep(comparison.size(6, 0))  # the setup's delayed writes must not count
        since = fleet.cluster.mark()
        for _ in range(n_pods):
            (claim,) = fleet.scheduled_claims(1, network, node, way)
            with node.running(claim):
                time.sleep(SERIES_POD_SECONDS if n_pods > 1 else SINGLE_POD_SECONDS)
        time.sleep(comparison.size(AFTER_SECONDS, 1))  # this is what is measured
        return {kind: n / n_pods for kind, n in writes_for(fleet, node, since).items()}


def measure(comparison, build, cases):
    networks = numbered_networks(len(cases))
    with comparison.fleet(build, len(cases), 0) as fleet, ThreadPoolExecutor(len(cases)) as pool:
        for node, network in zip(fleet.real, networks, strict=True):
            fleet.configure([network], node.node)
        fleet.roll_out()
        comparison.progress("  pods start and end")
        counting = [
            pool.submit(count_writes, comparison, fleet, node, network["name"], *case)
            for node, network, case in zip(fleet.real, networks, cases, strict=True)
        ]
        return [future.result() for future in counting]


def writes(comparison):
    cases = [(way, n_pods) for n_pods in (comparison.size(20, 2), 1) for way in comparison.ways]
    olds, news = (measure(comparison, build, cases) for build in comparison.builds)
    rows = []
    for (way, n_pods), old, new in zip(cases, olds, news, strict=True):
        name = f"{n_pods} pods in turn, beside another" if n_pods > 1 else "a pod on an empty node"
        rows.append((f"{name}, {way}", sum(old.values(), 0.0), sum(new.values(), 0.0), 2))
        rows += [(f"  {k}", old.get(k, 0.0), new.get(k, 0.0), None) for k in sorted(old | new)]
    comparison.table("writes", "Writes of netclaim for a pod's life", rows)
