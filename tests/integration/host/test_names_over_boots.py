# SPDX-License-Identifier: Apache-2.0
"""A name of netclaim-run keeps its addresses over every kind of boot, and its claim does not."""

import json

import pytest

import booted_host
from booted_host import DHCP, FIXED, RANGE
from procs import wait_for

pytestmark = booted_host.MARKS

CLAIMS = "/var/lib/netclaim/claims"


def identities(host, *names):
    """The IP and MAC address at which the router reaches each service."""
    addresses = {name: host.wait_address(name) for name in names}
    return {name: (address, host.lan.mac_at(address)) for name, address in addresses.items()}


def start_in_turn(host, *names):
    """The services do not start at a boot, so that the test decides their order."""
    found = {}
    for name in names:
        host.add_service(name)
        host.sh(f"systemctl disable {name}; rm -f /etc/systemd/system/*.wants/{name}.service")
        host.start(name)
        found |= identities(host, name)
    return found


def command_address(host, name):
    shown = host.sh(f"netclaim-run --network lan --name {name} -- ip -json -4 address show net1")
    return json.loads(shown)[0]["addr_info"][0]["local"]


def test_power_cut(host):
    host.lan.serve()
    host.configure(RANGE, FIXED | {"name": "fixed"}, DHCP | {"name": "dyn"})
    before = start_in_turn(host, "wiki", "web")
    for name, network in ("dns", "fixed"), ("cam", "dyn"):
        host.add_service(name, network)
    host.start("dns", "cam")
    before |= identities(host, "dns", "cam")
    host.cut_power()

    host.boot()
    new = start_in_turn(host, "shop")
    assert start_in_turn(host, "web", "wiki") | identities(host, "dns", "cam") == before
    assert new["shop"][0] == "192.168.1.202"
    assert "cam-2" not in host.lan.dhcp_log()
    assert "waiting for its netclaim-run" not in host.node.journal()
    assert len(host.sh(f"ls {CLAIMS}/netclaim-run_* | grep -v status").split()) == 5


@pytest.mark.second_tier("a boot")
def test_clean_reboot(host):
    host.configure(RANGE)
    before = start_in_turn(host, "web", "wiki")
    host.shut_down()
    host.boot()
    assert start_in_turn(host, "wiki", "web") == before


@pytest.mark.second_tier("a boot")
def test_full_range(host):
    """Commands only borrow. A new service takes the address that has been unused the longest."""
    host.configure(RANGE | {"range": "192.168.1.200-202"})
    before = start_in_turn(host, "web", "wiki", "old")
    host.sh("systemctl stop old netclaim@old:lan")
    wait_for(lambda: "run/old" not in host.sh("statctl allocations"), 20, "the end of old")
    host.cut_power()

    host.boot()
    assert {command_address(host, f"job{n}") for n in range(3)} == {before["old"][0]}
    assert start_in_turn(host, "shop")["shop"][0] == before.pop("old")[0]
    assert start_in_turn(host, "wiki", "web") == before


@pytest.mark.second_tier("a boot")
def test_address_outside_the_new_range(host):
    host.configure(RANGE)
    before = start_in_turn(host, "web", "wiki")
    host.write_configuration(RANGE | {"range": "192.168.1.201-202"})
    host.cut_power()
    host.boot()
    after = start_in_turn(host, "web", "wiki")
    assert after == before | {"web": ("192.168.1.202", before["web"][1])}


@pytest.mark.second_tier("a boot")
@pytest.mark.parametrize("damage", ["rm", "truncate --size 20"])
def test_without_the_file(host, damage):
    """Release 0.6.0 has none. The status of the claims has the addresses."""
    host.configure(RANGE)
    before = start_in_turn(host, "web", "wiki")
    written = f"grep -l 192.168.1.20 {CLAIMS}/*.status.json"
    wait_for(lambda: len(host.sh(written, check=False).split()) == 2, 20, "the claims' status")
    host.sh(f"{damage} {CLAIMS}/.names.json")
    host.cut_power()
    host.boot()
    assert start_in_turn(host, "wiki", "web") == before


@pytest.mark.second_tier("a boot")
def test_router_that_has_lost_its_leases(host):
    """It was in the same power cut, and gives out its addresses in the order of the requests."""
    host.lan.serve("--dhcp-sequential-ip")
    host.configure(DHCP)
    before = start_in_turn(host, "web", "wiki")
    host.cut_power()
    host.lan.stop_serving()
    host.lan.leases.unlink()
    host.lan.serve("--dhcp-sequential-ip")
    host.boot()
    assert start_in_turn(host, "wiki", "web") == before
