# SPDX-License-Identifier: Apache-2.0
"""Each `networks` of docs/networks.md and docs/applications.md, judged by its pods' packets.

Today's recipes run as they stand. Those of the last release run through an update and a reboot.
"""

import contextlib
import ipaddress
import json
import re
import subprocess

import pytest
import yaml

import netclaim as nc
import releases
from adapter_node import AdapterNode
from lan_node import LanNode, addresses_of, reboot
from node_builder import Use
from planning_node import PlanningNode, config_of
from procs import BUILD, ROOT, wait_for
from steady_traffic import Traffic
from world import LAN, LAN_SUBNETS, ROUTER, configure, source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

GUIDES = "docs/networks.md", "docs/applications.md"
OF_GUEST = "192.0.2.99"  # of a pod whose network gives no address
BRIDGE = "br0"


def recipes(source):
    """The manual's lists of networks, by their first name. Its LAN is the World's."""
    text = "".join((source / guide).read_text() for guide in GUIDES)
    text = text.replace("192.168.1.", "192.0.2.").partition("\n## Recipes\n")[2]
    blocks = re.findall(r"```yaml\n(networks:.*?)```", text, re.DOTALL)
    lists = [yaml.safe_load(block)["networks"] for block in blocks]
    return {f"{number}-{networks[0]['name']}": networks for number, networks in enumerate(lists)}


def needs_vm(networks):
    """Not every kernel has ipvlan and VLAN interfaces."""
    return any(
        network.get("type") == "ipvlan" or ("vlan" in network and network.get("type") != "sriov")
        for network in networks
    )


each_recipe = pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=[pytest.mark.in_vm] * needs_vm(networks))
        for name, networks in recipes(ROOT).items()
    ],
)


class Site(AdapterNode):
    """A node with the parents that a recipe names, and a router in each of its subnets."""

    on_host, plan, planned = PlanningNode.on_host, PlanningNode.plan, PlanningNode.planned
    serve = LanNode.serve

    def build(self, networks):
        first = networks[0]
        kind, parent = first.get("type", "macvlan"), first.get("parent", "").replace("*", "0")
        if kind in ("sriov", "nic"):
            adapter = self.simulation.add("ice", parent, first.get("count", 8) * (kind == "sriov"))
            if kind == "nic":
                self.tree.set(adapter.address, sriov_totalvfs=None, sriov_numvfs=None)
        elif kind == "bridge":
            self.world.cable("member0", LAN)
            configure(
                self.host,
                f"link add {parent} up type bridge vlan_filtering 1",
                f"link set member0 master {parent} up",
            )
            self.host.run("bridge", "vlan", "add", "dev", "member0", "vid", str(first["vlan"]))
        elif parent:
            self.world.cable(parent, LAN)
            self.host.ip(f"link set {parent} up")
        if first.get("dhcp"):
            self.serve()
        # in place of a guest, such a pod gives itself an address
        self.grants_net_admin = kind == "bridge" and "subnet" not in first
        self.routers = [self._add_router(network, kind) for network in networks]
        self.configure(config_of(networks))
        manager = "dmgr-sriov" if kind in ("sriov", "nic") else "dmgr-macvlan"
        of_dhcp = ("netnsd-dhcp", "ipam-dhcp") * bool(first.get("dhcp"))
        self.start_daemons("netnsd", manager, *of_dhcp)

    def _add_router(self, network, kind):
        link, vlan = LAN, network.get("vlan", 0)
        subnet = ipaddress.ip_network(network.get("subnet", LAN_SUBNETS[0]))
        if kind in ("sriov", "nic"):
            link = self.simulation.bridge(vlan)
        elif vlan:
            link = "tagged"
            self.world.peer.ip(f"link add {link} link {LAN} up type vlan id {vlan}")
        if link != LAN and subnet.supernet_of(ipaddress.ip_network(ROUTER[0])):
            self.world.peer.ip(f"address delete {ROUTER[0]}/24 dev {LAN}")
        self.world.peer.ip(f"address replace {subnet[1]}/{subnet.prefixlen} dev {link}")
        return str(subnet[1])

    def uses(self):
        """A claim for each network, with the parameters of its DeviceClass."""
        command = self.procs.build / "statctl", "check", "--expand", "-o", "json", self.config_path
        items = json.loads(subprocess.check_output(command))["items"]
        classes = [item["spec"] for item in items if item["kind"] == "DeviceClass"]
        made = []
        for device, of_class in zip(self.offered(), classes[: len(self.routers)], strict=False):
            use = Use(self, device, None).book_shared()
            use.claim.object["status"]["allocation"]["devices"]["config"] = [
                nc.opaque(entry["opaque"]["parameters"], source="FromClass")
                for entry in of_class["config"]
            ]
            use.claim.write()
            made.append(use)
        assert len(made) == len(self.routers)
        return made

    def start_pods(self, uses):
        for use, router in zip(uses, self.routers, strict=True):
            pod = use.__enter__().pod
            if not addresses_of(pod):
                configure(pod, f"address add {OF_GUEST}/24 dev net1", "link set net1 up")
            use.addresses = addresses_of(pod)
            wait_for(lambda: source_seen(pod, self.world.peer, router, seconds=1), 20, router)  # noqa: B023
            assert source_seen(pod, self.world.peer, router) == use.addresses[0]
            assert source_seen(self.world.peer, pod, use.addresses[0]) == router


@pytest.fixture
def site(simulation, procs, rundir, world):
    yield Site(procs, rundir, world, simulation)
    procs.finish()  # while their system calls are answered
    procs.all.clear()


def on_any_node(networks):
    return [{k: v for k, v in network.items() if k != "nodeSelector"} for network in networks]


@each_recipe
@pytest.mark.second_tier("recipes")
def test_with_default_settings(site, name):
    site.build(on_any_node(recipes(ROOT)[name]))
    site.start_pods(site.uses())


def merged(base, more):
    both = {k: merged(base[k], more[k]) for k in base.keys() & more if isinstance(more[k], dict)}
    return base | more | both


def with_values_of_the_plan(site, networks):
    planned, changed = site.planned(*networks), []
    for network in networks:
        for entry in planned[network["name"]].get("newDefaults") or ():
            (values,) = re.findall(r'set "(.*)"', entry["reason"])
            if "nodeConfig" not in values:  # the operator's
                network = merged(network, yaml.safe_load(values))  # noqa: PLW2901
        changed.append(network)
    return changed


@each_recipe
@pytest.mark.second_tier("recipes")
def test_through_an_update_and_a_reboot(site, name):
    last = releases.last()
    networks = on_any_node(recipes(last.source)[name])
    site.procs.build = last.build
    site.build(networks)
    uses = site.uses()
    site.start_pods(uses)
    with contextlib.ExitStack() as stack:
        flows = [
            stack.enter_context(Traffic(site.world.peer, pause=0.02, to=(router,)))
            for router in site.routers
        ]
        for traffic, use in zip(flows, uses, strict=True):
            traffic.add(use)
        site.change_spec(networks=with_values_of_the_plan(site, networks))
        site.procs.build = BUILD
        site.restart(*site.daemons)
        for use in uses:
            use.attach()  # as nrihookd does
        for traffic in flows:
            traffic.wait_turns(25)
            assert not traffic.finish()
    before = [use.addresses for use in uses]
    reboot(site, *uses)
    site.start_pods(uses)
    assert [use.addresses for use in uses] == before
