# SPDX-License-Identifier: Apache-2.0
"""statctl diagnose names the cause of a broken network, and none for a healthy one."""

import socket
import subprocess

import pytest

import mprpc
from lan_node import NETWORK, LanNode, addresses_of, drop_foreign_macs, kinds, pod_named
from procs import BUILD, STATD_USER, wait_for
from world import (
    HOST,
    LAN,
    LAN_SUBNETS,
    NODE,
    OUTSIDE,
    PEER,
    ROUTER,
    UPLINK,
    World,
    configure,
    reaches,
)

pytestmark = pytest.mark.needs_root

OWN = "192.0.2.200"
ON_WIRE = {"name": "lan", "parent": "second", "subnet": "10.8.0.0/24"}
ETH_P_ALL = 3
WEB = [{"ports": [{"port": 80}, {"protocol": "UDP", "port": 500, "endPort": 510}]}]


@pytest.fixture
def node(procs, rundir, world):
    world.cable("second")
    configure(world.node, "link set second up", "link show second")
    return LanNode(procs, rundir, world)


def web(node, network):
    node.start_networks(network)
    return pod_named(node, "web")


def cause(node, *peer):
    """The last two lines; None: it has found no fault."""
    done = node.run_statctl("diagnose", "default/web", *peer)
    lines = done.stdout.splitlines()
    if done.returncode == 0:
        assert lines[-1].startswith("No fault was found")
        assert (lines[-1] == "No fault was found.") == ("not checked: " not in done.stdout)
        return None
    assert done.returncode == 4, done.stderr
    assert lines[-2].startswith("Likely cause: ") and lines[-1].startswith("Cure: ")
    return "\n".join(lines[-2:])


@pytest.mark.parametrize(
    ("network", "neighbor"), [(NETWORK, HOST[0]), (ON_WIRE, PEER[0])], ids=["router", "no router"]
)
def test_healthy_network(node, network, neighbor):
    with web(node, network):
        assert cause(node) is None
        assert cause(node, neighbor) is None and cause(node, "from", f"{neighbor}:80") is None
        assert cause(node, "to", NODE[0]) is None


