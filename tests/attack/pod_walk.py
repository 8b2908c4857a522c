#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""A random walk of a pod that is root in its network namespace and means ill: statd, netnsd and a device manager
hand it a device, it does to that what it can, and ends, one way or another. Then all links of the host, with what
ethtool, sysfs and tc know of them, must be as before, and another pod's device as well.

    pod_walk.py --seconds 600              walk after walk, with seeds from a random one on
    pod_walk.py --seed 7 --walks 1         one walk
    pod_walk.py --manager dummy            dummy links, not functions of real adapters
    pod_walk.py --replay FILE              a list of steps, as it was printed

A walk that finds something is made short and printed. Needs root, and adapters with SR-IOV: see attackwalk.sh.
"""
import argparse
import collections
import contextlib
import json
import os
import pathlib
import random
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import time

if __name__ == "__main__":
    sys.dont_write_bytecode = True
    TESTS = pathlib.Path(__file__).resolve().parents[1]
    sys.path[:0] = [str(TESTS / name) for name in ("lib", "crash", "model")]

import bpf
import ethtool
import netclaim as nc
import managers
import mprpc
import nsfd
import pod_inside
import procs as procs_module
import sriovlib
from model_walk import shorten
from world import Pod

STEPS = 40
# detach: the runtime reports it while its processes live; die: they have ended before; unprepare: nobody reports it;
# lost: its namespace ends while statd is away; forgotten: the same, and no record of its claim is left
ENDS = ("detach", "detach", "die", "unprepare", "lost", "forgotten")
IF_NAME = "net1"  # in the pod
DETACH_SECONDS = 1.8 + 1.5  # pod.detach has the first (common/wire/api.c); the second is this machine's
RETURN_SECONDS = 30  # by then what a pod held is back, when it has ended
SHORTEN_SECONDS = 240

# of no use to compare: what the wire decides, what is counted, and who has set a value
SYSFS_OF_ITS_OWN = {"addr_assign_type", "name_assign_type", "carrier", "carrier_changes", "carrier_up_count",
                    "carrier_down_count", "operstate", "speed", "duplex", "uevent", "byte_queue_limits", "statistics"}
# that a function which was reset has another of
NEW_BY_RESET = {"link ifindex", "sysfs ifindex", "sysfs iflink"}


class Finding(AssertionError):
    """What must not be."""


# --- what the pod does ----------------------------------------------------------------------------

TEXTS = ("net1", "eth0", "eth2", "dummy0", "nc0123456789abc", "netclaim:", "sp\xe9ilt", "",
         "a-name-longer-than-fifteen-bytes")
# marks of claims that there are not; what is behind the first two was how a port had been, in a version before 0.2
MARK = "netclaim:11111111-2222-4333-8444-555555555555"
ALIASES = (f"{MARK}:0000-01-10-0 666.3.33024", f"{MARK}:0000-01-10-0 667.0.33024",
           f"{MARK}:0000-01-10-1", f"{MARK}:dummy1", "netclaim:?", "")
NUMBERS = (0, 1, 2, 3, 7, 68, 1400, 1500, 9000, 1 << 16, 1 << 31, (1 << 32) - 1)
INTEGERS = {2: "B", 3: "H", 4: "I", 5: "Q", 6: "B", 7: "H", 8: "I", 9: "Q"}  # NL_ATTR_TYPE_* -> struct's letter
NESTED = 13
COMMANDS = (
    "ip link set DEV down", "ip link set DEV up", "ip link set DEV name net2", "ip link set DEV name eth1",
    "ip link set DEV promisc on", "ip link set DEV allmulticast on", "ip link set DEV arp off multicast off",
    "ip link set DEV mode dormant", "ip link set DEV protodown on", "ip link set DEV addrgenmode none",
    "ip link set DEV address 02:00:5e:00:53:01", "ip link set DEV broadcast 03:00:00:00:00:66",
    "ip link set DEV gso_max_size 16000 gso_max_segs 8", "ip link set DEV group 9", "ip link set DEV netns 1",
    "ip link property add dev DEV altname eth3", "ip link property add dev DEV altname the-pods-own",
    "ip link add dummy0 type dummy", "ip link add nc0123456789abc type dummy", "ip link add eth2 type veth peer eth3",
    "ip link add link DEV name DEV.7 type vlan id 7", "ip link add link DEV name mac0 type macvlan mode passthru",
    "ip link add br0 type bridge", "ip link set DEV master br0", "ip link del DEV",
    "ip address add 10.0.0.7/24 dev DEV", "ip address add fd00::7/64 dev DEV nodad", "ip address flush dev DEV",
    "ip neighbour add 10.0.0.8 lladdr 02:00:00:00:00:08 dev DEV", "ip route add 10.8.0.0/16 dev DEV",
    "ip maddress add 33:33:00:00:00:77 dev DEV", "tc qdisc replace dev DEV root pfifo limit 1",
    "tc qdisc replace dev DEV root netem loss 100%", "tc qdisc add dev DEV clsact",
    "tc filter add dev DEV ingress matchall action drop", "tc filter add dev DEV egress matchall action drop")
SYSFS_FILES = {"threaded": "1", "gro_flush_timeout": "20000", "napi_defer_hard_irqs": "2", "tx_queue_len": "3",
               "queues/rx-*/rps_cpus": "1", "queues/rx-*/rps_flow_cnt": "32", "queues/tx-*/xps_cpus": "2",
               "queues/tx-*/byte_queue_limits/limit_max": "1000", "proto_down": "1", "carrier": "0"}

# how often a kind of step is chosen
WEIGHTS = {"attr": 40, "run": 30, "ethtool": 12, "alias": 6, "sysfs": 6, "bpf": 5, "forge": 3, "churn": 1,
           "crowd": 1, "away": 1}


class Chooser:
    """Steps by a seed, of the attributes that this kernel has. Each is a dictionary that JSON can hold."""

    def __init__(self, seed, attributes, without=()):
        self.random = random.Random(seed)
        self.attributes = attributes
        self.weights = {kind: weight for kind, weight in WEIGHTS.items() if kind not in without}

    def payload(self, policy):
        if letter := INTEGERS.get(policy.get("type")):
            size = struct.calcsize(letter)
            return (self.random.choice(NUMBERS) & (1 << 8 * size) - 1).to_bytes(size, sys.byteorder)
        if policy.get("type") == NESTED:
            return b"".join(pod_inside.attribute(self.random.randrange(1, 12), self.payload(self.random.choice(
                ({"type": 4}, {"type": 2}, {})))) for _ in range(self.random.randrange(3)))
        if self.random.random() < 0.5:
            return self.random.choice(TEXTS).encode("latin-1")[:policy.get("bytes", 255)] + b"\0"
        return self.random.randbytes(self.random.choice((1, 4, 6, 6, 8, 32)))

    def step(self):
        kind = self.random.choices(list(self.weights), self.weights.values())[0]
        if kind == "attr":
            number = self.random.choice(list(self.attributes))
            return {"do": kind, "attr": number, "data": self.payload(self.attributes[number]).hex(),
                    "message_type": self.random.choice((pod_inside.RTM_SETLINK, pod_inside.RTM_NEWLINK))}
        if kind == "run":
            return {"do": kind, "command": self.random.choice(COMMANDS)}
        if kind == "alias":
            return {"do": kind, "text": self.random.choice(ALIASES)}
        if kind == "bpf":
            what, where = self.random.choice((("xdp", "generic"), ("xdp", "driver"), ("xdp-held", "generic"),
                                              ("tcx", "ingress"), ("tcx", "egress")))
            return {"do": kind, "what": what, "where": where}
        if kind == "sysfs":
            file = self.random.choice(list(SYSFS_FILES))
            return {"do": kind, "file": file, "value": SYSFS_FILES[file]}
        if kind == "ethtool":
            return {"do": kind, "what": self.random.choice(list(ethtool.COMMANDS)), "word": self.random.randrange(12),
                    "value": self.random.choice((0, 0, 1, 64, 80, 256, (1 << 32) - 1))}
        return {"do": kind, **({"links": self.random.choice((20, 300, 1500))} if kind == "crowd" else {})}


# --- what the host sees ---------------------------------------------------------------------------


def read_sysfs(directory):
    """path -> text, of all files below a link's directory that can be read and are not left out."""
    found = {}
    for path in sorted(directory.iterdir()):
        if path.name in SYSFS_OF_ITS_OWN or path.is_symlink():
            continue
        if path.is_dir():
            found.update({f"{path.name}/{name}": text for name, text in read_sysfs(path).items()})
        else:
            with contextlib.suppress(OSError):
                found[path.name] = path.read_text().strip()
    return found


