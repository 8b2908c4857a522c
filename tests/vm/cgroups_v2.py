# SPDX-License-Identifier: Apache-2.0
"""The cluster of tests/local with cgroups of version 2, which the VM has: tests/run vm-local.

It runs one plain pod. The whole demo is too much for emulated processors: the API server then
misses its own deadlines.
"""

import pytest

import lan_pods
import leftovers
from local_cluster import CGROUPS, CONTROLLERS, LocalCluster
from procs import wait_for

pytestmark = pytest.mark.in_vm


def test_pod():
    # as systemd does
    (CGROUPS / "cgroup.subtree_control").write_text(" ".join(f"+{name}" for name in CONTROLLERS))
    before = leftovers.sysctls()
    with LocalCluster(lambda text: print(text, flush=True)) as cluster:
        containers = [lan_pods.container(resources={"limits": {"memory": "64Mi"}})]
        lan_pods.create_pod(cluster, "plain", resourceClaims=[], containers=containers)
        wait_for(lambda: lan_pods.is_running(cluster, "plain"), 60, lambda: str(cluster.state()))
        assert cluster.in_pod("plain", "cat /sys/fs/cgroup/memory.max").strip() == str(64 << 20)
    assert (leftovers.named("netclaim-cluster-"), leftovers.sysctls()) == ([], before)
