#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Whatever dies whenever: nothing is lost, leaked or handed out twice.

Walks through the life of a claim and of its pod (prepared, attached, each daemon restarted in turn,
detached, unprepared) once undisturbed, and notes every message between statd and the others. Its claims
ask for other options of the links in each life. Each
message gives two boundaries, before it and after it. Then for each boundary, each daemon and each of
two faults the life is lived again: when the boundary comes the daemon is killed and started anew, or
stopped until its callers' deadlines have passed. The callers do what kubelet and container runtime do,
the life goes on to its end, and then the world must be what it was before.

    crash_walk.py                          all of it
    crash_walk.py --every 20 --offset 3    the fourth of twenty parts
    crash_walk.py --only 'attach: device.attach' --daemon statd --fault kill
    crash_walk.py --containerd 21          attach and detach, with pods of a real containerd 2.1
    crash_walk.py --list                   what there is to be walked

    crash_walk.py --manager ports          with a link that is a port to statd, whose functions no other claim must get
    crash_walk.py --manager sriov          with virtual functions of real adapters in VLANs
    crash_walk.py --manager rdma           the same with RDMA devices, which move into the pod
    crash_walk.py --manager bond           with dummy links that are one bond in the pod
    crash_walk.py --manager vfio           with functions of a simulated adapter that are bound to vfio-pci
    crash_walk.py --manager guid           with simulated functions that are bound anew for a GUID
    crash_walk.py --manager rxqueue        with receive queues, of which each claim of the pod has one
    crash_walk.py --manager leases         and which the kernel leases to the pod's interface
    crash_walk.py --manager netkit         or to a netkit device that the manager creates

