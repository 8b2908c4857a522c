# SPDX-License-Identifier: Apache-2.0
"""hostAccess: the node reaches its macvlan children by their addresses, and harms no one by that.

The node has an address of each family on the wire, and filters strictly by the reverse path.
"""

import contextlib
import itertools
import json
import shutil
import socket
import struct
import subprocess

import pytest

import mprpc
import netclaim as nc
from child_node import PARENT, ChildNode, link_in
from dhcpd import Dhcpd
from procs import BUILD, STATD_USER, patient, wait_for
from world import PEER, WIRE, configure, reaches

pytestmark = pytest.mark.needs_root

OWN = ("10.8.0.2", "fd00:8::2")  # of the node
POD = ("10.8.0.5", "fd00:8::5")
ON = {"hostAccess": True}
ETH_P_ALL, ETH_P_IPV6 = 3, 0x86DD


def add_own_addresses(host):
    configure(
        host,
        f"address add {OWN[0]}/24 dev {PARENT}",
        f"address add {OWN[1]}/64 dev {PARENT} nodad",
    )


@pytest.fixture
def node(procs, rundir, world):
    node = ChildNode(procs, rundir, world)
    add_own_addresses(world.node)
    world.node.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=1")
    return node


def at(addresses=POD):
    both = [f"{addresses[0]}/24", {"address": f"{addresses[1]}/64", "noDAD": True}]
    return {"interface": {"addresses": both}}


