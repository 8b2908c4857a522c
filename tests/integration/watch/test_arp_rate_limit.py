# SPDX-License-Identifier: Apache-2.0
"""Dynamic ARP inspection disables a switch port that sends more than 15 ARP packets in a second.

That is the default of Cisco's switches for an untrusted port. Such a switch accepts only addresses
that were leased or listed, so the limit matters most with DHCP.
"""

import contextlib
import time

import pytest

from procs import wait_for
from watched_node import BUDGET, HOUR, side_by_side
from wire_tap import Recorder, assert_at_most
from world import ARP_LIMIT

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

PODS = 5
OF_A_START = 4  # ARP packets
SLOW_SANDBOX_SECONDS = 3


def in_each_pod(lan, kind):
    return {f"{lan.name}-{n}": [kind] for n in range(len(lan.uses))}


def lose_and_regain_carrier(node, lan):
    """Returns the recording from the loss on."""
    port = node.world.enter_context(lan.record())
    lan.set_carrier(False)
    node.wait_problems(in_each_pod(lan, "no-carrier"))
    lan.set_carrier(True)
    node.wait_problems({})
    node.wait_inspected()
    return port


def run_dual_stack(node, interval):
    """Idle pods, whose kernels send nothing: all that the port gets is netclaim's."""
    lan = node.add_lan("lan")
    lan.use_ipv6()
    lan.keep_neighbors()
    node.start(interval)
    node.run_pods(*[lan] * PODS)
    for use in lan.uses:
        wait_for(lambda pod=use.pod: not pod.ip("address show tentative"), 10, "the end of DAD")
    return lan


def test_returning_carrier_stays_below_the_limit(node):
    """Otherwise the switch disables the port again each time that it has enabled it."""
    lan = node.add_lan("lan")
    lan.use_dhcp()
    node.start(HOUR)
    node.run_pods(*[lan] * PODS)
    port = lose_and_regain_carrier(node, lan)
    port.wait_silence()
    assert port.arp()
    assert_at_most(ARP_LIMIT - 1, port.arp())
    lan.wait_works()


def test_returning_carrier_stays_within_the_budget(node):
    """The watch goes on meanwhile, and has no budget of its own."""
    lan = run_dual_stack(node, 1)
    port = lose_and_regain_carrier(node, lan)
    port.wait_unasked(2 * BUDGET)
    assert {packet.is_arp for packet in port.unasked()} == {True, False}
    assert_at_most(BUDGET, port.unasked())


def test_dead_router_stays_within_the_budget(node):
    lan = run_dual_stack(node, 1)
    with lan.record() as port:
        lan.hang_router()
        node.wait_problems(in_each_pod(lan, "router-lost"), 40)
        port.wait_unasked(2 * BUDGET)
        assert_at_most(BUDGET, port.unasked())


@pytest.mark.parametrize("sandbox_seconds", [0, SLOW_SANDBOX_SECONDS])
def test_start_sends_four_arp_packets_at_most(node, sandbox_seconds):
    """With its announcements and its first inspection. Each kind of address has its own port."""
    lans = _, dhcp, static = [node.add_lan(name) for name in ("range", "dhcp", "static")]
    dhcp.use_dhcp()
    static.claims = [("static-0", {"interface": {"addresses": [f"{static.address(60)}/24"]}})]
    node.start(HOUR)
    with contextlib.ExitStack() as stack:
        ports = {lan.name: stack.enter_context(lan.record()) for lan in lans}
        uses = [node.new_pod(lan) for lan in lans]
        for use in uses:
            use.prepare()
        time.sleep(sandbox_seconds)  # the runtime's work
        for use in uses:
            use.attach()
        node.wait_inspected()
        side_by_side(Recorder.wait_silence, ports.values())
        sent = {name: [p for p in port.unasked() if p.is_arp] for name, port in ports.items()}
    counts = {name: len(packets) for name, packets in sent.items()}
    assert all(0 < count <= OF_A_START for count in counts.values()), f"{counts}: {sent}"
    assert node.problems() == {}


def test_dhcp_pods_that_start_together_stay_below_the_limit(node):
    """The CNI plugin's one announcement for each pod would exceed it."""
    count = 19
    lan = node.add_lan("lan")
    lan.use_dhcp()
    lan.make_room(count)
    node.start(HOUR)
    with lan.record() as port:
        node.run_together(lan, count)
        node.wait_inspected()
        port.wait_silence()
        assert {packet.sender for packet in port.arp()} >= {use.addresses[0] for use in lan.uses}
        assert_at_most(ARP_LIMIT - 1, port.arp())
    assert node.problems() == {}
