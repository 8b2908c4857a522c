# SPDX-License-Identifier: Apache-2.0
"""The RPC of statd's sockets, spoken by Python's msgpack byte by byte: what is answered, what is
refused, and what ends a connection. Whatever a peer sends, the daemon lives on."""
import contextlib
import json
import os
import signal
import socket
import stat
import subprocess
import sys
import time

import msgpack
import pytest

import netclaim as nc
import mprpc
import procs as procs_module
from lingering import lingering

BIG = 64 << 10  # of query.sock
SO_PASSRIGHTS = 83  # include/uapi/asm-generic/socket.h


class Raw:
    """A connection without any manners."""

    def __init__(self, path):
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        self.socket.connect(str(path))
        self.socket.settimeout(procs_module.patient(10))
        self.unpacker = msgpack.Unpacker(raw=False)

    def send(self, data, fds=()):
        if fds:
            socket.send_fds(self.socket, [data], list(fds))
        else:
            self.socket.sendall(data)

    def receive(self):
        """The next message, or None at the end of the connection."""
        while True:
            for message in self.unpacker:
                return message
            try:
                data = self.socket.recv(65536)
            except ConnectionResetError:
                return None
            if not data:
                return None
            self.unpacker.feed(data)

    def request(self, ident, method, *params):
        self.send(msgpack.packb([0, ident, method, list(params)]))
        return self.receive()

    def close(self):
        self.socket.close()


@pytest.fixture
def netclaim(procs, rundir):
    netclaim = nc.Netclaim(procs, rundir)
    netclaim.statd = netclaim.start_statd()
    return netclaim


@pytest.fixture
def query(netclaim):
    raw = Raw(netclaim.runtime_dir / "query.sock")
    yield raw
    raw.close()


def test_request_and_answer(query):
    kind, ident, error, result = query.request(7, "status", {})
    assert (kind, ident, error) == (1, 7, None) and result["nodeName"] == nc.NODE


def test_params_may_be_left_out_and_unknown_fields_are_ignored(query):
    assert query.request(1, "status")[2] is None
    assert query.request(2, "status", {"from": "the future", "nested": [{"x": 1.5}]})[2] is None


def test_byte_by_byte_and_back_to_back(query):
    for byte in msgpack.packb([0, 1, "status", [{}]]):
        query.send(bytes([byte]))
    assert query.receive()[1] == 1
    query.send(b"".join(msgpack.packb([0, i, "pools", [{}]]) for i in range(50)))
    assert [query.receive()[1] for _ in range(50)] == list(range(50))


@pytest.mark.parametrize("params, words", [
    (({"table": 5},), ["table.list", "table", "text", "number"]),
    (({"table": "no-such"},), ["no-such", nc.DEVICES, nc.ALLOCATIONS]),
    (({}, {}, {}), ["one map"]),
    (("text",), ["map"]),
    (({"table": "x" * 64},), ["64 bytes", "63"]),
    (({"table": "a\0b"},), ["NUL"]),
])
def test_wrong_params_are_answered(query, params, words):
    _, _, error, result = query.request(1, "table.list", *params)
    assert result is None and error["code"] in ("invalid", "not_found")
    assert all(w in error["message"] for w in words), error
    assert query.request(2, "status", {})[2] is None, "the connection lives on"


@pytest.mark.parametrize("method", ["no.such.method", "claim.prepare", "manager.devices", ""])
def test_methods_of_other_sockets_are_not_there(query, method):
    assert query.request(1, method, {})[2]["code"] == "not_found"


def test_notifications_that_are_not_known_are_ignored(query):
    query.send(msgpack.packb([2, "front.ready", [{}]]))
    assert query.request(1, "status", {})[2] is None


@pytest.mark.parametrize("method", ["status", "pools", "table.list", "table.watch"])
def test_a_call_that_comes_as_a_notification(netclaim, query, method):
    query.send(msgpack.packb([2, method, [{}]]))
    assert query.receive() is None
    netclaim.statd.wait_log(f"dropping a connection.*{method}: is a call, and came as a notification")
    assert netclaim.status()["version"], "the daemon lives on"


@pytest.mark.parametrize("sock, method, params", [
    ("front.sock", "front.state", {"state": "registered"}), ("manager.sock", "manager.appeared", {"name": "dummy0"})])
