# SPDX-License-Identifier: Apache-2.0
"""tests/run counts both the results that a program of a suite reports and how the program ended."""
import importlib.machinery
import importlib.util
import re
import subprocess
import sys
import threading

import pytest

import procs


def load(path):
    loader = importlib.machinery.SourceFileLoader("runner", str(path))
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("runner", loader))
    loader.exec_module(module)
    return module


runner = load(procs.ROOT / "tests/run")

ONE = "ok 1 - test_x.c:case:name: Passed\n"
BAD = "not ok 1 - test_x.c:case:name: Assertion '1 == 2' failed\n"


def counts(results):
    return tuple(sum(result.outcome == outcome for result in results)
                 for outcome in (runner.PASSED, runner.FAILED, runner.SKIPPED))


@pytest.mark.parametrize("tap, script, expected", (
    (ONE + "1..1\n", "exit 0", (1, 0, 0)),
    (BAD + "1..1\n", "exit 1", (0, 1, 0)),
    (ONE + "1..1\n", "exit 1", (1, 1, 0)),
    (BAD + "1..1\n", "exit 0", (0, 2, 0)),
    (ONE + "1..2\n", "exit 0", (1, 1, 0)),
    (ONE, "kill -SEGV $$", (1, 1, 0)),
    (None, "exit 0", (0, 1, 0)),
    ("1..0\n", "exit 0", (0, 1, 0)),
), ids=("good", "bad", "status", "no status", "too few", "crash", "mute", "empty"))
def test_check_program(rundir, tap, script, expected):
    log = rundir / "tap"
    if tap is not None:
        log.write_text(tap)
    status = runner.suites.run(["sh", "-c", script], rundir / "output", 10, shown=False)
    assert counts(runner.suites.read_tap("unit", "test_x", log, status)) == expected


def test_program_that_hangs_is_killed_with_its_children(rundir):
    status = runner.suites.run(["sh", "-c", "echo $$; sleep 60 & wait"], rundir / "output", 3, shown=False)
    assert status is None
    session = int((rundir / "output").read_text())
    procs.wait_for(lambda: not procs.session_members({session}), what="the end of the session")


CASES = ('<testcase classname="f" name="a"/>'
         '<testcase classname="f" name="b"><skipped message="why"/></testcase>')
TORN_DOWN = '<testcase classname="f" name="a"><error message="left behind"/></testcase>'


@pytest.mark.parametrize("xml, status, expected", (
    (f"<testsuite>{CASES}</testsuite>", 0, (1, 0, 1)),
    (f"<testsuite>{CASES}{TORN_DOWN}</testsuite>", 1, (0, 1, 1)),
    (f"<testsuite>{CASES}</testsuite>", -9, (1, 1, 1)),
    (f"<testsuite>{CASES}</testsuite>", None, (1, 1, 1)),
    (f"<testsuite>{CASES}", 0, (0, 1, 0)),
    (None, 5, (0, 1, 0)),
), ids=("good", "teardown", "killed", "late", "cut", "none"))
def test_pytest_run(rundir, xml, status, expected):
    junit = rundir / "junit.xml"
    if xml is not None:
        junit.write_text(xml)
    assert counts(runner.suites.pytest_results("integration", junit, status)) == expected


def test_what_failed_beside_others_runs_once_more(rundir, monkeypatch):
    """For what it is: pytest runs both again, and one has a defect."""
    tests = rundir / "tests"
    tests.mkdir()
    (tests / "pytest.ini").write_text("[pytest]\n")
    (tests / "test_x.py").write_text("import pathlib\n\nSEEN = pathlib.Path(__file__).with_suffix('.seen')\n\n\n"
                                     "def test_slow():\n    was = SEEN.exists()\n    SEEN.touch()\n    assert was\n\n\n"
                                     "def test_broken():\n    assert False\n\n\ndef test_good():\n    pass\n")
    monkeypatch.setattr(runner.suites, "TESTS", tests)
    calls = []

    def suite(name, _build, nodes=()):
        calls.append(list(nodes))
        junit = rundir / f"{name}.xml"
        return runner.suites.pytest_results(name, junit, runner.suites.run(
            runner.suites.pytest_command(junit, "-c", tests / "pytest.ini", "-p", "no:cacheprovider", *(nodes or [tests])),
            rundir / "log", 60, shown=False))
    monkeypatch.setattr(runner, "BY_NAME", {"x": ("x", suite, runner.BUILD)})
    results = runner.run_lane([runner.BY_NAME["x"]])
    assert counts(results) == (1, 2, 0)
    runner.run_again(results)
    assert calls == [[], [f"{tests}/test_x.py::test_slow", f"{tests}/test_x.py::test_broken"]]
    assert counts(results) == (1, 2, 0), "a test that passes only alone has failed"
    assert [result.alone for result in results] == [runner.PASSED, runner.FAILED, ""]


