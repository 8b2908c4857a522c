# SPDX-License-Identifier: Apache-2.0
"""Which tests belong to a feature. tests/features.toml has the rule, and tiers.py the names."""

import functools
import pathlib
import re
import tomllib

TABLE = pathlib.Path(__file__).resolve().parents[1] / "features.toml"


@functools.cache
def table():
    """Feature -> the expression that finds one of its words."""
    return {
        name: re.compile(rf"(?<![a-z])(?:{'|'.join(map(re.escape, words))})", re.IGNORECASE)
        for name, words in tomllib.loads(TABLE.read_text(encoding="utf-8")).items()
    }


def has_test(feature, test):
    return bool(table()[feature].search(test))


def has_file(feature, path):
    """Whether all tests of the file belong to the feature."""
    return has_test(feature, f"{path.parent.name}.{path.stem}.")