def test_a_notification_that_comes_as_a_call(netclaim, sock, method, params):
    raw = Raw(netclaim.runtime_dir / sock)
    _, _, error, _ = raw.request(1, method, params)
    assert error["code"] == "invalid" and "is a notification, and came as a call" in error["message"]
    raw.close()


@pytest.mark.parametrize("data, words", [
    (b"\x05", "not MessagePack-RPC"),
    (b"GET / HTTP/1.1\r\n\r\n", "not MessagePack-RPC"),
    (msgpack.packb([3, 1, "status", [{}]]), "not MessagePack-RPC"),
    (msgpack.packb([0, 1, "status"]), "not MessagePack-RPC"),
    (msgpack.packb([0, -1, "status", [{}]]), "not MessagePack-RPC"),
    (msgpack.packb([0, 1 << 40, "status", [{}]]), "not MessagePack-RPC"),
    (msgpack.packb([0, 1, 5, [{}]]), "not MessagePack-RPC"),
    (msgpack.packb([1, 9, None, {}]), "never made"),
    (b"\xdd\x10\x00\x00\x00", "cannot fit"),
    (b"\xdf\x0f\xff\xff\xff", "cannot fit"),
    (b"\x94\x00\x01\xdb\xff\xff\xff\xff", "bytes"),
    (b"\x91" * 40, "nested"),
    (b"\xc1", "not MessagePack"),
    (b"\x94\x00\x01\xc4\x01x", "binary"),
    (b"\x94\x00\x01\xd4\x01x", "extension"),
    (msgpack.packb([0, 1, "status", [{5: 1}]]), "key is not a text"),
    (b"\x94\x00\x01\xa6status\x91\x82\xa1a\x01\xa1a\x02", "twice"),
    (b"\x94\x00\x01\xa6status\x91\x81\xa1a\xa1\xff", "UTF-8"),
])
def test_what_ends_a_connection(netclaim, query, data, words):
    query.send(data)
    assert query.receive() is None
    netclaim.statd.wait_log(f"dropping a connection.*{words}")
    assert netclaim.status()["version"], "the daemon lives on"


def test_a_claimed_size_costs_nothing(netclaim):
    before = memory_peak(netclaim.statd)
    for data in (b"\xdd\x00\xff\xff\xff", b"\xdf\x00\x7f\xff\xff", b"\xdb\x00\xff\xff\xff"):
        raw = Raw(netclaim.runtime_dir / "query.sock")
        raw.send(b"\x94\x00\x01\xa6status\x91" + data)
        raw.close()
    netclaim.status()
    assert memory_peak(netclaim.statd) - before < 4 << 20


def memory_peak(process):
    with open(f"/proc/{process.pid}/status", encoding="ascii") as status:
        return int(next(line for line in status if line.startswith("VmHWM")).split()[1]) << 10


def test_the_biggest_message(netclaim, query):
    filler = "x" * (BIG - 100)
    assert query.request(1, "status", {"filler": filler})[2] is None
    with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # it may be ended half way
        query.send(msgpack.packb([0, 2, "status", [{"filler": filler + "y" * 200}]]))
    assert query.receive() is None
    netclaim.statd.wait_log("at most 65536 bytes")


def kernel_refuses_descriptors():
    with socket.socket(socket.AF_UNIX) as tried:
        try:
            tried.setsockopt(socket.SOL_SOCKET, SO_PASSRIGHTS, 0)
        except OSError:
            return False
    return True


@pytest.mark.skipif(not kernel_refuses_descriptors(), reason="this kernel has no SO_PASSRIGHTS")
def test_descriptors_do_not_reach_a_socket_that_takes_none(query):
    with open(os.devnull, "rb") as null, pytest.raises(PermissionError):
        query.send(msgpack.packb([0, 1, "status", [{}]]), [null.fileno()])
    assert query.request(2, "status", {})[2] is None


def test_a_descriptor_whose_close_would_wait(netclaim):
    front = Raw(netclaim.runtime_dir / "front.sock")
    ours, other = lingering()
    with other:
        netclaim.statd.suspend()
        front.send(msgpack.packb([0, 1, "pod.attach", [{"podUID": "p", "sandboxID": "s", "podName": "p",
                                                        "podNamespace": "default"}]]), [ours.fileno()])
        ours.close()  # the one under way is the last
        netclaim.statd.resume()
        assert front.receive()[2]["code"]
        assert netclaim.status()["version"], "others are served"
    front.close()


