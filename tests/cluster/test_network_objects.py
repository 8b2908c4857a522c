# SPDX-License-Identifier: Apache-2.0
"""Each network has its own rollout, DeviceClass and end, as a Network and in a ClusterConfig."""

import json
import subprocess

import pytest

import servers
from helm_chart import classes_of
from operator_netclaim import ACCOUNT, CLASSES, CONFIGS, NETWORKS, NODES, condition_of
from played_nodes import MISTAKE, gateway_of
from procs import wait_for

ONE_VERSION = True
DRIVER = "networkdriver.cilium.io"
BLUE = {"name": "blue", "subnet": "10.1.0.0/24", "gateway": "10.1.0.1"}
GREEN = {"name": "green", "subnet": "10.2.0.0/24", "gateway": "10.2.0.1"}
MISTYPED = BLUE | {"gateway": "10.1.0.254"}


class Objects:
    """Keeps each network as a Network."""

    def __init__(self, played):
        self.played = played

    def apply(self, entry):
        self.played.operator.apply_network(entry)

    def remove(self, name):
        self.played.cluster.ok("DELETE", self.path(name))

    def path(self, name):
        return f"{NETWORKS}/{name}"

    def wait(self, name, reason):
        """Returns the message of the current condition RolledOut."""

        def look():
            found = self.played.cluster.get(self.path(name))
            condition = condition_of(found.get("status", {}), "RolledOut") or {}
            state = condition.get("observedGeneration"), condition.get("reason")
            return state == (found["metadata"]["generation"], reason) and condition

        return self.played.wait(look)["message"]

    def annotate(self, name, annotations):
        self.played.operator.patch(self.path(name), {"metadata": {"annotations": annotations}})


class Listed(Objects):
    """Keeps all networks in one ClusterConfig, as the chart does."""

    def __init__(self, played):
        super().__init__(played)
        self.entries = {}

    def apply(self, entry):
        self.entries[entry["name"]] = entry
        self.played.configure(*self.entries.values())

    def remove(self, name):
        del self.entries[name]
        self.played.configure(*self.entries.values())

    def path(self, _name):
        return f"{CONFIGS}/all"


def begin(played, kind):
    teams = kind(played)
    for name in "ab":
        played.join(name).routers = (BLUE["gateway"], GREEN["gateway"])
    teams.process = played.operator.start("operatord", "--max-unavailable", 1)
    for entry in (BLUE, GREEN):
        teams.apply(entry)
        teams.wait(entry["name"], "Complete")
        played.start_pods("a", entry["name"])
    played.wait(lambda: all("lastGood" in status_of(teams, name) for name in ("blue", "green")))
    return teams


@pytest.fixture(params=[Objects, Listed])
def teams(played, request):
    """Two nodes run BLUE and GREEN, and node a has one pod of each."""
    return begin(played, request.param)


@pytest.fixture
def objects(played):
    return begin(played, Objects)


@pytest.fixture
def kubectl(cluster, tmp_path):
    admin = cluster.authority.client("admin", ["system:masters"])
    access = cluster.kubeconfig(tmp_path / "admin", certificate=admin)

    def run(words):
        argv = [*servers.command(cluster.version, "kubectl"), f"--kubeconfig={access}"]
        argv += [f"--cache-dir={tmp_path}", *words.split()]
        return subprocess.run(argv, capture_output=True, text=True, check=False)

    return run


def status_of(teams, name):
    return teams.played.cluster.get(teams.path(name)).get("status", {})


def class_of(played, name):
    return played.cluster.get(f"{CLASSES}/{name}.{DRIVER}")


def wait_everywhere(played, entry, field):
    def has_it(node):
        return node.networks().get(entry["name"], {}).get(field) == entry[field]

    played.wait(lambda: all(map(has_it, played.values())))


def end_pods(played, name):
    node = played["a"]
    node.pods = [address for address in node.pods if node.network_of[address] != name]


def restart(teams):
    teams.process.stop()
    teams.process = teams.played.operator.start("again", "--max-unavailable", 1)


