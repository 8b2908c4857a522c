# SPDX-License-Identifier: Apache-2.0
"""What a pod waits for does not grow unnoticed: counts, not times."""

import collections
import contextlib
import json
import re
import subprocess
import tomllib

import pytest

from child_node import ChildNode, link_in
from lan_node import NETWORK
from procs import BUILD, ROOT, wait_for
from scrape import ENDPOINT, Metrics
from twin_daemons import ProxiedNode

pytestmark = pytest.mark.needs_root

MOST = tomllib.loads((ROOT / "tests/bench/counts.toml").read_text())


@pytest.mark.skipif("asan" in BUILD.name, reason="the benchmark's peers are of the release build")
@pytest.mark.slow
def test_calls_of_a_plain_claim_stay_within_the_table(tmp_path):
    bench, figures = ROOT / "tests/bench", tmp_path / "figures.json"
    subprocess.run([bench / "bench.py", "--only", "counts", "--json", figures], check=True)
    counted = {row[0]: row[1:3] for row in json.loads(figures.read_text())["counts"]["rows"]}
    table = MOST["calls"]
    assert counted.keys() == table.keys()
    assert all(messages > 0 for messages, _ in counted.values())
    assert any(requests > 0 for _, requests in counted.values())
    assert {
        call: counts
        for call, counts in counted.items()
        if any(count > most for count, most in zip(counts, table[call], strict=True))
    } == {}


def test_design_stays_within_the_table():
    listed = subprocess.check_output([BUILD / "statctl", "--methods"], text=True).splitlines()
    servers = collections.Counter(re.split(r" {2,}", line)[2] for line in listed)
    header = (ROOT / "statd/state_machine/next_step.h").read_text()
    steps = re.findall(r"^\tSTEP_", header.partition("of the goal as a whole")[0], re.MULTILINE)
    sizes = {"methods of netnsd": servers["netnsd"], "methods of a manager": servers["manager"]}
    for name, size in (sizes | {"steps": len(steps)}).items():
        assert 0 < size <= MOST["design"][name], name


@pytest.mark.slow
def test_calls_for_a_filtered_pod_stay_within_the_table(procs, rundir, world):
    with contextlib.closing(ProxiedNode(procs, rundir, world)) as node:
        network = NETWORK | {"antiSpoofing": True, "ingress": []}
        node.start_networks(network, statd=("--watch-interval", "6", *ENDPOINT))
        use, calls = node.use("lan-0"), node.proxy.calls
        # statd tries the example again if the parent changes meanwhile
        wait_for(
            lambda: calls.count("device.attach") >= 2 and node.proxy.is_idle_for(0.4),
            10,
            lambda: f"the example, after {calls},",
        )
        use.prepare()
        calls.clear()
        use.attach()
        assert "device.attach" in calls and len(calls) <= MOST["filtered"]["attach"], calls

        # after the first inspection, and so long before the next look that none is counted
        wait_for(lambda: Metrics().value("netclaim_watch_looks_total") >= 2, 20, "two looks")
        wait_for(lambda: node.proxy.is_idle_for(0.4), 10, "the end of that look")
        calls.clear()
        use.pod.ip("address flush dev net1")
        node.statd.wait_log("has restored the interface's addresses")
        wait_for(lambda: calls.count("netns.apply") == 2, 5, calls)
        assert "netns.apply" not in calls[MOST["filtered"]["restore"] :], calls


CHANGES = {
    "in place": None,
    "down": "link set net1 down",
    "an address less": "address delete fd00:8::5/64 dev net1",
    "an address more": "address add 10.8.0.6/24 dev net1",
}


@pytest.mark.parametrize("change", CHANGES.values(), ids=CHANGES)
def test_restart_attaches_only_what_is_not_in_place(procs, rundir, world, change):
    node = ChildNode(procs, rundir, world)
    node.start({"parentIfName": "lan", "count": 1})
    with node.use(0, {"interface": {"addresses": ["10.8.0.5/24", "fd00:8::5/64"]}}) as use:
        wait_for(lambda: "ips" in use.claim.status[0]["networkData"], 5, "the status")
        node.kill("statd")
        if change:
            use.pod.ip(change)
        node.restart("statd", "dmgr-macvlan")
        use.attach()
        assert "UP" in link_in(use.pod)["flags"]
        (shown,) = json.loads(use.pod.ip("-j address show net1 scope global"))
        has = {"{local}/{prefixlen}".format(**each) for each in shown["addr_info"] if each}
        has -= {"10.8.0.6/24"}  # the pod's own
        wait_for(lambda: set(use.claim.status[0]["networkData"]["ips"]) == has, 5, has)
        use.detach()
        node.daemons["dmgr-macvlan"].wait_log("device detached")
        assert "net1" not in use.pod.links()
        assert ("device attached" in node.daemons["dmgr-macvlan"].log) == bool(change)
