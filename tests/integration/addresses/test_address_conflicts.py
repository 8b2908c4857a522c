# SPDX-License-Identifier: Apache-2.0
"""Asking other hosts for an address, on LANs that are more than a plain switch with one router."""

import copy
import json
import threading
import uuid

import pytest

import mprpc
import netclaim as nc
from lan_node import NETWORK, OF_POOL, RANGE, LanNode, addresses_of, kinds, pod_named
from netns import Netns
from node_builder import Node
from procs import wait_for
from scrape import ENDPOINT, Metrics
from slow_host import SlowHost
from world import LAN, LAN_SUBNETS, PEER, ROUTER, UPLINK, configure, reaches

pytestmark = pytest.mark.needs_root

FIRST, SECOND = "192.0.2.200", "192.0.2.201"
OF_DB = {"subnet": LAN_SUBNETS[0], "rangeStart": "192.0.2.60", "rangeEnd": "192.0.2.62"}
BY_ORDINAL = {"name": "lan", "ranges": [OF_DB | {"statefulSet": "default/db"}]}
FIXED = {"name": "lan", "address": "192.0.2.60/24"}


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def start_impatient(node, network):
    """Its prepares do not wait."""
    node.start_networks(network, statd=("--prepare-wait", "0"))


def test_subnet_alone_leaves_both_ends_to_routers(node, world):
    """The node has no address in the subnet, so no host is asked."""
    world.cable("second")
    configure(world.node, "link set second up", "link show second")
    node.start_networks({"name": "lan", "parent": "second", "subnet": "10.8.0.0/29"})
    given = [node.use(f"lan-{n}").prepare()["devices"][0]["ips"][0] for n in range(4)]
    assert given == [f"10.8.0.{n}/29" for n in (2, 3, 4, 5)] and PEER[0] == "10.8.0.1"
    assert "10.8.0.6" not in node.run_statctl("pools").stdout


# --- answers for hosts that do not exist ----------------------------------------------------------


@pytest.mark.parametrize("network", [BY_ORDINAL, FIXED], ids=["ordinal", "fixed"])
def test_pod_moves_behind_arp_suppression(node, procs, rundir, world, network):
    """A leaf of an EVPN fabric answers ARP from its table, also for a host that has just left."""
    view = copy.copy(world)
    view.node = world.second_node
    (rundir / "second").mkdir()
    node.start_networks(network, clusterID="lab")
    second = Node(procs, rundir / "second", view, nc.config({}, []) | {"spec": node.spec()})
    second.start_daemons("netnsd", "dmgr-macvlan", statd=("--prepare-wait", "0"))
    with pod_named(node, "db-0") as use:
        assert reaches(use.pod, ROUTER[0])
        world.peer.ip(f"link set far-{UPLINK} type bridge_slave neigh_suppress on")
        with pytest.raises(mprpc.Error, match=use.pod.links()["net1"]["address"]):
            pod_named(second, "db-0").prepare()
    mac = world.peer.ip("neighbor show 192.0.2.60").split("lladdr ")[1].split()[0]
    world.peer.ip(f"neighbor replace 192.0.2.60 lladdr {mac} dev {LAN} nud noarp")
    with pod_named(second, "db-0") as use:
        assert addresses_of(use.pod) == ["192.0.2.60"]
    assert "from a switch's table" in second.statd.log


@pytest.mark.parametrize(
    ("network", "proxied"),
    [
        (NETWORK | {"range": "192.0.2.240-254"}, "192.0.2.192/26"),
        (BY_ORDINAL, "192.0.2.32/26"),
        (FIXED, "192.0.2.32/26"),
    ],
    ids=["range", "ordinal", "fixed"],
)
def test_proxy_stops_no_pod(node, world, network, proxied):
    world.peer.run("sysctl", "-w", "net.ipv4.conf.all.arp_ignore=0")  # answers for local routes
    for half in ("192.0.2.32/27", "192.0.2.64/27") if proxied.endswith("32/26") else (proxied,):
        world.peer.ip(f"route add local {half} dev lo")
    start_impatient(node, network)
    for _ in range(2):
        with pod_named(node, "db-0") as use:
            assert addresses_of(use.pod)
    assert node.statd.log.count("that is a proxy") == 1


@pytest.mark.slow
def test_watch_remembers_a_proxy_that_is_no_router(node, world):
    world.peer.run("sysctl", "-w", "net.ipv4.conf.all.arp_ignore=0")
    world.peer.ip("route add local 192.0.2.192/26 dev lo")
    network = NETWORK | {"range": "192.0.2.240-254", "routes": []}
    node.start_networks(network, statd=("--watch-interval", "0.3", *ENDPOINT))
    with pod_named(node, "db-0") as use:
        wait_for(lambda: not node.rows()[0].get("InspectionDue"), 10, node.rows)
        node.restart("statd")
        use.attach()
        wait_for(lambda: Metrics().value("netclaim_watch_looks_total") >= 10, 30, "ten looks")
        assert not kinds(node) and not node.rows()[0]["Routers"].get("nextHops")


