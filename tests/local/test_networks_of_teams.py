# SPDX-License-Identifier: Apache-2.0
"""The networks of different teams are changed independently."""

import re

import pytest
import yaml

import lan_pods
from changes import HELM_TEST, LAN, answers, apply_network, start, wait_inspected
from procs import ROOT, wait_for

BLUE = {"name": "blue", "subnet": "192.168.1.0/24", "range": "192.168.1.210-219"}
GREEN = {"name": "green", "subnet": "192.168.1.0/24", "range": "192.168.1.220-229"}
MISTYPED = LAN | {"gateway": "192.168.1.254"}


def test_network_in_an_object_of_its_own(cluster, set_values):
    path = apply_network(cluster, GREEN)
    cluster.kubectl("wait", "--for=condition=Ready", "-f", path)
    address = start(cluster, "old", "green")
    assert answers(address)
    assert "green: unchanged; 2 of 2" in cluster.shell(f"k8s/kubectl-netclaim plan {path}")

    cluster.kubectl("delete", "--wait=false", "-f", path)
    cluster.kubectl("wait", "--for=jsonpath={.status.conditions[0].reason}=InUse", "-f", path)
    assert answers(address) and answers(start(cluster, "new", "green"))
    lan_pods.delete(cluster, "old", "new")
    cluster.kubectl("wait", "--for=delete", "-f", path)
    assert "green" not in cluster.kubectl("get", "deviceclasses,resourceslices")


def test_later_change_of_another_network(cluster, set_values):
    """It takes effect, and does not cut off the pods of the mistyped network a second time."""

    def outages():
        pods = [cluster.pod("default", name) for name in cluster.pods_of("peer")]
        events = [e for e in cluster.events("RouterLost") if ".254" in e["message"]]
        uids = {pod["metadata"]["uid"] for pod in pods}
        return sum(e.get("count") or 1 for e in events if e["involvedObject"].get("uid") in uids)

    set_values(LAN, BLUE)
    cluster.shell(HELM_TEST)
    address = start(cluster, "server", "blue")
    wait_inspected(cluster)
    set_values(MISTYPED, BLUE)
    assert "cut off" in cluster.shell(f"! {HELM_TEST}")
    before = outages()
    assert answers(address)

    set_values(MISTYPED, BLUE | {"ingress": []})
    wait_for(lambda: not answers(address), 30, "the filter")
    assert "cut off" in cluster.shell(f"! {HELM_TEST}")
    assert outages() == before


def test_network_that_a_stopped_change_leaves_out_still_starts_pods(cluster, set_values):
    set_values(LAN, BLUE)
    cluster.shell(HELM_TEST)
    start(cluster, "old", "blue")
    wait_inspected(cluster)
    set_values(MISTYPED, GREEN)
    assert "network blue is left out, but 1 pod still has it" in cluster.shell(f"! {HELM_TEST}")
    assert answers(start(cluster, "new", "blue")) and answers(start(cluster, "other", "green"))


def test_the_last_network_is_left_out_under_its_pods(cluster, set_values):
    set_values()
    wait_for(lambda: "left out" in cluster.shell("k8s/kubectl-netclaim networks"), 30, "the note")
    assert answers(start(cluster, "new", "lan"))


@pytest.mark.usefixtures("set_values")
def test_cluster_gets_what_the_file_says(cluster):
    def link():
        route = cluster.in_pod(cluster.pods_of("peer")[0], "ip route get 192.168.1.77")
        return route.partition(" dev ")[2].split()[0]

    page, path = (ROOT / "docs/networks.md").read_text(), cluster.desk / "values.yaml"
    command = re.search(r"^\t(helm upgrade .*)$", page, re.MULTILINE)[1]
    subnets = {"nodeConfig": {"clusterSubnets": ["10.213.0.0/16", "192.168.1.77/32"]}}
    for more, wanted in ((subnets, "eth0"), ({}, "net1")):
        path.write_text(yaml.safe_dump({"networks": [LAN]} | more))
        cluster.shell(command.replace("values.yaml", str(path)))
        wait_for(lambda wanted=wanted: link() == wanted, 60, f"the route through {wanted}")
