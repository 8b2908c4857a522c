# SPDX-License-Identifier: Apache-2.0
"""The shipped dmgr-sriov on simulated adapters of each driver family: lib/adapter_drivers.py."""

import json
import subprocess
from errno import EOPNOTSUPP

import pytest

import mprpc
from adapter_drivers import AUTO, DOT1AD, DOT1Q, DRIVERS, NO_MAC
from adapter_node import ADDRESS, PEER
from procs import BUILD, patient, wait_for
from world import reaches

pytestmark = pytest.mark.needs_root

MAC, OTHER_MAC = "02:00:00:00:0f:01", "02:00:00:00:0f:99"
SWITCHDEV = "mlx5-switchdev"
WITH_VLANS = [name for name in DRIVERS if name != SWITCHDEV]
SEEDS = {"vlan": 1001, "podIfName": "sriov0", "interfaceSysctlIPv4": {"arp_filter": "1"}}
EVERY_OPTION = {
    "vlan": 1001,
    "qos": 3,
    "vlanProto": "802.1ad",
    "mac": MAC,
    "spoofChk": True,
    "trust": True,
    "linkState": "enable",
    "minTxRate": 100,
    "maxTxRate": 1000,
}
# the options of these that each driver refuses
REFUSED = {
    "mlx5": {"vlanProto"},
    SWITCHDEV: {"vlan", "vlanProto", "spoofChk", "trust", "linkState"},
    "ice": set(),
    "iavf-6.1": set(),
    "i40e": {"vlanProto", "minTxRate"},
    "ixgbe": {"vlanProto", "minTxRate", "linkState"},
    "bnxt": set(),
}


def raw(mac):
    return bytes.fromhex(mac.replace(":", ""))


@pytest.fixture
def node(adapter_node):
    return adapter_node


def start(node, driver, count=2, **more):
    """Returns the adapter's last function, which is up as a network manager leaves it."""
    function = node.simulation.add(driver, "port0", count).functions[-1]
    node.world.node.ip(f"link set {function.name} up")
    node.start(**more)
    return function


def snapshot(node, function):
    features = node.world.node.run("ethtool", "-k", function.name)
    return function.port.copy(), node.link(function), features


def assert_as_before(node, function, before):
    assert snapshot(node, function) == before
    assert "Z error " not in node.manager.log
    assert "could not be restored" not in node.manager.log


def refusal_of(action):
    with pytest.raises(mprpc.Error) as refusal:
        action()
    return refusal.value


def assert_reaches_peer(use):
    wait_for(lambda: reaches(use.pod, PEER), 5, "an answer of the peer")


# --- a claim's life


@pytest.mark.parametrize("driver", WITH_VLANS)
def test_the_seeds_claim(node, driver):
    function = start(node, driver)
    before = snapshot(node, function)
    node.put_peer(1001)
    use = node.use(function, SEEDS | {"interface": ADDRESS})
    use.prepare()
    assert not node.link(function)["up"], "the node is a host in the claim's VLAN"
    for _ in range(2):
        use.attach()
        assert_reaches_peer(use)
        assert use.pod.sysctl("ipv4/conf/sriov0/arp_filter") == "1"
        use.detach()
        assert function.port.vlan[0] == 1001
        assert not node.link(function)["up"]
    use.unprepare()
    assert_as_before(node, function, before)


@pytest.mark.parametrize("driver", DRIVERS)
def test_every_vf_option(node, driver):
    """Each refusal is final and names its option; without those the claim works."""
    function = start(node, driver)
    before = snapshot(node, function)
    options = dict(EVERY_OPTION)
    for _ in REFUSED[driver]:
        refusal = refusal_of(node.use(function, {"vf": options}).prepare)
        assert refusal.code == "invalid", refusal
        (named,) = (o for o in options if f" {o}: " in str(refusal).replace("vf.", ""))
        assert named in REFUSED[driver], refusal
        assert driver != SWITCHDEV or named == "vlanProto" or "switchdev mode" in str(refusal)
        assert_as_before(node, function, before)
        del options[named]
        if named == "vlan":
            del options["qos"]
    node.put_peer(options.get("vlan", 0))
    with node.use(function, {"vf": options, "podIfName": "net1", "interface": ADDRESS}) as use:
        port, protocol = function.port, DOT1AD if "vlanProto" in options else DOT1Q
        assert port.vlan == (options.get("vlan", 0), options.get("qos", 0), protocol)
        assert port.rates == (options.get("minTxRate", 0), 1000)
        assert (port.trust, port.link_state) == ("trust" in options, "linkState" in options)
        assert (port.mac, use.pod.links()["net1"]["address"]) == (raw(MAC), MAC)
        assert_reaches_peer(use)
    assert_as_before(node, function, before)


