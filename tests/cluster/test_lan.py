# SPDX-License-Identifier: Apache-2.0
"""A range of the node's LAN in a cluster: with the operator, Services and Events."""

import pytest

import mprpc
from cluster_netclaim import ClusterNetclaim
from dhcpd import Dhcpd
from operator_netclaim import CONFIGS, OperatorNetclaim
from procs import wait_for
from world import HOST, LAN, LAN_SUBNETS, OUTSIDE, ROUTER, UPLINK

ONE_VERSION = True
DNS = "10.96.0.10"  # in the subnet of the API server's Services

pytestmark = pytest.mark.needs_root


@pytest.fixture
def operator(cluster, procs, rundir):
    made = OperatorNetclaim(procs, rundir, cluster)
    made.clean()
    yield made
    procs.finish()
    procs.all.clear()
    made.clean()


def test_pods_on_the_lan(operator, cluster, procs, rundir, world):
    """The node's first part is the router's address, and the next has that of a host."""
    assert world.host
    (rundir / "node").mkdir()
    node = ClusterNetclaim(procs, rundir / "node", cluster)
    ifaces = [{"parentIfName": UPLINK, "count": 2}]
    ranges = [{"subnet": LAN_SUBNETS[0], "rangeEnd": "192.0.2.6"}]
    spec = {
        "deviceManagerConfigs": {"macvlan": {"enabled": True, "ifaces": ifaces}},
        "pools": [{"name": "lan", "filter": {"deviceManagers": ["macvlan"]}}],
        "addressPools": [{"name": "lan", "ranges": ranges}],
    }
    operator.make_config("all", spec=spec)
    operator.start()
    node.start_statd("--prepare-wait", "30")
    node.start_netnsd(via=world.node.inside())
    node.start_macvlan(via=world.node.inside())
    node.wait_published(f"{UPLINK}-0", f"{UPLINK}-1")
    node.wait_peer("netnsd", "connected", 30)
    parameters = {
        "podIfName": "net1",
        "interface": {"addressPool": "lan", "defaultRoute": "Preferred"},
        "routes": [{"destination": "default", "gateway": ROUTER[0]}],
    }
    node.template("lan", "lan", parameters)
    claim = node.pod_with_claim("web", "lan")
    node.hook.call("claim.prepare", node.ref(claim), timeout=60)
    pod = world.pod()
    sandbox = {"podUID": claim["status"]["reservedFor"][0]["uid"], "sandboxID": "web"}
    node.hook.call("pod.attach", sandbox, [pod.fd], timeout=30)
    assert "inet 192.0.2.3/24" in pod.ip("address show net1")
    assert "dev net1" in pod.ip(f"route get {OUTSIDE[0]}")
    assert "dev eth0" in pod.ip(f"route get {DNS}")
    assert f"{HOST[0]}/24 is skipped" in str(node.wait_event("AddressSkipped"))

    node.template("fixed", "lan", {"interface": {"addresses": ["192.0.2.3/24"]}})
    with pytest.raises(mprpc.Error, match="belongs to address pool lan"):
        node.hook.call("claim.prepare", node.ref(node.pod_with_claim("fixed", "fixed")), timeout=60)
    assert "belongs to address pool lan" in str(node.wait_event("PrepareFailed"))

    world.node.ip(f"link delete {UPLINK}")
    assert f"its parent {UPLINK} does not exist" in str(node.wait_event("DeviceLost"))
    (entry,) = node.entries(claim)
    assert {c["type"]: (c["status"], c["reason"]) for c in entry["conditions"]} == dict.fromkeys(
        ("Ready", "NetworkReady", "NetworkHealthy"), ("False", "DeviceLost")
    )
    world.cable(UPLINK, LAN)
    world.node.ip(f"link set {UPLINK} up")
    assert node.wait_event("DeviceRepaired")["regarding"]["name"] == "web"
    assert "inet 192.0.2.3/24" in pod.ip("address show net1")

    def count_of_web(reason):
        return sum(event["regarding"]["name"] == "web" for event in node.events(reason))

    world.node.ip(f"link delete {UPLINK}")
    wait_for(lambda: count_of_web("DeviceLost") == 2, 30, "the Event of the second loss")
    world.cable(UPLINK, LAN)
    world.node.ip(f"link set {UPLINK} up")
    wait_for(lambda: count_of_web("DeviceRepaired") == 2, 30, "the Event of the second repair")


