# SPDX-License-Identifier: Apache-2.0
"""Addresses from the pools of the node's configuration: each is one claim's, whatever becomes of the daemons."""
import ipaddress
import random

import pytest

import netclaim as nc
from netclaim import opaque, result
from node_builder import Node
from procs import wait_for

DEVICES = 12
STORAGE = {"name": "storage", "ranges": [
    {"subnet": "10.20.0.0/29", "gateway": "10.20.0.1", "rangeEnd": "10.20.0.4"},
    {"subnet": "10.30.0.0/30"}, {"subnet": "2001:db8::/64", "rangeStart": "2001:db8::fffe"}],
    "routes": [{"destination": "10.0.0.0/8", "gateway": "10.20.0.1"}]}
SMALL = {"name": "small", "ranges": [{"subnet": "192.0.2.0/29"}]}


class PoolNode(Node):
    def __init__(self, procs, rundir):
        super().__init__(procs, rundir, None, nc.config({"dummy": {"enabled": True, "count": DEVICES}}, [{"name": "all", "filter": {}}]))
        self.set_spec(addressPools=[STORAGE, SMALL])
        self.count = 0
        self.start_statd()
        self.mock("dummy", [nc.dedicated(f"dummy{i}") for i in range(DEVICES)])
        self.wait_ready()

    def prepare(self, pool, *devices, **more):
        self.count += 1
        claim = nc.Claim(self, f"c{self.count}", [result(device, f"r{i}") for i, device in enumerate(devices)],
                        [opaque({"interface": {"addressPool": pool, **more}})])
        return super().prepare(claim)

    def addresses(self, claim):
        """Of all its devices, as its manager receives them."""
        return [a["address"] for setup in self.manager.asked("device.setup") if setup["claimUID"] == claim.uid
                for a in setup["config"]["interface"]["addresses"]]


@pytest.fixture
def node(procs, rundir):
    made = PoolNode(procs, rundir)
    yield made
    made.manager.close()


def test_next_free_address(node):
    first = node.prepare("storage", "dummy0")
    assert node.addresses(first) == ["10.20.0.2/29", "2001:db8::fffe/64"]
    second = node.prepare("storage", "dummy1", "dummy2")
    assert node.addresses(second) == ["10.20.0.3/29", "2001:db8::ffff/64", "10.20.0.4/29", "2001:db8::1:0/64"]
    row, = (row for row in node.rows() if row["ClaimUID"] == first.uid)
    assert row["Config"]["routes"] == STORAGE["routes"]
    # the next range, and the freed address as late as possible
    node.unprepare(first)
    assert node.addresses(node.prepare("storage", "dummy3"))[0] == "10.20.0.2/29"
    assert node.addresses(node.prepare("storage", "dummy4"))[0] == "10.30.0.1/30"
    node.restart("statd")
    assert node.addresses(node.prepare("storage", "dummy5"))[0] == "10.30.0.2/30"
    with pytest.raises(Exception, match="address pool storage has no free IPv4 address"):
        node.prepare("storage", "dummy6")


def test_more_addresses_than_an_interface_can_have(node):
    """One of each family comes from the pool. What is too much is refused before anything has it."""
    own = [f"203.0.113.{i}/24" for i in range(1, 17)]
    for some in own, own[1:]:
        with pytest.raises(Exception, match="interface.addresses: an interface has at most 16 addresses, and one is to come from address pool storage"):
            node.prepare("storage", "dummy0", addresses=some)
    assert node.rows() == []
    assert len(node.addresses(node.prepare("storage", "dummy0", addresses=own[2:]))) == 16


def test_unknown_pool(node):
    with pytest.raises(Exception, match='the configuration of this node has no address pool "other"'):
        node.prepare("other", "dummy0")


def test_own_addresses_are_kept(node):
    """Those that a claim names itself are in no other's way."""
    claim = node.prepare("small", "dummy0", addresses=["192.0.2.1/29"])
    assert node.addresses(claim) == ["192.0.2.1/29", "192.0.2.2/29"]
    assert node.addresses(node.prepare("small", "dummy1")) == ["192.0.2.3/29"]


def test_random_lives(node):
    """No address has two claims, none is lost, with statd killed in between."""
    seed = random.SystemRandom().randrange(1 << 32)
    print(f"seed {seed}")
    random.seed(seed)
    hosts = {f"{ip}/29" for ip in ipaddress.ip_network(SMALL["ranges"][0]["subnet"]).hosts()}
    held = {}  # device -> (claim, address)
    for _ in range(120):
        device = f"dummy{random.randrange(DEVICES)}"
        if device in held:
            node.unprepare(held.pop(device)[0])
        elif len(held) < len(hosts):
            claim = node.prepare("small", device)
            address, = node.addresses(claim)
            assert address in hosts - {other for _, other in held.values()}
            held[device] = (claim, address)
        else:
            with pytest.raises(Exception, match="no free IPv4 address"):
                node.prepare("small", device)
        if random.random() < 0.05:
            node.restart("statd")
    for claim, _ in held.values():
        node.unprepare(claim)
    wait_for(lambda: node.rows() == [], 5, "an empty table")
