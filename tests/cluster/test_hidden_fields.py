# SPDX-License-Identifier: Apache-2.0
"""Another CRD takes the place of netclaim's, and the API server hides the fields that it lacks."""

import contextlib
import http.client
import shutil

import pytest
import yaml

import faults
import other_crds
import releases
from cluster_netclaim import CONFIGS as NODE_CONFIGS
from cluster_netclaim import DUMMY, ClusterNetclaim
from controlplane import MERGE_PATCH, free_port
from operator_netclaim import CONFIGS, NODES, spec_of
from other_crds import CLUSTER_CRD, NODE_CRD, replaced
from played_nodes import PlayedNodes
from procs import wait_for

ONE_VERSION = True
pytestmark = pytest.mark.needs_root

GUARDED = [{"name": "guarded", "filter": {"deviceManagers": ["dummy"]}, "ingress": []}]
PLAIN = [{"name": "plain", "filter": {"deviceManagers": ["dummy"]}}]
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.240-192.168.1.250"}
CURE = "kubectl apply --server-side --force-conflicts -f k8s/crds"
CHANGES = [other_crds.as_cilium, other_crds.with_plain_pools]


@pytest.fixture
def operator(played):
    return played.operator


def events_of(cluster, uid):
    found = cluster.items("/apis/events.k8s.io/v1/namespaces/default/events")
    own = [e for e in found if (e["regarding"]["uid"], e["reason"]) == (uid, "FieldsHidden")]
    return [e["note"] for e in own if "hides fields" in e["note"]]


class Watched(ClusterNetclaim):
    """statd alone. Its log shows each configuration that it takes."""

    def __init__(self, procs, rundir, cluster, pools=GUARDED, server=None):
        super().__init__(procs, rundir, cluster, server=server)
        self.uid = self.create_config(DUMMY, pools)["metadata"]["uid"]
        self.path = f"{NODE_CONFIGS}/{self.node}"
        self.port = free_port()
        self.start()

    def start(self, ready=True):
        self.statd = self.start_statd("--metrics-address", f"127.0.0.1:{self.port}", ready=ready)

    def wait_recorded(self):
        def look():
            conditions = self.cluster.get(self.path).get("status", {}).get("conditions", ())
            return any(found.get("fields") for found in conditions)

        wait_for(look, 30, "the list of fields in the status")

    def hidden_note(self):
        return next(
            (note for note in self.status().get("notes", ()) if "hides fields" in note), None
        )

    def wait_hidden(self):
        return wait_for(self.hidden_note, 30, "the note on hidden fields")

    def metric(self):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port)) as connection:
            connection.request("GET", "/metrics")
            lines = connection.getresponse().read().decode().splitlines()
        return next(line.split()[1] for line in lines if line.startswith("netclaim_config_fields"))

    def pools_in_use(self):
        return yaml.safe_load((self.state_dir / "config.json").read_text())["spec"]["pools"]

    def boot(self):
        self.statd.kill()
        shutil.rmtree(self.state_dir)
        self.start(ready=False)


# --- the node


@pytest.mark.parametrize("change", CHANGES)
def test_node_keeps_its_configuration_over_a_restart_and_waits_after_a_boot(
    procs, rundir, cluster, change
):
    node = Watched(procs, rundir, cluster)
    node.wait_recorded()
    assert node.metric() == "0"
    with replaced(cluster, change, [NODE_CRD]):
        note = node.wait_hidden()
        assert "(pools.ingress)" in note and CURE in note and "keeps its last" in note
        assert node.metric() == "1" and node.pools_in_use() == GUARDED
        assert wait_for(lambda: events_of(cluster, node.uid), 10, "an Event") == [note]

        node.statd.kill()
        node.start()
        assert node.wait_hidden() == note and node.pools_in_use() == GUARDED

        node.boot()
        assert "no pod with a claim starts" in node.wait_missing(CURE)
        assert not node.status()["ready"] and node.metric() == "1"
    node.statd.wait_log("restored what was prepared", 30)
    assert node.metric() == "0" and node.pools_in_use() == GUARDED
    assert cluster.get(node.path)["spec"]["pools"] == GUARDED


