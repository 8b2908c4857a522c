# SPDX-License-Identifier: Apache-2.0
"""The same objects as people and their tools save them. kubectl reads each form alike:
cluster/test_file_forms.py."""

import codecs
import itertools
import json
import re

import yaml

BESIDE = """\
apiVersion: v1
kind: Pod
metadata:
  name: &name beside
  labels: {app: *name}
  annotations: {note: a, note: b}
spec:
  automountServiceAccountToken: no
  containers: [{name: a, image: localhost/none}]
  volumes:
  - name: s
    secret: {secretName: s, defaultMode: 0440}
"""


def plain(objects, **options):
    return yaml.dump_all(objects, Dumper=yaml.CSafeDumper, sort_keys=False, **options)


def shared(value, seen):
    """Equal lists and maps become one object, which PyYAML writes as an anchor and its aliases."""
    if isinstance(value, dict):
        value = {key: shared(inner, seen) for key, inner in value.items()}
    elif isinstance(value, list):
        value = [shared(inner, seen) for inner in value]
    else:
        return value
    return seen.setdefault(json.dumps(value), value)


def merged(value, numbers):
    """Flow style, in which each map gets its first key by a merge and overrides its second."""
    if isinstance(value, list):
        return f"[{', '.join(merged(inner, numbers) for inner in value)}]"
    if not isinstance(value, dict) or not value:
        return json.dumps(value)
    name = f"a{next(numbers)}"
    first, *rest = (f"{json.dumps(key)}: {merged(inner, numbers)}" for key, inner in value.items())
    overridden = [f"{json.dumps(key)}: wrong" for key in list(value)[1:2]]
    # kubectl refuses "excessive aliasing", which aliases of aliases become in a large object
    again = "" if "*" in first else f", *{name}"
    return f"{{<<: [&{name} {{{', '.join([first, *overridden])}}}{again}],\n {', '.join(rest)}}}"


def as_list(objects):
    return {"apiVersion": "v1", "kind": "List", "items": list(objects)}


def typed_list(found):
    """As the API server sends it."""
    item = {key: value for key, value in found.items() if key not in ("apiVersion", "kind")}
    return {"apiVersion": found["apiVersion"], "kind": f"{found['kind']}List", "items": [item]}


def replaced(objects, pattern, by):
    return re.sub(pattern, by, plain(objects), flags=re.MULTILINE)


def crlf(objects):
    return plain(objects).replace("\n", "\r\n")


def each(objects, write, between="\n---\n"):
    return between.join(write(found) for found in objects)


def helm(objects):
    sources = (f"---\n# Source: off.yaml\n---\n# Source: on.yaml\n{plain([o])}" for o in objects)
    return f"{''.join(sources)}---\n"


FORMS = {
    "bom": lambda objects: codecs.BOM_UTF8 + plain(objects).encode(),
    "bom-each": lambda objects: each(objects, lambda o: f"\ufeff{plain([o])}"),
    "utf16-le": lambda objects: codecs.BOM_UTF16_LE + crlf(objects).encode("utf-16-le"),
    "utf16-be": lambda objects: codecs.BOM_UTF16_BE + plain(objects).encode("utf-16-be"),
    "crlf": crlf,
    "latin1-comment": lambda objects: f"# für München\n{plain(objects)}".encode("latin-1"),
    "aliases": lambda objects: plain([shared(as_list(objects), {})]),
    "merges": lambda objects: "---\n" + each(objects, lambda o: merged(o, itertools.count())),
    "yes-off": lambda objects: replaced(
        objects, r": (true|false)$", lambda m: ": yes" if m[1] == "true" else ": Off"
    ),
    "hex": lambda objects: replaced(objects, r": (\d+)$", lambda m: f": {int(m[1]):#x}"),
    "floats": lambda objects: replaced(objects, r": (\d+)$", r": \1.0"),
    "tags": lambda objects: plain(objects, canonical=True),
    "flow": lambda objects: "---\n" + each(objects, lambda o: plain([o], default_flow_style=True)),
    "helm": helm,
    "ends": lambda objects: plain(objects, explicit_start=True, explicit_end=True),
    "list": lambda objects: plain([as_list(objects)]),
    "typed-lists": lambda objects: plain(map(typed_list, objects)),
    "json-list": lambda objects: json.dumps(as_list(objects), indent="\t"),
    "json-stream": lambda objects: each(objects, lambda o: json.dumps(o, indent=2), "\n"),
    "json-documents": lambda objects: each(objects, json.dumps),
    "beside": lambda objects: f"{BESIDE}---\n{plain(objects)}",
}


def written(form, objects):
    """The bytes of a file."""
    text = FORMS[form](objects)
    return text if isinstance(text, bytes) else text.encode()
