# SPDX-License-Identifier: Apache-2.0
"""The parent's MTU falls and rises again at a bad moment, and the pod still gets its MTU back.

The kernel lowers a macvlan's MTU with its parent's, but does not raise it. Below 1280 it also
removes the IPv6 addresses. A trap holds each netlink request of dmgr-macvlan while a test acts.
"""

import contextlib
import errno
import itertools
import socket

import pytest

import mprpc
import netlink_bytes as nl
from adapter_kernel import Kernel
from child_node import link_in
from lan_node import NETWORK, LanNode, kinds
from procs import wait_for
from syscall_trap import Trap
from world import ROUTER, UPLINK, configure, reaches

pytestmark = pytest.mark.needs_root

ADDRESSES = ["192.0.2.70/24", {"address": "2001:db8:1::70/64", "noDAD": True}]
PARAMETERS = {"interface": {"addresses": ADDRESSES}}
RTM_NEWRULE = 32
SECOND_TIER = pytest.mark.second_tier("running pods are as new ones")


class TrappedNode(LanNode):
    """on_request(message) runs before each request, and may return the errno that it fails with."""

    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world)
        self.on_request = lambda _: None
        self.trap = Trap(rundir, self._handle)

    def via_of(self, name):
        return self.host.inside(*(self.trap.via if name == "dmgr-macvlan" else ()))

    def _handle(self, call):
        yield 0
        if call.name != "sendmsg":
            return None
        with call.socket() as sock:
            if (sock.family, sock.proto) != (socket.AF_NETLINK, socket.NETLINK_ROUTE):
                return None
        error = self.on_request(next(nl.messages(call.read(*Kernel._buffer(call)))))
        return error and -error

    def set_mtus(self, *mtus):
        configure(self.host, *(f"link set {UPLINK} mtu {mtu}" for mtu in mtus))


@pytest.fixture
def node(procs, rundir, world):
    node = TrappedNode(procs, rundir, world)
    with contextlib.closing(node.trap):
        node.start_networks(NETWORK)
        yield node
        node.kill("dmgr-macvlan")  # its system calls would fail without the trap


def sets_mtu(request):
    return request.type in (nl.SETLINK, nl.NEWLINK) and nl.MTU in nl.Link(request.body).attributes


def wait_restored(node, pod):
    def state():
        return link_in(pod)["mtu"], kinds(node)

    wait_for(lambda: state() == (1500, []) and all(reaches(pod, a) for a in ROUTER), 10, state)


def update_with_dip(node, use, mtus):
    """Changes an address of the node. mtus maps a request's number to the MTU that the parent
    gets before it. Returns whether the update had enough requests for the dip to begin."""
    address, numbers = "192.0.2.40", itertools.count()
    had_address = address in use.pod.ip("rule")

    def change_mtu(_):
        if mtu := mtus.pop(next(numbers), None):
            node.set_mtus(mtu)

    node.on_request = change_mtu
    node.host.ip(f"address {'delete' if had_address else 'add'} {address}/32 dev {UPLINK}")
    wait_for(lambda: (address in use.pod.ip("rule")) != had_address, 10, "the pod's update")
    with node.trap.lock:
        has_begun = len(mtus) < 2
        mtus.clear()
        node.set_mtus(1500)
    return has_begun


@pytest.mark.slow
@pytest.mark.parametrize(
    ("length", "lowest"),
    [(1, 1400), *(pytest.param(n, 1000, marks=SECOND_TIER) for n in (2, 8))],
)
def test_dip_begins_at_each_request_of_an_update(node, length, lowest):
    with node.use("lan-0", PARAMETERS) as use:
        for first in itertools.count():
            has_begun = update_with_dip(node, use, {first: lowest, first + length: 1500})
            wait_restored(node, use.pod)
            if not has_begun:
                break
        assert first > 5


@pytest.mark.parametrize("lowest", [1400, 1000])
def test_first_try_to_raise_the_mtu_fails(node, lowest):
    errors = [errno.EIO]
    with node.use("lan-0", PARAMETERS) as use:
        node.on_request = lambda request: errors.pop() if errors and sets_mtu(request) else None
        with node.manager.paused():
            node.set_mtus(lowest, 1500)
        wait_restored(node, use.pod)
        assert not errors


def test_manager_is_killed_while_the_repair_has_the_link_down(node):
    with node.use("lan-0", PARAMETERS) as use:
        node.on_request = lambda request: errno.EIO if sets_mtu(request) else None
        with node.manager.paused():
            node.set_mtus(1000, 1500)
        wait_for(lambda: "UP" not in link_in(use.pod)["flags"], 10, "the repair")
        node.kill("dmgr-macvlan")
        node.on_request = lambda _: None
        node.restart("dmgr-macvlan")
        wait_restored(node, use.pod)


def test_dip_after_a_repair_that_has_failed_with_the_link_up(node):
    with node.use("lan-0", PARAMETERS | {"rules": [{"priority": 50, "table": 100}]}) as use:
        node.on_request = lambda request: errno.EIO if request.type == RTM_NEWRULE else None
        with node.manager.paused():
            use.pod.ip("rule delete priority 50")
            node.set_mtus(1000, 1500)
        wait_for(lambda: kinds(node) == ["lost", "failed"], 10, "the failure of the repair")
        assert "UP" in link_in(use.pod)["flags"]
        with node.trap.lock:
            node.set_mtus(1400, 1500)
            node.on_request = lambda _: None
        wait_restored(node, use.pod)


def test_pod_keeps_its_own_mtu_through_a_short_rise(node):
    with node.use("lan-0", PARAMETERS) as use:
        use.pod.ip("link set net1 mtu 1300")
        with node.manager.paused():
            node.set_mtus(9000, 1500)
        update_with_dip(node, use, {})
        assert link_in(use.pod)["mtu"] == 1300


def test_reports_of_the_dip_overflow_the_managers_socket(node):
    with node.use("lan-0", PARAMETERS) as use:
        with node.manager.paused():
            configure(node.host, *(f"link set {UPLINK} txqueuelen {n}" for n in range(1, 5000)))
            node.set_mtus(1000, 1500)
        wait_restored(node, use.pod)


def test_new_pod_with_ipv6_names_the_mtu_as_the_cause(node):
    node.set_mtus(1000)
    use = node.use("lan-0", PARAMETERS)
    use.prepare()
    use.pod = node.world.pod()
    with pytest.raises(mprpc.Error, match="IPv6 needs an MTU of at least 1280.* has 1000") as error:
        use.attach()
    assert "Correct this setting" not in str(error.value)
    node.set_mtus(1500)
    use.attach()
    wait_restored(node, use.pod)
