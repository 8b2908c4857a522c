# SPDX-License-Identifier: Apache-2.0
"""Walks in which each request of a manager to the kernel fails once.

For each call in the life of a claim there is one short walk a request: the steps that lead to the
call, the call in which that request fails, what a caller may do next, and the end of any walk.
"""

import itertools

UID, POD = "c0.59", "p0"  # link_wishes.py gives this claim most options
PREPARE, UNPREPARE = ({"do": verb, "uid": UID} for verb in ("prepare", "unprepare"))
RUN, RUN_AGAIN = ({"do": "run", "pod": POD, "sandbox": label} for label in ("s1", "s2"))
STOP = {"do": "stop", "sandbox": "s1"}
LOSE, REGAIN = {"do": "lose"}, {"do": "regain"}

CALLS = {  # name: the steps before, the call, the steps after
    "prepare": ([], PREPARE, [PREPARE, RUN]),
    "attach": ([PREPARE], RUN, [RUN_AGAIN]),
    "repair": ([PREPARE, RUN, LOSE], REGAIN, []),
    "detach": ([PREPARE, RUN], STOP, [RUN_AGAIN]),
    "free": ([PREPARE], UNPREPARE, [PREPARE, RUN]),
}


def steps_of(manager, call, at):
    before, step, after = CALLS[call]
    loss = LOSE | {"what": manager.losses[0], "devices": manager.devices}
    return [
        {"do": "publish", "uid": UID, "devices": [manager.devices[1]], "pods": [POD]},
        *(loss if each == LOSE else each for each in before),
        {"do": "failing", "step": step, "at": at, "error": "EIO"},
        *after,
    ]


def sweep(walker, call):
    """Yields (walk, None or its difference), until the call has no more requests."""
    for at in itertools.count():
        walk, found = walker.walk_to_the_end(steps_of(walker.manager, call, at))
        yield walk, found
        if not any(s["do"] == "failing" and text for s, _, text in walk.told):
            return
