# SPDX-License-Identifier: Apache-2.0
"""A real cluster on this machine, without a VM: each node is a set of namespaces (node.sh).

    br0: router 192.168.1.1, API server, registry ── eth0 of node N, 192.168.1.1N ── 10.213.N.0/24

The pods' network is like flannel's host-gw: a bridge on each node, routes between the nodes,
masquerading and hostPorts. Each node runs kube-proxy. The router has no route to pods or Services.

The switch is in a network namespace without a way out. Links and mounts go with their namespaces,
and those with this process, however it ends. sweep.sh then removes the cgroups and the files.
"""

import contextlib
import dataclasses
import http.client
import ipaddress
import json
import os
import pathlib
import shlex
import shutil
import socket
import subprocess
from collections.abc import Callable

import servers
from controlplane import SERVICES, new_directory
from nsfd import Netns
from procs import IN_VM, Process, children_of, wait_for
from real_cluster import ENDS_WITH_US, NODE, REGISTRY_PORT, VERSION, RealCluster, pid_file_of

HERE = pathlib.Path(__file__).resolve().parent
CGROUPS = pathlib.Path("/sys/fs/cgroup")
CONTAINERD = servers.cache().parent / "containerd/21"
NODES = (NODE, "worker-node-2")
ROUTER = "192.168.1.1"  # of the LAN that the examples have
REGISTRY = f"{ROUTER}:{REGISTRY_PORT}"
DNS = "10.96.0.10"  # the pods' name server; a test that needs it creates the Service
PROXY_MODE = "iptables"  # the default of kube-proxy
PROXY_METRICS_PORT = 10249
BOOT_SECONDS = 40


@dataclasses.dataclass(frozen=True)
class Family:
    """The addresses of one IP version."""

    name: str
    lan: str  # takes the number of a host
    length: int  # of the LAN's prefix
    pods: str  # takes the number of a node
    all_pods: str
    services: str

    @property
    def router(self) -> str:
        return self.lan.format(1)

    def node(self, name: str) -> str:
        return self.lan.format(11 + NODES.index(name))

    def pods_of(self, name: str) -> str:
        return self.pods.format(1 + NODES.index(name))

    def add_address(self, address: str, link: str) -> str:
        """The command of ip(8). The address is usable at once."""
        return f"address add {address}/{self.length} dev {link}{' nodad' if self is IPV6 else ''}"


IPV4 = Family("IPv4", "192.168.1.{}", 24, "10.213.{}.0/24", "10.213.0.0/16", SERVICES)
IPV6 = Family("IPv6", "fd00:1::{}", 64, "fd00:213:0:{}::/64", "fd00:213::/56", "fd00:96::/112")

# what the kernel must have -> a command that fails without, in namespaces of its own
KERNEL = {
    "namespaces": "true",
    "veth": "ip link add type veth",
    "bridge": "ip link add type bridge",
    "macvlan": "ip link add name parent type veth && ip link add link parent type macvlan",
    "overlay": "mount -t tmpfs tmpfs /dev/shm && cd /dev/shm && mkdir upper work && "
    "mount -t overlay -o lowerdir=/etc,upperdir=upper,workdir=work overlay /etc",
    "NAT with iptables": "iptables -t nat -A POSTROUTING -m mark --mark 1 -j MASQUERADE && "
    "iptables -t nat -A OUTPUT -p tcp -m multiport --dports 1 -m addrtype --dst-type LOCAL "
    "-m statistic --mode random --probability 0.5 -j DNAT --to-destination 127.0.0.1 && "
    "iptables -A FORWARD -m conntrack --ctstate INVALID -m comment --comment test -j REJECT",
}
CONTROLLERS = {"cpu", "memory", "pids"}  # without which a kubelet runs no pod


def has_cgroups_v2() -> bool:
    return (CGROUPS / "cgroup.controllers").exists()


