# SPDX-License-Identifier: Apache-2.0
"""k8s/daemonset.yaml with the image in real containerds: each daemon has the capabilities, mounts and system call filter of
its container, and a pod gets its device. The test is the kubelet; podspec.py translates the manifest."""
import json
import os
import re
import shutil
import subprocess
import uuid

import pytest
import yaml

import cri
import netclaim as nc
import podspec
from manifest_cases import documents
from procs import BUILD, ROOT, wait_for
from test_privileges import assert_confined, mounts, sign, status

pytestmark = [pytest.mark.slow, pytest.mark.needs_root,
              pytest.mark.skipif("asan" in BUILD.name, reason="the image is made of the release build")]

STATD_USER = 800
CONFIG = {**nc.DUMMY_CONFIG, "spec": {**nc.DUMMY_CONFIG["spec"], "deviceManagerConfigs": {
    **nc.DUMMY_CONFIG["spec"]["deviceManagerConfigs"], "sriov": {"enabled": True}}}}
PARAMETERS = {"podIfName": "net1", "interfaceSysctlIPv4": {"arp_filter": "1"}}
# what the runtime mounts into every container, and pods' namespaces in a directory of the table
OTHER_MOUNTS = re.compile(r"/(proc|sys|dev)(/.*)?|/etc/(hosts|hostname|resolv\.conf)|/run/netns/.+")


@pytest.fixture(scope="module")
def archive(tmp_path_factory, pytestconfig):
    """The image; where the kernel makes no dummy links its dmgr-dummy makes ifb links."""
    directory = tmp_path_factory.mktemp("image")
    programs = {path.parent.name: BUILD / path.parent.name for path in ROOT.glob("*/main.c")}
    if pytestconfig.why_no_dummy:
        programs["dmgr-dummy"] = shutil.copy(BUILD / nc.STAND_IN, directory / "dmgr-dummy")
    subprocess.run([ROOT / "image/mkimage.py", "--out", directory, *programs.values()], check=True, stdout=subprocess.DEVNULL)
    return next(directory.glob("*.tar"))


class Node(nc.Netclaim):
    """The node inside the lab, with all daemons in the pod of the DaemonSet."""

    def __init__(self, procs, rundir, lab):
        super().__init__(procs, rundir, CONFIG)
        self.lab = lab
        self.containers = {}
        self.claims_dir = self.runtime_dir / "claims"
        for directory in (self.claims_dir, self.kubelet_dir / "plugins", rundir / "log", rundir / "token"):
            directory.mkdir(parents=True)
        os.chown(self.claims_dir, STATD_USER, STATD_USER)
        shutil.copy(self.config_path, self.runtime_dir)
        [manifest] = documents("daemonset.yaml")
        text = yaml.safe_dump(manifest["spec"]["template"]["spec"]).replace("/var/lib/kubelet", str(self.kubelet_dir))
        self.spec = yaml.safe_load(text)
        self.pod = cri.pod_config("netclaim", str(uuid.uuid4()), "kube-system", host_network=True)
        self.pod["log_directory"] = str(rundir / "log")
        self.pod_id = lab.cri.run_pod(self.pod)

    def start(self):
        paths = {"netclaim": str(self.runtime_dir), "token": str(self.directory / "token")}
        for container in self.spec["containers"]:
            config = podspec.container_config(self.spec, container, paths, {"spec.nodeName": nc.NODE})
            if container["name"] == "statd":  # there is no API server
                config["args"] += [f"--config=/run/netclaim/{self.config_path.name}", "--claims-dir=/run/netclaim/claims"]
            self.containers[container["name"]] = self.lab.cri.start(self.pod_id, self.pod, config)

    def stop(self):
        for container in self.containers.values():
            self.lab.cri.stop_container(container)
            self.lab.cri.remove_container(container)
        self.containers = {}

    def probe(self, kind, name="statd"):
        """The status of a probe's command in its container."""
        [container] = [found for found in self.spec["containers"] if found["name"] == name]
        return self.lab.cri.execute(self.containers[container["name"]], *container[f"{kind}Probe"]["exec"]["command"])[0]

    def logs(self):
        return "\n".join(path.read_text() for path in (self.directory / "log").glob("*.log"))


