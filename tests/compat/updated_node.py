# SPDX-License-Identifier: Apache-2.0
"""A node that was set up for the last release, and runs that or a later one.

Both get the same command lines, and the same users and groups: only those that the old release
told its administrator to make.
"""

import json
import re
import socket
import uuid

import fake_runtime
import interfaces
import netclaim as nc
import nri_wire
import pod_links
from procs import STATD_USER, Process, patient, wait_for
from sysfs_tree import SysfsTree
from world import POD_LINKS, NamedPod, configure

PF, VF, VFIO, FREE_VF = "0000:01:00.0", "0000:01:10.0", "0000:01:10.2", "0000:01:10.4"
TABLES = ("status", "devices", "allocations", "pools", "statedb")  # commands of statctl
FIRST_ID = int(STATD_USER.partition(":")[0])  # of the user netclaim
SHARE = {"share": "aaaaaaaa-aaaa-4aaa-8aaa-aaaaaaaaaaaa", "capacity": {"rxQueues": "1"}}
FROM_POOL = {"podIfName": "net1", "interface": {"addressPool": "lan"}}


class Pod:
    """A sandbox with one claim for one device. expected is for pod_links.check()."""

    def __init__(self, node, device, parameters, expected=(), **share):
        self.device, self.expected = device, expected
        self.netns = node.world.pod(NamedPod)
        uid = str(uuid.uuid4())
        results, config = [nc.result(device, **share)], [nc.opaque(parameters)]
        self.claim = nc.Claim(node, f"claim-{uid[:8]}", results, config, uid)
        self.sandbox = fake_runtime.pod(uuid.uuid4().hex, self.netns.path, uid)

    def ip(self, text):
        return self.netns.ip(*text.split())

    def given_links(self):
        """Name -> ifindex, which changes if a link is made anew."""
        links = json.loads(self.ip("-j link"))
        return {
            link["ifname"]: link["ifindex"] for link in links if link["ifname"] not in POD_LINKS
        }

    def check(self):
        pod_links.check(self.ip, self.expected)


def is_up(name):
    return [(f"link show {name}", [{"flags": ["UP"]}])]


def make_pods(node):
    """Pods that run at the update, with each kind of device, and a pod that is only prepared."""
    sysctl = {"podIfName": "net1", "interfaceSysctlIPv4": {"arp_filter": "1"}}
    function, expected = pod_links.together(["mtu", "routes", "rules", "neighbors"])
    address = [("addr show net1", [{"addr_info": [{"local": "10.30.0.1"}]}])]
    running = [
        Pod(node, "dummy0", sysctl, is_up("net1")),
        Pod(node, "0000-01-10-0", function | {"podIfName": "net1"}, expected + is_up("net1")),
        Pod(node, "0000-01-10-2", {}),
        Pod(node, "dummy2", FROM_POOL, address),
        Pod(node, "nic0", {}, **SHARE),
    ]
    return running, Pod(node, "dummy1", {"podIfName": "net2"}, is_up("net2"))


