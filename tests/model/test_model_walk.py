# SPDX-License-Identifier: Apache-2.0
"""A sample of the model walk, with seeds that stay the same, and the short walks that led to a defect once;
`make modelwalk` goes on from a random one. See model_walk.py."""
import os
import pathlib

import pytest

import managers
import model_walk
import request_sweep
import simulated

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]

WALKS = int(os.environ.get("NETCLAIM_MODEL_WALKS", "12"))
PORT_SEEDS = 3, 7, 11  # these of the walks are with ports and their functions
PORT_STEPS = 40
QUEUE_WALKS = 2
MULTUS_WALKS = 2
SRIOV_STEPS = 30
LEASE_STEPS = 15
SIMULATED_STEPS = 30
SHORTEN_SECONDS = 60
FOUND = pathlib.Path(__file__).parent / "found"


def walk(walker, seed, **how):
    done, found = walker.random_walk(seed, **how)
    if found:
        lines = [f"seed {seed}:"]
        model_walk.report(walker, done, found, lines.append, SHORTEN_SECONDS)
        pytest.fail("\n".join(lines), pytrace=False)


@pytest.fixture(scope="module")
def dummies():
    walker = model_walk.Walker(managers.dummy())
    yield walker
    walker.close(failed=True)


@pytest.fixture(scope="module")
def ports():
    walker = model_walk.Walker(managers.dummy(managers.Ports))
    yield walker
    walker.close(failed=True)


@pytest.fixture(scope="module")
def queues():
    walker = model_walk.Walker(managers.RxQueue())
    yield walker
    walker.close(failed=True)


@pytest.fixture(scope="module")
def by_multus():
    walker = model_walk.Walker(managers.dummy(managers.Multus))
    yield walker
    walker.close(failed=True)


@pytest.fixture
def leases():
    manager = managers.LeasedRxQueue()
    walker = model_walk.Walker(manager)
    yield walker
    walker.close(failed=True)
    manager.remove()


@pytest.fixture
def functions():
    """Ends with its test: its daemons would take the VFs of the next test's node for leftovers, and free them."""
    walker = model_walk.Walker(managers.Sriov())
    yield walker
    walker.close(failed=True)


@pytest.mark.parametrize("seed", sorted({*range(1, 1 + WALKS)} - {*PORT_SEEDS}))
def test_dummy_links(dummies, seed):
    walk(dummies, seed)


@pytest.mark.parametrize("seed", PORT_SEEDS)
def test_ports_and_their_functions(ports, seed):
    walk(ports, seed, steps=PORT_STEPS)


@pytest.mark.parametrize("seed", range(1, 1 + QUEUE_WALKS))
def test_receive_queues(queues, seed):
    walk(queues, seed)


@pytest.mark.parametrize("seed", range(1, 1 + MULTUS_WALKS))
def test_links_that_multus_attaches(by_multus, seed):
    walk(by_multus, seed)


@pytest.mark.parametrize("seed, driver", list(enumerate([*simulated.KINDS, "vfio"], 1)))
def test_simulated_adapters(seed, driver):
    walker = model_walk.Walker(model_walk.KINDS[driver]())
    try:
        walk(walker, seed, steps=SIMULATED_STEPS)
    finally:
        walker.close(failed=True)


@pytest.mark.in_vm
@pytest.mark.skipif(not managers.LeasedRxQueue.BUS.exists(), reason="netdevsim could not be built: make vmtest says why")
def test_leased_queues(leases):
    walk(leases, 1, steps=LEASE_STEPS, without=["during"])  # whose outcomes take an emulated processor minutes to list


@pytest.mark.parametrize("path", sorted(FOUND.glob("*.walk")), ids=lambda p: p.stem)
def test_what_was_found_once(dummies, path):
    _, found = dummies.replay(model_walk.read_steps(path))
    assert found is None, str(found)


@pytest.mark.parametrize("path", sorted(FOUND.glob("*/*.walk")), ids=lambda p: f"{p.parent.name}-{p.stem}")
def test_what_was_found_with_a_manager(path):
    walker = model_walk.Walker(model_walk.KINDS[path.parent.name]())
    try:
        _, found = walker.replay(model_walk.read_steps(path))
    finally:
        walker.close(failed=True)
    assert found is None, str(found)


@pytest.mark.parametrize("kind, call", [*(("macvlan", call) for call in ("attach", "repair", "detach")),
                                        *(("mlx5", call) for call in request_sweep.CALLS)])
def test_each_request_fails(kind, call):
    walker = model_walk.Walker(model_walk.KINDS[kind]())
    try:
        found = [difference for _, difference in request_sweep.sweep(walker, call)]
    finally:
        walker.close(failed=True)
    assert len(found) > 1, "no request has failed"
    assert not any(found), "\n".join(f"request {at}: {difference}" for at, difference in enumerate(found) if difference)


@pytest.mark.needs_igb
def test_virtual_functions(functions):
    walk(functions, 1, steps=SRIOV_STEPS)


@pytest.mark.parametrize("kind", ["macvlan", pytest.param("bond", marks=pytest.mark.in_vm),
                                  *(pytest.param(kind, marks=pytest.mark.needs_igb) for kind in ("rdma", "nics"))])
def test_other_kinds(kind):
    walker = model_walk.Walker(model_walk.KINDS[kind]())
    try:
        walk(walker, 1, steps=SRIOV_STEPS)
    finally:
        walker.close(failed=True)
