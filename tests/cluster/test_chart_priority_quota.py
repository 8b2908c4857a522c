# SPDX-License-Identifier: Apache-2.0
"""An API server that limits the critical priority classes to namespaces with a quota, as on GKE."""

import json
import subprocess

import yaml

import controlplane
from helm_chart import helm_path
from procs import ROOT, wait_for

ONE_VERSION = True
CRITICAL = ["system-node-critical", "system-cluster-critical"]
SCOPE = {"scopeName": "PriorityClass", "operator": "In", "values": CRITICAL}
VERSION = {"apiVersion": "apiserver.config.k8s.io/v1"}
QUOTAS = VERSION | {
    "kind": "ResourceQuotaConfiguration",
    "limitedResources": [{"resource": "pods", "matchScopes": [SCOPE]}],
}
ADMISSION = VERSION | {
    "kind": "AdmissionConfiguration",
    "plugins": [{"name": "ResourceQuota", "configuration": QUOTAS}],
}


def test_pods_are_admitted_outside_kube_system(tmp_path):
    argv = [helm_path("helm4"), "template", "netclaim", ROOT / "k8s", "--kube-version=1.34.0"]
    argv += ["--set=operator.enabled=true,namespace.name=devices,namespace.create=true"]
    objects = [found for found in yaml.safe_load_all(subprocess.check_output(argv)) if found]
    (tmp_path / "admission").write_text(json.dumps(ADMISSION))
    flags = [f"--admission-control-config-file={tmp_path}/admission"]
    with controlplane.Cluster(flags=flags, controllers=["*"]) as cluster:
        cluster.make_node("n", metadata={"labels": {"kubernetes.io/arch": "amd64"}})

        def create(*kinds):
            for found in objects:
                if found["kind"] in kinds:
                    cluster.create(found)

        def classes():
            pods = cluster.items("/api/v1/namespaces/devices/pods")
            return {pod["spec"]["priorityClassName"] for pod in pods}

        create("Namespace", "ServiceAccount", "Deployment")
        events = "/api/v1/namespaces/devices/events"
        wait_for(lambda: "insufficient quota" in json.dumps(cluster.items(events)), 30, "a refusal")
        create("ResourceQuota", "DaemonSet")
        wait_for(lambda: classes() == set(CRITICAL), 60, lambda: cluster.items(events))
