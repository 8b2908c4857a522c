# SPDX-License-Identifier: Apache-2.0
"""Networks of the type bridge: a veth on a bridge that the node has."""

import contextlib
import json
import pathlib
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest

import mprpc
import netclaim as nc
import netlink_bytes as nl
import nsfd
from child_node import link_in
from definitions import Converted, definition
from filter_node import all_tables, block
from lan_node import NETWORK, LanNode, addresses_of, kinds, network_ready, slow_down
from node_builder import Use
from procs import wait_for
from world import (
    HOST,
    LAN,
    NODE,
    POD_GATEWAY,
    ROUTER,
    UPLINK,
    add_guest,
    configure,
    reaches,
    source_seen,
)

pytestmark = pytest.mark.needs_root

RTMGRP_LINK = 1
BRIDGE = "br0"
BARE = {"name": "lan", "type": "bridge", "parent": BRIDGE}
PORTS = NETWORK | BARE
FIRST, SECOND, GUEST = "192.0.2.200", "192.0.2.201", "192.0.2.77"
FROM_ROUTER = [{"from": [block(f"{ROUTER[0]}/32")]}]


def add_bridge(world, options=""):
    """Moves the node's address from its uplink to a bridge."""
    configure(
        world.node,
        f"link add {BRIDGE} type bridge {options}",
        f"address flush dev {UPLINK}",
        f"link set {UPLINK} master {BRIDGE}",
        f"address add {NODE[0]}/24 dev {BRIDGE}",
        f"link set {BRIDGE} up",
        f"route replace default via {ROUTER[0]}",
        f"link show {BRIDGE}",
    )


@pytest.fixture
def bare_node(procs, rundir, world):
    return LanNode(procs, rundir, world)


@pytest.fixture
def node(bare_node):
    add_bridge(bare_node.world)
    return bare_node


@pytest.fixture
def guest():
    with nsfd.Netns() as namespace:
        yield namespace


def ports(node):
    return [link for name, link in node.host.links().items() if name.startswith("ncb")]


def port_of(node):
    (port,) = ports(node)
    return port["ifname"]


def identity(node, name=BRIDGE):
    link = link_in(node.host, name)
    return link["address"], link["mtu"]


def wait_reaches(namespace, address):
    wait_for(lambda: reaches(namespace, address), 15, f"an answer from {address}")


def wait_ready(use):
    wait_for(lambda: network_ready(use)[0] == "True", 15, lambda: use.claim.status)


def wait_lost(use, text):
    def is_lost():
        return network_ready(use) == ("False", "DeviceLost") and text in str(use.claim.status)

    wait_for(is_lost, 15, lambda: use.claim.status)


def change_network(node, network, *uses):
    node.change_spec(networks=[network])
    for use in uses:
        use.attach()


def traffic(node):
    (row,) = json.loads(node.statctl("traffic", "-o", "json"))["allocations"]
    return row


# --- a pod on the bridge


@pytest.mark.parametrize("shared", [False, True], ids=["devices", "shared"])
def test_pods_reach_the_lan_the_node_and_each_other(node, shared):
    before = identity(node)
    node.start_networks(PORTS | {"shared": shared})
    devices = ["lan-shared"] * 2 if shared else ["lan-0", "lan-1"]
    one, other = (Use(node, device, None).book_shared() for device in devices)
    attributes = node.offered()[devices[0]]["attributes"]
    assert attributes["interfaceType"] == {"string": "bridge"} and "macvlanMode" not in attributes
    with one, other:
        assert addresses_of(one.pod) == [FIRST]
        assert [port["master"] for port in ports(node)] == [BRIDGE] * 2
        for address in ROUTER[0], NODE[0], SECOND, POD_GATEWAY[0]:
            wait_reaches(one.pod, address)
        assert reaches(node.host, FIRST) and identity(node) == before
        assert node.host.ip(f"address show dev {ports(node)[0]['ifname']}").count("inet") == 0
        wait_ready(one)
        assert one.claim.status[0]["networkData"]["hardwareAddress"] == link_in(one.pod)["address"]
    assert not ports(node) and identity(node) == before and node.notes() == ""


def test_dhcp_traffic_diagnosis_and_record(node):
    server = node.serve()
    node.start_networks(BARE | {"dhcp": True})
    with Use(node, "lan-0", None) as use:
        assert addresses_of(use.pod) == list(server.given().values())
        wait_reaches(use.pod, ROUTER[0])
        assert traffic(node)["counters"]["txPackets"] > 0
        shown = node.statctl("diagnose", "lan-0", "from", NODE[0])
        assert f"{ROUTER[0]} answers" in shown and "No fault was found" in shown, shown
    assert not ports(node)


