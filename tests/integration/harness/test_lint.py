# SPDX-License-Identifier: Apache-2.0
"""The checks of tests/lint.py for new files, on a small project with its own history."""

import importlib.util
import shutil
import subprocess

import pytest

import lint
from procs import ROOT

MAKEFILE = "build/release/obj/%.o: %.c\n\tmkdir -p $(@D)\n\tgcc -MMD -c -o $@ $<\n"
UNFORMATTED = "int  answer(void) { return 42; }\n"
UNUSED_IMPORT = "import os\n"
UNTYPED = "def twice(value):\n    return 2 * value\n"


def calls(name, other):
    return f"void {other}(void);\n\nvoid {name}(void)\n{{\n\t{other}();\n}}\n"


class Project:
    """Its old files fail every check."""

    def __init__(self, root):
        self.root = root
        for name in (".clang-format", "ruff.toml", ".gitignore", "tests/lint.py"):
            (root / name).parent.mkdir(exist_ok=True)
            shutil.copy(ROOT / name, root / name)
        self.write("Makefile", MAKEFILE)
        self.write("tool/main.c", UNFORMATTED)
        self.write("tool/ping.c", calls("ping", "pong"))
        self.write("tool/pong.c", calls("pong", "ping"))
        self.write("old.py", UNUSED_IMPORT + UNTYPED)
        self.write("tests/test_old.py", "import test_other\n")
        who = ("-c", "user.name=test", "-c", "user.email=test@netclaim.invalid")
        for command in (("init",), ("add", "."), (*who, "commit", "-m", "old")):
            subprocess.run(["git", *command], cwd=root, check=True, capture_output=True)
        spec = importlib.util.spec_from_file_location("lint", root / "tests/lint.py")
        self.lint = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(self.lint)
        self.lint.OLD_FILES = self.lint.OLD_TESTS = "HEAD"

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def problems(self, check):
        return "\n".join(dict(self.lint.CHECKS)[check](self.lint.sources()))


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


@pytest.mark.parametrize("check", ["clang-format", "ruff", "mypy", "circles", "harness"])
def test_old_files_are_left_alone(project, check):
    assert project.problems(check) == ""


def test_old_file_that_is_moved_stays_old(project):
    who = ("-c", "user.name=test", "-c", "user.email=test@netclaim.invalid")
    project.lint.OLD_FILES = project.lint.git_names("log", "--format=%H")[0]
    for command in (
        ("mv", "old.py", "moved.py"),
        (*who, "commit", "-m", "move"),
        ("mv", "moved.py", "tool/again.py"),
    ):
        subprocess.run(["git", *command], cwd=project.root, check=True, capture_output=True)
        assert project.problems("ruff") == ""


@pytest.mark.parametrize(
    "check, name, text, problem",
    [
        ("harness", "tests/test_new.py", "class Node(Base):\n", "defines a class Node"),
        ("harness", "tests/test_new.py", "class Statd:\n", "defines a class Statd"),
        ("harness", "tests/test_new.py", "from test_old import node\n", "imports test_old"),
        ("harness", "tests/helper.py", "import os, test_old\n", "imports test_old"),
        ("clang-format", "tool/new.c", UNFORMATTED, "should be clang-formatted"),
        ("clang-format", "tests/new.h", UNFORMATTED, "should be clang-formatted"),
        ("ruff", "new.py", UNUSED_IMPORT, "`os` imported but unused"),
        ("ruff", "tests/test_new.py", UNUSED_IMPORT, "`os` imported but unused"),
        ("ruff", "script", "#!/usr/bin/python3\n" + UNUSED_IMPORT, "`os` imported but unused"),
        ("ruff", "new.py", "x=1\n", "make format"),
        ("mypy", "new.py", UNTYPED, "missing a type annotation"),
    ],
)
def test_new_file_is_checked(project, check, name, text, problem):
    project.write(name, text)
    found = project.problems(check)
    assert problem in found and name in found


def test_tests_need_no_types(project):
    project.write("tests/test_new.py", UNTYPED)
    assert project.problems("mypy") == ""


def test_formatting_changes_new_files_only(project):
    project.write("tool/new.c", UNFORMATTED)
    project.write("new.py", "x=1\n")
    project.lint.format_new_files()
    assert project.problems("clang-format") == project.problems("ruff") == ""
    assert (project.root / "tool/main.c").read_text() == UNFORMATTED


def test_circle_is_found_without_any_include(project):
    project.write("tool/new.c", calls("fresh", "ping"))
    assert project.problems("circles") == "", "it uses a circle, and is not a part of it"
    project.write("tool/pong.c", calls("pong", "fresh"))
    (project.root / "build/release/obj/tool/pong.o").unlink()  # its time may be that of the change
    circle = "tool/new.c -> tool/ping.c -> tool/pong.c -> tool/new.c"
    assert project.problems("circles") == f"modules use each other: {circle}"


def test_result_is_kept_until_an_input_changes(project, monkeypatch):
    monkeypatch.setenv("NETCLAIM_CACHE", str(project.root / "build/cache"))
    project.write("tool/new.h", "/* one */\n")
    project.write("tool/new.c", '#include "new.h"\n')
    project.write("settings", "")
    names = ["tool/main.c", "tool/new.c"]
    assert project.problems("circles") == ""  # builds the objects

    def checked(*problems, command=b""):
        asked = []
        found = project.lint.unless_passed(
            "gcc", ["settings"], names, lambda due: asked.extend(due) or list(problems), command
        )
        assert found == list(problems)
        return asked

    assert checked("a problem") == names
    assert checked() == names, "a failure is not kept"
    assert checked() == []
    project.write("tool/new.h", "/* two */\n")
    assert checked() == ["tool/new.c"]
    project.write("settings", "stricter")
    assert checked() == names
    project.write("Makefile", f"# a comment\n{MAKEFILE}")
    assert checked() == []
    assert checked(command=b"gcc -Wmore") == names


@pytest.mark.parametrize("variable", ["TIDY", "SYNTAX"])
def test_command_of_a_linter_has_the_flags_and_not_the_checkout(variable):
    command = lint.command_of(variable)
    assert b"-D_GNU_SOURCE" in command and bytes(ROOT) not in command
    assert lint.command_of(variable, "CPPFLAGS=-DMORE") != command


@pytest.mark.parametrize(
    ("name", "included", "problem"),
    [
        ("common/net/upper/a.c", "common/net/lower", ""),
        ("common/net/lower/a.c", "common/net/upper", "may not include"),
        ("common/net/upper/a.c", "common/net", "may not include"),
        ("common/net/other/a.c", "common/net/lower", "is in no list"),
        ("tool/a.c", "common/net/lower", ""),
    ],
)
def test_parts_of_a_layer_have_an_order(project, name, included, problem):
    lists = ("LAYERS := net", "PARTS_common/net := upper lower", "LAYERS_tool := net")
    project.write("Makefile", "\n".join((*lists, "LAYERS_managers := net", MAKEFILE)))
    project.write(name, f'#include "{included}/b.h"\n')
    found = project.problems("layers")
    assert problem in found and bool(found) == bool(problem)


def test_missing_history_is_explained(project):
    project.lint.OLD_FILES = "0123456"
    with pytest.raises(OSError, match="git fetch --unshallow"):
        project.problems("ruff")
