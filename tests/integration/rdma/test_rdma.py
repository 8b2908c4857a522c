# SPDX-License-Identifier: Apache-2.0
"""The GUIDs of functions and the RDMA devices of parents, on simulated adapters.

test_workloads_vm.py attaches RDMA devices, and connects pods through them.
"""

import concurrent.futures
import errno
import itertools
import json

import pytest

import mprpc
import netclaim as nc
from adapter_drivers import NO_MAC
from adapter_kernel import Failure
from adapter_rdma import Rdma, guid_of_mac
from node_builder import Use
from procs import wait_for

pytestmark = pytest.mark.needs_root

RDMA = {"rdma": True}
INVALID = (0, 2**64 - 1, guid_of_mac(NO_MAC))
MAC, GUID = "02:00:00:00:0f:01", "02:00:00:00:00:00:0f:01"
POOL = {"offer": ["virtualFunctions", "infiniBandFunctions"]}
BOTH = pytest.mark.parametrize("driver", ["mlx5", "mlx5-infiniband"])


@pytest.fixture
def node(adapter_node):
    adapter_node.rdma = Rdma(adapter_node.simulation)
    return adapter_node


@pytest.fixture
def background():
    with concurrent.futures.ThreadPoolExecutor() as pool:
        yield pool.submit


def start(node, driver="mlx5", **sriov):
    """Returns two new functions. The first has settings that a new link lacks."""
    functions = node.rdma.add(driver, "port0", 2).functions
    node.world.node.ip(f"link set {functions[0].name} mtu 1400 alias spare name lan7")
    node.world.node.ip("link set lan7 up")
    node.simulation.catch_up()
    node.start(POOL if driver == "mlx5-infiniband" else None, **sriov)
    return functions


def simulate_for_all(node):
    """netnsd opens the pod's RDMA socket, so an attach needs it in the simulation."""
    node.via_of = lambda name: node.host.inside(*node.simulation.via)


def picture(node, function):
    """All but its GUIDs."""
    return function.driver, function.port.copy(node_guid=0, port_guid=0), node.link(function)


def refusal(use):
    with pytest.raises(mprpc.Error) as caught:
        use.prepare()
    return caught.value.message


def wait_unprepared(use):
    def is_free():
        try:
            use.unprepare()
        except mprpc.Error:
            return False
        return True

    wait_for(is_free, 30, "the unprepare")


# --- GUIDs


@BOTH
def test_function_gets_a_guid_once(node, driver):
    function, other = start(node, driver)
    before = picture(node, function)
    for _ in range(2):
        uses = [node.use(function, RDMA), node.use(other, RDMA)]
        for use in uses:
            use.prepare()
        assert len({node.rdma.guid(function), node.rdma.guid(other), *INVALID}) == 5
        assert node.link(function)["mtu"] == 1400, "the pod gets the link as it was"
        for use in uses:
            use.unprepare()
        assert picture(node, function) == before
        assert (function.resets, other.resets) == (1, 1)


def test_guid_is_stable(node):
    """It does not follow the claim's MAC address, which moves with its pod."""
    function, _ = start(node)
    before, guids = picture(node, function), set()
    for parameters in (RDMA, RDMA | {"vf": {"mac": MAC}, "vlan": 7}):
        use = node.use(function, parameters)
        use.prepare()
        guids.add(node.rdma.guid(function))
        assert function.port.mac.hex(":") == parameters.get("vf", {"mac": NO_MAC.hex(":")})["mac"]
        use.unprepare()
        assert picture(node, function) == before
        node.rdma.restart(function)
        assert node.rdma.guid(function) in INVALID
    assert guids == {0x0EB8C4FFFE66AE89}, "a release must not change how it is derived"


def test_address_of_an_administrator_makes_the_guid(node):
    function, _ = start(node)
    function.adapter.driver.store(function, "mac", bytes.fromhex(MAC.replace(":", "")))
    before = picture(node, function)
    use = node.use(function, RDMA)
    use.prepare()
    assert node.rdma.guid(function) == guid_of_mac(function.port.mac)
    use.unprepare()
    assert picture(node, function) == before


def test_claim_without_rdma_binds_nothing(node):
    function, _ = start(node)
    with node.use(function, {"vlan": 7}):
        assert function.resets == 0
    assert not [path for path in node.simulation.kernel.paths if "node_guid" in path]


