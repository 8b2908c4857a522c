#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""The last release of netclaim, built from the history and kept in the tests' cache.

releases.py        builds it, unless it is built
"""

import fcntl
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
LAST, COMMIT = "0.7.0", "4ac3e239"  # a new release puts its own here
STAND_IN = "tests/bench/dmgr-standin"


def output_of(*argv, **options):
    done = subprocess.run(
        [str(word) for word in argv], capture_output=True, text=True, check=False, **options
    )
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(done.args)}: status {done.returncode}: {done.stderr}")
    return done.stdout


class Release:
    """A source tree and the directory of its programs."""

    def __init__(self, source, build):
        self.source, self.build = source, build
        self.programs = sorted(path.parent.name for path in source.glob("*/main.c"))

    @functools.cached_property
    def helps(self):
        return {name: output_of(self.build / name, "--help") for name in self.programs}

    def has_option(self, program, option):
        return bool(re.search(rf"^ +(-\w, )?{option}\b", self.helps[program], re.MULTILINE))

    def commands(self):
        """The commands of statctl."""
        listed = self.helps["statctl"].partition("Commands:\n")[2].partition("\n\n")[0]
        return re.findall(r"^  (\w+)", listed, re.MULTILINE)

    def statctl(self, *arguments):
        return output_of(self.build / "statctl", *arguments)


def directory():
    """Has the compiler's version in its name: a new Debian also has other libraries."""
    home = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    cache = pathlib.Path(os.environ.get("NETCLAIM_CACHE") or pathlib.Path(home) / "netclaim")
    compiler = output_of("gcc", "-dumpfullversion").strip()
    return cache / "releases" / f"{COMMIT}-gcc-{compiler}"


def build(source):
    print(f"building netclaim {LAST} from commit {COMMIT}, once", flush=True)
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir()
    archive = source / "source.tar"
    try:
        output_of("git", "archive", "--output", archive, COMMIT, cwd=ROOT)
    except RuntimeError as e:
        advice = "the tests need the project's history; in a shallow clone: git fetch --unshallow"
        raise RuntimeError(f"commit {COMMIT} cannot be read: {advice}\n{e}") from None
    output_of("tar", "-xf", archive, cwd=source)
    archive.unlink()
    # Without warnings, of which a newer compiler has more, and without the variables of a make
    # that may have started this.
    goals = ["BUILD=release", "WARN=", "all", f"build/release/{STAND_IN}"]
    environment = {"PATH": os.environ["PATH"], "CFLAGS": "-g0"}
    if int(output_of("gcc", "-dumpversion").partition(".")[0]) >= 15:  # the Makefile says why
        environment["CFLAGS"] += " -fzero-init-padding-bits=all"
    output_of("make", f"-j{os.cpu_count()}", *goals, cwd=source, env=environment)


@functools.cache
def last():
    """The Release, which is built first if need be."""
    source = directory()
    source.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{source}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (source / "built").exists():
            build(source)
            (source / "built").touch()
    return Release(source, source / "build/release")


if __name__ == "__main__":
    try:
        last()
    except RuntimeError as error:
        sys.exit(str(error))
