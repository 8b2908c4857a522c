# SPDX-License-Identifier: Apache-2.0
"""Programs that look for devices in their LAN ask the interface for its broadcast address."""

import fcntl
import re
import socket

import pytest

import netclaim as nc
from lan_node import LanNode
from world import LAN_SUBNETS

pytestmark = pytest.mark.needs_root

SIOCGIFBRDADDR = 0x8919
RANGE = {"subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.250"}


@pytest.mark.parametrize("addresses", [RANGE, {"dhcp": True}], ids=["range", "dhcp"])
def test_interface_has_that_of_its_subnet(procs, rundir, world, addresses):
    node = LanNode(procs, rundir, world)
    node.serve()
    node.configure(nc.config({}, []) | {"spec": {"networks": [{"name": "lan"} | addresses]}})
    node.start_daemons("netnsd", "dmgr-macvlan", "netnsd-dhcp", "ipam-dhcp")
    with node.use("lan-0") as use:
        with use.pod.entered(), socket.socket(type=socket.SOCK_DGRAM) as asker:
            answer = fcntl.ioctl(asker, SIOCGIFBRDADDR, b"net1".ljust(40, b"\0"))
        assert socket.inet_ntoa(answer[20:24]) == "192.0.2.255"


def test_which_addresses_have_one(procs, rundir, world):
    node = LanNode(procs, rundir, world)
    node.start_on_lan()
    addresses = [
        "172.20.0.1/30",
        "172.20.1.0/31",
        "172.20.2.1/32",
        {"address": "172.20.3.1/24", "broadcast": "172.20.3.127"},
        {"address": "172.20.4.1/24", "broadcast": "0.0.0.0"},
        {"address": "172.20.5.1/24", "peer": "172.20.6.1"},
    ]
    with node.claim({"addresses": addresses}) as use:
        shown = use.pod.ip("-4 address show net1")
    assert re.findall(r"brd (\S+)", shown) == ["172.20.0.3", "172.20.3.127"]
