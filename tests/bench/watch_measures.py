# SPDX-License-Identifier: Apache-2.0
"""The watch over healthy pods, on a node with a real API server.

The same node takes turns with `watch: false` in its network.
"""

import os
import pathlib
import time
import types

import nsfd
from children_measures import PARENT, ip, pause
from claims_measures import ApiClaim
from cluster_measures import ACCOUNT, Running, make_claims, source_of, wait_published
from lan_measures import HOST
from node import Node, cpu_of, daemons_with, family
from procs import wait_for
from scrape import ENDPOINT, Metrics
from wire_tap import Tap
from world import add_pod_network, configure

DEFAULT_INTERVAL = 90
ROUTER, NODE = "172.20.0.1", "172.20.0.10"
NETWORK = {"name": "lan", "parent": PARENT, "subnet": "172.20.0.0/18", "gateway": ROUTER}
NETWORK |= {"range": "172.20.1.1-172.20.40.254", "nodeLocal": True}
TURNS = 4  # with and without the watch
QUIET_SECONDS = 2
TAP_SECONDS = 0.2  # a socket's buffer holds the frames of that time
TICK_NS = 10**9 // os.sysconf("SC_CLK_TCK")


def cpu_with_children(pid):
    """Nanoseconds of a daemon, of its children, and of those that have ended."""
    while True:
        try:
            members = family(pid)
            stats = [(member / "stat").read_text().rpartition(")")[2].split() for member in members]
            living = sum(cpu_of(member.name) for member in members)
            if family(pid) == members:
                return living + sum(int(stat[13]) + int(stat[14]) for stat in stats) * TICK_NS
        except FileNotFoundError, ProcessLookupError:  # a child has ended meanwhile
            assert pathlib.Path(f"/proc/{pid}/exe").exists(), "a daemon has ended"


def cpu_of_kernel():
    """Nanoseconds of the whole machine in system calls, kernel threads and interrupts."""
    _, _, _, system, _, _, hard, soft, *_ = pathlib.Path("/proc/stat").read_text().split()
    return (int(system) + int(hard) + int(soft)) * TICK_NS


class Site:
    """The node, its pods and its router."""

    def __init__(self, node, netclaim, router, spare):
        self.node, self.netclaim, self.router = node, netclaim, router
        self.network = NETWORK | {"count": spare + 1}
        self.spare, self.n_pods, self.n_claims = spare, 0, 0  # spare: the device for new pods
        config = netclaim.config() | {"spec": {"networks": [self.network]}}
        netclaim.cluster.create(config)

    def new_pod(self, device):
        """Returns its claim and its namespace."""
        name = f"lan-{device}"
        (made,) = make_claims(self.netclaim, 1, lambda _: name, self.n_claims, of_template=True)
        self.n_claims += 1
        claim = ApiClaim(self.node, self.netclaim, made)
        netns = self.node.netns(claim.pod_uid)
        add_pod_network(types.SimpleNamespace(path=netns), HOST, "calico")
        pause()
        return claim, netns

    def fill(self, count):
        for device in range(self.n_pods, count):
            claim, netns = self.new_pod(device)
            claim.prepare()
            claim.run(netns)
        self.n_pods = count

    def start_of_a_pod(self):
        """Nanoseconds of its prepare and its RunPodSandbox."""
        claim, netns = self.new_pod(self.spare)
        took = claim.prepare() + claim.run(netns)
        claim.stop(netns)
        claim.unprepare()
        self.node.end_netns(netns)
        return took

    def set_watch(self, is_on):
        """Returns when the node has done all that follows from this change and from new pods."""
        self.netclaim.patch_config({"networks": [self.network | {"watch": is_on}]})
        wait_for(self.netclaim.conditions, 60, "the node's report")

        def is_quiet():
            mark = self.netclaim.cluster.mark()
            time.sleep(QUIET_SECONDS)
            is_due = any(row.get("InspectionDue") for row in self.node.rows())
            return not (is_due or self.node.status().get("statusDue") or self.requests(mark))

        # the first inspections of new pods share their parent's budget
        wait_for(is_quiet, 60 + self.n_pods, lambda: f"a quiet node: {self.node.status()}")

    def requests(self, mark):
        """statd renews its watches of the API server now and then, with any number of pods."""
        return sum(call.verb != "watch" for call in self.netclaim.cluster.calls(ACCOUNT, mark))

    def cost(self, name, seconds):
        def totals():
            daemons = sum(map(cpu_with_children, self.node.pids().values()))
            return time.monotonic_ns(), daemons, cpu_of_kernel()

        def looks():
            return Metrics().value("netclaim_watch_looks_total")

        mark, first = self.netclaim.cluster.mark(), looks()
        with Tap(self.router, "wire") as tap:
            before, end = totals(), time.monotonic() + seconds
            while time.monotonic() < end:
                time.sleep(TAP_SECONDS)  # this is what is measured
                tap.probes()
            took, daemons, kernel = (b - a for a, b in zip(before, totals(), strict=True))
            probes = tap.probes() / self.n_pods / (took / 60e9)
        row = [name, int(looks() - first), 100 * daemons / took, 100 * kernel / took, probes]
        problems = sum(bool(row.get("Problems")) for row in self.node.rows())
        return [*row, self.requests(mark), problems]


def measure(site, count, chosen):
    """Returns the rows of both tables."""
    site.fill(count)
    names = {False: f"{count} pods, watch: false", True: f"{count} pods"}
    seconds = {False: chosen.idle, True: chosen.watch_interval or DEFAULT_INTERVAL}
    costs, starts = [], {False: [], True: []}
    for turn in range(1 if chosen.smoke else TURNS):
        for is_on in False, True:
            site.set_watch(is_on)
            if turn == 0:
                costs.append(site.cost(names[is_on], seconds[is_on]))
            starts[is_on] += [site.start_of_a_pod() for _ in range(chosen.runs)]
    return costs, [(names[False], starts[False], None), (names[True], starts[True], names[False])]


def plug_router(router):
    ip(f"link add {PARENT} up type veth peer name wire netns {router.path}")
    ip(f"address add {NODE}/18 dev {PARENT}")
    configure(router, f"address add {ROUTER}/18 dev wire", "link set wire up")


def watch(report, chosen):
    costs, starts = [], []
    with Running(chosen.dir) as running, nsfd.Netns() as router:
        if not running:
            return
        plug_router(router)
        netclaim = running.netclaim()
        interval = ("--watch-interval", chosen.watch_interval) if chosen.watch_interval else ()
        with Node(
            directory=chosen.dir, source=(*source_of(netclaim), *ENDPOINT, *interval)
        ) as node:
            site = Site(node, netclaim, router, chosen.many)
            node.daemon_names = daemons_with("dmgr-macvlan")
            node.start()
            wait_published(node)
            for count in max(1, chosen.many // 10), chosen.many:
                more_costs, more_starts = measure(site, count, chosen)
                costs += more_costs
                starts += more_starts
    title = f"The watch, with an interval of {chosen.watch_interval or DEFAULT_INTERVAL} s"
    columns = ["", "looks", "daemons' CPU %", "kernel's CPU %", "probes/pod/min", "API requests"]
    report.table("watch", title, [*columns, "pods with a problem"], costs)
    report.latencies("watch_start", "Prepare and RunPodSandbox of one more pod", starts)
