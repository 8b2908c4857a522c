# SPDX-License-Identifier: Apache-2.0
"""A cluster for the benchmark `scale`: a new control plane, and the operator and the real nodes
of one build. The other nodes are played. The CRDs and permissions are always those of k8s/."""

import contextlib
import itertools
import json
import pathlib
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

import yaml

from cluster_netclaim import RESOURCE
from netclaim import DRIVER
from operator_netclaim import OperatorNetclaim, condition_of
from procs import MEMORY, ROOT, Processes, wait_for
from scale_control_plane import PROTOBUF, ControlPlane
from scale_played_nodes import BackgroundNodes
from scale_real_node import LOG_LEVEL, RealNode

SLICES = f"{RESOURCE}/resourceslices"
TEMPLATE, LIMIT = "template", "limit"  # how a pod asks for its network
# The long Lease keeps its renewals out of the operator's processor time.
OPERATOR_OPTIONS = ("--max-unavailable", "10%", "--silence", 60, "--lease-duration", 3600)
THREADS = 4
LOG_LINES = 5  # of each daemon, after a failure


def each(function, items):
    """Calls the function for all items in several threads, and returns the results."""
    with ThreadPoolExecutor(THREADS) as pool:
        return list(pool.map(function, items))


def numbered_networks(count, **more):
    """Returns networks whose names sort in this order. They have no VLAN: a kernel may lack it."""
    return [{"name": f"net{i:02}", "subnet": f"10.{100 + i}.0.0/16", **more} for i in range(count)]


