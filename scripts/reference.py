#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the reference: reference.py BUILD DIRECTORY

BUILD has the programs. DIRECTORY is the top of the repository, or a directory for a copy. It gets
docs/reference/man, which has each manual page as Markdown.
"""

import pathlib
import sys

from man_markdown import page_as_markdown
from website import ROOT

NOTICE = '<!-- Do not edit: "make manifests" writes this file from {}. -->\n\n'


def files(build: pathlib.Path) -> dict[str, str]:
    """The text of each file, by its path from the top of the repository."""
    pages = {path.stem: path.read_text() for path in sorted(ROOT.glob("man/*.scd"))}
    found = {}
    for page in pages:
        notice = NOTICE.format(f"man/{page}.scd")
        found[f"docs/reference/man/{page}.md"] = notice + page_as_markdown(pages, page)
    return found


def main(build: pathlib.Path, directory: pathlib.Path) -> None:
    wanted = {directory / name: text for name, text in files(build).items()}
    for path in set(directory.glob("docs/reference/**/*.md")) - set(wanted):
        path.unlink()
    for path, text in wanted.items():
        if not path.exists() or path.read_text() != text:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]))
