# SPDX-License-Identifier: Apache-2.0
"""A claim's life against the real servers, when a part of the cluster is away or another node has
the claim."""

import concurrent.futures
import json
import signal

import pytest

import netclaim as nc
import test_statd
from cluster_netclaim import DUMMY, ClusterNetclaim
from procs import wait_for
from slow_hardware import Gate
from test_attach import vfio

ONE_VERSION = True
setting = test_statd.setting


def named_claim(netclaim, pod):
    """A claim that outlives its pods, allocated for the first of them on this node."""
    request = {"name": "net", "exactly": {"deviceClassName": netclaim.device_class("fast-net")}}
    netclaim.cluster.create(
        {
            "apiVersion": "resource.k8s.io/v1",
            "kind": "ResourceClaim",
            "metadata": {"name": "named", "namespace": netclaim.namespace},
            "spec": {"devices": {"requests": [request]}},
        }
    )
    return use_claim(netclaim, pod)


def use_claim(netclaim, pod, namespace=None):
    cluster, namespace = netclaim.cluster, namespace or netclaim.namespace
    selector = {"nodeSelector": {"kubernetes.io/hostname": netclaim.node}}
    cluster.make_pod(namespace, pod, {"net": "named"}, spec=selector)
    return cluster.claims_of(cluster.wait_bound(namespace, pod))["net"]


@pytest.fixture
def other(cluster, procs, rundir):
    """A second node with the same names of devices."""
    directory = rundir / "other"
    directory.mkdir()
    processes = type(procs)(directory, procs.build)
    made = test_statd.Setting(processes, directory, cluster)
    yield made
    made.kubelet.close()
    processes.finish()


def test_device_of_a_deleted_claim_goes_to_the_next_pod(setting, cluster):
    """The kubelet has unprepared the claim before the boot, so it never does that again."""
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    setting.dummy.publish([nc.dedicated("dummy0")])
    netclaim.wait_published("dummy0")
    holder = netclaim.pod_with_claim("p1", "one")
    setting.prepared(holder)
    netclaim.wait_status_written()
    assert setting.unprepare(holder) == ""
    setting.restart(new_boot=True, options=["--prepare-wait", "10"])
    setting.dummy.publish([nc.dedicated("dummy0")])
    netclaim.wait_published("dummy0")
    assert len(netclaim.rows()) == 1
    cluster.delete_pod(netclaim.namespace, "p1")

    successor = netclaim.pod_with_claim("p2", "one")
    setting.prepared(successor)
    assert [row["ClaimUID"] for row in netclaim.rows()] == [successor["metadata"]["uid"]]


def test_node_offers_what_it_can_deliver(cluster, procs, rundir):
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    netclaim.create_config(DUMMY | {"sriov": {"enabled": True}}, [{"name": "all", "filter": {}}])
    netclaim.start_statd("--withdraw-after", "1")
    nc.MockManager(netclaim, "dummy", [nc.dedicated("dummy0")])
    nc.MockManager(netclaim, "sr-iov", [vfio("vf0")])

    def offers(*names):
        wait_for(lambda: sorted(netclaim.published()) == [*names], 10, f"slices with {names}")

    wait_for(lambda: ", published" in netclaim.status()["slices"], 30, "publication")
    offers()
    draplugind = netclaim.start_draplugind()
    with netclaim.kubelet() as kubelet:
        kubelet.register()
        offers("dummy0", "vf0")
        netclaim.leave_nrihookd()
        offers("vf0")  # it needs no attach
        netclaim.as_nrihookd()
        offers("dummy0", "vf0")
        draplugind.stop()
    offers()


def test_statd_that_stays_unready_offers_nothing(cluster, procs, rundir):
    """The kubelet keeps the slices, because the driver is registered."""
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    netclaim.create_config()
    statd = netclaim.start_statd()
    manager = nc.MockManager(netclaim, "dummy", [nc.dedicated("dummy0")])
    netclaim.wait_published("dummy0")
    statd.stop()
    manager.close()
    netclaim.start_statd("--withdraw-after", "1")
    netclaim.start_draplugind()
    with netclaim.kubelet() as kubelet:
        kubelet.register()
        wait_for(lambda: not netclaim.published(), 10, "slices without devices")
        assert not netclaim.status()["ready"]
        netclaim.as_nrihookd()
        nc.MockManager(netclaim, "dummy", [nc.dedicated("dummy0")])
        netclaim.wait_published("dummy0")


