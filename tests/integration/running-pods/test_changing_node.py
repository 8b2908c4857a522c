# SPDX-License-Identifier: Apache-2.0
"""A running pod follows changes of its node: addresses, and the names of adapters."""

import contextlib
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

import netclaim as nc
from child_node import link_in
from lan_node import LanNode, kinds, power_off, slow_down
from node_builder import Use
from procs import wait_for
from world import LAN, LAN_SUBNETS, PEER, ROUTER, UPLINK, WIRE, configure, reaches, source_seen

pytestmark = pytest.mark.needs_root

NETWORK = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.250"}
VIRTUAL = "192.0.2.40"


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def start(node, network):
    node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    node.start_daemons("netnsd", "dmgr-macvlan")


def plug(world, name, mac, to):
    world.cable(name, to)
    world.node.ip(f"link set {name} address {mac} up")


def replace_uplink(world):
    world.node.ip(f"link delete {UPLINK}")
    world.cable(UPLINK, LAN)
    world.node.ip(f"link set {UPLINK} up")


def accept_ra(pod):
    """Empty while the pod has no link."""
    argv = pod.inside("cat", "/proc/sys/net/ipv6/conf/net1/accept_ra")
    return subprocess.run(argv, capture_output=True, text=True, check=False).stdout.strip()


def test_uplink_has_another_name_after_a_boot(node, world):
    start(node, NETWORK)
    use = Use(node, "lan-0", None).__enter__()
    power_off(node, use)
    configure(
        world.node,
        f"link set {UPLINK} down",
        f"link set {UPLINK} name uplink0np0",
        "link set uplink0np0 up",
        f"route add default via {ROUTER[0]}",
    )
    node.restart(*node.daemons)
    node.hook.call("pod.sync", {"pods": []})
    node.wait_parents(lan="uplink0np0")
    with use:
        assert reaches(use.pod, ROUTER[0])


def test_two_adapters_exchange_their_names(node, world):
    storage, office = "02:00:00:00:aa:01", "02:00:00:00:aa:02"
    plug(world, "eth1", storage, WIRE)
    plug(world, "eth2", office, LAN)
    start(node, {"name": "lan", "parent": storage, "subnet": "10.8.0.0/24", "gateway": PEER[0]})
    with Use(node, "lan-0", None) as use:
        configure(world.node, "link delete eth1", "link delete eth2")
        wait_for(lambda: kinds(node) == ["lost"])
        plug(world, "eth2", storage, WIRE)
        plug(world, "eth1", office, LAN)
        wait_for(lambda: not kinds(node), 10, "the repair")
        macs = {link["ifindex"]: link["address"] for link in world.node.links().values()}
        assert macs[link_in(use.pod)["link_index"]] == storage


def test_another_adapter_gets_the_name_of_the_uplink(node, world):
    start(node, NETWORK)
    with Use(node, "lan-0", None) as use:
        world.node.ip(f"link delete {UPLINK}")
        wait_for(lambda: kinds(node) == ["lost"])
        plug(world, UPLINK, "00:00:5e:00:53:02", WIRE)
        node.wait_note("the node has no default route")
        plug(world, "eth1", "00:00:5e:00:53:01", LAN)
        world.node.ip(f"route add default via {ROUTER[0]} dev eth1 onlink")
        wait_for(lambda: not kinds(node), 10, "the repair")
        assert reaches(use.pod, ROUTER[0])


@pytest.mark.parametrize("host_access", [False, True])
@pytest.mark.parametrize("away", [None, "dmgr-macvlan", "statd"])
def test_pod_reaches_an_address_that_moves_to_its_node(node, world, host_access, away):
    """kube-vip and keepalived move an address, often the API server's, from node to node."""
    world.second_node.ip(f"address add {VIRTUAL}/32 dev {UPLINK}")
    node.start_on_lan(parent={"hostAccess": host_access})
    with node.claim({"addresses": ["192.0.2.70/24"]}) as use:
        assert source_seen(use.pod, world.second_node, VIRTUAL)
        for here, there in (world.second_node, world.node), (world.node, world.second_node):
            if away:
                node.kill(away)
            here.ip(f"address del {VIRTUAL}/32 dev {UPLINK}")
            there.ip(f"address add {VIRTUAL}/32 dev {UPLINK}")
            use.pod.ip("neighbor flush dev net1")
            if away:
                node.restart(away)
                use.attach()
            wait_for(
                lambda there=there: source_seen(use.pod, there, VIRTUAL, seconds=1),
                10,
                lambda: f"a connection by {use.pod.ip(f'route get {VIRTUAL}')}",
            )
        wait_for(
            lambda: VIRTUAL not in use.pod.ip("rule") + use.pod.ip("neighbor show nud permanent")
        )


