# SPDX-License-Identifier: Apache-2.0
"""netclaim on the node of a World, with devices of each kind on the LAN of the node's uplink."""

import json
import shutil

import netclaim as nc
import node_builder
from adapter_node import Use
from adapters import Simulation
from child_node import ChildNode
from dhcpd import Dhcpd
from world import ADVERTISED, LAN, LAN_SUBNETS, ROUTER, UPLINK

PORT = "0000:3b:00.0"
# kind -> a device, and what its claim needs
DEVICES = {
    "macvlan": (f"{UPLINK}-0", {}),
    "ipvlan": (f"{UPLINK}-0", {"type": "IPVLAN"}),
    "vf": ("0000-3b-02-0", {}),
    "nic": ("0000-3b-00-0", {}),
}
RANGE = {"subnet": LAN_SUBNETS[0], "gateway": ROUTER[0]}
RANGE6 = {"subnet": LAN_SUBNETS[1], "gateway": ROUTER[1]}
NETWORK = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.239"}
OF_POOL = {"addressPool": "lan"}


class LanNode(ChildNode):
    """The uplink is the parent of children, and the physical function of the VF."""

    def start_on_lan(self, kind="macvlan", pool=None, parent=None, **more):
        """pool: the fields of the address pool "lan". parent: more fields of the uplink."""
        self.kind = kind
        sriov = None
        if kind == "vf":
            self.tree.pf(PORT, UPLINK, total=8, numvfs=1)
            self.tree.vf(PORT, 0, "0000:3b:02.0", "fn0")
            self.world.cable("fn0", LAN)
            sriov = {}
        elif kind == "nic":
            world = self.world
            (self.directory / "adapters").mkdir()
            simulation = Simulation(self.directory / "adapters", world.node, world.peer)
            self.simulation, self.tree = world.enter_context(simulation), simulation.tree
            nic = simulation.add("ice", "nic0")
            self.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
            nic.wanted_bridge = lambda: LAN
            nic.connect()
            world.node.ip("link set nic0 down")
            sriov = {"nics": ["nic0"]}
        pools = [{"name": "lan"} | pool] if pool else []
        self.start(
            {"parentIfName": UPLINK} | (parent or {}), sriov=sriov, address_pools=pools, **more
        )

    def start_networks(self, *networks, statd=(), **spec):
        """Macvlan networks in the short form."""
        self.configure(nc.config({}, []) | {"spec": {"networks": list(networks)} | spec})
        has_dhcp = any(network.get("dhcp") for network in networks)
        of_dhcp = ("netnsd-dhcp", "ipam-dhcp") * has_dhcp
        self.start_daemons("netnsd", "dmgr-macvlan", *of_dhcp, statd=statd)

    def claim(self, interface, child=0, **parameters):
        """A claim for the device, or for another child. interface: that part of its parameters."""
        device, needs = DEVICES[self.kind]
        parameters = {"podIfName": "net1", "interface": needs | interface} | parameters
        return Use(self, f"{UPLINK}-{child}" if child else device, parameters)

    def serve(self, *more, addresses="192.0.2.100,192.0.2.150"):
        """Starts the router's DHCP server, until the end of the World."""
        server = Dhcpd(self.directory, self.world.peer, LAN)
        self.world.callback(server.stop)
        return server.start(*more, addresses=addresses)

    def plugin_state(self):
        return {"dataDir": str(self.directory / "cni")}


def kinds(node):
    return [problem["kind"] for row in node.rows() for problem in row.get("Problems", ())]


def power_off(node, *uses):
    """Only the claims' status is left, and the pods will get new sandboxes."""
    node.wait_status_written()
    for name in node.daemons:
        node.kill(name)
    shutil.rmtree(node.state_dir)
    for use in uses:
        use.pod.ip("link delete net1")
        use.pod = None
        use.sandbox["sandboxID"] += "-2"


def reboot(node, *uses):
    power_off(node, *uses)
    node.restart(*node.daemons)


def slow_down(node, process, seconds):
    """Delays each message that the process sends, until the returned strace(1) is killed."""
    delay = node.procs.start(
        shutil.which("strace"),
        *("-o", "/dev/null", "-p", process.pid),
        *("-e", f"inject=sendmsg,sendto:delay_enter={int(seconds * 1e6)}"),
        name="strace",
    )
    delay.wait_log("attached")
    return delay


