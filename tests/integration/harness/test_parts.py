# SPDX-License-Identifier: Apache-2.0
"""The parts of the second tier, the features, and the workflows that call them."""

import json
import os
import re
import runpy
import signal
import subprocess
import sys

import pytest
import yaml

import features
import parts
import suites
from procs import ROOT, Process, session_members, wait_for

# tests/run in a small project, with parts whose only test is a line of shell.
RUNNER = """
import pathlib, runpy, sys
directory = pathlib.Path(sys.argv.pop())
run = runpy.run_path(sys.argv.pop())["main"].__globals__
suites, Part = run["suites"], run["parts"].Part
def suite(name, _build):
    script = f"cd {directory}; echo {name} >>started; . ./{name}"
    status = suites.run(["sh", "-c", script], directory / "log", 100)
    outcome = {0: "passed", 77: "skipped", 78: "skipped"}.get(status, "failed")
    others = [run["Result"](name, "other", "passed")] if status == 78 else []
    return [run["Result"](name, name, outcome, is_unavailable=status == 78), *others]
run["parts"].PARTS = {n: Part("", [[(n, suite, run["BUILD"])]]) for n in "abc"}
run["progress"].digest_of_sources = (directory / "sources").read_text
run["tiers"].features = list
run.update(KEPT=directory / "kept", LANES=directory / "lanes")
run["fill_cache"] = lambda _: [path.name for path in directory.glob("unreachable")]
run["main"]()
"""


class Checkout:
    """The files a, b and c are the tests of the parts."""

    def __init__(self, directory):
        self.directory, self.script = directory, RUNNER
        self.write(**dict.fromkeys(("a", "b", "c", "sources"), "true"))
        self.env = os.environ | {"NETCLAIM_CACHE": str(directory / "cache")}

    def write(self, **tests):
        for name, text in tests.items():
            (self.directory / name).write_text(text)

    def argv(self, *words):
        places = f"{ROOT}/tests/run", str(self.directory)
        return [sys.executable, "-c", self.script, *words, *places]

    def run(self, *words):
        """Returns the names of the parts that have run."""
        self.write(started="")
        argv = self.argv(*(words or ["rest"]))
        self.done = subprocess.run(argv, env=self.env, capture_output=True, text=True, check=False)
        assert not self.done.stderr
        return (self.directory / "started").read_text().replace("\n", "")


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_result_is_kept_until_a_source_changes(checkout):
    assert checkout.run("--part", "a", "c") == "ac"
    assert checkout.run() == "b"
    assert "no source has changed: a, c" in checkout.done.stdout
    assert checkout.done.stdout.endswith("4 passed, 0 failed, 0 skipped\n")
    checkout.write(sources="other")
    assert checkout.run() == "abc"


@pytest.mark.parametrize("status", [1, 77, 78], ids=["failed", "skipped", "partly unavailable"])
def test_part_that_has_not_passed_runs_again(checkout, status):
    checkout.run()
    checkout.write(a=f"exit {status}")
    assert checkout.run("--part", "a") == "a"
    assert checkout.run() == "a"
    assert "the result of a is not kept" in checkout.done.stdout
    assert checkout.done.returncode == (status == 1)


def test_part_that_lacks_a_download_runs_again(checkout):
    checkout.write(unreachable="")
    assert checkout.run() == checkout.run() == "abc"


def test_part_runs_again_after_an_edit_during_its_run(checkout):
    checkout.write(b="echo other >sources")
    checkout.run("--part", "a", "b")
    checkout.write(b="true", sources="true")
    assert checkout.run() == "bc"


def test_interrupted_run_continues(checkout):
    checkout.write(b="echo waiting in $$; exec sleep 100")
    first = Process("run", checkout.argv("rest"), checkout.directory / "output", checkout.env)
    first.wait_log("waiting in", 30)
    first.popen.send_signal(signal.SIGINT)
    assert first.wait_exit(30) == 128 + signal.SIGINT
    assert "part 2 of 3, b" in first.log and "Traceback" not in first.log
    session = int(re.search(r"waiting in (\d+)", first.log)[1])
    wait_for(lambda: not session_members({session}), what="the end of the part's programs")

    checkout.write(b="true")
    assert checkout.run() == "bc"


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
    assert (
        {"check", "check-lane", "check-lanes", "check-part", "publish"}
        <= called
        <= set(targets.split())
    )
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
        argv = [sys.executable, "-c", FIRST_TIER, *words, ROOT / "tests/run", tmp_path]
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


def test_make_check_uses_no_kept_result_and_leaves_none_after_a_failure(checkout):
    checkout.script = FIRST_TIER
    checkout.write(test="true", check="true")
    assert (checkout.run("all"), checkout.run("all")) == ("testcheckabc", "")
    checkout.write(check="false")
    assert checkout.run("check") == checkout.run("all") == "testcheck"


# tests/run with such a test in each lane of `make check`
WITH_LANES = FIRST_TIER.replace(
    'run["main"]()',
    """
run["part_of_check"] = lambda: Part("", [[(n, suite, run["BUILD"])] for n in "abc"])
run["main"]()
""",
)


def test_lanes_are_joined_if_all_have_passed_with_these_sources(checkout):
    def joined():
        checkout.run("--join-lanes")
        return checkout.done.returncode

    checkout.script = WITH_LANES
    checkout.write(test="true")
    workflow = yaml.safe_load((ROOT / ".github/workflows/check.yaml").read_text())
    *others, last = workflow["jobs"]["lane"]["strategy"]["matrix"]["lane"]
    assert [checkout.run("--lane", name) for name in others] == ["test", "a", "b"]
    assert joined() == 1
    assert (checkout.run("--lane", last), joined()) == ("c", 0)
    checkout.write(sources="other")
    assert joined() == 1
    checkout.write(sources="true", c="false")
    assert (checkout.run("--lane", last), joined()) == ("c", 1)
