# SPDX-License-Identifier: Apache-2.0
"""The manifests of the Cilium Network Driver's documentation, applied as they stand, and the commands with which it verifies them.

docs/migration.md has the two differences: the names of ResourceSlices, and `statctl statedb` in the place of `cilium-dbg statedb`. An
argument statedb is a function that returns its output.
"""
import json
import subprocess

import device_pods
import yaml
from procs import wait_for
from real_cluster import DRIVER, HERE, NODE, POD_SECONDS

EXAMPLES = HERE / "cilium"
METADATA = "/var/run/kubernetes.io/dra-device-attributes/resourceclaimtemplates/{0}/{0}/" + f"{DRIVER}-metadata.json"

# its filters for jq
STATE = """{inventory: .["networkdriver-dra-devices"] | map({Name, Manager}),
            allocations: .["networkdriver-dra-allocations"] |
                map({DeviceName, Manager, LogicalPool, ShareID, ConsumedCapacity, PodUID, ClaimUID, Config})}"""
QUEUES = """.["networkdriver-dra-allocations"][] | select(.Manager == "rxQueue") |
            {DeviceName, ShareID, ConsumedCapacity, PreparedDevice}"""
RESULTS = ".status.allocation.devices.results[] | {device, shareID, consumedCapacity}"


def jq(program, text):
    return json.loads(subprocess.run(["jq", program], input=text, stdout=subprocess.PIPE, text=True, check=True).stdout)


def table(cluster, *what):
    """The rows of `kubectl get`, by the headings."""
    lines = [line.split() for line in cluster.kubectl("get", *what).splitlines()]
    return [dict(zip(lines[0], line)) for line in lines[1:]]


def shown(cluster, *what):
    return yaml.safe_load(cluster.kubectl("get", *what, "-o", "yaml"))


def claim_of(cluster, pod):
    """The pod's claim, and what the scheduler has chosen for it."""
    [row] = [row for row in table(cluster, "resourceclaims", "-A") if row["NAME"].startswith(pod)]
    assert row["STATE"] == "allocated,reserved"
    what = ("resourceclaim", row["NAME"], "-n", row["NAMESPACE"])
    wait_for(lambda: shown(cluster, *what)["status"].get("devices"), 60, "the status of the claim's device")
    return shown(cluster, *what), jq(RESULTS, cluster.kubectl("get", *what, "-o", "json"))


def metadata_of(cluster, pod, request):
    text = cluster.kubectl("exec", pod, "--", "cat", METADATA.format(request))
    [device] = json.JSONDecoder().raw_decode(text)[0]["requests"][0]["devices"]
    return device


def check_configuration(cluster, example, pool, count):
    """The node runs the configuration of this example, and publishes its devices."""
    cluster.wait_applied()
    assert [row["NAME"] for row in table(cluster, "ciliumnetworkdrivernodeconfigs")] == [NODE]
    written = yaml.safe_load((EXAMPLES / example).read_text())
    assert shown(cluster, "ciliumnetworkdrivernodeconfig", NODE)["spec"]["pools"] == written["spec"]["pools"]

    def pools():
        return [device["attributes"]["pool"]["string"] for found in shown(cluster, "resourceslice")["items"]
                for device in found["spec"].get("devices", ())]
    wait_for(lambda: pools() == [pool] * count, 60, f"{count} devices of {pool}")
    [row] = table(cluster, "resourceslice")
    assert row["NAME"].startswith(f"00000-{DRIVER}-{NODE}-") and (row["NODE"], row["DRIVER"], row["POOL"]) == (NODE, DRIVER, NODE)
    assert len(shown(cluster, "resourceslice", row["NAME"])["spec"]["devices"]) == count


