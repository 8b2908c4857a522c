# SPDX-License-Identifier: Apache-2.0
"""What an administrator does with the chart after the first ping."""

import json
import time

import pytest
import yaml

import lan_pods
from lan_pods import SECONDS
from local_cluster import NODES, ip
from procs import ROOT, Process, wait_for
from real_cluster import DRIVER, ENDS_WITH_US

[LAN] = yaml.safe_load((ROOT / "k8s/lan/values.yaml").read_text())["networks"]
DNS = {"name": "dns", "address": "192.168.1.53/24"}
HELM_TEST = "helm test netclaim --namespace=kube-system --logs"
TAINT = "node.kubernetes.io/out-of-service"

pytestmark = pytest.mark.usefixtures("workloads")


def write_values(cluster, *networks):
    path = cluster.desk / "second day.yaml"
    path.write_text(yaml.safe_dump({"networks": [LAN, *networks]}))
    return path


@pytest.fixture
def upgrade(cluster, workloads):
    """Sets the networks beside lan. Afterwards the chart has lan alone again."""

    def run(*networks):
        values = write_values(cluster, *networks)
        cluster.shell(f"helm upgrade netclaim k8s --namespace=kube-system --values='{values}'")

    yield run
    run()


def asking_for(network, name="main", amount=1):
    return lan_pods.container(name, resources={"limits": {f"{DRIVER}/{network}": amount}})


def spec_with(network, **more):
    return {"terminationGracePeriodSeconds": 1, "containers": [asking_for(network)], **more}


def create_pod(cluster, name, network, **more):
    return lan_pods.create(cluster, "v1", "Pod", name, spec_with(network, **more))


def plugin(cluster, arguments):
    return cluster.shell(f"k8s/kubectl-netclaim {arguments} 2>&1 || true")


def wait_plugin(cluster, arguments, text):
    wait_for(
        lambda: text in plugin(cluster, arguments), SECONDS, lambda: plugin(cluster, arguments)
    )


def test_node_without_the_parent_does_not_stop_later_changes(cluster, upgrade):
    ip(f"link add storage up type veth peer name eth1 netns {cluster.init_of(NODES[1])}")
    try:
        cluster.on_node("ip link set eth1 up", NODES[1])
        storage = {"name": "storage", "parent": "eth1", "subnet": "10.7.0.0/24"}
        upgrade(storage)
        wait_plugin(cluster, "networks", f"storage: not offered by {NODES[0]}: parent eth1")
        on_second = {"kubernetes.io/hostname": NODES[1]}
        upgrade(storage, {"name": "later", "subnet": "10.6.0.0/24", "nodeSelector": on_second})
        assert "cannot offer every network" in cluster.shell(HELM_TEST)
        create_pod(cluster, "later", "later")
        lan_pods.wait_running(cluster, "later")
        assert "later" in cluster.allocations(NODES[1])
    finally:
        ip("link delete storage")


def test_diagnose_from_the_desk(cluster):
    name, _ = cluster.pods_of("peer")
    assert plugin(cluster, f"diagnose {name} to 192.168.1.20:80").endswith("No fault was found.\n")
    shown = plugin(cluster, f"-n default diagnose {name} 10.9.0.7")
    assert "leave by eth0 via " in shown and "and not by this interface" in shown


def test_diagnose_checks_the_filter_of_the_other_pod(cluster, upgrade):
    name, other = cluster.pods_of("peer")
    own, closed = cluster.address_of(name), DNS["address"].partition("/")[0]
    shown = plugin(cluster, f"diagnose {name} from {cluster.address_of(other)}:80")
    assert f"is the pod default/{other}" in shown and shown.count("No fault was found") == 2
    upgrade(DNS | {"ingress": [{"ports": [{"port": 53}]}]})
    create_pod(cluster, "closed", "dns")
    lan_pods.wait_running(cluster, "closed")
    wait_plugin(
        cluster,
        f"diagnose {name} to {closed}:80",
        f"Likely cause: netclaim's filter drops connections from {own} to TCP port 80",
    )
    assert "Likely cause" not in plugin(cluster, f"diagnose {name} {closed}:53")
    upgrade()
    wait_plugin(cluster, "pods", "but cannot start again after a reboot")


