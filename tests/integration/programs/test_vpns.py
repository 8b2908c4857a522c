# SPDX-License-Identifier: Apache-2.0
"""WireGuard and OpenVPN. The other end of each tunnel is the host behind the router.

wg-quick starts wireguard-go if the kernel has no WireGuard.
"""

import json

import pytest

import workloads
from datagrams import udp_socket
from procs import wait_for
from program_sites import PREFERRED
from world import HOST, LAN, OUTSIDE, UPLINK, configure, source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.slow, pytest.mark.usefixtures("net_admin")]
second_tier = pytest.mark.second_tier("programs in pods")

NEAR, FAR = "10.66.0.2", "10.66.0.1"  # in the tunnel: the pod, and the other end
WEB_SITE = "203.0.113.5"  # the pod also reaches it without the tunnel, but from another address
PORT = 51820
GATEWAY = """
PostUp = sysctl -w net.ipv4.ip_forward=1
PostUp = nft 'table ip gateway { chain out { type nat hook postrouting priority srcnat; }; }'
PostUp = nft add rule ip gateway out oifname %i masquerade
"""


@pytest.fixture
def far_end(site):
    site.world.peer.ip(f"address add {WEB_SITE} dev lo")
    return site.container(site.world.peer)


def outer_address(pod, routing):
    """The source of the tunnel's own packets, which follow the pod's default route."""
    return (pod.lan if routing == PREFERRED else pod.addresses)[0]


def check_client(site, pod):
    """The internet sees the tunnel's address, and the LAN stays outside the tunnel."""
    world = site.world
    assert source_seen(pod, world.peer, WEB_SITE) == NEAR
    assert source_seen(pod, world.host, HOST[0]) == pod.lan[0]
    assert source_seen(world.host, pod, pod.lan[0]) == HOST[0]


def wg_quick_up(*ends):
    """Each of the two ends: its container, its lines for [Interface], and those for [Peer]."""
    keys = [end[0].run("sh -c", "umask 77; wg genkey | tee key | wg pubkey") for end in ends]
    for (container, interface, peer), public in zip(ends, reversed(keys), strict=True):
        private = (container.directory / "key").read_text()
        own = f"[Interface]\nPrivateKey = {private}{interface}\n"
        config = container.write("wg0.conf", f"{own}[Peer]\nPublicKey = {public}{peer}\n")
        container.run(f"wg-quick up {config}")


def start_wireguard_client(site, far_end, pod, more=""):
    wg_quick_up(
        (far_end, f"Address = {FAR}/24\nListenPort = {PORT}", f"AllowedIPs = {NEAR}/32"),
        (
            site.container(pod),
            f"Address = {NEAR}/32{more}",
            f"AllowedIPs = 0.0.0.0/0\nEndpoint = {OUTSIDE[0]}:{PORT}",
        ),
    )


def verify_wireguard_client(site, far_end, pod, routing):
    def check():
        check_client(site, pod)
        assert f"\t{outer_address(pod, routing)}:" in far_end.run("wg show wg0 endpoints")

    site.verify(check)


@second_tier
def test_wg_quick_as_client(site, routing, far_end):
    pod = site.pod(routing)
    start_wireguard_client(site, far_end, pod)
    verify_wireguard_client(site, far_end, pod, routing)


@second_tier
@pytest.mark.in_vm
def test_wireguard_of_the_kernel_as_client(site, routing, far_end):
    workloads.load_module("wireguard")
    pod = site.pod(routing)
    start_wireguard_client(site, far_end, pod)
    assert pod.links()["wg0"]["linkinfo"]["info_kind"] == "wireguard"
    verify_wireguard_client(site, far_end, pod, routing)


@second_tier
def test_wg_quick_as_gateway_of_the_lan(site, routing, far_end):
    site.is_for_routers = True
    world, pod = site.world, site.pod(routing)
    start_wireguard_client(site, far_end, pod, GATEWAY)
    world.host.ip(f"route add {WEB_SITE} via {pod.lan[0]}")

    def check():
        assert source_seen(world.host, world.peer, WEB_SITE) == NEAR

    site.verify(check)


@second_tier
def test_wg_quick_as_server(site, routing):
    pod = site.pod(routing)
    client = site.clients[-1]  # the routed one, where the pod can answer it
    server = site.container(pod)
    link = LAN if client is site.routed_client else UPLINK
    configure(client.namespace, f"route add {pod.lan[0]} dev {link} src {client.addresses[0]}")
    wg_quick_up(
        (server, f"Address = {NEAR}/24\nListenPort = {PORT}", f"AllowedIPs = {FAR}/32"),
        (
            site.container(client.namespace),
            f"Address = {FAR}/24",
            f"AllowedIPs = {NEAR}/32\nEndpoint = {pod.lan[0]}:{PORT}",
        ),
    )

    def check():
        assert source_seen(client.namespace, pod, NEAR) == FAR
        assert f"\t{client.addresses[0]}:" in server.run("wg show wg0 endpoints")

    site.verify(check)


def tunnelled_bytes(pod):
    return json.loads(pod.ip("-s -j link show tun0"))[0]["stats64"]["tx"]["bytes"]


@second_tier
def test_openvpn_redirects_the_gateway(site, routing, far_end):
    pod = site.pod(routing)
    container = site.container(pod)
    key = container.write("key", far_end.run("openvpn --genkey secret"))
    far_end.write("key", (container.directory / "key").read_text())
    openvpn = (
        f"openvpn --dev tun --disable-dco --secret {key} --cipher AES-256-CBC --ping 1 --verb 3"
    )
    server = far_end.start(f"{openvpn} --local {OUTSIDE[0]} --ifconfig {FAR} {NEAR}", "link local")
    container.start(
        f"{openvpn} --remote {OUTSIDE[0]} --nobind --ifconfig {NEAR} {FAR} --redirect-gateway def1",
        "Initialization Sequence Completed",
    )
    # The server accepts the packets of this address only.
    seen = server.wait_log(r"Peer Connection Initiated with \[AF_INET\]([\d.]+)")[1]
    assert seen == outer_address(pod, routing)

    def check():
        check_client(site, pod)
        with udp_socket(pod, 0, pod.lan[0], 6881) as torrent:
            before = tunnelled_bytes(pod)
            torrent.sendto(bytes(1000), (WEB_SITE, 6881))
            wait_for(lambda: tunnelled_bytes(pod) >= before + 1000, 3, "the packet in the tunnel")

    site.verify(check)
