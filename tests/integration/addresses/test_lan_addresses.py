# SPDX-License-Identifier: Apache-2.0
"""Addresses of the LAN that the node is on: the node, the router and other hosts keep theirs."""

import concurrent.futures
import json
import re
import subprocess
import time

import pytest

import mprpc
import netclaim as nc
from child_node import PARENT, link_in
from lan_node import OF_POOL, RANGE, RANGE6, LanNode, addresses_of
from procs import BUILD, STATD_USER, wait_for
from world import HOST, LAN_SUBNETS, NODE, OUTSIDE, ROUTER, UPLINK, configure, reaches

pytestmark = pytest.mark.needs_root

IPVLAN = pytest.param("ipvlan", marks=pytest.mark.in_vm)


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def given(node, interface=OF_POOL, **parameters):
    with node.claim(interface, **parameters) as use:
        return addresses_of(use.pod)


def span(first, last=None, family=0):
    """A range of the LAN, by the last part of its addresses."""
    base, prefix = (RANGE6, "2001:db8:1::") if family else (RANGE, "192.0.2.")
    end = {"rangeEnd": f"{prefix}{last}"} if last else {}
    return base | {"rangeStart": f"{prefix}{first}"} | end


def routes_of(pod, family=4):
    routes = json.loads(pod.ip(f"-j -{family} route show dev net1"))
    return {r["dst"]: r.get("gateway") for r in routes if r.get("protocol") != "kernel"}


# --- the node's own


def test_whole_subnet_of_the_lan(node, world):
    """As a first user writes it. The router has the first address, and a host the second."""
    mac = link_in(world.host, UPLINK)["address"]
    node.start_on_lan(pool={"ranges": [{"subnet": subnet} for subnet in LAN_SUBNETS]})
    with node.claim(OF_POOL) as use:
        assert addresses_of(use.pod) == ["192.0.2.3", "2001:db8:1::3"]
        for family in 0, 1:
            assert reaches(world.host, OUTSIDE[family])
            assert reaches(world.host, addresses_of(use.pod)[family])
    assert "its ranges have 4 of the node's addresses and next hops" in node.notes()
    assert f"{mac} answers for {HOST[0]}, {mac} answers for {HOST[1]}" in node.notes()
    assert "192.0.2.3 " not in world.node.ip("neighbor show nud all")


@pytest.mark.parametrize("kind", ["macvlan", "vf"])
def test_what_the_node_gets_after_the_start(node, world, kind):
    """Nothing answers for these next hops, and the pool does not ask."""
    pool = {"ranges": [span(50), span(50, family=1)], "conflictDetection": False}
    node.start_on_lan(kind, pool)
    assert given(node) == ["192.0.2.50", "2001:db8:1::50"]
    configure(
        world.node,
        "address add 192.0.2.51/32 dev lo",
        "route add 10.1.0.0/16 via 192.0.2.52 table 77",
        "route add 10.2.0.0/16 nexthop via 192.0.2.53 nexthop via 192.0.2.54",
        f"nexthop add id 5 via 192.0.2.55 dev {UPLINK}",
        f"address add 10.3.0.1 peer 192.0.2.56 dev {PARENT}",
        f"address add 2001:db8:1::51/64 dev {UPLINK}",
        "route add fd00:1::/64 via 2001:db8:1::52 table 77",
        "route add fd00:2::/64 nexthop via 2001:db8:1::53 nexthop via 2001:db8:1::54",
        f"route add 10.4.0.0/16 via inet6 2001:db8:1::55 dev {UPLINK}",
    )
    assert given(node) == ["192.0.2.57", "2001:db8:1::56"]


def test_range_of_only_the_node(node, world):
    """The claim is refused at once, and gets the address when the node has given it up."""
    world.node.ip(f"address add 192.0.2.9/24 dev {UPLINK}")
    node.start_on_lan(pool={"ranges": [span(9, 10)]}, statd=("--prepare-wait", "30"))
    use = node.claim(OF_POOL)
    with pytest.raises(mprpc.Error, match=r"no free IPv4 .* the node needs 2 .* such as 192.0.2.9"):
        use.prepare()
    assert not node.rows()
    world.node.ip(f"address delete 192.0.2.9/24 dev {UPLINK}")
    with use:
        assert addresses_of(use.pod) == ["192.0.2.9"]


def test_plugin_is_asked_again(node, world, rundir):
    """For a command, too, which waits for nothing else."""
    ipam = {"type": "host-local", "subnet": LAN_SUBNETS[0], "rangeStart": NODE[0]}
    node.start_on_lan(pool={"ipam": ipam | node.plugin_state()}, statd=("--standalone",))
    config = {"opaque": {"driver": nc.DRIVER, "parameters": {"interface": OF_POOL}}}
    devices = {"requests": [{"name": "nic", "exactly": {"deviceClassName": "lan"}}]}
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "c"}}
    path = rundir / "claim.json"
    path.write_text(json.dumps(claim | {"spec": {"devices": devices | {"config": [config]}}}))
    options = ["--runtime-dir", node.runtime_dir, "--statd-user", STATD_USER, "--claim", path]
    command = world.node.inside(BUILD / "netclaim-run", *options, "--", "ip", "-4", "address")
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "inet 192.0.2.11/24" in done.stdout, done.stderr


