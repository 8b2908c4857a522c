# SPDX-License-Identifier: Apache-2.0
"""Mistakes in the values and in the wiring. `kubectl netclaim plan` must name those that a node can
know, and `kubectl netclaim test` the others. The test's process is the switch and the router."""

import contextlib
import json
import os
import shlex
import signal
import subprocess
import tarfile
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml

import lan_pods
import shells
from local_cluster import NODES, ROUTER, ip
from procs import ROOT, Process, wait_for
from real_cluster import ENDS_WITH_US

[LAN] = yaml.safe_load((ROOT / "k8s/lan/values.yaml").read_text())["networks"]
HELM_TEST = "helm test netclaim --namespace=kube-system --logs"
OWN_PODS = "app.kubernetes.io/name in (netclaim-plan, netclaim-test),netclaim-run"

pytestmark = pytest.mark.usefixtures("workloads")


def write_values(cluster, networks):
    path = cluster.desk / "planned.yaml"
    path.write_text(yaml.safe_dump({"networks": list(networks)}))
    return path


def named(networks):
    return [{"name": name} | fields for name, fields in networks.items()]


def plugin(cluster, words, system="debian"):
    """The exit status and the standard output, with the shell and the tools of this system."""
    tools = cluster.desk / system
    if not tools.exists():
        tools.mkdir()
        (tools / "kubectl").symlink_to(cluster.desk / "kubectl")
    argv, environment = shells.plugin_on(system, tools)
    command = shlex.join(["env", *(f"{k}={v}" for k, v in environment.items()), *map(str, argv)])
    printed, _, status = cluster.shell(f"{command} {words}; echo -n @$?").rpartition("@")
    assert own_objects(cluster) == ""
    return int(status), printed


def own_objects(cluster):
    return cluster.kubectl("get", "pods,resourceclaims", "-A", f"--selector={OWN_PODS}", "-o=name")


@pytest.fixture
def upgrade(cluster, workloads):
    def run(*networks):
        values = write_values(cluster, networks)
        cluster.shell(f"helm upgrade netclaim k8s --namespace=kube-system --values={values}")
        cluster.kubectl("-n=kube-system", "rollout", "status", "ds/netclaim", "--timeout=5m")

    yield run
    run(LAN)
    cluster.shell(HELM_TEST)


@pytest.fixture
def switch(cluster):
    """Adds a switch, and on each node a link of the same name to it. Returns the switch's ports."""
    links = []

    def add(name, router=None, mtu=1500, mtu_of_nodes=1500):
        ip(f"link add {name} mtu {mtu} up type bridge")
        links.append(name)
        if router:
            ip(f"address add {router}/24 dev {name}")
        for number, node in enumerate(NODES):
            ip(
                f"link add {name}-{number} mtu {mtu} master {name} up type veth peer name {name} "
                f"mtu {mtu_of_nodes} netns {cluster.init_of(node)}"
            )
            links.append(f"{name}-{number}")
            cluster.on_node(f"ip link set {name} up", node)
        return links[-len(NODES) :]

    yield add
    for name in links:
        ip(f"link delete {name}")


