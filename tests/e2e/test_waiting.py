# SPDX-License-Identifier: Apache-2.0
"""Which pods wait, and for what, under a real kubelet."""

import contextlib
import json

import pytest

import device_pods
from procs import wait_for
from real_cluster import DRIVER, NODE, POD_SECONDS

pytestmark = pytest.mark.needs_root

QUICK_END = {"terminationGracePeriodSeconds": 5}


def create_claim(cluster, name, count=1):
    request = {"name": "link", "exactly": {"deviceClassName": "dummy", "count": count}}
    cluster.create(
        {
            "apiVersion": "resource.k8s.io/v1",
            "kind": "ResourceClaim",
            "metadata": {"name": name, "namespace": "default"},
            "spec": {"devices": {"requests": [request]}},
        }
    )


def set_dummies(cluster, count):
    patch = {"spec": {"deviceManagerConfigs": {"dummy": {"count": count}}}}
    cluster.kubectl("patch", f"ndnc/{NODE}", "--type=merge", "-p", json.dumps(patch))

    def offered():
        slices = cluster.slices(spec_driver=DRIVER)
        names = [device["name"] for s in slices for device in s["spec"].get("devices") or ()]
        return sum(name.startswith("dummy") for name in names) == count

    wait_for(offered, 60, f"{count} dummy links in the slices")


@contextlib.contextmanager
def slow_manager(cluster, seconds):
    """Each answer of dmgr-dummy to statd takes so long."""
    pid = cluster.on_node("pgrep -ox dmgr-dummy").strip()
    sockets = f'ss -Hxp | awk \'/pid={pid},/ {{ print "-P socket:[" $6 "]" }}\''
    delay = f"-e trace=sendmsg -e inject=sendmsg:delay_enter={int(seconds * 1e6)}"
    strace = cluster.on_node(
        f"set -f; strace -qq -o /dev/null -p {pid} $({sockets}) {delay} "
        "</dev/null >/dev/null 2>&1 & echo $!"
    ).strip()
    wait_for(lambda: f"TracerPid:\t{strace}\n" in cluster.on_node(f"cat /proc/{pid}/status"), 30)
    try:
        yield
    finally:
        cluster.on_node(f"kill {strace}")


def test_pod_with_eight_slow_devices_starts(cluster, documented):
    """Its first command needs all of them."""
    cluster.configure()
    set_dummies(cluster, 9)  # the pod of the manual has one
    create_claim(cluster, "eight", 8)
    container = {
        "name": "app",
        "image": "busybox",
        "command": ["sh", "-c", "test $(ip -o link | grep -c ' dummy[0-9]:') = 8"],
        "resources": {"claims": [{"name": "net"}]},
    }
    with slow_manager(cluster, 0.5):
        spec = {"restartPolicy": "Never", "containers": [container]}
        cluster.make_pod("default", "eight", {"net": "eight"}, spec=spec)

        def phase():
            return cluster.pod("default", "eight")["status"]["phase"]

        wait_for(lambda: phase() in ("Succeeded", "Failed"), POD_SECONDS, "the pod's end")
    assert phase() == "Succeeded"
    assert "eight" in [event["involvedObject"]["name"] for event in cluster.events("AttachWaiting")]
    assert cluster.events("AttachFailed") == []
    device_pods.delete(cluster, "eight")
    cluster.kubectl("delete", "resourceclaim", "eight")
    set_dummies(cluster, 3)


def test_second_pod_of_a_claim_waits_and_says_why(cluster, documented):
    cluster.configure()
    create_claim(cluster, "shared")
    first = cluster.make_pod("default", "first", {"net": "shared"}, spec=QUICK_END)
    cluster.wait_ready("pod/first")
    cluster.make_pod("default", "second", {"net": "shared"}, spec=QUICK_END)

    def says_why():
        events = cluster.kubectl("events", "--for", "pod/second")
        return f"is in pod {first['metadata']['uid']}, and can be in one pod at a time" in events

    wait_for(says_why, POD_SECONDS, "the reason in the pod's events")
    assert cluster.pod("default", "second")["status"]["phase"] == "Pending"
    assert "dummy" in cluster.in_pod("first", "ip -o link")

    device_pods.delete(cluster, "first")
    cluster.wait_ready("pod/second")
    assert "dummy" in cluster.in_pod("second", "ip -o link")
    device_pods.delete(cluster, "second")
    cluster.kubectl("delete", "resourceclaim", "shared")


def test_pod_without_claims_starts_while_statd_is_away(cluster, documented):
    """statd is stopped, because the kubelet would start one that has ended again."""
    pid = cluster.on_node("pgrep -ox statd").strip()
    cluster.on_node(f"kill -STOP {pid}")
    try:
        cluster.make_pod("default", "plain", spec=QUICK_END)
        cluster.wait_ready("pod/plain")
        assert "T (stopped)" in cluster.on_node(f"cat /proc/{pid}/status")
    finally:
        cluster.on_node(f"kill -CONT {pid}")
    cluster.kubectl("delete", "pod", "plain")
    cluster.wait_driver()
