# SPDX-License-Identifier: Apache-2.0
"""Helm 3 and Helm 4, for the tests of the chart."""

import shutil

import pytest

import clients
import tools

each_helm = pytest.mark.parametrize("helm", ["helm3", "helm4"])


def helm_path(name):
    path = shutil.which(tools.program("helm3")) if name == "helm3" else clients.path_of("helm")
    return path or pytest.skip(f"{name} is not in the cache: make clustertest")
