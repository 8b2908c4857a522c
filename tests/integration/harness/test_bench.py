# SPDX-License-Identifier: Apache-2.0
"""The groups of the benchmark can follow each other in one run."""

import json
import subprocess

import pytest

from procs import BUILD, ROOT

pytestmark = pytest.mark.needs_root


@pytest.mark.skipif("asan" in BUILD.name, reason="the benchmark's peers are of the release build")
@pytest.mark.slow
def test_group_does_not_meet_the_links_of_an_earlier_group(tmp_path):
    """The group sriov creates links with fixed names, and does not delete them."""
    figures = tmp_path / "figures.json"
    options = ["--smoke", "--only", "sriov,sriov", "--json", figures]
    subprocess.run([ROOT / "tests/bench/bench.py", *options], check=True)
    assert json.loads(figures.read_text())["sriov"]["rows"]