def missing(crio: bool = False) -> list[str]:
    """What this machine lacks for a cluster, one line each."""
    if os.geteuid() != 0:
        return ["root, to create namespaces and cgroups"]
    programs = ["ip", "unshare", "nsenter", "setpriv", "findmnt", "openssl", "/bin/busybox"]
    programs += ["iptables"]
    programs += ["crio", "pinns", "conmon"] if crio else []
    if absent := [f"the program {name}" for name in programs if not shutil.which(name)]:
        return absent
    lacks = []
    for name, command in KERNEL.items():
        argv = ["unshare", "--net", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--fork"]
        done = subprocess.run(
            [*argv, "sh", "-c", command], capture_output=True, text=True, check=False
        )
        if done.returncode != 0:
            lacks.append(f"{name} in the kernel: {done.stderr.strip()}")
    if has_cgroups_v2():
        where = CGROUPS / "cgroup.subtree_control"
        enabled = where.read_text().split()
    else:
        where, enabled = CGROUPS, [path.name for path in CGROUPS.glob("*")]
    lacks += [f"the controller {name} in {where}" for name in sorted(CONTROLLERS - {*enabled})]
    return lacks or [
        f"permission to write to {path}" for path in own_cgroups() if not os.access(path, os.W_OK)
    ]


def own_cgroups() -> list[pathlib.Path]:
    """This process's cgroup in each hierarchy, so that its limits hold for the cluster. With
    version 2 alone, the root: a cgroup that has processes cannot delegate its controllers."""
    if has_cgroups_v2():
        return [CGROUPS]
    lines = pathlib.Path("/proc/self/cgroup").read_text().splitlines()
    found = []
    for _, controllers, own in (line.split(":", 2) for line in lines):
        hierarchy = CGROUPS / (controllers.removeprefix("name=") or "unified")
        if hierarchy.exists():
            # a container may have its own cgroup as the root of the mount
            inside = hierarchy / own.lstrip("/")
            found.append(inside if inside.exists() else hierarchy)
    return found


def make_cgroup(path: pathlib.Path) -> None:
    path.mkdir()
    for name in ("cpuset.cpus", "cpuset.mems"):  # empty at first in version 1
        if (path / "tasks").exists() and (path / name).exists():
            (path / name).write_text((path.parent / name).read_text())


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True)


class NetnsOf(Netns):
    """The network namespace that a path names."""

    def __init__(self, path: str) -> None:
        self.fd = os.open(path, os.O_RDONLY)


