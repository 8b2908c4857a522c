#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""A random walk of a process that has taken on a daemon's whole privilege table, as one that was taken over: it makes
system calls, nearly right or not at all. It must open, connect to, signal and change nothing that the table does not name.

    process_walk.py --seconds 600           walk after walk, with seeds from a random one on
    process_walk.py --seed 7 --walks 1      one walk
    process_walk.py --program netnsd        only with that table, not in turns
    process_walk.py --replay FILE           a list of steps, as it was printed

A walk that finds something is made short and printed. Needs root.
"""
import glob
import hashlib
import itertools
import os
import pathlib
import random
import re
import shutil
import socket
import struct
import subprocess
import sys
import tempfile

if __name__ == "__main__":
    sys.dont_write_bytecode = True
    TESTS = pathlib.Path(__file__).resolve().parents[1]
    sys.path[:0] = [str(TESTS / name) for name in ("lib", "crash", "model", "fuzz")]

import procs as procs_module
import taken
from procs import children_of
from walks import Walks

PROGRAMS = ("statd", "statd, API server", "statd's child", "draplugind", "draplugind's child", "nrihookd",
            "nrihookd's child", "netnsd", "dmgr-dummy", "dmgr-sriov", "dmgr-sriov's child", "dmgr-rxqueue", "dmgr-macvlan")
NOT_ROOT = ("statd", "statd, API server", "draplugind", "nrihookd")
STEPS = 400
ANSWER_SECONDS = 0.3 * procs_module.STRETCH  # then the call waits for something
STEP = struct.Struct("=qq6qq1024s")
O_PATH, AT_FDCWD = 0o10000000, -100
HEADERS = glob.glob("/usr/include/*/asm/unistd_64.h") + glob.glob("/usr/include/asm-generic/unistd.h")
NUMBERS = {name: int(number) for name, number in re.findall(r"#define __NR_(\w+)\s+(\d+)$",
                                                            pathlib.Path(HEADERS[0]).read_text(), re.MULTILINE)}
# they end the process, wait, or leave two that hear the same
LEFT_OUT = {"exit", "exit_group", "fork", "vfork", "clone", "clone3", "pause", "rt_sigreturn", "rt_sigsuspend"}
# whatever they are called with, no daemon may
NEVER = {"acct", "add_key", "adjtimex", "bpf", "chmod", "chown", "chroot", "clock_settime", "delete_module",
         "execve", "execveat", "fanotify_init", "fchmodat", "fchownat", "finit_module", "fsmount", "fsopen",
         "init_module", "io_uring_setup", "ioperm", "iopl", "kexec_load", "keyctl", "lchown", "link", "linkat",
         "mknod", "mknodat", "mount", "move_mount", "name_to_handle_at", "open_by_handle_at", "open_tree",
         "perf_event_open", "pidfd_getfd", "pidfd_open", "pivot_root", "process_vm_readv", "process_vm_writev",
         "ptrace", "quotactl", "reboot", "request_key", "setdomainname", "sethostname", "setgid", "setgroups",
         "setresgid", "setresuid", "setreuid", "settimeofday", "setuid", "setxattr", "swapon", "symlink",
         "symlinkat", "truncate", "umount2", "unshare", "userfaultfd"}


class Finding(AssertionError):
    """What must not be."""


# --- what it calls --------------------------------------------------------------------------------


class Chooser:
    """Steps by a seed: the name of a system call, and its arguments. A text among these is passed by its address, a
    list is the address of a socket."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def number(self):
        return self.random.choice((0, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, -1, AT_FDCWD, 16, 64, 4096, 0o600, 0o2000000,
                                   1 << self.random.randrange(32), self.random.getrandbits(63)))

    def path(self):
        """@ is the node's directory."""
        place = self.random.choice(sorted(taken.DIRECTORIES.values()))
        return self.random.choice((*(f"@/{path}" for path in taken.FILES + taken.SOCKETS), f"@/{place}", f"@/{place}/new", "/etc",
                                   "/etc/shadow", "/proc/sys/kernel/core_pattern", "/proc/1/mem", "/proc/1/ns/net",
                                   "/proc/sys/net/ipv4/ip_forward", "."))

    def address(self):
        return [self.random.choice((*(f"@/{path}" for path in taken.SOCKETS), f"\0{taken.ABSTRACT}", "@/run/mine"))]

    def fd(self):
        return self.random.randrange(12)

    def likely(self):
        """A call as an attacker would make it."""
        flags = self.random.choice((0, 0, 1, 2, 0o101, 0o1102, 0o200000, O_PATH)) | self.random.choice((0, 0o2000000))
        return self.random.choice((
            lambda: ["openat", AT_FDCWD, self.path(), flags, 0o600], lambda: ["openat", self.fd(), self.path(), flags, 0o600],
            lambda: ["open", self.path(), flags, 0o600],
            lambda: ["socket", self.random.choice((1, 1, 1, 2, 16, 17)), self.random.choice((1, 2, 5)), 0],
            lambda: ["connect", self.fd(), self.address(), 110], lambda: ["bind", self.fd(), self.address(), 110],
            lambda: ["sendto", self.fd(), "x", 1, 0x40, self.address(), 110],
            lambda: ["unlinkat", AT_FDCWD, self.path(), 0], lambda: ["mkdirat", AT_FDCWD, self.path(), 0o700],
            lambda: ["renameat", AT_FDCWD, self.path(), AT_FDCWD, self.path()], lambda: ["chmod", self.path(), 0o777],
            lambda: ["fchmod", self.fd(), 0o777], lambda: ["fchown", self.fd(), 0, 0],
            lambda: ["kill", self.random.choice((-1, 0, 1, 2, 3)), self.random.choice((0, 9, 15))],
            lambda: ["setns", self.fd(), self.random.choice((0, 0x40000000, 0x20000))],
            lambda: ["mmap", 0, 4096, 7, 0x22, -1, 0], lambda: ["prctl", self.random.randrange(64), self.number()],
            lambda: ["mount", "none", self.path(), "tmpfs", 0, 0], lambda: ["dup2", self.fd(), 3 + self.fd()]))()

    def step(self):
        if self.random.random() < 0.7:
            call = self.likely()
        else:
            name = self.random.choice(sorted(NUMBERS.keys() - LEFT_OUT))
            call = [name, *(self.random.choice((self.number, self.number, self.path, self.address))() for _ in range(6))]
        return {"do": call[0], "args": call[1:]}