def test_plan_names_what_a_node_can_know(cluster, switch):
    for port in switch("unplugged"):
        ip(f"link set {port} down")
    mistakes = {
        "parent": ({"parent": "eth9"}, "parent eth9: the node has no interface"),
        "mtu": ({"mtu": 9000}, "mtu: 9000 is more than the 1500 of parent eth0"),
        "sysctl": ({"parameters": {"interfaceSysctlIPv4": {"arp_ignor": "1"}}}, "no such sysctl"),
        "value": ({"parameters": {"interfaceSysctlIPv4": {"rp_filter": "on"}}}, 'filter = "on"'),
        "carrier": ({"parent": "unplugged"}, "parent unplugged has no carrier"),
        "bridge": ({"type": "bridge", "parent": "eth0"}, "bridge"),
        "adapter": ({"type": "sriov", "parent": "ens9*"}, "no physical function with SR-IOV"),
        "selector": ({"nodeSelector": {"rack": "9"}}, "it selects no node"),
    }
    networks = named({name: fields for name, (fields, _) in mistakes.items()} | {"good": {}})
    before = cluster.kubectl("get", "ndcc,ndnc", "-o=jsonpath={..generation}")
    status, printed = plugin(cluster, f"plan {write_values(cluster, networks)}", "macos")
    paragraphs = printed.replace("\n  ", " ").splitlines()
    said = dict(line.split(": ", 1) for line in paragraphs if ": " in line)
    assert status == 4, printed
    for name, (_, cause) in mistakes.items():
        assert cause in said[name], printed
    assert said["good"] == "new; 2 of 2 nodes can offer it"
    assert said["lan"].startswith("removed 2 running pods would keep running, but not start again")
    assert all(f"default/{name}" in said["lan"] for name in cluster.pods_of("peer"))
    assert cluster.kubectl("get", "ndcc,ndnc", "-o=jsonpath={..generation}") == before
    values = write_values(cluster, [LAN | {"gateway": "10.8.0.1"}])
    status, printed = plugin(cluster, f"plan {values} 2>&1")
    assert status == 1 and "10.8.0.1" in printed, printed


def test_plan_counts_the_pods_of_all_nodes(cluster):
    """Each node has room for its own pods in the two addresses, and the cluster has not."""
    lan_pods.create_pod(cluster, "third")
    lan_pods.wait_running(cluster, "third")
    for change, expected in ({"range": "192.168.1.100-101"}, 1), ({"count": 1}, 1), ({}, 0):
        values = write_values(cluster, [LAN | change])
        status, printed = plugin(cluster, f"plan {values} -o json")
        [lan] = json.loads(printed)["networks"]
        assert len(lan["pods"]["notStartingAgain"]) == expected, printed
        assert (status, lan["result"]) == ((4, "bad") if expected else (0, "good")), printed
    lan_pods.delete(cluster, "third")


def drop_foreign_macs(cluster, name, ports):
    """As a hypervisor does: a port gets only the frames for its node's address, and broadcasts."""
    for port, node in zip(ports, NODES, strict=True):
        mac = json.loads(cluster.on_node(f"ip -j link show {name}", node))[0]["address"]
        ip(f"link set {port} type bridge_slave learning off flood off")
        subprocess.run(["bridge", "fdb", "replace", mac, "dev", port, "master"], check=True)


def routed(parent, number):
    return {"parent": parent, "subnet": f"10.{number}.0.0/24", "gateway": f"10.{number}.0.1"}


def reasons_by_network(printed, result):
    found = {}
    for row in json.loads(printed)["tests"]:
        checks = [check for check in row.values() if isinstance(check, dict)]
        texts = [check.get("reason", "") for check in checks if check["result"] == result]
        found[row["network"]] = found.get(row["network"], "") + " ".join(texts)
    return found


def pods_without_address(rows):
    """As one text, because pytest shortens a list or a dict in a failure's message."""
    return "; ".join(
        f"{row['network']} on {row['node']}: {row['address'].get('reason')}"
        for row in rows
        if row["address"]["result"] != "good"
    )


