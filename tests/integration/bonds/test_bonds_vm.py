# SPDX-License-Identifier: Apache-2.0
"""Bonds in pods: of functions of both igb adapters, and of whole simulated adapters."""

import contextlib
import json

import pytest

import mprpc
import netclaim as nc
import sriovlib
import workloads
from adapter_node import AdapterNode, Use
from procs import wait_for
from sriovlib import device_name, ip, link_of
from world import PEER, POD_LINKS, Pod, configure, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.needs_igb]

MAC = "02:00:00:00:0b:01"
OWN = "10.8.0.5/24"
PEERS = "10.8.0.11", "10.8.0.12"  # one on each adapter
MEMBERS = "net1_0", "net1_1"


def bond(interface=None, **options):
    return {
        "podIfName": "net1",
        "bond": {"mode": "active-backup"} | options,
        "interface": {"addresses": [OWN]} | (interface or {}),
    }


def links_of(pod):
    return {link["ifname"]: link for link in json.loads(pod.ip("-d -s -j link"))}


def wait_reaches(pod, address):
    wait_for(lambda: reaches(pod, address), 20, lambda: f"{address}: {pod.ip('-d -s link')}")


@pytest.fixture(scope="module", autouse=True)
def bonding():
    workloads.load_module("bonding", "max_bonds=0")


# --- functions


@pytest.fixture(scope="module")
def ports():
    """Each has two functions."""
    for pf in sriovlib.pfs():
        sriovlib.set_count(pf, 0)
        ip("link", "set", link_of(pf), "up")
        sriovlib.set_count(pf, 2)
    functions = [address for pf in sriovlib.pfs() for address in sriovlib.vfs_of(pf)]
    wait_for(lambda: all(map(link_of, functions)), 20, "the functions' links")
    wait_for(lambda: all(map(sriovlib.has_carrier, sriovlib.pfs())), 20, "the wire")
    sriovlib.announce(functions)
    yield sriovlib.pfs()
    for pf in sriovlib.pfs():
        sriovlib.set_count(pf, 0)


class Node(AdapterNode):
    """The VM itself. The first function of each port is for the bond, the second for a peer."""

    def __init__(self, procs, rundir, world, ports):
        super().__init__(procs, rundir, world, None)
        self.functions = [[device_name(a) for a in sriovlib.vfs_of(pf)] for pf in ports]
        self.configure(nc.config({"sriov": {"enabled": True}}, [{"name": "lan", "filter": {}}]))
        self.start_statd()
        self.start_netnsd()
        self.start_manager()
        self.wait_peer("netnsd", "connected", 30)
        self.wait_ready()

    def start_manager(self):
        self.manager = self.start_sriov("--sysfs-root", "/sys")
        self.wait_peer("dmgr-sriov", "published", 30)

    def bond(self, parameters):
        return Use(self, [functions[0] for functions in self.functions], parameters)

    def peer(self, n):
        return Use(self, self.functions[n][1], {"ipv4Addr": f"{PEERS[n]}/24"})

    def traffic(self, use):
        rows = self.query("traffic")["allocations"]
        return {row["ifName"]: row for row in rows if row["claimUID"] == use.claim.uid}


def state_of_host():
    """With the ports' settings for their functions."""
    return [sriovlib.settled(link) for link in json.loads(ip("-d", "-j", "link"))]


@pytest.fixture
def node(procs, rundir, world, ports):
    """Afterwards all functions are as before."""
    before = state_of_host()
    yield Node(procs, rundir, world, ports)
    assert state_of_host() == before


@contextlib.contextmanager
def bind_again(node, use, port):
    """Unbinds the driver of the port's first function, and binds it when the loss is known."""
    address = sriovlib.vfs_of(port)[0]
    (sriovlib.PCI / address / "driver/unbind").write_text(address)
    wait_for(lambda: "DeviceLost" in str(use.claim.status), 20, node.rows)
    yield
    sriovlib.bind(address, None)
    sriovlib.announce([address])
    wait_for(lambda: "DeviceLost" not in str(use.claim.status), 30, node.rows)


