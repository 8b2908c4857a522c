# SPDX-License-Identifier: Apache-2.0
"""Ethernet frames, built by hand, so that a test can send what no network stack would."""

import ipaddress
import socket
import struct

BROADCAST = "ff:ff:ff:ff:ff:ff"
IPV4, ARP, IPV6 = 0x0800, 0x0806, 0x86DD
ALL_PROTOCOLS = 3
SOL_PACKET, PACKET_QDISC_BYPASS = 263, 20


def mac_bytes(text):
    return bytes.fromhex(text.replace(":", ""))


def packed(address):
    return ipaddress.ip_address(address).packed


def ethernet(source, kind, payload, to=BROADCAST):
    return mac_bytes(to) + mac_bytes(source) + struct.pack("!H", kind) + payload


def ip(source, destination, protocol, payload, options=b"", fragment=0):
    """Returns the Ethernet type and the packet."""
    ends = packed(source) + packed(destination)
    if ":" in source:
        return IPV6, struct.pack("!IHBB", 6 << 28, len(payload), protocol, 255) + ends + payload
    size = 20 + len(options)
    start = struct.pack(
        "!BxHHHBB", 0x40 + size // 4, size + len(payload), 1, fragment, 64, protocol
    )
    total = sum(struct.unpack(f"!{size // 2 - 1}H", start + ends + options))
    return IPV4, start + struct.pack("!H", -total % 0xFFFF) + ends + options + payload


def ports(source, destination, data=bytes(16)):
    """The header of UDP without a checksum. TCP and SCTP have their ports at the same place."""
    return struct.pack("!HHHH", source, destination, 8 + len(data), 0) + data


def arp_request(mac, address, wanted):
    head = struct.pack("!HHBBH", 1, IPV4, 6, 4, 1)
    return ARP, head + mac_bytes(mac) + packed(address) + bytes(6) + packed(wanted)


def arp_reply(mac, address):
    return ARP, struct.pack("!HHBBH", 1, IPV4, 6, 4, 2) + mac_bytes(mac) + packed(address) + bytes(
        10
    )


def discovery(kind, target, mac=None):
    """A neighbor solicitation (135) or advertisement (136)."""
    option = bytes([kind - 134, 1]) + mac_bytes(mac) if mac else b""
    return bytes([kind]) + bytes(7) + packed(target) + option


def packet_socket(namespace, link, bypass=False):
    """Sends by this link, and receives all its frames."""
    with namespace.entered():
        made = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        made.setsockopt(SOL_PACKET, PACKET_QDISC_BYPASS, int(bypass))
        made.bind((link, ALL_PROTOCOLS))
    made.settimeout(20)
    return made
