# SPDX-License-Identifier: Apache-2.0
"""A pod is no router unless its network says so.

A sandbox inherits the sysctls of its node, which forwards. The pods of flannel have those of k3s.
"""

import select

import pytest

from datagrams import udp_socket
from lan_node import NETWORK, LanNode, addresses_of
from node_builder import Use
from nsfd import Netns
from procs import wait_for
from thread_router import advertise_thread
from world import HOST, UPLINK, WIRE, World, configure, reaches, source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.usefixtures("net_admin")]

POD_IN_IOT, CAMERA = ("10.8.0.50", "fd00:8::50"), ("10.8.0.9", "fd00:8::9")
SUBNETS = ("10.8.0.0/24", "fd00:8::/64")
IOT = {"name": "iot", "parent": "lan"}
IOT["ranges"] = [{"subnet": s, "rangeStart": a} for s, a in zip(SUBNETS, POD_IN_IOT, strict=True)]
LAN6 = NETWORK | {"ranges": [{"subnet": "2001:db8:1::/64", "rangeStart": "2001:db8:1::200"}]}
MATTER = NETWORK | {"discovery": True, "advertisedRoutes": True}  # docs/applications.md
THREAD_DEVICE = "fd11:22::7"


@pytest.fixture
def k3s(procs, rundir):
    with World("flannel") as world:
        yield LanNode(procs, rundir, world)


def camera_of(world):
    """A host of the IoT network that takes the pod for its router."""
    camera = world.enter_context(Netns())
    configure(
        world.peer,
        f"link add camera type veth peer name eth0 netns {camera.path}",
        f"link set camera master {WIRE} up",
    )
    configure(
        camera,
        f"address add {CAMERA[0]}/24 dev eth0",
        f"address add {CAMERA[1]}/64 dev eth0 nodad",
        "link set eth0 up",
        *(f"route add default via {router}" for router in POD_IN_IOT),
    )
    return camera


def arrives(client, server, address, seconds=0.3):
    family = int(":" in address)
    with udp_socket(client, family) as caller, udp_socket(server, family) as receiver:
        caller.sendto(b"?", (address, receiver.getsockname()[1]))
        return bool(select.select([receiver], [], [], seconds)[0])


@pytest.mark.parametrize("plain", [False, True], ids=["default", "plain"])
def test_host_of_one_network_gets_no_further_than_the_pod(k3s, plain):
    world, fields = k3s.world, {"parameters": {"interface": {"plain": plain}}}
    k3s.start_networks(LAN6 | fields, IOT | fields)
    camera, other = camera_of(world), world.pod()
    with Use(k3s, ["lan-0", "iot-0"], None) as use:
        for family in 0, 1:
            assert source_seen(camera, use.pod, POD_IN_IOT[family])
            for server, address in (world.host, HOST[family]), (other, other.addresses[family]):
                assert source_seen(use.pod, server, address)
                assert not arrives(camera, server, address), f"the pod routes to {address}"
            if not plain:  # no sysctl can close it
                assert not arrives(camera, use.pod, use.pod.addresses[family])


def test_network_with_forwarding_makes_a_router(k3s):
    world, fields = k3s.world, {"parameters": {"interface": {"forwarding": True}}}
    k3s.start_networks(LAN6 | fields, IOT | fields)
    camera, host = camera_of(world), world.host
    with Use(k3s, ["lan-0", "iot-0"], None):
        assert all(arrives(camera, host, address, 5) for address in HOST)


def test_server_on_the_loopback_is_not_open_to_the_lan(procs, rundir, world):
    node, host = LanNode(procs, rundir, world), world.host
    node.start_networks(NETWORK)
    with node.use("lan-0") as use:
        (address,) = addresses_of(use.pod)
        assert reaches(host, address)
        host.run("sysctl", "-w", "net.ipv4.conf.all.route_localnet=1")
        configure(host, "address delete 127.0.0.1/8 dev lo", f"route add 127.0.0.1 via {address}")
        assert not arrives(host, use.pod, "127.0.0.1")
        assert use.pod.sysctl("ipv4/conf/eth0/route_localnet") == "1", "a mesh needs it"


def test_pod_on_k3s_takes_advertisements(k3s):
    host = k3s.world.host
    configure(
        host,
        f"address add {THREAD_DEVICE} dev lo",
        f"address add fd11:1::1/64 dev {UPLINK} nodad",
    )
    k3s.start_networks(MATTER)

    def is_reached():
        advertise_thread(host)
        seen = source_seen(use.pod, host, THREAD_DEVICE, seconds=0.2)
        return seen and seen.startswith("fd11:1:")

    with k3s.use("lan-0") as use:
        wait_for(is_reached, 10, "a connection to the Thread device")
