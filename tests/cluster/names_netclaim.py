# SPDX-License-Identifier: Apache-2.0
"""operatord --names in a real cluster, with the account and the policies of k8s/names, and pods
and claims as a scheduler, a kubelet and statd leave them."""

import http.client
import re

import yaml

from controlplane import MERGE_PATCH, free_port
from objects import merged
from procs import ROOT, wait_for

ACCOUNT = ("kube-system", "netclaim-names")
DRIVER = "networkdriver.cilium.io"
PODS, NETWORK = f"{DRIVER}/pods", f"{DRIVER}/network"
MANAGED_BY, SERVICE_NAME = "endpointslice.kubernetes.io/managed-by", "kubernetes.io/service-name"
LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/netclaim-names"
NODE = "n1"
SECONDS = 40


def device(*ips, pool="lan", ready=True, name="d0"):
    """An entry of a claim's status.devices."""
    condition = {"type": "NetworkReady", "status": str(ready), "reason": "Attached", "message": ""}
    return {
        "driver": DRIVER,
        "pool": NODE,
        "device": name,
        "conditions": [condition | {"lastTransitionTime": "2026-01-01T00:00:00Z"}],
        "data": {"Manager": "macvlan", "Dev": {}, "Config": {}, "LogicalPool": pool},
        "networkData": {"interfaceName": "net1", "ips": list(ips)},
    }


class OptionalPart:
    """An optional part of the operator. All objects are in one new namespace."""

    PART = ""  # its option, and its directory in k8s
    WAITING = ""  # the end of the name of the metric of its queue

    def __init__(self, procs, rundir, cluster):
        self.account = ("kube-system", f"netclaim-{self.PART}")
        if not getattr(cluster, f"{self.PART} installed", False):
            objects = yaml.safe_load_all((ROOT / f"k8s/{self.PART}/{self.PART}.yaml").read_text())
            cluster.apply(
                *(o for o in objects if o["kind"] not in ("Deployment", "PodDisruptionBudget"))
            )
            setattr(cluster, f"{self.PART} installed", True)
        self.procs, self.rundir, self.cluster = procs, rundir, cluster
        self.token = cluster.service_account_token(*self.account)
        self.namespace = cluster.make_namespace()
        self.ports = {}

    def start(self, name=None, server=None, lease_seconds=15, more=()):
        name = name or self.PART
        path = self.rundir / f"{name}.kubeconfig"
        self.cluster.kubeconfig(path, token=self.token, server=server).chmod(0o644)
        self.ports[name] = free_port()
        options = ["--kubeconfig", path, "--user", "64703:64703", "--lease-duration", lease_seconds]
        options += ["--metrics-address", f"127.0.0.1:{self.ports[name]}"]
        return self.procs.start("operatord", f"--{self.PART}", *options, *more, name=name)

    def metrics(self, name=None):
        """Sample -> value; empty while it does not serve."""
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[name or self.PART])
        try:
            connection.request("GET", "/metrics")
            text = connection.getresponse().read().decode()
        except ConnectionError:
            return {}
        finally:
            connection.close()
        return {key: float(value) for key, value in re.findall(r"^(\w\S*) (\S+)$", text, re.M)}

    def wait_idle(self, name=None, seconds=SECONDS):
        """Until it leads, and has nothing to write."""
        wanted = {"leader": 1, "synced": 1, self.WAITING: 0}
        prefix = f"netclaim_{self.PART}".replace("-", "_")

        def look():
            found = self.metrics(name)
            return all(found.get(f"{prefix}_{key}") == v for key, v in wanted.items())

        wait_for(look, seconds, f"an idle leader {name or self.PART}")

    # --- objects

    def path(self, resource, name=""):
        roots = {
            "resourceclaims": "/apis/resource.k8s.io/v1",
            "endpointslices": "/apis/discovery.k8s.io/v1",
        }
        root = roots.get(resource, "/api/v1")
        return f"{root}/namespaces/{self.namespace}/{resource}/{name}".rstrip("/")

    def patch(self, resource, name, change):
        return self.cluster.ok("PATCH", self.path(resource, name), change, content_type=MERGE_PATCH)

    def set_devices(self, name, *devices):
        self.patch("resourceclaims", f"{name}/status", {"status": {"devices": devices}})


