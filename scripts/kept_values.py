#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the names of the values that an upgrade would keep from the installed release.

    kept_values.py RELEASE [OPTION of helm upgrade]...

Helm computes the values twice in dry runs, with and without those of the installed release. Both
runs use an empty chart, which accepts any values.
"""

import json
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any


def values_after(release: str, *options: str) -> dict[str, Any]:
    with tempfile.TemporaryDirectory() as chart:
        pathlib.Path(chart, "Chart.yaml").write_text("{apiVersion: v2, name: none, version: 1.0.0}")
        upgrade = ["helm", "upgrade", "--install", release, chart, *options]
        done = subprocess.run(
            [*upgrade, "--dry-run=client", "--output=json"], stdout=subprocess.PIPE, check=False
        )
    if done.returncode != 0:
        sys.exit(done.returncode)
    return json.loads(done.stdout).get("config") or {}


def names_only_in(values: dict[str, Any], given: dict[str, Any]) -> Iterator[str]:
    for name, value in sorted(values.items()):
        if isinstance(value, dict) and value and isinstance(given.get(name, {}), dict):
            yield from (f"{name}.{inner}" for inner in names_only_in(value, given.get(name, {})))
        elif name not in given:
            yield name


if __name__ == "__main__":
    reused = values_after(*sys.argv[1:], "--reset-then-reuse-values")
    print(", ".join(names_only_in(reused, values_after(*sys.argv[1:], "--reset-values"))))
