# SPDX-License-Identifier: Apache-2.0
"""Samples of the twin walk with fixed seeds, and the short walks that once found a defect."""

import pathlib

import pytest

from twin_walk import Walk, Walker

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]

FOUND = pathlib.Path(__file__).parent / "found"
RUNS = {"short": (1, 15), "long": (100, 120)}  # the first seed, and seconds


@pytest.mark.parametrize("length", RUNS)
@pytest.mark.parametrize("kind", ["macvlan", "vf"])
def test_running_pods_are_as_new_ones(kind, length):
    walker = Walker()
    for seed, walk in walker.random_walks(kind, *RUNS[length]):
        if walk.found:
            pytest.fail(f"seed {seed}, for twin_walk.py --replay:\n{walk}", pytrace=False)
    assert walker.counts["pods compared"] > 0


@pytest.mark.parametrize("path", sorted(FOUND.glob("*.twin")), ids=lambda path: path.stem)
def test_what_was_found(path):
    walker = Walker()
    walk = walker.replay(Walk.read(path))
    assert not walk.found, str(walk.found)
    assert walker.counts["pods compared"] > 0
    assert walker.counts["interruptions"] == sum("interrupt" in event for event in walk.events)
