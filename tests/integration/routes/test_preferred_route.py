# SPDX-License-Identifier: Apache-2.0
"""The default route of defaultRoute: Preferred, beside that of eth0 and those that the pod sets."""

import pytest

from lan_node import NETWORK, LanNode, kinds, next_hop, pod_named, routing_of
from procs import wait_for
from world import (
    HOST,
    LAN_SUBNETS,
    NODE,
    OUTSIDE,
    POD_GATEWAY,
    ROUTER,
    configure,
    source_seen,
)

pytestmark = pytest.mark.needs_root

OWN = "192.0.2.200", "2001:db8:1::200"
OTHER_ROUTER = "192.0.2.3", "2001:db8:1::3"
EVERYTHING = "0.0.0.0/0", "::/0"
FAR = "203.0.113.0/24"
COMMANDS = {
    "replace": ["route replace {to} via {gateway}"],
    "delete and add": ["route del {to}", "route add {to} via {gateway}"],
    "with a metric": ["route del {to}", "route add {to} via {gateway} metric 3000"],
}


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def network(mode="Preferred", routers=ROUTER, **more):
    ipv6 = {"subnet": LAN_SUBNETS[1], "rangeStart": OWN[1], "gateway": routers[1]}
    parameters = {"interface": {"defaultRoute": mode}}
    return NETWORK | {"gateway": routers[0], "ranges": [ipv6], "parameters": parameters} | more


def set_defaults(pod, commands, gateways):
    for to, gateway in zip(EVERYTHING, gateways, strict=True):
        configure(pod, *(command.format(to=to, gateway=gateway) for command in commands))


def gateways_of(pod):
    return tuple(next_hop(pod, outside)[1] for outside in OUTSIDE)


def change(node, use, mode="Preferred", routers=ROUTER):
    """The network also gets a route, of another metric each time, which shows the end."""
    use.changes = getattr(use, "changes", 0) + 1
    far = {"destination": FAR, "metric": use.changes}
    node.change_spec(networks=[network(mode, routers, routes=[far])])
    use.attach()
    wait_for(lambda: f"metric {use.changes}" in use.pod.ip(f"route show {FAR}"), 10, "the change")
    node.wait_status_written()
    assert not kinds(node)


@pytest.mark.parametrize("commands", COMMANDS)
def test_pod_sets_its_own_default_route(node, world, commands):
    """HOST is a VPN gateway. Both it and the LAN's router lead to an address OUTSIDE."""
    configure(world.host, *(f"address add {outside} dev lo" for outside in OUTSIDE))
    node.start_networks(network())
    with pod_named(node, "web") as use:
        set_defaults(use.pod, COMMANDS[commands], HOST)
        for family in 0, 1:
            assert source_seen(use.pod, world.host, OUTSIDE[family]) == OWN[family]
            assert source_seen(use.pod, world.node, NODE[family]) == use.pod.addresses[family]


@pytest.mark.parametrize(
    ("commands", "gateways"),
    [("replace", HOST), ("replace", POD_GATEWAY), ("with a metric", HOST)],
    ids=["on the LAN", "as eth0 had it", "with a metric"],
)
def test_default_route_of_the_pod_outlasts_netclaims_changes(node, world, commands, gateways):
    node.start_networks(network())
    use = pod_named(node, "web")
    use.pod = world.pod()
    with use:
        set_defaults(use.pod, COMMANDS[commands], gateways)
        node.restart(*node.daemons)
        use.attach()
        assert gateways_of(use.pod) == gateways
        changes = [("Preferred", OTHER_ROUTER), ("None", ROUTER)]
        if gateways != POD_GATEWAY:  # with None, the pod is as the cluster's plugin has made it
            changes.append(("Preferred", ROUTER))
        for mode, routers in changes:
            change(node, use, mode, routers)
            assert gateways_of(use.pod) == gateways


def test_spare_default_route_of_the_pod_stays_behind_a_new_gateway(node):
    node.start_networks(network())
    with pod_named(node, "web") as use:
        set_defaults(use.pod, ["route add {to} via {gateway} metric 3000"], HOST)
        change(node, use, routers=OTHER_ROUTER)
        assert gateways_of(use.pod) == OTHER_ROUTER


def test_route_of_eth0_gets_its_metric_back(node, world):
    node.start_networks(network())
    use = pod_named(node, "web")
    use.pod = world.pod()

    def of_eth0():
        return [use.pod.ip(f"-{version} route show default dev eth0") for version in (4, 6)]

    before, routing = of_eth0(), routing_of(use.pod)
    with use:
        assert of_eth0() != before
        change(node, use, "Fallback")
        assert of_eth0() == before and gateways_of(use.pod) == POD_GATEWAY
        change(node, use)
        assert gateways_of(use.pod) == ROUTER
    assert routing_of(use.pod) == routing


def test_route_of_eth0_with_two_next_hops_is_not_moved(node, world):
    node.start_networks(network())
    use = pod_named(node, "web")
    use.pod = world.pod()
    for to, first, second in zip(EVERYTHING, POD_GATEWAY, ("10.244.0.2", "fe80::1"), strict=True):
        hops = f"nexthop via {first} dev eth0 nexthop via {second} dev eth0"
        use.pod.ip(f"route replace {to} {hops}" + " onlink" * ("." in second))
    before = routing_of(use.pod)
    with use:
        assert tuple(source_seen(use.pod, world.peer, outside) for outside in OUTSIDE) == OWN
    assert routing_of(use.pod) == before
