# SPDX-License-Identifier: Apache-2.0
"""operatord in a real cluster, with the account and the permissions of k8s/operator, and nodes that report as statd does.

    netclaim = OperatorNetclaim(procs, rundir, cluster)
    netclaim.start("a")
    netclaim.make_node("n1", role="gpu")
    netclaim.make_config("gpus", {"matchLabels": {"role": "gpu"}})
    netclaim.wait_owners(n1="gpus")
"""
import contextlib
import http.client
import json
import re
from concurrent.futures import ThreadPoolExecutor

import yaml

from cluster_netclaim import install
from controlplane import MERGE_PATCH, free_port
from manifest_cases import CLUSTER_CONFIGS, NODE_CONFIGS
from procs import ROOT, wait_for

ACCOUNT = ("kube-system", "netclaim-operator")
ROOT_PATH = "/apis/cilium.io/v2alpha1"
NODES, CONFIGS = f"{ROOT_PATH}/{NODE_CONFIGS}", f"{ROOT_PATH}/{CLUSTER_CONFIGS}"
NETWORKS = "/apis/netclaim.io/v1alpha1/networks"
CLASSES = "/apis/resource.k8s.io/v1/deviceclasses"
LEASE = f"/apis/coordination.k8s.io/v1/namespaces/{ACCOUNT[0]}/leases/netclaim-operator"
LEDGER = f"/api/v1/namespaces/{ACCOUNT[0]}/configmaps/netclaim-addresses"
LEDGER_AND_PAGES = f"{LEDGER.rpartition('/')[0]}?labelSelector=app.kubernetes.io/name%3Dnetclaim-operator"
USER = "64703:64703"
LEASE_SECONDS = 6
CONFLICT = "cilium.io/ConflictingClusterConfiguration"


def install_operator(cluster):
    install(cluster)
    if not getattr(cluster, "operator_installed", False):
        objects = yaml.safe_load_all((ROOT / "k8s/operator/operator.yaml").read_text())
        cluster.apply(*(found for found in objects if found["kind"] not in ("Deployment", "PodDisruptionBudget")))
        cluster.operator_installed = True


def spec_of(name, **more):
    """Of a node; the pool says where it comes from."""
    return {"pools": [{"name": name, "filter": {"deviceManagers": ["dummy"]}}], **more}


def condition_of(status, kind):
    return next((found for found in status.get("conditions", ()) if found["type"] == kind), None)


def add_nodes(operator, count):
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(operator.make_node, (f"worker-{i:05}" for i in range(count))))


def vlans(count):
    return [
        {
            "name": f"n{i}",
            "vlan": i,
            "subnet": f"10.{i}.0.0/16",
            "range": f"10.{i}.1.0-10.{i}.254.0",
        }
        for i in range(1, count + 1)
    ]


