# SPDX-License-Identifier: Apache-2.0
"""statctl convert with the objects of the SR-IOV Network Operator and of the device plugin."""

import copy
import json

import pytest

import netclaim as nc
from adapter_node import PEER
from definitions import COMPLETE, FAILED, INCOMPLETE, Converted, definition, statctl
from procs import wait_for
from world import reaches

API = "sriovnetwork.openshift.io/v1"
WORKERS = {"role": "worker"}
RANGE = {"type": "whereabouts", "range": "10.7.0.0/24"}
VF_FIELDS = ("parent", "count", "nodeSelector", "vfPool", "parameters")
VFIO = {"driver": "vfio-pci"}


def policy(name="fast", nics=None, **spec):
    defaults = {"resourceName": "fast_vfs", "numVfs": 8, "nodeSelector": WORKERS}
    return {
        "apiVersion": API,
        "kind": "SriovNetworkNodePolicy",
        "metadata": {"name": name, "namespace": "operator"},
        "spec": defaults | {"nicSelector": nics or {"pfNames": ["ens1f0"]}} | spec,
    }


def pfs(*names):
    return {"pfNames": list(names)}


def sriov_network(name="data", **spec):
    return {
        "apiVersion": API,
        "kind": "SriovNetwork",
        "metadata": {"name": name, "namespace": "operator"},
        "spec": {"resourceName": "fast_vfs", "networkNamespace": "default"} | spec,
    }


def config_map(*resources, key="config.json", name="plugin"):
    text = json.dumps({"resourceList": resources})
    metadata = {"name": name}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {key: text}}


def resource(selectors, name="fast_vfs", **more):
    return {"resourceName": name, "selectors": selectors} | more


def vfs(name="data", of="example.com/fast_vfs", **config):
    annotations = {"k8s.v1.cni.cncf.io/resourceName": of}
    config = {"type": "sriov"} | config
    return definition(config, name, namespace="default", annotations=annotations)


def vf_fields(done):
    return [{key: each[key] for key in VF_FIELDS if key in each} for each in done.networks]


def assert_accepted(done):
    assert done.status == COMPLETE, done.errors
    checked = statctl("check", "-", text=json.dumps(done.values))
    assert checked.returncode == 0, checked.stderr


def on_workers(parent, **more):
    return {"parent": parent, "count": 8, "nodeSelector": WORKERS} | more


# name -> the objects beside one definition, and the entries of its network
COMPLETE_CASES = {
    "name": ([policy()], [on_workers("ens1f0")]),
    "range": ([policy(nics=pfs("ens1f0#2-5"))], [on_workers("ens1f0#2-5")]),
    "address": ([policy(nics={"rootDevices": ["3B:00.1"]})], [on_workers("0000:3b:00.1")]),
    "two ports": (
        [policy(nics=pfs("ens1f1#0-3", "ens1f0#0-3"))],
        [on_workers("ens1f[01]#0-3")],
    ),
    "four addresses": (
        [policy(nics={"rootDevices": [f"0000:{b}:00.{f}" for b in ("3a", "3b") for f in "01"]})],
        [on_workers("0000:3[ab]:00.[01]")],
    ),
    "a policy for each port": (
        [policy(), policy("second", pfs("ens2f0"))],
        [on_workers("ens[12]f0")],
    ),
    "the same policy twice": ([policy(), policy()], [on_workers("ens1f0")]),
    "all nodes": ([policy(nodeSelector={})], [{"parent": "ens1f0", "count": 8}]),
    "vfio": (
        [policy(deviceType="vfio-pci", needVhostNet=True, mtu=9000)],
        [on_workers("ens1f0", parameters=VFIO | {"addVhostMount": True})],
    ),
    "rdma": (
        [policy(isRdma=True, mtu=9000, linkType="eth", eSwitchMode="legacy", bridge={})],
        [on_workers("ens1f0", parameters={"rdma": True, "interface": {"mtu": 9000}})],
    ),
    "nodes that differ": (
        [
            policy("old", pfs("eno1"), nodeSelector={"role": "old"}, numVfs=4, priority=20),
            policy(deviceType="vfio-pci", priority=10),
        ],
        [
            on_workers("ens1f0", parameters=VFIO),
            {"parent": "eno1", "count": 4, "nodeSelector": {"role": "old"}},
        ],
    ),
    "another resource has the later VFs": (
        [policy(), policy("dpdk", pfs("ens1f0#8-11"), resourceName="dpdk", numVfs=12)],
        [on_workers("ens1f0#0-7", count=12)],
    ),
    "plugin": ([config_map(resource(pfs("ens1f0")))], [{"parent": "ens1f0"}]),
    "plugin with a list of VFs": (
        [config_map(resource({"RootDevices": ["0000:3b:00.0#1,2-4,5"], "drivers": ["vfio-pci"]}))],
        [{"parent": "0000:3b:00.0#1-5", "parameters": VFIO}],
    ),
    "plugin with several selectors": (
        [config_map(resource([pfs("ens1f0"), pfs("ens1f1")]))],
        [{"parent": "ens1f[01]"}],
    ),
    "plugin with two prefixes": (
        [
            config_map(
                resource(pfs("eno1"), resourcePrefix="other.example"),
                resource(pfs("eno2")),
                resource(pfs("eno3"), resourcePrefix="example.com"),
            )
        ],
        [{"parent": "eno3"}],
    ),
    "what the operator has generated": (
        [
            config_map(resource(pfs("eno1")), key="worker-1"),
            policy("default", resourceName="", numVfs=0),
            policy() | {"status": {}},
        ],
        [on_workers("ens1f0")],
    ),
    "an unused resource": (
        [policy(), policy("offload", pfs("eno1"), resourceName="vdpa", vdpaType="vhost")],
        [on_workers("ens1f0")],
    ),
}


