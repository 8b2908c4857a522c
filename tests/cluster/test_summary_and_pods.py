# SPDX-License-Identifier: Apache-2.0
"""`summary` counts the pods for which `pods` shows a problem. The test writes what nodes would."""

import json

import pytest

from controlplane import MERGE_PATCH
from netclaim import DRIVER
from plugin_desk import REAL_STATCTL, Desk

ONE_VERSION = True
RESOURCE = "/apis/resource.k8s.io/v1"
LAN, LONG_AGO = f"lan.{DRIVER}", "2026-01-01T00:00:00Z"


class Scene(Desk):
    def __init__(self, cluster, directory):
        super().__init__(cluster, directory, REAL_STATCTL)
        self.namespace, self.n_devices = cluster.make_namespace(), 0
        self.claims = f"{RESOURCE}/namespaces/{self.namespace}/resourceclaims"
        self.add_daemon_pod("kube-system")
        for name in LAN, "sriov-net":
            spec = {"selectors": [{"cel": {"expression": f'device.driver == "{DRIVER}"'}}]}
            spec |= {"extendedResourceName": f"{DRIVER}/lan"} if name == LAN else {}
            cluster.ok("POST", f"{RESOURCE}/deviceclasses", self.named(name, spec))
        for node in "worker", "off":
            cluster.make_node(node, spec={"unschedulable": True})
            self.add_slice(node)
        self.set_status("/api/v1/nodes/off", conditions=[{"type": "Ready", "status": "Unknown"}])

    @staticmethod
    def named(name, spec):
        return {"metadata": {"name": name}, "spec": spec}

    def set_status(self, path, **status):
        self.cluster.ok("PATCH", f"{path}/status", {"status": status}, content_type=MERGE_PATCH)

    def add_slice(self, node):
        pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
        spec = {"driver": DRIVER, "nodeName": node, "pool": pool, "devices": [{"name": "d0"}]}
        self.cluster.ok("POST", f"{RESOURCE}/resourceslices", self.named(node, spec))

    def add_pod(self, name, request, node=None):
        spec = {"devices": {"requests": [{"name": "net", **request}]}}
        self.cluster.ok("POST", self.claims, self.named(name, spec))
        return self.cluster.make_pod(self.namespace, name, {"net": name}, node)

    def add_running(self, name, node="worker", of_class=LAN, mac=None, problems=(), **condition):
        pod = self.add_pod(name, {"exactly": {"deviceClassName": of_class}}, node)
        self.set_status(f"/api/v1/namespaces/{self.namespace}/pods/{name}", phase="Running")
        self.n_devices += 1
        device = {"driver": DRIVER, "pool": node, "device": f"d{self.n_devices}"}
        ready = {"type": "Ready", "status": "True", "reason": "Ready", "message": "any text"}
        entry = device | {
            "conditions": [ready | {"lastTransitionTime": LONG_AGO} | condition],
            "data": {"LogicalPool": "lan", "Manager": "macvlan", "Dev": {}, "Problems": problems},
            "networkData": {"hardwareAddress": f"02:00:00:00:00:{mac or self.n_devices:02}"},
        }
        self.set_status(
            f"{self.claims}/{name}",
            allocation={"devices": {"results": [device | {"request": "net"}]}},
            reservedFor=[{"resource": "pods", "name": name, "uid": pod["metadata"]["uid"]}],
            devices=[entry],
        )

    def add_refused(self, name):
        metadata = {"annotations": {"k8s.v1.cni.cncf.io/networks": "lan"}}
        pod = self.cluster.make_pod(self.namespace, name, node="worker", metadata=metadata)
        event = {"metadata": {"name": name}, "reason": "AttachFailed", "reportingComponent": DRIVER}
        event["involvedObject"] = {"namespace": self.namespace, "uid": pod["metadata"]["uid"]}
        self.cluster.ok("POST", f"/api/v1/namespaces/{self.namespace}/events", event)

    def summary(self, *words, **variables):
        return self.run("summary", *words, NETCLAIM_NAMESPACE="kube-system", **variables).stdout


@pytest.fixture
def scene(cluster, tmp_path):
    made = Scene(cluster, tmp_path)
    made.add_running("healthy")
    return made


def test_both_find_the_same_pods(cluster, scene):
    space = scene.namespace
    for name in "twin-1", "twin-2":
        scene.add_running(name, mac=99)
    scene.add_running("removed-network", of_class=f"old.{DRIVER}")
    scene.add_running("node-off", node="off")
    scene.add_running("no-netclaim", node="other")
    scene.add_running("incomplete", problems=["incomplete"])
    scene.add_running("unattached", status="False", reason="NotAttached")
    scene.add_refused("refused")
    scene.add_pod("own-class", {"exactly": {"deviceClassName": "sriov-net"}})
    scene.add_pod("alternatives", {"firstAvailable": [{"name": "a", "deviceClassName": LAN}]})
    cluster.make_pod(space, "second-user", {"net": "healthy"}, "worker")
    cluster.make_pod(space, "no-template", {"net": {"template": "missing"}})
    container = {"name": "main", "image": "none", "resources": {"limits": {"netclaim.io/lan": 1}}}
    cluster.make_pod(space, "wrong-prefix", spec={"containers": [container]})
    faulty = {pod["metadata"]["name"] for pod in cluster.items(f"/api/v1/namespaces/{space}/pods")}
    cluster.make_pod(space, "plain")
    for name in "own-class", "alternatives", "plain":
        cluster.wait_pending(space, name)

    rows = json.loads(scene.run("pods", "-A", "-ojson").stdout)
    shown = {row["pod"]: row["problem"] for row in rows if row["problem"]}
    assert set(shown) == faulty - {"healthy"}
    expected = {"withDevices": 8, "withProblems": len(shown), "result": "bad"}
    expected["problems"] = [{"pod": f"{space}/{n}", "problem": text} for n, text in shown.items()]
    assert json.loads(scene.summary("-ojson"))["pods"] == expected
    for number in range(100):  # in a large cluster, summary does not read the devices
        scene.add_slice(f"node-{number}")
    assert json.loads(scene.summary("-ojson"))["pods"] == expected


def test_unread_list_is_not_empty(scene):
    assert json.loads(scene.summary("-ojson"))["pods"]["result"] == "good"
    for resource in "deviceclasses", "resourceslices", "nodes", "events", "resourceclaims", "pods":
        pods = json.loads(scene.summary("-ojson", FAILS=resource))["pods"]
        assert (pods["result"], pods["withProblems"]) == ("not-checked", 0), resource
    assert "not checked fully: cannot list Nodes" in scene.summary(FAILS="nodes")
    assert "not checked fully: cannot list Nodes" in scene.run("pods", FAILS="nodes").stderr
