# SPDX-License-Identifier: Apache-2.0
"""A whole node in the VM, with udev and containerd: two igb ports whose VFs serve two VLANs, for
pods with a kernel driver, with a bond and with DPDK. All pods are in one subnet, so only their VLAN
keeps them apart."""

import concurrent.futures
import dataclasses
import itertools
import json
import pathlib
import subprocess
import uuid

import pytest

import netclaim as nc
import sriovlib
import udev
import workloads
from node_builder import Node
from planning_node import config_of
from procs import wait_for
from sriovlib import PCI, device_name, link_of, vfs_of
from workload_container import Container, function_of

pytestmark = [
    pytest.mark.needs_root,
    pytest.mark.needs_igb,
    pytest.mark.second_tier("virtual functions"),
]

VFS = 6
VLANS = {"red": 20, "blue": 30}
BOND = {"podIfName": "net1", "bond": {"mode": "active-backup"}}
DAEMONS = "statd", "netnsd", "dmgr-sriov", "draplugind", "nrihookd"
VARIABLE = "PCIDEVICE_EXAMPLE_COM_DPDK"


def networks(parent):
    sharing = {"type": "sriov", "parent": parent, "count": VFS, "vfPool": "fast"}
    dpdk = {"resourceName": "example.com/dpdk", "memlockLimit": "128Mi"}
    dpdk["parameters"] = {"driver": "vfio-pci"}
    for name, vlan in VLANS.items():
        own = sharing | {"vlan": vlan}
        yield own | {"name": name, "subnet": "10.9.0.0/24", "range": f"10.9.0.{vlan}-{vlan + 9}"}
        yield own | dpdk | {"name": f"{name}-dpdk", "addressPool": name}


@dataclasses.dataclass(eq=False)
class Workload:
    network: str
    functions: list
    claim: nc.Claim
    pod: object
    container: Container | None
    netns: str
    address: str

    @property
    def vlan(self):
        return VLANS[self.network.removesuffix("-dpdk")]

    def network_data(self):
        return self.claim.status[0]["networkData"]

    def run(self, *argv):
        command = [*self.pod.lab.via, "nsenter", f"--net={self.netns}", *argv]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def pings(self, other):
        return self.run("busybox", "ping", "-c1", "-W1", other.address).returncode == 0

    def __str__(self):
        return f"{self.network} on {' and '.join(self.functions)}"


@pytest.fixture
def pfs():
    workloads.need()
    workloads.load_module("bonding", "max_bonds=0")
    for pf in sriovlib.pfs():
        sriovlib.set_count(pf, 0)
    with udev.running():
        yield sriovlib.pfs()
    for pf in sriovlib.pfs():
        sriovlib.set_count(pf, 0)


@pytest.fixture
def node(pfs, procs, rundir, lab):
    """The ports are named by PCI address, since udev renames a PF whose driver is reloaded."""
    parent = "".join(a if a == b else "?" for a, b in zip(*pfs, strict=True))
    made = Node(procs, rundir, None, config_of(list(networks(parent))))
    made.lab, made.cdi_dir = lab, lab.run / "cdi"
    made.start_statd(hook=False)
    made.start_daemon("netnsd")
    made.start_daemon("dmgr-sriov")
    made.start_draplugind()
    runtime = ("--nri-socket", lab.nri_socket, "--kubelet-dir", made.kubelet_dir)
    made.start_nrihookd(*runtime, via=lab.via)
    made.wait_peer("nrihookd", "registered", 60)
    wait_for(lambda: len(made.devices()) == 2 * VFS, 90, made.notes)
    wait_for(lambda: all(map(sriovlib.has_carrier, pfs)), 30, "the wire")
    wait_for(lambda: udev.has_renamed(link_of(vfs_of(pfs[0])[0]) or "eth0"), 60, "udev's name")
    yield made
    lab.remove_pods()


def start(node, network, functions):
    uid, config = str(uuid.uuid4()), [nc.opaque({"pool": network}, source="FromClass")]
    config += [nc.opaque(BOND)] if len(functions) > 1 else []
    results = [nc.result(device_name(address)) for address in functions]
    claim = nc.Claim(node, f"c-{uid[:8]}", results, config, pod_uid=uid)
    with node.kubelet() as kubelet:
        kubelet.register()
        answer = kubelet.prepare([claim.ref])[claim.uid]
    assert not answer.get("error"), answer
    pod, container = node.lab.pod(claim.name, uid), None
    if network.endswith("-dpdk"):
        container = Container(pod, "app", answer["devices"][0]["cdi_device_ids"])
    # a slow attach goes on after the runtime has started the sandbox
    wait_for(lambda: "ips" in claim.status[0]["networkData"], 60, "the claim's addresses")
    address = claim.status[0]["networkData"]["ips"][0].partition("/")[0]
    return Workload(network, functions, claim, pod, container, pod.netns(), address)


