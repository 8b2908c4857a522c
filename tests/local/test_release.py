# SPDX-License-Identifier: Apache-2.0
"""The last release is updated while its pods ping each other."""

import contextlib
import re

import pytest

import changes
import demo
import lan_pods
import releases
from local_cluster import REGISTRY
from procs import BUILD, wait_for
from real_cluster import NODE, make_image

HELM = "helm", "--namespace=kube-system"
IMAGE = f"{REGISTRY}/netclaim:next"  # the registry has this build under every unknown tag


def runs(cluster, build):
    """Whether statd is that of this build; the image has it stripped."""
    running = cluster.on_node("/proc/$(pgrep -ox statd)/root/usr/bin/statctl --version")
    return running == releases.output_of(build / "statctl", "--version")


@contextlib.contextmanager
def losing_no_ping(cluster):
    """Between the two pods of the example, which also keep their addresses."""

    def answered():
        return [int(number) for number in re.findall(r"from .* icmp_seq=(\d+) ", log.read_text())]

    left, right = cluster.pods_of("peer")
    addresses = [cluster.address_of(name) for name in (left, right)]
    log = cluster.job / NODE / "ping"
    log.unlink(missing_ok=True)
    pinging = next(
        p for p in (left, right) if cluster.pod("default", p)["spec"]["nodeName"] == NODE
    )
    target = addresses[pinging == left]
    script = f"ping -I net1 -i 0.05 {target} </dev/null >{log} 2>&1 & echo $!"
    pid = cluster.in_pod(pinging, script, "-n").strip()
    wait_for(lambda: log.exists() and answered(), what="the first answer")
    yield
    count = len(answered())
    wait_for(lambda: len(answered()) > count, what="an answer after the update")
    cluster.on_node(f"kill {pid}")
    numbers = answered()
    assert sorted(numbers) == list(range(1, len(numbers) + 1))
    assert [cluster.address_of(name) for name in (left, right)] == addresses
    lan_pods.check(cluster, left, right)


def update(cluster):
    cluster.kubectl("apply", "--server-side", "--force-conflicts", "-f", "k8s/crds")
    cluster.run(*HELM, "upgrade", "netclaim", "k8s", "--reset-then-reuse-values")
    cluster.shell(demo.ROLLOUT)
    assert runs(cluster, BUILD)


def test_update_under_a_ping(cluster, tmp_path):
    last = releases.last()
    cluster.registry.add(releases.LAST, make_image(tmp_path, last.build))
    cluster.run(*HELM, "install", "netclaim", last.source / "k8s", "--set=operator.enabled=true")
    cluster.kubectl("apply", "-f", "k8s/examples/cluster-lan.yaml")
    cluster.kubectl("rollout", "status", "deployment/peer", "--timeout=5m")
    assert runs(cluster, last.build)
    in_force = "k8s/examples/cluster-lan.yaml"
    planned = cluster.shell(f"k8s/kubectl-netclaim plan {in_force} --image={IMAGE}")
    assert "pool cluster-lan: unchanged; 2 of 2 nodes can offer it" in planned
    assert "2 with devices, 0 with a problem" in cluster.shell("k8s/kubectl-netclaim summary")
    assert "Wrote" in cluster.shell(f"k8s/kubectl-netclaim report {tmp_path}/report.tar.gz")
    assert cluster.shell("k8s/kubectl-netclaim status").count("serving") == 2
    with losing_no_ping(cluster):
        update(cluster)
    cluster.uninstall()  # the new version frees what the old one has prepared


@pytest.mark.second_tier("restarts under a real kubelet")
def test_networks_keep_their_class_there_and_back(cluster, tmp_path):
    def class_uid():
        return cluster.kubectl("get", f"deviceclass/{lan_pods.CLASS}", "-ojsonpath={.metadata.uid}")

    last = releases.last()
    cluster.registry.add(releases.LAST, make_image(tmp_path, last.build))
    cluster.kubectl("delete", "--ignore-not-found", "-f", "k8s/crds")
    cluster.run(*HELM, "install", "netclaim", last.source / "k8s", "--values=k8s/lan/values.yaml")
    cluster.kubectl("apply", "-f", "k8s/lan/peers.yaml")
    cluster.kubectl("rollout", "status", "deployment/peer", "--timeout=5m")
    uid = class_uid()
    with losing_no_ping(cluster):
        update(cluster)
        cluster.shell(changes.HELM_TEST)
        changes.set_values(cluster)  # the network is left out under its pods
        assert changes.answers(changes.start(cluster, "new", "lan"))
        lan_pods.delete(cluster, "new")
        cluster.run(*HELM, "rollback", "netclaim", "1")
        cluster.shell(demo.ROLLOUT)
        assert runs(cluster, last.build)
        assert changes.answers(changes.start(cluster, "after", "lan"))
    assert class_uid() == uid
    lan_pods.delete(cluster, "after")
    update(cluster)
    cluster.uninstall()