def test_node_without_a_list_in_the_status_goes_by_the_generation(procs, rundir, cluster):
    """As with the CRDs of 0.4.0, which drop the list."""

    def without_the_list(_path, version):
        status = version["schema"]["openAPIV3Schema"]["properties"]["status"]
        del status["properties"]["conditions"]["items"]["properties"]["fields"]

    ours = cluster.get(NODE_CRD)["spec"]["versions"]
    older = cluster.get(NODE_CRD)["spec"]["versions"]
    without_the_list(NODE_CRD, older[0])
    other_crds.install_versions(cluster, NODE_CRD, older)
    try:
        with replaced(cluster, paths=[NODE_CRD]):
            pass  # the server now serves the older CRD
        node = Watched(procs, rundir, cluster)
        wait_for(node.conditions, 30, "a status")
        with replaced(cluster, paths=[NODE_CRD]):
            node.wait_hidden()
            node.statd.kill()
            node.start()
            node.wait_hidden()
            assert node.pools_in_use() == GUARDED
    finally:
        other_crds.install_versions(cluster, NODE_CRD, ours)
    node.wait_recorded()


def test_erased_field_stays_in_use_until_the_configuration_is_applied_again(procs, rundir, cluster):
    node = Watched(procs, rundir, cluster)
    node.wait_recorded()
    with replaced(cluster, paths=[NODE_CRD]):
        node.wait_hidden()
        node.patch_config({"deviceManagerConfigs": {"dummy": {"count": 4}}})
    assert "ingress" not in cluster.get(node.path)["spec"]["pools"][0]
    node.boot()
    node.wait_missing("apply the configuration again")
    node.patch_config({"pools": GUARDED})
    node.statd.wait_log("restored what was prepared", 30)
    assert node.pools_in_use() == GUARDED


def test_user_can_remove_a_field(procs, rundir, cluster):
    """Also while statd is away, when the status still lists the field."""
    node = Watched(procs, rundir, cluster)
    node.wait_recorded()
    node.statd.kill()
    node.patch_config({"pools": PLAIN})
    node.start()
    assert node.pools_in_use() == PLAIN and not node.hidden_note()
    node.patch_config({"pools": GUARDED})
    wait_for(lambda: node.pools_in_use() == GUARDED, 30, "the filter")
    node.patch_config({"pools": PLAIN})
    wait_for(lambda: node.pools_in_use() == PLAIN, 30, "no filter")


def test_status_that_is_under_way_erases_nothing(procs, rundir, cluster, proxy):
    """The write is made for netclaim's CRD, and arrives under the other one."""
    path = r"/ciliumnetworkdrivernodeconfigs/[^/]+/status"
    hold = proxy.rule("PATCH", path, faults.delay())
    node = Watched(procs, rundir, cluster, server=proxy.url)
    hold.wait()
    with replaced(cluster, other_crds.with_plain_pools, [NODE_CRD]):
        hold.release()
        node.wait_hidden()
    node.wait_recorded()
    assert cluster.get(node.path)["spec"]["pools"] == GUARDED


def test_node_keeps_a_change_that_its_status_does_not_have_yet(procs, rundir, cluster, proxy):
    """The status lists the fields of the generation before."""
    node = Watched(procs, rundir, cluster, server=proxy.url)
    node.wait_recorded()
    hold = proxy.rule("PATCH", r"/ciliumnetworkdrivernodeconfigs/[^/]+/status", faults.delay())
    node.patch_config({"deviceManagerConfigs": {"dummy": {"count": 4}}})
    node.statd.wait_log("network driver configuration changed", 30)
    hold.wait()
    with replaced(cluster, other_crds.with_plain_pools, [NODE_CRD]):
        hold.release()
        node.wait_hidden()
        assert node.pools_in_use() == GUARDED
    node.statd.wait_log("complete again", 30)
    assert cluster.get(node.path)["spec"]["pools"] == GUARDED


