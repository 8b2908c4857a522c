# SPDX-License-Identifier: Apache-2.0
"""An administrator who changes the networks under running pods, and asks the LAN who answers."""

import subprocess

import yaml

import lan_pods
from local_cluster import NODES
from procs import ROOT, wait_for
from real_cluster import DRIVER

[LAN] = yaml.safe_load((ROOT / "k8s/lan/values.yaml").read_text())["networks"]
HELM_TEST = "helm test netclaim --namespace=kube-system --logs"


def set_values(cluster, *networks, **more):
    path = cluster.desk / "changed.yaml"
    path.write_text(yaml.safe_dump({"networks": list(networks)} | more))
    cluster.shell(f"helm upgrade netclaim k8s --namespace=kube-system --values={path}")
    cluster.kubectl("--namespace=kube-system", "rollout", "status", "daemonset/netclaim")


def apply_network(cluster, entry):
    """Returns the file of the Network."""
    spec = {field: value for field, value in entry.items() if field != "name"}
    head = {"apiVersion": "netclaim.io/v1alpha1", "kind": "Network"}
    path = cluster.desk / f"{entry['name']}.yaml"
    path.write_text(yaml.safe_dump(head | {"metadata": {"name": entry["name"]}, "spec": spec}))
    cluster.kubectl("apply", "-f", path)
    return path


def answers(address, source=None):
    argv = ["/bin/busybox", "ping", "-c", "1", "-W", "2", *(["-I", source] if source else [])]
    return subprocess.run([*argv, address], capture_output=True, check=False).returncode == 0


def spec_of(network, node=None, **changes):
    """Of a pod that asks for the network under resources.limits."""
    container = lan_pods.container(resources={"limits": {f"{DRIVER}/{network}": 1}})
    return lan_pods.pod_spec(node, resourceClaims=[], containers=[container], **changes)


def start(cluster, name, network, node=None, **changes):
    """Returns the pod's address."""
    lan_pods.create(cluster, "v1", "Pod", name, spec_of(network, node, **changes))
    lan_pods.wait_running(cluster, name)
    return cluster.address_of(name)


def wait_inspected(cluster):
    """Until the nodes know that the routers answer their pods."""
    show = "/proc/$(pgrep -ox statd)/root/usr/bin/statctl -o json allocations"

    def is_over():
        return not any("InspectionDue" in cluster.on_node(show, node) for node in NODES)

    wait_for(is_over, 30, "the inspections")