class Names(OptionalPart):
    PART, WAITING = "names", "services_waiting"

    def make_service(self, name, annotations=None, **spec):
        """By default for the pods with the label app=NAME, on the network lan."""
        if annotations is None:
            annotations = {PODS: f"app={name}", NETWORK: "lan"}
        metadata = {"name": name, "annotations": annotations}
        service = {"metadata": metadata, "spec": {"clusterIP": "None", **spec}}
        return self.cluster.ok("POST", self.path("services"), service)

    def make_pod(self, name, *devices, app="db", extended=False, **spec):
        """A ready pod with a claim of its own name, which it calls link or has as an extended
        resource."""
        claims = {} if extended else {"link": name}
        metadata = {"labels": {"app": app}}
        if extended:  # with the driver's prefix, a policy would refuse the pod's nodeName
            resources = {"limits": {"example.com/lan": "1"}}
            spec["containers"] = [{"name": "main", "image": "none", "resources": resources}]
        pod = self.cluster.make_pod(
            self.namespace, name, claims, NODE, metadata=metadata, spec=spec
        )
        request = {"name": "link", "exactly": {"deviceClassName": "any"}}
        claim = {"metadata": {"name": name}, "spec": {"devices": {"requests": [request]}}}
        claim = self.cluster.ok("POST", self.path("resourceclaims"), claim)
        results = [
            {"request": "link", "driver": DRIVER, "pool": NODE, "device": d["device"]}
            for d in devices
        ]
        status = {
            "allocation": {"devices": {"results": results}},
            "reservedFor": [{"resource": "pods", "name": name, "uid": pod["metadata"]["uid"]}],
            "devices": devices,
        }
        path = self.path("resourceclaims", f"{name}/status")
        self.cluster.ok("PUT", path, merged(claim, {"status": status}))
        status = {"phase": "Running", "podIP": "10.244.0.2", "podIPs": [{"ip": "10.244.0.2"}]}
        if extended:
            mapping = {
                "containerName": "main",
                "resourceName": "example.com/lan",
                "requestName": "link",
            }
            status["extendedResourceClaimStatus"] = {
                "resourceClaimName": name,
                "requestMappings": [mapping],
            }
        self.set_ready(name, True, **status)

    def set_ready(self, name, ready, **status):
        conditions = [{"type": "Ready", "status": str(ready)}]
        self.patch("pods", f"{name}/status", {"status": {"conditions": conditions, **status}})

    # --- what has become of them

    def slices(self, service):
        selector = f"{SERVICE_NAME}={service},{MANAGED_BY}=netclaim-names"
        return self.cluster.items(f"{self.path('endpointslices')}?labelSelector={selector}")

    def endpoints(self, service):
        """Sorted lines "POD ADDRESS CONDITION..."."""
        return sorted(
            " ".join(
                [
                    e["targetRef"]["name"],
                    *e["addresses"],
                    *(c for c, v in e["conditions"].items() if v),
                ]
            )
            for found in self.slices(service)
            for e in found["endpoints"] or ()
        )

    def wait_endpoints(self, service, *lines):
        wait_for(
            lambda: self.endpoints(service) == sorted(lines),
            SECONDS,
            lambda: f"{lines} instead of {self.endpoints(service)}",
        )

    def events(self, service):
        """(reason, message) of operatord's Events, as `kubectl describe` finds them. The API
        server may add Events of its own to a Service, such as ClusterIPNotAllocated."""
        uid = self.cluster.get(self.path("services", service))["metadata"]["uid"]
        fields = f"involvedObject.uid={uid},reportingComponent=netclaim-operatord"
        found = self.cluster.items(f"{self.path('events')}?fieldSelector={fields}")
        return [(e["reason"], e["message"]) for e in sorted(found, key=lambda e: e["eventTime"])]

    def wait_event(self, service, reason):
        """Returns its message."""
        return wait_for(
            lambda: dict(self.events(service)).get(reason), SECONDS, f"{service}: {reason}"
        )

    def writes(self, since):
        """(verb, resource) of all that the operators wrote but their Lease."""
        return [
            (call.verb, call.resource)
            for call in self.cluster.calls(ACCOUNT, since)
            if call.verb not in ("list", "watch") and call.resource != "leases"
        ]
