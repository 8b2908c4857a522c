# SPDX-License-Identifier: Apache-2.0
"""Reads the chart's values with their texts from k8s/values.yaml, and writes their reference.

The comment above a key is its text. A comment "# KEY: VALUE" is a value that the file leaves unset.
Comments below a key that begin with two spaces are an example. YAML parsers drop comments, so the
file is read by lines.
"""

import dataclasses
import pathlib
import re
import sys
from collections.abc import Iterator

VALUES = pathlib.Path(__file__).resolve().parents[1] / "k8s/values.yaml"
KEY = re.compile(r"( *)(\w+):(?: (.*))?")
UNSET_KEY = re.compile(r"# ()([a-z]\w*): (\S+)")
HEAD = """\
# Values of the chart

These are the values of the Helm chart in `k8s/`. [Installation options](../installation.md) shows \
how to use them."""


@dataclasses.dataclass
class Value:
    path: list[str]
    text: str
    default: str  # as YAML; empty for a map of further values, and if the text has the default
    example: str = ""


def read() -> list[Value]:
    values: list[Value] = []
    comment: list[str] = []
    for line in VALUES.read_text().splitlines():
        if match := KEY.fullmatch(line) or UNSET_KEY.fullmatch(line):
            outer = values[-1].path[: len(match[1]) // 2] if values else []
            text = " ".join(comment)
            if not re.fullmatch(r"[A-Z].*\.", text):
                sys.exit(f"k8s/values.yaml: {match[2]} needs full sentences in a comment above it")
            has_default = match.re is KEY or "default" not in text
            values.append(Value([*outer, match[2]], text, match[3] or "" if has_default else ""))
        elif line.startswith("#  "):
            values[-1].example += f"{line[1:]}\n"
        elif line.lstrip().startswith("# "):
            comment.append(line.lstrip()[2:])
            continue
        comment = []
    return values


def blocks_of(value: Value) -> Iterator[str]:
    yield f"{'##' if len(value.path) == 1 else '###'} `{'.'.join(value.path)}`"
    text = re.sub(r"\b(?:docs|k8s)/[\w/-]+\.(?:md|yaml)", r"[\g<0>](../../\g<0>)", value.text)
    yield f"{text} The default is `{value.default}`." if value.default else text
    if value.example:
        yield f"```\n{value.path[-1]}:\n{value.example}```"


def as_markdown() -> str:
    return "\n\n".join([HEAD, *(block for value in read() for block in blocks_of(value))]) + "\n"
