# SPDX-License-Identifier: Apache-2.0
"""Debian's udev in the VM, with the rules that name links and set the modes of device files."""

import contextlib
import pathlib
import re
import shutil
import subprocess

import pytest

import workloads
from procs import wait_for

TREE = workloads.TREE / "udev"
RUN = pathlib.Path("/run/udev")
RULES = "50-udev-default", "75-net-description", "80-net-setup-link"
LINK_FILE = pathlib.Path("/run/systemd/network/99-default.link")


def _command(name):
    libraries = f"{TREE / workloads.LIBRARIES}:{TREE / workloads.LIBRARIES}/systemd"
    loader = [TREE / workloads.LOADER, "--library-path", libraries, "--argv0", name]
    return ["env", "SYSTEMD_IGNORE_CHROOT=1", *loader, TREE / "usr/bin/udevadm"]


def _answers():
    return subprocess.run([*_command("udevadm"), "control", "--ping"], check=False).returncode == 0


@contextlib.contextmanager
def running():
    if not TREE.exists():
        pytest.skip("udev was not fetched: tests/vm/fetch-workloads.sh")
    for directory in RUN / "rules.d", LINK_FILE.parent:
        directory.mkdir(parents=True, exist_ok=True)
    for name in RULES:
        shutil.copy(TREE / f"usr/lib/udev/rules.d/{name}.rules", RUN / "rules.d")
    shutil.copy(TREE / "usr/lib/systemd/network" / LINK_FILE.name, LINK_FILE)
    with subprocess.Popen([*_command("systemd-udevd"), "--resolve-names=never"]) as daemon:
        try:
            wait_for(lambda: (RUN / "control").exists() and _answers(), 60, "udevd")
            yield
        finally:
            daemon.terminate()
    shutil.rmtree(RUN)
    LINK_FILE.unlink()


def has_renamed(link):
    """Whether the name is not the kernel's."""
    return not re.fullmatch(r"eth\d+", link)
