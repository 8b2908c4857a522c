# SPDX-License-Identifier: Apache-2.0
"""Takes the steps of a cluster's life: what administrators, controllers and power cuts do.

life_steps.py chooses the steps, and life_rules.py says what must hold after each.
"""

import contextlib
import dataclasses
import itertools
import time

import life_rules
import netclaim as nc
from cluster_netclaim import RESOURCE
from controlplane import MERGE_PATCH
from life_networks import (
    LINKS,
    NEW,
    OF_TEAMS,
    RARE_LINK,
    STATEFUL,
    Network,
    addresses_for,
    entries_of,
    is_probed,
)
from life_node import CORDON, Machine, Pod
from life_steps import AGENT, FIRST_NETWORKS, NODES
from life_wire import SUBNETS, Segment
from operator_netclaim import CONFIGS, LEDGER, LEDGER_AND_PAGES, NETWORKS, OperatorNetclaim
from operator_netclaim import NODES as NODE_CONFIGS
from procs import wait_for

CONFIG = f"{CONFIGS}/all"
RELEASE = "netclaim-release-node"
OPERATOR_OPTIONS = "--max-unavailable", 1, "--silence", 60, "--lease-duration", 60
LOG_LINES = 60
STEPS_OF_ONE_NETWORK = {"change": 1, "remove": 1, "mistake": 2}  # the position of its name


@dataclasses.dataclass
class Backup:
    networks: dict
    node_configs: list
    ledger: list
    claims: dict  # a Pod -> status.devices of its claim, and the address there


def as_exported(found, **kind):
    """An object as a backup has it, without status and managedFields."""
    kept = ("name", "namespace", "labels", "annotations", "ownerReferences")
    metadata = {key: value for key, value in found["metadata"].items() if key in kept}
    return {key: found[key] for key in found.keys() - {"status"}} | {"metadata": metadata} | kind


