# SPDX-License-Identifier: Apache-2.0
"""statctl diagnose judges by what the pod's kernel has, and says what it could not check."""

import json
import re
import socket

import pytest

from lan_node import (
    DEVICES,
    NETWORK,
    OF_POOL,
    RANGE,
    RANGE6,
    LanNode,
    kinds,
    pod_named,
)
from procs import wait_for
from world import (
    CILIUM_BPF,
    HOST,
    LAN_SUBNETS,
    OUTSIDE,
    ROUTER,
    UPLINK,
    World,
    configure,
    reaches,
    source_seen,
)

pytestmark = pytest.mark.needs_root

OWN = "192.0.2.200"
PORT_53 = [{"ports": [{"port": 53}]}]


@pytest.fixture
def node(rundir, world, procs):
    return LanNode(procs, rundir, world)


def web(node, network=NETWORK, **spec):
    node.start_networks(network, **spec)
    return pod_named(node, "web")


def checks_of(node, *peer, name="web"):
    """Each check that is not good, as 'result: message'."""
    done = node.run_statctl("-o", "json", "diagnose", name, *peer)
    report, found = json.loads(done.stdout), {}
    for check in (check for device in report["devices"] for check in device["checks"]):
        if check["result"] != "good":
            found[check["check"]] = (
                f"{found.get(check['check'], '')}{check['result']}: {check['message']}"
            )
    assert done.returncode == (4 if report["result"] == "bad" else 0)
    assert (report["result"] == "good") == (not found)
    return found


def listen(pod, address, port=80):
    with pod.entered():
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        return socket.create_server((address, port), family=family, dualstack_ipv6=address == "::")


def load_firewall(pod, rules, hook="input"):
    chain = f"chain c {{ type filter hook {hook} priority 0; {rules}; }}"
    pod.run("nft", f"table inet mine; delete table inet mine; table inet mine {{ {chain}; }}")


# --- differences


PARAMETERS = {
    "plain": {},
    "link": {
        "interface": {
            "mtu": 1400,
            "txQueueLen": 77,
            "promiscuous": True,
            "hardwareAddr": "02:00:00:00:00:07",
        }
    },
    "preferred": {"interface": {"defaultRoute": "Preferred"}},
    "source routing only": {"interface": {"sourceRoutingOnly": True}},
    "rules": {
        "routes": [
            {"destination": "10.9.0.0/16", "gateway": ROUTER[0], "table": 7},
            {"destination": "10.10.0.0/16"},
        ],
        "rules": [{"destination": "10.9.0.0/16", "table": 7}],
        "neighbors": [
            {"destination": "192.0.2.9", "hardwareAddr": "02:00:00:00:00:09"},
            {"destination": "192.0.2.8", "proxy": True},
        ],
    },
    "sysctls": {
        "interfaceSysctlIPv4": {"arp_filter": "0x1"},
        "neighborSysctlIPv4": {"retrans_time_ms": "1001"},
    },
    "filter": {
        "ingress": PORT_53,
        "egress": [{"to": [{"ipBlock": {"cidr": f"10.{2 * n}.0.0/16"}} for n in range(40)]}],
    },
}


@pytest.mark.parametrize("which", PARAMETERS)
@pytest.mark.parametrize("kind", ["macvlan", "vf", "nic"])
def test_healthy_pod_has_no_difference(node, kind, which):
    node.start_on_lan(kind, {"ranges": [RANGE | {"rangeStart": OWN}, RANGE6]})
    parameters = dict(PARAMETERS[which])
    if which == "rules":
        node.change_pool(limits=[{}])  # for the proxy
    with node.claim(OF_POOL | parameters.pop("interface", {}), **parameters):
        assert set(checks_of(node, name=DEVICES[kind][0])) <= {"filter"}


@pytest.mark.in_vm
@pytest.mark.parametrize("which", ["vrf", "ipvlan"])
def test_healthy_pod_of_the_vm_has_no_difference(node, which):
    """The kernel of the VM is older, so it may list a rule in another form."""
    more = {
        "vrf": {"parameters": {"interface": {"vrf": {"name": "red"}}}},
        "ipvlan": {"type": "ipvlan"},
    }
    ipv6 = {"ranges": [RANGE6], "gateway": ROUTER[0], "routes": [{"destination": "10.9.0.0/16"}]}
    closed = {"ingress": PORT_53, "antiSpoofing": True}
    with web(node, NETWORK | ipv6 | closed | more[which]):
        assert set(checks_of(node, "from", f"{HOST[0]}:53")) == {"server"}
        assert "no rule in ingress" in checks_of(node, "from", f"{HOST[0]}:80")["filter"]


