# SPDX-License-Identifier: Apache-2.0
"""The two sides of each test here."""

import pytest

import queue_adapter
import releases
from procs import ROOT
from queue_node import NIC, QUEUES, QueueNode, add_veth
from updated_node import UpdatedNode


@pytest.fixture
def old():
    """The last release."""
    return releases.last()


@pytest.fixture
def new(builddir):
    """The build under test."""
    return releases.Release(ROOT, builddir)


@pytest.fixture
def updated_node(procs, rundir, world, old, pytestconfig):
    made = UpdatedNode(procs, rundir, world, old, "ifb" if pytestconfig.why_no_dummy else "dummy")
    yield made
    made.client.close()


@pytest.fixture
def queue_node(procs, rundir, world):
    add_veth(world)
    adapter = queue_adapter.QueueAdapter(rundir, NIC, QUEUES)
    yield QueueNode(procs, rundir, world, adapter)
    procs.finish()  # they cannot end without the simulation
    adapter.trap.close()
