# SPDX-License-Identifier: Apache-2.0
"""Pods and claims for the kubectl plugin to judge. The test writes what nodes would."""

from controlplane import MERGE_PATCH
from netclaim import DRIVER
from plugin_desk import REAL_STATCTL, Desk

RESOURCE = "/apis/resource.k8s.io/v1"
LAN, LONG_AGO = f"lan.{DRIVER}", "2026-01-01T00:00:00Z"


class Scene(Desk):
    def __init__(self, cluster, directory, on_exec=REAL_STATCTL):
        super().__init__(cluster, directory, on_exec)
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
        device = {"name": "d0", "attributes": {"pool": {"string": "lan"}}}
        spec = {"driver": DRIVER, "nodeName": node, "pool": pool, "devices": [device]}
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
