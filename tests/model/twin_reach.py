# SPDX-License-Identifier: Apache-2.0
"""Who reaches a pod, and which of the node's addresses the pod reaches, by TCP and by UDP.

All probes are sent at once, so those that get no answer cost one short wait together.
"""

import contextlib
import selectors
import socket

from twin_view import links_of, output_in

PORTS = (80, 81)  # the filters of the walk treat them differently
PROTOCOLS = {"TCP": socket.SOCK_STREAM, "UDP": socket.SOCK_DGRAM}


class Probes(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        self.selector = self.enter_context(selectors.DefaultSelector())
        self.unanswered = 0

    def _socket(self, family, kind):
        return self.enter_context(socket.socket(family, kind | socket.SOCK_NONBLOCK))

    def serve(self, namespace):
        """Listens on all addresses, so the routes choose the source of an answer by UDP."""
        with namespace.entered():
            for port in PORTS:
                for kind in PROTOCOLS.values():
                    server = self._socket(socket.AF_INET6, kind)
                    server.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
                    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                    server.bind(("::", port))
                    if kind == socket.SOCK_STREAM:
                        server.listen(256)
                    else:
                        self.selector.register(server, selectors.EVENT_READ)

    def send(self, namespace, address, on_answer):
        """on_answer is called with the protocol, the port and the probe's source address."""
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        with namespace.entered():
            for port in PORTS:
                for protocol, kind in PROTOCOLS.items():
                    client = self._socket(family, kind)
                    with contextlib.suppress(OSError):  # no route, or a filter
                        self._begin(client, (address, port), (on_answer, protocol, port))

    def _begin(self, client, destination, data):
        with contextlib.suppress(BlockingIOError):
            client.connect(destination)
        is_udp = client.type == socket.SOCK_DGRAM
        if is_udp:
            client.send(b"?")
        events = selectors.EVENT_READ if is_udp else selectors.EVENT_WRITE
        self.selector.register(client, events, data)
        self.unanswered += 1

    def collect(self, seconds):
        """Returns when all probes have ended, or nothing has happened for so long."""
        while self.unanswered and (ready := self.selector.select(seconds)):
            for key, _ in ready:
                sock = key.fileobj
                if key.data is None:
                    with contextlib.suppress(OSError):
                        sock.sendto(*sock.recvfrom(16))
                    continue
                self.selector.unregister(sock)
                self.unanswered -= 1
                if sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == 0:
                    on_answer, protocol, port = key.data
                    on_answer(protocol, port, sock.getsockname()[0])


def addresses_of(pod, networks):
    """Maps each global address to its network. Two devices of one network are not told apart,
    because the one with the first route to the subnet gets the traffic."""
    of_link = {f"net{number}": name for number, name in enumerate(networks, 1)} | {"eth0": "eth0"}
    return {
        address["local"]: of_link[name]
        for name, link in links_of(pod).items()
        for address in link["addr_info"]
        if address["scope"] == "global"
    }


def send_probes(probes, pod, networks, node, node_addresses, hosts):
    """Returns a list that gets a line for each probe that is answered."""
    lines, own = [], addresses_of(pod, networks)

    def note(text):
        return lambda protocol, port, source: lines.append(
            f"{text} by {protocol} {port}, from {own.get(source, source)}"
        )

    probes.serve(pod)
    for address, network in own.items():
        target = f"the IPv{6 if ':' in address else 4} address of {network}"
        probes.send(node, address, note(f"the node reaches {target}"))
        if network in hosts:
            probes.send(hosts[network], address, note(f"a host reaches {target}"))
    for address in node_addresses:
        probes.send(pod, address, note(f"the pod reaches the node's {address}"))
    return lines


def reach_of(pods, networks, node, node_addresses, hosts, seconds):
    """The lines of each pod. hosts: a namespace on the segment of each network."""
    for namespace in node, *pods, *hosts.values():  # an older pod has learnt more neighbors
        output_in(namespace, "ip", "neighbor", "flush", "all")
    with Probes() as probes:
        probes.serve(node)
        lines = [send_probes(probes, pod, networks, node, node_addresses, hosts) for pod in pods]
        probes.collect(seconds)
    return lines
