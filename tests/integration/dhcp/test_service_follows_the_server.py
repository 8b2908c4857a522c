# SPDX-License-Identifier: Apache-2.0
"""A service of docs/host.md takes the address that is reserved for it while it runs."""

import booted_host
from procs import wait_for

pytestmark = booted_host.MARKS

RENEWS_SOON = ("--dhcp-option=58,3", "--dhcp-option=59,60")
RESERVED = "192.168.1.60"


def test_service_follows_a_new_reservation(host):
    host.lan.serve(*RENEWS_SOON)
    host.configure(booted_host.DHCP)
    host.add_service("web")
    host.start("web")
    old = host.wait_address()
    pid = host.sh("systemctl show --property=MainPID web")
    host.lan.serve(*RENEWS_SOON, f"--dhcp-host={host.lan.mac_at(old)},{RESERVED}")
    wait_for(lambda: host.address() == RESERVED, 30, lambda: host.sh("statctl allocations"))
    assert not host.lan.answers(old) and host.lan.answers(RESERVED, host.lan.client)
    assert host.sh("systemctl show --property=MainPID web") == pid
    line = f"address of net1 in web from {old}/24 to {RESERVED}/24"
    wait_for(lambda: line in host.sh("journalctl -u netclaim-statd"), 10, host.journal)
