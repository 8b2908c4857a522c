# SPDX-License-Identifier: Apache-2.0
"""The examples of eight rails on two nodes with simulated adapters and made-up GPUs."""

import contextlib
import ipaddress
import subprocess

import pytest
import yaml

import rails
from adapter_rdma import Rdma
from adapters import Simulation
from cluster_netclaim import ClusterNetclaim
from controlplane import MERGE_PATCH
from helm_chart import helm_path
from operator_netclaim import NODES, OperatorNetclaim
from procs import ROOT, patient, wait_for
from world import World

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

ONE_VERSION = True
GPUS, V1 = "gpu.example.com", "resource.k8s.io/v1"


def gpu_of(rail):
    """In another order than the rails, so that only the constraints can pair them."""
    return f"gpu-{rail * 3 % 8}"


def publish_gpus(cluster, node):
    roots = {gpu_of(rail): rails.root_of(rail) for rail in rails.RAILS}
    devices = [
        {"name": name, "attributes": {"resource.kubernetes.io/pcieRoot": {"string": root}}}
        for name, root in sorted(roots.items())
    ]
    pool = {"name": node, "generation": 1, "resourceSliceCount": 1}
    spec = {"driver": GPUS, "nodeName": node, "pool": pool, "devices": devices}
    metadata = {"name": f"{node}-gpus"}
    cluster.create({"apiVersion": V1, "kind": "ResourceSlice", "metadata": metadata, "spec": spec})


@pytest.fixture
def operator(procs, rundir, cluster):
    made = OperatorNetclaim(procs, rundir, cluster)
    yield made
    made.clean()


@pytest.fixture
def nodes(operator, procs, rundir, cluster):
    """By their names."""
    made = {}
    with contextlib.ExitStack() as stack:
        for name in "ab":
            (rundir / name).mkdir()
            node = ClusterNetclaim(procs, rundir / name, cluster)
            node.world = world = stack.enter_context(World())
            node.rdma = Rdma(stack.enter_context(Simulation(rundir / name, world.node, world.peer)))
            node.functions = rails.add_adapters(node.rdma)
            publish_gpus(cluster, node.node)
            made[node.node] = node
        yield made
        procs.finish()  # while their system calls are answered
        procs.all.clear()


def start(node):
    node.start_statd()
    inside = node.world.node.inside
    node.start_netnsd(via=inside())
    node.start_sriov("--sysfs-root", node.rdma.tree.path, via=inside(*node.rdma.simulation.via))
    node.wait_published(*(function.device for function in node.functions.values()))


def check_replica(node, claim):
    """Returns its addresses."""
    results = claim["status"]["allocation"]["devices"]["results"]
    allocated = {result["request"]: result["device"] for result in results}
    prepared = node.hook.call("claim.prepare", node.ref(claim), timeout=patient(40))["devices"]
    access = {device["device"]: device["access"] for device in prepared}
    rows = {row["DeviceName"]: row for row in node.rows()}
    own = []
    for rail, function in node.functions.items():
        assert allocated[f"rail{rail}"] == function.device
        assert allocated[f"gpu{rail}"] == gpu_of(rail)
        assert access[function.device]["rdma"] == node.rdma.devices[function.address].name
        row = rows[function.device]
        assert row["Config"]["podIfName"] == f"rail{rail}"
        (given,) = row["Config"]["interface"]["addresses"]
        address = ipaddress.ip_interface(given["address"])
        assert str(address.network) == f"10.{100 + rail}.0.0/16"
        assert node.rdma.guid(function)
        own.append(address)
    return own


def from_values():
    """The objects of k8s/rails, with those that the chart makes of its values."""
    argv = [helm_path("helm4"), "template", "netclaim", ROOT / "k8s", "--kube-version=1.34.0"]
    argv += ["--values", ROOT / "k8s/rails/values.yaml", "--show-only=templates/networks.yaml"]
    text = subprocess.check_output(argv, text=True) + "\n---\n"
    return [*filter(None, yaml.safe_load_all(text + (ROOT / "k8s/rails/trainer.yaml").read_text()))]


def from_example():
    return [*rails.example().values()]


@pytest.mark.parametrize("source", [from_values, from_example], ids=["values", "ClusterConfig"])
def test_example_of_eight_rails(nodes, operator, cluster, namespace, source):
    *objects, template, deployment = source()
    deployment = deployment["spec"]
    labels = {"metadata": {"labels": {"example.com/rails": "8"}}}
    for name in nodes:
        cluster.ok("PATCH", f"/api/v1/nodes/{name}", labels, content_type=MERGE_PATCH)
    gpus = {"selectors": [{"cel": {"expression": f"device.driver == '{GPUS}'"}}]}
    metadata = {"name": "gpu.nvidia.com"}
    cluster.create({"apiVersion": V1, "kind": "DeviceClass", "metadata": metadata, "spec": gpus})
    template["metadata"]["namespace"] = namespace
    for one in (*objects, template):
        cluster.create(one)
    operator.start()
    wait_for(lambda: len(operator.cluster.items(NODES)) == len(nodes), 60, "the NodeConfigs")
    for node in nodes.values():
        start(node)

    pods = []
    for number in range(deployment["replicas"]):  # no controller of Deployments runs here
        metadata = {"name": f"trainer-{number}", "namespace": namespace}
        spec = deployment["template"]["spec"]
        cluster.create({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
        pods.append(cluster.wait_bound(namespace, metadata["name"]))
    assert {pod["spec"]["nodeName"] for pod in pods} == set(nodes)
    addresses = set()
    for pod in pods:
        node, claim = nodes[pod["spec"]["nodeName"]], cluster.claims_of(pod)["rails"]
        addresses.update(check_replica(node, claim))
        node.hook.call("claim.unprepare", node.ref(claim), timeout=patient(40))
    assert len(addresses) == len(pods) * len(rails.RAILS)
