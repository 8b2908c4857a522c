# SPDX-License-Identifier: Apache-2.0
"""What a pod waits for does not grow unnoticed: counts, not times."""

import json
import subprocess
import tomllib

import pytest

from child_node import ChildNode, link_in
from procs import BUILD, ROOT, wait_for

pytestmark = pytest.mark.needs_root


@pytest.mark.skipif("asan" in BUILD.name, reason="the benchmark's peers are of the release build")
@pytest.mark.slow
def test_calls_of_a_plain_claim_stay_within_the_table(tmp_path):
    bench, figures = ROOT / "tests/bench", tmp_path / "figures.json"
    subprocess.run([bench / "bench.py", "--only", "counts", "--json", figures], check=True)
    counted = {row[0]: row[1:3] for row in json.loads(figures.read_text())["counts"]["rows"]}
    table = tomllib.loads((bench / "counts.toml").read_text())
    assert counted.keys() == table.keys()
    assert all(messages > 0 for messages, _ in counted.values())
    assert any(requests > 0 for _, requests in counted.values())
    assert {
        call: counts
        for call, counts in counted.items()
        if any(count > most for count, most in zip(counts, table[call], strict=True))
    } == {}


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
