# SPDX-License-Identifier: Apache-2.0
"""Address pools with DHCP: from a claim's preparation to its end, with Debian's dnsmasq in the device's network."""
import concurrent.futures
import json
import os
import random
import shutil
import subprocess
import threading

import pytest

import mprpc
import netclaim as nc
from dhcpd import Dhcpd
from netclaim import opaque, result
from nsfd import Netns
from node_builder import WORKING
from procs import wait_for
from world import Pod

pytestmark = pytest.mark.needs_root

DEVICE = "eth1"


class LinkManager(nc.MockManager):
    """Moves the link "pod" between its host, which is a namespace, and those of pods."""

    def __init__(self, netclaim, host):
        self.host = host
        self.away = None  # where the link is, and its name there
        self.moving = threading.Lock()
        self.has_ended = False
        super().__init__(netclaim, "dummy", [nc.dedicated(DEVICE)])

    def _recorded(self, name, handler):
        plain = super()._recorded(name, handler)

        def handle(peer, params, fds):
            with self.moving:
                if name == "device.attach" and not self.has_ended:
                    self.away = os.dup(fds[0]), params["ifName"]
                    self._move(self.host.path, f"/proc/{os.getpid()}/fd/{fds[0]}", "pod", params["ifName"], "up")
                if name == "device.detach" and not self.has_ended:
                    self._move(f"/proc/{os.getpid()}/fd/{fds[0]}", self.host.path, params["ifName"], "pod", "down")
                    self._left()
            return plain(peer, params, fds)
        return handle

    def end(self):
        """The link returns, as one of an adapter does when its namespace ends."""
        self.close()
        with self.moving:
            self.has_ended = True
            if self.away:
                self._move(f"/proc/{os.getpid()}/fd/{self.away[0]}", self.host.path, self.away[1], "pod", "down")
                self._left()

    def _left(self):
        if self.away:
            os.close(self.away[0])
            self.away = None

    def _move(self, origin, target, name, new_name, state):
        """As a manager does, it ignores a link that is not there."""
        subprocess.run(["nsenter", f"--net={origin}", "ip", "link", "set", name, "netns", target, "name", new_name],
                         check=False, capture_output=True)
        subprocess.run(["nsenter", f"--net={target}", "ip", "link", "set", new_name, state], check=True, capture_output=True)


class Node(nc.Netclaim):
    def __init__(self, procs, rundir, host):
        super().__init__(procs, rundir)
        self.host = host
        config = nc.config({"dummy": {"enabled": True, "count": 1}}, [{"name": "all", "filter": {}}])
        config["spec"]["addressPools"] = [{"name": "lan", "dhcp": {}}]
        self.configure(config)
        self.statd = self.manager = None
        self.netnsd = self.start_netnsd()
        self.netnsd_dhcp = self.start_netnsd_dhcp()
        self.dhcp = self.start_ipam_dhcp()
        self.start_all()
        self.claim = nc.Claim(self, "c1", [result(DEVICE)], [opaque({"interface": {"addressPool": "lan"}})])
        self.id = host.links()["pod"]["address"]

    def start_all(self):
        self.statd = self.start_statd()
        self.manager = LinkManager(self, self.host)
        self.wait_ready()
        self.wait_peer("ipam-dhcp", "registered", 20)
        self.wait_peer("netnsd", "connected", 20)
        self.wait_peer("netnsd-dhcp", "connected", 20)

    def restart(self, name):
        if name == "statd":
            self.statd.kill()
            self.manager.end()
            self.start_all()
        elif name == "ipam-dhcp":
            self.dhcp.kill()
            self.wait_peer(name, "missing")
            self.dhcp = self.start_ipam_dhcp()
            self.wait_peer(name, "registered")
        else:
            self.netnsd_dhcp.kill()
            self.wait_peer(name, "missing")
            self.netnsd_dhcp = self.start_netnsd_dhcp()
            self.wait_peer(name, "connected")

    def prepare(self):
        self.hook.call("claim.prepare", self.claim.ref, timeout=60)
        row, = self.rows()
        assert not row.get("SandboxID") and "pod" in self.host.links()
        return row["Config"]["interface"]["addresses"][0]["address"]

    def attach(self, pod):
        return self.hook.call("pod.attach", {"podUID": "pod-1", "sandboxID": "sandbox-1"}, [pod.fd])

    def detach(self):
        self.hook.call("pod.detach", {"podUID": "pod-1", "sandboxID": "sandbox-1"})

    def unprepare(self):
        self.hook.call("claim.unprepare", self.claim.ref, timeout=60)


@pytest.fixture
def host():
    with Netns() as netns:
        yield netns


@pytest.fixture
def server(rundir, host):
    made = Dhcpd(rundir).connect(host)
    yield made
    made.close()


@pytest.fixture
def node(procs, rundir, host, server):
    made = Node(procs, rundir, host)
    yield made
    made.manager.close()


