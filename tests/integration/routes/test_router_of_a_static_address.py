# SPDX-License-Identifier: Apache-2.0
"""A network's gateway, whatever the source of the pod's address.

The node has no address on the parent, so only the configuration can name the router."""

import json

import pytest

import mprpc
import netclaim as nc
from definitions import Converted, definition, statctl
from dhcpd import Dhcpd
from lan_node import LanNode, addresses_of, annotate, kinds, next_hop, pod_named
from node_builder import Use
from procs import wait_for
from world import HOST, OUTSIDE, PEER, WIRE, configure, source_seen

pytestmark = pytest.mark.needs_root

OWN = ("10.8.0.60", "fd00:8::60")
ADDRESSES = [f"{OWN[0]}/24", f"{OWN[1]}/64"]
OTHER_ROUTER = "10.8.0.2"
BARE = {"name": "lan", "parent": "second"}
GATEWAY = {"gateway": PEER[0]}
SUBNET = {"subnet": "10.8.0.0/24", "range": "10.8.0.200-209"}
PREFERRED = {"parameters": {"interface": {"defaultRoute": "Preferred"}}}
BY_ROUTER = {"routes": [{"destination": "198.51.100.0/24", "viaRouter": True}]}


@pytest.fixture
def node(procs, rundir, world):
    world.cable("second")
    configure(world.node, "link set second up", "link show second")
    # a router needs a link-local address to look for the hosts to which it forwards
    for address in f"{OTHER_ROUTER}/24", "fe80::1/64 nodad":
        world.peer.ip(f"address add {address} dev {WIRE}")
    return LanNode(procs, rundir, world)


def with_ips(node, addresses=ADDRESSES[:1]):
    return annotate(pod_named(node, "web"), ips=addresses)


def with_claim(node, addresses=ADDRESSES[:1], **parameters):
    return Use(node, "lan-0", {"interface": {"addresses": addresses}} | parameters)


def of_network(node):
    return pod_named(node, "web")


def serve(node, *options):
    server = Dhcpd(node.directory, node.world.peer, WIRE)
    node.world.callback(server.stop)
    server.start(*options)


def change(node, use, network):
    node.change_spec(networks=[network])
    use.attach()  # as nrihookd does when statd is back


def is_answered(node, use, v6=False):
    (own,) = [a for a in addresses_of(use.pod) if (":" in a) == v6]
    return source_seen(node.world.host, use.pod, own, seconds=1) is not None


def router_of_answers(use):
    return next_hop(use.pod, f"{HOST[0]} from {addresses_of(use.pod)[0]}")


def diagnosis(node, use, client):
    (user,) = use.claim.object["status"]["reservedFor"]
    return node.run_statctl("diagnose", user["name"], "from", client)


def cure(node, use, client=HOST[0]):
    done = diagnosis(node, use, client)
    assert done.returncode == 4 and "has no router for the answers" in done.stdout, done.stdout
    return done.stdout.splitlines()[-1]


def assert_cured(node, use, v6=False):
    wait_for(lambda: is_answered(node, use, v6), 15, "an answer")
    done = diagnosis(node, use, HOST[v6])
    assert done.returncode == 0 and f"{PEER[v6]} answers" in done.stdout, done.stdout


SOURCES = {
    "ips": ({}, with_ips),
    "claim": ({}, with_claim),
    "ips beside a range": (SUBNET, with_ips),
    "claim beside a range": (SUBNET, with_claim),
    "parameters": ({"parameters": {"interface": {"addresses": ADDRESSES[:1]}}}, of_network),
    "subnet": (SUBNET, of_network),
    "ranges": ({"ranges": [{"subnet": "10.8.0.0/24", "rangeStart": OWN[0]}]}, of_network),
    "dhcp": ({"dhcp": True}, of_network),
}


@pytest.mark.parametrize("source", SOURCES)
def test_gateway_is_added_changed_and_removed_under_a_running_pod(node, source):
    fields, pod = SOURCES[source]
    if source == "dhcp":
        serve(node, "--dhcp-option=option:router")
    node.start_networks(BARE | fields)
    with pod(node) as use:
        assert not is_answered(node, use)
        assert "set the network's gateway" in cure(node, use)
        change(node, use, BARE | fields | GATEWAY)
        assert_cured(node, use)
        assert next_hop(use.pod, OUTSIDE[0])[0] == "eth0"

        change(node, use, BARE | fields | {"gateway": OTHER_ROUTER})
        wait_for(lambda: router_of_answers(use) == ("net1", OTHER_ROUTER), 15, "the new router")
        assert is_answered(node, use)

        change(node, use, BARE | fields)
        wait_for(lambda: not is_answered(node, use), 15, "the end of the answers")
        assert not kinds(node)