@pytest.mark.parametrize("case", COMPLETE_CASES)
def test_resource_gives_the_vfs(case):
    objects, entries = COMPLETE_CASES[case]
    done = Converted(vfs(), *objects)
    assert vf_fields(done) == entries
    assert_accepted(done)
    assert vf_fields(Converted(*reversed(objects), vfs())) == entries


@pytest.mark.parametrize(
    ("objects", "reason"),
    [
        ([policy(nics={"vendor": "8086"})], "has neither pfNames nor rootDevices"),
        ([policy(nics=pfs("ens1f0", "ens2f1"))], "matches exactly (ens1f0, ens2f1)"),
        ([policy(nics=pfs("eno1", "ens1f0"))], "matches exactly"),
        ([policy(nics=pfs("a-1", "a_1"))], "matches exactly"),
        ([policy(nics=pfs("ens1f0#0-1", "ens1f1#2-3"))], "several ranges"),
        ([policy(), policy("more", pfs("ens1f1"), numVfs=4)], "different settings"),
        ([policy(numVfs=0)], "creates no VFs"),
        ([config_map(resource(pfs("ens1f0#0-1,4")))], "several ranges"),
        ([config_map(resource([pfs("ens1f0"), {"vendors": ["8086"]}]))], "has neither"),
        ([config_map(resource({}, deviceType="auxNetDevice"))], "deviceType netDevice"),
        (
            [config_map(resource(pfs("eno1"))), config_map(resource(pfs("eno2")), name="other")],
            "differs between configurations",
        ),
        ([config_map(resource(pfs("eno1"), resourcePrefix="other.example"))], "does not describe"),
    ],
)
def test_parent_is_not_guessed(objects, reason):
    done = Converted(vfs(), *objects)
    assert done.status == INCOMPLETE
    assert reason in done.errors
    assert list(done.networks[0]["parent"]) == ["fillIn"]


@pytest.mark.parametrize(
    ("objects", "field"),
    [
        ([policy(eSwitchMode="switchdev")], "spec.eSwitchMode"),
        ([policy(vdpaType="vhost")], "spec.vdpaType"),
        ([policy(linkType="IB")], "spec.linkType"),
        ([policy(nics=pfs("eno1", "eno2") | {"rootDevices": ["0000:3b:00.0"]})], "rootDevices"),
        ([policy(), policy("dpdk", pfs("ens1f0#7-7"), resourceName="dpdk")], "spec"),
        ([policy(), policy("all", pfs("eno1"), nodeSelector={})], "spec.nodeSelector"),
        ([config_map(resource(pfs("eno1") | {"pciAddresses": ["0000:3b:02.0"]}))], "pciAddresses"),
        ([config_map(resource(pfs("eno1") | {"drivers": ["igb_uio"]}))], "drivers"),
        ([config_map(resource(pfs("eno1") | {"drivers": ["iavf", "vfio-pci"]}))], "drivers"),
        ([config_map(resource(pfs("eno1"), additionalInfo={"*": {"a": "b"}}))], "additionalInfo"),
        ([config_map(resource(pfs("eno1")), resource(pfs("eno1"), "dpdk"))], "resourceList[0]"),
    ],
)
def test_what_is_left_out_is_incomplete(objects, field):
    done = Converted(vfs(), *objects)
    assert done.status == INCOMPLETE
    assert done.fields("incomplete")[-1].endswith(field), done.errors
    assert "definitions: 0 complete, 1 incomplete" in done.errors


