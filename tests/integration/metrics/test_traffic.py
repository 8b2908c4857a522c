# SPDX-License-Identifier: Apache-2.0
"""The counters of allocations in statctl and in the metrics, beside those of ip(8) in the pod."""

import http.client
import json
import re
import socket
import subprocess

import pytest
from prometheus_client.parser import text_string_to_metric_families

from child_node import ChildNode
from procs import BUILD, ROOT, patient, wait_for
from world import PEER, configure, reaches

pytestmark = pytest.mark.needs_root

ON_WIRE = {"podIfName": "net1", "interface": {"addresses": ["10.8.0.5/24"]}}
NAMES = {"bytes": "Bytes", "packets": "Packets", "dropped": "Drops", "errors": "Errors"}
VFIO = {"driver": "vfio-pci"}
CAUSES = "ingress", "egress", "spoofing", "bandwidth", "bridged"
FAILING = "netclaim_pod_network_failing"  # no metric of the traffic
OF_FILTERS = [f"netclaim_pod_{cause}_drops_total" for cause in CAUSES]


@pytest.fixture
def node(procs, rundir, world):
    made = ChildNode(procs, rundir, world)
    made.grants_net_admin = True
    made.start(statd=("--metrics-address", f"unix:{rundir}/metrics", "--metrics-traffic"))
    return made


def ask_for_metrics(node):
    connection = http.client.HTTPConnection("node")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(str(node.directory / "metrics"))
    connection.request("GET", "/metrics")
    return connection


def metrics(node, connection=None):
    """The families with the names of pods."""
    connection = connection or ask_for_metrics(node)
    text = connection.getresponse().read().decode()
    connection.close()
    families = [f for f in text_string_to_metric_families(text) if f.samples or f.name != FAILING]
    return [f for f in families if f.name.startswith("netclaim_pod_")]


def rows(node, *options):
    return json.loads(node.statctl("traffic", "-o", "json", *options))["allocations"]


def counters_in(pod, name="net1"):
    stats = json.loads(pod.ip(f"-s -j link show {name}"))[0]["stats64"]
    return {way + ours: stats[way][its] for way in ("rx", "tx") for its, ours in NAMES.items()}


def while_still(pod, read, name="net1"):
    """(the pod's counters, what read() returns), of a moment without a packet."""

    def attempt():
        before, found = counters_in(pod, name), read()
        return before == counters_in(pod, name) and (before, found)

    return wait_for(attempt, 30, "a moment without a packet")


def make_traffic(pod):
    """More is sent than received."""
    assert reaches(pod, PEER[0])
    send = "import socket as s; c = s.socket(s.AF_PACKET, s.SOCK_RAW); c.bind(('net1', 0))\n"
    pod.run("/usr/bin/python3", "-c", send + "for _ in range(7): c.send(bytes(300))")


def test_counters_are_those_of_the_pod(node):
    with node.use(0, ON_WIRE) as use, node.use(1) as other:
        make_traffic(use.pod)
        wanted, (found, families) = while_still(use.pod, lambda: (rows(node), metrics(node)))
        assert [row["podUID"] for row in found] == [u.sandbox["podUID"] for u in (use, other)]
        assert found[0]["counters"] == wanted != found[1]["counters"]
        assert wanted["txBytes"] > wanted["rxBytes"] > 0

        pod = f"name-of-{use.sandbox['podUID']}"
        labels = {"namespace": "default", "pod": pod, "claim": use.claim.name}
        labels |= {"device": "lan-0", "interface": "net1"}
        samples = {s.name: s.value for f in families for s in f.samples if s.labels == labels}
        ways = {"rx": "receive", "tx": "transmit"}
        named = {f"netclaim_pod_{ways[k[:2]]}_{k[2:].lower()}_total": v for k, v in wanted.items()}
        assert samples == named | {"netclaim_pod_carrier": 1}
        page = (ROOT / "man/netclaim-metrics.7.scd").read_text().replace("\\", "")
        documented = re.findall(rf"\*(?!{FAILING})(netclaim_pod_\w+)\*\{{(.*?)\}}", page)
        assert dict(documented) == dict.fromkeys([*samples, *OF_FILTERS], ",".join(labels))

        wanted, table = while_still(use.pod, lambda: node.statctl("traffic", "--pod", pod))
        cells = ["lan-0", f"default/{pod}", "net1", "up", *map(str, wanted.values())]
        assert [line.split() for line in table.splitlines()[1:]] == [cells]
    assert rows(node) == [] and not any(family.samples for family in metrics(node))


