# SPDX-License-Identifier: Apache-2.0
"""Running pods on a node whose /run is full or read-only: taking something away needs no record."""

import contextlib
import subprocess

import pytest

import frames
from lan_node import addresses_of, kinds
from procs import wait_for
from watched_node import LINK, ROUTER, WatchedNode, answers, mac_of

pytestmark = pytest.mark.needs_root

RENEWS_SOON = ("--dhcp-authoritative", "--dhcp-option=58,3", "--dhcp-option=59,60")
OTHER_MAC = "02:00:00:00:00:99"
UDP, EXPERIMENT = 17, 0x88B5


@pytest.fixture
def node(procs, rundir, world):
    made = WatchedNode(procs, rundir, world)
    made.state_dir.mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256k", "none", made.state_dir], check=True)
    try:
        yield made
        made.close()
        procs.all.clear()
    finally:
        subprocess.run(["umount", "--lazy", made.state_dir], check=True)


@contextlib.contextmanager
def full(node):
    """A record could still grow within its page, so that is filled, too."""
    node.running("statd").suspend()
    for path in (node.state_dir / "claims").glob("*.json"):
        path.write_text(path.read_text().ljust(4096))
    subprocess.run(["cp", "/dev/zero", node.state_dir / "filler"], check=False, capture_output=True)
    node.running("statd").resume()
    yield
    (node.state_dir / "filler").unlink()


@contextlib.contextmanager
def read_only(node):
    def remount(mode):
        """It fails while statd writes a file."""
        argv = ["mount", "-o", f"remount,{mode}", node.state_dir]
        wait_for(lambda: subprocess.run(argv, check=False).returncode == 0, 10, f"{argv}")

    remount("ro")
    yield
    remount("rw")


@pytest.fixture(params=[full, read_only])
def unwritable(request, node):
    @contextlib.contextmanager
    def checked():
        with request.param(node):
            before = node.records()
            yield
            assert node.records() == before

    return checked


def can_send(lan, use, source, mac=None):
    """Whether a frame with these sources leaves the pod. One that no filter drops follows it."""
    own = mac_of(use.pod)
    datagram = frames.ip(source, lan.address(ROUTER), UDP, frames.ports(9, 9, b"in question"))
    with (
        frames.packet_socket(lan.router, LINK) as wire,
        frames.packet_socket(use.pod, "net1") as sender,
    ):
        with contextlib.suppress(OSError):  # a drop may be reported
            sender.send(frames.ethernet(mac or own, *datagram))
        sender.send(frames.ethernet(own, EXPERIMENT, b"the last one"))
        while b"the last one" not in (frame := wire.recv(128)):
            if b"in question" in frame:
                return True
    return False


# --- a withdrawn address --------------------------------------------------------------------------


def start_with_lease(node):
    lan = node.add_lan("lan", antiSpoofing=True)
    lan.use_dhcp(*RENEWS_SOON)
    node.start(interval=1)
    (use,) = node.run_pods(lan)
    assert lan.works() and can_send(lan, use, use.addresses[0])
    return lan, use


def withdraw(lan, use, *options):
    """The server may now give the address to another host."""
    lan.server.stop()
    lan.serve(*RENEWS_SOON, *options)
    wait_for(lambda: use.addresses[0] not in addresses_of(use.pod), 15, lan.node.rows)
    wait_for(lambda: not can_send(lan, use, use.addresses[0]), 10, "the new table of sources")
    assert not lan.works()


@pytest.mark.slow
def test_withdrawn_address_goes_and_the_new_one_waits_for_its_record(node, unwritable):
    lan, use = start_with_lease(node)
    new = lan.address(60)
    with unwritable():
        withdraw(lan, use, f"--dhcp-host=lan-0,{new}")
        wait_for(lambda: "outdated" in kinds(node), 20, node.rows)
        node.wait_rounds(3)  # the watch misses the address
        assert not addresses_of(use.pod)
        assert "delete the pod" not in node.run_statctl("diagnose", "default/lan-0").stdout
    wait_for(lambda: addresses_of(use.pod) == [new] and not kinds(node), 30, node.rows)
    wait_for(lambda: answers(lan.router, new), 10, "an answer from the new address")


