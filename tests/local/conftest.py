# SPDX-License-Identifier: Apache-2.0
"""The cluster that all tests here share, and netclaim in it. With a failure the cluster's pods,
events and logs are shown."""

import pytest
import yaml

import clients
import demo
import lan_pods
import leftovers
import local_cluster
from procs import ROOT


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
def set_networks(cluster, workloads):
    """Installs further networks and values beside the first ones, until the end of the test."""
    [lan] = yaml.safe_load((ROOT / "k8s/lan/values.yaml").read_text())["networks"]

    def apply(*networks, **more):
        path = cluster.desk / "changed.yaml"
        path.write_text(yaml.safe_dump({"networks": [lan, *networks]} | more))
        cluster.shell(f"helm upgrade netclaim k8s --namespace=kube-system --values={path}")
        cluster.kubectl("--namespace=kube-system", "rollout", "status", "daemonset/netclaim")
        cluster.shell("helm test netclaim --namespace=kube-system --logs")

    yield apply
    lan_pods.delete_all(cluster)
    apply()
