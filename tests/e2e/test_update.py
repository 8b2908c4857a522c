# SPDX-License-Identifier: Apache-2.0
"""The chart is replaced by an older version and updated again while pods have devices."""
import os
import subprocess

import device_pods
import pytest
from procs import ROOT

pytestmark = pytest.mark.needs_root


def git(*arguments):
    return subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, check=False).stdout.strip()


def older_revision():
    """The last release. If there is none, the last commit whose messages or records were others."""
    changed = git("log", "-1", "--format=%H", "--", "common/wire/api*.c", "statd/store/record.c")
    return git("describe", "--abbrev=0", "--match=v*", "HEAD^") or git("rev-parse", "--verify", "--quiet", f"{changed}^")


@pytest.fixture(scope="module")
def older(cluster, tmp_path_factory):
    """The chart of an older netclaim, whose image is in the registry with the tag "older"."""
    revision, source = older_revision(), tmp_path_factory.mktemp("older")
    if not revision:
        pytest.skip("this copy of the source has no history from which an older version can be built")
    for argv in (["git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, "."], ["git", "checkout", "--quiet", revision],
                 ["make", "-s", f"-j{os.cpu_count()}", "BUILD=release", "image"]):
        subprocess.run(argv, cwd=source, check=True, stdout=subprocess.DEVNULL)
    cluster.registry.add("older", source / "build/release/image")
    print(f"the older version is {revision}")
    return source / "k8s"


def running_statd(cluster):
    return cluster.on_node("cksum </proc/$(pgrep -ox statd)/exe")


def test_downgrade_and_update(cluster, chart, older, pods):
    """Each version frees a device that the other one has prepared."""
    newer = running_statd(cluster)
    device_pods.create(cluster, "vf-of-newer")
    chart("--set", "image.tag=older", directory=older)
    cluster.wait_driver()
    assert running_statd(cluster) != newer
    device_pods.check(cluster, *pods)
    device_pods.delete(cluster, "vf-of-newer")

    device_pods.create(cluster, "vf-of-older")
    chart("--reset-values")
    cluster.wait_driver()
    assert running_statd(cluster) == newer
    device_pods.check(cluster, "vf-of-older", *pods)
    device_pods.delete(cluster, "vf-of-older")
