# SPDX-License-Identifier: Apache-2.0
"""Events of statd while the API server is unreachable, overloaded or refuses them."""

import time
import uuid

import pytest

import faults
import mprpc
from cluster_netclaim import DUMMY, ClusterNetclaim
from netclaim import MockManager
from procs import wait_for

ONE_VERSION = True


@pytest.fixture
def node(cluster, proxy, procs, rundir):
    made = ClusterNetclaim(procs, rundir, cluster, server=proxy.url)
    made.create_config(DUMMY)
    made.statd = made.start_statd()
    MockManager(made, "dummy", [])
    made.wait_ready()
    return made


def cause_events(node, *claims):
    """The claims do not exist, so each gets the Event PrepareFailed."""
    for name in claims:
        metadata = {"namespace": node.namespace, "name": name, "uid": str(uuid.uuid4())}
        with pytest.raises(mprpc.Error, match="404"):
            node.hook.call("claim.prepare", node.ref({"metadata": metadata}))


def claims_with_events(node, last):
    """Waits for the Event of the claim `last`. Returns the claim of each Event."""

    def claims():
        return [event["regarding"]["name"] for event in node.events("PrepareFailed")]

    wait_for(lambda: last in claims(), 20, f"the Event of {last}")
    return claims()


@pytest.mark.parametrize(
    "fault",
    [faults.cut_before(), faults.cut_after(), *map(faults.answer, (401, 429, 503))],
    ids=["request-lost", "answer-lost", "401", "429", "503"],
)
def test_each_event_arrives_once_after_an_outage(node, proxy, fault):
    rule = proxy.rule("POST", "/events", fault, times=None)
    cause_events(node, "c1", "c2")
    rule.wait(2)
    rule.times = 0
    assert claims_with_events(node, "c2") == ["c1", "c2"]
    first = node.events("PrepareFailed")[0]
    assert first["eventTime"] == rule.caught[0].json["eventTime"]


@pytest.mark.parametrize("status", [403, 500])
def test_refused_event_holds_up_no_other(node, proxy, status):
    proxy.rule("POST", "/events", faults.answer(status))
    cause_events(node, "c1", "c2")
    assert claims_with_events(node, "c2") == ["c2"]


@pytest.mark.parametrize("fault", [faults.hang(), faults.answer(503)], ids=["sending", "pausing"])
def test_statd_stops_with_unsent_events(node, proxy, fault):
    rule = proxy.rule("POST", "/events", fault, times=None)
    cause_events(node, "c1")
    rule.wait()
    node.statd.stop()  # asserts the exit status 0


def test_name_sorts_among_the_events_of_kubernetes(node):
    """kubectl get events sorts by name, and the kubelet's names end with the time."""
    before = f"c1.{time.time_ns() - 1_000_000:x}"
    cause_events(node, "c1")
    name = node.wait_event("PrepareFailed")["metadata"]["name"]
    assert before < name < f"c1.{time.time_ns():x}"


@pytest.mark.parametrize("length", [236, 237, 251])
def test_object_with_a_long_name_gets_its_event(node, length):
    """The Event's name begins with a part of the object's name, which may end at a dot."""
    name = "a" * length + ".b"
    cause_events(node, name)
    assert claims_with_events(node, name) == [name]
