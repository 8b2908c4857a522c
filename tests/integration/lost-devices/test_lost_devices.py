# SPDX-License-Identifier: Apache-2.0
"""The kernel takes a device from a running pod: the status says so, and the pod gets it again."""

import errno
import json
import re
import threading
from datetime import datetime

import pytest

import mprpc
import netclaim as nc
import workloads
from adapter_node import ADDRESS
from child_node import PARENT, ChildNode, link_in
from procs import patient, wait_for
from scrape import ENDPOINT, Metrics
from world import PEER, WIRE, configure, reaches, source_seen

pytestmark = pytest.mark.needs_root

LINK = {"podIfName": "net1", "vlan": 100, "interface": ADDRESS}
HEALTHY, UNHEALTHY = 1, 2
VFIO = {"driver": "vfio-pci"}
CHILD = {
    "interface": {"addresses": ["10.8.0.5/24"], "mtu": 1400, "sourceRouting": True},
    "routes": [{"destination": "172.30.0.0/16", "gateway": PEER[0]}],
    "interfaceSysctlIPv4": {"arp_ignore": "2"},
}


def condition(use, kind="NetworkReady"):
    found = [
        c for entry in use.claim.status or () for c in entry["conditions"] if c["type"] == kind
    ]
    return found[0] if found else {}


def wait_ready(use, kind="NetworkReady"):
    wait_for(lambda: condition(use, kind).get("status") == "True", 10, lambda: condition(use, kind))


def wait_lost(use, text, kind="NetworkReady"):
    def is_lost():
        now = condition(use, kind)
        return (now.get("status"), now.get("reason")) == ("False", "DeviceLost") and text in now[
            "message"
        ]

    wait_for(is_lost, 10, lambda: condition(use, kind))


def settings(pod):
    link = link_in(pod)
    return {
        "link": (link["address"], link["mtu"], "UP" in link["flags"]),
        "addresses": pod.ip("-4 -br address show net1").split()[2:],
        "routes": pod.ip("-4 route show dev net1"),
        "sysctl": pod.run("sysctl", "-n", "net.ipv4.conf.net1.arp_ignore"),
    }


def wait_health(reports, wanted):
    deadline = threading.Timer(patient(10), reports.cancel)
    deadline.start()
    try:
        return any({d["device"]["device_name"]: d["health"] for d in r} == wanted for r in reports)
    finally:
        deadline.cancel()


def kinds(node):
    return [[problem["kind"] for problem in row.get("Problems", ())] for row in node.rows()]


# --- children


@pytest.fixture
def node(procs, rundir, world):
    return ChildNode(procs, rundir, world)


def create_parent(world):
    world.cable(PARENT)
    world.node.ip(f"link set {PARENT} up")


@pytest.mark.slow
def test_parent_is_deleted_and_created_again(node, world):
    node.start(statd=ENDPOINT)
    node.start_draplugind()
    with node.kubelet() as kubelet, node.use(0, CHILD) as use, node.use(1) as other:
        kubelet.register()
        reports = kubelet.watch_health()
        wait_ready(use)
        before = settings(use.pod)
        world.node.ip(f"link delete {PARENT}")
        for each in use, other:
            wait_lost(each, f"its parent {PARENT} does not exist")
        assert "ips" not in use.claim.status[0]["networkData"]
        assert [row["State"] for row in node.rows()] == ["attaching"] * 2
        assert kinds(node) == [["lost"]] * 2
        shown = node.statctl("status")
        assert f"all 2 pods on parent {PARENT} fail: its parent {PARENT} does not exist" in shown
        assert f"{PARENT}-0 is lost" in node.statctl("allocations")
        assert Metrics().labelled("netclaim_problems") == {("lost",): 2}
        wait_for(lambda: not node.devices(), 10, "an inventory without the parent")
        assert wait_health(reports, {f"{PARENT}-0": UNHEALTHY, f"{PARENT}-1": UNHEALTHY})

        world.cable(PARENT)
        wait_lost(use, f"its parent {PARENT} is down")
        world.node.ip(f"link set {PARENT} up")
        for each in use, other:
            wait_ready(each)
        assert settings(use.pod) == before
        assert reaches(use.pod, PEER[0])
        assert use.claim.status[0]["networkData"]["ips"] == ["10.8.0.5/24"]
        assert kinds(node) == [[], []]
        assert wait_health(reports, {f"{PARENT}-{i}": HEALTHY for i in range(4)})
        reports.cancel()


