# SPDX-License-Identifier: Apache-2.0
"""Fixtures of the tests that need a cluster.

All tests of one version of Kubernetes run together, on one control plane; what a test makes is removed
after it. NETCLAIM_CLUSTER_VERSIONS says which versions; if it is not set, the newest and the oldest, as far as they
are built.
"""
import os
import subprocess

import pytest

import controlplane
import faults
import servers
import shells
from cluster_netclaim import ClusterNetclaim
from operator_netclaim import OperatorNetclaim
from played_nodes import PlayedNodes

# off by default in the oldest version that we support, and needed for what the tests are about
FEATURE_GATES = {"DRAConsumableCapacity": True, "DRAExtendedResource": True}


# found once: pytest takes an equal text that is another object for another version
WANTED = os.environ.get("NETCLAIM_CLUSTER_VERSIONS", "").split() or servers.checked_versions()
VERSIONS = [version for version in servers.built_versions() if version in WANTED] or [None]
NEWEST = servers.versions()[0]

# Long tests that are about us, for which any server would do, run with the newest: their modules say
# ONE_VERSION.
collect_ignore = [] if {NEWEST, None} & set(VERSIONS) else ["test_server_faults.py"]


def pytest_generate_tests(metafunc):
    if "control_plane" in metafunc.fixturenames:
        one = getattr(metafunc.module, "ONE_VERSION", False)
        versions = [version for version in VERSIONS if not one or version in (NEWEST, None)]
        versions = versions or [pytest.param(None, marks=pytest.mark.skip("runs with the newest Kubernetes only"))]
        metafunc.parametrize("control_plane", versions, indirect=True, scope="session",
                             ids=lambda version: version or "no version")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Shows what the servers logged last with a failure."""
    report = (yield).get_result()
    running = item.funcargs.get("control_plane")
    if report.failed and running:
        for name in running.processes:
            report.sections.append((f"end of the log of {name}", running.log_of(name)))


@pytest.fixture(scope="session")
def control_plane(request):
    """The control plane of one version, with what tests left there; see cluster."""
    if request.param is None:
        pytest.skip("no servers of Kubernetes are built: make clustertest")
    capture = request.config.pluginmanager.getplugin("capturemanager")

    def progress(text):
        with capture.global_and_fixture_disabled():
            print(f"\n{text}", flush=True)
    with controlplane.Cluster(request.param, FEATURE_GATES, progress=progress) as running:
        yield running


@pytest.fixture
def cluster(control_plane):
    """A cluster without nodes, pods and claims: a controlplane.Cluster that runs. It is cleaned, and
    runs as it did, when the test is over."""
    yield control_plane
    processes = control_plane.processes
    if control_plane.feature_gates != FEATURE_GATES or not all(p.running() for p in processes.values()):
        control_plane.restart(FEATURE_GATES)
    control_plane.wait_apiserver()
    control_plane.clean()


@pytest.fixture
def namespace(cluster):
    """The name of a new namespace."""
    return cluster.make_namespace()


@pytest.fixture
def proxy(cluster):
    """A faults.Proxy in front of the API server; it listens from the start and does nothing."""
    with faults.Proxy.of(cluster) as running:
        yield running


@pytest.fixture
def tunnel(cluster):
    """A faults.Tunnel in front of the API server."""
    with faults.Tunnel.of(cluster) as running:
        yield running


@pytest.fixture
def played(cluster, procs, rundir):
    """A played_nodes.PlayedNodes without nodes, whose operator has not started."""
    operator = OperatorNetclaim(procs, rundir, cluster)
    operator.clean()
    yield PlayedNodes(operator)
    procs.finish()
    procs.all.clear()
    operator.clean()


@pytest.fixture
def real_node(played, cluster, procs, rundir):
    """A ClusterNetclaim among the played nodes; real_node.start() starts it."""
    (rundir / "node").mkdir()
    made = ClusterNetclaim(procs, rundir / "node", cluster)
    yield made
    if hasattr(made, "plugin"):
        made.plugin.close()


@pytest.fixture
def plugin(cluster, tmp_path):
    """Runs kubectl netclaim as an administrator with a Mac, and returns its output. The tests of
    tests/local run it as on Debian."""
    servers.write_kubectl(cluster.version, tmp_path)
    access = cluster.kubeconfig(
        tmp_path / "access", certificate=cluster.authority.client("root", ["system:masters"])
    )

    def run(words, status=0):
        argv, environment = shells.plugin_on("macos", tmp_path)
        argv += [*words.split(), "--kubeconfig", access]
        done = subprocess.run(argv, capture_output=True, text=True, check=False, env=environment)
        assert done.returncode == status, done.stderr
        return done.stdout + done.stderr

    return run
