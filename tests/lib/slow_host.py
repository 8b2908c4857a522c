# SPDX-License-Identifier: Apache-2.0
"""A host on the LAN that answers ARP requests late, as a sleeping Wi-Fi client does."""

import contextlib
import select
import socket
import threading

from world import UPLINK

ETH_P_ARP = 0x0806
REQUEST, REPLY = b"\0\1", b"\0\2"


class SlowHost(contextlib.AbstractContextManager):
    """Uses the link of world.host, whose kernel does not have the address."""

    def __init__(self, world, address, delay_s):
        with world.host.entered():
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
            self.socket.bind((UPLINK, ETH_P_ARP))
        self.mac = self.socket.getsockname()[4]
        self.address, self.delay_s = socket.inet_aton(address), delay_s
        self.announcements = 0  # of the address, by other hosts
        self.timers, (self.stop, self.stopped) = [], socket.socketpair()
        self.thread = threading.Thread(target=self._serve)
        self.thread.start()

    def _serve(self):
        while self.stopped not in select.select([self.socket, self.stopped], [], [])[0]:
            packet = self.socket.recv(100)
            mac, sender, target = packet[8:14], packet[14:18], packet[24:28]
            self.announcements += sender == self.address
            if packet[6:8] == REQUEST and target == self.address != sender and self.delay_s:
                reply = packet[:6] + REPLY + self.mac + self.address + mac + sender
                arguments = reply, (UPLINK, ETH_P_ARP, 0, 0, mac)
                timer = threading.Timer(self.delay_s, self.socket.sendto, arguments)
                timer.start()  # first: a test may join it as soon as it is in the list
                self.timers.append(timer)

    def __exit__(self, *_):
        self.stop.close()
        self.thread.join()
        for timer in self.timers:
            timer.cancel()
            timer.join()
        self.stopped.close()
        self.socket.close()