def test_gateway_outside_the_subnet_of_all_pods_is_reported(node):
    node.start_networks(BARE | {"gateway": "10.9.0.1"})
    assert "gateway" not in node.notes()
    with with_ips(node) as use:
        assert not is_answered(node, use)
        assert "network lan: no pod uses its gateway 10.9.0.1" in node.notes()
        assert ADDRESSES[0] in node.notes()
        change(node, use, BARE | GATEWAY)
        assert_cured(node, use)
        assert "gateway" not in node.notes()


@pytest.mark.parametrize(
    "gateway, addresses", [("fe80::1", ADDRESSES), (PEER[1], ADDRESSES[:1])], ids=["link", "family"]
)
def test_gateway_that_needs_no_subnet_of_the_pod_is_not_reported(node, gateway, addresses):
    node.start_networks(BARE | {"gateway": gateway})
    with with_ips(node, addresses):
        assert "no pod uses" not in node.notes()


def test_gateway_of_a_route_is_not_taken_for_the_router(node):
    ipam = {"type": "static", "routes": [{"dst": "10.9.0.0/24", "gw": PEER[0]}]}
    (network,) = Converted(
        definition({"type": "macvlan", "master": "second", "ipam": ipam})
    ).networks
    node.start_networks(network)
    with with_ips(node) as use:
        assert not is_answered(node, use)
        assert "set the network's gateway" in cure(node, use)
        change(node, use, network | GATEWAY)
        assert_cured(node, use)


def test_running_pod_gets_the_gateway_that_a_new_pod_gets(node, world):
    node.start_networks(BARE)
    with with_ips(node) as use:
        change(node, use, BARE | SUBNET | GATEWAY)
        with annotate(pod_named(node, "new", "lan-1"), ips=["10.8.0.61/24"]) as new:
            assert source_seen(world.host, new.pod, "10.8.0.61")
        assert_cured(node, use)


@pytest.mark.parametrize("fields", [{}, SUBNET], ids=["alone", "beside a range"])
def test_cure_for_the_second_family(node, fields):
    node.start_networks(BARE | fields | GATEWAY)
    with with_claim(node, ADDRESSES) as use:
        assert is_answered(node, use) and not is_answered(node, use, v6=True)
        assert "in gateways of the network" in cure(node, use, HOST[1])
        change(node, use, BARE | fields | {"gateways": list(PEER)})
        assert_cured(node, use, v6=True)
        assert is_answered(node, use)


def test_cure_for_a_network_that_refuses_routes(node):
    node.start_networks(BARE | SUBNET | GATEWAY | {"routes": []})
    with of_network(node) as use:
        assert not is_answered(node, use)
        assert "remove 'routes: []'" in cure(node, use)
    node.change_spec(networks=[BARE | SUBNET | GATEWAY])
    with of_network(node) as use:
        assert_cured(node, use)


def test_cure_for_a_second_subnet(node):
    own = {"subnet": "10.8.0.0/24", "rangeStart": OWN[0]}
    network = BARE | {"subnet": "10.7.0.0/24", "gateway": "10.7.0.1"}
    node.start_networks(network | {"ranges": [own]})
    with of_network(node) as use:
        assert not is_answered(node, use)
        assert "set gateway in the pod's range" in cure(node, use)
        change(node, use, network | {"ranges": [own | GATEWAY]})
        assert_cured(node, use)


@pytest.mark.parametrize("gateway", [PEER[1], "fe80::1"])
def test_gateway_of_ipv6_alone(node, gateway):
    node.start_networks(BARE | {"gateway": gateway})
    with with_ips(node, ADDRESSES[1:]) as use:
        wait_for(lambda: is_answered(node, use, v6=True), 15, "an answer")
        assert f"{gateway} answers" in diagnosis(node, use, HOST[1]).stdout


