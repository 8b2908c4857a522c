# SPDX-License-Identifier: Apache-2.0
"""A user with `view` or `edit` in one namespace: what the chart's role grants them, and what the
plugin answers. The API server judges each request; the test writes what nodes would."""

import json
import re
import subprocess

import pytest
import yaml

from controlplane import MERGE_PATCH
from helm_chart import classes_of, helm_path
from netclaim import DRIVER
from plugin_desk import RBAC
from plugin_scene import LAN, RESOURCE, Scene
from procs import ROOT, wait_for

ONE_VERSION = True
USER, READERS = "developer", "netclaim-network-readers"
STORAGE, GPU = f"storage.{DRIVER}", "gpu.example.com"
VALUES = {
    "networks": [
        {"name": "lan", "subnet": "192.168.1.0/24", "definitions": ["payroll/lan"]},
        {"name": "storage", "parent": "eth7", "vlan": 742},
    ],
    "multusAnnotation": {"enabled": True},
}
ROUTER_LOST = {"type": "NetworkHealthy", "status": "False", "reason": "RouterLost"}


def rendered(values, version="1.36.0"):
    argv = [helm_path("helm4"), "template", "netclaim", ROOT / "k8s", "--values=-"]
    argv.append(f"--kube-version={version}")
    text = subprocess.check_output(argv, input=json.dumps(values), text=True)
    return [found for found in yaml.safe_load_all(text) if found]


def readers_in(objects):
    return [found for found in objects if found["metadata"]["name"] == READERS]


class Developer(Scene):
    """No controller aggregates roles here, so the parts of `view` and `edit` are bound."""

    def __init__(self, cluster, directory):
        super().__init__(cluster, directory, "echo 'has run exec' >&2; exit 1")
        self.bind("view")

    def bind(self, role):
        binding = {"metadata": {"name": role}, "subjects": [{"kind": "User", "name": USER}]}
        binding["roleRef"] = {"kind": "ClusterRole", "name": f"system:aggregate-to-{role}"}
        self.cluster.ok("POST", f"{RBAC}/namespaces/{self.namespace}/rolebindings", binding)
        verb = "list" if role == "view" else "create"
        wait_for(lambda: self.can(verb, "pods"), 30, "the role")

    def kubectl(self, *words):
        argv = [self.directory / "kubectl", f"--kubeconfig={self.directory}/.kube/config"]
        argv += [f"--cache-dir={self.directory}/cache", f"--as={USER}", "-n", self.namespace]
        return subprocess.run([*argv, *words], capture_output=True, text=True, check=False)

    def can(self, *words):
        return self.kubectl("auth", "can-i", *words).returncode == 0

    def publish(self, objects):
        self.cluster.apply(*objects)
        wait_for(lambda: self.can("get", f"deviceclasses/{LAN}"), 30, "the role")

    def install_chart(self):
        objects = rendered(VALUES)
        self.cluster.ok("DELETE", f"{RESOURCE}/deviceclasses/{LAN}")
        self.cluster.apply(*(found for found in objects if found["kind"] == "DeviceClass"))
        self.cluster.apply(*classes_of(VALUES["networks"]))
        self.cluster.ok("POST", f"{RESOURCE}/deviceclasses", self.named(GPU, {}))
        self.publish(readers_in(objects))

    def ask(self, *words, status=0):
        done = self.run(f"--as={USER}", "-n", self.namespace, *words)
        said = done.stdout + done.stderr
        assert done.returncode == status, said
        assert not any(text in said.lower() for text in ("forbidden", "has run", "error")), said
        return done


@pytest.fixture
def developer(cluster, tmp_path):
    cluster.apply(*sorted((ROOT / "k8s/crds").glob("*.yaml")))
    yield Developer(cluster, tmp_path)
    for kind in "clusterrolebindings", "clusterroles":
        cluster.delete_all(f"{RBAC}/{kind}?labelSelector=app.kubernetes.io/name=netclaim-readers")


def test_role_grants_the_classes_of_the_networks_and_nothing_else(developer):
    def rules():
        lines = developer.kubectl("auth", "can-i", "--list").stdout.splitlines()
        return {" ".join(line.split()) for line in lines}

    before = rules()
    developer.install_chart()
    assert rules() - before == {
        f"deviceclasses.resource.k8s.io [] [{name}] [get]" for name in (LAN, STORAGE)
    }
    shown = developer.kubectl("get", "deviceclasses", LAN, STORAGE, "-oyaml")
    assert shown.returncode == 0
    assert not any(text in shown.stdout for text in ("192.168", "eth7", "vlan", "payroll"))
    for words in (
        *("deviceclasses", f"deviceclass {GPU}", f"deviceclass lan.multus.{DRIVER}"),
        *("ndcc", "ndcc netclaim", "ndnc worker", "resourceslices", "nodes"),
        *("resourceclaims -A", "pods -n kube-system", "configmaps -n kube-system"),
    ):
        assert "Forbidden" in developer.kubectl("get", *words.split()).stderr, words


