# SPDX-License-Identifier: Apache-2.0
"""An update from 0.7.0 under pods that rely on its defaults, with the values that `plan` prints."""

import json
import re

import pytest
import yaml

import releases
from lan_node import NETWORK, LanNode, addresses_of, reboot
from node_builder import Use
from planning_node import PlanningNode
from procs import BUILD, wait_for
from steady_traffic import Traffic
from world import OUTSIDE, ROUTER, source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

ROUTED = NETWORK | {"gateway": ROUTER[0], "routes": [{"destination": f"{OUTSIDE[0]}/32"}]}
DNS = {"name": "dns", "address": "192.0.2.53/24"}
CLAIMS = {
    "readme": None,
    "static": {"interface": {"addresses": ["192.0.2.77/24"]}},
    "vpn": {"interface": {"forwarding": True}},
    "squatter": {"interface": {"addresses": ["192.0.2.53/24"]}},
}


class PlannedLan(LanNode):
    on_host, plan, planned = PlanningNode.on_host, PlanningNode.plan, PlanningNode.planned


def update(node, uses):
    node.procs.build = BUILD
    node.restart("statd", "netnsd", "dmgr-macvlan")
    for use in uses:
        use.attach()  # as nrihookd does


@pytest.fixture
def old_node(procs, rundir, world):
    procs.build = releases.last().build
    node = PlannedLan(procs, rundir, world)
    node.start_networks(ROUTED, DNS)
    return node


def test_update_with_the_values_of_the_plan(old_node, world):
    node = old_node
    uses = {name: Use(node, f"lan-{n}", CLAIMS[name]) for n, name in enumerate(CLAIMS)}
    for use in uses.values():
        use.addresses = addresses_of(use.__enter__().pod)
    pods = {
        name: use.claim.object["status"]["reservedFor"][0]["name"] for name, use in uses.items()
    }
    names = {f"default/{pod}": name for name, pod in pods.items()}

    affected = {}
    for entry in node.planned(ROUTED, DNS)["lan"]["newDefaults"]:
        (values,) = re.findall(r'set "(.*)"', entry["reason"])
        affected[json.dumps(yaml.safe_load(values))] = {names[pod] for pod in entry["pods"]}
    forwarding = {"parameters": {"interface": {"forwarding": True}}}
    assert affected == {
        json.dumps({"limits": [{}]}): {"vpn", "squatter"},
        json.dumps(forwarding): {"readme", "static", "squatter"},
        json.dumps({"antiSpoofing": False}): {"readme", "static", "squatter"},
        json.dumps({"routerAdvertisements": True}): set(CLAIMS),
        json.dumps({"nodeConfig": {"nodesViaEth0": False}}): set(CLAIMS),
    }

    kept = ROUTED | {"limits": [{}], "routerAdvertisements": True} | forwarding
    with Traffic(world.peer, pause=0.02) as traffic:
        for name in "readme", "vpn":
            traffic.add(uses[name])
        node.change_spec(networks=[kept, DNS])
        assert len(node.planned(kept, DNS)["lan"]["newDefaults"]) == 1  # the operator's field
        update(node, uses.values())
        assert not traffic.finish()
    assert not node.planned(kept, DNS)["lan"]["newDefaults"]
    reboot(node, *uses.values())
    for use in uses.values():
        assert source_seen(world.host, use.__enter__().pod, use.addresses[0])


def test_running_pod_gets_the_protections(old_node, world):
    with old_node.use("lan-0") as use, Traffic(world.peer, pause=0.02) as traffic:
        use.addresses = addresses_of(use.pod)
        traffic.add(use)
        assert use.pod.sysctl("ipv4/conf/net1/forwarding") == "1"
        update(old_node, [use])
        wait_for(lambda: "no-router" in use.pod.run("nft", "list tables"), 10, "its table")
        for leaf in "ipv4/conf/net1/forwarding", "ipv4/conf/all/route_localnet":
            assert use.pod.sysctl(leaf) == "0"
        assert not traffic.finish()
