# SPDX-License-Identifier: Apache-2.0
"""A container keeps its device files, and the kernel gives their numbers to the next device.

The adapters are simulated; dpdk/test_workloads_vm.py has real containers and a real kernel.
"""

import pytest

import mprpc
from adapter_rdma import Rdma
from node_builder import Use
from planning_node import config_of
from procs import wait_for

pytestmark = pytest.mark.needs_root

VFIO = {"driver": "vfio-pci"}
RDMA = {"rdma": True}
POOL = {"allowedDrivers": ["vfio-pci"]}
READY, LOST, RESTART = "Ready", "DeviceLost", "RestartNeeded"


def ready(use):
    """The conditions Ready of the claim's devices."""
    conditions = (c for entry in use.claim.status or () for c in entry["conditions"])
    return [c for c in conditions if c["type"] == "Ready"]


def wait_reasons(node, uses, *wanted):
    def reasons():
        return tuple(c["reason"] for use in uses for c in ready(use))

    wait_for(lambda: reasons() == wanted, 30, lambda: f"{reasons()}\n{node.notes()}")


def start(node, count, pool=POOL):
    """Returns an adapter whose VFs netclaim creates again, and a VF of another adapter."""
    adapter = node.simulation.add("ice", "port0", count)
    (other,) = node.simulation.add("ice", "port1", 1).functions
    node.start(pool, ifaces=[{"ifName": "port0", "vfCount": count}])
    return adapter, other


def prepared(node, function, parameters=VFIO):
    use = node.use(function, parameters)
    use.prepare()
    return use


def lose(node, adapter, uses):
    adapter.remove_functions()
    wait_for(lambda: all(c["reason"] == LOST for use in uses for c in ready(use)), 30, node.notes)


def refusal(call):
    with pytest.raises(mprpc.Error) as caught:
        call()
    return caught.value.message


def short_waits(node):
    """A prepare fails at once instead of waiting for the other claim."""
    node.statd.stop()
    node.start_statd("--prepare-wait", "0")
    node.wait_working()


def owners(node):
    """Of each number: all functions that it has ever opened."""
    found = {}
    for number, address in node.simulation.vfio.history:
        found.setdefault(number, set()).add(address)
    return found


@pytest.mark.parametrize(
    "interface", ["group", pytest.param("cdev", marks=pytest.mark.second_tier("virtual functions"))]
)
def test_each_vfio_file_opens_its_own_function_after_a_reload(adapter_node, interface):
    node = adapter_node
    node.simulation.vfio.has_cdev = True
    adapter, other = start(node, 3, POOL | {"vfioInterface": interface})
    uses = [prepared(node, adapter.functions[n]) for n in (2, 0, 1)]
    before = owners(node)
    lose(node, adapter, uses)
    short_waits(node)
    assert uses[0].claim.name in refusal(node.use(other, VFIO | {"vlan": 40}).prepare)
    assert (other.resets, other.port.vlan[0]) == (0, 0)
    adapter.reload()
    wait_reasons(node, uses, READY, READY, READY)
    prepared(node, other)
    assert owners(node) == before | {3: {other.address}}


def test_one_pod_needs_a_restart_if_a_lower_number_is_free(adapter_node):
    node = adapter_node
    adapter, other = start(node, 3)
    ended, *uses = (prepared(node, function) for function in adapter.functions)
    ended.unprepare()
    lose(node, adapter, uses)
    adapter.reload()
    wait_reasons(node, uses, READY, RESTART)
    assert f"has device {adapter.functions[2].device} again" not in node.statd.log
    node.restart("dmgr-sriov")
    short_waits(node)
    assert "the pod needs a restart" in node.notes()
    assert node.run_statctl("diagnose", adapter.functions[2].device).returncode == 4
    new = node.use(other, VFIO)
    assert uses[1].claim.name in refusal(new.prepare)
    uses[1].unprepare()
    new.prepare()


@pytest.mark.second_tier("virtual functions")
def test_two_functions_of_one_claim_keep_their_files(adapter_node):
    node = adapter_node
    adapter, _ = start(node, 2)
    use = Use(node, [function.device for function in adapter.functions[::-1]], VFIO)
    use.prepare()
    before = owners(node)
    lose(node, adapter, [use])
    adapter.reload()
    wait_reasons(node, [use], READY, READY)
    assert owners(node) == before


