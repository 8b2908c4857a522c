# SPDX-License-Identifier: Apache-2.0
"""The IP addresses of VFs on vfio-pci, on simulated adapters."""

import json

import pytest

import mprpc
import netclaim as nc
from lan_node import addresses_of
from world import LAN_SUBNETS, UPLINK

pytestmark = pytest.mark.needs_root

VFIO = {"driver": "vfio-pci"}
DPDK = {"name": "dpdk", "type": "sriov", "parent": "port0", "parameters": VFIO}
RANGE = {"subnet": "10.9.0.0/24", "range": "10.9.0.2-4", "gateway": "10.9.0.1"}


@pytest.fixture
def node(adapter_node):
    return adapter_node


def start(node, *networks):
    node.configure(nc.config({}, []) | {"spec": {"networks": list(networks)}})
    node.start_daemons("netnsd", "dmgr-sriov")


def reported(use):
    (entry,) = use.claim.status
    assert entry["conditions"][0]["reason"] == "Ready", entry
    return entry["networkData"]


def test_range_is_shared_with_kernel_pods_and_reported(node):
    first, second, third = node.simulation.add("ice", "port0", 3).functions
    kernel = {"name": "kernel", "type": "sriov", "parent": "port0#2", "addressPool": "dpdk"}
    start(node, DPDK | RANGE | {"parent": "port0#0-1"}, kernel)
    node.start_draplugind("--sysfs-root", node.tree.path)
    use = node.use(first)
    with node.kubelet() as kubelet:
        kubelet.register()
        assert "error" not in kubelet.prepare([use.claim.ref])[use.claim.ref["uid"]]
    wanted = {"ips": ["10.9.0.2/24"], "hardwareAddress": first.port.mac.hex(":")}
    assert first.driver == "vfio-pci" and reported(use) == wanted
    (path,) = (node.plugin_dir / "dra-device-metadata").rglob("*.json")
    metadata = json.JSONDecoder().raw_decode(path.read_text())[0]
    assert metadata["requests"][0]["devices"][0]["networkData"] == wanted

    node.restart("statd", "dmgr-sriov")
    with node.use(third) as beside, node.use(second) as other:
        assert addresses_of(beside.pod) == ["10.9.0.3"]
        assert reported(other)["ips"] == ["10.9.0.4/24"]
        assert reported(use) == wanted
        use.unprepare()
        with node.use(first) as later:
            assert reported(later)["ips"] == ["10.9.0.2/24"]


def test_addresses_of_the_node_and_of_other_hosts_are_skipped(node):
    (function,) = node.simulation.add("ice", "port0", 1).functions
    node.world.node.ip(f"address add 192.0.2.3/24 dev {UPLINK}")
    assert node.world.host  # has 192.0.2.2
    start(node, DPDK | {"subnet": LAN_SUBNETS[0], "range": "192.0.2.2-9"})
    with node.use(function) as use:
        assert reported(use)["ips"] == ["192.0.2.4/24"]


def test_function_that_an_administrator_has_bound(node):
    (function,) = node.simulation.add("ice", "port0", 1).functions
    function.bind("vfio-pci")
    start(node, DPDK | {"parameters": {}, "address": "10.9.0.53/24", "gateway": "10.9.0.1"})
    with node.use(function) as use:
        assert reported(use)["ips"] == ["10.9.0.53/24"]
    assert function.driver == "vfio-pci"


def test_static_addresses(node):
    (function,) = node.simulation.add("ice", "port0", 1).functions
    start(node, DPDK)
    ips = ["10.9.0.7/24", "fd00::7/64"]
    with node.use(function, {"interface": {"addresses": ips}}) as use:
        assert reported(use)["ips"] == ips


@pytest.mark.parametrize("source", [{"dhcp": True}, RANGE | {"conflictDetection": True}])
def test_source_that_needs_an_interface(node, source):
    (function,) = node.simulation.add("ice", "port0", 1).functions
    path = node.config_path.with_name("refused.json")
    path.write_text(json.dumps(nc.config({}, []) | {"spec": {"networks": [DPDK | source]}}))
    assert "needs an interface" in node.run_statctl("check", path).stderr
    other = {"name": "lan", "type": "sriov", "parent": "port9"} | source
    start(node, DPDK | {"limits": [{"addressPools": ["lan"]}]}, other)
    with pytest.raises(mprpc.Error, match="which needs an interface"):
        node.use(function, {"interface": {"addressPool": "lan"}}).prepare()
