#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Prints the architectures of the cluster's Linux nodes, one on each line.

    node_architectures.py [OPTION of helm upgrade]...

Helm reads the nodes in a dry run of a chart that only lists them. So the options choose the same
cluster as they do for the installation, and kubectl is not needed.
"""

import json
import pathlib
import subprocess
import sys
import tempfile

NAME = "netclaim-architectures"
NOTES = """
{{- range (lookup "v1" "Node" "" "").items }}
{{- $labels := .metadata.labels | default dict }}
{{- if eq (get $labels "kubernetes.io/os" | default "linux") "linux" }}
{{ get $labels "kubernetes.io/arch" }}
{{- end }}
{{- end }}
"""


def architectures(*options: str) -> list[str]:
    with tempfile.TemporaryDirectory() as directory:
        chart = pathlib.Path(directory)
        (chart / "Chart.yaml").write_text(f"{{apiVersion: v2, name: {NAME}, version: 1.0.0}}")
        (chart / "templates").mkdir()
        (chart / "templates/NOTES.txt").write_text(NOTES)
        upgrade = ["helm", "upgrade", "--install", NAME, directory, *options]
        done = subprocess.run(
            [*upgrade, "--dry-run=server", "--output=json"], stdout=subprocess.PIPE, check=False
        )
    if done.returncode != 0:
        sys.exit(done.returncode)
    return sorted(set(json.loads(done.stdout)["info"].get("notes", "").split()))


if __name__ == "__main__":
    for name in architectures(*sys.argv[1:]):
        print(name)
