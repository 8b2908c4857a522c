# SPDX-License-Identifier: Apache-2.0
"""operatord --network-status in a real cluster, with the account and the policy of
k8s/network-status, and pods and claims as the admission policy, a scheduler, a kubelet and statd
leave them."""

import json

from names_netclaim import DRIVER, NODE, SECONDS, OptionalPart, device
from objects import merged
from procs import wait_for

NETWORKS, STATUS = "k8s.v1.cni.cncf.io/networks", "k8s.v1.cni.cncf.io/network-status"
LIMIT = f"{DRIVER}/lan.multus"
MAC = "02:00:00:00:00:01"


def interface(name, *ips, reason="Attached"):
    """An entry of a claim's status.devices; reason is that of NetworkReady."""
    entry = device(*ips, ready=reason == "Attached", name=name)
    entry["conditions"][0]["reason"] = reason
    entry["networkData"] |= {"interfaceName": name, "hardwareAddress": MAC}
    return entry


class NetworkStatus(OptionalPart):
    PART, WAITING = "network-status", "pods_waiting"

    def make_pod(self, name, annotations, *devices, limit=LIMIT, claim=None):
        """A bound pod without an address. With devices it gets a claim of its own name."""
        container = {"name": "main", "image": "none", "resources": {"limits": {limit: "1"}}}
        pod = self.cluster.make_pod(
            self.namespace,
            name,
            metadata={"annotations": annotations},
            spec={"containers": [container], "schedulerName": "none"},
        )
        mapping = {"containerName": "main", "resourceName": limit, "requestName": "link"}
        status = {"resourceClaimName": claim or name, "requestMappings": [mapping]}
        self.patch("pods", f"{name}/status", {"status": {"extendedResourceClaimStatus": status}})
        binding = {"metadata": {"name": name}, "target": {"kind": "Node", "name": NODE}}
        self.cluster.ok("POST", self.path("pods", f"{name}/binding"), binding)
        if devices:
            self.make_claim(name, pod["metadata"]["uid"], devices)
        return pod

    def make_claim(self, name, uid, devices):
        request = {"name": "link", "exactly": {"deviceClassName": "any"}}
        annotations = {"resource.kubernetes.io/extended-resource-claim": "true"}
        claim = {
            "metadata": {"name": name, "annotations": annotations},
            "spec": {"devices": {"requests": [request]}},
        }
        claim = self.cluster.ok("POST", self.path("resourceclaims"), claim)
        results = [
            {"request": "link", "driver": d["driver"], "pool": NODE, "device": d["device"]}
            for d in devices
        ]
        status = {
            "allocation": {"devices": {"results": results}},
            "reservedFor": [{"resource": "pods", "name": name, "uid": uid}],
            "devices": devices,
        }
        path = self.path("resourceclaims", f"{name}/status")
        self.cluster.ok("PUT", path, merged(claim, {"status": status}))

    def set_pod_ips(self, name, *ips):
        status = {"podIP": ips[0], "podIPs": [{"ip": ip} for ip in ips]}
        self.patch("pods", f"{name}/status", {"status": status})

    def annotate(self, name, text):
        self.patch("pods", name, {"metadata": {"annotations": {STATUS: text}}})

    def text(self, name):
        """The pod's network-status, or None."""
        return self.cluster.pod(self.namespace, name)["metadata"]["annotations"].get(STATUS)

    def addresses(self, name):
        """Interface -> addresses."""
        return {e["interface"]: e.get("ips", []) for e in json.loads(self.text(name) or "[]")}

    def wait_addresses(self, name, **wanted):
        wait_for(
            lambda: self.addresses(name) == wanted,
            SECONDS,
            lambda: f"{wanted} instead of {self.text(name)}",
        )

    def settle(self):
        """Returns when the operator has acted on all earlier changes of pods and claims."""
        self.n_probes = getattr(self, "n_probes", 0) + 1
        probe = f"probe-{self.n_probes}"
        self.make_pod(probe, {NETWORKS: "lan"}, interface("net1"))
        self.wait_addresses(probe, eth0=[], net1=[])
        self.wait_idle()

    def patches(self, name, since):
        """The HTTP status of each write to this pod."""
        return [call.code for call in self.cluster.calls(self.account, since) if call.name == name]