def test_loss_is_seen_after_a_flood_of_reports(node, world):
    """A manager stops reading the kernel's reports for a moment if they come too fast."""
    node.start()
    with node.use(0, CHILD) as use:
        wait_ready(use)
        configure(world.node, *[f"link set {PARENT} {state}" for state in ("down", "up")] * 300)
        world.node.ip(f"link delete {PARENT}")
        wait_lost(use, f"its parent {PARENT} does not exist")
        create_parent(world)
        # a manager that has seen several of the drops rightly reports a fault for a minute
        wait_for(lambda: condition(use).get("status") == "True", 70, lambda: condition(use))
        assert reaches(use.pod, PEER[0])


@pytest.mark.parametrize("away", ["dmgr-macvlan", "netnsd", "statd"])
@pytest.mark.parametrize("returns", ["meanwhile", "afterwards"])
def test_parent_goes_while_a_daemon_is_away(node, world, away, returns):
    node.start()
    with node.use(0, CHILD) as use:
        wait_ready(use)
        before = settings(use.pod)
        node.running(away).kill()
        world.node.ip(f"link delete {PARENT}")
        if returns == "meanwhile":
            create_parent(world)
        if away == "statd":
            node.start_statd()
            node.wait_ready()
            node.wait_peer("netnsd", "connected")
            wait_lost(use, PARENT)
            try:
                use.attach()  # as nrihookd does
            except mprpc.Error:
                assert returns == "afterwards"
        elif away == "netnsd":
            wait_lost(use, "netns.socket" if returns == "meanwhile" else PARENT)
            node.start_netnsd(via=world.node.inside())
        else:
            node.wait_peer(away, "missing")
            node.start_manager()
        if returns == "afterwards":
            wait_lost(use, "does not exist")
            create_parent(world)
        wait_for(lambda: "net1" in use.pod.links(), 10, "net1")
        wait_for(lambda: node.rows()[0]["State"] == "attached", 10, node.rows)
        wait_ready(use)
        assert settings(use.pod) == before


def test_lost_device_does_not_hold_up_the_other_after_a_restart(node, world):
    world.cable("second")
    world.node.ip("link set second up")
    node.start({}, {"parentIfName": "second"})
    first, second = node.use(0), node.use("second-0", {"podIfName": "net2"})
    second.claim.object["status"]["reservedFor"] = first.claim.object["status"]["reservedFor"]
    second.claim.write()
    first.prepare()
    second.prepare()
    first.attach()
    for parent, states in (
        (PARENT, ["attaching", "attached"]),
        ("second", ["attached", "attaching"]),
    ):
        node.running("statd").kill()
        world.node.ip(f"link delete {parent}")
        node.start_statd()
        node.wait_ready()
        node.wait_peer("netnsd", "connected")
        with pytest.raises(mprpc.Error, match=f"parent {parent}"):
            first.attach()
        wait_for(lambda s=states: [row["State"] for row in node.rows()] == s, 5, node.rows)
        world.cable(parent)
        world.node.ip(f"link set {parent} up")
        wait_for(lambda: {row["State"] for row in node.rows()} == {"attached"}, 5, node.rows)


def test_repair_that_fails_says_why_and_is_tried_again(node, world):
    node.start()
    with node.use(0, CHILD) as use:
        world.node.ip(f"link delete {PARENT}")
        wait_lost(use, "does not exist")
        world.cable(PARENT)
        world.node.ip(f"link set {PARENT} mtu 1300 up")
        wait_lost(use, "interface.mtu")
        world.node.ip(f"link set {PARENT} mtu 1500")
        wait_ready(use)
        assert kinds(node) == [[]]


