# SPDX-License-Identifier: Apache-2.0
"""The kubelet probes a pod at its first address, which is IPv6 in some clusters."""

import http.client
import json
import re
import socket

import pytest
import yaml

import small_kernel
from procs import ROOT, wait_for

pytestmark = pytest.mark.needs_root

DEPLOYMENTS = "operator/operator.yaml", "names/names.yaml", "network-status/network-status.yaml"


def container_of(manifest):
    objects = yaml.safe_load_all((ROOT / "k8s" / manifest).read_text())
    (deployment,) = (found for found in objects if found["kind"] == "Deployment")
    return deployment["spec"]["template"]["spec"]["containers"][0]


def arguments_of(container):
    """With the namespace, which the kubelet would fill in."""
    return [re.sub(r"\$\(\w*NAMESPACE\)", "kube-system", word) for word in container["args"]]


def write_kubeconfig(directory):
    """No server listens there. The probes do not depend on one."""
    path = directory / "kubeconfig"
    config = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "c"}}],
        "clusters": [{"name": "c", "cluster": {"server": "https://127.0.0.1:1"}}],
        "users": [{"name": "c", "user": {"token": "none"}}],
    }
    path.write_text(json.dumps(config))
    path.chmod(0o644)
    return path


def probe(node, address, container):
    get = container["livenessProbe"]["httpGet"]
    ports = {port["name"]: port["containerPort"] for port in container["ports"]}
    connection = http.client.HTTPConnection(address, ports.get(get["port"], get["port"]), timeout=5)
    try:
        with node.entered():
            connection.connect()
        connection.request("GET", get["path"])
        return connection.getresponse().status
    except OSError as error:
        return error
    finally:
        connection.close()


def wait_for_answer(node, address, container):
    wait_for(
        lambda: probe(node, address, container) == 200,
        10,
        lambda: f"an answer at {address}: {probe(node, address, container)}",
    )


@pytest.mark.parametrize("manifest", DEPLOYMENTS)
def test_operator_answers_the_kubelet_in_both_families(procs, rundir, world, manifest):
    container, pod = container_of(manifest), world.pod()
    more = "--kubeconfig", write_kubeconfig(rundir), "--user", "64703:64703"
    procs.start("operatord", *arguments_of(container), *more, via=pod.inside())
    for address in pod.addresses:
        wait_for_answer(world.node, address, container)


def test_operator_answers_on_a_kernel_without_ipv6(procs, rundir, world):
    container, pod = container_of(DEPLOYMENTS[0]), world.pod()
    more = "--kubeconfig", write_kubeconfig(rundir), "--user", "64703:64703"
    via = pod.inside(*small_kernel.without(rundir, family=socket.AF_INET6))
    procs.start("operatord", *arguments_of(container), *more, via=via)
    wait_for_answer(world.node, pod.addresses[0], container)
    assert isinstance(probe(world.node, pod.addresses[1], container), ConnectionRefusedError)
