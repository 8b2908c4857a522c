# SPDX-License-Identifier: Apache-2.0
"""Without limits that allow it, a claim does not undo what the administrator has written."""

import json
import subprocess

import pytest

import mprpc
import netclaim as nc
from adapter_node import PEER as IN_VLAN
from lan_node import NETWORK, LanNode, addresses_of, annotate, pod_named
from node_builder import Use
from procs import BUILD
from world import HOST, LAN, NODE, OUTSIDE, ROUTER, UPLINK, reaches, source_seen

pytestmark = pytest.mark.needs_root

STORAGE = {"name": "storage", "type": "sriov", "parent": "port0", "vlan": 100}
STORAGE |= {"subnet": "10.9.0.0/24"}
DNS = {"name": "dns", "address": "192.0.2.53/24", "limits": [{"namespaces": ["infra"]}]}
FREE, FREE_MAC = "192.0.2.77", "02:00:00:00:00:77"


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def static(address):
    return {"interface": {"addresses": [f"{address}/24"]}}


def refusal(use):
    with pytest.raises(mprpc.Error) as error:
        use.__enter__()
    return error.value.message


def start_storage(node, **fields):
    functions = node.simulation.add("ice", "port0", 2).functions
    node.configure(nc.config({}, []) | {"spec": {"networks": [STORAGE | fields]}})
    node.start_daemons("netnsd", "dmgr-sriov")
    return functions


def test_address_of_another_is_refused_with_its_holder(node):
    world = node.world
    node.start_networks(NETWORK | {"gateway": "192.0.2.254"}, DNS)
    with node.use("lan-1") as other:
        holders = {
            ROUTER[0]: "the node uses it as a next hop",
            "192.0.2.254": "it is a gateway of network lan",
            NODE[0]: f"on {UPLINK}",
            "192.0.2.53": "it belongs to network dns",
            addresses_of(other.pod)[0]: "device lan-1 of this node has it",
            HOST[0]: f"the host {world.host.links()[UPLINK]['address']} has it",
        }
        for address, holder in holders.items():
            assert holder in refusal(node.use("lan-0", static(address)))
        assert reaches(world.host, OUTSIDE[0])
    with node.use("lan-0", static(FREE)) as use:
        assert source_seen(world.host, use.pod, FREE)


def test_annotation_gets_only_what_is_free(node):
    world = node.world
    node.start_networks(NETWORK)
    assert reaches(world.node, ROUTER[0])
    macs = {
        "00:1b:21:00:00:01": "is a vendor's",
        world.node.links()[UPLINK]["address"]: UPLINK,
        world.peer.links()[LAN]["address"]: "the node knows it as that of the host",
    }
    for mac, holder in macs.items():
        assert holder in refusal(annotate(pod_named(node, "thief"), mac=mac))
    assert "next hop" in refusal(annotate(pod_named(node, "thief"), ips=[ROUTER[0]]))
    with annotate(pod_named(node, "honest"), ips=[FREE], mac=FREE_MAC) as use:
        assert use.pod.links()["net1"]["address"] == FREE_MAC
        assert source_seen(world.host, use.pod, FREE)


def test_command_gets_only_what_is_free(node, rundir):
    def run(interface):
        config = {"opaque": {"driver": nc.DRIVER, "parameters": {"interface": interface}}}
        request = {"name": "nic", "exactly": {"deviceClassName": "lan"}}
        claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
        claim |= {"metadata": {"name": "c"}}
        claim |= {"spec": {"devices": {"requests": [request], "config": [config]}}}
        (rundir / "claim.json").write_text(json.dumps(claim))
        argv = [BUILD / "netclaim-run", "--runtime-dir", node.runtime_dir]
        argv += ["--statd-user", nc.STATD_USER, "--claim", rundir / "claim.json", "--", "true"]
        return subprocess.run(world.node.inside(*argv), capture_output=True, text=True, check=False)

    world = node.world
    node.start_networks(NETWORK | {"gateway": "192.0.2.254"}, statd=("--standalone",))
    assert reaches(world.node, ROUTER[0])
    assert "it is a gateway of network lan" in run({"addresses": ["192.0.2.254/24"]}).stderr
    of_router = world.peer.links()[LAN]["address"]
    assert "the node knows it as that of the host" in run({"hardwareAddr": of_router}).stderr
    assert run({"addresses": [f"{FREE}/24"], "hardwareAddr": FREE_MAC}).returncode == 0


