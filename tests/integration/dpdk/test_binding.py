# SPDX-License-Identifier: Apache-2.0
"""Functions that a claim binds to vfio-pci or binds anew, on simulated adapters.

test_workloads_vm.py has the same with a real kernel and a real application.
"""

import concurrent.futures
import signal

import pytest

import mprpc
import netclaim as nc
from adapter_drivers import DRIVERS, NO_MAC
from procs import wait_for

pytestmark = pytest.mark.needs_root

VFIO = {"driver": "vfio-pci"}
ALLOWS = {"allowedDrivers": ["vfio-pci"]}
MAC, GUID = "02:00:00:00:0f:01", "02:00:00:00:00:00:0f:01"


@pytest.fixture
def node(adapter_node):
    return adapter_node


@pytest.fixture
def background():
    with concurrent.futures.ThreadPoolExecutor() as pool:
        yield pool.submit


def start(node, driver="ice", pool=ALLOWS):
    """Returns two functions. The first has settings that a new link lacks."""
    functions = node.simulation.add(driver, "port0", 2).functions
    node.world.node.ip(f"link set {functions[0].name} mtu 1400 alias spare name lan7")
    node.world.node.ip("link set lan7 up")
    node.simulation.catch_up()
    node.start(pool)
    return functions


def picture(node, function):
    link = function.driver != "vfio-pci" and node.link(function)
    return function.driver, function.override, function.port.copy(), link


def refusal(use):
    with pytest.raises(mprpc.Error) as caught:
        use.prepare()
    return caught.value.message


@pytest.mark.parametrize("driver", DRIVERS)
def test_bound_and_restored(node, driver):
    function, _ = start(node, driver)
    before, own = picture(node, function), function.mac
    vlan = {} if driver == "mlx5-switchdev" else {"vlan": 100}
    use = node.use(function, VFIO | vlan)
    (device,) = use.prepare()["devices"]
    assert device["access"] == {"pciAddress": function.address, "vfio": "group"}
    assert device["attributes"]["driver"] == {"string": "vfio-pci"}
    assert "ifName" not in device
    function.set_open(True)
    assert (function.driver, function.port.vlan[0]) == ("vfio-pci", vlan.get("vlan", 0))
    assert function.port.mac == own, "the program finds the address that the function had"
    function.set_open(False)
    use.unprepare()
    assert picture(node, function) == before


def test_lock_of_an_administrator_stays(node):
    function, _ = start(node)
    function.port.is_locked = True
    before = picture(node, function)
    use = node.use(function, VFIO | {"vf": {"mac": MAC}})
    use.prepare()
    assert function.port.mac.hex(":") == MAC
    use.unprepare()
    assert picture(node, function) == before


def test_pool_binds_all_and_keeps_the_function(node):
    function, other = start(node, pool=VFIO | {"filter": {"drivers": ["iavf"]}})
    use = node.use(function)
    use.prepare()
    assert function.driver == "vfio-pci"
    other.bind(None)  # its disappearance shows a later inventory
    wait_for(lambda: other.device not in node.offered(), 10, "a new inventory")
    assert node.offered()[function.device]["attributes"]["driver"] == {"string": "iavf"}
    use.unprepare()
    assert function.driver == "iavf"


def without_module(node, *_):
    (node.simulation.tree.drivers / "vfio-pci/unbind").unlink()
    (node.simulation.tree.drivers / "vfio-pci").rmdir()


def without_iommu(node, function, _):
    node.simulation.tree.set_group(function.address, None)


def in_a_shared_group(node, function, other):
    node.simulation.tree.set_group(other.address, function.group)


def refused_by_vfio(_, function, __):
    function.adapter.refusing_drivers.add("vfio-pci")


@pytest.mark.parametrize(
    ("spoil", "message"),
    [
        (without_module, "has not loaded the module vfio-pci: run 'modprobe vfio-pci'"),
        (without_iommu, "no IOMMU protects the node from function 0000:3b:02.0"),
        (in_a_shared_group, "with 0000:3b:02.1, which driver iavf uses"),
        (refused_by_vfio, "driver vfio-pci has not taken function 0000:3b:02.0"),
    ],
)
def test_refusal_names_its_cause(node, spoil, message):
    function, other = start(node)
    before = picture(node, function)
    spoil(node, function, other)
    assert message in refusal(node.use(function, VFIO | {"vlan": 100}))
    assert picture(node, function) == before
    assert node.rows() == []


@pytest.mark.parametrize(
    ("pool", "parameters", "message"),
    [
        ({}, VFIO, "pool lan does not allow vfio-pci: add it to the pool's allowedDrivers"),
        (ALLOWS, {"driver": "igb_uio"}, "driver: must be vfio-pci"),
        (
            ALLOWS,
            VFIO | {"interface": {"mtu": 1400}},
            "interface.mtu: is for devices with an interface",
        ),
        (ALLOWS, VFIO | {"rdma": True}, "rdma: is for VFs with a kernel driver"),
        ({}, {"rdmaUmad": True}, 'needs "rdma: true"'),
        ({}, {"vf": {"guid": GUID}}, "vf.guid: is for VFs of InfiniBand"),
        (ALLOWS | {"vfioInterface": "cdev"}, VFIO, "CONFIG_VFIO_DEVICE_CDEV"),
    ],
)
def test_refused_parameters(node, pool, parameters, message):
    function, _ = start(node, pool=pool)
    before = picture(node, function)
    assert message in refusal(node.use(function, parameters))
    assert picture(node, function) == before


