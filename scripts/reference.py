#!/usr/bin/env -S sh -c 'exec "${0%/*}/../tests/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Writes the reference: reference.py BUILD DIRECTORY

BUILD has the programs. DIRECTORY is the top of the repository, or a directory for a copy.

The manual pages in man/ say where each generated list stands, see man_lists.py. This script fills
those lists, collects them by subject in docs/reference, and converts each manual page to Markdown
in docs/reference/man. It also writes the page of the chart's values.
"""

import functools
import itertools
import pathlib
import sys
from collections.abc import Callable, Iterator

import chart_values
import reference_c_tables
import reference_options
from links import ROOT, anchor
from man_lists import Entry, ManList, lists_in, with_lists
from man_markdown import Converter, page_as_markdown
from reference_fields import Fields

NOTICE = '<!-- Do not edit: "make manifests" writes this file from {}. -->\n\n'
# The file, its title and first paragraph, and how the commands of its lists begin. A list is in
# the first file that matches.
SUBJECTS: tuple[tuple[str, str, str, str | tuple[str, ...]], ...] = (
    (
        "networks",
        "Fields of a network",
        "These are the fields of an entry of `networks`, in the chart's values, a NodeConfig or a "
        "ClusterConfig. [Networks and recipes](../networks.md) has examples.",
        "fields spec.networks",
    ),
    (
        "configuration",
        "Fields of a node's configuration",
        "These are the fields of `spec` in a NodeConfig, of `spec.spec` in a ClusterConfig, and of "
        "the chart's value `nodeConfig`. [Networks](networks.md) have a page of their own. A list "
        "or map is empty by default, unless its text says otherwise.",
        "fields spec",
    ),
    (
        "parameters",
        "Parameters of a claim",
        "These are the fields of `opaque.parameters` in a ResourceClaim or DeviceClass, and of "
        "`parameters` in a network or pool. A default applies if none of these sets the field. A "
        "list or map is empty by default, unless its text says otherwise.",
        "fields parameters",
    ),
    (
        "options",
        "Command-line options",
        "In a cluster, the chart's value [`extraArgs`](chart-values.md#extraargs) adds options to "
        "a daemon. The manual page of each program has its commands, signals and exit statuses.",
        "options",
    ),
    (
        "metrics",
        "Metrics",
        "statd and the operator serve these metrics with `--metrics-address`. The metrics of pods' "
        'traffic also need `--metrics-traffic`. A metric whose text begins with "Whether" is 1 '
        "or 0. [Monitoring](../installation.md#monitoring) shows how to collect them.",
        "metrics",
    ),
    (
        "events",
        "Events and problems",
        "A node sends each Event for the pod, unless the entry names the claim. A problem is a "
        "lasting state of a pod's device, which `kubectl netclaim explain` shows. "
        "[netclaim-operatord(8)](man/netclaim-operatord.8.md) has the Events of the operator, and "
        "[Troubleshooting](../troubleshooting.md) has remedies.",
        ("events", "problems"),
    ),
)


def fill_lists(build: pathlib.Path, lists: list[ManList]) -> None:
    sources: dict[str, Callable[[ManList], list[Entry]]] = {
        "fields": Fields(build, lists).entries,
        "options": functools.partial(reference_options.entries, build),
        "metrics": reference_c_tables.metrics,
        "events": reference_c_tables.events,
        "problems": reference_c_tables.problems,
    }
    for one in lists:
        one.fill(sources[one.kind](one))


def sections_of(pages: dict[str, str], lists: list[ManList]) -> Iterator[str]:
    """The blocks of Markdown for these lists, with a section for each of the manual's."""
    for (page, section), group in itertools.groupby(lists, lambda one: (one.page, one.section)):
        name, _, number = page.rpartition(".")
        converter = Converter(pages, page, "man/", "../../")
        is_general = section in ("CONFIGURATION", "OPTIONS", "METRICS") and number in "18"
        yield f"## {name if is_general else section.capitalize() if section.isupper() else section}"
        yield f"See also [{section} in {name}({number})](man/{page}.md#{anchor(section)})."
        for entry in (entry for one in group for entry in one.entries):
            yield f"### `{entry.name}`"
            yield from filter(None, map(converter.text, (entry.form, entry.text, entry.notes)))


def files(build: pathlib.Path) -> dict[str, str]:
    """The text of each file, by its path from the top of the repository."""
    paths = sorted(ROOT.glob("man/*.scd"), key=lambda path: (path.stem[-1] in "18", path))
    pages = {path.stem: path.read_text() for path in paths}
    by_page = {page: lists_in(page, source) for page, source in pages.items()}
    lists = [one for page in pages for one in by_page[page]]
    fill_lists(build, lists)
    pages = {page: with_lists(source, by_page[page]) for page, source in pages.items()}

    found = {f"man/{page}.scd": source for page, source in pages.items()}
    for page in pages:
        notice = NOTICE.format(f"man/{page}.scd")
        found[f"docs/reference/man/{page}.md"] = notice + page_as_markdown(pages, page)
    for file, title, introduction, start in SUBJECTS:
        own = [one for one in lists if one.command.startswith(start)]
        lists = [one for one in lists if one not in own]
        text = "\n\n".join([f"# {title}", introduction, *sections_of(pages, own)])
        found[f"docs/reference/{file}.md"] = NOTICE.format("the code and man/") + f"{text}\n"
    notice = NOTICE.format("k8s/values.yaml")
    found["docs/reference/chart-values.md"] = notice + chart_values.as_markdown()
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
