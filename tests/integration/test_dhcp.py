# SPDX-License-Identifier: Apache-2.0
"""ipam-dhcp with Debian's dnsmasq, through the sockets that netnsd opens; the test plays statd."""
import pathlib
import queue
import socket

import pytest

import mprpc
from dhcpd import SERVER, Dhcpd
from procs import wait_for
from world import Pod

pytestmark = pytest.mark.needs_root

FRONT = {"driverName": "networkdriver.cilium.io", "nodeName": "n", "retryIntervalMs": 100, "registrationTimeoutMs": 5000,
         "maxAttempts": 3, "ready": True}
DEVICE = "6c1f9f2e-0000-4000-8000-000000000001.eth1"


class Statd:
    def __init__(self, procs, rundir):
        self.procs, self.rundir = procs, rundir
        self.lost = queue.Queue()
        self.front = mprpc.Server(rundir / "front.sock", {
            "front.hello": lambda *_: FRONT, "front.state": lambda *_: None,
            "address.lost": lambda peer, params, fds: self.lost.put(params)}).start()
        self.manager = mprpc.Server(rundir / "manager.sock", {"manager.hello": lambda *_: {"config": {}}}).start()
        procs.start("netnsd", "--dhcp", "--runtime-dir", rundir, "--log-level", "debug")
        self.netnsd = self.manager.wait_peer()
        self.dhcp = self.start()

    def start(self):
        return self.procs.start("ipam-dhcp", "--runtime-dir", self.rundir, "--log-level", "debug")

    def restart(self):
        before = self.front.wait_peer()
        self.dhcp.kill()
        before.closed.wait(10)
        self.dhcp = self.start()

    def call(self, method, netns, device=DEVICE, **more):
        """With a packet socket of the link "pod"."""
        _, fds = self.netnsd.call_fds("netns.socket", {"protocol": "dhcp", "ifName": "pod"}, [netns.fd])
        with socket.socket(fileno=fds[0]) as sock:
            return self.front.wait_peer().call(method, {"id": device, **more}, [sock.fileno()], timeout=60)

    def stop(self):
        self.front.stop()
        self.manager.stop()


@pytest.fixture
def statd(procs, rundir):
    s = Statd(procs, rundir)
    yield s
    s.stop()


@pytest.fixture
def pod():
    with Pod() as netns:
        yield netns


@pytest.fixture
def server(rundir, pod):
    s = Dhcpd(rundir).connect(pod)
    pod.ip("link set pod up")
    yield s
    s.close()


def test_lease(statd, server, pod):
    server.start("--dhcp-option=121,10.0.0.0/8,10.8.0.2,0.0.0.0/0,10.8.0.1")
    got = statd.call("address.lease", pod)
    address = server.given()[DEVICE]
    assert got == {"addresses": [f"{address}/24"],
                   "routes": [{"destination": "10.0.0.0/8", "gateway": "10.8.0.2"}, {"destination": "0.0.0.0/0", "gateway": SERVER}]}
    # another device has another one, and the first the same again, also from a process that knows nothing of it
    other = statd.call("address.lease", pod, "other.eth1")["addresses"]
    assert other != got["addresses"]
    statd.restart()
    assert statd.call("address.lease", pod) == got
    statd.call("address.release", pod, address=got["addresses"][0])
    wait_for(lambda: server.given().keys() == {"other.eth1"}, what="the end of the lease")


def test_renewal(statd, server, pod):
    """The server is asked alone, and all are when it does not answer."""
    server.start("--dhcp-option=58,3", "--dhcp-option=59,5", lease="2m")
    address, = statd.call("address.lease", pod)["addresses"]
    before = server.count("DHCPACK")
    pod.ip(f"address add {address} dev pod")
    statd.call("address.renew", pod, address=address)
    wait_for(lambda: server.count("DHCPACK") > before + 1, 20, "two renewals")
    assert server.count("DHCPDISCOVER") == 1


def test_server_that_forgets(statd, server, pod):
    """The pod's address is another client's now: statd hears that, and when the first has it again."""
    server.start("--dhcp-option=58,3", "--dhcp-option=59,4", "--dhcp-authoritative", lease="2m")
    address, = statd.call("address.lease", pod)["addresses"]
    statd.call("address.renew", pod, address=address)
    server.stop()
    server.leases.unlink()
    server.start("--dhcp-authoritative", addresses="10.8.0.200,10.8.0.209")
    assert statd.lost.get(timeout=30)["reason"].startswith(f"DHCP server {SERVER} refuses the address: ")
    wait_for(lambda: server.count("DHCPOFFER"), 10, "an offer of another address")
    server.stop()
    server.start("--dhcp-authoritative")
    assert statd.lost.get(timeout=60) == {"id": DEVICE}


def test_confirmation_after_a_restart(statd, server, pod):
    server.start()
    address, = statd.call("address.lease", pod)["addresses"]
    statd.restart()
    before = server.count("DHCPACK")
    statd.call("address.renew", pod, address=address)
    wait_for(lambda: server.count("DHCPACK") > before, what="the server's confirmation")
    assert server.count("DHCPDISCOVER") == 1
    statd.call("address.release", pod, address=address)
    wait_for(lambda: server.given() == {}, what="the end of the lease")


def test_release_after_a_restart(statd, server, pod):
    """The server of the lease is found again first."""
    server.start("--dhcp-authoritative")
    address, = statd.call("address.lease", pod)["addresses"]
    statd.restart()
    statd.call("address.release", pod, address=address)
    wait_for(lambda: server.given() == {}, what="the end of the lease")
    statd.restart()
    statd.call("address.release", pod, address="10.9.0.1/24")  # refused: so it is free
    server.stop()
    with pytest.raises(mprpc.Error, match="no DHCP server has answered"):
        statd.call("address.release", pod, address=address)


def test_no_server(statd, server, pod):
    with pytest.raises(mprpc.Error, match="no DHCP server has answered"):
        statd.call("address.lease", pod)


@pytest.mark.parametrize("netns_of", ["host", "link"])
def test_other_sockets_are_refused(statd, server, pod, netns_of):
    """Of a link without Ethernet, and of none."""
    with socket.socketpair()[0] if netns_of == "host" else socket.socket(fileno=statd.netnsd.call_fds(
            "netns.socket", {"protocol": "dhcp", "ifName": "lo"}, [pod.fd])[1][0]) as sock:
        with pytest.raises(mprpc.Error, match="no packet socket of a link|only links of Ethernet"):
            statd.front.wait_peer().call("address.lease", {"id": DEVICE}, [sock.fileno()])


def test_namespace_ends_with_its_link(statd, server, pod):
    """The client's socket does not keep a pod's namespace alive."""
    server.start()
    address, = statd.call("address.lease", pod)["addresses"]
    statd.call("address.renew", pod, address=address)
    held = len(list(fds(statd.dhcp.pid)))
    pod.ip("link delete pod")
    wait_for(lambda: len(list(fds(statd.dhcp.pid))) == held - 1, what="the end of the socket")


def fds(pid):
    return pathlib.Path(f"/proc/{pid}/fd").iterdir()