@pytest.fixture
def prepare_web(operator, cluster, procs, rundir, world):
    """Starts a node with the network lan, and returns it with the prepared claim of the pod web."""

    def prepare(network):
        (rundir / "node").mkdir()
        node = ClusterNetclaim(procs, rundir / "node", cluster)
        operator.make_config("all", spec={"networks": [network]})
        operator.start()
        node.start_statd("--prepare-wait", "30")
        node.start_netnsd(via=world.node.inside())
        node.start_macvlan(via=world.node.inside())
        if network.get("dhcp"):
            node.start_netnsd_dhcp(via=world.node.inside())
            node.start_ipam_dhcp()
        node.wait_published("lan-0")
        node.wait_peer("netnsd", "connected", 30)
        node.template("lan", "lan")
        claim = node.pod_with_claim("web", "lan")
        node.hook.call("claim.prepare", node.ref(claim), timeout=60)
        return node, claim

    return prepare


def test_network_of_a_cluster(operator, cluster, prepare_web):
    """The operator divides its range. Without its configuration the node still frees the device."""
    network = {
        "name": "lan",
        "count": 1,
        "subnet": LAN_SUBNETS[0],
        "range": "192.0.2.200-192.0.2.250",
    }
    node, claim = prepare_web(network)
    assert node.rows()[0]["Config"]["interface"]["addresses"] == [{"address": "192.0.2.200/24"}]

    wrong = network | {"range": "192.0.3.1-192.0.3.9"}
    operator.patch(f"{CONFIGS}/all", {"spec": {"spec": {"networks": [wrong]}}})
    wait_for(
        lambda: "network lan: range: 192.0.3.1 is no" in str(operator.status("all")),
        30,
        lambda: operator.status("all"),
    )
    cluster.ok("DELETE", f"{CONFIGS}/all")
    node.wait_published()
    node.hook.call("claim.unprepare", node.ref(claim), timeout=60)
    assert node.rows() == []


def test_each_new_lease_gets_an_event_with_both_addresses(prepare_web, world, rundir):
    server = Dhcpd(rundir, world.peer, LAN)
    world.callback(server.stop)

    def reserve(address):
        server.stop()
        options = "--dhcp-authoritative", "--dhcp-option=58,3", "--dhcp-option=59,60"
        server.start(*options, f"--dhcp-host=web,{address}", addresses="192.0.2.100,192.0.2.150")

    def wait_change(old, new):
        reserve(new)
        text = f"from {old}/24 to {new}/24"
        wait_for(lambda: text in str(node.events("AddressChanged")), 20, text)
        wait_for(lambda: node.entries(claim)[0]["networkData"].get("ips") == [f"{new}/24"], 10, new)

    reserve("192.0.2.60")
    node, claim = prepare_web({"name": "lan", "count": 1, "parent": UPLINK, "dhcp": True})
    sandbox = {"podUID": claim["status"]["reservedFor"][0]["uid"], "sandboxID": "web"}
    node.hook.call("pod.attach", sandbox, [world.pod().fd], timeout=30)
    wait_change("192.0.2.60", "192.0.2.61")
    wait_change("192.0.2.61", "192.0.2.62")


def test_each_impairment_and_its_end_gets_an_event(prepare_web, world):
    """hostAccess works only while the node has an address on the parent."""
    network = {"name": "lan", "count": 1, "parent": UPLINK, "hostAccess": True}
    addresses = {"subnet": LAN_SUBNETS[0], "range": "192.0.2.200"}
    node, claim = prepare_web(network | addresses)
    sandbox = {"podUID": claim["status"]["reservedFor"][0]["uid"], "sandboxID": "web"}
    pod = world.pod()
    node.hook.call("pod.attach", sandbox, [pod.fd], timeout=30)

    def wait_count(reason, count):
        wait_for(lambda: len(node.events(reason)) == count, 10, f"{reason} number {count}")

    own = world.node.ip(f"-4 -brief address show {UPLINK}").split()[2]
    for count in (1, 2):
        world.node.ip(f"address delete {own} dev {UPLINK}")
        wait_count("DeviceImpaired", count)
        world.node.ip(f"address add {own} dev {UPLINK}")
        wait_count("NetworkRecovered", count)