def test_a_descriptor_that_is_not_read_any_more(netclaim):
    """Its connection is dropped for what came before."""
    front = Raw(netclaim.runtime_dir / "front.sock")
    ours, other = lingering()
    with other, open(os.devnull, "rb") as null:
        netclaim.statd.suspend()
        front.send(b"\x05", [null.fileno()])  # a read ends behind descriptors
        front.send(b"\x05", [ours.fileno()])
        ours.close()
        netclaim.statd.resume()
        assert front.receive() is None
        assert netclaim.status()["version"], "others are served"
    front.close()


def test_a_descriptor_behind_more_than_are_accepted(netclaim):
    """The kernel closes what is not received, in the process that does not receive it."""
    front = Raw(netclaim.runtime_dir / "front.sock")
    ours, other = lingering()
    with other, open(os.devnull, "rb") as null:
        netclaim.statd.suspend()
        front.send(b"\x94", [null.fileno()] * 252 + [ours.fileno()])
        ours.close()
        netclaim.statd.resume()
        assert front.receive() is None
        assert netclaim.status()["version"], "others are served"
    front.close()


def test_stray_descriptors_end_the_connection(netclaim):
    query = Raw(netclaim.runtime_dir / "front.sock")

    def strays():
        return [held for held in procs_module.paths_held_by(netclaim.statd.pid) if held == os.devnull]
    before = strays()
    with open(os.devnull, "rb") as null:
        query.send(msgpack.packb([0, 1, "front.hello", [{"role": "draplugind", "version": mprpc.VERSION}]]), [null.fileno()])
        query.receive()
        assert query.receive() is None
    netclaim.statd.wait_log("it sent descriptors that belong to no message")
    query.close()
    other = Raw(netclaim.runtime_dir / "front.sock")
    with open(os.devnull, "rb") as null:
        other.send(b"\x94", [null.fileno()] * 20)
        assert other.receive() is None
    other.close()
    procs_module.wait_for(lambda: strays() == before, what="the end of all stray descriptors")


def test_a_peer_that_does_not_read(netclaim, query):
    request = msgpack.packb([0, 1, "table.list", [{}]])
    query.socket.settimeout(0.2)
    sent = 0
    with pytest.raises((TimeoutError, BrokenPipeError, ConnectionResetError)):
        while sent < 1 << 30:
            query.send(request * 1000)
            sent += len(request) * 1000
    assert netclaim.status()["version"], "others are served meanwhile"


@pytest.fixture
def small_quarantine(monkeypatch):
    """The address sanitizer would keep 256 MiB of freed memory."""
    monkeypatch.setenv("ASAN_OPTIONS", "quarantine_size_mb=1", prepend=":")


@pytest.mark.usefixtures("small_quarantine")
@pytest.mark.parametrize("sock", ["query.sock", "front.sock"])
def test_short_answers_that_are_not_read(netclaim, sock):
    """Each takes more memory than its bytes."""
    before = memory_peak(netclaim.statd)
    raw = Raw(netclaim.runtime_dir / sock)
    with pytest.raises((BrokenPipeError, ConnectionResetError)):
        while True:
            raw.send(msgpack.packb([0, 1, "x", []]) * 10000)
    raw.close()
    netclaim.statd.wait_log("dropping a connection.*it does not read its messages")
    assert memory_peak(netclaim.statd) - before < 48 << 20  # a third of it without sanitizers


def test_lists_of_all_devices_may_wait(netclaim, query):
    """Two of a manager that has as many as it can; each is nearly 2 MB."""
    attributes = {f"text{i}": {"string": "x" * 60} for i in range(4)}
    manager = nc.MockManager(netclaim, "dummy", [{**nc.dedicated(f"dummy{i}"), "attributes": attributes} for i in range(4096)])
    query.send(msgpack.packb([0, 1, "table.list", [{}]]) + msgpack.packb([0, 2, "table.list", [{}]]))
    assert [len(query.receive()[3]["devices"]) for _ in range(2)] == [4096, 4096]
    manager.close()