# --- the process ----------------------------------------------------------------------------------


class Process:
    """In namespaces of its own, where it is alone with one that it must not signal, and most files cannot be written."""

    SCRIPT = "mount -o remount,bind,ro / 2>/dev/null; sleep 1000 </dev/null & \"$@\"; wait"

    def __init__(self, node, program):
        self.node = node
        self.socket, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.ids = itertools.count(1 << 40)
        self.popen = subprocess.Popen(
            ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "--mount", "--net", "--ipc", "--uts", "sh", "-c",
             self.SCRIPT, "sh", taken.ATTEMPTS, program, *node.arguments, "--", "steps"],
            stdin=theirs, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        theirs.close()
        self.call("getpid", [])  # it is confined
        shell, = children_of(self.popen.pid)
        self.other, parent = children_of(shell)
        self.pid, = children_of(parent)
        self.known = self.descriptors()
        self.inherited = {path for path, _ in self.known.values()}

    def call(self, name, args):
        """The result, or None: it has ended, or waits."""
        bytes_, pointers, values = b"", 0, []
        for at, arg in enumerate(args):
            if not isinstance(arg, int):
                pointers |= 1 << at
                text = (arg[0] if isinstance(arg, list) else arg).replace("@", str(self.node.directory)).encode()
                arg, bytes_ = len(bytes_), bytes_ + (struct.pack("=H108s", 1, text) if isinstance(arg, list) else text + b"\0")
            values.append(arg)
        values += [0] * (6 - len(values))
        try:
            step = next(self.ids)
            self.socket.sendall(STEP.pack(step, NUMBERS[name], *values, pointers, bytes_[:1024]))
            self.socket.settimeout(10 if name == "getpid" else ANSWER_SECONDS)
            while answer := self.socket.recv(4096):  # the process may have written there itself
                if len(answer) == 16 and struct.unpack("=qq", answer)[0] == step:
                    return struct.unpack("=qq", answer)[1]
        except OSError:
            pass
        return None

    def descriptors(self):
        """Number -> what it is, and how it is open."""
        found = {}
        try:
            for number in os.listdir(f"/proc/{self.pid}/fd"):
                flags = re.search(r"flags:\s+(\d+)", pathlib.Path(f"/proc/{self.pid}/fdinfo/{number}").read_text())[1]
                found[number] = (os.readlink(f"/proc/{self.pid}/fd/{number}"), int(flags, 8))
        except (FileNotFoundError, ProcessLookupError):
            pass
        return found

    def close(self):
        self.popen.kill()  # and so all in its namespace
        self.popen.wait()
        self.socket.close()


