# SPDX-License-Identifier: Apache-2.0
"""The files that scripts/reference.py writes."""

import html
import pathlib
import re
import subprocess

import markdown
import pytest

from procs import ROOT


def test_reference_is_current(builddir: pathlib.Path, tmp_path: pathlib.Path) -> None:
    subprocess.run([ROOT / "scripts/reference.py", builddir, tmp_path], check=True)
    written = {path.relative_to(tmp_path) for path in tmp_path.rglob("*.*")}
    present = {path.relative_to(ROOT) for path in ROOT.glob("docs/reference/**/*.md")}

    def text(path: pathlib.Path) -> str | None:
        return path.read_text() if path.exists() else None

    stale = sorted(str(n) for n in written | present if text(ROOT / n) != text(tmp_path / n))
    assert not stale, "run: make manifests"


def characters_shown(page: str) -> str:
    """Without spaces and the marks of lists, which depend on the layout."""
    return re.sub(r"\s|•|\d\.", "", html.unescape(re.sub(r"<[^>]*>", "", page)))


@pytest.mark.parametrize("source", sorted(ROOT.glob("man/*.scd")), ids=lambda path: path.stem)
def test_markdown_shows_the_text_of_the_manual_page(source: pathlib.Path) -> None:
    """scdoc and mandoc share no code with the conversion."""
    roff = subprocess.check_output(["scdoc"], input=source.read_bytes())
    page = subprocess.check_output(["mandoc", "-T", "html", "-O", "fragment"], input=roff).decode()
    page = re.sub(r'<table class="(?:head|foot)">.*?</table>', "", page, flags=re.DOTALL)
    text = (ROOT / f"docs/reference/man/{source.stem}.md").read_text()
    converted = markdown.markdown(text, extensions=["fenced_code", "tables", "sane_lists"])
    assert characters_shown(converted.partition("</h1>")[2]) == characters_shown(page)
