# SPDX-License-Identifier: Apache-2.0
"""A runtime goes on without a plugin that is late, unless the plugin has a failure policy.

NRI has that since 0.12.4, and containerd since 2.3.8 and 2.4.3. With the policy, a plugin that
hangs would stop all pods of its node, so a liveness probe must find it.
"""

import subprocess

import pytest

import cri
import pbmini as pb
from fake_runtime import Runtime
from hook_statd import HookStatd
from procs import BUILD

pytestmark = pytest.mark.needs_root

ATTEMPTS = 2  # the kubelet tries again
POLICY = {1: ("fail_request", "u"), 2: ("keep_connected", "u")}
CONFIGURE_RESPONSE = {2: ("events", "i"), 3: ("failure_policy", ("msg", POLICY))}


@pytest.fixture
def statd(rundir):
    made = HookStatd(rundir).start()
    yield made
    made.stop()


@pytest.mark.usefixtures("statd")
@pytest.mark.parametrize(
    ("action", "policy"), [("refuse", {"fail_request": 1, "keep_connected": 1}), ("log", None)]
)
def test_failure_policy(rundir, procs, action, policy):
    runtime = Runtime(rundir / "nri.sock", style="0.12").listen()
    options = "--runtime-dir", rundir, "--nri-socket", rundir / "nri.sock"
    try:
        procs.start("nrihookd", *options, "--on-attach-failure", action)
        plugin = runtime.accept_raw(30)
        plugin.read_registration()
        stream = plugin.send_configure(version="2.4.3")
        plugin.answer_registration()
        response = pb.decode(CONFIGURE_RESPONSE, plugin.wait(stream)["payload"])
    finally:
        procs.finish()
        procs.all.clear()
        runtime.stop()
    assert response.get("failure_policy") == policy


def test_liveness_probe_waits_for_the_event_loop(rundir, procs):
    """Neither statd nor a runtime is there, which a restart would not change."""
    socket = rundir / "alive.sock"
    probe = [BUILD / "nrihookd", f"--probe={socket}"]
    assert subprocess.run(probe, capture_output=True, check=False).returncode == 1
    options = "--runtime-dir", rundir, "--nri-socket", rundir / "nri.sock"
    for _ in "the first process", "one that finds the socket of a killed one":
        hook = procs.start("nrihookd", *options, "--liveness-socket", socket)
        hook.wait_log(": ready$")
        subprocess.run(probe, check=True, timeout=30)
        with hook.paused(), pytest.raises(subprocess.TimeoutExpired):
            subprocess.run(probe, check=False, timeout=0.3)
        subprocess.run(probe, check=True, timeout=30)
        hook.kill()


@pytest.mark.slow
def test_no_pod_starts_without_a_late_nrihookd(lab, rundir, procs, statd):
    if int(lab.version) < 23:
        pytest.skip("this containerd knows no failure policy: set NETCLAIM_CONTAINERDS=24")
    options = "--runtime-dir", rundir, "--nri-socket", lab.nri_socket
    hook = procs.start("nrihookd", *options, via=lab.via)
    hook.wait_log("registered with the container runtime")
    with hook.paused():
        for attempt in range(ATTEMPTS):
            with pytest.raises(cri.RpcError):
                lab.pod(f"late-{attempt}").start_container()
    pod = lab.pod("in-time")
    pod.start_container()
    assert ("attach", pod.id) in statd.calls
    lab.remove_pods()