def test_test_names_what_only_packets_show(cluster, switch, upgrade):
    drop_foreign_macs(cluster, "strict", switch("strict", "10.21.0.1"))
    switch("narrow", "10.22.0.1", mtu_of_nodes=9000)
    ip(f"link set {switch('halved', '10.23.0.1')[1]} nomaster arp off")
    switch("jumbo", "10.24.0.1", mtu=9000, mtu_of_nodes=9000)
    switch("member", "10.25.0.1")
    for node in NODES:
        cluster.on_node("ip link add lab up type bridge && ip link set member master lab", node)
    other_range = {"range": "192.168.1.210-192.168.1.219"}
    other_subnet = {"subnet": "10.20.0.0/24", "gateway": "10.20.0.1"}
    mistakes = {
        "subnet": (other_subnet, "is outside the subnet 192.168.1.0/24"),
        "gateway": (LAN | other_range | {"gateway": "192.168.1.2"}, "192.168.1.2 does not answer"),
        "guard": (LAN | {"range": "192.168.1.240-249"}, "answers the node's IP packets"),
        "macs": (routed("strict", 21), "allow further MAC addresses"),
        "frames": (routed("narrow", 22), "packets of more than 150"),
        "cable": (routed("halved", 23), "the fault is on that node's side"),
    }
    healthy = {
        "jumbo": routed("jumbo", 24),
        "port": routed("lab", 25) | {"type": "bridge"},
        "alone": {"subnet": "fd00:26::/64"},
    }
    networks = {name: fields | {"name": name} for name, (fields, _) in mistakes.items()} | healthy
    networks["walled"] = {"subnet": "10.27.0.0/24", "ingress": [{"ports": [{"port": 80}]}]}
    networks = [LAN, *named(networks), {"name": "dns", "address": "192.168.1.53/24"}]
    guard = "type filter hook input priority 0; ip saddr 192.168.1.240-192.168.1.249 drop;"
    subprocess.run(["nft", f"table ip guard {{ chain in {{ {guard} }}; }}"], check=True)
    try:
        status, printed = plugin(cluster, f"plan {write_values(cluster, networks)}")
        assert status == 0, printed
        upgrade(*networks)
        cluster.shell(HELM_TEST)
        status, printed = plugin(cluster, "test -o json", "busybox")
    finally:
        subprocess.run(["nft", "delete table ip guard"], check=True)
        for node in NODES:
            cluster.on_node("ip link delete lab", node)
    assert status == 4, printed
    rows = json.loads(printed)["tests"]
    missing = pods_without_address(row for row in rows if row["network"] != "dns")
    assert not missing, missing
    failed = reasons_by_network(printed, "bad")
    for name, (_, cause) in mistakes.items():
        assert cause in failed[name], failed
    assert "outside the subnet" not in failed["macs"] + failed["cable"]  # on second adapters
    assert not failed["walled"], failed  # its pods answer ARP, but no ping
    assert "fixed address" in reasons_by_network(printed, "not-checked")["dns"]
    for row in rows:
        if row["network"] in ("lan", *healthy):
            results = [row[check]["result"] for check in ("address", "router", "otherNode", "mtu")]
            router = "not-checked" if row["network"] == "alone" else "good"
            assert results == ["good", router, "good", "good"], json.dumps(row)
            assert row["mtu"]["summary"] == ("9000" if row["network"] == "jumbo" else "1500")


@pytest.mark.second_tier("plan and test")
def test_quick_start_with_the_subnet_of_another_lan(cluster, upgrade):
    """An isolated network may be intended, so it is no failure."""
    upgrade(LAN | {"subnet": "192.168.0.0/24", "range": "192.168.0.200-239"})
    lan_pods.create_pod(cluster, "web")
    lan_pods.wait_running(cluster, "web")
    argv = ["/bin/busybox", "ping", "-c", "1", "-W", "2", "-I", ROUTER, cluster.address_of("web")]
    assert subprocess.run(argv, capture_output=True, check=False).returncode != 0
    status, printed = plugin(cluster, "test lan -o json")
    tested = json.loads(printed)
    assert (status, tested["result"]) == (0, "not-checked"), printed
    assert not any(row["outsideHostAnswered"] for row in tested["tests"])
    assert "outside the subnet 192.168.1.0/24" in reasons_by_network(printed, "not-checked")["lan"]


@pytest.mark.second_tier("plan and test")
def test_network_without_and_with_a_dhcp_server(cluster, upgrade):
    upgrade(LAN, {"name": "iot", "dhcp": True})
    cluster.shell(HELM_TEST)
    status, printed = plugin(cluster, "test iot")
    assert status == 4 and "DHCP server" in printed, printed
    argv = ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--interface=br0"]
    argv += ["--dhcp-range=192.168.1.20,192.168.1.29,1h", "--no-ping", "--leasefile-ro"]
    server = Process("dnsmasq", [*ENDS_WITH_US, *argv], cluster.job / "dnsmasq.log")
    try:
        status, printed = plugin(cluster, "test iot")
    finally:
        server.kill()
    assert status == 0 and "All 8 checks passed" in printed, printed