def end(node, workload):
    workload.pod.stop()
    workload.pod.remove()
    with node.kubelet() as kubelet:
        kubelet.register()
        assert not kubelet.unprepare([workload.claim.ref])[workload.claim.uid].get("error")


def check_dpdk(dpdk, kernel, background):
    """testpmd answers for every address, so it runs only during this check."""
    assert function_of(dpdk.container) == dpdk.functions[0]
    same, other = (next(w for w in kernel if (w.vlan == dpdk.vlan) == s) for s in (True, False))
    testpmd = background(dpdk.container.try_to, workloads.TESTPMD.format(address=f"${VARIABLE}"))
    wait_for(lambda: testpmd.done() or same.pings(dpdk), 90, f"an answer of {dpdk}")
    assert not testpmd.done(), testpmd.result()
    assert dpdk.network_data()["hardwareAddress"] in same.run("ip", "neighbor").stdout
    assert not other.pings(dpdk)
    dpdk.container.run("busybox killall dpdk-testpmd")
    testpmd.result()


def check(node, pods, after):
    print(f"checking after {after}", flush=True)
    kernel = [pod for pod in pods if not pod.container]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for dpdk in (pod for pod in pods if pod.container):
            check_dpdk(dpdk, kernel, pool.submit)
        for pod in kernel:
            pod.run("ip", "neighbor", "flush", "all")
        pairs = list(itertools.combinations(kernel, 2))
        for a, b in pairs:
            if a.vlan == b.vlan:
                wait_for(lambda a=a, b=b: a.pings(b), 30, f"after {after}: from {a} to {b}")
        apart = {(a, b): pool.submit(a.pings, b) for a, b in pairs if a.vlan != b.vlan}
    assert [f"{a} to {b}" for (a, b), ping in apart.items() if ping.result()] == [], after
    wait_for(lambda: problems(node) == [], 60, lambda: f"after {after}: {problems(node)}")


def problems(node):
    return [problem for row in node.rows() for problem in row.get("Problems", ())]


def active_member(bond):
    (link,) = json.loads(bond.run("ip", "-d", "-j", "link", "show", "net1").stdout)
    return link["linkinfo"]["info_data"].get("active_slave")


def fail_over(bond):
    member = active_member(bond)
    bond.run("ip", "link", "set", member, "down")
    wait_for(lambda: active_member(bond) not in (member, None), 30, "the other member")
    bond.run("ip", "link", "set", member, "up")


def reload_driver(node, pf):
    def lost():
        return [problem for problem in problems(node) if problem["kind"] == "lost"]

    (PCI / pf / "driver/unbind").write_text(pf)
    try:
        wait_for(lambda: len(lost()) >= 4, 60, lambda: problems(node))
    finally:
        pathlib.Path("/sys/bus/pci/drivers_probe").write_text(pf)
    wait_for(lambda: problems(node) == [], 180, lambda: problems(node))


def test_vlans_and_device_files_through_faults_and_restarts(node, pfs):
    first, second = map(vfs_of, pfs)
    pods = [
        start(node, name, [port[n]]) for n, name in enumerate(VLANS) for port in (first, second)
    ]
    bonds = [start(node, name, [first[2 + n], second[2 + n]]) for n, name in enumerate(VLANS)]
    # Against the order of the VFs, in which the kernel would number their files after a reload.
    dpdk = [start(node, f"{name}-dpdk", [first[5 - n]]) for n, name in enumerate(VLANS)]
    pods += bonds + dpdk

    for bond in bonds:
        fail_over(bond)
    check(node, pods, "a failover")

    reload_driver(node, pfs[0])
    check(node, pods, "a reload")

    node.restart(*DAEMONS)
    check(node, pods, "a restart of the daemons")

    for old, network in (pods[0], "blue-dpdk"), (dpdk[0], "red"):
        end(node, old)
        pods[pods.index(old)] = start(node, network, old.functions)
    check(node, pods, "replaced pods")
