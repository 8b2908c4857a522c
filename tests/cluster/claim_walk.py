# SPDX-License-Identifier: Apache-2.0
"""A random walk: a node with random adapters, random claims for them, and random changes of the node meanwhile. The
scheduler decides, the kubelet prepares, and after each step claim_rules.py says whether all of it can be."""
import functools
import itertools
import time
from typing import NamedTuple

import netclaim as nc
from claim_rules import given_twice, is_evicted, refusals, wrongly_offered, wrongly_tainted
from cluster_netclaim import RESOURCE
from procs import wait_for
from sriov_netclaim import OWN, ClaimsNetclaim, device_name
from sysfs_tree import SysfsTree

WHOLE, PARTS = "physicalFunctions", "virtualFunctions"
IS_FUNCTION = f"has({OWN}.vfID)"
IS_PORT = f"!{IS_FUNCTION}"
SAME = [f"{nc.DRIVER}/pfPCIAddr", f"{nc.DRIVER}/adapter", "resource.kubernetes.io/numaNode"]

QUEUES = "queues"  # the pool
NIC = "nic0"

EFFECTS = ["None", "NoSchedule", "NoExecute"]
NO_CARRIER = f"{nc.DRIVER}/no-carrier"
TOLERATIONS = [[{"operator": "Exists", **effect}] for effect in ({}, {"key": NO_CARRIER, "effect": "NoSchedule"}, {"effect": "NoExecute"})]

BOOT_SECONDS = 300  # until then a manager that starts gives a port without a carrier some time: common/manager/inventory/damper.c
SETTLE_SECONDS = 90  # a carrier that was lost several times counts as lost for up to a minute: common/manager/inventory/damper.c


class Port(NamedTuple):
    addr: str
    link: str
    numa_node: int
    functions: list  # the addresses of its virtual functions, when it has them

    @property
    def device(self):
        return device_name(self.addr)


