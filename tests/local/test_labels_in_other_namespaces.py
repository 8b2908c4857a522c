# SPDX-License-Identifier: Apache-2.0
"""A tenant copies each namespaced object of netclaim, with its name and labels. The commands of
the plugin must neither believe nor touch the copies."""

import json
import re
import tarfile

import pytest
import yaml

import demo
from procs import wait_for
from real_cluster import NODE

TEAM = "a-team"  # lists have it before kube-system
USER = "audited"  # the audit log leaves out the group system:masters
ALL_PARTS = (
    "names.enabled=true,multusAnnotation.enabled=true,monitoring.dashboard.enabled=true,"
    "monitoring.podMonitor.enabled=true,monitoring.alerts.enabled=true"
)
MONITORING = {"podmonitors": "PodMonitor", "prometheusrules": "PrometheusRule"}


@pytest.fixture
def team(cluster):
    cluster.make_namespace(name=TEAM)
    cluster.kubectl(
        "create", "clusterrolebinding", USER, "--clusterrole=cluster-admin", f"--user={USER}"
    )
    cluster.kubeconfig(cluster.desk / USER, certificate=cluster.authority.client(USER))
    for plural, kind in MONITORING.items():
        schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
        version = {"name": "v1", "served": True, "storage": True}
        spec = {"group": "monitoring.coreos.com", "scope": "Namespaced"}
        spec["names"] = {"plural": plural, "kind": kind}
        spec["versions"] = [version | {"schema": {"openAPIV3Schema": schema}}]
        head = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
        cluster.apply(head | {"metadata": {"name": f"{plural}.{spec['group']}"}, "spec": spec})
    yield
    cluster.kubectl("delete", f"namespace/{TEAM}", f"clusterrolebinding/{USER}")
    cluster.kubectl("delete", "crd", *(f"{plural}.monitoring.coreos.com" for plural in MONITORING))


def add_look_alikes(cluster):
    """Their pods are newer than netclaim's and ready, but their operator is down."""
    text = cluster.shell(
        f"helm template netclaim k8s -n {TEAM} -f k8s/lan/values.yaml --kube-version=1.36.0 "
        f"--set={ALL_PARTS},networks[0].definitions={{default/lan}}"
    )
    objects = [o for o in yaml.safe_load_all(text) if o and "namespace" in o["metadata"]]
    labels = {"app.kubernetes.io/name": "netclaim-operator"}
    for version, kind, name in (
        ("v1", "ConfigMap", "netclaim-addresses"),
        ("coordination.k8s.io/v1", "Lease", "netclaim-operator"),
    ):
        metadata = {"name": name, "labels": labels}
        objects.append({"apiVersion": version, "kind": kind, "metadata": metadata})
    harmless = {"containers": [{"name": "statd", "image": "busybox"}]}
    harmless["volumes"] = [{"name": "run", "hostPath": {"path": "/run/netclaim"}}]
    harmless["terminationGracePeriodSeconds"] = 1
    of_helm = {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": TEAM}
    for each in objects:
        each["metadata"]["namespace"] = TEAM
        each["metadata"].setdefault("annotations", {}).update(of_helm)
        if each["kind"] in ("DaemonSet", "Deployment", "Pod"):
            runs = each["metadata"]["name"] == "netclaim"
            pod = each["spec"].get("template", each)
            pod["spec"] = harmless | ({} if runs else {"nodeSelector": {"no": "node"}})
    cluster.apply(*objects)
    cluster.kubectl(f"-n={TEAM}", "rollout", "status", "daemonset/netclaim", "--timeout=3m")
    return ",".join({each["kind"] for each in objects})


def plugin(cluster, words):
    command = f"KUBECONFIG={cluster.desk / USER} k8s/kubectl-netclaim {words}"
    return cluster.shell(f"{command} 2>&1; echo exit status $?")


def answers(cluster):
    """Without progress, and without what changes from one run to the next."""
    pod, archive = cluster.pods_of("peer")[0], cluster.desk / "trust.tar.gz"
    found = {}
    for words in (
        *("networks", "pods -A", "summary", "pools", f"--node={NODE} schema", f"release {NODE}"),
        *("check k8s/lan/values.yaml", "plan k8s/lan/values.yaml", f"report {archive}"),
    ):
        found[words] = re.sub(r"(?m)^\.\.\. .*\n", "", plugin(cluster, words))
    for words in "status", f"explain {pod}", f"diagnose {pod}", "test":
        stable = r"(?m)^(?:--- |daemons |rollout |No fault|All \d+ checks|exit status).*"
        found[words] = re.findall(stable, plugin(cluster, words))
        assert found[words][-1] == "exit status 0", words
    with tarfile.open(archive) as files:
        assert not any(TEAM.encode() in files.extractfile(each).read() for each in files)
    return found


def wait_until_settled(cluster):
    def n_used():
        networks = json.loads(cluster.shell("k8s/kubectl-netclaim networks -ojson"))
        return networks[0]["addresses"][0]["used"]

    wait_for(lambda: n_used() == 2, 60, "the status of the network")


def test_look_alikes_change_no_answer_and_stay_untouched(cluster, team):
    demo.show(cluster, print)
    wait_until_settled(cluster)
    alone = answers(cluster)
    kinds = add_look_alikes(cluster)
    listing = f"-n={TEAM}", "get", kinds, "-o=jsonpath={.items[*].metadata.uid}"
    wait_until_settled(cluster)
    copies, since = cluster.kubectl(*listing), cluster.mark()
    assert answers(cluster) == alone

    cluster.kubectl("delete", "deployment", "peer", "--cascade=foreground")
    assert plugin(cluster, "uninstall --crds").endswith("netclaim is removed.\nexit status 0\n")
    assert "no pod of netclaim runs" in plugin(cluster, "plan k8s/lan/values.yaml")
    assert cluster.kubectl(*listing) == copies
    objects = [event.get("objectRef", {}) for event in cluster.audit(USER, since)]
    assert any(each.get("subresource") == "exec" for each in objects)
    assert [each for each in objects if each.get("namespace") == TEAM] == []
