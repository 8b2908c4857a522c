# SPDX-License-Identifier: Apache-2.0
"""DPDK and RDMA run in confined containers of a real containerd, on the functions of igb."""

import concurrent.futures
import json
import pathlib
import subprocess
import uuid

import pytest

import netclaim as nc
import sriovlib
import workloads
from procs import BUILD, STATD_USER, wait_for
from sriovlib import PCI, device_name, ip, link_of
from workload_container import Container, function_of

pytestmark = [pytest.mark.needs_root, pytest.mark.needs_igb]

RESOURCE, VARIABLE = "example.com/dpdk", "PCIDEVICE_EXAMPLE_COM_DPDK"
POOL = {
    "name": "lan",
    "filter": {"deviceManagers": ["sr-iov"]},
    "resourceName": RESOURCE,
    "allowedDrivers": ["vfio-pci"],
    "memlockLimit": "128Mi",
}
VFIO = {"driver": "vfio-pci"}
DPDK_ADDRESS = "10.9.0.1"


@pytest.fixture
def functions():
    """Three of the first adapter, and one of the second."""
    workloads.need()
    adapters = sriovlib.pfs()
    for pf, count in zip(adapters, (3, 1), strict=True):
        sriovlib.set_count(pf, 0)
        ip("link", "set", link_of(pf), "up")
        sriovlib.set_count(pf, count)
    found = [address for pf in adapters for address in sriovlib.vfs_of(pf)]
    wait_for(lambda: all(map(link_of, found)), 20, "the functions' links")
    wait_for(lambda: all(map(sriovlib.has_carrier, adapters)), 20, "the wire")
    yield found
    for pf in adapters:
        sriovlib.set_count(pf, 0)


class Node(nc.Netclaim):
    def __init__(self, procs, rundir, lab, networks=(), **sriov):
        """networks: of children, in place of the functions. sriov: the manager's configuration."""
        config = nc.config({"sriov": {"enabled": True, **sriov}}, [POOL])
        if networks:
            config["spec"] = {"draRegistrationRetryInterval": 1, "networks": networks}
        manager = "dmgr-macvlan" if networks else "dmgr-sriov"
        super().__init__(procs, rundir, config)
        self.lab, self.cdi_dir = lab, lab.run / "cdi"
        self.start_statd(hook=False)
        self.start_netnsd()
        self._start(manager, "--sysfs-root", "/sys")
        self.start_draplugind()
        runtime = ("--nri-socket", lab.nri_socket, "--kubelet-dir", self.kubelet_dir)
        self.start_nrihookd(*runtime, via=lab.via)
        self.wait_peer("nrihookd", "registered", 60)
        self.wait_peer(manager, "published", 60)

    def prepare(self, address, parameters, pod_uid=None):
        """Returns the claim, with its pod's UID and its CDI devices."""
        pod_uid = pod_uid or str(uuid.uuid4())
        results, config = [nc.result(device_name(address))], [nc.opaque(parameters)]
        claim = nc.Claim(self, f"c-{uuid.uuid4().hex[:6]}", results, config, pod_uid=pod_uid)
        answer = self.caller.prepare([claim.ref])[claim.uid]
        assert not answer.get("error")
        claim.pod_uid, claim.cdi = pod_uid, answer["devices"][0]["cdi_device_ids"]
        return claim

    def unprepare(self, claim):
        return self.caller.unprepare([claim.ref])[claim.uid].get("error", "")


@pytest.fixture
def node(functions, procs, rundir, lab):
    made = Node(procs, rundir, lab)
    with made.kubelet() as made.caller:
        made.caller.register()
        yield made
    lab.remove_pods()


@pytest.fixture
def background():
    pool = concurrent.futures.ThreadPoolExecutor()
    yield pool.submit
    pool.shutdown(wait=False)


def with_address(address, **more):
    return {"podIfName": "net1", "interface": {"addresses": [f"{address}/24"]}, **more}


