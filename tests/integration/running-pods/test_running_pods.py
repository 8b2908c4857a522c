# SPDX-License-Identifier: Apache-2.0
"""A running pod follows changes of its network's configuration."""

import contextlib
import json
import signal
import socket
from ipaddress import ip_address, ip_network

import pytest

import mprpc
import netclaim as nc
from child_node import link_in
from lan_node import LanNode
from node_builder import Use
from procs import wait_for
from world import LAN, LAN_SUBNETS, NODE, ROUTER, UPLINK, configure, reaches

pytestmark = pytest.mark.needs_root

NETWORK = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-192.0.2.250"}
FIRST = "192.0.2.200"
FAR = [{"destination": f"198.51.100.{at}/26", "gateway": ROUTER[0]} for at in (0, 64, 128)]


@pytest.fixture
def node(procs, rundir, world):
    return LanNode(procs, rundir, world)


def start(node, **fields):
    node.configure(nc.config({}, []) | {"spec": {"networks": [NETWORK | fields]}})
    node.start_daemons("netnsd", "dmgr-macvlan")


def change(use, **fields):
    """statd restarts to read its file. nrihookd then gives it each sandbox again."""
    use.node.change_spec(networks=[NETWORK | fields])
    use.attach()


def problems(node):
    return [problem for row in node.rows() for problem in row.get("Problems", ())]


def kinds(node):
    return [problem["kind"] for problem in problems(node)]


def far_routes(pod):
    routes = json.loads(pod.ip("-json route show dev net1"))
    return {route["dst"] for route in routes if route["dst"].startswith("198.")}


def sysctl(pod, name):
    return pod.run("cat", f"/proc/sys/net/ipv4/conf/net1/{name}").strip()


def test_routes_are_added_and_removed(node):
    start(node, routes=FAR[:2])
    with Use(node, "lan-0", None) as use:
        use.pod.ip(f"route add 198.18.0.0/24 via {ROUTER[0]}")
        change(use, routes=FAR[1:])
        wanted = {"198.18.0.0/24", *(route["destination"] for route in FAR[1:])}
        wait_for(lambda: far_routes(use.pod) == wanted, 10, lambda: far_routes(use.pod))
        assert not problems(node)


def test_change_that_has_failed_is_taken_back(node):
    start(node)
    with Use(node, "lan-0", None) as use:
        change(use, mtu=9000)
        wait_for(lambda: problems(node), 10, "the problem")
        change(use)
        wait_for(lambda: not problems(node), 10, lambda: problems(node))


def test_settings_return_to_those_of_a_new_pod(node):
    start(node)
    with Use(node, "lan-0", None) as use:

        def settings():
            link = link_in(use.pod)
            return link["mtu"], "PROMISC" in link["flags"], sysctl(use.pod, "arp_ignore")

        before = settings()
        interface = {"mtu": 1400, "promiscuous": True}
        change(use, parameters={"interface": interface, "interfaceSysctlIPv4": {"arp_ignore": "2"}})
        wait_for(lambda: settings() == (1400, True, "2"), 10, settings)
        change(use)
        wait_for(lambda: settings() == before, 10, settings)


@pytest.mark.parametrize("of_host", [{"PROMISC"}, {"ALLMULTI"}], ids=min)
def test_flags_return_to_those_that_the_device_had_on_the_host(node, world, of_host):
    node.start_on_lan("vf")
    world.node.ip(f"link set fn0 {'promisc' if 'PROMISC' in of_host else 'allmulticast'} on")
    opposite = {"promiscuous": "PROMISC" not in of_host, "allMulticast": "ALLMULTI" not in of_host}
    node.change_pool(parameters={"interface": opposite})
    with node.claim({"addresses": [f"{FIRST}/24"]}) as use:

        def flags():
            return {"PROMISC", "ALLMULTI"} & set(link_in(use.pod)["flags"])

        assert flags() == {"PROMISC", "ALLMULTI"} - of_host
        node.change_pool(parameters={"interface": {}})
        use.attach()
        wait_for(lambda: flags() == of_host, 10, flags)
        assert reaches(use.pod, ROUTER[0])


