# SPDX-License-Identifier: Apache-2.0
"""Converts manual pages from the markup of scdoc(5) to Markdown.

mandoc writes Markdown only from mdoc, and the output of pandoc changes with its version, which a
file in the repository must not. The result suits both code hosting platforms and Python-Markdown,
so nested text is indented by four spaces. Underlined text, which the pages use for names and
values, becomes code. References to pages, sections and guides become links.
"""

import dataclasses
import re
import textwrap
from collections.abc import Iterator

from links import ROOT, anchor

BOLD = r"\*(?P<bold>(?:\\.|[^*\\])+)\*"
# An underscore between two letters or digits is no markup.
UNDERLINED = r"(?<![^\W_])_(?P<underlined>(?:\\.|[^_\\]|(?<=[^\W_])_(?=[^\W_]))+)_"
PAGE = r"\*(?P<page>[\w-]+)\*\((?P<number>\d)\)"
SECTION_OF_PAGE = r"\*(?P<section>[A-Z][^*]*)\*(?= (?:in|of) \*(?P<of>[\w-]+)\*\((?P<n>\d)\))"
INLINE = re.compile(
    rf"{SECTION_OF_PAGE}|{PAGE}|{BOLD}|{UNDERLINED}|(?P<plain>\\.|(?<=[^\W_])_|[][<`*])"
)
LIST_MARKS = {"- ": "- ", ". ": "1. "}
TABLE_STARTS = ("[[", "[-", "[]")


def unescaped(text: str) -> str:
    return re.sub(r"\\(.)", r"\1", text)


def literal(text: str) -> str:
    """Markdown that shows this text."""
    return re.sub(r"[][\\*_`]", r"\\\g<0>", text).replace("<", "&lt;")


def take_while(lines: list[str], pattern: str) -> list[str]:
    """Removes the first lines that match, and returns them."""
    taken = []
    while lines and re.match(pattern, lines[0]):
        taken.append(lines.pop(0))
    return taken


def joined(lines: list[str]) -> str:
    return " ".join(line.strip() for line in lines)


@dataclasses.dataclass
class Converter:
    """Converts text of one page."""

    pages: dict[str, str]  # the source of each page, by a name such as netclaim.5
    page: str
    to_pages: str  # the path from the Markdown file to the converted pages: empty, or with a slash
    to_root: str  # the same to the top of the repository

    def section_link(self, page: str, heading: str) -> str | None:
        if not re.search(rf"^##? {re.escape(heading)}$", self.pages.get(page, ""), re.MULTILINE):
            return None
        file = "" if page == self.page and not self.to_pages else f"{self.to_pages}{page}.md"
        return f"[{heading}]({file}#{anchor(heading)})"

    def span(self, match: re.Match[str]) -> str:
        if name := match["page"]:
            page, title = f"{name}.{match['number']}", f"{name}({match['number']})"
            return f"[{title}]({self.to_pages}{page}.md)" if page in self.pages else f"`{title}`"
        if text := unescaped(match["section"] or match["bold"] or ""):
            page = f"{match['of']}.{match['n']}" if match["section"] else self.page
            return self.section_link(page, text) or f"**{literal(text)}**"
        if text := unescaped(match["underlined"] or ""):
            is_guide = re.fullmatch(r"docs/[\w/-]+\.md", text) and (ROOT / text).exists()
            return f"[{text}]({self.to_root}{text})" if is_guide else f"`{text}`"
        return literal(unescaped(match["plain"]))

    def inline(self, text: str) -> str:
        return re.sub(r"\+\+ ", "<br>", INLINE.sub(self.span, text))

    def table(self, lines: list[str]) -> str:
        rows: list[list[str]] = []
        for line in lines:
            if line[0] in "[|]":
                rows.append([])
            if line[0] == " ":
                rows[-1][-1] += line[2:]
            else:
                rows[-1].append(line[2:])
        cells = [[self.inline(cell.strip()).replace("|", r"\|") for cell in row] for row in rows]
        cells.insert(1, ["---"] * len(cells[0]))
        return "\n".join(f"| {' | '.join(row)} |" for row in cells)

    def items(self, lines: list[str]) -> Iterator[str]:
        while lines and lines[0][:2] in LIST_MARKS:
            first = lines.pop(0)
            text = joined([first[2:], *take_while(lines, "  ")])
            yield LIST_MARKS[first[:2]] + self.inline(text)

    def indented(self, lines: list[str]) -> str:
        body = [line.removeprefix("\t") for line in take_while(lines, r"\t|$")]
        return "\n\n".join(self.blocks(body, is_nested=True))

    def paragraph(self, lines: list[str]) -> str:
        """Also a term with its indented text, which becomes an item of a list."""
        text = self.inline(joined([lines.pop(0), *take_while(lines, r"(?!```|[-.] )[^\t]")]))
        if not lines or not lines[0].startswith("\t"):
            return text
        return f"- {text}\n\n{textwrap.indent(self.indented(lines), '    ')}"

    def blocks(self, lines: list[str], is_nested: bool = False) -> Iterator[str]:
        while lines:
            if not lines[0]:
                lines.pop(0)
            elif lines[0] == "```":
                lines.pop(0)
                code = unescaped("\n".join(take_while(lines, "(?!```$)")))
                lines.pop(0)
                yield textwrap.indent(code, "    ") if is_nested else f"```\n{code}\n```"
            elif lines[0].startswith("#"):
                yield f"#{lines.pop(0)}"
            elif lines[0].startswith(TABLE_STARTS):
                yield self.table(take_while(lines, "."))
            elif lines[0][:2] in LIST_MARKS:
                yield "\n".join(self.items(lines))
            elif lines[0].startswith("\t"):
                yield self.indented(lines)
            else:
                yield self.paragraph(lines)

    def text(self, source: str) -> str:
        lines = [line for line in source.splitlines() if not line.startswith("; ")]
        return "\n\n".join(self.blocks(lines))


def page_as_markdown(pages: dict[str, str], page: str) -> str:
    """For a file in docs/reference/man."""
    title, _, body = pages[page].partition("\n")
    return f"# {title}\n\n{Converter(pages, page, '', '../../../').text(body)}\n"