# --- DPDK


def pings(pod):
    ping = ["busybox", "ping", "-c", "1", "-W", "2", DPDK_ADDRESS]
    command = [*pod.lab.via, "nsenter", f"--net={pod.netns()}", *ping]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def test_dpdk_without_root_or_a_capability(node, functions, background):
    address, _, outside, far = functions
    before, own_mac = sriovlib.snapshot(), json.loads(ip("-j", "link", "show", link_of(address)))
    claim = node.prepare(address, VFIO | {"vlan": 100})
    pod = node.lab.pod("dpdk", claim.pod_uid)
    app, bystander = Container(pod, "app", claim.cdi), Container(pod, "bystander")
    assert bystander.run(f"busybox ls /dev/vfio 2>&1; echo ${VARIABLE}; ulimit -l").split("\n") == [
        "ls: /dev/vfio: No such file or directory",
        "",
        "8192",
        "",
    ]
    testpmd = background(app.try_to, workloads.TESTPMD.format(address=f"${VARIABLE}"))
    peers = [
        node.prepare(far, with_address("10.9.0.2", vlan=100)),
        node.prepare(outside, with_address("10.9.0.3", vlan=200)),
    ]
    same, other = (node.lab.pod(peer.name, peer.pod_uid) for peer in peers)
    wait_for(lambda: testpmd.done() or pings(same), 60, "an answer of testpmd")
    assert not testpmd.done(), testpmd.result()
    assert own_mac[0]["address"] in same.ip("neigh", "show", DPDK_ADDRESS)
    assert not pings(other)

    assert "a process still has function" in node.unprepare(claim)
    assert pings(same), "it keeps its function"
    node.lab.remove_pods()
    assert [node.unprepare(one) for one in (claim, *peers)] == ["", "", ""]
    after = sriovlib.snapshot()
    for links, _ in (before, after):
        del links[link_of(address)]["ifindex"]  # its driver has made a new link
    assert after == before


def test_variables_list_the_devices_of_the_container(node, functions):
    for module in ("tun", "vhost_net"):
        workloads.load_module(module)
    first = node.prepare(functions[0], VFIO | {"addVhostMount": True})
    second = node.prepare(functions[1], VFIO, first.pod_uid)
    pod = node.lab.pod("dpdk", first.pod_uid)
    both = Container(pod, "both", first.cdi + second.cdi)
    listed, info, limit = both.run(f"echo ${VARIABLE} ${VARIABLE}_INFO; ulimit -l").split()
    assert (listed, limit) == (f"{functions[0]},{functions[1]}", "131072")
    of_first, of_second = map(json.loads(info).get, functions[:2])
    files = [*of_first["vfio"].values(), *of_first["vhost"].values(), *of_second["vfio"].values()]
    both.run("; ".join(f"exec 3<>{file}" for file in files))
    # a mount at the path of the limit, but of another file
    forged = {"/run/x.memlock-999999999": workloads.TREE / "usr/bin/busybox"}
    one = Container(pod, "one", second.cdi, forged)
    assert one.run(f"echo ${VARIABLE}; ulimit -l; busybox ls /dev/vfio").split() == [
        functions[1],
        "131072",
        of_second["vfio"]["dev-mount"].rpartition("/")[2],
        "vfio",
    ]
    node.lab.remove_pods()
    assert [node.unprepare(first), node.unprepare(second)] == ["", ""]


