# SPDX-License-Identifier: Apache-2.0
"""A pod has two interfaces on one LAN. A DHCP server sends its answer to the MAC address that it
has learnt by ARP, so each interface must speak only for its own address."""

import json

import pytest

from lan_node import LanNode, kinds
from procs import wait_for
from world import LAN, ROUTER, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

LINKS = ("net1", "net2")
VIRTUAL = "192.0.2.77"


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def macs_by_address(pod):
    links = [json.loads(pod.ip(f"-json address show dev {name}"))[0] for name in LINKS]
    return {
        info["local"]: link["address"]
        for link in links
        for info in link["addr_info"]
        if info["family"] == "inet"
    }


def learnt_by(router):
    entries = json.loads(router.ip(f"-json -4 neighbor show dev {LAN}"))
    return {entry["dst"]: entry.get("lladdr") for entry in entries}


@pytest.mark.parametrize(("rp_filter", "is_plain"), [(0, False), (1, True)])
def test_each_link_has_its_address_and_renews_it(node, world, rp_filter, is_plain):
    server = node.serve("--dhcp-option=58,3", "--dhcp-option=59,60")
    node.start_networks(
        {"name": "lan", "dhcp": True, "parameters": {"interface": {"plain": is_plain}}}
    )
    with node.use(["lan-0", "lan-1"], {"podIfName": "net%d"}) as use:
        use.pod.run("sysctl", "-w", f"net.ipv4.conf.all.rp_filter={rp_filter}")
        own = macs_by_address(use.pod)
        assert len(own) == len(LINKS)
        world.peer.ip("neighbor flush all")
        use.pod.ip("neighbor flush all")
        for address in own:  # the pod asks first, from the address of either link
            use.pod.run("ping", "-c1", "-W5", "-I", address, ROUTER[0])
        assert own.items() <= learnt_by(world.peer).items()

        world.peer.ip("neighbor flush all")
        answers = server.count("DHCPACK")
        wait_for(lambda: server.count("DHCPACK") >= answers + 3 * len(LINKS), 70, "renewals")
        assert own.items() <= learnt_by(world.peer).items()
        assert kinds(node) == []


@pytest.mark.parametrize(
    ("devices", "interface", "is_reached"),
    [
        (["lan-0"], {}, True),
        (["lan-0", "lan-1"], {}, False),
        (["lan-0", "lan-1"], {"arpIgnore": 0}, True),
    ],
    ids=["one-link", "two-links", "as-before"],
)
def test_virtual_address_on_the_loopback(node, world, devices, interface, is_reached):
    node.grants_net_admin = True
    node.serve()
    node.start_networks({"name": "lan", "dhcp": True, "parameters": {"interface": interface}})
    with node.use(devices, {"podIfName": "net%d"}) as use:
        use.pod.ip("link set lo up")
        use.pod.ip(f"address add {VIRTUAL}/32 dev lo")
        assert reaches(world.peer, VIRTUAL) == is_reached
