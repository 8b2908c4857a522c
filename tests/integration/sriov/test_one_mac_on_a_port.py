# SPDX-License-Identifier: Apache-2.0
"""A second pod with the same MAC address does not take the traffic of a running pod."""

import pytest

import mprpc
import netclaim as nc
from lan_node import addresses_of, annotate, pod_named
from node_builder import Use
from procs import wait_for
from world import reaches

pytestmark = pytest.mark.needs_root

MAC = "02:00:00:00:00:5a"
REFUSAL = f"(?i)another pod has the MAC address {MAC}; .* needs the strategy Recreate"
FIXED = {"interface": {"hardwareAddr": MAC}}


def start(node, *networks):
    node.configure(nc.config({}, []) | {"spec": {"networks": list(networks)}})


def test_second_pod_of_a_rolling_update_waits_for_the_first(adapter_node, world):
    node = adapter_node
    one, other = node.simulation.add("mlx5", "pf0", 2).functions
    node.put_peer(20)
    start(
        node, {"name": "lan", "type": "sriov", "parent": "pf0", "vlan": 20, "subnet": "10.9.0.0/24"}
    )
    node.start_daemons("netnsd", "dmgr-sriov")
    new = annotate(pod_named(node, "new", other.device), mac=MAC)
    with annotate(pod_named(node, "old", one.device), mac=MAC) as old:
        (address,) = addresses_of(old.pod)
        wait_for(lambda: reaches(world.peer, address), 10, "an answer of the first pod")
        with pytest.raises(mprpc.Error, match=REFUSAL):
            new.prepare()
        assert other.port.mac.hex(":") != MAC and reaches(world.peer, address)
    with new:
        (address,) = addresses_of(new.pod)
        wait_for(lambda: reaches(world.peer, address), 10, "an answer of the second pod")


@pytest.mark.parametrize("first, second", [(0, 1), (1, 0)], ids=["VF first", "macvlan first"])
def test_vf_and_macvlan_on_its_port(adapter_node, first, second):
    node = adapter_node
    (function,) = node.simulation.add("mlx5", "pf0", 1).functions
    common = {"parent": "pf0"}
    start(node, {"name": "fast", "type": "sriov"} | common, {"name": "lan"} | common)
    node.start_daemons("netnsd", "dmgr-sriov", "dmgr-macvlan")
    uses = [Use(node, device, FIXED) for device in (function.device, "lan-0")]
    with uses[first], pytest.raises(mprpc.Error, match=REFUSAL):
        uses[second].prepare()


def test_only_one_port_and_vlan_is_refused(adapter_node):
    node = adapter_node
    held, same_port, other_pool = node.simulation.add("mlx5", "pf0", 3).functions
    (other_port,) = node.simulation.add("mlx5", "pf1", 1).functions
    pools = [{"name": "a", "filter": {"ifNames": [other_pool.name]}}, {"name": "b", "filter": {}}]
    node.configure(nc.config({"sriov": {"enabled": True}}, pools))
    node.start_daemons()

    def is_refused(function, parameters):
        use = node.use(function, parameters)
        try:
            use.prepare()
        except mprpc.Error as error:
            assert "another pod has the MAC address" in str(error)
            return True
        use.unprepare()
        return False

    with node.use(held, FIXED | {"vlan": 20}):
        assert is_refused(same_port, {"vlan": 20, "vf": {"mac": MAC.upper()}})
        assert is_refused(other_pool, FIXED | {"vlan": 20})
        assert not is_refused(same_port, FIXED | {"vlan": 21})
        assert not is_refused(same_port, FIXED)
        assert not is_refused(other_port, FIXED | {"vlan": 20})
    with node.use(held, FIXED):
        assert is_refused(same_port, FIXED) and is_refused(other_pool, FIXED | {"vlan": 0})
        assert not is_refused(other_pool, FIXED), "an administrator may have set its VLAN"
    with node.use(held, {"podIfName": "net1"}) as use:
        own = use.pod.links()["net1"]["address"]
        assert is_refused(same_port, {"interface": {"hardwareAddr": own}})


def test_networks_of_one_vf_pool_are_compared_by_their_vlans(adapter_node):
    node = adapter_node
    one, other = node.simulation.add("mlx5", "pf0", 2).functions
    shared = {"type": "sriov", "parent": "pf0", "vfPool": "vfs"}
    vlans = {"plain": {}, "untagged": {}, "tagged": {"vlan": 20}}
    start(node, *({"name": name} | shared | vlan for name, vlan in vlans.items()))
    node.start_daemons("netnsd", "dmgr-sriov")
    with node.use(one, FIXED | {"pool": "plain"}):
        with pytest.raises(mprpc.Error, match=REFUSAL):
            node.use(other, FIXED | {"pool": "untagged"}).prepare()
        with node.use(other, FIXED | {"pool": "tagged"}):
            assert (other.port.mac.hex(":"), other.port.vlan[0]) == (MAC, 20)
