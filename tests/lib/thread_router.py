# SPDX-License-Identifier: Apache-2.0
"""The router advertisement of a Thread border router."""

import socket
import struct

from world import UPLINK


def advertise_thread(border_router):
    """A prefix for the LAN (RFC 4861, 4.6.2), a route (RFC 4191, 2.3), and no default route."""
    lan, thread = (socket.inet_pton(socket.AF_INET6, text) for text in ("fd11:1::", "fd11:22::"))
    message = struct.pack("!B15x", 134)
    message += struct.pack("!BBBBII4x16s", 3, 4, 64, 0xC0, 1800, 1800, lan)
    message += struct.pack("!BBBxI16s", 24, 3, 64, 1800, thread)
    with border_router.entered(), socket.socket(socket.AF_INET6, socket.SOCK_RAW, 58) as sender:
        sender.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        sender.sendto(message, ("ff02::1", 0, 0, socket.if_nametoindex(UPLINK)))
