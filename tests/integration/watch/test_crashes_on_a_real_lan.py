# SPDX-License-Identifier: Apache-2.0
"""Pods that send keep their addresses and lose no packet while the daemons crash."""

import pytest

from lan_node import addresses_of
from procs import wait_for
from real_lan import wait_own_address
from steady_traffic import Traffic

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

PODS = 4


@pytest.mark.parametrize("addresses", ["range", "dhcp"])
def test_each_daemon_crashes_and_then_all(node, addresses):
    lan = node.add_lan("lan", routerAdvertisements=True)
    lan.route_outside()
    lan.make_real()
    if addresses == "dhcp":
        lan.use_dhcp("--dhcp-authoritative")
    node.start(1)
    uses = node.run_pods(*[lan] * PODS)
    for use in uses:
        wait_own_address(use.pod)
    if addresses == "dhcp":
        wait_for(lambda: "DHCPNAK" in lan.second_server.log(), 5, lan.second_server.log)

    with Traffic(lan.router, pause=0.02) as traffic:
        for use in uses:
            traffic.add(use)
        for names in *([name] for name in node.daemons), list(node.daemons):
            node.restart(*names)
            for use in uses:
                use.attach()  # as nrihookd does
            traffic.wait_turns(10)
        node.wait_inspected()
        node.wait_rounds(2)
        assert traffic.finish() == {}
    assert [addresses_of(use.pod) for use in uses] == [use.addresses for use in uses]
    assert node.problems() == {}
