# SPDX-License-Identifier: Apache-2.0
"""netclaim as it is installed on a node, under a real systemd: the units start all daemons and restart one by one, confine each
as the table in its README says, and do not hinder its work."""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

import netclaim as nc
import procs as procs_module
from procs import ROOT, wait_for
from systemd_node import SystemdNode, configure
from test_privileges import DAEMONS, assert_confined, mounts, sign, status

pytestmark = [pytest.mark.needs_root, pytest.mark.slow, pytest.mark.xdist_group("systemd"), pytest.mark.skipif(
    "asan" in procs_module.BUILD.name, reason="a sanitized build runs in no sandbox")]

PROCESSES = (*DAEMONS, "netnsd-dhcp")  # which ipam-dhcp brings
UNITS = [f"netclaim-{process}.service" for process in PROCESSES]
# tenths, of `systemd-analyze security`; 19 for the others
SECURITY_MAX = {"netclaim-netnsd.service": 23, "netclaim-netnsd-dhcp.service": 23}
OWN_USERS = {"statd": "netclaim", "draplugind": "netclaim-dra", "nrihookd": "netclaim-nri", "ipam-dhcp": "netclaim-dhcp"}


def install(destination):
    subprocess.run(["make", "-s", "install", f"DESTDIR={destination}", f"BUILD={procs_module.BUILD.name}"], cwd=ROOT, check=True)


@pytest.fixture(scope="module")
def node(pytestconfig):
    directory = Path(tempfile.mkdtemp(prefix="netclaim-systemd-"))
    installed = directory / "installed"
    install(installed)
    configure(installed / "etc")
    if pytestconfig.why_no_dummy:
        shutil.copy(procs_module.BUILD / nc.STAND_IN, installed / "usr/libexec/netclaim/dmgr-dummy")
    node = SystemdNode(directory)
    node.run("systemd-sysusers")
    node.run("systemd-tmpfiles", "--create", "netclaim.conf")
    yield node
    print(node.journal())
    node.close()
    shutil.rmtree(directory)


@pytest.fixture
def started(node):
    node.run("systemctl", "start", "netclaim.target", "netclaim-ipam-cni", "netclaim-ipam-dhcp")
    wait_for(lambda: node.status().get("ready"), 10, "netclaim's being ready")
    return node


def main_pid(node, unit):
    """As this machine sees it."""
    inside = node.show(unit, "MainPID")
    return next(pid for pid in procs_module.children_of(node.pid) if status(pid)["NSpid"].split()[-1] == inside)


def test_units_are_valid(node):
    assert node.run("systemd-analyze", "verify", "netclaim.target", "netclaim@web.service", *UNITS) == ""


@pytest.mark.parametrize("unit", [*UNITS, "netclaim@.service"])
def test_exposure(node, unit):
    report = node.run("systemd-analyze", "security", "--no-pager", "--offline=yes", f"--threshold={SECURITY_MAX.get(unit, 19)}",
                      f"/usr/lib/systemd/system/{unit}")
    print(report.strip().splitlines()[-1])


def test_all_start(started):
    assert {unit: started.show(unit, "ActiveState") for unit in UNITS} == dict.fromkeys(UNITS, "active")
    peers = {peer["role"]: peer["state"] for peer in started.status()["peers"]}
    assert peers["dmgr-dummy"] == "published" and peers["netnsd"] == "connected"
    assert peers["draplugind"] == "registering"
    assert "cannot create virtual functions" not in started.journal(), "the child of dmgr-sriov has started"
    assert "may be needed" not in started.journal(), "each unit allows as many descriptors as its daemon asks for"


@pytest.mark.parametrize("daemon", PROCESSES)
def test_is_confined_as_its_readme_says(started, daemon):
    now = status(main_pid(started, f"netclaim-{daemon}.service"))
    capabilities = sign("netnsd")["capabilities for DHCP"] if daemon == "netnsd-dhcp" else sign(daemon)["capabilities"]
    user = started.run("id", "-u", OWN_USERS[daemon]).strip() if daemon in OWN_USERS else "0"
    group = started.run("getent", "group", OWN_USERS.get(daemon, f"netclaim-{daemon}")).split(":")[2]
    assert_confined(now, user, group, capabilities)


