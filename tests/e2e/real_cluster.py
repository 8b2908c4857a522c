# SPDX-License-Identifier: Apache-2.0
"""A cluster in which all is real: the control plane of tests/cluster with all controllers, an image registry, and nodes with
kubelet and containerd. The nodes are those of vm_cluster.py or of local/local_cluster.py.

All are in a network namespace that goes with this process. By default the API server has the address and port of its own
Service, so pods reach it without kube-proxy.
"""
import concurrent.futures
import ctypes
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess

import clients
import doc_commands
import servers
from controlplane import ADMIN, GO_ENVIRONMENT, SERVICE, Cluster, new_directory
from procs import BUILD, ROOT
from registry import Registry

HERE = pathlib.Path(__file__).resolve().parent
CLONE_NEWNET = 0x40000000
ENDS_WITH_US = ("setpriv", "--pdeathsig", "KILL")  # before a command

VERSION = os.environ.get("NETCLAIM_E2E_VERSION") or servers.versions()[0]
REGISTRY_PORT = 5000
REGISTRY = f"{SERVICE}:{REGISTRY_PORT}"
NODE = "worker-node-1"  # the first node; the manifests in cilium/ have this name
DRIVER = "networkdriver.cilium.io"

POD_SECONDS = 600  # to what is wanted of a pod: the kubelet repeats a step that failed after up to 90 s


def make_image(directory, build=BUILD):
    """The layout of netclaim's image."""
    programs = [build / path.parent.name for path in ROOT.glob("*/main.c") if (build / path.parent.name).exists()]
    subprocess.run([*ENDS_WITH_US, ROOT / "image/mkimage.py", "--out", directory, *programs], check=True, stdout=subprocess.DEVNULL)
    return directory / "image"


def pid_file_of(pod):
    """The file on its node that has the pid of the pod's first container."""
    container = pod["status"]["containerStatuses"][0]["containerID"].removeprefix("containerd://")
    return f"/run/containerd/io.containerd.runtime.v2.task/k8s.io/{container}/init.pid"


