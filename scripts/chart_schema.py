# SPDX-License-Identifier: Apache-2.0
"""Makes the schemas of the chart's values `networks` and `nodeConfig` from that of the CRDs.

The chart is stricter than the API server, which drops unknown fields and does not look into
addresses. It must still accept all that a node accepts, so the patterns check only the form.
"""

import json
from typing import Any

import chart_values

Schema = dict[str, Any]

ADDRESS = "([0-9]+([.][0-9]+){3}|[0-9a-fA-F]*:[0-9a-fA-F:.]+)"
SUBNET = f"{ADDRESS}/[0-9]+"
RANGE = f"{SUBNET}|{ADDRESS}( *- *({ADDRESS}|[0-9a-fA-F]+))?"
# an example, the expression, and the names of the fields that have this form
FORMS = (
    ("192.168.1.1", ADDRESS, ("gateway", "source", "rangeStart", "rangeEnd")),
    ("192.168.1.0/24", SUBNET, ("subnet", "subnets", "clusterSubnets", "cidr", "except")),
    ("192.168.1.0/24", f"default|{SUBNET}", ("destination",)),
    ("192.168.1.200-192.168.1.239", RANGE, ("range", "exclude")),
    ("192.168.1.53/24", f"{ADDRESS}|{SUBNET}", ("address",)),
)
# Helm's only explanation is the pattern itself, so it ends with advice that can match nothing.
PATTERNS = {
    name: f"^({expression})?$|$ - write it like {example}"
    for example, expression, names in FORMS
    for name in names
}
# In a network these must have a value: left empty, they would allow all connections.
FILTER_FIELDS = {"ingress", "egress", "from", "to", "ports", "ipBlock"}
BOUNDS = ("minimum", "maximum", "maxLength", "maxItems")
COPIED = ("description", "type", "enum", "required", "pattern", *BOUNDS)
LINE_WIDTH = 160


def converted(field: Schema, name: str, never_empty: set[str]) -> Schema:
    """A field of a CRD as JSON Schema."""
    schema = {key: field[key] for key in COPIED if key in field}
    if field.get("x-kubernetes-int-or-string"):
        schema["type"] = ["string", "integer"]
    if field.get("type") == "string" and name in PATTERNS:
        schema["pattern"] = PATTERNS[name]
    if "items" in field:
        schema["items"] = converted(field["items"], name, never_empty)
    if "properties" in field and not field.get("x-kubernetes-preserve-unknown-fields"):
        schema |= {"additionalProperties": False, "properties": {}}
        for key, member in field["properties"].items():
            inner = converted(member, key, never_empty)
            needs_value = key in never_empty or key in field.get("required", ())
            schema["properties"][key] = inner if needs_value else or_empty(inner)
    return schema


def or_empty(schema: Schema) -> Schema:
    """Also accepts a key without a value."""
    types = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    choices = {"enum": [*schema["enum"], None]} if "enum" in schema else {}
    return schema | {"type": [*types, "null"]} | choices


def allow_unknown_fields(schema: Schema) -> None:
    schema.pop("additionalProperties", None)
    for inner in [*schema.get("properties", {}).values(), schema.get("items")]:
        if inner:
            allow_unknown_fields(inner)


def formatted(value: Any, indent: str = "") -> str:
    """JSON with each short object on one line."""
    line = json.dumps(value)
    if not isinstance(value, dict) or len(indent + line) <= LINE_WIDTH:
        return line
    inner = f"{indent}  "
    members = [f'{inner}"{key}": {formatted(member, inner)}' for key, member in value.items()]
    return "{\n" + ",\n".join(members) + f"\n{indent}}}"


def describe(schema: Schema) -> None:
    """Gives each value its text from values.yaml."""
    for value in chart_values.read():
        field = schema
        for name in value.path:
            field = field["properties"][name]
        field["description"] = value.text


def updated(text: str, spec: Schema) -> str:
    """The text of values.schema.json with the two values that follow from this spec, and texts."""
    schema = json.loads(text)
    networks = converted(spec["properties"]["networks"], "", FILTER_FIELDS)
    node_config = converted(spec, "", set())
    allow_unknown_fields(node_config)  # with Helm 3 the API server drops them, and the nodes run
    node_config["properties"]["networks"] = {}  # the value networks overrides it
    for name, part in ("networks", networks), ("nodeConfig", node_config):
        schema["properties"][name] = {"$comment": "written by make manifests"} | or_empty(part)
    describe(schema)
    return formatted(schema) + "\n"
