# SPDX-License-Identifier: Apache-2.0
"""A pod's own routes and rules have the same effect as in a pod of the CNI plugins."""

import select

import pytest

from datagrams import udp_socket
from nsfd import Netns
from program_sites import PREFERRED, NetclaimSite, PluginSite
from world import HOST, OUTSIDE, configure, reaches, source_seen

pytestmark = pytest.mark.needs_root


@pytest.fixture(params=[PluginSite, NetclaimSite], ids=["plugins", "netclaim"])
def site(request, world, procs):
    with request.param(procs, world) as made:
        yield made


def test_connections_use_the_gateway_that_the_pod_has_chosen(site, world):
    """HOST is a VPN gateway. Both it and the LAN's router lead to an address OUTSIDE."""
    pod = site.pod()
    world.host.ip(f"address add {OUTSIDE[0]} dev lo")
    pod.ip(f"route replace default via {HOST[0]} dev net1")
    assert not source_seen(pod, world.peer, OUTSIDE[0]), "the connection took the LAN's router"
    assert source_seen(pod, world.host, OUTSIDE[0]) == pod.lan[0]


def test_bound_socket_does_not_bypass_a_tunnel_with_the_default_route(site, world):
    pod = site.pod()
    configure(
        pod,
        "link add tun0 type veth peer name tun1",
        "link set tun1 up",
        "link set tun0 up",
        "address add 10.77.0.2/24 dev tun0",
        "route replace default via 10.77.0.1",
    )
    assert not source_seen(pod, world.peer, OUTSIDE[0], pod.lan[0])


def test_rule_of_a_transparent_proxy_takes_no_unmarked_packet(site, world):
    pod = site.pod(PREFERRED)
    pod.run("sysctl", "-w", "net.ipv4.ip_local_port_range=1024 30000")
    assert source_seen(pod, world.peer, OUTSIDE[0]) and reaches(pod, OUTSIDE[0])
    configure(pod, "rule add fwmark 1/1 table 100", "route add local default dev lo table 100")
    found = source_seen(pod, world.peer, OUTSIDE[0]), reaches(pod, OUTSIDE[0])
    assert found == (pod.lan[0], True)


FAR = ("203.0.113.2", "2001:db8:77::2")


def host_behind_a_tunnel(world, mtu):
    """The router reports larger packets to it by ICMP."""
    far = world.enter_context(Netns())
    configure(
        world.peer,
        f"link add wan0 type veth peer name wan1 netns {far.path}",
        "address add 203.0.113.1/24 dev wan0",
        "address add 2001:db8:77::1/64 dev wan0 nodad",
        "address add fe80::5/64 dev wan0 nodad",
        "link set wan0 up",
        *(f"route add {address} dev wan0 mtu lock {mtu}" for address in FAR),
    )
    configure(
        far,
        f"address add {FAR[0]}/24 dev wan1",
        f"address add {FAR[1]}/64 dev wan1 nodad",
        "link set wan1 up",
        "route add default via 203.0.113.1",
        "route add default via 2001:db8:77::1",
    )
    return far


@pytest.mark.parametrize("family", [0, 1], ids=["ipv4", "ipv6"])
def test_udp_server_learns_the_mtu_of_the_path(site, world, family):
    pod, far = site.pod(PREFERRED), host_behind_a_tunnel(world, 1300)
    with udp_socket(pod, family, port=5060) as server, udp_socket(far, family) as client:

        def is_answered(size):
            client.sendto(b"?", (pod.lan[family], 5060))
            server.sendto(bytes(size), server.recvfrom(1)[1])
            return bool(select.select([client], [], [], 1)[0]) and len(client.recv(size)) == size

        assert any(is_answered(100) for _ in range(5))
        assert any(is_answered(1400) for _ in range(8)), "all large answers were lost"
