# SPDX-License-Identifier: Apache-2.0
"""netkit devices, and what the kernel says of an adapter's leased receive queues: netlink by hand, since this machine's
ip(8) and libraries are older than both. Numbers: include/uapi/linux/{if_link,netdev}.h."""
import errno
import socket
import struct

GENERIC, ROUTE = 16, 0
REQUEST, ACK, DUMP, CREATE = 0x1, 0x4, 0x300, 0x600
ERROR, DONE = 2, 3
RTM_NEWLINK = 16
IFNAME, LINKINFO, NET_NS_FD, NUM_RX_QUEUES = 3, 18, 28, 32
INFO_KIND, INFO_DATA = 1, 2
NETKIT_PEER_INFO, NETKIT_MODE, NETKIT_PAIRING = 1, 5, 10
GETFAMILY, FAMILY_ID, FAMILY_NAME = 3, 1, 2
QUEUE_GET = 10
QUEUE_ID, QUEUE_IFINDEX, QUEUE_TYPE, QUEUE_LEASE = 1, 2, 3, 8
LEASE_QUEUE, LEASE_NETNS_ID = 2, 3
GETNSID, NSID, NSID_FD = 90, 1, 3


def attribute(number, value):
    if isinstance(value, int):
        value = struct.pack("=I", value)
    elif isinstance(value, str):
        value = value.encode() + b"\0"
    return struct.pack("=HH", 4 + len(value), number) + value + bytes(-len(value) % 4)


def attributes(data):
    found = {}
    while len(data) >= 4:
        length, number = struct.unpack_from("=HH", data)
        found[number & 0x3fff] = data[4:length]
        data = data[(length + 3) & ~3:]
    return found


def ask(protocol, message_type, flags, body):
    """The bodies of the answers."""
    answers = []
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol) as s:
        s.send(struct.pack("=IHHII", 16 + len(body), message_type, flags | REQUEST, 1, 0) + body)
        while True:
            data = s.recv(1 << 16)
            while data:
                length, kind = struct.unpack_from("=IH", data)
                if kind == ERROR and struct.unpack_from("=i", data, 16)[0]:
                    number = -struct.unpack_from("=i", data, 16)[0]
                    raise OSError(number, errno.errorcode.get(number))
                if kind in (ERROR, DONE):
                    return answers
                answers.append(data[16:length])
                data = data[(length + 3) & ~3:]


def make_netkit(name, netns, queues, host_name=None):
    """A netkit device in the pod, with room for queues - 1 leases; host_name: the other end of a pair on the host, which
    leases none. Without one the device has a single end."""
    pod = open(netns, "rb")  # pylint: disable=consider-using-with # closed below
    inside = attribute(IFNAME, name) + attribute(NUM_RX_QUEUES, queues) + attribute(NET_NS_FD, pod.fileno())
    if host_name:
        options = attribute(NETKIT_MODE, 0) + attribute(NETKIT_PEER_INFO, bytes(16) + inside)
        link = attribute(IFNAME, host_name) + attribute(NUM_RX_QUEUES, queues)
    else:
        options = attribute(NETKIT_MODE, 0) + attribute(NETKIT_PAIRING, 1)
        link = inside
    info = attribute(INFO_KIND, "netkit") + attribute(INFO_DATA, options)
    with pod:
        ask(ROUTE, RTM_NEWLINK, ACK | CREATE, bytes(16) + link + attribute(LINKINFO, info))


def netns_id(fd):
    """The number that this network namespace has for another; -1: none."""
    answer, = ask(ROUTE, GETNSID, ACK, bytes(4) + attribute(NSID_FD, fd))
    return struct.unpack("=i", attributes(answer[4:])[NSID])[0]


def leases(name, what=LEASE_QUEUE):
    """Receive queue of this interface -> the queue of the interface that has leased it, or the number of its network
    namespace."""
    family, = ask(GENERIC, 16, ACK, struct.pack("=BBH", GETFAMILY, 1, 0) + attribute(FAMILY_NAME, "netdev"))
    family = struct.unpack("=H", attributes(family[4:])[FAMILY_ID])[0]
    found = {}
    for answer in ask(GENERIC, family, DUMP, struct.pack("=BBH", QUEUE_GET, 1, 0) +
                      attribute(QUEUE_IFINDEX, socket.if_nametoindex(name))):
        queue = attributes(answer[4:])
        if QUEUE_LEASE in queue and queue[QUEUE_TYPE] == bytes(4):
            lease = attributes(queue[QUEUE_LEASE])
            value = lease[what] if what != LEASE_QUEUE else attributes(lease[LEASE_QUEUE])[QUEUE_ID]
            found[struct.unpack("=I", queue[QUEUE_ID])[0]] = struct.unpack("=I", value)[0]
    return found