def test_expected_failure_is_listed_with_its_reason(rundir, capfd):
    junit = rundir / "junit.xml"
    junit.write_text('<testsuite><testcase classname="f" name="a@group"><skipped type="pytest.xfail" message="why"/></testcase></testsuite>')
    result, = runner.suites.pytest_results("integration", junit, 0)
    runner.list_skipped([result])
    assert result.name == "f.a" and "EXPECTED FAILURE: why" in capfd.readouterr().out


FEATURE = runner.tiers.Feature("x", moved=["f.test_*", "g.test_a[old-*]"], stays=["f.test_one", "g.test_a[new-1]"])


@pytest.mark.parametrize("test, tier", (
    ("f.test_one", "check"), ("f.test_one[any]", "check"), ("f.test_one_more", "rest"), ("g.test_a[old-1]", "rest"),
    ("g.test_a[other]", "check"), ("h.test_that_is_new", "check")))
def test_tier_of_a_test(test, tier):
    assert runner.tiers.tier_of(test, [FEATURE]) == tier


@pytest.mark.parametrize("outcome, expected", ((runner.PASSED, (1, 0, 0)), (runner.SKIPPED, (0, 1, 0)), (None, (0, 1, 0))))
def test_feature_must_have_a_test_in_the_first_tier(monkeypatch, outcome, expected):
    monkeypatch.setattr(runner.tiers, "features", lambda: [FEATURE])
    results = [runner.Result("integration", "f.test_one", runner.PASSED)]
    results += [runner.Result("integration", "g.test_a[new-1]", outcome)] if outcome else []
    assert counts(runner.features_without_a_test("check", results)) == expected


def test_output_of_suites_that_run_together_is_shown_in_one_piece(monkeypatch, capfd):
    """All of them count. One that ends with an exception is a failure and not the end of the others."""
    first, second = threading.Event(), threading.Event()

    def slow(suite, _build):
        runner.say("first word")
        first.set()
        assert second.wait(30)
        runner.say("last word")
        return [runner.Result(suite, "b", runner.PASSED)]

    def broken(_suite, _build):
        raise OSError("no such thing")

    def quick(suite, _build):
        assert first.wait(30)
        runner.say("in between")
        second.set()
        return [runner.Result(suite, "a", runner.PASSED)]
    monkeypatch.setattr(runner, "seconds_of", {})
    results = runner.run_all([[(name, function, runner.BUILD)] for name, function in
                              (("slow", slow), ("quick", quick), ("broken", broken))])
    assert [(r.suite, r.outcome) for r in results] == [
        ("slow", runner.PASSED), ("quick", runner.PASSED), ("broken", runner.FAILED)]
    assert set(runner.seconds_of) == {"slow", "quick", "broken"}
    output = capfd.readouterr().out
    assert "first word\nlast word\n" in output and "in between" in output and "OSError: no such thing" in output


def test_suite_without_its_build_does_not_run():
    def build(suite, _build):
        return [runner.Result(suite, "make", runner.FAILED)]

    def after(_suite, _build):
        raise AssertionError("it runs")
    results = runner.run_lane([("x-build", build, runner.BUILD), ("x", after, runner.BUILD)])
    assert [r.suite for r in results] == ["x-build"]


