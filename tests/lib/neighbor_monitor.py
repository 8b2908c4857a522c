# SPDX-License-Identifier: Apache-2.0
"""Follows the neighbor table of a namespace, as `ip monitor neigh` does: rtnetlink(7)."""

import contextlib
import ipaddress
import struct

import netlink_bytes as nl
from settling import NLM_F_DUMP

NEIGHBOR = struct.Struct("=BxxxiHBB")  # struct ndmsg: family, link, state, flags, type
NEWNEIGH, DELNEIGH, GETNEIGH = 28, 29, 30
RTMGRP_NEIGH = 4
NDA_DST, NDA_LLADDR = 1, 2
NUD_NOARP = 0x40  # as that of a multicast address


class NeighborMonitor(contextlib.AbstractContextManager):
    def __init__(self, namespace):
        self._macs, self._harm = {}, []  # the former by link and IP address
        self._events = nl.open_in(namespace, groups=RTMGRP_NEIGH)
        self._events.setblocking(False)
        with nl.open_in(namespace) as sock:
            request = nl.Message(GETNEIGH, nl.REQUEST | NLM_F_DUMP, 1, bytes(NEIGHBOR.size))
            sock.send(bytes(request))
            while True:
                for message in nl.messages(sock.recv(1 << 16)):
                    if message.type != NEWNEIGH:
                        return
                    self._note(message, is_of_program=False)

    def _note(self, message, is_of_program):
        _, link, state, _, _ = NEIGHBOR.unpack_from(message.body)
        attributes = nl.attributes(message.body[NEIGHBOR.size :])
        if state == NUD_NOARP or NDA_DST not in attributes:
            return
        address = str(ipaddress.ip_address(attributes[NDA_DST]))
        before = self._macs.pop((link, address), None)
        mac = attributes.get(NDA_LLADDR) if message.type == NEWNEIGH else None
        if mac:
            self._macs[link, address] = mac
        if before and (mac != before or is_of_program):
            what = "changed" if mac else "deleted or invalidated"
            self._harm.append(f"{address} {what} by {'a program' if is_of_program else 'Linux'}")

    def harm(self):
        """What has happened to entries with a MAC address, except Linux's steps between the
        states in which they keep it."""
        with contextlib.suppress(BlockingIOError):
            while True:
                datagram = self._events.recv(1 << 16)
                *_, requester = nl.HEADER.unpack_from(datagram)
                self._note(next(nl.messages(datagram)), is_of_program=requester != 0)
        return self._harm

    def known(self):
        """The addresses whose entries have a MAC address."""
        self.harm()
        return {address for _, address in self._macs}

    def __exit__(self, *_):
        self._events.close()
