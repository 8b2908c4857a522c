# SPDX-License-Identifier: Apache-2.0
"""What is written about the programs, held against the programs: manual pages against --help and the
tables of fields, the rooms' signs against the sources."""
import json
import re
import subprocess

import pytest
import yaml

import features
from procs import ROOT

DAEMONS = ("statd", "draplugind", "nrihookd", "netnsd", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue", "dmgr-macvlan", "ipam-cni", "ipam-dhcp",
           "operatord")
# the page of each program; nfs-common has a statd(8), too
PAGES = {"statctl": "statctl.1", "netclaim-run": "netclaim-run.1"} | {daemon: f"netclaim-{daemon}.8" for daemon in DAEMONS}
ROOMS = sorted(path.parent for path in ROOT.glob("*/main.c"))


def page(name):
    """A manual page's source without the escapes."""
    return (ROOT / f"man/{name}.scd").read_text().replace("\\", "")


def section(text, heading):
    return re.search(rf"^# {heading}\n(.*?)(?=^# |\Z)", text, re.MULTILINE | re.DOTALL)[1]


def help_of(builddir, program):
    return subprocess.run([builddir / program, "--help"], capture_output=True, text=True, check=True).stdout


def test_every_program_has_a_page():
    assert {room.name for room in ROOMS} == set(PAGES)


@pytest.mark.parametrize("program", PAGES)
def test_options(builddir, program):
    """The page has the generated list, and that list has missed no line of --help."""
    text = section(page(PAGES[program]), "OPTIONS")
    assert f"; begin list: options {program}\n" in text
    printed = re.findall(r"^  (?:-\w,|   ) (--[\w-]+)", help_of(builddir, program), re.MULTILINE)
    assert "--version" in printed and re.findall(r"^(?:\*-\w\*, )?\*(--[\w-]+)", text, re.MULTILINE) == printed


def test_commands(builddir):
    text = help_of(builddir, "statctl").split("Commands:\n")[1]
    commands = re.findall(r"^  (\w+(?: \[\w+\](?:\.\.\.)?)?)  +", text, re.MULTILINE)
    documented = re.findall(r"^\*(\w+)\*( \[[_*]\w+[_*]\](?:\.\.\.)?)?$", section(page("statctl.1"), "COMMANDS"), re.MULTILINE)
    assert [name + re.sub("[_*]", "", operand) for name, operand in documented] == commands


@pytest.mark.parametrize("name", [path.stem for path in sorted((ROOT / "man").glob("*.scd"))])
def test_references(name):
    """Pages of ours that a page refers to are there, and it refers to none that are not."""
    ours = {path.stem for path in (ROOT / "man").glob("*.scd")}
    for title, number in re.findall(r"\*([\w-]+)\*\((\d)\)", page(name)):
        assert title not in DAEMONS
        if title.startswith(("netclaim", "statctl")):
            assert f"{title}.{number}" in ours
    written = page(name).split("\n")[0]
    assert written == re.sub(r"\.(\d)$", r"(\1)", name)


def test_seeds_are_written():
    """seeds.py has been run after its last change of the records."""
    methods = re.findall(r'^    "([a-z.]+)": \(', (ROOT / "tests/fuzz/seeds.py").read_text(), re.MULTILINE)
    written = {path.name.rpartition("-")[0] for path in (ROOT / "tests/fuzz/seeds/records").iterdir()}
    assert len(methods) > 20 and {method for method in methods if method not in written} <= {"run.end"}


def fields_in(path, *tables):
    source = (ROOT / path).read_text()
    for table in tables:
        text = re.search(rf"{re.escape(table)}.*?;\n", source, re.DOTALL)[0]
        yield from re.findall(r'"(\w+)",\s+REC_(?:OPT|REQ|ALW)', text)


def test_fields_of_a_claim():
    text = page("netclaim.5").replace("_", " ")
    names = set(fields_in("statd/claims/claim.c", "RECORD(rec_metadata", "result_fields[]", "RECORD(rec_opaque",
                          "RECORD(rec_claim_config", "RECORD(rec_claim_device_status"))
    assert len(names) > 15
    assert {name for name in names if not re.search(rf"\b{name}\b", text)} == set()