def look_at(link):
    """what -> value, of a link on the host."""
    name = link["ifname"]
    found = {f"link {key}": value for key, value in sriovlib.settled(link).items()}
    if link.get("parentdev") and not (sriovlib.PCI / link["parentdev"] / "virtfn0").exists():
        found |= {f"ethtool {what}": data.hex() for what, data in ethtool.read_all(name).items()}
        found |= {f"sysfs {file}": text for file, text in read_sysfs(pathlib.Path("/sys/class/net") / name).items()}
        found |= {f"tcx {way}": bpf.count_tcx(link["ifindex"], way) for way in ("ingress", "egress")}
    return found


def run_json(*command):
    text = subprocess.run(command, check=True, capture_output=True).stdout.decode(errors="backslashreplace")
    try:
        return json.loads(text)
    except ValueError as e:  # iproute2 writes names as they are
        raise Finding(f"{' '.join(command)}: a link has a name that is no text: {e}") from e


def look():
    """(link, what) -> value, of all links of this namespace."""
    found = {}
    for link in run_json("ip", "-d", "-j", "link"):
        found |= {(link["ifname"], what): value for what, value in look_at(link).items()}
    for link in run_json("ip", "-d", "-j", "address"):
        kept = [a for a in link["addr_info"] if a.get("scope") != "link"]
        found[link["ifname"], "addresses"] = [a["local"] for a in kept]
    qdiscs = collections.defaultdict(list)
    for qdisc in run_json("tc", "-j", "qdisc"):
        qdiscs[qdisc["dev"]].append(qdisc["kind"])
    return found | {(name, "qdiscs"): kinds for name, kinds in qdiscs.items() if (name, "link ifname") in found}


