# SPDX-License-Identifier: Apache-2.0
"""The operator and `kubectl netclaim` with played nodes that differ, fail and die."""

import itertools
import json
import subprocess
import time

import pytest
import yaml

from helm_chart import each_helm, helm_path
from manifest_cases import CLUSTER_CONFIGS
from netclaim import DRIVER
from operator_netclaim import CONFIGS, LEDGER, NODES, USER
from played_nodes import REFUSED, TAINT, part_of, span
from procs import BUILD, ROOT, wait_for

ONE_VERSION = True
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-209"}
DNS = {"name": "dns", "address": "192.168.1.200/24"}
STORAGE = {"name": "storage", "parent": "eth1", "subnet": "10.7.0.0/24"}


def start(played, *networks, nodes="ab"):
    for name in nodes:
        played.join(name)
    played.configure(*networks)
    return played.operator.start("operatord", "--max-unavailable", 1)


def wait_applied(operator, seconds):
    access = f"--kubeconfig={operator.rundir}/operatord.kubeconfig", f"--user={USER}"
    argv = [BUILD / "operatord", *access, f"--wait-applied={seconds}", "--cluster-config=all"]
    return subprocess.run(argv, capture_output=True, text=True, check=False)


def test_racks(played):
    for name in "abc":
        played.join(name, ("eth0", "eth1"), rack=name)
    in_a_or_b = {"matchExpressions": [{"key": "rack", "operator": "In", "values": ["a", "b"]}]}
    first = LAN | {"nodeSelector": {"rack": "a"}}
    second = STORAGE | {"name": "lan", "nodeSelector": in_a_or_b}
    start(played, first, second, {"name": "borrows", "addressPool": "lan"}, nodes="")
    played.wait_status("Complete", "several entries select node a", '"offering": 2, "selected": 2')
    played.start_pods("a", "lan")
    played.start_pods("b", "lan")
    assert played["a"].pods[0].startswith("192.168.1.")
    assert played["b"].pods[0].startswith("10.7.0.")
    assert played["c"].offered() == ["borrows"] and part_of(played["c"].spec, "lan")
    assert "nodeSelector" not in str(played)
    series = [
        line.split()[0] for line in played.operator.get("/metrics").splitlines() if line[0] != "#"
    ]
    assert len(series) == len(set(series))

    played.configure(first | {"nodeSelector": {"rack": True}})
    played.wait_status("InvalidNodeSelector", "network lan: nodeSelector: rack: must be")
    assert "lan" in played["a"].offered()


def test_only_a_new_lack_holds_up_a_rollout(played):
    played.join("a").lack = "no eth7"
    start(played, LAN, nodes="bc")
    played.wait_status("node a has an older problem", "no eth7")
    played.configure(LAN, STORAGE)
    played.wait(lambda: all("storage" in machine.networks() for machine in played.values()))

    played.configure(LAN)
    played.operator.wait_rollout("all", "InProgress", updated=1)
    for machine in played.values():
        machine.lack = "no eth7; no daemon"
    assert played.wait_status("is applying", "no daemon")["nodes"]["updated"] == 1


def test_lack_is_known_by_its_code_and_not_by_its_words(played):
    old = played.join("a")
    old.lack, old.lack_codes = "has 2 functions", ("few-functions",)
    start(played, LAN, nodes="b")
    played.wait_status("node a has an older problem")
    old.is_reachable = False  # so that the operator has noted the old words
    played.configure(LAN, STORAGE)
    played.wait(lambda: "storage" in str(played.cluster.get(f"{NODES}/a")["spec"]))
    old.is_reachable, old.lack = True, "has 3 functions"
    played.wait(lambda: all("storage" in machine.networks() for machine in played.values()))

    old.is_reachable = False
    played.configure(LAN)
    played.wait(lambda: "storage" not in str(played.cluster.get(f"{NODES}/a")["spec"]))
    old.is_reachable, old.lack_codes = True, ("no-parent",)
    played.wait_status("node a is applying", "has 3 functions")


def test_larger_range_reaches_nodes_behind_a_stopped_rollout(played):
    start(played, LAN)
    played.wait_status("Complete", '"applied": 2')
    played.configure(LAN | {"range": "192.168.1.100-209", "gateway": "192.168.1.1"}, REFUSED)
    played.wait_status("Stopped", "node a refuses")
    played.start_pods("b", "lan", 20)
    spec = str(played.cluster.get(f"{NODES}/b")["spec"])
    assert "refused" not in spec and "gateway" not in spec