def test_address_of_another_host_is_skipped(node):
    node.world.host.ip(f"address add {FIRST}/24 dev {UPLINK}")
    node.start_networks(PORTS)
    with Use(node, "lan-0", None) as use:
        assert addresses_of(use.pod) == [SECOND]


def test_ethtool_settings(node):
    node.start_networks(PORTS)
    with Use(node, "lan-0", {"ethtool": {"features": {"tx-checksum-ip-generic": False}}}) as use:
        wait_reaches(use.pod, ROUTER[0])
    assert not ports(node)


def test_eth0_is_never_taken_for_the_device(node):
    """Both are veths, and eth0 may have the index that the device would get."""
    node.start_networks(PORTS)
    use = Use(node, "lan-0", None)
    use.pod = node.world.pod()
    use.pod.ip("link add eth1 index 1000 type veth peer name eth2")
    with use:
        node.host.ip(f"link delete {port_of(node)}")
        wait_reaches(use.pod, FIRST)
        assert link_in(use.pod, "eth1")["ifindex"] == 1000 and addresses_of(use.pod) == [FIRST]
    assert {"eth0", "eth1", "eth2"} == use.pod.links().keys() - {"lo"}


def test_port_ends_with_its_claim_in_a_namespace_that_stays(node):
    node.start_networks(PORTS)
    with Use(node, "lan-0", None) as use:
        node.restart("statd")  # which forgets the namespace
    assert not ports(node) and "net1" not in use.pod.links()


# --- the bridge stays what it is


@pytest.mark.parametrize("mtu", [1500, 9000])
def test_bridge_without_other_ports_keeps_address_and_mtu(bare_node, mtu):
    node = bare_node
    configure(
        node.host,
        f"link add {BRIDGE} mtu {mtu} type bridge",
        f"address add 10.7.0.1/24 dev {BRIDGE}",
        f"link set {BRIDGE} up",
        f"neighbor add 10.7.0.9 lladdr 02:00:00:00:07:09 dev {BRIDGE}",
    )
    before = identity(node)
    node.start_networks(BARE | {"subnet": "10.7.0.0/24", "range": "10.7.0.100-10.7.0.110"})
    for parameters in {"interface": {"mtu": 1300}}, None:
        with Use(node, "lan-0", parameters) as use:
            assert link_in(use.pod)["mtu"] == (1300 if parameters else mtu)
            wait_reaches(use.pod, "10.7.0.1")
            assert identity(node) == before
        assert identity(node) == before and "NO-CARRIER" in link_in(node.host, BRIDGE)["flags"]
        node.restart("dmgr-macvlan")
        assert not node.devices()["lan-1"].get("Faults") and "taints" not in node.offered()["lan-1"]
    assert "PERMANENT" in node.host.ip(f"neighbor show 10.7.0.9 dev {BRIDGE}")


def test_bridge_goes_on_following_its_uplink(node):
    node.host.ip(f"link set {UPLINK} address fe:ff:ff:ff:ff:00")
    node.start_networks(PORTS)
    with Use(node, "lan-0", None) as use:
        assert identity(node) == ("fe:ff:ff:ff:ff:00", 1500)
        for mtu in 1400, 1500:
            node.host.ip(f"link set {UPLINK} mtu {mtu}")
            wait_for(lambda: link_in(use.pod)["mtu"] == mtu, 10, f"the MTU {mtu}")  # noqa: B023
        node.host.ip(f"link set {UPLINK} address 02:00:00:00:00:42")
        assert identity(node) == ("02:00:00:00:00:42", 1500)


@contextlib.contextmanager
def recorded_mtus(pod):
    """Yields a set. After the block it has each MTU that the kernel has reported for net1."""
    found = set()
    with nl.open_in(pod, groups=RTMGRP_LINK) as watch:
        yield found
        watch.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while True:
                links = (nl.Link(message.body) for message in nl.messages(watch.recv(1 << 16)))
                found |= {nl.number(it.attributes[nl.MTU]) for it in links if it.name == "net1"}


