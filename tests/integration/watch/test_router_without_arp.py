# SPDX-License-Identifier: Apache-2.0
"""During a hitless upgrade or a change of supervisor, a router forwards packets but answers no ARP.

Linux keeps its entry for the router as long as TCP acknowledgements arrive. So a connection of the
node survives that time, and a pod on the node must not change that.
"""

import socket

import pytest

from neighbor_monitor import NeighborMonitor
from procs import patient, wait_for
from watched_node import LINK, NODE, ROUTER, mac_of
from world import OUTSIDE, configure

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

ROUNDS = 12


def test_connection_of_the_node_survives(node):
    lan = node.add_lan("lan")
    configure(node.host, f"route add {OUTSIDE[0]} via {lan.address(ROUTER)}")
    # the router's hardware keeps its table
    node_mac = mac_of(node.host, lan.parent)
    configure(lan.router, f"neighbor replace {lan.address(NODE)} lladdr {node_mac} dev {LINK}")
    node.start(0.5)
    node.run_pods(lan)

    with lan.router.entered():
        listener = socket.create_server((OUTSIDE[0], 6443))
    with node.host.entered():
        client = socket.create_connection((OUTSIDE[0], 6443))
    with listener, client, listener.accept()[0] as server, NeighborMonitor(node.host) as table:

        def talk():
            for sender, receiver in (client, server), (server, client):
                sender.sendall(b"?")
                receiver.settimeout(patient(1))
                assert receiver.recv(1) == b"?"
            assert table.harm() == []
            return node.looks() >= last_look

        lan.ignore_arp()
        last_look = node.looks() + ROUNDS
        wait_for(talk, 30, f"{ROUNDS} rounds of the watch")
        assert lan.address(ROUTER) in table.known()
