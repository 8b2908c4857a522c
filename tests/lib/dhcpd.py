# SPDX-License-Identifier: Apache-2.0
"""A DHCP server, Debian's dnsmasq, in a network namespace of its own."""
import subprocess

from nsfd import Netns
from procs import wait_for
from settling import settle_links

SERVER = "10.8.0.1"
FOREVER = 0xffffffff


def client_of(identifier):
    value = bytes.fromhex(identifier.replace(":", ""))
    return value[9:].hex(":") if value[0] == 255 and value[5:9] == bytes([0, 3, 0, 1]) else value[1:].decode()


class Dhcpd:
    """Serves on a link of a namespace; by default that is a new one, and connect() makes the link."""

    def __init__(self, directory, netns=None, link="port"):
        self.leases = directory / "leases"
        self.log_path = directory / "dnsmasq.log"
        self.process = None
        self.netns = netns or Netns()
        self.link = link

    def connect(self, client):
        """Makes the link; its other end is "pod" in this namespace, down."""
        self.netns.ip("link add port type veth peer name pod")
        self.netns.run("ip", "link", "set", "pod", "netns", client.path)
        return self.up()

    def up(self):
        self.netns.ip(f"address add {SERVER}/24 dev port")
        self.netns.ip("link set port up")
        return self

    def start(self, *more, addresses="10.8.0.10,10.8.0.99", lease="1h"):
        argv = ["/usr/sbin/dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--port=0", f"--interface={self.link}",
                "--user=root", f"--dhcp-range={addresses},255.255.255.0,{lease}", f"--dhcp-leasefile={self.leases}", "--pid-file=",
                "--no-ping", "--log-dhcp", "--log-facility=-", *more]
        settle_links(self.netns)
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.netns.inside(*argv), stdout=log, stderr=log)
        wait_for(lambda: "sockets bound" in self.log() or "DHCP, IP range" in self.log(), 10, self.log)
        return self

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait()
            self.process = None

    def close(self):
        self.stop()
        self.netns.close()

    def log(self):
        return self.log_path.read_text() if self.log_path.exists() else ""

    def given(self):
        """client's ID -> address. The ID is a text, or the MAC address in one of the form of RFC 4361."""
        lines = [line.split() for line in self.leases.read_text().splitlines()] if self.leases.exists() else []
        return {client_of(line[4]): line[2] for line in lines if len(line) == 5}

    def count(self, message):
        """How many of these messages it has received or sent."""
        return self.log().count(f" {message}({self.link})")