def test_from_prepare_to_unprepare(node, server):
    server.start("--dhcp-option=58,3", "--dhcp-option=59,5", lease="2m")
    address = node.prepare()
    assert server.given() == {node.id: address.removesuffix("/24")}
    assert [c["config"]["interface"].get("addresses") for c in node.manager.asked("device.setup")] == [None]
    with Pod() as pod:
        node.attach(pod)
        before = server.count("DHCPACK")
        wait_for(lambda: server.count("DHCPACK") > before, 20, "a renewal")
        node.detach()
    node.unprepare()
    wait_for(lambda: server.given() == {}, what="the address's return")
    assert node.rows() == []


@pytest.mark.slow
def test_no_server(node):
    """The claim is refused with the reason, and the device is free again."""
    with pytest.raises(Exception, match="address pool lan: no DHCP server has answered"):
        node.hook.call("claim.prepare", node.claim.ref, timeout=60)
    assert node.rows() == [] and "pod" in node.host.links()


def test_ipam_dhcp_is_away(node, server):
    server.start()
    node.dhcp.kill()
    node.wait_peer("ipam-dhcp", "missing")
    assert "ipam-dhcp is not connected" in str(node.status()["missing"])
    with pytest.raises(Exception, match="address pool lan needs ipam-dhcp, which is not connected; .*netclaim-ipam-dhcp.service.*ipamDhcp.enabled"):
        node.hook.call("claim.prepare", node.claim.ref, timeout=60)
    node.dhcp = node.start_ipam_dhcp()
    node.wait_peer("ipam-dhcp", "registered")
    node.prepare()
    node.dhcp.kill()
    node.wait_peer("ipam-dhcp", "missing")
    node.unprepare()  # the lease ends by itself
    assert node.rows() == []


def test_restarts_while_a_pod_runs(node, server):
    """The lease is renewed, without a new request for one."""
    server.start("--dhcp-option=58,3", "--dhcp-option=59,5", lease="2m")
    address = node.prepare()
    with Pod() as pod:
        node.attach(pod)
        discovers, acks = server.count("DHCPDISCOVER"), server.count("DHCPACK")
        node.dhcp.kill()
        node.start_ipam_dhcp()
        wait_for(lambda: server.count("DHCPACK") > acks, 10, "a renewal")
        assert server.count("DHCPDISCOVER") == discovers
        node.detach()
    node.unprepare()
    wait_for(lambda: server.given() == {}, what=f"the return of {address}")


def test_renewal_after_an_attach_without_an_answer(node, server):
    server.start("--dhcp-option=58,3", "--dhcp-option=59,5", lease="2m")
    node.prepare()
    with Pod() as pod:
        node.netnsd_dhcp.suspend()
        node.attach(pod)
        node.statd.wait_log("its DHCP lease is not renewed")
        before = server.count("DHCPACK")
        node.netnsd_dhcp.resume()
        wait_for(lambda: server.count("DHCPACK") > before, 10, "a renewal")
        assert not node.rows()[0].get("Problems")
        node.detach()


def test_lease_is_lost(node, server):
    """The server refuses the renewal and has no other address. The claim says what is wrong."""
    server.start("--dhcp-option=58,3", "--dhcp-option=59,4", "--dhcp-authoritative", lease="2m")
    node.prepare()
    with Pod() as pod:
        node.attach(pod)
        server.stop()
        server.leases.unlink()
        server.start("--dhcp-authoritative", addresses="10.8.0.0,static")
        wait_for(lambda: "has no DHCP lease" in str(node.claim.status), 30, lambda: node.claim.status)
        assert nc.has_problem(node.rows()[0], "no-lease")
        assert "has no DHCP lease" in str(node.status()["notes"])
        node.detach()
    node.unprepare()


def test_free_that_fails_after_the_release(node, server):
    """The next pod must not get an address that the server may give to another host."""
    server.start()
    node.prepare()
    node.manager.failures["device.free", DEVICE] = mprpc.Error("busy", "the adapter resets")
    with pytest.raises(mprpc.Error, match="the adapter resets"):
        node.unprepare()
    assert node.rows()[0]["State"] == "releasing"
    del node.manager.failures["device.free", DEVICE]
    node.prepare()
    address = node.rows()[0]["LeasedIP"].partition("/")[0]
    wait_for(lambda: address in server.leases.read_text(), 10, "the lease")
    node.unprepare()


def test_statd_is_killed_while_a_server_is_asked(node):
    """The namespace that the device visits ends, and the next statd frees the device."""
    hook = node.hook
    with concurrent.futures.ThreadPoolExecutor(1) as beside:
        prepared = beside.submit(lambda: hook.call("claim.prepare", node.claim.ref, timeout=60))
        wait_for(lambda: any(row.get("SandboxID") and "pod" not in node.host.links() for row in node.rows()), what="the visit")
        node.statd.kill()
        assert prepared.exception(60)
    node.manager.close()
    node.start_all()
    wait_for(lambda: node.rows() == [], 10, node.rows)
    assert node.manager.asked("device.reclaim") and node.manager.asked("device.free")