@pytest.mark.parametrize("parameters", [None, {"vf": {"guid": GUID}}])
def test_no_invalid_guid_is_written(node, parameters):
    function, _ = start(node, "mlx5-infiniband")
    before = picture(node, function)
    with node.use(function, parameters):
        assert function.guid not in INVALID
    assert function.guid == function.port.port_guid == node.rdma.guid(function)
    assert function.guid not in (*INVALID, int(GUID.replace(":", ""), 16))
    assert not set(node.rdma.written) & set(INVALID)
    assert picture(node, function) == before


def test_containers_get_the_device_that_the_bind_has_made(node):
    """The kernel gives it the lowest number that is free."""
    function, other = start(node)
    function.bind(None)
    (device,) = node.use(other, RDMA).prepare()["devices"]
    assert other.resets == 1
    assert device["access"]["rdma"] == node.rdma.devices[other.address].name == "mlx5_2"


def test_function_that_is_created_again_gets_it_again(node):
    _, function = start(node)
    adapter = function.adapter
    node.use(function, RDMA).prepare()
    guid = node.rdma.guid(function)
    adapter.remove_function(function)
    wait_for(lambda: "lost" in node.statctl("explain", function.device).lower(), 10, "the loss")
    with node.simulation.lock:
        function = adapter.add_function()
        function.make_link()

    def has_guid():
        device = node.rdma.devices.get(function.address)
        return device and device.guid == guid and function.port.mac == NO_MAC

    wait_for(has_guid, 20, "the GUID")


def test_driver_that_takes_no_guid(node):
    function, _ = start(node)
    node.rdma.ignores_ports = True
    node.use(function, RDMA).prepare()
    assert "rdma_cm cannot connect" in nc.note(node.rows()[0])
    assert function.port.mac == NO_MAC


@BOTH
def test_bind_that_fails(node, driver):
    function, _ = start(node, driver)
    before = picture(node, function)
    function.adapter.refusing_drivers.add("mlx5_core")
    use = node.use(function, RDMA)
    step = f"setting the GUID of function {function.address}: driver mlx5_core has not taken"
    assert step in refusal(use)
    function.adapter.refusing_drivers.clear()
    wait_unprepared(use)
    assert picture(node, function) == before


@pytest.mark.slow
def test_each_request_fails_once(node, background):
    function, _ = start(node)
    before, kernel = picture(node, function), node.simulation.kernel
    for at in itertools.count():
        node.rdma.restart(function)
        use = node.use(function, RDMA | {"vlan": 7})
        failure = kernel.failure = Failure(at, errno.EIO)
        is_prepared = not background(use.prepare).exception()
        kernel.failure = None
        assert not is_prepared or node.rdma.guid(function) not in INVALID, failure.request
        wait_unprepared(use)
        assert picture(node, function) == before, (at, failure.request)
        use.claim.path.unlink()
        if is_prepared and not failure.request:
            break
    assert function.resets > 10


@pytest.mark.slow
def test_bind_that_hangs(node, background):
    function, other = start(node)
    before = picture(node, function)
    function.adapter.probe_seconds = 600
    use = node.use(function, RDMA)
    prepared = background(node.hook.call, "claim.prepare", use.claim.ref, timeout=120)
    wait_for(lambda: function.driver is None, 10, "the unbind")
    with node.use(other, {"vlan": 7}):
        assert not prepared.done()
    step = f"waits for the new bind that sets the GUID of function {function.address}"
    assert step in prepared.exception().message
    function.adapter.probe_seconds = 0
    wait_unprepared(use)
    assert picture(node, function) == before


@pytest.mark.parametrize("victim", ["statd", "dmgr-sriov"])
@pytest.mark.parametrize("goes_on", [False, True])
def test_killed_during_the_bind(node, background, victim, goes_on):
    function, _ = start(node)
    before = picture(node, function)
    use = node.use(function, RDMA)
    function.adapter.probe_seconds = 600
    cut_off = background(use.prepare)
    wait_for(lambda: function.driver is None, 10, "the unbind")
    node.restart(victim)
    function.adapter.probe_seconds = 0
    cut_off.exception()
    if goes_on:
        wait_for(lambda: not background(use.prepare).exception(), 30, "the prepare")
        assert node.rdma.guid(function) not in INVALID
    wait_unprepared(use)
    assert picture(node, function) == before


def test_function_is_still_reset_after_its_claim(node):
    function, _ = start(node, resetFunctions=True)
    before = picture(node, function)
    use = node.use(function, RDMA)
    use.prepare()
    use.unprepare()
    assert (function.resets, picture(node, function)) == (2, before)


# --- children


