# SPDX-License-Identifier: Apache-2.0
"""dmgr-sriov in a cluster, with adapters that never were: two of two ports, each with two functions for programs of user
space, which need no links."""
import itertools

import netclaim as nc
from cluster_netclaim import RESOURCE, ClusterNetclaim
from procs import wait_for
from sysfs_tree import SysfsTree

ADAPTERS = {"0000:03:00": 0, "0000:04:00": 1}  # and the NUMA node of each
PORTS = [f"{adapter}.{port}" for adapter in ADAPTERS for port in range(2)]
OWN = f'device.attributes["{nc.DRIVER}"]'


def device_name(addr):
    return addr.replace(":", "-").replace(".", "-")


class ClaimsNetclaim(ClusterNetclaim):
    """With claims that pods name, and what the scheduler decides for each."""

    def claim(self, name):
        return self.cluster.claim(self.namespace, name)

    def make_claim_for(self, requests, name, constraints=()):
        """A claim and a pod that uses it, both of this name. An evicted pod stays until the test has ended it, as the kubelet
        would."""
        self.cluster.create({
            "apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim",
            "metadata": {"name": name, "namespace": self.namespace},
            "spec": {"devices": {"requests": requests, "constraints": list(constraints)}}})
        self.cluster.make_pod(self.namespace, name, {"net": name}, spec={
            "nodeSelector": {"kubernetes.io/hostname": self.node}, "terminationGracePeriodSeconds": 3600})

    def decision(self, name):
        """What the scheduler has allocated, as soon as it has tried; empty: nothing yet."""
        def results():
            return self.claim(name).get("status", {}).get("allocation", {}).get("devices", {}).get("results", ())
        wait_for(lambda: results() or self.cluster.why_pending(self.namespace, name), 60, "the scheduler's decision")
        return results()

    def allocated(self, name):
        """The devices that the scheduler has decided for; empty: it finds none."""
        results = self.decision(name)
        if not results:
            why = self.cluster.why_pending(self.namespace, name)
            if not why:  # the scheduler has tried again meanwhile, with success
                return self.allocated(name)
            assert "cannot allocate all claims" in why
        return [result["device"] for result in results]

    def delete_claim(self, name):
        self.cluster.delete_pod(self.namespace, name)
        self.cluster.ok("DELETE", f"{RESOURCE}/namespaces/{self.namespace}/resourceclaims/{name}")
        wait_for(lambda: not self.claim(name), 60, "the end of the claim")


class SriovNetclaim(ClaimsNetclaim):
    """The first port of each adapter has 25 Gb/s, the second has no link."""

    def __init__(self, procs, rundir, cluster, **pool):
        super().__init__(procs, rundir, cluster)
        self.tree = SysfsTree(rundir / "sys")
        self.functions = {}  # of each port
        for pf in PORTS:
            adapter, port = pf.split(".")
            name = f"nowhere{ADAPTERS[adapter]}{port}"
            self.tree.pf(pf, name, total=2, numvfs=2, numa_node=ADAPTERS[adapter])
            self.tree.set_netdev(pf, name, speed=-1 if port == "1" else 25000)
            self.functions[pf] = [f"{adapter}.{2 + 2 * int(port) + index}" for index in range(2)]
            for index, addr in enumerate(self.functions[pf]):
                self.tree.vf(pf, index, addr, driver="vfio-pci", numa_node=ADAPTERS[adapter])
        self.create_config({"sriov": {"enabled": True}},
                           [{"name": "functions", "filter": {"deviceManagers": ["sr-iov"]}, **pool}])
        self.statd = self.start_statd()
        self.start_sriov("--sysfs-root", self.tree.path)

    def all_functions(self):
        return [device_name(addr) for functions in self.functions.values() for addr in functions]

    def make_claim(self, name, count=1, constraints=(), expression="true", **more):
        exactly = {"deviceClassName": self.device_class("functions"), "count": count,
                   "selectors": [{"cel": {"expression": expression}}], **more}
        self.make_claim_for([{"name": "net", "exactly": exactly}], name, constraints)

    def try_claim(self, *args, **kw):
        """The published attributes of the devices that such a claim gets."""
        name = f"try-{next(self.numbers)}"
        self.make_claim(name, *args, **kw)
        names = self.allocated(name)
        self.delete_claim(name)
        devices = self.published()
        return [{key.rpartition("/")[2]: next(iter(value.values()))
                 for key, value in devices[name]["attributes"].items()} for name in names]

    numbers = itertools.count(1)
