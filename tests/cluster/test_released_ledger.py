# SPDX-License-Identifier: Apache-2.0
"""The ledger that the operator of a release has written is taken over by this build."""

import json

import pytest

import releases
from operator_netclaim import LEDGER, NODES, OperatorNetclaim, spec_of
from procs import BUILD, wait_for

ONE_VERSION = True


@pytest.fixture
def operator(cluster, procs, rundir):
    made = OperatorNetclaim(procs, rundir, cluster)
    made.clean()
    yield made
    procs.finish()
    procs.all.clear()
    made.clean()


@pytest.mark.parametrize("version", releases.since("0.3.0"))
def test_nodes_keep_their_parts(operator, procs, version):
    """The new node's name comes first, so a new division would give it another node's part."""

    def ledger():
        return json.loads(operator.cluster.get(LEDGER)["data"]["parts.json"])["nodes"]

    def parts(count):
        def look():
            found = {
                item["metadata"]["name"]: item["spec"]["addressPools"][0]["ranges"]
                for item in operator.cluster.items(NODES)
            }
            return len(found) == count and all(found.values()) and found

        return wait_for(look, 30, f"the parts of {count} nodes")

    ranges = [{"subnet": "172.31.0.0/24"}, {"subnet": "fd00:31::/64"}]
    pools = [{"name": "storage", "ranges": ranges, "addressesPerNode": 4}]
    operator.make_config("all", spec=spec_of("all", addressPools=pools))
    for name in "n1", "n2":
        operator.make_node(name)
    procs.build = releases.released(version).build
    released = operator.start("released")
    before, written = parts(2), ledger()
    released.stop()

    operator.make_node("n0")
    procs.build = BUILD
    operator.start()
    after = parts(3)
    assert after.items() >= before.items() and ledger().items() >= written.items()
    starts = [span["rangeStart"] for spans in after.values() for span in spans]
    assert len(set(starts)) == 6
