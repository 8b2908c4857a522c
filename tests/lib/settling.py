# SPDX-License-Identifier: Apache-2.0
"""Waits for the work that the kernel still has to do when ip(8) has returned.

A link that has got its carrier drops all packets until a worker of the kernel has seen that
(net/core/link_watch.c). An IPv6 address receives nothing until another worker has added its local
route, also with `nodad`. On a busy machine, both can be later than the next step of a test.
"""

import contextlib
import pathlib

import netlink_bytes as nl
from procs import wait_for

IFF_LOWER_UP = 0x10000
OPERSTATE_UP = nl.attribute(16, bytes([6]))  # IFLA_OPERSTATE: IF_OPER_UP
IFA_F_NODAD = 0x02
RTF_LOCAL = 0x80000000
NLM_F_DUMP = 0x300


def _links_not_in_service(sock):
    """The indexes of the links that are up, but lack a carrier or the operational state UP."""
    sock.send(bytes(nl.Message(nl.GETLINK, nl.REQUEST | NLM_F_DUMP, 1, bytes(nl.LINK.size))))
    found = set()
    while True:
        for message in nl.messages(sock.recv(1 << 16)):
            if message.type != nl.NEWLINK:
                return found
            _, _, index, flags, _ = nl.LINK.unpack_from(message.body)
            if flags & nl.IFF_UP and not (flags & IFF_LOWER_UP and OPERSTATE_UP in message.body):
                found.add(index)


def settle_links(namespace):
    """A request for one link makes the kernel update its state; a request for all does not."""
    with nl.open_in(namespace) as sock:
        indexes = _links_not_in_service(sock)
        while indexes:
            for index in indexes:
                nl.get_link(sock, index)
            asked, indexes = indexes, _links_not_in_service(sock)
            if indexes >= asked:  # otherwise a port may just have given its bridge a carrier
                return


def _rows(name):
    with contextlib.suppress(FileNotFoundError):  # a kernel without IPv6
        text = pathlib.Path("/proc/thread-self/net", name).read_text(errors="replace")
        return [line.split() for line in text.splitlines()]
    return []


def _addresses_without_a_route(namespace):
    with nl.entered(namespace):
        addresses, routes = _rows("if_inet6"), _rows("ipv6_route")
    wanted = {row[0] for row in addresses if int(row[4], 16) & IFA_F_NODAD}
    return wanted - {row[0] for row in routes if int(row[8], 16) & RTF_LOCAL}


def settle(namespace, commands):
    """Waits for the effects of commands of ip(8) that have just run. commands: their text."""
    words = commands.split()
    if "up" in words or "master" in words:
        settle_links(namespace)
    if "nodad" in words:
        wait_for(
            lambda: not _addresses_without_a_route(namespace),
            what=lambda: f"the local routes of {_addresses_without_a_route(namespace)}",
        )
