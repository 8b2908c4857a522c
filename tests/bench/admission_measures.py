# SPDX-License-Identifier: Apache-2.0
"""What the chart's admission policies add to the creation of a pod, with a real API server."""

import json
import subprocess
import time

import yaml

from cluster_measures import Running  # isort: skip, it extends the path

from helm_chart import helm_path
from procs import ROOT, wait_for
from report import median

KEY = "k8s.v1.cni.cncf.io/networks"
ROUNDS, CALLS = 6, 50
VALUES = {
    "networks": [{"name": "lan", "definitions": ["lan"]}],
    "multusAnnotation": {"enabled": True},
}
ANNOTATIONS = {
    "asks for nothing": None,
    "one network": "lan",
    "8 KiB of commas": "," * 8192,
    "8 KiB of objects": "[" + ",".join(['{"name":"lan"}'] * 546) + "]",
    "8 KiB in 32 entries": json.dumps([{"name": "lan", "x": "x" * 228}] * 32),
}


def policies():
    command = [helm_path("helm4"), "template", "netclaim", ROOT / "k8s", "--values=-"]
    command += ["--api-versions=admissionregistration.k8s.io/v1/MutatingAdmissionPolicy"]
    text = subprocess.check_output(command, input=json.dumps(VALUES), text=True)
    return [found for found in yaml.safe_load_all(text) if found and "Admission" in found["kind"]]


def create(cluster, text, query=""):
    """Returns the milliseconds, and the server's answer."""
    metadata = {"generateName": "p-", "annotations": {KEY: text} if text else {}}
    spec = {"containers": [{"name": "main", "image": "none"}], "schedulerName": "none"}
    path, begin = f"/api/v1/namespaces/default/pods{query}", time.monotonic()
    answer = cluster.api("POST", path, {"metadata": metadata, "spec": spec})[1]
    return (time.monotonic() - begin) * 1000, answer


def switch(cluster, bindings, is_on):
    def has_arrived():
        served, unknown = (create(cluster, text, "?dryRun=All")[1] for text in ("lan", "none"))
        return (".multus" in json.dumps(served.get("spec"))) == ("message" in unknown) == is_on

    for binding in bindings:
        if is_on:
            cluster.apply(binding)
        else:
            path = f"/apis/{binding['apiVersion']}/{binding['kind'].lower()}s"
            cluster.ok("DELETE", f"{path}/{binding['metadata']['name']}")
    wait_for(has_arrived, 30, "the policies")


def measure(report, chosen, cluster):
    objects = policies()
    bindings = [found for found in objects if found["kind"].endswith("Binding")]
    cluster.apply(*(found for found in objects if found not in bindings))
    times = {(name, is_on): [] for name in ANNOTATIONS for is_on in (True, False)}
    for is_on in [True, False] * (1 if chosen.smoke else ROUNDS):
        switch(cluster, bindings, is_on)
        for name, text in ANNOTATIONS.items():
            calls = 2 if chosen.smoke else CALLS if text is None else CALLS // 10
            times[name, is_on] += [create(cluster, text)[0] for _ in range(calls)]
    medians = (
        (name, median(times[name, True]), median(times[name, False])) for name in ANNOTATIONS
    )
    report.table(
        "admission",
        "Creating a pod; the goals are a ratio of 1.05 for the first row, and 50 ms for the others",
        ["ms", "with the policies", "without", "ratio"],
        [[name, own, bare, own / bare] for name, own, bare in medians],
    )


def admission(report, chosen):
    with Running(chosen.dir) as running:
        if running:
            measure(report, chosen, running.plane)
