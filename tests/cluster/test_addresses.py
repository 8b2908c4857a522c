# SPDX-License-Identifier: Apache-2.0
"""One range for many nodes, with the real API server, and the conditions that a node reports."""

import concurrent.futures
import ipaddress
import itertools
import json
import random

import pytest
import yaml

import mprpc
import netclaim as nc
import test_operator
from cluster_netclaim import ACCOUNT, DUMMY, POOLS, ClusterNetclaim
from manifest_cases import NODE_CONFIGS
from operator_netclaim import CONFIGS, LEDGER, NODES, spec_of
from procs import ROOT, wait_for

ONE_VERSION = True
EXHAUSTED = "AddressesExhausted"

operator = test_operator.netclaim


class Node(ClusterNetclaim):
    """statd with a mock of a manager. Its plugin is registered, so that all can be applied."""

    def start(self, devices=4, prepare_wait=20):
        self.statd = self.start_statd("--prepare-wait", str(prepare_wait))
        found = [nc.dedicated(f"dummy{i}") for i in range(devices)]
        self.manager = nc.MockManager(self, "dummy", found)
        self.start_netnsd()
        self.start_draplugind()
        self.plugin = self.kubelet()
        self.plugin.register()
        self.wait_published(*(device["name"] for device in found))
        self.template("storage", "fast-net", {"interface": {"addressPool": "storage"}})

    def start_pod(self, name):
        """Returns its claim and its address."""
        claim = self.ref(self.pod_with_claim(name, "storage"))
        self.hook.call("claim.prepare", claim, timeout=60)
        (row,) = (row for row in self.rows() if row["ClaimUID"] == claim["uid"])
        return claim, row["Config"]["interface"]["addresses"][0]["address"]


@pytest.fixture
def nodes(cluster, procs, rundir):
    made = []
    for name in "ab":
        (rundir / name).mkdir()
        made.append(Node(procs, rundir / name, cluster))
    yield made
    for node in made:
        if hasattr(node, "plugin"):
            node.plugin.close()
            node.manager.close()


def pool(first, last, **more):
    ranges = [{"subnet": "172.31.0.0/16", "rangeStart": first, "rangeEnd": last}]
    return {"addressPools": [{"name": "storage", "ranges": ranges, **more}]}


def node_spec(first, last, **more):
    return {"deviceManagerConfigs": DUMMY, "pools": POOLS} | pool(first, last, **more)


def part_of(node_config):
    ranges = (r for p in node_config["spec"].get("addressPools", ()) for r in p["ranges"])
    ends = (
        [int(ipaddress.ip_address(r[end])) for end in ("rangeStart", "rangeEnd")] for r in ranges
    )
    return {address for first, last in ends for address in range(first, last + 1)}


def parts(operator):
    return {found["metadata"]["name"]: part_of(found) for found in operator.cluster.items(NODES)}


def wait_exhausted(operator, status):
    def look():
        found = operator.condition("all", EXHAUSTED)
        return found and found["status"] == status and found

    return wait_for(look, 30, lambda: operator.status("all"))


def wait_addresses_condition(node, reason):
    def look():
        return node.conditions().get("PodsHaveAddresses", ("", ""))[1] == reason

    wait_for(look, 30, node.conditions)


def status_writes(node, since):
    calls = (call for call in node.cluster.calls(ACCOUNT, since) if call.name == node.node)
    return sum((call.resource, call.subresource) == (NODE_CONFIGS, "status") for call in calls)


def test_parts_grow_and_pods_keep_their_addresses(operator, nodes):
    """Each node begins with one address. Then the range moves, and one pod stays behind."""
    operator.make_config("all", spec=node_spec("172.31.0.1", "172.31.0.8"))
    operator.start()
    for node in nodes:
        node.start()
    pods = [(node, *node.start_pod(f"app-{i}")) for i in range(3) for node in nodes]
    assert len({address for _, _, address in pods}) == 6

    operator.patch(f"{CONFIGS}/all", {"spec": {"spec": pool("172.31.1.1", "172.31.1.99")}})
    for node, claim, _ in pods[1:]:
        node.hook.call("claim.unprepare", claim)

    def retired():
        ledger = json.loads(operator.cluster.get(LEDGER)["data"]["parts.json"])["nodes"]
        return [span for holding in ledger.values() for span in holding.get("retired", ())]

    wait_for(lambda: retired() == [pods[0][2].removesuffix("/16")], 30, retired)
    assert nodes[1].start_pod("later")[1].startswith("172.31.1.")


