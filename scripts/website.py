#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""website.py [OUT MAN...]: makes a static site in OUT: each *.md of the repository becomes a page, and so does each manual page
MAN and each example. The table "Documentation" in README.md is the navigation. A long page gets a table of contents, and search.html searches an index of
all sections in the browser (website.js). The site needs no server and loads nothing from another host.

It checks all links first. Without arguments it does nothing else, and then needs only Python.
"""
import dataclasses
import html
import html.parser
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
MAN_NAME = r"\b((?:netclaim|statctl)[\w-]*)(</b>|`)?\((\d)\)"
MARKDOWN_LINK = r"(?<!!)\[([^]]*)\]\(([^)\s]+)\)"
HOME = pathlib.Path("README.md")
MAN_AS_MARKDOWN = pathlib.Path("docs/reference/man")  # the site has the manual pages themselves instead
EXAMPLES = sorted(path.relative_to(ROOT) for name in ("examples", "lan", "rails") for path in ROOT.glob(f"k8s/{name}/*.yaml"))
SEARCH = pathlib.Path("search.md")  # no file: the place of the search page
# A page with so many headings and characters has a table of contents.
LONG_PAGE_HEADINGS = 4
LONG_PAGE_CHARACTERS = 3000

TEMPLATE = """<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{title}</title>
<link rel="stylesheet" href="{top}website.css">
<header>
<span><a href="{top}index.html">netclaim</a> <span class="version">{version}</span></span>
<form action="{top}search.html" role="search"><input type="search" name="q" placeholder="Search" aria-label="Search the manual"></form>
<a href="#all-pages">Pages</a>
</header>
<main>
{content}
</main>
<nav id="all-pages" aria-label="All pages">
{navigation}
</nav>
</html>
"""

# The index is a script, because a page from file:// may not fetch a file.
SEARCH_CONTENT = """<h1>Search</h1>
<p id="summary" role="status"></p>
<noscript><p>The search needs JavaScript.</p></noscript>
<ol id="results"></ol>
<script src="search-index.js"></script>
<script src="website.js"></script>"""


def markdown_files():
    """Relative to ROOT."""
    return sorted(path.relative_to(ROOT) for path in ROOT.rglob("*.md") if "build" not in path.relative_to(ROOT).parts)


def without_code(text):
    """Blocks and spans of code have no links and no headings."""
    text = re.sub(r"^```.*?^```$", "", text, flags=re.MULTILINE | re.DOTALL)
    return re.sub(r"^\t.*$", "", text, flags=re.MULTILINE)


def anchor(heading: str, _separator: str = "-") -> str:
    """The name that code hosting platforms give a heading, so that a link works there and here."""
    return re.sub(r"[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")


def anchors(path):
    return {anchor(heading) for heading in re.findall(r"^#+ (.*)$", without_code(path.read_text()), re.MULTILINE)}


def broken_links():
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


# --- pages ----------------------------------------------------------------------------------------


def place_of(path):
    """Where the page of this file is in the site, or None if it has none."""
    if path.suffix == ".md":
        return path.with_name("index.html") if path.stem == "README" else path.with_suffix(".html")
    return path.with_suffix(".html") if path.suffix == ".scd" or path in EXAMPLES else None


def in_man_page(file: pathlib.Path, fragment: str) -> tuple[pathlib.Path, str]:
    """For a link into the Markdown of a manual page: the page's source, and mandoc's anchor of the section."""
    headings = re.findall(r"^#+ (.*)$", (ROOT / file).read_text(), re.MULTILINE)
    heading = next((heading for heading in headings if anchor(heading) == fragment), "")
    return pathlib.Path(f"man/{file.stem}.scd"), heading.replace(" ", "_")


def translate_links(text, path):
    """Links to files of the repository lead to their pages. What has no page keeps its name only."""
    def translate(match):
        target, _, fragment = match[1].partition("#")
        if not target or re.match(r"[a-z]+:", target):
            return match[0]
        file = pathlib.Path(os.path.normpath(path.parent / target))
        file = file / "README.md" if (ROOT / file / "README.md").exists() else file
        if file.parent == MAN_AS_MARKDOWN:
            file, fragment = in_man_page(file, fragment)
        place = place_of(file)
        if not place:
            return match[2]
        fragment = fragment and f"#{fragment}"
        return f'<a href="{os.path.relpath(place, path.parent)}{fragment}">{match[2]}</a>'
    return re.sub(r'<a href="([^"]*)">(.*?)</a>', translate, text, flags=re.DOTALL)


def link_man_pages(text, path):
    """netclaim(7) becomes a link, also in code and in bold."""
    man = os.path.relpath("man", path.parent)
    text = re.sub(r"<(code|b)>((?:netclaim|statctl)[\w-]*)(?:\((\d)\)</\1>|</\1>\((\d)\))",
                  lambda m: f'<a href="{man}/{m[2]}.{m[3] or m[4]}.html">{m[2]}({m[3] or m[4]})</a>', text)
    return re.sub(r"(?<![\w/>-])((?:netclaim|statctl)[\w-]*)\((\d)\)(?!</a>)", rf'<a href="{man}/\1.\2.html">\1(\2)</a>', text)


def render(text):
    import markdown  # pylint: disable=import-outside-toplevel
    return markdown.markdown(text, extensions=["fenced_code", "tables", "toc", "sane_lists"], tab_length=4,
                             extension_configs={"toc": {"slugify": anchor}})


def render_man(page):
    text = subprocess.run(["mandoc", "-T", "html", "-O", "fragment", page], check=True, capture_output=True, text=True).stdout
    text = re.sub(r"\n<br/>\n(?= )", "\n", text)  # mandoc breaks the line before each indented one, also in <pre>
    text = re.sub(r'<table class="(?:head|foot)">.*?</table>', "", text, flags=re.DOTALL)
    # Sections become h2 and subsections h3, as in the other pages; which levels mandoc uses depends on its version.
    text = re.sub(r'<h\d( class="S([hs])".*?)</h\d>', lambda m: "<h{0}{1}</h{0}>".format(2 if m[2] == "h" else 3, m[1]), text, flags=re.DOTALL)
    return f"<h1>{man_title(page)}</h1>\n{text}"


def render_example(path: pathlib.Path) -> str:
    return f"<h1>{path}</h1>\n<pre><code>{html.escape((ROOT / path).read_text(), quote=False)}</code></pre>"


def man_title(page: pathlib.Path) -> str:
    return re.sub(r"\.(\d)$", r"(\1)", page.name)


# --- sections: the table of contents and the search index -----------------------------------------


@dataclasses.dataclass
class Section:
    """A heading and what follows it, up to the next heading, as plain text."""
    level: int
    anchor: str
    heading: str = ""
    text: str = ""


class SectionParser(html.parser.HTMLParser):
    HEADINGS = ("h1", "h2", "h3")
    INLINE = ("a", "b", "code", "em", "i", "span", "strong")  # every other tag separates words

    def __init__(self) -> None:
        super().__init__()
        self.sections: list[Section] = []
        self.in_heading = False

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        if tag in self.HEADINGS:
            self.sections.append(Section(int(tag[1]), dict(attrs).get("id") or ""))
            self.in_heading = True
        elif tag not in self.INLINE:
            self.handle_data(" ")

    def handle_endtag(self, tag: str) -> None:
        if tag in self.HEADINGS:
            self.in_heading = False
        elif tag in ("td", "th"):
            self.handle_data(" ·")

    def handle_data(self, data: str) -> None:
        if self.in_heading:
            self.sections[-1].heading += data
        elif self.sections:
            self.sections[-1].text += data


def sections_of(content: str) -> list[Section]:
    """The first one has the title of the page. The lines of diagrams are left out of the text."""
    parser = SectionParser()
    parser.feed(content)
    parser.close()
    for section in parser.sections:
        section.heading = " ".join(section.heading.split())
        section.text = " ".join(re.sub("[\u2500-\u25ff]", " ", section.text).split())
    return parser.sections


def with_contents(content: str, sections: list[Section]) -> str:
    """Puts a table of contents below the title of a long page."""
    if len(sections[1:]) < LONG_PAGE_HEADINGS or sum(len(section.text) for section in sections) < LONG_PAGE_CHARACTERS:
        return content
    items = "".join(f'<li class="level-{section.level}"><a href="#{html.escape(section.anchor)}">{html.escape(section.heading)}</a></li>\n'
                    for section in sections[1:])
    return content.replace("</h1>", f'</h1>\n<nav class="toc" aria-label="On this page">\n<p>On this page</p>\n<ul>\n{items}</ul>\n</nav>', 1)


def search_index(pages: dict[pathlib.Path, list[Section]]) -> str:
    """The script that defines SEARCH_INDEX; website.js describes an entry."""
    entries = [{"url": f"{place_of(path)}#{section.anchor}" if section.level > 1 else str(place_of(path)), "page": sections[0].heading,
                "heading": section.heading if section.level > 1 else "", "text": section.text,
                "forUsers": path == HOME or path.parts[0] in ("docs", "man")}
               for path, sections in pages.items() for section in sections if section.heading != "SEE ALSO"]
    return "const SEARCH_INDEX = [\n" + ",\n".join(map(json.dumps, entries)) + "\n];\n"


# --- the site -------------------------------------------------------------------------------------


def navigation(mans):
    """Groups of (title, path): the tables in README.md, the manual pages and the examples."""
    table = (ROOT / "README.md").read_text().split("\n## Documentation\n")[1].split("\n## ")[0]
    groups = {heading: [(title, pathlib.Path(target)) for title, target in re.findall(r"^\| " + MARKDOWN_LINK, rows, re.MULTILINE)]
              for heading, rows in re.findall(r"^\| (.+) \| \|\n((?:\|.*\n)+)", table, re.MULTILINE)}
    return {**groups, "Manual pages": [(man_title(man), pathlib.Path(f"man/{man.name}.scd")) for man in mans],
            "Examples": [(str(path.relative_to("k8s")).removeprefix("examples/"), path) for path in EXAMPLES]}


def render_navigation(groups, path):
    lines = []
    for heading, pages in groups.items():
        lines += [f"<h2>{heading}</h2>"] if heading else []
        lines.append("<ul>")
        for title, page in pages:
            here = ' aria-current="page"' if page == path else ""
            lines.append(f'<li><a href="{os.path.relpath(place_of(page), path.parent)}"{here}>{html.escape(title)}</a></li>')
        lines.append("</ul>")
    return "\n".join(lines)


def write_site(out, mans):
    shutil.rmtree(out, ignore_errors=True)
    out.mkdir(parents=True)
    shutil.copy(ROOT / "scripts/website.css", out)
    shutil.copy(ROOT / "scripts/website.js", out)
    shutil.copytree(ROOT / "docs/pictures", out / "docs/pictures")
    groups = navigation(mans)
    pages = {path: render((ROOT / path).read_text()) for path in markdown_files() if path.parent != MAN_AS_MARKDOWN}
    pages |= {pathlib.Path(f"man/{man.name}.scd"): render_man(man) for man in mans}
    pages |= {path: render_example(path) for path in EXAMPLES}
    sections = {path: sections_of(content) for path, content in pages.items()}
    (out / "search-index.js").write_text(search_index(sections))

    def write_page(path: pathlib.Path, title: str, content: str) -> None:
        place = out / place_of(path)
        place.parent.mkdir(parents=True, exist_ok=True)
        place.write_text(TEMPLATE.format(
            title=html.escape(title), top=f"{os.path.relpath('.', path.parent)}/", version=(ROOT / "VERSION").read_text().strip(),
            navigation=render_navigation(groups, path), content=content))

    for path, content in pages.items():
        title, _, body = content.partition("</h1>")
        content = f"{title}</h1>{link_man_pages(translate_links(body, path), path)}"
        # The first screen of the home page is for the claim and the commands.
        write_page(path, sections[path][0].heading, content if path == HOME else with_contents(content, sections[path]))
    write_page(SEARCH, "Search", SEARCH_CONTENT)


def main():
    broken = broken_links()
    if broken:
        sys.exit("website.py: links that lead nowhere:\n" + "\n".join(broken))
    if len(sys.argv) > 1:
        write_site(pathlib.Path(sys.argv[1]), sorted(map(pathlib.Path, sys.argv[2:])))


if __name__ == "__main__":
    main()
