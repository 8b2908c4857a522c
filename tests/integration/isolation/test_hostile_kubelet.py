# SPDX-License-Identifier: Apache-2.0
"""A client of draplugind's endpoint that floods it with HTTP/2, by Python's hyperframe. It is disconnected or borne; the
kubelet on its own connection is served meanwhile, and neither memory nor descriptors are left with the other."""
import itertools
import pathlib
import re
import socket
import struct

import pytest
from hpack import Encoder
from hyperframe import frame as http2

import pbmini
from kubelet import CLAIMS_REQUEST, claim, dra_path
from procs import BUILD, wait_for
from test_draplugind import C1, UID, Held, count_fds, node  # noqa: F401 (a fixture)
from test_starved import wait_asleep

pytestmark = pytest.mark.slow

MAX_GROWTH = 4 << 10  # KiB
MAX_GROWTH_OF_MESSAGES = 32 << 10  # four unfinished ones of 4 MiB, and what decoding one takes
CHUNKS = 3000
GREETING = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2.SettingsFrame(0).serialize()
STREAMS = range(1, 1 << 31, 2)


def frame(kind, stream, *flags, **fields):
    made = kind(stream, **fields)
    for flag in flags:
        made.flags.add(flag)
    return made.serialize()


def headers(*more):
    return Encoder().encode([(":method", "POST"), (":scheme", "http"), (":path", dra_path("v1", "NodePrepareResources")),
                             (":authority", "localhost"), ("content-type", "application/grpc"), *more])


def opened(stream, block=headers()):
    return frame(http2.HeadersFrame, stream, "END_HEADERS", data=block)


def reset(stream):
    return frame(http2.RstStreamFrame, stream, error_code=8)


def call(stream, claims, times=1):
    """A prepare of these claims, named so many times."""
    message = pbmini.encode(CLAIMS_REQUEST, {"claims": claims}) * times
    message = struct.pack(">BI", 0, len(message)) + message
    parts = [message[at:at + 16384] for at in range(0, len(message), 16384)]
    return opened(stream) + b"".join(frame(http2.DataFrame, stream, data=part) for part in parts[:-1]) + frame(
        http2.DataFrame, stream, "END_STREAM", data=parts[-1])


def endless(*frames, first=b""):
    return itertools.chain([first], itertools.repeat(b"".join(frames) * 100))


SAME = [claim("default", f"c{i}", f"{i}") for i in range(100)]
BOMB = headers(("x", "y" * 3900)) + b"\xbe" * 8000  # the table's last entry, again and again
ATTACKS = {
    "settings": endless(frame(http2.SettingsFrame, 0, settings={1: 0, 4: 1}), frame(http2.SettingsFrame, 0, settings={1: 1 << 31})),
    "ping": endless(frame(http2.PingFrame, 0, opaque_data=b"12345678")),
    "unknown frames": endless(b"\0\0\x08\x77\0\0\0\0\0" + b"12345678"),
    "goaway": endless(frame(http2.GoAwayFrame, 0)),
    "rapid reset": (opened(stream) + reset(stream) for stream in STREAMS),
    "claims that are given up": (call(stream, SAME) + reset(stream) for stream in STREAMS),
    "headers without an end": endless(frame(http2.ContinuationFrame, 1, data=headers(("x", "y" * 99))),
                                      first=frame(http2.HeadersFrame, 1, data=headers())),
    "headers that expand": (opened(stream, BOMB) for stream in STREAMS),
    "streams without an end": (opened(stream) for stream in STREAMS),
    "the last stream": itertools.chain([opened(STREAMS[-1])], (opened(stream) for stream in STREAMS)),
    "no window for answers": itertools.chain([frame(http2.SettingsFrame, 0, settings={4: 0})],
                                             (call(stream, [C1]) for stream in STREAMS)),
    "window beyond its limit": endless(frame(http2.WindowUpdateFrame, 0, window_increment=0x7fffffff)),
    "data without an end": endless(frame(http2.DataFrame, 1, data=b""), first=opened(1)),
    "messages without an end": (opened(stream) + frame(http2.DataFrame, stream, data=b"\0\0\x40\0\0" + b"x" * 16000) * 60
                                for stream in STREAMS),
    "half a frame": [opened(1)[:-3]],
    "one message of many claims": [call(1, [C1], 5000)],
}


def most_memory(pid):
    """In KiB; a sanitizer's is its own."""
    return 0 if "asan" in BUILD.name else int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1])


@pytest.mark.parametrize("attack", ATTACKS)
def test_attack(node, attack):  # noqa: F811
    kubelet, pid = node.registered(), node.process.pid
    kubelet.prepare([C1])
    held = Held({"devices": []})
    node.statd.prepare = lambda ref, answer=node.statd.prepare: answer(ref) if ref["uid"] == UID else held(ref)
    memory, descriptors = most_memory(pid), count_fds(node.process)
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(str(node.dra_socket))
        client.settimeout(10)
        try:
            client.sendall(GREETING)
            for number, chunk in enumerate(itertools.islice(ATTACKS[attack], CHUNKS)):
                client.sendall(chunk)
                if number % 1000 == 0:
                    assert "error" not in kubelet.prepare([C1], timeout=5)[UID]
        except ConnectionError:
            pass  # it got GOAWAY
        assert "error" not in kubelet.prepare([C1], timeout=5)[UID]
        wait_asleep(node.process)
    assert most_memory(pid) - memory < (MAX_GROWTH_OF_MESSAGES if "message" in attack else MAX_GROWTH)
    held.go.set()
    wait_for(lambda: count_fds(node.process) <= descriptors, what="its connection being closed")