def hide_link_state(driver):
    """As ixgbe_ndo_get_vf_config() in about Linux 5.18 to 6.7."""

    def get(function):
        yield from ()
        return function.port.copy(link_state=AUTO)

    driver.get = get


@pytest.mark.parametrize("refused", ["linkState", "trust"])
def test_setting_that_is_applied_and_not_reported_is_undone(node, refused):
    function = start(node, "ixgbe")
    driver = function.adapter.driver
    hide_link_state(driver)
    if refused == "trust":  # which is written after the link state
        driver.check = lambda f, what, value: EOPNOTSUPP if what == "trust" else 0
    before = snapshot(node, function)
    use = node.use(function, {"vf": {"linkState": "disable", "trust": True}})
    assert f"vf.{refused}: " in str(refusal_of(use.prepare))
    assert_as_before(node, function, before)


@pytest.mark.parametrize("driver", DRIVERS)
def test_ethtool_after_the_port(node, driver):
    function = start(node, driver)
    before = snapshot(node, function)
    parameters = {"podIfName": "net1", "ethtool": {"features": {"tso": False}}}
    parameters |= {"vf": {"mac": MAC}} if driver == SWITCHDEV else {"vlan": 1001}
    with node.use(function, parameters) as use:
        assert "tcp-segmentation-offload: off" in use.pod.run("ethtool", "-k", "net1")
    assert_as_before(node, function, before)


def test_rss_stays_symmetric(node):
    function = start(node, "mlx5")
    with node.use(function, {"ethtool": {"rss": {"equal": 1}}}):
        assert function.rss_xfrm == 2


def test_whole_port_returns_before_its_wire_is_up(node):
    adapter = start(node, "mlx5", pool={"offer": ["physicalFunctions"]}).adapter
    with node.use(adapter, {"podIfName": "net1"}):
        adapter.has_trained = False
    assert "could not be restored" not in node.manager.log


def test_spoof_checks_are_restored_after_a_whole_port(node):
    adapter = start(node, "mlx5", pool={"offer": ["physicalFunctions"]}).adapter
    first, second = adapter.functions
    first.port.spoof_check = 1
    with node.use(adapter, {"podIfName": "net1"}):
        first.port.spoof_check, second.port.spoof_check = 0, 1  # as root in the pod can
    assert (first.port.spoof_check, second.port.spoof_check) == (1, 0)


def test_driver_without_settings_for_its_functions(node):
    function = start(node, "mlx5")
    function.adapter.driver.has_ports = False
    refusal = refusal_of(node.use(function, {"vlan": 1001}).prepare)
    assert "has no settings for its virtual functions" in str(refusal)
    with node.use(function, {"podIfName": "net1", "interface": {"hardwareAddr": MAC}}) as use:
        assert use.pod.links()["net1"]["address"] == MAC


def test_a_prepare_does_not_read_every_function(node):
    function = start(node, SWITCHDEV, count=8)
    paths, adapter = node.simulation.kernel.paths, function.adapter
    others = {
        name
        for f in adapter.functions[:-1]
        for name in (f.address, f.representor, f"virtfn{f.index}")
    }
    wait_for(lambda: len(node.offered()) == 8, 10, "the functions")
    paths.clear()
    node.use(function, {"podIfName": "net1"}).prepare()
    assert paths and not others & {part for path in paths for part in path.split("/")}
    assert adapter.listings == 0


# --- resets of the adapter


@pytest.mark.parametrize("driver", ["mlx5", "ice", "i40e", "bnxt"])
@pytest.mark.slow
def test_nothing_is_freed_while_the_adapter_resets(node, driver):
    function = start(node, driver, count=1)
    before = snapshot(node, function)
    use = node.use(function, {"vf": {"trust": True, "spoofChk": False}})
    use.prepare()
    function.adapter.reset(3600)
    refusal = refusal_of(use.unprepare)
    # bnxt accepts the request and does nothing
    assert refusal.code == "busy" or "vf.trust: the adapter has accepted 0" in str(refusal)
    assert node.rows()
    function.adapter.reset(0)
    use.unprepare()
    assert_as_before(node, function, before)


