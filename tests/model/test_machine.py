# SPDX-License-Identifier: Apache-2.0
"""The model alone, and what makes a walk short; no daemon is needed."""
import random

import pytest

import defects
import machine as model
import model_walk
from machine import OK, REFUSED

pytestmark = pytest.mark.slow

DEVICES = ("d0", "d1", "d2")
QUEUES = model.World(True, n_queues=2)  # which are only reserved
BY_CNI = model.World(False, by_cni=True)
PORTS = model.World(False, parts={"d1": "d0", "d2": "d0"})
LEASES = model.World(True, n_queues=2, leases=True)
FUNCTIONS = model.World(True, verifies=True)
CHILDREN = model.World(False, in_pod=True, verifies=True)
LOSSES = {FUNCTIONS: ("functions", "driver"), CHILDREN: ("parent",)}


def only(world, step, answer):
    """The worlds after this answer."""
    return {w for answered, w in model.after(world, step) if answered == answer}


def go(world, *steps):
    for step in steps:
        world, = only(world, step, OK)
    return world


def publish(uid, devices, pods=("p0",)):
    return {"do": "publish", "uid": uid, "devices": devices, "pods": pods}


def prepare(uid):
    return {"do": "prepare", "uid": uid}


@pytest.mark.parametrize("world", (PORTS, FUNCTIONS, CHILDREN, BY_CNI, QUEUES, LEASES),
                         ids=("ports", "functions", "children", "multus", "queues", "leases"))
@pytest.mark.parametrize("seed", range(10))
@pytest.mark.second_tier("random events of a node")
def test_every_step_has_an_outcome(world, seed):
    """Whatever happened before, and every world can be seen."""
    chooser = model_walk.Chooser(seed, DEVICES, model_walk.NO_LINKS if world.n_queues else (), LOSSES.get(world, ()))
    rng = random.Random(seed)
    for _ in range(60):
        step = chooser.step(world)
        outcomes = sorted(model.after(world, step), key=repr)
        assert outcomes, step
        _, world = rng.choice(outcomes)
        view = model.view(world, DEVICES)
        assert set(view["rows"]) == set(view["places"]) == set(world.rows if world.n_queues else DEVICES)
        assert not world.n_queues or len(world.rows) <= world.n_queues
        assert all(row.uid and row.pod for row in world.rows.values())


def test_a_device_is_held_by_one_claim():
    world = go(model.World(False), publish("c0.1", ["d0"]), prepare("c0.1"), publish("c1.1", ["d0"]))
    assert {answer for answer, _ in model.after(world, prepare("c1.1"))} == {REFUSED}


def offers(world):
    return model.view(world, DEVICES)["offers"]


def test_a_claim_has_a_port_or_functions_of_it():
    assert offers(PORTS) == {"d0": "all of d0", "d1": "1 of d0", "d2": "1 of d0"}
    world = go(PORTS, publish("c0.1", ["d1"]), publish("c1.1", ["d0"]), publish("c2.1", ["d2"]), prepare("c0.1"))
    assert {answer for answer, _ in model.after(world, prepare("c1.1"))} == {REFUSED}
    world = go(world, prepare("c2.1"))
    removed = go(world, {"do": "functions", "there": False})
    assert offers(removed) == {}, "the scheduler would not know that claims have functions of the port"
    world = go(world, {"do": "unprepare", "uid": "c0.1"}, {"do": "unprepare", "uid": "c2.1"}, prepare("c1.1"))
    assert {answer for answer, _ in model.after(world, prepare("c0.1"))} == {REFUSED}


def test_functions_are_offered_again_when_their_port_is_free():
    world = go(PORTS, publish("c0.1", ["d0"]), prepare("c0.1"))
    assert offers(world) == offers(PORTS)
    world = go(world, {"do": "offer", "ports": False})
    assert offers(world) == {}
    assert offers(go(world, {"do": "unprepare", "uid": "c0.1"})) == {"d1": "alone", "d2": "alone"}


@pytest.mark.parametrize("change", (
    {"do": "delete", "name": "c0"},
    publish("c0.2", ["d1"]),
    {"do": "edit", "name": "c0", "pods": []},
    {"do": "edit", "name": "c0", "pods": ["p0", "p1"]},
    {"do": "edit", "name": "c0", "devices": ["d1"]},
    {"do": "edit", "name": "c0", "legible": False},
    {"do": "api", "legible": False},
))
def test_what_is_prepared_outlives_its_object(change):
    world = go(model.World(False), publish("c0.1", ["d0"]), prepare("c0.1"))
    after = go(world, change, {"do": "restart", "daemon": "statd"})
    assert after.rows == world.rows
    assert not go(after, {"do": "unprepare", "uid": "c0.1"}).rows


@pytest.mark.parametrize("world", LOSSES, ids=("functions", "children"))
def test_a_device_that_returns_is_in_its_pod_again(world):
    lose = {"do": "lose", "what": LOSSES[world][0], "devices": DEVICES}
    world = go(world, publish("c0.1", ["d0"]), prepare("c0.1"), {"do": "run", "pod": "p0", "sandbox": "s0"}, lose)
    view = model.view(world, DEVICES)
    assert (view["rows"]["d0"], view["places"]["d0"]) == (("c0.1", "p0", "s0"), None)
    assert not only(world, {"do": "run", "pod": "p0", "sandbox": "s1"}, OK), "no pod starts without it"
    assert model.view(go(world, {"do": "regain"}), DEVICES)["places"]["d0"] == "s0"


