# SPDX-License-Identifier: Apache-2.0
"""A node with many LANs, so that a test can break them, or watch them, side by side.

peer                              node            pod
switch (bridge) ─ port ─ veth ─── parent ──────── net1
   ├ router, a namespace; a client at OUTSIDE is behind it
   └ host, made when a test first uses it

lan = node.add_lan("office")
node.start(interval=1)
(use,) = node.run_pods(lan)
"""

import contextlib
import functools
import itertools
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import frames
import netclaim as nc
import netlink_bytes as nl
import real_lan
from adapters import Simulation
from dhcpd import Dhcpd
from lan_node import addresses_of, pod_named
from node_builder import Node
from nsfd import Netns
from procs import BUILD, STATD_USER, wait_for
from scrape import ENDPOINT, Metrics
from wire_tap import Recorder, Tap, claimed_address
from world import ARP_OF_A_ROUTER, FORWARDING, OUTSIDE, configure, limit_arp, tune_neighbors

LOOKS = "netclaim_watch_looks_total"
LINK = "eth0"  # of a router or host
ROUTER, HOST, NODE, FIRST_POD = 1, 2, 10, 200  # the last parts of their addresses
THREADS = 16
BUDGET = 5  # the packets of ARP and neighbor discovery that netclaim may send unasked in a second
HOUR = 3600  # seconds; as an interval of the watch, no round comes during a test
# the marks of a test that waits for minutes
LONG = [
    pytest.mark.second_tier("the watch"),
    pytest.mark.skipif("asan" in BUILD.name, reason="a short form runs with the sanitizers"),
]


def side_by_side(function, items, threads=THREADS):
    with ThreadPoolExecutor(threads) as pool:
        return list(pool.map(function, items))


def answers(namespace, address, *options):
    """Whether one ping is answered within a second."""
    ping = namespace.inside("/bin/busybox", "ping", "-c1", "-W1", *options, address)
    return subprocess.run(ping, capture_output=True, check=False).returncode == 0


def mac_of(namespace, link="net1"):
    return namespace.links()[link]["address"]


def mtu_of(pod):
    with nl.open_in(pod) as sock:
        return nl.number(nl.get_link(sock, name="net1").attributes[nl.MTU])


