# SPDX-License-Identifier: Apache-2.0
"""keepalived in two pods, which share a virtual address by VRRP."""

import ipaddress

import pytest

from datagrams import answer_source, udp_socket
from lan_node import addresses_of
from procs import wait_for
from program_sites import PLAIN, PREFERRED, NetclaimSite
from world import source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.slow, pytest.mark.usefixtures("net_admin")]
second_tier = pytest.mark.second_tier("programs in pods")

CONFIG = """
vrrp_instance web {{
    version 3
    interface net1
    virtual_router_id 51
    priority {priority}
    advert_int 0.2
    virtual_ipaddress {{
        {prefix}
    }}
}}
"""


def start_keepalived(site, pod, priority, prefix, state):
    container = site.container(pod)
    config = container.write("keepalived.conf", CONFIG.format(priority=priority, prefix=prefix))
    command = f"keepalived --dont-fork --log-console --no-syslog --vrrp --use-file {config}"
    return container.start(command, f"Entering {state} STATE")


def check_answers(site, pod, address):
    """The listeners are in this pod only, so an answer of the other pod does not count."""
    family = int(":" in address)
    for client in site.clients:
        source = client.addresses[family]
        # netclaim may have to react to the new address, and the clients to its announcement.
        wait_for(
            lambda c=client, source=source: source_seen(c.namespace, pod, address, source, 0.5),
            3,
            f"an answer of {address} to {source}",
        )
        # With the plugins, a server that listens on all addresses answers from the pod's first one.
        for bound in (address, "") if isinstance(site, NetclaimSite) else (address,):
            with (
                udp_socket(client.namespace, family, source) as caller,
                udp_socket(pod, family, bound) as server,
            ):
                assert answer_source(caller, server, address) == address, (source, bound)


def check_status(site):
    if isinstance(site, NetclaimSite):
        for use in site.uses:
            listed = use.claim.status[0]["networkData"]["ips"]
            assert {prefix.partition("/")[0] for prefix in listed} == set(use.pod.lan)


@pytest.mark.parametrize(
    "routing, prefix",
    [
        (PLAIN, "192.0.2.99/24"),
        pytest.param(PLAIN, "192.0.2.99/32", marks=second_tier),
        pytest.param(PLAIN, "2001:db8:1::99/64", marks=second_tier),
        pytest.param(PREFERRED, "192.0.2.99/24", marks=second_tier),
        pytest.param(PREFERRED, "2001:db8:1::99/64", marks=second_tier),
    ],
)
def test_keepalived_fails_over(site, routing, prefix):
    address = str(ipaddress.ip_interface(prefix).ip)
    first, second = site.pod(routing), site.pod(routing)
    master = start_keepalived(site, first, 200, prefix, "MASTER")
    start_keepalived(site, second, 100, prefix, "BACKUP")

    def check(owner, other):
        wait_for(lambda: address not in addresses_of(other), 5, "a single owner of the address")
        check_answers(site, owner, address)
        check_status(site)

    site.verify(lambda: check(first, second))
    master.stop()
    site.verify_now(lambda: check(second, first), "after the failover")
