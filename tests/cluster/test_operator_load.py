# SPDX-License-Identifier: Apache-2.0
"""operatord with many nodes and configurations: its memory, and that it writes only what it must. NETCLAIM_NODES=5000 tries
it with as many as a Kubernetes cluster may have."""
import os
import pathlib
import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from manifest_cases import CLUSTER_CONFIGS, NODE_CONFIGS
from operator_netclaim import OperatorNetclaim
from procs import BUILD, wait_for

ONE_VERSION = True
N_NODES = int(os.environ.get("NETCLAIM_NODES", "1000"))
N_CONFIGS = N_NODES // 25
MAX_KIB = (12 << 10) + 4 * N_NODES


def peak_kib(process):
    return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())[1])


def updated(netclaim, name):
    """Nodes that have their configuration, by the operator's metrics."""
    return sum(int(n) for n in re.findall(r'_nodes\{config="\S+",state="updated"\} (\d+)', netclaim.get("/metrics", name)))


def wait_quiet(netclaim, name):
    """Until each configuration has a status that says so."""
    def look():
        status = [found.get("status", {}) for found in netclaim.cluster.items(f"/apis/cilium.io/v2alpha1/{CLUSTER_CONFIGS}")]
        return all(s.get("nodes", {}).get("updated") == N_NODES // N_CONFIGS and
                   {c["reason"] for c in s["conditions"]} == {"Complete"} for s in status)
    wait_for(lambda: updated(netclaim, name) == N_NODES, 300, "all NodeConfigs")
    wait_for(look, 60, "the status of all configurations")


@pytest.mark.slow
def test_large_cluster(cluster, procs, rundir):
    netclaim = OperatorNetclaim(procs, rundir, cluster)
    netclaim.clean()
    labels = {f"example.com/label-{i}": "x" * 20 for i in range(10)}
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda i: netclaim.make_config(f"c{i}", {"matchLabels": {"group": f"g{i}"}}), range(N_CONFIGS)))
        list(pool.map(lambda i: netclaim.make_node(f"n{i}", group=f"g{i % N_CONFIGS}", **labels), range(N_NODES)))
    since = cluster.mark()
    first = netclaim.start("first")
    first.wait_log("this is the leader now", 60)
    begun = time.monotonic()
    wait_quiet(netclaim, "first")
    print(f"{N_NODES} NodeConfigs after {time.monotonic() - begun:.1f} s")
    created = netclaim.writes(since, configs_only=True)
    assert len(created) == N_NODES and {verb for verb, _, _ in created} == {"create"}
    peaks = [peak_kib(first)]
    first.stop()

    # all is compared again, and nothing is written; then one node moves
    since = cluster.mark()
    second = netclaim.start("second")
    second.wait_log("this is the leader now", 60)
    wait_for(lambda: updated(netclaim, "second") == N_NODES, 120, "the comparison")
    netclaim.patch("/api/v1/nodes/n0", {"metadata": {"labels": {"group": "g1"}}})
    wait_for(lambda: netclaim.status("c1")["nodes"]["updated"] == N_NODES // N_CONFIGS + 1, 60, "the node's move")
    wait_for(lambda: netclaim.status("c0")["nodes"]["updated"] == N_NODES // N_CONFIGS - 1, 60, "the node's move")
    written = netclaim.writes(since)
    assert [call for call in written if call[1] == NODE_CONFIGS] == [("patch", NODE_CONFIGS, "n0")]
    assert {name for _, _, name in written} <= {"n0", "c0", "c1"} and len(written) <= 5, written
    peaks.append(peak_kib(second))
    print(f"peak memory: {peaks} KiB")
    assert "asan" in BUILD.name or max(peaks) < MAX_KIB
    second.stop()
    netclaim.clean()
