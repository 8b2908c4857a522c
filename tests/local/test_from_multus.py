# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/multus.md, with workloads that were written for Multus.

Multus itself does not run. A pod that is left to it has only eth0 here.
"""

import json

import pytest

import doc_commands
import lan_pods
from lan_pods import SECONDS
from local_cluster import NODES
from procs import BUILD, wait_for

PAGE = "docs/multus.md"
KEY, STATUS = "k8s.v1.cni.cncf.io/networks", "k8s.v1.cni.cncf.io/network-status"
ADDRESS, MAC = "192.168.1.53", "02:00:00:00:00:53"
KIND = "NetworkAttachmentDefinition"
NAMES = {"kind": KIND, "plural": "network-attachment-definitions", "shortNames": ["net-attach-def"]}
ANYTHING = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
CRD = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "network-attachment-definitions.k8s.cni.cncf.io"},
    "spec": {
        "group": "k8s.cni.cncf.io",
        "scope": "Namespaced",
        "names": NAMES,
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": ANYTHING}],
    },
}


def template(app, annotation, **container):
    metadata = {"labels": {"app": app, **lan_pods.LABEL}, "annotations": {KEY: annotation}}
    main = {"name": "main", "image": "busybox", "imagePullPolicy": "IfNotPresent", **container}
    return {
        "metadata": metadata,
        "spec": {"terminationGracePeriodSeconds": 1, "containers": [main]},
    }


@pytest.fixture
def follow(cluster, workloads):
    """Runs sections of the page. The cluster has its definition, and the Deployment web."""

    def run(*sections):
        (cluster.desk / "statctl").unlink(missing_ok=True)
        (cluster.desk / "statctl").symlink_to(BUILD / "statctl")
        commands = doc_commands.read(PAGE, *sections)
        path = f"PATH={cluster.source}/k8s:$PATH"
        doc_commands.run(commands, lambda script: cluster.shell_of_reader(f"{path}\n{script}"))

    cluster.apply(CRD)
    definition = doc_commands.manifests(PAGE, "A macvlan network")[0]
    definition["metadata"]["namespace"] = "default"
    cluster.ok("POST", f"/apis/k8s.cni.cncf.io/v1/namespaces/default/{NAMES['plural']}", definition)
    annotation = doc_commands.manifests(PAGE, "The annotation")[0]["metadata"]["annotations"][KEY]
    spec = {"selector": {"matchLabels": {"app": "web"}}, "template": template("web", annotation)}
    lan_pods.create(
        cluster, "apps/v1", "Deployment", "web", spec | {"strategy": {"type": "Recreate"}}
    )
    cluster.kubectl("rollout", "status", "deployment/web")
    yield run
    options = "--namespace=kube-system", "--values=k8s/lan/values.yaml"
    cluster.run("helm", "upgrade", "netclaim", "k8s", *options)
    cluster.kubectl("delete", "crd", CRD["metadata"]["name"])
    cluster.run("helm", "test", "netclaim", options[0], "--logs")


def run_job(cluster):
    """As Rook's does, it waits for the status. As Longhorn's pods do, it has a nodeName."""
    script = "until grep -q public /info/status; do sleep 0.1; done; cat /info/status"
    mount = {"name": "info", "mountPath": "/info"}
    pod = template("probe", "lan@public", command=["sh", "-c", script], volumeMounts=[mount])
    field = {"path": "status", "fieldRef": {"fieldPath": f"metadata.annotations['{STATUS}']"}}
    volume = {"name": "info", "downwardAPI": {"items": [field]}}
    pod["spec"] |= {"restartPolicy": "Never", "nodeName": NODES[1], "volumes": [volume]}
    lan_pods.create(cluster, "batch/v1", "Job", "probe", {"template": pod})
    cluster.kubectl("wait", "--for=condition=Complete", "job/probe", f"--timeout={SECONDS}s")
    return json.loads(cluster.kubectl("logs", "job/probe"))


def test_way_over_and_back(cluster, follow):
    def answers():
        return cluster.run("ping", "-c1", "-W1", ADDRESS, check=False) is not None

    def refuses_unknown():
        pod = template("x", "unknown") | {"apiVersion": "v1", "kind": "Pod"}
        pod["metadata"]["name"] = "x"
        return cluster.api("POST", "/api/v1/namespaces/default/pods?dryRun=All", pod)[0] != 201

    def problem_of(name):
        rows = cluster.shell("k8s/kubectl-netclaim pods").splitlines()
        return next((row for row in rows if row.startswith(f"{name} ")), "")

    def summary():
        return cluster.shell("k8s/kubectl-netclaim summary || true")

    assert not answers()
    left = template("left", "lan") | {"apiVersion": "v1", "kind": "Pod"}
    left["metadata"] |= {"name": "left", "namespace": "default"}
    cluster.create(left)
    lan_pods.wait_running(cluster, "left")
    follow("Convert the definitions", "Run beside Multus")
    # The two pods of the quick start have addresses outside the range that lan has now.
    wait_for(lambda: "2 with a problem" in summary(), SECONDS, summary)
    assert "served by Multus" in problem_of("left") and "default/left" not in summary()
    assert answers() and MAC in cluster.run("ip", "neighbor", "show", ADDRESS)
    assert not refuses_unknown()

    follow("Remove Multus")
    wait_for(refuses_unknown, SECONDS, "the policy without Multus")
    wait_for(
        lambda: "it lacks an interface" in problem_of("left"), SECONDS, lambda: problem_of("left")
    )
    assert "default/left: it lacks an interface" in summary()
    # A pod that has its interface from Multus has no Event, and must be listed too.
    cluster.kubectl("delete", "events", "--field-selector=involvedObject.name=left")
    wait_for(lambda: "default/left: left by Multus" in summary(), SECONDS, summary)
    assert "3 with a problem" in summary()
    command = "kubectl run x --image=busybox --annotations=v1.multus-cni.io/default-network=lan"
    assert "Warning" in cluster.shell(f"{command} --dry-run=server 2>&1")
    default, own = run_job(cluster)
    assert default["default"] and (own["name"], own["interface"]) == ("default/lan", "public")
    assert own["ips"][0].startswith("192.168.1.2") and answers()

    follow("Go back")
    assert not answers()
