# SPDX-License-Identifier: Apache-2.0
"""A node whose configuration changes while a pod has a device: what is prepared stays as it is, and the
status of the configuration says what the node made of it."""
import json

import pytest

import faults
import netclaim as nc
import mprpc
from cluster_netclaim import BOTH, CONFIGS, DUMMY, POOLS, ClusterNetclaim
from nsfd import Netns
from procs import wait_for
from world import Pod

pytestmark = pytest.mark.needs_root

REPEATED = {"pools": [POOLS[0], POOLS[0]]}


def dummies(count, **more):
    return {"deviceManagerConfigs": {"dummy": {"enabled": True, "count": count}, **more}}


class Node(ClusterNetclaim):
    """All daemons, but that the test has the role of nrihookd. Its links are in a namespace of its own."""

    def __init__(self, procs, rundir, cluster, kind, host):
        super().__init__(procs, rundir, cluster)
        self.create_config()
        self.statd = self.start_statd()
        via = host.inside()
        self.start_netnsd(via=via)
        self.start_dummy(via=via, kind=kind)
        self.wait_published("dummy0", "dummy1", "dummy2")
        self.start_draplugind()
        self.plugin = self.kubelet()
        self.plugin.register()

    def restart(self):
        self.statd.kill()
        self.statd = self.start_statd()
        self.wait_ready()
        self.wait_peer("dmgr-dummy", "published")

    def wait_nothing_published(self):
        wait_for(lambda: not self.published(), 60, "the end of all offers")

    def attach(self, claim, pod):
        self.wait_peer("netnsd", "connected")  # statd is ready without it
        uid = claim["status"]["reservedFor"][0]["uid"]
        return self.hook.call("pod.attach", {"podUID": uid, "sandboxID": "sandbox-1"}, [pod.fd])["devices"]

    def prepared(self, claim):
        entry = self.plugin.prepare([self.ref(claim)])[claim["metadata"]["uid"]]
        assert "error" not in entry, entry
        return entry["devices"]


@pytest.fixture
def kind(pytestconfig):
    return "ifb" if pytestconfig.why_no_dummy else "dummy"


@pytest.fixture
def node(cluster, procs, rundir, kind):
    with Netns() as host:
        made = Node(procs, rundir, cluster, kind, host)
        yield made
        made.plugin.close()


def links(pod):
    return [(link["ifname"], link["ifindex"], link["address"]) for link in json.loads(pod.run("ip", "-j", "link"))]


@pytest.mark.parametrize("killed", (False, True), ids=("running", "killed"))
def test_what_is_prepared_stays(node, killed):
    """killed: statd is killed after each change."""
    node.wait_conditions("Valid", "Applied")
    node.template("one", "fast-net", {"podIfName": "net1"})
    claim = node.pod_with_claim("app", "one")
    answer = node.prepared(claim)
    device = answer[0]["device_name"]
    others = {"dummy0", "dummy1", "dummy2"} - {device}
    with Pod() as pod:
        assert node.attach(claim, pod) == 1

        def held():
            return [{key: row[key] for key in ("DeviceName", "LogicalPool", "ClaimUID", "PodUID", "SandboxID", "PodIfName")}
                    for row in node.rows()]
        before, links_before = held(), links(pod)

        def stays():
            if killed:
                node.restart()
            assert held() == before and links(pod) == links_before
            assert node.prepared(claim) == answer

        # its pool is not configured any more, so nobody else can get it from there
        node.patch_config({"pools": [{**POOLS[0], "name": "other-net"}]})
        node.wait_published(*others)
        assert {d["attributes"]["pool"]["string"] for d in node.published().values()} == {"other-net"}
        node.wait_conditions("Valid", "Applied")
        stays()

        node.patch_config({**dummies(5), "pools": POOLS})
        node.wait_published(*(f"dummy{i}" for i in range(5)))
        stays()

        node.patch_config(dummies(0))
        node.wait_nothing_published()
        node.wait_conditions("Valid", "Applied")
        stays()

        node.patch_config({**dummies(1), **REPEATED})
        refused, _ = node.wait_conditions("Invalid", "NotAccepted")
        assert refused.startswith("spec.pools[1].name: duplicated pool name: fast-net")
        stays()
        assert node.published() == {} and refused in node.status()["notes"][0]

        node.patch_config({**dummies(3), "pools": POOLS})
        node.wait_published("dummy0", "dummy1", "dummy2")
        node.wait_conditions("Valid", "Applied")
        assert node.status()["notes"] == []
        stays()

        # a manager that is not wanted any more gives back what it has
        node.patch_config({"deviceManagerConfigs": {"dummy": None}})
        node.wait_nothing_published()
        node.wait_conditions("Valid", "Applied")
        stays()
        if killed:
            node.attach(claim, pod)  # as nrihookd does after each start, for statd has no namespaces then
        node.hook.call("pod.detach", {"podUID": before[0]["PodUID"], "sandboxID": "sandbox-1"})
        assert "net1" not in [name for name, *_ in links(pod)]
        assert "error" not in node.plugin.unprepare([node.ref(claim)])[claim["metadata"]["uid"]]
        node.patch_config(dummies(3))
        node.wait_published("dummy0", "dummy1", "dummy2")
    assert node.rows() == []


class Mocked:
    """statd, and managers whose answers the test decides."""

    def __init__(self, procs, rundir, cluster, server=None):
        self.netclaim = ClusterNetclaim(procs, rundir, cluster, server=server)
        self.netclaim.create_config()
        self.statd = self.netclaim.start_statd()
        self.netclaim.start_netnsd()
        self.dummy = nc.MockManager(self.netclaim, "dummy", [nc.dedicated("dummy0")])
        self.netclaim.wait_published("dummy0")
        self.netclaim.start_draplugind()
        self.kubelet = self.netclaim.kubelet()
        self.kubelet.register()


