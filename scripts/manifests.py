#!/usr/bin/env -S sh -c 'exec "${0%/*}/../tests/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Writes the files of k8s/ that follow from statd's tables: manifests.py STATCTL DIRECTORY

The custom resource definitions join "statctl schema config" with crds.yaml. Of parameters.yaml only
the lists of names are replaced, from "statctl schema", and of values.schema.json only networks,
nodeConfig and the descriptions. Fields are sorted, so the order of a table's rows changes no file.
It also joins the sources of the kubectl plugin.
"""

import json
import pathlib
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from typing import Any

import yaml

import chart_schema
import join_plugin

Schema = dict[str, Any]

ROOT = pathlib.Path(__file__).resolve().parents[1]
RELEASE = (ROOT / "VERSION").read_text().strip()
OF_CILIUM = "cilium.io/v2alpha1"
HEAD = """\
# SPDX-License-Identifier: Apache-2.0
# Do not edit: "make manifests" writes this file from statd's tables and scripts/crds.yaml.
"""
AS_CILIUMS = """\
# It accepts objects that were written for Cilium's definition of the same name, with its defaults.
"""
AGE = {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}
# the variables of the admission policy, by the type of the parameters that they list
VARIABLES = {
    "string": "texts",
    "integer": "integers",
    "boolean": "booleans",
    "array": "lists",
    "object": "maps",
}


def structural(schema: Schema) -> Schema:
    """A JSON Schema in the form of a custom resource definition, without bounds."""
    if "anyOf" in schema:  # a text that may be written as a number
        assert [part["type"] for part in schema["anyOf"]] == ["string", "integer"], schema
        found: Schema = {"x-kubernetes-int-or-string": True}
    else:
        found = {"type": "string" if "enum" in schema else schema["type"]}
    if text := schema.get("description"):
        found = {"description": text, **found}
    if "enum" in schema:
        found["enum"] = schema["enum"]
    if "required" in schema:
        found["required"] = sorted(schema["required"])
    if fields := schema.get("properties"):
        found["properties"] = {name: structural(fields[name]) for name in sorted(fields)}
    for key in "items", "additionalProperties":
        if schema.get(key):
            found[key] = structural(schema[key])
    if schema.get("type") == "object" and "additionalProperties" not in schema:
        found["x-kubernetes-preserve-unknown-fields"] = True
    return found


def fields_at(table: Schema, form: Schema, path: list[str]) -> Iterator[tuple[Schema, Schema]]:
    """The fields with this path, each in the table's schema and in its structural form."""
    if not path:
        yield table, form
        return
    for name, field in table.get("items", table)["properties"].items():
        if path[0] in (name, "*"):
            yield from fields_at(field, form.get("items", form)["properties"][name], path[1:])


def spec_schema(table: Schema, additions: dict[str, Schema]) -> Schema:
    for path in [path for path, addition in additions.items() if addition.pop("opaque", False)]:
        outer, name = path.split(".")
        field = table["properties"][outer]["items"]["properties"][name]
        del field["properties"], field["additionalProperties"]
    spec = structural(table)
    for path, addition in additions.items():
        fields = list(fields_at(table, spec, path.split(".")))
        if not fields:
            sys.exit(f"scripts/crds.yaml: no table has the field {path}")
        for row, field in fields:
            for key, value in addition.items():
                if key == "bounds":
                    field.update({bound: row[bound] for bound in value})
                else:
                    field[key] = field.get(key, {}) | value if key == "properties" else value
    return spec


def with_spec(outer: Schema, spec: Schema) -> Schema:
    if "properties" not in outer:
        return outer | spec
    fields = outer["properties"]
    return outer | {"properties": fields | {"spec": with_spec(fields["spec"], spec)}}


def config_spec(own: Schema, spec: Schema) -> Schema:
    networks = spec["properties"]["networks"] | own["networks"]
    spec = spec | {"properties": spec["properties"] | {"networks": networks}}
    return with_spec(own["spec"], spec)