def test_claims_own_parameter_stays(node):
    start(node, parameters={"interface": {"mtu": 1400}})
    with Use(node, "lan-0", {"interface": {"mtu": 1400}}) as use:
        change(use, parameters={"interface": {"mtu": 1300, "txQueueLen": 77}})
        wait_for(lambda: link_in(use.pod).get("txqlen") == 77)
        assert link_in(use.pod)["mtu"] == 1400


def test_what_the_pod_has_changed_stays(node):
    parameters = {"interface": {"mtu": 1400}, "interfaceSysctlIPv4": {"arp_ignore": "2"}}
    start(node, routes=FAR[:1], parameters=parameters)
    with Use(node, "lan-0", None) as use:
        use.pod.ip("link set net1 mtu 1300")
        use.pod.ip(f"route del {FAR[0]['destination']}")
        use.pod.run("sysctl", "-w", "net.ipv4.conf.net1.arp_ignore=1")
        parameters["interfaceSysctlIPv4"]["arp_announce"] = "2"
        change(use, routes=FAR[:1], parameters=parameters)
        wait_for(lambda: sysctl(use.pod, "arp_announce") == "2")
        assert (link_in(use.pod)["mtu"], sysctl(use.pod, "arp_ignore")) == (1300, "1")
        assert not far_routes(use.pod)


def test_name_address_and_mac_address_stay(node):
    start(node)
    with Use(node, "lan-0", None) as use:
        mac = link_in(use.pod)["address"]
        parameters = {"interface": {"txQueueLen": 77, "stableMAC": True}}
        change(use, range="192.0.2.100-192.0.2.120", parameters=parameters)
        wait_for(lambda: link_in(use.pod).get("txqlen") == 77)
        assert link_in(use.pod)["address"] == mac
        assert FIRST in use.pod.ip("address show net1")


def test_setting_that_cannot_be_given_is_reported_until_it_can(node, world):
    start(node)
    with Use(node, "lan-0", None) as use:
        change(use, routes=FAR[:1], parameters={"interface": {"mtu": 4000}})
        wait_for(lambda: kinds(node) == ["outdated"])
        assert "4000 is more than the 1500 of its parent" in str(problems(node))
        assert far_routes(use.pod) == {FAR[0]["destination"]}
        assert reaches(use.pod, ROUTER[0])
        world.node.ip(f"link set {UPLINK} mtu 9000")
        wait_for(lambda: link_in(use.pod)["mtu"] == 4000)
        wait_for(lambda: not problems(node))


CHILD_TYPES = ["macvlan", pytest.param("ipvlan", marks=pytest.mark.in_vm)]


@pytest.mark.parametrize("kind", CHILD_TYPES)
def test_mtu_never_exceeds_the_parents(node, world, kind):
    start(node, type=kind)
    with Use(node, "lan-0", None) as use:
        change(use, type=kind, mtu=4000)
        wait_for(lambda: kinds(node) == ["outdated"])
        assert "4000 is more than the 1500 of" in str(problems(node))
        assert link_in(use.pod)["mtu"] == 1500
        world.node.ip(f"link set {UPLINK} mtu 9000")
        wait_for(lambda: link_in(use.pod)["mtu"] == 4000 and not problems(node))
        world.node.ip(f"link set {UPLINK} mtu 1500")
        wait_for(lambda: kinds(node) == ["outdated"])
        assert link_in(use.pod)["mtu"] == 1500
        assert reaches(use.pod, ROUTER[0])


@pytest.mark.parametrize("is_reported", [True, False])
def test_mtu_returns_after_its_parents_was_too_small(node, world, is_reported):
    start(node, parameters={"interface": {"mtu": 1400}})
    with Use(node, "lan-0", None) as use:
        node.daemons["statd"].signal(signal.SIGCONT if is_reported else signal.SIGSTOP)
        world.node.ip(f"link set {UPLINK} mtu 1300")
        wait_for(lambda: not is_reported or kinds(node) == ["outdated"])
        world.node.ip(f"link set {UPLINK} mtu 1500")
        node.daemons["statd"].signal(signal.SIGCONT)
        wait_for(lambda: link_in(use.pod)["mtu"] == 1400 and not problems(node))


