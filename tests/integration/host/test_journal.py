# SPDX-License-Identifier: Apache-2.0
"""What journalctl shows of netclaim, without options for hidden fields."""

import json

import booted_host
from booted_host import DHCP, FIXED
from procs import wait_for

pytestmark = booted_host.MARKS


def records(host, *options):
    """What netclaim's programs have logged in this boot."""
    lines = host.sh(f"journalctl --sync; journalctl -o json {' '.join(options)}").splitlines()
    return [r for r in map(json.loads, lines) if r.get("_SYSTEMD_UNIT", "").startswith("netclaim")]


def test_message_has_subject_and_cause(host):
    """In the output that docs/troubleshooting.md asks for."""
    host.configure(FIXED)
    host.add_service("web")
    host.start("web")
    host.wait_address("web")
    host.sh("! netclaim-run --wait=3 --network lan -- true")

    logged = records(host)
    assert any("NETCLAIM_ERR" in r and "NETCLAIM_CLAIM" in r for r in logged)
    shown = host.sh("journalctl -u 'netclaim-*' --since -1h")
    for record in logged:
        fields = {name: value for name, value in record.items() if name.startswith("NETCLAIM_")}
        assert record["MESSAGE"].endswith(fields.get("NETCLAIM_ERR", ""))
        assert all(value in record["MESSAGE"] for value in fields.values())
        assert record["MESSAGE"] in shown or not record["_SYSTEMD_UNIT"].startswith("netclaim-")


def test_healthy_boot_logs_no_warning(host):
    """statd starts last, as it does on a host whose network takes a moment."""
    host.lan.serve()
    host.configure(FIXED, DHCP | {"name": "dyn"})
    host.add_service("web")
    host.add_service("cam", "dyn")
    late = host.path("/etc/systemd/system/netclaim-statd.service.d/late.conf")
    late.parent.mkdir()
    late.write_text("[Service]\nExecStartPre=sh -c 'until [ -e /run/go ]; do sleep 0.1; done'\n")
    host.shut_down()
    host.boot()

    def count(text):
        return sum(text in record["MESSAGE"] for record in records(host))

    wait_for(lambda: count("cannot reach statd") >= 5, 30, "netnsd and the managers")
    host.sh("touch /run/go")
    host.wait_address("web")
    host.wait_address("cam")
    wait_for(lambda: count("is not enabled") >= 3, 30, "the unused managers")
    assert [record["MESSAGE"] for record in records(host, "-p warning")] == []
