# SPDX-License-Identifier: Apache-2.0
"""What a real LAN has beside its hosts, and what a crash, an update, a reboot or a change meets.

- The router limits ARP and neighbor discovery to 15 packets a second each.
- The router advertises itself and a prefix, in which pods form addresses of their own. It is far
  from all other prefixes of the tests, so a pod that has an assigned address calls from that one.
- A second DHCP server is authoritative, so it refuses the addresses of the first. It offers its
  own only to clients of the user class "guest", so a pod's first lease is from the test's server.
"""

import pathlib
import subprocess
import tempfile

from nsfd import Netns
from procs import MEMORY, wait_for
from settling import settle_links
from world import ADVERTISED, LAN, PEER, ROUTER, WIRE, World, configure, limit_arp

SECOND_SERVER, GUESTS = 249, (240, 248)  # the last bytes of their addresses
# In these directories and files of tests/, the fixture `world` is a RealWorld.
TESTS = (
    "compat",
    "integration/addresses/test_after_a_boot.py",
    "integration/compatibility",
    "integration/crashes",
    "integration/networks/test_plan_of_running_pods.py",
    "integration/running-pods",
)


class Dnsmasq:
    """Runs until the end of an ExitStack."""

    def __init__(self, stack, namespace, *options):
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="netclaim-", dir=MEMORY))
        self._log_path = pathlib.Path(directory, "log")
        argv = ["/usr/sbin/dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--port=0"]
        argv += ["--user=root", "--pid-file=", "--leasefile-ro", "--no-ping", "--log-facility=-"]
        with self._log_path.open("wb") as log:
            process = subprocess.Popen(namespace.inside(*argv, *options), stdout=log, stderr=log)
        stack.enter_context(process)
        stack.callback(process.kill)
        wait_for(lambda: "started, version" in self.log(), 10, self.log)

    def log(self):
        return self._log_path.read_text()


def furnish_router(stack, router, link, address):
    """With its limit and its advertisements. The link must have a link-local address."""
    limit_arp(router, link, address)
    configure(router, f"address add {ADVERTISED}:1/64 dev {link} nodad")
    ranges = f"--dhcp-range={ADVERTISED}:,ra-only"
    Dnsmasq(stack, router, f"--interface={link}", "--enable-ra", ranges)


def add_second_server(stack, switch, neighbors):
    """neighbors: each bridge in the namespace `switch` -> an address in its /24."""
    host = stack.enter_context(Netns())
    on_switch, on_host = [], []
    options = ["--dhcp-authoritative", "--dhcp-userclass=set:guest,guest"]
    for bridge, neighbor in neighbors.items():
        net, port = neighbor.rpartition(".")[0], f"dhcp-{bridge}"
        # A bridge takes the lowest MAC address and MTU of its ports.
        on_switch += [
            f"link add {port} address fe:ff:ff:ff:ff:fe mtu 9216 type veth"
            f" peer name {bridge} netns {host.path}",
            f"link set {port} addrgenmode none",
            f"link set {port} master {bridge} up",
        ]
        on_host += [
            f"address add {net}.{SECOND_SERVER}/24 dev {bridge}",
            f"link set {bridge} addrgenmode none",
            f"link set {bridge} up",
        ]
        options.append(f"--dhcp-range=tag:guest,{net}.{GUESTS[0]},{net}.{GUESTS[1]}")
    configure(switch, *on_switch)
    configure(host, *on_host)
    settle_links(switch)
    return Dnsmasq(stack, host, *options)


def wait_own_address(pod):
    """The address that the pod forms makes netclaim update its device, at a random moment."""
    wait_for(lambda: ADVERTISED in pod.ip("-6 address show -tentative"), 10, "a SLAAC address")


class RealWorld(World):
    """The wire has no router, so nothing is advertised there."""

    def __init__(self, network="cilium"):
        super().__init__(network)
        furnish_router(self, self.peer, LAN, ROUTER[0])
        add_second_server(self, self.peer, {LAN: ROUTER[0], WIRE: PEER[0]})


def world_for(test):
    """The class for the tests of this file."""
    tests = pathlib.Path(__file__).resolve().parents[1]
    is_listed = any(test.resolve().is_relative_to(tests / name) for name in TESTS)
    return RealWorld if is_listed else World
