# SPDX-License-Identifier: Apache-2.0
"""A network's filter is changed in the API server while a pod runs, and statd goes on."""

import socket

import pytest

from cluster_netclaim import ClusterNetclaim
from filter_node import tables
from procs import wait_for
from world import LAN_SUBNETS

ONE_VERSION = True
pytestmark = pytest.mark.needs_root

NETWORK = {"name": "lan", "count": 2, "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.200"}


def test_running_pod_follows_its_network(cluster, procs, rundir, world):
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    cluster.create(netclaim.config() | {"spec": {"networks": [NETWORK]}})
    netclaim.start_statd()
    netclaim.start_netnsd(via=world.node.inside())
    netclaim.start_macvlan(via=world.node.inside())
    netclaim.wait_published("lan-0", "lan-1")
    netclaim.wait_peer("netnsd", "connected", 30)
    netclaim.template("lan", "lan")
    claim, pod = netclaim.pod_with_claim("db", "lan"), world.pod()
    netclaim.hook.call("claim.prepare", netclaim.ref(claim), timeout=60)
    sandbox = {"podUID": claim["status"]["reservedFor"][0]["uid"], "sandboxID": "db"}
    netclaim.hook.call("pod.attach", sandbox, [pod.fd], timeout=30)
    with pod.entered():
        sender = socket.socket(type=socket.SOCK_DGRAM)

    def may_send():
        try:
            return sender.sendto(b"?", ("192.0.2.1", 9)) > 0
        except PermissionError:
            return False

    with sender:
        netclaim.patch_config({"networks": [NETWORK | {"egress": []}]})
        wait_for(lambda: "inet netclaim-net1" in tables(pod), 20, "the filter")
        assert not may_send()
        netclaim.patch_config({"networks": [NETWORK]})
        wait_for(may_send, 20, "the end of the filter")
    wait_for(lambda: tables(pod) == ["netdev netclaim-net1"], 20, "the default guard alone")
