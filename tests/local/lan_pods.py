# SPDX-License-Identifier: Apache-2.0
"""Workloads on the network of k8s/lan, and what must be seen in
their pods."""

import json

from controlplane import MERGE_PATCH
from local_cluster import NODES, ROUTER
from procs import wait_for
from real_cluster import DRIVER, NODE

TEMPLATE = "lan"
CLASS = f"{TEMPLATE}.{DRIVER}"
LABEL = {"test": "local"}
SECONDS = 40  # for a pod; a kubelet that could not prepare a claim repeats that after up to 90 s
PING = ["ping", "-I", "net1", "-c", "1", "-W", "10", ROUTER]
METADATA = "/var/run/kubernetes.io/dra-device-attributes/*/*/*"


def container(name="main", **changes):
    base = {"name": name, "image": "busybox", "imagePullPolicy": "IfNotPresent"}
    return {**base, "resources": {"claims": [{"name": "link"}]}, **changes}


def pod_spec(node=None, claim=None, **changes):
    """claim: the name of a ResourceClaim, in the place of the template."""
    source = {"resourceClaimName": claim} if claim else {"resourceClaimTemplateName": TEMPLATE}
    return {
        "terminationGracePeriodSeconds": 1,
        "resourceClaims": [{"name": "link", **source}],
        "containers": [container()],
        "nodeSelector": {"kubernetes.io/hostname": node} if node else {},
        **changes,
    }


def create(cluster, version, kind, name, spec):
    """A Service can select a pod by the label `name`."""
    metadata = {"name": name, "labels": {"name": name, **LABEL}}
    metadata |= {} if kind == "DeviceClass" else {"namespace": "default"}
    return cluster.create({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})


def create_template(cluster):
    """It stays: it has no label."""
    request = {"name": "link", "exactly": {"deviceClassName": CLASS}}
    template = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaimTemplate"}
    template["metadata"] = {"name": TEMPLATE, "namespace": "default"}
    cluster.create(template | {"spec": {"spec": {"devices": {"requests": [request]}}}})


def create_pod(cluster, name, node=NODE, **changes):
    return create(cluster, "v1", "Pod", name, pod_spec(node, **changes))


def create_claim(cluster, name, parameters=None, **exactly):
    request = {"name": "link", "exactly": {"deviceClassName": CLASS, **exactly}}
    config = [{"opaque": {"driver": DRIVER, "parameters": parameters}}] if parameters else []
    devices = {"requests": [request], "config": config}
    create(cluster, "resource.k8s.io/v1", "ResourceClaim", name, {"devices": devices})


def create_load_balancer(cluster, name, addresses, **spec):
    """A Service, with the status that MetalLB's controller would write. Returns its spec."""
    service = create(cluster, "v1", "Service", name, {"type": "LoadBalancer", **spec})
    status = {"loadBalancer": {"ingress": [{"ip": address} for address in addresses]}}
    path = f"/api/v1/namespaces/default/services/{name}/status"
    cluster.ok("PATCH", path, {"status": status}, content_type=MERGE_PATCH)
    return service["spec"]


def template_of(app, **changes):
    """The pod template of a controller."""
    return {"metadata": {"labels": {"app": app, **LABEL}}, "spec": pod_spec(**changes)}


def is_running(cluster, name):
    pod = cluster.pod("default", name) or {"status": {}}
    return any("running" in found["state"] for found in pod["status"].get("containerStatuses", ()))


def wait_running(cluster, *names):
    wait_for(lambda: all(is_running(cluster, name) for name in names), SECONDS, f"pods {names}")


def wait_ended(cluster, name):
    """Returns the pod's phase."""

    def look():
        phase = cluster.pod("default", name)["status"]["phase"]
        return phase in ("Succeeded", "Failed") and phase

    return wait_for(look, SECONDS, f"the end of {name}")


def check(cluster, *names):
    """Each has the address of its claim, on its link and in its metadata, and reaches the router
    and the others."""
    addresses = [cluster.address_of(name) for name in names]
    assert len(set(addresses)) == len(names)
    for name, own in zip(names, addresses, strict=True):
        assert f" {own}/24 " in cluster.in_pod(name, "ip -o address show net1")
        text = cluster.in_pod(name, f"cat {METADATA}/{DRIVER}-metadata.json")
        [request] = json.JSONDecoder().raw_decode(text)[0]["requests"]
        assert request["devices"][0]["networkData"]["ips"] == [f"{own}/24"]
        for address in {ROUTER, *addresses} - {own}:
            cluster.in_pod(name, " ".join([*PING[:-1], address]))


def events_of(cluster, pod, reason):
    uid = pod["metadata"]["uid"]
    return [e["message"] for e in cluster.events(reason) if e["involvedObject"].get("uid") == uid]


def delete(cluster, *names):
    """Returns when their devices are free."""
    for name in names:
        cluster.ok("DELETE", f"/api/v1/namespaces/default/pods/{name}")

    def gone():
        exist = any(cluster.pod("default", name) for name in names)
        return not exist and not {*names} & {p for node in NODES for p in cluster.allocations(node)}

    wait_for(gone, SECONDS, f"free devices of {names}")


def delete_all(cluster):
    """Only the pods of the example keep devices."""
    kinds = "deployments,statefulsets,jobs,pods,resourceclaims,resourceclaimtemplates,deviceclasses"
    kinds += ",services,endpointslices"
    cluster.kubectl("delete", kinds, "--selector=test=local", "--wait=false", "--ignore-not-found")

    def others():
        holders = [pod for node in NODES for pod in cluster.allocations(node)]
        pods = cluster.items("/api/v1/namespaces/default/pods?labelSelector=test=local")
        return pods or [name for name in holders if not name.startswith("peer-")]

    wait_for(lambda: not others(), SECONDS, lambda: f"the end of {others()}")
