# SPDX-License-Identifier: Apache-2.0
"""What `statctl plan` says of a change is what the running pods do after it and a reboot.

A case starts the pods of a scene, plans one change, applies it and reboots the node. The pods
start with their old claims. Then they are deleted and created again, as by their controller.

    plan says                  the test expects
    good                       all pods start, both times
    a pod would not start      one does not, at least one of the two times
    not checked                nothing, but at most a fifth of the cases may end so

The changes come from the tables of fields: lib/field_changes.py. NETCLAIM_SEED draws other values.
NETCLAIM_CHANGES is a regular expression for the labels of the cases that the short form runs
instead of its own. With -s, each case and the tally are printed.
"""

import collections
import contextlib
import json
import os
import pathlib
import re
import tempfile
import time

import pytest

from field_changes import Change, Draws, fields, values_of
from queue_node import NIC
from rebooted_node import PORT, Pod, RebootedNode, Scene

pytestmark = pytest.mark.needs_root

SEED = os.environ.get("NETCLAIM_SEED", "1")
N_SHORT = 8  # cases of each of the two kinds of draws
N_PARTS = 12  # of the long form
GOOD, NO_START, OTHER_PROBLEM, NOT_CHECKED = "good", "no start", "other problem", "not checked"
REFUSED = "refused by check"
# A pod is tried again, as by the kubelet. A case that expects a failure pays the whole time.
RETRY_SECONDS = {GOOD: 5, NO_START: 0.1}

# The schema has these fields, but no NodeConfig may have them.
ALWAYS_REFUSED = re.compile(
    r"networks\.nodeSelector"
    r"|networks\.parameters\.(vlan|vf\.vlan|requireQueueLease|rxQueue\..*)"
    r"|(networks|pools)\.parameters\.multusDefinitions"
)


def pods(parameters=None, last="lan"):
    places = ("default", "web-0", "lan"), ("default", "web-1", "lan"), ("team", "job-0", last)
    return [Pod(*place, parameters) for place in places]


def network(net, **more):
    return {"name": "lan", "subnet": f"{net}.0/24", "range": f"{net}.200-209"} | more


def address_pool(net):
    own = {"subnet": f"{net}.0/24", "rangeStart": f"{net}.200", "rangeEnd": f"{net}.209"}
    return {"name": "lan", "ranges": [own]}


ON_LAN, ON_WIRE = "192.0.2", "10.8.0"
OF_POOL = {"interface": {"addressPool": "lan"}}
SCENES = [
    Scene(
        "macvlan",
        ON_LAN,
        {
            "networks": [
                network(ON_LAN, count=4, gateway=f"{ON_LAN}.1", mtu=1400),
                {"name": "second", "parent": "spare0", "dhcp": True},
            ]
        },
        pods(last="second"),
    ),
    Scene(
        "vfs",
        ON_WIRE,
        {"networks": [network(ON_WIRE, type="sriov", parent=PORT, count=4)]},
        pods(),
        "mlx5",
    ),
    Scene(
        "long-macvlan",
        ON_WIRE,
        {
            "deviceManagerConfigs": {
                "macvlan": {"enabled": True, "ifaces": [{"parentIfName": "spare0", "count": 4}]}
            },
            "pools": [
                {"name": "lan", "filter": {"parentIfNames": ["spare0"]}, "parameters": OF_POOL}
            ],
            "addressPools": [address_pool(ON_WIRE)],
        },
        pods(),
    ),
    Scene(
        "long-vfs",
        ON_WIRE,
        {
            "deviceManagerConfigs": {
                "sriov": {"enabled": True, "ifaces": [{"ifName": PORT, "vfCount": 4}]}
            },
            "pools": [{"name": "lan", "filter": {"pfNames": [PORT]}}],
            "addressPools": [address_pool(ON_WIRE)],
        },
        pods(OF_POOL | {"podIfName": "net1", "vf": {"trust": True}}),
        "ice",
    ),
    Scene(
        "queues",
        ON_WIRE,
        {
            "deviceManagerConfigs": {
                "rxQueue": {"enabled": True, "ifaces": [{"ifName": NIC, "count": 3}]}
            },
            "pools": [{"name": "lan", "filter": {"deviceManagers": ["rxQueue"]}}],
        },
        pods(),
        "queues",
    ),
]


def pods_not_starting(report):
    """From all networks and pools of the report."""
    if isinstance(report, list):
        return [pod for entry in report for pod in pods_not_starting(entry)]
    if isinstance(report, dict):
        return [*report.get("notStartingAgain", ()), *pods_not_starting(list(report.values()))]
    return []


