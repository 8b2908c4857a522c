# SPDX-License-Identifier: Apache-2.0
"""Which tests belong to a feature: those of its directory, and those that features.toml adds."""

import functools
import pathlib
import re
import tomllib

TESTS = pathlib.Path(__file__).resolve().parents[1]


@functools.cache
def table():
    return tomllib.loads((TESTS / "features.toml").read_text(encoding="utf-8"))


def has_file(feature, path):
    """Whether all tests of the file belong to the feature."""
    listed = table()[feature]["files"]
    return path.parent == TESTS / "integration" / feature or str(path.relative_to(TESTS)) in listed


def has_test(feature, path, name):
    """name: the test's function with its parameters."""
    word = table()[feature].get("word")
    has_word = word and re.search(rf"(?<![a-z]){word}", name, re.IGNORECASE)
    return bool(has_word) or has_file(feature, path)
