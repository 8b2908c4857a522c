# SPDX-License-Identifier: Apache-2.0
"""Receive queues on mlx5, and on the other drivers where they answer otherwise."""

import errno
import json
import subprocess

import pytest

import mprpc
import netclaim as nc
import queue_adapter as sim
from procs import BUILD, patient, wait_for
from queue_drivers import AUTO, OFF, ON, QUEUE_DRIVERS
from queue_node import NIC, QUEUES, QueueNode, add_veth

pytestmark = pytest.mark.needs_root

HTTP = {"podEndpoint": {"port": "8080", "protocol": "TCP"}}
ALL = {"allTraffic": True}
SSH = f"-N {NIC} flow-type tcp4 dst-port 22 action 7"


@pytest.fixture
def driver():
    return "mlx5"


@pytest.fixture
def adapter(rundir, world, driver):
    add_veth(world)
    simulated = sim.QueueAdapter(rundir, NIC, QUEUES, driver)
    yield simulated
    simulated.trap.close()


@pytest.fixture
def node(procs, rundir, world, adapter):
    yield QueueNode(procs, rundir, world, adapter)
    procs.finish()  # they cannot end without the simulation


# --- rules


@pytest.mark.parametrize("driver", ["mlx5", "gve", "bnxt", "i40e"])
def test_traffic_is_steered(node, adapter):
    node.start()
    with node.use(HTTP):
        assert list(adapter.targets().values()) == [7, 7]
    assert adapter.rules == {}


def test_a_queue_that_a_rule_names_is_not_offered(node):
    node.ethtool(SSH)
    assert "Total 1 rules" in node.ethtool(f"-n {NIC}"), "ethtool(8) can list them"
    node.start()
    assert node.offered() == [6]


@pytest.mark.parametrize("driver", ["mlx5", "gve"])
def test_rule_that_is_added_between_count_and_list(node, adapter):
    """The listing has no room for it: mlx5 leaves the rule out, and gve fails."""
    node.start()
    node.ethtool(SSH)
    theirs = dict(adapter.rules)
    use = node.use(HTTP)
    use.prepare()
    use.attach()
    ours = {at: spec for at, spec in adapter.rules.items() if at not in theirs}
    adapter.rules = ours.copy()
    first = {0: next(iter(theirs.values()))}
    adapter.before[sim.RULE_ALL] = lambda: adapter.rules.update(first)
    use.detach()
    assert len(ours) == 2 and adapter.rules == first
    use.unprepare()


@pytest.mark.parametrize("command", [sim.RULE_COUNT, sim.RULE_ALL, sim.GRSSH])
@pytest.mark.second_tier("adapters of other drivers")
def test_read_that_fails_is_no_empty_table(node, adapter, command):
    adapter.refusals[command] = errno.EINVAL
    node.start()
    assert node.offered() == [] and "Invalid argument" in node.notes()


@pytest.mark.second_tier("adapters of other drivers")
def test_adapter_without_the_feature_may_refuse_the_count(node, adapter):
    """mlx4_en_get_rxnfc()"""
    adapter.has_ntuple, adapter.refusals[sim.RULE_COUNT] = False, errno.EINVAL
    node.start()
    assert node.offered() == [7, 6]


@pytest.mark.parametrize("driver", ["gve", "i40e"])
@pytest.mark.second_tier("adapters of other drivers")
def test_all_traffic_is_refused(node, adapter, driver):
    node.start()
    use = node.use(ALL)
    use.prepare()
    with pytest.raises(
        mprpc.Error, match=f"by address alone, as {driver} does.*: use podEndpoint"
    ) as refusal:
        use.attach()
    assert refusal.value.code == "invalid", "another try cannot help"
    assert adapter.rules == {}
    use.unprepare()


@pytest.mark.parametrize(
    "driver, options, is_told",
    [("ice", ALL, True), ("ice", HTTP, False), ("ice", None, False), ("mlx5", ALL, False)],
)
def test_traffic_that_is_not_steered_is_reported(node, options, is_told):
    text = "ice does not steer TCP and UDP packets by address alone: use rxQueue.podEndpoint"
    node.start()
    with node.use(options) as use:
        for _ in "first attach", "repeated attach":
            (row,) = node.rows()
            assert row["State"] == "attached" and "leasing RX queue" in nc.note(row)
            assert (text in nc.note(row)) == is_told
            use.attach()
        assert (text in node.statctl("explain", use.claim.ref["name"])) == is_told
        assert (text in str(use.claim.status)) == is_told