def test_example_configuration(builddir, rundir):
    """The page's example is one that statd takes: it ends only because the claims' directory is missing."""
    example = re.findall(r"```\n(.*?)```", section(page("netclaim.5"), "CONFIGURATION"), re.DOTALL)[0]
    (rundir / "node.yaml").write_text(example)
    done = subprocess.run([builddir / "statd", "--config", rundir / "node.yaml", "--claims-dir", rundir / "none",
                           "--runtime-dir", rundir, "--user", "64700:64700"],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert f"cannot start: claims directory {rundir}/none: No such file or directory" in done.stderr


# --- signs


def sign(room):
    return (room / "README.md").read_text()


def test_sign_of_statd_names_every_directory():
    """In two screens, so its files say their own purpose."""
    room = ROOT / "statd"
    assert [path.name for path in room.iterdir() if path.is_dir() and f"`{path.name}/`" not in sign(room)] == []
    assert len(sign(room).splitlines()) <= 80


@pytest.mark.parametrize("room", [room for room in (*ROOMS, ROOT / "common") if room.name != "statd"], ids=lambda room: room.name)
def test_sign_names_every_file(room):
    text = sign(room)
    files = {path for path in room.rglob("*.c") if path.name != "main.c"}
    assert files
    form = "{0.stem}" if room.name == "common" else "{0.name}"
    named = {path for path in files if f"`{form.format(path)}`" in text}
    assert {path.name for path in files - named} == set()


@pytest.mark.parametrize("room", [room for room in ROOMS if (room / "sandbox.c").exists()], ids=lambda room: room.name)
def test_sign_tells_privileges(room):
    source = (room / "sandbox.c").read_text()
    row = dict(re.findall(r"^\| ([\w ]+) \| (.*) \|$", sign(room), re.MULTILINE))
    caps = re.search(r"int caps\[\] = \{(.*?)\}", source)
    told = set(re.findall(r"CAP_\w+", row["capabilities"].split(";")[0]))
    assert told == set(re.findall(r"CAP_\w+", caps[1]) if caps else ())
    assert caps or row["capabilities"].startswith("none")
    assert ("own_user = true" in source) == ("own" in row["runs as"])
    max_fds = re.search(r"(?:\.max_fds =|define MAX_FDS) (\d+)", source)[1]
    assert re.search(rf"\b{max_fds}\b", row["descriptors"])


@pytest.mark.parametrize("room", ROOMS, ids=lambda room: room.name)
def test_sign_tells_methods(room):
    names = dict(re.findall(r'\[(API_\w+)\] = \{"([a-z.]+)"', (ROOT / "common/wire/api.c").read_text()))
    used = {name for path in room.rglob("*.c") for name in re.findall(r"\bAPI_\w+\b", path.read_text())}
    methods = {names[name] for name in used if name in names}
    assert {method for method in methods if f"`{method}`" not in sign(room)} == set()


def test_links():
    """In all pages, with their headings and the manual pages that they name."""
    done = subprocess.run([ROOT / "scripts/links.py"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


READMES = [path for path in ROOT.glob("**/README.md") if "build" not in path.relative_to(ROOT).parts]
PROSE = [*READMES, *sorted(ROOT.glob("docs/*.md")), ROOT / "CONTRIBUTING.md", ROOT / "SECURITY.md"]


@pytest.mark.parametrize("path", PROSE, ids=lambda path: str(path.relative_to(ROOT)))
def test_files_that_a_page_names_exist(path):
    """As a path from the top, or below the page's directory."""
    for name in re.findall(r"`([\w./-]+\.(?:c|h|py|sh))`", path.read_text()):
        if re.search("WHAT|dmgr-x", name):  # a name to be chosen
            continue
        assert (ROOT / name).exists() or (path.parent / name).exists() or [*path.parent.rglob(name)], name


@pytest.mark.parametrize("readme", [path for path in READMES if path.parent != ROOT], ids=lambda path: str(path.parent.relative_to(ROOT)))
def test_a_readme_begins_with_an_overview(readme):
    """Before the first section: what it is for, which file to read first, and one diagram."""
    text = readme.read_text()
    overview = text.split("\n## ")[0]
    assert "──▶" in overview
    assert re.search(r"[Rr]ead .*first|start with", overview, re.DOTALL)


def test_threat_model_names_tests_that_exist():
    tests = "".join(path.read_text() for path in ROOT.glob("tests/**/test_*.py"))
    named = re.findall(r"`(test_\w+)`", (ROOT / "docs/threat-model.md").read_text())
    assert named and [name for name in named if f"def {name}(" not in tests] == []


def test_contributing_has_the_messages_of_the_log():
    """The steps of a claim, and the process that logs each."""
    table = re.findall(r"^\| [^|]+ \| ([\w, ]+) \| `(.*)` \|$", (ROOT / "CONTRIBUTING.md").read_text(), re.MULTILINE)
    assert len(table) > 5
    for programs, message in table:
        for program in programs.split(", "):
            assert any(f'"{message}"' in path.read_text() for path in (ROOT / program).rglob("*.c")), message


def test_top_lists_every_room():
    text = (ROOT / "docs/architecture.md").read_text()
    for room in [*ROOMS, ROOT / "common", ROOT / "tests"]:
        assert f"[{room.name}/](../{room.name}/README.md)" in text


def test_map_has_every_directory_and_feature():
    text = (ROOT / "docs/architecture.md").read_text().partition("\n## Directories\n")[2]
    drawn, above = set(), []
    for line in filter(None, text.split("```")[1].splitlines()):
        if not line.startswith(" "):
            top, line = line[:16].strip(), " " * 16 + line[16:]
        above = [*above[:line.startswith(" " * 18)], line.split()[0]]
        drawn.add(ROOT.joinpath(top, *above))
    of_statd = re.findall(r"^\| `(\w+)/` \|", (ROOT / "statd/README.md").read_text(), re.MULTILINE)
    drawn |= {ROOT / "statd" / name for name in of_statd}
    assert drawn == {path.parent for room in (*ROOMS, ROOT / "common") for path in room.glob("*/**/*.c")} | {ROOT / "common/netdev"}
    rows = dict(re.findall(r"^\| `([a-z-]+)` \|.*\| (.*) \|$", text, re.MULTILINE))
    assert list(rows) == list(features.table())
    assert [name for name in re.findall("`(.*?)`", "".join(rows.values())) if not (ROOT / name).exists()] == []


def test_top_lists_every_page():
    """Its table is the navigation of the web site."""
    table = (ROOT / "README.md").read_text().split("\n## Documentation\n")[1].split("\n## ")[0]
    pages = [page.relative_to(ROOT) for page in (*ROOT.glob("docs/*.md"), *ROOT.glob("docs/reference/*.md"))]
    merged = {page for page in pages if len((ROOT / page).read_text().splitlines()) <= 3}  # only a title and a link
    assert [page for page in pages if (f"]({page}) |" in table) == (page in merged)] == []


def test_guides_link_the_manual_pages_that_they_name():
    """A cluster has no manual page installed."""
    for path in ROOT / "README.md", *ROOT.glob("docs/*.md"):
        without_links = re.sub(r"\[[^]]*\]\([^)]*\)", "", path.read_text())
        assert re.findall(r"(?:netclaim|statctl)[\w-]*\(\d\)", without_links) == [], path.name


def test_network_of_the_top_is_accepted(builddir):
    values, container = map(yaml.safe_load, re.findall(r"```yaml\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)[:2])
    config = {"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverNodeConfig", "metadata": {"name": "a"}, "spec": values}
    printed = subprocess.check_output([builddir / "statctl", "check", "--strict", "--expand", "-"], input=json.dumps(config), text=True)
    assert [yaml.safe_load(printed)["items"][1]["spec"]["extendedResourceName"]] == list(container["resources"]["limits"])


def test_manual_has_the_list_of_what_a_running_pod_keeps():
    source = (ROOT / "statd/addresses/claim_defaults.c").read_text()
    in_code = re.findall(r'"(.+)"', re.search(r"kept\[\] = {(.*?)}", source, re.DOTALL)[1])
    in_manual = page("netclaim.5").partition("## Changes under a running pod")[2].partition("##")[0]
    assert in_code and re.findall(r"^- _(.+)_$", in_manual, re.MULTILINE) == in_code


def test_news_is_of_this_version():
    version = (ROOT / "VERSION").read_text().strip()
    headings = re.findall(r"^## (.*)$", (ROOT / "NEWS.md").read_text(), re.MULTILINE)
    assert headings[0].removesuffix(" (not released)") == version