@pytest.mark.parametrize(
    ("kind", "server_has"),
    [
        ("macvlan", "range"),
        pytest.param("ipvlan", "reservation", marks=pytest.mark.in_vm),
        pytest.param("ipvlan", "lease", marks=pytest.mark.in_vm),
    ],
)
def test_dhcp_server_offers_the_address_of_the_node(node, world, kind, server_has):
    """An ipvlan child has the MAC address by which the server knows the node."""
    mac = link_in(world.node, UPLINK)["address"]
    if server_has == "lease":
        lease = f"{int(time.time()) + 3000} {mac} {NODE[0]} node *\n"
        (node.directory / "leases").write_text(lease)
    more = {"range": ["--dhcp-sequential-ip"], "reservation": [f"--dhcp-host={mac},{NODE[0]}"]}
    node.serve(*more.get(server_has, ()), addresses=f"{NODE[0]},192.0.2.99")
    node.start_on_lan(kind, {"dhcp": {}})
    with node.claim(OF_POOL) as use:
        (address,) = addresses_of(use.pod)
        assert address != NODE[0]
        assert reaches(world.node, ROUTER[0]) and reaches(use.pod, ROUTER[0])


# --- static addresses


@pytest.mark.parametrize("kind", ["macvlan", "vf", IPVLAN])
def test_static_address_of_the_node_is_refused(node, world, kind):
    node.start_on_lan(kind)
    for address in f"{NODE[0]}/24", f"{NODE[1]}/64":
        with pytest.raises(mprpc.Error, match=f"the node has {address} itself, on {UPLINK}"):
            node.claim({"addresses": [address]}).prepare()
    assert not node.rows()
    assert reaches(world.peer, NODE[0])


def test_granted_static_conflicts_are_reported(node, world):
    """The pod may be meant to replace the router, and the node's other link is another network."""
    mac = link_in(world.host, UPLINK)["address"]
    world.node.ip(f"address add 10.8.0.20/24 dev {PARENT}")
    node.start_on_lan()
    node.change_pool(limits=[{}])
    statd = node.running("statd")
    for address, why in (
        (f"{ROUTER[0]}/24", "the node uses it as a next hop"),
        (f"{HOST[0]}/24", f"the host {mac} has it"),
        ("10.8.0.20/24", f"the node has it on {PARENT}"),
    ):
        use = node.claim({"addresses": [address]})
        use.prepare()
        use.unprepare()
        statd.wait_log(re.escape(f"gets the static address {address}, although {why}"))
    replica = {"addresses": ["192.0.2.70/24"]}
    with node.claim(replica):
        assert "192.0.2.70" not in statd.log + node.notes()
        with node.claim(replica, child=1):
            statd.wait_log(f"although device {UPLINK}-0 of this node has it, too")
            assert "both have the address 192.0.2.70" in node.notes()
        assert "192.0.2.70" not in node.notes()


# --- other hosts


@pytest.mark.parametrize("kind", ["macvlan", "vf", IPVLAN])
@pytest.mark.parametrize("is_near", [True, False], ids=["node's subnet", "conflictDetection"])
def test_address_of_another_host_is_skipped(node, world, kind, is_near):
    """Outside the node's subnets the pool must ask for it."""
    v4, v6 = ("192.0.2.", "2001:db8:1::") if is_near else ("172.20.0.", "fd00:20::")
    for last in 50, 51:
        world.host.ip(f"address add {v4}{last}/24 dev {UPLINK}")
    world.host.ip(f"address add {v6}50/64 dev {UPLINK} nodad")
    ranges = [{"subnet": f"{v4}0/24", "rangeStart": f"{v4}50"}]
    ranges += [{"subnet": f"{v6}/64", "rangeStart": f"{v6}50"}]
    node.start_on_lan(kind, {"ranges": ranges} | ({} if is_near else {"conflictDetection": True}))
    before = world.node.ip("-brief address")
    with node.claim(OF_POOL) as use:
        assert addresses_of(use.pod) == [f"{v4}52", f"{v6}51"]
        assert reaches(use.pod, f"{v4}50") and reaches(use.pod, f"{v6}50")
        (status,) = wait_for(lambda: use.claim.status, 10, "the status")
        assert f"{v4}52/24" in json.dumps(status) and f"{v4}50/24" not in json.dumps(status)
    node.running("statd").wait_log(rf"{v4}50/24 is skipped, because the host \S+ has it")
    assert set(before.splitlines()) <= set(world.node.ip("-brief address").splitlines())


