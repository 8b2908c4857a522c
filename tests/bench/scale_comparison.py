# SPDX-License-Identifier: Apache-2.0
"""What the groups of the benchmark `scale` have in common: the two builds, progress and tables."""

import time

import procs
import releases
import servers
from fleet import LIMIT, TEMPLATE, Fleet

RELEASE, THIS_BUILD = releases.LAST, "this build"
SHARING_MINOR = 36  # from this Kubernetes on, shared devices and the limit need no feature gate


class Comparison:
    def __init__(self, report, chosen, version):
        self.report, self.chosen, self.version = report, chosen, version
        self.builds = {RELEASE: releases.last().build, THIS_BUILD: procs.BUILD}
        self.can_share = servers.number_of(version)[1] >= SHARING_MINOR
        self.ways = [TEMPLATE, LIMIT] if self.can_share else [TEMPLATE]
        self._begin = time.monotonic()

    def size(self, full, smoke):
        return smoke if self.chosen.smoke else full

    def progress(self, text):
        minutes, seconds = divmod(round(time.monotonic() - self._begin), 60)
        print(f"{minutes:2}:{seconds:02} {text}", flush=True)

    def fleet(self, build, n_real, n_played):
        """build is RELEASE or THIS_BUILD."""
        self.progress(f"{build}: a new cluster with {n_real} real and {n_played} played nodes")
        return Fleet(self.version, self.builds[build], n_real, n_played)

    def table(self, key, title, rows):
        """A row is (name, figure of the release, figure of this build, goal). None is no value."""

        def with_ratio(name, old, new, goal):
            # as text, because two decimals are too few for a goal of 0.03
            return [name, old, new, f"{new / old:.3f}" if old and new is not None else None, goal]

        columns = ["", RELEASE, THIS_BUILD, "ratio", "goal"]
        title = f"{title}; Kubernetes {self.version}"
        self.report.table(f"scale_{key}", title, columns, [with_ratio(*row) for row in rows])
        print(flush=True)
