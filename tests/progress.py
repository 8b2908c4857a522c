# SPDX-License-Identifier: Apache-2.0
"""Results that one command leaves for the next: those of `make test`, of a lane, or of a part.

Results count only for the same source files. A failure is kept like any other result, so that
the next command reports it.
"""

import dataclasses
import hashlib
import json

import lint
from suites import Result


def digest_of_sources():
    digest = hashlib.sha256()
    for path in sorted(lint.sources()):
        name = bytes(path.relative_to(lint.ROOT))
        digest.update(name + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Progress:
    def __init__(self, path, sources):
        self.path, self.sources = path, sources
        try:
            saved = json.loads(path.read_text())
        except FileNotFoundError, ValueError:
            saved = {"sources": sources, "parts": {}}
        self.parts = saved["parts"] if saved["sources"] == sources else {}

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
        """Discards the results."""
        self.path.unlink(missing_ok=True)
