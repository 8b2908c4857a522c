# SPDX-License-Identifier: Apache-2.0
"""demo.py as a program: however it ends, the machine is as before."""

import os
import re
import shlex
import signal
import subprocess

import pytest

import leftovers
from local_cluster import HERE
from procs import ROOT, Process, wait_for

DEMO = str(HERE / "demo.py")


@pytest.fixture
def unchanged(possible):
    """Takes the pid of the process that has the cluster."""
    before, pids = (leftovers.sysctls(), leftovers.network()), []
    yield pids.append
    [name] = [f"netclaim-cluster-{pid}-" for pid in pids]
    wait_for(lambda: not leftovers.named(name), 20, lambda: f"the end of {leftovers.named(name)}")
    assert (leftovers.sysctls(), leftovers.network()) == before


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL], ids=lambda n: n.name)
def test_interrupted(unchanged, tmp_path, number):
    demo = Process("demo", [DEMO], tmp_path / "log")
    unchanged(demo.pid)
    try:
        demo.wait_log("kubectl rollout status deployment", 120)
        assert leftovers.named(f"netclaim-cluster-{demo.pid}-")
    finally:
        os.killpg(demo.pid, number)
    assert demo.wait_exit(60) != 0
    assert "Traceback" not in demo.log


def test_cluster_that_stays(unchanged):
    argv = ["make", "demo-cluster", "DEMO_ARGS=--keep"]
    printed = subprocess.run(argv, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout
    end = re.search(r"^To end it: +(kill (\d+))$", printed, re.MULTILINE)
    unchanged(end[2])
    try:
        assert printed.count("\n64 bytes from") == 2
        use = re.search(r"^To use kubectl and helm: +(.*)$", printed, re.MULTILINE)[1]
        script = f"{use}; kubectl get deployment peer; helm list --all-namespaces"
        assert re.search(r"2/2.*deployed", subprocess.getoutput(script), re.DOTALL)
    finally:
        subprocess.run(end[1], shell=True, check=True)


def refusal(*via):
    done = subprocess.run([*via, DEMO], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (1, "")
    return done.stderr


def test_without_root(possible):
    """In a user namespace without a mapping the user is nobody, who can still read the source."""
    assert "the cluster needs\n  root" in refusal("unshare", "--user")


def test_without_cgroups(possible):
    script = 'mount -t tmpfs tmpfs /sys/fs/cgroup && exec "$0"'
    assert "the controller memory in /sys/fs/cgroup" in refusal("unshare", "-m", "sh", "-c", script)


def test_without_a_kind_of_link(possible, tmp_path):
    """ip(8) answers as it does on a kernel without macvlan."""
    real = shlex.quote(subprocess.getoutput("command -v ip"))
    refuse = 'case "$*" in *macvlan) echo "Error: Unknown device type." >&2; exit 2; esac'
    (tmp_path / "ip").write_text(f'#!/bin/sh\n{refuse}\nexec {real} "$@"\n')
    (tmp_path / "ip").chmod(0o755)
    said = refusal("env", f"PATH={tmp_path}:{os.environ['PATH']}")
    assert said.splitlines()[1:] == ["  macvlan in the kernel: Error: Unknown device type."]
