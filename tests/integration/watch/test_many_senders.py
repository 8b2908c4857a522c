# SPDX-License-Identifier: Apache-2.0
"""250 pods behind a router that limits ARP lose no packet. The part many-pods runs this file."""

import pytest

from crowded_lan import assert_no_packet_is_lost
from watched_node import LONG

pytestmark = [pytest.mark.needs_root, pytest.mark.slow, *LONG]


@pytest.mark.parametrize("watch", [False, True], ids=["reference", "watched"])
def test_no_packet_is_lost(node, watch):
    assert_no_packet_is_lost(node, watch)