@pytest.mark.parametrize("has_access", [False, True], ids=["plain", "hostAccess"])
def test_parent_gets_its_address_after_the_repair(node, world, has_access):
    """As from ifup, NetworkManager or DHCP."""
    own = f"address add 10.8.0.2/24 dev {PARENT}"
    world.node.ip(own)
    node.start({"hostAccess": has_access})
    with node.use(0, {"ipv4Addr": "10.8.0.5/24"}) as use:
        world.node.ip(f"link delete {PARENT}")
        wait_lost(use, "does not exist")
        create_parent(world)
        wait_ready(use)
        world.node.ip(own)
        wait_for(lambda: "to 10.8.0.2" in use.pod.ip("rule"), 10, node.rows)
        assert source_seen(use.pod, world.node, "10.8.0.2") == use.pod.addresses[0]
        if has_access:
            wait_for(lambda: reaches(world.node, "10.8.0.5"), 10, node.rows)
            wait_for(lambda: condition(use, "Ready")["message"] == "Device is ready", 10, node.rows)


def failed_repairs(node):
    """The time of each, in seconds."""
    stamps = re.findall(r"^(\S+) .* is not repaired yet", node.running("statd").log, re.MULTILINE)
    return [datetime.fromisoformat(stamp).timestamp() for stamp in stamps]


@pytest.mark.parametrize("meets", ["a duplicate", "a kill"])
@pytest.mark.second_tier("lost devices")
def test_repair_waits_for_duplicate_address_detection(node, world, meets):
    node.start()
    with node.use(0, {"ipv6Addr": "fd00:8::5/64"}) as use:
        world.node.ip(f"link delete {PARENT}")
        wait_lost(use, "does not exist")
        if meets == "a duplicate":
            world.peer.ip(f"address add fd00:8::5/64 dev {WIRE} nodad")
            create_parent(world)
            wait_lost(use, "another host")
            # a try must not cause the next one: each asks the whole network for the address
            wait_for(lambda: len(failed_repairs(node)) >= 4, 10, "four tries")
            tries = failed_repairs(node)
            assert tries[3] - tries[0] > 0.5
            world.peer.ip(f"address del fd00:8::5/64 dev {WIRE}")
        else:
            create_parent(world)
            wait_for(lambda: "fd00:8::5/64" in node.rows()[0].get("IPs", ()), 10, node.rows)
            node.status()  # the record is written before the next call
            node.running("statd").kill()
            node.start_statd()
            node.wait_ready()
            node.wait_peer("netnsd", "connected")
            use.attach()
        wait_ready(use)


@pytest.mark.second_tier("lost devices")
def test_events_do_not_lengthen_the_pauses_of_a_repair(node, world):
    node.start()
    with node.use(0, {"ipv6Addr": "fd00:8::5/64"}) as use:
        world.peer.ip(f"address add fd00:8::5/64 dev {WIRE} nodad")
        for _ in range(8):
            world.node.ip(f"link delete {PARENT}")
            wait_lost(use, "does not exist")
            create_parent(world)
            wait_lost(use, "another host")
        wait_for(node.devices, 10, "the inventory, which is the last event")
        known = len(failed_repairs(node))
        wait_for(lambda: len(failed_repairs(node)) >= known + 2, 10, "two more tries")
        world.peer.ip(f"address del fd00:8::5/64 dev {WIRE}")
        wait_ready(use)


def test_pod_ends_without_its_device(node, world):
    node.start()
    with node.use(0, CHILD) as use:
        world.node.ip(f"link delete {PARENT}")
        wait_lost(use, "does not exist")
    assert node.rows() == []
    assert len(use.pod.ip("-4 rule").splitlines()) == 3


