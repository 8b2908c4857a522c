# SPDX-License-Identifier: Apache-2.0
"""The generated lists in the sources of the manual pages.

A list stands between the comments "; begin list: KIND OPERAND..." and "; end list". The term and
the first paragraph of each entry come from a table in the code. Further paragraphs of an entry
are written by hand, and stay with their term: they have the rules that are too long for a table,
whose texts are in the programs.
"""

import dataclasses
import re
import sys
import textwrap

LIST = re.compile(r"^; begin list: ([^\n]+)\n(.*?)^; end list\n", re.MULTILINE | re.DOTALL)
NOTICE = '; "make manifests" writes each term and its first paragraph. It keeps further paragraphs.'
LINE_WIDTH = 104


@dataclasses.dataclass
class Entry:
    """All but the name is in the markup of scdoc."""

    name: str  # the heading in docs/reference
    form: str  # the line below that heading: type, bounds or labels; may be empty
    term: str  # both in a manual page
    text: str
    notes: str = ""


@dataclasses.dataclass
class ManList:
    page: str  # such as netclaim.5
    section: str
    command: str  # KIND OPERAND...
    notes: dict[str, str]  # by the key of a term
    entries: list[Entry] = dataclasses.field(default_factory=list)

    @property
    def kind(self) -> str:
        return self.command.split()[0]

    @property
    def operands(self) -> list[str]:
        return self.command.split()[1:]

    def fill(self, entries: list[Entry]) -> None:
        if lost := set(self.notes) - {key_of(entry.term) for entry in entries}:
            sys.exit(f"man/{self.page}.scd: no table has {', '.join(lost)}: remove the entry")
        for entry in entries:
            entry.notes = self.notes.get(key_of(entry.term), "")
        self.entries = entries

    def source(self) -> str:
        parts = [f"; begin list: {self.command}\n{NOTICE}"]
        for entry in self.entries:
            body = f"{wrapped(entry.text)}\n\n{entry.notes}".rstrip()
            parts.append(entry.term + "\n" + textwrap.indent(body, "\t"))
        return "\n\n".join([*parts, "; end list\n"])


def escaped(text: str) -> str:
    return re.sub(r"[\\*_]", r"\\\g<0>", text)


def underlined(text: str) -> str:
    return f"_{escaped(text)}_"


def marked_up(text: str) -> str:
    """The text of a table, in which names and values are between backquotes."""
    text = re.sub("`([^`]+)`", r"_\1_", escaped(text))
    return re.sub(r"\b([\w-]+)\(([1-8])\)", r"*\1*(\2)", text)


def wrapped(text: str) -> str:
    return textwrap.fill(text, LINE_WIDTH, break_long_words=False, break_on_hyphens=False)


def key_of(term: str) -> str:
    """The name in a term, without the type, the labels or the short form of an option."""
    match = re.search(r"\*--[\w-]+\*|^(?!\*-)[^ {]+", term)
    return match[0] if match else term


def notes_in(text: str) -> dict[str, str]:
    notes = {}
    for term, body in re.findall(r"^([^\t\n;].*)\n((?:\t.*\n|\n)*)", text, re.MULTILINE):
        if further := textwrap.dedent(body).partition("\n\n")[2].rstrip():
            notes[key_of(term)] = further
    return notes


def lists_in(page: str, source: str) -> list[ManList]:
    """Without their entries."""
    lists = []
    for match in LIST.finditer(source):
        section = re.findall(r"^##? (.*)$", source[: match.start()], re.MULTILINE)[-1]
        lists.append(ManList(page, section, match[1], notes_in(match[2])))
    return lists


def with_lists(source: str, lists: list[ManList]) -> str:
    """The source of a page with the entries of its lists."""
    remaining = iter(lists)
    return LIST.sub(lambda _: next(remaining).source(), source)
