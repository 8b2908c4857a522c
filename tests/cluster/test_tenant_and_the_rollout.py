# SPDX-License-Identifier: Apache-2.0
"""A tenant without any capability cannot have an administrator's filter removed.

The tenant's claim has a route through the tenant's second pod. The tenant only deletes that pod,
and its first pod if the change is taken back.
"""

import pytest

from lan_node import addresses_of
from procs import wait_for
from real_node import rollout_of, run_pod, start, wait_inspected, wait_verdict
from world import LAN_SUBNETS, ROUTER, reaches

ONE_VERSION = True
pytestmark = pytest.mark.needs_root

GOOD = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-239", "gateway": ROUTER[0]}
GOOD |= {"limits": [{"vlans": [0], "addressPools": ["lan"]}], "antiSpoofing": True}
STRICTER = GOOD | {"mtu": 1400, "ingress": []}


class TenantsPod:
    def __init__(self, node, world, name, parameters=None):
        node.template(name, "lan", parameters)
        self.node, self.claim = node, node.pod_with_claim(name, name)
        node.hook.call("claim.prepare", node.ref(self.claim), timeout=60)
        self.sandbox = {"podUID": self.claim["status"]["reservedFor"][0]["uid"], "sandboxID": name}
        self.pod = world.pod()
        node.hook.call("pod.attach", self.sandbox, [self.pod.fd])

    def has_old_mtu(self):
        return self.pod.links()["net1"]["mtu"] != STRICTER["mtu"]

    def delete(self):
        self.node.hook.call("pod.detach", self.sandbox)
        self.node.hook.call("claim.unprepare", self.node.ref(self.claim), timeout=60)


def test_gateway_of_a_tenants_own_route(real_node, played, world):
    start(real_node, played, world, GOOD)
    database = run_pod(real_node, world, "database")
    gateway = TenantsPod(real_node, world, "gateway")
    route = {"destination": "203.0.113.0/24", "gateway": addresses_of(gateway.pod)[0]}
    client = TenantsPod(real_node, world, "client", {"routes": [route]})
    wait_inspected(real_node, played)
    assert reaches(world.host, addresses_of(database)[0])

    gateway.delete()
    played.configure(STRICTER)
    wait_verdict(played, 2, or_message="cut off")
    wait_for(lambda: rollout_of(played, 2)[0] == "Complete" or client.has_old_mtu(), 30, "an undo")
    client.delete()

    reason, message = wait_verdict(played, 2)
    assert reason == "Complete", message
    assert not reaches(world.host, addresses_of(database)[0])
