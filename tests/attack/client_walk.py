#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""A random walk of a client that was let in at one of statd's sockets and means ill. After each step statd must
answer others in time, within its memory and its descriptors, and what is prepared must be as it was.

    client_walk.py --seconds 600            walk after walk, with seeds from a random one on
    client_walk.py --seed 7 --walks 1       one walk
    client_walk.py --socket query           only at that socket, not in turns
    client_walk.py --replay FILE            a list of steps, as it was printed

A walk that finds something is made short and printed. Needs root.
"""
import contextlib
import copy
import os
import pathlib
import random
import select
import shutil
import socket
import struct
import sys
import tempfile

if __name__ == "__main__":
    sys.dont_write_bytecode = True
    TESTS = pathlib.Path(__file__).resolve().parents[1]
    sys.path[:0] = [str(TESTS / name) for name in ("lib", "crash", "model", "fuzz")]

import msgpack

import netclaim as nc
import mprpc
import procs as procs_module
from lingering import lingering
from seeds import RECORDS
from walks import Walks

SOCKETS = ("query", "front", "manager")
STEPS = 60
MAX_CONNS = 12  # of the client's at a time
ANSWER_SECONDS = 5 * procs_module.STRETCH  # statd's, to others
# that clients may make statd take: as many messages as there may be connections, and what waits for them
MEMORY_BYTES = {"query": 64 << 20, "front": 96 << 20, "manager": 400 << 20}
# the same: of connections, and where a method takes some, of messages that are not complete
DESCRIPTORS = {"query": MAX_CONNS, "front": 17 * MAX_CONNS, "manager": 17 * MAX_CONNS}
CALLS = [method for method in RECORDS if not method.startswith(("device.", "netns."))]
ODD = (None, True, -1, 1 << 40, 1.5, "", "\0", "../..", "x" * 300, [], {}, [[]] * 20, {"a": {"b": {}}})


class Finding(AssertionError):
    """What must not be."""


# --- what it sends --------------------------------------------------------------------------------


class Chooser:
    """Steps by a seed. Each is a dictionary that JSON can hold."""

    def __init__(self, seed):
        self.random = random.Random(seed)

    def record(self, method):
        """Of the method's form, or nearly."""
        record = copy.deepcopy(RECORDS[method][0])
        for _ in range(self.random.choice((0, 0, 1, 3))):
            at = record
            while isinstance(at, dict) and at:
                key = self.random.choice(list(at))
                if not isinstance(at[key], dict) or self.random.random() < 0.5:
                    at[key] = copy.deepcopy(self.random.choice(ODD))
                    break
                at = at[key]
        return record

    def message(self):
        method = self.random.choice(CALLS)
        params = [self.record(method)] * self.random.choice((1, 1, 1, 0, 2, 3))
        kind = self.random.choice((0, 0, 0, 1, 2, 2, 3))
        ident = self.random.choice((1, 2, 2, 7, -1, 1 << 33))
        return {0: [0, ident, method, params], 1: [1, ident, None, RECORDS[method][1]], 2: [2, method, params],
                3: [self.random.choice(ODD)] * self.random.randrange(5)}[kind]

    def step(self):
        conn = f"k{self.random.randrange(MAX_CONNS)}"
        kind = self.random.choices(("say", "cut", "long", "ask", "leave"), (10, 3, 2, 1, 2))[0]
        if kind in ("say", "cut"):
            fds = self.random.choices(("null", "pipe", "lingering", "netns"), k=self.random.choice((0, 0, 0, 1, 2, 5)))
            messages = [self.message() for _ in range(self.random.choice((1, 1, 3)))]
            return {"do": kind, "name": conn, "messages": messages, "fds": fds}
        if kind == "long":
            return {"do": kind, "name": conn, "bytes": self.random.choice((1 << 16, 1 << 20, 14 << 20))}
        if kind == "ask":
            return {"do": kind, "name": conn, "times": self.random.choice((10, 1000, 20000))}
        return {"do": kind, "name": conn}


