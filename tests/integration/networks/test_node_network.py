# SPDX-License-Identifier: Apache-2.0
"""A function that carries the node's own network is never given to a pod."""

import pytest

import mprpc
from procs import wait_for
from world import configure

pytestmark = pytest.mark.needs_root

LINK = "port0v0"
UP = (f"link set {LINK} up", f"address add 203.0.113.10/24 dev {LINK}")
VIA = f"via 203.0.113.1 dev {LINK}"
IN_TABLE = f"route add default {VIA} table 7"
ROUTE, BRIDGE, BELOW = "has a default route", "is a port of another interface", "is below interface"
# how the node begins to use the link, how it ends that, and the reason in the note
USES = {
    "default route": ([f"route add default {VIA} metric 9"], "route del default metric 9", ROUTE),
    "IPv6": ([f"route add ::/0 dev {LINK} metric 9"], "route del ::/0 metric 9", ROUTE),
    "another table": (["rule add fwmark 1 table 7", IN_TABLE], "route del default table 7", ROUTE),
    "table default": ([f"route add default {VIA} table 253"], "route del default table 253", ROUTE),
    "second of two tables": (
        [IN_TABLE, "rule add fwmark 1 table 70000", f"route add default {VIA} table 70000"],
        "rule del table 70000",
        ROUTE,
    ),
    "two halves": (
        [f"route add 0.0.0.0/1 {VIA}", f"route add 128.0.0.0/1 {VIA}"],
        f"address flush dev {LINK}",  # the kernel does not report the routes that go with it
        ROUTE,
    ),
    "one of two next hops": (
        [f"route add default metric 9 nexthop via 192.0.2.1 nexthop {VIA}"],
        "route del default metric 9",
        ROUTE,
    ),
    "nexthop group": (
        [
            f"nexthop add id 1 {VIA}",
            "nexthop add id 2 via 192.0.2.1 dev uplink0",
            "nexthop add id 3 group 1/2",
            "route add default nhid 3 metric 9",
        ],
        "nexthop replace id 3 group 2",
        ROUTE,
    ),
    "bridge": (
        ["link add br-ex type bridge", f"link set {LINK} master br-ex"],
        f"link set {LINK} nomaster",
        BRIDGE,
    ),
    "macvlan": ([f"link add top link {LINK} type macvlan"], "link del top", BELOW),
}


@pytest.fixture
def function(adapter_node):
    """The first of two, with an address, which alone does not make it the node's."""
    first = adapter_node.simulation.add("ixgbe", "port0", 2).functions[0]
    # a route then names its nexthop object and no link
    adapter_node.world.node.run("sysctl", "-w", "net.ipv4.nexthop_compat_mode=0")
    configure(adapter_node.world.node, *UP)
    return first


def wait_offered(node, function, is_offered):
    other = function.adapter.functions[1].device
    wanted = {other, function.device} if is_offered else {other}
    wait_for(lambda: set(node.offered()) == wanted, 10, lambda: f"{wanted}, not {node.offered()}")


@pytest.mark.parametrize("use", USES)
def test_not_offered_for_as_long_as_the_node_uses_it(adapter_node, function, use):
    begin, end, reason = USES[use]
    adapter_node.start()
    wait_offered(adapter_node, function, True)
    configure(adapter_node.world.node, *begin)
    wait_offered(adapter_node, function, False)
    adapter_node.wait_note(f"{function.address} is not offered: the node uses it: it {reason}")
    configure(adapter_node.world.node, end)
    wait_offered(adapter_node, function, True)


@pytest.mark.parametrize(
    "family, own, other, subnet",
    [
        ("-4", "203.0.113.11", "203.0.113.12", "203.0.113.0/24"),
        ("-6", "2001:db8:7::b", "2001:db8:7::c", "2001:db8:7::/64"),
    ],
    ids=["IPv4", "IPv6"],
)
@pytest.mark.slow
def test_table_counts_if_a_rule_selects_it_for_more_than_the_link(
    adapter_node, function, family, own, other, subnet
):
    def change(command, is_offered):
        adapter_node.world.node.ip(f"{family} {command}")
        wait_offered(adapter_node, function, is_offered)

    address = f"{own}/{subnet.partition('/')[2]} dev {LINK}"
    adapter_node.start()
    change(f"route add default dev {LINK} table 7", True)
    change(f"rule add from {own} table 7", False)
    change(f"address add {address}", True)
    for selector in "from all", f"from {other}", f"from {subnet}", f"not from {own}", "iif uplink0":
        change(f"rule add {selector} priority 9 table 7", False)
        change("rule del priority 9", True)
    change(f"address del {address}", False)


@pytest.mark.parametrize("use", ["default route", "bridge"])
def test_not_offered_from_the_start(adapter_node, function, use):
    configure(adapter_node.world.node, *USES[use][0])
    adapter_node.start()
    assert set(adapter_node.offered()) == {function.adapter.functions[1].device}


@pytest.mark.parametrize("step", ["prepare", "attach"])
@pytest.mark.parametrize("use", ["nexthop group", "bridge", "macvlan"])
def test_refused_if_the_node_began_after_the_allocation(adapter_node, function, use, step):
    adapter_node.start()
    claim = adapter_node.use(function, {"podIfName": "net1"})
    if step == "attach":
        claim.prepare()
    configure(adapter_node.world.node, *USES[use][0])
    before = adapter_node.link(function)
    with pytest.raises(
        mprpc.Error, match=f"the node uses it: it {USES[use][2]}|not in the inventory"
    ):
        getattr(claim, step)()
    assert adapter_node.link(function) == before


def test_route_in_the_claims_vlan_is_not_the_nodes(adapter_node, function):
    """A network manager has brought the link up again, and a router of the tenant has answered."""
    adapter_node.start()
    claim = adapter_node.use(function, {"vlan": 1001, "podIfName": "net1"})
    claim.prepare()
    configure(adapter_node.world.node, UP[0], *USES["default route"][0])
    claim.attach()
    assert "net1" in claim.pod.links()