@pytest.mark.second_tier("nothing is lost when a daemon is killed")
def test_manager_ends_while_a_server_is_asked(node, server):
    """The device is not there when the claim is prepared again, and the next manager gets it back."""
    with concurrent.futures.ThreadPoolExecutor(1) as beside:
        prepared = beside.submit(lambda: node.hook.call("claim.prepare", node.claim.ref, timeout=60))
        wait_for(lambda: any(row.get("SandboxID") and "pod" not in node.host.links() for row in node.rows()), what="the visit")
        node.manager.close()
        node.wait_peer("dmgr-dummy", "missing")
        assert prepared.exception(60)
    with pytest.raises(Exception, match="an earlier try is not free yet"):
        node.hook.call("claim.prepare", node.claim.ref, timeout=60)
    node.manager = LinkManager(node, node.host)
    wait_for(lambda: node.rows() == [] and "pod" in node.host.links(), 20, node.rows)
    server.start()
    node.prepare()


def test_pool_that_changes_while_pods_run(node, server):
    """What counts is where the address came from."""
    def use(**pool):
        config = json.loads(node.config_path.read_text())
        config["spec"]["addressPools"] = [{"name": "lan", **pool}]
        node.configure(config)
        node.restart("statd")

    server.start()
    ranges = [{"subnet": "10.8.0.0/24", "rangeStart": "10.8.0.200"}]
    use(ranges=ranges)
    assert node.prepare() == "10.8.0.200/24"
    use(dhcp={})
    with Pod() as pod:
        node.attach(pod)
        node.restart("ipam-dhcp")
        node.detach()
    node.unprepare()
    assert server.count("DHCPREQUEST") == 0 and "lease" not in str(node.claim.status).lower()
    node.prepare()
    use(ranges=ranges)
    node.unprepare()
    wait_for(lambda: server.given() == {}, what="the address's return")


def test_lease_is_renewed_after_a_boot(node, server):
    """Only the claim's status knows of it then."""
    server.start()
    address = node.prepare()
    node.wait_status_written()
    node.statd.kill()
    node.manager.end()
    shutil.rmtree(node.state_dir)
    node.start_all()
    assert node.prepare() == address
    with Pod() as pod:
        node.restart("ipam-dhcp")
        node.attach(pod)
        wait_for(lambda: server.count("DHCPACK") == 2, 10, "the confirmation")
        node.detach()
    node.unprepare()
    wait_for(lambda: server.given() == {}, what="the address's return")


def test_interrupted_free_waits_for_the_daemons_of_its_lease(node, server):
    """After the restart netnsd is the last that connects."""
    server.start()
    node.prepare()
    node.netnsd.suspend()
    node.hook.send_call("claim.unprepare", node.claim.ref)
    wait_for(lambda: node.rows()[0].get("SandboxID"), what="the namespace for DHCP")
    node.statd.kill()
    node.manager.end()
    node.statd = node.start_statd()
    node.manager = LinkManager(node, node.host)
    node.wait_ready()
    node.netnsd.resume()
    wait_for(lambda: node.rows() == [] and server.given() == {}, what="the address's return")


def test_interrupted_free_waits_for_the_manager(node, server):
    """After the restart the manager is the last that connects."""
    server.start()
    node.prepare()
    node.netnsd_dhcp.suspend()
    node.hook.send_call("claim.unprepare", node.claim.ref)
    wait_for(lambda: node.rows()[0]["State"] == "releasing", what="the begin of the free")
    node.statd.kill()
    node.manager.end()
    node.netnsd_dhcp.resume()
    node.statd = node.start_statd()
    for name in "netnsd", "netnsd-dhcp", "ipam-dhcp":
        node.wait_peer(name, WORKING[name])
    node.manager = LinkManager(node, node.host)
    wait_for(lambda: node.rows() == [] and server.given() == {}, what="the address's return")


def test_killed_at_random(node, server):
    """No lease is left without a claim."""
    seed = random.SystemRandom().randrange(1 << 32)
    print(f"seed {seed}")
    random.seed(seed)
    server.start()
    for _ in range(12):
        repeat(node, "claim.prepare", random.choice(("statd", "ipam-dhcp", "netnsd-dhcp")))
        address, = server.given().values()
        row, = node.rows()
        assert row["LeasedIP"] == f"{address}/24"
        node.restart(random.choice(("ipam-dhcp", "netnsd-dhcp")))
        repeat(node, "claim.unprepare", "statd")
        assert node.rows() == []
        wait_for(lambda: server.given() == {}, what="the address's return")


def repeat(node, method, killed):
    """As the kubelet does until it succeeds. The process is killed meanwhile."""
    with concurrent.futures.ThreadPoolExecutor(1) as beside:
        call = beside.submit(node.hook.call, method, node.claim.ref, timeout=60)
        moment = random.choice((lambda: True, lambda: node.manager.away, call.done))
        wait_for(lambda: moment() or call.done(), 20, "the moment")
        node.restart(killed)
        if call.exception(60):
            node.hook.call(method, node.claim.ref, timeout=60)
