# SPDX-License-Identifier: Apache-2.0
"""A printer has the pod's address, in a LAN where the node has no address."""

import pytest

from watched_node import LINK, ROUTER, answers, mac_of
from world import source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]


@pytest.fixture
def lan(node):
    made = node.new_lan("iot")
    made.has_node_address = False
    made.plug_node()
    made.add_router()
    made.keep_neighbors()
    made.router.run("sysctl", "-w", f"net.ipv4.neigh.{LINK}.locktime=0")  # takes a change at once
    return made


def test_known_conflict_is_not_renewed_by_the_checks(node, lan):
    """The pod sends nothing itself. Its static address is the administrator's mistake."""
    printer, address = lan.join(60), lan.address(60)
    lan.claims = [("iot-0", {"interface": {"addresses": [f"{address}/24"]}})]
    node.start(0.5)
    node.run_pod(lan)
    node.wait_problems({"iot-0": ["address-conflict"]})

    with lan.record() as port:
        printer.ip(f"neighbor flush dev {LINK}")
        assert answers(printer, lan.address(ROUTER))  # its request corrects the router's cache
        port.wait_unasked(6)  # netclaim asks whether the printer is still there
        assert [packet for packet in port.unasked() if packet.sender == address] == []
    assert mac_of(printer, LINK) in lan.router.ip(f"neighbor show {address}")
    assert source_seen(lan.router, printer, address)
    assert node.problems() == {"iot-0": ["address-conflict"]}