class LocalCluster(RealCluster):
    """crio: the last node has the machine's CRI-O in the place of containerd.
    families: of the LAN, the pods and the Services. The API server has an address of the first."""

    def __init__(
        self,
        progress: Callable[[str], None],
        crio: bool = False,
        image: pathlib.Path | None = None,
        families: tuple[Family, ...] = (IPV4,),
    ) -> None:
        self.families, first = families, families[0]
        self.NETWORK = (
            "link add br0 address 02:00:00:00:00:01 up type bridge",
            *(family.add_address(family.router, "br0") for family in families),
        )
        flags = [
            "--enable-admission-plugins=NodeRestriction",
            "--endpoint-reconciler-type=lease",
            f"--service-cluster-ip-range={','.join(f.services for f in self.families)}",
        ]
        super().__init__(progress, flags=flags, image=image, address=first.router, port=6443)
        self.service = str(ipaddress.ip_network(first.services)[1])
        # The test VM has no modules for NAT, so its nodes have neither Services nor masquerading.
        self.proxy_mode = None if IN_VM else PROXY_MODE
        self.runtimes = dict(
            zip(NODES, ["containerd", "crio" if crio else "containerd"], strict=True)
        )
        self.nodes: dict[str, Process] = {}  # those that have power
        self.cgroups: list[pathlib.Path] = []
        self.sweeper: subprocess.Popen[bytes] | None = None

    @staticmethod
    def is_built() -> bool:
        return bool(servers.binary(VERSION).exists() and (CONTAINERD / "fetched").exists())

    @property
    def job(self) -> pathlib.Path:
        """A directory for each node, and their logs."""
        return pathlib.Path(self.directory, "nodes")

    def start(self) -> None:
        self.directory = new_directory()
        self.cgroups = [own / self.directory.name for own in own_cgroups()]
        self.sweeper = subprocess.Popen(
            [HERE / "sweep.sh", self.directory, *self.cgroups],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        super().start()

    def stop(self) -> None:
        for process in self.nodes.values():
            process.popen.kill()
            process.popen.wait()
        self.nodes = {}
        super().stop()
        if sweeper := self.sweeper:
            self.sweeper = None
            said, _ = sweeper.communicate()
            assert sweeper.returncode == 0, said.decode()

    def start_nodes(self) -> None:
        pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        if IPV6 in self.families:
            pathlib.Path("/proc/sys/net/ipv6/conf/all/forwarding").write_text("1")
        for cgroup in self.cgroups:
            make_cgroup(cgroup)
        if has_cgroups_v2():
            [cgroup] = self.cgroups
            names = (cgroup / "cgroup.controllers").read_text().split()
            (cgroup / "cgroup.subtree_control").write_text(" ".join(f"+{name}" for name in names))
        for name in NODES:
            self._write_node(name)
        if self.proxy_mode:
            (self.job / "proxy-mode").write_text(self.proxy_mode)
        self.power_on(*NODES)
        self._progress(f"the nodes {' and '.join(NODES)} are ready")

    def _write_node(self, name: str) -> None:
        directory = self.job / name
        directory.mkdir(parents=True)
        shutil.copy(HERE / "crio.sh", directory)
        certificate = self.authority.client(f"system:node:{name}", ["system:nodes"])
        self.kubeconfig(directory / "kubeconfig", certificate=certificate)
        self.kubeconfig(
            directory / "proxy.kubeconfig", certificate=self.authority.client("system:kube-proxy")
        )
        [other] = set(NODES) - {name}
        commands = []
        for family in self.families:
            commands += [
                family.add_address(family.node(name), "eth0"),
                f"route add default via {family.router}",
                f"route add {family.pods_of(other)} via {family.node(other)}",
            ]
        settings = {
            "name": name,
            "addresses": ",".join(family.node(name) for family in self.families),
            "ip_commands": "\n".join(commands),
            "pod_ranges": json.dumps([[{"subnet": f.pods_of(name)}] for f in self.families]),
            "all_pods": ",".join(family.all_pods for family in self.families),
            "dns": DNS,
            "registry": f"{self.host}:{REGISTRY_PORT}",
            "runtime": self.runtimes[name],
            "containerd": str(CONTAINERD),
            "PATH": os.environ["PATH"],
        }
        lines = [f"{key}={shlex.quote(value)}" for key, value in settings.items()]
        lines.append(f"kubelet=({shlex.join(servers.command(self.version, 'kubelet'))})")
        lines.append(f"proxy=({shlex.join(servers.command(self.version, 'kube-proxy'))})")
        (directory / "settings").write_text("\n".join(lines) + "\n")

    def power_on(self, *names: str) -> None:
        """Returns when these nodes are ready."""
        for name in names:
            cgroups = [cgroup / name for cgroup in self.cgroups]
            for cgroup in cgroups:
                make_cgroup(cgroup)
            argv = [*ENDS_WITH_US, HERE / "node.sh", self.job / name, *cgroups]
            self.nodes[name] = Process(name, list(map(str, argv)), self.job / f"{name}.log")
            ip(
                f"link add {name} master br0 up type veth peer name eth0 "
                f"address 02:00:00:00:01:0{NODES.index(name)} netns {self.init_of(name)}"
            )
        wait_for(
            lambda: all(self.init_of(name) and self.is_ready(name) for name in names),
            BOOT_SECONDS,
            lambda: f"ready nodes ({self.node_logs()})",
        )
        wait_for(lambda: all(map(self._reaches_kubelet, names)), BOOT_SECONDS, "the kubelets")
        if self.proxy_mode:
            self._wait_proxies(*names)

    def _reaches_kubelet(self, name: str) -> bool:
        """After a power failure, the API server first tries its connection to the old kubelet."""
        return self.kubectl("get", f"--raw=/api/v1/nodes/{name}/proxy/healthz", check=False) == "ok"

    def set_proxy_mode(self, mode: str) -> None:
        """Restarts kube-proxy, which then removes the rules of its former mode."""
        if mode == self.proxy_mode:
            return
        self.proxy_mode = mode
        (self.job / "proxy-mode").write_text(mode)
        for name in NODES:
            self.on_node("kill $(cat /run/node/kube-proxy.pid)", name)
        self._wait_proxies(*NODES)

    def _wait_proxies(self, *names: str) -> None:
        wait_for(
            lambda: all(map(self._has_services, names)),
            BOOT_SECONDS,
            lambda: f"kube-proxy ({self.node_logs()})",
        )

    def _has_services(self, name: str) -> bool:
        """Whether kube-proxy has the wanted mode, and the node reaches the API server's Service."""
        metrics = http.client.HTTPConnection("127.0.0.1", PROXY_METRICS_PORT, timeout=5)
        with self.netns_of_node(name) as netns, netns.entered(), contextlib.closing(metrics):
            try:
                metrics.request("GET", "/proxyMode")
                mode = metrics.getresponse().read().decode()
                socket.create_connection((self.service, 443), timeout=0.2).close()
            except OSError, http.client.HTTPException:
                return False
        return mode == self.proxy_mode

    def netns_of_node(self, name: str) -> Netns:
        """The caller closes it."""
        return NetnsOf(f"/proc/{self.init_of(name)}/ns/net")

    def netns_of_pod(self, name: str) -> Netns:
        """Of a running pod under containerd. The caller closes it."""
        pod = self.pod("default", name)
        root = f"/proc/{self.init_of(pod['spec']['nodeName'])}/root"
        return NetnsOf(f"{root}/proc/{pathlib.Path(root + pid_file_of(pod)).read_text()}/ns/net")

    def power_off(self, name: str) -> None:
        """As a power failure: the kernel kills all processes of a node with its first one."""
        ip(f"link delete {name}")  # first, so that nothing more is sent
        self.nodes.pop(name).kill()
        cgroups = [cgroup / name for cgroup in self.cgroups]
        argv = [str(HERE / "sweep.sh"), "", *map(str, cgroups)]  # the disk stays
        subprocess.run(argv, stdin=subprocess.DEVNULL, check=True)

    def init_of(self, name: str) -> int:
        """The pid of the node's first process."""
        node = self.nodes[name]

        def look() -> list[int]:
            assert node.running(), f"{name} ended with status {node.status}:\n{node.log}"
            is_started = pathlib.Path(f"/proc/{node.pid}/comm").read_text() == "unshare\n"
            return list(children_of(node.pid)) if is_started else []

        return int(wait_for(look, what=f"the first process of {name}")[0])

    def node_logs(self) -> str:
        logs = {log.name: log.read_text(errors="replace") for log in self.job.glob("*.log")}
        return "".join(f"\n--- {name}\n{text[-1500:]}" for name, text in sorted(logs.items()))

    def on_node(self, script: str, node: str = NODE) -> str:
        """The output of a script that bash runs there; it must succeed."""
        done = subprocess.run(
            ["nsenter", f"--target={self.init_of(node)}", "--all", "bash", "-c", script],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{script}: {done.returncode}: {done.stdout}"
        return done.stdout

    def pods_of(self, app: str) -> list[str]:
        """The names of the pods with this label, but for those that are being deleted."""
        pods = self.items(f"/api/v1/namespaces/default/pods?labelSelector=app={app}")
        return [p["metadata"]["name"] for p in pods if "deletionTimestamp" not in p["metadata"]]

    def address_of(self, name: str) -> str:
        """The address of a running pod's device, as the status of its claim has it."""

        def look() -> list[str]:
            [claim] = self.claims_of(self.pod("default", name)).values()
            devices = claim["status"].get("devices") or [{}]
            return list(devices[0].get("networkData", {}).get("ips", ()))

        return str(wait_for(look, 20, f"the address of {name}")[0].partition("/")[0])

    def uninstall(self) -> None:
        """Removes the example and the chart, as docs/update.md says."""
        self.kubectl("delete", "deployment", "peer", "--cascade=foreground")
        self.remove_netclaim()
