# SPDX-License-Identifier: Apache-2.0
"""No claim changes an interface of the node or takes its VLAN, and no two get one adapter."""

import json
import subprocess
import uuid

import pytest

import mprpc
import netclaim as nc
import workloads
from adapter_node import Use
from child_node import PARENT, ChildNode, link_in
from procs import BUILD, wait_for
from world import PEER, WIRE, configure, reaches

pytestmark = pytest.mark.needs_root

IN_VLAN = "10.9.0.1"  # the peer in VLAN 7
PRIVATE_L3 = {"interface": {"ipvlan": {"mode": "L3", "flag": "Private"}}}


@pytest.fixture
def node(procs, rundir, world):
    return ChildNode(procs, rundir, world)


def refused(step, message):
    with pytest.raises(mprpc.Error, match=message):
        step()


# --- VLANs


def put_peer_in_vlan(world):
    configure(
        world.peer,
        f"link add link {WIRE} name v7 up type vlan id 7",
        f"address add {IN_VLAN}/24 dev v7",
    )


def use_vlan(world, lower):
    configure(
        world.node,
        f"link add link {lower} name own7 up type vlan id 7",
        "address add 10.9.0.2/24 dev own7",
    )


def test_port_of_a_bridge_has_no_vlan_children(node):
    """It becomes a port between a prepare and the attach."""
    node.start({"type": "vlan"})
    use = node.use(0, {"vlan": 7})
    use.prepare()
    configure(node.world.node, "link add br0 up type bridge", f"link set {PARENT} master br0")
    refused(use.attach, "parent lan: is a port of 'br0': make that the parent")
    refused(node.use(1, {"vlan": 8}).prepare, "is a port of 'br0'|is not in the inventory")
    node.wait_note(f"gets no frames of VLAN 7 while the pod of claim {use.claim.uid} runs")
    assert not node.devices()


@pytest.mark.in_vm
def test_vlan_of_the_node_above_a_bridge(node):
    """The bridge has the other VLANs for claims."""
    world = node.world
    configure(world.node, "link add br0 up type bridge", f"link set {PARENT} master br0")
    use_vlan(world, "br0")
    put_peer_in_vlan(world)
    node.start({"type": "vlan"}, {"parentIfName": "br0", "type": "vlan"})
    refused(node.use(0, {"vlan": 7}).prepare, "not in the inventory")
    refused(node.use("br0-0", {"vlan": 7}).prepare, "VLAN 7 exists already .interface 'own7'")
    with node.use("br0-1", {"vlan": 8}):
        wait_for(lambda: reaches(world.node, IN_VLAN), 10, "the VLAN")


@pytest.mark.in_vm
def test_vlan_of_the_node_above_its_macvlan(node):
    world = node.world
    put_peer_in_vlan(world)
    node.start()
    early = node.use(0, {"vlan": 7})
    early.prepare()
    world.node.ip(f"link add link {PARENT} name own up type macvlan mode bridge")
    use_vlan(world, "own")
    refused(early.attach, "VLAN 7 exists already .interface 'own7' of the node")
    early.unprepare()
    refused(node.use(1, {"vlan": 7}).prepare, "interface 'own7' of the node")
    wait_for(lambda: reaches(world.node, IN_VLAN), 10, "the VLAN")


@pytest.mark.in_vm
@pytest.mark.second_tier("the node keeps its links")
def test_segments_with_vlans_and_bonds():
    workloads.load_module("bonding", "max_bonds=0")
    subprocess.run([BUILD / "tests/unit/test_segment", "all"], check=True)


# --- ipvlan


def ipvlan_of(namespace, name):
    return link_in(namespace, name)["linkinfo"]["info_data"]


@pytest.mark.in_vm
@pytest.mark.parametrize("where", ["of the node", "in another network namespace"])
def test_ipvlan_interface_of_another_program(node, where):
    """It appears between a prepare and the attach. A claim that chooses nothing follows it."""
    world = node.world
    owner = world.node if where == "of the node" else world.pod()
    node.start()
    early = node.use(0, PRIVATE_L3)
    early.prepare()
    world.node.ip(f"link add link {PARENT} name own netns {owner.path} type ipvlan mode l2 vepa")
    before = ipvlan_of(owner, "own")
    message = f"must have the mode l2 and the flag VEPA .interface 'own' {where}"
    refused(early.attach, message)
    early.unprepare()
    refused(node.use(1, PRIVATE_L3).prepare, message)
    with node.use(2, {"interface": {"type": "IPVLAN", "addresses": ["10.8.0.5/24"]}}) as use:
        assert reaches(use.pod, PEER[0])
    assert ipvlan_of(owner, "own") == before