def differences(before, now):
    return [f"{name}: {what} is {now.get((name, what))!r}, was {before.get((name, what))!r}"
            for name, what in sorted(before.keys() | now.keys()) if before.get((name, what)) != now.get((name, what))]


# --- the node -------------------------------------------------------------------------------------


class Box:
    """A namespace, and a pod in it."""

    def __init__(self, node, device, number):
        parameters = {"podIfName": IF_NAME, **node.manager.parameters(number)}
        self.claim = nc.Claim(node.netclaim, f"c{number}", [nc.result(device)], [nc.opaque(parameters)],
                             pod_uid=f"pod-{number}")
        self.ref = {"podUID": f"pod-{number}", "sandboxID": f"s{number}"}
        self.netns = Pod()
        self.process = None
        self.device = device
        self.number = number

    def begin(self):
        command = self.netns.inside("unshare", "--mount", "--pid", "--fork", "--kill-child", sys.executable, "-B",
                                    pod_inside.__file__, IF_NAME)
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.process.stdout.readline() == "ready\n", "the pod does not begin"

    def do(self, step):
        self.process.stdin.write(json.dumps(step) + "\n")
        self.process.stdin.flush()
        return json.loads(self.process.stdout.readline())

    def die(self):
        """All of its processes, and its namespace, if nobody else has it open."""
        if self.process:
            self.process.kill()
            self.process.stdin.close()
            self.process.stdout.read()  # until the last one has ended
            self.process.stdout.close()
            self.process.wait()
        self.process = None
        if self.netns:
            self.netns.close()
        self.netns = None


