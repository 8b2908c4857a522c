# SPDX-License-Identifier: Apache-2.0
"""The shells and tools with which users run the kubectl plugin."""

import os
import shutil

import pytest

from procs import ROOT

# All that the plugin may call besides kubectl. Each is in POSIX, or like mktemp on all systems.
TOOLS = [
    "awk",
    "cat",
    "date",
    "dd",
    "grep",
    "gzip",
    "mkfifo",
    "mktemp",
    "rm",
    "sed",
    "sleep",
    "sort",
    "tr",
    "wc",
]
# Neither Debian nor conda-forge has bash 3.2. Without it, a newer bash behaves like 3.2 in all
# but its parser, for which test_plugin_on_macos.py has a test.
BASH_3 = os.environ.get("NETCLAIM_BASH3")
# system -> the programs that are not Debian's usual ones
SYSTEMS = {
    "debian": {"sh": "dash"},
    "busybox": dict.fromkeys(("sh", *TOOLS), "busybox"),
    "macos": {"sh": BASH_3 or "bash", "awk": "original-awk"},
}

each_system = pytest.fixture(params=SYSTEMS)
# One test of each command has this mark. The others run only with Debian's tools.
on_each_system = pytest.mark.parametrize("plugin", SYSTEMS, indirect=True)


def plugin_on(system, directory):
    """Links the system's tools into the directory, beside the test's kubectl. Returns the command
    and the environment with which the plugin finds only these."""
    for name in ("sh", *TOOLS):
        if not (directory / name).exists():
            program = SYSTEMS[system].get(name, name)
            assert shutil.which(program), f"{program} is missing: make test"
            (directory / name).symlink_to(shutil.which(program))
    environment = {"PATH": str(directory), "HOME": str(directory)}
    if system == "macos":  # GNU's tools then refuse options after operands, as those of BSD do
        environment |= {"POSIXLY_CORRECT": "1", "BASH_COMPAT": "32"}
    return [directory / "sh", ROOT / "k8s/kubectl-netclaim"], environment