@pytest.mark.in_vm
def test_parent_that_is_an_ipvlan_interface(node):
    host = node.world.node
    host.ip(f"link add link {PARENT} name own up type ipvlan mode l3s")
    node.start({"parentIfName": "own", "type": "ipvlan"})
    refused(node.use("own-0", PRIVATE_L3).prepare, "must have the mode l3s")
    with node.use("own-1") as use:
        assert ipvlan_of(use.pod, "net1")["mode"] == "l3s"
        assert not nc.note(node.rows()[0])
    assert ipvlan_of(host, "own")["mode"] == "l3s"


# --- receive queues and whole functions

PORT, FUNCTION, SIBLING = "0000:3b:00.0", "0000:3b:02.0", "0000:3b:02.1"
PF, VF, OTHER_VF = "0000-3b-00-0", "0000-3b-02-0", "0000-3b-02-1"


class QueuesAndFunctions(ChildNode):
    """The node has the physical function port0, with the virtual functions vf0 and vf1."""

    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world)
        for name in ("port0", "vf0", "vf1"):
            world.node.ip(f"link add {name} up numrxqueues 4 type veth peer name far-{name}")
            world.node.ip(f"link set far-{name} up")
        self.tree.pf(PORT, "port0", total=8, numvfs=2)
        self.tree.vf(PORT, 0, FUNCTION, "vf0")
        self.tree.vf(PORT, 1, SIBLING, "vf1")

    def start_all(self, queues_of):
        managers = {
            "sriov": {"enabled": True},
            "rxQueue": {"enabled": True, "ifaces": [{"ifName": queues_of}]},
        }
        pool = {"name": "all", "filter": {}, "offer": ["virtualFunctions", "physicalFunctions"]}
        self.configure(nc.config(managers, [pool]))
        self.start_daemons()

    def wait_offered(self, *names):
        wait_for(lambda: set(self.offered()) == set(names), 10, self.devices)


def note_of(node, name):
    return next(row.get("Note") for row in node.rows(nc.DEVICES) if row["Name"] == name)


def use_queue(node, name):
    use = Use(node, name, {})
    share = nc.result(name, share=str(uuid.uuid4()), capacity={"rxQueues": "1"})
    use.claim.object["status"]["allocation"]["devices"]["results"] = [share]
    use.claim.write()
    return use


@pytest.mark.parametrize(
    ("queues_of", "withheld", "free"),
    [("port0", [PF], [VF, OTHER_VF]), ("vf0", [PF, VF], [OTHER_VF])],
)
def test_function_whose_queues_are_offered(procs, rundir, world, queues_of, withheld, free):
    node = QueuesAndFunctions(procs, rundir, world)
    node.start_all(queues_of)
    node.wait_offered(queues_of, *free)
    use_queue(node, queues_of).prepare()
    for name in withheld:
        message = f"stays on the host, for its child {queues_of}"
        assert message in note_of(node, name)
        refused(Use(node, name, {}).prepare, message)
    Use(node, OTHER_VF, {}).prepare()


@pytest.mark.parametrize("held", ["nic", "port of the function"])
def test_queues_of_a_function_that_a_claim_has(adapter_node, held):
    """The claim is prepared before the queues are configured, and its link is still on the host."""
    node, simulation = adapter_node, adapter_node.simulation
    whole = simulation.add("ice", "lan1", 0 if held == "nic" else 1)
    if held == "nic":
        simulation.tree.set(whole.address, sriov_totalvfs=None, sriov_numvfs=None)
        simulation.tree.bind(whole.address, "e1000e")
    name = "lan1" if held == "nic" else whole.functions[0].name
    node.world.node.ip(f"link set {name} up")
    if "RX:\t\t1\n" in node.world.node.run("ethtool", "-l", name).partition("Current")[0]:
        pytest.skip("with one processor a veth has one queue")
    node.world.node.run("ethtool", "-L", name, "rx", "2")
    pool = {"filter": {}, "offer": ["virtualFunctions", "physicalFunctions"]}
    node.start(pool, **({"nics": ["lan*"]} if held == "nic" else {}))
    first = node.use(whole, {"podIfName": "net1"})
    first.prepare()
    node.world.node.ip(f"link set {name} up")
    config = json.loads(node.config_path.read_text())
    queues = {"enabled": True, "ifaces": [{"ifName": name}]}
    config["spec"]["deviceManagerConfigs"]["rxQueue"] = queues
    node.configure(config)
    node.start_rxqueue("--sysfs-root", simulation.tree.path, via=node.world.node.inside())
    node.restart("statd")
    node.wait_peer("dmgr-rxqueue", "published", 30)
    node.wait_peer("netnsd", "connected", 30)
    refused(use_queue(node, name).prepare, f"cannot be used beside {whole.device}")
    note = f"device is a part of {whole.device}, which a claim has"
    wait_for(lambda: note_of(node, name) == note, 10, note)
    assert name not in node.offered()
    first.unprepare()
    wait_for(lambda: name in node.offered(), 10, "the queues")
    use_queue(node, name).prepare()
    refused(node.use(whole).prepare, f"stays on the host, for its child {name}")