# --- the operator


def wait_metric(operator, value, name="operatord"):
    line = f'netclaim_operator_fields_hidden{{config="all"}} {value}'

    def look():
        with contextlib.suppress(ConnectionError):
            return line in operator.get("/metrics", name)

    wait_for(look, 30, line)


def test_networks_outlive_a_definition_without_them(operator, cluster):
    nodes = PlayedNodes(operator)
    nodes.join("n1")
    nodes.configure(LAN)
    first = operator.start()
    nodes.start_pods("n1", "lan")
    nodes.wait_status('"Complete"', '"used": 1')
    config, spec, ledger = (
        cluster.get(f"{CONFIGS}/all"),
        cluster.get(f"{NODES}/n1")["spec"],
        nodes.ledger(),
    )

    with replaced(cluster):
        wait_metric(operator, 1)
        (note,) = wait_for(lambda: events_of(cluster, config["metadata"]["uid"]), 30, "an Event")
        since = cluster.mark()
        assert "(networks)" in note and CURE in note
        nodes.join("n2")
        first.stop()
        operator.start("second")
        wait_metric(operator, 1, "second")
        wait_for(
            lambda: len(events_of(cluster, config["metadata"]["uid"])) == 2, 30, "a new leader"
        )
        assert operator.writes(since) == [] and nodes.ledger() == ledger
    wait_metric(operator, 0, "second")
    assert cluster.get(f"{CONFIGS}/all")["spec"] == config["spec"]
    nodes.start_pods("n2", "lan")
    assert cluster.get(f"{NODES}/n1")["spec"]["networks"] == spec["networks"]


def test_status_of_the_operator_that_is_under_way_erases_nothing(operator, cluster, proxy):
    hold = proxy.rule("PATCH", r"/ciliumnetworkdriverclusterconfigs/all/status", faults.delay())
    operator.make_config("all", spec={"networks": [LAN]})
    operator.start(server=proxy.url)
    hold.wait()
    with replaced(cluster, paths=[CLUSTER_CRD]):
        hold.release()
        wait_metric(operator, 1)
    operator.wait_rollout("all", "Complete")
    assert cluster.get(f"{CONFIGS}/all")["spec"]["spec"]["networks"][0]["name"] == "lan"


def test_operator_keeps_a_change_that_its_status_does_not_have_yet(operator, cluster, proxy):
    """The status lists the fields of the generation before."""
    operator.make_config("all", spec={"pools": GUARDED})
    operator.start(server=proxy.url)
    operator.wait_rollout("all", "Complete")
    hold = proxy.rule("PATCH", r"/ciliumnetworkdriverclusterconfigs/all/status", faults.delay())
    operator.patch(f"{CONFIGS}/all", {"spec": {"spec": {"deviceManagerConfigs": DUMMY}}})
    hold.wait()
    with replaced(cluster, other_crds.with_plain_pools, [CLUSTER_CRD]):
        hold.release()
        wait_metric(operator, 1)
    operator.wait_rollout("all", "Complete")
    assert cluster.get(f"{CONFIGS}/all")["spec"]["spec"]["pools"] == GUARDED


@pytest.mark.parametrize("change", CHANGES)
def test_no_node_gets_a_pool_without_its_filter(operator, cluster, change):
    """Only the CRD of the NodeConfigs is replaced."""
    operator.make_node("n1")
    operator.make_config("all", spec={"pools": GUARDED})
    operator.start()
    operator.wait_owners(n1="guarded")
    version = cluster.get(f"{NODES}/n1")["metadata"]["resourceVersion"]
    with replaced(cluster, change, [NODE_CRD]):
        operator.make_node("n2")
        operator.wait_rollout("all", "FieldsHidden", CURE)
        wait_metric(operator, 1)
        assert operator.owners() == {"n1": "guarded"}
    operator.wait_owners(n1="guarded", n2="guarded")
    assert cluster.get(f"{NODES}/n1")["metadata"]["resourceVersion"] == version
    assert all(found["spec"]["pools"] == GUARDED for found in cluster.items(NODES))
    wait_metric(operator, 0)


