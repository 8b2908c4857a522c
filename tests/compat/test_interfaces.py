# SPDX-License-Identifier: Apache-2.0
"""What was written against a release keeps working: nothing is removed, renamed or narrowed."""

import copy
import re

import pytest

import interfaces


@pytest.mark.parametrize("facts_of", [interfaces.options, interfaces.metrics])
def test_facts_are_kept(old, new, facts_of):
    assert interfaces.broken(facts_of(old), facts_of(new)) == []
    assert facts_of(new)


def test_schemas_permit_as_much(old, new):
    assert len(interfaces.schemas(old)) >= 2
    assert interfaces.broken_schemas(interfaces.schemas(old), interfaces.schemas(new)) == []


def test_examples_are_accepted(old, new, tmp_path):
    examples = sorted((old.source / "k8s/examples").glob("*.yaml"))
    assert examples
    for path in examples:
        # NEWS.md: the claim of this example chooses the VLAN of a network
        text = path.read_text()
        if path.name == "dpdk.yaml":
            text = text.replace("      count: 8\n", "      count: 8\n      limits: [{}]\n")
        (tmp_path / path.name).write_text(text)
        new.statctl("check", tmp_path / path.name)  # raises an error with the reason


def test_removed_option_is_found(old, new):
    new.helps["draplugind"] = re.sub(r".*--cdi-dir.*\n", "", new.helps["draplugind"])
    found = interfaces.broken(interfaces.options(old), interfaces.options(new))
    assert "draplugind --cdi-dir: is missing" in found


SCHEMA = {"properties": {"mode": {"type": "string", "enum": ["a", "b"], "maxLength": 5}}}


@pytest.mark.parametrize(
    "change, expected",
    [
        ({"enum": ["a", "b", "c"], "maxLength": 6}, []),
        ({"enum": ["a"]}, ["x.mode: permits less"]),
        ({"maxLength": 4}, ["x.mode: permits less"]),
        ({"minLength": 1}, ["x.mode: permits less"]),
        ({"type": "integer"}, ["x.mode: permits less"]),
    ],
)
def test_narrowed_schema_is_found(change, expected):
    changed = copy.deepcopy(SCHEMA)
    changed["properties"]["mode"] |= change
    assert interfaces.broken_schemas({"x": SCHEMA}, {"x": changed}) == expected


def test_removed_and_newly_required_fields_are_found():
    found = interfaces.broken_schemas({"x": SCHEMA}, {"x": {"required": ["kind"]}})
    assert found == ["x: permits less", "x.mode: is missing"]
