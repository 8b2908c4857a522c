# SPDX-License-Identifier: Apache-2.0
"""The ledger that the operator of a release has written is taken over by this build."""

import pytest

import stored
from operator_netclaim import OperatorNetclaim
from procs import wait_for

ONE_VERSION = True


@pytest.fixture
def operator(cluster, procs, rundir):
    made = OperatorNetclaim(procs, rundir, cluster)
    made.clean()
    yield made
    procs.finish()
    procs.all.clear()
    made.clean()


LARGE = pytest.mark.second_tier("other machines")


@pytest.mark.parametrize(
    "name",
    [
        *stored.names("ledger"),
        *(pytest.param(name, marks=LARGE) for name in stored.names("ledger-large")),
    ],
)
def test_nodes_keep_their_parts(operator, name):
    """Only the ledger knows the parts. A new division would begin with the new node."""
    bundle = stored.load(name)
    operator.put_back(bundle)
    written = operator.ledger()
    operator.make_node("a")
    operator.start()
    wait_for(lambda: operator.parts().keys() > bundle["parts"].keys(), 60, "the NodeConfigs")
    parts = operator.parts()
    assert parts.items() >= bundle["parts"].items()
    assert operator.ledger().items() >= written.items()
    assert parts["a"] and parts["a"] not in bundle["parts"].values()