@pytest.mark.slow
@pytest.mark.parametrize("has_room", [False, True], ids=["still unwritable", "writable again"])
def test_restart_does_not_give_a_withdrawn_address_back(node, unwritable, has_room):
    """The record says that the lease runs, and the server cannot repeat its refusal."""
    lan, use = start_with_lease(node)
    with contextlib.ExitStack() as stack:
        stack.enter_context(unwritable())
        withdraw(lan, use, f"--dhcp-host=lan-0,{lan.address(60)}")
        lan.server.stop()
        node.kill("statd")
        if has_room:
            stack.close()
        node.restart("statd", "ipam-dhcp")
        use.attach()
        wait_for(lambda: "no-lease" in kinds(node), 5, node.rows)
        assert use.addresses[0] not in addresses_of(use.pod)
        assert not can_send(lan, use, use.addresses[0])
    lan.serve(*RENEWS_SOON, f"--dhcp-host=lan-0,{lan.address(60)}")
    wait_for(lambda: addresses_of(use.pod) == [lan.address(60)], 30, node.rows)


@pytest.mark.slow
def test_address_goes_after_a_restart_that_has_changed_the_pod(node, unwritable):
    """The new setting needs the record. It must not hold up the attach, or the removal."""
    lan, use = start_with_lease(node)
    with unwritable():
        lan.network["parameters"] = {"interface": {"txQueueLen": 500}}
        node.reload()
        node.restart_statd()
        withdraw(lan, use, f"--dhcp-host=lan-0,{lan.address(60)}")
        assert use.pod.links()["net1"].get("txqlen") != 500
    wait_for(lambda: use.pod.links()["net1"].get("txqlen") == 500, 30, "the setting")


# --- a stricter filter ----------------------------------------------------------------------------

# the network's field -> its strict value, and whether the pod can do what that forbids
FILTERS = {
    "ingress": ([], lambda lan, _: lan.works()),
    "egress": ([], lambda lan, use: answers(use.pod, lan.address(ROUTER))),
    "antiSpoofing": (True, lambda lan, use: can_send(lan, use, lan.address(99))),
    "macSpoofCheck": (True, lambda lan, use: can_send(lan, use, use.addresses[0], OTHER_MAC)),
}
ANYTHING = [{}]
# the field, and the network's fields before it becomes strict
CHANGES = [
    *(pytest.param(field, {}, id=field) for field in FILTERS),
    pytest.param("ingress", {"ingress": ANYTHING}, id="another rule"),
    pytest.param("antiSpoofing", {"macSpoofCheck": True}, id="another check"),
]


def tighten(lan, use, field):
    value, is_possible = FILTERS[field]
    assert is_possible(lan, use)
    lan.network[field] = value
    lan.node.reload()
    wait_for(lambda: not is_possible(lan, use), 10, lan.node.rows)


@pytest.mark.slow
@pytest.mark.parametrize(("field", "before"), CHANGES)
def test_stricter_filter_is_set_and_the_old_record_is_not_believed(node, unwritable, field, before):
    node.grants_net_admin = True
    lan = node.add_lan("lan", **before)
    node.start()
    (use,) = node.run_pods(lan)
    network, is_possible = dict(lan.network), FILTERS[field][1]
    with unwritable():
        tighten(lan, use, field)
        node.restart_statd()
        assert not is_possible(lan, use) and not kinds(node)
        node.kill("statd")

    lan.network = network  # which is what the record has
    node.set_spec(networks=[network])
    node.restart_statd()
    wait_for(lambda: is_possible(lan, use), 10, "the earlier filter")


def test_restart_tightens_a_filter_that_the_record_calls_strict(node):
    lan = node.add_lan("lan", ingress=[])
    node.start()
    node.run_pods(lan)
    with read_only(node):
        lan.network["ingress"] = ANYTHING
        node.reload()
        lan.wait_works()
        node.kill("statd")
    node.set_spec(networks=[lan.network | {"ingress": []}])
    node.restart_statd()
    wait_for(lambda: not lan.works(), 10, "the strict filter")


def test_record_catches_up_when_there_is_room(node):
    node.grants_net_admin = True
    lan = node.add_lan("lan")
    node.start()
    (use,) = node.run_pods(lan)
    with full(node):
        tighten(lan, use, "antiSpoofing")
    wait_for(lambda: "AntiSpoofing" in str(node.records()), 10, node.records)
