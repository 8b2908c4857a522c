# SPDX-License-Identifier: Apache-2.0
"""Sphinx makes a page of each *.md and of each example. The site needs no server.

The tables under "Documentation" in README.md are the navigation.
"""

import pathlib
import re
import shutil
import sys
from typing import Any

from docutils import nodes

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from links import MARKDOWN_LINK, ROOT, anchor, markdown_files

EXAMPLES = [
    path.relative_to(ROOT)
    for name in ("examples", "lan", "rails")
    for path in sorted(ROOT.glob(f"k8s/{name}/*.yaml"))
]
PAGES = [*markdown_files(), *EXAMPLES]

project = "netclaim"
release = (ROOT / "VERSION").read_text().strip()
extensions = ["myst_parser"]
source_suffix = {".md": "markdown", ".yaml": "markdown"}
include_patterns = [str(part) for page in PAGES for part in (page, *page.parents)]
root_doc = "README"
smartquotes = False
highlight_language = "none"
suppress_warnings = ["myst.header", "misc.highlighting_failure"]
myst_heading_anchors = 6
html_theme = "furo"
html_title = f"{project} {release}"
html_show_copyright = html_show_sourcelink = False


def toctree(caption: str, entries: list[str]) -> str:
    return "\n".join(["", "```{toctree}", ":hidden:", f":caption: {caption}", *entries, "```"])


def navigation(readme: str) -> str:
    tables = readme.split("\n## Documentation\n")[1].split("\n## ")[0]
    groups = {
        heading: re.findall(r"^\| " + MARKDOWN_LINK, rows, re.MULTILINE)
        for heading, rows in re.findall(r"^\| (.+) \| \|\n((?:\|.*\n)+)", tables, re.MULTILINE)
    }
    text = "".join(
        toctree(heading, [f"{title} <{target}>" for title, target in pages])
        for heading, pages in groups.items()
    )
    mans = [str(page) for page in PAGES if page.match("docs/reference/man/*")]
    return text + toctree("Manual pages", mans) + toctree("Examples", [*map(str, EXAMPLES)])


def link_to_page(link: re.Match[str], directory: pathlib.Path) -> str:
    """A link to a directory leads to its README.md. A file without a page keeps its name only."""
    target = link[2].partition("#")[0]
    if not target or re.match(r"[a-z]+:", target):
        return link[0]
    file = (ROOT / directory / target).resolve().relative_to(ROOT)
    if file / "README.md" in PAGES:
        return f"[{link[1]}]({pathlib.Path(target, 'README.md')})"
    return link[0] if file in PAGES else link[1]


def on_source(app: Any, name: str, source: list[str]) -> None:
    page = pathlib.Path(app.env.doc2path(name, False))
    if page in EXAMPLES:
        source[0] = f"# {page}\n\n````yaml\n{source[0]}````\n"
        return
    text = re.sub(MARKDOWN_LINK, lambda link: link_to_page(link, page.parent), source[0])
    # the navigation does not have the pages for developers
    source[0] = text + navigation(text) if name == root_doc else f"---\norphan: true\n---\n{text}"


def keep_anchors(_app: Any, doctree: Any) -> None:
    """A link to a heading can have the anchor that it has in the repository."""
    for section in doctree.findall(nodes.section):
        name = anchor(section[0].astext())
        if name not in doctree.ids:
            section["ids"].append(name)
            doctree.ids[name] = section


def write_home(app: Any, error: Exception | None) -> None:
    if not error:
        shutil.copy(f"{app.outdir}/{root_doc}.html", f"{app.outdir}/index.html")


def setup(app: Any) -> None:
    app.connect("source-read", on_source)
    app.connect("doctree-read", keep_anchors)
    app.connect("build-finished", write_home)
