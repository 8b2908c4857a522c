# SPDX-License-Identifier: Apache-2.0
"""What a release offers to scripts and manifests, as facts: a dictionary of name and value.

A later release must have each fact of an earlier one, with the same value, and may have more.
"""

import json
import math
import re

import yaml

OPTION = re.compile(r"^  (?:-(\w), |    )--([\w-]+)(=\S+)?(.*\n(?: {8,}\S.*\n)*)", re.MULTILINE)
METRIC = re.compile(r"\*(\w+)\*([^*\n]*) \((counter|gauge|histogram)\)")  # a line may have two
UPPER_BOUNDS = ("maximum", "maxItems", "maxLength", "maxProperties")
LOWER_BOUNDS = ("minimum", "minItems", "minLength")


def broken(old, new):
    """One line for each fact of old that new lacks or has with another value."""
    return [
        f"{fact}: was {value!r}, is {new[fact]!r}" if fact in new else f"{fact}: is missing"
        for fact, value in old.items()
        if fact not in new or new[fact] != value
    ]


def options(release):
    facts = {f"statctl {command}": True for command in release.commands()}
    for program, text in release.helps.items():
        found = OPTION.findall(text)
        assert found, f"no option is found in the --help of {release.build / program}"
        for letter, name, argument, description in found:
            facts[f"{program} --{name}"] = "with an argument" if argument else "without an argument"
            if letter:
                facts[f"{program} -{letter}"] = name
            if default := re.search(r"\(default: (.*)\)$", " ".join(description.split())):
                facts[f"{program} --{name}, its default"] = default[1]
    return facts


def metrics(release):
    """Types and labels by the manual, for the metrics whose name is in a program that serves
    metrics. A scrape lacks those of operatord and those that need a cluster."""
    page = release.source / "man/netclaim-metrics.7.scd"
    servers = [name for name in release.programs if release.has_option(name, "--metrics-address")]
    programs = b"".join((release.build / name).read_bytes() for name in servers)
    facts = {}
    for name, labels, kind in METRIC.findall(page.read_text()):
        if f"{name}\0".encode() in programs:
            facts[name] = kind
            for label in re.findall(r"[a-z][a-z_]*[a-z]", labels.replace("\\", "")):
                facts[f"{name}, label {label}"] = True
    assert facts, f"no metric is found in {page}"
    return facts


def leaves(value, path, with_values=True):
    """The facts of a JSON value. Items of a list are known by their names, where they have any;
    without values, a fact is the type of a member of any item."""
    facts = {}
    if isinstance(value, dict):
        for name, inner in value.items():
            facts |= leaves(inner, f"{path}.{name}", with_values)
    elif isinstance(value, list):
        for at, inner in enumerate(value):
            name = name_of(inner, at) if with_values else ""
            facts |= leaves(inner, f"{path}[{name}]", with_values)
    elif value is not None:
        facts[path] = value if with_values else type(value).__name__
    return facts


def name_of(item, otherwise):
    if isinstance(item, dict):
        for key in ("DeviceName", "Name", "name", "device", "device_name", "type"):
            if isinstance(item.get(key), str):
                return item[key] + item.get("ShareID", "")
    return otherwise


# --- schemas: a later one may permit more, so they are not compared for equality


def schemas(release):
    """Those of the custom resources, and that of a claim's parameters."""
    found = {}
    for path in sorted((release.source / "k8s/crds").glob("*.yaml")):
        spec = yaml.safe_load(path.read_text())["spec"]
        for version in spec["versions"]:
            if version["served"]:
                name = f"{spec['names']['kind']}/{version['name']}"
                found[name] = version["schema"]["openAPIV3Schema"]
    found["parameters"] = json.loads(release.statctl("schema"))
    return found


def parts_of(schema, path):
    """Yields (path, schema) for all parts of a JSON Schema. Alternatives have the same path."""
    if not isinstance(schema, dict):
        return
    yield path, schema
    for name, inner in (schema.get("properties", {}) | schema.get("definitions", {})).items():
        yield from parts_of(inner, f"{path}.{name}")
    yield from parts_of(schema.get("items"), f"{path}[]")
    yield from parts_of(schema.get("additionalProperties"), f"{path}.*")
    for key in ("oneOf", "anyOf", "allOf"):
        for inner in schema.get(key, ()):
            yield from parts_of(inner, path)
    yield from parts_of(schema.get("then"), path)


def values_of(part):
    return part.get("enum") or ([part["const"]] if "const" in part else None)


def permits_as_much(old, new):
    old_values, new_values = values_of(old), values_of(new)
    if new_values is not None and (not old_values or any(v not in new_values for v in old_values)):
        return False
    return (
        new.get("type") == old.get("type")
        and set(new.get("required", ())) <= set(old.get("required", ()))
        and all(new.get(key, math.inf) >= old.get(key, math.inf) for key in UPPER_BOUNDS)
        and all(new.get(key, -math.inf) <= old.get(key, -math.inf) for key in LOWER_BOUNDS)
    )


def broken_schemas(old, new):
    """One line for each part of the old schemas for which the new ones permit less."""
    now = {}
    for name, schema in new.items():
        for path, part in parts_of(schema, name):
            now.setdefault(path, []).append(part)
    return [
        f"{path}: {'permits less' if path in now else 'is missing'}"
        for name, schema in old.items()
        for path, part in parts_of(schema, name)
        if not any(permits_as_much(part, other) for other in now.get(path, ()))
    ]