def test_without_an_iommu_where_the_pool_allows_it(node):
    function, _ = start(node, pool=ALLOWS | {"allowNoIOMMU": True})
    node.simulation.tree.write(f"devices/virtual/vfio/noiommu-{function.group}/dev", "240:0")
    (device,) = node.use(function, VFIO).prepare()["devices"]
    assert device["access"]["noIOMMU"]


def test_function_that_was_bound_before(node):
    """It gets its files and keeps its driver. Without files it is prepared as well, and says so."""
    function, other = start(node, pool={})
    function.bind("vfio-pci")
    other.bind("vfio-pci")
    node.simulation.tree.set_group(other.address, None)
    wait_for(lambda: "kernelIfName" not in node.offered()[other.device]["attributes"], 10, "it")
    use = node.use(function, VFIO)
    assert use.prepare()["devices"][0]["access"]["vfio"] == "group"
    use.unprepare()
    assert (function.driver, function.resets) == ("vfio-pci", 0)
    assert "access" not in node.use(other).prepare()["devices"][0]
    assert "no file of VFIO: no IOMMU protects" in nc.note(node.rows()[0])


@pytest.mark.parametrize("bound_before", [False, True])
def test_open_function_stays_held(node, bound_before):
    function, other = start(node)
    if bound_before:
        function.port.is_locked = True  # without a link that cannot be found out
        function.bind("vfio-pci")
        wait_for(
            lambda: "kernelIfName" not in node.offered()[function.device]["attributes"], 10, "it"
        )
    before = picture(node, function)
    use = node.use(function, VFIO | {"vlan": 100})
    use.prepare()
    function.set_open(True)
    with pytest.raises(mprpc.Error, match="busy: .*a process still has function .* open"):
        use.unprepare()
    assert (function.driver, function.port.vlan[0]) == ("vfio-pci", 100)
    assert "is still held by claim" in refusal(node.use(function))
    with node.use(other, {"vlan": 7}):
        pass
    function.set_open(False)
    use.unprepare()
    assert picture(node, function) == before


def test_unbind_that_hangs_delays_no_other_pod(node, background):
    """The function is opened after dmgr-sriov has looked."""
    function, other = start(node)
    before = picture(node, function)
    use = node.use(function, VFIO)
    use.prepare()
    function.is_open = True
    freed = background(use.unprepare)
    wait_for(lambda: function.is_locked and function.override == "iavf", 10, "the unbind")
    second = node.use(other, VFIO)
    second.prepare()
    second.unprepare()
    assert not freed.done()
    function.is_open = False
    freed.result()
    assert picture(node, function) == before


@pytest.mark.parametrize("victim", ["statd", "dmgr-sriov"])
@pytest.mark.parametrize("call", ["prepare", "unprepare"])
def test_killed_between_two_drivers(node, background, victim, call):
    function, _ = start(node)
    before = picture(node, function)
    use = node.use(function, VFIO | {"vlan": 100})
    if call == "unprepare":
        use.prepare()
    function.adapter.probe_seconds = 600
    cut_off = background(getattr(use, call))
    wait_for(lambda: function.driver is None, 10, "the unbind")
    node.restart(victim)
    function.adapter.probe_seconds = 0
    cut_off.exception()

    def is_free():
        try:
            use.unprepare()
        except mprpc.Error:
            return False
        return True

    wait_for(is_free, 20, "the unprepare")
    assert picture(node, function) == before


@pytest.mark.parametrize("driver", ["ice", "ixgbe"])
def test_lock_is_recorded_before_the_port_is_written(node, background, driver):
    """statd is killed while the port is being set, so it never learns the answer to that call."""
    function, _ = start(node, driver)
    before = picture(node, function)
    store, statd = function.adapter.driver.store, node.running("statd")

    def store_and_kill(function, what, value):
        store(function, what, value)
        if what == "mac" and value != NO_MAC:
            function.adapter.driver.store = store
            statd.expected = True
            statd.signal(signal.SIGKILL)

    function.adapter.driver.store = store_and_kill
    use = node.use(function, {"vf": {"mac": MAC}})
    assert background(use.prepare).exception()
    node.restart("statd")
    use.unprepare()
    assert picture(node, function) == before


# --- InfiniBand


def test_infiniband_is_offered_by_name(node):
    function, _ = start(node, "mlx5-infiniband", pool={})
    assert function.device not in node.offered()
    assert "no pool that offers infiniBandFunctions" in node.statctl("explain", function.device)


def test_infiniband_guid(node):
    function, _ = start(node, "mlx5-infiniband", pool={"offer": ["infiniBandFunctions"]})
    function.guid = function.port.port_guid = function.port.node_guid = 0x77
    before = picture(node, function)
    assert "is a VF of InfiniBand" in refusal(node.use(function, {"vlan": 5}))
    with node.use(function, {"vf": {"guid": GUID}, "podIfName": "ib0"}) as use:
        wanted = int(GUID.replace(":", ""), 16)
        assert (function.port.node_guid, function.port.port_guid) == (wanted, wanted)
        assert function.guid == wanted, "its driver has started again"
        assert "ib0" in use.pod.links()
    assert function.guid == function.port.port_guid == function.port.node_guid == 0x77
    assert picture(node, function) == before