def test_command_gets_the_same(node, functions):
    parameters = VFIO | {"ipv4Addr": "10.9.0.7/24"}
    config = [{"opaque": {"driver": nc.DRIVER, "parameters": parameters}}]
    devices = {
        "requests": [{"name": "nic", "exactly": {"deviceClassName": "lan"}}],
        "config": config,
    }
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim"}
    path = node.directory / "claim.json"
    path.write_text(
        json.dumps(claim | {"metadata": {"name": "dpdk"}, "spec": {"devices": devices}})
    )
    script = f"echo ${VARIABLE} ${VARIABLE}_INFO $NETCLAIM_VFIO_ADDRESSES; ulimit -l"
    options = ["--statd-user", STATD_USER, "--runtime-dir", node.runtime_dir, "--claim", path]
    command = [BUILD / "netclaim-run", *options, "--", "sh", "-c", script]
    address, info, ips, limit = subprocess.check_output(command, text=True).split()
    assert (address in functions, ips, limit) == (True, "10.9.0.7/24", "131072")
    assert json.loads(info)[address]["vfio"]["mount"] == "/dev/vfio/vfio"
    assert link_of(address), "it has its kernel driver again"


def test_vfio_files_after_a_reload(functions, procs, rundir, lab):
    """The containers outlive their functions, and a new claim arrives while those are gone."""
    pf = sriovlib.pfs()[0]
    port = {"ifName": link_of(pf), "vfCount": 3, "bringUp": True}
    node = Node(procs, rundir, lab, ifaces=[port])

    def start_pod(number):
        claim = node.prepare(functions[number], VFIO | {"vlan": 30 + number})
        return Container(lab.pod(f"pod{number}", claim.pod_uid), "app", claim.cdi)

    def problems():
        return [problem["kind"] for row in node.rows() for problem in row.get("Problems", ())]

    with node.kubelet() as node.caller:
        node.caller.register()
        containers = {functions[number]: start_pod(number) for number in (2, 0, 1)}
        (PCI / pf / "driver/unbind").write_text(pf)
        try:
            wait_for(lambda: problems().count("lost") == 3, 30, problems)
            with pytest.raises(AssertionError, match="could open function"):
                start_pod(3)
        finally:
            pathlib.Path("/sys/bus/pci/drivers_probe").write_text(pf)
        wait_for(lambda: "lost" not in problems(), 60, node.rows)
        containers[functions[3]] = start_pod(3)
        assert [function_of(container) for container in containers.values()] == list(containers)
        assert "restart-needed" not in problems()
    lab.remove_pods()


# --- RDMA


@pytest.fixture(params=["shared", "exclusive"])
def mode(request, functions):
    """The kernel's mode of RDMA. The first and the last function have a device in software."""
    with workloads.soft_roce(request.param, map(link_of, (functions[0], functions[-1]))):
        yield request.param


def metadata_of(container):
    text = container.run("busybox cat /var/run/kubernetes.io/dra-device-attributes/*/*/*/*.json")
    attributes = json.JSONDecoder().raw_decode(text)[0]["requests"][0]["devices"][0]["attributes"]
    return attributes["rdmaDevice"]["string"], attributes["rdmaGIDIndex"]["int"]


def test_rdma_between_two_containers(mode, node, functions, background):
    before = sriovlib.snapshot(), workloads.rdma_links()
    claims = [
        node.prepare(address, with_address(f"10.5.0.{number}", rdma=True))
        for number, address in enumerate((functions[0], functions[-1]), 1)
    ]
    # in the other order, so that each file has another number than at the prepare
    pods = [node.lab.pod(claim.name, claim.pod_uid) for claim in claims[::-1]][::-1]
    containers = [Container(pod, "app", c.cdi) for pod, c in zip(pods, claims, strict=True)]
    assert len(workloads.rdma_links()) == (2 if mode == "shared" else 0)
    commands = []
    for number, container in enumerate(containers):
        name, gid = metadata_of(container)
        assert container.run("ibv_devices").split()[5::2] == [name] == [f"rxe{number}"]
        commands.append(f"ibv_rc_pingpong -d {name} -g {gid} -n 5 -s 512")
    server = background(containers[0].run, commands[0])
    client = f"{commands[1]} 10.5.0.1"
    wait_for(lambda: server.done() or containers[1].try_to(client)[0] == 0, 60, "the client")
    assert "5 iters in" in server.result()
    assert "GID ::ffff:10.5.0.1" in server.result()
    node.lab.remove_pods()
    assert [node.unprepare(claim) for claim in claims] == ["", ""]
    assert (sriovlib.snapshot(), workloads.rdma_links()) == before


