# SPDX-License-Identifier: Apache-2.0
"""`statctl plan` plans the running pods together, with the parameters of their own claims."""

import contextlib
import json

import pytest

import mprpc
import netclaim as nc
from lan_node import NETWORK, OF_POOL, RANGE, LanNode, pod_named
from node_builder import Use
from planning_node import PlanningNode, config_of, plan_of_node
from queue_adapter import QueueAdapter
from queue_node import NIC, QUEUES, QueueNode, add_veth
from world import NODE, ROUTER

pytestmark = pytest.mark.needs_root

PODS = range(3)


class PlannedLan(LanNode):
    on_host, plan = PlanningNode.on_host, PlanningNode.plan


@pytest.fixture
def node(procs, rundir, world):
    return PlannedLan(procs, rundir, world)


def start_pods(node, stack, prefix):
    """Returns how many have started."""
    n_started = 0
    for number in PODS:
        with contextlib.suppress(mprpc.Error):
            stack.enter_context(pod_named(node, f"{prefix}-{number}", f"lan-{number}"))
            n_started += 1
    return n_started


def results_of_pods(plan):
    return sorted(pod["verdict"]["result"] for pod in plan["pods"])


def unchecked(plan):
    return [
        entry["field"] for part in (plan, *plan["pools"]) for entry in part.get("unchecked", ())
    ]


SMALLER = {
    "count": NETWORK | {"count": 1},
    "range": NETWORK | {"range": "192.0.2.210-192.0.2.210"},
    "range with the node's router": NETWORK | {"range": "192.0.2.1-192.0.2.2"},
}


@pytest.mark.parametrize("change", SMALLER)
def test_network_that_becomes_too_small_for_its_pods(node, change):
    node.start_networks(NETWORK)
    with contextlib.ExitStack() as stack:
        assert start_pods(node, stack, "old") == len(PODS)
        assert results_of_pods(plan_of_node(node, config_of([NETWORK]))) == ["good"] * 3
        plan = plan_of_node(node, config_of([SMALLER[change]]))
        done = node.plan(SMALLER[change], more=["-o", "json"])
    node.change_spec(networks=[SMALLER[change]])
    node.restart("statd", "dmgr-macvlan")
    with contextlib.ExitStack() as stack:
        assert start_pods(node, stack, "new") == 1
    assert results_of_pods(plan) == ["bad", "bad", "good"]
    assert (done.returncode, json.loads(done.stdout)["result"]) == (4, "bad"), done.stdout


@pytest.mark.parametrize("is_of_pod", [True, False])
@pytest.mark.parametrize("field", ["gateway", "gateways"])
def test_gateway_that_a_running_pod_has(node, field, is_of_pod):
    node.start_networks(NETWORK)
    with pod_named(node, "web", "lan-0"):
        [address] = plan_of_node(node, config_of([NETWORK]))["pods"][0]["addresses"]
        gateway = address.partition("/")[0] if is_of_pod else "192.0.2.254"
        done = node.plan(NETWORK | {field: gateway if field == "gateway" else [gateway]})
    assert done.returncode == (4 if is_of_pod else 0), done.stdout
    assert (f"the gateway {gateway} is the address of pod" in done.stdout) == is_of_pod


def test_pod_with_a_static_address_may_be_the_gateway(node):
    node.start_networks(NETWORK)
    with Use(node, "lan-0", {"interface": {"addresses": ["192.0.2.254/24"]}}):
        changed = NETWORK | {"gateways": ["192.0.2.254"]}
        assert "because it is a gateway of network lan" in node.plan(changed).stdout
        done = node.plan(changed | {"limits": [{}]})
    assert done.returncode == 0 and "1 running pod" in done.stdout, done.stdout


@pytest.mark.parametrize(
    ("change", "warns"),
    [
        ({"gateway": NODE[0]}, True),
        ({"gateway": NODE[0], "hostAccess": True}, False),
        ({"gateway": ROUTER[0]}, False),
    ],
    ids=["node", "hostAccess", "router"],
)
def test_gateway_that_the_node_has(node, change, warns):
    node.start_networks(NETWORK)
    done = node.plan(NETWORK | change)
    assert done.returncode == 0, done.stdout + done.stderr
    assert ("is the address of the node" in done.stdout) == warns


def test_pods_outside_a_moved_range_are_named(node):
    node.start_networks(NETWORK)
    with contextlib.ExitStack() as stack:
        assert start_pods(node, stack, "old") == len(PODS)
        done = node.plan(NETWORK | {"range": "192.0.2.201-192.0.2.220"}, more=["-o", "json"])
    [lan] = json.loads(done.stdout)["networks"]
    assert (lan["result"], lan["keptFields"]) == ("good", ["range"])
    assert lan["pods"]["keepingOldSettings"] == ["default/old-0"]


def test_removed_pool_of_the_long_form_is_not_called_good(node):
    node.start_on_lan(pool={"ranges": [RANGE]})
    with node.claim(OF_POOL):
        plan = plan_of_node(node, config_of([]) | {"spec": node.spec()})
        assert (results_of_pods(plan), unchecked(plan)) == (["good"], [])
        done = node.plan({"name": "other", "subnet": "10.9.0.0/24"}, more=["-o", "json"])
    assert json.loads(done.stdout)["result"] == "bad", done.stdout


def test_address_pool_that_only_a_claim_names(node):
    node.start_on_lan(pool={"ranges": [RANGE]})
    with node.claim(OF_POOL):
        [pod] = plan_of_node(node, config_of([]) | {"spec": node.spec() | {"addressPools": []}})[
            "pods"
        ]
    assert pod["verdict"]["result"] == "bad" and "no address pool" in pod["verdict"]["reason"]


