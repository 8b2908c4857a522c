# SPDX-License-Identifier: Apache-2.0
"""What ethtool(8) reads and sets of a link, as the kernel has it (linux/ethtool.h): the same bytes both ways.

    before = ethtool.read_all("eth0")           {"ring": b"...", "features": b"...", ...}: what its driver has
    ethtool.write("eth0", "ring", before["ring"])
    ethtool.change("eth0", "ring", 4, 128)      one number of it

    python3 ethtool.py eth0 ring 4 128          the same, for a namespace
"""
import ctypes
import errno
import fcntl
import socket
import struct
import sys

SIOCETHTOOL = 0x8946
SIZE = 4096
# name -> commands that read and write it
COMMANDS = {"wol": (0x05, 0x06), "msglvl": (0x07, 0x08), "coalesce": (0x0e, 0x0f), "ring": (0x10, 0x11),
            "pause": (0x12, 0x13), "flags": (0x27, 0x28), "features": (0x3a, 0x3b), "channels": (0x3c, 0x3d),
            "eee": (0x44, 0x45), "fec": (0x50, 0x51)}
FEATURE_WORDS = 4  # 32 features each; more than there are


def _call(link, data):
    buffer = ctypes.create_string_buffer(data, SIZE)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, socket.NETLINK_ROUTE) as sock:
        fcntl.ioctl(sock, SIOCETHTOOL, struct.pack("16sQ16x", link.encode(), ctypes.addressof(buffer)))
    return buffer.raw


def read(link, what):
    """Without the command. Of features those that somebody wants, and could change: (mask, wanted) for each 32."""
    if what != "features":
        return _call(link, struct.pack("=I", COMMANDS[what][0]))[4:].rstrip(b"\0")
    answer = _call(link, struct.pack("=II", COMMANDS[what][0], FEATURE_WORDS))
    words = struct.unpack_from("=I", answer, 4)[0]
    blocks = [struct.unpack_from("=IIII", answer, 8 + 16 * n) for n in range(words)]
    return struct.pack("=I", words) + b"".join(struct.pack("=II", can, wanted & can) for can, wanted, _, _ in blocks)


def read_all(link):
    found = {}
    for what in COMMANDS:
        try:
            found[what] = read(link, what)
        except OSError as e:
            if e.errno not in (errno.EOPNOTSUPP, errno.EINVAL):
                raise
    return found


def write(link, what, data):
    _call(link, struct.pack("=I", COMMANDS[what][1]) + data)


def change(link, what, word, value):
    data = bytearray(read(link, what).ljust(4 * word + 4, b"\0"))
    struct.pack_into("=I", data, 4 * word, value)
    write(link, what, bytes(data))


if __name__ == "__main__":
    change(sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4]))
