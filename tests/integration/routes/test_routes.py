# SPDX-License-Identifier: Apache-2.0
"""Routes by the network's router, routes outside the main table, and the addresses of Services."""

import json
import subprocess

import pytest

import mprpc
import netclaim as nc
from datagrams import answer_source, udp_socket
from lan_node import NETWORK, RANGE6, LanNode, addresses_of, routing_of, way
from node_builder import Use
from procs import BUILD, wait_for
from world import HOST, LAN_SUBNETS, OUTSIDE, POD_NETWORK_KINDS, ROUTER, World, source_seen

pytestmark = pytest.mark.needs_root

FAR = {"destination": "198.51.100.0/24"}
BY_ROUTER = {"routes": [FAR | {"viaRouter": True}]}
DHCP = {"name": "lan", "dhcp": True}
ROUTED = NETWORK | {"gateway": ROUTER[0]}
IPV6 = {"subnet": LAN_SUBNETS[1], "rangeStart": "2001:db8:1::200"}


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


@pytest.mark.parametrize(
    ("network", "claim"),
    [
        (DHCP | BY_ROUTER, None),
        (DHCP, BY_ROUTER),
        (ROUTED, BY_ROUTER),
        (DHCP | {"parameters": BY_ROUTER}, None),
    ],
    ids=["network with DHCP", "claim with DHCP", "claim with a range", "parameters with DHCP"],
)
def test_route_names_the_router(node, world, network, claim):
    node.serve()
    node.start_networks(network)
    with Use(node, "lan-0", claim) as use:
        assert f"via {ROUTER[0]} dev net1" in use.pod.ip(f"route get {OUTSIDE[0]}")
        assert [source_seen(use.pod, world.peer, OUTSIDE[0])] == addresses_of(use.pod)


def test_dhcp_router_is_preferred_beside_the_networks_routes(node, world):
    node.serve()
    node.start_networks(DHCP | PREFERRED | {"routes": [{"destination": "224.0.0.0/4"}]})
    with Use(node, "lan-0", None) as use:
        assert way(use.pod, OUTSIDE[0]) == "net1"
        assert [source_seen(use.pod, world.peer, OUTSIDE[0])] == addresses_of(use.pod)


def test_pod_without_a_gateway_does_not_reach_beyond_the_router(node, world):
    node.start_networks(NETWORK | {"routes": [FAR]})
    with Use(node, "lan-0", None) as use:
        assert source_seen(use.pod, world.peer, OUTSIDE[0], seconds=1) is None
        # nor does the pod learn a way from the router's own ARP request
        (own,) = addresses_of(use.pod)
        assert source_seen(world.peer, use.pod, own, OUTSIDE[0], seconds=1) is None
        assert source_seen(use.pod, world.peer, ROUTER[0]) == own


def test_route_of_a_claim_follows_the_gateway(node):
    node.start_networks(ROUTED)
    with Use(node, "lan-0", BY_ROUTER) as use:
        node.change_spec(networks=[ROUTED | {"gateway": HOST[0]}])
        use.attach()
        routes = json.loads(use.pod.ip(f"-j route show table all {FAR['destination']}"))
        assert {route["gateway"] for route in routes} == {HOST[0]}


@pytest.mark.parametrize("network", [NETWORK, DHCP], ids=["range", "DHCP"])
def test_route_without_a_router_is_refused(node, network):
    node.serve("--dhcp-option=option:router")
    node.start_networks(network | BY_ROUTER)
    with pytest.raises(mprpc.Error, match="has viaRouter, but .* names no IPv4 router"):
        Use(node, "lan-0", None).prepare()


def test_route_without_a_gateway_stays_on_the_link(node):
    node.serve()
    node.start_networks(DHCP | {"routes": [FAR]})
    with Use(node, "lan-0", None) as use:
        assert f"{OUTSIDE[0]} dev net1" in use.pod.ip(f"route get {OUTSIDE[0]}")


def test_link_local_gateway_serves_routes(node, world):
    routes = [{"destination": "2001:db8:ff::/48"}]
    node.start_networks(
        {"name": "lan", "subnet": LAN_SUBNETS[1], "gateway": "fe80::1", "routes": routes}
    )
    with Use(node, "lan-0", None) as use:
        assert [source_seen(use.pod, world.peer, OUTSIDE[1])] == addresses_of(use.pod)