OWN = {"interface": {"mtu": 1400}}
CHANGES = {  # for a pod with these parameters
    "an MTU that the claim overrides": (OWN, {"mtu": 9000}, "good"),
    "an MTU that it takes": (None, {"mtu": 9000}, "bad"),
    "limits that allow its parameter": (
        OWN,
        {"limits": [{"parameters": ["podIfName", "interface"]}]},
        "good",
    ),
    "limits that do not": (OWN, {"limits": [{"parameters": ["podIfName"]}]}, "bad"),
    "limits and the network's own parameter": (
        None,
        {"limits": [{"parameters": ["podIfName"]}]},
        "good",
    ),
    "only the node's address": (None, {"range": "NODE"}, "bad"),
}


@pytest.mark.parametrize("change", CHANGES)
def test_pod_is_planned_with_its_own_parameters(node, change):
    own, fields, expected = CHANGES[change]
    node.start_networks(NETWORK)
    with node.use("lan-0", own):
        if fields.get("range") == "NODE":
            addresses = plan_of_node(node, config_of([NETWORK]))["addresses"]
            fields = {"range": next(a for a in addresses if a.startswith("192.0.2.")).split("/")[0]}
        plan = plan_of_node(node, config_of([NETWORK | fields]))
    assert results_of_pods(plan) == [expected], json.dumps(plan["pods"])


def test_route_whose_source_only_one_pod_has(node):
    node.start_networks(NETWORK)
    with contextlib.ExitStack() as stack:
        assert start_pods(node, stack, "web") == len(PODS)
        route = {"destination": "10.5.0.0/16", "source": "192.0.2.200"}
        plan = plan_of_node(node, config_of([NETWORK | {"routes": [route]}]))
    assert results_of_pods(plan) == ["good", "not-checked", "not-checked"], json.dumps(plan["pods"])


def test_only_a_changed_field_is_unchecked(node):
    network = NETWORK | {"watch": False}
    node.start_networks(network)
    assert unchecked(plan_of_node(node, config_of([network | {"mtu": 1400}]))) == []
    assert unchecked(plan_of_node(node, config_of([NETWORK | {"watch": True}]))) == ["watch"]


@pytest.fixture
def adapter(rundir, world):
    add_veth(world)
    adapter = QueueAdapter(rundir, NIC, QUEUES)
    yield adapter
    adapter.trap.close()


def test_receive_queues_are_counted_and_left_alone(adapter, procs, rundir, world):
    def planned(count):
        section = {"enabled": True, "ifaces": [{"ifName": NIC, "count": count}]}
        config = nc.config({"rxQueue": section}, [{"name": "queues", "filter": {}}])
        return plan_of_node(node, config, via=adapter.via)

    node = QueueNode(procs, rundir, world, adapter)
    node.start(count=2)
    with node.use(), node.use():
        before = list(adapter.table), dict(adapter.rules)
        more = planned(3)
        assert (results_of_pods(more), unchecked(more)) == (["good", "good"], [])
        assert results_of_pods(planned(1)) == ["bad", "good"]
        assert results_of_pods(planned(QUEUES)) == ["bad", "bad"]
        assert (adapter.table, adapter.rules) == before


def plan_of_adapters(node, spec):
    options = "--sysfs-root", node.tree.path
    return plan_of_node(node, config_of([]) | {"spec": spec}, node.simulation.via, options)


def test_bond_of_functions_of_two_ports(adapter_node):
    ports = [adapter_node.simulation.add("ice", name, 2) for name in ("port0", "port1")]
    bond = {"podIfName": "net1", "bond": {"mode": "active-backup"}}
    network = {"name": "fast", "type": "sriov", "parent": "port?", "subnet": "10.9.0.0/24"}
    spec = {"networks": [network | {"parameters": bond}]}
    new = plan_of_adapters(adapter_node, spec)
    assert new["pools"][0]["verdict"] == {"result": "good"}
    assert "parameters.bond.mode" in unchecked(new)

    adapter_node.configure(config_of(spec["networks"]))
    adapter_node.start_daemons("netnsd", "dmgr-sriov")
    Use(adapter_node, [port.functions[0].device for port in ports], None).prepare()
    same = plan_of_adapters(adapter_node, spec)
    assert (results_of_pods(same), unchecked(same)) == (["good"], []), json.dumps(same)
    spec["networks"][0]["subnet"] = "10.10.0.0/24"
    [pod] = plan_of_adapters(adapter_node, spec)["pods"]
    assert (pod["verdict"], pod["newAddresses"]) == ({"result": "good"}, ["10.10.0.2/24"])


def test_functions_that_netclaim_would_no_longer_create(adapter_node):
    def spec(*ifaces):
        sections = {"sriov": {"enabled": True, "ifaces": list(ifaces)}}
        return nc.config(sections, [{"name": "fast", "filter": {"pfNames": ["port0"]}}])["spec"]

    port = adapter_node.simulation.add("ice", "port0", 2)
    creating = spec({"ifName": "port0", "vfCount": 2})
    adapter_node.configure(config_of([]) | {"spec": creating})
    adapter_node.start_daemons("netnsd", "dmgr-sriov")
    with adapter_node.use(port.functions[0]):
        assert results_of_pods(plan_of_adapters(adapter_node, creating)) == ["good"]
        assert results_of_pods(plan_of_adapters(adapter_node, spec())) == ["not-checked"]