@pytest.fixture
def mocked(cluster, procs, rundir):
    made = Mocked(procs, rundir, cluster)
    yield made
    made.kubelet.close()


def test_what_a_manager_makes_of_it(mocked):
    netclaim, dummy = mocked.netclaim, mocked.dummy
    netclaim.wait_conditions("Valid", "Applied")
    netclaim.patch_config(dummies(7))
    wait_for(lambda: dummy.config == {"enabled": True, "count": 7}, 30, "the manager's configuration")
    assert len(dummy.asked("device.restore")) == 1, "the connection stays"

    dummy.failures["manager.configure", None] = mprpc.Error("invalid", "not seven and one")
    netclaim.patch_config(dummies(8))
    _, why = netclaim.wait_conditions("Valid", "Degraded")
    assert "dmgr-dummy continues with its earlier configuration" in why and "not seven and one" in why
    assert why in netclaim.status()["notes"]
    dummy.failures.clear()
    netclaim.patch_config(dummies(9))
    netclaim.wait_conditions("Valid", "Applied")

    netclaim.patch_config({"deviceManagerConfigs": BOTH})
    _, why = netclaim.wait_conditions("Valid", "Degraded")
    assert "dmgr-rxqueue is not connected" in why and "the chart value managers.rxqueue" in why
    nc.MockManager(netclaim, "rxQueue", [nc.shareable("eth0")])
    netclaim.wait_conditions("Valid", "Applied")


def test_another_driver_name(mocked):
    netclaim = mocked.netclaim
    netclaim.patch_config({"driverName": "other.example.com"})
    _, why = netclaim.wait_conditions("Valid", "RestartNeeded")
    assert why.startswith("spec.driverName: other.example.com needs a restart") and why in netclaim.status()["notes"]
    assert netclaim.status()["driverName"] == nc.DRIVER
    netclaim.template("one", "fast-net")
    claim = netclaim.pod_with_claim("app", "one")
    assert "error" not in mocked.kubelet.prepare([netclaim.ref(claim)])[claim["metadata"]["uid"]]
    netclaim.patch_config({"draRegistrationTimeout": 6})
    _, why = netclaim.wait_conditions("Valid", "DrainNeeded")
    assert "devices are prepared under the name" in why and "drain the node" in why
    netclaim.patch_config({"driverName": nc.DRIVER})
    netclaim.wait_conditions("Valid", "Applied")


def test_status_is_written_when_it_differs(cluster, proxy, procs, rundir):
    path = r"/ciliumnetworkdrivernodeconfigs/[^/]+/status"
    proxy.rule("PATCH", path, faults.answer(500), times=2)
    made = Mocked(procs, rundir, cluster, server=proxy.url)
    try:
        made.netclaim.wait_conditions("Valid", "Applied")
        assert made.statd.log.count("cannot write the status of the node's configuration") == 1
        written = len(proxy.seen("PATCH", path))
        assert written >= 3
        made.statd.kill()
        made.dummy.close()
        statd = made.netclaim.start_statd()
        nc.MockManager(made.netclaim, "dummy", [nc.dedicated("dummy0")])
        made.netclaim.wait_ready()

        # one by another hand is put right, and that is the only write since
        stored = cluster.get(f"{CONFIGS}/{made.netclaim.node}")
        cluster.ok("PUT", f"{CONFIGS}/{made.netclaim.node}/status", {**stored, "status": {"observedGeneration": 1}})
        made.netclaim.wait_conditions("Valid", "Applied")
        assert len(proxy.seen("PATCH", path)) == written + 1

        # as where Cilium's definition is installed
        proxy.rule("PATCH", path, faults.answer(404), times=None)
        for count in 4, 5:
            made.netclaim.patch_config(dummies(count))
            wait_for(lambda count=count: len(proxy.seen("PATCH", path)) == written + count - 2, 30, "a try")
        assert statd.log.count("the API server has no status for a CiliumNetworkDriverNodeConfig") == 1
    finally:
        made.kubelet.close()


def test_node_reports_again_after_a_failure_that_no_write_has_ended(cluster, proxy, procs, rundir):
    path = r"/ciliumnetworkdrivernodeconfigs/[^/]+/status"
    answers = iter((500, 404))
    proxy.rule("PATCH", path, lambda *call: faults.answer(next(answers))(*call), times=2)
    made = Mocked(procs, rundir, cluster, server=proxy.url)
    try:
        made.statd.wait_log("the API server has no status for a", 30)
        made.netclaim.patch_config(dummies(4))
        made.netclaim.wait_conditions("Valid", "Applied")
    finally:
        made.kubelet.close()


def test_start_with_an_invalid_configuration(cluster, procs, rundir):
    """Without an earlier one there is nothing to go on with."""
    netclaim = ClusterNetclaim(procs, rundir, cluster)
    netclaim.create_config(DUMMY, REPEATED["pools"])
    netclaim.start_statd(ready=False)
    why, _ = netclaim.wait_conditions("Invalid", "NotAccepted")
    assert "duplicated pool name" in why and not netclaim.status()["ready"]


def test_empty_pool(node):
    def reason():
        return node.conditions().get("PoolsHaveDevices")
    node.wait_conditions("Valid", "Applied")
    node.patch_config({"pools": [{"name": "p", "filter": {"ifNames": ["eth7"]}}]})
    wanted = "False", "EmptyPool", "pool p is empty: it refuses device dummy0 because ifNames does not contain dummy0"
    wait_for(lambda: reason() == wanted, 30, "the reason")
    node.patch_config({"pools": [POOLS[0]]})
    wait_for(lambda: node.conditions() and not reason(), 30, "the end of the condition")
