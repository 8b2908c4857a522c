# SPDX-License-Identifier: Apache-2.0
"""The variables of docs/building.md that are quick to test. tests/builds has the others."""

import os
import re
import subprocess

import pytest

from procs import BUILD, ROOT

pytestmark = pytest.mark.skipif(BUILD.name != "release", reason="the release build shows it")

USUAL_PATHS = re.compile(
    r"(?<![\w/])/(?:usr/libexec/netclaim|usr/bin/(?:netclaim|statctl)|usr/share/doc/netclaim"
    r"|etc/(?:default/)?netclaim)"
)


def make(*arguments):
    """Without the variables of a make that has started the tests."""
    env = {name: value for name, value in os.environ.items() if name not in ("MAKEFLAGS", "WERROR")}
    return subprocess.run(
        ["make", "-s", *arguments], cwd=ROOT, env=env, capture_output=True, text=True, check=False
    )


@pytest.mark.xdist_group("systemd")  # those tests build the manual pages too
@pytest.mark.parametrize(
    "variables",
    (
        "PREFIX=/opt/nc sysconfdir=/opt/nc/etc",
        "bindir=/b libexecdir=/x/usr/bin/netclaim sysconfdir=/s docdir=/d",
    ),
    ids=("PREFIX", "directories"),
)
@pytest.mark.slow
def test_installed_files_name_their_own_directories(tmp_path, variables):
    done = make("install", f"DESTDIR={tmp_path}", *variables.split())
    assert done.returncode == 0, done.stderr
    assert ("systemd does not search" in done.stderr) == ("PREFIX" in variables)
    files = [path for path in tmp_path.rglob("*") if path.is_file()]
    texts = {path: path.read_text(errors="replace").replace(r"\fI", " ") for path in files}
    texts = {path: text.replace(r"\fB", " ") for path, text in texts.items()}
    assert [path.name for path, text in texts.items() if USUAL_PATHS.search(text)] == []
    units = [text for path, text in texts.items() if path.suffix == ".service"]
    assert len(units) == len(list(ROOT.glob("systemd/*.service")))
    for text in units:
        assert not re.search(r"(exec|[=;|&']) ?statctl ", text), "systemd has a PATH of its own"
        programs = re.findall(r"(?:^ExecStart=|^ExecStop=|\texec )/(?!bin/sh)(\S+)", text, re.M)
        assert programs and all(os.access(tmp_path / path, os.X_OK) for path in programs)

    assert make("uninstall", f"DESTDIR={tmp_path}", *variables.split()).returncode == 0
    assert [path.parts[-2:] for path in files if path.exists()] == [("default", "netclaim")]


@pytest.mark.xdist_group("systemd")
@pytest.mark.parametrize("prefix", ("relative", "/opt/a b", "/opt/100%"))
def test_prefix_that_no_unit_can_name(tmp_path, prefix):
    done = make("install", f"DESTDIR={tmp_path}/", f"PREFIX={prefix}")
    assert done.returncode != 0 and f"cannot install into '{prefix}/bin'" in done.stderr
    assert list(tmp_path.iterdir()) == []


def test_warning_is_an_error_only_on_request(tmp_path):
    """Also where an earlier build has compiled the file."""
    header = tmp_path / "warns.h"
    header.write_text("static int unused_here;\n")
    arguments = [f"O={tmp_path}", f"CPPFLAGS=-include {header}", "PROTOS="]
    arguments.append(f"{tmp_path}/obj/common/base/err.o")
    done = make(*arguments)
    assert done.returncode == 0 and "unused_here" in done.stderr
    assert make(*arguments).stderr == ""
    done = make("WERROR=1", *arguments)
    assert done.returncode != 0 and "unused_here" in done.stderr
    header.write_text("")
    assert make("WERROR=1", *arguments).returncode == 0
    assert make("WERROR=1", "--question", *arguments).returncode == 0


def test_archive_loses_the_object_of_a_source_that_has_gone(tmp_path):
    """Otherwise a build after `git pull` links the old code."""
    (tmp_path / "common/base").mkdir(parents=True)
    for name in ("Makefile", "VERSION", "scripts"):
        (tmp_path / name).symlink_to(ROOT / name)
    for name in ("stays", "goes"):
        (tmp_path / f"common/base/{name}.c").write_text(f"int {name};\n")
    archive = tmp_path / "out/obj/common/base.a"
    arguments = ["-C", tmp_path, f"O={tmp_path}/out", "PROTOS=", archive]
    assert make(*arguments).returncode == 0
    for path in (tmp_path / "out").rglob("*.a"):  # the clock of files is coarse
        os.utime(path, ns=(0, max(o.stat().st_mtime_ns for o in path.parent.glob("base/*.o"))))
    (tmp_path / "common/base/goes.c").unlink()
    assert make(*arguments).returncode == 0
    assert subprocess.check_output(["ar", "t", archive], text=True).split() == ["stays.o"]
