# SPDX-License-Identifier: Apache-2.0
"""statctl answers which address a pod has, and on which parent its interface is."""

import json

import pytest

from child_node import ChildNode
from world import UPLINK

pytestmark = pytest.mark.needs_root

DEVICE = f"{UPLINK}-0"


def test_statctl_shows_the_address(procs, rundir, world):
    node = ChildNode(procs, rundir, world)
    pool = {"name": "lan", "ranges": [{"subnet": "192.0.2.0/24", "rangeStart": "192.0.2.200"}]}
    node.start({"parentIfName": UPLINK}, address_pools=[pool])
    use = node.use(DEVICE, {"interface": {"addressPool": "lan"}})
    use.prepare()
    planned = node.statctl("allocations")
    use.attach()
    (link,) = json.loads(use.pod.ip("-j address show net1"))
    (address,) = [f"{a['local']}/24" for a in link["addr_info"] if a["family"] == "inet"]
    for shown in planned, node.statctl("allocations"), node.statctl("explain", DEVICE):
        assert DEVICE in shown and address in shown.split()
    assert link["address"] in node.statctl("explain", DEVICE)
    assert node.statctl("topology").splitlines()[1].endswith(f" parent {UPLINK}")
    use.detach()
    use.unprepare()
