# SPDX-License-Identifier: Apache-2.0
"""Pods that ask for networks by the annotation of Multus, under the chart's admission policies."""

import itertools
import json
import subprocess

import pytest
import yaml

import mprpc
from helm_chart import helm_path
from procs import ROOT, wait_for
from real_node import start

KEY, TAKEN = "k8s.v1.cni.cncf.io/networks", "netclaim-networks"
REQUIRED = "required-plugins.noderesource.dev"
OF_MULTUS = "the pod is left to Multus"


def has_limits(pod):
    return ".multus" in json.dumps(pod.get("spec"))


def chart(*networks, **option):
    values = {"networks": networks, "multusAnnotation": {"enabled": True, **option}}
    command = helm_path("helm4"), "template", "netclaim", ROOT / "k8s", "--values=-"
    return subprocess.run(
        [*command, "--show-only=templates/multus.yaml"],
        input=json.dumps(values),
        capture_output=True,
        text=True,
        check=False,
    )


def delete_all(cluster, objects):
    for found in objects:
        group, kind = found["apiVersion"], found["kind"].lower()
        plural = {"y": f"{kind[:-1]}ies", "s": f"{kind}es"}.get(kind[-1], f"{kind}s")
        cluster.ok("DELETE", f"/apis/{group}/{plural}/{found['metadata']['name']}")


class Annotated:
    """Starts pods that have nothing but the annotation."""

    def __init__(self, node, played, world, beside):
        self.node, self.played, self.world, self.cluster = node, played, world, played.cluster
        self.beside, self.ids = beside, itertools.count()
        self.names, self.installed = (f"pod-{n}" for n in itertools.count()), []

    def install(self, *networks, wait=0, **option):
        done = chart(*networks, besideMultus=self.beside, **option)
        assert done.returncode == 0, done.stderr
        self.installed = [found for found in yaml.safe_load_all(done.stdout) if found]
        self.cluster.apply(*self.installed)
        plain = [{k: v for k, v in network.items() if k != "definitions"} for network in networks]
        start(self.node, self.played, self.world, *plain, wait=wait)
        wait_for(lambda: ".multus" in json.dumps(self.admit("lan", dry=True)), 30, "the policy")
        if not self.beside:
            wait_for(lambda: "message" in self.admit("none", dry=True), 30, "the refusals")

    def remove(self):
        delete_all(self.cluster, self.installed)
        wait_for(lambda: "spec" in self.admit("none", dry=True), 30, "the end of the refusals")
        wait_for(lambda: not has_limits(self.admit("lan", dry=True)), 30, "the end of the policy")

    def admit(self, text, dry=False, annotations=None, **spec):
        """Returns the pod, or the server's refusal. text None: the pod lacks the annotation."""
        own = {} if text is None else {KEY: text if isinstance(text, str) else json.dumps(text)}
        pod = {"metadata": {"name": next(self.names), "annotations": own | (annotations or {})}}
        pod["spec"] = {"containers": [{"name": "main", "image": "localhost/none"}], **spec}
        path = f"/api/v1/namespaces/{self.node.namespace}/pods{'?dryRun=All' if dry else ''}"
        return self.cluster.api("POST", path, pod)[1]

    def prepare(self, pod):
        """Returns the claim."""
        assert "spec" in pod, pod["message"]
        bound = self.cluster.wait_bound(self.node.namespace, pod["metadata"]["name"])
        claim = self.cluster.claims_of(bound)[""]
        self.node.hook.call("claim.prepare", self.node.ref(claim))
        return claim

    def attach(self, pod, sandbox):
        """As nrihookd does."""
        metadata, annotations = pod["metadata"], pod["metadata"].get("annotations", {})
        request = {"podUID": metadata["uid"], "sandboxID": f"{metadata['name']}-{next(self.ids)}"}
        request |= {"podName": metadata["name"], "podNamespace": metadata["namespace"]}
        if text := annotations.get(TAKEN, None if self.beside else annotations.get(KEY)):
            request["networks"] = text
        self.node.hook.call("pod.attach", request, [sandbox.fd])
        return sandbox

    def run(self, text, **spec):
        """Returns the pod's sandbox."""
        self.last = self.admit(text, **spec)
        self.prepare(self.last)
        return self.attach(self.last, self.world.pod())

    def refusal(self, text):
        pod = self.admit(text)
        if "spec" not in pod:
            return pod["message"]
        if self.beside and not has_limits(pod):
            assert TAKEN not in pod["metadata"]["annotations"]
            return OF_MULTUS
        with pytest.raises(mprpc.Error) as refused:
            self.prepare(pod)
        return str(refused.value)


@pytest.fixture(name="pods", params=[False, True], ids=["alone", "beside Multus"])
def annotated_pods(request, real_node, played, world):
    if played.cluster.minor < 36:
        pytest.skip("MutatingAdmissionPolicy is stable from Kubernetes 1.36")
    made = Annotated(real_node, played, world, request.param)
    yield made
    made.remove()