def writable_table():
    """Daemon -> the directories in the last column of the table in systemd/README.md."""
    rows = re.findall(r"^\| ([\w-]+) \| root.* \| ([^|]*) \|$", (ROOT / "systemd/README.md").read_text(), re.MULTILINE)
    return {daemon: set(re.findall(r"`(/.*?)`", cell)) for daemon, cell in rows}


@pytest.mark.parametrize("daemon", PROCESSES)
def test_writes_only_where_the_readme_says(started, daemon):
    modes = mounts(main_pid(started, f"netclaim-{daemon}.service"))
    writable = {path for path, mode in modes.items() if mode == "rw" and not path.startswith(("/dev/", "/tmp", "/var/tmp"))}
    assert writable - {"/proc"} == writable_table()[daemon]


@pytest.mark.parametrize("daemon", ("netnsd", "netnsd-dhcp", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue", "dmgr-macvlan", "ipam-cni"))
def test_root_does_not_reach_the_runtime(started, daemon):
    assert started.run("ls", "/run/nri") == "" and "netns" in started.run("ls", "/run")
    assert set(os.listdir(f"/proc/{main_pid(started, f'netclaim-{daemon}.service')}/root/run")) == {"netclaim", "systemd"}


def test_a_pod_gets_its_device(started):
    got = json.loads(started.run("env", "PYTHONDONTWRITEBYTECODE=1", f"PYTHONPATH={ROOT}/tests/lib", sys.executable,
                                 ROOT / "tests/lib/pod_on_node.py"))
    assert "error" not in got["prepared"] and len(got["files"]) > 1
    assert got["refusal"][0] == 0, got["refusal"]
    assert sorted(got["links"]) == ["eth0", "lo", "net1"] and got["arp_filter"] == "1"
    assert "error" not in got["unprepared"] and got["rows"] == [] and got["left"] == []


def test_state_that_a_daemonset_has_left(started):
    """Its statd has another user ID, and the unit's has no capability to change an owner."""
    started.run("systemctl", "stop", "netclaim-statd")
    started.run("chown", "-R", "800:800", "/run/netclaim/state")
    started.run("systemd-tmpfiles", "--create", "netclaim.conf")
    started.run("systemctl", "start", "netclaim-statd")
    wait_for(lambda: started.status().get("ready"), 10, "netclaim's being ready")


@pytest.mark.parametrize("daemon", PROCESSES)
def test_one_restarts_alone(started, daemon):
    def ends():
        return {unit: started.show(unit, "NRestarts") for unit in UNITS}
    before, killed = ends(), f"netclaim-{daemon}.service"
    started.run("systemctl", "kill", "--kill-whom=main", "--signal=KILL", killed)
    wait_for(lambda: started.show(killed, "NRestarts") != before[killed] and started.show(killed, "ActiveState") == "active",
             10, f"the restart of {killed}")
    assert {unit: n for unit, n in ends().items() if n != before[unit]} == {killed: str(int(before[killed]) + 1)}
    wait_for(lambda: started.status().get("ready"), 10, "netclaim's being ready")


def test_a_service_has_devices(started):
    """Without Kubernetes: netclaim@.service holds them for another service."""
    etc = Path(f"/proc/{started.pid}/root/etc")
    (etc / "netclaim/run").mkdir()
    (etc / "netclaim/run/web.yaml").write_text(json.dumps({
        "apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "web"},
        "spec": {"devices": {"requests": [{"name": "nic", "exactly": {"deviceClassName": "fast-net"}}]}}}))
    started.run("systemctl", "start", "netclaim@web")
    holder = main_pid(started, "netclaim@web")
    assert_confined(status(holder), "0", "0", "none")
    assert set(os.listdir(f"/proc/{holder}/root/run")) == {"netclaim", "netns", "systemd"}
    row, = json.loads(started.run("statctl", "-o", "json", "allocations"))["allocations"]
    service = Path(f"/proc/{started.pid}/root/run/systemd/system/web.service")
    service.write_text("[Unit]\nBindsTo=netclaim@web.service\nAfter=netclaim@web.service\n[Service]\nType=oneshot\n"
                       "ExecStart=/usr/sbin/ip -br link\nStandardOutput=file:/run/shown\nNetworkNamespacePath=/run/netns/web\n")
    started.run("systemctl", "daemon-reload")
    started.run("systemctl", "start", "web")
    shown = started.run("cat", "/run/shown")
    assert [line.split()[0].partition("@")[0] for line in shown.splitlines()] == ["lo", row["PodIfName"]]
    assert "netclaim's tables are unchanged" in started.run("statctl", "diagnose", "web")
    started.run("systemctl", "stop", "netclaim@web")
    assert json.loads(started.run("statctl", "-o", "json", "allocations"))["allocations"] == []
    assert started.run("ip", "netns") == ""


def test_addresses_from_a_plugin(started):
    """Its unit lets host-local work."""
    etc = Path(f"/proc/{started.pid}/root/etc/netclaim")
    before = (etc / "config.yaml").read_text()
    config = json.loads(before)
    config["spec"]["addressPools"] = [{"name": "storage", "ipam": {"type": "host-local", "ranges": [[{"subnet": "10.9.0.0/24"}]]}}]
    (etc / "nic.yaml").write_text(json.dumps({
        "apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "nic"},
        "spec": {"devices": {"requests": [{"name": "nic", "exactly": {"deviceClassName": "fast-net"}}], "config": [
            {"opaque": {"driver": nc.DRIVER, "parameters": {"interface": {"addressPool": "storage"}}}}]}}}))
    try:
        (etc / "config.yaml").write_text(json.dumps(config))
        started.run("systemctl", "restart", "netclaim-statd")
        wait_for(lambda: started.status().get("ready") and ("ipam-cni", "connected") in {
            (peer["role"], peer["state"]) for peer in started.status()["peers"]}, 10, "ipam-cni's being connected")
        shown = started.run("netclaim-run", "--claim", "/etc/netclaim/nic.yaml", "--", "ip", "-4", "-br", "address")
        assert "10.9.0.2/24" in shown
        wait_for(lambda: "10.9.0.2" not in started.run("ls", "/var/lib/cni/networks/storage"), 10, "its being given back")
    finally:
        (etc / "config.yaml").write_text(before)
        started.run("systemctl", "restart", "netclaim-statd")


KUBECONFIG = {"apiVersion": "v1", "kind": "Config", "current-context": "c",
              "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
              "clusters": [{"name": "c", "cluster": {"server": "https://localhost:6443"}}],
              "users": [{"name": "u", "user": {"token": "t"}}]}


TLS_HANDSHAKE = 22
FIRST_BYTE = """
import socket
import sys
server = socket.create_server(("127.0.0.1", 6443))
server.settimeout(60)
print(server.accept()[0].recv(1)[0])
"""


def test_in_a_cluster(started):
    """With the unit's own options statd connects to the API server of the kubeconfig."""
    etc = Path(f"/proc/{started.pid}/root/etc")
    configured = (etc / "default/netclaim").read_text()
    (etc / "netclaim/kubeconfig").write_text(json.dumps(KUBECONFIG))
    (etc / "default/netclaim").write_text("")
    try:
        started.run("systemctl", "restart", "netclaim.target")
        assert int(started.run("/usr/bin/python3", "-c", FIRST_BYTE)) == TLS_HANDSHAKE
    finally:
        (etc / "default/netclaim").write_text(configured)
        started.run("systemctl", "restart", "netclaim.target")


FRONTS = ("netclaim-draplugind", "netclaim-nrihookd")
OPTIONAL = ("netclaim-ipam-dhcp", "netclaim-ipam-cni")


def test_instance_without_claim_or_network_fails(started):
    """A namespace of that name is not its own."""
    started.run("ip", "netns", "add", "spare")
    try:
        started.run("systemctl", "start", "netclaim@spare", check=False)
        assert started.show("netclaim@spare", "ActiveState") == "failed"
        assert started.run("ip", "netns").split()[:1] == ["spare"]
        procs_module.wait_for(lambda: "lists no network spare" in started.journal(), 10, "the reason")
    finally:
        started.run("systemctl", "reset-failed", "netclaim@spare")
        started.run("ip", "netns", "delete", "spare", check=False)


def test_a_configuration_file_is_enough(started):
    """Without a kubeconfig and options the host is standalone. The daemons that it needs start, and no others."""
    etc = Path(f"/proc/{started.pid}/root/etc")
    options, file = etc / "default/netclaim", etc / "netclaim/config.yaml"
    before = {path: path.read_text() for path in (options, file)}
    config = json.loads(before[file])

    def restart():
        started.run("systemctl", "restart", "netclaim.target")
        started.run("statctl", "status", "--wait=30")
        return [unit for unit in (*FRONTS, *OPTIONAL) if started.show(unit, "ActiveState") == "active"]

    try:
        (etc / "netclaim/kubeconfig").unlink(missing_ok=True)
        options.write_text((ROOT / "systemd/default").read_text())
        started.run("systemctl", "stop", *OPTIONAL)
        assert restart() == []
        config["spec"]["addressPools"] = [{"name": "lan", "dhcp": {}}]
        file.write_text(json.dumps(config))
        assert restart() == ["netclaim-ipam-dhcp"]

        for instance, name, count in ("fast-net", "fast-net", 1), ("db:fast-net:fast-net", "db", 2):
            started.run("systemctl", "start", f"netclaim@{instance}")
            held = json.loads(started.run("statctl", "-o", "json", "allocations"))["allocations"]
            assert [row["PodName"] for row in held] == [name] * count
            assert len(json.loads(started.run("ip", "-n", instance, "-j", "link"))) == 1 + count
            started.run("systemctl", "stop", f"netclaim@{instance}")

        (etc / "systemd/system/shop.service").write_text(
            "[Unit]\nBindsTo=netclaim@%N:fast-net.service\nAfter=netclaim@%N:fast-net.service\n[Service]\nType=oneshot\n"
            "NetworkNamespacePath=/run/netns/%N:fast-net\nExecStart=/bin/sh -c 'ip link | grep dummy'\n")
        started.run("systemctl", "start", "shop")
        assert "netclaim-run/shop" in started.run("statctl", "allocations")
        started.run("systemctl", "stop", "netclaim@shop:fast-net")

        (etc / "netclaim/kubeconfig").write_text(json.dumps(KUBECONFIG))
        started.run("systemctl", "restart", "netclaim.target")
        assert not started.status().get("standalone") and "config.yaml" not in started.status()["config"]
        assert [started.show(unit, "ActiveState") for unit in FRONTS] == ["active"] * 2
    finally:
        for path, text in before.items():
            path.write_text(text)
        started.run("systemctl", "restart", "netclaim.target")


def test_ipam_dhcp_brings_its_netnsd(started):
    """And that ends with it."""
    peers = {peer["role"]: peer["state"] for peer in started.status()["peers"]}
    assert peers["netnsd-dhcp"] == "connected" and peers["ipam-dhcp"] == "registered"
    started.run("systemctl", "stop", "netclaim-ipam-dhcp")
    wait_for(lambda: started.show("netclaim-netnsd-dhcp", "ActiveState") == "inactive", 10, "its end")


def test_stops_and_leaves_nothing(started):
    started.run("systemctl", "stop", "netclaim.target")
    # systemctl waits only for the target, which stops before its services
    wait_for(lambda: not started.run("systemctl", "list-jobs", "--no-legend").strip(), 30, "the end of all jobs")
    assert {unit: started.show(unit, "Result") for unit in UNITS} == dict.fromkeys(UNITS, "success")
    assert {started.show(unit, "ActiveState") for unit in UNITS} == {"inactive"}
    assert "/usr/libexec/netclaim" not in started.run("ps", "-eo", "args")
    assert started.run("find", "/run/cdi", "/var/lib/kubelet", "-type", "s", "-o", "-type", "f") == ""
