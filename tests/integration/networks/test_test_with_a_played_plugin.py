# SPDX-License-Identifier: Apache-2.0
"""`statctl test --cluster`, with this process in place of the plugin and the cluster. It plays what
a real cluster shows only under load, and the replies of release 0.6.0."""

import json
import subprocess
import time

import pytest

from procs import BUILD

NODES = "a", "b"
ROUTER = "10.0.0.1"
TOO_EARLY = "FailedPrepareDynamicResources", "no relationship found between node and this object"


class RefusedError(Exception):
    pass


def ping_of(address, answers=True):
    found = {"address": address, "isNeighbor": True, "answers": answers, "isFiltered": False}
    return found | ({"largest": 1500} if answers else {})


class Cluster:
    """Two nodes with the network lan. A method serves the verb of its name."""

    def __init__(self):
        self.lacks, self.in_use, self.node_of, self.touches = {}, set(), {}, set()
        self.warning, self.router_answers, self.n_looks = None, True, 0
        self.silent = set()
        self.specs = {name: {"networks": [{"name": "lan"}]} for name in NODES}

    def run(self, *options):
        argv = [BUILD / "statctl", "--cluster", "test", "lan", "-o", "json", *options]
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen(argv, text=True, **pipes) as statctl:
            replies = []
            for line in statctl.stderr:
                mark, verb, *words = line.split(maxsplit=3)
                if mark != "@netclaim" or verb == "hello":
                    continue
                if verb == "go":
                    statctl.stdin.write("".join(replies))
                    statctl.stdin.flush()
                    replies.clear()
                else:
                    replies.append(self.serve(verb, [word.strip() for word in words]))
            rows = json.load(statctl.stdout)["tests"]
        return statctl.returncode, {row["node"]: row for row in rows}

    def serve(self, verb, words):
        try:
            status, text = 0, json.dumps(getattr(self, verb.replace("-", "_"))(*words))
        except RefusedError:
            status, text = 1, "statctl has asked for something that this plugin does not do"
        return f"{status} {len(text)}\n{text}"

    def get(self, path):
        def item(name, *conditions):
            return {"metadata": {"name": name}, "status": {"conditions": conditions}}

        def config(name, spec):
            problem = {"problem": self.lacks[name]} if name in self.lacks else {}
            networks = [] if name in self.silent else spec.get("networks", [])
            networks = [network | problem for network in networks]
            return item(name, {"type": "NetworksOffered", "networks": networks}) | {"spec": spec}

        def claim(name):
            data = {"LogicalPool": "lan" if name in self.in_use else "other"}
            return {"status": {"devices": [{"pool": name, "data": data}]}}

        if "resourceclaims" in path:
            if self.in_use is None:
                raise RefusedError
            return {"items": [claim(name) for name in NODES]}
        if "/nodes?" in path:
            return {"items": [item(name, {"type": "Ready", "status": "True"}) for name in NODES]}
        if "nodeconfigs" in path:
            return {"items": [config(name, spec) for name, spec in self.specs.items()]}
        if "nodeName" in path:
            return {"items": [{"metadata": {"name": f"netclaim-{path[-1]}"}}]}
        return {"items": []}

    def node(self, _pod, _command):
        return {"pools": [{"name": "lan", "settings": {"name": "lan"}, "freeDevices": 9}]}

    def test_pod(self, number, rest):
        self.node_of[number] = rest.split()[0]

    def status_of_pods(self):
        return {"phase": "Running"}

    def pods(self):
        self.n_looks += 1
        status = self.status_of_pods()
        return {"items": [{"metadata": {"name": f"t-{n}"}, "status": status} for n in self.node_of]}

    def events(self):
        reason, message = self.warning or ("Other", "")
        event = {"reason": reason, "message": message}
        return {"items": [event | {"involvedObject": {"name": f"t-{n}"}} for n in self.node_of]}

    def touch(self, _number, count):
        self.touches.add(count)

    def ask(self, number, request):
        hosts = [ping_of(peer) for peer in json.loads(request).get("peers", [])]
        hosts = hosts or [ping_of(ROUTER, self.router_answers)]
        return {"mtu": 1500, "addresses": [f"10.0.0.1{number}/24"], "hosts": hosts}

    def view(self, _pod):
        return {"pods": [{"network": "lan", "routers": [ping_of(ROUTER)]}]}

    def clean(self):
        pass


@pytest.fixture
def cluster():
    return Cluster()