def check_function(cluster, statedb):
    """The pod dpdk-app, on a node with the pool sriov-pool."""
    before = cluster.links()
    cluster.kubectl("apply", "-f", EXAMPLES / "function.yaml")
    cluster.wait_ready("pod/dpdk-app")
    assert f"sriov-pool.{DRIVER}" in [row["NAME"] for row in table(cluster, "deviceclasses")]
    assert "sriov-claim" in [row["NAME"] for row in table(cluster, "resourceclaimtemplates", "-A")]
    claim, result = claim_of(cluster, "dpdk-app")
    name = claim["status"]["devices"][0]["device"]
    assert result == {"device": name, "shareID": None, "consumedCapacity": None}

    state = jq(STATE, statedb())
    assert len(state["inventory"]) == 4 and {"Name": name, "Manager": "sr-iov"} in state["inventory"]
    assert state["allocations"] == [{
        "DeviceName": name, "Manager": "sr-iov", "LogicalPool": "sriov-pool", "ShareID": "", "ConsumedCapacity": None,
        "PodUID": cluster.pod("default", "dpdk-app")["metadata"]["uid"], "ClaimUID": claim["metadata"]["uid"],
        "Config": {"podIfName": "sriov0", "vlan": 1001, "interfaceSysctlIPv4": {"arp_filter": "1"}}}]

    link, arp_filter = cluster.in_pod("dpdk-app", "ip -o link show sriov0; cat /proc/sys/net/ipv4/conf/sriov0/arp_filter").splitlines()
    assert "UP" in link and arp_filter == "1" and device_pods.vlans(cluster) == [1001]
    device = metadata_of(cluster, "dpdk-app", "net")
    assert device["name"] == name and device["networkData"]["interfaceName"] == "sriov0"

    device_pods.delete(cluster, "dpdk-app")
    assert jq(STATE, statedb())["allocations"] == [] and cluster.links() == before


def check_dummy_and_sriov(cluster, statedb):
    """On a node without pods, which has configuration.yaml before and afterwards."""
    cluster.kubectl("apply", "-f", EXAMPLES / "dummy.yaml")
    check_configuration(cluster, "dummy.yaml", "fast-net", 3)
    device_pods.create(cluster, "dummy")  # the documentation has no pod for these
    state = jq(STATE, statedb())
    assert state["inventory"] == [{"Name": f"dummy{number}", "Manager": "dummy"} for number in range(3)]
    assert [row["LogicalPool"] for row in state["allocations"]] == ["fast-net"]
    device_pods.delete(cluster, "dummy")

    cluster.kubectl("apply", "-f", EXAMPLES / "sriov.yaml")
    check_configuration(cluster, "sriov.yaml", "sriov-pool", 4)
    check_function(cluster, statedb)
    cluster.configure()
    cluster.wait_applied()


def check_queue(cluster):
    """The pod's eth0 is a veth device, which leases no queue: the queue is reserved, and that is said."""
    cluster.kubectl("apply", "-f", EXAMPLES / "queue.yaml")
    cluster.wait_ready("pod/rx-queue-app")
    device = metadata_of(cluster, "rx-queue-app", "rx-queue")
    ipv4, ipv6 = (entry["ip"] for entry in cluster.pod("default", "rx-queue-app")["status"]["podIPs"])
    assert device["networkData"]["interfaceName"] == "eth0" and device["networkData"]["ips"] == [f"{ipv4}/24", f"{ipv6}/64"]
    assert device["attributes"]["rxQueueID"] == {"int": 1}
    _, result = claim_of(cluster, "rx-queue-app")
    row = jq(QUEUES, cluster.statedb())
    assert (row["DeviceName"], row["ShareID"]) == ("ens3f0", result["shareID"]) and 7 in row["PreparedDevice"].values()
    assert row["ConsumedCapacity"] == result["consumedCapacity"] == {"rxQueues": "1"}
    wait_for(lambda: "leasing RX queue ens3f0/7 to eth0: " in cluster.kubectl("get", "resourceclaims", "-o", "yaml"), 60,
             "the reason in the claim's status")
    cluster.kubectl("delete", "-f", EXAMPLES / "queue.yaml", f"--timeout={POD_SECONDS}s")
