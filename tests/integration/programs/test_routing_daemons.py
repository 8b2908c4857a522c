# SPDX-License-Identifier: Apache-2.0
"""BIRD and FRR, which learn routes from a host of the LAN and write them into the pod's kernel."""

import json

import pytest

from procs import wait_for
from program_sites import NetclaimSite
from world import HOST, NODE, SECOND_POD, UPLINK, World, source_seen

pytestmark = [
    pytest.mark.needs_root,
    pytest.mark.slow,
    pytest.mark.second_tier("programs in pods"),
    pytest.mark.usefixtures("net_admin"),
]

SUBNETS = [f"172.{16 + n // 256}.{n % 256}.0/24" for n in range(1200)]
BEHIND_HOST = SUBNETS[-1].replace(".0/24", ".1")
BIRD = """
log stderr all;
router id {own};
protocol device {{}}
protocol bgp {{
    local {own} as {own_as};
    neighbor {other} as {other_as};
    connect delay time 1;
    debug {{ states }};
    ipv4 {{ import all; export all; }};
}}
"""
TO_KERNEL = "protocol kernel { ipv4 { export all; }; }"
# A router waits for the dead interval before it forms an adjacency (RFC 2328, 9.4).
OSPF = """
interface {link}
 ip ospf area 0
 ip ospf hello-interval 1
 ip ospf dead-interval 4
interface lo
 ip ospf area 0
router ospf
 ospf router-id {own}
 timers throttle lsa all 100
 timers lsa min-arrival 50
"""


@pytest.fixture
def world():
    """With Calico the node sends from its address on the LAN, which a pod must answer by eth0."""
    with World("calico") as made:
        made.host.ip(f"address add {BEHIND_HOST} dev lo")
        yield made


def learnt(pod, protocol):
    return {route["dst"] for route in json.loads(pod.ip(f"-j route show proto {protocol}"))}


def check_connections(site, pod):
    world = site.world
    assert source_seen(pod, world.host, BEHIND_HOST) == pod.lan[0]
    for client in site.clients:
        for own, source in zip(pod.lan, client.addresses, strict=True):
            assert source_seen(client.namespace, pod, own, source) == source
    # With the plugins, the pod sends to its node by the macvlan, which cannot reach its parent.
    if isinstance(site, NetclaimSite):
        for own, node, other in zip(pod.addresses, NODE, SECOND_POD, strict=True):
            assert source_seen(pod, world.node, node) == own
            assert source_seen(world.node, pod, own) == node
            assert source_seen(pod, world.second_pod, other) == own


def start_bird(container, more, **ends):
    config = container.write("bird.conf", BIRD.format(**ends) + more)
    return container.start(f"bird -f -c {config} -s /run/bird.ctl", "Started")


def static_routes(name, subnets):
    routes = "".join(f"route {subnet} blackhole;\n" for subnet in subnets)
    return f"protocol static {name} {{ ipv4; {routes} }}\n"


def test_bird_learns_many_routes(site, routing):
    pod, host = site.pod(routing), site.container(site.world.host)
    own, early, late = pod.lan[0], SUBNETS[:50], SUBNETS[50:]
    routes = static_routes("early", early) + static_routes("late", late)
    start_bird(host, routes, own=HOST[0], own_as=65001, other=own, other_as=65002)
    bird = start_bird(
        site.container(pod), TO_KERNEL, own=own, own_as=65002, other=HOST[0], other_as=65001
    )
    wait_for(lambda: learnt(pod, "bird") == set(SUBNETS), 10, "the routes of BGP")

    def check():
        assert learnt(pod, "bird") == set(SUBNETS)
        check_connections(site, pod)

    site.verify(check)
    host.run("birdc -s /run/bird.ctl disable early")
    wait_for(lambda: learnt(pod, "bird") == set(late), 10, "the withdrawal of routes")
    check_connections(site, pod)
    assert bird.log.count("bgp1: State changed to up") == 1


def start_frr(container, link, own):
    (container.directory / "frr").mkdir()
    options = "--user root --group root --log stdout --vty_port 0 --config_file"
    container.start(f"zebra {options} {container.write('zebra.conf', '')}")
    wait_for((container.directory / "frr/zebra.vty").exists, 10, "the start of zebra")
    config = container.write("ospfd.conf", OSPF.format(link=link, own=own))
    container.start(f"ospfd {options} {config}")


def test_frr_learns_a_route_by_ospf(site, routing):
    """zebra runs during the first seconds of the pod, in which netclaim announces its addresses."""
    start_frr(site.container(site.world.host), UPLINK, HOST[0])
    pod = site.pod(routing)
    with site.paused():
        container = site.container(pod)
        start_frr(container, "net1", pod.lan[0])

    def has_route():
        container.check_running()
        return BEHIND_HOST in learnt(pod, "ospf")

    wait_for(has_route, 20, "the route of OSPF")

    def check():
        assert has_route()
        check_connections(site, pod)

    site.verify(check)