@pytest.mark.parametrize(
    ("fields", "claim"),
    [
        ({"parameters": BY_ROUTER}, {}),
        ({}, BY_ROUTER),
        (SUBNET, BY_ROUTER),
        (PREFERRED, {}),
        (SUBNET | PREFERRED, {}),
    ],
    ids=["viaRouter", "of the claim", "beside a range", "Preferred", "Preferred beside a range"],
)
def test_routes_of_a_static_address_follow_the_gateway(node, world, fields, claim):
    node.start_networks(BARE | fields | GATEWAY)
    with with_claim(node, **claim) as use:
        assert next_hop(use.pod, OUTSIDE[0]) == ("net1", PEER[0])
        assert source_seen(use.pod, world.peer, OUTSIDE[0]) == OWN[0]
        change(node, use, BARE | fields | {"gateway": OTHER_ROUTER})
        wait_for(lambda: next_hop(use.pod, OUTSIDE[0]) == ("net1", OTHER_ROUTER), 15, "the route")
        assert source_seen(use.pod, world.peer, OUTSIDE[0]) == OWN[0]


@pytest.mark.parametrize("fields", [{}, SUBNET], ids=["alone", "beside a range"])
def test_preferred_default_route_comes_and_goes_with_the_gateway(node, world, fields):
    network = BARE | fields | PREFERRED
    node.start_networks(network)
    with with_claim(node) as use:
        change(node, use, network | GATEWAY)
        wait_for(lambda: source_seen(use.pod, world.peer, OUTSIDE[0]) == OWN[0], 15, "the route")
        change(node, use, network)
        wait_for(lambda: next_hop(use.pod, OUTSIDE[0])[0] == "eth0", 15, "the pod's own route")


def test_route_by_the_router_needs_a_gateway(node):
    node.start_networks(BARE)
    with pytest.raises(mprpc.Error, match="has viaRouter, but network lan names no IPv4 router"):
        with_claim(node, **BY_ROUTER).prepare()


def test_gateway_replaces_the_router_of_a_lease(node, world):
    serve(node, f"--dhcp-option=option:router,{OTHER_ROUTER}")
    network = BARE | {"dhcp": True} | PREFERRED
    node.start_networks(network | GATEWAY)
    with of_network(node) as use:
        assert next_hop(use.pod, OUTSIDE[0]) == router_of_answers(use) == ("net1", PEER[0])
        assert [source_seen(use.pod, world.peer, OUTSIDE[0])] == addresses_of(use.pod)
        change(node, use, network)
        wait_for(lambda: next_hop(use.pod, OUTSIDE[0]) == ("net1", OTHER_ROUTER), 15, "the lease's")


def test_range_leaves_out_the_gateway(node):
    node.start_networks(BARE | GATEWAY | {"ranges": [{"subnet": "10.8.0.0/24"}]})
    with of_network(node) as use:
        assert PEER[0] not in addresses_of(use.pod)


def test_converted_definition_keeps_its_gateways(node):
    addresses = [{"address": a, "gateway": g} for a, g in zip(ADDRESSES, PEER, strict=True)]
    ipam = {"type": "static", "addresses": addresses}
    (network,) = Converted(
        definition({"type": "macvlan", "master": "second", "ipam": ipam})
    ).networks
    node.start_networks(network)
    with of_network(node) as use:
        assert is_answered(node, use) and is_answered(node, use, v6=True)
        assert next_hop(use.pod, OUTSIDE[0])[0] == "eth0"


@pytest.mark.parametrize(
    ("fields", "said"),
    [
        (GATEWAY, None),
        (GATEWAY | {"parameters": BY_ROUTER}, "has no address"),
        (GATEWAY | {"dhcp": True, "routes": [{"destination": "10.9.0.0/16"}]}, None),
        (SUBNET | PREFERRED | {"gateways": list(PEER)}, None),
        (GATEWAY | {"gateways": [PEER[1]]}, "cannot be used with gateways"),
        ({"gateways": [PEER[0], OTHER_ROUTER]}, "two addresses of one IP family"),
        ({"gateway": "0.0.0.0"}, "cannot be the address of a router"),
        (GATEWAY | {"ranges": [{"subnet": "10.7.0.0/24"}]}, "in no subnet of this network"),
    ],
)
def test_check(fields, said):
    config = nc.config({}, []) | {"spec": {"networks": [BARE | fields]}}
    done = statctl("check", "--strict", "-", text=json.dumps(config))
    output = done.stdout + done.stderr
    assert (said in output and done.returncode != 0) if said else done.returncode == 0, output
