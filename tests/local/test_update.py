# SPDX-License-Identifier: Apache-2.0
"""netclaim's pods are replaced while others start."""

import os
import time

import pytest

import demo
import lan_pods
from lan_pods import PING, SECONDS, container, create_pod
from procs import patient, wait_for
from real_cluster import NODE

pytestmark = pytest.mark.usefixtures("workloads")

ADDRESS_LOCK = "/run/cni-ipam/pods/lock"  # of host-local, as node.sh configures it
DRIVERS = "/api/v1/namespaces/kube-system/pods?labelSelector=app.kubernetes.io/name=netclaim"
UPDATES = int(os.environ.get("NETCLAIM_UPDATES", "1"))
START_SECONDS = 10  # from netclaim's new pod being ready


def restart(cluster):
    cluster.kubectl("--namespace=kube-system", "rollout", "restart", "daemonset/netclaim")


def ready_drivers(cluster):
    """Node -> the UID of its pod of netclaim, if that is ready."""
    return {
        pod["spec"]["nodeName"]: pod["metadata"]["uid"]
        for pod in cluster.items(DRIVERS)
        for condition in pod["status"].get("conditions", ())
        if (condition["type"], condition["status"]) == ("Ready", "True")
    }


@pytest.mark.parametrize("_round", range(UPDATES))
def test_pods_that_are_created_meanwhile(cluster, _round):
    """One when the node's old pod is told to end, one when draplugind has ended, and one when the
    new pod exists. Neither node's new pod gives a Warning."""
    old = wait_for(lambda: ready_drivers(cluster).get(NODE), SECONDS, "a ready pod of netclaim")

    def on_node():
        return [
            pod["metadata"]
            for pod in cluster.items(f"{DRIVERS}&fieldSelector=spec.nodeName={NODE}")
        ]

    moments = {
        "ending": lambda: (
            not any(m["uid"] == old and "deletionTimestamp" not in m for m in on_node())
        ),
        "away": lambda: not cluster.on_node(f"ps -o pid= -p {plugin} || true"),
        "starting": lambda: any(m["uid"] != old for m in on_node()),
    }
    plugin = cluster.on_node("pgrep -ox draplugind").strip()
    restart(cluster)
    pods = []
    for name, has_come in moments.items():
        wait_for(has_come, SECONDS, f"the moment {name}")
        pods.append(create_pod(cluster, name))
    wait_for(lambda: ready_drivers(cluster).get(NODE, old) != old, SECONDS, "the new pod")
    ready = time.monotonic()
    lan_pods.wait_running(cluster, *moments)
    seconds = time.monotonic() - ready
    print(f"all pods ran {seconds:.1f} s after netclaim was ready")
    assert seconds < patient(START_SECONDS)
    for pod in pods:
        assert lan_pods.events_of(cluster, pod, "FailedPrepareDynamicResources") == []
    cluster.shell(demo.ROLLOUT)
    lan_pods.check(cluster, *moments, *cluster.pods_of("peer"))
    new = ready_drivers(cluster).values()
    warnings = cluster.items("/api/v1/namespaces/kube-system/events?fieldSelector=type=Warning")
    assert [e["message"] for e in warnings if e["involvedObject"].get("uid") in new] == []


@pytest.mark.second_tier("restarts under a real kubelet")
def test_pod_whose_claim_is_prepared_just_before(cluster):
    """Its sandbox is made when draplugind has ended. Its first command needs its link."""
    # the network plugin waits for this lock, and the runtime for the plugin
    cluster.on_node(
        f"exec 9>{ADDRESS_LOCK}; flock 9; "
        "tail -f /dev/null -s 0.1 --pid $(pgrep -ox draplugind) </dev/null >/dev/null 2>&1 &"
    )
    containers = [container(command=PING)]
    pod = create_pod(cluster, "meanwhile", restartPolicy="Never", containers=containers)
    wait_for(lambda: "meanwhile" in cluster.allocations(), SECONDS, "the prepared claim")
    restart(cluster)
    assert lan_pods.wait_ended(cluster, "meanwhile") == "Succeeded", "it has run without its link"
    assert lan_pods.events_of(cluster, pod, "AttachedLate") == []
    cluster.shell(demo.ROLLOUT)