def test_guid_of_an_earlier_claims_address_is_replaced(node):
    """The pod of a StatefulSet has that address on one function after the other."""
    functions = start(node, resetFunctions=True)
    for function in functions:
        use = node.use(function, RDMA | {"vf": {"mac": MAC}})
        use.prepare()
        wait_unprepared(use)
    for function in functions:
        node.use(function, RDMA).prepare()
    assert (
        len(
            {
                *map(node.rdma.guid, functions),
                *INVALID,
                guid_of_mac(bytes.fromhex(MAC.replace(":", ""))),
            }
        )
        == 6
    )


def test_port_joins_a_bond_during_the_bind(node, background):
    """Its address changes. The function is as before, and a later bind gives the same GUID."""
    function, _ = start(node)
    before, permanent = picture(node, function), node.world.node.links()["port0"]["address"]
    function.adapter.probe_seconds = 600
    use = node.use(function, RDMA)
    prepare = background(use.prepare)
    wait_for(lambda: function.driver is None, 10, "the unbind")
    node.world.node.ip("link set port0 address 02:11:11:11:11:11")
    node.tree.set(function.adapter.address, **{"net/port0/bonding_slave/perm_hwaddr": permanent})
    function.adapter.probe_seconds = 0
    prepare.result()
    guid = node.rdma.guid(function)
    wait_unprepared(use)
    assert picture(node, function) == before
    resets = function.resets
    node.use(function, RDMA).prepare()
    assert (node.rdma.guid(function), function.resets) == (guid, resets)


def test_parent_without_a_guid_has_a_note(node):
    (function,) = node.rdma.add("mlx5", "port0", 1).functions
    node.world.node.ip(f"link set {function.name} up")
    start_network(node, function.name)
    Use(node, "roce-0", None).prepare()
    assert "has no GUID, so rdma_cm cannot connect" in node.statctl("explain", "roce-0")


def test_note_on_the_guid_stays_when_an_attach_returns_the_device(node):
    """A manager that has restarted returns it, to end the note of an earlier attach."""
    (function,) = node.rdma.add("mlx5", "port0", 1).functions
    node.world.node.ip(f"link set {function.name} up")
    start_network(node, function.name)
    node.play_draplugind()
    with Use(node, "roce-0", None) as use:
        node.restart("dmgr-macvlan")
        use.detach()
        use.sandbox["sandboxID"] += "-next"
        use.attach()
        assert nc.note(node.rows()[0]).count("has no GUID") == 1


def start_network(node, parent, **more):
    network = {"name": "roce", "parent": parent, "count": 2, "parameters": RDMA} | more
    node.configure(nc.config({}, []))
    node.set_spec(networks=[network])
    simulate_for_all(node)
    node.start_daemons("netnsd", "dmgr-macvlan")


def test_children_share_the_device_of_their_parent(node):
    """The parent is a function, whose device is not that of its port."""
    (function,) = node.rdma.add("mlx5", "port0", 1).functions
    node.world.node.ip(f"link set {function.name} up")
    start_network(node, function.name, resourceName="example.com/roce")
    for name in ("roce-0", "roce-1"):
        (device,) = Use(node, name, None).prepare()["devices"]
        assert device["access"] == {"pciAddress": function.address, "rdma": "mlx5_1"}
        assert device["attributes"]["rdmaDevice"] == {"string": "mlx5_1"}


def test_what_children_are_refused(node):
    node.rdma.add("mlx5", "port0")
    start_network(node, "port0")
    assert "rdmaUmad: is for VFs" in refusal(Use(node, "roce-0", {"rdmaUmad": True}))
    node.rdma.is_exclusive = True
    assert "mode of RDMA is exclusive, in which" in refusal(Use(node, "roce-0", None))
    assert "access" not in Use(node, "roce-0", {"rdma": False}).prepare()["devices"][0]


def test_parent_without_an_rdma_device(node):
    node.simulation.add("ice", "port0")
    start_network(node, "port0")
    assert "parent port0 has no RDMA device: load" in refusal(Use(node, "roce-0", None))


@pytest.mark.parametrize("limit", [{"vlans": [0]}, {"subnets": ["10.5.0.0/24"]}])
def test_limits_withhold_the_device_of_the_parent(node, limit):
    node.rdma.add("mlx5", "port0")
    start_network(node, "port0", parameters={}, limits=[limit])
    assert "rdma: setting it in a claim for a child is not" in refusal(Use(node, "roce-0", RDMA))
    (network,) = node.spec()["networks"]
    node.change_spec(networks=[network | {"limits": [limit | {"parameters": ["rdma"]}]}])
    assert Use(node, "roce-0", RDMA).prepare()["devices"][0]["access"]["rdma"] == "mlx5_0"