def test_ipv6_returns_after_the_parents_mtu_was_too_small_for_it(node, world):
    start(node)
    parameters = {"interface": {"addresses": ["192.0.2.70/24", "2001:db8:1::70/64"]}}
    with Use(node, "lan-0", parameters) as use:
        world.node.ip(f"link set {UPLINK} mtu 1200")
        wait_for(lambda: kinds(node) == ["impaired"])
        assert reaches(use.pod, ROUTER[0])
        world.node.ip(f"link set {UPLINK} mtu 1500")
        wait_for(lambda: not problems(node))
        assert "2001:db8:1::70" in use.pod.ip("address show net1")
        assert link_in(use.pod)["mtu"] == 1500


@pytest.mark.parametrize(
    ("interface", "lowest"),
    [({}, 1300), ({"mtu": 1400}, 1300), ({"addresses": ["2001:db8:1::70/64"]}, 1200)],
    ids=["parent's", "own", "IPv6"],
)
def test_mtu_returns_after_a_dip_while_statd_is_down(node, world, interface, lowest):
    start(node)
    with Use(node, "lan-0", {"interface": interface}) as use:

        def settings():
            return link_in(use.pod)["mtu"], "2001:db8:1::70" in use.pod.ip("address show net1")

        before = settings()
        node.kill("statd")
        configure(world.node, f"link set {UPLINK} mtu {lowest}", f"link set {UPLINK} mtu 1500")
        node.restart("statd")
        use.attach()
        wait_for(lambda: settings() == before and not problems(node), 5, settings)


@pytest.mark.parametrize("kind", CHILD_TYPES)
def test_configured_mtu_outlasts_a_rise_of_the_parents(node, world, kind):
    start(node, type=kind, mtu=1400)
    with Use(node, "lan-0", None) as use:
        world.node.ip(f"link set {UPLINK} mtu 9000")
        wait_for(lambda: link_in(use.pod)["mtu"] == 1400 and not problems(node))
        node.kill("statd")
        configure(world.node, f"link set {UPLINK} mtu 9100", f"link set {UPLINK} mtu 9000")
        node.restart("statd")
        use.attach()
        wait_for(lambda: link_in(use.pod)["mtu"] == 1400 and not problems(node))
        assert reaches(use.pod, ROUTER[0])


def test_route_with_another_gateway_stays_before_that_of_another_link(node):
    start(node, routes=FAR[:1])
    with Use(node, "lan-0", None) as use:
        use.pod.ip(f"route add {FAR[0]['destination']} dev eth0 metric 1")
        change(use, routes=[FAR[0] | {"gateway": "192.0.2.3"}])
        wait_for(lambda: "via 192.0.2.3 dev net1" in use.pod.ip("route get 198.51.100.1"))


def test_routes_stay_if_the_network_leaves_the_pods_subnet(node):
    start(node, routes=FAR[:1])
    with Use(node, "lan-0", None) as use:
        elsewhere = [FAR[1] | {"gateway": "10.9.0.1"}]
        parameters = {"interface": {"txQueueLen": 77}}
        change(
            use, subnet="10.9.0.0/24", range="10.9.0.8/29", routes=elsewhere, parameters=parameters
        )
        wait_for(lambda: link_in(use.pod).get("txqlen") == 77)
        assert far_routes(use.pod) == {FAR[0]["destination"]}


@pytest.mark.parametrize("ranges", [[], [{"subnet": "fd00:1::/64"}]], ids=["IPv4", "dual stack"])
def test_pod_that_cannot_start_with_the_routes_of_a_former_subnet(node, ranges):
    """A correction of the network no longer helps, so the advice must change."""
    more = {"ranges": ranges} if ranges else {}
    start(node, subnet="10.9.0.0/24", range="10.9.0.8/29", routes=FAR[:1], **more)
    use = Use(node, "lan-0", None)
    use.prepare()
    with pytest.raises(mprpc.Error, match="Correct this setting in the network"):
        use.attach()
    with pytest.raises(mprpc.Error, match=r"no longer has: create the pod again\. \["):
        change(use, **more)
    use.unprepare()
    with Use(node, "lan-0", None) as again:
        assert reaches(again.pod, ROUTER[0])


