# SPDX-License-Identifier: Apache-2.0
"""The cluster of tests/local with cgroups of version 2, which the VM has: tests/run vm-local."""

import subprocess

import pytest

import leftovers
from local_cluster import CGROUPS, CONTROLLERS, HERE

pytestmark = pytest.mark.in_vm


def test_demo():
    # as systemd does
    (CGROUPS / "cgroup.subtree_control").write_text(" ".join(f"+{name}" for name in CONTROLLERS))
    before = leftovers.sysctls(), leftovers.network()
    done = subprocess.run([HERE / "demo.py"], capture_output=True, text=True, check=False)
    print(done.stdout)
    assert done.stdout.count("\n64 bytes from") == 2, done.stderr
    assert (leftovers.sysctls(), leftovers.network()) == before
    assert leftovers.named("netclaim-cluster-") == []
