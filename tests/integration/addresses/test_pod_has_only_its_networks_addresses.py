# SPDX-License-Identifier: Apache-2.0
"""The router advertises a prefix. A pod forms an address in it only if its network says so."""

import pytest

from lan_node import NETWORK, RANGE6, LanNode, addresses_of
from procs import wait_for
from world import HOST, OUTSIDE, ROUTER, source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

ASSIGNED = "2001:db8:1::200"
WITNESS = {"name": "witness", "address": "192.0.2.99/24", "routerAdvertisements": True}


def has_formed(pod):
    return any("ff:fe" in address for address in addresses_of(pod))


@pytest.fixture
def start(procs, rundir, world):
    """Returns a pod of a network, once the pod of a network that takes advertisements has one."""
    node = LanNode(procs, rundir, world)

    def start_pod(network):
        node.start_networks(network, WITNESS)
        use, witness = node.use("lan-0"), node.use("witness-0")
        for each in use, witness:
            each.pod = world.pod()
            each.pod.run("sysctl", "-w", "net.ipv6.conf.eth0.disable_ipv6=1")
            each.__enter__()
        node.serve("--enable-ra", "--dhcp-range=2001:db8:1::,ra-only")  # it advertises to all
        wait_for(lambda: source_seen(witness.pod, world.peer, OUTSIDE[1], seconds=0.2), 20, "SLAAC")
        assert has_formed(witness.pod)
        return use

    return start_pod


def test_network_with_only_ipv4(start, world):
    pod = start(NETWORK).pod
    assert source_seen(pod, world.peer, ROUTER[0])
    assert not has_formed(pod) and not source_seen(pod, world.peer, OUTSIDE[1])


def test_pod_calls_from_its_assigned_address(start, world):
    use = start(NETWORK | {"ranges": [RANGE6 | {"rangeStart": ASSIGNED}]})
    assert source_seen(use.pod, world.host, HOST[1]) == ASSIGNED
    listed = [ip for ip in use.claim.status[0]["networkData"]["ips"] if ":" in ip]
    assert listed == [f"{ASSIGNED}/64"]
