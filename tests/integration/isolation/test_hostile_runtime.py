# SPDX-License-Identifier: Apache-2.0
"""A container runtime that floods nrihookd with each kind of message that NRI has, and reads no answer. It is borne or
left, at bounded memory, and the next connection finds everything as it was."""
import itertools

import pytest

import nri_wire as wire
import pbmini as pb
from fake_runtime import pod
from fake_statd import Held
from nri_wire import RUN
from test_hostile_kubelet import most_memory
from test_nrihookd import node  # noqa: F401 (a fixture)
from test_starved import wait_asleep

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]

MAX_GROWTH = 8 << 10  # KiB
MAX_LOG = 1 << 20
STREAMS = range(1001, 1 << 31, 2)


def message(channel, stream, kind, data=b""):
    return wire.MUX_HEADER.pack(channel, wire.TTRPC_HEADER.size + len(data)) + wire.TTRPC_HEADER.pack(
        len(data), stream, kind, 0) + data


def requests(method, payloads=itertools.repeat(b""), streams=STREAMS):
    for stream, payload in zip(streams, payloads):
        yield message(wire.PLUGIN, stream, wire.REQUEST, pb.encode(wire.TTRPC_REQUEST, {
            "service": wire.SERVICE_PLUGIN, "method": method, "payload": payload, "timeout_nano": 2 * 10**9}))


def started(pods):
    return (pb.encode(wire.STATE_CHANGE, {"event": RUN, "pod": told}) for told in pods)


def listed(path):
    """40,000 sandboxes, in a list that never ends."""
    return (pb.encode(wire.SYNCHRONIZE, {"pods": [pod(f"{part}-{i}", path) for i in range(100)], "more": 1})
            for part in range(400))


def given(path, mounts):
    return pb.encode(wire.CREATE_CONTAINER, {"pod": pod("a", path), "container": {
        "id": "c" * 64, "mounts": [{"source": f"/{i}"} for i in range(mounts)]}})


ATTACKS = {
    "calls of nothing": lambda path: requests("Nothing"),
    "one stream for all calls": lambda path: requests("Shutdown", streams=itertools.repeat(1001)),
    "answers to nothing": lambda path: (message(channel, stream, wire.RESPONSE) for stream in STREAMS
                                        for channel in (wire.PLUGIN, wire.RUNTIME)),
    "configured again": lambda path: requests("Configure", itertools.repeat(pb.encode(
        wire.CONFIGURE, {"runtime_name": "containerd", "runtime_version": "1.7.27"}))),
    "pods": lambda path: requests("StateChange", started(pod(f"a{i}", path) for i in itertools.count())),
    "one pod again and again": lambda path: requests("StateChange", started(itertools.repeat(pod("a", path)))),
    "sandboxes of one pod": lambda path: requests("StateChange", started(
        pod(f"a{i}", path, uid="uid-a") for i in itertools.count())),
    "a list without an end": lambda path: requests("Synchronize", listed(path)),
    "lists": lambda path: requests("Synchronize", itertools.repeat(pb.encode(
        wire.SYNCHRONIZE, {"pods": [pod(f"a{i}", path) for i in range(100)]}))),
    "mounts": lambda path: requests("CreateContainer", itertools.repeat(given(path, 2000), 200)),
    "a message without an end": lambda path: itertools.chain(
        [wire.MUX_HEADER.pack(wire.PLUGIN, 1 << 24) + wire.TTRPC_HEADER.pack(4 << 20, 1001, wire.REQUEST, 0)],
        itertools.repeat(b"x" * 65536)),
    "a channel of nobody's": lambda path: itertools.repeat(wire.MUX_HEADER.pack(7, 65536) + b"x" * 65536),
    "empty frames": lambda path: itertools.repeat(wire.MUX_HEADER.pack(wire.PLUGIN, 0) * 1000),
}


@pytest.mark.parametrize("attack", ATTACKS)
def test_attack(node, attack):  # noqa: F811
    path, pid = node.netns.make("cni-1"), 0
    plugin = node.registered()
    attach, node.statd.attach = node.statd.attach, Held({"devices": 0})
    pid = node.process.pid
    memory = most_memory(pid)
    plugin.sock.settimeout(10)
    try:
        for chunk in itertools.islice(ATTACKS[attack](path), 2000):
            plugin.sock.sendall(chunk)
    except ConnectionError:
        pass  # nrihookd has had enough
    plugin.close()
    node.statd.attach.go.set()
    node.statd.attach = attach
    plugin = node.again()
    assert plugin.event(RUN, pod("b", path)) == (0, "")
    assert most_memory(pid) - memory < MAX_GROWTH
    assert len(node.process.log) < MAX_LOG
    wait_asleep(node.process)
