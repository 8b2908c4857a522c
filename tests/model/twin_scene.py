# SPDX-License-Identifier: Apache-2.0
"""The node of one twin walk with its adapters and pods, and what each event does to them.

An event that does not fit the scene does nothing, so any part of a walk can be replayed.
"""

import collections
import contextlib
import dataclasses
import os
import pathlib
import shutil
import tempfile
import time

import mprpc
import netclaim as nc
import procs
from adapters import Simulation
from child_node import PARENT
from node_builder import Use
from twin_daemons import ProxiedNode
from twin_foreign import ForeignObjects
from twin_parents import DEVICES, SEGMENTS, MacvlanParent, PhysicalFunction
from twin_view import links_of
from world import UPLINK, WIRE, Pod, World, configure

MANAGERS = {"macvlan": "dmgr-macvlan", "vf": "dmgr-sriov"}
MAX_PODS = 2
IDLE_SECONDS = 0.3  # without a message, after which an interruption is no longer expected
BROKEN = {"lost", "failed"}  # kinds of problems
LEASED = (range(100, 126), range(126, 151))  # the host numbers that the DHCP server may have
RENEWS = ("--dhcp-authoritative", "--dhcp-option=58,3", "--dhcp-option=59,600")


class Difference(Exception):
    """What a walk has found: lines of text for each subject."""

    def __init__(self, title, subjects):
        super().__init__(title)
        self.title, self.subjects = title, subjects

    def __str__(self):
        lines = [self.title]
        for subject, found in self.subjects.items():
            lines += [f"  {subject}", *(f"    {line}" for line in found)]
        return "\n".join(lines)


@dataclasses.dataclass
class Workload:
    """A pod with one device of each entry of networks."""

    networks: list
    parameters: dict
    has_claim_for_each: bool = False  # otherwise one claim has all devices
    uses: list = ()  # of each claim
    devices: list = ()
    foreign: ForeignObjects = None

    @property
    def use(self):
        """The one that has the sandbox."""
        return self.uses[0]


def set_field(fields, path, value):
    """path: names with dots between them. None removes the field, and parents that are empty."""
    name, _, rest = path.partition(".")
    if rest:
        set_field(fields.setdefault(name, {}), rest, value)
    else:
        fields[name] = value
    if fields[name] in (None, {}):
        del fields[name]


def mtu_of(parameters):
    return parameters.get("interface", {}).get("mtu")


