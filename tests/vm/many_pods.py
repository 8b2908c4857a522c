# SPDX-License-Identifier: Apache-2.0
"""250 pods behind a router that limits ARP lose no packet, with the kernel's default limit of
neighbor entries. All namespaces share that limit, and the machines that run the tests may have
raised it.

The suite vm-many-pods runs this file."""

import pathlib

import pytest

from crowded_lan import assert_no_packet_is_lost
from watched_node import WatchedNode

pytestmark = pytest.mark.in_vm


def test_no_packet_is_lost(procs, rundir, world):
    for family in "ipv4", "ipv6":
        limit = pathlib.Path("/proc/sys/net", family, "neigh/default/gc_thresh3")
        assert int(limit.read_text()) == 1024
    assert_no_packet_is_lost(WatchedNode(procs, rundir, world), watch=True)