def test_draplugind_that_drains(cluster, procs, rundir):
    """The devices are withdrawn at once, until a draplugind is registered again."""
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    netclaim.create_config()
    netclaim.start_statd("--withdraw-after", "3600")
    nc.MockManager(netclaim, "dummy", [nc.dedicated("dummy0")])
    draplugind = netclaim.start_draplugind("--drain", "15")
    with netclaim.kubelet() as kubelet:
        kubelet.register()
        netclaim.wait_published("dummy0")
        draplugind.signal(signal.SIGTERM)
        wait_for(lambda: not netclaim.published(), 3, "slices without devices")
        assert draplugind.running() and "draplugind" not in str(netclaim.status().get("missing"))
        draplugind.kill()
    netclaim.start_draplugind()
    with netclaim.kubelet() as kubelet:
        assert not netclaim.published()
        kubelet.register()
        netclaim.wait_published("dummy0")


def test_restart_without_the_server_serves_the_pods(setting, cluster):
    netclaim = setting.netclaim
    netclaim.template("one", "fast-net")
    ending, running = (netclaim.pod_with_claim(name, "one") for name in ("p1", "p2"))
    for claim in ending, running:
        setting.prepared(claim)
    setting.statd.kill()
    cluster.kill_apiserver()
    try:
        setting.statd = netclaim.start_statd()
        setting.connect()
        assert setting.unprepare(ending) == ""
        assert [row["ClaimUID"] for row in netclaim.rows()] == [running["metadata"]["uid"]]
        assert "API server" in json.dumps(netclaim.status())
    finally:
        cluster.start_apiserver()
    setting.dummy.publish([nc.dedicated(f"dummy{i}") for i in range(4)])
    netclaim.wait_published(*(f"dummy{i}" for i in range(4)))
    setting.prepared(netclaim.pod_with_claim("p3", "one"))


def test_old_node_leaves_the_entry_of_the_new_one(setting, other, cluster):
    """The pod is deleted by force, and its node unprepares the claim after the failover."""
    old, new = setting.netclaim, other.netclaim
    claim = named_claim(old, "p1")
    setting.prepared(claim)
    old.wait_status_written()
    cluster.delete_pod(old.namespace, "p1")
    wait_for(lambda: "allocation" not in old.claim_now(claim)["status"], 60, "the deallocation")
    other.prepared(use_claim(new, "p2", old.namespace))
    entries = new.entries(claim)
    assert [entry["pool"] for entry in entries] == [new.node]

    assert setting.unprepare(claim) == ""
    assert old.entries(claim) == entries  # waits until no status is due
    assert old.records() == {}


def test_boot_restores_no_claim_of_another_node(setting, other, cluster):
    """Any user can bind a pod to this node and name a claim that is in use elsewhere."""
    claim = named_claim(other.netclaim, "p1")
    other.prepared(claim)
    other.netclaim.wait_status_written()
    cluster.make_pod(other.netclaim.namespace, "p2", {"net": "named"}, node=setting.netclaim.node)
    setting.restart(new_boot=True)
    assert setting.netclaim.rows() == []


def test_pods_of_the_node_are_listed_in_one_call(setting, cluster):
    """Only the first page of a list comes from the server's index of nodes."""
    netclaim = setting.netclaim
    for number in range(30):
        cluster.make_pod(netclaim.namespace, f"p{number}", node=netclaim.node)
    mark = netclaim.mark()
    setting.restart(new_boot=True)
    lists = [
        event["requestURI"]
        for event in cluster.audit(("kube-system", "netclaim"), mark)
        if event.get("objectRef", {}).get("resource") == "pods"
    ]
    assert lists and not [uri for uri in lists if "continue=" in uri]


def test_events_say_what_is_waited_for(setting):
    netclaim = setting.netclaim
    netclaim.start_netnsd()
    netclaim.wait_peer("netnsd", "connected")
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("p1", "one")
    device = claim["status"]["allocation"]["devices"]["results"][0]["device"]
    pod = claim["status"]["reservedFor"][0]

    def attach():
        with test_statd.NamedPod() as netns, open(netns.path, "rb") as file:
            request = {"podUID": pod["uid"], "podName": "p1", "podNamespace": netclaim.namespace}
            netclaim.hook.call("pod.attach", request | {"sandboxID": "s1"}, [file.fileno()])

    with concurrent.futures.ThreadPoolExecutor() as pool:
        for method, work, reason in (
            ("device.setup", lambda: setting.prepared(claim), "PrepareWaiting"),
            ("device.attach", attach, "AttachWaiting"),
        ):
            gate, call = Gate(setting.dummy, method, device), pool.submit(work)
            try:
                event = netclaim.wait_event(reason, 2)
            finally:
                gate.open()
            assert f"dmgr-dummy, which works on device {device}" in event["note"]
            call.result()
