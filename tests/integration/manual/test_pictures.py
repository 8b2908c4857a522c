# SPDX-License-Identifier: Apache-2.0
"""The pictures in docs/pictures. A page shows each as an <img>, which loads no other file."""

import pathlib
import re
from xml.etree import ElementTree

import pytest

from procs import ROOT

PICTURES = sorted((ROOT / "docs/pictures").iterdir())
PAGES = [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")]
SVG = "{http://www.w3.org/2000/svg}"
# These elements run no script, and need no other file.
ELEMENTS = {"svg", "title", "style", "marker", "g", "rect", "circle", "path", "text"}
MIN_ALTERNATIVE_WORDS = 10  # more than a title

each_picture = pytest.mark.parametrize("picture", PICTURES, ids=lambda path: path.name)


def images() -> list[tuple[pathlib.Path, str]]:
    """The file and the text alternative of each image in a page."""
    return [
        ((page.parent / target).resolve(), alternative)
        for page in PAGES
        for alternative, target in re.findall(r"!\[([^]]*)\]\(([^)]*)\)", page.read_text())
    ]


def test_pages_show_all_pictures_and_no_others() -> None:
    assert {file for file, _ in images()} == {picture.resolve() for picture in PICTURES}


def test_each_image_has_a_text_alternative() -> None:
    assert [file.name for file, text in images() if len(text.split()) < MIN_ALTERNATIVE_WORDS] == []


@each_picture
def test_picture_is_well_formed_and_has_a_title(picture: pathlib.Path) -> None:
    root = ElementTree.parse(picture).getroot()
    assert root.tag == f"{SVG}svg" and root.get("viewBox")
    assert root.findtext(f"{SVG}title")


@each_picture
def test_picture_refers_to_nothing_outside(picture: pathlib.Path) -> None:
    elements = list(ElementTree.parse(picture).iter())
    assert {element.tag.removeprefix(SVG) for element in elements} <= ELEMENTS
    attributes = {name for element in elements for name in element.attrib}
    assert [name for name in attributes if name.startswith("on") or name.endswith("href")] == []
    text = picture.read_text()
    assert not re.search(r"@import|<\?xml-stylesheet|<!DOCTYPE", text)
    anchors = {f"#{element.get('id')}" for element in elements if element.get("id")}
    assert set(re.findall(r"url\((.*?)\)", text)) <= anchors


def test_pictures_share_one_style_with_dark_colours() -> None:
    styles = {ElementTree.parse(picture).findtext(f"{SVG}style") for picture in PICTURES}
    assert len(styles) == 1
    assert "prefers-color-scheme: dark" in styles.pop()
