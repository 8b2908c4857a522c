# SPDX-License-Identifier: Apache-2.0
"""The node of the tests of DHCP, unless a file has its own."""

import pytest

from watched_node import WatchedNode


@pytest.fixture
def node(procs, rundir, world):
    made = WatchedNode(procs, rundir, world)
    yield made
    made.close()
    procs.all.clear()
