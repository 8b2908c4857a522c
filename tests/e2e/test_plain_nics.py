# SPDX-License-Identifier: Apache-2.0
"""Children of the node's interfaces, and a virtio adapter that is plugged in while it runs."""

import json

import pytest
import yaml

import device_pods
from procs import wait_for
from real_cluster import DRIVER, HERE, NODE, POD_SECONDS, SERVICE

pytestmark = pytest.mark.needs_root

UPLINK, VLAN = "eth0", 77
NIC_MAC = "52:54:00:00:00:33"
PEER, PEER_IN_VLAN = "10.9.0.2", "10.9.77.2"  # behind the second igb adapter
KINDS = "deviceclass,resourceclaimtemplate"
LABEL = {"test": "plain-nics"}


def apply(cluster, *objects):
    for each in objects:
        each["metadata"]["labels"] = LABEL
    path = cluster.directory / "plain-nics.yaml"
    path.write_text(yaml.safe_dump_all(objects))
    cluster.kubectl("apply", "-f", path)


def offer(cluster, managers, **filters):
    """A pool and a class for each filter."""
    pools = [{"name": name, "filter": value} for name, value in filters.items()]
    spec = {"deviceManagerConfigs": managers, "pools": pools}
    kind = {"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverNodeConfig"}
    objects = [kind | {"metadata": {"name": NODE}, "spec": spec}]
    for name in filters:
        test = f'device.driver == "{DRIVER}" && device.attributes["{DRIVER}"].pool == "{name}"'
        objects.append(
            resource("DeviceClass", name, {"selectors": [{"cel": {"expression": test}}]})
        )
    apply(cluster, *objects)
    cluster.wait_applied()


def resource(kind, name, spec):
    version = "resource.k8s.io/v1"
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name}, "spec": spec}


def start(cluster, name, pool, parameters, **exactly):
    """A pod, and a template of the same name."""
    devices = {
        "requests": [{"name": "link", "exactly": {"deviceClassName": pool, **exactly}}],
        "config": [{"opaque": {"driver": DRIVER, "parameters": parameters}}],
    }
    apply(cluster, resource("ResourceClaimTemplate", name, {"spec": {"devices": devices}}))
    cluster.make_pod("default", name, {"net": {"template": name}})


def at(address, **more):
    """As dranet has it."""
    return {"interface": {"name": "net1", "addresses": [address], **more}}


def reaches(cluster, pod, address):
    return "yes" in cluster.in_pod(pod, f"ping -c 1 -w 20 -I net1 {address} && echo yes; true")


def in_network_of(cluster, pod, command):
    """A program of the node, in the pod's network namespace."""
    return json.loads(cluster.in_pod(pod, command, "-n"))[0]


def offered(cluster, pool):
    slices = cluster.items("/apis/resource.k8s.io/v1/resourceslices")
    devices = (device for each in slices for device in each["spec"].get("devices", ()))
    return sorted(d["name"] for d in devices if d["attributes"]["pool"]["string"] == pool)


def nic_on_node(cluster):
    links = json.loads(cluster.on_node("ip -j -d address"))
    kept = ("ifname", "address", "mtu", "flags", "ifalias", "txqlen", "parentdev")
    found = (link for link in links if NIC_MAC in (link.get("address"), link.get("permaddr")))
    return next(({key: link.get(key) for key in kept} for link in found), None)


@pytest.fixture
def node(cluster, chart):
    """With peers on the wire. Afterwards its links and its configuration are as before."""
    before = cluster.links()
    cluster.on_node(f"""ip address add {PEER}/24 dev ens2f0
        ip link add link ens2f0 name peer up type vlan id {VLAN}
        ip address add {PEER_IN_VLAN}/24 dev peer""")
    yield cluster
    cluster.on_node(f"ip link delete peer; ip address delete {PEER}/24 dev ens2f0")
    cluster.kubectl("delete", f"{KINDS},ndnc", "-l", "test=plain-nics")
    cluster.configure()
    cluster.wait_applied()
    assert cluster.links() == before


