# SPDX-License-Identifier: Apache-2.0
"""Lets the last release's operator write its ledgers of ../compat/stored, once for each release:

tests/python -m pytest tests/cluster/write_stored_ledger.py
"""

import pytest

import releases
import stored
from operator_netclaim import LEDGER_AND_PAGES, NODES, add_nodes, spec_of, vlans
from procs import wait_for

ONE_VERSION = True


@pytest.mark.parametrize("name", ["ledger", "ledger-large"])
def test_ledger(played, procs, name):
    operator, is_large = played.operator, name != "ledger"
    add_nodes(operator, 80 if is_large else 2)
    ranges = [{"subnet": "172.31.0.0/24"}, {"subnet": "fd00:31::/64"}]
    pools = [{"name": "storage", "ranges": ranges, "addressesPerNode": 4}]
    spec = {"networks": vlans(50)} if is_large else spec_of("all", addressPools=pools)
    operator.make_config("all", spec=spec)
    procs.build = releases.last().build
    released = operator.start("released")
    wait_for(lambda: len(operator.cluster.items(NODES)) == (80 if is_large else 2), 60, "all")
    if is_large:
        operator.wait_rollout("all", "Complete", updated=80)
        operator.make_node("worker-00080")  # the next change of the head lists the pages
        operator.wait_rollout("all", "Complete", updated=81)
    else:
        wait_for(lambda: len(operator.ledger()) == 2, 30, "the ledger")
    released.stop()
    maps = [
        {"metadata": {key: one["metadata"][key] for key in ("name", "labels")}, "data": one["data"]}
        for one in operator.cluster.items(LEDGER_AND_PAGES)
        if one.get("data")
    ]
    bundle = {"spec": spec, "configMaps": maps, "parts": operator.parts()}
    stored.save(f"{releases.LAST}/{name}", bundle)
