# SPDX-License-Identifier: Apache-2.0
"""A pod that asks by the annotation of Multus, beside one that asks by a limit, on a real node."""

import time

import cluster_netclaim
from fleet import LIMIT, numbered_networks
from netclaim import DRIVER
from network_status_netclaim import NETWORKS, STATUS, NetworkStatus
from procs import Processes
from report import median
from scale_comparison import THIS_BUILD

PODS = 10


def add_class(fleet, network):
    """As the chart does. Returns the name of its extended resource."""
    spec = fleet.classes[network]["spec"]
    resource = f"{DRIVER}/{network}.multus"
    parameters = {"pool": network, "multusDefinitions": [network]}
    config = [{"opaque": {"driver": DRIVER, "parameters": parameters}}]
    manifest = {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass"}
    manifest["metadata"] = {"name": f"{network}.multus.{DRIVER}"}
    spec = spec | {"extendedResourceName": resource, "config": config}
    fleet.cluster.create(manifest | {"spec": spec})
    return resource


def annotated_claim(fleet, name, network, resource):
    container = {"name": "main", "image": "none", "resources": {"limits": {resource: "1"}}}
    changes = {
        "metadata": {"annotations": {NETWORKS: network}},
        "spec": {"containers": [container]},
    }
    fleet.cluster.make_pod(fleet.namespace, name, **changes)
    return fleet.cluster.claims_of(fleet.cluster.wait_bound(fleet.namespace, name))[""]


def wait_status(fleet, name, version):
    events = fleet.cluster.events(fleet.pods_path, version)
    for metadata in (event["object"]["metadata"] for event in events):
        if metadata["name"] == name and STATUS in metadata.get("annotations", {}):
            break
    events.close()


def run(fleet, claim, has_status):
    """Returns statd's reads for the pod's life, and the milliseconds from attach to status."""
    node, since, delay = fleet.real[0], fleet.cluster.mark(), None
    version = fleet.cluster.get(f"{fleet.pods_path}?limit=1")["metadata"]["resourceVersion"]
    with node.running(claim):
        if has_status:
            begin = time.monotonic()
            wait_status(fleet, claim["status"]["reservedFor"][0]["name"], version)
            delay = (time.monotonic() - begin) * 1000
        node.wait_status_written()
    calls = fleet.cluster.calls(cluster_netclaim.ACCOUNT, since)
    of_pod = [call for call in calls if call.resource in ("pods", "resourceclaims")]
    return sum(call.verb in ("get", "list") for call in of_pod), delay


def annotation(comparison):
    if not comparison.can_share:
        comparison.progress("  the annotation needs Kubernetes 1.36")
        return
    (network,) = networks = numbered_networks(1)
    name, n_pods = network["name"], comparison.size(PODS, 1)
    with comparison.fleet(THIS_BUILD, 1, 0) as fleet:
        fleet.configure(networks)
        fleet.roll_out()
        resource = add_class(fleet, name)
        (directory := fleet.directory / "status").mkdir()
        processes = Processes(directory)
        fleet.callback(processes.finish)
        part = NetworkStatus(processes, directory, fleet.cluster)
        part.start("status")
        part.wait_idle("status")
        plain, annotated = [], []
        for number in range(n_pods):
            (claim,) = fleet.scheduled_claims(1, name, fleet.real[0], LIMIT)
            plain.append(run(fleet, claim, False))
            annotated.append(run(fleet, annotated_claim(fleet, f"a{number}", name, resource), True))
    reads = [median([n for n, _ in runs]) for runs in (plain, annotated)]
    delays = [delay for _, delay in annotated]
    comparison.report.table(
        "scale_annotation",
        f"{n_pods} pods that ask in each way, one at a time",
        ["", "by a limit", "by the annotation", "goal"],
        [
            ["reads of statd for a pod", *reads, "no more"],
            ["from the attach to network-status, median, ms", None, median(delays), None],
            ["the longest, ms", None, max(delays), 1000],
        ],
    )