def test_chart_binds_the_groups_of_its_value():
    def groups(values, *version):
        found = readers_in(rendered(values, *version))
        return [subject["name"] for subject in found[-1]["subjects"]] if found else None

    assert groups(VALUES) == groups(VALUES | {"networkReaders": None}) == ["system:authenticated"]
    assert groups(VALUES | {"networkReaders": ["a", "b"]}, "v1.36.0-gke.100") == ["a", "b"]
    assert groups(VALUES | {"networkReaders": []}) is None
    assert groups(VALUES, "v1.36.0-gke.100") is None
    assert groups({}) is None  # a rule without names would permit all classes


def test_names_of_the_networks(developer):
    assert "networkReaders" in developer.ask("networks", status=1).stderr
    developer.publish([ROOT / "k8s/network-readers.yaml"])
    assert developer.ask("networks").stdout.split()[-1:] == [LAN]
    developer.install_chart()
    assert [line.split() for line in developer.ask("networks").stdout.splitlines()[1:]] == [
        [name, f"{DRIVER}/{name}", f"{name}.{DRIVER}"] for name in ("lan", "storage")
    ]
    networks = json.loads(developer.ask("networks", "-ojson").stdout)
    assert [network["name"] for network in networks] == ["lan", "storage"]


def test_own_pods(cluster, developer):
    developer.install_chart()
    space = developer.namespace
    developer.add_running("healthy")
    hidden = f"own.{DRIVER}"  # it exists, but the user may not read it
    cluster.ok("POST", f"{RESOURCE}/deviceclasses", developer.named(hidden, {}))
    developer.add_running("of-hidden-class", of_class=hidden)
    developer.add_running("cut", **ROUTER_LOST, message="the router is silent")
    address = {"op": "add", "path": "/status/devices/0/networkData/ips", "value": ["10.1.0.7/24"]}
    path = f"{developer.claims}/cut/status"
    cluster.ok("PATCH", path, [address], content_type="application/json-patch+json")
    for name, pod, second in ("b", "cut", 1), ("a", "cut", 2), ("c", "healthy", 3):
        event = {"metadata": {"name": name}, "reportingComponent": DRIVER, "reason": "RouterLost"}
        event |= {"message": f"event {name}", "lastTimestamp": f"2026-01-01T00:00:0{second}Z"}
        uid = cluster.pod(space, pod)["metadata"]["uid"]
        event["involvedObject"] = {"namespace": space, "uid": uid}
        cluster.ok("POST", f"/api/v1/namespaces/{space}/events", event)
    cluster.ok(
        "PATCH", "/api/v1/nodes/worker", {"spec": None}, content_type=MERGE_PATCH
    )  # uncordon
    for name, of_class in ("class", f"lna.{DRIVER}"), ("gpu", GPU):
        developer.add_pod(name, {"exactly": {"deviceClassName": of_class, "count": 9}})
    container = {"name": "main", "image": "none", "resources": {"limits": {f"{DRIVER}/lna": 1}}}
    cluster.make_pod(space, "limit", spec={"containers": [container]})
    for name in "class", "limit", "gpu":
        cluster.wait_pending(space, name)

    problems = {r["pod"]: r["problem"] for r in json.loads(developer.ask("pods", "-ojson").stdout)}
    assert problems == {
        "healthy": None,
        "of-hidden-class": None,
        "cut": "RouterLost: the router is silent",
        **{
            name: f"there is no such network; the cluster has: lan, storage. Write {meant}, "
            "and create the pod again."
            for name, meant in (("class", LAN), ("limit", f"{DRIVER}/lan"))
        },
    }
    assert f"Write {DRIVER}/lan," in developer.ask("explain", "limit").stdout
    assert "cut" in developer.ask("explain", "10.1.0.7").stdout
    explained = developer.ask("explain", "cut").stdout
    assert "10.1.0.7/24" in explained
    assert re.search("NetworkHealthy=False since .*  RouterLost: the router", explained)
    assert explained.index("event b") < explained.index("event a") and "event c" not in explained
    diagnosis = developer.ask("diagnose", "cut", "to", "10.0.0.1", status=4).stdout
    assert diagnosis.endswith("Likely cause (lan): RouterLost: the router is silent\n")
    assert "were not checked" in developer.ask("diagnose", "healthy").stdout
    for name, status, result in ("cut", 4, "bad"), ("healthy", 0, "not-checked"):
        printed = developer.ask("diagnose", name, "-ojson", status=status).stdout
        assert json.loads(printed).get("result") == result


def test_refusal_is_one_line(developer):
    developer.bind("edit")
    values = ROOT / "k8s/lan/values.yaml"
    for words in (
        *("status", "summary", "test", "report", "pools", "release worker", "uninstall"),
        *(f"check {values}", f"plan {values}", f"plan {values} --image=netclaim"),
    ):
        done = developer.run(f"--as={USER}", *words.split())
        [line] = (done.stdout + done.stderr).splitlines()
        assert done.returncode == 1 and "needs an administrator" in line, words
    for words in "pods -A", "pods -n kube-system", "explain kube-system/netclaim-x":
        [line] = developer.ask(*words.split(), status=1).stderr.splitlines()
        assert "you may not read the" in line
    assert "there is no pod" in developer.ask("diagnose", "absent", status=1).stderr
