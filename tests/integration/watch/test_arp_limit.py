# SPDX-License-Identifier: Apache-2.0
"""Routers and switches limit ARP. A change of a network must not cut pods off behind them."""

import pytest

from steady_traffic import Traffic
from watched_node import HOUR
from world import ARP_LIMIT

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]


def test_new_mtu_loses_no_packet(node):
    count = 2 * ARP_LIMIT
    lan = node.add_lan("lan")
    lan.make_room(count)
    lan.route_outside()
    node.start()
    node.run_pods(*[lan] * count)
    with Traffic(lan.router) as traffic:
        for use in lan.uses:
            traffic.add(use)
        traffic.wait_turns(1)  # each pod knows its router now
        lan.limit_arp()
        node.change_mtu(lan, 1400)
        traffic.wait_turns(10)
        assert traffic.finish() == {}
    assert node.problems() == {}


def test_new_mtu_sends_no_probe(node):
    """The pods' links and next hops are the same as before, so there is nothing to ask."""
    lan = node.add_lan("lan")
    lan.use_ipv6()
    lan.keep_neighbors()
    node.start(HOUR)
    with lan.record() as port:
        node.run_pods(lan, lan, lan)
        port.wait_silence()
        of_starts = len(port.unasked())
        assert of_starts > 0
        node.change_mtu(lan, 1400)
        port.wait_silence(1)
        assert port.unasked()[of_starts:] == []
