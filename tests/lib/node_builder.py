# SPDX-License-Identifier: Apache-2.0
"""The builder of nodes: statd, the daemons that a test wants, their configuration, claims and pods.

    node = Node(procs, rundir, world, nc.config(managers, pools))
    node.start_daemons()  # those that the configuration needs
    node.change_pool(limits=[{"vlans": [0]}])
    with node.use("lan-0", {"podIfName": "net1"}) as use:
        node.restart("statd", "dmgr-macvlan")
        assert reaches(use.pod, PEER[0])

The test plays the kubelet and the runtime. For other options or another order it calls the start_*
methods of Netclaim; the node remembers how each daemon was last started, and restart() repeats it.
"""

import functools
import itertools
import json
import subprocess
import uuid

import mprpc
import netclaim as nc
from procs import BUILD, patient, wait_for

# section of the configuration -> program
MANAGERS = {name: f"dmgr-{name.lower()}" for name in ("dummy", "macvlan", "rxQueue", "sriov")}
# daemon -> its state when it works. draplugind and nrihookd also need a peer that the test plays.
WORKING = dict.fromkeys(MANAGERS.values(), "published") | {
    "netnsd": "connected",
    "netnsd-dhcp": "connected",
    "ipam-cni": "connected",
    "ipam-dhcp": "registered",
}


class Use:
    """One claim, and a pod for it."""

    numbers = itertools.count(1)

    def __init__(self, node, device, parameters, name=None):
        """device: its name, or a list of names for one request."""
        self.node, self.pod = node, None
        name = name or f"c{next(self.numbers)}"
        self.sandbox = {"podUID": f"pod-{name}", "sandboxID": f"sandbox-{name}"}
        self.attach_with = {}  # more fields of pod.attach
        config = [nc.opaque(parameters)] if parameters else []
        results = [nc.result(each) for each in ([device] if isinstance(device, str) else device)]
        self.claim = nc.Claim(node, name, results, config, pod_uid=f"pod-{name}")
        if node.grants_net_admin:
            self.with_net_admin()

    @classmethod
    def of_file(cls, node, path):
        """For a claim that the node has already."""
        use, claim = cls(node, [], None, "unused"), json.loads(path.read_text())
        use.claim.path.unlink()
        use.claim.object, use.claim.path = claim, path
        use.claim.name, use.claim.uid = claim["metadata"]["name"], claim["metadata"]["uid"]
        use.sandbox["podUID"] = claim["status"]["reservedFor"][0]["uid"]
        return use

    def book(self, **capacity):
        """Makes it a claim for a share of its device."""
        (result,) = self.claim.object["status"]["allocation"]["devices"]["results"]
        result |= {"shareID": str(uuid.uuid4()), "consumedCapacity": capacity}
        self.claim.write()
        return self

    def book_shared(self):
        """Takes one interface of each device of a shared network, as the scheduler does."""
        for result in self.claim.object["status"]["allocation"]["devices"]["results"]:
            if result["device"].endswith("-shared"):
                result |= {"shareID": str(uuid.uuid4()), "consumedCapacity": {"interfaces": "1"}}
        self.claim.write()
        return self

    def with_pod(self, *containers, init=()):
        """Writes its pod, with these security contexts."""
        (user,) = self.claim.object["status"]["reservedFor"]
        metadata = {"name": user["name"], "namespace": self.claim.namespace, "uid": user["uid"]}
        spec = {
            name: [{"securityContext": context} for context in contexts]
            for name, contexts in (("containers", containers), ("initContainers", init))
        }
        path = self.node.claims_dir / f"{self.claim.namespace}_{user['name']}.yaml"
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
        path.write_text(json.dumps(pod))
        return self

    def with_net_admin(self):
        return self.with_pod({"capabilities": {"add": ["NET_ADMIN"]}})

    def _call(self, method, *arguments):
        return self.node.hook.call(method, *arguments, timeout=patient(30))

    def prepare(self):
        return self._call("claim.prepare", self.claim.ref)

    def attach(self):
        self.pod = self.pod or self.node.world.pod()
        self._call("pod.attach", self.sandbox | self.attach_with, [self.pod.fd])

    def detach(self):
        self._call("pod.detach", self.sandbox)

    def unprepare(self):
        self._call("claim.unprepare", self.claim.ref)

    def __enter__(self):
        self.prepare()
        self.attach()
        return self

    def __exit__(self, *_):
        self.detach()
        self.unprepare()


