# SPDX-License-Identifier: Apache-2.0
"""An arm64 kernel with pages of 16 KiB: make check-part PART=arm64.

tests/emulated.py lists the tests of other files that run there, too.
"""

import os
import pathlib
import platform
import re

import pytest

import netclaim as nc
from kubetool import write_kubeconfig
from node_builder import MANAGERS, WORKING, Node
from procs import ROOT
from sysfs_tree import SysfsTree
from taken import landlock_version

pytestmark = pytest.mark.in_vm

SECCOMP_MODE_FILTER = "2"


def fields_of(process, file):
    """The first value of each name in a file of /proc."""
    text = pathlib.Path(f"/proc/{process.pid}/{file}").read_text()
    return dict(reversed(re.findall(r"^(\w+):\s+(.*)$", text, re.MULTILINE)))


def test_machine():
    assert (platform.machine(), os.sysconf("SC_PAGESIZE")) == ("aarch64", 16384)
    assert landlock_version() > 0


def test_every_daemon_is_confined(procs, rundir, world):
    managers = {name: {"enabled": True} for name in MANAGERS}
    managers["rxQueue"]["ifaces"] = [{"ifName": "nic0"}]
    node = Node(procs, rundir, world, nc.config(managers, [{"name": "all", "filter": {}}]))
    node.tree = SysfsTree(rundir / "sys")
    node.start_daemons(*WORKING)
    node.start_draplugind()
    node.start_nrihookd("--nri-socket", rundir / "nri.sock")
    kubeconfig = write_kubeconfig(rundir / "kubeconfig", "https://127.0.0.1:1", {"token": "none"})
    options = "--kubeconfig", kubeconfig, "--user", "64703:64703"
    operator = procs.start("operatord", *options, via=world.node.inside())
    with node.kubelet() as kubelet:
        kubelet.register()
    node.wait_peer("nrihookd", "connecting")
    operator.wait_log("127.0.0.1.*(refused|connect)", 30)

    shipped = {path.parent.name for path in ROOT.glob("*/sandbox.c")}
    assert {process.name for process in procs.all} == shipped | {"netnsd-dhcp"}
    for process in procs.all:
        status = fields_of(process, "status")
        assert (status["Seccomp"], status["NoNewPrivs"]) == (SECCOMP_MODE_FILTER, "1"), process.name
        assert fields_of(process, "smaps")["KernelPageSize"] == "16 kB", process.name
        # /proc does not show Landlock. A daemon without it logs this warning.
        assert "can open every file" not in process.log, process.name
