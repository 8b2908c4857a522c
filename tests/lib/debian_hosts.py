# SPDX-License-Identifier: Apache-2.0
"""netclaim's Debian package for a release of Debian, and a system to install it on.

    @pytest.mark.parametrize("suite", debian_hosts.SUITES)
    def test_host(suite):
        with debian_hosts.booted(suite) as host:  # a Host of booted_host.py
            host.configure(RANGE)

The suite None is this machine's own system, which needs no download. The first use of another one
takes some minutes, and needs debootstrap.
"""

import contextlib
import fcntl
import functools
import hashlib
import os
import platform
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

import pytest

import lint
import releases
import tools
from booted_host import Host
from procs import BUILD, ROOT

SUITES = ("bookworm", "trixie")  # Debian 12 and 13
OWN_SUITE = platform.freedesktop_os_release().get("VERSION_CODENAME")
SCRIPT = ROOT / "tests/debian-host.sh"
STATUS_SKIP = 77
KEPT_SECONDS = 24 * 3600  # for a package in the cache that is not used


def output_of(*argv, **options):
    done = subprocess.run(argv, capture_output=True, text=True, check=False, **options)
    if done.returncode == STATUS_SKIP:
        pytest.skip(done.stderr.splitlines()[-1])
    assert done.returncode == 0, f"{argv}:\n{done.stdout[-3000:]}\n{done.stderr[-3000:]}"
    return done.stdout


def checksum_of_sources():
    checksum = hashlib.sha256()
    for path in sorted(lint.sources()):
        if not path.is_relative_to(ROOT / "tests"):
            checksum.update(f"{path.relative_to(ROOT)}\0".encode() + path.read_bytes())
    return checksum.hexdigest()[:16]


def build(suite, version, scratch):
    """Runs `make deb`, and returns the source directory. Objects that exist are used."""
    source = scratch / "source"
    if suite == OWN_SUITE and not version:
        output_of("make", "-s", "deb", cwd=ROOT)
        return ROOT
    if suite == OWN_SUITE:
        output_of("cp", "-a", releases.last().source, source)
        environment = {"PATH": os.environ["PATH"], "CFLAGS": "-g0"}
        output_of("make", "-s", "WARN=", "deb", cwd=source, env=environment)
        return source
    if version:
        without_build = shutil.ignore_patterns("build")
        shutil.copytree(releases.last().source, source, ignore=without_build)
    else:
        for path in lint.sources():
            copy = source / path.relative_to(ROOT)
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(path, copy)
    output_of(SCRIPT, "build", suite, source)
    return source


@functools.cache
def package(suite=None, version=None):
    """The package of the last release if a version is named, by default that of this checkout."""
    if BUILD.name != "release":
        pytest.skip("the package has the release build")
    suite = suite or OWN_SUITE
    directory = tools.cache() / "debian-hosts" / suite / "packages"
    directory.mkdir(parents=True, exist_ok=True)
    path = directory / f"{releases.COMMIT if version else checksum_of_sources()}.deb"
    with open(f"{directory}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists():
            with tempfile.TemporaryDirectory(prefix="netclaim-deb-") as scratch:
                (built,) = build(suite, version, Path(scratch)).glob("build/deb/*.deb")
                os.rename(shutil.copy(built, directory / "new"), path)
        path.touch()
        for other in directory.iterdir():
            if other.stat().st_mtime < time.time() - KEPT_SECONDS:
                other.unlink()
    return path


def root(suite, deb):
    """The root directory of a system that has what this package depends on."""
    return output_of(SCRIPT, "root", suite, deb).strip() if suite else "/"


@contextlib.contextmanager
def booted(suite=None, version=None, kind=Host):
    """A running host on which the package has just been installed."""
    deb = package(suite, version)
    with kind(root(suite, deb)) as host:
        host.boot()
        host.install_package(deb)
        yield host
