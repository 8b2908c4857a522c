# SPDX-License-Identifier: Apache-2.0
"""Debian's programs in a network namespace, in the files of integration/programs/fetch.sh."""

import functools
import itertools
import subprocess

import pytest

from procs import ROOT, children_of, patient

STATUS_SKIP = 77
ENVIRONMENT = ("/usr/bin/env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/lib/frr")
# The first process of a container. Arguments: the image, and the directory for /run.
INIT = """
mount --bind -o ro "$1" "$1"
mount --bind "$2" "$1/run"
mount -t tmpfs tmpfs "$1/tmp"
mount -t tmpfs tmpfs "$1/dev"
cp -R /dev/null /dev/random /dev/urandom "$1/dev"
[ ! -e /dev/net ] || cp -R /dev/net "$1/dev"
ln -s /proc/self/fd "$1/dev/fd"
mount -t proc proc "$1/proc"
mount -t sysfs -o ro sysfs "$1/sys"
exec chroot "$1" /bin/sh -c 'echo started; exec /bin/sleep infinity'
"""


@functools.cache
def _fetch():
    script = ROOT / "tests/integration/programs/fetch.sh"
    return subprocess.run([script], capture_output=True, text=True, check=False)


def image():
    """The root file system. The first call on a machine fetches it."""
    done = _fetch()
    if done.returncode == STATUS_SKIP:
        pytest.skip(done.stderr.splitlines()[-1])
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


class Container:
    """Has its own mounts and pids, so that close() also ends programs that have detached.

    Only /run and /tmp are writable. /run is the working directory; the test sees it as `directory`.
    """

    numbers = itertools.count(1)

    def __init__(self, procs, namespace):
        self.procs, self.programs = procs, []
        self.directory = procs.directory / f"container-{next(self.numbers)}"
        self.directory.mkdir()
        self.init = procs.start(
            *("/bin/sh", "-ec", INIT, "sh", image(), self.directory),
            name=self.directory.name,
            via=namespace.inside("unshare", "--mount", "--pid", "--fork", "--kill-child"),
        )
        self.init.wait_log("^started", 10)
        (first,) = children_of(self.init.session)  # which is the pid of unshare(1)
        self.enter = ("nsenter", f"--target={first}", "-m", "-p", "-n", "-r", "--wdns=/run")

    def write(self, name, text):
        """Returns the file's path in the container."""
        path = self.directory / name
        path.write_text(text)
        path.chmod(0o600)
        return f"/run/{name}"

    def run(self, command, *more):
        """Runs a command, which must succeed, and returns its output. more: words with spaces."""
        argv = [*self.enter, *ENVIRONMENT, *command.split(), *more]
        # Not a pipe: a program that detaches would keep it open.
        with open(self.directory / "output", "w+") as output:
            done = subprocess.run(
                argv,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                timeout=patient(10),
                check=False,
            )
        text = (self.directory / "output").read_text()
        (self.directory / "output").unlink()
        assert done.returncode == 0, f"{command}: {text}"
        return text

    def start(self, command, ready=None):
        """Starts a program that stays in the foreground. ready: a pattern in its log."""
        words = command.split()
        name = f"{self.directory.name}-{words[0]}"
        program = self.procs.start(*ENVIRONMENT, *words, name=name, via=self.enter)
        self.programs.append(program)
        if ready:
            program.wait_log(ready, 10)
        return program

    def check_running(self):
        """Fails if a program has ended that the test has not stopped."""
        for program in self.programs:
            assert program.expected or program.running(), f"{program.name} ended: {program.status}"

    def close(self):
        self.init.kill()
        for program in self.programs:
            program.wait_exit()
