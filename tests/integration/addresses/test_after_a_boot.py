# SPDX-License-Identifier: Apache-2.0
"""A node reboots some time after a change. Its pods are planned from today's configuration."""

import pytest

import mprpc
from lan_node import LanNode, addresses_of, kinds, pod_named, power_off
from procs import wait_for
from world import LAN_SUBNETS, PEER, ROUTER, UPLINK, source_seen

pytestmark = pytest.mark.needs_root

LAN = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-209"}
ON_WIRE = {"name": "lan", "parent": "eth1", "subnet": "10.8.0.0/24", "range": "10.8.0.100-109"}


@pytest.fixture
def node(procs, rundir, world):
    world.cable("eth1")
    world.node.ip("link set eth1 up")
    return LanNode(procs, rundir, world)


def change(node, use, network):
    """Under the running pod."""
    node.change_spec(networks=[network])
    use.attach()


def boot(node, *uses, network=None):
    for use in uses[1:]:
        use.pod.ip("link delete net1")
        use.pod = None
        use.sandbox["sandboxID"] += "-2"
    power_off(node, uses[0])
    if network:
        node.set_spec(networks=[network])
    node.restart(*node.daemons)
    node.hook.call("pod.sync", {"pods": []})
    node.world.peer.ip("neighbor flush all")


def started(node, network, name="web", device="lan-0"):
    if network:
        node.start_networks(network)
    return pod_named(node, name, device).__enter__()


def link_of(use):
    return use.pod.links()["net1"]


def problem_of(node):
    return wait_for(lambda: node.rows()[0].get("Problems"), 10, "a problem")[0]["message"]


def of_stateful_set(first):
    own = {"subnet": "10.8.0.0/24", "rangeStart": first, "rangeEnd": "10.8.0.99"}
    return ON_WIRE | {"ranges": [own | {"statefulSet": "default/db"}]}


@pytest.mark.parametrize(
    "network",
    [
        LAN | {"parameters": {"interface": {"stableMAC": False}}},
        ON_WIRE,
        ON_WIRE | {"conflictDetection": True},
    ],
    ids=["probed by the node", "not probed", "probed by the device"],
)
def test_without_a_change_the_pod_is_as_before(node, world, network):
    node.start_networks(network)
    with pod_named(node, "first", "lan-1"):
        use = started(node, None)
    before = addresses_of(use.pod), link_of(use)["address"]
    boot(node, use)
    with use:
        assert (addresses_of(use.pod), link_of(use)["address"]) == before
        router = PEER[0] if "parent" in network else ROUTER[0]
        assert source_seen(use.pod, world.peer, router) == before[0][0]
        assert not kinds(node) and "as for a new pod" not in node.statd.log


@pytest.mark.parametrize(
    ("network", "mark", "address", "router"),
    [
        (ON_WIRE, "no longer has the address 192.0.2.200/24", "10.8.0.100", PEER[0]),
        (LAN | {"range": "192.0.2.210-219"}, "192.0.2.200/24", "192.0.2.210", ROUTER[0]),
        (LAN | {"exclude": ["192.0.2.200"]}, "192.0.2.200/24", "192.0.2.201", ROUTER[0]),
    ],
    ids=["other segment", "other range", "excluded"],
)
def test_address_that_is_no_longer_the_networks(node, world, network, mark, address, router):
    use = started(node, LAN)
    change(node, use, network)
    assert mark in problem_of(node) and "create the pod again" in problem_of(node)
    assert source_seen(use.pod, world.peer, ROUTER[0]) == "192.0.2.200"
    boot(node, use)
    with use:
        assert addresses_of(use.pod) == [address] and not kinds(node)
        assert source_seen(use.pod, world.peer, router) == address
        node.statd.wait_log(f"as for a new pod.*{mark}")


def test_mark_of_another_parent_goes_with_the_change(node):
    use = started(node, LAN)
    change(node, use, LAN | {"parent": "eth1"})
    assert f"its parent is {UPLINK}, but a new pod would get eth1" in problem_of(node)
    change(node, use, LAN)
    wait_for(lambda: not kinds(node), 10, "the end of the problem")