def test_more_connections_than_a_socket_may_have(netclaim):
    raws = [Raw(netclaim.runtime_dir / "query.sock") for _ in range(70)]
    netclaim.statd.wait_log("refusing a connection.*limit of connections")
    assert raws[0].request(1, "status", {})[2] is None
    for raw in raws:
        raw.close()

    def serves_again():
        try:
            return netclaim.status()["version"]
        except mprpc.Error:
            return None
    procs_module.wait_for(serves_again, what="room for one more")


@pytest.mark.needs_root
@pytest.mark.parametrize("sock, method", [("query.sock", "status"), ("front.sock", "run.end")])
def test_a_user_leaves_room_for_others(netclaim, sock, method):
    os.chmod(netclaim.runtime_dir, 0o755)
    os.chmod(netclaim.runtime_dir / sock, 0o666)
    greedy = subprocess.Popen(
        [sys.executable, "-c", "import os,socket,sys\nos.setuid(64999)\nall=[socket.socket(socket.AF_UNIX) for _ in "
         "range(60)]\nfor s in all: s.connect(sys.argv[1])\nprint(1, flush=True)\nsys.stdin.read()",
         str(netclaim.runtime_dir / sock)], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert greedy.stdout.readline() == b"1\n"
    netclaim.statd.wait_log(f"refusing a connection socket={sock}.*uid=64999.*its user has reached the limit of connections")
    raws = [Raw(netclaim.runtime_dir / sock) for _ in range(40)]
    answers = [raw.request(1, method, {}) for raw in raws]
    assert all(answer[2] is None or answer[2]["code"] == "unavailable" for answer in answers), "not ready counts as an answer"
    for raw in raws:
        raw.close()
    greedy.communicate()


def test_a_role_is_not_taken_over(netclaim):
    """While its process lives."""
    first = netclaim.start_dummy()
    first.wait_log("serving")
    second = netclaim.start_dummy()
    second.wait_log(f"process {first.pid} already is this node's dmgr-dummy: stop one of them")
    assert next(peer["pid"] for peer in netclaim.status()["peers"] if peer["role"] == "dmgr-dummy") == first.pid
    first.kill()
    second.wait_log("serving")


@contextlib.contextmanager
def group(gid):
    os.setegid(gid)
    try:
        yield
    finally:
        os.setegid(0)


@pytest.mark.needs_root
def test_a_manager_takes_no_role_but_its_own(netclaim):
    """They are all root, and each has a group: the node's own /etc/group is not touched."""
    path = netclaim.directory / "group"
    path.write_text("root:x:0:\nnetclaim-dmgr-dummy:x:64711:\nnetclaim-dmgr-sriov:x:64712:\nnetclaim-netnsd:x:64713:\n")
    with_groups = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/group && exec "$@"', str(path))
    netclaim.statd.stop()
    netclaim.statd = netclaim.start_statd(via=with_groups)
    started_before = netclaim.start_dummy()
    started_before.wait_log("dmgr-dummy must run in group 64711, but this process runs in group 0: restart it")
    started_before.stop()
    for program in (netclaim.start_dummy(via=with_groups), netclaim.start_netnsd(via=with_groups)):
        program.wait_log("serving")
        program.stop()
    for socket_name, method, hello in (
            ("manager", "manager.hello", {"type": "netns", "version": mprpc.VERSION}),
            ("manager", "manager.hello", {"type": "dummy", "version": mprpc.VERSION}),
            ("front", "front.hello", {"role": "draplugind", "version": mprpc.VERSION})):
        with group(64712):
            raw = Raw(netclaim.runtime_dir / f"{socket_name}.sock")
        assert "this process runs in group 64712" in str(raw.request(1, method, hello)[2])
        raw.close()


def test_a_second_statd_leaves_the_first_its_sockets(netclaim):
    second = netclaim.procs.start("statd", "--config", netclaim.config_path, "--claims-dir", netclaim.claims_dir,
                               "--runtime-dir", netclaim.runtime_dir, "--user", nc.STATD_USER, name="second")
    assert second.wait_exit() == 1
    second.wait_log(f"cannot start.*process {netclaim.statd.pid} serves it")
    assert netclaim.status()["version"]


def test_a_hangup_ends_nobody(netclaim):
    os.kill(netclaim.statd.pid, signal.SIGHUP)
    netclaim.statd.wait_log("Hangup ignored")
    assert netclaim.status()["version"]


CONNECT_AS = """
import os, socket, sys
os.setgroups([int(sys.argv[2])]); os.setgid(64999); os.setuid(64999)
s = socket.socket(socket.AF_UNIX)
s.connect(sys.argv[1])
s.settimeout(10)
try:
    s.sendall(bytes.fromhex("9400 01a6 7374 6174 7573 9180".replace(" ", "")))
    print(len(s.recv(10)))
except (BrokenPipeError, ConnectionResetError):
    print(0)
"""


def connect_as(path, group):
    return subprocess.run([sys.executable, "-c", CONNECT_AS, str(path), str(group)], capture_output=True,
                          text=True, check=False)


@pytest.mark.needs_root
def test_who_may_connect(procs, rundir):
    """The socket's group lets a user as far as the socket; whether it may speak is its uid's matter."""
    netclaim = nc.Netclaim(procs, rundir)
    statd = netclaim.start_statd("--manager-group", "64801", "--front-group", "64802", "--query-group", "64803")
    for name, group in (("manager.sock", 64801), ("front.sock", 64802), ("query.sock", 64803)):
        path = netclaim.runtime_dir / name
        assert (stat.S_IMODE(path.stat().st_mode), path.stat().st_gid) == (0o660, group)
        assert "PermissionError" in connect_as(path, 64999).stderr
    assert connect_as(netclaim.runtime_dir / "query.sock", 64803).stdout == "10\n"
    assert connect_as(netclaim.runtime_dir / "manager.sock", 64801).stdout == "0\n"
    statd.wait_log("refusing a connection socket=manager.sock.*uid=64999")


ASK_AS = """
import json, msgpack, os, socket, sys
os.setgroups([int(sys.argv[2])]); os.setgid(int(sys.argv[3])); os.setuid(int(sys.argv[3]))
s = socket.socket(socket.AF_UNIX)
s.connect(sys.argv[1])
s.sendall(msgpack.packb([0, 1, sys.argv[4], [json.loads(sys.argv[5])]]))
print((msgpack.unpackb(s.recv(65536))[2] or {}).get("message"))
"""
CLAIM = {"namespace": "default", "name": "c", "uid": "u"}
POD = {"podUID": "u", "sandboxID": "s"}


@pytest.mark.needs_root
@pytest.mark.parametrize("own, other, method, params", [
    ("nrihookd", "draplugind", "claim.unprepare", CLAIM), ("nrihookd", "draplugind", "claim.prepare", CLAIM),
    ("draplugind", "nrihookd", "pod.detach", POD)])
def test_one_front_cannot_take_the_place_of_the_other(netclaim, own, other, method, params):
    """Nor call what is the other's to call."""
    netclaim.leave_nrihookd()
    statd_group = nc.STATD_USER.split(":")[1]
    uid = {"draplugind": procs_module.DRA_USER, "nrihookd": procs_module.NRI_USER}[own].split(":")[0]

    def ask(asked, about):
        return subprocess.run([sys.executable, "-c", ASK_AS, netclaim.runtime_dir / "front.sock", statd_group, uid, asked,
                               json.dumps(about)], capture_output=True, text=True, check=True).stdout.strip()
    refusal = f"{other} has another user than {uid}: set it with --{other}-user of statd"
    assert ask("front.hello", {"role": other, "version": mprpc.VERSION}) == refusal
    assert ask(method, params) == refusal
    assert ask("front.hello", {"role": own, "version": mprpc.VERSION}) == "None"


def test_only_managers_that_are_enabled(netclaim):
    manager = Raw(netclaim.runtime_dir / "manager.sock")
    for kind, word in (("vdpa", "no manager"), ("sr-iov", "not enabled")):
        _, _, error, _ = manager.request(1, "manager.hello", {"type": kind, "version": mprpc.VERSION})
        assert word in error["message"]
    _, _, error, _ = manager.request(1, "manager.devices", {"devices": []})
    assert "manager.hello first" in error["message"]
    manager.close()


def test_work_before_statd_is_ready(netclaim):
    front = Raw(netclaim.runtime_dir / "front.sock")
    _, _, error, _ = front.request(1, "claim.prepare", {"namespace": "default", "name": "c", "uid": "u"})
    assert error["code"] == "unavailable" and "statctl status" in error["message"]
    front.close()


@pytest.mark.parametrize("ref, word", [
    ({"namespace": "../x", "name": "c", "uid": "u"}, "namespace"),
    ({"namespace": "default", "name": "a/b", "uid": "u"}, "name"),
    ({"namespace": "default", "name": "c", "uid": "../../etc"}, "uid"),
    ({"namespace": "default", "name": "c"}, "uid: is required"),
    ({"namespace": "default", "name": "", "uid": "u"}, "name: must not be empty"),
])
def test_names_of_claims_are_checked(netclaim, ref, word):
    front = Raw(netclaim.runtime_dir / "front.sock")
    _, _, error, _ = front.request(1, "claim.prepare", ref)
    assert error["code"] == "invalid" and word in error["message"]
    front.close()


@pytest.mark.needs_root
@pytest.mark.parametrize("program, socket_name, more", [
    ("draplugind", "front.sock", ["--kubelet-dir", "."]),
    ("nrihookd", "front.sock", []),
    ("netnsd", "manager.sock", []),
    ("dmgr-dummy", "manager.sock", []),
    ("dmgr-sriov", "manager.sock", []),
])
def test_who_may_be_statd(procs, rundir, program, socket_name, more):
    """A daemon accepts a statd of the user that its options name, and no other."""
    os.chmod(rundir, 0o777)
    listener = subprocess.Popen(  # listens as another user, as a statd that was not started as root does
        [sys.executable, "-c", "import os,socket,sys\nos.setgid(64999)\nos.setuid(64999)\ns=socket.socket("
         "socket.AF_UNIX)\ns.bind(sys.argv[1])\nos.chmod(sys.argv[1], 0o777)\ns.listen()\nprint(1, flush=True)\nwhile 1:"
         "\n c=s.accept()[0]\n print(len(c.recv(1)), flush=True)", str(rundir / socket_name)], stdout=subprocess.PIPE)
    try:
        assert listener.stdout.readline() == b"1\n"
        args = [str(rundir) if a == "." else a for a in more]
        stranger = procs.start(program, "--runtime-dir", rundir, *args, name=f"{program}-1")
        stranger.wait_log("is served by user 64999, which is not trusted")
        assert listener.stdout.readline() == b"0\n", "it hung up without a word"
        stranger.stop()
        procs.start(program, "--runtime-dir", rundir, "--statd-user", "64999:64999", *args, name=f"{program}-2")
        procs_module.wait_for(lambda: listener.stdout.readline() == b"1\n", what="its hello")
    finally:
        listener.kill()
        listener.wait()
        listener.stdout.close()


@pytest.mark.needs_root
@pytest.mark.parametrize("program, socket_name", [("netnsd", "manager.sock"), ("dmgr-dummy", "manager.sock"),
                                                  ("nrihookd", "front.sock")])
def test_root_is_not_statd(procs, rundir, program, socket_name):
    """As a manager that was taken over is: it has that user, too."""
    with socket.socket(socket.AF_UNIX) as listening:
        listening.bind(str(rundir / socket_name))
        os.chmod(rundir / socket_name, 0o666)
        listening.listen()
        procs.start(program, "--runtime-dir", rundir).wait_log("is served by user 0, which is not trusted")


@pytest.mark.needs_root
@pytest.mark.parametrize("until", ["accepted", "greeted"])
def test_a_statd_that_drops_each_connection_is_called_less_and_less_often(procs, rundir, until):
    """Whatever it is dropped for, at once or after its hello."""
    with socket.socket(socket.AF_UNIX) as listening:
        listening.bind(str(rundir / "manager.sock"))
        procs_module.listen_as_statd(listening)
        listening.settimeout(procs_module.patient(10))
        procs.start(procs.build / "dmgr-dummy", "--runtime-dir", rundir, name="dmgr-dummy")
        accepted, dropped = [], []
        for _ in range(8):
            conn, _ = listening.accept()
            accepted.append(time.monotonic())
            with conn:
                if until == "greeted":
                    conn.settimeout(procs_module.patient(10))
                    assert b"manager.hello" in conn.recv(4096)
                dropped.append(time.monotonic())  # or a moment later
    waited = [begin - end for begin, end in zip(accepted[1:], dropped)]
    slack = 0.003  # a timer runs from when its loop woke up
    assert all(pause > at_least / 1000 - slack for pause, at_least in zip(waited, (5, 10, 20, 40, 80, 160, 320))), waited