def test_mtu_of_the_dhcp_server_never_exceeds_the_bridges(node):
    node.serve("--dhcp-option=option:mtu,9000")
    node.start_networks(BARE | {"dhcp": True})
    use = Use(node, "lan-0", None)
    use.pod = node.world.pod()
    with recorded_mtus(use.pod) as mtus, use:
        assert addresses_of(use.pod)
    assert mtus == {1500}


def test_mtu_follows_the_bridge_and_never_exceeds_it(node):
    node.start_networks(PORTS)
    with pytest.raises(mprpc.Error, match="1600 is more than the 1500 of parent br0"):
        Use(node, "lan-1", {"interface": {"mtu": 1600}}).prepare()
    with Use(node, "lan-0", None) as use:
        node.host.ip(f"link set {BRIDGE} mtu 9000")
        wait_for(lambda: link_in(use.pod)["mtu"] == ports(node)[0]["mtu"] == 9000, 10, "the MTU")
        with recorded_mtus(use.pod) as mtus:
            change_network(node, PORTS | {"parameters": {"interface": {"mtu": 9100}}}, use)
            wait_for(lambda: "outdated" in kinds(node), 10, node.rows)
            assert link_in(use.pod)["mtu"] == 9000
            change_network(node, PORTS | {"parameters": {"interface": {"mtu": 1300}}}, use)
            wait_for(lambda: link_in(use.pod)["mtu"] == 1300 and not kinds(node), 10, node.rows)
        assert mtus - {9000} == {1300} and identity(node)[1] == 9000


@pytest.mark.parametrize("mtus", [[9000], [1400], [1400, 1500]], ids=["rises", "falls", "returns"])
def test_bridges_mtu_changes_while_the_pod_starts(node, world, mtus):
    """A slow netnsd holds up the attach after the link is created, and the MTU changes then."""
    node.start_networks(PORTS)
    use = Use(node, "lan-0", None)
    use.prepare()
    use.pod = world.pod()
    with ThreadPoolExecutor() as pool:
        delay = slow_down(node, node.daemons["netnsd"], 0.5)
        attach = pool.submit(use.attach)
        wait_for(lambda: "net1" in use.pod.ip("link"), 10, "the link")
        configure(node.host, *(f"link set {BRIDGE} mtu {mtu}" for mtu in mtus))
        delay.kill()
        attach.result()
    wait_for(lambda: link_in(use.pod)["mtu"] == mtus[-1], 10, "the bridge's MTU")
    assert ports(node)[0]["mtu"] == max(1500, *mtus), "the node's end is never lowered"


# --- what is refused


@pytest.mark.parametrize(
    "network, cause",
    [
        ({"parent": "lan"}, "parent lan: is no Linux bridge"),
        ({"vlan": 7}, "parent br0: does not filter VLANs, so its ports cannot be in VLAN 7"),
        ({"parent": "emptied"}, "parent emptied: has no MAC address"),
        ({"parent": "br9"}, "parent br9: the node has no interface of this name"),
    ],
    ids=["no bridge", "no vlan_filtering", "no address", "missing"],
)
def test_parent_that_cannot_have_the_ports(node, network, cause):
    configure(
        node.host,
        "link add emptied type bridge",
        "link set lan master emptied",
        "link set lan nomaster",
    )
    before = node.host.links().keys()
    node.start_networks(BARE | network)
    node.wait_note(cause)
    assert not node.devices() and node.host.links().keys() == before


def test_parameters_that_are_refused(node):
    node.start_networks(BARE)
    mac = {"interface": {"hardwareAddr": "02:00:00:00:00:07"}}
    with Use(node, "lan-0", mac):
        for parameters, cause in (
            (mac, "another pod has the MAC address 02:00:00:00:00:07;"),
            ({"interface": {"hardwareAddr": identity(node)[0]}}, "because the node has it on"),
            ({"rdma": True}, "parameters.rdma: not supported with type bridge"),
            ({"vlan": 5}, "the children of lan the type bridge"),
        ):
            with pytest.raises(mprpc.Error, match=cause):
                Use(node, "lan-1", parameters).prepare()
    bond = nc.opaque({"bond": {"mode": "active-backup"}})
    claim = nc.Claim(node, "c", map(nc.result, ["lan-0", "lan-1"]), [bond])
    with pytest.raises(mprpc.Error, match="parameters.bond: is for .* bridge port"):
        node.hook.call("claim.prepare", claim.ref)


# --- guests and repair


