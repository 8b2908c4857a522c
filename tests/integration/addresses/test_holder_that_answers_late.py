# SPDX-License-Identifier: Apache-2.0
"""The kubelet tries until a pod starts, so one late answer must not give the pod an address."""

import pytest

import mprpc
from lan_node import NETWORK, LanNode
from slow_host import SlowHost

pytestmark = pytest.mark.needs_root


@pytest.mark.parametrize("address", ["192.0.2.77", "172.20.0.77"], ids=["near", "far"])
def test_host_that_has_answered_gets_more_time(procs, rundir, world, address):
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK)
    use = node.use("lan-0", {"interface": {"addresses": [f"{address}/24"]}})
    with SlowHost(world, address, 0.0001) as host:
        for host.delay_s in 0.0001, 0.1:
            with pytest.raises(mprpc.Error, match="the host .* has it"):
                use.__enter__()
        assert host.announcements == 0
    with use:
        pass