def rping(server, client, address, background):
    """Connects through rdma_cm, and reads and writes the other's memory."""
    served = background(server.run, f"busybox timeout 90 rping -s -a {address} -C 3 -v")
    tries = []

    def connects():
        tries.append(client.try_to(f"busybox timeout 20 rping -c -a {address} -C 3 -v -V"))
        return tries[-1][0] == 0 or served.done()

    wait_for(connects, 60, lambda: f"the client: {tries}")
    assert tries[-1][1].count("ping data: rdma-ping-") == 3, tries
    assert served.result().count("server ping data") == 3


def containers_of(node, claims):
    return [Container(node.lab.pod(c.name, c.pod_uid), "app", c.cdi) for c in claims]


@pytest.mark.parametrize("mode", ["shared"], indirect=True)
def test_rping_over_functions(mode, node, functions, background):
    claims = [
        node.prepare(address, with_address(f"10.5.0.{number}", rdma=True))
        for number, address in enumerate((functions[0], functions[-1]), 1)
    ]
    rping(*containers_of(node, claims), "10.5.0.1", background)
    node.lab.remove_pods()
    assert [node.unprepare(claim) for claim in claims] == ["", ""]


@pytest.fixture(params=["macvlan", "ipvlan"])
def children(request, procs, rundir, lab):
    """A node with the network `roce` on the first adapter, which has a device in software."""
    workloads.need()
    workloads.load_module(request.param)
    adapters = sriovlib.pfs()
    for pf in adapters:
        ip("link", "set", link_of(pf), "up")
    wait_for(lambda: all(map(sriovlib.has_carrier, adapters)), 20, "the wire")
    network = {"name": "roce", "type": request.param, "parent": link_of(adapters[0]), "count": 2}
    with workloads.soft_roce("shared", [network["parent"]]):
        made = Node(procs, rundir, lab, [network | {"parameters": {"rdma": True}}])
        made.type = request.param
        with made.kubelet() as made.caller:
            made.caller.register()
            try:
                yield made
            finally:
                lab.remove_pods()


def test_rping_over_children_of_one_parent(children, background):
    """An adapter delivers packets between its own GIDs. Soft-RoCE receives nothing on a child, and
    does so only with a packet for the sender's own MAC address (rxe_prepare()). That is so between
    ipvlans; each macvlan gets a neighbor with its own address."""
    before, claims = workloads.rdma_links(), []
    for own, other in ((1, 2), (2, 1)):
        parameters, mac = with_address(f"10.5.0.{own}"), f"02:00:00:00:05:0{own}"
        if children.type == "macvlan":
            parameters["interface"]["hardwareAddr"] = mac
            parameters["neighbors"] = [{"destination": f"10.5.0.{other}", "hardwareAddr": mac}]
        claims.append(children.prepare(f"roce-{own - 1}", parameters))
    containers = containers_of(children, claims)
    for number, container in enumerate(containers, 1):
        name, index = metadata_of(container)
        assert container.run("ibv_devices").split()[5::2] == [name] == ["rxe0"]
        gid = container.run(f"busybox cat /sys/class/infiniband/rxe0/ports/1/gids/{index}")
        assert gid.strip().endswith(f":ffff:0a05:000{number}")
    rping(*containers, "10.5.0.1", background)
    children.lab.remove_pods()
    assert [children.unprepare(claim) for claim in claims] == ["", ""]
    assert workloads.rdma_links() == before


def test_function_without_an_rdma_device(mode, node, functions):
    with pytest.raises(AssertionError, match=f"function {functions[1]} has no RDMA device"):
        node.prepare(functions[1], {"rdma": True})
