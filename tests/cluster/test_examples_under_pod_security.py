# SPDX-License-Identifier: Apache-2.0
"""Each example names the strictest Pod Security Standard that admits its pods."""

import re

import yaml

from procs import ROOT, wait_for

ONE_VERSION = True
LEVELS = "restricted", "baseline", "privileged"
FIRST_EXAMPLES = "peers.yaml", "macvlan.yaml", "cluster-lan.yaml"


def specs_of_pods(path):
    objects = [each for each in yaml.safe_load_all(path.read_text()) if each and "spec" in each]
    specs = [each["spec"].get("template", each)["spec"] for each in objects]
    return [spec for spec in specs if "containers" in spec]


def test_examples_name_their_level(cluster):
    def namespace_with(level):
        labels = {"pod-security.kubernetes.io/enforce": level}
        wanted = {"metadata": {"generateName": "level-", "labels": labels}}
        name = cluster.ok("POST", "/api/v1/namespaces", wanted)["metadata"]["name"]
        path = f"/api/v1/namespaces/{name}"
        wait_for(lambda: cluster.get(f"{path}/serviceaccounts/default"), 30, "an account")
        return path

    def admits(level, spec):
        pod = {"metadata": {"name": "example"}, "spec": spec}
        status, answer = cluster.api("POST", f"{namespaces[level]}/pods?dryRun=All", pod)
        assert status == 201 or "violates PodSecurity" in answer["message"], answer
        return status == 201

    namespaces, needed, named = {level: namespace_with(level) for level in LEVELS}, {}, {}
    for directory in "lan", "examples", "rails":
        for path in (ROOT / "k8s" / directory).glob("*.yaml"):
            if specs := specs_of_pods(path):
                needed[path.name] = {next(n for n in LEVELS if all(admits(n, s) for s in specs))}
                named[path.name] = {*re.findall(r'Pod Security Standard "(\w+)"', path.read_text())}
    assert [needed[name] for name in FIRST_EXAMPLES] == [{"restricted"}] * 3
    assert named == needed
