# SPDX-License-Identifier: Apache-2.0
"""The entries of metrics, Events and problems, read from the C sources.

"metrics FILE" lists the metrics that FILE declares. A scrape would need a running daemon in each of
its modes; the tests of the metrics compare such scrapes with the manual. "events" and "problems"
take each text from the comment above a member of the enumeration, because no program shows it.
"""

import re
import sys

from links import ROOT
from man_lists import Entry, ManList, marked_up, underlined

TEXT = r'"(?:[^"\\]|\\.)*"'
# a struct metric, or the arguments of metric_put_single(), which has no labels
METRIC = re.compile(rf'"(\w+)",\s+METRIC_(\w+),\s+(?:(\{{[^}}]*\}}|\w+),\s+)?((?:{TEXT}\s*)+)')


def texts_in(code: str) -> list[str]:
    return [text[1:-1].replace('\\"', '"') for text in re.findall(TEXT, code)]


def metrics(here: ManList) -> list[Entry]:
    source = (ROOT / here.operands[0]).read_text()
    macros = dict(re.findall(r"^#define (\w+) +(.*)$", source, re.MULTILINE))
    found = []
    for name, kind, label_code, text in METRIC.findall(source):
        labels = texts_in(macros.get(label_code, label_code))
        form = f"Type: {kind.lower()}."
        term = f"*{name}*"
        if labels:
            form += f" Labels: {', '.join(map(underlined, labels))}."
            term += "{" + ",".join(labels) + "}"
        help_text = marked_up("".join(texts_in(text)))
        found.append(Entry(name, form, f"{term} ({kind.lower()})", help_text))
    return found


def described_rows(module: str, enumeration: str) -> list[tuple[list[str], str]]:
    """For each member of an enum in MODULE.h: the texts of its row in MODULE.c, and its comment."""
    header = (ROOT / f"{module}.h").read_text()
    members = header.partition(f"enum {enumeration} {{")[2].partition("\n};")[0]
    rows = dict(
        re.findall(r"^\t\[(\w+)\] = (.*)$", (ROOT / f"{module}.c").read_text(), re.MULTILINE)
    )
    found = []
    for comment, member in re.findall(
        r"(?:^\t/\* ((?:(?!\*/)[\s\S])*) \*/\n)?^\t(\w+),", members, re.M
    ):
        if not comment.endswith("."):
            sys.exit(f"{module}.h: {member} needs full sentences in a comment above it")
        found.append((texts_in(rows[member]), marked_up(re.sub(r"\n\t \* ", " ", comment))))
    return found


def events(_here: ManList) -> list[Entry]:
    return [
        Entry(reason, f"Type: {kind}.", f"{underlined(reason)} ({kind})", text)
        for (reason, kind, _), text in sorted(described_rows("statd/store/event", "event_reason"))
    ]


def problems(_here: ManList) -> list[Entry]:
    return [
        Entry(name, "", underlined(name), text)
        for (name,), text in described_rows("common/wire/problems", "problem_kind")
    ]
