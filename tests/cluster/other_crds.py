# SPDX-License-Identifier: Apache-2.0
"""Other CRDs in the place of netclaim's, as Cilium's operator installs them."""

import contextlib
import copy

from procs import wait_for

NODE_CRD, CLUSTER_CRD = (
    f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/ciliumnetworkdriver{kind}configs.cilium.io"
    for kind in ("node", "cluster")
)
FILTER = "pfNames pciAddrs vendorIDs deviceIDs drivers ifNames deviceManagers parentIfNames"
CONDITION = "lastTransitionTime message observedGeneration reason status type"
CILIUMS_SPEC = {
    "driverName": None,
    "draRegistrationRetryInterval": None,
    "draRegistrationTimeout": None,
    "draRegistrationMaxAttempts": None,
    "pools": {"name": None, "filter": dict.fromkeys(FILTER.split())},
    "deviceManagerConfigs": {
        "dummy": {"enabled": None, "count": None},
        "sriov": {"enabled": None, "ifaces": {"ifName": None, "vfCount": None}},
        "macvlan": {"enabled": None, "ifaces": {"parentIfName": None, "count": None, "mode": None}},
    },
}


def keep_only(schema, fields):
    schema = schema.get("items", schema)
    schema.pop("x-kubernetes-validations", None)
    schema["properties"] = {name: schema["properties"][name] for name in fields}
    for name, inner in fields.items():
        if inner:
            keep_only(schema["properties"][name], inner)


def as_cilium(path, version):
    """Cilium's NodeConfig has no status, and that of its ClusterConfig has only conditions."""
    schema = version["schema"]["openAPIV3Schema"]
    del version["additionalPrinterColumns"]
    if path == NODE_CRD:
        keep_only(schema["properties"]["spec"], CILIUMS_SPEC)
        del schema["properties"]["status"], version["subresources"]
    else:
        keep_only(schema["properties"]["spec"], {"nodeSelector": None, "spec": CILIUMS_SPEC})
        del schema["properties"]["status"]["default"]
        keep_only(schema["properties"]["status"], {"conditions": dict.fromkeys(CONDITION.split())})


def with_plain_pools(_path, version):
    """Only the pools lose fields; the status stays."""
    schema = version["schema"]["openAPIV3Schema"]
    while "spec" in schema["properties"]:
        schema = schema["properties"]["spec"]
    keep_only(schema["properties"]["pools"], {"name": None, "filter": None})


def install_versions(cluster, path, versions):
    patch = {"spec": {"versions": versions}}
    cluster.ok("PATCH", path, patch, content_type="application/merge-patch+json")


def knows_filters(cluster, path):
    """Whether the server serves a CRD that has the field ingress of a pool."""
    spec = {"pools": [{"name": "p", "filter": {}, "ingress": []}]}
    kind = "Node" if path == NODE_CRD else "Cluster"
    probe = {
        "apiVersion": "cilium.io/v2alpha1",
        "kind": f"CiliumNetworkDriver{kind}Config",
        "metadata": {"name": "probe"},
        "spec": spec if path == NODE_CRD else {"spec": spec},
    }
    resource = path.rpartition("/")[2].partition(".")[0]
    query = "dryRun=All&fieldValidation=Strict"
    return cluster.api("POST", f"/apis/cilium.io/v2alpha1/{resource}?{query}", probe)[0] == 201


@contextlib.contextmanager
def replaced(cluster, change=as_cilium, paths=(NODE_CRD, CLUSTER_CRD)):
    ours = {path: cluster.get(path)["spec"]["versions"] for path in paths}
    try:
        for path, versions in copy.deepcopy(ours).items():
            change(path, versions[0])
            install_versions(cluster, path, versions)
        wait_for(lambda: not any(knows_filters(cluster, p) for p in paths), 30, "the other CRDs")
        yield
    finally:
        for path, versions in ours.items():
            install_versions(cluster, path, versions)
        wait_for(lambda: all(knows_filters(cluster, p) for p in paths), 30, "netclaim's CRDs")