class Node(ClaimsNetclaim):
    """Adapters of files, with a link for each port, and receive queues. host: the namespace of the links; wire: that of
    their other ends."""

    def __init__(self, procs, rundir, cluster, host, wire, chance):
        super().__init__(procs, rundir, cluster)
        self.chance, self.host, self.wire = chance, host, wire
        self.tree = SysfsTree(rundir / "sys")
        self.ports = [self.add_port(adapter, port) for adapter in range(chance.randint(1, 3)) for port in range(chance.randint(1, 2))]
        self.port_of = {device_name(addr): port.device for port in self.ports for addr in port.functions}
        self.queues = chance.randint(1, 4)
        self.add_link(NIC)
        self.cut = set()  # links without a carrier
        self.effect = chance.choice(EFFECTS)
        self.pools = self.random_pools()
        self.create_config({"sriov": {"enabled": True}, "rxQueue": {"enabled": True, "ifaces": [
            {"ifName": NIC, "count": self.queues}]}}, self.pools, deviceTaints={"noCarrier": self.effect})
        self.statd = self.start_statd()
        self.manager = self.start_manager()
        self.queue_manager = self.start_rxqueue(via=host.inside())
        self.start_draplugind()
        self.kube = self.kubelet()
        self.kube.register()

    def add_link(self, name):
        self.wire.ip(f"link add {name} numrxqueues 8 type veth peer name {name}-end")
        self.wire.ip(f"link set {name}-end up")
        self.wire.ip(f"link set {name} netns {self.host.path}")
        self.host.ip(f"link set {name} up")

    def add_port(self, adapter, number):
        bus, link = f"0000:{adapter + 3:02x}", f"port{adapter}{number}"
        count = self.chance.randint(1, 4)
        port = Port(f"{bus}:00.{number}", link, adapter % 2, [f"{bus}:10.{4 * number + at}" for at in range(count)])
        self.add_link(link)
        self.tree.pf(port.addr, link, total=count, numa_node=port.numa_node)
        self.add_functions(port)
        return port

    def add_functions(self, port):
        for index, addr in enumerate(port.functions):
            self.tree.vf(port.addr, index, addr, driver="vfio-pci", numa_node=port.numa_node)

    def has_functions(self, port):
        return (self.tree.devices / port.functions[0]).exists()

    def random_pools(self):
        """Some share ports: one pool has them whole, another in parts, or both have the same."""
        links = [port.link for port in self.ports]
        return [{"name": name, "filter": {"deviceManagers": ["sr-iov"],
                                          "pfNames": self.chance.sample(links, self.chance.randint(1, len(links)))},
                 "offer": self.chance.choice([[WHOLE], [PARTS], [WHOLE, PARTS]])}
                for name in sorted(self.chance.sample("abcd", self.chance.randint(1, 3)))] + [{"name": QUEUES, "filter": {"deviceManagers": ["rxQueue"]}}]

    def offers(self):
        """The pool of each device: the first of those that match."""
        found = {NIC: QUEUES}
        for port, pool in itertools.product(self.ports, reversed(self.pools[:-1])):
            if port.link in pool["filter"]["pfNames"]:
                functions = port.functions if PARTS in pool["offer"] and self.has_functions(port) else []
                devices = [device_name(addr) for addr in functions] + [port.device] * (WHOLE in pool["offer"])
                found.update(dict.fromkeys(devices, pool["name"]))
        return found

    def devices_of(self, link):
        return next(([port.device, *map(device_name, port.functions)] for port in self.ports if port.link == link), [NIC])

    def taints(self):
        """Of each device whose port has no carrier, as wrongly_tainted() takes them."""
        return {device: {NO_CARRIER: self.effect} for link in self.cut for device in self.devices_of(link) if self.effect != "None"}

    def start_manager(self):
        manager = self.start_sriov("--sysfs-root", self.tree.path, via=self.host.inside())
        manager.wait_log(r"serving \d+ device", 20)
        return manager

    def complete_slices(self):
        """The devices as the scheduler has them; None: it waits for the rest of a generation."""
        slices = self.slices()
        pools = [s["spec"]["pool"] for s in slices]
        if not pools or any(pool != pools[0] for pool in pools) or len(pools) != pools[0]["resourceSliceCount"]:
            return None
        return {device["name"]: device for s in slices for device in s["spec"].get("devices") or ()}

    # --- changes

    def change_pools(self):
        self.pools = self.random_pools()
        self.patch_config({"pools": self.pools})

    def change_functions(self):
        """A port loses its virtual functions, or has them again."""
        port = self.chance.choice(self.ports)
        if self.has_functions(port):
            for addr in port.functions:
                self.tree.remove(addr)
        else:
            self.add_functions(port)
        if self.chance.random() < 0.5:
            self.restart_manager()
        else:
            self.host.uevent("bind", "pci", f"/devices/pci0000:00/{port.functions[0]}")

    def change_carrier(self, claimed):
        """Of a link that is on the host, so not of a port that a claim has; more often of one whose other devices claims have."""
        links = [NIC, *(port.link for port in self.ports if port.device not in claimed)]
        used = [link for link in links if claimed.intersection(self.devices_of(link))]
        link = self.chance.choice(used if used and self.chance.random() < 0.7 else links)
        self.wire.ip(f"link set {link}-end {'up' if link in self.cut else 'down'}")
        self.cut ^= {link}

    def change_effect(self):
        self.effect = self.chance.choice([effect for effect in EFFECTS if effect != self.effect])
        self.patch_config({"deviceTaints": {"noCarrier": self.effect}})

    def restart_manager(self):
        self.manager.kill()
        self.manager = self.start_manager()

    def restart_queue_manager(self):
        self.queue_manager.kill()
        self.queue_manager = self.start_rxqueue(via=self.host.inside())

    def restart_statd(self):
        self.statd.kill()
        self.statd = self.start_statd()
        self.wait_ready()