def test_nothing_is_recorded_while_the_adapter_resets(node):
    function = start(node, "i40e", count=1)
    function.port.vlan = (7, 0, DOT1Q)  # the administrator's
    use = node.use(function, {"vlan": 1001})
    function.adapter.reset(3600)
    assert refusal_of(use.prepare).code == "busy"
    function.adapter.reset(0)
    use.prepare()
    use.unprepare()
    assert function.port.vlan[0] == 7


@pytest.mark.parametrize("driver", ["mlx5", "ice", "i40e", "iavf-6.1", "bnxt"])
def test_a_short_reset_before_each_step_is_waited_for(node, driver):
    function = start(node, driver, count=1)
    before = snapshot(node, function)
    use = node.use(function, {"vlan": 1001, "vf": {"trust": True}, "podIfName": "net1"})
    for step in (use.prepare, use.attach, use.detach, use.unprepare):
        function.adapter.reset(0.9 if step == use.unprepare else 0.3)
        step()
    assert_as_before(node, function, before)


def test_a_start_during_a_short_reset_finds_no_pci_error(node):
    start(node, "mlx5").adapter.reset(1)
    node.manager.kill()
    node.wait_peer("dmgr-sriov", "missing")
    node.start_manager()
    assert "pci-error" not in node.statctl("-o", "wide", "devices")


@pytest.mark.slow
def test_a_reset_of_a_function_that_ends_late_counts(node):
    function = start(node, "ice", count=1, resetFunctions=True)
    function.adapter.probe_seconds = 5.5  # dmgr-sriov waits for 5
    use = node.use(function, {"vlan": 1001})
    use.prepare()
    assert refusal_of(use.unprepare).code == "busy"
    wait_for(lambda: function.name, 10, "its new link")
    use.unprepare()
    assert (function.resets, function.port.vlan[0], node.link(function)["up"]) == (1, 0, True)


# --- the MAC address


def set_by_the_administrator(function, mac):
    with function.simulation.lock:
        function.port.mac, function.port.is_locked = raw(mac), True
        function.take_mac(raw(mac))


@pytest.mark.parametrize("driver", DRIVERS)
def test_hardware_address_where_the_port_has_one(node, driver):
    function = node.simulation.add(driver, "port0", 1).functions[0]
    set_by_the_administrator(function, OTHER_MAC)
    node.start()
    node.put_peer(0)
    before = snapshot(node, function)
    with node.use(function, {"interface": ADDRESS | {"hardwareAddr": MAC.upper()}}) as use:
        assert_reaches_peer(use)
        assert MAC in node.world.peer.ip("neighbor")
        assert (function.port.mac, function.port.is_locked) == (raw(MAC), True)
    assert_as_before(node, function, before)


def test_spoof_check_on_a_port_without_an_address(node):
    function = start(node, "mlx5")
    node.put_peer(0)
    with node.use(function, {"vf": {"spoofChk": True}, "interface": ADDRESS}) as use:
        assert function.port.spoof_check
        assert_reaches_peer(use)
    assert (function.port.mac, function.port.spoof_check) == (NO_MAC, 0)


@pytest.mark.parametrize(
    "parameters", [{"vf": {"mac": MAC}}, {"interface": {"hardwareAddr": MAC}}, {}], ids=json.dumps
)
def test_address_of_a_function_for_user_space(node, parameters):
    function = node.simulation.add("ice", "port0", 1).functions[0]
    function.bind("vfio-pci")
    node.start()
    before = function.port.mac
    use = node.use(function, parameters)
    use.prepare()
    assert function.port.mac == (raw(MAC) if parameters else before)
    function.port.mac = raw(OTHER_MAC)  # as the pod's own driver can
    use.unprepare()
    assert function.port.mac == before


def test_two_addresses_are_refused(node):
    use = node.use(
        start(node, "ice"), {"vf": {"mac": MAC}, "interface": {"hardwareAddr": OTHER_MAC}}
    )
    assert "a function has one address" in str(refusal_of(use.prepare))


# --- creating functions


def test_claims_are_served_while_another_adapter_creates_functions(node):
    slow = node.simulation.add("mlx5", "port1")
    slow.driver.function_seconds = 3600
    function = start(node, "ixgbe", ifaces=[{"ifName": "port1", "vfCount": 2}])
    node.wait_note("is still creating 2 virtual functions")
    node.manager.kill()  # the next one finds another process's write
    node.wait_peer("dmgr-sriov", "missing")
    node.start_manager()
    with node.use(function, SEEDS):
        assert slow.is_creating
    slow.driver.function_seconds = 0
    wait_for(lambda: len(node.offered()) == 4, 10, "the new functions")


