# SPDX-License-Identifier: Apache-2.0
"""The two sides of each test here."""

import pytest

import releases
from procs import ROOT


@pytest.fixture(params=releases.COMMITS)
def old(request):
    """Each release in turn."""
    return releases.released(request.param)


@pytest.fixture
def new(builddir):
    """The build under test."""
    return releases.Release(ROOT, builddir)
