# SPDX-License-Identifier: Apache-2.0
"""ipam-dhcp with Debian's dnsmasq, through the sockets that netnsd opens; the test plays statd."""
import json
import pathlib
import socket
import time

import pytest

import mprpc
from dhcpd import SERVER, Dhcpd
from fake_statd import FakeStatd
from nsfd import Netns
from procs import wait_for
from world import Pod

pytestmark = pytest.mark.needs_root

DEVICE = "6c1f9f2e-0000-4000-8000-000000000001.eth1"
OWN, OWN_MAC = "10.8.0.20", "02:00:00:00:00:20"  # of the node


class DhcpCaller(FakeStatd):
    def __init__(self, procs, rundir):
        super().__init__(rundir)
        self.procs = procs
        self.start()
        procs.start("netnsd", "--dhcp", "--runtime-dir", rundir, "--log-level", "debug")
        self.netnsd = self.manager.wait_peer()
        self.dhcp = self.start_dhcp()

    def start_dhcp(self):
        return self.procs.start("ipam-dhcp", "--runtime-dir", self.rundir, "--log-level", "debug")

    def restart(self):
        before = self.front.wait_peer()
        self.dhcp.kill()
        before.closed.wait(10)
        self.dhcp = self.start_dhcp()

    def losses(self):
        """The reports so far, except those of renewals."""
        return [report for report in list(self.lost.queue) if "reason" in report]

    def call(self, method, netns, device=DEVICE, **more):
        """With a packet socket of the link "pod"."""
        _, fds = self.netnsd.call_fds("netns.socket", {"protocol": "dhcp", "ifName": "pod"}, [netns.fd])
        with socket.socket(fileno=fds[0]) as sock:
            return self.front.wait_peer().call(method, {"id": device, **more}, [sock.fileno()], timeout=60)


@pytest.fixture
def statd(procs, rundir):
    s = DhcpCaller(procs, rundir)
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
    terms = {"server": SERVER, "serverMAC": server.netns.links()["port"]["address"], "seconds": 3600, "renew": 1800, "rebind": 3150}
    assert 3590 < got.pop("seconds") <= 3600
    assert got == {"addresses": [f"{address}/24"], "terms": terms,
                   "routes": [{"destination": "10.0.0.0/8", "gateway": "10.8.0.2"}, {"destination": "0.0.0.0/0", "gateway": SERVER}]}
    # another device has another one, and the first the same again, also from a process that knows nothing of it
    other = statd.call("address.lease", pod, "other.eth1")["addresses"]
    assert other != got["addresses"]
    statd.restart()
    assert statd.call("address.lease", pod)["addresses"] == got["addresses"]
    statd.call("address.release", pod, address=got["addresses"][0])
    wait_for(lambda: server.given().keys() == {"other.eth1"}, what="the end of the lease")


@pytest.mark.slow
def test_renewal(statd, server, pod):
    """The server is asked alone, and all are when it does not answer."""
    server.start("--dhcp-option=58,3", "--dhcp-option=59,5", lease="2m")
    address, = statd.call("address.lease", pod)["addresses"]
    before = server.count("DHCPACK")
    pod.ip(f"address add {address} dev pod")
    statd.call("address.renew", pod, address=address)
    wait_for(lambda: server.count("DHCPACK") > before + 1, 20, "two renewals")
    assert server.count("DHCPDISCOVER") == 1


@pytest.mark.slow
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
    assert statd.lost.get(timeout=60)["lease"]["addresses"] == [address]


def test_confirmation_after_a_restart(statd, server, pod):
    """Of a lease without terms."""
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


@pytest.mark.parametrize("identity, broadcasts", [({}, 1), ({"iaid": 0}, 0)], ids=["shared MAC address", "own MAC address"])
def test_confirmation_for_a_release_is_a_broadcast(statd, server, pod, identity, broadcasts):
    """An ipvlan child, for which statd passes no IAID, would not receive a unicast."""
    server.start()
    got = statd.call("address.lease", pod, **identity)
    statd.call("address.release", pod, **stored(got), **identity)
    wait_for(lambda: server.count("DHCPRELEASE"), what="the release")
    assert server.log().count("broadcast response") == broadcasts


def stored(result):
    """What statd keeps of a lease, and passes back."""
    return {"address": result["addresses"][0]} | {key: result[key] for key in result.keys() & {"clientMAC"}}