@pytest.mark.parametrize(
    ("invalid", "field"),
    [
        (policy(nics=pfs("ens1f0", "ens1f1#4-8")), "pfNames"),
        (policy(nics=pfs("ens1f0#3-1")), "pfNames"),
        (policy(nics=pfs("ens1f0#")), "pfNames"),
        (policy(nics=pfs("")), "pfNames"),
        (policy(nics=pfs("ens1f*")), "pfNames"),
        (policy(nics={"rootDevices": ["ens1f0"]}), "rootDevices"),
        (policy(nodeSelector={"capable": True}), "nodeSelector"),
        (policy(numVfs="8"), "numVfs"),
        (policy(resourceName="example.com/fast_vfs"), "resourceName"),
        (config_map(resource({"pfNames": "ens1f0"})), "pfNames"),
        (config_map(7), "resourceList[0]"),
        (config_map() | {"data": {"config.json": '{"resourceList": [,]}'}}, "config.json"),
    ],
)
def test_invalid_resource_gives_no_parent(invalid, field):
    done = Converted(vfs(), invalid)
    assert done.status == FAILED
    assert done.fields("error")[0].endswith(field), done.errors
    assert list(done.networks[0]["parent"]) == ["fillIn"]


def test_a_further_field_is_named_wherever_it_is():
    plugin = resource(pfs("eno1"))
    for place in ((), ("spec",), ("spec", "nicSelector")):
        at = changed = copy.deepcopy(policy())
        for key in place:
            at = at[key]
        at["surprise"] = "1"
        assert ".".join((*place, "surprise")) in Converted(vfs(), changed).fields("incomplete")
    for objects in (
        [policy(), sriov_network(surprise="1")],
        [vfs(), config_map(plugin | {"surprise": "1"})],
        [vfs(), config_map(resource(pfs("eno1") | {"surprise": "1"}))],
    ):
        assert Converted(*objects).fields("incomplete")[-1].endswith(".surprise")


def test_other_config_maps_change_nothing():
    other = config_map() | {"data": {"config.json": "{}"}}
    done = Converted(vfs(), policy(), other)
    assert done.status == COMPLETE
    assert 'the kind "ConfigMap" is passed over' in done.errors


def test_vlans_of_one_resource_share_its_vfs():
    old = policy("old", pfs("eno1"), nodeSelector={"role": "old"})
    done = Converted(vfs("red", vlan=10), vfs("fast-vfs-vfs", vlan=20), policy(), old)
    assert_accepted(done)
    pools = {(each["parent"], each["vfPool"]) for each in done.networks}
    assert len(done.networks) == 4
    assert len(pools) == len(dict(pools)) == len(set(dict(pools).values())) == 2


def test_vlans_of_an_unknown_resource_share_its_vfs():
    done = Converted(vfs("red", vlan=10), vfs("blue", vlan=20), vfs("other", "example.com/slow"))
    assert [each.get("vfPool") for each in done.networks] == ["fast-vfs-vfs"] * 2 + [None]
    assert done.fields("incomplete") == ["type"] * 3