Needs root. The kernel's links are dummy ones, or ifb where it makes none; with --manager sriov they are
virtual functions, with leases and netkit the queues of a simulated adapter: of both there is one node at a time.
"""
import argparse
import contextlib
import dataclasses
import difflib
import json
import math
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import uuid
import zlib

if __name__ == "__main__":
    sys.dont_write_bytecode = True
    TESTS = pathlib.Path(__file__).resolve().parents[1]
    sys.path[:0] = [str(TESTS / name) for name in ("lib", "containerd", "crash")]

import netclaim as nc
import mprpc
import procs as procs_module
import rpc_proxy
import simulated
import link_wishes
import managers
import pod_links
import walk_jobs
from crash_node import POLL_SECONDS, SETTLE_SECONDS, Lost, Node, wait_for
from crash_runtime import FakePods, Refused

KINDS = {**managers.KINDS, "netkit": managers.NetkitRxQueue, "vfio": simulated.Bound, "guid": simulated.WithoutGuids}
FAULTS = ("kill", "stop")
STEP_SECONDS = 60  # by then a caller that repeats must have had its way
TRIES = 5  # to come to a boundary

N_DEVICES = 2
SYSCTLS = {"ipv4/conf/net0/arp_filter": "1", "ipv6/conf/net0/accept_ra": "0",
           "ipv4/conf/net1/arp_filter": "1", "ipv6/conf/net1/accept_ra": "0"}


def claim_config(manager, number, wishes):
    parameters = {"podIfName": wishes.name, "interfaceSysctlIPv4": {"arp_filter": "1"},
                  "interfaceSysctlIPv6": {"accept_ra": "0"}, **manager.parameters(number)}
    return nc.opaque(link_wishes.merged(parameters, wishes.parameters), [f"r{number}"])


def daemons_of(manager):
    return "statd", "netnsd", manager.name, "draplugind", "nrihookd"


DAEMONS = daemons_of(managers.Dummy)


class DidNotCome(Exception):
    """The boundary of a walk was not there this time."""


# --- the life of a claim ------------------------------------------------------------------------------


@dataclasses.dataclass(frozen=True)
class Boundary:
    point: rpc_proxy.Point
    side: str

    def __str__(self):
        return f"{self.side} {self.point}"


@dataclasses.dataclass(frozen=True)
class Case:
    boundary: Boundary
    daemon: str
    fault: str

    def __str__(self):
        done = {"kill": "killed", "stop": "stopped"}[self.fault]
        return f"{self.daemon} {done} {self.boundary}"


class Life:
    """One life cycle. told has the errors that callers got; seed decides what the claims ask for."""

    def __init__(self, node, seed):
        self.node = node
        self.proxy = node.proxy
        self.devices = node.manager.devices[:N_DEVICES]
        self.uid = str(uuid.uuid4())
        self.sandbox = None
        self.told = []
        self.wishes = [link_wishes.Wishes(seed, n, f"net{n}", with_port=node.manager.has_ports) for n in range(N_DEVICES)]
        self.claims, self.rival = self._make_claims()

    def _make_claims(self):
        """(those of the pod, one that must not get their devices)"""
        parts = [part for part, port in self.node.manager.parts.items() if port in self.devices]
        return [self._claim("c1", self.devices)], self._claim("c2", parts or self.devices)

    def _claim(self, name, devices):
        results = [nc.result(device, f"r{n}") for n, device in enumerate(devices)]
        config = [claim_config(self.node.manager, n, wishes) for n, wishes in enumerate(self.wishes)]
        return nc.Claim(self.node, name, results, config, pod_uid=self.uid)

    def until_done(self, what, action):
        """Repeats what fails, as the caller in question would."""
        deadline = time.monotonic() + STEP_SECONDS * procs_module.STRETCH
        while True:
            self.proxy.caller_waits = True
            try:
                return action()
            except Refused as e:
                self.told.append(f"{what}: {e}")
            finally:
                self.proxy.caller_waits, self.proxy.caller_returned = False, True
            if time.monotonic() > deadline:
                raise Lost(f"{what} never succeeds: {self.told[-1]}")
            time.sleep(2 * POLL_SECONDS)

    def try_claims(self, verb, *claims):
        return self.node.watcher.try_claims(verb, [claim.ref for claim in claims])

    # --- the steps

    def prepare(self):
        self.until_done("prepare", lambda: self.try_claims("prepare", *self.claims))
        self.assert_prepared()

    def attach(self):
        self.sandbox = self.until_done("RunPodSandbox", lambda: self.node.pods.run(self.uid))
        gated = self.until_done("CreateContainer", lambda: self.node.pods.create(self.sandbox))
        if gated:
            self.assert_attached()
        else:  # the process was away: it makes up for it when it is back
            wait_for(self.is_attached, SETTLE_SECONDS,
                     lambda: f"the pod stays without its devices: {self.node.state()}")

    def detach(self):
        self.node.keep_netns(self.sandbox)
        self.until_done("StopPodSandbox", lambda: self.node.pods.stop(self.sandbox))
        self.until_done("RemovePodSandbox", lambda: self.node.pods.remove(self.sandbox))
        self.sandbox = None

    def unprepare(self):
        self.until_done("unprepare", lambda: self.try_claims("unprepare", *self.claims))

    def restart(self, name):
        self.node.restart(name)

    # --- what holds in between

    def assert_prepared(self):
        claim, = self.claims
        # a statd that was killed writes what is due when it is back
        wait_for(lambda: [entry["device"] for entry in claim.status or ()] == list(self.devices), SETTLE_SECONDS,
                 lambda: f"prepared, but the claim's status is {claim.status}")
        links = self.node.all_links(self.node.pods.check)
        if self.node.manager.in_pod and self.node.devices_of(links):
            raise Lost(f"the host has {self.node.devices_of(links)}")
        for device in () if self.node.manager.in_pod else self.devices:
            link = self.node.devices_of(links).get(device, {})
            if claim.uid not in link.get("ifalias", ""):
                raise Lost(f"prepared, but {device} is not there with the claim's mark: {link}")
            unlike = self.node.manager.unlike_prepared(device, link, links)
            if unlike:
                raise Lost(f"prepared, but {device} is there{unlike}")

    def pod_problem(self):
        """What is wrong with the pod's devices."""
        script = "ip -d -j link; " + "cat " + " ".join(f"/proc/sys/net/{leaf}" for leaf in SYSCTLS)
        claim, = self.claims
        listing, _, values = self.sandbox.check("sh", "-c", f"{script} 2>/dev/null; true").rpartition("]")
        links = {link["ifname"]: link for link in json.loads(listing + "]")}
        for n, device in enumerate(self.devices):
            link = links.get(f"net{n}")
            if not link:
                return f"net{n} is not in the pod, only {list(links)}"
            if "UP" not in link["flags"] or not self.node.manager.is_device(link):
                return f"net{n} is not as it should be: {link}"
            if claim.uid not in link.get("ifalias", "") or device not in link["ifalias"]:
                return f"net{n} has the mark {link.get('ifalias')}"
        found = dict(zip(SYSCTLS, values.split()))
        if found != SYSCTLS:
            return f"sysctls are {found}"
        on_host = self.node.all_links(self.node.pods.check)
        left = set(self.node.devices_of(on_host)).intersection(self.devices)
        if left:
            return f"{left} are on the host as well"
        missing = next(filter(None, (wishes.missing(self.sandbox.check) for wishes in self.wishes)), None)
        return missing or "; ".join(f"{device} is{unlike}" for device in self.devices
                                    if (unlike := self.node.manager.unlike_attached(device, on_host))) or None

    def is_attached(self):
        return self.pod_problem() is None

    def assert_attached(self):
        problem = self.pod_problem()
        if problem:
            raise Lost(f"the container was accepted, but {problem}; {self.node.state()}")

    def files_problem(self):
        """How what the next container reads differs from what the pod has."""
        listing = self.sandbox.check("ip", "-j", "addr")
        for claim in self.claims:
            for path in self.node.plugin_dir.glob(f"dra-device-metadata/{claim.namespace}_{claim.name}/*/metadata.json"):
                metadata, _ = json.JSONDecoder().raw_decode(path.read_text())
                for device in metadata["requests"][0]["devices"]:
                    read = device["networkData"]
                    shown = self.node.manager.as_simulated(pod_links.network_data(listing, read["interfaceName"]))
                    if all(ip.startswith("fe80:") for ip in shown.get("ips", ())):  # the kernel may make it later
                        read.pop("ips", None)
                        shown.pop("ips", None)
                    if read != shown:
                        return f"its containers read {read}, and it has {shown}"
        return None

    def in_table(self):
        rows = self.node.rows()
        return len(rows) == len(self.devices) and all(row.get("SandboxID") == self.sandbox.id for row in rows)

    def nowhere_in_table(self):
        return all("SandboxID" not in row for row in self.node.rows())

    def refusal(self):
        """What the refusal of a rival names."""
        return self.devices[0]

    def assert_not_given_twice(self):
        """Another claim for the same devices, or for parts of them, is refused."""
        def attempt():
            try:
                self.try_claims("prepare", self.rival)
            except Refused as e:
                if self.refusal() in str(e):
                    return
                raise
            raise Lost(f"{self.devices} are given to a second claim")
        self.until_done("a rival's prepare", attempt)

    # --- from the beginning to the end

    def phases(self, restarts):
        yield "prepare", self.prepare, lambda: True
        yield "attach", self.attach, self.in_table
        for name in restarts:
            yield f"restart {name}", lambda name=name: self.restart(name), self.in_table
        yield "detach", self.detach, self.nowhere_in_table
        yield "unprepare", self.unprepare, lambda: True

    def live(self, restarts=()):
        for phase, step, condition in self.phases(restarts):
            self.proxy.begin(phase)
            step()
            self.node.settle(condition)
            self.node.assert_nothing_left_in_netns()
            if self.sandbox:
                wait_for(lambda: not self.files_problem(), SETTLE_SECONDS, self.files_problem)
            self.proxy.begin("between")
            self.node.settle(condition)  # the fault may have come with a late message
            if self.sandbox and phase != "attach" or phase == "attach" and not restarts:
                self.assert_attached()
                self.assert_not_given_twice()
                self.node.settle(self.in_table)

    def end(self):
        """The API server's part: the claims are deleted."""
        for claim in (*self.claims, self.rival):
            claim.path.unlink()

    def abandon(self):
        if self.sandbox:
            self.sandbox.close()


