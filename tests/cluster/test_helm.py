# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/installation.md with Helm 3 and 4, at an API server of their own."""

import json
import os
import re
import subprocess

import pytest

import controlplane
import doc_commands
import releases
import servers
from helm_chart import each_helm, helm_path
from procs import ROOT

pytestmark = each_helm

FINALIZER = "netclaim.io/pods"
CHANGES = {"values.yaml": "k8s/lan/values.yaml"}


@pytest.fixture(scope="module")
def own_cluster():
    if not servers.built_versions():
        pytest.skip("no servers of Kubernetes are built: make clustertest")
    with controlplane.Cluster() as running:
        yield running


@pytest.fixture
def shell(own_cluster, helm, tmp_path):
    admin = own_cluster.authority.client("admin", ["system:masters"])
    servers.write_kubectl(own_cluster.version, tmp_path)
    (tmp_path / "helm").symlink_to(helm_path(helm))
    environment = {
        "KUBECONFIG": str(own_cluster.kubeconfig(tmp_path / "kubeconfig", certificate=admin)),
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
        "HOME": str(tmp_path),
    }

    def run(script):
        argv = ["bash", "-eo", "pipefail", "-c", script]
        return subprocess.check_output(argv, cwd=ROOT, env=environment, text=True)

    yield run
    run("kubectl delete -f k8s/crds")


def networks(shell):
    return shell("kubectl get ndcc netclaim -o 'jsonpath={.spec.spec.networks[*].name}'")


def test_over_older_definitions(shell):
    shell(f"kubectl apply -f {releases.last().source}/k8s/crds")
    doc_commands.run(doc_commands.read("docs/installation.md", "Helm"), shell, CHANGES)
    assert networks(shell) == "lan"
    kept = shell("scripts/kept_values.py netclaim --namespace kube-system --set image.tag=1")
    assert kept == "image.repository, networks\n"
    shell("helm uninstall netclaim --namespace kube-system")


def test_a_change_applies_the_file_and_keeps_the_image(shell, tmp_path):
    def pod():
        text = shell("kubectl get daemonset netclaim --namespace kube-system -o json")
        return json.loads(text)["spec"]["template"]

    shell(
        "helm install netclaim k8s --namespace kube-system -f k8s/lan/values.yaml "
        "--set image.repository=example.com/netclaim,image.tag=mine,image.architectures={arm64} "
        "--set imagePullSecrets[0].name=login,nodeConfig.clusterSubnets={10.0.0.0/8}"
    )
    before, path = pod(), tmp_path / "values.yaml"
    path.write_text((ROOT / "k8s/lan/values.yaml").read_text())
    command = re.search(r"^\t(helm upgrade .*)", (ROOT / "docs/networks.md").read_text(), re.M)[1]
    for _ in range(2):
        shell(command.replace("values.yaml", str(path)))
        assert pod() == before
    assert not shell("kubectl get ndcc netclaim -o jsonpath={.spec.spec.clusterSubnets}")
    shell("helm uninstall netclaim --namespace kube-system")


def test_an_upgrade_keeps_the_daemons_of_a_served_network(shell, tmp_path):
    head = {"apiVersion": "netclaim.io/v1alpha1", "kind": "Network", "spec": {"dhcp": True}}
    path = tmp_path / "iot.json"
    path.write_text(json.dumps(head | {"metadata": {"name": "iot", "finalizers": [FINALIZER]}}))
    shell("helm install netclaim k8s --namespace kube-system -f k8s/lan/values.yaml")
    shell(f"kubectl wait --for=condition=Established -f k8s/crds; kubectl apply -f {path}")
    shell("helm upgrade netclaim k8s --namespace kube-system --reset-values")
    found = shell("kubectl get daemonsets,deployments --namespace kube-system -o wide")
    shell("""kubectl patch ncnet iot --type=merge -p '{"metadata": {"finalizers": null}}'""")
    shell("helm uninstall netclaim --namespace kube-system")
    assert "netclaim-operator" in found and "ipam-dhcp" in found


@pytest.mark.second_tier("installation")
def test_chart_refuses_the_definitions_of_the_last_release(shell):
    install = (
        "helm install netclaim k8s --namespace kube-system --dry-run=server "
        "--set image.repository=example.com/netclaim -f k8s/lan/values.yaml"
    )
    apply = "kubectl apply --server-side --force-conflicts -f"
    shell(f"{apply} {releases.last().source}/k8s/crds")
    assert f"run {apply} k8s/crds" in shell(f"! {install} 2>&1")
    shell(f"{apply} k8s/crds")
    shell(install)


def test_rendered_manifests(shell, tmp_path):
    manifests = str(tmp_path / "netclaim.yaml")
    commands = doc_commands.read("docs/installation.md", "Argo CD, Flux and helm template")
    doc_commands.run(commands, shell, CHANGES | {"netclaim.yaml": manifests})
    assert networks(shell) == "lan"
    assert "netclaim-test" not in shell("kubectl get pods --all-namespaces")
    shell(f"kubectl diff --server-side -f {manifests}; kubectl delete -f {manifests}")
