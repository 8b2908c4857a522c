# SPDX-License-Identifier: Apache-2.0
"""The metrics of statd, read by HTTP and by the parser of Prometheus's own Python client, after calls of which
the test knows the result."""
import http.client
import http.server
import os
import re
import socket
import ssl
import stat
import subprocess
import threading

import pytest

import netclaim as nc
import mprpc
import tools
from netclaim import result
from kubetool import write_kubeconfig
from procs import ROOT, paths_held_by, wait_for
from scrape import ENDPOINT, HOST, PORT, Metrics, UnixConnection, get
from world import NamedPod

POD = "pod-1"


@pytest.fixture
def netclaim(procs, rundir):
    made = nc.Netclaim(procs, rundir)
    made.statd = made.start_statd(*ENDPOINT)
    return made


@pytest.fixture
def front(netclaim):
    made = netclaim.as_nrihookd()
    yield made
    made.close()


@pytest.fixture
def manager(netclaim):
    made = nc.MockManager(netclaim, "dummy", [nc.dedicated(f"dummy{i}") for i in range(3)])
    netclaim.wait_ready()
    yield made
    made.close()


def fails(kind, call, *args):
    with pytest.raises(mprpc.Error) as caught:
        call(*args)
    assert caught.value.code == kind


@pytest.mark.needs_root
def test_claims_and_pods(netclaim, manager, front):
    netclaim.start_netnsd()
    netclaim.wait_peer("netnsd", "connected")
    pod = {"podUID": POD, "sandboxID": "sandbox-1"}
    claim = nc.Claim(netclaim, "c1", [result("dummy0")])
    front.call("claim.prepare", claim.ref)
    fails("not_found", front.call, "claim.prepare", {**claim.ref, "name": "c2"})
    with NamedPod() as netns, open(netns.path, "rb") as namespace:
        manager.failures["device.attach", "dummy0"] = mprpc.Error("busy", "not now")
        fails("busy", front.call, "pod.attach", pod, [namespace.fileno()])
        del manager.failures["device.attach", "dummy0"]
        assert front.call("pod.attach", pod, [namespace.fileno()])["devices"] == 1
        at = Metrics()
        front.call("pod.detach", pod)
    assert at.labelled("netclaim_operations_total") == {
        ("prepare", "ok"): 1, ("prepare", "not_found"): 1, ("attach", "busy"): 1, ("attach", "ok"): 1}
    assert at.value("netclaim_operation_duration_seconds_count", operation="attach") == 2
    assert at.value("netclaim_operation_duration_seconds_bucket", operation="attach", le="60") == 2
    assert 0 < at.value("netclaim_operation_duration_seconds_sum", operation="attach") < 60
    assert at.labelled("netclaim_devices") == {("dummy", "fast-net"): 3}
    assert at.labelled("netclaim_allocations") == {("dummy", "fast-net"): 1}
    assert at.labelled("netclaim_allocation_problems") == {}
    front.call("claim.unprepare", claim.ref)
    netclaim.wait_status_written()
    at = Metrics()
    assert at.value("netclaim_operations_total", operation="detach", result="ok") == 1
    assert at.value("netclaim_operations_total", operation="unprepare", result="ok") == 1
    assert at.labelled("netclaim_allocations") == {}
    assert at.value("netclaim_flows_in_flight") == at.value("netclaim_claim_statuses_due") == 0


def test_problems_and_differences(netclaim, manager, front):
    claim = nc.Claim(netclaim, "c1", [result("dummy1")])
    front.call("claim.prepare", claim.ref)
    manager.failures["device.free", "dummy1"] = mprpc.Error("internal", "no")
    fails("internal", front.call, "claim.unprepare", claim.ref)
    at = Metrics()
    assert at.labelled("netclaim_allocation_problems") == {("dummy", "fast-net"): 1}
    assert at.labelled("netclaim_differences_total") == {}
    del manager.failures["device.free", "dummy1"]
    leftover = {"device": nc.dedicated("dummy2"), "claimUID": "of-nobody"}
    manager.close()
    again = nc.MockManager(netclaim, "dummy", manager.devices, leftovers=[leftover])
    wait_for(lambda: [c for c in again.asked("device.free") if c["claimUID"] == "of-nobody"], what="the leftover's end")
    at = Metrics()
    assert at.labelled("netclaim_differences_total") == {("leftover",): 1}
    assert at.value("netclaim_daemon_connections_total", daemon="dmgr-dummy") == 2
    again.close()


def test_node(netclaim):
    before = Metrics()
    assert before.value("netclaim_ready") == before.value("netclaim_slices_current") == 0
    assert before.value("netclaim_daemon_connected", daemon="dmgr-dummy") == 0
    manager = nc.MockManager(netclaim, "dummy", [nc.dedicated("dummy0")])
    at = wait_for(lambda: (m := Metrics()).value("netclaim_slices_current") and m, what="slices")
    assert at.value("netclaim_ready") == at.value("netclaim_daemon_connected", daemon="dmgr-dummy") == 1
    assert at.value("netclaim_slices") == 1
    assert at.value("netclaim_slice_publications_total", result="ok") == 1
    started = at.value("process_start_time_seconds")
    assert started <= at.value("netclaim_slices_last_success_timestamp_seconds") < started + 600
    version = (ROOT / "VERSION").read_text().strip()
    assert at.value("netclaim_build_info", version=version) == 1
    manager.close()


def test_process(netclaim):
    """The kernel's figures of a process that is confined and has another user than at its start."""
    at = Metrics()
    pages = int((ROOT / f"/proc/{netclaim.statd.pid}/statm").read_text().split()[1])
    assert at.value("process_resident_memory_bytes") == pytest.approx(pages * os.sysconf("SC_PAGESIZE"), rel=0.5)
    assert at.value("process_virtual_memory_bytes") > at.value("process_resident_memory_bytes")
    # the connection may have ended since
    assert 0 <= at.value("process_open_fds") - len(os.listdir(f"/proc/{netclaim.statd.pid}/fd")) <= 1
    assert at.value("process_max_fds") == 8192
    assert at.value("process_cpu_seconds_total") > 0