def test_command_on_a_host(node, world):
    node.start_networks(NETWORK)
    options = ["--runtime-dir", node.runtime_dir, "--statd-user", STATD_USER]
    command = [BUILD / "netclaim-run", *options, "--network", "lan", "--name", "web", "--"]
    command += [BUILD / "statctl", "--runtime-dir", node.runtime_dir, "diagnose", "web"]
    done = subprocess.run(world.node.inside(*command), capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    assert ROUTER[0] in done.stdout and done.stdout.endswith("No fault was found.\n")


def test_no_carrier(node, world):
    with web(node, NETWORK):
        world.peer.ip(f"link set far-{UPLINK} down")
        wait_for(lambda: "no carrier" in (cause(node) or ""), 10, "the cause")


def test_lost_parent(node, world):
    with web(node, NETWORK):
        world.node.ip(f"link delete {UPLINK}")
        wait_for(lambda: "lost" in kinds(node))
        assert "does not exist" in cause(node)


@pytest.mark.parametrize(
    ("command", "text"),
    [
        ("link set net1 down", "has set the interface down"),
        ("link delete net1", "has deleted the interface"),
        (f"address delete {OWN}/24 dev net1", f"has removed the address {OWN}/24"),
    ],
)
def test_pod_breaks_its_interface(node, command, text):
    with web(node, NETWORK) as use:
        use.pod.ip(command)
        assert text in cause(node)


def test_port_that_drops_foreign_mac_addresses(node, world):
    drop_foreign_macs(world)
    with web(node, NETWORK):
        assert "drops frames with the pod's MAC address" in cause(node)
        assert kinds(node) == ["router-silent"]


def test_own_subnet_behind_a_port_that_drops_foreign_mac_addresses(node, world):
    world.peer.ip(f"address add 192.168.7.1/24 dev {LAN}")
    drop_foreign_macs(world)
    network = {"name": "lan", "parent": UPLINK, "subnet": "192.168.7.0/24"}
    with web(node, network | {"gateway": "192.168.7.1"}):
        assert "hypervisor or switch allow further MAC addresses" in cause(node)
        world.peer.run("nft", "delete table netdev port")
        assert cause(node) is None


@pytest.mark.in_vm
def test_wrong_vlan(node):
    with web(node, ON_WIRE | {"vlan": 30, "gateway": PEER[0]}):
        assert f"the router {PEER[0]} does not answer in VLAN 30" in cause(node)
        assert "bpf.vlanBypass to [0]" in cause(node)


@pytest.mark.in_vm
@pytest.mark.slow
def test_vlan_without_a_dhcp_server(node):
    with (
        pytest.raises(mprpc.Error, match=r"has answered in VLAN 30\..* bpf.vlanBypass to \[0\]"),
        web(node, {"name": "lan", "vlan": 30, "dhcp": True}),
    ):
        pass


def test_wrong_gateway(node):
    with web(node, ON_WIRE | {"gateway": "10.8.0.254"}):
        assert "the router 10.8.0.254 does not answer" in cause(node)


def test_wrong_subnet(node):
    """The pods may have a subnet of their own, so it is a fault only for a host of the LAN."""
    with web(node, {"name": "lan", "parent": UPLINK, "subnet": "192.168.7.0/24"}) as use:
        shown = node.statctl("diagnose", "web")
        assert f"has the subnet {LAN_SUBNETS[0]}" in shown and "add 'to ADDRESS:PORT'" in shown
        for peer in [], ["to", NODE[0]], ["to", "192.168.7.99"], ["to", OUTSIDE[0]]:
            assert cause(node, *peer) is None
        for direction in "to", "from":
            assert "correct the network's subnet" in cause(node, direction, HOST[0])
        use.pod.run("sh", "-c", "/bin/busybox ping -c1 -W1 192.168.7.99 || true")
        assert "check the network's subnet" in cause(node, "to", "192.168.7.99")
        assert "hypervisor" in cause(node, "to", "192.168.7.99")


def test_wrong_subnet_with_a_gateway(node):
    network = {"name": "lan", "parent": UPLINK, "subnet": "192.168.7.0/24"}
    with web(node, network | {"gateway": "192.168.7.1"}):
        assert f"outside the subnet {LAN_SUBNETS[0]} of the parent's LAN" in cause(node)


@pytest.mark.parametrize("network", [NETWORK, ON_WIRE], ids=["node's subnet", "node has none"])
def test_right_subnet(node, network):
    with web(node, network):
        assert "subnet" not in node.statctl("diagnose", "web")


def test_mtu_that_fell_while_the_manager_was_down(node, world):
    with web(node, NETWORK):
        node.kill("dmgr-macvlan")
        configure(world.node, f"link set {UPLINK} mtu 1300", f"link set {UPLINK} mtu 1500")
        node.restart("dmgr-macvlan")
        assert "has the MTU 1300 instead of 1500" in cause(node)


@pytest.mark.parametrize(
    "more",
    [
        {},
        {"hostAccess": True},
        {"routes": [{"destination": "fd50::/64", "gateway": "2001:db8:1::1"}]},
    ],
    ids="".join,
)
def test_mtu_that_is_too_small_for_ipv6(node, world, more):
    addresses = {"rangeStart": "2001:db8:1::200", "rangeEnd": "2001:db8:1::210"}
    with web(node, NETWORK | {"ranges": [{"subnet": "2001:db8:1::/64"} | addresses]} | more):
        world.node.ip(f"link set {UPLINK} mtu 1000")
        wait_for(lambda: "impaired" in kinds(node))
        assert "cannot use IPv6 properly, because the MTU of its parent" in cause(node)
        assert "delete the pod" not in node.run_statctl("diagnose", "default/web").stdout


def test_host_access_that_the_pod_did_not_get(node):
    with web(node, ON_WIRE | {"hostAccess": True}):
        assert "parent second has no address in a subnet" in cause(node)
        assert "parent second has no address in a subnet" in cause(node, "from", NODE[0])


def test_problem_that_no_check_covers(node, world):
    with web(node, NETWORK | {"parameters": {"interface": {"mtu": 1400}}}):
        assert cause(node) is None and "1400" in node.statctl("diagnose", "web")
        world.node.ip(f"link set {UPLINK} mtu 1300")
        wait_for(lambda: kinds(node) == ["outdated"])
        assert "1400 is more than the 1300 of its parent" in cause(node)


def test_address_that_another_host_has(node, world):
    with web(node, NETWORK):
        world.host.ip(f"address add {OWN}/24 dev {UPLINK}")
        assert f"{world.host.links()[UPLINK]['address']} also has the address" in cause(node)


def test_refused_lease(node):
    server = node.serve("--dhcp-option=58,3", "--dhcp-option=59,60")
    with web(node, {"name": "lan", "dhcp": True}) as use:
        assert cause(node) is None
        server.stop()
        server.leases.write_text("")
        server.start("--dhcp-authoritative", addresses="192.0.2.0,static")  # it offers nothing
        wait_for(lambda: not addresses_of(use.pod), 10, "the refusal")
        assert "refuses the address" in cause(node)


@pytest.mark.slow
def test_server_that_does_not_renew(node):
    server = node.serve("--dhcp-option=58,10", "--dhcp-option=59,23")
    with web(node, {"name": "lan", "dhcp": True}) as use:
        server.stop()
        wait_for(lambda: kinds(node) == ["not-renewed"], 30, "the problem")
        server.start(addresses="192.0.2.100,192.0.2.150")
        assert "no DHCP server has answered" in cause(node) and addresses_of(use.pod)
        wait_for(lambda: not kinds(node), 10, "the renewal")


def test_filter(node):
    with web(node, NETWORK | {"egress": WEB, "ingress": []}):
        assert cause(node) is None
        for allowed in HOST[0], f"{HOST[0]}:80", f"{HOST[0]}:510/udp":
            assert cause(node, "to", allowed) is None
        for dropped in f"{HOST[0]}:81", f"{HOST[0]}:80/UDP":
            assert "no rule in egress of network lan" in cause(node, "to", dropped)
        assert "no rule in ingress of network lan" in cause(node, "from", HOST[0])


def test_routes(node, world):
    with web(node, NETWORK) as use:
        for by_cluster in OUTSIDE[0], "10.96.0.1:443", "224.0.0.251:5353/udp", OWN:
            assert cause(node, by_cluster) is None
        assert "viaRouter" in node.statctl("diagnose", "web", OUTSIDE[0])
        assert cause(node, "from", OUTSIDE[0]) is None
        use.pod.run("sh", "-c", "/bin/busybox ping -c1 -W1 192.0.2.99 || true")
        assert "no host has answered" in cause(node, "192.0.2.99")


@pytest.mark.parametrize("plugin", ["cilium", "calico", "flannel"])
def test_clients_on_the_same_node(procs, rundir, plugin):
    with World(plugin) as world:
        node = LanNode(procs, rundir, world)
        neighbor = world.pod()
        with web(node, NETWORK) as use:
            assert not reaches(neighbor, OWN)
            for client in NODE[0], neighbor.addresses[0]:
                assert "hostAccess" in cause(node, "from", client)
            node.change_spec(networks=[NETWORK | {"hostAccess": True}])
            use.attach()
            wait_for(lambda: reaches(world.node, OWN), 10, "hostAccess")
            for client in NODE[0], neighbor.addresses[0]:
                assert cause(node, "from", client) is None


def test_client_behind_a_router_that_the_network_lacks(node):
    with web(node, ON_WIRE):
        said = cause(node, "from", OUTSIDE[0])
        assert "has no router for the answers" in said and "the network's gateway" in said


def test_no_packet_goes_to_the_named_address(node, world):
    with web(node, NETWORK) as use, world.host.entered():
        listener = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        listener.bind((UPLINK, ETH_P_ALL))
        with listener:
            assert cause(node, "192.0.2.77:80") is None and reaches(use.pod, HOST[0])
            packets = []
            while not packets or socket.inet_aton(HOST[0]) not in packets[-1]:
                packets.append(listener.recv(2000))
    assert any(socket.inet_aton(ROUTER[0]) in packet for packet in packets)
    assert not any(socket.inet_aton("192.0.2.77") in packet for packet in packets)


@pytest.mark.parametrize(
    "words",
    [["nas.local"], ["to"], ["10.0.0.1:0"], ["10.0.0.1:80/icmp"], ["10.0.0.0/24"], ["::1", "::2"]],
    ids=" ".join,
)
def test_mistakes(node, words):
    done = node.run_statctl("diagnose", "web", *words)
    assert done.returncode == 2 and "192.168.1.20" in done.stderr