def test_counters_of_a_function_and_of_a_port(net_admin, adapter_node):
    node = adapter_node
    linked, bound, quiet = node.simulation.add("ice", "port0", 3).functions
    node.start({"allowedDrivers": ["vfio-pci"]})
    bound.counters = {"rx_bytes": 1 << 40, "rx_packets": 2, "rx_dropped": 3}
    bound.counters |= {"tx_bytes": 4, "tx_packets": 5, "tx_dropped": 6}
    linked.counters = {"rx_bytes": 1}
    with node.use(linked, ON_WIRE) as use, node.use(bound, VFIO), node.use(quiet, VFIO):
        make_traffic(use.pod)
        wanted, found = while_still(use.pod, lambda: rows(node))
        of_port = {"rxBytes": 1 << 40, "rxPackets": 2, "rxDrops": 3}
        of_port |= {"txBytes": 4, "txPackets": 5, "txDrops": 6}
        assert [row.get("counters") for row in found] == [wanted, of_port, None]
        assert [row.get("ofPort") for row in found] == [None, True, True]


def test_pods_are_in_no_metric_by_default(procs, rundir, world):
    node = ChildNode(procs, rundir, world)
    node.start(statd=("--metrics-address", f"unix:{rundir}/metrics"))
    with node.use(0):
        assert metrics(node) == [] and rows(node)[0]["counters"]


def test_a_pod_chooses_neither_names_nor_the_link(node):
    with node.use(0) as use:
        configure(use.pod, "link set net1 down", "link set net1 name other alias other")
        wanted, (row,) = while_still(use.pod, lambda: rows(node), "other")
        assert (row["ifName"], row["carrier"], row["counters"]) == ("net1", False, wanted)

        index = use.pod.links()["other"]["ifindex"]
        configure(use.pod, "link delete other", f"link add net1 index {index} type bridge")
        (row,) = rows(node)
        assert "counters" not in row and "not in the pod" in row["problem"]
        assert row["problem"] in node.statctl("traffic")


def test_counters_after_restarts(node):
    with node.use(0, ON_WIRE) as use:
        node.manager.kill()
        node.wait_peer("dmgr-macvlan", "missing")
        assert rows(node)[0]["problem"] == (
            "dmgr-macvlan: it is not connected; start netclaim-dmgr-macvlan.service, "
            "or in a cluster see the container dmgr-macvlan; "
            "if there is none, set the chart value managers.macvlan"
        )
        node.start_manager()
        assert rows(node)[0]["counters"]

        node.running("statd").kill()
        node.start_statd()
        node.wait_peer("netnsd", "connected", 30)
        node.wait_ready()
        assert "counters" not in rows(node)[0], "its namespace may have ended"
        use.attach()
        wanted, (row,) = while_still(use.pod, lambda: rows(node))
        assert row["counters"] == wanted


def test_a_manager_that_hangs_costs_only_its_counters(node):
    with node.use(0):
        node.manager.suspend()
        waiting = [ask_for_metrics(node) for _ in range(3)]
        try:
            assert node.status()["ready"]
            for connection in waiting:
                families = metrics(node, connection)
                assert families and not any(family.samples for family in families)
        finally:
            node.manager.resume()
        assert all(f.samples for f in metrics(node) if f"{f.name}_total" not in OF_FILTERS)


def test_statd_stops_during_a_reading(node):
    def is_asked():
        return any(p["role"] == "dmgr-macvlan" and p["pending"] for p in node.status()["peers"])

    use = node.use(0)
    use.prepare()
    use.attach()
    node.manager.suspend()
    connection = ask_for_metrics(node)
    wait_for(is_asked, 10, "the call for the counters")
    statd = node.running("statd")
    statd.stop()
    node.manager.resume()
    connection.close()
    assert statd.status == 0


def test_rates_under_watch(node):
    command = [BUILD / "statctl", "--runtime-dir", node.runtime_dir, "traffic", "--watch"]
    with node.use(0, ON_WIRE) as use:
        ping = use.pod.inside("/bin/busybox", "ping", "-q", "-i", "0.01", PEER[0])
        with (
            subprocess.Popen(ping, stdout=subprocess.DEVNULL) as pinging,
            subprocess.Popen([*command, "-o", "json"], stdout=subprocess.PIPE, text=True) as lines,
            subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as tables,
        ):
            try:
                one, two = (json.loads(lines.stdout.readline())["allocations"][0] for _ in "12")
                title, _, row = (tables.stdout.readline() for _ in "123")
            finally:
                for process in pinging, lines, tables:
                    process.kill()
    seconds = (two["readMs"] - one["readMs"]) / 1000
    for name, rate in two["rates"].items():
        assert abs(rate - (two["counters"][name] - one["counters"][name]) / seconds) <= 0.5
    assert two["rates"]["txBytes"] > 0 and title.endswith(", per second:\n")
    assert all(cell.isdigit() for cell in row.split()[4:])


def test_traffic_needs_an_endpoint(node):
    command = [BUILD / "statd", "--metrics-traffic", "--config", node.config_path]
    command += ["--claims-dir", node.claims_dir, "--runtime-dir", node.directory / "other"]
    command += ["--user", "64700:64700"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=patient(30), check=False)
    assert done.returncode == 1 and "--metrics-traffic needs --metrics-address" in done.stderr
