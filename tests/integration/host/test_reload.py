# SPDX-License-Identifier: Apache-2.0
"""A reload applies the configuration file or fails visibly, and a typing error stops nothing."""

import pytest

import booted_host
from booted_host import DHCP, RANGE
from procs import wait_for

pytestmark = booted_host.MARKS

FILE = "/etc/netclaim/config.yaml"
DYN = DHCP | {"name": "dyn"}
IN_USE = "the last accepted configuration is in use"


def reload(host, unit):
    """The exit status of systemctl."""
    return int(host.sh(f"systemctl reload {unit} && echo 0 || echo $?"))


def wait_renewal(host):
    before = host.lan.dhcp_log().count("DHCPACK")
    wait_for(lambda: host.lan.dhcp_log().count("DHCPACK") > before, 25, "a renewal")


def expect_refusal(host, mistake):
    host.sh("statctl status --wait=30; journalctl --sync")
    for command in "statctl status", "systemctl status --full --lines=0 netclaim-statd":
        wait_for(lambda command=command: IN_USE in host.sh(command), 10, command)
        assert mistake in host.sh(command)
    invocation = host.node.show("netclaim-statd", "InvocationID")
    assert mistake in host.sh(f"journalctl -p err _SYSTEMD_INVOCATION_ID={invocation}")


def wait_status(host, text, seconds=20):
    def status():
        return " ".join(host.sh("statctl status", check=False).split())

    wait_for(lambda: text in status(), seconds, status)


def test_status_agrees_with_the_services(host):
    """A renamed network, a service that waits, and a mistyped gateway through a power cut."""
    host.configure(RANGE)
    host.add_service("web")
    host.start("web")
    address = host.wait_address("web")
    wait_for(host.path("/var/lib/netclaim/claims/.routers.json").exists, 10, "the known routers")

    host.write_configuration(RANGE | {"name": "lna"})
    assert reload(host, "netclaim-statd") == 0
    wait_status(host, "no longer has the network lan. The service or command keeps its interface")
    assert "has no device" not in host.journal()

    host.write_configuration(RANGE | {"gateway": "192.168.1.11"}, DYN)
    assert reload(host, "netclaim.target") == 0
    host.add_service("cam", "dyn")
    host.start("cam")
    wait_status(host, "the service or command cam waits for its network")
    host.lan.serve()
    wait_status(host, "192.168.1.11 does not answer, but the previous one", 40)

    host.cut_power()
    host.boot()
    assert host.wait_address("web") == address and host.wait_address("cam")
    assert not host.lan.answers(address, host.lan.client)
    wait_status(host, "192.168.1.11 does not answer, but the previous one", 40)
    assert "waits for its network" not in host.sh("statctl status && exit 1; [ $? = 4 ]")


def test_typing_error(host):
    host.lan.serve("--dhcp-option=58,3", "--dhcp-option=59,60")
    host.configure(RANGE)
    host.sh("statctl status --wait=30")
    statd = host.node.show("netclaim-statd", "MainPID")

    host.write_configuration(RANGE, DYN)
    assert reload(host, "netclaim.target") == 0
    host.add_service("cam", "dyn")
    host.start("cam")
    address = host.wait_address("cam")

    host.write_configuration(RANGE, DYN | {"hostAcess": True})
    assert reload(host, "netclaim-statd") == 1
    assert reload(host, "netclaim.target") == 1
    expect_refusal(host, "hostAcess")
    assert host.node.show("netclaim-statd", "MainPID") == statd

    host.sh("systemctl restart netclaim.target")
    expect_refusal(host, "hostAcess")
    wait_renewal(host)

    host.cut_power()
    host.boot()
    assert host.wait_address("cam") == address
    expect_refusal(host, "hostAcess")

    host.write_configuration(RANGE | {"range": "192.168.1.240-241"}, DYN)
    assert reload(host, "netclaim-statd") == 0
    assert "192.168.1.240/24" in host.sh("netclaim-run --network lan -- ip address")
    assert IN_USE not in host.sh("statctl status; systemctl status --lines=0 netclaim-statd")


@pytest.mark.second_tier("a boot")
def test_file_that_cannot_be_read(host):
    host.configure(RANGE)
    host.sh("statctl status --wait=30")
    for damage, mistake in [
        (f": >{FILE}", "config.yaml"),
        (f"chown nobody {FILE}; chmod 600 {FILE}", "Permission denied"),
        (f"ln -sf /mnt/absent {FILE}", "No such file"),
    ]:
        host.sh(damage)
        assert reload(host, "netclaim.target") == 1
        host.sh("systemctl restart netclaim.target")
        expect_refusal(host, mistake)
        host.sh("netclaim-run --network lan -- ping -c 1 192.168.1.1")