def test_node_that_is_out_of_service(played, plugin):
    start(played, LAN)
    played.start_pods("a", "lan", 10)
    assert "node a is Ready" in plugin("release a", 1)
    played.set_taints("a", TAINT)
    played["b"].waiting = ["lan"] * 10
    played.wait_status('"podsWaiting": 10', '"used": 10')  # a node that is Ready may still run
    played.set_taints("a")
    played.power_off("a")
    played.wait_status('"held": 10')
    shown = plugin("networks")
    assert " ".join(shown.splitlines()[1].split()) == "lan 1/2 IPv4 10 0 0 10 0 10 warning"
    assert "kubectl netclaim release a" in shown
    assert "held by node a, which is not Ready" in str(played.cluster.get(f"{NODES}/b")["metadata"])
    plugin("release a")
    played.delete("a")
    played.wait(lambda: len(played["b"].pods) == 10)


def test_release_of_a_dead_node_without_addresses(played, plugin):
    """Its pods must be deleted all the same, as the plugin's own advice says."""
    start(played, {"name": "lan", "dhcp": True})
    plugin("release a", 1)
    played.power_off("a")
    plugin("release a")
    assert TAINT["key"] in str(played.cluster.get("/api/v1/nodes/a")["spec"]["taints"])


def test_release_of_a_deleted_node(played, plugin):
    start(played, DNS)
    played.start_pods("a", "dns")
    played.delete("a")
    played["b"].waiting = ["dns"]
    played.wait_status("192.168.1.200, is held by node a, which was deleted")
    assert "no node named c" in plugin("release c", 1)
    plugin("release a")
    played.wait(lambda: played["b"].pods == ["192.168.1.200"])


def remove_netclaim_from_a(played, plugin):
    """As a narrower nodeSelector of the chart does. The node stays Ready, and holds an address."""
    played.join("b", netclaim="yes")
    start(played, DNS, nodes="a")
    played.start_pods("a", "dns")
    del played["a"]
    assert "Run netclaim there again" in plugin("release a", 1)
    selector = {"matchLabels": {"netclaim": "yes"}}
    played.operator.patch(f"{CONFIGS}/all", {"spec": {"nodeSelector": selector}})
    played.wait(lambda: "networks" not in played.cluster.get(f"{NODES}/a")["spec"])
    played.wait_status("Complete")


def test_release_of_a_node_without_netclaim(played, plugin, cluster, namespace):
    remove_netclaim_from_a(played, plugin)
    played.wait_status("removal of its networks; if netclaim no longer runs there", '"held": 1')
    done = wait_applied(played.operator, 20)
    assert done.returncode == 0 and "kubectl netclaim release a" in done.stdout, done.stdout

    labels = {"app.kubernetes.io/name": "netclaim"}
    cluster.make_pod("kube-system", "netclaim", node="a", metadata={"labels": labels})
    assert "still on node a" in plugin("release a", 1)
    cluster.delete_pod("kube-system", "netclaim")

    claims = f"/apis/resource.k8s.io/v1/namespaces/{namespace}/resourceclaims"
    spec = {"devices": {"requests": [{"name": "dns", "exactly": {"deviceClassName": "dns"}}]}}
    cluster.ok("POST", claims, {"metadata": {"name": "old"}, "spec": spec})
    result = {"request": "dns", "driver": DRIVER, "pool": "a", "device": "dns-0"}
    status = {"allocation": {"devices": {"results": [result]}}}
    played.operator.patch(f"{claims}/old/status", {"status": status})
    assert f"claim {namespace}/old still has a device" in plugin("release a", 1)
    cluster.ok("DELETE", f"{claims}/old")

    assert played.ledger()["a"] == {"192.168.1.200"}
    plugin("release a")
    played.start_pods("b", "dns")
    assert not cluster.get(f"{NODES}/a")


@pytest.mark.second_tier("unequal nodes")
def test_silent_node_is_named_without_a_further_event(played):
    start(played, DNS, nodes="a")
    played.start_pods("a", "dns")
    played.configure(DNS | {"mtu": 1400})
    text = "held by node a, which has stopped reporting"
    wait_for(lambda: text in json.dumps(played.operator.status("all")), 70, text)


def test_networks_warns_without_an_operator(played, plugin):
    running = start(played, LAN)
    played.wait_status("Complete")
    assert "may be out of date" not in plugin("networks")
    running.stop()
    assert "may be out of date" in plugin("networks")


def test_restored_ledger(played):
    running = start(played, DNS)
    played.start_pods("a", "dns")
    older = played.cluster.get(LEDGER)["data"]
    played["a"].pods = []
    played.start_pods("b", "dns")
    played["b"].pods = []
    played.step()
    played.set_reachable("b", False)
    running.stop()
    played.operator.patch(LEDGER, {"data": older})
    played.operator.start("second")
    played["a"].waiting = ["dns"]
    played.wait_status("192.168.1.200, is held by node b")