def test_that_waits_for_ever_fails_alone(rundir):
    (rundir / "test_it.py").write_text("import threading\n"
                                       "def test_waits(): threading.Event().wait()\n"
                                       "def test_next(): pass\n")
    tests = procs.ROOT / "tests"
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-c", "/dev/null", "-p", "no:cacheprovider", "-p", "conftest", rundir],
        env={"PYTHONPATH": f"{tests}:{tests}/lib", "NETCLAIM_TEST_SECONDS": "1", "PATH": "/usr/bin:/usr/sbin",
             "PYTHONDONTWRITEBYTECODE": "1"},
        capture_output=True, text=True, check=False, timeout=60)
    assert "1 failed, 1 passed" in done.stdout, done.stdout + done.stderr
    assert "the test took more than 1 s" in done.stdout and "threading.Event().wait()" in done.stdout


def test_what_ran_in_the_vm_was_not_skipped():
    skipped = runner.Result("integration", "f.a", runner.SKIPPED, "no dummy links")
    kept = runner.Result("integration", "f.b", runner.SKIPPED, "no dummy links")
    ran = runner.Result("vm", "f.a", runner.PASSED)
    assert runner.without_made_up_for([skipped, kept, ran]) == [kept, ran]


# --- the VM's arguments, with another QEMU

QEMU = """#!/bin/sh
for arg in "$@"; do
	case $arg in path=*|*,path=*) job=${arg#*path=}; job=${job%%,*} ;; esac
	case $arg in *NETCLAIM_VM=1*) kernel=$arg ;; esac
done
echo "$kernel"
echo 0 >"$job/rc"
"""


def shown(directory, project, emulator=QEMU, **environment):
    """What the VM is asked to show of the host's hidden directories, for a project that is there."""
    for name in ("vm/vmrun.sh", "debian.sh"):
        copy = project / "tests" / name
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes((procs.ROOT / "tests" / name).read_bytes())
    qemu = directory / "bin/qemu-system-x86_64"
    qemu.parent.mkdir()
    qemu.write_text(emulator)
    qemu.chmod(0o755)
    done = subprocess.run(
        ["bash", project / "tests/vm/vmrun.sh", "-k", "kernel", "-i", "initrd-1.cpio", "/dev/null"],
        capture_output=True, text=True, timeout=60, check=False,
        env={"PATH": f"{qemu.parent}:/usr/bin:/bin:/usr/sbin:/sbin", "NETCLAIM_CACHE": "/var/cache/netclaim", **environment})
    return done.returncode, re.findall(r"NETCLAIM_SHOWN=(\S*)", done.stdout), done.stderr


def test_vm_shows_what_it_would_hide(rundir):
    project = rundir / "x"
    status, found, text = shown(rundir, project, NETCLAIM_CACHE="/run/cache", NETCLAIM_BUILD="/tmp/of-another")
    assert (status, found) == (0, [f"{project}:/run/cache:/tmp/of-another"]), text


def test_vm_shows_a_directory_once(rundir):
    project = rundir / "x"
    status, found, text = shown(rundir, project, NETCLAIM_CACHE=f"{project}/cache", NETCLAIM_BUILD="build/asan")
    assert (status, found) == (0, [str(project)]), text


@pytest.mark.slow
def test_vm_that_does_not_boot_is_worth_another_try(rundir):
    stands_still = """#!/bin/sh
while [ "$1" != -pidfile ]; do shift; done
echo $$ >"$2"
exec sleep 30
"""
    status, _, text = shown(rundir, rundir / "x", stands_still, NETCLAIM_VM_SILENCE="0")
    assert status == 123 and "stands still" in text, text


@pytest.mark.parametrize(("oops", "expected"), [("int3", 123), ("general protection fault", 125)])
def test_only_a_panic_that_the_emulator_causes_is_worth_another_try(rundir, oops, expected):
    panics = f"""#!/bin/sh
while [ "$1" != -serial ]; do shift; done
echo "[    4.213418] Oops: {oops}: 0000 [#1] SMP NOPTI" >"${{2#file:}}"
"""
    status, _, text = shown(rundir, rundir / "x", panics)
    assert status == expected and oops in text, text


def test_vm_cannot_show_every_name(rundir):
    status, _, text = shown(rundir, rundir / "a b")
    assert status == 125 and f"{rundir}/a b" in text
