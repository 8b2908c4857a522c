# SPDX-License-Identifier: Apache-2.0
"""netclaim restarts on a LAN with two DHCP servers, each with its own range."""

import itertools
import json
from concurrent.futures import ThreadPoolExecutor

import pytest

from clock import Clock
from lan_node import addresses_of
from procs import BUILD, wait_for
from two_servers import DISCOVER, REQUEST, DhcpTap, Message, late, second_server
from watched_node import LINK, ROUTER, mac_of

pytestmark = pytest.mark.needs_root
with_clock = pytest.mark.skipif("asan" in BUILD.name, reason="the sanitizer's library comes first")

RENEWAL_SECONDS = 4
BOTH = ("statd", "ipam-dhcp")
DAY = 86400


def start(node, *options):
    lan = node.add_lan("home")
    lan.use_dhcp("--dhcp-authoritative", *options)
    node.start()
    return lan, node.run_pod(lan), second_server(lan)


def recorded(node):
    (record,) = node.records().values()
    return record["devices"][0]["Config"]["learnt"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("daemons", "jump"),
    [
        pytest.param(["ipam-dhcp"], 0, id="ipam-dhcp"),
        pytest.param(["statd"], 0, id="statd"),
        pytest.param(BOTH, 0, id="both"),
        pytest.param(BOTH, DAY, id="clock set ahead", marks=with_clock),
        pytest.param(BOTH, -DAY, id="clock set back", marks=with_clock),
    ],
)
def test_restart_renews_as_if_nothing_had_happened(node, rundir, monkeypatch, daemons, jump):
    lan, use, _ = start(node, f"--dhcp-option=58,{RENEWAL_SECONDS}", "--dhcp-option=59,60")
    renewal = Message(REQUEST, use.addresses[0], lan.address(ROUTER), mac_of(lan.router, LINK))
    if jump:
        clock = Clock(rundir)
        clock.jump(jump)
    with DhcpTap(lan) as tap:
        end = recorded(node)["leaseEnd"]
        before = tap.next()
        wait_for(lambda: recorded(node)["leaseEnd"] > end, 10, "the record of a renewal")
        with monkeypatch.context() as patch:
            for variable, value in clock.environment.items() if jump else ():
                patch.setenv(variable, value)
            node.restart(*daemons)
        use.attach()  # as nrihookd does
        after = tap.next()
    assert before == after == renewal
    assert after.read_at - before.read_at > RENEWAL_SECONDS - 2
    assert addresses_of(use.pod) == use.addresses and lan.works()


def forget_terms(node):
    """Leaves the record as release 0.7.0 writes it."""
    (path,) = (node.state_dir / "claims").iterdir()
    record = json.loads(path.read_text().splitlines()[-1])
    (row,) = record["devices"]
    row.pop("LeaseEndMonotonic", None)
    row["Offer"].pop("terms", None)
    row["Config"]["learnt"].pop("leaseTerms", None)
    path.write_text(json.dumps(record))


def test_acknowledgement_wins_if_the_record_names_no_server(node):
    lan, use, second = start(node)
    node.kill("statd")
    forget_terms(node)
    with late(lan.server):
        node.restart(*BOTH)
        use.attach()
        wait_for(lambda: second.count("DHCPNAK"), 10, "the refusal")
    wait_for(lambda: "leaseTerms" in recorded(node), 20, "the server in the record")
    wait_for(lambda: "leaseTerms" in json.dumps(use.claim.status), 20, "the server in the status")
    assert recorded(node)["leaseTerms"]["server"] == lan.address(ROUTER)
    assert not second.count("DHCPDISCOVER")
    assert addresses_of(use.pod) == use.addresses and lan.works()


@pytest.mark.parametrize("names_server", [True, False], ids=["server known", "server unknown"])
def test_refusal_of_the_second_server_does_not_prevent_the_release(node, names_server):
    lan, use, second = start(node)
    node.kill("statd")
    if not names_server:
        forget_terms(node)
    node.restart(*BOTH)
    use.detach()
    with ThreadPoolExecutor() as threads, late(lan.server):
        freed = threads.submit(use.unprepare)
        wait_for(lambda: second.count("DHCPNAK"), 10, "the refusal")
    freed.result()
    wait_for(lambda: not lan.server.given(), 5, "the release")


@with_clock
@pytest.mark.slow
def test_lease_that_has_ended_is_replaced_by_one_exchange(node, rundir, monkeypatch):
    """A second one could choose the other server, while the pod gets the first one's address."""
    lan, use, _ = start(node, f"--dhcp-option=58,{RENEWAL_SECONDS}", "--dhcp-option=59,60")
    clock = Clock(rundir)
    with monkeypatch.context() as patch:
        for variable, value in clock.environment.items():
            patch.setenv(variable, value)
        node.restart("ipam-dhcp")
    with DhcpTap(lan) as tap:
        tap.socket.settimeout(20)
        end = recorded(node)["leaseEnd"]
        wait_for(lambda: recorded(node)["leaseEnd"] > end, 10, "the record of a renewal")
        clock.let_pass(DAY)
        while tap.next().type != DISCOVER:
            pass
        messages = itertools.takewhile(lambda m: m.own == "0.0.0.0", iter(tap.next, None))
        rest = [*itertools.dropwhile(lambda m: m.type == DISCOVER, messages)]
    # a busy server may get the request twice
    assert rest and {(m.type, m.exchange) for m in rest} == {(REQUEST, rest[0].exchange)}
    assert addresses_of(use.pod) == use.addresses and lan.works()
