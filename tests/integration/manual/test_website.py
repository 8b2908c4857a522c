# SPDX-License-Identifier: Apache-2.0
"""The web site as Sphinx makes it with scripts/website: links, anchors, and the search."""

import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import urllib.parse

import pytest

import tools
from procs import ROOT


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """Sphinx makes only the pages again whose source is newer, so the cache has a copy of the
    sources. It begins anew if a page comes or goes, or the last run has not succeeded."""
    pages = [path for path in ROOT.rglob("*.md") if "build" not in path.relative_to(ROOT).parts]
    pages += [*ROOT.glob("k8s/*/*.yaml"), *ROOT.glob("docs/pictures/*")]
    settings = [ROOT / name for name in ("VERSION", "scripts/links.py", "scripts/website/conf.py")]
    key = "\n".join(sorted(str(path.relative_to(ROOT)) for path in pages))
    key += "".join(path.read_text() for path in settings)
    kept = tools.cache() / "site"
    with open(tools.cache() / "site.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        stamp = kept / "key"
        if kept.exists() and not (stamp.exists() and stamp.read_text() == key):
            shutil.rmtree(kept)
        stamp.unlink(missing_ok=True)
        for path in *pages, *settings:
            copy = kept / "source" / path.relative_to(ROOT)
            if not copy.exists() or copy.read_bytes() != path.read_bytes():
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(path, copy)
        sphinx = ["/usr/bin/python3", "-m", "sphinx", "-qW", "-c", "scripts/website"]
        sphinx += ["-d", kept / "doctrees", ".", kept / "html"]
        # The scheduler divides the processors among sessions first, and that of pytest is crowded.
        subprocess.run(sphinx, cwd=kept / "source", check=True, start_new_session=True)
        stamp.write_text(key)
        return shutil.copytree(kept / "html", tmp_path_factory.mktemp("site"), dirs_exist_ok=True)


@pytest.mark.slow
def test_links_and_anchors(site):
    """One test, so that only one of pytest's processes makes the site."""
    pages = {page: page.read_text() for page in site.rglob("*.html")}
    anchors = {page: set(re.findall(r'\bid="([^"]*)"', text)) for page, text in pages.items()}
    for page, text in pages.items():
        links = re.findall(r'<a [^>]*href="(?!https?:)([^"]*)"', text)
        # also the addresses of other hosts: the site loads nothing from them
        links += re.findall(r'<(?!a )\w+ [^>]*\b(?:href|src|action)="([^"]*)"', text)
        for url in set(links):
            name, _, anchor = re.sub(r"\?[^#]*", "", url).partition("#")
            target = pathlib.Path(os.path.normpath(page.parent / name)) if name else page
            assert target in pages or target.is_file(), (page, url)
            assert not anchor or anchor in anchors[target], (page, url)
        # a browser does not show a placeholder that has become a tag
        assert not re.search(r"<(uid|runtime-dir|name)>", text), page
    assert "networkscount" in anchors[site / "docs/reference/networks.html"]
    assert 'href="docs/reference/man/netclaim.5.html"' in pages[site / "index.html"]
    assert 'href="../k8s/examples/dpdk.html"' in pages[site / "docs/dpdk.html"].split("<article")[1]
    assert "DeviceClass" in pages[site / "k8s/examples/dpdk.html"]


def test_browser_finds_the_guide_for_a_users_word(site, tmp_path):
    """From file://, without a server."""
    chromium = shutil.which("chromium")
    if not chromium:
        pytest.skip("needs chromium")
    command = [chromium, "--headless", "--disable-gpu", "--no-first-run", "--dump-dom"]
    command += ["--disable-background-networking", "--disable-component-update", "--disable-sync"]
    command += ["--host-resolver-rules=MAP * ~NOTFOUND", f"--user-data-dir={tmp_path}"]
    command.append("--virtual-time-budget=10000")  # timers add the results
    if os.geteuid() == 0:
        command.append("--no-sandbox")  # without which it does not start as root
    for query, guide in [("slaac", "addresses"), ("backup", "reboots"), ("NUMA", "dpdk")]:
        url = f"{(site / 'search.html').as_uri()}?{urllib.parse.urlencode({'q': query})}"
        shown = subprocess.run([*command, url], check=True, capture_output=True, text=True).stdout
        found = re.findall(r'<a href="([^"#?]*)', shown.partition('id="search-results"')[2])
        assert f"docs/{guide}.html" in found[:3], (query, found)
