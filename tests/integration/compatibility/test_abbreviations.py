# SPDX-License-Identifier: Apache-2.0
"""An abbreviated option that a release accepted still means the same option."""

import subprocess

import pytest

from procs import BUILD


@pytest.mark.parametrize(
    "program, option, shortest",
    [
        ("netclaim-run", "netns", 2),
        ("draplugind", "devinfo-dir", 1),
        ("statctl", "namespace", 3),
        ("statctl", "output", 1),
        ("statd", "runtime-dir", 1),
    ],
)
def test_abbreviation(program, option, shortest):
    for length in range(shortest, len(option)):
        command = [BUILD / program, f"--{option[:length]}"]
        ran = subprocess.run(command, capture_output=True, text=True, check=False, timeout=20)
        assert f"option --{option} needs a value" in ran.stderr