class Fleet(contextlib.ExitStack):
    """A context. The attributes `real` and `played.machines` have the nodes."""

    def __init__(self, version, build, n_real, n_played):
        super().__init__()
        self.build = build
        self._numbers = itertools.count()
        with contextlib.ExitStack() as stack:
            self.cluster = stack.enter_context(ControlPlane(version))
            temporary = tempfile.TemporaryDirectory(prefix="netclaim-bench-", dir=MEMORY)
            self.directory = pathlib.Path(stack.enter_context(temporary))
            self.directory.chmod(0o755)  # the daemons have users of their own
            procs = Processes(self.directory, build)
            stack.callback(procs.finish)
            self.operator = OperatorNetclaim(procs, self.directory, self.cluster)
            self.cluster.apply(ROOT / "k8s/all-pods.yaml")  # the last release lists pods as itself
            self.namespace = self.cluster.make_namespace()
            self.real = [stack.enter_context(self._real_node(i)) for i in range(n_real)]
            self.played = stack.enter_context(contextlib.closing(BackgroundNodes(self.cluster)))
            self.played.add(f"worker-{i:04}" for i in range(n_played))
            each(self.cluster.make_node, self.played.machines)
            self.played.start()
            self.push(stack.pop_all())
        self.pods_path = f"/api/v1/namespaces/{self.namespace}/pods"
        self.claims_path = f"{RESOURCE}/namespaces/{self.namespace}/resourceclaims"
        self.configs, self.classes = [], {}

    def __exit__(self, *error):
        if error[0]:  # the logs are deleted with the directory
            for owner in self.operator, *self.real:
                for name, log in owner.procs.logs():
                    print(f"end of the log of {name}:", *log.splitlines()[-LOG_LINES:], sep="\n  ")
        return super().__exit__(*error)

    def _real_node(self, number):
        directory = self.directory / str(number)
        directory.mkdir()
        procs = Processes(directory, self.build)
        return contextlib.closing(RealNode(procs, directory, self.cluster))

    # --- networks

    def configure(self, networks, node=None):
        """Creates what the chart does for these networks: a ClusterConfig, classes and templates.
        With a node's name, the ClusterConfig selects only that node, and has its name."""
        selector = {"matchLabels": {"kubernetes.io/hostname": node}} if node else None
        config = self.operator.make_config(node or "all", selector, {"networks": networks})
        self.configs.append(config["metadata"]["name"])
        for device_class in self._classes_of(networks):
            name = device_class["metadata"]["name"]
            network = name.removesuffix(f".{DRIVER}")
            self.classes[network] = self.cluster.create(device_class)
            devices = {"requests": [{"name": "net", "exactly": {"deviceClassName": name}}]}
            template = {"metadata": {"name": network}, "spec": {"spec": {"devices": devices}}}
            path = f"{RESOURCE}/namespaces/{self.namespace}/resourceclaimtemplates"
            self.cluster.ok("POST", path, template)

    def _classes_of(self, networks):
        """The build's statctl makes them, so that each build has its own CEL expression."""
        config = self.real[0].config() | {"spec": {"networks": networks}}
        path = self.directory / "networks.json"
        path.write_text(json.dumps(config))
        argv = [self.build / "statctl", "check", "--expand", path]
        done = subprocess.run(argv, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        return [o for o in yaml.safe_load(done.stdout)["items"] if o["kind"] == "DeviceClass"]

    def roll_out(self):
        """Starts the operator and the real nodes, and waits until all nodes run their
        configurations. Returns the operator's process."""
        process = self.operator.start("operatord", *OPERATOR_OPTIONS, *LOG_LEVEL)
        for node in self.real:
            node.start()

        def statuses():
            return [self.operator.status(name) for name in self.configs]

        def is_complete():
            found = statuses()
            reasons = {(condition_of(s, "RolledOut") or {}).get("reason") for s in found}
            applied = sum(s.get("nodes", {}).get("applied", 0) for s in found)
            # A real node without a part of the range may not count as applied.
            return reasons == {"Complete"} and applied >= len(self.played.machines)

        wait_for(is_complete, 200, lambda: f"the end of the rollout: {statuses()}")
        return process

    def copy_slices(self, slices):
        """Gives each played node these slices of a real node, in place of those that it has."""

        def copy(name):
            self.cluster.delete_all(f"{SLICES}?fieldSelector=spec.nodeName={name}")
            for number, original in enumerate(slices):
                pool = original["spec"]["pool"] | {"name": name}
                spec = original["spec"] | {"nodeName": name, "pool": pool}
                body = {"metadata": {"name": f"{number:05}-{name}"}, "spec": spec}
                self.cluster.ok("POST", SLICES, body, accept=PROTOBUF)

        each(copy, self.played.machines)

    # --- pods

    def schedule(self, count, network=None, way=TEMPLATE, node=None):
        """Creates pods, and returns them when the scheduler has bound all. Without a network they
        have no claim."""
        since = self.cluster.get(f"{self.pods_path}?limit=1")["metadata"]["resourceVersion"]
        names = [f"pod-{next(self._numbers)}" for _ in range(count)]
        spec = {"nodeSelector": {"kubernetes.io/hostname": node}} if node else {}
        claims = {"net": {"template": network}} if network and way == TEMPLATE else None
        if network and way == LIMIT:
            resources = {"limits": {f"{DRIVER}/{network}": "1"}}
            spec["containers"] = [{"name": "main", "image": "none", "resources": resources}]
        for name in names:
            self.cluster.make_pod(self.namespace, name, claims, spec=spec)
        bound = {}
        with contextlib.closing(self.cluster.events(self.pods_path, since)) as events:
            while len(bound) < count:
                pod = next(events)["object"]
                if pod["metadata"]["name"] in names and pod["spec"].get("nodeName"):
                    bound[pod["metadata"]["name"]] = pod
        return list(bound.values())

    def scheduled_claims(self, count, network, node, way=TEMPLATE):
        """Returns the claims of new pods that the scheduler has bound to this real node."""
        # One at a time: the scheduler of 1.34.3 can give one device to two pods of a burst.
        pods = [self.schedule(1, network, way, node.node)[0] for _ in range(count)]
        return [claim for pod in pods for claim in self.cluster.claims_of(pod).values()]

    def allocated_claim(self, network, node, results):
        """Returns a new claim that has these results on the node with this name. The scheduler is
        not involved. A bound pod has reserved the claim, so that no controller frees it."""
        name, device_class = f"pod-{next(self._numbers)}", self.classes[network]
        exactly = {"deviceClassName": device_class["metadata"]["name"], "count": len(results)}
        spec = {"devices": {"requests": [{"name": "net", "exactly": exactly}]}}
        claim = self.cluster.ok(
            "POST", self.claims_path, {"metadata": {"name": name}, "spec": spec}
        )
        configs = device_class["spec"]["config"]
        devices = {
            "results": [result | {"pool": node} for result in results],
            "config": [config | {"source": "FromClass", "requests": ["net"]} for config in configs],
        }
        term = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}
        allocation = {"devices": devices, "nodeSelector": {"nodeSelectorTerms": [term]}}
        pod = self.cluster.make_pod(self.namespace, name, {"net": name}, node=node)
        consumer = {"resource": "pods", "name": name, "uid": pod["metadata"]["uid"]}
        claim["status"] = {"allocation": allocation, "reservedFor": [consumer]}
        return self.cluster.ok("PUT", f"{self.claims_path}/{name}/status", claim)

    def delete_pods(self, pods):
        """Deletes scheduled pods, and waits until the controllers have deleted their claims."""
        uids = {pod["metadata"]["uid"] for pod in pods}
        each(lambda pod: self.cluster.delete_pod(self.namespace, pod["metadata"]["name"]), pods)

        def have_no_claims():
            metadata = (claim["metadata"] for claim in self.cluster.items(self.claims_path))
            return not uids & {o["uid"] for m in metadata for o in m.get("ownerReferences", ())}

        wait_for(have_no_claims, 60, "the deletion of the pods' claims")