@pytest.mark.second_tier("virtual functions")
def test_bind_that_gets_an_unexpected_number_is_undone(adapter_node):
    """A process that keeps its old file open keeps the number, too."""
    node = adapter_node
    adapter, _ = start(node, 2)
    uses = [prepared(node, function) for function in adapter.functions]
    lose(node, adapter, uses)
    vfio = node.simulation.vfio
    vfio.pinned.add(0)
    adapter.reload()
    wait_for(lambda: len(vfio.history) > 2 and not vfio.numbers, 30, node.notes)
    wait_reasons(node, uses, LOST, LOST)
    vfio.pinned.clear()
    wait_reasons(node, uses, READY, READY)
    assert [vfio.numbers[function] for function in adapter.functions] == [0, 1]


@pytest.mark.second_tier("virtual functions")
def test_functions_that_the_administrator_binds_in_another_order(adapter_node):
    node = adapter_node
    first, second = node.simulation.add("ice", "port0", 2).functions
    for function in first, second:
        function.bind("vfio-pci")
    node.start()
    uses = [prepared(node, function, None) for function in (first, second)]
    node.kill("dmgr-sriov")
    for function, driver in (
        (first, None),
        (second, None),
        (second, "vfio-pci"),
        (first, "vfio-pci"),
    ):
        function.bind(driver)
    node.restart("dmgr-sriov")
    wait_reasons(node, uses, LOST, LOST)
    wait_for(lambda: uses[1].claim.name in ready(uses[0])[0]["message"], 10, node.notes)
    uses[1].unprepare()
    wait_reasons(node, uses[:1], RESTART)


# --- RDMA


@pytest.fixture
def rdma(adapter_node):
    """netnsd opens the pod's RDMA socket, so it runs in the simulation, too."""
    node = adapter_node
    node.via_of = lambda name: node.host.inside(*node.simulation.via)
    return Rdma(node.simulation)


def start_rdma(node, pool=None):
    node.start(pool)
    short_waits(node)
    node.play_draplugind()


def uverbs(rdma):
    return {address: device.uverbs for address, device in rdma.devices.items()}


def test_no_claim_gets_a_function_whose_rdma_file_another_pod_has(adapter_node, rdma):
    node = adapter_node
    first, second = rdma.add("mlx5", "port0", 2).functions
    start_rdma(node)
    use = prepared(node, first, RDMA)
    use.attach()
    with node.simulation.lock:
        for function in first, second:
            function.bind(None)
        for function in second, first:
            function.bind("mlx5_core")
            function.make_link()
    wait_reasons(node, [use], RESTART)
    new = node.use(second, {"vlan": 7})
    assert use.claim.name in refusal(new.prepare)
    assert second.port.vlan[0] == 0
    use.detach()
    new.prepare()


@pytest.mark.second_tier("virtual functions")
def test_functions_that_get_their_guids_again_keep_their_rdma_files(adapter_node, rdma):
    """Side by side, the faster driver would take the lower number."""
    node = adapter_node
    slow, fast = adapters = [rdma.add("mlx5", f"port{number}", 1) for number in range(2)]
    start_rdma(node, {"attach": "multus", "resourceName": "example.com/roce"})
    uses = [prepared(node, adapter.functions[0], RDMA) for adapter in adapters]
    before = uverbs(rdma)
    for use, adapter in zip(uses, adapters, strict=True):
        lose(node, adapter, [use])
    slow.probe_seconds, fast.probe_seconds = 1.5, 0.5
    with node.simulation.lock:
        for adapter in adapters:
            adapter.add_function().make_link()
    wait_reasons(node, uses, READY, READY)
    assert uverbs(rdma) == before


@pytest.mark.second_tier("virtual functions")
def test_child_waits_while_another_pod_has_the_rdma_file_of_its_parent(adapter_node, rdma):
    node = adapter_node
    parents = rdma.add("mlx5", "port0", 2).functions
    networks = []
    for name, parent in zip(("red", "blue"), parents, strict=True):
        node.world.node.ip(f"link set {parent.name} up")
        networks.append({"name": name, "parent": parent.name, "count": 2, "parameters": RDMA})
    node.configure(config_of(networks))
    node.start_daemons("netnsd", "dmgr-macvlan", statd=("--prepare-wait", "0"))
    node.play_draplugind()
    with Use(node, "red-0", None) as use, Use(node, "red-1", None):
        with node.simulation.lock:
            rdma.devices[parents[0].address].uverbs = None  # its number is free
            rdma.restart(parents[1])
            rdma.restart(parents[0])
        assert "can open the RDMA device" in refusal(Use(node, "blue-0", None).prepare)
        node.restart("dmgr-macvlan")
        wait_reasons(node, [use], RESTART)
    Use(node, "blue-0", None).prepare()
