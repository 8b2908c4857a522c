# SPDX-License-Identifier: Apache-2.0
"""The cluster that all tests here share, and netclaim in it. With a failure the cluster's pods,
events and logs are shown."""

import functools

import pytest

import changes
import clients
import demo
import lan_pods
import leftovers
import local_cluster


def pytest_collection_modifyitems(items):
    """Those with the chart come last: it is installed once for all of them, and the others install
    netclaim in their own ways."""
    items.sort(key=lambda item: "chart" in getattr(item, "fixturenames", ()))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    running = next((value for name, value in item.funcargs.items() if "cluster" in name), None)
    if report.failed and running and running.directory:  # at the end of the last test it is gone
        report.sections += running.state()


@pytest.fixture(scope="session")
def possible():
    if lacks := local_cluster.missing():
        pytest.skip(f"the cluster needs {', '.join(lacks)}")
    if not local_cluster.LocalCluster.is_built() or not clients.path_of("helm"):
        pytest.skip("the kubelet, containerd or helm is not in the cache: make localtest")


@pytest.fixture(scope="session")
def cluster(possible):
    """A local_cluster.LocalCluster that runs, without netclaim."""
    before = leftovers.sysctls()
    with local_cluster.LocalCluster(print) as running:
        name = running.directory.name
        assert leftovers.named(name)
        yield running
    assert (leftovers.named(name), leftovers.sysctls()) == ([], before)


@pytest.fixture(scope="session")
def chart(cluster):
    """netclaim with its operator and the example, as `make demo-cluster` installs them. The value
    is what that prints."""
    printed = []
    demo.show(cluster, printed.append)
    lan_pods.create_template(cluster)
    yield "\n".join(printed)
    cluster.uninstall()


@pytest.fixture
def workloads(cluster, chart):
    """Begins when netclaim's pods are up to date and Ready: the test before may have ended with a
    boot or an upgrade. Afterwards the objects that have the label of lan_pods.py are deleted, and
    their devices are free."""
    cluster.shell(demo.ROLLOUT)
    yield
    lan_pods.delete_all(cluster)


@pytest.fixture
def set_values(cluster, workloads):
    """Replaces all networks and values, until the end of the test."""
    yield functools.partial(changes.set_values, cluster)
    lan_pods.delete_all(cluster)
    cluster.kubectl("delete", "networks.netclaim.io", "--all")
    changes.set_values(cluster, changes.LAN)
    cluster.shell(changes.HELM_TEST)


@pytest.fixture
def set_networks(cluster, set_values):
    """Installs further networks and values beside the first ones, and waits for the nodes."""

    def apply(*networks, **more):
        set_values(changes.LAN, *networks, **more)
        cluster.shell(changes.HELM_TEST)

    return apply
