# SPDX-License-Identifier: Apache-2.0
"""What was written for the Cilium Network Driver works with the chart; test_units.py has the same with the package."""
import cilium_examples
import pytest

pytestmark = pytest.mark.needs_root


def test_examples(cluster, chart):
    cilium_examples.check_dummy_and_sriov(cluster, cluster.statedb)