def network_spec(own: Schema, spec: Schema) -> Schema:
    """The object has the name."""
    fields = dict(spec["properties"]["networks"]["items"]["properties"])
    del fields["name"]
    group = {"description": "One group of nodes.", "type": "object", "properties": fields}
    fields = dict(sorted((fields | {"nodeGroups": own["nodeGroups"] | {"items": group}}).items()))
    return {"description": "What pods get.", "type": "object", "properties": fields}


def definition(own: Schema, spec: Schema) -> Schema:
    kind = own["kind"]
    plural = f"{kind.lower()}s"
    group, version_name = own.get("apiVersion", OF_CILIUM).split("/")
    schema = {
        "description": own["description"],
        "type": "object",
        "required": ["spec"],
        "properties": {
            "apiVersion": {
                "description": f"API version, {group}/{version_name}.",
                "type": "string",
            },
            "kind": {"description": f"Always {kind}.", "type": "string"},
            "metadata": {"type": "object"},
            "status": own["status"],
            "spec": (network_spec if kind == "Network" else config_spec)(own, spec),
        },
    }
    if "validations" in own:
        schema["x-kubernetes-validations"] = own["validations"]
    version = {
        "name": version_name,
        "served": True,
        "storage": True,
        "subresources": {"status": {}},
        "additionalPrinterColumns": [*own["columns"], AGE],
        "schema": {"openAPIV3Schema": schema},
    }
    names = {
        "categories": own.get("categories", ["cilium"]),
        "kind": kind,
        "listKind": f"{kind}List",
        "plural": plural,
        "shortNames": [own["shortName"]],
        "singular": kind.lower(),
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{group}", "labels": {"app.kubernetes.io/version": RELEASE}},
        "spec": {"group": group, "scope": "Cluster", "names": names, "versions": [version]},
    }


def policy(text: str, parameters: Schema) -> str:
    """The text of the admission policy with the names of these parameters."""
    names: dict[str, list[str]] = {variable: [] for variable in VARIABLES.values()}
    for name, field in parameters["properties"].items():
        names[VARIABLES["string" if "enum" in field else field["type"]]].append(name.lower())
    indent = " " * 8
    for variable, found in names.items():
        lines = textwrap.fill(
            json.dumps(sorted(found)), 120, initial_indent=indent, subsequent_indent=indent
        )
        place = rf"(- name: {variable}\n +expression: >-\n)(?:{indent}.*\n)+"
        text, count = re.subn(place, rf"\g<1>{lines}\n", text)
        if count != 1:
            sys.exit(f"k8s/parameters.yaml: the variable {variable} is not there once")
    return text


def main(statctl: str, directory: pathlib.Path) -> None:
    def schema(*operands: str) -> Any:
        return json.loads(subprocess.check_output([statctl, "schema", *operands]))

    parts = yaml.safe_load((ROOT / "scripts/crds.yaml").read_text())
    spec = spec_schema(schema("config")["properties"]["spec"], parts["fields"])
    (directory / "crds").mkdir(exist_ok=True)
    for own in parts["definitions"]:
        # through JSON, so that what occurs twice is written twice and not as an alias
        tree = json.loads(json.dumps(definition(own, spec)))
        head = HEAD if "apiVersion" in own else HEAD + AS_CILIUMS
        text = head + yaml.safe_dump(tree, sort_keys=False, width=110)
        (directory / f"crds/{tree['spec']['names']['plural']}.yaml").write_text(text)
    text = policy((ROOT / "k8s/parameters.yaml").read_text(), schema()["definitions"]["parameters"])
    (directory / "parameters.yaml").write_text(text)
    text = chart_schema.updated((ROOT / "k8s/values.schema.json").read_text(), spec)
    (directory / "values.schema.json").write_text(text)
    join_plugin.write(directory / "kubectl-netclaim")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], pathlib.Path(sys.argv[2]))
