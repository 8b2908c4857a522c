# SPDX-License-Identifier: Apache-2.0
"""Receive queues as the real scheduler gives them away: shares of one device, each with a part of its capacity."""

import os
import subprocess
import time

import pytest

from cluster_netclaim import ClusterNetclaim
from netns import Netns
from procs import wait_for
from sriov_netclaim import OWN, ClaimsNetclaim
from sysfs_tree import SysfsTree
from world import NamedPod

pytestmark = pytest.mark.needs_root


def nic(host, name, peer):
    host.ip("link", "add", name, "numrxqueues", "8", "type", "veth", "peer", "name", peer)
    host.ip("link", "set", name, "up")
    host.ip("link", "set", peer, "up")


@pytest.fixture
def host():
    with Netns() as netns:
        nic(netns, "nic0", "other")
        yield netns


def queue_of(netclaim, claim):
    return netclaim.entries(claim)[0]["data"]["Dev"]["physicalQueueID"]


def test_pods_get_a_queue_each_until_none_is_left(procs, rundir, cluster, host):
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    netclaim.create_config({"rxQueue": {"enabled": True, "ifaces": [{"ifName": "nic0", "count": 3}]}})
    netclaim.start_statd()
    netclaim.start_rxqueue(via=["nsenter", f"--net={host.path}", "--"])
    netclaim.wait_published("nic0")
    netclaim.template("queue", "rx-queue-pool", capacity={"rxQueues": "1"})
    claims = [netclaim.pod_with_claim(f"pod-{n}", "queue") for n in range(3)]
    for claim in claims:
        netclaim.hook.call("claim.prepare", netclaim.ref(claim))
    queues = [queue_of(netclaim, claim) for claim in claims]
    assert sorted(queues) == [5, 6, 7]

    netclaim.start_netnsd(via=["nsenter", f"--net={host.path}", "--"])
    netclaim.start_draplugind()
    netclaim.wait_peer("netnsd", "connected")
    netclaim.wait_peer("draplugind", "registering")
    with NamedPod() as sandbox:  # its interface leases no queue, and that is in the status
        fd = sandbox.open()
        pod = {"podUID": claims[0]["status"]["reservedFor"][0]["uid"], "sandboxID": "box"}
        netclaim.hook.call("pod.attach", pod, [fd])
        os.close(fd)
        assert "leasing RX queue nic0/" in netclaim.entries(claims[0])[0]["conditions"][0]["message"]
        netclaim.hook.call("pod.detach", pod)

    netclaim.make_pod("late", "queue")
    assert "cannot allocate all claims" in cluster.wait_pending(netclaim.namespace, "late")
    netclaim.hook.call("claim.unprepare", netclaim.ref(claims[1]))
    cluster.delete_pod(netclaim.namespace, "pod-1")
    pod = cluster.wait_bound(netclaim.namespace, "late")
    late = cluster.claims_of(pod)["net"]
    netclaim.hook.call("claim.prepare", netclaim.ref(late))
    assert queue_of(netclaim, late) == queues[1]


def test_queue_is_selected_by_its_adapter(procs, rundir, cluster, host):
    """Changes of the interface reach the scheduler, and rewrite the slice once a second at most."""
    nic(host, "nic1", "another")
    tree = SysfsTree(rundir / "sys")
    for at, speed in enumerate([10000, 25000]):
        tree.pf(f"0000:0{3 + at}:00.0", f"nic{at}", total=0, numa_node=at)
        tree.set_netdev(f"0000:0{3 + at}:00.0", f"nic{at}", speed=speed)
    netclaim = ClaimsNetclaim(procs, rundir, cluster)
    netclaim.create_config({"rxQueue": {"enabled": True, "ifaces": [{"ifName": "nic0"}, {"ifName": "nic1", "count": 2}]}})
    netclaim.start_statd()
    via = ["nsenter", f"--net={host.path}", "--"]
    netclaim.start_rxqueue("--sysfs-root", tree.path, via=via)
    netclaim.wait_published("nic0", "nic1")

    def select(name, expression):
        netclaim.make_claim_for([{"name": "queue", "exactly": {
            "deviceClassName": netclaim.device_class("rx-queue-pool"), "capacity": {"requests": {"rxQueues": "1"}},
            "selectors": [{"cel": {"expression": expression}}]}}], name)
        return netclaim.allocated(name)
    assert select("fast", f"{OWN}.linkSpeed >= 25000") == ["nic1"]
    assert select("faster", f"{OWN}.linkSpeed > 25000") == []

    since, begin = netclaim.mark(), time.monotonic()
    for last in range(1301, 1306):
        changes = "".join(f"link set nic1 mtu {mtu}\n" for _ in range(100) for mtu in (1300, last))
        subprocess.run([*via, "ip", "-batch", "-"], input=changes, text=True, check=True)
        wait_for(lambda mtu=last: netclaim.published()["nic1"]["attributes"]["maxMTU"] == {"int": mtu}, 30, "the last MTU")
    writes = [call for call in netclaim.calls(since) if call.resource == "resourceslices"]
    assert 1 <= len(writes) <= time.monotonic() - begin + 1
    assert select("small", f"{OWN}.maxMTU == 1305") == ["nic1"]
    # the last: with an interface whose queues are all used the scheduler of 1.34 finds none on others
    assert select("near", 'device.attributes["resource.kubernetes.io"].numaNode == 0') == ["nic0"]