# --- header split


@pytest.mark.parametrize("driver, gro", [("mlx5", True), ("gve", False), ("bnxt", False)])
def test_header_split(node, adapter, gro):
    path, recorded = node.state_dir / "dmgr-rxqueue.json", []
    adapter.before[sim.GRO] = lambda: recorded.append(json.loads(path.read_text()))
    node.start(headerSplit=True)
    assert (adapter.split, adapter.gro) == (ON, gro) and node.attributes()["headerSplit"]
    if gro:
        assert recorded[0]["record"]["adapters"][0]["headerSplit"]["needsGRO"]
    node.kill("dmgr-rxqueue")
    node.offer(enabled=False)
    node.restart("dmgr-rxqueue")
    wait_for(lambda: not path.exists(), 5, "the end of the record")
    assert adapter.driver.shown_split(adapter) in (AUTO, OFF) and not adapter.gro


@pytest.mark.second_tier("adapters of other drivers")
def test_gro_of_the_administrator_stays(node, adapter):
    adapter.gro = True
    node.start(headerSplit=True)
    assert adapter.split == ON
    node.offer(enabled=False)
    wait_for(lambda: not (node.state_dir / "dmgr-rxqueue.json").exists(), 5, "no record")
    assert (adapter.split, adapter.gro) == (AUTO, True)


@pytest.mark.second_tier("adapters of other drivers")
def test_threshold_that_is_refused_leaves_gro_off(node, adapter):
    node.start(headerSplit=True, headerSplitThreshold=128)
    assert "headerSplit: hds-thresh" in node.notes() and not adapter.gro


# --- the self-test

RULES = [f"{kind} IPv{version}" for version in "46" for kind in ("TCP,", "UDP,", "all of")]
REFUSED = {
    "mlx5": [],
    "bnxt": [],
    "gve": ["all of IPv4", "all of IPv6"],
    "ena": [*RULES, "headerSplit"],
    "i40e": ["all of IPv4", "all of IPv6", "headerSplit"],
    "ixgbe": [*RULES[3:], "headerSplit"],
}


def selftest(node):
    """The exit status, the checks by their results, and the summary."""
    command = [*node.via, BUILD / "dmgr-rxqueue", "selftest", NIC]
    done = subprocess.run(command, capture_output=True, text=True, timeout=patient(30), check=False)
    checks, _, summary = done.stdout.partition("Summary, to paste into a report:")
    results = {}
    for line in checks.splitlines():
        if line[10:].startswith("rxQueue"):
            results.setdefault(line.split()[0], []).append(line[18:34].strip())
    return done.returncode, results, summary + done.stderr


def state_of(adapter):
    split = adapter.driver.shown_split(adapter)
    return adapter.table, adapter.is_default, dict(adapter.rules), split, adapter.gro


@pytest.mark.parametrize("driver", QUEUE_DRIVERS)
def test_selftest(node, adapter, driver):
    if adapter.has_ntuple:
        node.ethtool(SSH)
        node.ethtool(f"-X {NIC} start 2 equal 6")
    before = state_of(adapter)
    status, results, summary = selftest(node)
    refused = REFUSED.get(driver, ["headerSplit"])
    assert (status, results.get("refused", [])) == (0, refused), summary
    assert f"{8 - len(refused)} ok, {len(refused)} refused by the adapter, 0 skipped" in summary
    assert state_of(adapter) == before


def test_selftest_finds_a_rule_that_stays(node, adapter):
    adapter.refusals[sim.RULE_DELETE] = errno.EIO
    status, results, summary = selftest(node)
    assert (status, results["FAILED"]) == (1, RULES)
    assert "FAILED    rxQueue TCP, IPv4: deleting n-tuple rule 1023 of nic0: Input" in summary


def test_selftest_leaves_offered_queues_to_the_manager(node, adapter):
    node.start()
    before = state_of(adapter)
    status, results, _ = selftest(node)
    assert (status, results["skipped"]) == (0, ["RSS", "headerSplit"])
    assert state_of(adapter) == before


def test_selftest_leaves_header_split_alone_without_an_rss_table(node, adapter):
    """Nothing shows then whether pods use its queues."""
    adapter.refusals[sim.GRSSH] = errno.EOPNOTSUPP
    status, results, summary = selftest(node)
    assert (status, results.get("skipped")) == (0, ["headerSplit"]), summary