@pytest.mark.parametrize("network", [BARE, PORTS], ids=["bare", "with an address"])
def test_guest_keeps_the_lan_through_restarts_and_repairs(node, guest, network):
    node.start_networks(network)
    with Use(node, "lan-0", None) as use:
        add_guest(use.pod, guest, f"{GUEST}/24")
        wait_reaches(guest, ROUTER[0])
        assert "02:00:00:00:99:01" in node.world.peer.ip(f"neighbor show {GUEST}")
        index = link_in(use.pod, "net1-nic")["ifindex"]
        node.restart("statd", "dmgr-macvlan")
        use.attach()
        assert reaches(guest, ROUTER[0])
        assert "port of a bridge in the pod" in node.statctl("diagnose", "lan-0")

        node.host.ip(f"link delete {BRIDGE}")
        wait_lost(use, "its parent br0 does not exist")
        assert "UP" not in ports(node)[0]["flags"]
        add_bridge(node.world)
        wait_ready(use)
        wait_reaches(guest, ROUTER[0])
        link = link_in(use.pod, "net1-nic")
        assert (link["ifindex"], link["master"]) == (index, "k6t-net1")
        assert "inet " not in use.pod.ip("address show net1-nic") + use.pod.ip("address show net1")
        assert kinds(node) == []
    assert not ports(node) and "net1" in use.pod.links()


MACHINE = {"interface": {"hardwareAddr": "02:00:00:00:99:01"}}


def add_machine(pod, guest):
    """KubeVirt gives the machine the link's MAC address, and the link another one."""
    add_guest(pod, guest, f"{GUEST}/24")
    pod.ip("link set net1-nic address 02:00:00:00:99:02")


def converted(**fields):
    result = Converted(definition({"type": "cnv-bridge", "bridge": BRIDGE} | fields))
    assert result.status == 0, result.errors
    return result.networks[0]


def test_target_of_a_migration_sends_nothing(node, guest):
    """The next pod of a machine has its MAC address while the machine still runs elsewhere."""
    node.start_networks(converted(disableContainerInterface=True))
    with Use(node, "lan-0", MACHINE) as use:
        node.restart("statd", "dmgr-macvlan")
        use.attach()
        assert "UP" not in link_in(use.pod)["flags"] and kinds(node) == []
        assert "as staysDown asks for" in node.statctl("diagnose", "lan-0")
        (counted,) = json.loads(node.host.ip(f"-json -stats link show {port_of(node)}"))
        assert counted["stats64"]["rx"]["packets"] == 0
        add_machine(use.pod, guest)
        wait_reaches(guest, ROUTER[0])
        node.restart("statd", "dmgr-macvlan")
        use.attach()
        assert reaches(guest, ROUTER[0]) and kinds(node) == []


def test_machine_may_use_any_ip_address_but_only_its_mac_address(node, guest):
    node.start_networks(converted(macspoofchk=True))
    with Use(node, "lan-0", MACHINE) as use:
        add_machine(use.pod, guest)
        wait_reaches(guest, ROUTER[0])
        node.restart("statd", "netnsd", "dmgr-macvlan")
        use.attach()
        assert reaches(guest, ROUTER[0]) and kinds(node) == []
        guest.ip("link set eth0 address 02:00:00:00:99:03")
        assert not reaches(guest, ROUTER[0])
        assert "02:00:00:00:99:03" not in node.host.run("bridge", "fdb")


def test_mac_spoof_check_of_a_running_pod(node):
    node.grants_net_admin = True
    node.start_networks(PORTS)
    with Use(node, "lan-0", None) as use:
        change_network(node, PORTS | {"macSpoofCheck": True}, use)
        wait_for(lambda: node.rows()[0].get("Filter"), 10, node.rows)
        use.pod.ip(f"address add {GUEST}/24 dev net1")
        assert source_seen(use.pod, node.world.peer, ROUTER[0], GUEST) == GUEST
        assert "only the device's own MAC address" in node.statctl("explain", "lan-0")
        assert "No fault was found" in node.statctl("diagnose", "lan-0")
        use.pod.ip("link set net1 address 02:00:00:00:99:03")
        assert not reaches(use.pod, ROUTER[0])