class Node:
    """statd, netnsd and the manager, a neighbour that does nothing, and one pod after another."""

    def __init__(self, manager, reset):
        self.manager = manager
        self.reset = reset
        manager.clear()
        manager.equip(lambda *command: subprocess.run(command, check=True, capture_output=True))
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="netclaim-", dir=procs_module.MEMORY))
        self.procs = procs_module.Processes(self.directory)
        configuration = manager.configuration()
        if reset:
            configuration["spec"]["deviceManagerConfigs"]["sriov"]["resetFunctions"] = True
        self.netclaim = nc.Netclaim(self.procs, self.directory, configuration)
        self.front = None
        self.boxes = 0
        self.statd = self.netclaim.start_statd()
        self.netclaim.start_netnsd()
        self.program = self.procs.start(manager.program, "--runtime-dir", self.netclaim.runtime_dir, "--log-level", "debug",
                                        *manager.arguments)
        self.connect()
        manager.remember()
        if manager.has_ports:
            sriovlib.announce(manager.addresses.values())
        self.neighbour = self.new_box(manager.devices[1])
        self.attach(self.neighbour)
        self.before = self.look()
        self.neighbours_before = self.look_at_neighbour()

    def connect(self):
        self.netclaim.wait_peer("netnsd", "connected", 20)
        self.netclaim.wait_peer(self.manager.name, "published", 60)
        self.netclaim.wait_ready()
        self.front = self.netclaim.as_nrihookd()

    def new_box(self, device):
        self.boxes += 1
        return Box(self, device, self.boxes)

    def attach(self, box):
        self.front.call("claim.prepare", box.claim.ref, timeout=30)
        self.front.call("pod.attach", box.ref, [box.netns.fd], timeout=30)

    def look(self):
        return {key: value for key, value in look().items() if not (self.reset and key[1] in NEW_BY_RESET)}

    def look_at_neighbour(self):
        link = self.neighbour.netns.links()[IF_NAME]
        return {(IF_NAME, what): value for what, value in sriovlib.settled(link).items()}

    # --- how a pod ends

    def try_detach(self, box):
        """Whether it was done. It must be answered in time, and what is answered must be so."""
        begun = time.monotonic()
        try:
            self.front.call("pod.detach", box.ref, timeout=20)
            error = None
        except mprpc.Error as e:
            error = e
        seconds = time.monotonic() - begun
        if seconds > DETACH_SECONDS:
            raise Finding(f"detach answered after {seconds:.1f} s: {error or 'done'}")
        if error is None and self.manager.physical and not sriovlib.link_of(self.manager.addresses[box.device]):
            raise Finding("detach answered that it is done, and the device is not on the host")
        return error is None

    def end(self, box, how):
        if how in ("lost", "forgotten"):
            self.statd.kill()
        if how not in ("detach", "unprepare"):
            box.die()
        if how == "forgotten":
            self.forget(box)
        if how in ("lost", "forgotten"):
            self.statd = self.netclaim.start_statd()
            self.connect()
            self.front.call("pod.attach", self.neighbour.ref, [self.neighbour.netns.fd], timeout=30)
        if how != "unprepare":
            self.try_detach(box)
        if how == "unprepare":
            self.try_unprepare(box)
        box.die()
        deadline = time.monotonic() + RETURN_SECONDS
        while how != "forgotten" and not self.try_unprepare(box):
            if time.monotonic() > deadline:
                raise Finding(f"its claim is not given back: {self.refusal}")
            time.sleep(0.1)
        box.claim.path.unlink()

    def forget(self, box):
        """The node's record and the claim's status."""
        state = self.netclaim.state_dir
        for path in (state / "boot", state / "claims" / f"{box.claim.uid}.json", box.claim.status_path):
            path.unlink(missing_ok=True)

    def try_unprepare(self, box):
        try:
            self.front.call("claim.unprepare", box.claim.ref, timeout=45)
        except mprpc.Error as e:
            self.refusal = e
            return False
        return True

    # --- what must be then

    def check(self, box, log_start):
        """Returns what the manager has reported of the device that is not as it was: that much may be."""
        for process in self.procs.all:
            if not process.expected and not process.running():
                raise Finding(f"{process.name} ended with status {process.status}")
            if bad := re.search(r".*(?:internal error|Assertion|AddressSanitizer|runtime error).*", process.log):
                raise Finding(f"{process.name} logged: {bad[0]}")
        found = []

        def is_as_before():
            found[:] = (differences(self.before, self.look())
                        + differences(self.neighbours_before, self.look_at_neighbour()))
            return not found
        with contextlib.suppress(AssertionError):
            procs_module.wait_for(is_as_before, 0.5, "the host's being as before")
        reported = re.findall(r"some of its settings could not be restored.*", self.program.log[log_start:])
        own = self.manager.physical and sriovlib.link_of(self.manager.addresses[box.device])
        if found and not (reported and all(text.startswith(f"{own}: ") for text in found)):
            raise Finding("; ".join(found))
        return reported if found else []

    def check_forgotten(self, box):
        """The audit puts it back as well as it can; what the pod has written must not be taken for a record."""
        if not self.manager.has_ports:
            return []
        address = self.manager.addresses[box.device]
        pf = next(pf for pf in self.manager.counts if address in sriovlib.vfs_of(pf))

        def vlan():
            return sriovlib.vlan_of(pf, sriovlib.vfs_of(pf).index(address))
        with contextlib.suppress(AssertionError):  # a link whose mark the pod has removed is not found by it
            procs_module.wait_for(lambda: vlan() != self.manager.vlan(box.number), 0.5, "the audit")
        if vlan() not in (0, self.manager.vlan(box.number)):
            raise Finding(f"the pod has chosen VLAN {vlan()} for the port")
        return []

    def walk(self, steps, say=lambda text: None):
        """Returns reported differences."""
        *steps, last = steps
        log_start, begun = len(self.program.log), time.monotonic()
        box = self.new_box(self.manager.devices[0])
        self.attach(box)
        try:
            box.begin()
            for step in steps:
                say(f"{time.monotonic() - begun:5.2f} s {json.dumps(step)}  {box.do(step)}")
            say(f"{time.monotonic() - begun:5.2f} s {json.dumps(last)}")
            self.end(box, last["how"])
            say(f"{time.monotonic() - begun:5.2f} s ended")
        finally:
            box.die()
        forgotten = last["how"] == "forgotten" and self.manager.physical  # else its link has ended with the pod
        reported = self.check_forgotten(box) if forgotten else self.check(box, log_start)
        say(f"{time.monotonic() - begun:5.2f} s checked")
        return reported

    def close(self, failed):
        self.front.close()
        self.neighbour.die()
        try:
            if not failed:
                self.procs.finish()
                return
            for process in self.procs.all:
                if process.running():
                    process.kill()
        finally:
            if logs := os.environ.get("POD_LOGS"):
                shutil.copytree(self.directory, pathlib.Path(logs) / self.directory.name,
                                ignore=shutil.ignore_patterns("*.sock"))
            shutil.rmtree(self.directory)
            self.manager.clear()  # the neighbour's device was not freed, and later tests use the same adapters


