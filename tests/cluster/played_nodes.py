# SPDX-License-Identifier: Apache-2.0
"""Nodes that answer the operator as statd does, and give addresses to imagined pods.

Nothing runs in the background: the nodes act when a test calls step() or wait().
"""

import collections
import dataclasses
import ipaddress
import json
import subprocess

from operator_netclaim import CONFIGS, NODES, USER
from procs import BUILD, wait_for

JSON_PATCH = "application/json-patch+json"
TAINT = {"key": "node.kubernetes.io/out-of-service", "effect": "NoExecute"}
REFUSED = {"name": "refused", "mode": "vepa"}  # played nodes refuse it, as an older release might
MISTAKE = {"name": "iot", "subnet": "10.40.0.0/24", "range": "10.41.0.10-10.41.0.20"}


def span(text):
    """The addresses of FIRST-LAST, or of one address."""
    ends = [int(ipaddress.ip_address(end)) for end in text.split("-")]
    return {str(ipaddress.ip_address(n)) for n in range(ends[0], ends[-1] + 1)}


def part_of(spec, name):
    ranges = (r for p in spec.get("addressPools", ()) if p["name"] == name for r in p["ranges"])
    return set().union(*(span(f"{r['rangeStart']}-{r['rangeEnd']}") for r in ranges))


def gateway_of(spec, name):
    [pool] = (p for p in spec["addressPools"] if p["name"] == name)
    [gateway] = {each.get("gateway") for each in pool["ranges"] + pool.get("subnets", [])}
    return gateway


def condition(kind, failure, message="", **more):
    """failure: the reason for which it is False."""
    same = {"type": kind, "message": message, "lastTransitionTime": "2026-01-01T00:00:00Z"}
    return same | {"status": str(not failure), "reason": failure or "Good"} | more


def run_test_of_chart(played, rundir):
    access = played.cluster.kubeconfig(rundir / "tester", token_file=played.operator.token)
    access.chmod(0o644)
    argv = [BUILD / "operatord", f"--kubeconfig={access}", f"--user={USER}", "--wait-applied=60"]
    argv.append("--cluster-config=all")
    return subprocess.run(argv, capture_output=True, text=True, timeout=50, check=False)


@dataclasses.dataclass
class Machine:
    labels: dict
    links: tuple
    is_reachable: bool = True
    lack: str = ""  # beside networks
    lack_codes: tuple = ()
    once_offered: dict = dataclasses.field(default_factory=dict)  # what marks a network as lost
    spec: dict = dataclasses.field(default_factory=dict)  # that it runs
    routers: tuple | None = None  # the gateways that answer its pods; None: all
    pods: list = dataclasses.field(default_factory=list)  # their addresses
    network_of: dict = dataclasses.field(default_factory=dict)  # by these addresses
    waiting: list = dataclasses.field(default_factory=list)  # the networks of pods without one

    def networks(self):
        return {entry["name"]: entry for entry in self.spec.get("networks", ())}

    def offered(self):
        return [
            n for n, entry in self.networks().items() if entry.get("parent", "eth0") in self.links
        ]

    def start_waiting_pods(self):
        asked, self.waiting = [name for name in self.waiting if name in self.offered()], []
        for name in asked:
            if unused := part_of(self.spec, name) - {*self.pods}:
                self.pods.append(min(unused))
                self.network_of[min(unused)] = name
            else:
                self.waiting.append(name)

    def cut_off(self):
        """The condition Applied if its pods have a silent gateway."""
        used = {self.network_of[address] for address in self.pods} & self.networks().keys()
        for name in sorted(used) if self.routers is not None else ():
            if (gateway := gateway_of(self.spec, name)) not in (*self.routers, None):
                lacks = [{"code": "pods-cut-off", "entry": name, "subject": str(len(self.pods))}]
                message = f"network {name}: the gateway {gateway} is silent"
                return condition("Applied", "PodsCutOff", message, lacks=lacks)
        return None

    def conditions(self, is_refused):
        problem = {"problem": "no parent"} | self.once_offered
        lacking = {name: problem for name in self.networks() if name not in self.offered()}
        networks = [{"name": name} | lacking.get(name, {}) for name in self.networks()]
        unavailable = lacking and "NetworkUnavailable"
        wants = {"waiting": dict(collections.Counter(self.waiting))} if self.waiting else {}
        codes = {"lacks": [{"code": code} for code in self.lack_codes]} if self.lack_codes else {}
        return [
            condition("Accepted", is_refused and "Invalid"),
            self.cut_off()
            or condition("Applied", "Degraded" if self.lack else unavailable, self.lack, **codes),
            condition("NetworksOffered", unavailable, networks=networks),
            condition("PodsHaveAddresses", wants and "PodWaits", **wants),
        ]

    def answer(self, config):
        """Runs a NodeConfig, and returns its status."""
        spec = config["spec"]
        is_refused = REFUSED in spec.get("networks", ())
        self.spec = spec | {"networks": self.spec.get("networks", [])} if is_refused else spec
        self.start_waiting_pods()
        status = {"addressesInUse": sorted(self.pods), "conditions": self.conditions(is_refused)}
        status["podsOfNetworks"] = dict(collections.Counter(map(self.network_of.get, self.pods)))
        return status | {"observedGeneration": config["metadata"]["generation"]}


