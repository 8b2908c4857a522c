# SPDX-License-Identifier: Apache-2.0
"""With EVPN, the node's switch answers ARP broadcasts for the hosts behind other switches, from its
table. It passes a unicast request on (RFC 9161). With `neigh_suppress`, the bridge of Linux 7.3
does the same."""

import contextlib

import pytest

import frames
from procs import wait_for
from watched_node import HOST, LINK, ROUTER, mac_of
from wire_tap import Recorder
from world import configure

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]


def suppress_arp(lan):
    """What FRR installs for a remote host."""
    mac, port = mac_of(lan.router, LINK), lan.router.port
    lan.world.peer.run("bridge", "fdb", "replace", mac, "dev", port, "master", "static")
    configure(
        lan.world.peer,
        f"link set {port} type bridge_slave neigh_suppress on",
        f"neighbor replace {lan.address(ROUTER)} lladdr {mac} dev {lan.switch} nud noarp",
    )


def is_answered(lan, host, to):
    """Whether another host's request for the router, sent to this MAC address, has an answer."""
    own = mac_of(host, LINK)
    request = frames.arp_request(own, lan.address(HOST), lan.address(ROUTER))
    with Recorder(host, LINK) as heard, frames.packet_socket(host, LINK) as wire:
        wire.send(frames.ethernet(own, *request, to=to))
        with contextlib.suppress(AssertionError):
            return wait_for(lambda: any(packet.is_answer for packet in heard.arp()), 0.1)
    return False


@pytest.mark.parametrize("suppressed", [False, True], ids=["plain switch", "ARP suppression"])
def test_hung_router_is_reported(node, suppressed):
    lan = node.add_lan("lan")
    host = lan.host  # a later port could change the switch's MAC address, which empties its table
    node.start(0.5)
    node.run_pods(lan)
    if suppressed:
        suppress_arp(lan)
    node.wait_rounds(4)
    assert node.problems() == {}

    lan.hang_router()
    assert is_answered(lan, host, frames.BROADCAST) == suppressed
    if is_answered(lan, host, mac_of(lan.router, LINK)):
        pytest.skip("the bridge of this kernel also answers a unicast request for the router")
    node.wait_problems({"lan-0": ["router-lost"]})