class Walk(contextlib.ExitStack):
    """seconds: how long the cluster may take for what must follow a step."""

    def __init__(self, cluster, procs, rundir, seconds=40):
        super().__init__()
        self.cluster, self.procs, self.rundir, self.seconds = cluster, procs, rundir, seconds
        self.operator, self.operatord = OperatorNetclaim(procs, rundir, cluster), None
        self.namespace = cluster.make_namespace()
        self.segments, self.nodes = {}, {}
        self.deleted = None  # a machine whose Node is deleted, and whose pods may still run
        self.networks = dict(FIRST_NETWORKS)  # as declared, without their mistakes
        self.mistakes = {}  # by the name of the network
        self.written = {}  # the entries that the objects have
        self.seen = {}  # those that the operator has seen
        self.in_force = {}  # the last good networks; a removed one stays while it is served
        self.parents = {}  # of each: the last good parent, and those of the mistakes since
        self.booted = {}  # of each: the machines that have booted since the operator saw a change
        self.with_old_claims = set()  # the machines whose claims were restored since their boot
        self.backup = Backup(self.networks, [], [], {})
        self.ended = []  # pods of the backup that have ended; their objects wait for a restore
        self.numbers = itertools.count()
        self.returned = []  # those that are restored; a kubelet sees them after its next boot

    def run(self, steps, title):
        done = []
        try:
            self._begin()
            for step in steps:
                done.append(step)
                began = time.monotonic()
                self._take(step)
                print(f"{len(done)}: {step}: {time.monotonic() - began:.1f} s")
        except Exception as e:
            e.add_note(f"{title}, at the last of these steps:")
            e.add_note("\n".join(f"    {step}," for step in done))
            self._print_state()
            raise

    def _begin(self):
        self.operator.clean()
        self.callback(self.operator.clean)
        self.callback(self.stop_operator)
        self.segments = {name: self.enter_context(Segment(name)) for name in SUBNETS}
        for name in NODES:
            self._join(name, LINKS + (RARE_LINK,) * (name == NODES[0]))
        self.operator.make_config("all", spec={"networks": []})
        self._configure()
        self.start_operator()
        self._judge()

    def _take(self, step):
        """A step of one network must not disturb the pods of the others, old or new."""
        position = STEPS_OF_ONE_NETWORK.get(step[0])
        others = sorted(self.networks.keys() - {step[position]}) if position else []
        with contextlib.ExitStack() as stack:
            for name, segment in self.segments.items():
                pods = (p for p in self.pods() if p.sandbox and p.segment == name)
                hosts = [pod.host for pod in pods if pod.network in others]
                stack.enter_context(segment.losing_nothing(hosts))
            getattr(self, step[0])(*step[1:])
            self._judge()
        if others := [name for name in others if name != STATEFUL]:
            number, machines = next(self.numbers), self.running_nodes()
            name, node = f"{AGENT}-new-{number}", machines[number % len(machines)].node
            self.create(name, others[number % len(others)], node)
            self._judge()
            self.delete(name)

    def _judge(self):
        self._settle()
        life_rules.start_pods(self)

    def _settle(self):
        if self.operatord:
            self._follow()
        life_rules.wait_settled(self)

    def _follow(self):
        """The operator sees the changes."""
        for name, entry in self.written.items():
            if name == NEW or entry == self.seen.get(name):
                continue
            self.booted[name] = set()
            if name not in self.mistakes:
                self._put_in_force(name, self.networks[name])
            self.parents[name].add(entry.get("parent", "eth0"))
        self.seen = dict(self.written)

    def _put_in_force(self, name, new):
        old = self.in_force.get(name)
        for pod in self.pods():
            is_same = old and old.segment == new.segment
            if pod.network == name and not (is_same and pod.claimed in addresses_for(pod, new)):
                pod.keeps_address = False
        self.in_force[name], self.parents[name] = new, set()
        for segment in self.segments.values():
            segment.set_printer(None)  # a network that sends no probes may have its address now

    def leaving(self):
        """The networks that the operator serves only for their pods."""
        return self.in_force.keys() - self.seen.keys()

    def _print_state(self):
        for pod in self.pods():
            print(pod.name, pod.node.node, pod.host, "runs" if pod.sandbox else pod.refusal)
        for found in *self.objects(), *self.cluster.items(NODE_CONFIGS):
            print(as_exported(found), found.get("status"))
        print(self.operator.ledger())
        for name, machine in self.nodes.items():
            for process, log in machine.procs.logs():
                print(f"--- {name}: {process}", *log.splitlines()[-LOG_LINES:], sep="\n")

    def objects(self):
        return [self.cluster.get(CONFIG), *self.cluster.items(NETWORKS)]

    def running_nodes(self):
        return [machine for machine in self.nodes.values() if machine.is_on]

    def pods(self):
        machines = [*self.nodes.values(), *filter(None, [self.deleted])]
        return [pod for machine in machines for pod in machine.pods]

    # --- the ClusterConfig and the Networks

    def _configure(self):
        entries = entries_of(self.networks, self.namespace, self.mistakes)
        listed = [entry for name, entry in entries.items() if name not in OF_TEAMS]
        self.operator.patch(CONFIG, {"spec": {"spec": {"networks": listed}}})
        for name in OF_TEAMS:
            if name in entries and name not in self.written:
                self._end_deletion(name)
            if name in entries:
                self.operator.apply_network(entries[name])
            elif name in self.written:
                self.cluster.ok("DELETE", f"{NETWORKS}/{name}")
        self.written = entries

    def _end_deletion(self, name):
        """A team that wants its deleted Network back removes the finalizer of the old object."""
        change = {"metadata": {"finalizers": None}}
        self.cluster.api("PATCH", f"{NETWORKS}/{name}", change, content_type=MERGE_PATCH)
        self.seen.pop(name, None)
        for pod in self.pods():
            pod.keeps_address &= pod.network != name

    def mistake(self, kind, network):
        """Replaces an earlier mistake of that network."""
        self.mistakes[NEW if kind == "new network" else network] = kind
        self._configure()

    def correct(self):
        self.mistakes.clear()
        self._configure()

    def change(self, name, *fields):
        self.networks = self.networks | {name: Network(*fields)}
        self.mistakes.pop(name, None)
        self._configure()

    def remove(self, name):
        self.networks = {other: kept for other, kept in self.networks.items() if other != name}
        self.mistakes.pop(name, None)
        self._configure()

    # --- pods

    def create(self, name, network, node):
        """Does nothing if the node is not meant to offer the network now."""
        machine = self.nodes[node]
        if network not in self.seen or network in life_rules.lost_networks(self, machine):
            return
        self._make_template(network)
        spec = {"nodeSelector": {"kubernetes.io/hostname": node}}
        spec |= {"tolerations": [CORDON | {"operator": "Exists"}]} if name.startswith(AGENT) else {}
        self.cluster.make_pod(self.namespace, name, {"net": {"template": network}}, spec=spec)
        bound = self.cluster.wait_bound(self.namespace, name, self.seconds)
        claim = machine.ref(self.cluster.claims_of(bound)["net"])
        machine.pods.append(Pod(name, network, machine, bound["metadata"]["uid"], claim))

    def _make_template(self, network):
        if self.cluster.get(f"{RESOURCE}/deviceclasses/{network}"):
            return
        is_of_network = f'device.attributes["{nc.DRIVER}"].pool == "{network}"'
        self.cluster.ok(
            "POST",
            f"{RESOURCE}/deviceclasses",
            {
                "metadata": {"name": network},
                "spec": {"selectors": [{"cel": {"expression": is_of_network}}]},
            },
        )
        devices = {"requests": [{"name": "net", "exactly": {"deviceClassName": network}}]}
        self.cluster.ok(
            "POST",
            f"{RESOURCE}/namespaces/{self.namespace}/resourceclaimtemplates",
            {"metadata": {"name": network}, "spec": {"spec": {"devices": devices}}},
        )

    def delete(self, name):
        for pod in [*self.returned, *self.pods()]:
            if pod.name == name:
                self._delete(pod)

    def _delete(self, pod):
        """A pod of the backup keeps its objects for a restore, because no client can set a UID.
        A pod that waits does not: its node asks for an address as long as the claim exists.
        """
        is_waiting = pod in pod.node.pods and pod.node.is_on and not pod.sandbox
        if pod in self.returned:
            self.returned.remove(pod)
        else:
            pod.node.stop(pod)
            pod.node.pods.remove(pod)
        if pod in self.backup.claims and pod.network != STATEFUL and not is_waiting:
            self._write_claim(pod, None, "")
            self.ended.append(pod)
        else:
            self._delete_objects(pod)

    def _delete_objects(self, pod):
        self.backup.claims.pop(pod, None)
        self.cluster.delete_pod(self.namespace, pod.name)

    def _write_claim(self, pod, devices, address):
        pod.node.wait_status_written()
        path = f"{RESOURCE}/namespaces/{self.namespace}/resourceclaims/{pod.claim['name']}/status"
        self.operator.patch(path, {"status": {"devices": devices}})
        pod.claimed, pod.keeps_address = address, False

    # --- nodes

    def _join(self, name, links):
        where = self.rundir / name, self.cluster, self.namespace, self.segments
        self.nodes[name] = Machine(self.procs.build, *where, links)
        self.callback(self.nodes[name].power_off)
        self.boot(name)

    def boot(self, node):
        machine = self.nodes[node]
        machine.pods += [pod for pod in self.returned if pod.node is machine]
        self.returned = [pod for pod in self.returned if pod.node is not machine]
        if machine in self.with_old_claims:  # two claims may have the same address
            self.with_old_claims.remove(machine)
            for pod in machine.pods:
                pod.keeps_address = False
        for booted in self.booted.values():
            booted.add(machine)
        machine.boot()

    def _power_off(self, node):
        self.nodes[node].wait_status_written()
        self.nodes[node].power_off()

    def reboot(self, node):
        """So quickly that the Node stays Ready."""
        self._power_off(node)
        self.boot(node)

    def cut_power(self, node):
        self._power_off(node)
        self.nodes[node].set_ready("Unknown")

    def shut_down(self, node):
        """The kubelet announces it, and the node gives up its addresses."""
        self.nodes[node].set_ready("False")
        if self.operatord:
            life_rules.wait_without_spare_addresses(self, self.nodes[node])
        self._power_off(node)

    def blackout(self):
        for machine in self.running_nodes():
            self.cut_power(machine.node)
        for node in self.nodes:
            self.boot(node)

    def give_printer_an_address_of(self, node):
        """Only an address for which netclaim sends a probe, or which is in no range."""
        unsafe = {pod.host.address for pod in self.pods() if pod.sandbox}.union(
            *(n.addresses() for name, n in self.in_force.items() if not is_probed(name, n))
        )
        for pod in self.nodes[node].pods:
            if pod.host and pod.host.address not in unsafe:
                self.segments[pod.segment].set_printer(pod.host.address)
                for other in self.pods():
                    other.keeps_address &= other.claimed != pod.host.address
                return

    def drain(self, node):
        machine = self.nodes[node]
        machine.set_cordoned(True)
        for pod in [*self.returned, *machine.pods]:
            if pod.node is machine and not pod.name.startswith(AGENT):
                self._delete(pod)

    def uncordon(self, node):
        self.nodes[node].set_cordoned(False)

    def replace(self, old, new):
        """The old machine leaves the cluster. If it is on, its pods answer until release()."""
        machine = self.deleted = self.nodes.pop(old)
        machine.kill_daemons()
        for pods in self.ended, self.returned:
            for pod in [pod for pod in pods if pod.node is machine]:
                pods.remove(pod)
                self._delete_objects(pod)
        for pod in machine.pods:
            self._delete_objects(pod)
            pod.name += f" of {old}"
        self.cluster.ok("DELETE", f"/api/v1/nodes/{old}")
        self._join(new, machine.links)

    def release(self):
        """Switches the deleted machine off, and does what `kubectl netclaim release` does."""
        machine, self.deleted = self.deleted, None
        machine.power_off()
        self.operator.patch(LEDGER, {"metadata": {"annotations": {RELEASE: machine.node}}})

        def is_done():
            return RELEASE not in self.cluster.get(LEDGER)["metadata"].get("annotations", {})

        wait_for(is_done, self.seconds, f"the release of {machine.node}")

    # --- the operator, and backups

    def start_operator(self):
        self.procs.all.clear()  # a failure shows only the log of the last operator
        self.operatord = self.operator.start("operatord", *OPERATOR_OPTIONS)
        wait_for(lambda: self.operator.leader(["operatord"]), self.seconds, "the operator's Lease")

    def stop_operator(self):
        operatord, self.operatord = self.operatord, None
        if operatord:
            operatord.stop()

    def spoil_node_config(self, node):
        """A mistake by hand, which stays while no operator runs."""
        path = f"{NODE_CONFIGS}/{node}"
        networks = self.cluster.get(path)["spec"]["networks"]
        spoilt = {"name": f"typo-{len(networks)}", "mode": "misspelt"}
        self.operator.patch(path, {"spec": {"networks": [*networks, spoilt]}})

    def back_up(self):
        while self.ended:
            self._delete_objects(self.ended.pop())
        claims = {}
        for machine in self.nodes.values():
            machine.wait_status_written()
            for pod in machine.pods + [pod for pod in self.returned if pod.node is machine]:
                status = self.cluster.claim(self.namespace, pod.claim["name"])["status"]
                claims[pod] = status.get("devices"), pod.claimed
        maps = self.cluster.items(LEDGER_AND_PAGES)
        self.backup = Backup(
            self.networks,
            [as_exported(found) for found in self.cluster.items(NODE_CONFIGS)],
            [as_exported(found, apiVersion="v1", kind="ConfigMap") for found in maps],
            claims,
        )

    def restore(self, *what):
        """The operator is away while its own objects are replaced, and runs afterwards."""
        needs_restart = "ledger" in what or "node configs" in what
        if needs_restart:
            self.stop_operator()
            for pod in self.pods():
                pod.keeps_address = False
        if "config" in what:
            self.networks, self.mistakes = self.backup.networks, {}
            self._configure()
        if "claims" in what:
            for pod, saved in self.backup.claims.items():
                self._write_claim(pod, *saved)
                self.with_old_claims.add(pod.node)
            self.returned, self.ended = self.returned + self.ended, []
        if "ledger" in what:
            if self.deleted:  # only the ledger knows its addresses
                self.deleted.power_off()
            self.cluster.delete_all(LEDGER_AND_PAGES)
            for saved in self.backup.ledger:
                self.cluster.create(saved)
        if "node configs" in what:
            for saved in self.backup.node_configs:
                self.cluster.api("DELETE", f"{NODE_CONFIGS}/{saved['metadata']['name']}")
                self.cluster.create(saved)
            self.booted = {name: set() for name in self.booted}
        if needs_restart:
            life_rules.wait_settled(self)
            self.start_operator()