class BondLife(Life):
    """The devices are the members of the bond net0, which has what the claim asks for."""

    def __init__(self, node, seed):
        self.of_bond = link_wishes.Wishes(seed, 0, "net0", with_port=False, is_bond=True)
        super().__init__(node, seed)
        self.wishes = [self.of_bond]

    def _claim(self, name, devices):
        results = [nc.result(device, "r0") for device in devices]
        return nc.Claim(self.node, name, results, [claim_config(self.node.manager, 0, self.of_bond)], pod_uid=self.uid)

    def pod_problem(self):
        script = "ip -d -j link; cat /proc/sys/net/ipv4/conf/net0/arp_filter 2>/dev/null; true"
        listing, _, value = self.sandbox.check("sh", "-c", script).rpartition("]")
        links = {link["ifname"]: link for link in json.loads(listing + "]") if "UP" in link["flags"]}
        members = {name: self.node.manager.device_named(link) for name, link in links.items() if link.get("master") == "net0"}
        if members != {f"net0_{n}": device for n, device in enumerate(self.devices)}:
            return f"the members that are up are {members}"
        if "net0" not in links or links["net0"]["linkinfo"]["info_data"]["mode"] != "balance-xor" or value.strip() != "1":
            return f"net0 is {links.get('net0')}, with arp_filter {value}"
        return self.of_bond.missing(self.sandbox.check)