def test_a_walk_is_made_short():
    steps = [{"do": "restart", "daemon": f"d{n}"} for n in range(40)]
    needed = [steps[3], steps[17], steps[39]]
    tried = []

    def fails(rest):
        tried.append(rest)
        return all(step in rest for step in needed)
    assert model_walk.shorten(steps, fails, 60) == needed
    assert len(tried) < 120


def test_overlapping_steps_are_taken_apart():
    both = {"do": "during", "outer": prepare("c0.1"), "inner": [{"do": "unprepare", "uid": "c0.1"}], "at": 3}
    steps = [publish("c0.1", ["d0"]), both]
    assert model_walk.shorten(steps, lambda rest: prepare("c0.1") in rest or both in rest, 60) == [prepare("c0.1")]


@pytest.mark.parametrize("defect", defects.DEFECTS, ids=lambda defect: defect.name)
def test_earlier_defects_can_be_put_back(tmp_path, defect):
    for name, *_ in defect.changes:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text((defects.ROOT / name).read_text())
    defects.put_back(defect, tmp_path)


def test_a_shared_claim_is_one_pods_at_a_time():
    given = {"do": "create", "sandbox": "s1", "claims": ["c0"]}

    def answers(world):
        return {answer for answer, _ in model.after(world, given)} - {model.UNASKED}
    world = go(model.World(False), publish("c0.1", ["d0"]), prepare("c0.1"),
               {"do": "edit", "name": "c0", "pods": ["p0", "p1"]}, {"do": "run", "pod": "p1", "sandbox": "s1"})
    assert answers(world) == {REFUSED}, "it is prepared for another, which has not started"
    world = go(world, {"do": "run", "pod": "p0", "sandbox": "s0"})
    assert answers(world) == {REFUSED}
    world = go(world, {"do": "stop", "sandbox": "s0"})
    assert OK in answers(world)
    after, = only(world, given, OK)
    assert (after.rows["d0"].pod, after.rows["d0"].sandbox) == ("p1", "s1")


def test_a_device_that_cannot_be_freed_is_held_until_it_is_rescued():
    world = go(model.World(False), publish("c0.1", ["d0"]), prepare("c0.1"), {"do": "jam", "device": "d0"})
    assert model.view(world, DEVICES)["faults"] == {}
    world, = only(world, {"do": "unprepare", "uid": "c0.1"}, REFUSED)
    assert model.view(world, DEVICES)["faults"] == {"d0 not-clean": True}
    world = go(world, {"do": "rescue", "device": "d0"})
    assert not world.rows and model.view(world, DEVICES)["faults"] == {}


def test_a_fault_that_is_over_ends_with_its_manager_at_the_latest():
    world = go(QUEUES, {"do": "carrier", "there": False})
    assert model.view(world, ("nic0",))["faults"] == {"nic0 no-carrier": True}
    world = go(world, {"do": "carrier", "there": True})
    assert model.view(world, ("nic0",))["faults"] == {"nic0 no-carrier": model.UNSURE}
    assert model.view(go(world, {"do": "restart", "daemon": "manager"}), ("nic0",))["faults"] == {}


def test_of_two_sandboxes_of_a_pod_the_one_that_has_the_device_keeps_it():
    world = go(model.World(False), publish("c0.1", ["d0"]), prepare("c0.1"),
               {"do": "run", "pod": "p0", "sandbox": "s0"}, {"do": "run", "pod": "p0", "sandbox": "s1"})
    assert world.rows["d0"].sandbox == "s1"
    assert {w.rows["d0"].sandbox for w in model.synchronize(world)} == {"s1"}


@pytest.mark.parametrize("world", (QUEUES, LEASES), ids=("queues", "leases"))
def test_one_claim_too_many_waits_for_a_queue(world):
    world = go(world, *(publish(f"c{n}.1", [f"q{n}"], (f"p{n}",)) for n in range(3)),
               prepare("c0.1"), prepare("c1.1"), {"do": "run", "pod": "p0", "sandbox": "s0"})
    assert {answer for answer, _ in model.after(world, prepare("c2.1"))} == {REFUSED}
    unprepare = {"do": "unprepare", "uid": "c0.1"}
    answers = {answer for answer, _ in model.after(world, unprepare)}
    assert answers == {REFUSED if world.leases else OK}, "a leased queue is its pod's"
    world = go(world, {"do": "stop", "sandbox": "s0"}, unprepare, prepare("c2.1"))
    assert set(world.rows) == {"q1", "q2"}


def test_a_lease_ends_with_its_pod_not_with_a_detach():
    world = go(LEASES, publish("c0.1", ["q0"]), prepare("c0.1"), {"do": "run", "pod": "p0", "sandbox": "s0"})
    assert model.view(world, ("nic0",))["places"] == {"q0": "s0"}
    refused, = only(world, {"do": "unprepare", "uid": "c0.1"}, REFUSED)
    assert (refused.rows["q0"].sandbox, refused.rows["q0"].at) == (None, "s0")
    ended, = only(refused, {"do": "vanish", "sandbox": "s0"}, OK)
    assert model.view(ended, ("nic0",))["places"] == {"q0": model.HOST}


def test_a_late_attach_leaves_a_queue_that_is_not_leased_on_the_host():
    world = go(QUEUES, {"do": "run", "pod": "p0", "sandbox": "s1"}, publish("c0.1", ["q0"]), prepare("c0.1"))
    later, = model.resynchronized(world)
    assert (later.rows["q0"].sandbox, later.rows["q0"].at) == ("s1", model.HOST)