def test_status_names_the_crd_and_blames_no_node(operator, cluster, plugin):
    """The server's refusal of a patch quotes the whole NodeConfig, which is long here."""
    nodes = PlayedNodes(operator)
    nodes.join("n1")
    nodes.configure(LAN, *({"name": f"other-{n}", "dhcp": True} for n in range(8)))
    operator.start()
    nodes.wait_status('"Complete"', '"offering": 1')
    with replaced(cluster, paths=[NODE_CRD]):
        operator.wait_rollout("all", "FieldsHidden", CURE)
        printed = plugin("networks")
        assert CURE in printed and "netclaim release" not in printed
    operator.wait_rollout("all", "Complete")
    with replaced(cluster, paths=[CLUSTER_CRD]):
        wait_for(lambda: "hides fields" in plugin("networks"), 30, lambda: plugin("networks"))


def test_operator_restores_what_another_client_has_erased(operator, cluster):
    operator.make_node("n1")
    operator.make_config("all", spec={"pools": GUARDED})
    operator.start()
    operator.wait_owners(n1="guarded")
    with replaced(cluster):
        cluster.ok(
            "PATCH", f"{NODES}/n1", {"metadata": {"labels": {"a": "b"}}}, content_type=MERGE_PATCH
        )
    wait_for(lambda: cluster.get(f"{NODES}/n1")["spec"]["pools"] == GUARDED, 40, "the filter")


def test_node_cannot_stop_the_operator_by_listing_fields(operator):
    for name in "n1", "n2":
        operator.make_node(name)
    operator.make_config("all")
    operator.start()
    operator.wait_owners(n1="all", n2="all")
    operator.report("n1")
    status = operator.cluster.get(f"{NODES}/n1")["status"]
    status["conditions"][0]["fields"] = {"networks.name": True}
    operator.patch(f"{NODES}/n1/status", {"status": status})
    operator.make_node("n3")
    operator.wait_owners(n1="all", n2="all", n3="all")


# --- clusters with other CRDs from the start


def test_cluster_with_only_ciliums_definitions_works(operator, procs, rundir, cluster):
    with replaced(cluster):
        node = ClusterNetclaim(procs, rundir, cluster)
        operator.make_config("all", spec=spec_of("first", deviceManagerConfigs=DUMMY))
        operator.start()
        statd = node.start_statd()
        operator.patch(f"{CONFIGS}/all", {"spec": {"spec": spec_of("second")}})
        statd.wait_log("network driver configuration changed", 30)
        operator.wait_rollout("all", "Complete")
        assert "hides" not in statd.log
        wait_metric(operator, 0)


def test_operator_works_with_the_definitions_of_a_release(operator, cluster):
    """It has the server refuse unknown fields, so it must add none of its own."""
    crds = releases.last().source / "k8s/crds"

    def as_released(path, version):
        name = path.rpartition("/")[2].partition(".")[0]
        version.update(yaml.safe_load((crds / f"{name}.yaml").read_text())["spec"]["versions"][0])
        other_crds.with_plain_pools(path, version)  # by which replaced() sees the change

    pools = [{"name": "storage", "ranges": [{"subnet": "172.31.0.0/24"}], "addressesPerNode": 4}]
    with replaced(cluster, as_released):
        operator.make_node("n1")
        operator.make_config("all", spec=spec_of("all", addressPools=pools, networks=[LAN]))
        operator.start()
        operator.wait_owners(n1="all")
        operator.wait_rollout("all", "Complete")