class BoundLife(Life):
    """The devices have no link, so nothing is attached. Containers get their files."""

    def _claim(self, name, devices):
        results = [nc.result(device, f"r{n}") for n, device in enumerate(devices)]
        config = [nc.opaque(self.node.manager.parameters(n), [f"r{n}"]) for n in range(len(devices))]
        return nc.Claim(self.node, name, results, config, pod_uid=self.uid)

    def assert_prepared(self):
        problem = self.pod_problem()
        if problem:
            raise Lost(f"prepared, but {problem}")

    def pod_problem(self):
        unlike = {device: self.node.manager.unlike_bound(device) for device in self.devices}
        return "; ".join(f"{device} is there{text}" for device, text in unlike.items() if text) or None

    def files_problem(self):
        given = "".join(path.read_text() for path in self.node.cdi_dir.glob("*.json"))
        groups = [function.group for function in self.node.manager.adapter.functions[:N_DEVICES]]
        return next((f"no container gets group {group}" for group in groups if f'"/dev/vfio/{group}"' not in given), None)

    def in_table(self):
        return len(self.node.rows()) == len(self.devices)


class QueueLife(Life):
    """The pod has several claims, each with a queue of the same adapter; none is left for one more."""

    def __init__(self, node, seed):
        self.queues = {}  # UID of a claim -> its queue
        super().__init__(node, seed)
        self.devices = node.manager.devices * node.manager.count

    def _make_claims(self):
        return [self._claim(f"c{n}") for n in range(self.node.manager.count)], self._claim("rival")

    def _claim(self, name):
        share = self.node.manager.share(self.node.manager.devices[0], str(uuid.uuid4()))
        parameters = {"interfaceSysctlIPv4": {"arp_filter": "1"}} | self.node.manager.options
        return nc.Claim(self.node, name, [share], [nc.opaque(parameters)], pod_uid=self.uid)

    def rows(self):
        return {row["ClaimUID"]: row for row in self.node.rows()}

    def assert_prepared(self):
        for claim in self.claims:
            wait_for(lambda claim=claim: claim.status, SETTLE_SECONDS, "prepared, but a claim has no status")
        self.queues = {uid: row["PreparedDevice"]["physicalQueueID"] for uid, row in self.rows().items()}
        if set(self.queues) != {claim.uid for claim in self.claims} or \
                set(self.queues.values()) != self.node.manager.reserved:
            raise Lost(f"prepared, but the claims have the queues {self.queues}")

    def pod_problem(self):
        rows = self.rows()
        queues = {uid: row["PreparedDevice"]["physicalQueueID"] for uid, row in rows.items()}
        if queues != self.queues:
            return f"the claims had the queues {self.queues}, and have {queues}"
        if self.node.manager.leases:
            known = {row["PreparedDevice"]["physicalQueueID"]: row["PreparedDevice"]["virtualQueueID"] for row in rows.values()}
            leased = self.node.manager.leased()
            if leased != known or set(leased) != self.node.manager.reserved:
                return f"queues {leased} are leased, and the claims say {known}"
        value = self.sandbox.check("cat", f"/proc/sys/net/ipv4/conf/{self.node.manager.interface}/arp_filter").strip()
        return None if value == "1" else f"arp_filter is {value}"

    def refusal(self):
        return f"device {self.devices[0]} has less than 1 left"

    def end(self):
        """Every queue can be had again, also by the one that was refused."""
        if self.node.manager.leased():
            raise Lost(f"unprepared, but the queues {self.node.manager.leased()} are leased")
        again = [self.rival, *(self._claim(f"again{n}") for n in range(1, len(self.devices)))]
        self.until_done("prepare after all", lambda: self.try_claims("prepare", *again))
        queues = [row["PreparedDevice"]["physicalQueueID"] for row in self.rows().values()]
        if sorted(queues) != sorted(self.node.manager.reserved):
            raise Lost(f"the queues that can be prepared again are {queues}")
        self.until_done("unprepare after all", lambda: self.try_claims("unprepare", *again))
        for claim in again[1:]:
            claim.path.unlink()
        super().end()