@pytest.mark.parametrize(
    "network",
    [ROUTED | {"ranges": [RANGE6 | IPV6]}, NETWORK | {"ranges": [IPV6]}],
    ids=["gateway", "router of the node"],
)
def test_source_routing_only(node, world, network):
    node.start_networks(network | {"parameters": {"interface": {"sourceRoutingOnly": True}}})
    use = Use(node, "lan-0", None)
    use.pod = pod = world.pod()
    before = routing_of(pod)
    with use:
        assert [
            line for line in routing_of(pod) if "dev net1" in line and "table" not in line
        ] == []
        for family, own in enumerate(addresses_of(pod)):
            assert source_seen(pod, world.host, HOST[family]) == pod.addresses[family]
            assert source_seen(pod, world.peer, OUTSIDE[family], own) == own
            assert f"via {ROUTER[family]} dev net1" in pod.ip(
                f"route get {OUTSIDE[family]} oif net1"
            )
            with udp_socket(world.host, family) as caller, udp_socket(pod, family) as server:
                for address in own, pod.addresses[family]:
                    assert answer_source(caller, server, address) == address
        pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=1")
        for group in "224.0.0.1", "192.0.2.255":
            with udp_socket(world.host, 0, HOST[0]) as caller, udp_socket(pod) as server:
                assert answer_source(caller, server, group) == "192.0.2.200"
        during = routing_of(pod)
        node.restart("statd", "dmgr-macvlan")
        use.attach()
        assert routing_of(pod) == during
    assert routing_of(pod) == before


def announce(use, addresses):
    """As the operator does. statd restarts to read its file."""
    config = json.loads(use.node.config_path.read_text())
    config["metadata"]["annotations"] = {"netclaim-service-addresses": addresses}
    use.node.configure(config)
    use.node.restart("statd")
    use.attach()


@pytest.mark.parametrize("gateway", [{}, {"gateway": ROUTER[0]}], ids=["node's", "network's"])
def test_api_server_at_the_routers_address_is_reached_by_eth0(node, world, gateway):
    preferred = {"parameters": {"interface": {"defaultRoute": "Preferred"}}} if gateway else {}
    node.start_networks(NETWORK | gateway | preferred, nodesViaEth0=True)
    with Use(node, "lan-0", None) as use:
        (own,) = addresses_of(use.pod)
        announce(use, ROUTER[0])
        assert way(use.pod, ROUTER[0]) == "eth0"
        use.pod.ip(f"route add 203.0.113.0/24 via {ROUTER[0]}")
        assert way(use.pod, "203.0.113.1") == way(use.pod, ROUTER[0], own) == "net1"
        assert source_seen(world.peer, use.pod, own, OUTSIDE[0])
        assert not gateway or source_seen(use.pod, world.peer, OUTSIDE[0]) == own


@pytest.mark.parametrize("is_on", [True, False], ids=["nodesViaEth0", "without"])
def test_subnet_that_has_only_other_nodes(node, is_on):
    ranges = [{"subnet": "fd00:20::/64", "rangeStart": "fd00:20::200"}]
    network = NETWORK | {"subnet": "172.20.0.0/24", "range": "172.20.0.200-172.20.0.239"}
    node.start_networks(network | {"ranges": ranges}, nodesViaEth0=is_on)
    others = ["172.20.0.11", "fd00:20::11"]
    expected = ["eth0" if is_on else "net1"] * 2
    with Use(node, "lan-0", None) as use:
        before = routing_of(use.pod)
        announce(use, ",".join(others))
        assert [way(use.pod, other) for other in others] == expected
        assert is_on or routing_of(use.pod) == before
        assert way(use.pod, "172.20.0.12") == way(use.pod, others[0], "172.20.0.200") == "net1"
        with Use(node, "lan-1", None) as new:
            assert [way(new.pod, other) for other in others] == expected
        announce(use, "203.0.113.5")
        assert routing_of(use.pod) == before


@pytest.mark.parametrize("kind", POD_NETWORK_KINDS)
def test_addresses_of_services_stay_on_eth0(procs, rundir, kind):
    with World(kind) as world:
        node = LanNode(procs, rundir, world)
        node.start_networks(NETWORK | {"ranges": [IPV6]})
        with Use(node, "lan-0", {"routes": [{"destination": "192.0.2.244/31"}]}) as use:
            before = routing_of(use.pod)
            announce(use, f"{ROUTER[0]},192.0.2.241-192.0.2.250,203.0.113.5,2001:db8:1::f0")
            kept = [n for n in (1, *range(240, 252)) if way(use.pod, f"192.0.2.{n}") == "eth0"]
            assert kept == [241, 242, 243, *range(246, 251)]
            assert [way(use.pod, f"2001:db8:1::{n}") for n in ("f0", "f1")] == ["eth0", "net1"]
            assert way(use.pod, "192.0.2.241", "192.0.2.200") == "net1"
            assert "203.0.113.5" not in "".join(routing_of(use.pod))
            announce(use, "")
            assert routing_of(use.pod) == before


def test_external_address_that_a_pod_of_the_node_has(node):
    """The node cannot reach that macvlan, so its other pods must stay on the LAN."""
    node.start_networks(NETWORK)
    with Use(node, "lan-0", None) as use:
        announce(use, "192.0.2.201")
        with Use(node, "lan-1", None) as other:
            wait_for(lambda: way(use.pod, "192.0.2.201") == "net1", 3, "the way by the LAN")
            assert source_seen(use.pod, other.pod, "192.0.2.201")
        wait_for(lambda: way(use.pod, "192.0.2.201") == "eth0", 3, "the way by the node")