def test_link_of_the_host_that_another_program_has_set_up(node, world):
    """The state when systemd-networkd is faster than dmgr-macvlan: up, but not complete."""
    node.start_on_lan(parent={"hostAccess": True})
    with node.claim({"addresses": ["192.0.2.70/24"]}):
        [name] = (name for name in world.node.links() if name.startswith("nchost"))
        world.node.run("tc", "qdisc", "del", "dev", name, "clsact")
        world.node.ip(f"link set {name} arp on")
        with node.claim({"addresses": ["192.0.2.71/24"]}, child=1):
            wait_for(lambda: "NOARP" in world.node.links()[name]["flags"], 10, "NOARP")
            assert world.node.run("tc", "filter", "show", "dev", name, "ingress")


def test_parent_goes_again_during_the_repair(node, world):
    """strace(1) delays the answers of netnsd, as the turns of many other pods would."""
    parameters = {"interfaceSysctlIPv6": {"accept_ra": "0"}}
    replace_uplink(world)
    start(node, NETWORK | {"parent": UPLINK, "parameters": parameters})
    with Use(node, "lan-0", None) as use:
        assert accept_ra(use.pod) == "0"
        delay = node.procs.start(
            shutil.which("strace"),
            *("-o", "/dev/null", "-p", node.daemons["netnsd"].pid),
            *("-e", "inject=sendmsg:delay_enter=1000000"),
            name="strace",
        )
        delay.wait_log("attached")
        replace_uplink(world)
        wait_for(lambda: accept_ra(use.pod) == "0", 30, "the sysctls of the new link")
        replace_uplink(world)
        with contextlib.suppress(ProcessLookupError):
            delay.kill()
        node.statd.wait_log("the pod has device lan-0 again")
        wait_for(lambda: not kinds(node), 60, "no problem")
        assert accept_ra(use.pod) == "0"


def test_address_that_comes_during_an_update(node, world):
    """strace(1) slows the manager's requests, so that it is still applying the first address."""
    start(node, NETWORK)
    with Use(node, "lan-0", None) as use:
        delay = slow_down(node, node.manager, 0.03)
        for address in VIRTUAL, "192.0.2.41":
            world.node.ip(f"address add {address}/32 dev {UPLINK}")
            wait_for(lambda a=address: a in use.pod.ip("rule"), 10, f"a rule for {address}")
        delay.kill()


@pytest.mark.slow
def test_parents_mtu_rises_during_an_update(node, world):
    """strace(1) slows the manager's requests, so that it has not answered statd yet."""
    start(node, NETWORK)
    with Use(node, "lan-0", None) as use:
        delay = slow_down(node, node.manager, 0.15)
        world.node.ip(f"address add {VIRTUAL}/32 dev {UPLINK}")
        wait_for(lambda: VIRTUAL in use.pod.ip("rule"), 20, f"a rule for {VIRTUAL}")
        world.node.ip(f"link set {UPLINK} mtu 9000")
        delay.kill()
        wait_for(lambda: link_in(use.pod)["mtu"] == 9000, 10, "the parent's MTU")


@pytest.mark.parametrize("mtus", [[9000], [1400, 1500]], ids=["rises", "returns"])
def test_parents_mtu_changes_while_the_pod_starts(node, world, mtus):
    """A slow netnsd holds up the attach after the link is created, and the MTU changes then."""
    start(node, NETWORK)
    use = Use(node, "lan-0", None)
    use.prepare()
    use.pod = world.pod()
    with ThreadPoolExecutor() as pool:
        delay = slow_down(node, node.daemons["netnsd"], 0.5)
        attach = pool.submit(use.attach)
        wait_for(lambda: "net1" in use.pod.ip("link"), 10, "the link")
        configure(world.node, *(f"link set {UPLINK} mtu {mtu}" for mtu in mtus))
        delay.kill()
        attach.result()
    wait_for(lambda: link_in(use.pod)["mtu"] == mtus[-1], 10, "the parent's MTU")
