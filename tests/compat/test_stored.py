# SPDX-License-Identifier: Apache-2.0
"""What each release has stored, this build reads whole. stored.py has the files."""

import json
import subprocess

import pytest

import interfaces
import stored
from lan_node import LanNode, addresses_of, kinds, next_hop
from node_builder import Node, Use
from planning_node import PlanningNode
from procs import BUILD, STATD_USER, wait_for
from world import OUTSIDE, ROUTER, reaches

pytestmark = pytest.mark.needs_root

WITH_CLAIMS = stored.names("devices", "child-*", "filter", "routing", "lost", "failed")
RECORDS = "run/state/claims/"


def recorded_rows(files):
    texts = (text for path, text in files.items() if path.startswith(RECORDS))
    return [row for text in texts for row in json.loads(text.splitlines()[-1])["devices"]]


def status_entries(files):
    texts = (text for path, text in files.items() if path.endswith(".status.json"))
    return [entry for text in texts for entry in json.loads(text)["status"]["devices"]]


def without_state(files):
    return {path: text for path, text in files.items() if not path.startswith("run/")}


def rows_read(procs, rundir, files):
    node = Node(procs, rundir)
    stored.put_back(node, files)
    statd = node.start_statd()
    statd.wait_log("restored what was prepared")
    assert "cannot be read" not in statd.log
    return {row["DeviceName"]: row for row in node.rows()}


def lacking(wanted, row):
    return interfaces.broken(interfaces.leaves(wanted, "row"), interfaces.leaves(row, "row"))


@pytest.mark.parametrize("name", [name for name in WITH_CLAIMS if not name.startswith("0.1.0/")])
def test_records(procs, rundir, name):
    files = stored.load(name)
    rows, written = rows_read(procs, rundir, files), recorded_rows(files)
    assert written and len(rows) == len(written)
    for old in written:
        row = rows[old["DeviceName"]]
        texts = {"failed": old.get("Problem"), "incomplete": old.pop("Note", None)}
        problems = {problem["kind"]: problem["message"] for problem in row.get("Problems", ())}
        assert problems == {kind: text for kind, text in texts.items() if text}
        assert lacking(old, row) == []
        assert row["State"] == old.get("State", "attached" if "SandboxID" in old else "prepared")


@pytest.mark.parametrize("name", WITH_CLAIMS)
def test_status_of_claims(procs, rundir, name):
    files = without_state(stored.load(name))
    rows, entries = rows_read(procs, rundir, files), status_entries(files)
    assert entries and len(rows) == len(entries)
    for entry in entries:
        data = entry["data"]
        wanted = {key: data[key] for key in ("Manager", "Config", "LogicalPool")}
        assert lacking(wanted | {"PreparedDevice": data["Dev"]}, rows[entry["device"]]) == []


def changed_record(name, change):
    files = stored.load(name)
    (path,) = (path for path in files if path.startswith(RECORDS))
    record = json.loads(files[path].splitlines()[-1])
    change(record["devices"][0])
    return files | {path: json.dumps(record)}


@pytest.mark.parametrize(
    ("release", "is_old"), [("0.5.0", True), ("0.6.0", True), ("0.7.0", False)]
)
def test_preferred_route_that_0_7_0_has_not_converted(procs, rundir, release, is_old):
    def prefer(row):
        row["Config"]["interface"]["defaultRoute"] = "Preferred"
        del row["Config"]["interface"]["sourceRoutingOnly"]

    (row,) = rows_read(procs, rundir, changed_record(f"{release}/routing", prefer)).values()
    assert row.get("OldRoutes", False) == is_old


@pytest.mark.parametrize("name", stored.names("child-*"))
def test_child_has_its_address_after_a_boot(procs, rundir, world, name):
    """Only the claim's status is left, and what the plugin has on disk."""
    node, files = LanNode(procs, rundir, world), without_state(stored.load(name))
    stored.put_back(node, files)
    ((before,),) = (entry["networkData"]["ips"] for entry in status_entries(files))
    address = before.partition("/")[0]
    if name.endswith("dhcp"):
        node.serve()
    node.start_daemons()
    node.hook.call("pod.sync", {"pods": []})
    with Use.of_file(node, *node.claims_dir.glob("default_c*[0-9].json")) as use:
        assert addresses_of(use.pod) == [address] and reaches(use.pod, ROUTER[0])
        assert next_hop(use.pod, OUTSIDE[0])[0] == "net1"
        assert not kinds(node) and "as for a new pod" not in node.statd.log
    wait_for(lambda: not [*rundir.glob(f"cni/*/{address}"), *rundir.glob("ipam/*.json")])


@pytest.mark.parametrize("name", stored.names("rss"))
def test_rss_table_is_restored(queue_node, name):
    """The adapter has the release's table; only the record has the earlier one."""
    node, adapter, files = queue_node, queue_node.adapter, stored.load(name)
    node.ethtool("-X nic0 weight 1 0 3 1 0 0 2 2")
    before = adapter.table
    node.start()
    assert adapter.table != before
    node.kill("statd")
    record = "run/state/dmgr-rxqueue.json"
    (node.directory / record).unlink()
    stored.put_back(node, {path: files[path] for path in (record, "run/state/boot")})
    node.restart("statd", "dmgr-rxqueue")
    node.wait_peer("dmgr-rxqueue", "published", 30)
    node.offer(enabled=False)
    wait_for(lambda: adapter.table == before, what="the table of before")


@pytest.mark.parametrize("name", stored.names("host"))
def test_names_routers_and_last_good_configuration(procs, rundir, world, name):
    """The configuration file is broken, and the router is dead."""
    node, files = PlanningNode(procs, rundir, world), without_state(stored.load(name))
    stored.put_back(node, files | {"netclaim.yaml": "spec: ["})
    world.peer.ip(f"address delete {ROUTER[0]}/24 dev router")
    node.start_daemons("netnsd", "dmgr-macvlan", statd=["--standalone"])
    names = json.loads(files["claims/.names.json"])["entries"]
    for entry in reversed(names):
        options = "--statd-user", STATD_USER, "--network", "lan", "--name", entry["name"]
        done = node.on_host("netclaim-run", *options, "--", "ip", "address")
        assert f"inet {entry['address']}" in done.stdout, done.stderr
    options = "--statd-user", STATD_USER, "--network", "lan"
    with subprocess.Popen(
        node.host.inside(
            BUILD / "netclaim-run", "--runtime-dir", node.runtime_dir, *options, "cat"
        ),
        stdin=subprocess.PIPE,
    ):
        wait_for(lambda: "router-lost" in kinds(node), 30, node.rows)