def test_requests_to_the_api_server(procs, rundir, tmp_path):
    """One that refuses everything."""
    class Refuse(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # pylint: disable=invalid-name
            self.send_response(403)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):  # pylint: disable=arguments-differ
            pass

    certificate, key = tmp_path / "server.crt", tmp_path / "server.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                    "-days", "2", "-subj", "/CN=server", "-addext", "subjectAltName=IP:127.0.0.1",
                    "-keyout", key, "-out", certificate], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Refuse) as server:
        server.daemon_threads = True
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        config = write_kubeconfig(rundir / "kubeconfig", f"https://127.0.0.1:{server.server_port}",
                                  {"token": "t"}, {"certificate-authority": str(certificate)})
        netclaim = nc.Netclaim(procs, rundir)
        statd = procs.start("statd", "--kubeconfig", config, "--node-name", nc.NODE, "--runtime-dir", netclaim.runtime_dir,
                            "--user", nc.STATD_USER, *ENDPOINT)
        statd.wait_log(": ready$")
        at = wait_for(lambda: (m := Metrics()).labelled("netclaim_kube_requests_total") and m, what="an answer")
        (code, resource, verb), = at.labelled("netclaim_kube_requests_total")
        assert (code, resource, verb) == ("403", "/version", "get")
        assert at.value("netclaim_kube_requests_in_flight", verb=verb, resource=resource) in (0, 1)  # it tries again
        statd.stop()
        server.shutdown()


# --- the endpoint


def test_off_by_default(procs, rundir):
    statd = nc.Netclaim(procs, rundir).start_statd()
    held = paths_held_by(statd.pid)
    assert not [path for path in held if path.startswith("/proc")]
    tcp = "".join((ROOT / f"/proc/{statd.pid}/net/{name}").read_text() for name in ("tcp", "tcp6"))
    sockets = {re.search(r"\d+", path)[0] for path in held if path.startswith("socket:")}
    assert sockets and not sockets & {line.split()[9] for line in tcp.splitlines() if ":" in line}


def test_other_pages(netclaim):  # pylint: disable=unused-argument
    assert get("/healthz") == (200, "text/plain", "ok\n")
    assert get("/")[0] == 404
    done = subprocess.run(["curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "--data-binary", f"@{__file__}",
                           f"http://{HOST}:{PORT}/metrics"], capture_output=True, text=True, check=True)
    assert done.stdout == "405"


def test_ipv6(procs, rundir):
    netclaim = nc.Netclaim(procs, rundir)
    try:
        with socket.create_server(("::1", 0), family=socket.AF_INET6) as free:
            port = free.getsockname()[1]
    except OSError as e:
        pytest.skip(f"no IPv6 here: {e}")
    netclaim.start_statd("--metrics-address", f"[::1]:{port}")
    assert get(connection=http.client.HTTPConnection("::1", port))[0] == 200


@pytest.mark.needs_root
def test_unix_socket(procs, rundir):
    path = rundir / "metrics.sock"
    nc.Netclaim(procs, rundir).start_statd("--metrics-address", f"unix:{path}", "--query-group", "64710")
    assert stat.S_IMODE(path.stat().st_mode) == 0o660 and path.stat().st_gid == 64710
    assert get(connection=UnixConnection(str(path)))[0] == 200


def test_address_that_cannot_be_used(procs, rundir):
    netclaim = nc.Netclaim(procs, rundir)
    with socket.create_server(("127.0.0.1", 0)) as taken:
        for address, why in ((f"127.0.0.1:{taken.getsockname()[1]}", "Address already in use"),
                             ("localhost:9109", "is no address")):
            statd = procs.start("statd", "--config", netclaim.config_path, "--claims-dir", netclaim.claims_dir,
                                "--runtime-dir", netclaim.runtime_dir, "--user", nc.STATD_USER, "--metrics-address", address)
            assert statd.wait_exit() == 1
            assert "cannot start: --metrics-address: " in statd.log and why in statd.log


# --- what others say of it


def test_promtool(netclaim):  # pylint: disable=unused-argument
    checked = subprocess.run([tools.program("promtool"), "check", "metrics"], input=Metrics().text, capture_output=True, text=True,
                             check=False)
    assert (checked.returncode, checked.stdout, checked.stderr) == (0, "", "")


def test_manual_page(netclaim, manager):  # pylint: disable=unused-argument
    """It lists what statd writes: names, types and labels, and all values of labels that are fixed."""
    source = (ROOT / "man/netclaim-metrics.7.scd").read_text()
    documented = {name: (kind, set(filter(None, labels.split(","))))
                  for name, labels, kind in re.findall(r"\*(\w+)\*(?:\{(.*?)\})? \((\w+)\)", source)
                  if name == "netclaim_pod_network_failing" or not name.startswith("netclaim_pod_")}  # test_traffic.py has these
    source += (ROOT / "man/netclaim.7.scd").read_text()  # it has the kinds of problems
    families = Metrics().families
    written = {f.name + ("_total" if f.type == "counter" else ""): f for f in families}
    assert set(documented) == set(written)
    for name, family in written.items():
        kind, labels = documented[name]
        assert kind == family.type, name
        for sample in family.samples:
            assert set(sample.labels) - {"le"} == labels, name
            for label in labels & {"operation", "result", "kind"}:
                assert f"_{sample.labels[label]}_" in source.replace("\\", ""), f"{name}: {sample.labels}"