def test_table_of_kubectl(objects, played, kubectl):
    played.wait(lambda: status_of(objects, "blue")["pods"] == 1)
    played.wait(lambda: status_of(objects, "blue")["addresses"][0]["used"] == 1)
    head, row = kubectl("get ncnet blue").stdout.splitlines()
    shown = dict(zip(head.split(), row.split(), strict=True))
    wanted = {"NODES": "2", "OFFERING": "2", "USED": "1", "PODS": "1", "ROLLOUT": "Complete"}
    assert {column: shown[column] for column in wanted} == wanted
    assert kubectl("wait --for=condition=Ready networks.netclaim.io/blue").returncode == 0


def test_plugin_lists_both_kinds(objects, played, plugin):
    played.configure({"name": "red", "subnet": "10.3.0.0/24"})
    played.wait_status("Complete", '"offering": 2')
    objects.apply(MISTAKE)
    objects.wait("iot", "Stopped")
    names = [each["name"] for each in json.loads(plugin("-ojson networks"))]
    assert names == ["red", "blue", "green", "iot"]
    text = plugin("networks")
    assert [line.split()[0] for line in text.splitlines()[:5]] == ["NETWORK", *names]
    assert "Network iot is not rolled out: Stopped" in text


def test_a_stopped_network_holds_up_no_other_and_is_not_tried_again(teams, played):
    teams.apply(MISTYPED)
    assert "The change is undone" in teams.wait("blue", "Stopped")
    seen = set()

    def follow(mtu):
        seen.update(gateway_of(node.spec, "blue") for node in played.values())
        return all(node.networks()["green"].get("mtu") == mtu for node in played.values())

    teams.apply(GREEN | {"mtu": 1400})
    played.wait(lambda: follow(1400))
    restart(teams)
    teams.apply(GREEN | {"mtu": 1300})
    played.wait(lambda: follow(1300))
    assert seen == {BLUE["gateway"]}

    teams.apply(BLUE | {"mtu": 1200})
    teams.wait("blue", "Complete")
    wait_everywhere(played, BLUE | {"mtu": 1200}, "mtu")


def test_a_mistake_holds_up_no_other_network(teams, played):
    teams.apply(MISTAKE)
    assert "10.41.0.10" in teams.wait("iot", "Stopped")
    teams.apply(GREEN | {"ingress": []})
    wait_everywhere(played, GREEN | {"ingress": []}, "ingress")
    assert not class_of(played, "iot")
    assert all("iot" not in node.networks() for node in played.values())


def test_a_network_is_served_until_its_last_pod_has_ended(teams, played):
    teams.remove("blue")
    assert "1 pod still has it, such as on node a" in teams.wait("blue", "InUse")
    restart(teams)
    played.join("c")
    played.start_pods("c", "blue")
    assert class_of(played, "blue")["spec"]["extendedResourceName"] == f"{DRIVER}/blue"

    end_pods(played, "blue")
    played["c"].pods.clear()
    played.wait(lambda: all([*node.networks()] == ["green"] for node in played.values()))
    played.wait(lambda: not class_of(played, "blue") and not played.cluster.get(f"{NETWORKS}/blue"))
    assert class_of(played, "green")


def test_an_accepted_removal_does_not_wait_for_pods(teams, played):
    teams.remove("blue")
    teams.annotate("blue", {"netclaim-accept-change": teams.wait("blue", "InUse").split("=")[-1]})
    played.wait(lambda: all([*node.networks()] == ["green"] for node in played.values()))
    played.wait(lambda: not class_of(played, "blue") and not played.cluster.get(f"{NETWORKS}/blue"))


def test_a_stopped_network_is_removed_and_not_changed_by_the_id_of_its_removal(teams, played):
    def is_gone():
        specs = [node.spec for node in played.values() if "blue" in node.networks()]
        assert all(gateway_of(spec, "blue") == BLUE["gateway"] for spec in specs)
        return not specs and not played.cluster.get(f"{NETWORKS}/blue")

    teams.apply(MISTYPED)
    teams.wait("blue", "Stopped")
    teams.remove("blue")
    teams.annotate("blue", {"netclaim-accept-change": teams.wait("blue", "InUse").split("=")[-1]})
    played.wait(is_gone)