def test_lease_of_a_pod_whose_network_is_deleted(cluster, upgrade):
    """The chart removes ipam-dhcp with the network, and the pod keeps its address."""
    argv = ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--interface=br0"]
    argv += ["--dhcp-range=192.168.1.20,192.168.1.29,1h", "--no-ping", "--leasefile-ro"]
    server = Process("dnsmasq", [*ENDS_WITH_US, *argv], cluster.job / "dnsmasq.log")

    def set_networks(*networks):
        upgrade(*networks)
        cluster.kubectl("-n=kube-system", "rollout", "status", "ds/netclaim", "--timeout=5m")

    try:
        set_networks({"name": "iot", "dhcp": True})
        create_pod(cluster, "sensor", "iot")
        lan_pods.wait_running(cluster, "sensor")
        set_networks()
        wait_plugin(cluster, "pods", "a reboot; its DHCP lease is not renewed")
        assert "LeaseLost: " in plugin(cluster, "pods")
    finally:
        server.kill()


def test_explain_finds_the_pod_of_an_address(cluster):
    name, other = cluster.pods_of("peer")
    address, node = cluster.address_of(name), cluster.pod("default", name)["spec"]["nodeName"]
    for option in "", f"--node {node}":
        shown = plugin(cluster, f"explain {address} {option}")
        assert name in shown and other not in shown
    assert "no pod has" in plugin(cluster, "explain 192.168.1.9/24 -Ao json")
    rows = json.loads(plugin(cluster, "-n default -o json pods"))
    assert (name, [f"{address}/24"], None) in [
        (r["pod"], r["addresses"], r["problem"]) for r in rows
    ]


def test_plugin_checks_files_from_the_desk(cluster):
    assert "accepted" in plugin(cluster, f"--node={NODES[0]} check - <'{write_values(cluster)}'")
    wrong = write_values(cluster, DNS | {"vlan": 5000})
    shown = plugin(cluster, f"check k8s/lan/values.yaml '{wrong}'")
    assert "values: accepted" in shown and f"{wrong}:7: spec.networks[1].vlan" in shown


def test_mistakes_in_pods(cluster):
    create_pod(cluster, "host", "lan", hostNetwork=True)
    create_pod(cluster, "misspelt", "lna")
    lan_pods.create_pod(cluster, "pinned", nodeName=NODES[0])
    wait_plugin(cluster, "explain pinned", "use nodeSelector instead of nodeName")
    wait_plugin(cluster, "pods", "remove hostNetwork")
    assert "remove hostNetwork" in plugin(cluster, "explain default/host")
    assert "no such network; the cluster has: lan" in plugin(cluster, "explain misspelt -n default")


@pytest.mark.second_tier("kubectl netclaim")
def test_first_questions(cluster, upgrade):
    small = {"name": "small", "subnet": "10.7.0.0/24", "range": "10.7.0.1-10.7.0.1"}
    upgrade(small)
    lan_pods.create(cluster, "v1", "Pod", "plain", {"containers": [asking_for("lan", amount=0)]})
    guess = lan_pods.container(resources={"limits": {"netclaim.io/lan": 1}})
    lan_pods.create(cluster, "v1", "Pod", "guess", {"containers": [guess]})
    create_pod(cluster, "first", "small")
    lan_pods.wait_running(cluster, "first")
    create_pod(cluster, "second", "small")
    for command in "explain", "diagnose":
        wait_plugin(cluster, f"{command} default/plain", "asks for no network; the cluster has: ")
        wait_plugin(cluster, f"{command} guess", f"Write {DRIVER}/lan,")
        wait_plugin(cluster, f"{command} second", "that pod must end first")


@pytest.mark.second_tier("kubectl netclaim")
def test_two_pods_with_one_mac_address(cluster):
    for name, node in zip("ab", NODES, strict=True):
        lan_pods.create_claim(cluster, name, {"interface": {"hardwareAddr": "02:00:00:00:00:07"}})
        lan_pods.create_pod(cluster, name, node, claim=name)
    for name, other in "ab", "ba":
        lan_pods.wait_running(cluster, name)
        for command in "pods", f"explain {name}", f"diagnose {name}":
            wait_plugin(cluster, command, f"the pod default/{other} has the same MAC address")
    assert json.loads(plugin(cluster, "pods -o json"))