def test_ping_resumes_after_the_driver_was_bound_again(procs, rundir, world, ports):
    node = Node(procs, rundir, world, ports)
    own = {"podIfName": "net1", "ipv4Addr": OWN}
    with node.peer(1), Use(node, node.functions[0][0], own) as use:
        wait_reaches(use.pod, PEERS[1])
        with bind_again(node, use, ports[0]):
            assert "net1" not in use.pod.links()
        wait_reaches(use.pod, PEERS[1])


@pytest.mark.parametrize("member", [0, 1])
def test_member_joins_again_after_its_driver_was_bound_again(procs, rundir, world, ports, member):
    node = Node(procs, rundir, world, ports)
    other = 1 - member
    with node.peer(other), node.bond(bond()) as use:
        with bind_again(node, use, ports[member]):
            wait_reaches(use.pod, PEERS[other])
            assert all(entry["networkData"]["ips"] == [OWN] for entry in use.claim.status)
        assert [links_of(use.pod)[m].get("master") for m in MEMBERS] == ["net1"] * 2
        wait_reaches(use.pod, PEERS[other])


def test_a_bond_of_two_functions(node):
    routes = {"routes": [{"destination": "10.70.0.0/16", "gateway": PEERS[1]}]}
    with node.peer(1), node.bond(bond({"mtu": 1400}) | routes) as use:
        wait_reaches(use.pod, PEERS[1])
        links = links_of(use.pod)
        assert [(links[m]["master"], links[m]["mtu"]) for m in MEMBERS] == [("net1", 1400)] * 2
        assert "dev net1 " in use.pod.ip("route get 10.70.0.1")
        for entry, member in zip(use.claim.status, MEMBERS, strict=True):
            assert entry["networkData"] == {"interfaceName": "net1", "ips": [OWN]}
            assert f"member {member} of bond net1" in entry["conditions"][1]["message"]
        counted, later = node.traffic(use), links_of(use.pod)
        for member in MEMBERS:
            low, high = (each[member]["stats64"]["tx"]["bytes"] for each in (links, later))
            assert low <= counted[member]["counters"]["txBytes"] <= high
    assert set(use.pod.links()) == POD_LINKS and "10.70." not in use.pod.ip("route")


@pytest.mark.parametrize(
    "parameters",
    [
        bond(),
        bond({"hardwareAddr": MAC}),
        bond(mode="balance-xor") | {"vf": {"trust": True}},
    ],
    ids=["own-addresses", "one-address", "trusted"],
)
def test_traffic_goes_on_while_either_port_is_down(node, ports, parameters):
    def carriers():
        """None for a member that was not read in time, as while its driver resets it."""
        return [row.get("carrier") for row in node.traffic(use).values()]

    def faulty():
        return [row["Name"] for row in node.rows(nc.DEVICES) if row.get("Faults")]

    with node.peer(0), node.peer(1), node.bond(parameters) as use:
        for down, up in (0, 1), (1, 0):
            wait_for(lambda: all(carriers()), 20, "two members with a carrier")
            ip("link", "set", link_of(ports[down]), "down")
            try:
                wait_for(lambda down=down: carriers()[down] is False, 20, "a member that is down")
                wait_reaches(use.pod, PEERS[up])
                wait_for(lambda down=down: node.functions[down][0] in faulty(), 20, "its fault")
            finally:
                ip("link", "set", link_of(ports[down]), "up")
        wait_for(lambda: all(carriers()), 20, "two members with a carrier")


def test_a_member_that_fails_at_attach(node, ports):
    use = node.bond(bond())
    use.prepare()
    ip("link", "set", link_of(ports[1]), "down")
    try:
        with pytest.raises(
            mprpc.Error, match=f"bond 'net1': adding member .*device {node.functions[1][0]}"
        ):
            use.attach()
    finally:
        ip("link", "set", link_of(ports[1]), "up")
    assert set(use.pod.links()) == POD_LINKS
    assert all(link_of(sriovlib.vfs_of(pf)[0]) for pf in ports)
    wait_for(lambda: sriovlib.has_carrier(ports[1]), 20, "the wire")
    with use:
        assert set(use.pod.links()) == {*POD_LINKS, "net1", *MEMBERS}


