# SPDX-License-Identifier: Apache-2.0
"""An address by DHCP for a virtual function, in the VLAN of its claim: the server has one of the other adapter."""
import concurrent.futures

import pytest

import netclaim as nc
import sriovlib
from dhcpd import SERVER, Dhcpd
from netclaim import opaque, result
from procs import wait_for
from sriovlib import device_name, ip, link_of
from world import Pod

pytestmark = [pytest.mark.needs_root, pytest.mark.needs_igb]

VLAN = 7


@pytest.fixture
def adapters():
    """The physical functions: of the claim's device, and of the server's."""
    found = sriovlib.pfs()
    for pf in found:
        ip("link", "set", link_of(pf), "up")
    for pf in found:
        sriovlib.set_count(pf, 1)
        wait_for(lambda pf=pf: all(map(link_of, sriovlib.vfs_of(pf))), 20, "the function's link")
    sriovlib.announce([addr for pf in found for addr in sriovlib.vfs_of(pf)])
    return found


@pytest.fixture
def server(rundir, adapters):
    made = Dhcpd(rundir)
    port, = sriovlib.vfs_of(adapters[1])
    ip("link", "set", link_of(adapters[1]), "vf", 0, "vlan", VLAN)
    name = link_of(port)
    ip("link", "set", name, "netns", made.netns.path, "name", "port")
    yield made.up()
    made.netns.run("ip", "link", "set", "port", "down")
    made.netns.run("ip", "link", "set", "port", "netns", "1", "name", name)
    made.close()
    ip("link", "set", link_of(adapters[1]), "vf", 0, "vlan", 0)


class Node(nc.Netclaim):
    def __init__(self, procs, rundir, pf):
        config = nc.config({"sriov": {"enabled": True, "sysBusPCIDevPath": "/sys", "ifaces": [{"ifName": link_of(pf), "vfCount": 1}]}},
                          [{"name": "all", "filter": {"deviceManagers": ["sr-iov"]}}])
        config["spec"]["addressPools"] = [{"name": "lan", "dhcp": {}}]
        super().__init__(procs, rundir, config)
        self.statd = self.start_statd()
        self.start_netnsd()
        self.start_netnsd_dhcp()
        self.start_sriov("--sysfs-root", "/sys")
        self.start_ipam_dhcp()
        self.wait_working()
        self.addr, = sriovlib.vfs_of(pf)
        self.claim = nc.Claim(self, "c1", [result(device_name(self.addr))],
                             [opaque({"vlan": VLAN, "podIfName": "lan0", "interface": {"addressPool": "lan"}})])

    def wait_working(self):
        for peer, state in (("netnsd", "connected"), ("netnsd-dhcp", "connected"), ("dmgr-sriov", "published"), ("ipam-dhcp", "registered")):
            self.wait_peer(peer, state, 60)
        self.wait_ready()

    def prepare(self):
        return self.hook.call("claim.prepare", self.claim.ref, timeout=120)


@pytest.fixture
def node(procs, rundir, adapters):
    return Node(procs, rundir, adapters[0])


@pytest.mark.parametrize("router", ["", f",{SERVER}"], ids=["no router", "router"])
def test_address_for_a_function(node, server, router):
    before, name = sriovlib.snapshot(), link_of(node.addr)
    server.start("--dhcp-option=58,5", "--dhcp-option=59,9", f"--dhcp-option=option:router{router}", lease="2m")
    node.prepare()
    address, = server.given().values()
    assert link_of(node.addr) == name
    with Pod() as pod:
        node.hook.call("pod.attach", {"podUID": "pod-1", "sandboxID": "sandbox-1"}, [pod.fd])
        assert f"inet {address}/24" in pod.ip("address show lan0")
        wait_for(lambda: sriovlib.reaches(pod.inside(), SERVER), 20, "an answer of the server")
        acknowledged = server.count("DHCPACK")
        wait_for(lambda: server.count("DHCPACK") > acknowledged, 30, "a renewal")
        node.hook.call("pod.detach", {"podUID": "pod-1", "sandboxID": "sandbox-1"})
    node.hook.call("claim.unprepare", node.claim.ref, timeout=60)
    wait_for(lambda: server.given() == {}, what="the address's return")
    assert sriovlib.snapshot() == before


def test_function_returns_if_statd_is_killed(node, server):
    """While a server is asked that does not answer."""
    before, name = sriovlib.snapshot(), link_of(node.addr)
    with concurrent.futures.ThreadPoolExecutor(1) as beside:
        prepared = beside.submit(node.prepare)
        wait_for(lambda: not link_of(node.addr), 30, "the function's being in another namespace")
        node.statd.kill()
        assert prepared.exception(60)
    node.statd = node.start_statd()
    node.wait_working()
    wait_for(lambda: node.rows() == [], 60, node.rows)
    assert link_of(node.addr) == name
    assert sriovlib.snapshot() == before