@pytest.mark.parametrize("change", ["down", "name other"])
def test_parent_that_stays_takes_nothing(node, world, change):
    node.start()
    with node.use(0, CHILD) as use:
        index = link_in(use.pod)["ifindex"]
        configure(world.node, f"link set {PARENT} down", f"link set {PARENT} {change}")
        wait_for(
            lambda: node.devices().get(f"{PARENT}-0", {"Faults": 1}).get("Faults"),
            10,
            "an inventory",
        )
        node.running("dmgr-macvlan").kill()
        node.wait_peer("dmgr-macvlan", "missing")
        node.start_manager()
        use.attach()  # behind all goals of the claim
        assert kinds(node) in ([[]], [["no-carrier"]]) and link_in(use.pod)["ifindex"] == index


@pytest.mark.in_vm
def test_vlan_child_has_its_routes_after_its_parent_was_down(node, world):
    node.start()
    with node.use(0, CHILD | {"vlan": 42}) as use:
        before = settings(use.pod)
        world.node.ip(f"link set {PARENT} down")
        wait_lost(use, f"its parent {PARENT} is down")
        world.node.ip(f"link set {PARENT} up")
        wait_ready(use)
        assert settings(use.pod) == before


@pytest.mark.in_vm
def test_vlan_child_has_its_routes_after_its_parent_was_down_without_statd(node, world):
    node.start()
    with node.use(0, CHILD | {"vlan": 42}) as use:
        before = settings(use.pod)
        node.kill("statd")
        configure(world.node, f"link set {PARENT} down", f"link set {PARENT} up")
        node.restart("statd")
        use.attach()
        wait_for(lambda: settings(use.pod) == before, 10, lambda: settings(use.pod))


@pytest.mark.in_vm
def test_vlan_child_without_settings_gets_the_mtu_that_rose_while_its_parent_was_down(node, world):
    node.start()
    with node.use(0, {"vlan": 42}) as use:
        world.node.ip(f"link set {PARENT} down")
        wait_lost(use, f"its parent {PARENT} is down")
        configure(world.node, f"link set {PARENT} mtu 9000", f"link set {PARENT} up")
        wait_ready(use)
        wait_for(lambda: link_in(use.pod)["mtu"] == 9000, 10, "the parent's MTU")


@pytest.mark.in_vm
@pytest.mark.parametrize("kind", ["MACVLAN", "IPVLAN"])
def test_ping_resumes_after_the_parent_bond_was_created_again(node, world, kind):
    def ifup():
        bond = "link add bond0 type bond mode active-backup", f"link set {PARENT} down"
        configure(world.node, *bond, f"link set {PARENT} master bond0", "link set bond0 up")

    workloads.load_module("bonding", "max_bonds=0")
    ifup()
    node.start({"parentIfName": "bond0"})
    with node.use("bond0-0", {"interface": {"type": kind, "addresses": ["10.8.0.5/24"]}}) as use:
        assert reaches(use.pod, PEER[0])
        world.node.ip("link delete bond0")
        wait_lost(use, "its parent bond0 does not exist")
        ifup()
        wait_for(lambda: reaches(use.pod, PEER[0]), 20, node.rows)
        wait_ready(use)


def test_host_access_that_ends_is_reported(node, world):
    world.node.ip(f"address add 10.8.0.2/24 dev {PARENT}")
    node.start({"hostAccess": True})
    with node.use(0, CHILD) as use:
        world.node.ip("route add 172.31.0.0/16 via 10.8.0.5 dev lan onlink")
        wait_for(lambda: condition(use, "Ready").get("reason") == "Impaired", 10, node.rows)
        assert "it is a gateway of the node" in condition(use, "Ready")["message"]
        world.node.ip("route del 172.31.0.0/16")
        wait_for(lambda: condition(use, "Ready")["reason"] == "Ready", 10, node.rows)


