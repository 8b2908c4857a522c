# SPDX-License-Identifier: Apache-2.0
"""The results that `make check-all` keeps: those of each part that has passed, with its inputs.

An input is a name and a value, such as a file and its hash. A result is valid while each of its
inputs has the same value. CONTRIBUTING.md lists the inputs.

All source files are inputs of all parts, with one exception. While a part with `is_watched` runs,
inotify reports which documents and files of pytest any process opens, also QEMU for its guest.
The contents of the others cannot have affected that part.
"""

import contextlib
import ctypes
import dataclasses
import hashlib
import json
import os
import pathlib
import platform
import re
import struct
import subprocess
import sys

import lint
import suites
from lib import tools

WATCHED = re.compile(r".*\.md|docs/.*|man/.*|tests/.*/test_\w+\.py")
# variables that change what the tests do, or how they build
VARIABLES = re.compile(
    r"(NETCLAIM|PYTEST|CK|\w+SAN)_\w+|\w+_(CASES|SEEDS)|PATH|CC|(C|CPP|LD)FLAGS|NANOPB"
)
IN_ALL_EVENTS, IN_ONESHOT = 0xFFF, 0x80000000  # inotify(7)
EVENT = struct.Struct("iIII")  # watch, mask, cookie, and the length of a name, which a file lacks


def output_of(*argv):
    return subprocess.run(argv, cwd=lint.ROOT, capture_output=True, text=True, check=False).stdout


def digest_of_text(value):
    return hashlib.sha256(repr(value).encode()).hexdigest()


def digest_of_file(path):
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def files():
    """The sources and the built programs, by their names in the project."""
    built = [path for path in suites.BUILD.glob("*") if path.is_file()]
    built += [path for path in suites.BUILD.glob("tests/**/*") if path.is_file()]
    paths = [*lint.sources(), *(path for path in built if os.access(path, os.X_OK))]
    return {os.path.relpath(path, lint.ROOT): path for path in paths}


def stamps_of(paths):
    """What changes with each edit of these files, even with one that is undone."""
    found = {name: path.stat() for name, path in paths.items()}
    return {name: (now.st_ino, now.st_mtime_ns, now.st_mode) for name, now in found.items()}


def machine():
    """Each package and kernel is an input of its own: one that a later part adds changes none."""
    listed = output_of("dpkg-query", "--show").splitlines()
    inputs = {f"the package {line.split()[0]}": line for line in listed}
    inputs |= {str(path): path.read_text() for path in tools.cache().glob("vm/version")}
    inputs |= {str(path): path.read_text() for path in tools.cache().glob("vm/*/version")}
    return inputs | {"the kernel": platform.release() + platform.version(), "Python": sys.version}


def commit():
    return {"the commit": output_of("git", "rev-parse", "HEAD")}


def with_bytecode(path):
    """Python does not open a source file whose bytecode it has."""
    prefix = pathlib.Path(suites.ENVIRONMENT["PYTHONPYCACHEPREFIX"])
    places = prefix / path.parent.relative_to("/"), path.parent / "__pycache__"
    return [path, *(found for place in places for found in place.glob(f"{path.stem}.*.pyc"))]


@contextlib.contextmanager
def unopened(paths):
    """Yields a set. Afterwards it has the names of those files that no process has opened or
    changed meanwhile. A file that cannot be watched counts as opened."""
    libc, names, name_of = ctypes.CDLL(None), set(paths), {}
    fd = libc.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC)
    if fd < 0:
        yield set()
        return
    with open(fd, "rb", buffering=0) as events:
        for name, path in paths.items():
            for file in with_bytecode(path):
                watch = libc.inotify_add_watch(fd, bytes(file), IN_ALL_EVENTS | IN_ONESHOT)
                if watch < 0:
                    names.discard(name)
                else:
                    name_of.setdefault(watch, []).append(name)
        yield names
        while data := events.read(1024 * EVENT.size):
            for watch, *_ in EVENT.iter_unpack(data):
                names.difference_update(name_of.get(watch, paths))  # unknown: events were lost


class ResultCache:
    """Reads the inputs once, when the run begins: the programs were built from those sources."""

    def __init__(self, directory):
        self.directory, self.files = directory, files()
        self.stamps = stamps_of(self.files)
        self.commit = commit()
        self.inputs = {name: digest_of_file(path) for name, path in self.files.items()}
        modes = sorted((name, mode) for name, (_, _, mode) in self.stamps.items())
        variables = sorted(item for item in os.environ.items() if VARIABLES.fullmatch(item[0]))
        self.inputs["the list of files"] = digest_of_text(modes)
        self.inputs["the environment"] = digest_of_text(variables)

    def read(self, name):
        """Returns the results of the part, their seconds, and the inputs that have changed since.
        The results are None unless they are valid."""
        try:
            saved = json.loads(path_of(self.directory, name).read_text())
        except (FileNotFoundError, ValueError):
            return None, 0, []
        now = self.inputs | self.commit | machine()
        changed = [key for key, value in saved["inputs"].items() if now.get(key) != value]
        if changed:
            return None, 0, changed
        return [suites.Result(**fields) for fields in saved["results"]], saved["seconds"], []

    def watch(self, part):
        """As unopened(), for the files that count only if this part opens them."""
        names = filter(WATCHED.fullmatch, self.files) if part.is_watched else ()
        return unopened({name: self.files[name] for name in names})

    def write(self, name, part, unread, results, seconds):
        """Keeps the results. Returns None, or the reason why they cannot be kept."""
        if reason := why_incomplete(results):
            return reason
        now = stamps_of(files())
        edited = {key for key in now | self.stamps if now.get(key) != self.stamps.get(key)}
        if edited := edited - (unread & now.keys()):
            return f"{min(edited)} has changed during this run"
        if not part.is_watched and commit() != self.commit:
            return "the commit has changed during this run"
        inputs = {key: value for key, value in self.inputs.items() if key not in unread}
        inputs |= machine() | ({} if part.is_watched else self.commit)
        saved = {"inputs": inputs, "seconds": seconds}
        saved["results"] = [*map(dataclasses.asdict, results)]
        self.directory.mkdir(parents=True, exist_ok=True)
        path_of(self.directory, name).write_text(json.dumps(saved))
        return None


def path_of(directory, name):
    return directory / f"{name}.json"


def forget(directory, name):
    path_of(directory, name).unlink(missing_ok=True)


def why_incomplete(results):
    """What a machine could not fetch today it may get tomorrow, with the same inputs."""
    if any(result.outcome == suites.FAILED for result in results):
        return "it has failed"
    ran = {result.suite for result in results if result.outcome == suites.PASSED}
    for result in results:
        if result.is_unavailable or result.suite not in ran:
            return f"{result.suite} could not run: {result.detail}"
    return None
