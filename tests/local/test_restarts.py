# SPDX-License-Identifier: Apache-2.0
"""Each part of the cluster ends while pods have devices: they keep them, and a later pod gets its
own."""

import pytest

import doc_commands
import lan_pods
from lan_pods import SECONDS
from local_cluster import NODES
from procs import wait_for
from real_cluster import NODE

pytestmark = pytest.mark.usefixtures("workloads")


def check_all_work(cluster):
    """At once: what was killed may still be away."""
    lan_pods.create_pod(cluster, "later")
    lan_pods.wait_running(cluster, "later")
    lan_pods.check(cluster, "later", *cluster.pods_of("peer"))


@pytest.mark.parametrize("name", ["kubelet", "containerd"])
def test_service_is_killed(cluster, name):
    cluster.kill_on_node(name)
    check_all_work(cluster)


def test_api_server_is_killed(cluster):
    cluster.kill_apiserver()
    cluster.start_apiserver()
    check_all_work(cluster)


@pytest.mark.parametrize("name", ["statd", "draplugind", "nrihookd", "netnsd", "dmgr-macvlan"])
def test_daemon_is_killed(cluster, name):
    cluster.on_node(f"kill -KILL $(pidof {name})")
    check_all_work(cluster)


def test_power_failure(cluster):
    """The kubelet may start the pod before netclaim; the documented command ends its wait."""
    node, names = NODES[1], cluster.pods_of("peer")
    [name] = set(cluster.allocations(node))

    def container():
        return cluster.pod("default", name)["status"]["containerStatuses"][0].get("containerID")

    before, links = container(), set(cluster.links(node))
    cluster.kubectl("logs", name)  # the API server keeps this connection to the kubelet
    cluster.power_off(node)
    cluster.power_on(node)
    assert cluster.kubectl("get", f"--raw=/api/v1/nodes/{node}/proxy/healthz") == "ok"
    wait_for(lambda: cluster.is_serving(node), SECONDS, "netclaim after the boot")
    commands = doc_commands.read("docs/troubleshooting.md", "A pod waits although netclaim is back")
    doc_commands.run(commands, cluster.shell_of_reader, {"my-pod": name})
    wait_for(
        lambda: container() != before and lan_pods.is_running(cluster, name), 15, "a new container"
    )
    lan_pods.check(cluster, *names)
    assert set(cluster.links(node)) == links
    assert cluster.allocations(NODE) == list(set(names) - {name})
