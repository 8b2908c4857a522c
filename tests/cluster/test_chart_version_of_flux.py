# SPDX-License-Identifier: Apache-2.0
"""Flux adds a digest, a commit or a generation to the chart's version before it installs it."""

import re
import subprocess

from helm_chart import helm_path
from procs import ROOT


def test_images_do_not_depend_on_build_metadata(tmp_path):
    helm, version = helm_path("helm4"), (ROOT / "VERSION").read_text().strip()
    package = [helm, "package", ROOT / "k8s", f"--version={version}+7bf955a3c0de", "-d", tmp_path]
    subprocess.run(package, check=True)
    [chart] = tmp_path.glob("*.tgz")
    render = [helm, "template", chart, "--kube-version=1.36.0", "-f", ROOT / "k8s/lan/values.yaml"]
    text = subprocess.run(render, check=True, capture_output=True, text=True).stdout
    assert set(re.findall(r'image: "?([^"\s]+)', text)) == {f"localhost/netclaim:{version}"}