@pytest.mark.parametrize("lifetime", ["forever", "3600"])
def test_inherit_without_a_permanent_address(node, world, lifetime):
    node.start_on_lan("vf")
    world.node.ip(f"address add {OWN}/24 dev fn0 valid_lft {lifetime} preferred_lft {lifetime}")
    with node.claim({"addressing": "Inherit"}) as use:
        shown = node.run_statctl("diagnose", DEVICES["vf"][0]).stdout
        assert ("has inherited no address" in str(node.rows())) == (lifetime != "forever")
        if lifetime == "forever":
            assert reaches(use.pod, ROUTER[0]) and "No fault was found" in shown, shown
            use.pod.ip("address flush dev net1")
            found = checks_of(node, name=DEVICES["vf"][0])["address"]
            assert "a process in the pod has removed" in found
        else:
            assert OWN not in use.pod.ip("address show net1")
            assert "No fault" not in shown, shown
            assert "only permanent addresses" in shown and "addressing: DHCP" in shown
            wait_for(lambda: "has inherited no address" in str(use.claim.status), 10, "the status")


def test_two_faults_are_both_named(node, world):
    routes = [{"destination": "10.9.0.0/16", "viaRouter": True}]
    with web(node, NETWORK | {"gateway": ROUTER[0], "routes": routes}) as use:
        assert node.statctl("diagnose", "web").endswith("\nNo fault was found.\n")
        use.pod.ip("route delete 10.9.0.0/16")
        use.pod.run("nft", "delete table inet netclaim")
        world.host.ip(f"address add {OWN}/24 dev {UPLINK}")
        causes = node.statctl("diagnose", "web").split("Likely cause: ")[1:]
        assert all("\nCure: " in cause for cause in causes)
        conflict, route, table = causes
        assert "also has the address" in conflict and "table 'inet netclaim'" in table
        assert f"lacks the route '10.9.0.0/16 via {ROUTER[0]} dev net1'" in route


def test_flags_that_the_pod_has_changed(node):
    interface = {"promiscuous": True, "allMulticast": False}
    with web(node, NETWORK | {"parameters": {"interface": interface}}) as use:
        use.pod.ip("link set net1 promisc off allmulticast on")
        found = node.statctl("diagnose", "web")
        assert "has promisc off" in found and "has allmulticast on" in found


def test_route_that_was_added_again_by_hand_is_no_difference(node):
    with web(node) as use:
        use.pod.ip(f"route delete {LAN_SUBNETS[0]}")
        assert set(checks_of(node)) >= {"routing"}
        use.pod.ip(f"route add {LAN_SUBNETS[0]} dev net1")
        assert not checks_of(node)


def test_table_of_an_earlier_release_is_set_again(node):
    with web(node) as use:
        digest = re.search(r"digest-\w+", use.pod.run("nft", "list table inet netclaim"))[0]
        use.pod.run("nft", "rename chain inet netclaim corrected correct-answers")
        use.pod.run("nft", f"delete chain inet netclaim {digest}")
        assert "nftables" in checks_of(node)
        node.change_spec()
        use.attach()
        wait_for(lambda: digest in use.pod.run("nft", "list ruleset"), 10, "the new table")
        assert not checks_of(node)


# --- routes


def test_server_on_a_clients_port_answers_beside_openvpn(node):
    with web(node) as use, listen(use.pod, "::", 51413):
        halves = (f"route add {half} dev tun0" for half in ("0.0.0.0/1", "128.0.0.0/1"))
        configure(use.pod, "link add tun0 up type veth peer name end0", "link set end0 up", *halves)
        assert not checks_of(node, "from", f"{OUTSIDE[0]}:51413")


def test_answers_that_enter_a_tunnel(node):
    with web(node) as use:
        configure(
            use.pod,
            "link add tun0 up type veth peer name end0",
            "link set end0 up",
            "route add default dev tun0 table 51820",
            "rule add not fwmark 51820 table 51820",
            "rule add table main suppress_prefixlength 0",
        )
        assert (
            f"bad: answers to {OUTSIDE[0]} leave by tun0"
            in checks_of(node, "from", OUTSIDE[0])["route"]
        )
        assert checks_of(node, "to", OUTSIDE[0])["route"].startswith("not-checked: packets to")
        assert not checks_of(node, "from", HOST[0])