def test_sriov_network_is_its_definition():
    tuning = {"type": "tuning", "promisc": True}
    given = sriov_network(
        vlan=30,
        vlanQoS=2,
        spoofChk="off",
        trust="on",
        linkState="enable",
        maxTxRate=500,
        logLevel="info",
        capabilities='{"mac": true}',
        ipam=json.dumps(RANGE),
        metaPlugins=json.dumps(tuning) + ',\n{"type": "sbr"}',
    )
    plugin = {"type": "sriov", "vlan": 30, "vlanQoS": 2, "spoofchk": "off", "trust": "on"}
    plugin |= {"link_state": "enable", "max_tx_rate": 500, "capabilities": {"mac": True}}
    generated = vfs(of="openshift.io/fast_vfs")
    chain = {"plugins": [plugin | {"ipam": RANGE}, tuning, {"type": "sbr"}]}
    generated["spec"]["config"] = json.dumps(chain)
    done = Converted(given, policy())
    assert_accepted(done)
    assert done.values == Converted(generated, policy()).values


def test_generated_definition_replaces_its_sriov_network():
    done = Converted(sriov_network(vlan=5), vfs(vlan=5), policy())
    assert_accepted(done)
    assert [each["resourceName"] for each in done.networks] == ["example.com/fast_vfs"]


@pytest.mark.parametrize(
    "spec",
    [
        {"ipam": "{"},
        {"linkState": "up"},
        {"vlan": 5000},
        {"metaPlugins": "}"},
        {"resourceName": ""},
    ],
)
def test_invalid_sriov_network(spec):
    done = Converted(sriov_network(**spec), policy())
    assert (done.status, done.networks) == (FAILED, [])
    assert done.fields("error") == [f"spec.{field}" for field in spec]


def test_vfs_on_vfio_keep_their_addresses():
    def converted(**config):
        return Converted(vfs(**config), policy(deviceType="vfio-pci"))

    done = converted(ipam=RANGE | {"gateway": "10.7.0.1", "routes": [{"dst": "0.0.0.0/0"}]})
    assert_accepted(done)
    assert (done.networks[0]["subnet"], done.networks[0]["parameters"]) == ("10.7.0.0/24", VFIO)
    assert "left out: routes, defaultRoute" in done.errors
    done = converted(ipam={"type": "static", "addresses": [{"address": "10.7.0.5/24"}]})
    assert_accepted(done)
    assert "10.7.0.5/24" in json.dumps(done.networks)
    done = converted(ipam={"type": "dhcp"})
    assert (done.status, "dhcp" in done.networks[0]) == (INCOMPLETE, False)


def test_conflicts_are_found_on_each_kind_of_node():
    old = {"nodeSelector": {"role": "old"}}
    policies = [policy(), policy("old", pfs("eno1#0-3"), **old)]
    policies.append(policy("slow", pfs("eno1#3-4"), resourceName="slow", **old))
    done = Converted(vfs(), vfs("slow", "example.com/slow"), *policies)
    (refusal,) = [line for line in done.errors.splitlines() if "would refuse" in line]
    assert "default/slow" in refusal
    assert "spec.networks[2].parent: has some of the VFs of network data" in refusal


@pytest.mark.needs_root
def test_node_gives_each_resource_its_vfs(adapter_node):
    node = adapter_node
    first, second = (node.simulation.add("ice", name) for name in ("port0", "port1"))
    anywhere = {"nodeSelector": {}, "numVfs": 4}
    done = Converted(
        policy(nics=pfs("port0#0-1", "port1#0-1"), **anywhere),
        policy("slow", pfs("port0#3-3"), resourceName="slow", **anywhere),
        sriov_network("red", vlan=20, ipam=json.dumps(RANGE | {"range": "10.9.0.64-10.9.0.99/24"})),
        sriov_network("blue", vlan=21),
        sriov_network("slow", resourceName="slow"),
    )
    assert_accepted(done)
    node.configure(nc.config({}, []) | {"spec": {"networks": done.networks}})
    node.start_daemons("netnsd", "dmgr-sriov")
    wait_for(lambda: len(node.offered()) == 5, 15, node.notes)
    pools = {name: each["attributes"]["pool"]["string"] for name, each in node.offered().items()}
    shared = {vf.device: "fast-vfs-vfs" for vf in first.functions[:2] + second.functions[:2]}
    assert pools == shared | {first.functions[3].device: "slow"}
    assert [len(port.functions) for port in (first, second)] == [4, 4]
    node.put_peer(20)
    with node.use(first.functions[1], {"pool": "red"}) as use:
        assert first.functions[1].port.vlan[0] == 20 and reaches(use.pod, PEER)
