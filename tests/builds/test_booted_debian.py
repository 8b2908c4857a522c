# SPDX-License-Identifier: Apache-2.0
"""Five services on Debian 12 and 13 with the package, through boots and an update.

NETCLAIM_SEED chooses other boots. NETCLAIM_PACKAGE=0.7.0 boots the package of that release.
"""

import contextlib
import os
import platform
import re
import subprocess

import pytest

import booted_host
import debian_hosts
import releases
from five_services import SERVICES, Boot, FiveServices, seeded_boots
from procs import wait_for
from vm_host import VmHost

pytestmark = booted_host.MARKS

SEED = int(os.environ.get("NETCLAIM_SEED", "1"))
VERSION = os.environ.get("NETCLAIM_PACKAGE")
# They last longer than the 20 seconds for which a new statd waits for running commands.
PINGS, PING_SECONDS = 1500, 0.02


def page_of(version):
    return releases.last().source / booted_host.PAGE if version else booted_host.PAGE


@pytest.mark.parametrize("suite", debian_hosts.SUITES)
def test_twenty_boots(suite):
    with debian_hosts.booted(suite, VERSION) as host:
        services = FiveServices(host, page_of(VERSION))
        for boot in seeded_boots(f"{suite} {SEED}", 20):
            services.reboot(boot)


def test_healthy_boot_of_debian_13_logs_no_warning():
    """Its systemd warns of more than that of Debian 12."""
    with debian_hosts.booted("trixie", VERSION) as host:
        FiveServices(host, page_of(VERSION)).reboot(Boot())
        warnings = host.sh("journalctl --sync; journalctl -p warning -o with-unit").splitlines()
        assert [line for line in warnings if "netclaim" in line] == []


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the VM is an amd64 machine")
def test_boots_of_a_real_kernel():
    with debian_hosts.booted("trixie", VERSION, VmHost) as host:
        assert host.sh("systemctl is-active systemd-udevd") == "active\n"
        services = FiveServices(host, page_of(VERSION))
        services.reboot(Boot(after_power_cut=True))
        services.reboot(Boot(typing_error="field", carrier_at=30))


@contextlib.contextmanager
def no_ping_lost(lan, addresses, directory):
    """The client pings each address from before the block until after it."""
    argv = "ping", "-n", "-i", PING_SECONDS, "-c", PINGS, "-w", 120
    with contextlib.ExitStack() as stack:
        pings = {}
        for address in addresses:
            log = directory / address
            with open(log, "wb") as output:
                ping = subprocess.Popen(lan.client.inside(*argv, address), stdout=output)
            pings[log] = stack.enter_context(ping)
            stack.callback(ping.kill)
        wait_for(lambda: all("bytes from" in log.read_text() for log in pings), 5, "the answers")
        yield
        assert all(ping.poll() is None for ping in pings.values()), "the pings ended too early"
        for log, ping in pings.items():
            ping.wait()
            answered = map(int, re.findall(r"bytes from .* icmp_seq=(\d+)", log.read_text()))
            assert not {*range(1, PINGS + 1)} - {*answered}, f"{log.name} lost pings"


@pytest.mark.parametrize("power_cut", [False, True], ids=["shutdown", "power cut"])
@pytest.mark.parametrize("suite", debian_hosts.SUITES)
def test_update_under_running_services(suite, power_cut, tmp_path):
    """The services keep the units that the old release's page gave them."""
    new = debian_hosts.package(suite)
    debian_hosts.root(suite, new)
    with debian_hosts.booted(suite, releases.LAST) as host:
        services = FiveServices(host, page_of(releases.LAST))

        def processes():
            return [host.node.show(name, "MainPID") for name in SERVICES]

        before, old_statd = processes(), host.node.show("netclaim-statd", "MainPID")
        with no_ping_lost(host.lan, [address for address, _ in services.first.values()], tmp_path):
            host.install_package(new)
            host.sh("statctl status --wait=30")
        assert host.node.show("netclaim-statd", "MainPID") != old_statd
        assert processes() == before
        services.wait_for_answers()
        services.check_status()
        services.reboot(Boot(after_power_cut=power_cut))
