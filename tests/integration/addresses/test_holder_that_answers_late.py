# SPDX-License-Identifier: Apache-2.0
"""The kubelet tries until a pod starts, so one late answer must not give the pod an address."""

import pytest

import mprpc
from lan_node import NETWORK, LanNode
from procs import wait_for
from slow_host import SlowHost
from world import UPLINK

pytestmark = pytest.mark.needs_root


def refused():
    return pytest.raises(mprpc.Error, match="the host .* has it")


@pytest.mark.parametrize("address", ["192.0.2.77", "172.20.0.77"], ids=["near", "far"])
def test_host_that_has_answered_gets_more_time(procs, rundir, world, address):
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK)
    use = node.use("lan-0", {"interface": {"addresses": [f"{address}/24"]}})
    world.host.ip(f"address add {address}/24 dev {UPLINK}")
    with refused():
        use.__enter__()
    world.host.ip(f"address delete {address}/24 dev {UPLINK}")
    with SlowHost(world, address, 0.1) as host:
        with refused():
            use.__enter__()
        assert host.announcements == 0
    with use:
        pass


def test_also_after_a_refusal_at_the_attach(procs, rundir, world):
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK)
    use = node.use("lan-0", {"interface": {"addresses": ["192.0.2.77/24"]}})
    with SlowHost(world, "192.0.2.77", 0.1) as host:
        use.prepare()
        wait_for(lambda: host.timers, 5, "the probe")
        host.timers[0].join()
        for _ in range(2):
            with refused():
                use.attach()
        assert host.announcements == 0
