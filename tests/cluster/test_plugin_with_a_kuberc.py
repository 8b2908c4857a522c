# SPDX-License-Identifier: Apache-2.0
"""Kubernetes recommends a ~/.kube/kuberc with which `kubectl delete` asks first."""

import json

from doc_commands import RECOMMENDED_KUBERC
from plugin_desk import Desk

ONE_VERSION = True
# The first and the last request of statctl for a pod of `test`: statctl/relay/own_pods.c.
ONE_POD = """echo '@netclaim hello' >&2
for request in 'test-pod 1 worker lan.networkdriver.cilium.io' clean; do
    printf '@netclaim %s\\n@netclaim go\\n' "$request" >&2
    read -r status size && dd bs=1 count="$size" 2>/dev/null
done"""


def test_no_pod_and_no_claim_of_the_test_is_left(cluster, namespace, tmp_path):
    desk = Desk(cluster, tmp_path, ONE_POD)
    desk.add_daemon_pod(namespace)
    (tmp_path / ".kube/kuberc").write_text(json.dumps(RECOMMENDED_KUBERC))
    done = desk.run("test", NETCLAIM_NAMESPACE=namespace)
    assert done.returncode == 0 and done.stdout.count("created") == 2, done.stdout + done.stderr
    left = cluster.items("/api/v1/pods") + cluster.items("/apis/resource.k8s.io/v1/resourceclaims")
    assert [each["metadata"]["name"] for each in left] == ["netclaim-x"]

    done = desk.run("test", NETCLAIM_NAMESPACE=namespace, FAILS="delete")
    assert done.returncode == 1 and "cannot delete pod/netclaim-test-" in done.stderr
