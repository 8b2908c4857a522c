# SPDX-License-Identifier: Apache-2.0
"""The switches and routers of the walk over a cluster's life, and what answers there.

    segment   links of a node              subnets, in which the router has .1
    office    eth0, with the node's route  10.1.0.0/24 (the nodes' own), 10.1.1.0/24
    storage   eth1, eth2, on one node eth3 10.2.0.0/24, 10.2.1.0/24

No router forwards, so a pod is reachable only if its link and its address belong together.
"""

import collections
import contextlib
import itertools
import select
import socket
import struct
import threading

import frames
from nsfd import Netns
from procs import wait_for
from world import configure

SUBNETS = {"office": ("10.1.0", "10.1.1"), "storage": ("10.2.0", "10.2.1")}
OF_NODES = "10.1.0"
SEGMENT_OF = {"eth0": "office", "eth1": "storage", "eth2": "storage", "eth3": "storage"}
ROUTER_MAC, PRINTER_MAC = "02:00:00:00:01:01", "02:00:00:00:01:02"
ECHO_REQUEST, ECHO_REPLY = 8, 0
RESEND_SECONDS, PING_SECONDS, ANSWER_SECONDS = 0.2, 0.01, 5

# A pod, or the printer.
Host = collections.namedtuple("Host", "name address mac")


def received(sock, seconds):
    """The packets that are queued, or else the next packets within this time."""
    while select.select([sock], [], [], seconds)[0]:
        yield sock.recv(2048)
        seconds = 0


class Segment(contextlib.ExitStack):
    """A switch with a router, and a printer that has an address only after set_printer()."""

    def __init__(self, name):
        super().__init__()
        self.name, self.printer = name, None
        self._ports = itertools.count()
        self._router, self._printer = (self.enter_context(Netns()) for _ in range(2))
        configure(
            self._router,
            f"link add switch address {ROUTER_MAC} up type bridge mcast_snooping 0",
            *(f"address add {subnet}.1/24 dev switch" for subnet in SUBNETS[name]),
        )
        self.plug(self._printer, ["eth0"])
        configure(self._printer, f"link set eth0 address {PRINTER_MAC}")

    def plug(self, machine, links):
        """Gives a namespace these links, with a carrier. Returns the ports, for unplug()."""
        ports = {f"port{next(self._ports)}": link for link in links}
        veth = "link add {} master switch up type veth peer name {} netns " + machine.path
        configure(self._router, *(veth.format(*pair) for pair in ports.items()))
        # "show" has the kernel update a link's state now, and not up to a second later.
        configure(machine, *(f"link {c}" for n in links for c in (f"set {n} up", f"show {n}")))
        configure(self._router, *(f"link show {port}" for port in ports), "link show switch")
        return list(ports)

    def unplug(self, ports):
        """The kernel ends a namespace late, and its links answer until then."""
        configure(self._router, *(f"link set {port} nomaster" for port in ports))

    def set_printer(self, address):
        """None switches the printer off."""
        if address or self.printer:
            added = [f"address add {address}/24 dev eth0"] if address else []
            configure(self._printer, "address flush dev eth0", *added)
        self.printer = address and Host("the printer", address, PRINTER_MAC)

    def check(self, pods, seconds):
        """Each of these Hosts answers the router, and no other host answers for its address."""
        hosts = [*pods, *filter(None, [self.printer])]
        names = {host.mac: host.name for host in hosts}
        for address, macs in self._ask_by_arp(hosts, seconds).items():
            holders = " and ".join(sorted(names.get(mac, mac) for mac in macs))
            assert len(macs) == 1, f"{address} answers from {holders}"
        self._ping(hosts, seconds)

    @contextlib.contextmanager
    def losing_nothing(self, hosts):
        """The router pings these hosts all the time, and each ping must be answered."""
        is_over, lost = threading.Event(), []

        def ping():
            while hosts and not is_over.wait(PING_SECONDS):
                left = {host.address: host for host in hosts}
                self._ping_once(sock, left, ANSWER_SECONDS)
                lost.extend(left.values())

        with self._icmp_socket() as sock:
            thread = threading.Thread(target=ping)
            thread.start()
            try:
                yield
            finally:
                is_over.set()
                thread.join()
        assert not lost, f"these have lost a packet: {lost}"

    def _wait(self, silent, seconds):
        """silent: asks once more, and returns the hosts that have not answered yet."""
        left = []

        def have_all_answered():
            left[:] = silent()
            return not left

        def what():
            listed = ", ".join(f"{host.name} at {host.address}" for host in left)
            return f"unreachable in the segment {self.name}: {listed}: an answer"

        wait_for(have_all_answered, seconds, what)

    def _ask_by_arp(self, hosts, seconds):
        """Returns the MAC addresses that answer for each address."""
        answers = collections.defaultdict(set)
        sender = frames.mac_bytes(ROUTER_MAC) + frames.packed(f"{SUBNETS[self.name][0]}.1")
        request = struct.pack("!HHBBH", 1, frames.IPV4, 6, 4, 1) + sender + bytes(6)

        def unheard():
            return [host for host in hosts if host.mac not in answers[host.address]]

        def silent():
            for host in unheard():
                question = request + frames.packed(host.address)
                sock.send(frames.ethernet(ROUTER_MAC, frames.ARP, question))
            while unheard() and (packets := list(received(sock, RESEND_SECONDS))):
                for frame in packets:
                    if frame[12:14] + frame[20:22] == struct.pack("!HH", frames.ARP, 2):
                        answers[socket.inet_ntoa(frame[28:32])].add(frame[22:28].hex(":"))
            return unheard()

        with self._router.entered():
            sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
            sock.bind(("switch", frames.ARP))
        with sock:
            self._wait(silent, seconds)
        return answers

    def _icmp_socket(self):
        with self._router.entered():
            return socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)

    @staticmethod
    def _ping_once(sock, left, seconds):
        """Removes the addresses that answer from the dict, and returns the remaining hosts."""
        request = struct.pack("!BxHI", ECHO_REQUEST, 0xFFFF - (ECHO_REQUEST << 8), 0)
        for address in left:
            with contextlib.suppress(OSError):  # the router has no route to other subnets
                sock.sendto(request, (address, 0))
        while left and (packets := list(received(sock, seconds))):
            for packet in packets:
                if packet[20] == ECHO_REPLY:
                    left.pop(socket.inet_ntoa(packet[12:16]), None)
        return left.values()

    def _ping(self, hosts, seconds):
        left = {host.address: host for host in hosts}
        configure(self._router, "neighbor flush dev switch")
        with self._icmp_socket() as sock:
            self._wait(lambda: self._ping_once(sock, left, RESEND_SECONDS), seconds)