def results(rows, check):
    return [rows[node][check]["result"] for node in NODES]


@pytest.mark.parametrize(("in_use", "status"), [("", 0), ("a", 0), ("b", 4)])
def test_node_that_lacks_the_network(cluster, in_use, status):
    cluster.lacks, cluster.in_use = {"b": "parent eth1 has no carrier"}, set(in_use)
    found, rows = cluster.run()
    assert found == status and "parent eth1 has no carrier" in rows["b"]["address"]["reason"]
    assert results(rows, "address") == ["good", "bad" if status else "not-checked"]


@pytest.mark.parametrize(
    ("spec", "in_use", "status"),
    [
        ({}, "a", 0),
        ({}, "b", 4),
        (None, "b", 4),
        ({"networks": [{"name": "other"}]}, "b", 4),
        ({"pools": [{"name": "lan"}]}, "b", 0),
    ],
    ids=["no pods", "no networks", "no NodeConfig", "another network", "long form"],
)
def test_node_that_the_network_does_not_select(cluster, spec, in_use, status):
    cluster.in_use = set(in_use)
    cluster.specs = {"a": cluster.specs["a"]} | ({} if spec is None else {"b": spec})
    found, rows = cluster.run()
    assert found == status and rows["a"]["address"]["result"] == "good"
    assert ("b" in rows) == bool(status)
    assert not status or "no longer selects their node" in rows["b"]["address"]["reason"]


def test_node_that_has_not_reported_the_network(cluster):
    cluster.silent = {"b"}
    status, rows = cluster.run()
    assert (status, results(rows, "address")) == (0, ["good", "not-checked"])


def test_named_node_that_the_network_does_not_select(cluster):
    cluster.specs["b"] = {"networks": [{"name": "other"}]}
    status, rows = cluster.run("--node=b")
    assert status == 0 and "does not select this node" in rows["b"]["address"]["reason"]


def test_claims_that_the_user_may_not_list(cluster):
    cluster.specs["b"], cluster.in_use = {}, None
    status, rows = cluster.run()
    assert status == 0 and rows[""]["address"]["result"] == "not-checked"
    assert "cannot list the ResourceClaims" in rows[""]["address"]["reason"]


def refuse(_pod):
    raise RefusedError


@pytest.mark.parametrize(
    ("view", "result"),
    [(None, "bad"), (refuse, "not-checked"), (lambda _pod: {}, "not-checked")],
    ids=["present release", "plugin of 0.6.0", "node of 0.6.0"],
)
def test_router_that_answers_only_arp(cluster, view, result):
    cluster.router_answers = False
    cluster.view = view or cluster.view
    status, rows = cluster.run()
    assert (status, results(rows, "router")) == (4 if result == "bad" else 0, [result] * 2)
    assert results(rows, "otherNode") == ["good"] * 2


@pytest.mark.slow
def test_kubelet_that_is_too_early_twice(cluster):
    cluster.warning = TOO_EARLY
    cluster.status_of_pods = lambda: {"phase": "Running" if len(cluster.touches) > 1 else "Pending"}
    assert results(cluster.run()[1], "address") == ["good"] * 2


def test_attach_that_succeeds_in_the_next_sandbox(cluster):
    """statctl reads Events from its ninth look on."""
    cluster.warning = "AttachFailed", "the deadline has passed"
    cluster.status_of_pods = lambda: {"phase": "Running" if cluster.n_looks > 10 else "Pending"}
    assert results(cluster.run()[1], "address") == ["good"] * 2


@pytest.mark.slow
@pytest.mark.second_tier("plan and test")
def test_attach_that_keeps_failing(cluster):
    cluster.warning = "AttachFailed", "no such sysctl"
    cluster.status_of_pods = lambda: {"phase": "Pending"}
    status, rows = cluster.run()
    assert status == 4 and rows["a"]["address"]["reason"] == "no such sysctl"


@pytest.mark.slow
@pytest.mark.second_tier("plan and test")
def test_slow_creation_leaves_the_scheduler_its_time(cluster):
    """The time is the subject: the scheduler has 15 s."""

    def create_slowly(number, rest):
        time.sleep(8)
        Cluster.test_pod(cluster, number, rest)

    unscheduled = {"conditions": [{"type": "PodScheduled", "status": "False"}]}
    cluster.test_pod = create_slowly
    cluster.status_of_pods = lambda: unscheduled if cluster.n_looks < 3 else {"phase": "Running"}
    assert results(cluster.run()[1], "address") == ["good"] * 2