def test_addresses_that_no_range_gives_away(played, cluster):
    path = "/api/v1/namespaces/default/services/ingress"
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "ingress", "namespace": "default"},
    }
    spec = {"type": "LoadBalancer", "ports": [{"port": 443}], "externalIPs": ["192.168.1.201"]}
    cluster.create(service | {"spec": spec})
    try:
        played.operator.make_config("other", {"matchLabels": {"no": "node"}}, {"networks": [DNS]})
        start(played, LAN | {"exclude": ["192.168.1.204/31"]}, nodes="a")
        assert played.wait(lambda: part_of(played["a"].spec, "lan")) == {"192.168.1.202"}
        status = {"loadBalancer": {"ingress": [{"ip": "192.168.1.202"}]}}
        played.operator.patch(f"{path}/status", {"status": status})
        played.wait(lambda: "192.168.1.202" not in part_of(played["a"].spec, "lan"))
        played.start_pods("a", "lan", 5)
        assert {*played["a"].pods} == {"192.168.1.203"} | span("192.168.1.206-192.168.1.209")
    finally:
        cluster.ok("DELETE", path)
    played.start_pods("a", "lan", 2)


def test_addresses_of_multus_pods_are_not_given_away(played, cluster, namespace):
    def make_pod(name, address, resources):
        status = json.dumps([{"name": "default/lan", "interface": "net1", "ips": [address]}])
        metadata = {"annotations": {"k8s.v1.cni.cncf.io/network-status": status}}
        spec = {"containers": [{"name": "main", "image": "none", "resources": resources}]}
        cluster.make_pod(namespace, name, node="elsewhere", metadata=metadata, spec=spec)

    cluster.apply(*yaml.safe_load_all((ROOT / "k8s/operator/multus-pods.yaml").read_text()))
    make_pod("old", "192.168.1.200", {})
    make_pod("own", "192.168.1.202", {"limits": {"driver.example.com/lan.multus": "1"}})
    played.join("a")
    played.configure(LAN | {"range": "192.168.1.200-202"})
    played.operator.start("operatord", "--multus-pods")
    assert played.wait(lambda: part_of(played["a"].spec, "lan")) == {"192.168.1.201"}
    make_pod("new", "192.168.1.201", {})
    played.wait(lambda: "192.168.1.201" not in part_of(played["a"].spec, "lan"))
    cluster.delete_pod(namespace, "old")
    played.start_pods("a", "lan", 2)
    assert {*played["a"].pods} == {"192.168.1.200", "192.168.1.202"}


def test_status_names_the_pods_that_multus_has_left(played, cluster, namespace):
    def make_pod(name, annotation="lan", limits=None, **more):
        metadata = {"annotations": {"k8s.v1.cni.cncf.io/networks": annotation}}
        main = {"name": "main", "image": "none", "resources": {"limits": limits}}
        spec = {"containers": [main], **more}
        cluster.make_pod(namespace, name, node="elsewhere", metadata=metadata, spec=spec)

    def wait_left(*names):
        wanted = {"count": len(names), "names": [f"{namespace}/{name}" for name in names]}
        wanted = wanted if names else None
        played.wait(lambda: played.operator.status("all").get("podsLeftByMultus") == wanted)

    cluster.apply(*yaml.safe_load_all((ROOT / "k8s/operator/multus-pods.yaml").read_text()))
    make_pod("old")
    make_pod("moved", limits={"driver.example.com/lan.multus": "1"})
    make_pod("on-host", hostNetwork=True)
    make_pod("empty", annotation="")
    make_pod("empty-list", annotation="[]")
    played.join("a")
    played.configure(LAN)
    played.operator.start("operatord", "--multus-pods", "--without-multus")
    wait_left("old")
    make_pod("another")
    wait_left("another", "old")
    cluster.delete_pod(namespace, "old")
    cluster.delete_pod(namespace, "another")
    wait_left()


def test_pod_of_another_network_holds_no_address_while_a_rollout_is_stopped(played, cluster):
    def is_behind(name):
        return REFUSED not in cluster.get(f"{NODES}/{name}")["spec"]["networks"]

    networks = LAN | {"range": "192.168.1.201-202"}, DNS
    start(played, *networks)
    played.wait_status("Complete")
    played.configure(*networks, REFUSED)
    played.wait_status("Stopped")
    refusing, behind = sorted("ab", key=is_behind)
    assert is_behind(behind)
    played.start_pods(refusing, "dns")
    played[behind].waiting = ["dns"]
    played.wait_status('"podsWaiting": 1')
    played.start_pods(refusing, "lan", 2)


