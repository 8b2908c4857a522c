#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""A random walk which checks that a running pod is what a new pod would be.

The configuration, the node's addresses and its adapters change under running pods, and repairs are
interrupted. Whenever the node has settled, each pod is compared with its twin, a new pod with the
same claim. Only what KEPT in twin_view.py lists may differ. Needs root.

    twin_walk.py --pods vf --seconds 600        walk after walk, with seeds from a random one on
    twin_walk.py --seed 7 --walks 1             one walk
    twin_walk.py --replay FILE                  a walk that was saved
    twin_walk.py --replay FILE --shorten 300    also writes a shorter walk with that difference
"""

import argparse
import collections
import copy
import dataclasses
import itertools
import json
import math
import pathlib
import random
import signal
import sys
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
if __name__ == "__main__":
    sys.dont_write_bytecode = True
    sys.path[:0] = [str(TESTS / name) for name in ("lib", "crash", "model")]

from twin_compare import compare  # noqa: E402
from twin_events import COMPARE, Chooser, choose_setup  # noqa: E402
from twin_scene import MANAGERS, Difference, Scene  # noqa: E402

EVENTS = 60  # of a walk, with its comparisons
SETTLE_SECONDS = 5  # before procs.patient(); a new default route counts after three
COUNTED = ("walks", "events", "interruptions", "pods compared", "differences")


@dataclasses.dataclass
class Walk:
    setup: dict
    events: list = dataclasses.field(default_factory=list)
    found: Difference = None

    @classmethod
    def read(cls, path):
        """The setup and each event are a line of JSON. All other lines are notes."""
        lines = pathlib.Path(path).read_text(encoding="utf-8").splitlines()
        setup, *events = (json.loads(line) for line in lines if line.startswith("{"))
        return cls(setup, events)

    def __str__(self):
        return "\n".join([str(self.found), *map(json.dumps, [self.setup, *self.events])]) + "\n"


class Walker:
    def __init__(self, settle_seconds=SETTLE_SECONDS, on_event=lambda _: None):
        self.settle_seconds, self.on_event = settle_seconds, on_event
        self.counts = collections.Counter()

    def _run(self, setup, events_of):
        """Ends at the first difference. A daemon that ends or hangs is one, too."""
        walk = Walk(setup)
        self.counts["walks"] += 1
        self.on_event(setup)
        try:
            with Scene(setup, self.settle_seconds, self.counts) as scene:
                for event in events_of(scene):
                    walk.events.append(event)
                    self.on_event(event)
                    if event == COMPARE:
                        compare(scene)
                    else:
                        self.counts["events"] += 1
                        scene.do(copy.deepcopy(event))
        except Difference as difference:
            walk.found = difference
        except (AssertionError, OSError, EOFError) as error:
            walk.found = Difference("the walk cannot go on", {"failure": [repr(error)]})
        self.counts["differences"] += bool(walk.found)
        return walk

    def replay(self, walk):
        return self._run(walk.setup, lambda _: walk.events)

    def random_walk(self, kind, seed, deadline=math.inf):
        chance = random.Random(seed)

        def events_of(scene):
            events = itertools.islice(Chooser(chance, scene).events(), EVENTS)
            yield from itertools.takewhile(lambda _: time.monotonic() < deadline, events)
            yield COMPARE

        return self._run(choose_setup(chance, kind), events_of)

    def random_walks(self, kind, first_seed, seconds):
        """Yields each seed with its walk."""
        deadline = time.monotonic() + seconds
        for seed in itertools.count(first_seed):
            yield seed, self.random_walk(kind, seed, deadline)
            if time.monotonic() >= deadline:
                return

    def summary(self):
        return ", ".join(f"{self.counts[name]} {name}" for name in COUNTED)


def simpler_forms(event):
    """The event without its interruption, or without one of its fields or parameters."""
    if "interrupt" in event:
        yield {key: value for key, value in event.items() if key != "interrupt"}
    for key in event.keys() & {"fields", "parameters"}:
        for name in event[key]:
            yield event | {key: {other: v for other, v in event[key].items() if other != name}}


def shorten(walk, settle_seconds, seconds):
    """Leaves out events, and then parts of events, while one of the same subjects differs."""
    deadline = time.monotonic() + seconds
    subjects = walk.found.subjects.keys()

    def take(start, end, replacement):
        nonlocal walk
        if time.monotonic() > deadline:
            return False
        events = [*walk.events[:start], *replacement, *walk.events[end:]]
        tried = Walker(settle_seconds).replay(Walk(walk.setup, events))
        if is_taken := bool(tried.found and subjects & tried.found.subjects.keys()):
            walk = tried
        return is_taken

    take(0, -1, [event for event in walk.events[:-1] if event != COMPARE])
    size = len(walk.events)
    while size := size // 2:
        start = 0
        while start < len(walk.events) - 1:  # the last event has shown the difference
            if not take(start, min(start + size, len(walk.events) - 1), []):
                start += size
    at = 0
    while at < len(walk.events):
        at += not any(take(at, at + 1, [form]) for form in simpler_forms(walk.events[at]))
    return walk


def save(walk, path, options):
    print(walk.found, flush=True)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(str(walk), encoding="utf-8")
    if options.shorten:
        walk = shorten(walk, options.settle, options.shorten)
        path.write_text(str(walk), encoding="utf-8")
        print(f"shortened: {walk}", end="")
    print(f"saved {len(walk.events)} events: twin_walk.py --replay {path}", flush=True)


def parse():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--pods", choices=list(MANAGERS), default="macvlan", help="their devices (macvlan)")
    add("--seconds", type=float, default=600, metavar="N", help="walk for so long (600)")
    add("--walks", type=int, metavar="N", help="end after so many walks")
    add("--seed", type=int, default=random.randrange(1 << 31), help="of the first walk")
    add("--replay", type=pathlib.Path, metavar="FILE", help="walk the events of this file")
    add("--shorten", type=float, default=0, metavar="N", help="seconds to shorten a walk (0)")
    add("--differences", type=int, default=1, metavar="N", help="end after so many (1)")
    add(
        "--settle",
        type=float,
        default=SETTLE_SECONDS,
        metavar="N",
        help=f"a pod may differ for three times so many seconds ({SETTLE_SECONDS})",
    )
    add(
        "--save",
        type=pathlib.Path,
        default=TESTS.parent / "build/twin-walks",
        metavar="DIR",
        help="for the walks that find a difference (build/twin-walks)",
    )
    add("--verbose", action="store_true", help="print each event")
    return parser.parse_args()


def main():
    options = parse()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(3))
    started = time.monotonic()

    def say(text):
        print(f"[{time.monotonic() - started:5.1f} s] {text}", flush=True)

    is_verbose = options.verbose or options.replay
    walker = Walker(options.settle, lambda event: is_verbose and say(json.dumps(event)))
    if options.replay:
        walk = walker.replay(Walk.read(options.replay))
        if walk.found and options.shorten:
            save(walk, options.save / f"{options.replay.stem}-short.twin", options)
        elif walk.found:
            print(walk.found)
    else:
        walks = walker.random_walks(options.pods, options.seed, options.seconds)
        for seed, walk in itertools.islice(walks, options.walks):
            say(f"seed {seed}: {'DIFFERENCE' if walk.found else 'passed'}; {walker.summary()}")
            if walk.found:
                save(walk, options.save / f"{options.pods}-{seed}.twin", options)
            if walker.counts["differences"] >= options.differences:
                break
    print(f"{walker.summary()}, {time.monotonic() - started:.0f} s")
    return 1 if walker.counts["differences"] else 0


if __name__ == "__main__":
    sys.exit(main())