class Lan:
    """A switch, and the entry of `networks` for it. `uses` has its pods."""

    def __init__(self, node, number, name):
        self.node, self.world, self.number, self.name = node, node.world, number, name
        self.switch = f"vlan{number}"  # Simulation puts the VFs of this VLAN there
        self.parent, self.port = f"lan{number}", f"far-lan{number}"
        self.network = {"name": name, "parent": self.parent, "count": 8}
        self.network |= {"subnet": f"{self.address(0)}/24", "gateway": self.address(ROUTER)}
        self.network |= {"range": f"{self.address(FIRST_POD)}-{self.address(FIRST_POD + 39)}"}
        self.has_node_address, self.has_net_admin = True, False
        self.claims = [(f"{name}-{n}", None) for n in range(8)]  # devices and parameters
        self.uses, self.router, self.server, self.second_server = [], None, None, None
        self._members = itertools.count()
        configure(self.world.peer, f"link add {self.switch} up type bridge mcast_snooping 0")

    def address(self, last, family=0):
        return (f"10.{100 + self.number}.0.{last}", f"fd00:{100 + self.number}::{last}")[family]

    def leave_out(self, *fields):
        self.network = {name: value for name, value in self.network.items() if name not in fields}

    # --- what is on the switch

    def plug_node(self, mtu=1500):
        configure(
            self.world.peer,
            f"link add {self.port} mtu {mtu} type veth"
            f" peer name {self.parent} mtu {mtu} netns {self.world.node.path}",
            f"link set {self.port} master {self.switch} addrgenmode none",
            f"link set {self.port} up",
        )
        configure(
            self.world.node,
            f"link set {self.parent} addrgenmode none",
            *self._addresses(self.parent, NODE) * self.has_node_address,
            f"link set {self.parent} up",
            f"link show {self.parent}",  # has the kernel update the carrier now
        )
        configure(self.world.peer, f"link show {self.port}", f"link show {self.switch}")

    def _addresses(self, link, last):
        return (
            f"address add {self.address(last)}/24 dev {link}",
            f"address add {self.address(last, 1)}/64 dev {link} nodad",
            f"address add fe80::{last}/64 dev {link} nodad",
        )

    def join(self, last, mac=None, mtu=1500):
        """A new namespace on the switch. Its attribute `port` is the switch's end."""
        made = self.world.enter_context(Netns())
        made.port = f"far{self.number}-{next(self._members)}"
        mac = f"address {mac}" if mac else ""
        configure(
            self.world.peer,
            f"link add {made.port} mtu {mtu} type veth"
            f" peer name {LINK} {mac} mtu {mtu} netns {made.path}",
            f"link set {made.port} master {self.switch} addrgenmode none",
            f"link set {made.port} up",
        )
        configure(
            made,
            "link set lo up",
            f"link set {LINK} addrgenmode none",
            *self._addresses(LINK, last),
            f"link set {LINK} up",
            f"link show {LINK}",
        )
        configure(self.world.peer, f"link show {made.port}")
        return made

    def add_router(self, **more):
        self.router = self.join(ROUTER, **more)
        self.router.run("sysctl", "-w", *ARP_OF_A_ROUTER, *FORWARDING)
        configure(self.router, *(f"address add {address} dev lo" for address in OUTSIDE))

    def limit_arp(self):
        limit_arp(self.router, LINK, self.address(ROUTER))

    def make_real(self):
        """As real_lan.py describes it."""
        real_lan.furnish_router(self.world, self.router, LINK, self.address(ROUTER))
        neighbors = {self.switch: self.address(ROUTER)}
        self.second_server = real_lan.add_second_server(self.world, self.world.peer, neighbors)

    def keep_neighbors(self):
        """The router keeps its entries for long, as hardware does. Linux would check each after
        five seconds, and the pod's kernel would then check the router in turn."""
        tune_neighbors(self.router, LINK, delay_first_probe_time=HOUR)

    def ignore_arp(self):
        """The router still forwards, as during an upgrade or a change of its supervisor."""
        chain = "chain input { type filter hook input priority filter;"
        self.router.run(
            "nft",
            f"table arp upgrade {{ {chain} drop; }}; }};"
            f" table ip6 upgrade {{ {chain} icmpv6 type nd-neighbor-solicit drop; }}; }}",
        )

    def hang_router(self):
        """Its link stays up."""
        drop = f'type filter hook ingress device "{LINK}" priority 0; policy drop;'
        self.router.run("nft", f"table netdev hung {{ chain in {{ {drop} }}; }}")

    def set_carrier(self, is_up):
        configure(self.world.peer, f"link set {self.port} {'up' if is_up else 'down'}")

    @functools.cached_property
    def host(self):
        return self.join(HOST)

    def serve(self, *options):
        """Starts the router's dnsmasq, also again after `server.stop()`."""
        if not self.server:
            directory = self.node.directory / self.name
            directory.mkdir()
            self.server = Dhcpd(directory, self.router, LINK)
            self.world.callback(self.server.stop)
        self.server.log_path.unlink(missing_ok=True)
        self.server.start(
            *options, addresses=f"{self.address(100)},{self.address(150)}", lease="5m"
        )

    # --- the network's fields

    def use_dhcp(self, *options):
        self.leave_out("subnet", "range", "gateway")
        self.network["dhcp"] = True
        self.serve(*options)

    def use_ipv6(self):
        ipv6 = {"subnet": f"{self.address(0, 1)}/64", "rangeStart": self.address(FIRST_POD, 1)}
        self.network["ranges"] = [ipv6 | {"gateway": self.address(ROUTER, 1)}]

    def make_room(self, count):
        """For up to 250 pods."""
        self.network["count"] = count
        self.claims = [(f"{self.name}-{n}", None) for n in range(count)]
        if "range" in self.network:
            prefix = f"10.{100 + self.number}"
            self.network |= {"subnet": f"{prefix}.0.0/16", "range": f"{prefix}.1.1-250"}
            configure(self.router, f"address add {self.address(ROUTER)}/16 dev {LINK}")

    def route_outside(self):
        """The pods call the client behind the router by net1."""
        has_ipv6 = "ranges" in self.network
        subnets = ("198.51.100.0/24", "2001:db8:ff::/64")[: 1 + has_ipv6]
        self.network["routes"] = [
            {"destination": subnet, "gateway": self.address(ROUTER, family)}
            for family, subnet in enumerate(subnets)
        ]

    # --- packets

    def works(self, family=0, *options):
        """Whether each pod answers the client behind the router."""
        return all(self.reached(family, *options))

    def reached(self, family=0, *options):
        return [
            answers(self.router, use.addresses[family], "-I", OUTSIDE[family], *options)
            for use in self.uses
        ]

    def wait_works(self, family=0):
        wait_for(lambda: self.works(family), 20, f"answers of the pods in {self.name}")

    def wait_owners(self, address, count):
        """Waits until so many MAC addresses have answered when the router asks for this address."""
        owners = set()

        def ask():
            """A probe of the pod can fill the router's cache again before the ping."""
            self.router.ip(f"neighbor flush dev {LINK}")
            answers(self.router, address)
            with contextlib.suppress(BlockingIOError):
                while frame := wire.recv(128):
                    if claimed_address(frame) == frames.packed(address):
                        owners.add(frame[6:12])
            return len(owners) >= count

        with frames.packet_socket(self.router, LINK) as wire:
            wire.setblocking(False)
            wait_for(ask, 10, f"answers of {count} owners of {address}")

    def tap(self):
        """Of the frames that the node and its pods send."""
        return Tap(self.world.peer, self.port)

    def record(self):
        """The same frames, with their times."""
        return Recorder(self.world.peer, self.port)