def test_range_that_is_too_small(operator, nodes):
    """The node without a part says so, and the other one starts its pod."""
    operator.make_config("all", spec=node_spec("172.31.0.1", "172.31.0.2", addressesPerNode=2))
    operator.start()
    message = wait_exhausted(operator, "True")["message"]
    wait_for(lambda: any(parts(operator).values()), 10, "the NodeConfig that has the part")
    lacking, having = sorted(nodes, key=lambda node: len(parts(operator).get(node.node, ())))
    assert f"address pool storage has no IPv4 address left for node {lacking.node}" in message
    metric = (
        'netclaim_operator_addresses_exhausted_nodes{config="all",pool="storage",family="ipv4"}'
    )
    assert f"{metric} 1\n" in operator.get("/metrics")
    for node in nodes:
        node.start()
    assert "no part of 172.31.0.0/16 left" in lacking.wait_conditions("Valid", EXHAUSTED)[1]
    with concurrent.futures.ThreadPoolExecutor(1) as beside:
        waiting = beside.submit(lacking.start_pod, "app")
        lacking.statd.wait_log("cannot be prepared yet.*no part of 172.31.0.0/16 left", 30)
        assert having.start_pod("app")[1] == "172.31.0.1/16"
        larger = pool("172.31.0.1", "172.31.0.4", addressesPerNode=2)
        operator.patch(f"{CONFIGS}/all", {"spec": {"spec": larger}})
        assert waiting.result()[1] == "172.31.0.3/16"
    wait_exhausted(operator, "False")
    lacking.wait_conditions("Valid", "Applied")


def test_node_without_pods_gives_up_its_last_address(operator, nodes):
    """Two addresses, two nodes, and both pods on one of them."""
    operator.make_config("all", spec=node_spec("172.31.0.1", "172.31.0.2"))
    operator.start()
    for node in nodes:
        node.start()
    addresses = {nodes[0].start_pod(name)[1] for name in ("first", "second")}
    assert addresses == {"172.31.0.1/16", "172.31.0.2/16"}
    assert "no pod waits" in nodes[1].wait_conditions("Valid", EXHAUSTED)[1]
    wait_addresses_condition(nodes[0], "NoPodWaits")
    wait_exhausted(operator, "True")


