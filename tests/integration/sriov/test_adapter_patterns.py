# SPDX-License-Identifier: Apache-2.0
"""Physical functions and whole NICs by pattern and MAC address, in `ifaces` and in pools."""

import pytest

from adapter_node import ADDRESS, PEER
from procs import wait_for
from world import reaches

pytestmark = pytest.mark.needs_root


@pytest.fixture
def node(adapter_node):
    return adapter_node


def wait_offered(node, devices):
    wait_for(lambda: set(node.offered()) == {d.device for d in devices()}, 15, node.notes)


def test_pattern_applies_to_each_port(node):
    ports = [node.simulation.add("ice", name) for name in ("ens2f0", "ens2f1")]
    other = node.simulation.add("ice", "ens3f0")
    node.world.node.ip("link set ens2f1 down")
    node.put_peer(0)
    ifaces = [{"ifName": "ens2f*", "vfCount": 2, "bringUp": True}]
    node.start({"filter": {"pfNames": ["ens2f*#1"]}}, ifaces=ifaces)
    ports.append(node.simulation.add("ice", "ens2f2"))
    wait_for(lambda: [len(port.functions) for port in ports] == [2, 2, 2], 15, node.notes)
    wait_offered(node, lambda: [port.functions[1] for port in ports])
    # The VFs exist before the driver reports that it is done, and a note says so until then.
    wait_for(lambda: "interface ens2f" not in node.notes(), 15, node.notes)
    assert not other.functions
    with node.use(ports[1].functions[1], {"interface": ADDRESS}) as use:
        wait_for(lambda: reaches(use.pod, PEER), 10, "a reply")


def test_address_and_what_does_not_fit(node):
    port = node.simulation.add("ice", "port0")
    node.simulation.add("ice", "other0", count=1)
    mac = port.mac.hex(":").upper()
    counts = {mac: 2, "port*": 3, "eth*": 1}
    ifaces = [{"ifName": name, "vfCount": count} for name, count in counts.items()]
    node.start({"filter": {"pfNames": [f"{mac}#0"]}}, ifaces=ifaces)
    node.wait_note(f"port0: matches {mac} with vfCount 2, which applies, and port* with vfCount 3")
    node.wait_note("interface eth*: no physical function with SR-IOV matches")
    wait_for(lambda: len(port.functions) == 2, 15, node.notes)
    wait_offered(node, lambda: port.functions[:1])


@pytest.mark.parametrize("by", ["name", "mac"])
def test_nic_stays_in_its_pool(node, by):
    node.simulation.add("ice", "lan0", count=1)
    nic = node.simulation.add("ice", "lan1")
    named = nic.mac.hex(":") if by == "mac" else "lan*"
    pool = {"offer": ["nics"], "filter": {"ifNames": [named]}}
    node.start(pool, nics=[named])
    wait_offered(node, lambda: [nic])
    with node.use(nic) as use:
        node.restart("statd", "dmgr-sriov")
        use.attach()  # as nrihookd does
        assert list(node.offered()) == [nic.device]
    wait_offered(node, lambda: [nic])


def test_functions_of_unlisted_adapters_are_left_alone(node):
    listed, other = (node.simulation.add("ice", name, count=2) for name in ("port0", "port1"))
    node.start(ifaces=[{"ifName": "port0"}])
    wait_offered(node, lambda: listed.functions + other.functions)
    with node.use(other.functions[0], {"podIfName": "net1"}) as use:
        sriov = {"enabled": True, "ifaces": [{"ifName": "port0"}], "onlyIfaces": True}
        node.change_spec(deviceManagerConfigs={"sriov": sriov})
        use.attach()  # as nrihookd does for a new statd
        wait_offered(node, lambda: listed.functions + other.functions[:1])
        assert "net1" in use.pod.links()
    wait_offered(node, lambda: listed.functions)
