# SPDX-License-Identifier: Apache-2.0
"""UDP sockets in network namespaces."""

import json
import socket
import struct

from procs import patient

IP_PKTINFO = 8


def udp_socket(namespace, family=0, address="", port=0):
    """family: 0 for IPv4, 1 for IPv6."""
    with namespace.entered():
        made = socket.socket((socket.AF_INET, socket.AF_INET6)[family], socket.SOCK_DGRAM)
    made.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    made.settimeout(patient(5))
    made.bind((address, port))
    return made


def answer_source(caller, server, address, answer=b"!"):
    """The server leaves the source of its answer to the kernel. Returns the one that arrives."""
    caller.sendto(b"?", (address, server.getsockname()[1]))
    server.sendto(answer, server.recvfrom(1)[1])
    received, (source, *_) = caller.recvfrom(len(answer))
    assert received == answer
    return source


def call_from_many(namespace, server, address, count):
    """The server receives one request each from so many addresses of 198.18.0.0/15."""
    to = address, server.getsockname()[1]
    with udp_socket(namespace) as crowd:
        crowd.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
        for number in range(count):
            source = struct.pack("!III", 0, 0xC6120000 + number, 0)
            crowd.sendmsg([b"?"], [(socket.SOL_IP, IP_PKTINFO, source)], 0, to)
            server.recv(1)


def flows_of(pod):
    """The name of each of netclaim's sets -> its keys -> the seconds until they expire."""
    listing = json.loads(pod.run("nft", "-j", "list table inet netclaim"))["nftables"]
    return {
        found["name"]: {
            tuple(each["elem"]["val"]["concat"]): each["elem"].get("expires", 0)
            for each in found.get("elem", ())
        }
        for found in (item["set"] for item in listing if "set" in item)
    }