def test_routed_ipv6_in_a_cluster_without_ipv6(node, world):
    """Only a lookup with a source finds the router, and the kernel makes one."""
    ipv6 = {"subnet": LAN_SUBNETS[1], "rangeStart": "2001:db8:1::200", "gateway": ROUTER[1]}
    use = web(node, NETWORK | {"ranges": [ipv6]})
    use.pod = world.pod()
    use.pod.run("sysctl", "-w", "net.ipv6.conf.eth0.disable_ipv6=1")
    with use:
        assert source_seen(use.pod, world.peer, OUTSIDE[1])
        assert not checks_of(node, f"[{OUTSIDE[1]}]:80")
        assert set(checks_of(node, "from", f"[{OUTSIDE[1]}]:53/udp")) == {"server"}


def test_what_keeps_neighbors_apart(node):
    with web(node) as use:
        use.pod.ip(f"neighbor replace {HOST[0]} lladdr 02:00:00:00:99:99 dev net1")
        use.pod.run("sysctl", "-w", "net.ipv4.conf.all.arp_ignore=8")
        found = checks_of(node, f"{HOST[0]}:80")
        assert "static neighbor entry" in found["route"] and "no ARP request" in found["sysctls"]


def test_changed_mac_address_is_the_only_cause(node):
    with web(node, NETWORK | {"antiSpoofing": True}) as use:
        use.pod.ip("link set net1 address 02:11:22:33:44:55")
        assert not reaches(use.pod, HOST[0])
        _, cause = node.statctl("diagnose", "web", f"{HOST[0]}:80").split("Likely cause: ")
        assert "has the MAC address 02:11:22:33:44:55" in cause and "router" not in cause
        assert set(kinds(node)) <= {"router-silent"}  # the watch reports that after a while


def test_anti_spoofing_is_compared_also_beside_a_note(node):
    node.serve("--dhcp-option=26,9000")
    with web(node, {"name": "lan", "dhcp": True, "antiSpoofing": True}) as use:
        assert kinds(node) == ["incomplete"] and "nftables" not in checks_of(node)
        use.pod.run("nft", "flush table netdev netclaim-net1")
        assert "bad: " in checks_of(node)["nftables"]


def test_routes_depend_on_protocol_and_port(node):
    with web(node) as use:
        use.pod.ip("rule add priority 5 ipproto udp dport 53 prohibit")
        assert not checks_of(node, f"{HOST[0]}:53")
        assert "prohibit" in checks_of(node, f"{HOST[0]}:53/udp")["route"]


def test_what_leaves_by_eth0_is_not_called_good(node):
    with web(node, clusterSubnets=["10.96.0.0/16"]):
        assert "Cilium may translate" in checks_of(node, "10.96.0.1:443")["route"]
        assert "discovery: true" in checks_of(node, "255.255.255.255:9/udp")["route"]


def test_pod_of_another_node_is_not_taken_for_a_local_one(procs, rundir):
    with World(CILIUM_BPF) as world, web(node := LanNode(procs, rundir, world)):
        assert "a pod of the same node" in checks_of(node, "from", "10.244.11.254")["route"]
        assert checks_of(node, "from", "10.244.12.7")["route"].startswith("not-checked")


# --- filters


def test_filter_of_a_renamed_network(node):
    closed = NETWORK | {"ingress": PORT_53}
    with web(node, closed) as use:
        node.change_spec(networks=[closed | {"name": "office"}])
        use.attach()
        shown = node.statctl("diagnose", "web", "from", f"{HOST[0]}:80")
        assert "no rule in ingress of network lan" in shown and "was removed or renamed" in shown
        assert "filter" not in checks_of(node, "from", f"{HOST[0]}:53")
        use.pod.run("nft", "flush ruleset")
        node.change_spec()
        use.attach()
        assert "lacks netclaim's nftables table 'inet netclaim-net1'" in checks_of(node)["nftables"]


def test_anti_spoofing_silences_a_dhcp_server(node):
    with web(node, NETWORK | {"antiSpoofing": True}):
        assert "bad: antiSpoofing" in checks_of(node, "from", f"{HOST[0]}:67/udp")["filter"]
        assert "filter" not in checks_of(node, "from", f"{HOST[0]}:53/udp")


