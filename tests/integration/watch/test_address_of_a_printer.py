# SPDX-License-Identifier: Apache-2.0
"""A printer has the pod's address, in a LAN where the node has no address."""

import pytest

import mprpc
from watched_node import FIRST_POD, LINK, ROUTER, answers, mac_of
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


@pytest.mark.parametrize("range_", ["with a range", "with a subnet only"])
def test_pod_of_a_range_leaves_the_printer_alone(node, lan, range_):
    """As in the recipes for a VLAN and for SR-IOV."""
    last = FIRST_POD if range_ == "with a range" else 2
    if last != FIRST_POD:
        lan.leave_out("range", "gateway")
    printer, address = lan.join(last), lan.address(last)
    assert source_seen(lan.router, printer, address)
    node.start()
    (use,) = node.run_pods(lan)
    assert address not in use.addresses and lan.address(ROUTER) not in use.addresses
    assert source_seen(lan.router, printer, address)
    assert source_seen(lan.router, use.pod, use.addresses[0])


def test_static_address_of_the_printer_is_refused(node, lan):
    printer, address = lan.join(60), lan.address(60)
    lan.claims = [("iot-0", {"interface": {"addresses": [f"{address}/24"]}})]
    node.start()
    with pytest.raises(mprpc.Error, match=f"the host {mac_of(printer, LINK)} has it"):
        node.run_pod(lan)
    assert source_seen(lan.router, printer, address)


def test_known_conflict_is_not_renewed_by_the_checks(node, lan):
    """The pod sends nothing itself. The limits grant its static address by mistake."""
    lan.network["limits"] = [{}]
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