@pytest.mark.parametrize(
    "commands",
    [
        ["link delete net1"],
        ["link set net1 down", "link set net1 name mine alias mine mtu 1300 promisc on group 5"],
        [
            "link add link net1 name v type vlan id 5",
            "link set net1_0 nomaster",
            "link set net1_0 up",
        ],
        [
            "link add mine type bond mode balance-rr",
            f"link set mine address {MAC} mtu 1300",
            *(f"link set {member} {how}" for member in MEMBERS for how in ("down", "master mine")),
        ],
    ],
    ids=["deleted", "renamed", "taken-out", "another-bond"],
)
def test_members_return_whatever_the_pod_did(node, commands):
    with node.bond(bond()) as use:
        configure(use.pod, *commands)
        node.restart("statd")
        node.wait_peer("netnsd", "connected", 30)
        use.attach()
    assert not {"net1", *MEMBERS} & set(use.pod.links())


def test_members_return_when_the_namespace_ends(node, ports):
    use = node.bond(bond({"mtu": 1400}))
    use.prepare()
    with Pod(node.world.node) as use.pod:
        use.attach()
        node.running("statd").kill()
    wait_for(lambda: all(link_of(sriovlib.vfs_of(pf)[0]) for pf in ports), 30, "the links")
    node.start_statd()
    node.wait_peer("dmgr-sriov", "published", 30)
    node.wait_ready()
    use.unprepare()


# --- whole adapters

MODES = [
    ({"mode": "active-backup", "failOverMac": 2}, {"fail_over_mac": "follow"}),
    ({"mode": "balance-rr", "miimon": "50", "updelay": 100}, {"miimon": 50, "updelay": 100}),
    ({"mode": "broadcast", "downdelay": 200}, {"miimon": 100, "downdelay": 200}),
    ({"mode": "balance-alb", "allSlavesActive": 1}, {"all_slaves_active": 1}),
    (
        {"mode": "balance-tlb", "tlbDynamicLb": 0, "xmitHashPolicy": "layer2+3"},
        {"tlb_dynamic_lb": 0, "xmit_hash_policy": "layer2+3"},
    ),
    (
        {"mode": "802.3ad", "lacpRate": "fast", "xmitHashPolicy": "layer3+4"},
        {"ad_lacp_rate": "fast", "xmit_hash_policy": "layer3+4"},
    ),
]


def test_each_mode_over_whole_adapters(adapter_node):
    """For the modes that need it, the switch has a bond of the two ports, too."""
    node = adapter_node
    adapters = [node.simulation.add("ice", f"port{n}", 0) for n in (0, 1)]
    far = [f"far{adapter.far_index}" for adapter in adapters]
    bridge = adapters[0].bridge
    node.start({"offer": ["physicalFunctions"]})
    before = [node.link(adapter) for adapter in adapters]
    for options, settings in MODES:
        mode = options["mode"]
        has_lag = mode in ("balance-rr", "broadcast", "802.3ad")
        lag = [f"link add lag type bond mode {mode} miimon 100", f"link set lag master {bridge} up"]
        lag += [f"link set {end} {how}" for end in far for how in ("down", "master lag")]
        plain = [f"link set {end} master {bridge} up" for end in far]
        configure(node.world.peer, *(lag if has_lag else plain), "neigh flush all")
        with Use(node, [adapter.device for adapter in adapters], bond(**options)) as use:
            found = links_of(use.pod)["net1"]["linkinfo"]["info_data"]
            assert found.items() >= (settings | {"mode": mode}).items()
            wait_reaches(use.pod, PEER[0])
        if has_lag:
            configure(node.world.peer, "link delete lag")
        assert [node.link(adapter) for adapter in adapters] == before, mode