# --- example pods


def start_example(node, kind, **parameters):
    network = {"name": "roce", "type": kind, "parent": "port0", "parameters": RDMA | parameters}
    node.configure(nc.config({}, []))
    node.set_spec(networks=[network])
    simulate_for_all(node)
    node.start_daemons("netnsd", f"dmgr-{kind}")


def why_unavailable(node):
    (pool,) = json.loads(node.statctl("pools", "-o", "json", "roce"))["pools"]
    return pool.get("whyUnavailable", "")


def wait_unavailable(node, cause):
    wait_for(lambda: cause in why_unavailable(node), 10, f"an example pod that says {cause}")


def test_example_pod_of_functions_without_an_rdma_device(node):
    node.simulation.add("ice", "port0", 2)
    start_example(node, "sriov")
    wait_unavailable(node, "has no RDMA device on the host")


@pytest.mark.parametrize("kind", ["sriov", "macvlan"])
def test_example_pod_needs_rdma_ucm(node, kind):
    node.rdma.add("mlx5", "port0", 2)
    file = node.tree.path / "devices/virtual/misc/rdma_cm"
    file.rename(file.with_name("absent"))
    start_example(node, kind)
    wait_unavailable(node, "modprobe rdma_ucm")
    file.with_name("absent").rename(file)
    wait_for(lambda: not why_unavailable(node), 30, "the next example pod")


def test_example_pod_needs_ib_umad(node):
    node.rdma.add("mlx5", "port0", 2)
    start_example(node, "sriov", rdmaUmad=True)
    wait_unavailable(node, "modprobe ib_umad")


def test_example_pod_misses_no_device_that_a_pod_has(node):
    """The wrong sysctl shows that the example pod has passed the check of RDMA."""
    (function,) = node.rdma.add("mlx5", "port0", 1).functions
    start_example(node, "sriov")
    node.use(function).prepare()
    directory = node.tree.dir(function.address)
    for name in ("infiniband", "infiniband_verbs"):
        (directory / name).rename(directory / f"absent-{name}")
    (network,) = node.spec()["networks"]
    wrong = RDMA | {"interfaceSysctlIPv4": {"no_such_thing": "1"}}
    node.change_spec(networks=[network | {"parameters": wrong}])
    wait_unavailable(node, "no_such_thing")


# --- GIDs


@pytest.mark.parametrize("is_child", [False, True])
def test_diagnose_looks_for_the_gid(node, is_child):
    """The kernel may add a GID after the attach, so the status does not have the lack."""
    parameters = {"interface": {"addresses": ["192.0.2.42/24"]}}
    if is_child:
        owner = node.rdma.add("mlx5", "port0")
        node.world.node.ip("link set port0 up")
        start_network(node, "port0")
        use = Use(node, "roce-0", parameters)
    else:
        simulate_for_all(node)
        owner, _ = start(node)
        use = node.use(owner, RDMA | parameters)
    node.play_draplugind()

    def result_with(gid):
        port = f"infiniband/{node.rdma.devices[owner.address].name}/ports/1"
        files = {f"{port}/gids/0": gid, f"{port}/gid_attrs/types/0": "RoCE v2"}
        node.tree.set(owner.address, **files)
        done = node.run_statctl("-o", "json", "diagnose", node.rows()[0]["DeviceName"])
        assert "no rdmaGIDIndex" in done.stdout
        (device,) = json.loads(done.stdout)["devices"]
        return [check["result"] for check in device["checks"] if check["check"] == "gid"]

    with use:
        assert result_with("0000:0000:0000:0000:0000:ffff:c000:0201") == ["bad"]
        assert result_with("0000:0000:0000:0000:0000:ffff:c000:022a") == ["good"]
        assert not nc.note(node.rows()[0])


def test_diagnose_misses_no_gid_of_a_device_that_it_cannot_see(node):
    """iWARP has no GID index, and in exclusive mode the node cannot tell it from RoCE."""
    simulate_for_all(node)
    function, _ = start(node)
    devices = node.rdma.devices
    devices[function.address].protocol = "iw"
    node.play_draplugind()
    with node.use(function, RDMA | {"interface": {"addresses": ["192.0.2.42/24"]}}):
        hidden = devices.pop(function.address)
        done = node.run_statctl("diagnose", node.rows()[0]["DeviceName"])
        devices[function.address] = hidden
        assert "exclusive mode" in done.stdout and "rdmaGIDIndex" not in done.stdout