class UpdatedNode(nc.Netclaim):
    def __init__(self, procs, rundir, world, old, link_kind):
        super().__init__(procs, rundir)
        self.world, self.old, self.link_kind = world, old, link_kind
        self.runtime = fake_runtime.Runtime(rundir / "nri/nri.sock", "0.12", patient(10))
        (rundir / "nri").mkdir()
        self.client = self.kubelet()
        self.plugin = self.release = None
        self.daemons = []
        self._make_adapters()
        self._make_accounts()
        self._make_configuration()

    def _make_adapters(self):
        self.sysfs = SysfsTree(self.directory / "sys")
        self.sysfs.pf(PF, "pf0", total=8, numvfs=3)
        self.sysfs.vf(PF, 0, VF, "vf0")
        self.sysfs.vf(PF, 1, VFIO, driver="vfio-pci")
        self.sysfs.vf(PF, 2, FREE_VF, "vf2")
        configure(
            self.world.node,
            *(f"link add {name} type {self.link_kind}" for name in ("vf0", "vf2")),
            "link set vf0 mtu 1450 txqueuelen 77",
            "link add nic0 numrxqueues 8 type veth peer name nic0-peer",
            "link set nic0 up",
            "link set nic0-peer up",
            "link show nic0",
        )

    def _make_accounts(self):
        accounts = {"netclaim": "u"}
        sysusers = self.old.source / "systemd/sysusers.conf"
        lines = re.findall(r"^([ug])\s+([\w-]+)", sysusers.read_text(), re.MULTILINE)
        accounts |= {name: kind for kind, name in lines}
        ids = {"root": 0} | {name: FIRST_ID + at for at, name in enumerate(accounts)}
        users = [name for name in ids if accounts.get(name) != "g"]
        passwd = [f"{name}:x:{ids[name]}:{ids[name]}::/:/bin/false\n" for name in users]
        (self.directory / "passwd").write_text("".join(passwd))
        (self.directory / "group").write_text("".join(f"{n}:x:{i}:\n" for n, i in ids.items()))

    def _make_configuration(self):
        managers = {"dummy": {"enabled": True, "count": 4}, "sriov": {"enabled": True}}
        pools = [
            {"name": "links", "filter": {"deviceManagers": ["dummy"]}},
            {
                "name": "functions",
                "filter": {"deviceManagers": ["sr-iov"], "vendorIDs": ["0x8086"]},
            },
        ]
        managers["rxQueue"] = {"enabled": True, "ifaces": [{"ifName": "nic0", "count": 2}]}
        pools.append({"name": "queues", "filter": {"deviceManagers": ["rxQueue"]}})
        config = nc.config(managers, pools)
        ranges = [{"subnet": "10.30.0.0/24"}]
        config["spec"]["addressPools"] = [{"name": "lan", "ranges": ranges}]
        self.configure(config)
        self.n_devices = 4 + 3 + 1

    def _command_lines(self):
        kubelet = f"--kubelet-dir={self.kubelet_dir}"
        statd = ["statd", f"--config={self.config_path}", f"--claims-dir={self.claims_dir}"]
        statd.append(f"--metrics-address=unix:{self.runtime_dir}/metrics.sock")
        if self.release is not self.old:  # or each refusal takes half a minute
            statd.append("--prepare-wait=0")
        hook = ["nrihookd", f"--nri-socket={self.runtime.path}"]
        hook.append(kubelet)
        yield statd
        yield ["netnsd"]
        yield ["dmgr-dummy" if self.link_kind == "dummy" else nc.STAND_IN]
        yield ["dmgr-sriov", f"--sysfs-root={self.sysfs.path}"]
        yield ["dmgr-rxqueue"]
        yield hook
        yield ["draplugind", kubelet, f"--cdi-dir={self.cdi_dir}"]

    def start(self, release, running=()):
        """Returns when pods can start. running are the pods that the runtime has."""
        self.release = release
        self.runtime.listen()
        script = (
            'mount --bind $0/passwd /etc/passwd && mount --bind $0/group /etc/group && exec "$@"'
        )
        via = self.world.node.inside("unshare", "--mount", "sh", "-c", script, self.directory)
        for program, *options in self._command_lines():
            name = program.rpartition("/")[2]
            argv = [str(release.build / program), f"--runtime-dir={self.runtime_dir}", *options]
            # not by procs.start(), which adds options for the users
            self.daemons.append(Process(name, argv, self.directory / f"{name}.log", via=via))
            self.procs.all.append(self.daemons[-1])
            if name == "statd":
                self.daemons[-1].wait_log(": ready$")
        self.plugin = self.runtime.accept().synchronize([pod.sandbox for pod in running])
        self.client.register()
        for role in ("draplugind", "nrihookd"):
            self.wait_peer(role, "registered")
        self.wait_peer("netnsd", "connected")
        self.wait_ready()

    def stop(self):
        self.client.close()
        while self.daemons:
            self.daemons.pop().stop()
        self.runtime.stop()

    # --- as kubelet and runtime

    def prepare(self, pod):
        return self.client.prepare([pod.claim.ref])[pod.claim.uid]

    def unprepare(self, pod):
        assert not self.client.unprepare([pod.claim.ref])[pod.claim.uid].get("error")

    def event(self, event, pod, mounts=()):
        code, text = self.plugin.event(event, pod.sandbox, mounts=mounts)
        assert code == 0, f"{nri_wire.EVENT_NAMES[event]} of the pod of {pod.device}: {text}"

    def mounts(self, pod):
        """The files that the runtime mounts into the pod's containers, without their gates."""
        specs = [path.name + path.read_text() for path in self.cdi_dir.iterdir()]
        own = "".join(spec for spec in specs if pod.claim.uid in spec)
        return re.findall(r'"hostPath": *"((?!/proc/sys/)[^"]+)"', own)

    # --- what users see

    def host_links(self):
        keys = ("address", "mtu", "txqlen", "ifalias")
        links = self.world.node.links().items()
        return {n: [link.get(key) for key in keys] for n, link in links if not n.startswith("pod")}

    def statctl(self, release, *arguments):
        return release.statctl("--runtime-dir", self.runtime_dir, *arguments)

    def offered(self):
        path = self.claims_dir / "resourceslices.json"
        slices = json.loads(path.read_text())["items"] if path.exists() else []
        return [device for one in slices for device in one["spec"].get("devices") or ()]

    def shown(self, pods):
        """The facts that scripts read, once the slices and the claims' status are written. Of
        `statctl status` and a claim's status only the types count: they have times and PIDs."""
        wait_for(lambda: len(self.offered()) == self.n_devices, 10, "all devices in the slices")
        facts = interfaces.leaves(self.offered(), "slices")
        for pod in pods:
            facts |= interfaces.leaves(pod.claim.status, f"status of {pod.device}", False)
        for command in TABLES:
            answer = json.loads(self.statctl(self.release, "-o", "json", command))
            facts |= interfaces.leaves(answer, f"statctl {command} ", command != "status")
            if f"statctl {command} .revision" in facts:  # counts from the start of statd
                facts[f"statctl {command} .revision"] = "int"
        return facts | self.scraped()

    def scraped(self):
        with socket.socket(socket.AF_UNIX) as sock:
            sock.settimeout(patient(5))
            sock.connect(f"{self.runtime_dir}/metrics.sock")
            sock.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
            text = sock.makefile(encoding="utf-8").read()
        return dict(re.findall(r"^# TYPE (\w+) (\w+)", text, re.MULTILINE))