def test_functions_that_come_late_are_offered(node):
    slow = node.simulation.add("ice", "port1")
    slow.driver.function_seconds = 0.5
    start(node, "ixgbe", count=1, ifaces=[{"ifName": "port1", "vfCount": 3}])
    wait_for(lambda: len(node.offered()) == 4, 10, "all functions")
    node.manager.wait_log("3 virtual functions were made")


@pytest.mark.slow
def test_driver_that_creates_nothing_while_its_port_is_down(node):
    adapter = node.simulation.add("bnxt", "port0")
    adapter.most_functions = 2
    node.world.node.ip("link set port0 down")
    node.start(ifaces=[{"ifName": "port0", "vfCount": 3}])
    node.wait_note("created no virtual function; some drivers need the interface to be up")
    assert "were made" not in node.manager.log
    node.world.node.ip("link set port0 up")
    wait_for(lambda: len(node.offered()) == 2, 15, "the functions")
    node.wait_note("has 2 virtual functions, which are left as they are, not 3")


def test_diagnose_names_a_port_with_a_smaller_mtu(node):
    def set_mtu_of_port(mtu):
        (port,) = node.tree.path.glob("bus/pci/devices/*/net/port0")
        (port / "mtu").write_text(f"{mtu}\n")
        node.world.node.ip(f"link set port0 mtu {mtu}")
        wait_for(lambda: node.offered()[function.device]["attributes"]["maxMTU"]["int"] == mtu)

    function = start(node, "ice")
    with node.use(function, {"podIfName": "net1", "interface": ADDRESS | {"mtu": 1400}}) as use:
        set_mtu_of_port(1300)
        done = node.run_statctl("diagnose", use.sandbox["podUID"])
        assert done.returncode == 0, done
        assert "its physical function port0 has only 1300" in done.stdout
        assert "'ip link set port0 mtu 1400'" in done.stdout
        set_mtu_of_port(1400)
        assert "physical function" not in node.statctl("diagnose", use.sandbox["podUID"])


# --- a port that is down


@pytest.mark.slow
def test_functions_of_a_port_that_is_down_have_a_taint(node):
    function = start(node, "ixgbe")
    node.world.node.ip("link set port0 down")
    wait_for(lambda: all(d.get("taints") for d in node.offered().values()), 15, "the taints")
    assert "port port0 is down: bring it up" in node.statctl("explain", function.device)
    use = node.use(function, {"podIfName": "net1"})
    use.prepare()
    assert "its port port0 is down" in str(refusal_of(use.attach))


def test_port_is_brought_up_if_the_configuration_says_so(node):
    adapter = node.simulation.add("bnxt", "port0")
    node.world.node.ip("link set port0 down")
    node.start(ifaces=[{"ifName": "port0", "vfCount": 1, "bringUp": True}])
    wait_for(node.offered, 10, "the function")
    node.world.node.ip("link set port0 down")
    wait_for(lambda: "UP" in node.world.node.links()["port0"]["flags"], 10, "the port being up")
    assert not node.offered()[adapter.functions[0].device].get("taints")


# --- switchdev, and what is skipped


def test_switchdev_is_published(node):
    node.devinfo_dir.mkdir()
    legacy = node.simulation.add("mlx5", "port1", 1).functions[0]
    pool = {"attach": "multus", "resourceName": "example.com/lan"}
    function = start(node, SWITCHDEV, pool=pool)

    def published(device, name):
        return node.offered()[device.device]["attributes"].get(name, {}).get("string")

    assert published(function, "pfName") == "port0"
    assert (published(function, "eswitchMode"), published(legacy, "eswitchMode")) == (
        "switchdev",
        "legacy",
    )
    assert (published(function, "representor"), published(legacy, "representor")) == (
        function.representor,
        None,
    )
    node.world.node.ip(f"link set {function.representor} down name rep1")
    wait_for(lambda: published(function, "representor") == "rep1", 10, "the new name")
    node.start_draplugind().wait_log("ready")
    kubelet = node.kubelet()
    kubelet.register()
    kubelet.prepare([node.use(function).claim.ref])
    kubelet.close()
    (info,) = node.devinfo_dir.iterdir()
    wanted = {"pci-address": function.address, "representor-device": "rep1"}
    assert json.loads(info.read_text())["pci"] == wanted


