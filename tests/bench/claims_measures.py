# SPDX-License-Identifier: Apache-2.0
"""The way of a claim with a real API server: what the kubelet waits for, beside what one client takes for one
read of the claim, and the bare kernel for the link. The server runs beside all of it, on the same processors.
Files are on a disk, on an ext4 with a journal as nodes have it."""
import random
import time
from collections import Counter

import procs as procs_module
from cluster_measures import ACCOUNT, RESOURCE, Running, make_claims, source_of
from node import Life, Node, Peer, journaled
from report import median, percentile

PERIOD_SECONDS = 0.7  # of a claim
SLOTS = 6  # of a period: one thing is done in each, so that each meets a machine that was idle before
JITTER_SECONDS = 0.02  # why: measures.at_any_moment
LIVES = 10  # over which calls are counted
QUIET_SECONDS = 1  # without a call: what follows an answer has been done
ABOVE_MEDIAN_MS, ABOVE_P99_MS = 1, 5  # the goals: so much above what cannot be saved
BURST_SECONDS = 2

# what netclaim needs of its own
GOALS = ("prepare, above GET and link", "unprepare, above link")


class ApiClaim(Life):
    """A claim in the API server, and the pod that it is for."""

    def __init__(self, node, netclaim, claim):
        meta = claim["metadata"]
        self.node = node
        self.words = (meta["namespace"], meta["name"], meta["uid"])
        self.pod_uid = claim["status"]["reservedFor"][0]["uid"]
        self.url = f"{netclaim.cluster.server}{RESOURCE}/namespaces/{meta['namespace']}/resourceclaims/{meta['name']}"


class Slots:
    """Calls at even distances, each a little off."""

    def __init__(self):
        self.next = time.monotonic()

    def call(self, function, *words):
        self.next += PERIOD_SECONDS / SLOTS
        time.sleep(max(0, self.next + random.uniform(0, JITTER_SECONDS) - time.monotonic()))
        return function(*words)


class Bench:
    """A node in the cluster, its claims, and the client that only reads."""

    def __init__(self, netclaim, node):
        self.netclaim, self.node = netclaim, node
        self.api = Peer("api")
        self.api.ask("open", netclaim.cluster.ca, netclaim.token)
        self.n_claims = 0

    def claims(self, count, a_pod=1, of_template=False):
        made = make_claims(self.netclaim, count, "dummy{}".format, self.n_claims, a_pod, of_template)
        self.n_claims += count
        return [ApiClaim(self.node, self.netclaim, claim) for claim in made]

    def read(self, claim):
        return self.api.time("get", claim.url)

    def create(self):
        return self.node.bare.time("create", self.node.kind, "bare0", "netclaim:00000000-0000-0000-0000-000000000000:dummy")

    def pass_on(self):
        """As a prepare goes: by draplugind and statd to a manager, and back."""
        return self.node.bare.time("pass", 3)

    def delete(self):
        return self.node.bare.time("delete", "bare0")

    def wait_quiet(self):
        """Until nothing is asked of the API server any more."""
        def look():
            mark = self.netclaim.cluster.mark()
            time.sleep(QUIET_SECONDS)
            return not self.netclaim.calls(mark)
        procs_module.wait_for(look, 60, "quiet")


def paced(report, bench, count):
    """A claim each period. It is never attached, so that unpreparing it deletes its link."""
    claims, slots = bench.claims(count), Slots()
    read, create, passed, delete, prepare, unprepare = ([] for _ in range(6))
    bench.wait_quiet()
    for claim in claims:
        read.append(slots.call(bench.read, claim))
        create.append(slots.call(bench.create))
        passed.append(slots.call(bench.pass_on))
        prepare.append(slots.call(claim.prepare))
        delete.append(slots.call(bench.delete))
        unprepare.append(slots.call(claim.unprepare))
    needed = [sum(two) for two in zip(read, create)]
    report.latencies("claims", f"A claim every {PERIOD_SECONDS} s, with an API server", [
        ("bare: GET of the claim", read, None),
        ("bare: create a link, set its alias", create, None),
        ("bare: GET and link", needed, None),
        ("bare: a byte through three processes and back", passed, None),
        ("NodePrepareResources", prepare, "bare: GET and link"),
        ("bare: delete on the host", delete, None),
        ("NodeUnprepareResources, never attached", unprepare, "bare: delete on the host")])
    # Percentile against percentile: the two reads of one claim are independent, so the tail of their differences would be the
    # server's own, even if netclaim took no time.
    return [[name, (median(ours) - median(bare)) / 1e6, ABOVE_MEDIAN_MS, (percentile(ours, 99) - percentile(bare, 99)) / 1e6, ABOVE_P99_MS]
            for name, ours, bare in zip(GOALS, (prepare, unprepare), (needed, delete))]


