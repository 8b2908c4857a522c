# SPDX-License-Identifier: Apache-2.0
"""Two links that are not connected have the same subnet, and the configuration says so."""

import json
import re

import pytest
import yaml

import mprpc
import netclaim as nc
from definitions import COMPLETE, Converted, definition
from lan_node import LanNode, addresses_of
from node_builder import Use
from nsfd import Netns
from procs import ROOT
from settling import settle_links
from world import HOST, LAN, LAN_SUBNETS, configure, reaches, source_seen

pytestmark = pytest.mark.needs_root

ADDRESS, MACHINE = "192.168.7.2", "192.168.7.1"


def network(name, address=f"{ADDRESS}/24", **more):
    return {"name": name, "parent": f"line-{name}", "address": address} | more


@pytest.fixture
def machines(world):
    """Two identical machines, each on its own cable to the node."""
    made = {name: world.enter_context(Netns()) for name in "ab"}
    for name, machine in made.items():
        world.node.ip(f"link add line-{name} up type veth peer name port netns {machine.path}")
        configure(machine, f"address add {MACHINE}/24 dev port", "link set port up")
    settle_links(world.node)
    return made


@pytest.fixture
def node(procs, rundir, world, machines):
    return LanNode(procs, rundir, world)


def test_each_converted_network_has_the_whole_range(node, machines):
    ipam = {"type": "whereabouts", "range": f"{ADDRESS}-{ADDRESS}/24"}
    plugins = {
        name: {"type": "macvlan", "master": f"line-{name}", "ipam": ipam | {"network_name": name}}
        for name in machines
    }
    done = Converted(*(definition(plugin, name) for name, plugin in plugins.items()))
    assert done.status == COMPLETE, done.errors
    node.start_networks(*done.values["networks"])
    with Use(node, "a-0", None) as first, Use(node, "b-0", None) as second:
        assert addresses_of(first.pod) == addresses_of(second.pod) == [ADDRESS]
        assert all(reaches(machine, ADDRESS) for machine in machines.values())
        node.restart("statd")
        assert "both have" not in node.notes()


@pytest.mark.in_vm
@pytest.mark.second_tier("children in VLANs")
def test_vlans_of_the_manual(procs, rundir, world):
    """Each VLAN has a host with the same address, which must meet only the pod of its own VLAN."""
    text = (ROOT / "docs/addresses.md").read_text()
    block = re.search(r"### Separate networks.*?```yaml\n(.*?)```", text, re.DOTALL)
    networks = yaml.safe_load(block[1])["networks"]
    hosts = [world.enter_context(Netns()) for _ in networks]
    for each, host in zip(networks, hosts, strict=True):
        world.peer.ip(
            f"link add link {LAN} name port netns {host.path} type vlan id {each['vlan']}"
        )
        configure(host, "address add 10.0.0.250/24 dev port", "link set port up")
    node = LanNode(procs, rundir, world)
    node.start_networks(*(each | {"range": "10.0.0.5-10.0.0.5"} for each in networks))
    with Use(node, "red-0", None) as red, Use(node, "blue-0", None) as blue:
        (address,) = addresses_of(red.pod)
        assert addresses_of(blue.pod) == [address]
        for use, host in zip((red, blue), hosts, strict=True):
            assert source_seen(host, use.pod, address) == "10.0.0.250"
            assert source_seen(use.pod, host, "10.0.0.250") == address
        assert not source_seen(hosts[0], blue.pod, address)


def test_networks_without_a_space_share_their_addresses(node):
    node.start_networks(network("a"), network("b"), statd=("--prepare-wait=0",))
    with Use(node, "a-0", None), pytest.raises(mprpc.Error, match="no free IPv4 address"):
        Use(node, "b-0", None).prepare()


def test_host_of_the_nodes_lan_is_no_conflict_in_another_space(node, world):
    assert reaches(world.host, "192.0.2.1")
    node.start_networks(network("a", f"{HOST[0]}/24", subnet=LAN_SUBNETS[0], addressSpace="a"))
    with Use(node, "a-0", None) as use:
        assert addresses_of(use.pod) == [HOST[0]]


def checked(node, *networks):
    path = node.directory / "checked.json"
    path.write_text(json.dumps(nc.config({}, []) | {"spec": {"networks": networks}}))
    done = node.run_statctl("check", path)
    return done.returncode, done.stdout + done.stderr


def test_check_advises_a_space_for_one_address_on_two_parents(node):
    assert "give one of them an addressSpace" in checked(node, network("a"), network("b"))[1]
    assert "addressSpace" not in checked(node, network("a"), network("b", parent="line-a"))[1]
    assert "one of them" not in checked(node, network("a"), network("b", addressSpace="b"))[1]


def test_node_cannot_reach_two_pods_with_one_address(node):
    first = network("a", hostAccess=True)
    status, text = checked(node, first, network("b", hostAccess=True, addressSpace="b"))
    assert status == 1 and "networks[1].hostAccess: network a has hostAccess" in text
    assert checked(node, first, network("b", addressSpace="b"))[0] == 0


def test_one_link_is_one_space(node):
    other = network("b", parent="line-a", addressSpace="b")
    status, text = checked(node, network("a"), other)
    assert status == 1 and "networks[1].addressSpace: network a has the same parent" in text
    assert checked(node, network("a"), other | {"vlan": 7})[0] == 0
    assert checked(node, network("a"), other | {"address": "192.168.8.2/24"})[0] == 0


def test_stateful_sets_of_two_spaces_may_have_the_same_range(node):
    def with_set(name, **more):
        ranges = [{"subnet": "192.168.7.0/24", "statefulSet": f"{name}/db"}]
        return {"name": name, "parent": f"line-{name}", "ranges": ranges} | more

    assert checked(node, with_set("a"), with_set("b"))[0] == 1
    assert checked(node, with_set("a"), with_set("b", addressSpace="b"))[0] == 0