def test_uplink_of_a_switch_is_not_offered(node):
    function = start(node, SWITCHDEV, pool={"offer": ["physicalFunctions", "virtualFunctions"]})
    node.wait_note(
        f"physical function {function.adapter.address} is not offered: it is in switchdev"
    )


@pytest.mark.parametrize("port", ["pf0vf0", "c1pf0vf0", "pf0sf3", "pf0", "c1pf0", "p0pf0vf0", "0"])
def test_no_representor_is_taken_for_the_port(node, port):
    adapter = node.simulation.add("mlx5", "port0", 1)
    node.simulation.tree.add_netdev(adapter.address, "eth3", phys_port_name=port)
    node.start()
    (device,) = node.offered().values()
    assert device["attributes"]["pfName"] == {"string": "port0"}


def test_skipped_functions_have_a_note(node):
    tree = node.simulation.tree
    for address, driver in (("0000:00:06.0", "iavf"), ("0000:00:07.0", "e1000e")):
        tree.device(address, driver, f"ens{address[-3]}")
        (tree.devices / address).symlink_to(tree.dir(address))
    node.start()
    node.wait_note("function 0000:00:06.0 (driver iavf) is not offered")
    assert "0000:00:07.0" not in node.statctl("status")


# --- the self-test


def selftest(world, simulation, name="port0"):
    command = [BUILD / "dmgr-sriov", "selftest", "--sysfs-root", simulation.tree.path, name]
    return subprocess.run(
        world.node.inside(*simulation.via, *command),
        capture_output=True,
        text=True,
        timeout=patient(60),
        check=False,
    )


@pytest.mark.parametrize("driver", DRIVERS)
def test_selftest(world, simulation, driver):
    function = simulation.add(driver, "port0", 2).functions[-1]
    before = function.port.copy()
    done = selftest(world, simulation)
    assert done.returncode == 0, done.stdout + done.stderr
    assert f"driver {function.adapter.driver.pf_driver}" in done.stdout
    lines = done.stdout.splitlines()
    refused = {line.split()[1].removeprefix("vf.") for line in lines if line.startswith("refused")}
    assert refused & set(EVERY_OPTION) - {"qos"} == REFUSED[driver], done.stdout
    assert function.port == before
    summary = done.stdout.partition("Summary, to paste into a report:\n\n")[2].splitlines()
    assert summary[:3] == [f"    {line}" for line in lines[:3]], "versions and drivers"
    assert "    skipped   rdma, rxQueue" in summary and summary[-1].endswith("2 skipped, 0 failed")
    assert "fewer than two active receive queues" in done.stdout, "dmgr-rxqueue has answered"


def test_selftest_finds_what_is_not_restored(world, simulation):
    driver = simulation.add("mlx5", "port0", 1).driver
    store = driver.store
    driver.store = lambda f, what, value: (
        (what, value) == ("rates", (0, 0)) or store(f, what, value)
    )
    done = selftest(world, simulation)
    assert done.returncode == 1
    assert "FAILED    vf.minTxRate" in done.stdout and "has vf.minTxRate 100" in done.stdout
    assert "\n    FAILED    vf.minTxRate: afterwards it has" in done.stdout


def test_selftest_undoes_a_setting_that_is_not_reported(world, simulation):
    function = simulation.add("ixgbe", "port0", 1).functions[0]
    hide_link_state(function.adapter.driver)
    before = function.port.copy()
    done = selftest(world, simulation)
    assert function.port == before, done.stdout


def test_selftest_leaves_an_adapter_in_use_alone(node):
    function = start(node, "ixgbe")
    assert "no PCI device has a link" in selftest(node.world, node.simulation, "uplink0").stderr
    with node.use(function, SEEDS):
        done = selftest(node.world, node.simulation)
    assert (done.returncode, done.stdout) == (1, "")
    assert f"{function.address} is in use" in done.stderr


def test_selftest_leaves_a_program_in_user_space_alone(world, simulation):
    function = simulation.add("ixgbe", "port0", 2).functions[0]
    function.bind("vfio-pci")
    function.set_open(True)
    done = selftest(world, simulation)
    assert (done.returncode, done.stdout) == (1, "")
    assert f"{function.address} is in use" in done.stderr
    function.set_open(False)
    assert selftest(world, simulation).returncode == 0
