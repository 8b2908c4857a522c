# SPDX-License-Identifier: Apache-2.0
"""Addresses that another program has given to macvlans on the same parent, which no ARP request
of the parent reaches."""

import pytest

import netclaim as nc
from lan_node import LanNode, addresses_of
from node_builder import Use
from world import LAN_SUBNETS, UPLINK, configure

pytestmark = [pytest.mark.needs_root, pytest.mark.usefixtures("net_admin")]


def test_pods_that_start_together_get_none_of_them(procs, rundir, world):
    node, taken = LanNode(procs, rundir, world), {"192.0.2.203", "192.0.2.206", "192.0.2.207"}
    for address in taken:
        pod = world.pod()
        world.node.ip(f"link add link {UPLINK} name theirs netns {pod.path} type macvlan")
        configure(pod, f"address add {address}/24 dev theirs", "link set theirs up")
    lan = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-250"}
    node.configure(nc.config({}, []) | {"spec": {"networks": [lan]}})
    node.start_daemons("netnsd", "dmgr-macvlan")
    node.start_draplugind()
    uses = [Use(node, f"lan-{number}", None) for number in range(8)]
    with node.kubelet() as kubelet:
        kubelet.register()
        answers = kubelet.prepare([use.claim.ref for use in uses])
    assert not any("error" in answer for answer in answers.values())
    for use in uses:
        use.attach()
    given = {address for use in uses for address in addresses_of(use.pod)}
    assert len(given) == len(uses) and not given & taken