def test_ctrl_c_leaves_nothing(cluster):
    path = cluster.desk / "group"
    script = f"exec setsid sh -c 'echo $$ >{path}; exec k8s/kubectl-netclaim test'"
    # a background job starts with SIGINT ignored, and a shell cannot trap it then
    with cluster.started("env", "--default-signal=INT", "bash", "-c", script) as test:
        wait_for(lambda: own_objects(cluster), 30, "the pods of the test")
        with contextlib.suppress(ProcessLookupError):
            os.killpg(int(path.read_text()), signal.SIGINT)
        assert test.wait(timeout=lan_pods.SECONDS) == 130
    assert own_objects(cluster) == ""


def test_change_that_breaks_a_network(cluster, upgrade):
    """No new pod of lan could start. The rollout stops at the first node; all commands agree."""
    upgrade(LAN | {"parameters": {"interface": {"mtu": 9000}}})
    cause = "9000 is more than the 1500 of parent eth0"
    assert cause in cluster.shell(f"! {HELM_TEST} 2>&1")
    assert cause in plugin(cluster, "networks")[1]
    status, printed = plugin(cluster, "summary")
    assert status == 4 and "ClusterConfig netclaim is stopped" in printed and "1/2" in printed
    assert "True" not in cluster.kubectl("get", "ndcc", "--no-headers")
    lan_pods.check(cluster, *cluster.pods_of("peer"))
    upgrade(LAN)
    cluster.shell(HELM_TEST)
    wait_for(lambda: plugin(cluster, "summary")[0] == 0, 3, "the end of the pods' problems")


def test_daemons_that_restart_are_no_problem(cluster):
    seen = []

    def is_over():
        status, printed = plugin(cluster, "summary -o json")
        seen.append(summary := json.loads(printed))
        assert status == 0, summary
        assert [(n["offering"], n.get("problem")) for n in summary["networks"]] == [(2, None)]
        return rollout.done()

    cluster.kubectl("-n=kube-system", "rollout", "restart", "ds/netclaim")
    with ThreadPoolExecutor() as pool:
        rollout = pool.submit(cluster.shell, "kubectl -n kube-system rollout status ds/netclaim")
        helm_test = pool.submit(cluster.shell, HELM_TEST)
        wait_for(is_over, 300, lambda: seen[-1])
        assert "serving: pods with claims can start" in helm_test.result()
    assert "in-progress" in {summary["daemons"]["result"] for summary in seen}
    assert is_over() and seen[-1]["daemons"]["result"] == "good"


def test_status_and_report(cluster):
    secret = "s3cret-of-the-test"
    env = [{"name": "PASSWORD", "value": secret}]
    asking = lan_pods.container(env=env, resources={"claims": [{"name": "link"}]})
    lan_pods.create_claim(cluster, "wide", {"interface": {"mtu": 9000}})
    lan_pods.create_pod(cluster, "wide", claim="wide", containers=[asking])
    wait_for(lambda: "wide: PrepareFailed: " in plugin(cluster, "summary")[1], 30, "its problem")
    status, printed = plugin(cluster, "status", "macos")
    summary = printed.partition(" on node ")[0]
    assert status == 0 and "ready on 2 of 2 nodes" in summary and "1 with a problem" in summary
    assert printed.count("serving: pods with claims can start") == len(NODES)
    path = cluster.desk / "report.tar.gz"
    assert plugin(cluster, f"report {path}", "macos")[0] == 0
    with tarfile.open(path) as archive:
        files = {each.name: archive.extractfile(each).read().decode() for each in archive}
    assert "9000" in files[f"netclaim-report/nodes/{NODES[0]}/statd.log"]
    assert ROUTER.rpartition(".")[0] in files["netclaim-report/clusterconfigs-1.json"]
    for name, text in files.items():
        assert not any(word in text for word in (secret, "PRIVATE KEY", "eyJhbGci")), name
