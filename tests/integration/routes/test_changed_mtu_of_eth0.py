# SPDX-License-Identifier: Apache-2.0
"""When Cilium's MTU changes, its agent updates eth0 and its default route in each running pod.

It looks only at the main table. The pod must still reach its cluster with large packets.
"""

import json
import select

import pytest

from datagrams import udp_socket
from lan_node import NETWORK, LanNode
from procs import wait_for
from world import NODE, POD_GATEWAY, ROUTER, SECOND_POD

pytestmark = pytest.mark.needs_root

PREFERRED = {"gateway": ROUTER[0], "parameters": {"interface": {"defaultRoute": "Preferred"}}}
TUNNEL_HEADERS = 50


def set_mtu(world, pod, mtu):
    """Of both ends of eth0, and of its default route in the main table."""
    index = pod.links()["eth0"]["link_index"]
    (end,) = (name for name, link in world.node.links().items() if link["ifindex"] == index)
    world.node.ip(f"link set {end} mtu {mtu}")
    pod.ip(f"link set eth0 mtu {mtu}")
    (route,) = json.loads(pod.ip("-j route show default dev eth0"))
    pod.ip(
        f"route change default via {POD_GATEWAY[0]} dev eth0 "
        f"metric {route.get('metric', 0)} mtu {mtu - TUNNEL_HEADERS}"
    )


def large_datagram_arrives(pod, server, address):
    with udp_socket(pod) as caller, udp_socket(server) as receiver:
        caller.sendto(bytes(1400), (address, receiver.getsockname()[1]))
        return bool(select.select([receiver], [], [], 0.5)[0])


@pytest.mark.parametrize("target", ["own node", "other pod"])
@pytest.mark.parametrize("fields", [{}, PREFERRED], ids=["default", "Preferred"])
def test_large_packets_pass_after_a_change_of_the_mtu(procs, rundir, world, fields, target):
    server, address = (
        (world.node, NODE[0]) if target == "own node" else (world.second_pod, SECOND_POD[0])
    )
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK | fields, statd=("--watch-interval", "0.5"))
    use = node.use("lan-0")
    use.pod, control = world.pod(), world.pod()
    for pod in use.pod, control:
        set_mtu(world, pod, 1500)
    with use:
        assert large_datagram_arrives(use.pod, server, address)
        for pod in use.pod, control:
            set_mtu(world, pod, 1400)
        assert large_datagram_arrives(control, server, address)
        wait_for(lambda: large_datagram_arrives(use.pod, server, address), 8, "a large datagram")