def connect(client, server, address, source=None):
    """Opens a TCP connection. Returns the client's address as the server sees it."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    with server.entered():
        listener = socket.create_server((address, 0), family=family)
    with listener, client.entered():
        bound = source and (source, 0)
        with socket.create_connection(listener.getsockname()[:2], patient(3), bound):
            accepted, origin = listener.accept()
            accepted.close()
    return origin[0]


def check_reached(node, use, addresses=POD):
    assert tuple(connect(node.world.node, use.pod, address) for address in addresses) == OWN


def host_links(node):
    return [name for name in node.world.node.links() if name.startswith("nchost")]


def on_host(node):
    """The destinations of the routes, and the permanent neighbors, that netclaim has added."""
    host = node.world.node
    routes = [r for f in "46" for r in json.loads(host.ip(f"-j -{f} route show proto 110"))]
    neighbors = json.loads(host.ip("-j neighbor show nud permanent"))
    return {route["dst"] for route in routes}, {neighbor["dst"] for neighbor in neighbors}


def wait_routed(node, *addresses):
    wanted = (set(addresses), set(addresses))
    wait_for(lambda: on_host(node) == wanted, 10, lambda: str(on_host(node)))


def wait_nothing_left(node):
    wait_for(lambda: not host_links(node), 10, "the deletion of the host's macvlan")


def restart_manager(node):
    if node.manager.running():
        node.manager.kill()
    node.manager.wait_exit()
    node.wait_peer("dmgr-macvlan", "missing")
    node.start_manager()


def restart_statd(node, **iface):
    managers = node.spec()["deviceManagerConfigs"]
    managers["macvlan"]["ifaces"][0] |= iface
    node.set_spec(deviceManagerConfigs=managers)
    node.restart("statd")


def test_node_and_pod_reach_each_other(node):
    world = node.world
    node.start(ON)
    assert not host_links(node)
    use = node.use(0, at())
    use.prepare()
    use.attach()
    use.pod.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=1")
    check_reached(node, use)
    for own, pod, peer in zip(OWN, POD, PEER, strict=True):
        assert connect(use.pod, world.node, own, pod) == pod
        assert connect(world.peer, use.pod, pod) == connect(world.peer, world.node, own) == peer
    use.detach()
    wait_routed(node)
    use.unprepare()
    wait_nothing_left(node)


def test_addresses_of_a_range_of_dhcp_and_of_a_router(node):
    world = node.world
    ranges = [{"subnet": "10.8.0.0/24", "rangeStart": "10.8.0.150"}]
    pools = [{"name": "range", "ranges": ranges}, {"name": "dhcp", "dhcp": {}}]
    world.peer.ip(f"address add fe80::8/64 dev {WIRE} nodad")
    server = Dhcpd(node.directory, world.peer, WIRE)
    server.start("--enable-ra", "--dhcp-range=fd00:8::,ra-only")
    try:
        node.start(ON, address_pools=pools)
        options = [{"addressPool": "range"}, {"addressPool": "dhcp"}, {"addressing": "SLAAC"}]
        for number, interface in enumerate(options):
            with node.use(number, {"interface": interface}) as use:
                address = use.claim.status[0]["networkData"]["ips"][0].partition("/")[0]
                assert connect(world.node, use.pod, address) in OWN
        random = {"interface": {"addressing": "SLAAC", "addrGenMode": "random"}}
        with node.use(3, random).with_net_admin() as use:
            message = "the node cannot know a SLAAC address"
            wait_for(lambda: message in str(use.claim.status), 10, lambda: str(use.claim.status))
    finally:
        server.stop()


def test_command_on_a_host_without_kubernetes(node):
    node.start(ON, statd=["--standalone"])
    assert "serving: commands can get devices" in node.statctl("status", "--wait=10")
    devices = {
        "requests": [{"name": "nic", "exactly": {"deviceClassName": "lan"}}],
        "config": [{"opaque": {"driver": nc.DRIVER, "parameters": at()}}],
    }
    path = node.directory / "web.json"
    path.write_text(json.dumps({"kind": "ResourceClaim", "spec": {"devices": devices}}))
    serve = (
        "import socket\n"
        "s = socket.create_server(('', 80), family=socket.AF_INET6, dualstack_ipv6=True)\n"
        "print(flush=True); s.accept(); s.accept()"
    )
    options = ["--runtime-dir", node.runtime_dir, "--statd-user", STATD_USER, "--claim", path]
    argv = [BUILD / "netclaim-run", *options, "--", "/usr/bin/python3", "-c", serve]
    with subprocess.Popen(argv, stdout=subprocess.PIPE) as command:
        try:
            assert command.stdout.readline()
            with node.world.node.entered():
                for address in POD:
                    socket.create_connection((address, 80), patient(3)).close()
            assert command.wait(patient(30)) == 0
        finally:
            command.terminate()
    wait_nothing_left(node)


def advertisement(to, sender):
    """A frame with a router advertisement of a default route: RFC 4861, 4.2."""
    ends = b"".join(socket.inet_pton(socket.AF_INET6, a) for a in ("fe80::bad", "ff02::1"))
    body = struct.pack("!BBHII", 64, 0, 600, 0, 0)
    words = struct.unpack("!22H", ends + body)
    checksum = 0xFFFF - (sum(words) + 16 + socket.IPPROTO_ICMPV6 + (134 << 8)) % 0xFFFF
    header = struct.pack("!IHBB", 6 << 28, 16, socket.IPPROTO_ICMPV6, 255) + ends
    macs = bytes.fromhex((to + sender).replace(":", ""))
    return (
        macs + struct.pack("!H", ETH_P_IPV6) + header + struct.pack("!BBH", 134, 0, checksum) + body
    )


def packet_socket(namespace, link):
    with namespace.entered():
        sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
        sock.bind((link, 0))
    return sock


def test_macvlan_of_the_host_is_silent_and_takes_no_router(node):
    """The node does not forward, so its interfaces accept router advertisements."""
    world = node.world
    world.node.run("sysctl", "-w", "net.ipv6.conf.all.forwarding=0")
    world.node.run("sysctl", "-w", "net.ipv4.conf.all.rp_filter=0")
    node.start(ON)
    with packet_socket(world.peer, f"far-{PARENT}") as wire, node.use(0, at()) as use:
        (name,) = host_links(node)
        mac, router = link_in(world.node, name)["address"], link_in(world.peer, WIRE)["address"]
        for to in ("33:33:00:00:00:01", mac):
            wire.send(advertisement(to, router))
        wait_for(lambda: "fe80::bad" in world.node.ip("-6 route"), 10, "the parent's route")
        with packet_socket(world.node, name) as manager_of_the_network:
            broadcast = b"\xff" * 6 + bytes.fromhex(mac.replace(":", "")) + b"\x08\x00"
            with contextlib.suppress(OSError):
                manager_of_the_network.send(broadcast + bytes(46))
        check_reached(node, use)
        assert all(reaches(world.peer, own) for own in OWN)
        assert f"fe80::bad dev {name}" not in world.node.ip("-6 route")
        assert "inet" not in world.node.ip(f"address show {name}")
        wire.setblocking(False)
        with pytest.raises(BlockingIOError):
            while True:
                assert wire.recv(2048)[6:12].hex(":") != mac


@pytest.mark.parametrize(
    ("commands", "message"),
    [
        (
            [f"route add default via {POD[0]} table 7", f"route add fd00:7::/64 via {POD[1]}"],
            f"no route to {POD[0]}: it is a gateway of the node",
        ),
        (
            [
                f"route add 10.7.0.0/16 nexthop via {PEER[0]} nexthop via {POD[0]}",
                f"route add 10.6.0.0/16 via inet6 {POD[1]} dev {PARENT}",
            ],
            "it is a gateway of the node",
        ),
        (
            [f"route add 10.8.0.4/30 via {PEER[0]}", "route add fd00:8::4/126 dev uplink0"],
            "another route to it",
        ),
        ([f"address flush dev {PARENT}"], "parent lan has no address in a subnet of the interface"),
    ],
    ids=["gateway", "next hops", "routed elsewhere", "other subnet"],
)
def test_pod_does_not_divert_the_node(node, commands, message):
    configure(node.world.node, *commands)
    node.start(ON)
    node.change_pool(limits=[{}])
    with node.use(0, at()) as use:
        assert on_host(node) == (set(), set())
        wait_for(lambda: message in str(use.claim.status), 10, lambda: str(use.claim.status))


def test_status_names_the_one_family_without_a_route(node):
    configure(node.world.node, f"address delete {OWN[1]}/64 dev {PARENT}")
    node.start(ON)
    with node.use(0, at()) as use:
        assert connect(node.world.node, use.pod, POD[0]) == OWN[0]
        message = f"no route to {POD[1]}: parent {PARENT} has no address in its subnet"
        wait_for(lambda: message in str(use.claim.status), 10, lambda: str(use.claim.status))
        assert not node.rows()[0].get("LacksHostRoute")  # diagnose would blame IPv4, too


@pytest.mark.parametrize("is_limited", [True, False])
def test_note_follows_the_kernel_after_a_restart(node, is_limited):
    """The pod has booked bandwidth, so its note may be on that, too."""
    host = node.world.node
    host.ip(f"address delete {OWN[1]}/64 dev {PARENT}")
    node.start(ON | {"shared": True, "count": 3, "bandwidth": "10M"})
    with node.use("lan-shared", at(), bandwidth="1M") as use:
        assert "hostAccess" in nc.note(node.rows()[0])
        node.manager.kill()
        if not is_limited:
            use.pod.run("tc", "qdisc", "delete", "dev", "net1", "root")
        host.ip(f"address add {OWN[1]}/64 dev {PARENT} nodad")
        restart_manager(node)
        wait_for(lambda: "hostAccess" not in nc.note(node.rows()[0]), 5, node.rows)
        assert ("not enforced" in nc.note(node.rows()[0])) != is_limited
        assert "sch_tbf" not in nc.note(node.rows()[0])


def test_only_the_addresses_of_the_allocation_count(node):
    """Of two pods with one address the later has it, until it ends."""
    node.start(ON)
    node.change_pool(limits=[{}])
    with node.use(0, at()) as first:
        with node.use(1, at()) as second:
            check_reached(node, second)
        first.pod.ip("address add 10.8.0.77/24 dev net1")
        first.attach()
        restart_manager(node)
        wait_routed(node, *POD)
        check_reached(node, first)


def test_restarts_and_changes_of_the_configuration(node):
    """The second claim is prepared and has no pod. A runtime repeats the attach for a new statd."""
    node.start()
    node.use(1, at(("10.8.0.6", "fd00:8::6"))).prepare()
    with node.use(0, at()) as use:
        assert not host_links(node)
        restart_statd(node, hostAccess=True)
        wait_routed(node, *POD)
        use.attach()
        check_reached(node, use)
        node.manager.kill()
        check_reached(node, use)
        node.world.node.ip(f"link delete {host_links(node)[0]}")
        restart_manager(node)
        wait_routed(node, *POD)
        check_reached(node, use)
        restart_statd(node, hostAccess=False)
        wait_nothing_left(node)
        use.attach()


@pytest.mark.parametrize("family", [0, 1], ids=["IPv4", "IPv6"])
def test_lost_route_of_one_family_is_reported(node, family):
    host, own = node.world.node, f"{OWN[family]}/{(24, 64)[family]} dev {PARENT}"
    node.start(ON)
    with node.use(0, at()):
        host.ip(f"address delete {own}")
        lost = f"no route to it: its parent has lost its IPv{(4, 6)[family]} address"
        wait_for(lambda: lost in str(node.rows()), 5, node.rows)
        host.ip(f"address add {own}" + " nodad" * family)
        wait_for(lambda: not any(row.get("Problems") for row in node.rows()), 10, node.rows)


@pytest.mark.parametrize("mtus", [[9000], [1400, 1500], [1000, 1500]], ids=str)
def test_hosts_macvlan_follows_the_parents_mtu(node, mtus):
    """Below 1280 the kernel removes IPv6 from the parent and from each macvlan on it."""
    host = node.world.node
    node.start(ON)
    with node.use(0, at()) as use:
        (name,) = host_links(node)
        configure(host, *(f"link set {PARENT} mtu {mtu}" for mtu in mtus))
        wait_for(lambda: link_in(host, name)["mtu"] == mtus[-1], 5, "the parent's MTU")
        host.ip(f"address replace {OWN[1]}/64 dev {PARENT} nodad")
        wait_routed(node, *POD)
        wait_for(lambda: OWN[1] in use.pod.ip("neighbor show nud permanent"), 10, "the neighbor")
        check_reached(node, use)
        assert "inet" not in host.ip(f"address show dev {name}")
        wait_for(lambda: not any(row.get("Problems") for row in node.rows()), 10, node.rows)


@pytest.mark.slow
@pytest.mark.second_tier("host access")
def test_changes_on_the_host_are_followed(node):
    host = node.world.node
    node.start(ON)
    with node.use(0, at()) as use:
        (name,) = host_links(node)
        for change in (f"link delete {name}", f"link set {name} down", f"route delete {POD[0]}"):
            host.ip(change)
            wait_routed(node, *POD)
            check_reached(node, use)
        host.ip(f"route add 10.7.0.0/16 via {POD[0]} dev {PARENT}")
        wait_routed(node, POD[1])
        configure(host, f"link set {PARENT} down", f"address flush dev {PARENT}")
        wait_routed(node)
        host.ip(f"link set {PARENT} up")
        add_own_addresses(host)
        wait_routed(node, *POD)
        check_reached(node, use)
        host.ip(f"link delete {PARENT}")
        node.wait_note("parent lan: the node has no interface of this name")
        node.world.cable(PARENT)
        host.ip(f"link set {PARENT} up")
        add_own_addresses(host)
        wait_for(lambda: "lan-1" in node.devices(), 10, "the devices")
        other = ("10.8.0.6", "fd00:8::6")
        with node.use(1, at(other)) as later:
            check_reached(node, later, other)
    wait_nothing_left(node)


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("strace"), reason="needs strace")
@pytest.mark.skipif("asan" in str(BUILD), reason="its leak check does not run under strace")
@pytest.mark.second_tier("host access")
def test_manager_is_killed_before_each_request(node):
    node.start(ON)

    def repeat(step):
        try:
            step()
        except mprpc.Error:
            restart_manager(node)
            step()

    def holds(condition):
        if not node.manager.running():
            restart_manager(node)
        return condition()

    for number in itertools.count(1):
        manager = node.manager
        inject = f"inject=sendmsg:signal=KILL:when={number}"
        argv = ["strace", "-o/dev/null", "-etrace=sendmsg", "-e", inject, f"-p{manager.pid}"]
        with subprocess.Popen(argv, stderr=subprocess.PIPE) as tracer:
            try:
                assert b"attached" in tracer.stderr.readline()
                use = node.use(0, at())
                repeat(use.prepare)
                repeat(use.attach)
                check_reached(node, use)
                repeat(use.detach)
                repeat(use.unprepare)
                wait_for(lambda: holds(lambda: not host_links(node)), 10, f"the end, at {number}")
            finally:
                tracer.terminate()
        if not manager.running() and node.manager is manager:
            restart_manager(node)
        if manager.running():
            break
    assert number > 30


def test_ipvlan_is_refused(node):
    node.start(ON)
    with pytest.raises(mprpc.Error, match="lan hostAccess, which ipvlan cannot have"):
        node.use(0, {"interface": {"type": "IPVLAN"}}).prepare()


@pytest.mark.parametrize(
    ("iface", "message"),
    [
        ({"type": "vlan"}, "hostAccess: needs the type macvlan, and the type is vlan"),
        ({"mode": "private"}, "hostAccess: needs the mode bridge, and the mode is private"),
        ({"mode": "l2"}, "hostAccess: needs the mode bridge, and the mode is l2"),
    ],
)
def test_configuration_is_refused(tmp_path, iface, message):
    section = {"enabled": True, "ifaces": [{"parentIfName": PARENT, "count": 1} | ON | iface]}
    path = tmp_path / "node.json"
    path.write_text(json.dumps(nc.config({"macvlan": section}, [{"name": "lan", "filter": {}}])))
    argv = [BUILD / "statd", "--check", "--config", path]
    assert message in subprocess.run(argv, capture_output=True, text=True, check=False).stderr