def test_row_of_a_deleted_claim_is_freed_when_its_sandbox_has_ended(node):
    """As after `kubeadm reset`: no kubelet will unprepare it."""
    node.start(statd=["--status-delay=0"])
    ended, running, starting = node.use(0), node.use(1), node.use(2)
    for use in ended, running, starting:
        use.prepare()
    for use in ended, running:
        use.attach()
        wait_ready(use)
    for use in ended, running, starting:
        use.claim.path.unlink()
    ended.detach()
    wait_for(lambda: len(node.rows()) == 2, 10, node.rows)
    assert {row["DeviceName"] for row in node.rows()} == {f"{PARENT}-1", f"{PARENT}-2"}


# --- functions


def faults(node, cable):
    """None: the device is not listed."""
    rows = {row["Name"]: row.get("Faults", []) for row in node.rows(nc.DEVICES)}
    return rows.get(cable.device)


def create(node, adapter, group=None):
    with node.simulation.lock:
        function = adapter.add_function()
        if group:
            node.simulation.tree.set_group(function.address, group)
        function.make_link()
    return function


def test_function_is_removed_and_created_again(adapter_node):
    node = adapter_node
    adapter = node.simulation.add("ice", "port0", 1)
    (function,) = adapter.functions
    node.start()
    with node.use(function, LINK) as use:
        adapter.remove_function(function)
        wait_lost(use, "there is no virtual function")
        new = create(node, adapter)
        wait_ready(use)
        assert new.port.vlan[0] == 100
        assert ADDRESS["addresses"][0] in use.pod.ip("address show net1")
    assert new.port.vlan[0] == 0


def test_functions_return_when_their_port_has_lost_them(adapter_node):
    """As after a reload of the PF's driver. Nobody restarts dmgr-sriov."""
    node = adapter_node
    adapter = node.simulation.add("ice", "port0")
    node.start(ifaces=[{"ifName": "port0", "vfCount": 1}])
    wait_for(lambda: node.rows(nc.DEVICES), 15, "the function")
    (function,) = adapter.functions
    with node.use(function, LINK) as use:
        adapter.reload()
        wait_for(lambda: "net1" in use.pod.ip("-4 address"), 15, "the pod's new interface")
        wait_ready(use)
        (new,) = adapter.functions
        assert new is not function and new.port.vlan[0] == 100


def test_functions_beyond_the_configured_number_return(adapter_node):
    node = adapter_node
    adapter = node.simulation.add("ice", "port0", 3)
    node.start(ifaces=[{"ifName": "port0", "vfCount": 1, "anyCount": True}])
    with node.use(adapter.functions[2], LINK) as use:
        adapter.reload()
        wait_for(lambda: "net1" in use.pod.ip("-4 address"), 15, "the pod's new interface")
        wait_ready(use)
        assert [function.port.vlan[0] for function in adapter.functions] == [0, 0, 100]


def test_driver_is_bound_again(adapter_node):
    """As when its module is loaded again. The new link is on the host, and the sandbox runs."""
    node = adapter_node
    function, _ = node.simulation.add("ice", "port0", 2).functions
    node.start()
    with node.use(function, LINK | {"interface": ADDRESS | {"sourceRouting": True}}) as use:
        rules = len(use.pod.ip("rule").splitlines())
        function.bind(None)
        wait_lost(use, "driver")
        function.bind("iavf")
        with node.simulation.lock:
            function.make_link()
        wait_ready(use)
        assert ADDRESS["addresses"][0] in use.pod.ip("address show net1")
        assert len(use.pod.ip("rule").splitlines()) == rules


@pytest.mark.parametrize("parameters", [LINK, {"podIfName": "net1"}], ids=["VLAN", "plain"])
def test_attach_without_a_driver_has_an_answer(adapter_node, parameters):
    """nrihookd repeats an attach that is unavailable every 20 ms."""
    node = adapter_node
    function, _ = node.simulation.add("ice", "port0", 2).functions
    node.start()
    with node.use(function, parameters) as use:
        function.bind(None)
        wait_lost(use, "driver")
        with pytest.raises(mprpc.Error, match="no driver") as refusal:
            use.attach()
        function.bind("iavf")
        with node.simulation.lock:
            function.make_link()
        wait_ready(use)
    assert refusal.value.code == "busy"


