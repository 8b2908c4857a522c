# SPDX-License-Identifier: Apache-2.0
"""What test_adapters.py and test_node_network.py check on simulated adapters, on igb."""

import json
import subprocess

import pytest

import mprpc
import netclaim as nc
import sriovlib
from procs import BUILD, patient, wait_for
from sriovlib import device_name, ip, link_of
from world import Pod, reaches

pytestmark = [pytest.mark.needs_root, pytest.mark.needs_igb]

MAC, OF_THE_ADMINISTRATOR = "02:00:00:00:0f:01", "02:00:00:00:0f:99"
PEER = "172.31.15.1"
SANDBOX = {"podUID": "pod-1", "sandboxID": "sandbox-1"}


@pytest.fixture
def adapters():
    """Both, each with one function."""
    found = sriovlib.pfs()
    for pf in found:
        sriovlib.set_count(pf, 0)
        ip("link", "set", link_of(pf), "up")
        sriovlib.set_count(pf, 1)
        wait_for(lambda pf=pf: link_of(sriovlib.vfs_of(pf)[0]), 20, "the function's link")
    wait_for(lambda: all(map(sriovlib.has_carrier, found)), 20, "the wire")
    yield found
    for pf in found:
        sriovlib.set_count(pf, 0)
        ip("link", "set", link_of(pf), "up")


def start(procs, rundir, pf):
    pool = {"name": "lan", "filter": {"pfNames": [link_of(pf)]}}
    node = nc.Netclaim(procs, rundir, nc.config({"sriov": {"enabled": True}}, [pool]))
    node.start_statd()
    node.start_netnsd()
    node.start_sriov("--sysfs-root", "/sys")
    node.wait_peer("netnsd", "connected", 60)
    node.wait_peer("dmgr-sriov", "published", 60)
    node.wait_ready()
    return node


def claim_for(node, address, parameters):
    return nc.Claim(node, "c1", [nc.result(device_name(address))], [nc.opaque(parameters)])


def row_of(node, address):
    return next((r for r in node.rows(nc.DEVICES) if r["Name"] == device_name(address)), None)


def mac_at(pf):
    return json.loads(ip("-json", "link", "show", link_of(pf)))[0]["vfinfo_list"][0]["address"]


def may_choose_its_address(address):
    command = ["ip", "link", "set", link_of(address), "address", "02:00:00:00:0f:77"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


@pytest.mark.parametrize("is_locked", [False, True], ids=["free", "locked"])
def test_mac_address_of_a_function(procs, rundir, adapters, is_locked):
    (address,), (other,) = map(sriovlib.vfs_of, adapters)
    if is_locked:
        ip("link", "set", link_of(adapters[0]), "vf", 0, "mac", OF_THE_ADMINISTRATOR)
        sriovlib.bind(address, "igbvf")
        wait_for(lambda: link_of(address), 20, "the function's link")
    before = mac_at(adapters[0])
    node = start(procs, rundir, adapters[0])
    interface = {"hardwareAddr": MAC, "addresses": ["172.31.15.2/24"]}
    claim = claim_for(node, address, {"podIfName": "net1", "interface": interface})
    node.hook.call("claim.prepare", claim.ref, timeout=patient(20))
    with Pod() as pod, Pod() as peer:
        ip("link", "set", link_of(other), "netns", peer.path, "name", "port", "up")
        peer.ip(f"address add {PEER}/24 dev port")
        node.hook.call("pod.attach", SANDBOX, [pod.fd], timeout=patient(20))
        wait_for(lambda: reaches(pod, PEER), 10, "an answer of the other host")
        assert MAC in peer.ip("neighbor") and mac_at(adapters[0]) == MAC
        node.hook.call("pod.detach", SANDBOX, timeout=patient(20))
    node.hook.call("claim.unprepare", claim.ref, timeout=patient(20))
    assert mac_at(adapters[0]) == before
    assert json.loads(ip("-json", "link", "show", link_of(address)))[0]["address"] == before
    assert may_choose_its_address(address) != is_locked


def test_mac_address_of_a_function_for_user_space(procs, rundir, adapters):
    (address,) = sriovlib.vfs_of(adapters[0])
    sriovlib.bind(address, "vfio-pci")
    before = mac_at(adapters[0])
    node = start(procs, rundir, adapters[0])
    claim = claim_for(node, address, {"vf": {"mac": MAC}})
    node.hook.call("claim.prepare", claim.ref, timeout=patient(20))
    assert mac_at(adapters[0]) == MAC
    node.hook.call("claim.unprepare", claim.ref, timeout=patient(20))
    assert mac_at(adapters[0]) == before


def test_function_that_the_node_uses_and_port_that_is_down(procs, rundir, adapters):
    (address,) = sriovlib.vfs_of(adapters[0])
    name = link_of(address)
    node = start(procs, rundir, adapters[0])
    ip("link", "add", "br-ex", "type", "bridge")
    ip("link", "set", name, "master", "br-ex")
    wait_for(lambda: not row_of(node, address), 10, "the bridge's port being withheld")
    ip("link", "del", "br-ex")
    wait_for(lambda: row_of(node, address), 10, "the function")
    ip("link", "set", name, "up")
    ip("route", "add", "default", "dev", name, "metric", 7000)
    with pytest.raises(mprpc.Error, match="has a default route|not in the inventory"):
        node.hook.call("claim.prepare", claim_for(node, address, {}).ref, timeout=patient(20))
    wait_for(lambda: not row_of(node, address), 10, "the function with a route being withheld")
    ip("link", "set", name, "down")
    wait_for(lambda: row_of(node, address), 10, "the function")
    ip("link", "add", "link", name, "name", "top", "type", "vlan", "id", 7)
    wait_for(lambda: not row_of(node, address), 10, "the function below a VLAN being withheld")
    ip("link", "del", "top")
    ip("link", "set", link_of(adapters[0]), "down")
    (fault,) = wait_for(lambda: (row_of(node, address) or {}).get("Faults"), 15, "the fault")
    assert (fault["fault"], fault["effect"]) == ("no-carrier", "NoSchedule")
    assert "is down: bring it up" in fault["message"]


def test_selftest(adapters):
    command = [BUILD / "dmgr-sriov", "selftest", link_of(adapters[0])]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    print(done.stdout + done.stderr)
    assert done.returncode == 0
    refused = [line.split()[1] for line in done.stdout.splitlines() if line.startswith("refused")]
    refused = [name for name in refused if name != "rxQueue"]  # as many queues as processors
    assert refused == ["vf.vlanProto", "vf.linkState", "vf.linkState", "vf.minTxRate"]
