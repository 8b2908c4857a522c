# SPDX-License-Identifier: Apache-2.0
"""A kernel that has nftables, but not CONFIG_NFT_SOCKET."""

import pytest

from datagrams import answer_source, udp_socket
from lan_node import NETWORK, LanNode, kinds
from node_builder import Use
from small_kernel import restart_without
from world import LAN_SUBNETS, OUTSIDE

pytestmark = pytest.mark.needs_root

OWN = ("192.0.2.200", "2001:db8:1::200")


@pytest.fixture
def use(procs, rundir, world):
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK | {"ranges": [{"subnet": LAN_SUBNETS[1], "rangeStart": OWN[1]}]})
    restart_without(node, "netnsd", "socket")
    with Use(node, "lan-0", None) as made:
        assert "socket" not in made.pod.run("nft", "list", "ruleset") and kinds(node) == []
        yield made


@pytest.mark.parametrize("family", [0, 1], ids=["IPv4", "IPv6"])
def test_udp_server_answers_a_client_behind_the_router(use, world, family):
    with (
        udp_socket(world.peer, family, OUTSIDE[family]) as caller,
        udp_socket(use.pod, family) as server,
    ):
        for address in (OWN[family], use.pod.addresses[family]) * 2:
            assert answer_source(caller, server, address) == address


def test_bound_sockets_keep_their_source(use, world):
    """One client has a request under way to each address, as to a DNS server that binds to each."""
    with (
        udp_socket(world.host) as caller,
        udp_socket(use.pod, 0, OWN[0], 53) as first,
        udp_socket(use.pod, 0, use.pod.addresses[0], 53) as second,
    ):
        for server in first, second:  # without the option, a first answer is needed
            assert (
                answer_source(caller, server, *server.getsockname()[:1]) == server.getsockname()[0]
            )
        for order in [(first, second), (second, first)] * 2:
            for server in first, second:
                caller.sendto(b"?", server.getsockname())
            for server in order:
                server.sendto(b"!", server.recvfrom(1)[1])
                assert caller.recvfrom(1)[1] == server.getsockname()