@pytest.mark.parametrize("far", ["198.51.100.0/26", "198.51.100.64/26"], ids=["same", "other"])
def test_routes_follow_a_wider_subnet_whose_gateway_is_beyond_the_pods(node, far):
    start(node, gateway=ROUTER[0], routes=[{"destination": "198.51.100.0/26"}])
    with Use(node, "lan-0", None) as use:
        wider = {"subnet": "192.0.2.0/23", "routes": [{"destination": far}]}
        change(use, **wider, gateway="192.0.3.1")
        wait_for(lambda: f"{far} via 192.0.3.1" in use.pod.ip("route show"), 10, node.rows)
        assert "scope link" in use.pod.ip("route show 192.0.2.0/23") and not problems(node)
        change(use, **wider, gateway="192.0.2.3")
        wait_for(lambda: f"{far} via 192.0.2.3" in use.pod.ip("route show") and not problems(node))


def test_route_to_the_rest_of_a_wider_subnet_is_on_the_link(node):
    start(node, gateway=ROUTER[0])
    with Use(node, "lan-0", None) as use:
        routes = [{"destination": "192.0.3.0/24"}]
        change(use, subnet="192.0.2.0/23", gateway="192.0.3.1", routes=routes)
        wait_for(lambda: problems(node) or "192.0.3.0/24" in use.pod.ip("route show"))
        assert "scope link" in use.pod.ip("route show 192.0.3.0/24") and not problems(node)


IPV6 = {"ranges": [{"subnet": "fd00:1::/64", "gateway": "fd00:1::1"}]}
FAR_IPV6 = [{"destination": "fd00:2::/64"}]


@pytest.mark.parametrize("had_ipv6", [True, False])
def test_routes_follow_in_the_family_whose_subnet_stays(node, had_ipv6):
    def fields(has_ipv6, routes):
        return IPV6 | {"routes": routes + FAR_IPV6} if has_ipv6 else {"routes": routes}

    start(node, **fields(had_ipv6, FAR[:1]))
    with Use(node, "lan-0", None) as use:
        before = use.pod.ip("-6 route show fd00:2::/64")
        change(use, **fields(not had_ipv6, FAR[1:2]))
        wait_for(lambda: far_routes(use.pod) == {FAR[1]["destination"]})
        assert use.pod.ip("-6 route show fd00:2::/64") == before
        assert bool(before) == had_ipv6
        # The pod's IPv6 address is of a range that the network no longer has.
        assert bool(problems(node)) == had_ipv6


@contextlib.contextmanager
def no_route_is_deleted(pod, gateway, but):
    """Watches the routes by this gateway, except those to one destination."""
    ipv4_routes, ipv6_routes, rtm_delroute = 0x40, 0x400, 25
    with pod.entered():
        monitor = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK)
    with monitor:
        monitor.bind((0, ipv4_routes | ipv6_routes))
        yield
        with contextlib.suppress(BlockingIOError):
            while message := monitor.recv(65536):
                if message[4] == rtm_delroute and ip_address(gateway).packed in message:
                    assert ip_network(but).network_address.packed in message