class Client:
    """The adversary's connections."""

    def __init__(self, path):
        self.path = path
        self.conns = {}
        self.others = []  # ends that nobody reads

    def conn(self, name):
        if name not in self.conns:
            conn = socket.socket(socket.AF_UNIX)
            conn.setblocking(False)
            with contextlib.suppress(OSError):
                conn.connect(str(self.path))
            self.conns[name] = conn
        return self.conns[name]

    def descriptor(self, kind):
        """An object with fileno() and close()."""
        if kind == "lingering":
            ours, other = lingering()
            self.others.append(other)
            return ours
        if kind == "pipe":
            reader, writer = os.pipe()
            os.close(reader)
            return os.fdopen(writer, "wb")
        return open({"null": os.devnull, "netns": "/proc/self/ns/net"}[kind], "rb")

    def send(self, name, data, fds=()):
        conn = self.conn(name)
        try:
            if fds:
                socket.send_fds(conn, [data], [fd.fileno() for fd in fds])
            else:
                conn.send(data)
        except BlockingIOError:
            pass  # it is full
        except OSError:  # it was ended
            self.do_leave({"name": name})

    def do_say(self, step):
        data = b"".join(map(msgpack.packb, step["messages"]))
        if step["do"] == "cut":
            data = data[:len(data) // 2]
        fds = [self.descriptor(kind) for kind in step["fds"]]
        if "lingering" not in step["fds"]:
            self.send(step["name"], data, fds)
            for fd in fds:
                fd.close()
            return
        # a close of the last one waits, but for a process that ends: so a child sends them
        self.conn(step["name"])
        reader, writer = os.pipe()
        child = os.fork()
        if child == 0:
            os.close(writer)
            os.read(reader, 1)
            self.send(step["name"], data, fds)
            os._exit(0)
        for fd in fds:
            fd.close()
        os.close(writer)
        os.close(reader)
        os.waitpid(child, 0)

    do_cut = do_say

    def do_long(self, step):
        """A message that is never completed."""
        self.send(step["name"], b"\x94\x00\x01\xa6status\x91\x81\xa1x\xdb" + struct.pack(">I", step["bytes"]))
        left = step["bytes"] - 1
        while left > 0 and step["name"] in self.conns:
            conn = self.conns[step["name"]]
            if not select.select([], [conn], [], 1)[1]:
                return  # statd reads no more
            try:
                left -= conn.send(bytes(min(left, 1 << 16)))
            except BlockingIOError:
                pass
            except OSError:  # it was ended
                self.do_leave(step)

    def do_ask(self, step):
        """For more than it reads."""
        self.send(step["name"], msgpack.packb([0, 1, "table.list", [{}]]) * step["times"])

    def do_leave(self, step):
        if conn := self.conns.pop(step["name"], None):
            conn.close()

    def close(self):
        for name in list(self.conns):
            self.do_leave({"name": name})
        for other in self.others:
            other.close()


# --- the node -------------------------------------------------------------------------------------


class Node:
    """statd with a prepared claim, and the client."""

    def __init__(self, kind):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="netclaim-", dir=procs_module.MEMORY))
        self.procs = procs_module.Processes(self.directory)
        self.kind = kind
        self.netclaim = nc.Netclaim(self.procs, self.directory)
        self.statd = self.netclaim.start_statd()
        self.manager = nc.MockManager(self.netclaim, "dummy", [nc.dedicated("dummy0"), nc.dedicated("dummy1")])
        self.netnsd = self.netclaim.start_netnsd()
        self.netnsd.wait_log(": ready$")  # from then on it ends well
        self.netclaim.wait_ready()
        front = mprpc.connect(self.netclaim.runtime_dir / "front.sock")
        claim = nc.Claim(self.netclaim, "victim", [nc.result("dummy0")])
        front.call("claim.prepare", claim.ref)
        front.close()
        self.netclaim.wait_status_written()
        self.rows = self.netclaim.rows()
        self.memory, self.descriptors = self.taken()
        self.client = Client(self.netclaim.runtime_dir / f"{kind}.sock")

    def taken(self):
        with open(f"/proc/{self.statd.pid}/status", encoding="ascii") as status:
            resident = next(int(line.split()[1]) << 10 for line in status if line.startswith("VmRSS"))
        return resident, len(os.listdir(f"/proc/{self.statd.pid}/fd"))

    def check(self):
        if not self.statd.running():
            raise Finding("statd has ended")
        try:
            peer = mprpc.connect(self.netclaim.runtime_dir / "query.sock")
            try:
                rows = peer.call("table.list", {"table": nc.ALLOCATIONS}, timeout=ANSWER_SECONDS)["allocations"]
            finally:
                peer.close()
        except (OSError, TimeoutError, mprpc.Error) as e:
            raise Finding(f"statd does not answer others: {e}") from e
        # a client of the others may unprepare it
        if self.kind == "query" and rows != self.rows:
            raise Finding(f"what is prepared has changed: {rows}")
        memory, descriptors = self.taken()
        # the sanitizer keeps up to 256 MiB that are freed, to find uses after that
        if memory > self.memory + MEMORY_BYTES[self.kind] and "asan" not in procs_module.BUILD.name:
            raise Finding(f"statd takes {memory - self.memory >> 20} MiB more")
        if descriptors > self.descriptors + DESCRIPTORS[self.kind] + 2:
            raise Finding(f"statd has {descriptors - self.descriptors} descriptors more")

    def do(self, step):
        getattr(self.client, f"do_{step['do']}")(step)
        self.check()

    def close(self, failed):
        self.client.close()
        self.manager.close()
        try:
            if not failed:
                self.procs.finish()
                return
            for process in self.procs.all:
                if process.running():
                    process.kill()
        finally:
            shutil.rmtree(self.directory)


def walk(kind, steps):
    """Returns the steps that were done, and what was found or None."""
    node, done, found = Node(kind), [], None
    try:
        for step in steps:
            done.append(step)
            node.do(step)
    except Finding as e:
        found = e
    except BaseException:
        node.close(failed=True)
        raise
    try:
        node.close(failed=found is not None)
    except AssertionError as e:  # it ended when the last step's answer was there
        found = Finding(e)
    return done, found


def random_steps(seed):
    chooser = Chooser(seed)
    return [chooser.step() for _ in range(STEPS)]


WALKS = Walks(__doc__, "socket", SOCKETS, walk, random_steps)

if __name__ == "__main__":
    sys.exit(WALKS.main())
