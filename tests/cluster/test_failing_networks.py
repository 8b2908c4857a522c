# SPDX-License-Identifier: Apache-2.0
"""A real node finds that running pods fail. Their claims, its status, its metrics, the operator and
the chart's test all show that one cause."""

import json
import subprocess
import time
import urllib.request

import pytest
from prometheus_client.parser import text_string_to_metric_families

from cluster_netclaim import ACCOUNT, CONFIGS
from controlplane import free_port
from operator_netclaim import USER
from procs import BUILD, wait_for
from real_node import refusals, start
from world import HOST, LAN_SUBNETS, ROUTER, UPLINK, reaches
from world import LAN as SWITCH

ONE_VERSION = True
LAN = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-239", "gateway": ROUTER[0]}
IOT = LAN | {"name": "iot", "range": "192.0.2.100-139"}
PODS = {"a": "lan", "b": "lan", "c": "iot"}

pytestmark = pytest.mark.needs_root


def wait_long(played, look):
    return wait_for(lambda: played.step() or look(), 60, lambda: played.operator.status("all"))


class Site:
    """The real node, with pods in two networks on its uplink."""

    def __init__(self, node, played, world, pods=PODS, interval=1):
        self.node, self.played, self.port = node, played, free_port()
        self.claims, self.pods = {}, {}
        options = f"--metrics-address=127.0.0.1:{self.port}", f"--watch-interval={interval}"
        start(node, played, world, LAN, IOT, statd=options)
        node.wait_peer("netnsd", "connected")
        for name, network in pods.items():
            claim = self.claims[name] = node.pod_with_claim(name, network)
            self.pods[name] = world.pod()
            node.hook.call("claim.prepare", node.ref(claim), timeout=60)
            ids = {"podUID": claim["status"]["reservedFor"][0]["uid"], "sandboxID": name}
            node.hook.call("pod.attach", ids, [self.pods[name].fd])
        self.wait_health("Healthy", "Healthy")

    def conditions(self, pod):
        [entry] = self.node.entries(self.claims[pod])
        return {c["type"]: (c["status"], c["reason"]) for c in entry["conditions"]}

    def samples(self, name):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/metrics") as answer:
            families = text_string_to_metric_families(answer.read().decode())
            return [s for family in families for s in family.samples if s.name == name]

    def failing(self):
        found = [sample.labels for sample in self.samples("netclaim_pod_network_failing")]
        assert all(each["namespace"] == self.node.namespace for each in found)
        return sorted((f["pod"], f["network"], f["parent"], f["cause"]) for f in found)

    def wait_health(self, *reasons, text=""):
        """Returns the networks' statuses, once they have these reasons."""

        def look():
            networks = self.played.operator.status("all").get("networks", [])
            found = [network["health"] for network in networks]
            is_reached = [health["reason"] for health in found] == list(reasons)
            return is_reached and all(text in h.get("message", text) for h in found) and networks

        return wait_long(self.played, look)

    def test_of_chart(self, rundir, seconds):
        access = self.played.cluster.kubeconfig(
            rundir / "tester", token_file=self.played.operator.token
        )
        access.chmod(0o644)
        argv = [BUILD / "operatord", f"--kubeconfig={access}", f"--user={USER}"]
        argv += [f"--wait-applied={seconds}", "--cluster-config=all"]
        return subprocess.run(argv, capture_output=True, text=True, check=False)

    def status_writes(self, since):
        calls = self.node.cluster.calls(ACCOUNT, since)
        return [c for c in calls if c.resource == CONFIGS.rpartition("/")[2] and c.subresource]

    def lose_router(self, world):
        """After it has answered each pod. Returns a mark for status_writes()."""
        rows = self.node.rows
        wait_long(self.played, lambda: not any(row.get("InspectionDue") for row in rows()))
        since = self.node.mark()
        world.peer.ip(f"address delete {ROUTER[0]}/24 dev {SWITCH}")
        for pod in self.pods.values():
            pod.ip("neighbour flush all")
        return since

    def wait_recovery(self):
        networks = self.wait_health("Healthy", "Healthy")
        assert not any("podsFailing" in network for network in networks)
        assert "NetworksHealthy" not in self.node.conditions()
        assert not self.failing() and "failures" not in self.node.status()
        for name, pod in self.pods.items():
            assert reaches(pod, ROUTER[0]) and "NetworkHealthy" not in self.conditions(name)


