# SPDX-License-Identifier: Apache-2.0
"""The entries of fields, from "statctl schema".

"fields PATH [PREFIX]" lists the fields of the record at PATH, such as spec.networks[] or
parameters.vf, with PREFIX before each name. It includes the fields of the records below. If such a
record has a list of its own, also under another path, the entry refers to that list instead. So
each field is in one list.
"""

import json
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from man_lists import Entry, ManList, marked_up, underlined

Schema = dict[str, Any]

TYPE_NAMES = {"string": "text", "integer": "integer", "boolean": "boolean", "object": "object"}
FORM_FIELDS = ("apiVersion", "kind")  # which the parameters have only in a claim or class


def roots_of(statctl: pathlib.Path) -> Schema:
    def schema(*operands: str) -> Any:
        return json.loads(subprocess.check_output([statctl, "schema", *operands]))

    spec = schema("config")["properties"]["spec"]
    return {"properties": {"spec": spec, "parameters": schema()["definitions"]["parameters"]}}


def record_in(field: Schema) -> Schema:
    """The field itself, or an item of a list in its long form."""
    inner = field.get("items", field)
    record: Schema = inner.get("anyOf", [inner])[-1]
    return record


def members_of(field: Schema) -> Schema:
    return dict(record_in(field).get("properties", {}))


def table_of(field: Schema) -> Schema:
    return {name: row for name, row in members_of(field).items() if name not in FORM_FIELDS}


def field_at(roots: Schema, path: str) -> Schema:
    for name in path.replace("[]", "").split("."):
        roots = members_of(roots)[name]
    return roots


def one_of(values: list[str]) -> str:
    return " or ".join(filter(None, [", ".join(values[:-1]), values[-1]]))


def form_of(field: Schema) -> str:
    """The type and the bounds."""
    if "anyOf" in field:
        return one_of([TYPE_NAMES[choice["type"]] for choice in field["anyOf"]])
    if values := field.get("enum") or field.get("const", "").split():
        return one_of([underlined(value) for value in values])
    if "minimum" in field:
        return f"integer, {field['minimum']} to {field['maximum']}"
    name = "list" if "items" in field else TYPE_NAMES[field["type"]]
    name = "map" if field.get("additionalProperties") else name
    if most := field.get("maxItems") or field.get("maxProperties"):
        return f"{name} of up to {most}"
    return f"{name}, up to {field['maxLength']} bytes" if "maxLength" in field else name


def reference_to(there: ManList, here: ManList) -> str:
    if there.page != here.page:
        title, _, number = there.page.rpartition(".")
        return f" See *{there.section}* in *{title}*({number})."
    return "" if there.section == here.section else f" See *{there.section}*."


class Fields:
    def __init__(self, build: pathlib.Path, lists: list[ManList]) -> None:
        self.roots = roots_of(build / "statctl")
        self.homes = [
            (table_of(field_at(self.roots, home.operands[0])), home)
            for home in lists
            if home.kind == "fields"
        ]

    def walk(self, record: Schema, below: str, here: ManList) -> Iterator[Entry]:
        """below: the path from the list's record to this one, with a dot unless it is empty."""
        path, *prefix = here.operands
        required = record_in(record).get("required", ())
        for key, field in members_of(record).items():
            home = next((home for table, home in self.homes if table == table_of(field)), None)
            name = below + key
            form = form_of(field) + (", required" if key in required else "")
            term = f"{underlined(''.join(prefix) + name)} ({form})"
            text = marked_up(field["description"]) + (reference_to(home, here) if home else "")
            yield Entry(f"{path}.{name}".partition(".")[2], f"Type: {form}.", term, text)
            if not home:
                yield from self.walk(field, name + ("[]." if "items" in field else "."), here)

    def entries(self, here: ManList) -> list[Entry]:
        return list(self.walk(field_at(self.roots, here.operands[0]), "", here))
