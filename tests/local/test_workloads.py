# SPDX-License-Identifier: Apache-2.0
"""The life of workloads with devices, on two nodes."""

import json
import re

import pytest

import lan_pods
from lan_pods import PING, SECONDS, container, create, create_pod, template_of
from local_cluster import NODES
from procs import wait_for
from real_cluster import DRIVER, NODE

pytestmark = pytest.mark.usefixtures("workloads")


def node_of(cluster, name):
    return cluster.pod("default", name)["spec"].get("nodeName")


def has_applied(cluster, text):
    configs = json.loads(cluster.kubectl("get", "ndnc", "-o", "json"))["items"]
    return all(
        text in json.dumps(config["spec"])
        and condition["observedGeneration"] == config["metadata"]["generation"]
        for config in configs
        for condition in config["status"]["conditions"]
    )


def test_demo(cluster, chart):
    assert len(re.findall(r"^64 bytes from 192\.168\.1\.1\d\d", chart, re.MULTILINE)) == 2
    assert {node_of(cluster, name) for name in cluster.pods_of("peer")} == set(NODES)
    lan_pods.check(cluster, *cluster.pods_of("peer"))
    [name] = cluster.allocations()
    assert "attached" in cluster.run(
        "k8s/kubectl-netclaim", f"--node={NODE}", "explain", f"default/{name}"
    )
    printed = cluster.run("helm", "test", "netclaim", "--namespace=kube-system", "--logs")
    assert "serving: pods with claims can start" in printed
    cluster.kubectl("--namespace=kube-system", "delete", "pod", "netclaim-test")


def test_job_with_init_containers(cluster):
    """The first packet of each container is answered, also of one that names no claim."""
    template = template_of(
        "job",
        restartPolicy="Never",
        initContainers=[
            container("first", command=PING, resources={}),
            container("second", command=PING),
        ],
        containers=[container(command=PING)],
    )
    create(cluster, "batch/v1", "Job", "job", {"backoffLimit": 0, "template": template})
    [name] = wait_for(lambda: cluster.pods_of("job"), SECONDS, "the job's pod")
    assert lan_pods.wait_ended(cluster, name) == "Succeeded"
    node = node_of(cluster, name)
    wait_for(lambda: name not in cluster.allocations(node), SECONDS, "a free device")


def test_drain(cluster):
    """The pods of a Deployment and of a StatefulSet move to the other node. db-0 stays the same
    host of the LAN."""
    other, own = NODES[1], "192.168.1.240"
    reserved = [{"subnet": "192.168.1.0/24", "rangeStart": own, "statefulSet": "default/db"}]
    change_networks(
        cluster, {"op": "add", "path": "/spec/spec/networks/0/ranges", "value": reserved}
    )
    wait_for(lambda: has_applied(cluster, own), SECONDS, "the new range")
    term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [other]}]}
    preferred = [{"weight": 100, "preference": term}]
    affinity = {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferred}}
    spec = {
        "selector": {"matchLabels": {"app": "db"}},
        "template": template_of("db", affinity=affinity),
    }
    create(cluster, "apps/v1", "StatefulSet", "db", spec)
    lan_pods.wait_running(cluster, "db-0")
    assert node_of(cluster, "db-0") == other
    lan_pods.check(cluster, "db-0", *cluster.pods_of("peer"))
    mac = cluster.in_pod("db-0", "cat /sys/class/net/net1/address")
    assert cluster.address_of("db-0") == own

    # without the operator's pods, whose budget would make it wait
    cluster.kubectl("drain", other, "--pod-selector=app in (db,peer)", "--timeout=2m")
    cluster.kubectl("rollout", "status", "deployment/peer", "--timeout=2m")
    names = ["db-0", *cluster.pods_of("peer")]
    lan_pods.wait_running(cluster, *names)
    cluster.kubectl("uncordon", other)
    assert [node_of(cluster, name) for name in names] == [NODE] * 3
    cluster.run("ping", "-c", "1", "-W", "1", own)
    assert cluster.in_pod("db-0", "cat /sys/class/net/net1/address") == mac
    lan_pods.check(cluster, *names)
    wait_for(lambda: cluster.allocations(other) == [], SECONDS, "free devices")

    lan_pods.delete(cluster, names[1])  # its successor is on the other node again
    cluster.kubectl("rollout", "status", "deployment/peer", "--timeout=2m")