def test_configuration_of_cilium(node):
    apply(node, *yaml.safe_load_all((HERE / "macvlan.yaml").read_text()))
    node.make_pod(
        "default", "macvlan", {"net": {"template": "macvlan"}}, capabilities=["NET_ADMIN"]
    )
    node.wait_ready("pod/macvlan")
    assert offered(node, "macvlan-pool") == ["ens1f0-0", "ens1f0-1"]
    link = in_network_of(node, "macvlan", "ip -j -d link show net1")
    assert link["linkinfo"]["info_kind"] == "macvlan"
    node.in_pod("macvlan", "ip address add 10.9.0.10/24 dev net1", "-n")
    assert reaches(node, "macvlan", PEER)
    device_pods.delete(node, "macvlan")


def test_children_reach_the_wire(node):
    ifaces = [
        {"parentIfName": "ens1f0", "count": 4, "shared": True, "bandwidth": "1G"},
        {"parentIfName": UPLINK, "count": 2},
    ]
    offer(
        node,
        {"macvlan": {"enabled": True, "ifaces": ifaces}},
        lan={"parentIfNames": ["ens1f0"]},
        uplink={"parentIfNames": [UPLINK]},
    )
    books = {"capacity": {"requests": {"bandwidth": "600M"}}}
    start(node, "macvlan", "lan", at("10.9.0.10/24"), **books)
    start(node, "vlan", "lan", at("10.9.77.10/24") | {"vlan": VLAN})
    start(node, "ipvlan", "uplink", at("10.96.0.10/24", type="IPVLAN"))
    peers = {"macvlan": PEER, "vlan": PEER_IN_VLAN, "ipvlan": SERVICE}
    node.wait_ready(*(f"pod/{name}" for name in peers))
    for name, peer in peers.items():
        link = in_network_of(node, name, "ip -j -d link show net1")
        assert link["linkinfo"]["info_kind"] == name
        assert reaches(node, name, peer), name
    limit = in_network_of(node, "macvlan", "tc -j qdisc show dev net1")
    assert (limit["kind"], limit["options"]["rate"]) == ("tbf", 600_000_000 // 8)

    start(node, "next", "lan", at("10.9.0.11/24"), **books)
    wait_for(lambda: "cannot allocate" in node.why_pending("default", "next"), 60, "a refusal")
    device_pods.delete(node, *peers)
    node.wait_ready("pod/next")
    assert reaches(node, "next", PEER)
    device_pods.delete(node, "next")


def test_whole_nic_that_is_plugged_in_and_out(node):
    managers = {"sriov": {"enabled": True, "nics": ["eth*"]}}
    offer(node, managers, nics={"deviceManagers": ["sr-iov"], "drivers": ["virtio-pci"]})
    assert offered(node, "nics") == [], "the uplink"
    changes = {"mtu": 1400, "hardwareAddr": "02:00:00:00:00:44"}

    with node.plugged(NIC_MAC):
        (name,) = wait_for(lambda: offered(node, "nics"), POD_SECONDS, "the adapter in a slice")
        before = nic_on_node(node)
        start(node, "nic", "nics", at("10.9.0.20/24", **changes))
        node.wait_ready("pod/nic")
        assert nic_on_node(node) is None and reaches(node, "nic", PEER)
        device_pods.delete(node, "nic")
        assert nic_on_node(node) == before

        node.make_pod("default", "nic", {"net": {"template": "nic"}})
        node.wait_ready("pod/nic")
    assert "net1" not in node.in_pod("nic", "ip link")
    device_pods.delete(node, "nic")
    wait_for(lambda: not offered(node, "nics"), POD_SECONDS, "slices without the adapter")

    with node.plugged(NIC_MAC):
        node.make_pod("default", "nic", {"net": {"template": "nic"}})
        node.wait_ready("pod/nic")
        assert offered(node, "nics") == [name] and reaches(node, "nic", PEER)
        device_pods.delete(node, "nic")
        assert nic_on_node(node) == before
