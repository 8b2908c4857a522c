# SPDX-License-Identifier: Apache-2.0
"""What a pod waits for does not grow unnoticed: counts, not times."""

import json
import subprocess
import tomllib

import pytest

from child_node import ChildNode, link_in
from procs import BUILD, ROOT

pytestmark = pytest.mark.needs_root


@pytest.mark.skipif("asan" in BUILD.name, reason="the benchmark's peers are of the release build")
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


@pytest.mark.parametrize("change", [None, "link set net1 down"], ids=["in place", "down"])
def test_restart_attaches_only_what_is_not_in_place(procs, rundir, world, change):
    node = ChildNode(procs, rundir, world)
    node.start({"parentIfName": "lan", "count": 1})
    with node.use(0, {"podIfName": "net1"}) as use:
        node.kill("statd")
        if change:
            use.pod.ip(change)
        node.restart("statd", "dmgr-macvlan")
        use.attach()
        assert "UP" in link_in(use.pod)["flags"]
        use.detach()
        assert "net1" not in use.pod.links()
        node.daemons["dmgr-macvlan"].wait_log("device detached")
        assert ("device attached" in node.daemons["dmgr-macvlan"].log) == bool(change)