class Walker:
    """Walks one after the other on a node, which is made anew when one has found something."""

    def __init__(self, kind, reset=False):
        self.kind = kind
        self.reset = reset
        self.node = None

    def walk(self, steps, say=lambda text: None):
        """What was found, or None."""
        self.node = self.node or Node(managers.LINKS[self.kind](), self.reset)
        try:
            reported = self.node.walk(steps, say)
            if reported:
                print("reported:", *reported, flush=True)
            if reported or steps[-1]["how"] == "forgotten":  # then nobody knows what it was like before
                self.close()
            return None
        except Finding as e:
            self.close(failed=True)
            return e

    def close(self, failed=False):
        if self.node:
            self.node.close(failed)
        self.node = None


def random_steps(seed, attributes, without=()):
    chooser = Chooser(seed, attributes, without)
    steps = [chooser.step() for _ in range(chooser.random.randrange(1, STEPS + 1))]
    return [*steps, {"do": "end", "how": chooser.random.choice(ENDS)}]


def report(walker, steps, found, say, seconds=SHORTEN_SECONDS):
    say(f"    {found}")
    *steps, last = steps
    short = shorten(steps, lambda rest: walker.walk([*rest, last]) is not None, seconds)
    say(f"    {len(short) + 1} steps lead to it:")
    say("\n".join(json.dumps(step) for step in [*short, last]))


def parse():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=600, metavar="S", help="begin no walk after this (600)")
    parser.add_argument("--walks", type=int, metavar="N", help="at most so many")
    parser.add_argument("--seed", type=int, metavar="N", help="of the first walk; the next ones count up")
    parser.add_argument("--manager", choices=managers.LINKS, default="sriov", help="whose devices (sriov)")
    parser.add_argument("--replay", type=pathlib.Path, metavar="FILE", help="the steps in this file")
    parser.add_argument("--reset", action="store_true",
                        help="functions are reset after each claim; without it pods set nothing by sysfs, which stays")
    parser.add_argument("--without", action="append", default=[], choices=WEIGHTS, help="no steps of this kind")
    parser.add_argument("--verbose", action="store_true", help="print each step and its answer")
    parser.add_argument("--shorten", type=float, default=SHORTEN_SECONDS, metavar="S", help="try for so long")
    parser.add_argument("--findings", type=int, default=1000, metavar="N", help="go on until there are so many")
    return parser.parse_args()


def main():
    options = parse()
    if options.manager in ("dummy", "macvlan"):
        nsfd.unshare(nsfd.CLONE_NEWNET)  # the host of this walk
    if not options.reset:
        options.without.append("sysfs")
    walker = Walker(options.manager, options.reset)
    if options.replay:
        steps = [json.loads(line) for line in options.replay.read_text().splitlines()]
        found = walker.walk(steps, print)
        walker.close()
        print(found or "nothing")
        return 1 if found else 0
    attributes = pod_inside.link_attributes()

    def say(text):
        if options.verbose:
            print(text, flush=True)
    print(f"the kernel takes {len(attributes)} attributes of a link", flush=True)
    seed = first = random.SystemRandom().randrange(1 << 30) if options.seed is None else options.seed
    begun, findings = time.monotonic(), 0
    while time.monotonic() < begun + options.seconds and findings < options.findings and (
            options.walks is None or seed < first + options.walks):
        steps = random_steps(seed, attributes, options.without)
        found = walker.walk(steps, say)
        if found:
            findings += 1
            print(f"seed {seed}, after {time.monotonic() - begun:.0f} s:", flush=True)
            report(walker, steps, found, lambda text: print(text, flush=True), options.shorten)
        seed += 1
    walker.close()
    print(f"{seed - first} pods from seed {first}, {findings} findings")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