class Node(nc.Netclaim):
    def __init__(self, procs, rundir, world=None, configuration=None):
        super().__init__(procs, rundir, configuration)
        self.world = world
        self.host = world and world.node  # the daemons' network namespace; None: the test's own
        self.tree = None  # a SysfsTree for the managers
        self.simulation = None  # of adapters, for dmgr-sriov
        self.daemons, self.mocks = {}, {}  # the latest process by name, and mock by manager type
        self.statd = self.manager = None  # the latter is the first manager, a process or a mock
        self._starts, self._mock_starts = {}, {}

    # --- the configuration

    def spec(self):
        return json.loads(self.config_path.read_text())["spec"]

    def set_spec(self, **fields):
        """Changes the file only. statd reads it when it starts."""
        config = json.loads(self.config_path.read_text())
        config["spec"] |= fields
        self.configure(config)

    def change_spec(self, **fields):
        """Changes the configuration of a node that runs."""
        self.set_spec(**fields)
        self.statd.stop()
        self.restart("statd")

    def change_pool(self, **fields):
        """The same for the first pool."""
        first, *others = self.spec()["pools"]
        self.change_spec(pools=[first | fields, *others])

    # --- daemons

    def start_statd(self, *more, **how):
        self._starts["statd"] = functools.partial(self.start_statd, *more, **how)
        self.statd = self.daemons["statd"] = super().start_statd(*more, **how)
        return self.statd

    def _start(self, program, *more, via=(), name=None):
        name = name or program
        self._starts[name] = functools.partial(self._start, program, *more, via=via, name=name)
        process = super()._start(program, *more, via=via, name=name)
        if name in MANAGERS.values() and self.manager is self.daemons.get(name):
            self.manager = process
        self.daemons[name] = process
        return process

    def play_draplugind(self):
        """Some attaches wait until the files of the containers are written."""
        self.front = mprpc.connect(
            self.runtime_dir / "front.sock", {"claim.changed": lambda *_: {}}
        )
        self.front.call("front.hello", {"role": "draplugind", "version": mprpc.VERSION})

    def via_of(self, name):
        """The command by which this daemon is started."""
        trap = self.simulation.via if self.simulation and name == "dmgr-sriov" else ()
        return self.host.inside(*trap) if self.host else trap

    def start_daemon(self, name):
        """Starts one of WORKING with the usual options, and waits until it works."""
        via = self.via_of(name)
        if name == "netnsd-dhcp":
            self.start_netnsd_dhcp(via=via)
        elif name == "ipam-cni":
            self.start_ipam_cni("--plugin-dir", "/usr/lib/cni", via=via)
        elif self.tree and name in MANAGERS.values() and name != "dmgr-dummy":
            self._start(name, "--sysfs-root", self.tree.path, via=via)
        else:
            self._start(name, via=via)
        self.wait_peer(name, WORKING[name], 30)

    def needed_daemons(self):
        spec = self.spec()
        sections, pools = spec["deviceManagerConfigs"], spec.get("addressPools", ())
        names = ["netnsd", *(MANAGERS[name] for name in sections if sections[name].get("enabled"))]
        names += ["netnsd-dhcp", "ipam-dhcp"] if any("dhcp" in pool for pool in pools) else []
        return names + (["ipam-cni"] if any("ipam" in pool for pool in pools) else [])

    def start_daemons(self, *names, statd=()):
        """Starts statd with these options, and these daemons or all that are needed."""
        self.start_statd(*statd, hook="--standalone" not in statd)
        for name in names or self.needed_daemons():
            self.start_daemon(name)
        self.wait_ready()

    def mock(self, manager_type, devices, **more):
        """Connects a MockManager. Each restart() of statd connects a new one."""
        self._mock_starts[manager_type] = functools.partial(
            self.mock, manager_type, devices, **more
        )
        made = nc.MockManager(self, manager_type, devices, **more)
        if self.manager is self.mocks.get(manager_type):
            self.manager = made
        self.mocks[manager_type] = made
        return made

    def close_mocks(self):
        for mock in self.mocks.values():
            mock.close()

    def running(self, name):
        assert self.daemons[name].running(), f"{name} has ended"
        return self.daemons[name]

    def kill(self, name):
        """One that has ended by itself is left alone, and fails the test at its end."""
        if name in self.daemons and self.daemons[name].running():
            self.daemons[name].kill()

    def start_again(self, name):
        """Starts it as it was last started, and does not wait until it works."""
        self._starts[name]()
        if name == "statd":
            self.close_mocks()
            for start in list(self._mock_starts.values()):
                start()

    def restart(self, *names):
        """Kills those that still run, starts them again, and waits until the node works."""
        for name in names:
            self.kill(name)
        for name in sorted(names, key=lambda name: name != "statd"):
            if name != "statd":
                self.wait_peer(name, "missing")
            self.start_again(name)
        self.wait_working()

    def wait_working(self):
        for name, process in list(self.daemons.items()):
            if name in WORKING and not process.expected:
                self.wait_peer(name, WORKING[name], 30)
        self.wait_ready()

    # --- claims and pods

    def use(self, device, parameters=None):
        return Use(self, device, parameters)

    def prepare(self, claim):
        """For an nc.Claim that needs no pod."""
        self.hook.call("claim.prepare", claim.ref, timeout=patient(30))
        return claim

    def unprepare(self, claim):
        self.hook.call("claim.unprepare", claim.ref)

    # --- what users see

    def devices(self):
        return {row["Name"]: row for row in self.rows(nc.DEVICES)}

    def offered(self):
        """The devices in the node's ResourceSlices, by name."""
        path = self.claims_dir / "resourceslices.json"
        text = wait_for(lambda: path.exists() and path.read_text(), 10, "the slices")
        slices = json.loads(text)["items"]
        return {d["name"]: d for one in slices for d in one["spec"].get("devices") or ()}

    def notes(self):
        return "\n".join(self.status().get("notes") or ())

    def run_statctl(self, *argv):
        command = [BUILD / "statctl", "--runtime-dir", self.runtime_dir, *argv]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def statctl(self, *argv):
        return self.run_statctl(*argv).stdout

    def wait_note(self, text):
        wait_for(lambda: text in self.statctl("status"), 10, lambda: self.statctl("status") + text)