def test_nodes_get_the_addresses_of_services(played, cluster, request):
    def passed(node):
        metadata = cluster.get(f"{NODES}/{node}")["metadata"]
        return metadata.get("annotations", {}).get("netclaim-service-addresses")

    path = "/api/v1/namespaces/default/services/web"
    metadata = {"name": "web", "namespace": "default"}
    spec = {"type": "LoadBalancer", "ports": [{"port": 80}], "loadBalancerIP": "192.168.1.20"}
    cluster.create(
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": metadata,
            "spec": spec | {"externalIPs": ["192.168.1.241"]},
        }
    )
    request.addfinalizer(lambda: cluster.ok("DELETE", path))
    start(played, LAN)
    played.wait_status("Complete")
    assert passed("a") == "192.168.1.241"
    of_node = {"type": "InternalIP", "address": "192.168.1.11"}
    played.operator.patch("/api/v1/nodes/a/status", {"status": {"addresses": [of_node]}})
    ingress = [{"ip": "192.168.1.240"}, {"ip": of_node["address"]}, {"ip": "fd00::f0"}]
    played.operator.patch(f"{path}/status", {"status": {"loadBalancer": {"ingress": ingress}}})
    played.wait(lambda: passed("a") == passed("b") == "192.168.1.240-192.168.1.241,fd00::f0")
    played.operator.patch(f"{path}/status", {"status": {"loadBalancer": {"ingress": None}}})
    played.operator.patch(path, {"spec": {"externalIPs": None}})
    played.wait(lambda: passed("a") is passed("b") is None)


def test_status_and_helm_test(played, plugin):
    played.join("c", ("eth0", "eth1"))
    start(played, LAN)
    played.wait_status("Complete", '"applied": 3')
    played.set_reachable("b", False)
    played.configure(LAN, DNS, STORAGE)
    played.start_pods("a", "dns")
    played.wait_status("Complete", "EnoughAddresses", '"total": 1, "used": 1')
    lacking = [{"node": "a", "reason": "no parent"}, {"node": "b", "reason": "is not Ready"}]
    assert json.loads(plugin("-ojson networks"))[2]["nodes"] == {
        "selected": 3,
        "offering": 1,
        "notOffering": lacking,
    }
    metric = 'network_addresses{config="all",network="dns",family="ipv4",state="used"} 1\n'
    assert metric in played.operator.get("/metrics")
    assert wait_applied(played.operator, 30).returncode == 0

    played.configure(DNS, {"name": "misspelt", "parent": "eht0"})
    played.wait_status("Complete")
    done = wait_applied(played.operator, 2)
    assert done.returncode == 1 and "network misspelt is offered by no node" in done.stdout


def test_helm_test_fails_for_a_network_that_selects_no_node(played):
    start(played, LAN, STORAGE | {"nodeSelector": {"misspelt": "a"}})
    played.wait_status("Complete", '"offering": 2')
    done = wait_applied(played.operator, 2)
    assert done.returncode == 1 and "no node is selected" in done.stdout


def test_counts_are_written_at_most_every_five_seconds(played):
    def writes_in(seconds, action):
        since, end = played.cluster.mark(), time.monotonic() + seconds
        played.wait(lambda: action() or time.monotonic() > end)
        return sum(call[1] == f"{CLUSTER_CONFIGS}/status" for call in played.operator.writes(since))

    start(played, {"name": "lan", "subnet": "10.0.0.0/16"})
    played.wait_status("Complete", '"offering": 2')
    names, begun = itertools.cycle("ab"), time.monotonic()
    count = writes_in(8, lambda: played[next(names)].waiting.append("lan"))
    assert 1 <= count <= 1 + (time.monotonic() - begun) // 5
    played.wait_status(f'"used": {sum(len(m.pods + m.waiting) for m in played.values())}}}')
    assert writes_in(6, lambda: played.set_reachable("a", True)) == 0


@each_helm
def test_pod_of_helm_test_avoids_an_unreachable_node(played, cluster, namespace, helm):
    def taints(state):
        key = f"node.kubernetes.io/{state}"
        return [{"key": key, "effect": effect} for effect in ("NoSchedule", "NoExecute")]

    argv = [helm_path(helm), "template", ROOT / "k8s", "--kube-version=1.36.0"]
    text = subprocess.check_output([*argv, "--show-only=templates/test.yaml"])
    tolerations = yaml.safe_load(text)["spec"]["tolerations"]
    # The label comes with the taints, so the scheduler never sees the pod's node without them.
    labels = {"dead": "yes"}
    cluster.make_node("a")
    change = {"metadata": {"labels": labels}, "spec": {"taints": taints("unreachable")}}
    played.operator.patch("/api/v1/nodes/a", change)
    cluster.make_pod(namespace, "test", spec={"tolerations": tolerations, "nodeSelector": labels})
    cluster.wait_pending(namespace, "test", 20)
    played.set_taints("a", *taints("not-ready"))  # as without a network plugin
    cluster.wait_bound(namespace, "test")
