# SPDX-License-Identifier: Apache-2.0
"""What the targets do about their tools on a machine that is not Debian."""

import pathlib
import shutil
import subprocess

import pytest

import tools
from procs import ROOT


@pytest.fixture
def without_dpkg(tmp_path):
    """Runs a command with an empty cache, and a PATH that has ruff but neither dpkg nor apt."""
    programs = tmp_path / "bin"
    programs.mkdir()
    for path in pathlib.Path("/usr/bin").iterdir():
        if not path.name.startswith(("dpkg", "apt", "ruff")):
            (programs / path.name).symlink_to(path)
    (programs / "ruff").symlink_to(shutil.which(tools.program("ruff")))
    env = {"PATH": str(programs), "NETCLAIM_CACHE": str(tmp_path / "cache")}
    return lambda line: subprocess.run(
        line, shell=True, cwd=ROOT, env=env, capture_output=True, text=True, check=False
    )


@pytest.mark.parametrize("target, works", [("unit", True), ("format", True), ("deb", False)])
def test_dependencies_without_dpkg(without_dpkg, tmp_path, target, works):
    planned = without_dpkg(f"make --dry-run MAKE=true {target}").stdout.splitlines()
    steps = [line for line in planned if line.startswith(("scripts/packages.sh", "tests/tools.sh"))]
    done = without_dpkg(" && ".join(steps))
    assert (done.returncode == 0) == works and "this is not Debian" in done.stderr
    assert not (tmp_path / "cache").exists(), "the machine's ruff is used"
