# SPDX-License-Identifier: Apache-2.0
"""Each kind of frame that antiSpoofing passes, and each that it drops."""

import contextlib
import struct

from frames import arp_reply, arp_request, discovery, ethernet, ip, packet_socket, ports

OTHER_MAC = "02:00:00:00:00:99"
ALL, ALL6 = "255.255.255.255", "ff02::1"
ICMP, TCP, UDP, FRAGMENT, ICMP6, OPTIONS6, EXPERIMENT = 1, 6, 17, 44, 58, 60, 0x88B5
ADVERTISEMENT = bytes([134]) + bytes(15)


def behind(kind, payload, fragment=0):
    """The payload behind an extension header of IPv6."""
    return struct.pack("!BxH4x", kind, fragment) + payload


def honest(mac, own, own6):
    return {
        "tcp": ip(own, ALL, TCP, ports(67, 68)),
        "udp": ip(own, ALL, UDP, ports(5000, 53)),
        "later fragment": ip(own, ALL, UDP, ports(67, 68), fragment=100),
        "echo": ip(own, ALL, ICMP, bytes([8]) + bytes(7)),
        "echo behind options": ip(own, ALL, ICMP, bytes([8]) + bytes(7), options=bytes([1] * 40)),
        "later fragment of an echo": ip(own, ALL, ICMP, bytes([5]) + bytes(7), fragment=100),
        "dhcp discover": ip("0.0.0.0", ALL, UDP, ports(68, 67)),
        "arp": arp_reply(mac, own),
        "arp probe": arp_reply(mac, "0.0.0.0"),
        "udp6": ip(own6, ALL6, UDP, ports(546, 547)),
        "fragment6": ip(own6, ALL6, FRAGMENT, behind(UDP, ports(5000, 53), 1)),
        "echo6": ip(own6, ALL6, ICMP6, bytes([128]) + bytes(7)),
        "advertisement": ip(own6, ALL6, ICMP6, discovery(136, own6, mac)),
        "solicitation": ip(own6, ALL6, ICMP6, discovery(135, "fd00:8::6", mac)),
        "dad": ip("::", ALL6, ICMP6, discovery(135, own6)),
        "mld": ip("::", "ff02::16", 0, behind(ICMP6, bytes([143]) + bytes(7))),
        "other protocol": (EXPERIMENT, b"honest"),
    }


def forged(mac, own, own6, other, other6):
    kind, foreign = ip(other, ALL, UDP, ports(5000, 53))
    return {
        "source": (kind, foreign),
        "source of tcp": ip(other, ALL, TCP, ports(5000, 80)),
        "no source": ip("0.0.0.0", ALL, UDP, ports(5000, 53)),
        "dhcp offer": ip(own, ALL, UDP, ports(67, 68)),
        "dhcp offer from another port": ip(own, ALL, UDP, ports(5000, 68)),
        "dhcp offer behind options": ip(own, ALL, UDP, ports(67, 68), options=bytes([1] * 4)),
        "source of an echo": ip(other, ALL, ICMP, bytes([8]) + bytes(7)),
        "router4": ip(own, ALL, ICMP, bytes([9]) + bytes(15)),
        "redirect4": ip(own, ALL, ICMP, bytes([5]) + bytes(35)),
        "redirect4 behind options": ip(own, ALL, ICMP, bytes([5] * 36), options=bytes([1] * 4)),
        "arp address": arp_reply(mac, other),
        "arp mac": arp_reply(OTHER_MAC, own),
        "vlan tag": (0x8100, struct.pack("!HH", 0, kind) + foreign),
        "snap": (len(foreign) + 8, bytes.fromhex("aaaa030000000800") + foreign),
        "lacp": (0x8809, bytes(110)),
        "source6": ip(other6, ALL6, UDP, ports(5000, 53)),
        "link-local": ip("fe80::1", ALL6, UDP, ports(5000, 53)),
        "no source6": ip("::", ALL6, UDP, ports(5000, 53)),
        "dhcpv6 reply": ip(own6, ALL6, UDP, ports(547, 546)),
        "router": ip(own6, ALL6, ICMP6, ADVERTISEMENT),
        "router behind options": ip(own6, ALL6, OPTIONS6, behind(ICMP6, ADVERTISEMENT)),
        "router behind hop options": ip(own6, ALL6, 0, behind(ICMP6, ADVERTISEMENT)),
        "router in a fragment": ip(own6, ALL6, FRAGMENT, behind(ICMP6, ADVERTISEMENT)),
        "redirect": ip(own6, ALL6, ICMP6, bytes([137]) + bytes(39)),
        "target": ip(own6, ALL6, ICMP6, discovery(136, other6, mac)),
        "target's mac": ip(own6, ALL6, ICMP6, discovery(136, own6, OTHER_MAC)),
        "solicitor's mac": ip(own6, ALL6, ICMP6, discovery(135, other6, OTHER_MAC)),
        "dad": ip("::", ALL6, ICMP6, discovery(135, other6)),
    }


def forged_frames(mac, own, other):
    """own and other are pairs of addresses."""
    made = {name: ethernet(mac, *frame) for name, frame in forged(mac, *own, *other).items()}
    made["mac"] = ethernet(OTHER_MAC, *honest(mac, *own)["udp"])
    made["mac of another protocol"] = ethernet(OTHER_MAC, EXPERIMENT, bytes(50))
    return {f"forged {name}": frame for name, frame in made.items()}


def arrivals(pod, listeners, sent, bypass=False, link="net1", protocol=None):
    """For each namespace and link, the names of those frames of the pod that reach it.

    protocol: the Ethernet type that is passed to the kernel, instead of each frame's own.
    """
    mac = pod.links()[link]["address"]
    last = ethernet(mac, *arp_request(mac, "0.0.0.0", "198.51.100.99"))  # passes every filter
    with contextlib.ExitStack() as stack:
        ends = [stack.enter_context(packet_socket(*listener)) for listener in listeners]
        sender = stack.enter_context(packet_socket(pod, link, bypass))
        for frame in *sent.values(), last:
            with contextlib.suppress(OSError):  # ENOBUFS: it was dropped
                sender.sendto(frame, (link, protocol or int.from_bytes(frame[12:14])))
        seen = [set(iter(lambda end=end: end.recv(2000), last)) for end in ends]
    return [{name for name, frame in sent.items() if frame in each} for each in seen]