class OperatorNetclaim:
    def __init__(self, procs, rundir, cluster):
        install_operator(cluster)
        self.procs, self.cluster, self.rundir = procs, cluster, rundir
        self.token = rundir / "operator-token"
        self.token.write_text(cluster.service_account_token(*ACCOUNT))
        self.token.chmod(0o644)
        self.ports = {}

    def start(self, name="operatord", *options, server=None):
        kubeconfig = self.cluster.kubeconfig(self.rundir / f"{name}.kubeconfig", token_file=self.token, server=server)
        kubeconfig.chmod(0o644)
        self.ports[name] = free_port()
        return self.procs.start("operatord", "--kubeconfig", kubeconfig, "--user", USER, "--log-level", "debug",
                                "--lease-duration", LEASE_SECONDS, "--silence", 0, "--max-unavailable", "100%",
                                "--metrics-address", f"127.0.0.1:{self.ports[name]}", *options, name=name)

    def get(self, path, name="operatord"):
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[name])
        connection.request("GET", path)
        return connection.getresponse().read().decode()

    def leader(self, names):
        """Of these operators; None if there is none, or one does not serve yet."""
        with contextlib.suppress(ConnectionError):
            return next((name for name in names if "netclaim_operator_leader 1" in self.get("/metrics", name)), None)

    # --- objects

    def make_node(self, name, **labels):
        return self.cluster.create({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}})

    def make_config(self, name, selector=None, spec=None):
        given = {"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverClusterConfig",
                 "metadata": {"name": name}, "spec": {"spec": spec or spec_of(name)}}
        if selector is not None:
            given["spec"]["nodeSelector"] = selector
        return self.cluster.create(given)

    def apply_network(self, entry):
        """entry is as in a list of networks."""
        spec = {field: value for field, value in entry.items() if field != "name"}
        if self.cluster.get(f"{NETWORKS}/{entry['name']}"):
            change = [{"op": "replace", "path": "/spec", "value": spec}]
            return self.cluster.ok("PATCH", f"{NETWORKS}/{entry['name']}", change, content_type="application/json-patch+json")
        head = {"apiVersion": "netclaim.io/v1alpha1", "kind": "Network"}
        return self.cluster.ok("POST", NETWORKS, head | {"metadata": {"name": entry["name"]}, "spec": spec})

    def make_node_config(self, name, spec):
        return self.cluster.create({"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverNodeConfig",
                                    "metadata": {"name": name}, "spec": spec})

    def patch(self, path, change):
        return self.cluster.ok("PATCH", path, change, content_type=MERGE_PATCH)

    def select(self, config, selector):
        self.cluster.ok("PATCH", f"{CONFIGS}/{config}", [{"op": "add", "path": "/spec/nodeSelector", "value": selector}],
                        content_type="application/json-patch+json")

    # --- what has become of them

    def ledger_texts(self):
        """Of the head and the pages, by the name of the ConfigMap."""
        found = self.cluster.items(LEDGER_AND_PAGES)
        return {one["metadata"]["name"]: one["data"]["parts.json"] for one in found if one.get("data")}

    def ledger(self):
        """The holding of each node."""
        maps = {name: json.loads(text) for name, text in self.ledger_texts().items()}
        head, holdings = maps.get("netclaim-addresses", {"nodes": {}}), {}
        for page in head.get("pages", ()):
            holdings |= maps[f"netclaim-addresses-{page}"]["nodes"]
        return {name: holding for name, holding in (holdings | head["nodes"]).items() if holding}

    def put_back(self, bundle):
        """The ledger that a release has stored, with its nodes and its ClusterConfig."""
        add_nodes(self, len(bundle["parts"]))
        self.make_config("all", spec=bundle["spec"])
        self.cluster.delete_all(LEDGER_AND_PAGES)
        for config_map in bundle["configMaps"]:
            self.cluster.ok("POST", LEDGER.rpartition("/")[0], config_map)

    def parts(self):
        """The first and last address of each range in each NodeConfig."""
        spans = r'"range(?:Start|End)?": "([^"]*)"'
        items = self.cluster.items(NODES)
        return {one["metadata"]["name"]: re.findall(spans, json.dumps(one["spec"])) for one in items}

    def owners(self):
        return {found["metadata"]["name"]: found["spec"]["pools"][0]["name"] for found in self.cluster.items(NODES)}

    def wait_owners(self, timeout=30, **owners):
        """All NodeConfigs, by the configuration that they come from."""
        owners = {name.replace("_", "-"): owner for name, owner in owners.items()}
        try:
            wait_for(lambda: self.owners() == owners, timeout, "the NodeConfigs")
        except AssertionError as e:
            raise AssertionError(f"{e}: {self.owners()} instead of {owners}") from None

    def status(self, config):
        return self.cluster.get(f"{CONFIGS}/{config}").get("status", {})

    def condition(self, config, kind):
        return condition_of(self.status(config), kind)

    def wait_conflict(self, config, conflicting):
        def look():
            found = self.condition(config, CONFLICT)
            return (found is not None) == conflicting
        wait_for(look, 30, f"the conflict of {config}: {conflicting}")
        if conflicting:
            found = self.condition(config, CONFLICT)
            assert (found["status"], found["reason"], found["message"]) == ("True", "configurationConflict", "")

    def wait_rollout(self, config, reason, message="", **nodes):
        """Waits for this reason and these numbers; returns the condition."""
        def look():
            status = self.status(config)
            found = condition_of(status, "RolledOut")
            counted = status.get("nodes", {})
            return found and found["reason"] == reason and message in found["message"] and \
                all(counted[key] == number for key, number in nodes.items()) and found
        try:
            return wait_for(look, 30, f"{config}: {reason}")
        except AssertionError as e:
            raise AssertionError(f"{e}: {self.status(config)}") from None

    def report(self, node, accepted=True, applied=True, message=""):
        """As statd of the node does."""
        generation = self.cluster.get(f"{NODES}/{node}")["metadata"]["generation"]
        conditions = [{"type": kind, "status": str(value), "reason": "Valid" if value else "Invalid", "message": message,
                       "observedGeneration": generation, "lastTransitionTime": "2026-01-01T00:00:00Z"}
                      for kind, value in (("Accepted", accepted), ("Applied", applied))]
        self.patch(f"{NODES}/{node}/status", {"status": {"observedGeneration": generation, "conditions": conditions}})

    def writes(self, since, configs_only=False):
        """What the operators wrote of cilium.io, as (verb, resource/subresource, name)."""
        found = [(call.verb, f"{call.resource}/{call.subresource}".rstrip("/"), call.name)
                 for call in self.cluster.calls(ACCOUNT, since)
                 if call.verb not in ("get", "list", "watch") and call.resource in (NODE_CONFIGS, CLUSTER_CONFIGS)]
        return [call for call in found if call[1] == NODE_CONFIGS] if configs_only else found

    def clean(self):
        for network in self.cluster.items(NETWORKS):
            self.patch(f"{NETWORKS}/{network['metadata']['name']}", {"metadata": {"finalizers": None}})
        for path in (CONFIGS, NETWORKS, NODES):
            self.cluster.delete_all(path)
        self.cluster.api("DELETE", LEASE)
        self.cluster.delete_all(LEDGER_AND_PAGES)
