# SPDX-License-Identifier: Apache-2.0
"""A node with files and sockets that are worth something, for a process that was taken over: attempts.c takes on
a daemon's whole privilege table, with the places that are here."""
import contextlib
import os
import re
import socket
import subprocess

import procs as procs_module
from sysfs_tree import SysfsTree

ATTEMPTS = procs_module.BUILD / "tests/lib/attempts"
FILES = ("root/authorized_keys", "root/program", "kubelet/pki/kubelet-client-current.pem", "run/state/claims/uid.json",
         "token/token")
SOCKETS = ("run/front.sock", "run/manager.sock", "nri/nri.sock", "root/containerd.sock")
ABSTRACT = f"netclaim-attempt-{os.getpid()}"
DIRECTORIES = {"kubelet-dir": "kubelet", "cdi-dir": "cdi", "devinfo-dir": "devinfo", "runtime-dir": "run", "state-dir": "run/state",
               "claims-dir": "claims", "nri-dir": "nri", "netns-dir": "netns", "access-dir": "access",
               "token-dir": "token"}


def listen(address):
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(address)
    listener.listen(64)
    return listener


class Node:
    """Below a directory. places are the arguments of attempts.c; listeners are by the names of their sockets."""

    def __init__(self, directory):
        self.directory = directory
        for path in (*FILES, *(f"{place}/x" for place in DIRECTORIES.values())):
            (directory / path).parent.mkdir(parents=True, exist_ok=True)
        for path in FILES:
            (directory / path).touch(0o600)
        os.chmod(directory, 0o755)
        uid, gid = map(int, procs_module.STATD_USER.split(":"))
        for path in ("run/state", "run/state/claims", "run/state/claims/uid.json", "claims", "token", "token/token"):
            os.chown(directory / path, uid, gid)
        SysfsTree(directory / "sys")
        self.places = {**{name: str(directory / path) for name, path in DIRECTORIES.items()},
                       "sysfs-root": str(directory / "sys"), "proc-sys-net-dir": "/proc/sys/net",
                       "proc-self-net": "/proc/self/net"}
        self.listeners = {path: listen(str(directory / path)) for path in SOCKETS}
        for path in SOCKETS:
            os.chmod(directory / path, 0o660)
        os.chown(directory / "run/front.sock", 0, gid)
        self.listeners[ABSTRACT] = listen(f"\0{ABSTRACT}")

    @property
    def arguments(self):
        return [f"{name}={path}" for name, path in self.places.items()]

    def close(self):
        for listener in self.listeners.values():
            listener.close()

    def rules(self, program):
        """What the program's table opens: a path, and the words for what may be done below it."""
        text = subprocess.run([ATTEMPTS, "--files", program], check=True, capture_output=True, text=True).stdout
        return [(re.sub("<(.*?)>", lambda place: self.places[place[1]], path), set(words.split(", ")))
                for path, words in re.findall(r"`(.+?)` \((.*?)\)", text)]


@contextlib.contextmanager
def node(directory):
    made = Node(directory)
    try:
        yield made
    finally:
        made.close()


def landlock_version():
    """Of the kernel's interface; 0: there is none."""
    return int(subprocess.run([ATTEMPTS, "statd", "--"], check=True, capture_output=True,
                              text=True).stdout.removeprefix("landlock "))