class Case:
    """A LAN that is named after the class."""

    fields = {}  # of its network

    def __init__(self, node):
        name = re.sub("(?<=.)(?=[A-Z])", "-", type(self).__name__).lower()
        self.node, self.peer, self.lan = node, node.world.peer, node.new_lan(name)
        self.lan.network |= self.fields
        self.build()

    def build(self):
        self.lan.plug_node()
        self.lan.add_router()


class WatchedNode(Node):
    """Must be closed before its World: the daemons need simulated adapters until they end."""

    def __init__(self, procs, rundir, world):
        super().__init__(procs, rundir, world)
        self.lans, self.containers = [], []
        self.has_net_raw = True  # False: as with the chart's `probesFromPods: false`

    def via_of(self, name):
        lacks_it = name == "netnsd" and not self.has_net_raw
        return [*super().via_of(name), *["/usr/bin/setpriv", "--bounding-set=-net_raw"] * lacks_it]

    def close(self):
        for container in self.containers:
            container.close()
        self.procs.finish()

    def new_lan(self, name):
        """A bare switch."""
        self.lans.append(Lan(self, len(self.lans) + 1, name))
        return self.lans[-1]

    def add_lan(self, name, **fields):
        """A macvlan network with a range, whose LAN has a router and the node."""
        lan = self.new_lan(name)
        lan.network |= fields
        lan.plug_node()
        lan.add_router()
        return lan

    def simulate(self):
        if not self.simulation:
            (self.directory / "adapters").mkdir()
            made = Simulation(self.directory / "adapters", self.world.node, self.world.peer)
            self.simulation, self.tree = self.world.enter_context(made), made.tree
        return self.simulation

    def _write_networks(self):
        networks = [lan.network for lan in self.lans]
        self.configure(nc.config({}, []) | {"spec": {"networks": networks}})

    def start(self, interval=None):
        """Without an interval, the watch and the claims' status have statd's default times."""
        self._write_networks()
        has_dhcp = any(lan.network.get("dhcp") for lan in self.lans)
        daemons = ["netnsd", "dmgr-macvlan", *("netnsd-dhcp", "ipam-dhcp") * has_dhcp]
        daemons += ["dmgr-sriov"] if self.simulation else []
        times = ("--watch-interval", interval) if interval else ("--status-delay", 5000)
        self.start_daemons(*daemons, statd=(*ENDPOINT, *times))

    def reload(self):
        """Applies the changed entries of the LANs."""
        self._write_networks()
        options = "--config", self.config_path, "--runtime-dir", self.runtime_dir
        subprocess.run([BUILD / "statd", "--reload", *options, "--user", STATD_USER], check=True)

    def restart_statd(self):
        self.restart("statd")
        for use in self.uses():
            use.attach()  # as nrihookd does

    # --- pods

    def uses(self):
        return [use for lan in self.lans for use in lan.uses]

    def new_pod(self, lan):
        """Its claim is not yet prepared."""
        device, parameters = lan.claims[len(lan.uses)]
        use = pod_named(self, f"{lan.name}-{len(lan.uses)}", device)
        if lan.has_net_admin:
            use.with_net_admin()
        if parameters:
            use.claim.object["status"]["allocation"]["devices"]["config"] = [nc.opaque(parameters)]
            use.claim.write()
        return use

    def run_pod(self, lan, use=None):
        """Its attribute `addresses` has those of net1. use: one of new_pod()."""
        use = use or self.new_pod(lan)
        lan.uses.append(use.__enter__())
        use.addresses = addresses_of(use.pod)
        return use

    def run_together(self, lan, count, at_once=None):
        """Starts so many pods side by side, by default all at the same moment."""
        for _ in range(count):
            lan.uses.append(self.new_pod(lan))
            lan.uses[-1].pod = self.world.pod()
        for use in side_by_side(lambda use: use.__enter__(), lan.uses[-count:], at_once or count):
            use.addresses = addresses_of(use.pod)

    def run_pods(self, *lans):
        """Starts a pod in each, and returns them after the checks of a new interface."""
        uses = [self.run_pod(lan) for lan in lans]
        self.wait_inspected()
        return uses

    def wait_inspected(self):
        """The pods of a parent share its budget, so each may add a second."""

        def due():
            return [row for row in self.rows() if row.get("InspectionDue")]

        def is_done():
            time.sleep(len(self.uses()) / 500)  # many rows keep statd and the test busy
            return not due()

        seconds = 20 + len(self.uses())
        wait_for(is_done, seconds, lambda: f"the end of the first inspection of {due()}")

    def change_mtu(self, lan, mtu):
        """Returns when each pod has it, and no inspection is due."""
        lan.network["mtu"] = mtu
        self.reload()
        for use in lan.uses:
            wait_for(lambda pod=use.pod: mtu_of(pod) == mtu, 20, "the new MTU")
        self.wait_inspected()

    # --- what users see

    def problems(self):
        """The sorted kinds of the problems of each pod that has some, by its name."""
        rows = (row for row in self.rows() if row.get("Problems"))
        return {row["PodName"]: sorted(p["kind"] for p in row["Problems"]) for row in rows}

    def wait_problems(self, wanted, seconds=20):
        wait_for(
            lambda: self.problems() == wanted,
            seconds,
            lambda: f"{self.statctl('status')}\nfound {self.problems()}\nwanted {wanted}, which",
        )

    def looks(self):
        return Metrics().value(LOOKS)

    def wait_rounds(self, count, watched=None):
        """Until each of so many pods, by default of all, has had this number of looks more."""
        looks = count * (watched or len(self.uses()))
        wanted, seconds = self.looks() + looks, 10 + count + looks / BUDGET
        wait_for(lambda: self.looks() >= wanted, seconds, f"{count} rounds of the watch")

    def logged(self, *levels):
        """The lines of all daemons with these levels."""
        pattern = re.compile(rf"^\S+ (?:{'|'.join(levels)}) .*", re.MULTILINE)
        return [line for daemon in self.daemons.values() for line in pattern.findall(daemon.log)]


def failed_conditions(use):
    """The reason of each condition of the claim that is not True, by its type."""
    conditions = (c for device in use.claim.status for c in device["conditions"])
    return {c["type"]: c["reason"] for c in conditions if c["status"] != "True"}
