# SPDX-License-Identifier: Apache-2.0
"""A host with the package comes back by itself. tests/builds/test_booted_debian.py has more."""

import pytest

import booted_host
import debian_hosts
from five_services import LATE, Boot, FiveServices

# the group of all tests that run `make deb`
pytestmark = [*booted_host.MARKS, pytest.mark.xdist_group("systemd")]


def test_services_come_back():
    with debian_hosts.booted() as host:
        services = FiveServices(host)
        services.reboot(Boot(after_power_cut=True))
        services.reboot(Boot(carrier_at=LATE))
        services.reboot(Boot(after_power_cut=True, typing_error="field", dhcp_at=1))
