# SPDX-License-Identifier: Apache-2.0
"""Two DHCP servers with separate ranges serve one LAN, and that of a pod is down or late.

A refusal or an offer of the second server says nothing about a lease of the first, which the
client may use until it ends (RFC 2131, 3.2 and 3.7).
"""

from concurrent.futures import ThreadPoolExecutor

import pytest

from lan_node import addresses_of, kinds, power_off
from procs import wait_for
from two_servers import EVERYONE, REQUEST, DhcpTap, late, second_server
from watched_node import ROUTER

pytestmark = pytest.mark.needs_root


def start(node, *options):
    lan = node.add_lan("lan")
    lan.use_dhcp(*options)
    node.start()
    return lan, node.run_pod(lan), second_server(lan)


def assert_kept(lan, use):
    assert addresses_of(use.pod) == use.addresses
    lan.wait_works()


@pytest.mark.slow
def test_restart_and_rebinding_while_the_server_is_down(node):
    lan, use, second = start(node, "--dhcp-option=58,5", "--dhcp-option=59,7")
    lan.server.stop()
    with DhcpTap(lan) as tap:
        node.restart("ipam-dhcp")
        sent = [tap.next() for _ in range(3)]
    assert {(message.type, message.own) for message in sent} == {(REQUEST, use.addresses[0])}
    assert sent[0].to == lan.address(ROUTER) and sent[-1].to == EVERYONE
    assert second.count("DHCPNAK")
    wait_for(lambda: kinds(node) == ["not-renewed"], 10, node.rows)
    assert_kept(lan, use)


@pytest.mark.slow
def test_repair_while_the_server_is_down(node):
    lan, use, second = start(node)
    lan.server.stop()
    node.world.node.ip(f"link delete {lan.parent}")
    wait_for(lambda: "lost" in kinds(node))
    lan.plug_node()
    wait_for(lambda: "lost" not in kinds(node), 20, "the repair")
    wait_for(lambda: addresses_of(use.pod), 20, "an address")
    assert second.count("DHCPNAK") and second.count("DHCPOFFER")
    assert_kept(lan, use)


@pytest.mark.slow
def test_new_sandbox_while_the_server_is_down(node):
    lan, use, second = start(node)
    lan.server.stop()
    use.detach()
    use.pod, use.sandbox["sandboxID"] = None, "second"
    use.attach()
    assert second.count("DHCPOFFER")
    assert_kept(lan, use)


def test_boot_while_the_server_is_late(node):
    """Only the claim's status names the server."""
    lan, use, second = start(node)
    wait_for(lambda: use.claim.status, 20, "the status")
    power_off(node, use)
    node.restart(*node.daemons)
    node.hook.call("pod.sync", {"pods": []})
    with ThreadPoolExecutor() as threads, late(lan.server):
        started = threads.submit(use.__enter__)
        wait_for(lambda: second.count("DHCPOFFER"), 20, "the other offer")
    started.result()
    assert_kept(lan, use)