@pytest.mark.parametrize(
    ("rules", "verdict"),
    [
        ("policy drop; tcp dport { 22, 70-90 } accept", None),
        ("policy drop; tcp dport { 22, 70-79, 81-90 } accept", "bad: the policy of the chain c"),
        ("tcp dport vmap { 22 : accept, * : drop }", "bad: the rule with the handle"),
        ("tcp dport 80 reject", "bad: the rule with the handle"),
        ("policy drop; ct state new accept", "bad: the policy"),
        ("meta length < 100 drop", "not-checked: the rule"),
        ("meta length < 100 drop; tcp dport 80 drop", "bad: the rule"),
        ("meta mark set 1; drop", "not-checked: the rule"),
    ],
)
def test_rule_of_the_pods_firewall(node, rules, verdict):
    with web(node) as use:
        load_firewall(use.pod, rules)
        found = checks_of(node, "from", f"{HOST[0]}:80").get("filter")
        assert found.startswith(verdict) if verdict else not found


def test_iptables_legacy_is_not_overlooked(node):
    with web(node) as use:
        use.pod.run("iptables-legacy", "-w", "-P", "OUTPUT", "DROP")
        assert "iptables-legacy" in checks_of(node, f"{HOST[0]}:80")["filter"]


# --- the server


def test_server(node):
    with web(node) as use:
        assert checks_of(node, "from", f"{HOST[0]}:80")["server"].startswith(
            "not-checked: no program"
        )
        with listen(use.pod, "127.0.0.1"):
            assert checks_of(node, "from", f"{HOST[0]}:80")["server"].startswith("bad: ")
        with listen(use.pod, "::"):
            assert not checks_of(node, "from", f"{HOST[0]}:80")


# --- limits


def test_many_interfaces_are_checked_at_once(node):
    """Each router takes 1.5 s to count as silent, and a late check is not made."""
    node.start_networks(NETWORK | {"gateway": "192.0.2.254"})
    with node.use([f"lan-{n}" for n in range(6)], {"podIfName": "net%d"}) as use:
        found = checks_of(node, "from", f"{HOST[0]}:80", name=use.sandbox["podUID"])
        assert found["router"].count("bad: ") == 6 and set(found) <= {"router", "server", "route"}


@pytest.mark.parametrize(
    ("daemon", "cause"),
    [
        ("dmgr-macvlan", "dmgr-macvlan or netnsd does not answer"),
        ("netnsd", "dmgr-macvlan or netnsd does not answer"),
        ("statd", "If statd stays silent, restart it"),
    ],
)
def test_daemon_that_hangs_ends_the_diagnosis(node, daemon, cause):
    """Only the deadline of the diagnosis has these messages. Each call has a longer one."""
    with web(node):
        node.running(daemon).suspend()
        done = node.run_statctl("diagnose", "web")
        assert done.returncode == 1 and cause in done.stderr
        node.running(daemon).resume()
        assert not checks_of(node)


@pytest.mark.slow
def test_many_routes_and_rules_are_read_in_time(node):
    """netnsd and the manager give up at their deadlines, so a result shows they were in time."""
    with web(node) as use:
        learnt = (f"{11 + (n >> 16)}.{n >> 8 & 255}.{n & 255}.0/24" for n in range(100_000))
        configure(use.pod, *(f"route add {to} via {HOST[0]} proto bird" for to in learnt))
        load_firewall(
            use.pod, "; ".join(f"tcp dport {1000 + n} drop" for n in range(3000)), "output"
        )
        assert not checks_of(node, f"{HOST[0]}:80")
        use.pod.ip(f"route delete {LAN_SUBNETS[0]}")
        assert "lacks the route" in checks_of(node, f"{HOST[0]}:3999")["routing"]


def test_many_differences_and_odd_names_stay_bounded(node):
    routes = [{"destination": f"10.{n}.0.0/16"} for n in range(20)]
    with web(node, NETWORK | {"routes": routes}) as use:
        use.pod.ip("route flush proto 110")
        configure(
            use.pod, "link set net1 down", "link set net1 name \x1b[2J", "link set \x1b[2J up"
        )
        shown = node.statctl("diagnose", "web")
        assert "is named ?[2J" in shown and "\x1b" not in shown
        assert shown.count("Likely cause") <= 10


@pytest.mark.slow
def test_many_seconds_without_a_renewal_show_behind_a_bridge(node):
    server = node.serve("--dhcp-option=58,3", "--dhcp-option=59,7")
    with web(node, {"name": "lan", "dhcp": True}) as use:
        configure(use.pod, "link add br0 up type bridge", "link set net1 master br0")
        server.stop()
        wait_for(lambda: "not-renewed" in kinds(node), 30, "the problem")
        assert set(checks_of(node)) == {"lease", "guests"}
