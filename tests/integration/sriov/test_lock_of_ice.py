# SPDX-License-Identifier: Apache-2.0
"""The MAC address at a port of ice, which ignores a request for the address that it shows."""

import pytest

pytestmark = pytest.mark.needs_root

MAC = "02:00:00:00:0f:01"
VFIO = {"driver": "vfio-pci"}


@pytest.fixture
def function(adapter_node):
    made = adapter_node.simulation.add("ice", "port0", 2).functions[0]
    adapter_node.start({"allowedDrivers": ["vfio-pci"]})
    return made


@pytest.mark.parametrize("more", [{}, VFIO], ids=["link", "vfio"])
def test_the_address_of_the_claim_is_locked(adapter_node, function, more):
    before = function.port.copy()
    use = adapter_node.use(function, {"vf": {"mac": MAC}} | more)
    use.prepare()
    during = function.port.copy()
    use.unprepare()
    assert during.mac.hex(":") == MAC
    assert during.is_locked, "a guest or a pod can set any other address"
    assert function.port == before


@pytest.mark.parametrize("parameters", [{"vf": {"mac": MAC}}, VFIO], ids=["mac", "vfio"])
def test_the_lock_of_an_administrator_stays(adapter_node, function, parameters):
    function.port.is_locked = True
    before = function.port.copy()
    use = adapter_node.use(function, parameters)
    use.prepare()
    use.unprepare()
    assert function.port == before