@pytest.mark.parametrize("is_running", [True, False], ids=["watched", "unseen"])
def test_port_is_repaired(node, is_running):
    node.host.ip("link add br1 up type bridge")
    node.start_networks(PORTS)
    with Use(node, "lan-0", None) as use:
        mac = link_in(use.pod)["address"]
        for change in "set {} nomaster", "set {} master br1", "set {} down", "delete {}":
            if not is_running:
                node.kill("dmgr-macvlan")
            node.host.ip("link " + change.format(port_of(node)))
            if not is_running:
                node.restart("dmgr-macvlan")
            wait_for(lambda: [p.get("master") for p in ports(node)] == [BRIDGE], 20, change)
            wait_reaches(node.world.peer, FIRST)
            wait_ready(use)
            assert link_in(use.pod)["address"] == mac
            node.restart("dmgr-macvlan")  # it slows down repairs that follow each other


def test_port_without_its_bridge_is_no_way_into_the_node(node):
    node.start_networks(PORTS)
    with Use(node, "lan-0", None) as use:
        node.kill("dmgr-macvlan")
        node.host.ip(f"link delete {BRIDGE}")
        node.restart("dmgr-macvlan")
        wait_lost(use, "its parent br0 does not exist")
        wait_for(lambda: "UP" not in ports(node)[0]["flags"], 10, "a port that is down")
        add_bridge(node.world)
        wait_reaches(node.world.peer, FIRST)


@pytest.mark.parametrize("change", ["nomaster", "down"])
def test_diagnose_finds_a_bridge_without_uplink(node, change):
    node.start_networks(BARE | {"subnet": "10.7.0.0/24"})
    with Use(node, "lan-0", None), Use(node, "lan-1", None) as other:
        assert "reaches only this node" not in node.statctl("diagnose", "lan-0")
        node.host.ip(f"link set {UPLINK} {change}")
        assert "net1 reaches only this node" in node.statctl("diagnose", "lan-0")
        sibling = addresses_of(other.pod)[0]
        for direction in "to", "from":
            assert "No fault" in node.statctl("diagnose", "lan-0", direction, sibling)
            shown = node.statctl("diagnose", "lan-0", direction, "10.7.0.99")
            assert "Likely cause: the node's bridge has no working port" in shown


def test_missing_uplink_explains_a_silent_router(node, world):
    """The router still answers the node, which has its address on the adapter."""
    node.start_networks(PORTS | {"gateway": ROUTER[0]})
    with Use(node, "lan-0", None):
        node.host.ip(f"link set {UPLINK} nomaster")
        configure(world.node, f"address flush {BRIDGE}", f"address add {NODE[0]}/24 dev {UPLINK}")
        *_, cause, _ = node.statctl("diagnose", "lan-0", "to", ROUTER[0]).splitlines()
        assert cause.startswith("Likely cause: the node's bridge has no working port")
        assert "bridge has no working port" in str(node.rows())


def test_diagnose_finds_the_bridge_of_a_removed_network_down(node):
    node.start_networks(PORTS)
    node.host.ip("link add br1 up type bridge")
    with Use(node, "lan-0", None) as use:
        change_network(node, BARE | {"name": "other", "parent": "br1"}, use)
        node.host.ip(f"link set {BRIDGE} down")
        assert "no carrier" in node.run_statctl("diagnose", "lan-0").stdout


# --- filters


def test_filter_and_anti_spoofing(node):
    node.start_networks(PORTS | {"ingress": FROM_ROUTER, "antiSpoofing": True})
    with Use(node, "lan-0", None) as use:
        wait_reaches(node.world.peer, FIRST)
        assert not reaches(node.world.host, FIRST) and reaches(use.pod, HOST[0])
        use.pod.ip(f"address add {GUEST}/24 dev net1")
        assert source_seen(use.pod, node.world.peer, ROUTER[0], GUEST, seconds=1) is None
        drops = traffic(node)["filterDrops"]
        assert drops["ingress"] and drops["spoofing"] and drops["bridged"] == 0


@pytest.mark.parametrize("is_later", [False, True], ids=["from the start", "later"])
@pytest.mark.parametrize(
    "rules", [{"ingress": FROM_ROUTER}, {"antiSpoofing": True}], ids=["ingress", "antiSpoofing"]
)
@pytest.mark.slow
def test_guest_does_not_bypass_a_filter(node, guest, rules, is_later):
    node.start_networks(BARE if is_later else BARE | rules)
    with Use(node, "lan-0", None) as use:
        add_guest(use.pod, guest, f"{GUEST}/24")
        if is_later:
            wait_reaches(node.world.host, GUEST)
            change_network(node, BARE | rules, use)
        wait_for(lambda: not reaches(node.world.host, GUEST), 10, "the filter")
        assert not reaches(guest, HOST[0])
        assert traffic(node)["filterDrops"]["bridged"] > 0
        assert "its filter cannot examine them" in node.statctl("diagnose", "lan-0")
        change_network(node, BARE, use)
        wait_reaches(node.world.host, GUEST)
        assert all_tables(use.pod) == ["netdev netclaim-net1"], "the default guard"


