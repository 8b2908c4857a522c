# SPDX-License-Identifier: Apache-2.0
"""Helm 3 and Helm 4, for the tests of the chart."""

import json
import shutil
import subprocess

import pytest

import clients
import tools
from procs import BUILD

each_helm = pytest.mark.parametrize("helm", ["helm3", "helm4"])


def helm_path(name):
    path = shutil.which(tools.program("helm3")) if name == "helm3" else clients.path_of("helm")
    return path or pytest.skip(f"{name} is not in the cache: make clustertest")


def classes_of(networks):
    """The DeviceClasses that the operator makes for these values of the chart."""
    argv = [BUILD / "statctl", "check", "--expand", "--output=json", "-"]
    printed = subprocess.check_output(argv, input=json.dumps({"networks": networks}), text=True)
    return [found for found in json.loads(printed)["items"] if found["kind"] == "DeviceClass"]