def verdict_of(done):
    assert done.returncode in (0, 1, 4), done
    if not done.stdout:  # 0.6.0 refuses to plan the long form
        return NOT_CHECKED
    report = json.loads(done.stdout)
    if pods_not_starting(report):
        return NO_START
    return {"good": GOOD, "bad": OTHER_PROBLEM, "not-checked": NOT_CHECKED}[report["result"]]


@contextlib.contextmanager
def running(rundir, name):
    (scene,) = (scene for scene in SCENES if scene.name == name)
    with tempfile.TemporaryDirectory(dir=rundir) as directory:
        node = RebootedNode(pathlib.Path(directory), scene)
        with node.power:
            node.boot()
            assert not node.start_pods(10)
            yield node


def disagreement(node, change, verdict):
    seconds = RETRY_SECONDS[verdict]
    node.apply(change.spec)
    node.reboot()
    when, failed = "after the reboot", node.start_pods(seconds)
    if not failed:
        node.delete_pods()
        when, failed = "when they are created again", node.start_pods(seconds)
    if verdict == GOOD and failed:
        return f"plan says good, but pods do not start {when}: {failed}"
    if verdict == NO_START and not failed:
        return "plan says that a pod would not start, but all do"
    return None


def changes_of(draws, labels, tally):
    for label in labels:
        change = draws.change(label)
        if isinstance(change, Change):
            tally[REFUSED] += change.n_refused
            yield change
        else:
            tally[REFUSED] += len(change)


def run_cases(rundir, changes, tally):
    """Returns the disagreements."""
    found = []
    for change in changes:
        began, wrong = time.monotonic(), None
        print(f"{change.scene}: {change.name}: ", end="", flush=True)
        with running(rundir, change.scene) as node:
            done = node.plan(change.spec)
            verdict = verdict_of(done)
            if verdict in (GOOD, NO_START):
                wrong = disagreement(node, change, verdict)
        tally[verdict] += 1
        print(f"{verdict}, {time.monotonic() - began:.1f} s", f"WRONG: {wrong}" if wrong else "")
        if wrong:
            report = json.dumps(json.loads(done.stdout))
            found.append(f"{change.name}: {wrong}\n  spec: {json.dumps(change.spec)}\n  {report}")
    print(dict(tally))
    return found


def assert_most_are_checked(tally):
    n_cases = tally.total() - tally[REFUSED]
    assert 5 * tally[NOT_CHECKED] <= n_cases, f"more than a fifth is not checked: {dict(tally)}"


@pytest.fixture(name="draws")
def draws_of_the_seed():
    return Draws(SCENES, SEED)


def test_every_field_has_values():
    assert all(values_of(path, schema) for path, schema in fields())


@pytest.mark.slow
@pytest.mark.second_tier("plan and test")
def test_check_accepts_a_value_of_every_field(draws):
    lacking = {
        label: change[:1]
        for label in draws.of_fields
        if not ALWAYS_REFUSED.fullmatch(label)
        and not isinstance(change := draws.change(label), Change)
    }
    assert not lacking, (
        "statctl check refuses every value of these fields. Add a value to VALUES or the fields "
        f"that it needs to BESIDE in lib/field_changes.py: {json.dumps(lacking, indent=1)}"
    )


@pytest.mark.slow
def test_some_changes(rundir, draws):
    tally = collections.Counter()
    kinds = draws.shuffled(draws.of_fields), draws.shuffled(draws.of_scenes)
    if wanted := os.environ.get("NETCLAIM_CHANGES"):
        labels = [label for kind in kinds for label in kind if re.search(wanted, label)]
    else:
        labels = [label for kind in kinds for label in kind[:N_SHORT]]
    found = run_cases(rundir, changes_of(draws, labels, tally), tally)
    assert not found, "\n".join(found)
    if not wanted:
        assert_most_are_checked(tally)


@pytest.mark.slow
@pytest.mark.second_tier("plan and test")
@pytest.mark.parametrize("part", range(N_PARTS))
def test_all_changes(rundir, draws, part):
    tally = collections.Counter()
    labels = draws.shuffled(draws.of_fields | draws.of_scenes)[part::N_PARTS]
    found = run_cases(rundir, changes_of(draws, labels, tally), tally)
    assert not found, "\n".join(found)


@pytest.mark.slow
@pytest.mark.second_tier("plan and test")
def test_at_most_a_fifth_of_all_changes_is_not_checked(rundir, draws):
    """A plan changes nothing, so one node of each scene serves all its cases."""
    tally = collections.Counter()
    changes = list(changes_of(draws, draws.of_fields | draws.of_scenes, tally))
    for scene in SCENES:
        with running(rundir, scene.name) as node:
            for change in (change for change in changes if change.scene == scene.name):
                verdict = verdict_of(node.plan(change.spec))
                tally[verdict] += 1
                print(f"{change.scene}: {change.name}: {verdict}")
    print(dict(tally))
    assert_most_are_checked(tally)