@pytest.mark.parametrize(
    ("version", "interface"),
    [
        (4, {"defaultRoute": "Preferred"}),
        (4, {"sourceRouting": True}),
        (4, {"sourceRoutingOnly": True}),
        (6, {}),
        (6, {"sourceRouting": True}),
    ],
    ids=["preferred", "sourceRouting", "sourceRoutingOnly", "IPv6", "IPv6 and sourceRouting"],
)
def test_route_keeps_its_gateway_if_the_kernel_refuses_the_new_one(node, version, interface):
    """The new one is the broadcast address, or an address of eth0."""
    old, refused, new = (f"192.0.2.{n}" if version == 4 else f"fd00:1::{n}" for n in (1, 255, 3))
    changed, removed, added = (
        f"198.18.{n}.0/24" if version == 4 else f"fd0{n}::/64" for n in "234"
    )
    default = "0.0.0.0/0" if version == 4 else "::/0"

    def fields(gateway, other):
        gateways = {changed: gateway, default: gateway, other: old}
        listed = [{"destination": to, "gateway": by} for to, by in gateways.items()]
        return IPV6 | {"routes": listed, "parameters": {"interface": interface}}

    def routes():
        lines = use.pod.ip(f"-{version} route show table all").splitlines()
        return [line for line in lines if " via " in line]

    start(node, **fields(old, removed))
    with Use(node, "lan-0", None) as use:
        use.pod.ip("address add fd00:1::255/128 dev eth0 nodad")
        wanted = [line.replace(removed, added) for line in routes()]
        with no_route_is_deleted(use.pod, old, but=removed):
            change(use, **fields(refused, added))
            wait_for(lambda: kinds(node) == ["outdated"], 5, node.rows)
            assert f"{changed} via {refused}" in str(problems(node))
            wait_for(lambda: routes() == wanted, 2, routes)
        change(use, **fields(new, added))
        wait_for(lambda: not problems(node), 5, node.rows)
        assert routes() == [r if added in r else r.replace(f"{old} ", f"{new} ") for r in wanted]


def test_new_gateway_may_need_a_new_route(node):
    start(node, routes=FAR[:1])
    with Use(node, "lan-0", None) as use:
        change(use, routes=[FAR[0] | {"gateway": "10.9.0.1"}, {"destination": "10.9.0.0/24"}])
        wait_for(lambda: "via 10.9.0.1" in use.pod.ip("route show"), 5, node.rows)
        assert f"via {ROUTER[0]}" not in use.pod.ip(f"route show {FAR[0]['destination']}")


def test_mtu_that_is_too_small_for_ipv6_holds_up_no_other_change(node):
    start(node, **IPV6)
    with Use(node, "lan-0", None) as use:
        change(use, **IPV6, routes=FAR[:1], parameters={"interface": {"mtu": 1200}})
        wait_for(lambda: far_routes(use.pod) and kinds(node) == ["outdated"])
        assert link_in(use.pod)["mtu"] == 1500


def test_host_access_is_turned_on_beside_anti_spoofing(node, world):
    start(node, antiSpoofing=True)
    with Use(node, "lan-0", None) as use:
        change(use, antiSpoofing=True, hostAccess=True)
        wait_for(lambda: reaches(world.node, FIRST), 10, "an answer")


def test_lost_host_access_is_still_reported_after_a_restart_of_statd(node, world):
    start(node, hostAccess=True)
    with Use(node, "lan-0", None) as use:
        node.kill("statd")
        world.node.ip(f"address flush dev {UPLINK}")
        node.restart("statd")
        use.attach()
        wait_for(lambda: "the node has no route to it" in str(problems(node)), 5, node.rows)
        world.node.ip(f"address add {NODE[0]}/24 dev {UPLINK}")
        wait_for(lambda: reaches(world.node, FIRST) and not problems(node), 10, node.rows)


def test_parent_gets_its_address_after_the_repair(node, world):
    start(node, antiSpoofing=True, hostAccess=True)
    with Use(node, "lan-0", None):
        world.node.ip(f"link delete {UPLINK}")
        wait_for(lambda: "lost" in kinds(node))
        world.cable(UPLINK, LAN)
        world.node.ip(f"link set {UPLINK} up")
        wait_for(lambda: "lost" not in kinds(node))
        world.node.ip(f"address add {NODE[0]}/24 dev {UPLINK}")
        wait_for(lambda: reaches(world.node, FIRST), 10, "an answer")


def test_host_access_turned_off_leaves_udp_to_the_node(node, world):
    start(node, hostAccess=True)
    with Use(node, "lan-0", None) as use:
        change(use)
        wait_for(lambda: "nchost" not in world.node.ip("link"))
        lookup = f"route get {NODE[0]} ipproto udp"
        wait_for(lambda: "dev eth0" in use.pod.ip(lookup), 10, "the way by eth0")
