# SPDX-License-Identifier: Apache-2.0
"""A program on the node changes the port of a VF that a pod has."""

import contextlib
import time

import pytest

from adapter_drivers import DOT1Q, DRIVERS, NO_MAC
from adapter_node import ADDRESS, PEER
from lan_node import kinds, network_ready
from planning_node import config_of
from procs import wait_for
from watched_node import failed_conditions
from world import reaches

pytestmark = pytest.mark.needs_root

VLAN = 20
NETWORK = {"name": "fast", "type": "sriov", "parent": "port0", "vlan": VLAN}
DPDK = {"parameters": {"driver": "vfio-pci"}}
MAC, OTHER_MAC = "02:00:00:00:0f:01", "02:00:00:00:0f:99"
IN_POD = {"podIfName": "net1", "interface": ADDRESS}
NO_VLAN = (0, 0, DOT1Q)
WITH_VLANS = [name for name in DRIVERS if name != "mlx5-switchdev"]
RESTORED = "netclaim has restored the port"
variant = pytest.mark.second_tier("the watch")


def raw(mac):
    return bytes.fromhex(mac.replace(":", ""))


@pytest.fixture
def node(adapter_node):
    return adapter_node


def start(node, driver="ice", network=NETWORK, interval=0, count=2):
    adapter = node.simulation.add(driver, "port0", count)
    node.put_peer(VLAN)
    node.configure(config_of([network]))
    node.start_daemons("netnsd", "dmgr-sriov", statd=("--watch-interval", str(interval)))
    return adapter.functions[0]


def alter(node, function, is_reported=True, **settings):
    """As `ip link set port0 vf 0 ...`, after which the kernel reports the physical function."""
    with node.simulation.lock:
        for name, value in settings.items():
            setattr(function.port, name, value)
        function.connect()
    if is_reported:
        node.host.ip("link set port0 alias changed")


def wait_restored(node, times=1):
    wait_for(lambda: node.statd.log.count(RESTORED) == times, 10, lambda: node.statd.log)


def wait_reaches(use):
    wait_for(lambda: reaches(use.pod, PEER), 10, "an answer from the VLAN")


@pytest.mark.parametrize(
    "driver", [pytest.param(d, marks=() if d == "ice" else variant) for d in WITH_VLANS]
)
def test_vlan_and_mac_address_come_back(node, driver):
    function = start(node, driver)
    with node.use(function, IN_POD | {"vf": {"mac": MAC, "spoofChk": True}}) as use:
        before = function.port.copy(), use.pod.links()["net1"]["ifindex"]
        alter(node, function, vlan=NO_VLAN)
        wait_restored(node)
        wait_reaches(use)
        alter(node, function, mac=raw(OTHER_MAC), spoof_check=0)
        wait_restored(node, 2)
        wait_reaches(use)
        assert (function.port, use.pod.links()["net1"]["ifindex"]) == before
        assert "VLAN 0 instead of 20" in node.statd.log and "lost device" not in node.statd.log
        assert not kinds(node)
    assert function.port.vlan[0] == 0


def test_port_of_a_function_on_vfio_comes_back(node):
    function = start(node, network=NETWORK | DPDK)
    with node.use(function, {"vf": {"mac": MAC}}):
        before = function.port.copy()
        alter(node, function, vlan=NO_VLAN, mac=NO_MAC)
        wait_restored(node)
        assert function.port == before and not kinds(node)


@pytest.mark.slow
def test_function_on_vfio_reports_the_carrier_of_its_port(node):
    function = start(node, network=NETWORK | DPDK)
    cable = f"far{node.simulation.adapters[0].far_index}"
    with node.use(function, None) as use:
        node.simulation.wire.ip(f"link set {cable} down")
        wait_for(
            lambda: failed_conditions(use).get("NetworkHealthy") == "NoCarrier", 30, "a report"
        )
        node.restart("statd")
        assert kinds(node) == ["no-carrier"]
        node.simulation.wire.ip(f"link set {cable} up")
        wait_for(
            lambda: not kinds(node) and not failed_conditions(use), 30, "the end of the report"
        )
        assert not any(row.get("InspectionDue") for row in node.rows())


