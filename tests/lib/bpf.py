# SPDX-License-Identifier: Apache-2.0
"""What a privileged pod may leave on its link: BPF programs, of two instructions that let every packet pass.

    python3 bpf.py xdp LINK generic|driver      by rtnetlink, as ip(8) does
    python3 bpf.py xdp-held LINK generic|driver by a BPF link, as long as standard input is open
    python3 bpf.py tcx LINK ingress|egress      tc's, without a qdisc
    python3 bpf.py tcx-held LINK ingress|egress by a BPF link, as long as standard input is open
    python3 bpf.py tcx-count LINK ingress|egress

Run inside the pod's namespace. A program stays when the process has ended."""
import ctypes
import errno
import os
import platform
import socket
import struct
import sys

SYS_BPF = {"x86_64": 321, "aarch64": 280}[platform.machine()]
PROG_LOAD, PROG_ATTACH, PROG_QUERY, LINK_CREATE = 5, 8, 16, 28
SCHED_CLS, XDP = 3, 6  # types of programs
ATTACH = {"ingress": 46, "egress": 47, "xdp": 37}
PASS = {SCHED_CLS: 0, XDP: 2}
XDP_FLAGS = {"generic": 2, "driver": 4}
RTM_SETLINK, NLM_F_REQUEST, NLM_F_ACK = 19, 1, 4
IFLA_XDP, IFLA_XDP_FD, IFLA_XDP_FLAGS = 43, 1, 3

_libc = ctypes.CDLL(None, use_errno=True)


def bpf(command, attr):
    """What the call returns, and attr after it."""
    attr = ctypes.create_string_buffer(attr, 128)
    result = _libc.syscall(SYS_BPF, command, attr, len(attr))
    if result < 0:
        raise OSError(ctypes.get_errno(), f"bpf({command}): {os.strerror(ctypes.get_errno())}")
    return result, attr.raw


def load(kind):
    """r0 = PASS; exit"""
    code = ctypes.create_string_buffer(struct.pack("=BBhi", 0xb7, 0, 0, PASS[kind]) + struct.pack("=BBhi", 0x95, 0, 0, 0))
    text = ctypes.create_string_buffer(b"GPL")
    return bpf(PROG_LOAD, struct.pack("=IIQQ", kind, 2, ctypes.addressof(code), ctypes.addressof(text)))[0]


def count_tcx(ifindex, direction):
    _, attr = bpf(PROG_QUERY, struct.pack("=II", ifindex, ATTACH[direction]))
    return struct.unpack_from("=I", attr, 24)[0]


def has_tcx():
    """From Linux 6.6 on."""
    try:
        count_tcx(socket.if_nametoindex("lo"), "ingress")
    except OSError as error:
        return error.errno != errno.EINVAL
    return True


def attach_xdp(ifindex, mode):
    xdp = struct.pack("=HHi", 8, IFLA_XDP_FD, load(XDP)) + struct.pack("=HHI", 8, IFLA_XDP_FLAGS, XDP_FLAGS[mode])
    body = struct.pack("=BBHiII", 0, 0, 0, ifindex, 0, 0) + struct.pack("=HH", 4 + len(xdp), 1 << 15 | IFLA_XDP) + xdp
    head = struct.pack("=IHHII", 16 + len(body), RTM_SETLINK, NLM_F_REQUEST | NLM_F_ACK, 1, 0)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as sock:
        sock.sendto(head + body, (0, 0))
        error, = struct.unpack_from("=i", sock.recv(4096), 16)
    if error:
        raise OSError(-error, os.strerror(-error))


def main(what, link, where):
    ifindex = socket.if_nametoindex(link)
    if what == "xdp":
        attach_xdp(ifindex, where)
    elif what in ("xdp-held", "tcx-held"):
        kind, attach, flags = (XDP, "xdp", XDP_FLAGS[where]) if what == "xdp-held" else (SCHED_CLS, where, 0)
        bpf(LINK_CREATE, struct.pack("=IIII", load(kind), ifindex, ATTACH[attach], flags))
        print("attached", flush=True)
        sys.stdin.read()
    elif what == "tcx-count":
        print(count_tcx(ifindex, where))
    else:
        bpf(PROG_ATTACH, struct.pack("=III", ifindex, load(SCHED_CLS), ATTACH[where]))


if __name__ == "__main__":
    main(*sys.argv[1:])