class Scene(contextlib.ExitStack):
    def __init__(self, setup, seconds, counts):
        """setup: the first line of a walk. seconds: how long the node may take to settle."""
        super().__init__()
        self.kind, self.seconds, self.counts = setup["pods"], seconds, counts
        self.networks = {
            name: {"name": name, "count": DEVICES}
            | ({"type": "sriov"} if self.kind == "vf" else {})
            | fields
            for name, fields in setup["networks"].items()
        }
        self.spec = {"networks": list(self.networks.values())}
        self.pods = {}
        self.renews, self.leased, self.server = setup.get("renews", False), 0, None
        self.chosen = collections.defaultdict(set)  # network -> indexes of its parents so far
        with contextlib.ExitStack() as undo:
            undo.push(self)
            self._build(setup.get("podNetwork", "cilium"))
            undo.pop_all()

    def _build(self, pod_network):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="netclaim-", dir=procs.MEMORY))
        self.callback(shutil.rmtree, directory)
        self.callback(self._keep_logs, directory)
        self.world = world = self.enter_context(World(pod_network))
        self.callback(lambda: [pod.use.pod.close() for pod in self.pods.values()])
        simulation = None
        if self.kind == "vf":
            (directory / "adapters").mkdir()
            simulation = Simulation(directory / "adapters", world.node, world.peer)
            self.enter_context(simulation)
        self.node = ProxiedNode(procs.Processes(directory), directory, world)
        self.callback(self.node.close)
        self._build_segments()
        if simulation:
            self.node.simulation, self.node.tree = simulation, simulation.tree
            self.parents = {n: PhysicalFunction(world, s, simulation) for n, s in SEGMENTS.items()}
        else:
            self.parents = {n: MacvlanParent(world, s) for n, s in SEGMENTS.items()}
        for parent in self.parents.values():
            parent.plug()
        self._note_parents()
        self._write_configuration()
        dhcp = []
        if any(network.get("dhcp") for network in self.networks.values()):
            self._serve()
            dhcp = ["netnsd-dhcp", "ipam-dhcp"]
        self.node.start_daemons("netnsd", MANAGERS[self.kind], *dhcp)

    def _serve(self):
        """If it renews, a pod asks every three seconds, and loses an address of the other range."""
        if self.server:
            self.server.stop()
        hosts = LEASED[self.leased]
        lan, store = (f"{s.ipv4(hosts[0])},{s.ipv4(hosts[-1])}" for s in SEGMENTS.values())
        more = f"--interface={WIRE}", f"--dhcp-range={store},1h", *RENEWS * self.renews
        self.server = self.node.serve(*more, addresses=lan)

    def _build_segments(self):
        """A redirect, which a host remembers, would make an older pod differ."""
        world = self.world
        configure(world.node, f"link delete {UPLINK}", f"link delete {PARENT}")
        world.node.run("sysctl", "-w", "net.ipv4.conf.all.promote_secondaries=1")
        configure(
            world.peer,
            f"link set {WIRE} address 02:00:00:00:01:02 type bridge mcast_snooping 0",
            *(f"address add {s.ipv4('3/24')} dev {s.bridge}" for s in SEGMENTS.values()),
        )
        links = "all", *(segment.bridge for segment in SEGMENTS.values())
        world.peer.run("sysctl", "-w", *(f"net.ipv4.conf.{n}.send_redirects=0" for n in links))
        self.hosts = {"lan": world.host, "store": world.peer}

    @staticmethod
    def _keep_logs(directory):
        if target := os.environ.get("MODEL_LOGS"):
            os.makedirs(target, exist_ok=True)
            for path in directory.glob("*.log"):
                shutil.copy(path, target)

    def _write_configuration(self):
        self.node.configure(nc.config({}, []) | {"spec": self.spec})

    # --- what the walk knows

    def _parents_of(self, network):
        selector = self.networks[network].get("parent")
        return [parent for parent in self.parents.values() if parent.is_chosen_by(selector)]

    def _note_parents(self):
        for network in self.networks:
            self.chosen[network] |= {parent.index for parent in self._parents_of(network)}

    def is_misplaced(self, network):
        """After an exchange of names, a pattern chooses the adapter of the other segment."""
        return self._parents_of(network) != [self.parents[network]]

    def can_start(self, pod):
        """Whether a new pod with this claim must work now."""
        if self.kind == "vf" and any(map(self.is_misplaced, self.networks)):
            return False  # both networks name one adapter, and only the first gets its functions
        for name in pod.networks:
            parent, network = self.parents[name], self.networks[name]
            mtu = mtu_of(pod.parameters) or mtu_of(network.get("parameters", {})) or 0
            is_cabled = parent.is_plugged and parent.has_carrier
            if not is_cabled or self.is_misplaced(name) or mtu > parent.mtu:
                return False
        return True

    def keeps_another_parent(self, pod):
        """Whether a link of the pod is on an adapter that its network had chosen earlier."""
        links = links_of(pod.use.pod)
        return self.kind == "macvlan" and any(
            links.get(f"net{number}", {}).get("link_index", 0)
            in self.chosen[network] - {self.parents[network].index}
            for number, network in enumerate(pod.networks, 1)
        )

    def old_leases(self, pod):
        """The pod's addresses that the DHCP server no longer gives."""
        old = {s.ipv4(host) for s in SEGMENTS.values() for host in LEASED[1 - self.leased]}
        links = links_of(pod.use.pod).values()
        return sorted(old & {each["local"] for link in links for each in link["addr_info"]})

    def rows_of(self, pod):
        uids = {use.claim.uid for use in pod.uses}
        return [row for row in self.node.rows() if row["ClaimUID"] in uids]

    def is_attached(self, pod):
        return all(
            row["State"] == "attached" and not BROKEN & {p["kind"] for p in row.get("Problems", ())}
            for row in self.rows_of(pod)
        )

    # --- waiting

    def recover(self):
        self.node.recover([pod.use for pod in self.pods.values()])

    def deadline(self):
        return time.monotonic() + procs.patient(self.seconds)

    def comes_true(self, condition, deadline):
        """Keeps the daemons running meanwhile. Returns False at the deadline."""

        def outcome():
            self.recover()
            return "true" if condition() else time.monotonic() > deadline and "late"

        return procs.wait_for(outcome, 2 * self.seconds) == "true"

    # --- pods

    def _free_devices(self, networks):
        """Chooses as the scheduler does. None: the node does not offer them on their parents."""
        offered = self.node.offered()
        taken = [row["DeviceName"] for row in self.node.rows()]
        for network in networks:
            parent = self.parents[network]
            free = [d for d in parent.devices() if d not in taken] + [f"{network}-shared"]
            name = next((d for d in free if d in offered), None)
            attributes = offered[name]["attributes"] if name else {}
            shown = attributes.get("parentIfName") or attributes.get("pfName")
            if shown != {"string": parent.name}:
                return None
            taken.append(name)
        return taken[-len(networks) :]

    def _claim_devices(self, pod):
        if not pod.has_claim_for_each:
            return [Use(self.node, pod.devices, pod.parameters).book_shared()]
        uses = []
        for number, device in enumerate(pod.devices, 1):
            use = Use(self.node, device, pod.parameters | {"podIfName": f"net{number}"})
            uses.append(use)
            use.claim.object["status"]["reservedFor"] = uses[0].claim.object["status"][
                "reservedFor"
            ]
            use.book_shared()
        return uses

    def launch(self, like, deadline):
        """Starts a pod like this one. Tries again after a failure, as the kubelet does."""
        networks = like.networks
        pod = Workload(networks, like.parameters, like.has_claim_for_each)
        errors = ["its devices are not offered"]

        def has_started():
            pod.devices = self._free_devices(networks)
            if not pod.devices:
                return False
            pod.uses = self._claim_devices(pod)
            pod.use.pod = Pod(self.world.node, network=self.world.network)
            try:
                for use in pod.uses:
                    use.prepare()
                pod.use.attach()
            except mprpc.Error as error:
                errors.append(str(error))
                self.remove(pod)
                return False
            return True

        if not self.comes_true(has_started, deadline):
            found = [errors[-1], *self.node.notes().splitlines()]
            raise Difference(f"a new pod in {networks} does not start", {"start": found})
        return pod

    def remove(self, pod):
        errors = []

        def has_ended():
            try:
                pod.use.detach()
                for use in pod.uses:
                    use.unprepare()
            except mprpc.Error as error:
                errors.append(str(error))
                return False
            return True

        with pod.use.pod:
            if not self.comes_true(has_ended, self.deadline()):
                raise Difference(f"a pod in {pod.networks} does not end", {"end": errors[-1:]})
        for use in pod.uses:
            use.claim.path.unlink()

    # --- events

    def do(self, event):
        """Does any event but `compare`."""
        interrupt = event.get("interrupt")
        restarts = event["do"] in ("configure", "restart")
        if interrupt and not restarts:
            self.recover()
            self._expect(interrupt)
        self._apply(event)
        if interrupt and restarts:  # not earlier: a daemon that stops waits for a held message
            self._expect(interrupt)
        if interrupt:
            self.comes_true(self._has_passed, self.deadline())
            self.node.proxy.release()
        elif restarts and self.pods:
            self.recover()

    def _apply(self, event):
        fields = {key: value for key, value in event.items() if key not in ("do", "interrupt")}
        getattr(self, f"do_{event['do']}")(**fields)
        self._note_parents()

    def _expect(self, interrupt):
        def on_hold():
            self.node.on_hold = None
            self.counts["interruptions"] += 1
            for event in interrupt["by"]:
                self._apply(event)

        self.node.on_hold = on_hold
        self.node.proxy.hold(interrupt["at"], interrupt.get("method"))

    def _has_passed(self):
        """Whether the interruption has happened, or the daemons have finished without it."""
        return not self.node.on_hold or (
            self.node.proxy.is_idle_for(IDLE_SECONDS)
            and all(self.is_attached(pod) for pod in self.pods.values() if self.can_start(pod))
        )

    def do_start(self, pod, networks, parameters=None, claims="one"):
        wanted = Workload(networks, parameters or {}, claims == "each")
        if pod not in self.pods and len(self.pods) < MAX_PODS and self.can_start(wanted):
            self.pods[pod] = self.launch(wanted, self.deadline())
            self.pods[pod].foreign = ForeignObjects(self.pods[pod].use.pod)

    def do_end(self, pod):
        if pod in self.pods:
            self.recover()
            self.remove(self.pods.pop(pod))

    def do_configure(self, fields, network=None):
        """statd reads a file only when it starts."""
        for path, value in fields.items():
            set_field(self.networks[network] if network else self.spec, path, value)
        self.node.end_daemon("statd", "stop")
        self._write_configuration()

    def do_restart(self, daemons, how):
        for name in daemons:
            self.node.end_daemon(name, how)

    def do_kill(self, daemon):
        """The daemon stays away during the following changes of the adapters."""
        self.node.end_daemon(daemon, "kill")

    def do_addresses(self, parent, addresses):
        self.parents[parent].set_addresses(addresses)

    def do_leases(self):
        if self.server and self.renews:
            self.leased = 1 - self.leased
            self._serve()

    def do_carrier(self, parent, present):
        if self.parents[parent].is_plugged:
            self.parents[parent].set_carrier(present)

    def do_mtu(self, parent, mtu):
        self.parents[parent].set_mtu(mtu)

    def do_rename(self, parent, name):
        if all(other.name != name for other in self.parents.values()):
            self.parents[parent].rename(name)

    def do_exchange(self):
        first, second = self.parents.values()
        names = first.name, second.name
        first.rename("renamed")
        second.rename(names[0])
        first.rename(names[1])

    def do_unplug(self, parent):
        if self.parents[parent].is_plugged and self.parents[parent].has_carrier:
            self.parents[parent].unplug()

    def do_plug(self, parent):
        if not self.parents[parent].is_plugged:
            self.parents[parent].plug()