def back_to_back(report, bench, count):
    """One after the other, without a pause."""
    claims = bench.claims(count)
    bench.wait_quiet()
    read = [bench.read(claim) for claim in claims]
    prepare = [claim.prepare() for claim in claims]
    bench.wait_quiet()
    unprepare = [claim.unprepare() for claim in claims]
    report.latencies("claims_back_to_back", "Claims back to back, with an API server", [
        ("bare: GET of the claim", read, None),
        ("NodePrepareResources", prepare, None),
        ("NodeUnprepareResources, never attached", unprepare, None)])


def at_once(report, bench, count):
    """Seconds that all took."""
    words = [word for claim in bench.claims(count, 10) for word in claim.words]
    bench.wait_quiet()
    begin = time.monotonic_ns()
    each = bench.node.kubelet_peer.ask("prepare", *words)
    whole = time.monotonic_ns() - begin
    report.latencies("claims_burst", f"A burst of {count} claims, all at once, with an API server",
                     [("one claim, from the first", each, None), ("all", [whole], None)])
    return ["a burst, seconds", whole / 1e9, BURST_SECONDS, None, None]


def count_calls(bench, of_template):
    """As the server has them in its audit log, from the prepare to what follows the unprepare."""
    claims, netns = bench.claims(LIVES, of_template=of_template), bench.node.netns("pod")
    bench.wait_quiet()
    mark = bench.netclaim.cluster.mark()
    for claim in claims:
        claim.prepare()
        claim.run(netns)
        bench.wait_quiet()  # a pod lives longer than it takes to write the status
        claim.stop(netns)
        claim.unprepare()
    bench.wait_quiet()
    bench.node.end_netns(netns)
    return Counter(f"{c.verb} {'/'.join(filter(None, (c.resource, c.subresource)))}: {c.code}"
                   for c in bench.netclaim.cluster.calls(ACCOUNT, mark) if c.verb != "watch")


def calls_of_a_life(report, bench):
    """A claim of a template ends with its pod. Another one stays, so its status has to be removed."""
    kinds = [count_calls(bench, of_template) for of_template in (True, False)]
    rows = [[call, *(calls[call] / LIVES for calls in kinds)] for call in sorted(kinds[0] | kinds[1])]
    report.table("claims_calls", "Calls of the API server in a claim's life: prepare, run, stop, unprepare",
                 ["", "of a template", "of its own"], [*rows, ["all", *(calls.total() / LIVES for calls in kinds)]])


def measure(report, chosen, running, directory):
    netclaim = running.netclaim()
    burst = chosen.burst
    devices = 2 * chosen.claims + 2 * LIVES + burst
    with Node(devices, directory, source_of(netclaim)) as node:
        netclaim.create_config(node.managers, node.pools)
        node.start()
        bench = Bench(netclaim, node)
        goals = paced(report, bench, chosen.claims)
        back_to_back(report, bench, chosen.claims)
        goals.append(at_once(report, bench, burst))
        calls_of_a_life(report, bench)
        report.table("claims_goals", "What is to hold, ms", ["", "median", "at most", "p99", "at most"], goals)
        bench.api.close()


def claims(report, chosen):
    with Running() as running, journaled(chosen.dir) as directory:
        if running:
            measure(report, chosen, running, directory)