@pytest.fixture
def definition_without_subnets(operator):
    """The definition of the NodeConfig as release 0.3.0 has it."""
    path = ROOT / "k8s/crds/ciliumnetworkdrivernodeconfigs.yaml"
    older = yaml.safe_load(path.read_text())
    schema = older["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    del schema["properties"]["status"]["properties"]["conditions"]["items"]["properties"]["subnets"]
    operator.cluster.apply(older)
    yield
    operator.cluster.apply(path)


@pytest.mark.usefixtures("definition_without_subnets")
@pytest.mark.second_tier("addresses of the node's LAN")
def test_pod_waits_with_an_older_definition(operator, nodes):
    """The node does not write its status again and again, and it gets the address."""
    operator.make_config("all", spec=node_spec("172.31.0.1", "172.31.0.1"))
    first = operator.start("first")
    for node in nodes:
        node.start(prepare_wait=2)
    lacking, having = sorted(nodes, key=lambda node: len(parts(operator)[node.node]))
    lacking.wait_conditions("Valid", EXHAUSTED)
    having.wait_conditions("Valid", "Applied")
    wait_exhausted(operator, "False")
    first.stop()
    since = operator.cluster.mark()
    claim = lacking.ref(lacking.pod_with_claim("app", "storage"))
    with pytest.raises(mprpc.Error, match="no part of"):
        lacking.hook.call("claim.prepare", claim, timeout=60)
    wait_addresses_condition(lacking, "PodWaits")
    status = operator.cluster.get(f"{NODES}/{lacking.node}")["status"]
    assert not any("subnets" in condition for condition in status["conditions"])
    assert status_writes(lacking, since) <= 2
    operator.start()
    lacking.wait_conditions("Valid", "Applied")
    lacking.hook.call("claim.prepare", claim, timeout=60)


def test_no_part_has_the_address_of_a_node(operator):
    """Both families, of a Node that is not selected and of one that gets them later."""

    def set_addresses(name, internal, external):
        addresses = [
            {"type": "InternalIP", "address": internal},
            {"type": "ExternalIP", "address": external},
        ]
        operator.patch(f"/api/v1/nodes/{name}/status", {"status": {"addresses": addresses}})

    def wait_part(*hosts):
        prefixes = ("172.31.0.", "fd00:31::")
        part = {int(ipaddress.ip_address(f"{p}{host}")) for p in prefixes for host in hosts}
        wait_for(lambda: parts(operator) == {"n1": part}, 30, lambda: parts(operator))

    operator.make_node("n1", role="worker")
    operator.make_node("control")
    set_addresses("control", "172.31.0.2", "fd00:31::2")
    pools = pool("172.31.0.1", "172.31.0.9", addressesPerNode=3)
    pools["addressPools"][0]["ranges"].append(
        {"subnet": "fd00:31::/64", "rangeStart": "fd00:31::1"}
    )
    operator.make_config("all", {"matchLabels": {"role": "worker"}}, spec_of("all", **pools))
    operator.start()
    wait_part(1, 3, 4)
    set_addresses("n1", "fd00:31::3", "172.31.0.3")
    wait_part(1, 4, 5)


def test_settings_for_the_lan_reach_the_node(operator):
    operator.make_node("n1")
    macvlan = {"enabled": True, "ifaces": [{"parentIfName": "eth0", "hostAccess": True}]}
    spec = spec_of(
        "all",
        clusterSubnets=["10.96.0.0/12"],
        deviceManagerConfigs={"macvlan": macvlan},
        **pool("172.31.0.1", "172.31.0.9", conflictDetection=False),
    )
    operator.make_config("all", spec=spec)
    operator.start()
    operator.wait_rollout("all", "Complete", updated=1)
    found = operator.cluster.get(f"{NODES}/n1")["spec"]
    assert found["clusterSubnets"] == ["10.96.0.0/12"]
    assert found["addressPools"][0]["conflictDetection"] is False
    assert found["deviceManagerConfigs"]["macvlan"]["ifaces"][0]["hostAccess"] is True


def test_ranges_of_separate_networks_are_not_divided(operator):
    operator.make_node("n1")
    spec = spec_of("all", **pool("172.31.0.1", "172.31.0.9", nodeLocal=True))
    operator.make_config("all", spec=spec)
    operator.start()
    operator.wait_rollout("all", "Complete", updated=1)
    assert len(parts(operator)["n1"]) == 9 and operator.condition("all", EXHAUSTED) is None


def test_ranges_that_were_made_by_hand_overlap(nodes):
    first, second = nodes
    first.create_config(**pool("172.31.0.1", "172.31.0.20"))
    second.create_config(**pool("172.31.0.11", "172.31.0.30"))
    second.start()
    status, reason, message = wait_for(lambda: second.conditions().get("AddressesUnique"), 30)
    assert (status, reason) == ("False", "RangesOverlap")
    assert f"node {first.node} at 172.31.0.11-172.31.0.20" in message
    assert message in second.status()["notes"]
    second.patch_config(pool("172.31.0.21", "172.31.0.30"))
    wait_for(
        lambda: (found := second.conditions()) and "AddressesUnique" not in found,
        30,
        second.conditions,
    )


def check_history(operator, since):
    """Replays every change of a NodeConfig. Returns how many there were."""
    now = operator.cluster.get(NODES + "?limit=1")["metadata"]["resourceVersion"]
    operator.patch(f"{NODES}/n0", {"metadata": {"labels": {"end": now}}})
    owners = {}
    for count, event in enumerate(operator.cluster.events(NODES, since), 1):
        name, part = event["object"]["metadata"]["name"], part_of(event["object"])
        for address in part:
            assert owners.setdefault(address, name) == name, ipaddress.ip_address(address)
        if "end" in event["object"]["metadata"].get("labels", {}):
            return count
    raise AssertionError("the watch has ended")


@pytest.mark.parametrize("n_nodes, steps", [(20, 20), (200, 300)], ids=["small", "large"])
def test_operators_are_killed_and_nodes_come_and_go(operator, n_nodes, steps):
    """The machines of deleted nodes may go on, so no address ever gets a second node."""
    rng = random.Random(n_nodes)
    since = operator.cluster.get(NODES + "?limit=1")["metadata"]["resourceVersion"]
    alive, numbers = {f"n{i}" for i in range(n_nodes)}, itertools.count(n_nodes)
    with concurrent.futures.ThreadPoolExecutor(4) as beside:
        list(beside.map(operator.make_node, alive))
    operator.make_config("all", spec=spec_of("all", **pool("172.31.0.1", "172.31.255.254")))
    options = ("--lease-duration", 3, "--address-hold", 86400)
    running = {f"operator-{i}": operator.start(f"operator-{i}", *options) for i in range(2)}
    wait_for(lambda: operator.cluster.items(NODES), 30, "the first NodeConfig")
    deleted, first_parts = [], {}

    def wait_all():
        def look():
            found = parts(operator)
            return found.keys() == alive and all(found.values()) and found

        for name, part in wait_for(look, 120, "a part for each node").items():
            assert first_parts.setdefault(name, part) == part

    for step in range(steps):
        if step % 20 == 0:  # in the middle of its writes
            name = wait_for(lambda: operator.leader(running), 30, "a leader")
            running.pop(name).kill()
            running[f"operator-{step + 2}"] = operator.start(f"operator-{step + 2}", *options)
        if step % 20 == 12:
            wait_all()
        if rng.random() < 0.5:
            deleted.append(rng.choice(sorted(alive - {"n0"})))
            alive.remove(deleted[-1])
            operator.cluster.ok("DELETE", f"/api/v1/nodes/{deleted[-1]}")
        else:
            name = deleted.pop() if deleted and rng.random() < 0.3 else f"n{next(numbers)}"
            alive.add(name)
            operator.make_node(name)
    wait_all()
    assert check_history(operator, since) > n_nodes


def test_node_that_is_off_does_not_stop_a_rollout(operator):
    names = [f"n{i}" for i in range(4)]

    def set_ready(name, status):
        change = {"status": {"conditions": [{"type": "Ready", "status": status}]}}
        operator.patch(f"/api/v1/nodes/{name}/status", change)

    for name in names:
        operator.make_node(name)
        set_ready(name, "True")
    operator.make_config("c1")
    operator.start("operatord", "--max-unavailable", 1)
    operator.wait_owners(**dict.fromkeys(names, "c1"))
    for name in names:
        operator.report(name)
    set_ready("n0", "Unknown")
    operator.wait_rollout("c1", "Complete", "not Ready")
    for change in ("second", "third"):
        operator.patch(f"{CONFIGS}/c1", {"spec": {"spec": spec_of(change)}})
        behind = set(names[1:])
        while behind:

            def reached(change=change, behind=behind):
                return [name for name in behind if operator.owners()[name] == change]

            (name,) = wait_for(reached, 30, f"the next node of the {change} change")
            operator.report(name)
            behind.remove(name)
        operator.wait_rollout("c1", "Complete", updated=4, applied=3)


def test_applied_is_false_whichever_daemon_knows_why(nodes, tmp_path):
    """One node's manager and plugin are missing something, and its pool is not safe."""
    node = nodes[0]
    pools = [{"name": "wide", "ipam": {"type": "whereabouts"}}]
    managers = DUMMY | {"rxQueue": {"enabled": True, "ifaces": [{"ifName": "nosuch0"}]}}
    node.create_config(managers, addressPools=pools)
    node.statd = node.start_statd()
    node.start_rxqueue()
    node.start_ipam_cni("--plugin-dir", tmp_path)

    def message():
        return node.conditions().get("Applied", ("", "", ""))[2]

    missing = "ipam-cni: the plugin whereabouts of an address pool is no program"
    reasons = ("dmgr-rxqueue: RX queue interface nosuch0", missing, "the reconciler of whereabouts")
    wait_for(lambda: all(reason in message() for reason in reasons), 30, message)
    (tmp_path / "whereabouts").touch(0o755)
    wait_for(lambda: missing not in message(), 60, message)
    assert node.conditions()["Applied"][:2] == ("False", "Degraded")
