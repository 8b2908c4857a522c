# SPDX-License-Identifier: Apache-2.0
"""A kernel that is started with ipv6.disable=1: make check-part PART=kernels."""

import pathlib
import re

import pytest

import mprpc
import world as world_module
from datagrams import answer_source, udp_socket
from lan_node import NETWORK, RANGE6, LanNode, addresses_of, kinds
from node_builder import Use
from world import NODE, OUTSIDE, World, reaches, source_seen

pytestmark = pytest.mark.in_vm


@pytest.fixture
def node(procs, rundir, monkeypatch):
    assert not pathlib.Path("/proc/sys/net/ipv6").exists()
    configure = world_module.configure

    def only_ipv4(namespace, *commands):
        configure(namespace, *(c for c in commands if not re.search("::|addrgenmode", c)))

    monkeypatch.setattr(world_module, "configure", only_ipv4)
    monkeypatch.setattr(world_module, "FORWARDING", world_module.FORWARDING[:1])
    with World() as world:
        yield LanNode(procs, rundir, world)


@pytest.mark.parametrize(
    "fields",
    [{}, {"hostAccess": True, "antiSpoofing": True, "ingress": [{}]}],
    ids=["plain", "with filters"],
)
def test_pod_with_ipv4(node, fields):
    node.start_networks(NETWORK | fields, statd=("--metrics-address", "[::]:9109"))
    with (
        Use(node, "lan-0", None) as use,
        udp_socket(node.world.peer, 0, OUTSIDE[0]) as caller,
        udp_socket(use.pod) as server,
    ):
        (address,) = addresses_of(use.pod)
        assert source_seen(node.world.peer, use.pod, address, OUTSIDE[0])
        assert answer_source(caller, server, address) == address
        assert reaches(use.pod, NODE[0]) and kinds(node) == []


@pytest.mark.parametrize(
    "fields",
    [{"ranges": [RANGE6]}, {"parameters": {"interfaceSysctlIPv6": {"accept_ra": "2"}}}],
    ids=["address", "sysctl"],
)
def test_error_names_ipv6(node, fields):
    node.start_networks(NETWORK | fields)
    use = Use(node, "lan-0", None)
    with pytest.raises(mprpc.Error, match="CONFIG_IPV6"):
        use.prepare()
        use.attach()