# --- one walk -------------------------------------------------------------------------------------------


class Injection:
    """A fault in one daemon, at one boundary."""

    MIN_SECONDS = 0.5

    def __init__(self, node, case):
        self.node, self.case = node, case
        self.since = self.until = None
        self.stopped = None  # the process that is
        act = self.kill if case.fault == "kill" else self.stop
        self.fault = rpc_proxy.Fault(case.boundary.point, case.boundary.side, act)

    def arm(self):
        self.node.proxy.fault = self.fault
        self.node.proxy.caller_returned = False
        self.node.proxy.ticks = [self.tick]

    def disarm(self):
        self.node.proxy.ticks = []
        self.node.proxy.fault = None
        self.go_on()

    def kill(self):
        self.node.restart(self.case.daemon)

    def stop(self):
        with self.node.changing:
            self.stopped = self.node.daemons[self.case.daemon]
        self.node.stopped.add(self.stopped.pid)
        self.stopped.suspend()
        self.node.proxy.caller_returned = False
        self.since = time.monotonic()

    def tick(self):
        """Ends a stop when the first call that the process has left unanswered is past its deadline and
        whoever started it has heard of that."""
        if self.stopped is None:
            return
        now = time.monotonic()
        if self.until is None:
            self.until = self.node.proxy.pending(self.case.daemon)
        proxy = self.node.proxy  # nobody waits for a restart, or for the detach after StopPodSandbox
        if now > max(self.until or 0, self.since) + self.MIN_SECONDS and (proxy.caller_returned or not proxy.caller_waits):
            self.go_on()

    def go_on(self):
        stopped, self.stopped = self.stopped, None
        if stopped is not None:
            stopped.resume()


def restart_of(boundary):
    kind, _, name = boundary.point.phase.partition(" ")
    return [name] if kind == "restart" else []


def difference(what, before, after):
    """For a report."""
    texts = [json.dumps(value, indent=1, sort_keys=True).splitlines() for value in (before, after)]
    return "\n".join([f"the {what} are not what they were",
                      *list(difflib.unified_diff(*texts, "before", "after", n=1, lineterm=""))[2:]])