def test_pod_with_node_name(cluster):
    def answer(**containers):
        spec = {"nodeName": NODES[0], "containers": [lan_pods.container(resources={})]} | containers
        pod = json.dumps(
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": spec}
        )
        return cluster.shell(f"echo '{pod}' | kubectl create --dry-run=server -f - 2>&1 || true")

    cure = f"replace nodeName with nodeSelector: {{kubernetes.io/hostname: {NODES[0]}}}"
    by_class = {"limits": {f"deviceclass.resource.kubernetes.io/{lan_pods.CLASS}": 1}}
    assert cure in answer(containers=[asking_for("lan")])
    assert cure in answer(initContainers=[asking_for("lan", "init")])
    assert cure in answer(containers=[lan_pods.container(resources=by_class)])
    assert "created" in answer() and "created" in answer(containers=[asking_for("lan", amount=0)])


def test_pod_that_is_bound_by_hand(cluster):
    """Beside it, a pod of the scheduler with each kind of container is not refused."""
    pod = create_pod(cluster, "bound", "lan", schedulerName="nobody")
    binding = {"metadata": {"name": "bound"}, "target": {"kind": "Node", "name": NODES[0]}}
    cluster.ok("POST", "/api/v1/namespaces/default/pods/bound/binding", binding)
    inits = [
        asking_for("lan", "init") | {"command": ["true"]},
        asking_for("lan", "side") | {"restartPolicy": "Always"},
    ]
    mains = [asking_for("lan"), asking_for("lan", "none", 0)]
    create_pod(cluster, "usual", "lan", initContainers=inits, containers=mains)
    wait_for(
        lambda: "let kube-scheduler place" in str(lan_pods.events_of(cluster, pod, "Failed")),
        SECONDS,
    )
    assert not lan_pods.is_running(cluster, "bound")
    assert "bypassed the scheduler" in plugin(cluster, "explain default/bound")
    cluster.kubectl("wait", "--for=condition=Ready", "pod/usual")


def test_fixed_address_follows_its_pod_from_a_dead_node(cluster, upgrade):
    """A pod that tolerates the taint returns with the node, and must not take its address back."""
    upgrade(DNS, {"name": "other", "address": "192.168.1.54/24"})
    template = {"metadata": {"labels": {"app": "dns", **lan_pods.LABEL}}, "spec": spec_with("dns")}
    spec = {"selector": {"matchLabels": {"app": "dns"}}, "strategy": {"type": "Recreate"}}
    lan_pods.create(cluster, "apps/v1", "Deployment", "dns", spec | {"template": template})
    [first] = wait_for(lambda: cluster.pods_of("dns"), SECONDS)
    lan_pods.wait_running(cluster, first)
    dead = cluster.pod("default", first)["spec"]["nodeName"]
    pinned = {
        "nodeSelector": {"kubernetes.io/hostname": dead},
        "tolerations": [{"operator": "Exists"}],
    }
    survivor = create_pod(cluster, "survivor", "other", **pinned)
    lan_pods.wait_running(cluster, "survivor")
    assert cluster.address_of("survivor") == "192.168.1.54"

    cluster.power_off(dead)
    try:
        cluster.kubectl("wait", "--for=condition=Ready=Unknown", f"node/{dead}", "--timeout=90s")
        assert "its node is not Ready" in plugin(cluster, "explain 192.168.1.53")
        cluster.kubectl("taint", "node", dead, f"{TAINT}=nodeshutdown:NoExecute")
        begun = time.monotonic()
        wait_for(
            lambda: "bytes from" in cluster.shell("ping -c1 -W1 192.168.1.53 || true"),
            30,
            "an answer",
        )
        print(f"the fixed address answered {time.monotonic() - begun:.1f} s after the taint")
        create_pod(cluster, "successor", "other")
        lan_pods.wait_running(cluster, "successor")
    finally:
        cluster.power_on(dead)
        cluster.kubectl("taint", "node", dead, f"{TAINT}-", check=False)
    wait_for(lambda: cluster.is_serving(dead), SECONDS, "netclaim after the boot")
    cluster.kubectl("annotate", "pod", "survivor", "retry=now")
    wait_for(
        lambda: "network other" in str(lan_pods.events_of(cluster, survivor, "PrepareWaiting")),
        SECONDS,
    )
    lan_pods.delete(cluster, "successor")
    wait_for(lambda: "survivor" in cluster.allocations(dead), SECONDS)
    cluster.kubectl("delete", "pods", "--selector=app=peer")  # one on each node again
    cluster.kubectl("rollout", "status", "deployment/peer")