def tolerations(claim, entry):
    """Of the request that an entry of the allocation is for: "net0", or "net0/port" for one of its alternatives."""
    name, _, alternative = entry["request"].partition("/")
    request, = [request for request in claim["spec"]["devices"]["requests"] if request["name"] == name]
    chosen = next((one for one in request.get("firstAvailable", ()) if one["name"] == alternative), request.get("exactly"))
    return chosen.get("tolerations", ())


class Walk:
    """One pod for each claim. What is prepared is what the kubelet has an answer for."""

    def __init__(self, node, say=print):
        self.node, self.chance, self.say = node, node.chance, say
        self.prepared = set()  # names of claims
        self.numbers = itertools.count(1)
        say(f"ports: {node.ports}\npools: {node.pools}\nqueues: {node.queues}")
        self.settle()

    def held(self):
        """What the claims' objects have, as claim_rules.py takes it."""
        claims = self.node.cluster.items(f"{RESOURCE}/namespaces/{self.node.namespace}/resourceclaims")
        return [(claim["metadata"]["name"], {**entry, "tolerations": tolerations(claim, entry)}) for claim in claims
                for entry in claim.get("status", {}).get("allocation", {}).get("devices", {}).get("results", ())]

    def waiting(self):
        """Claims that the kubelet has yet to prepare."""
        return sorted({name for name, _ in self.held()} - self.prepared)

    def settle(self, lasting=()):
        """Waits until the slices are what the node has, and ends the pods that are evicted then. Returns their names. lasting:
        taints that no slice may lack meanwhile."""
        held = [entry for entry in self.held() if entry[0] in self.prepared]
        claimed = {entry["device"] for _, entry in held}
        # the link of a port that a claim has is down or in the pod: its carrier is as it was, or unknown
        unknown = {device for port in self.node.ports if port.device in claimed for device in self.node.devices_of(port.link)}
        wrong = []

        def look():
            devices = self.node.complete_slices()
            if devices is None:
                wrong[:] = ["slices are missing"]
                return False
            seen = {name: device for name, device in devices.items() if name not in unknown}
            assert not wrongly_tainted({name: device for name, device in seen.items() if name in lasting}, lasting)
            wrong[:] = [*wrongly_offered(devices, held, self.node.port_of, self.node.offers()),
                        *wrongly_tainted(seen, self.node.taints())]
            return not wrong
        wait_for(look, SETTLE_SECONDS, lambda: f"the end of {wrong}")
        return self.end_evicted()

    def end_evicted(self):
        devices = self.node.published()
        evicted = {name for name, entry in self.held() if is_evicted(devices.get(entry["device"], {}), entry)}
        for name in sorted(evicted):
            wait_for(lambda pod=name: self.is_ending(pod), 60, f"the eviction of {name}")
            self.say(f"{name} is evicted")
            self.finish(name)
        assert [entry for entry in self.held() if self.is_ending(entry[0])] == []
        return evicted

    def is_ending(self, name):
        return "deletionTimestamp" in self.node.cluster.pod(self.node.namespace, name)["metadata"]

    def check(self, held):
        assert given_twice(held, self.node.port_of, self.node.queues) == []

    # --- claims

    def random_tolerations(self):
        return {"tolerations": self.chance.choice(TOLERATIONS)} if self.chance.random() < 0.4 else {}

    def random_request(self, name):
        """Of devices of one pool: functions, ports, or whatever there is."""
        def devices(expression, count):
            return {"deviceClassName": self.node.device_class(self.chance.choice(self.node.pools[:-1])["name"]),
                    "selectors": [{"cel": {"expression": expression}}], **count}
        some = {"count": self.chance.randint(1, 3), **self.random_tolerations()}
        return {"name": name, **self.chance.choice([
            {"exactly": devices(IS_FUNCTION, some)},
            {"exactly": devices(IS_PORT, {"count": 1})},
            {"exactly": devices("true", some)},
            {"exactly": devices("true", {"allocationMode": "All"})},
            {"firstAvailable": [{"name": "port", **devices(IS_PORT, {"count": 1})},
                                {"name": "functions", **devices(IS_FUNCTION, some)}]}])}

    def make_claim(self, settled=True):
        """settled: the scheduler has the slices as they are now."""
        name = f"claim-{next(self.numbers)}"
        if self.chance.random() < 0.2:
            requests, constraints = [{"name": "queue", "exactly": {
                "deviceClassName": self.node.device_class(QUEUES), "capacity": {"requests": {"rxQueues": "1"}},
                **self.random_tolerations()}}], []
        else:
            requests = [self.random_request(f"net{at}") for at in range(self.chance.choice([1, 1, 2]))]
            constraints = self.chance.choice([[], [], [{"matchAttribute": self.chance.choice(SAME)}]])
        self.node.make_claim_for(requests, name, constraints)
        entries = self.node.decision(name)
        self.say(f"{name}: {requests} {constraints}: {[entry['device'] for entry in entries] or 'must wait'}")
        if settled:
            devices = self.node.published()
            assert not [entry for owner, entry in self.held() if owner == name and refusals(devices[entry["device"]], entry)]
        return name

    def prepare(self, name):
        """Returns why not; empty: it is prepared."""
        claim = self.node.claim(name)
        error = self.node.kube.prepare([self.node.ref(claim)])[claim["metadata"]["uid"]].get("error", "")
        self.say(f"prepare {name}: {error or 'done'}")
        if not error:
            self.prepared.add(name)
        return error

    def finish(self, name):
        """The pod ends."""
        self.say(f"finish {name}")
        if name in self.prepared:
            claim = self.node.claim(name)
            assert self.node.kube.unprepare([self.node.ref(claim)])[claim["metadata"]["uid"]].get("error", "") == ""
            self.prepared.remove(name)
        self.node.delete_claim(name)

    # --- steps

    def step_claim(self):
        name = self.make_claim()
        if name not in self.waiting():
            self.finish(name)

    def step_prepare(self):
        for name in self.waiting()[:1]:
            assert self.prepare(name) == ""

    def step_finish(self):
        names = sorted(self.prepared | set(self.waiting()))
        if names:
            self.finish(self.chance.choice(names))

    def step_change(self):
        """The node changes while a pod waits for devices. What the kubelet has not prepared by then the node does not know of, so
        it may offer it to others: one of them is refused."""
        if self.chance.random() < 0.7:
            for name in self.waiting():
                assert self.prepare(name) == ""
        before = set(self.prepared)
        last = {self.make_claim()}
        claimed = {entry["device"] for _, entry in self.held()}
        change = self.chance.choice([
            self.node.change_pools, self.node.change_functions, self.node.restart_manager, self.node.restart_queue_manager,
            self.node.restart_statd, self.node.change_effect, *[functools.partial(self.node.change_carrier, claimed)] * 3])
        self.say(getattr(change, "func", change).__name__)
        taints = self.node.taints()
        change()
        lasting = {name: taint for name, taint in self.node.taints().items()
                   if taints.get(name) == taint and time.monotonic() > BOOT_SECONDS}
        self.say(f"pools: {self.node.pools}\nwith functions: {[p.link for p in self.node.ports if self.node.has_functions(p)]}\n"
                 f"without carrier: {sorted(self.node.cut)}: {self.node.effect}")
        last.add(self.make_claim(settled=False))
        last -= self.settle(lasting)
        held = self.held()
        for name in self.waiting():
            self.check([entry for entry in held if entry[0] in {*before, name}])
        for name in sorted({*self.waiting(), *last}):
            if self.prepare(name):
                self.finish(name)

    def run(self, steps):
        choices = [self.step_claim] * 5 + [self.step_prepare] * 3 + [self.step_finish] * 2 + [self.step_change] * 2
        for _ in range(steps):
            self.chance.choice(choices)()
            self.check(self.held())
            self.settle()
        for name in sorted(self.prepared | set(self.waiting())):
            self.finish(name)
        self.settle()
