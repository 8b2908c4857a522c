# SPDX-License-Identifier: Apache-2.0
"""A pod without an IPv6 address has its IPv6 sysctls after its MTU was too small for IPv6.

When the MTU rises to 1280, the kernel gives the interface IPv6 again, with default sysctls.
An ipvlan keeps IPv6 through its parent's dip: ipvlan_adjust_mtu() notifies nobody.
"""

import contextlib
import pathlib
import socket
import struct

import pytest

import mprpc
from child_node import link_in
from lan_node import NETWORK, LanNode, kinds
from procs import wait_for
from world import LAN, ROUTER, UPLINK, configure, reaches

pytestmark = pytest.mark.needs_root

METRIC = "ra_defrtr_metric", "65536"  # netclaim's default for each interface with an address
NO_ADVERTISEMENTS = {"interfaceSysctlIPv6": {"accept_ra": "0"}}


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def set_mtus(node, *mtus):
    configure(node.host, *(f"link set {UPLINK} mtu {mtu}" for mtu in mtus))


def wait_sysctl(pod, name, value):
    def read():
        with pod.entered(), contextlib.suppress(FileNotFoundError):
            return pathlib.Path("/proc/sys/net/ipv6/conf/net1", name).read_text().strip()
        return None

    wait_for(lambda: read() == value, 10, read)


def advertised_routes(pod):
    return pod.ip("-6 route show proto ra")


def advertise_until_taken(world, pod):
    """Sends router advertisements without options to the whole LAN: RFC 4861, 4.2."""

    def is_taken():
        with world.peer.entered(), socket.socket(socket.AF_INET6, socket.SOCK_RAW, 58) as sender:
            index = socket.if_nametoindex(LAN)
            sender.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
            sender.bind(("fe80::1", 0, 0, index))
            sender.sendto(struct.pack("!B5xH8x", 134, 600), ("ff02::1", 0, 0, index))
        return advertised_routes(pod)

    world.peer.ip(f"address replace fe80::1/64 dev {LAN} nodad")
    wait_for(is_taken, 10, "the advertised route")


def test_pods_treat_advertisements_as_before_a_dip(node, world):
    node.start_networks(NETWORK | {"routerAdvertisements": True})
    with (
        node.use("lan-0", NO_ADVERTISEMENTS) as deaf,
        node.use("lan-1", {"interfaceSysctlIPv6": {"disable_ipv6": "1"}}) as disabled,
        node.use("lan-2", None) as plain,
    ):
        plain.pod.ip(f"route add 198.18.0.0/24 via {ROUTER[0]}")
        with node.manager.paused():
            set_mtus(node, 1000, 1500)
        wait_sysctl(deaf.pod, "accept_ra", "0")
        wait_sysctl(disabled.pod, "disable_ipv6", "1")
        wait_sysctl(plain.pod, *METRIC)
        advertise_until_taken(world, plain.pod)
        assert "metric 65536" in advertised_routes(plain.pod)
        assert not advertised_routes(deaf.pod) and not disabled.pod.ip("-6 address show net1")
        assert "198.18.0.0/24" in plain.pod.ip("route"), "the interface has been down"
        assert all(reaches(use.pod, ROUTER[0]) for use in (deaf, disabled, plain))
        assert not kinds(node)


def test_advertisement_between_the_mtu_and_the_sysctls(node, world):
    node.start_networks(NETWORK)
    with node.use("lan-0", NO_ADVERTISEMENTS) as use:
        with node.manager.paused():
            set_mtus(node, 1000, 1500)
            use.pod.ip("link set net1 mtu 1500")  # as the manager does before the sysctls are set
            advertise_until_taken(world, use.pod)
        wait_sysctl(use.pod, "accept_ra", "0")
        wait_for(lambda: not advertised_routes(use.pod), 10, "the removal of the route")


@pytest.mark.parametrize("daemon", ["statd", "dmgr-macvlan"])
def test_dip_while_a_daemon_is_down(node, daemon):
    node.start_networks(NETWORK)
    with node.use("lan-0", NO_ADVERTISEMENTS) as use:
        node.kill(daemon)
        set_mtus(node, 1000, 1500)
        node.restart(daemon)
        use.attach()
        wait_sysctl(use.pod, "accept_ra", "0")


@pytest.mark.parametrize("restarted", [(), ("dmgr-macvlan",)], ids="".join)
def test_pod_starts_on_a_parent_with_a_small_mtu(node, restarted):
    set_mtus(node, 1000)
    node.start_networks(NETWORK)
    with node.use("lan-0", None) as use:
        for daemon in restarted:
            node.kill(daemon)
            node.restart(daemon)
        set_mtus(node, 1500)
        wait_sysctl(use.pod, *METRIC)


def test_networks_own_mtu_rises(node):
    node.start_networks(NETWORK | {"mtu": 1000})
    with node.use("lan-0", None) as use:
        node.change_spec(networks=[NETWORK | {"mtu": 1400}])
        use.attach()
        wait_sysctl(use.pod, *METRIC)


def test_parent_allows_the_networks_mtu_only_later(node):
    node.start_networks(NETWORK | {"mtu": 1500})
    with node.use("lan-0", NO_ADVERTISEMENTS) as use:
        with node.manager.paused():
            set_mtus(node, 1000, 1400)
        wait_for(lambda: kinds(node) == ["outdated"])
        set_mtus(node, 1500)
        wait_sysctl(use.pod, "accept_ra", "0")
        wait_for(lambda: not kinds(node))


def test_later_change_leaves_the_pods_own_sysctl(node):
    node.start_networks(NETWORK)
    with node.use("lan-0", None) as use:
        with node.manager.paused():
            set_mtus(node, 1000, 1500)
        wait_sysctl(use.pod, *METRIC)
        use.pod.run("sh", "-c", f"echo 7 >/proc/sys/net/ipv6/conf/net1/{METRIC[0]}")
        for mtu in 2000, 3000:  # the second update shows that the first has ended
            set_mtus(node, mtu)
            wait_for(lambda mtu=mtu: link_in(use.pod)["mtu"] == mtu)
        wait_sysctl(use.pod, METRIC[0], "7")
        assert "new values" not in node.daemons["statd"].log


def test_ipv6_route_returns_without_an_address(node):
    route = {"destination": "fd50::/64", "gateway": "fe80::1"}
    node.start_networks(NETWORK)
    with node.use("lan-0", {"routes": [route]}) as use:
        set_mtus(node, 1000, 1500)
        wait_for(lambda: "fd50::/64" in use.pod.ip("-6 route") and not kinds(node), 10, node.rows)


def test_new_pod_with_an_ipv6_sysctl_names_the_mtu_as_the_cause(node):
    node.start_networks(NETWORK)
    set_mtus(node, 1000)
    use = node.use("lan-0", NO_ADVERTISEMENTS)
    use.prepare()
    use.pod = node.world.pod()
    with pytest.raises(mprpc.Error, match="accept_ra.*an MTU below 1280"):
        use.attach()
