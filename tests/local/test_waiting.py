# SPDX-License-Identifier: Apache-2.0
"""Which pods wait, and for what, under a real kubelet."""

import contextlib

import pytest

import lan_pods
from lan_pods import SECONDS, container, create_claim, create_pod
from procs import wait_for

pytestmark = pytest.mark.usefixtures("workloads")


@contextlib.contextmanager
def slow_manager(cluster, seconds):
    """Each answer of dmgr-macvlan to statd takes so long."""
    pid = cluster.on_node("pgrep -ox dmgr-macvlan").strip()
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


def test_pod_with_eight_slow_devices_starts(cluster):
    """Its first command needs all of them."""
    create_claim(cluster, "eight", count=8)
    command = ["sh", "-c", "test $(ip -o link | grep -c -v -e ' lo:' -e ' eth0@') = 8"]
    with slow_manager(cluster, 0.5):
        containers = [container(command=command)]
        pod = create_pod(
            cluster, "eight", claim="eight", restartPolicy="Never", containers=containers
        )
        assert lan_pods.wait_ended(cluster, "eight") == "Succeeded"
    assert lan_pods.events_of(cluster, pod, "AttachWaiting")
    assert lan_pods.events_of(cluster, pod, "AttachFailed") == []


def test_pod_without_claims_starts_while_statd_is_away(cluster):
    """statd is stopped, because the kubelet would start one that has ended again."""
    pid = cluster.on_node("pgrep -ox statd").strip()
    cluster.on_node(f"kill -STOP {pid}")
    try:
        create_pod(cluster, "plain", resourceClaims=[], containers=[container(resources={})])
        lan_pods.wait_running(cluster, "plain")
        assert "T (stopped)" in cluster.on_node(f"cat /proc/{pid}/status")
    finally:
        cluster.on_node(f"kill -CONT {pid}")
    wait_for(cluster.is_serving, SECONDS, "netclaim")