@pytest.mark.parametrize("daemon", ["dmgr-sriov", pytest.param("statd", marks=variant)])
def test_restart_finds_a_change_without_a_report(node, daemon):
    function = start(node)
    with node.use(function, IN_POD) as use:
        alter(node, function, is_reported=False, vlan=NO_VLAN)
        assert not reaches(use.pod, PEER)
        node.restart(daemon)
        wait_reaches(use)
        use.attach()


@pytest.mark.parametrize(
    "network", [NETWORK, pytest.param(NETWORK | DPDK, marks=variant)], ids=["kernel", "dpdk"]
)
def test_watch_finds_a_change_without_a_report(node, network):
    function = start(node, network=network, interval=0.2)
    with node.use(function, IN_POD if network is NETWORK else None) as use:
        alter(node, function, is_reported=False, vlan=NO_VLAN)
        wait_restored(node)
        assert function.port.vlan[0] == VLAN
        if network is NETWORK:
            wait_reaches(use)


def test_program_that_keeps_clearing_the_vlan_is_reported(node):
    routed = NETWORK | {"subnet": "10.9.0.0/24", "gateway": PEER}
    function = start(node, network=routed)
    with node.use(function) as use:
        for times in 1, 2, 3:
            alter(node, function, vlan=NO_VLAN)
            wait_restored(node, times)
        alter(node, function, vlan=NO_VLAN)
        wait_for(lambda: network_ready(use) == ("False", "DeviceAltered"), 10, node.rows)
        assert kinds(node) == ["altered"] and not reaches(use.pod, PEER)
        done = node.run_statctl("diagnose", function.device)
        assert done.returncode == 4 and "VLAN 0 instead of 20" in done.stdout
        assert "switch" not in done.stdout
        alter(node, function, vlan=(VLAN, 0, DOT1Q))
        wait_for(lambda: network_ready(use) == ("True", "Attached"), 10, node.rows)
        wait_reaches(use)
        assert not kinds(node) and node.statd.log.count(RESTORED) == 3


@variant
def test_restart_ends_the_report_of_a_port_that_is_back(node):
    function = start(node)
    with node.use(function, IN_POD) as use:
        for times in 1, 2, 3, 3:
            alter(node, function, vlan=NO_VLAN)
            wait_restored(node, times)
        wait_for(lambda: network_ready(use) == ("False", "DeviceAltered"), 10, node.rows)
        node.kill("statd")
        alter(node, function, vlan=(VLAN, 0, DOT1Q))
        node.start_again("statd")
        node.wait_working()
        use.attach()
        wait_for(lambda: network_ready(use) == ("True", "Attached"), 10, node.rows)


@pytest.mark.parametrize(
    "driver", [pytest.param(d, marks=() if d == "ice" else variant) for d in WITH_VLANS]
)
def test_trusted_pod_keeps_the_mac_address_that_it_has_chosen(node, driver):
    node.grants_net_admin = True
    function = start(node, driver)
    with node.use(function, IN_POD | {"vf": {"mac": MAC, "trust": True, "spoofChk": False}}) as use:
        wait_reaches(use)
        use.pod.ip(f"link set net1 address {OTHER_MAC}")
        chosen = raw(OTHER_MAC if function.adapter.driver.learns_mac else MAC)
        alter(node, function, mac=chosen, vlan=NO_VLAN)
        wait_restored(node)
        assert function.port.mac == chosen and "MAC address" not in node.statd.log
        wait_reaches(use)


@variant
def test_one_reading_serves_all_functions_of_an_adapter(node):
    adapter = start(node, "mlx5", interval=0.5, count=8).adapter
    with contextlib.ExitStack() as pods:
        for function in adapter.functions:
            pods.enter_context(node.use(function))
        before, began = adapter.listings, time.monotonic()
        wait_for(lambda: adapter.listings >= before + 6, 20, "six readings")
        assert time.monotonic() - began > 1  # one for each look would take 0.4 s
        assert RESTORED not in node.statd.log