@pytest.mark.skipif(
    not (pathlib.Path("/proc/sys/net/bridge").exists() and shutil.which("iptables")),
    reason="needs br_netfilter and iptables",
)
def test_forward_policy_of_the_node_and_the_rule_of_the_manual(node):
    node.host.run("sysctl", "-w", "net.bridge.bridge-nf-call-iptables=1")
    node.host.run("iptables", "-P", "FORWARD", "DROP")
    node.start_networks(PORTS)
    with Use(node, "lan-0", None) as use:
        wait_reaches(use.pod, NODE[0])
        assert not reaches(use.pod, ROUTER[0]) and "FORWARD" in node.statctl("diagnose", "lan-0")
        node.host.run(*f"iptables -I FORWARD -i {BRIDGE} -o {BRIDGE} -j ACCEPT".split())
        assert reaches(use.pod, ROUTER[0])


# --- spanning tree


@pytest.mark.parametrize("network", [BARE, PORTS], ids=["bare", "with an address"])
@pytest.mark.slow
def test_port_that_stp_blocks_is_reported_until_it_forwards(node, network):
    node.host.ip(f"link set {BRIDGE} type bridge stp_state 1 forward_delay 3000")
    node.start_networks(network)
    with Use(node, "lan-0", None) as use:
        wait_for(lambda: "STP" in str(use.claim.status), 15, lambda: use.claim.status)
        assert network_ready(use) == ("False", "RouterSilent")
        shown = node.statctl("diagnose", "lan-0")
        assert "Likely cause: the bridge runs STP" in shown, shown
        node.host.ip(f"link set {BRIDGE} type bridge stp_state 0")
        node.host.run("bridge", "link", "set", "dev", port_of(node), "state", "forwarding")
        wait_ready(use)


@pytest.mark.second_tier("ports of a bridge")
def test_dhcp_waits_for_stp(node):
    server = node.serve()
    node.host.ip(f"link set {BRIDGE} type bridge stp_state 1 forward_delay 200")
    node.start_networks(BARE | {"dhcp": True})
    with Use(node, "lan-0", None) as use:
        assert addresses_of(use.pod) == list(server.given().values())
        wait_reaches(use.pod, ROUTER[0])


# --- VLANs


@pytest.mark.in_vm
def test_vlan_is_the_only_one_of_the_port(bare_node):
    node, tagged = bare_node, "10.42.0.1"

    def vlans():
        (shown,) = json.loads(node.host.run("bridge", "-j", "vlan", "show", "dev", port_of(node)))
        return shown["vlans"]

    add_bridge(node.world, "vlan_filtering 1")
    node.host.run("bridge", "vlan", "add", "dev", UPLINK, "vid", "42")
    configure(
        node.world.peer,
        f"link add tagged link {LAN} up type vlan id 42",
        f"address add {tagged}/24 dev tagged",
    )
    wanted = [{"vlan": 42, "flags": ["PVID", "Egress Untagged"]}]
    node.start_networks(BARE | {"vlan": 42, "subnet": "10.42.0.0/24"}, PORTS | {"name": "plain"})
    with Use(node, "plain-0", None) as use:
        wait_reaches(use.pod, ROUTER[0])
    with Use(node, "lan-0", None) as use:
        assert vlans() == wanted
        wait_reaches(use.pod, tagged)
        node.host.run("bridge", "vlan", "add", "dev", port_of(node), "vid", "1", "pvid", "untagged")
        wait_for(lambda: vlans() == wanted, 20, vlans)
        wait_ready(use)
        node.host.ip(f"link set {BRIDGE} type bridge vlan_filtering 0")
        wait_lost(use, "does not filter VLANs")
        assert "UP" not in ports(node)[0]["flags"]
        node.wait_note("does not filter VLANs")
        node.host.ip(f"link set {BRIDGE} type bridge vlan_filtering 1 vlan_default_pvid 0")
        wait_ready(use)
        wait_reaches(use.pod, tagged)
    use = Use(node, "plain-0", {"interface": {"addresses": [f"{GUEST}/24"]}})
    with pytest.raises(mprpc.Error, match="the bridge has no default VLAN"), use:
        pass
    assert not ports(node)