class RealCluster(Cluster):
    """Without nodes. A subclass has start_nodes(), on_node(script, node=NODE), and the directory `job` of their logs."""

    NETWORK = ()  # the commands of ip(8) that make the nodes' network, with the address of the API server

    def __init__(self, progress, flags=(), image=None, address=SERVICE, port=443):
        """image: an OCI image layout of netclaim, in the place of one that is made from the build.
        address, port: of the API server. The registry has the same address."""
        super().__init__(VERSION, progress=progress, address=address, port=port, controllers=["*"],
                         feature_gates={"DRAConsumableCapacity": True, "DRAExtendedResource": True},  # off in older versions
                         flags=["--kubelet-preferred-address-types=InternalIP", *flags])
        self.registry, self.image = None, image

    @property
    def desk(self):
        """The administrator's programs and configuration."""
        return self.directory / "desk"

    @property
    def source(self):
        """The directory of the source, where the administrator may change k8s/."""
        return self.directory / "source"

    def start(self):
        try:
            if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), "unshare")
            for command in ("link set lo up", *self.NETWORK):
                subprocess.run(["ip", *command.split()], check=True)
            self.directory = self.directory or new_directory()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                image = pool.submit(lambda: self.image or make_image(self.directory))
                super().start()
            self.registry = Registry((self.address, REGISTRY_PORT), image.result())
            self._write_desk()
            self.start_nodes()
        except BaseException:
            self.stop()
            raise

    def _write_desk(self):
        self.kubeconfig(self.directory / "admin.kubeconfig", certificate=self.authority.client(ADMIN, ["system:masters"]))
        self.desk.mkdir()
        servers.write_kubectl(self.version, self.desk)
        if helm := clients.path_of("helm"):
            (self.desk / "helm").symlink_to(helm)
        containers = self.desk / ".config/containers"
        containers.mkdir(parents=True)
        (containers / "registries.conf").write_text(f'[[registry]]\nlocation = "{self.host}:{REGISTRY_PORT}"\ninsecure = true\n')
        self.source.mkdir()
        for path in ROOT.iterdir():
            if path.name != "k8s":
                (self.source / path.name).symlink_to(path)
        shutil.copytree(ROOT / "k8s", self.source / "k8s", symlinks=True)

    # --- the nodes

    def is_ready(self, name):
        """Whether the kubelet of this boot has reported the node as ready."""
        status = (self.get(f"/api/v1/nodes/{name}") or {}).get("status", {})
        if not any(c["type"] == "Ready" and c["status"] == "True" for c in status.get("conditions", ())):
            return False
        assert status["nodeInfo"]["kubeletVersion"].startswith(self.version), status["nodeInfo"]
        return status["nodeInfo"]["bootID"] == self.on_node("cat /proc/sys/kernel/random/boot_id", name).strip()

    def in_pod(self, name, script, namespaces="-m -n"):
        """The same in the container of a pod; `kubectl exec` takes many seconds when the node is emulated. With the namespaces
        "-n" the programs are the node's."""
        pod = self.pod("default", name)
        return self.on_node(f"nsenter -t $(cat {pid_file_of(pod)}) {namespaces} sh -c {shlex.quote(script)}", pod["spec"]["nodeName"])

    def kill_on_node(self, name):
        """containerd or kubelet; it starts again by itself."""
        self.on_node(f"kill -KILL $(cat /run/node/{name}.pid)")

    def links(self, node=NODE):
        """What a pod may have changed of the node's links: name -> values. Those of pods' own network are left out."""
        keys = ("address", "mtu", "txqlen", "operstate", "vfinfo_list")
        return {link["ifname"]: {key: link.get(key) for key in keys} for link in json.loads(self.on_node("ip -j -d link", node))
                if not link["ifname"].startswith(("veth", "cni"))}

    # --- what a user does

    def started(self, *command):
        """The process of a program that an administrator runs in the directory of the source."""
        environment = {**os.environ, **GO_ENVIRONMENT, "PATH": f"{self.desk}:{os.environ['PATH']}", "HOME": str(self.desk),
                       "KUBECONFIG": str(self.directory / "admin.kubeconfig")}
        return subprocess.Popen([*ENDS_WITH_US, *map(str, command)], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                env=environment, cwd=self.source)

    def run(self, *command, check=True):
        """The output of such a program. Without check, None if it fails."""
        process = self.started(*command)
        output, errors = process.communicate()
        assert process.returncode == 0 or not check, f"{' '.join(map(str, command))}: {output}{errors}"
        return output if process.returncode == 0 else None

    def shell(self, script):
        return self.run("bash", "-c", script)

    def shell_of_reader(self, script):
        """For the commands of the manual: with the Pod Security level of Talos, and the kuberc that Kubernetes recommends. The reader
        confirms a `kubectl delete` of the page itself."""
        (self.desk / "kuberc").write_text(json.dumps(doc_commands.RECOMMENDED_KUBERC))
        confirm = 'kubectl() { case " $* " in *" delete "*) echo y | command kubectl "$@" ;; *) command kubectl "$@" ;; esac; }'
        self.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=baseline")
        try:
            return self.shell(f"export KUBERC={self.desk}/kuberc\nexec </dev/null\n{confirm}\n{script}")
        finally:
            self.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce-")

    def kubectl(self, *arguments, check=True):
        return self.run("kubectl", *arguments, check=check)

    def wait_ready(self, *what):
        self.kubectl("wait", "--for=condition=Ready", f"--timeout={POD_SECONDS}s", *what)

    # --- netclaim

    def replace_driver(self):
        """Has the DaemonSet start a new pod of netclaim; returns when the driver is ready."""
        self.kubectl("-n", "kube-system", "rollout", "restart", "daemonset/netclaim")
        self.wait_driver()

    def remove_netclaim(self):
        """As docs/update.md says."""
        commands = doc_commands.read("docs/update.md", "Remove from a cluster")
        doc_commands.run(commands, lambda script: self.shell_of_reader(f"PATH=$PWD/k8s:$PATH\n{script}"), {"uninstall": "uninstall --crds"})
        self.check_removed()

    def check_removed(self):
        """Deletes what is the user's, too. Nothing of netclaim is left in the cluster, nor on the node but virtual functions,
        which the driver does not delete, and empty directories with old sockets."""
        self.kubectl("delete", "deviceclasses,resourceclaimtemplates", "--all")
        kinds = ("pods,resourceslices,clusterroles,clusterrolebindings,roles,rolebindings,serviceaccounts,configmaps,secrets,leases,"
                 "validatingadmissionpolicies,validatingadmissionpolicybindings,customresourcedefinitions")
        objects = re.findall(".*(?:netclaim|cilium).*", self.kubectl("get", kinds, "--all-namespaces", "-o", "name"))
        assert not objects, f"left in the cluster: {objects}"
        left = self.on_node("for directory in /var/run/cdi /run/netclaim/state/{claims,pods} /var/lib/kubelet/plugins_registry; do "
                            "[ ! -e $directory ] || find $directory ! -type d; done")
        left += " ".join(name for name in self.links() if name.startswith("dummy"))
        assert not left, f"left on the node: {left}"

    def wait_driver(self):
        """Until the DaemonSet's newest pod is ready, and the node runs its configuration."""
        self.kubectl("-n", "kube-system", "rollout", "status", "daemonset/netclaim", f"--timeout={POD_SECONDS}s")
        self.wait_applied()

    def wait_applied(self):
        self.kubectl("wait", "--for=condition=Applied", f"ndnc/{NODE}", f"--timeout={POD_SECONDS}s")

    def statedb(self):
        """What `cilium-dbg statedb` is in the pod of Cilium."""
        return self.kubectl("-n", "kube-system", "exec", "daemonset/netclaim", "-c", "statd", "--", "statctl", "statedb")

    def events(self, reason):
        return self.items(f"/api/v1/events?fieldSelector=reason={reason}")

    def allocations(self, node=NODE):
        """The pods that have devices, one for each device."""
        return [row["PodName"] for row in json.loads(self.on_node(f"{BUILD}/statctl -o json allocations", node))["allocations"]]

    def is_serving(self, node=NODE):
        return self.on_node(f"{BUILD}/statctl status 2>&1 || true", node).count("serving: pods with claims can start") == 1

    def state(self):
        """(name, text) of all that may explain a failure."""
        texts = [(what, self.kubectl("get", "-A", *what.split(), check=False) or "")
                 for what in ("pods -o wide", "events", "resourceclaims -o yaml")]
        texts.append(("logs of netclaim", self.kubectl("-n", "kube-system", "logs", "daemonset/netclaim", "--all-containers",
                                                       "--prefix", "--tail=40", check=False) or ""))
        return texts + [(log.name, "\n".join(log.read_text(errors="replace").splitlines()[-30:]))
                        for log in self.job.glob("*.log")]