class Walker:
    """Makes nodes and walks through them; a node that a walk has spoilt is left for a new one."""

    def __init__(self, manager=None, pods_of=None):
        self.manager = manager or managers.dummy()
        self.pods_of = pods_of or (lambda node: FakePods(node.directory / "nri.sock", node.manager))
        self.node = self.directory = self.before = None

    def open(self):
        self.directory = tempfile.TemporaryDirectory(prefix="netclaim-", dir=procs_module.MEMORY, ignore_cleanup_errors=True)
        self.manager.clear()
        self.node = Node(pathlib.Path(self.directory.name), self.manager, self.pods_of)
        self.node.settle()
        self.manager.remember()
        # What is made once only is there from then on. A manager holds more if RDMA was there when it started.
        self._live_once([self.manager.name] if isinstance(self.manager, managers.Rdma) else ())
        self._live_once()
        self.node.wait_status_written()
        self.before = {**dict(self.node.world()), "descriptors": self.node.steady_descriptors()}

    def close(self, failed=False):
        if self.node:
            self.node.close(failed)
            self.directory.cleanup()
        self.node = None

    def new_life(self, seed):
        self.manager.refresh()
        if self.manager.bonds:
            return BondLife(self.node, seed)
        return (QueueLife if self.manager.shared else BoundLife if self.manager.binds else Life)(self.node, seed)

    def _live_once(self, restarts=()):
        life = self.new_life("undisturbed")
        life.live(restarts)
        life.end()

    def boundaries(self):
        """Every message of an undisturbed life, and the instants before and after it. Those that do not
        come each time are left out: nobody could wait for them."""
        traces = []
        for _ in range(2):
            self.node.proxy.trace.clear()
            self._live_once(daemons_of(self.manager))
            traces.append([point for point in self.node.proxy.trace if point.phase != "between"])
        # an inspection comes by a timer, so only into a life that a busy machine has slowed down
        points = [point for point in traces[0] if point in set(traces[1]) and point.method not in ("device.read", "netns.read")]
        left_out = set(traces[0]).symmetric_difference(traces[1])
        return [Boundary(point, side) for point in points for side in ("before", "after")], sorted(left_out, key=str)

    def compare(self):
        differs = None

        def look():
            nonlocal differs
            differs = next(((what, self.before[what], value) for what, value in self.node.world()
                            if value != self.before[what]), None)
            return differs is None
        wait_for(look, 3, lambda: difference(*differs))
        self.node.forget_ended()

    def walk(self, case):
        """None, or what was lost. Raises DidNotCome if the boundary never came, however often the life
        was lived: which of two messages is first is at times for the scheduler to say."""
        for _ in range(TRIES):
            with contextlib.suppress(DidNotCome):
                return self._walk_once(case)
        raise DidNotCome(str(case.boundary))

    def _walk_once(self, case):
        if not self.node:
            self.open()
        self.node.proxy.trace.clear()
        self.node.pods.next_habit()
        injection = Injection(self.node, case)
        life = self.new_life(str(case))
        injection.arm()
        try:
            life.live(restart_of(case.boundary))
            wait_for(lambda: injection.stopped is None, STEP_SECONDS, "the stopped process goes on")
            life.end()
            self.compare()
            if self.node.proxy.problems:
                return self._failed("the proxy had problems", life, injection)
            if not injection.fault.fired.is_set():
                raise DidNotCome
        except (AssertionError, mprpc.Error, TimeoutError, OSError, subprocess.SubprocessError) as e:
            return self._failed(f"{type(e).__name__}: {e}", life, injection)
        finally:
            injection.disarm()
        return None

    def _failed(self, reason, life, injection):
        injection.disarm()
        report = [reason, *[f"told: {text}" for text in life.told[-5:]], *self.node.proxy.problems,
                  *[f"{wishes.name} was to have {', '.join(wishes.options) or 'no options'}" for wishes in life.wishes]]
        keep = os.environ.get("CRASH_LOGS")
        if keep:
            path = pathlib.Path(keep)
            path.mkdir(parents=True, exist_ok=True)
            with open(path / f"{uuid.uuid4().hex[:6]}.log", "w", encoding="utf-8") as log:
                log.write("\n".join([str(injection.case), *report, *map(str, self.node.proxy.trace)]))
                for name, text in self.node.processes.logs()[-12:]:
                    log.write(f"\n--- {name}\n" + "\n".join(text.splitlines()[-150:]))
        life.abandon()
        self.close(failed=True)
        return "\n".join(report)


# --- all of them ------------------------------------------------------------------------------------------


def cases_of(boundaries, daemons, faults):
    return [Case(boundary, daemon, fault) for boundary in boundaries for fault in faults for daemon in daemons]


def share_of(cases, every, offset):
    """By their names and not their places: each job finds the boundaries itself, and in an order of its own."""
    return [case for case in cases if zlib.crc32(str(case).encode()) % every == offset]


