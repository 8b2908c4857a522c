# SPDX-License-Identifier: Apache-2.0
"""The web site as scripts/website.py makes it: links, tables of contents, and the search."""

import html
import json
import os
import pathlib
import re
import shutil
import subprocess
import urllib.parse
from collections.abc import Callable

import pytest

from procs import ROOT

Search = Callable[[str], str]
TAGS = """html meta title link header form input main nav script noscript section div span h1 h2 h3
p br img pre code a b i em strong ul ol li dl dt dd table thead tbody tr th td"""


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    out = tmp_path_factory.mktemp("site")
    pages = tmp_path_factory.mktemp("man")
    for source in (ROOT / "man").glob("*.scd"):
        page = subprocess.check_output(["scdoc"], input=source.read_bytes())
        (pages / source.stem).write_bytes(page)
    mans = pages.iterdir()
    subprocess.run([ROOT / "scripts/website.py", out, *mans], check=True)
    return out


def index_of(site: pathlib.Path) -> dict[str, dict]:
    script = (site / "search-index.js").read_text()
    entries = json.loads(script.removeprefix("const SEARCH_INDEX = ").removesuffix(";\n"))
    return {entry["url"]: entry for entry in entries}


def contents_of(page: pathlib.Path) -> list[str]:
    """The anchors in the table of contents."""
    toc = re.search(r'<nav class="toc".*?</nav>', page.read_text(), re.DOTALL)
    return re.findall(r'href="#([^"]*)"', toc[0]) if toc else []


def check_links(site: pathlib.Path) -> None:
    pages = {page: page.read_text() for page in site.rglob("*.html")}
    anchors = {page: set(re.findall(r'\bid="([^"]*)"', text)) for page, text in pages.items()}
    links = [(site / "search.html", url) for url in index_of(site)]
    for page, text in pages.items():
        links += [(page, url) for url in re.findall(r'<a [^>]*href="(?!https?:)([^"]*)"', text)]
        # also the addresses of other hosts: the site loads nothing from them
        loaded = r'<(?!a )\w+ [^>]*\b(?:href|src|action)="([^"]*)"'
        links += [(page, url) for url in re.findall(loaded, text)]
    for page, url in set(links):
        name, _, anchor = url.partition("#")
        target = pathlib.Path(os.path.normpath(page.parent / name)) if name else page
        assert target in pages or target.is_file(), (page, url)
        assert not anchor or anchor in anchors[target], (page, url)
    for name in "website.css", "website.js":
        assert not re.search(r"https?:|url\(|@import|fetch\(", (site / name).read_text())


def check_tags(site: pathlib.Path) -> None:
    """A placeholder such as <uid> outside of code would be a tag, which a browser does not show."""
    known = set(TAGS.split())
    for page in site.rglob("*.html"):
        assert set(re.findall(r"<([a-zA-Z][\w-]*)", page.read_text())) <= known, page


def check_contents(site: pathlib.Path) -> None:
    for name in "man/netclaim.5.html", "docs/cluster.html":
        headings = re.findall(r'<h[23] [^>]*id="([^"]*)"', (site / name).read_text())
        assert len(headings) > 5 and contents_of(site / name) == headings
    assert contents_of(site / "SECURITY.html") == contents_of(site / "index.html") == []


def check_index(site: pathlib.Path) -> None:
    index = index_of(site)
    pages = {str(page.relative_to(site)) for page in site.rglob("*.html")}
    assert {url.partition("#")[0] for url in index} == pages - {"search.html"}
    entry = index["docs/addresses.html#slaac"]
    assert (entry["page"], entry["heading"]) == ("Addresses", "SLAAC")
    assert "addressing: SLAAC" in entry["text"] and "ipam" not in entry["text"]
    assert index["man/netclaim.5.html#Interface"]["page"] == "netclaim(5)"
    assert "<runtime-dir> (connect)" in index["netnsd/index.html#privileges"]["text"]


def check_reference_and_examples(site: pathlib.Path) -> None:
    index = index_of(site)
    assert "by default 64" in index["docs/reference/networks.html#networkscount"]["text"]
    networks = (site / "docs/reference/networks.html").read_text()
    assert 'href="../../man/netclaim.5.html#Packet_filters"' in networks
    assert not (site / "docs/reference/man").exists()
    assert "kind: DeviceClass" in index["k8s/examples/dpdk.html"]["text"]
    assert (
        'href="../k8s/examples/dpdk.html"'
        in (site / "docs/dpdk.html").read_text().split("<nav id")[0]
    )


@pytest.mark.slow
def test_links_contents_and_index(site: pathlib.Path) -> None:
    """One test, so that only one of pytest's processes makes the site."""
    check_links(site)
    check_tags(site)
    check_contents(site)
    check_index(site)
    check_reference_and_examples(site)


@pytest.fixture
def search(site: pathlib.Path, tmp_path: pathlib.Path) -> Search:
    """Opens the search page from file://, and returns its <main> after the scripts have run."""
    chromium = shutil.which("chromium")
    if not chromium:
        pytest.skip("needs chromium")
    command = [chromium, "--headless", "--disable-gpu", "--no-first-run", "--dump-dom"]
    command += ["--disable-background-networking", "--disable-component-update", "--disable-sync"]
    command += ["--host-resolver-rules=MAP * ~NOTFOUND", f"--user-data-dir={tmp_path}"]
    if os.geteuid() == 0:
        command.append("--no-sandbox")  # without which it does not start as root

    def run(query: str) -> str:
        url = f"{(site / 'search.html').as_uri()}?{urllib.parse.urlencode({'q': query})}"
        done = subprocess.run([*command, url], check=True, capture_output=True, text=True)
        return done.stdout.partition("<main>")[2].partition("</main>")[0]

    return run


def results(main: str) -> list[str]:
    return re.findall(r'<li><a href="([^"]*)"', main)


def test_browser_finds_sections_with_all_words(search: Search) -> None:
    found = search("slaac")
    assert results(found)[0] == "docs/addresses.html#slaac" and "<mark>SLAAC</mark>" in found
    assert "man/netclaim.5.html#Interface" in results(found)
    assert results(search("slaac laac")) == []  # no word begins with the second


@pytest.mark.parametrize(
    ("query", "section"),
    [
        ("dual stack", "docs/addresses.html#one-range-for-many-nodes"),
        ("kube-vip", "docs/networks.html#plan-the-addresses"),
        ("backup", "docs/reboots.html#backup-and-restore"),
        ("NUMA", "docs/dpdk.html#numa"),
    ],
)
def test_browser_finds_the_guide_for_a_users_word(search: Search, query: str, section: str) -> None:
    assert section in results(search(query))[:3]


def test_browser_shows_page_text_as_text(search: Search) -> None:
    found = search("<runtime-dir> (connect)")
    assert "netnsd/index.html#privileges" in results(found)
    assert "<mark>&lt;runtime-dir&gt;</mark>" in found and "<runtime-dir>" not in found


def test_browser_shows_the_query_as_text(search: Search) -> None:
    query = "<img src=x> [a-z]*( \\"
    assert f"No section matches “{html.escape(query)}”." in search(query)