@pytest.fixture
def node(procs, rundir, lab, archive):
    lab.script("ctr", "-n", "k8s.io", "images", "import", archive)
    node = Node(procs, rundir, lab)
    yield node
    print(node.logs())
    node.stop()
    lab.remove_pods()


def container_table():
    """Container -> the other cells of its row in k8s/README.md."""
    rows = re.findall(r"^\| ([\w-]+) \| (\d+):(\d+) \| (.*) \| (.*) \| (.*) \|$", (ROOT / "k8s/README.md").read_text(), re.MULTILINE)
    return {name: cells for name, *cells in rows}


def test_containers_are_confined_as_the_readmes_say(node):
    table = container_table()
    node.start()
    assert table.keys() == node.containers.keys()
    inherited = int(status(1, node.lab.proc)["Seccomp_filters"])  # the test itself may run in a container

    for name, (uid, gid, filters, read_only, writable) in table.items():
        pid = node.lab.cri.container_info(node.containers[name])["pid"]
        wait_for(lambda: f" {name}: ready" in node.logs(), 20, f"the start of {name}")
        now = status(pid, node.lab.proc)
        assert_confined(now, uid, gid, sign(name)["capabilities"])
        assert (uid == "0") == sign(name)["runs as"].startswith("root"), name
        assert int(now["Seccomp_filters"]) - inherited == len(filters.split(", ")), name

        modes = {path.replace(str(node.kubelet_dir), "/var/lib/kubelet"): mode for path, mode in mounts(pid, node.lab.proc).items()}
        found = {path.removeprefix("/host"): mode for path, mode in modes.items() if not OTHER_MOUNTS.fullmatch(path)}
        listed = {path: mode for mode, cell in (("ro", read_only), ("rw", writable)) for path in re.findall(r"`(/.*?)`", cell)}
        assert found == {"/": "ro", **listed}, name


def test_a_pod_gets_its_device(node):
    """Also when all containers were replaced, as by an update, while the pod has it."""
    node.start()
    with node.kubelet() as kubelet:
        kubelet.register(20)
        wait_for(lambda: node.probe("readiness") == node.probe("liveness") == 0, 20, "the probes")
        assert node.probe("liveness", "nrihookd") == 0
        pod_uid = str(uuid.uuid4())
        claim = nc.Claim(node, "c1", [nc.result("dummy0")], config=[nc.opaque(PARAMETERS)], pod_uid=pod_uid)
        entry = kubelet.prepare([claim.ref])[claim.uid]
        assert "error" not in entry, entry
        pod = node.lab.pod("pod1", pod_uid)
        pod.start_container(cdi_devices=entry["devices"][0]["cdi_device_ids"])
        [link] = json.loads(pod.ip("-j", "link", "show", "net1"))
        assert "UP" in link["flags"]
        arp_filter = node.lab.check("nsenter", f"--net={pod.netns()}", "cat", "/proc/sys/net/ipv4/conf/net1/arp_filter")
        assert arp_filter == "1\n"

    # the kubelet stops draplugind, and runs a hook in each other container before it stops that
    node.lab.cri.stop_container(node.containers["draplugind"])
    for container in node.spec["containers"]:
        if container["name"] != "draplugind":
            hook = container["lifecycle"]["preStop"]["exec"]["command"]
            assert node.lab.cri.execute(node.containers[container["name"]], *hook)[0] == 0, container["name"]
    node.stop()
    node.start()
    with node.kubelet() as kubelet:
        kubelet.register(20)
        [row] = node.rows()
        assert row["ClaimUID"] == claim.uid
        pod.stop()
        assert "error" not in kubelet.unprepare([claim.ref])[claim.uid]
        assert node.rows() == []
    assert " error " not in node.logs()
