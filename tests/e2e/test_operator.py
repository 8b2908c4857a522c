# SPDX-License-Identifier: Apache-2.0
"""The operator makes the node's configuration, and a pod gets a device of it."""
import pytest
from cilium_examples import EXAMPLES, check_configuration, check_function, shown, table
from real_cluster import NODE, POD_SECONDS

pytestmark = pytest.mark.needs_root


def test_configuration_of_a_group_of_nodes(cluster, chart):
    cluster.kubectl("label", "node", NODE, "node-role=sriov-worker")
    cluster.kubectl("apply", "-f", EXAMPLES / "clusterconfig.yaml")  # first: the operator deletes what no such object selects
    chart("--set", "operator.enabled=true")
    cluster.kubectl("wait", "--for=condition=RolledOut", "ndcc/sriov-workers", f"--timeout={POD_SECONDS}s")

    [row] = table(cluster, "ciliumnetworkdriverclusterconfigs")
    assert row["NAME"] == "sriov-workers"
    conditions = shown(cluster, "ciliumnetworkdriverclusterconfig", "sriov-workers")["status"]["conditions"]
    assert not [found for found in conditions if "Conflicting" in found["type"] and found["status"] == "True"]
    check_configuration(cluster, "sriov.yaml", "sriov-pool", 4)
    check_function(cluster, cluster.statedb)

    chart("--set", "operator.enabled=false")  # it would delete the configuration of the other tests
    cluster.kubectl("-n", "kube-system", "wait", "--for=delete", "pod", "-l", "app.kubernetes.io/name=netclaim-operator",
                    f"--timeout={POD_SECONDS}s")
    cluster.kubectl("delete", "-f", EXAMPLES / "clusterconfig.yaml")
    cluster.kubectl("label", "node", NODE, "node-role-")
    cluster.kubectl("delete", "ndnc", NODE)
    cluster.configure()
    cluster.wait_driver()