class PlayedNodes(dict):
    """The machines by name, and the ClusterConfig "all"."""

    def __init__(self, operator):
        super().__init__()
        self.operator, self.cluster = operator, operator.cluster

    def configure(self, *networks):
        if self.cluster.get(f"{CONFIGS}/all"):
            self.operator.patch(f"{CONFIGS}/all", {"spec": {"spec": {"networks": networks}}})
        else:
            self.operator.make_config("all", spec={"networks": networks})

    def join(self, name, links=("eth0",), **labels):
        self.operator.make_node(name, **labels)
        self[name] = Machine(labels, links)
        self.set_reachable(name, True)
        return self[name]

    def set_reachable(self, name, is_reachable):
        self[name].is_reachable = is_reachable
        ready = {"type": "Ready", "status": "True" if is_reachable else "Unknown"}
        self.operator.patch(f"/api/v1/nodes/{name}/status", {"status": {"conditions": [ready]}})

    def power_off(self, name):
        self[name] = Machine(self[name].labels, self[name].links)
        self.set_reachable(name, False)

    def set_boot_id(self, name, boot_id):
        status = {"nodeInfo": {"bootID": boot_id}}
        self.operator.patch(f"/api/v1/nodes/{name}/status", {"status": status})

    def set_taints(self, name, *taints):
        self.operator.patch(f"/api/v1/nodes/{name}", {"spec": {"taints": taints}})

    def delete(self, name):
        del self[name]
        self.cluster.ok("DELETE", f"/api/v1/nodes/{name}")

    def step(self):
        """Also checks that no two machines have, or could give out, the same address."""
        for config in self.cluster.items(NODES):
            name, uid = config["metadata"]["name"], config["metadata"]["uid"]
            if (
                name in self
                and self[name].is_reachable
                and (status := self[name].answer(config)) != config.get("status")
            ):
                change = [
                    {"op": "test", "path": "/metadata/uid", "value": uid},
                    {"op": "add", "path": "/status", "value": status},
                ]
                self.cluster.api("PATCH", f"{NODES}/{name}/status", change, content_type=JSON_PATCH)
        owners = {}
        for name, machine in self.items():
            for address in set(machine.pods).union(
                *(part_of(machine.spec, n) for n in machine.networks())
            ):
                assert owners.setdefault(address, name) == name, f"two nodes have {address}"

    def wait(self, is_reached):
        def look():
            self.step()
            return is_reached()

        return wait_for(look, 20, lambda: f"{self}\n{self.operator.status('all')}\n{self.ledger()}")

    def start_pods(self, name, network, count=1):
        self.wait(lambda: network in self[name].offered())
        self[name].waiting += [network] * count
        self.wait(lambda: network not in self[name].waiting)

    def ledger(self):
        spans = {
            n: h.get("part", []) + h.get("retired", []) for n, h in self.operator.ledger().items()
        }
        return {name: set().union(*map(span, found)) for name, found in spans.items()}

    def wait_status(self, *texts):
        """Until the ClusterConfig's current status, as JSON, has all of these."""

        def look():
            found = self.cluster.get(f"{CONFIGS}/all")
            status = found.get("status", {})
            is_current = status.get("observedGeneration") == found["metadata"]["generation"]
            return is_current and all(text in json.dumps(status) for text in texts) and status

        return self.wait(look)
