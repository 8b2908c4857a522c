# SPDX-License-Identifier: Apache-2.0
"""The results of the parts that have ended, from which an interrupted run continues.

Results count only for the same source files. A failure is kept like any other result, so an
interruption cannot hide it.
"""

import dataclasses
import hashlib
import json

import lint
from suites import Result


def digest_of_sources():
    digest = hashlib.sha256()
    for path in sorted(lint.sources()):
        digest.update(bytes(path) + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Progress:
    def __init__(self, path, sources):
        self.path, self.sources = path, sources
        try:
            saved = json.loads(path.read_text())
        except (FileNotFoundError, ValueError):
            saved = {"sources": sources, "parts": {}}
        self.was_outdated = saved["sources"] != sources
        self.parts = {} if self.was_outdated else saved["parts"]

    def results(self, name):
        return [Result(**fields) for fields in self.parts[name]["results"]]

    def seconds(self, name):
        return self.parts[name]["seconds"]

    def add(self, name, seconds, results):
        self.parts[name] = {"seconds": seconds, "results": [*map(dataclasses.asdict, results)]}
        self.path.parent.mkdir(parents=True, exist_ok=True)
        draft = self.path.with_suffix(".new")
        draft.write_text(json.dumps({"sources": self.sources, "parts": self.parts}))
        draft.replace(self.path)

    def finish(self):
        """The next run starts with the first part."""
        self.path.unlink(missing_ok=True)
