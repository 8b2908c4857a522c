# SPDX-License-Identifier: Apache-2.0
"""The claim of k8s/examples/bond.yaml over both igb adapters. A third adapter is the peer."""

import ipaddress
import json
import sys

import pytest
import yaml

import device_pods
from procs import BUILD, ROOT, wait_for
from real_cluster import DRIVER, NODE, POD_SECONDS

pytestmark = pytest.mark.needs_root

PORTS = "ens1f0", "ens2f0"
PEER, PEER_MAC, SUBNET = "10.9.0.2", "52:54:00:00:00:34", "10.9.0.0/24"
LOAD = 'import workloads; workloads.load_module("bonding", "max_bonds=0")'


@pytest.fixture
def node(cluster, chart):
    """With the example's objects but its pod, and the peer in a namespace."""
    objects = list(yaml.safe_load_all((ROOT / "k8s/examples/bond.yaml").read_text()))[:-1]
    objects[0]["metadata"]["name"] = NODE
    path = cluster.directory / "bond.yaml"
    path.write_text(yaml.safe_dump_all(objects))
    cluster.on_node(f"cd {ROOT}/tests/lib && {sys.executable} -B -c '{LOAD}'")
    with cluster.plugged(PEER_MAC):
        name = wait_for(
            lambda: [n for n, link in cluster.links().items() if link["address"] == PEER_MAC],
            POD_SECONDS,
            "the peer's adapter",
        )[0]
        cluster.on_node(f"""set -e; ip netns add peer; ip link set {name} netns peer up
            ip -n peer address add {PEER}/24 dev {name}""")
        cluster.kubectl("apply", "-f", path)
        cluster.wait_applied()
        yield cluster
    cluster.kubectl("delete", "-f", path)
    cluster.configure()
    cluster.wait_applied()
    cluster.on_node(f"ip netns delete peer; echo 0 >/sys/class/net/{PORTS[1]}/device/sriov_numvfs")


def statctl(cluster, command):
    return json.loads(cluster.on_node(f"{BUILD}/statctl -o json {command}"))


def test_ping_goes_on_while_either_port_is_down(node):
    def answers():
        return int(node.in_pod("bond", "grep -c 'bytes from' /run/ping.log; true", "-n"))

    def goes_on():
        before = answers()
        wait_for(lambda: answers() >= before + 3, 60, "answers to the ping")

    def members():
        """Without a member that was not read in time, as while its driver resets it."""
        rows = statctl(node, "traffic")["allocations"]
        return sorted(row["carrier"] for row in rows if "carrier" in row)

    def faulty():
        return {row["Name"] for row in statctl(node, "devices")["devices"] if row.get("Faults")}

    wait_for(lambda: len(statctl(node, "devices")["devices"]) == 8, POD_SECONDS, "all functions")
    before = node.links()
    node.make_pod("default", "bond", {"net": {"template": "bond"}})
    node.wait_ready("pod/bond")
    rows = statctl(node, "allocations")["allocations"]
    held = {row["PreparedDevice"]["PFName"]: row["DeviceName"] for row in rows}
    assert set(held) == set(PORTS)

    def network_data():
        (claim,) = node.items("/apis/resource.k8s.io/v1/namespaces/default/resourceclaims")
        return [d["networkData"] for d in claim["status"]["devices"] if d["driver"] == DRIVER]

    own = node.in_pod("bond", "ip -brief -4 address show net1", "-n").split()[2]
    assert str(ipaddress.ip_interface(own).network) == SUBNET
    wanted = [{"interfaceName": "net1", "ips": [own]}] * 2
    wait_for(lambda: network_data() == wanted, 60, network_data)

    ping = (
        f"/bin/busybox ping -i 0.2 -w 600 -I net1 {PEER} </dev/null >/run/ping.log 2>&1 & echo $!"
    )
    pid = int(node.in_pod("bond", ping, "-n"))
    for port in PORTS:
        wait_for(lambda: members() == [True, True], 60, "two members with a carrier")
        goes_on()
        node.on_node(f"ip link set {port} down")
        wait_for(lambda: members() == [False, True], 60, f"the member on {port} being down")
        goes_on()
        wait_for(lambda port=port: held[port] in faulty(), 60, "the member's fault")
        node.on_node(f"ip link set {port} up")
    node.on_node(f"kill {pid}")

    device_pods.delete(node, "bond")
    wait_for(lambda: node.links() == before, 60, lambda: f"{node.links()} to be {before}")