@pytest.mark.parametrize("subnet", ["192.0.2.", "172.20.0."], ids=["near", "far"])
def test_wire_is_not_asked(node, world, subnet):
    more = {"conflictDetection": False}
    world.host.ip(f"address add {subnet}50/24 dev {UPLINK}")
    node.start_on_lan(
        pool={"ranges": [{"subnet": f"{subnet}0/24", "rangeStart": f"{subnet}50"}]} | more
    )
    assert given(node) == [f"{subnet}50"]


def test_skipped_address_comes_last(node, world):
    """The node's neighbor table still has the host when the address is free."""
    world.host.ip(f"address add 192.0.2.50/24 dev {UPLINK}")
    node.start_on_lan(pool={"ranges": [span(50, 51)]})
    assert given(node) == ["192.0.2.51"]
    world.host.ip(f"address delete 192.0.2.50/24 dev {UPLINK}")
    with node.claim(OF_POOL) as use:
        assert addresses_of(use.pod) == ["192.0.2.51"]
        assert "lladdr" in world.node.ip("neighbor show 192.0.2.50")
        assert given(node, child=1) == ["192.0.2.50"]
    assert "answers for" not in node.notes()


def test_permanent_neighbor_of_the_node_stays(node, world):
    world.node.ip(f"neighbor add 192.0.2.50 lladdr 02:00:00:00:00:50 dev {UPLINK}")
    node.start_on_lan(pool={"ranges": [span(50)]})
    assert given(node) == ["192.0.2.51"]
    assert "PERMANENT" in world.node.ip("neighbor show 192.0.2.50")


def test_wire_on_which_everybody_answers(node, world):
    """The claim does not wait, and a pod of another pool starts meanwhile."""
    world.node.ip(f"address add 172.20.0.1/16 dev {UPLINK}")
    world.host.ip("route add local 172.20.128.0/17 dev lo")
    mac = link_in(world.host, UPLINK)["address"]
    pool = {"subnet": "172.20.0.0/16", "rangeStart": "172.20.128.1"}
    pools = [{"name": "large", "ranges": [pool]}, {"name": "lan", "ranges": [span(50)]}]
    pools += [{"name": "small", "ranges": [pool | {"rangeEnd": "172.20.128.20"}]}]
    node.kind = "macvlan"
    node.start({"parentIfName": UPLINK}, address_pools=pools, statd=("--prepare-wait", "30"))
    cure = f"if {mac} is a proxy that answers for every address, set conflictDetection: false"
    with pytest.raises(
        mprpc.Error, match=f"no free IPv4 address: pods have 0 of them, {mac} .*{cure}"
    ):
        node.claim({"addressPool": "small"}).prepare()
    with concurrent.futures.ThreadPoolExecutor() as threads:
        endless = threads.submit(node.claim({"addressPool": "large"}, child=1).prepare)
        other = node.claim(OF_POOL)
        other.prepare()
        assert not endless.done()
        with pytest.raises(mprpc.Error, match=f"other hosts have all 256 addresses .*{cure}"):
            endless.result()
    other.unprepare()
    assert not node.rows()


# --- gateways


def test_routes_of_a_pool_use_the_gateway_of_its_range(node, world):
    """That is the host-local configuration of a macvlan network, field by field."""
    on_link = ["224.0.0.0/4", "192.0.2.128/25", "10.9.0.1/32"]
    routes = [{"destination": to} for to in ["0.0.0.0/0", "::/0", "10.7.0.0/16", *on_link]]
    routes += [{"destination": "10.6.0.0/16", "scope": 253}]
    routes += [{"destination": "10.5.0.0/16", "gateway": "10.9.0.1"}]
    node.start_on_lan(pool={"ranges": [span(200), span(200, family=1)], "routes": routes})
    with node.claim(OF_POOL | {"defaultRoute": "Fallback"}) as use:
        by_gateway = {"default": ROUTER[0], "10.7.0.0/16": ROUTER[0], "10.5.0.0/16": "10.9.0.1"}
        direct = dict.fromkeys(["224.0.0.0/4", "192.0.2.128/25", "10.9.0.1", "10.6.0.0/16"])
        assert routes_of(use.pod) == by_gateway | direct
        assert routes_of(use.pod, 6) == {"default": ROUTER[1]}
        use.pod.run("busybox", "ping", "-c1", "-W3", "-I", "net1", OUTSIDE[0])


def test_next_range_brings_its_own_gateway(node, world):
    assert world.host
    ranges = [span(2, 2), {"subnet": "172.20.0.0/24", "gateway": "172.20.0.1"}]
    node.start_on_lan(pool={"ranges": ranges, "routes": [{"destination": "10.7.0.0/16"}]})
    with node.claim(OF_POOL | {"defaultRoute": "Fallback"}) as use:
        assert addresses_of(use.pod) == ["172.20.0.2"]
        assert routes_of(use.pod) == dict.fromkeys(["default", "10.7.0.0/16"], "172.20.0.1")