def test_host_with_the_whole_range_is_no_proxy(node, world):
    """As the node that announces all addresses of a load balancer."""
    world.host.ip("route add local 192.0.2.240/29 dev lo")
    start_impatient(node, NETWORK | {"range": "192.0.2.240-247"})
    with pytest.raises(mprpc.Error, match="has no free IPv4 address"):
        node.use("lan-0").prepare()


# --- a pod that is the node's router --------------------------------------------------------------


def only(source, node):
    """A pool whose one address is FIRST, and the interface that gets it."""
    mac = "02:00:00:00:00:42"
    if source == "dhcp":
        node.serve(f"--dhcp-host={mac},{FIRST}")
    pools = {
        "dhcp": {"dhcp": {}},
        "range": {"ranges": [RANGE | {"rangeStart": FIRST, "rangeEnd": FIRST}]},
        "plugin": {"ipam": {"type": "static", "addresses": [{"address": f"{FIRST}/24"}]}},
    }
    node.start_on_lan(pool=pools[source], statd=("--prepare-wait", "1"))
    return OF_POOL | {"hardwareAddr": mac}


@pytest.mark.parametrize("source", ["dhcp", "range", "plugin"])
def test_router_pod_gets_its_address(node, world, source):
    """The LAN's hosts, and so the node, have a route to a VPN by this pod."""
    world.node.ip(f"route add 100.64.0.0/10 via {FIRST}")
    with node.claim(only(source, node)) as use:
        assert addresses_of(use.pod) == [FIRST]


def test_living_next_hop_keeps_its_address(node, world):
    world.node.ip(f"route add 100.64.0.0/10 via {FIRST}")
    world.host.ip(f"address add {FIRST}/24 dev {UPLINK}")
    with pytest.raises(mprpc.Error, match="has no free IPv4 address"):
        node.claim(only("range", node)).prepare()


# --- listening while the sandbox is made ----------------------------------------------------------


def test_slow_host_keeps_its_address(node, world):
    node.start_networks(NETWORK)
    use = node.use("lan-0")
    with SlowHost(world, FIRST, 0.06) as host:
        use.prepare()
        wait_for(lambda: "lladdr" in world.node.ip(f"neighbor show {FIRST}"), 5, "the answer")
        use.attach()
        assert addresses_of(use.pod) == [SECOND] and host.announcements == 0
    assert use.claim.status[0]["networkData"]["ips"] == [f"{SECOND}/24"]
    assert use.prepare()["devices"][0]["ips"] == [f"{SECOND}/24"]


def test_command_is_told_the_address_that_it_has(node, world):
    """The host answers between the prepare and the attach, unless the machine is very busy."""
    node.start_networks(NETWORK)
    requests = [{"name": "nic", "exactly": {"deviceClassName": f"lan.{nc.DRIVER}"}}]
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "c"}}
    text = json.dumps(claim | {"spec": {"devices": {"requests": requests}}})
    start = {"name": "web", "uid": str(uuid.uuid4()), "claims": [{"file": "c", "text": text}]}
    front = mprpc.connect(node.runtime_dir / "front.sock")
    with SlowHost(world, FIRST, 0.015), Netns() as netns, open(netns.path, "rb") as file:
        (device,) = front.call("run.start", start, fds=[file.fileno()])["devices"]
        assert f"inet {device['ips'][0]} " in netns.ip("address", "show", device["ifName"])
        front.call("run.end", {})


@pytest.mark.parametrize("restarted", ["statd", "dmgr-macvlan"])
def test_open_question_outlasts_a_restart(node, world, restarted):
    node.start_networks(NETWORK)
    use = node.use("lan-0")
    with SlowHost(world, FIRST, 0.06):
        use.prepare()
        node.restart(restarted)
        wait_for(lambda: "lladdr" in world.node.ip(f"neighbor show {FIRST}"), 5, "the answer")
        use.attach()
    assert addresses_of(use.pod) == [SECOND]


def unplug_cable(world):
    world.peer.ip(f"link set far-{UPLINK} down")
    wait_for(lambda: "NO-CARRIER" in world.node.links()[UPLINK]["flags"])


def test_address_is_not_taken_as_free_without_a_carrier(node, world):
    world.host.ip(f"address add {FIRST}/24 dev {UPLINK}")
    node.start_networks(NETWORK)
    use = node.use("lan-0")
    unplug_cable(world)
    use.prepare()
    attach = threading.Thread(target=use.attach)
    attach.start()
    wait_for(lambda: not node.rows()[0]["Probe"].get("since") and use.pod, 5, "the attach")
    world.peer.ip(f"link set far-{UPLINK} up")
    attach.join()
    assert addresses_of(use.pod) == [SECOND]


@pytest.mark.slow
def test_pod_does_not_start_with_an_address_that_cannot_be_asked_for(node, world):
    node.start_networks(NETWORK)
    use = node.use("lan-0")
    unplug_cable(world)
    use.prepare()
    with pytest.raises(mprpc.Error, match=f"{UPLINK} has no carrier"):
        use.attach()
    world.peer.ip(f"link set far-{UPLINK} up")
    use.attach()
    assert addresses_of(use.pod) == [FIRST] and "failed" not in kinds(node)