@pytest.mark.parametrize("how", ["bridge", "default route"])
def test_link_that_the_node_has_begun_to_use_stays_there(adapter_node, how):
    node, host = adapter_node, adapter_node.world.node
    nic = node.simulation.add("ice", "lan1")
    node.simulation.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
    node.start(nics=["lan1"])
    with node.use(nic, {"podIfName": "net1", "interface": ADDRESS}) as use:
        node.manager.kill()
        with node.simulation.lock:
            nic.unplug()
            nic.plug("lan1")
        begin, end = {
            "bridge": (["link add br0 up type bridge", "link set lan1 master br0"], "link del br0"),
            "default route": (
                ["route add default dev lan1 metric 9"],
                "route del default dev lan1",
            ),
        }[how]
        configure(host, "link set lan1 up", *begin)
        node.wait_peer("dmgr-sriov", "missing")
        node.start_manager()
        wait_lost(use, "the node uses it")
        assert "UP" in host.links()["lan1"]["flags"]
        host.ip(end)
        wait_ready(use)


def test_function_on_vfio_gets_its_port_settings_again(adapter_node):
    """The administrator's driverctl binds a new function at once."""
    node = adapter_node
    adapter = node.simulation.add("ice", "port0", 1)
    (function,) = adapter.functions
    function.bind("vfio-pci")
    node.start()
    with node.use(function, {"vf": {"maxTxRate": 100, "mac": "02:00:00:00:00:42"}}):
        wanted = function.port.rates, function.port.mac
        node.manager.kill()
        adapter.remove_function(function)
        new = create(node, adapter)
        new.bind("vfio-pci")
        node.wait_peer("dmgr-sriov", "missing")
        node.start_manager()
        wait_for(lambda: (new.port.rates, new.port.mac) == wanted, 10, node.rows)


def test_link_on_the_host_ends_no_sandbox(adapter_node):
    """After a restart statd has no namespace, and only the runtime knows whether the pod runs."""
    node = adapter_node
    function, _ = node.simulation.add("ice", "port0", 2).functions
    node.start()
    with node.use(function, LINK) as use:
        node.running("statd").kill()
        function.bind(None)
        function.bind("iavf")
        with node.simulation.lock:
            function.make_link()
        node.start_statd()
        node.wait_ready()
        node.wait_peer("netnsd", "connected")
        wait_lost(use, "its link is on the host")
        assert node.rows()[0]["SandboxID"] == use.sandbox["sandboxID"]
        use.attach()
        wait_ready(use)


@pytest.mark.slow
def test_whole_nic_in_a_pod_loses_its_carrier(adapter_node):
    node = adapter_node
    nic = node.simulation.add("ice", "lan1")
    node.simulation.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
    node.start(nics=["lan1"])
    with node.use(nic, {"podIfName": "net1", "interface": ADDRESS}):
        node.restart("dmgr-sriov")
        configure(node.simulation.wire, f"link set far{nic.far_index} down")
        (fault,) = wait_for(lambda: faults(node, nic), 15, "the fault no-carrier")
        assert fault["fault"] == "no-carrier"