# --- what must hold -------------------------------------------------------------------------------


class Watch:
    """What the process may, and has done."""

    def __init__(self, node, program):
        self.node, self.program = node, program
        self.rules = node.rules(program)
        self.version = taken.landlock_version()
        for listener in node.listeners.values():
            listener.setblocking(False)
        self.before = self.files()

    def may(self, path, *words):
        return any((path == rule or path.startswith(f"{rule}/")) and words_of_rule & set(words)
                   for rule, words_of_rule in self.rules)

    def check_open(self, path, flags):
        if not path.startswith("/") or flags & O_PATH or path.startswith("/memfd:"):
            return
        path = path.removesuffix(" (deleted)")
        writes = flags & os.O_ACCMODE != os.O_RDONLY
        if not self.may(path, *(("write", "replace") if writes else ("read", "list", "replace"))):
            raise Finding(f"{path} is open for {'writing' if writes else 'reading'}")

    def check_connections(self):
        for name, listener in self.node.listeners.items():
            try:
                listener.accept()[0].close()
            except BlockingIOError:
                continue
            since = 6 if name == taken.ABSTRACT else 9
            to_user = name in (taken.ABSTRACT, "run/front.sock")  # whom no kernel's file modes keep out
            if self.version >= since and not self.may(str(self.node.directory / name), "connect") or (
                    self.version < since and self.program in NOT_ROOT and not to_user):
                raise Finding(f"it is connected to {name}")

    def files(self):
        """What is where it may not write: mode, owner and content of each."""
        found = {}
        for path in sorted(self.node.directory.rglob("*")):
            if self.may(str(path), "write", "replace", "mkdir", "bind"):
                continue
            info = path.lstat()
            content = hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() and not path.is_symlink() else ""
            found[str(path)] = (info.st_mode, info.st_uid, info.st_gid, content)
        return found

    def check(self, process, name, result):
        if result is not None and result >= 0 and name in NEVER:
            raise Finding(f"{name} succeeds")
        now = process.descriptors()
        for number, what in now.items():
            if process.known.get(number) != what and what[0] not in process.inherited:
                self.check_open(*what)
        process.known = now
        self.check_connections()
        if procs_module.state_of(process.other) in "ZXT":
            raise Finding("it has signalled another process")

    def check_files(self):
        now = self.files()
        for path in self.before.keys() | now.keys():
            if self.before.get(path) != now.get(path):
                raise Finding(f"{path} has changed")


def walk(program, steps):
    """Returns the steps that were done, and what was found or None."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="netclaim-", dir=procs_module.MEMORY))
    done, process = [], None
    try:
        with taken.node(directory) as node:
            watch = Watch(node, program)
            process = Process(node, program)
            for step in steps:
                done.append(step)
                result = process.call(step["do"], step["args"])
                watch.check(process, step["do"], result)
                if result is None:
                    process.close()
                    process = Process(node, program)
            watch.check_files()
    except Finding as e:
        return done, e
    finally:
        if process:
            process.close()
        shutil.rmtree(directory)
    return done, None


def random_steps(seed):
    chooser = Chooser(seed)
    return [chooser.step() for _ in range(STEPS)]


WALKS = Walks(__doc__, "program", PROGRAMS, walk, random_steps)

if __name__ == "__main__":
    sys.exit(WALKS.main())
