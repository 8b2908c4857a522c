# SPDX-License-Identifier: Apache-2.0
"""With the defaults of the chart and the runtime, no container runs without its interface."""

import contextlib
import json

import pytest

import demo
import lan_pods
from lan_pods import SECONDS, container, create_pod
from procs import wait_for

pytestmark = pytest.mark.usefixtures("workloads")

DAEMONS = "--namespace=kube-system", "daemonset/netclaim"


@contextlib.contextmanager
def without_netclaim(cluster):
    """As during an update whose new pod does not start."""
    pause = '{"spec": {"template": {"spec": {"nodeSelector": {"paused": %s}}}}}'
    cluster.kubectl("patch", *DAEMONS, "--patch", pause % '"yes"')
    try:
        wait_for(lambda: not cluster.on_node("pgrep -x nrihookd || true"), 90, "the old pod's end")
        yield
    finally:
        cluster.kubectl("patch", *DAEMONS, "--patch", pause % "null")
        cluster.shell(demo.ROLLOUT)


def state_of(cluster, name):
    return cluster.pod("default", name)["status"]["containerStatuses"][0]


@pytest.mark.second_tier("restarts under a real kubelet")
def test_only_a_healthy_container_starts_while_netclaim_is_away(cluster):
    """The refused pod's interface cannot get the name eth0."""
    lan_pods.create_claim(cluster, "refused", {"podIfName": "eth0", "egress": []})
    lan_pods.create_claim(cluster, "healthy")
    refused = create_pod(cluster, "refused", claim="refused")
    command = ["sh", "-c", "until [ -e /dev/end ]; do sleep 0.1; done"]
    create_pod(cluster, "healthy", claim="healthy", containers=[container(command=command)])
    lan_pods.wait_running(cluster, "healthy")
    wait_for(lambda: lan_pods.events_of(cluster, refused, "AttachFailed"), SECONDS, "the refusal")

    def is_stopped_by_its_gate():
        state = state_of(cluster, "refused")
        assert "running" not in state["state"]
        return "netclaim has not attached the device" in json.dumps(state)

    def has_restarted():
        state = state_of(cluster, "healthy")
        return state["restartCount"] > 0 and "running" in state["state"]

    with without_netclaim(cluster):
        cluster.kubectl("exec", "healthy", "--", "touch", "/dev/end", check=False)
        wait_for(has_restarted, SECONDS, "the restart")
        assert "net1" in cluster.in_pod("healthy", "ip -o link")
        wait_for(is_stopped_by_its_gate, 2 * SECONDS, "the kubelet's next try")


def test_second_pod_of_a_claim(cluster):
    """As in a rolling update of a Deployment whose containers do not list the claim."""
    lan_pods.create_claim(cluster, "one")
    containers = [container(resources={})]
    create_pod(cluster, "first", claim="one", containers=containers)
    lan_pods.wait_running(cluster, "first")
    create_pod(cluster, "second", claim="one", containers=containers)

    def says_why():
        return "cannot be in two pods at once" in json.dumps(cluster.pod("default", "second"))

    wait_for(says_why, SECONDS, "the scheduler's reason")
    assert "nodeName" not in cluster.pod("default", "second")["spec"]
    lan_pods.delete(cluster, "first")
    lan_pods.wait_running(cluster, "second")
    assert "net1" in cluster.in_pod("second", "ip -o link")