def test_parent_that_is_renamed_is_the_same(node, world):
    world.node.ip("link set eth1 address 02:00:00:00:aa:01")
    use = started(node, ON_WIRE | {"parent": "02:00:00:00:aa:01"})
    # An inspection can see the new name before the manager has published it.
    wait_for(lambda: not node.rows()[0].get("InspectionDue"), 20, "the first inspection")
    for command in "eth1 down", "eth1 name data0", "data0 up":
        world.node.ip(f"link set {command}")
    node.wait_parents(lan="data0")
    assert source_seen(use.pod, world.peer, PEER[0]) == "10.8.0.100"
    assert not kinds(node) and "create the pod again" not in node.statd.log
    routes = [{"destination": "198.51.100.0/24", "gateway": PEER[0]}]
    change(node, use, ON_WIRE | {"parent": "data0", "routes": routes})
    wait_for(lambda: "198.51.100.0/24" in use.pod.ip("route"), 10, "the new route")
    assert source_seen(use.pod, world.peer, PEER[0]) == "10.8.0.100"
    assert not kinds(node) and "create the pod again" not in node.statd.log


@pytest.mark.parametrize(
    ("fields", "is_in_force"),
    [
        ({"mode": "private"}, lambda use: "mode private" in use.pod.ip("-d link show net1")),
        ({"subnet": "192.0.2.0/23"}, lambda use: ".201/23" in use.pod.ip("address show net1")),
        (
            {"parameters": {"interface": {"hardwareAddr": "02:00:00:00:00:77"}}},
            lambda use: link_of(use)["address"] == "02:00:00:00:00:77",
        ),
        (
            {"ranges": [{"subnet": LAN_SUBNETS[1]}]},
            lambda use: len(addresses_of(use.pod)) == 2,
        ),
    ],
    ids=["mode", "prefix", "MAC address", "second family"],
)
def test_setting_that_a_running_pod_keeps(node, fields, is_in_force):
    node.start_networks(LAN)
    with pod_named(node, "first", "lan-1"):
        use = started(node, None)
    boot(node, use, network=LAN | fields)
    with use:
        assert is_in_force(use) and addresses_of(use.pod)[0] == "192.0.2.201"


@pytest.mark.in_vm
def test_mark_of_another_vlan(node):
    use = started(node, LAN | {"vlan": 20, "conflictDetection": False})
    change(node, use, LAN | {"vlan": 21, "conflictDetection": False})
    wait_for(
        lambda: "its VLAN is 20, but a new pod would get 21" in str(node.rows()), 10, node.rows
    )


def test_range_is_replaced_by_a_plugin_and_that_is_renumbered(node, world):
    def by_plugin(subnet, **more):
        ipam = {"type": "host-local", "ranges": [[{"subnet": subnet}]]} | node.plugin_state()
        return {"name": "lan", "ipam": ipam} | more

    use = started(node, LAN)
    node.start_daemon("ipam-cni")
    boot(node, use, network=by_plugin("10.9.0.0/24", parent="eth1"))
    use.__enter__()
    assert addresses_of(use.pod)[0].startswith("10.9.0.")
    boot(node, use, network=by_plugin("10.8.0.0/24", parent="eth1"))
    with use:
        assert source_seen(use.pod, world.peer, PEER[0]).startswith("10.8.0.")


@pytest.mark.parametrize(
    "network", [LAN, ON_WIRE | {"conflictDetection": True}], ids=["near", "far"]
)
def test_host_has_taken_the_address(node, world, network):
    use = started(node, network)
    (old,) = addresses_of(use.pod)
    boot(node, use)
    world.peer.ip(f"address add {old}/24 dev {'wire' if 'parent' in network else 'router'}")
    with use:
        assert addresses_of(use.pod) not in ([old], [])
        node.statd.wait_log(f"{old}/24 is skipped")