@pytest.fixture
def site(real_node, played, world):
    return Site(real_node, played, world)


def test_pulled_cable_names_the_parent_once(site, world, rundir):
    node = site.node
    world.peer.ip(f"link set far-{UPLINK} down")
    sentence = f"all 3 pods on parent {UPLINK} fail: "
    networks = site.wait_health("NoCarrier", "NoCarrier", text=f"{node.node}: {sentence}")
    assert [(n["health"]["result"], n["podsFailing"]) for n in networks] == [("bad", 2), ("bad", 1)]
    [failure] = node.status()["failures"]
    assert failure.startswith(sentence)
    assert node.conditions()["NetworksHealthy"] == ("False", "NoCarrier", failure)
    argv = [BUILD / "statctl", f"--runtime-dir={node.runtime_dir}", "status"]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    assert done.returncode == 4  # and not 3: pods of other parents can start
    shown = done.stdout
    assert f"Failing networks\n  {sentence}" in shown and shown.count(sentence) == 1
    assert site.failing() == [(*pod, UPLINK, "no-carrier") for pod in PODS.items()]
    assert site.conditions("a")["NetworkHealthy"] == ("False", "NoCarrier")
    tested = site.test_of_chart(rundir, 2)
    assert tested.returncode == 1 and failure in tested.stdout, tested.stdout

    world.peer.ip(f"link set far-{UPLINK} up")
    site.wait_recovery()
    assert site.test_of_chart(rundir, 60).returncode == 0


@pytest.mark.second_tier("unequal nodes")
def test_lost_router_is_reported_and_withdraws_nothing(site, world, rundir):
    node, slices = site.node, site.node.slices()
    site.lose_router(world)
    sentence = f"all 3 pods on parent {UPLINK} fail: "
    site.wait_health("RouterLost", "RouterLost", text=sentence)
    assert site.conditions("c") == {
        "Ready": ("True", "RouterLost"),
        "NetworkReady": ("True", "Attached"),
        "NetworkHealthy": ("False", "RouterLost"),
    }
    assert node.conditions()["Applied"][0] == "True" and node.slices() == slices
    assert node.status()["state"] == "serving"
    assert site.played.wait_status("Complete")
    tested = site.test_of_chart(rundir, 2)
    assert tested.returncode == 1 and f"network lan fails: {node.node}: {sentence}" in tested.stdout

    world.peer.ip(f"address add {ROUTER[0]}/24 dev {SWITCH}")
    site.wait_recovery()


@pytest.mark.second_tier("unequal nodes")
def test_pods_that_fail_in_turn_cost_few_writes(real_node, played, world):
    pods = {f"p{i}": ("lan", "iot")[i % 2] for i in range(20)}
    site = Site(real_node, played, world, pods, interval=10)
    since, begun = site.lose_router(world), time.monotonic()
    site.wait_health("RouterLost", "RouterLost", text="all 20 pods")
    # one for each network's new cause, and then one in ten seconds
    assert 0 < len(site.status_writes(since)) <= 3 + (time.monotonic() - begun) / 10


@pytest.mark.second_tier("unequal nodes")
def test_node_without_nri_is_a_warning(real_node, played, world):
    played.join("other")
    start(real_node, played, world, LAN)
    played.wait_status('"reason": "Healthy"')
    real_node.hook.notify("front.state", {"state": "connecting", "detail": "no socket of NRI"})

    def look():
        health = played.operator.status("all")["networks"][0]["health"]
        return health["reason"] == "NoNRI" and health

    health = wait_long(played, look)
    assert health["result"] == "warning" and health["message"].startswith(f"{real_node.node}: ")
    assert "no socket of NRI" in health["message"]


def test_fixed_address_of_a_printer_is_not_blamed_on_a_pod(real_node, played, world):
    assert reaches(world.host, ROUTER[0])
    start(real_node, played, world, {"name": "dns", "address": f"{HOST[0]}/24"}, wait=6)
    assert refusals(real_node, played, "dns", ["first"])
    status = json.dumps(played.wait_status(f"{HOST[0]}, is that of another host, as node"))
    assert "Recreate" not in status