def write_pod(claim, stateful_set=None):
    """Writes the object of the pod that the claim is reserved for."""
    (user,) = claim.object["status"]["reservedFor"]
    owner = {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": stateful_set}
    metadata = {"name": user["name"], "namespace": claim.namespace, "uid": user["uid"]}
    metadata |= {"ownerReferences": [owner]} if stateful_set else {}
    path = claim.netclaim.claims_dir / f"pod-{claim.namespace}-{user['name']}.json"
    added = ["NET_ADMIN"] if claim.netclaim.grants_net_admin else []
    spec = {"containers": [{"securityContext": {"capabilities": {"add": added}}}]}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
    path.write_text(json.dumps(pod))


def pod_named(node, name, device="lan-0", namespace="default", stateful_set=None):
    """A pod with a claim from a template."""
    use = node_builder.Use(node, device, None)
    claim = use.claim
    claim.object["status"]["reservedFor"][0]["name"] = name
    claim.object["metadata"]["annotations"] = {"resource.kubernetes.io/pod-claim-name": "lan"}
    claim.namespace = claim.object["metadata"]["namespace"] = namespace
    claim.path.unlink()
    claim.path = node.claims_dir / f"{namespace}_{claim.name}.json"
    claim.status_path = claim.path.with_suffix(".status.json")
    claim.write()
    write_pod(claim, stateful_set)
    return use


def annotate(use, network="lan", **entry):
    """Has a pod of pod_named() ask by the annotation of Multus, as the chart's policy leaves it."""
    claim = use.claim
    of_class = nc.opaque({"pool": network, "multusDefinitions": [network]}, source="FromClass")
    claim.object["status"]["allocation"]["devices"]["config"] = [of_class]
    ask_by_limit(use)
    (user,) = claim.object["status"]["reservedFor"]
    path = claim.netclaim.claims_dir / f"pod-{claim.namespace}-{user['name']}.json"
    pod = json.loads(path.read_text())
    text = json.dumps([{"name": network} | entry])
    pod["metadata"]["annotations"] = {"k8s.v1.cni.cncf.io/networks": text}
    path.write_text(json.dumps(pod))
    return use


def ask_by_limit(use):
    """Makes the claim one that the scheduler has created for an extended resource."""
    annotations = {"resource.kubernetes.io/extended-resource-claim": "true"}
    use.claim.object["metadata"]["annotations"] = annotations
    use.claim.write()
    return use


def next_hop(pod, address):
    """The link and the gateway by which the pod sends to this address."""
    (route,) = json.loads(pod.ip(f"-j route get {address}"))
    return route["dev"], route.get("gateway")


def network_ready(use):
    """The status and the reason of that condition."""
    conditions = use.claim.status[0]["conditions"]
    return next((c["status"], c["reason"]) for c in conditions if c["type"] == "NetworkReady")


def drop_foreign_macs(world):
    """As the virtual switches of vSphere, Hyper-V and OpenStack do by default."""
    own = world.node.links()[UPLINK]["address"]
    world.peer.run(
        "nft",
        "add table netdev port; add chain netdev port in "
        f'{{ type filter hook ingress device "far-{UPLINK}" priority 0; }}; '
        f"add rule netdev port in ether saddr != {own} drop",
    )


def addresses_of(pod):
    """The global addresses of net1, without their lengths. One in the prefix of real_lan.py is
    left out: the pod's kernel forms it when it pleases."""
    (link,) = json.loads(pod.ip("-j address show net1"))
    found = (a["local"] for a in link["addr_info"] if a["scope"] == "global")
    return [address for address in found if not address.startswith(ADVERTISED)]


def way(pod, address, source=None):
    """The link by which the pod sends to this address."""
    words = pod.ip(f"route get {address}" + (f" from {source}" if source else "")).split()
    return words[words.index("dev") + 1]


def routing_of(namespace):
    """Without routes of the kernel for a link's IPv6, which come when they please."""
    shown = [
        namespace.ip(f"-{v} {what}") for v in (4, 6) for what in ("rule", "route show table all")
    ]
    lines = "".join(shown).splitlines()
    return sorted(line for line in lines if "fe80::" not in line and "ff00::" not in line)