def test_a_deleted_class_returns_and_an_edited_one_stays(objects, played):
    path = f"{CLASSES}/blue.{DRIVER}"
    uid = played.cluster.ok("DELETE", path)["metadata"]["uid"]
    assert played.wait(lambda: class_of(played, "blue"))["metadata"]["uid"] != uid
    selectors = [{"cel": {"expression": "false"}}]
    played.operator.patch(path, {"spec": {"selectors": selectors}})
    played.wait(lambda: "annotations" not in class_of(played, "blue")["metadata"])
    end_pods(played, "blue")
    objects.remove("blue")
    played.wait(lambda: not played.cluster.get(f"{NETWORKS}/blue"))
    assert played.cluster.ok("DELETE", path)["spec"]["selectors"] == selectors


def test_a_network_moves_between_a_list_and_an_object_under_its_pods(played):
    listed, objects = begin(played, Listed), Objects(played)
    uid, since = class_of(played, "blue")["metadata"]["uid"], played.cluster.mark()

    def is_served():
        assert all("blue" in node.offered() for node in played.values())
        return class_of(played, "blue")["metadata"]

    objects.apply(BLUE)
    assert "the ClusterConfig all has a network of this name" in objects.wait("blue", "Conflict")
    listed.remove("blue")
    played.wait(lambda: "ownerReferences" not in is_served())
    objects.wait("blue", "Complete")
    listed.wait("green", "Complete")

    listed.apply(BLUE)
    assert "a Network has the name blue already" in listed.wait("blue", "Conflict")
    objects.remove("blue")
    played.wait(lambda: "ownerReferences" in is_served())
    played.wait(lambda: is_served() and not played.cluster.get(f"{NETWORKS}/blue"))
    listed.wait("blue", "Complete")
    assert is_served()["uid"] == uid
    assert all(call[0] != "delete" for call in played.operator.writes(since))


def test_groups_of_nodes(played):
    for name in "abc":
        played.join(name, rack=name)
    groups = [
        {"nodeSelector": {"rack": "a"}, "subnet": "10.1.0.0/24"},
        {"nodeSelector": {"rack": "b"}, "subnet": "10.2.0.0/24", "mtu": 9000},
    ]
    played.operator.apply_network({"name": "storage", "mtu": 1400, "nodeGroups": groups})
    played.operator.start()
    for name in "ab":
        played.start_pods(name, "storage")
    found = [(played[n].pods[0][:5], played[n].networks()["storage"]["mtu"]) for n in "ab"]
    assert found == [("10.1.", 1400), ("10.2.", 9000)]
    assert not played["c"].networks()


def test_a_restart_writes_no_configuration_and_no_class(objects, played):
    def versions():
        found = played.cluster.items(NODES) + played.cluster.items(CLASSES)
        return {each["metadata"]["name"]: each["metadata"]["generation"] for each in found}

    before = versions()
    restart(objects)
    played.join("c")
    played.wait(lambda: status_of(objects, "blue")["nodes"]["offering"] == 3)
    assert {name: versions()[name] for name in before} == before


def test_the_operator_can_write_no_foreign_class(played, kubectl, tmp_path):
    def refusal(command):
        return kubectl(f"{command} --dry-run=server --as=system:serviceaccount:{account}").stderr

    account, path = ":".join(ACCOUNT), tmp_path / "class.json"
    head = {"apiVersion": "resource.k8s.io/v1", "kind": "DeviceClass"}
    played.cluster.create(head | {"metadata": {"name": "gpu.example.com"}, "spec": {}})
    wait_for(lambda: "only its own" in refusal("delete deviceclass gpu.example.com"), 10, "policy")

    [own] = classes_of([BLUE])
    for change in {}, {"extendedResourceName": "example.com/gpu"}, {"selectors": []}:
        path.write_text(json.dumps(own | {"spec": own["spec"] | change}))
        assert ("netclaim-operator-classes" in refusal(f"create -f {path}")) == bool(change)
