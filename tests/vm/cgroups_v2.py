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
    pings = 0
    with subprocess.Popen([HERE / "demo.py"], stdout=subprocess.PIPE, text=True) as demo:
        for line in demo.stdout:
            print(line, end="", flush=True)
            pings += line.startswith("64 bytes from")
    assert (demo.returncode, pings) == (0, 2)
    assert (leftovers.sysctls(), leftovers.network()) == before
    assert leftovers.named("netclaim-cluster-") == []
