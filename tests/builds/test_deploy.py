# SPDX-License-Identifier: Apache-2.0
"""`make deploy` with a real registry, helm, API server and controllers. No kubelet runs."""

import hashlib
import json
import os
import platform
import subprocess

import pytest

import clients
import controlplane
import releases
import servers
from helm_chart import each_helm, helm_path
from procs import ROOT, wait_for

VERSION = (ROOT / "VERSION").read_text().strip()
PODS = "/api/v1/namespaces/kube-system/pods"

pytestmark = pytest.mark.skipif(platform.machine() != "x86_64", reason="builds for arm64 on amd64")


@pytest.fixture
def cluster():
    if not servers.built_versions() or not clients.path_of("helm"):
        pytest.skip("the servers of Kubernetes or helm are not built: make clustertest")
    controllers = (*controlplane.CONTROLLERS, "daemonset", "deployment", "replicaset")
    with controlplane.Cluster(controllers=controllers) as running:
        for name in ("amd64", "arm64", "s390x"):
            running.make_node(name, metadata={"labels": {"kubernetes.io/arch": name}})
        yield running


def make_deploy(*variables, **environment):
    return subprocess.run(
        ["make", "-s", "deploy", *variables],
        cwd=ROOT,
        env={**os.environ, **environment},
        capture_output=True,
        text=True,
        check=False,
    )


@each_helm
def test_deploy(helm, cluster, registry, tmp_path):
    admin = cluster.authority.client("admin", ["system:masters"])
    environment = {
        "KUBECONFIG": str(cluster.kubeconfig(tmp_path / "kubeconfig", certificate=admin)),
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
    }
    repository, printed = f"{registry}/team/netclaim", []
    (tmp_path / "helm").symlink_to(helm_path(helm))
    kubectl = servers.write_kubectl(cluster.version, tmp_path)
    older = releases.last().source / "k8s/crds"
    subprocess.run([kubectl, "apply", "-f", older], env=environment, cwd=tmp_path, check=True)

    def deploy(*variables):
        """Returns the image by its digest, and its architectures, as the registry has them."""
        common = (f"REGISTRY={registry}/team", "SKOPEO_ARGS=--dest-tls-verify=false")
        done = make_deploy(*common, *variables, **environment)
        assert done.returncode == 0, done.stderr
        printed.append(done.stdout + done.stderr)
        inspect = ["skopeo", "inspect", "--raw", "--tls-verify=false"]
        index = subprocess.check_output([*inspect, f"docker://{repository}:{VERSION}"])
        names = [entry["platform"]["architecture"] for entry in json.loads(index)["manifests"]]
        return f"{repository}:{VERSION}@sha256:{hashlib.sha256(index).hexdigest()}", names

    def pods(name):
        found = cluster.items(f"{PODS}?labelSelector=app.kubernetes.io/name={name}")
        return [pod["spec"] for pod in found if pod["spec"].get("nodeName")]

    def wanted_pods():
        """The number of nodes that the controller finds for the present DaemonSet."""
        found = cluster.get("/apis/apps/v1/namespaces/kube-system/daemonsets/netclaim")
        is_current = found["status"].get("observedGeneration") == found["metadata"]["generation"]
        return is_current and found["status"]["desiredNumberScheduled"]

    values = "HELM_ARGS=--set imagePullSecrets[0].name=login,operator.enabled=true"
    image, names = deploy("ARCHS=amd64", values)
    assert names == ["amd64"]
    assert wait_for(wanted_pods, 60, "the DaemonSet's status") == 1
    wait_for(lambda: pods("netclaim") and len(pods("netclaim-operator")) == 2, 60, "the pods")
    for pod in pods("netclaim") + pods("netclaim-operator"):
        assert pod["nodeName"] == "amd64" and pod["imagePullSecrets"] == [{"name": "login"}]
        assert {container["image"] for container in pod["containers"]} == {image}

    image, names = deploy()
    assert names == ["amd64", "arm64"] and "cannot build an image for s390x" in printed[1]
    assert wait_for(wanted_pods, 60, "the DaemonSet's status") == 2
    [pod] = wait_for(
        lambda: [pod for pod in pods("netclaim") if pod["nodeName"] == "arm64"], 60, "the new pod"
    )
    assert {container["image"] for container in pod["containers"]} == {image}
    assert pod["imagePullSecrets"] == [{"name": "login"}], "earlier values stay"
    assert "keeping" not in printed[0]
    assert "(RESET_VALUES=1 drops them): imagePullSecrets, operator.enabled\n" in printed[1]

    cluster.ok("DELETE", "/api/v1/nodes/amd64")
    assert deploy("RESET_VALUES=1", "VALUES=k8s/lan/values.yaml")[1] == ["arm64"]
    assert "values: accepted" in printed[2], "the native statctl has checked them"
    assert "dropping these values of the installed release: imagePullSecrets" in printed[2]
    found = cluster.get("/apis/apps/v1/namespaces/kube-system/daemonsets/netclaim")
    assert "imagePullSecrets" not in found["spec"]["template"]["spec"]

    assert deploy("CACHE=/proc")[1] == ["amd64"], "no sysroot can be made there"
    assert "cannot build an image for arm64" in printed[3]


@pytest.mark.parametrize("name", ("", "http://127.0.0.1:1"))
def test_registry_is_checked_first(name):
    done = make_deploy(f"REGISTRY={name}")
    assert done.returncode != 0 and "name a registry" in done.stderr and done.stdout == ""


@each_helm
def test_cluster_is_checked_before_the_build(helm, tmp_path):
    (tmp_path / "helm").symlink_to(helm_path(helm))
    done = make_deploy(
        "REGISTRY=127.0.0.1:1",
        f"HELM_ARGS=--kube-apiserver=https://127.0.0.1:{controlplane.free_port()}",
        PATH=f"{tmp_path}:{os.environ['PATH']}",
        KUBECONFIG=os.devnull,
    )
    assert done.returncode != 0 and "cannot reach the cluster" in done.stderr and done.stdout == ""
