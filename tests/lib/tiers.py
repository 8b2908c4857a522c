# SPDX-License-Identifier: Apache-2.0
"""Which tests of pytest `make check` runs, and which are left to `make check-all`.

tests/tiers.toml has the rule. A test is known here by its name in a JUnit report, such as
"integration.claims.test_gates.test_reason[containerd-2.1]".
"""

import dataclasses
import functools
import pathlib
import re
import tomllib

TABLE = pathlib.Path(__file__).resolve().parents[1] / "tiers.toml"
CHECK, REST = "check", "rest"


@dataclasses.dataclass(frozen=True)
class Feature:
    """The patterns of its tests that are moved out of `make check`, and of those that stay."""

    name: str
    moved: list[str]
    stays: list[str]


@functools.cache
def features():
    table = tomllib.loads(TABLE.read_text(encoding="utf-8"))
    return [Feature(name, **{"moved": []} | entry) for name, entry in table.items()]


@functools.cache
def expression_of(pattern):
    return re.compile(re.escape(pattern).replace(r"\*", ".*") + r"(\[.*\])?", re.DOTALL)


def matches(pattern, test):
    """* is any text. A pattern without parameters matches the test with any."""
    return bool(expression_of(pattern).fullmatch(test))


def name_of(node_id):
    path, _, test = node_id.partition("::")
    return f"{path.removesuffix('.py').replace('/', '.')}.{test}"


def tier_of(test, table, section=None):
    """section: the argument of the test's mark second_tier, if it has one."""
    if section is not None and section not in (feature.name for feature in table):
        raise LookupError(f'{test}: {TABLE.name} has no section "{section}" with tests that stay')
    moved = section or any(matches(pattern, test) for entry in table for pattern in entry.moved)
    stays = (matches(pattern, test) for feature in table for pattern in feature.stays)
    return REST if moved and not any(stays) else CHECK


def unmatched(tier, tests, table):
    """One line for each pattern of this tier that matches none of the tests which have run."""
    return [
        f"{TABLE.name}: {feature.name}: no test has run that matches {pattern}"
        for feature in table
        for pattern in (feature.stays or ["(none is named)"] if tier == CHECK else feature.moved)
        if not any(matches(pattern, test) for test in tests)
    ]