def evenly(cases, count):
    """So many of them, from the first to the last."""
    every = max(1, len(cases) // count)
    while math.gcd(every, len(DAEMONS) * len(FAULTS)) > 1:  # else each of them would be of the same daemon
        every += 1
    return cases[every // 2::every]


def walk_all(walker, cases, say=print):
    """Walks them; returns [(case, what was lost)] and how many boundaries never came."""
    failures = []
    missed = 0
    for number, case in enumerate(cases, 1):
        started = time.monotonic()
        try:
            lost = walker.walk(case)
        except DidNotCome:
            missed += 1
            say(f"--   {number}/{len(cases)} {case}: it did not come")
            continue
        say(f"{'LOST' if lost else 'ok  '} {number}/{len(cases)} {case} ({time.monotonic() - started:.1f} s)")
        if lost:
            failures.append((case, lost))
            say("    " + lost.replace("\n", "\n    "))
    return failures, missed


def walk_sample(walker, cases):
    """As walk_all. Timers repeat messages in a life that a busy machine has slowed down, so a repeat that was
    traced may never come again. The first message of its like is walked in its place."""
    failures, missed = [], 0
    for case in cases:
        lost, absent = walk_all(walker, [case])
        if absent and case.boundary.point.nth > 1:
            first = Boundary(dataclasses.replace(case.boundary.point, nth=1), case.boundary.side)
            lost, absent = walk_all(walker, [dataclasses.replace(case, boundary=first)])
        failures += lost
        missed += absent
    return failures, missed


def summary(boundaries, walks, failures, missed, seconds):
    return (f"{boundaries} boundaries, {walks} walks, {walks - failures - missed} with nothing lost, {failures} failures, "
            f"{missed} to boundaries that did not come, {seconds:.0f} s")


def parse():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--every", type=int, default=1, metavar="N", help="only one of N parts")
    parser.add_argument("--offset", type=int, default=0, metavar="K", help="this one, from 0")
    parser.add_argument("--jobs", type=int, default=1, metavar="J", help="so many nodes at a time")
    parser.add_argument("--fault", choices=FAULTS, action="append", help="only this one")
    parser.add_argument("--daemon", choices=sorted({*DAEMONS, managers.Sriov.name, managers.RxQueue.name}), action="append",
                        help="only this one")
    parser.add_argument("--only", default="", metavar="TEXT", help="only boundaries whose description has it")
    parser.add_argument("--phase", action="append", help="only boundaries of this one")
    parser.add_argument("--containerd", choices=("17", "21"),
                        help="with a real containerd's pods; unless phases are given, attach and detach")
    parser.add_argument("--manager", choices=tuple(KINDS), default="dummy",
                        help="whose devices; sriov: functions of real adapters; ports: a whole port; rxqueue: receive queues; "
                             "leases: these leased to the pods' interfaces; netkit: leased to a device of the manager")
    parser.add_argument("--list", action="store_true", help="tell the boundaries and end")
    return parser.parse_args()


def run_jobs(options):
    """Shares the walks among processes of this program, and adds up what they say."""
    rest = [f"--{name}={value}" for name in ("fault", "daemon", "phase") for value in getattr(options, name) or ()]
    rest += [f"--{name}={value}" for name in ("only", "containerd") if (value := getattr(options, name))]
    commands = [[__file__, "--every", str(options.every * options.jobs), "--manager", options.manager,
                 "--offset", str(options.offset + job * options.every), *rest] for job in range(options.jobs)]
    last = [""] * options.jobs

    def relay(job, line):
        last[job] = line
        print(f"[{job}] {line}", end="", flush=True)
    started = time.monotonic()
    status = walk_jobs.run(commands, relay)
    if status < 2:
        numbers = [[int(word) for word in line.split() if word.isdigit()] for line in last]
        print(summary(numbers[0][0], sum(n[1] for n in numbers), sum(n[3] for n in numbers),
                      sum(n[4] for n in numbers), time.monotonic() - started))
    return status


def main():
    options = parse()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(3))
    if options.jobs > 1:
        return run_jobs(options)
    with contextlib.ExitStack() as stack:
        pods_of = None
        if options.containerd:
            import crash_cri  # it imports much
            pods_of = stack.enter_context(crash_cri.runtime(options.containerd))
            options.phase = options.phase or crash_cri.PHASES
        walker = Walker(KINDS[options.manager](), pods_of)
        stack.callback(walker.close, failed=True)
        return walk(walker, options)


def walk(walker, options):
    started = time.monotonic()
    walker.open()
    boundaries, left_out = walker.boundaries()
    for point in left_out:
        print(f"left out, it does not come each time: {point}")
    wanted = [boundary for boundary in boundaries if options.only in str(boundary)
              and boundary.point.phase in (options.phase or [boundary.point.phase])]
    print(f"{len(boundaries)} boundaries, {len(wanted)} of them wanted")
    if options.list:
        print("\n".join(map(str, wanted)))
        return 0
    cases = cases_of(wanted, options.daemon or daemons_of(walker.manager), options.fault or FAULTS)
    cases = share_of(cases, options.every, options.offset)
    failures, missed = walk_all(walker, cases, lambda text: print(text, flush=True))
    walker.close()
    for case, lost in failures:
        print(f"FAILED: {case}: {lost.splitlines()[0]}")
    print(summary(len(wanted), len(cases), len(failures), missed, time.monotonic() - started), flush=True)
    return 1 if failures or not cases else 0


if __name__ == "__main__":
    sys.exit(main())
