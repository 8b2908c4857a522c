# SPDX-License-Identifier: Apache-2.0
"""The parts of the second tier, the features, and the workflows that call them."""

import json
import re
import runpy
import signal
import subprocess

import pytest

import features
import parts
import suites
from procs import ROOT, Process, session_members, wait_for

# tests/run with parts whose only test is a line of shell
RUNNER = """
import pathlib, runpy, sys
directory = pathlib.Path(sys.argv.pop())
run = runpy.run_path(sys.argv.pop())["main"].__globals__
def suite(name, _build):
    script = f"cd {directory}; echo {name} >>started; . ./{name}"
    status = run["suites"].run(["sh", "-c", script], directory / "log", 100)
    return [run["Result"](name, name, "failed" if status else "passed")]
run["parts"].PARTS = {n: run["parts"].Part("", [[(n, suite, run["BUILD"])]]) for n in "abc"}
run["progress"].digest_of_sources = (directory / "sources").read_text
run["tiers"].features = list
run.update(PROGRESS=directory / "progress", fill_cache=list)
run["main"]()
"""


@pytest.mark.parametrize("sources, expected", [("same", "abbc"), ("changed", "ababc")])
def test_interrupted_run_continues(tmp_path, sources, expected):
    def write(**files):
        for name, text in files.items():
            (tmp_path / name).write_text(text)

    def started():
        return (tmp_path / "started").read_text().replace("\n", "")

    argv = ["/usr/bin/python3", "-c", RUNNER, "rest", str(ROOT / "tests/run"), str(tmp_path)]
    write(a="false", b="echo waiting in $$; exec sleep 100", c="true", sources="same")
    first = Process("run", argv, tmp_path / "output")
    first.wait_log("waiting in", 30)
    first.popen.send_signal(signal.SIGINT)
    assert first.wait_exit(30) == 128 + signal.SIGINT
    assert "part 2 of 3, b" in first.log and "Traceback" not in first.log
    session = int(re.search(r"waiting in (\d+)", first.log)[1])
    wait_for(lambda: not session_members({session}), what="the end of the part's programs")

    write(b="true", sources=sources)
    second = subprocess.run(argv, capture_output=True, text=True, check=False)
    assert started() == expected
    assert second.returncode == 1 and "FAILED: a" in second.stdout
    subprocess.run(argv, capture_output=True, check=False)
    assert started() == f"{expected}abc", "a run that has ended is not continued"


def collected(*options):
    argv = [
        *suites.PYTEST,
        "--collect-only",
        "-q",
        *options,
        "tests/integration/filters/test_filters.py",
    ]
    return re.findall(r"::(.*)", subprocess.check_output(argv, cwd=ROOT, text=True))


@pytest.mark.slow
def test_each_test_is_in_one_shard():
    shards = [collected(option) for _, option in parts.shards("", 2)]
    assert sorted(sum(shards, [])) == sorted(collected())


def test_feature_has_tests_of_both_tiers_and_of_other_files():
    found = collected("--feature=dhcp")
    assert {f"test_dhcp_and_slaac_under_deny_all[{kind}]" for kind in ("macvlan", "vf")} <= {*found}
    assert all("dhcp" in name for name in found)


def test_each_file_belongs_to_a_feature():
    files = [*ROOT.glob("tests/**/test_*.py"), *ROOT.glob("tests/unit/test_*.c")]
    orphans = [p.name for p in files if not any(features.has_file(f, p) for f in features.table())]
    assert not orphans, "move them to tests/integration/FEATURE, or add them to tests/features.toml"
    listed = [name for entry in features.table().values() for name in entry["files"]]
    assert [name for name in listed if not (features.TESTS / name).exists()] == []


@pytest.mark.slow
def test_workflows_call_targets_that_exist():
    text = "".join(path.read_text() for path in ROOT.glob(".github/workflows/*"))
    called = set(re.findall(r"(?:target:|run: make|\(make -s) ([a-z-]+)", text))
    rules = subprocess.check_output(["make", "--print-data-base", "help"], cwd=ROOT, text=True)
    targets = re.search(r"^\.PHONY:(.*)", rules, re.MULTILINE)[1]
    assert {"check", "check-part", "publish"} <= called <= set(targets.split())
    argv = ["make", "-s", "--no-print-directory", "check-list", "FORMAT=json"]
    assert json.loads(subprocess.check_output(argv, cwd=ROOT)) == [*parts.PARTS]


def test_matrix_fetches_helm_before_it_tests_a_version_of_kubernetes(monkeypatch, tmp_path):
    """Without Helm, the tests of the chart are skipped and the row still shows no failure."""
    steps = []
    monkeypatch.setattr(suites, "directory_of", lambda _: tmp_path)
    monkeypatch.setattr(suites, "missing", lambda _suite, _dir, name, *_: steps.append(name) or [])
    monkeypatch.setattr(suites, "cluster_tests", lambda *_, **_options: steps.append("tests") or [])
    servers = runpy.run_path(str(ROOT / "tests/matrix"))["servers"]
    servers("row", suites.BUILD, suites.OLDEST, ())
    assert steps == [suites.OLDEST, "clients", "tests"]


# tests/run with a `make test` and a rest of `make check` that each have one such test
FIRST_TIER = RUNNER.replace(
    'run["main"]()',
    """
for name in "test", "check":
    run[f"part_of_{name}"] = lambda *_, n=name: run["parts"].Part("", [[(n, suite, run["BUILD"])]])
run["TESTED"] = directory / "tested"
run["main"]()
""",
)


@pytest.mark.parametrize(
    "steps, expected, status",
    [
        (["make check"], "test check", 0),
        (["make test", "make check"], "test check", 0),
        (["make test", "make test"], "test test", 0),
        (["make test", "make check", "make check"], "test check test check", 0),
        (["make test", "edit", "make check"], "test test check", 0),
        (["break", "make test"], "test", 1),
        (["break", "make check"], "test check", 1),
        (["break", "make test", "make check"], "test test check", 1),
    ],
)
@pytest.mark.slow
def test_make_check_continues_after_make_test(tmp_path, steps, expected, status):
    def runner(*words):
        argv = ["/usr/bin/python3", "-c", FIRST_TIER, *words, ROOT / "tests/run", tmp_path]
        return subprocess.run(argv, capture_output=True, check=False).returncode

    for name in "test", "check", "sources":
        (tmp_path / name).write_text("true")
    actions = {
        "make test": lambda: runner("test"),
        "make check": lambda: runner("test", "--before-check") or runner("check"),
        "edit": lambda: (tmp_path / "sources").write_text("other"),
        "break": lambda: (tmp_path / "test").write_text("false"),
    }
    assert [actions[step]() for step in steps][-1] == status
    assert (tmp_path / "started").read_text().split() == expected.split()