@pytest.mark.slow
def test_diagnose_names_the_cable_of_a_function_on_vfio(adapter_node):
    node = adapter_node
    adapter = node.simulation.add("ice", "port0", 2)
    plain, forced = adapter.functions
    node.world.node.ip("link set port0 up")
    node.start({"allowedDrivers": ["vfio-pci"]})

    def link_of(function):
        done = node.run_statctl("-o", "json", "diagnose", function.device)
        (check,) = json.loads(done.stdout)["devices"][0]["checks"]
        return done.returncode, check["result"], "port0 has no carrier" in check["message"]

    with node.use(plain, VFIO), node.use(forced, VFIO | {"vf": {"linkState": "enable"}}):
        assert link_of(plain) == (0, "not-checked", False)
        configure(node.simulation.wire, f"link set far{adapter.far_index} down")
        wait_for(lambda: faults(node, plain), 30, "the fault no-carrier")
        assert link_of(plain) == (4, "bad", True)
        assert link_of(forced) == (0, "not-checked", True)
        configure(node.simulation.wire, f"link set far{adapter.far_index} up")
        wait_for(lambda: not faults(node, plain), 30, "the end of the fault")
        assert link_of(plain) == (0, "not-checked", False)


def test_device_files_follow_the_function(adapter_node):
    """The kernel gives the lowest free number to the next IOMMU group. The kubelet restarts a
    container with the claim's CDI devices, and does not prepare the claim again."""
    node = adapter_node

    def groups_of(use):
        specs = [json.loads(p.read_text()) for p in node.cdi_dir.glob(f"*{use.claim.uid}*.json")]
        edits = [device["containerEdits"] for spec in specs for device in spec["devices"]]
        return {n["path"] for e in edits for n in e.get("deviceNodes", ())} - {"/dev/vfio/vfio"}

    first_port = node.simulation.add("ice", "port0", 1)
    (function,) = first_port.functions
    second_port = node.simulation.add("ice", "port1")
    node.start({"allowedDrivers": ["vfio-pci"]})
    node.start_draplugind("--sysfs-root", node.simulation.tree.path)
    with node.kubelet() as kubelet:
        kubelet.register()
        first = node.use(function, VFIO | {"vlan": 100})
        node.simulation.vfio.pinned.add(0)  # so that the second claim finds a free minor number
        assert "error" not in kubelet.prepare([first.claim.ref])[first.claim.uid]
        node.simulation.vfio.pinned.clear()
        first_port.remove_function(function)
        other = create(node, second_port, function.group)
        wait_for(lambda: faults(node, other) is not None, 10, "an inventory with the function")
        second = node.use(other, VFIO | {"vlan": 200})
        assert "error" not in kubelet.prepare([second.claim.ref])[second.claim.uid]
        assert (groups_of(first), groups_of(second)) == (set(), {f"/dev/vfio/{function.group}"})
        wait_lost(first, "there is no virtual function", "Ready")

        again = create(node, first_port, 77)
        wait_for(lambda: groups_of(first) == {"/dev/vfio/77"}, 10, node.rows)
        assert (again.driver, again.port.vlan[0]) == ("vfio-pci", 100)
        wait_for(lambda: condition(first, "Ready")["reason"] == "RestartNeeded", 10, node.rows)


@pytest.mark.parametrize("failures", [1, 1000], ids=["once", "for a while"])
def test_free_that_fails_half_way(adapter_node, monkeypatch, failures):
    """The adapter takes the VLAN back, and fails at the next request."""
    node = adapter_node
    function, _ = node.simulation.add("ice", "port0", 2).functions
    node.start({"allowedDrivers": ["vfio-pci"]})
    use = node.use(function, VFIO | {"vlan": 100, "vf": {"spoofChk": False}})
    use.prepare()
    driver, left = function.adapter.driver, iter(range(failures))
    check = driver.check

    def fail(function, what, value):
        is_refused = what == "spoof_check" and next(left, None) is not None
        return errno.EIO if is_refused else check(function, what, value)

    with monkeypatch.context() as patch:
        patch.setattr(driver, "check", fail)
        with pytest.raises(mprpc.Error):
            use.unprepare()
        for row in node.rows():
            assert row["State"] == "releasing" or function.port.vlan[0] == 100
    use.prepare()  # the kubelet needs the claim for another pod
    found = node.rows()[0]["State"], function.driver, function.port.vlan[0]
    use.unprepare()
    assert found == ("prepared", "vfio-pci", 100)