# --- statctl check

PREFERRED = {"parameters": {"interface": {"defaultRoute": "Preferred"}}}
SOURCE_ONLY = {"parameters": {"interface": {"sourceRoutingOnly": True}}}
NO_GATEWAY = "the route to 198.51.100.0/24 has no gateway"


def check(rundir, *objects):
    (rundir / "all.yaml").write_text("\n---\n".join(map(json.dumps, objects)))
    command = [BUILD / "statctl", "check", "--strict", rundir / "all.yaml"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return done.stdout + done.stderr if done.returncode else ""


def config_of(network):
    return nc.config({}, []) | {"spec": {"networks": [network]}}


@pytest.mark.parametrize(
    ("network", "warning"),
    [
        (DHCP | {"routes": [FAR]}, f"networks[0].routes: {NO_GATEWAY}"),
        (NETWORK | {"routes": [FAR]}, f"networks[0].routes: {NO_GATEWAY}"),
        (ROUTED | {"parameters": {"routes": [FAR]}}, f"networks[0].parameters: {NO_GATEWAY}"),
        (NETWORK | PREFERRED, "defaultRoute: Preferred has no effect"),
        (
            DHCP | {"parameters": PREFERRED["parameters"] | BY_ROUTER},
            "add {destination: default, viaRouter: true}",
        ),
        (ROUTED | PREFERRED | {"routes": []}, "defaultRoute: Preferred has no effect"),
        (DHCP | {"routes": [{"destination": "fd09::/64", "viaRouter": True}]}, "no IPv6 router"),
        (NETWORK | BY_ROUTER, "names no IPv4 router"),
        (NETWORK | {"gateway": "fe80::1"}, "fe80::1 is no address of a host in"),
        (DHCP | {"discovery": True, "parameters": {"routes": []}}, "would replace its routes"),
        (DHCP | {"discovery": True} | SOURCE_ONLY, "discovery: needs routes in the main table"),
        (DHCP | {"discovery": True, "routes": BY_ROUTER["routes"] * 63}, "at most 62"),
        ({"name": "lan", "discovery": True}, "discovery: needs subnet"),
        (DHCP | {"advertisedRoutes": True} | SOURCE_ONLY, "advertisedRoutes: cannot"),
        (DHCP | {"advertisedRoutes": True, "routerAdvertisements": False}, "Routes: cannot"),
        (ROUTED | {"routes": [FAR]} | PREFERRED, ""),
        (DHCP | BY_ROUTER, ""),
        (DHCP | PREFERRED, ""),
        (DHCP | PREFERRED | BY_ROUTER, ""),
        (DHCP | {"routes": [FAR | {"scope": 253}, {"destination": "224.0.0.0/4"}]}, ""),
        (NETWORK | {"routes": [{"destination": "192.0.2.64/26"}]}, ""),
        (NETWORK | {"type": "ipvlan", "mode": "l3", "routes": [FAR]}, ""),
    ],
)
def test_check_warns_of_a_route_that_leads_nowhere(rundir, network, warning):
    said = check(rundir, config_of(network))
    assert warning in said and bool(said) == bool(warning), said


def test_check_warns_of_the_route_of_a_claim(rundir):
    def claim(parameters):
        requests = [{"name": "lan", "exactly": {"deviceClassName": "lan"}}]
        config = [{"opaque": {"driver": nc.DRIVER, "parameters": parameters}}]
        spec = {"devices": {"requests": requests, "config": config}}
        return {
            "apiVersion": "resource.k8s.io/v1",
            "kind": "ResourceClaim",
            "metadata": {"name": "a"},
            "spec": spec,
        }

    assert NO_GATEWAY in check(rundir, config_of(ROUTED), claim({"routes": [FAR]}))
    assert check(rundir, config_of(ROUTED), claim(BY_ROUTER)) == ""
    assert check(rundir, claim(BY_ROUTER)) == ""


def test_check_names_a_bad_address_of_a_service(rundir):
    config = config_of(NETWORK)
    config["metadata"]["annotations"] = {"netclaim-service-addresses": "192.0.2.240, web"}
    place = "all.yaml:1: metadata.annotations.netclaim-service-addresses"
    assert f"{place}: is ignored from entry 2 on" in check(rundir, config)


def test_nodes_via_eth0_needs_the_operator(node, rundir):
    warning = "nodesViaEth0: has no effect, because netclaim's operator has not"
    node.start_networks(NETWORK, nodesViaEth0=True)
    assert warning in node.notes()
    config = json.loads(node.config_path.read_text())
    assert warning in check(rundir, config)
    group = {"kind": "CiliumNetworkDriverClusterConfig", "spec": {"spec": config["spec"]}}
    assert check(rundir, config | group) == ""
    selected = NETWORK | {"nodeSelector": {"rack": "a"}}
    assert check(rundir, {"networks": [selected], "nodeConfig": {"nodesViaEth0": True}}) == ""
