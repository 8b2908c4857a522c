# SPDX-License-Identifier: Apache-2.0
"""What can break under a running pod. Each breakage has a LAN of a WatchedNode to itself."""

import socket

import pytest

from procs import patient
from watched_node import LINK, ROUTER, Case, answers, mac_of
from world import configure


class Breakage(Case):
    """happen() breaks the LAN, confirm() shows that with packets, and cure() mends it."""

    problem = None  # of each pod meanwhile
    family = 0  # that breaks

    def confirm(self):
        assert not any(self.lan.reached(self.family)), f"{self.lan.name} still works"

    def confirm_cure(self):
        self.lan.wait_works(self.family)

    def expected(self):
        """As WatchedNode.problems()."""
        pods = (f"{self.lan.name}-{n}" for n in range(len(self.lan.uses)))
        return {pod: [self.problem] for pod in pods if self.problem}


class PulledCable(Breakage):
    problem = "no-carrier"

    def happen(self):
        self.peer.ip(f"link set {self.lan.port} down")

    def cure(self):
        self.peer.ip(f"link set {self.lan.port} up")


class IsolatedPort(Breakage):
    """The switch's port keeps its carrier, as in another VLAN."""

    problem = "router-lost"

    def happen(self):
        self.peer.ip(f"link set {self.lan.port} nomaster")

    def cure(self):
        self.peer.ip(f"link set {self.lan.port} master {self.lan.switch}")


class MacFilter(Breakage):
    problem = "router-silent"

    def happen(self):
        own = mac_of(self.node.host, self.lan.parent)
        hook = f'type filter hook ingress device "{self.lan.port}" priority 0'
        self.peer.run(
            "nft", f"table netdev port {{ chain in {{ {hook}; ether saddr != {own} drop; }}; }}"
        )

    def confirm(self):
        super().confirm()
        assert answers(self.node.host, self.lan.address(ROUTER))

    def cure(self):
        self.peer.run("nft", "delete table netdev port")


class DeadRouter(Breakage):
    problem = "router-lost"

    def happen(self):
        self.peer.ip(f"link set {self.lan.router.port} nomaster")

    def confirm(self):
        super().confirm()
        assert answers(self.lan.host, self.lan.uses[0].addresses[0])

    def cure(self):
        self.peer.ip(f"link set {self.lan.router.port} master {self.lan.switch}")


class TakenAddress(Breakage):
    """The other host does not announce the address."""

    problem = "address-conflict"

    def _change(self, verb):
        addresses = (use.addresses[self.family] for use in self.lan.uses)
        more = " nodad" * (self.family and verb == "add")
        configure(self.lan.host, *(f"address {verb} {a} dev {LINK}{more}" for a in addresses))

    def happen(self):
        self._change("add")

    def confirm(self):
        self.lan.wait_owners(self.lan.uses[0].addresses[self.family], 2)

    def cure(self):
        self._change("delete")
        self.lan.router.ip(f"neighbor flush dev {LINK}")


class LostJumboFrames(Breakage):
    """The watch sends only small frames, and so does not notice this."""

    LARGE = "-s", "8000"
    fields = {"mtu": 9000}

    def build(self):
        self.lan.plug_node(mtu=9000)
        self.lan.add_router(mtu=9000)

    def happen(self):
        assert self.lan.works(0, *self.LARGE)
        self.peer.ip(f"link set {self.lan.router.port} mtu 1500")

    def confirm(self):
        assert self.lan.works() and not any(self.lan.reached(0, *self.LARGE))

    def cure(self):
        self.peer.ip(f"link set {self.lan.router.port} mtu 9000")

    def confirm_cure(self):
        assert self.lan.works(0, *self.LARGE)


class DeadDhcpServer(Breakage):
    """The renewal finds that, so the server's times decide when."""

    problem = "not-renewed"
    TIMES = "--dhcp-option=58,3", "--dhcp-option=59,20"

    def build(self):
        super().build()
        self.lan.use_dhcp(*self.TIMES)

    def happen(self):
        self.lan.server.stop()

    def confirm(self):
        with self.lan.uses[0].pod.entered():
            client = socket.socket(type=socket.SOCK_DGRAM)
        with client, pytest.raises(ConnectionRefusedError):
            client.settimeout(patient(2))
            client.connect((self.lan.address(ROUTER), 67))
            client.send(b"?")
            client.recv(1)

    def cure(self):
        self.lan.serve(*self.TIMES)


class FlushedAddress(Breakage):
    """netclaim restores the address by itself."""

    def happen(self):
        with self.node.statd.paused():  # or the repair could precede the packets
            for use in self.lan.uses:
                use.pod.ip("-4 address flush dev net1")
            super().confirm()

    def confirm(self):
        pass

    def cure(self):
        pass


class DeletedParent(Breakage):
    problem = "lost"

    def happen(self):
        self.node.host.ip(f"link delete {self.lan.parent}")

    def cure(self):
        self.lan.plug_node()


NINE = (
    FlushedAddress,
    PulledCable,
    IsolatedPort,
    MacFilter,
    DeadRouter,
    TakenAddress,
    LostJumboFrames,
    DeadDhcpServer,
    DeletedParent,
)


class DeadIpv6Router(Breakage):
    problem = "router-lost"
    family = 1

    def build(self):
        super().build()
        self.lan.use_ipv6()

    def happen(self):
        hook = "type filter hook input priority 0; policy drop"
        self.lan.router.run("nft", f"table ip6 dead {{ chain in {{ {hook}; }}; }}")

    def confirm(self):
        super().confirm()
        assert self.lan.works(0)

    def cure(self):
        self.lan.router.run("nft", "delete table ip6 dead")


class TakenIpv6Address(TakenAddress):
    family = 1

    def build(self):
        super().build()
        self.lan.use_ipv6()


class TakenAddressWithoutNode(TakenAddress):
    """The node has no address in the subnet, so it cannot ask there."""

    def build(self):
        self.lan.has_node_address = False
        super().build()


class TakenAddressOfIpvlan(TakenAddress):
    fields = {"type": "ipvlan"}


class DeadRouterOfIpvlan(DeadRouter):
    fields = {"type": "ipvlan"}