@pytest.fixture(params=["veth", pytest.param("ipvlan", marks=pytest.mark.in_vm)])
def shared(request, rundir, pod):
    """A server, to which the pod's link has the MAC address of the node."""
    s = Dhcpd(rundir)
    with Netns() as node:
        parent = pod if request.param == "veth" else node
        s.connect(parent)
        parent.ip(f"link set pod address {OWN_MAC} up")
        if parent is node:
            node.ip(f"address add {OWN}/24 dev pod")
            node.ip("link add link pod name child type ipvlan mode l2")
            node.ip(f"link set child netns {pod.path} name pod up")
        yield s
        s.close()


@pytest.mark.parametrize("server_has", ["reservation", "lease"])
def test_server_takes_the_device_for_the_node(statd, shared, pod, server_has):
    """The node's lease has no client identifier. Every request after the first lease is of a new process."""
    of_node = f"{int(time.time()) + 3000} {OWN_MAC} {OWN} node *\n"
    shared.leases.write_text(of_node)
    shared.start(*([f"--dhcp-host={OWN_MAC},{OWN}"] if server_has == "reservation" else []))
    got = statd.call("address.lease", pod, broadcast=True, ofNode=[SERVER, OWN])
    address, = got["addresses"]
    assert address != f"{OWN}/24"
    assert json.loads(pod.ip("-j link show pod"))[0]["address"] == OWN_MAC != got["clientMAC"]

    statd.restart()
    statd.call("address.renew", pod, **stored(got))
    wait_for(lambda: shared.count("DHCPACK") == 2, what="the confirmation")
    statd.restart()
    statd.call("address.release", pod, **stored(got))
    wait_for(lambda: shared.leases.read_text() == of_node, what="the node's lease alone, as it was")
    assert not statd.losses() and not shared.count("DHCPDECLINE") and not shared.count("DHCPNAK")


@pytest.mark.parametrize("rebind_s", [60, 4], ids=["renewing", "rebinding"])
@pytest.mark.slow
def test_lease_of_a_substitute_is_extended(statd, shared, pod, rebind_s):
    shared.start(f"--dhcp-host={OWN_MAC},{OWN}", "--dhcp-option=58,3", f"--dhcp-option=59,{rebind_s}", lease="2m")
    got = statd.call("address.lease", pod, broadcast=True, ofNode=[OWN])
    pod.ip(f"address add {got['addresses'][0]} dev pod")
    if rebind_s == 4:  # only a broadcast reaches the server
        shared.netns.ip("link set port address 02:00:00:00:00:01")
    statd.call("address.renew", pod, **stored(got))
    wait_for(lambda: shared.count("DHCPACK") > 2, 20, "a renewal, and one that follows its answer")
    assert list(shared.given()) == [got["clientMAC"]] and not statd.losses()


def test_range_of_the_server_has_addresses_of_the_node(statd, server, pod):
    """The device has a MAC address of its own, and the node's addresses are static."""
    pod.ip("link set pod address 02:00:00:00:00:07")
    server.start(addresses="10.8.0.10,10.8.0.13")
    first = statd.call("address.lease", pod, iaid=7)
    statd.call("address.release", pod, iaid=7, **stored(first))
    wait_for(lambda: server.given() == {}, what="the end of the lease")
    got = statd.call("address.lease", pod, iaid=7, ofNode=[first["addresses"][0].partition("/")[0]])
    assert got["addresses"] != first["addresses"]
    statd.restart()
    statd.call("address.release", pod, iaid=7, **stored(got))
    wait_for(lambda: server.count("DHCPRELEASE") == 2 and server.given() == {}, what="the end of the lease")


def test_server_has_only_addresses_of_the_node(statd, server, pod):
    server.start(addresses=f"{OWN},{OWN}")
    with pytest.raises(mprpc.Error, match=f"server {SERVER} offers only {OWN}, which is an address or a next hop of the node"):
        statd.call("address.lease", pod, ofNode=["10.8.0.19-10.8.0.21"])
    assert not server.count("DHCPREQUEST") and not server.count("DHCPDECLINE")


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


def test_link_that_shares_its_address_is_known_by_another(statd, shared, pod):
    """As statd asks for an ipvlan interface with stableMAC. The server reserves an address for each of the two."""
    stable = "06:00:00:00:00:07"
    shared.start(f"--dhcp-host={OWN_MAC},{OWN}", f"--dhcp-host={stable},10.8.0.7")
    got = statd.call("address.lease", pod, broadcast=True, ofNode=[OWN], clientMAC=stable)
    assert (got["addresses"], got["clientMAC"]) == (["10.8.0.7/24"], stable)
    statd.restart()
    statd.call("address.renew", pod, **stored(got))
    wait_for(lambda: shared.count("DHCPACK") == 2, what="the confirmation")
    statd.call("address.release", pod, **stored(got))
    wait_for(lambda: shared.given() == {}, what="the release")
    assert OWN_MAC not in shared.log() and not statd.losses()
