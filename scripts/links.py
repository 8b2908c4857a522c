#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Checks the links of all *.md, with the headings and the manual pages that they name."""

import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
MAN_NAME = r"\b((?:netclaim|statctl)[\w-]*)(</b>|`)?\((\d)\)"
MARKDOWN_LINK = r"(?<!!)\[([^]]*)\]\(([^)\s]+)\)"


def markdown_files() -> list[pathlib.Path]:
    """Relative to ROOT."""
    return sorted(
        path.relative_to(ROOT)
        for path in ROOT.rglob("*.md")
        if "build" not in path.relative_to(ROOT).parts
    )


def without_code(text: str) -> str:
    """Blocks and spans of code have no links and no headings."""
    text = re.sub(r"^```.*?^```$", "", text, flags=re.MULTILINE | re.DOTALL)
    return re.sub(r"^\t.*$", "", text, flags=re.MULTILINE)


def anchor(heading: str) -> str:
    """The name that code hosting platforms give a heading. The web site has the same."""
    return re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")


def anchors(path: pathlib.Path) -> set[str]:
    return {
        anchor(heading)
        for heading in re.findall(r"^#+ (.*)$", without_code(path.read_text()), re.MULTILINE)
    }


def broken_links() -> list[str]:
    """Links and references to manual pages, in all *.md, that lead nowhere."""
    broken = []
    for path in markdown_files():
        text = without_code((ROOT / path).read_text())
        for _, target in re.findall(MARKDOWN_LINK, text):
            if re.match(r"[a-z]+:", target):
                continue
            name, _, place = target.partition("#")
            file = (ROOT / path.parent / name) if name else ROOT / path
            if not file.exists() or (place and place not in anchors(file)):
                broken.append(f"{path}: {target}")
        for name, _, number in re.findall(MAN_NAME, text):
            if not (ROOT / f"man/{name}.{number}.scd").exists():
                broken.append(f"{path}: {name}({number})")
    return broken


if __name__ == "__main__" and (broken := broken_links()):
    sys.exit("links.py: links that lead nowhere:\n" + "\n".join(broken))