@pytest.mark.parametrize(
    "network", [LAN, ON_WIRE | {"conflictDetection": True}], ids=["near", "far"]
)
def test_pod_waits_while_a_host_has_its_only_address(node, world, network):
    """Each try checks again, also after a restart of statd."""
    address = network["range"].partition("-")[0]
    use = started(node, network | {"range": address})
    boot(node, use)
    host = f"{address}/24 dev {'wire' if 'parent' in network else 'router'}"
    world.peer.ip(f"address add {host}")
    for restarts in False, False, True:
        if restarts:
            node.restart("statd")
        with pytest.raises(mprpc.Error, match="has no free IPv4 address"):
            use.prepare()
        assert [row["State"] for row in node.rows()] == ["held"]
    world.peer.ip(f"address delete {host}")
    with use:
        assert addresses_of(use.pod) == [address]


def test_restored_claim_has_the_address_of_another_pod(node, world):
    old = started(node, ON_WIRE | {"range": "10.8.0.100"}, "old")
    node.wait_status_written()
    backup = old.claim.status_path.read_text()
    old.__exit__()
    new = started(node, None, "new", "lan-1")
    power_off(node, new)
    old.claim.status_path.write_text(backup)
    old.pod = None
    node.set_spec(networks=[ON_WIRE])
    node.restart(*node.daemons)
    node.hook.call("pod.sync", {"pods": []})
    with new, old:
        assert addresses_of(new.pod) == ["10.8.0.100"]
        assert source_seen(old.pod, world.peer, PEER[0]) == "10.8.0.101"
        node.statd.wait_log("another pod of this node has its address 10.8.0.100/24")


def test_limits_of_today_apply(node):
    use = started(node, LAN)
    boot(node, use, network=LAN | {"limits": [{"namespaces": ["other"]}]})
    with pytest.raises(mprpc.Error, match="namespace default"):
        use.prepare()
    assert "namespace default" in problem_of(node)
    node.change_spec(networks=[LAN])
    with use:
        assert addresses_of(use.pod) == ["192.0.2.200"]


def test_network_is_taken_from_the_node_and_given_back(node, world):
    def conditions():
        return {each["status"] for each in use.claim.status[0]["conditions"]}

    use = started(node, LAN)
    change(node, use, ON_WIRE | {"name": "other"})
    assert "no longer has the network lan. The pod keeps" in problem_of(node)
    boot(node, use)
    with pytest.raises(mprpc.Error, match="no longer has the network lan: add it again"):
        use.prepare()
    assert "add it again" in problem_of(node)
    wait_for(lambda: conditions() == {"False"}, 10, lambda: use.claim.status)
    node.change_spec(networks=[LAN])
    with use:
        assert source_seen(use.pod, world.peer, ROUTER[0]) == "192.0.2.200" and not kinds(node)
        wait_for(lambda: conditions() == {"True"}, 10, lambda: use.claim.status)


def test_pod_that_runs_is_not_planned_anew(node):
    """Only the state directory was lost."""
    use = started(node, LAN)
    pod = use.pod
    node.wait_status_written()
    node.kill("statd")
    node.state_dir.rename(node.directory / "lost")
    node.set_spec(networks=[LAN | {"range": "192.0.2.210-219"}])
    node.restart("statd")
    node.hook.call("pod.sync", {"pods": [use.sandbox]})
    with use:
        assert addresses_of(pod) == ["192.0.2.200"]


def test_stateful_set_whose_range_grows_downwards(node):
    first = started(node, of_stateful_set("10.8.0.98"), "db-0")
    change(node, first, of_stateful_set("10.8.0.97"))
    assert "10.8.0.98/24" in problem_of(node)
    second = pod_named(node, "db-1", "lan-1")
    with pytest.raises(mprpc.Error, match=r"10\.8\.0\.98/24, which pod db-0 has.*delete it"):
        second.prepare()
    boot(node, first)
    with first, second:
        assert addresses_of(first.pod) + addresses_of(second.pod) == ["10.8.0.97", "10.8.0.98"]