@pytest.mark.parametrize("limit", [{}, {"subnets": [f"{HOST[0]}/32"]}], ids=["all", "one address"])
def test_limits_grant_an_address_that_a_host_has(node, limit):
    assert source_seen(node.world.peer, node.world.host, HOST[0])
    node.start_networks(NETWORK | {"limits": [limit]})
    with node.use("lan-0", static(HOST[0])) as use:
        assert addresses_of(use.pod) == [HOST[0]]


def test_address_of_a_network_that_is_reserved_for_another_namespace(node):
    node.start_networks(NETWORK, DNS)
    assert "not allowed in the namespace" in refusal(pod_named(node, "honest", "dns-0"))
    use = Use(node, "lan-0", {"interface": {"addressPool": "dns"}})
    assert "belongs to another network" in refusal(use)


ROUTING = {
    "interface.forwarding": {"interface": {"forwarding": True}},
    "interfaceSysctlIPv6.forwarding": {"interfaceSysctlIPv6": {"forwarding": "1"}},
    "interfaceSysctlIPv4.proxy_arp": {"interfaceSysctlIPv4": {"proxy_arp": "1"}},
    "neighbors": {"neighbors": [{"destination": FREE, "proxy": True}]},
}


def test_only_limits_let_a_claim_make_a_router(node):
    node.start_networks(NETWORK)
    for limits in [], [{"namespaces": ["default"]}]:
        node.change_spec(networks=[NETWORK | {"limits": limits}])
        for parameters in ROUTING.values():
            assert "a claim for network lan cannot" in refusal(node.use("lan-0", parameters))
    node.change_spec(networks=[NETWORK | {"limits": [{"parameters": list(ROUTING)}]}])
    for parameters in ROUTING.values():
        with Use(node, "lan-0", parameters):
            pass


@pytest.mark.parametrize("vlan", [100, 0], ids=["tagged", "untagged"])
def test_vf_stays_in_the_vlan_of_its_network(adapter_node, vlan):
    (function, _) = adapter_node.simulation.add("ice", "port0", 2).functions
    network = {key: value for key, value in STORAGE.items() if vlan or key != "vlan"}
    adapter_node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    adapter_node.start_daemons("netnsd", "dmgr-sriov")
    adapter_node.put_peer(200)
    assert "cannot change the VLAN" in refusal(adapter_node.use(function, {"vlan": 200}))
    with adapter_node.use(function, {"vlan": vlan}) as honest:
        assert not reaches(honest.pod, IN_VLAN)
    adapter_node.change_spec(networks=[network | {"limits": [{"vlans": [vlan, 200]}]}])
    with adapter_node.use(function, {"vlan": 200}) as allowed:
        assert reaches(allowed.pod, IN_VLAN)


def test_vf_keeps_the_protection_of_its_network(adapter_node):
    protection = {"spoofChk": True, "trust": False, "maxTxRate": 1000}
    function, _ = start_storage(adapter_node, parameters={"vf": protection})
    for name, value in {"spoofChk": False, "trust": True, "maxTxRate": 0}.items():
        use = adapter_node.use(function, {"vf": {name: value}})
        assert f"parameters.vf.{name}: a claim for network storage cannot" in refusal(use)
    with adapter_node.use(function, {"vf": {"trust": False, "qos": 3}}):
        port = function.port
        assert (port.spoof_check, port.trust, port.rates[1]) == (1, 0, 1000)


def test_pool_that_names_no_vlan_leaves_the_choice_to_the_claim(adapter_node):
    """As in the manifests of the Cilium Network Driver."""
    (function,) = adapter_node.simulation.add("ice", "port0", 1).functions
    adapter_node.start()
    parameters = {"vlan": 1001, "podIfName": "sriov0", "interfaceSysctlIPv4": {"arp_filter": "1"}}
    with adapter_node.use(function, parameters) as use:
        assert function.port.vlan[0] == 1001 and "sriov0" in use.pod.links()