def change_networks(cluster, operation):
    cluster.kubectl("patch", "ndcc/netclaim", "--type=json", "-p", json.dumps([operation]))


@pytest.fixture
def second_parent(cluster):
    """The nodes have the link lan1, with one child on offer. Its other end is wire."""
    path, name = "/spec/spec/networks/1", f"second.{DRIVER}"
    network = {"name": "second", "parent": "lan[1-9]", "count": 1}
    for node in NODES:
        cluster.on_node("ip link add lan1 up type veth peer name wire; ip link set wire up", node)
    change_networks(cluster, {"op": "add", "path": path, "value": network})
    selector = {"cel": {"expression": f'device.attributes["{DRIVER}"].pool == "second"'}}
    spec = {"extendedResourceName": f"{DRIVER}/second", "selectors": [selector]}
    create(cluster, "resource.k8s.io/v1", "DeviceClass", name, spec)
    yield {"deviceClassName": name}
    lan_pods.delete_all(cluster)
    change_networks(cluster, {"op": "remove", "path": path})
    wait_for(lambda: "lan1" not in json.dumps(cluster.slices()), SECONDS, "slices without lan1")
    for node in NODES:
        cluster.on_node("ip link delete lan1", node)


@pytest.mark.usefixtures("second_parent")
def test_extended_resources(cluster):
    """The pod has no claim: it asks for two networks by resources.limits."""
    limits = {f"{DRIVER}/second": "1", f"{DRIVER}/lan": "1"}
    command = ["sh", "-c", f"ip link show net2 && {' '.join(PING)}"]
    containers = [container(command=command, resources={"limits": limits})]
    create_pod(cluster, "by-limit", resourceClaims=[], containers=containers, restartPolicy="Never")
    assert lan_pods.wait_ended(cluster, "by-limit") == "Succeeded"


def test_health_in_the_status_of_the_pod(cluster, second_parent):
    def health():
        [status] = cluster.pod("default", "watched")["status"]["containerStatuses"]
        claims = status.get("allocatedResourcesStatus", ())
        return [device["health"] for claim in claims for device in claim.get("resources", ())]

    lan_pods.create_claim(cluster, "watched", **second_parent)
    create_pod(cluster, "watched", claim="watched")
    lan_pods.wait_running(cluster, "watched")
    wait_for(lambda: health() == ["Healthy"], SECONDS, lambda: f"Healthy, not {health()},")
    cluster.on_node("ip link set wire down")
    wait_for(lambda: health() == ["Unhealthy"], SECONDS, lambda: f"Unhealthy, not {health()},")


@pytest.mark.parametrize("how", [(), ("--grace-period=0", "--force")], ids=["deleted", "forced"])
def test_successor(cluster, second_parent, how):
    """It gets the device of the pod before it, which is the only one. The kubelet may ask for it
    before it has given it back: a refusal would cost the pod more than a minute."""
    request = {"name": "link", "exactly": second_parent}
    spec = {"spec": {"devices": {"requests": [request]}}}
    create(cluster, "resource.k8s.io/v1", "ResourceClaimTemplate", "only", spec)
    claims = [{"name": "link", "resourceClaimTemplateName": "only"}]
    create_pod(cluster, "only", resourceClaims=claims)
    lan_pods.wait_running(cluster, "only")
    cluster.kubectl("delete", "pod", "only", *how)
    successor = create_pod(cluster, "only", resourceClaims=claims)
    lan_pods.wait_running(cluster, "only")
    assert lan_pods.events_of(cluster, successor, "FailedPrepareDynamicResources") == []
