# SPDX-License-Identifier: Apache-2.0
"""Each cure that `statctl test` can print. A case breaks the wire, and returns the network and a
function that applies the cure. That function returns the fields to change, if any. Another
program's ping must fail before the cure, and pass after it."""

import json
import re

import pytest

from planning_node import BRIDGE, JUMBO, PlanningNode
from procs import ROOT, STATD_USER, wait_for
from world import LAN, LAN_SUBNETS, PEER, ROUTER, UPLINK, configure, reaches
from world_node import FUNCTIONS, PORT

NETWORK = {"name": "lan", "subnet": LAN_SUBNETS[0], "range": "192.0.2.200-209"}
NETWORK |= {"gateway": ROUTER[0]}
ON_BRIDGE = NETWORK | {"type": "bridge", "parent": BRIDGE}
IN_VLAN = {"name": "lan", "vlan": 30, "subnet": "10.30.0.0/24", "gateway": "10.30.0.1"}
SLOW = pytest.mark.slow, pytest.mark.second_tier("plan and test")
CASES = []


def cure_of(cause, *marks):
    def add(case):
        CASES.append(pytest.param(cause, case, id=case.__name__, marks=marks))
        return case

    return add


def drop_at_ingress(namespace, link, match):
    """Returns the function that ends it."""
    chain = f'type filter hook ingress device "{link}" priority 0; {match} drop;'
    namespace.run("nft", f"table netdev port {{ chain in {{ {chain} }}; }}")
    return lambda: namespace.run("nft", "delete table netdev port")


def add_vlan_router(world):
    configure(
        world.peer,
        f"link add v30 link {LAN} type vlan id 30",
        "address add 10.30.0.1/24 dev v30",
        "link set v30 up",
    )


@cure_of("cable", *SLOW)
def cable(world):
    def set_ports(state):
        configure(world.peer, *(f"link set far-{name} {state}" for name in FUNCTIONS))

    set_ports("down")
    network = {"name": "lan", "type": "sriov", "parent": PORT, "subnet": "10.8.0.0/24"}
    return network | {"gateway": PEER[0]}, lambda: set_ports("up")


@cure_of("stp", *SLOW)
def stp(world):
    def turn_off():
        world.node.ip(f"link set {BRIDGE} type bridge stp_state 0")

    world.node.ip(f"link set {BRIDGE} type bridge stp_state 1")
    return ON_BRIDGE, turn_off


@cure_of("uplink", *SLOW)
def uplink(world):
    configure(
        world.node, f"link set {BRIDGE} address 02:00:00:00:03:01", "link set member0 nomaster"
    )
    return ON_BRIDGE, lambda: world.node.ip(f"link set member0 master {BRIDGE}")


@cure_of("forward-chain")
def forward_chain(world):
    """As Docker leaves it."""
    if "bridge" not in world.node.run("ls", "/proc/sys/net").split():
        pytest.skip("needs br_netfilter")
    world.node.run("sysctl", "-w", "net.bridge.bridge-nf-call-iptables=1")
    chain = "chain forward { type filter hook forward priority filter; policy drop; }"
    world.node.run("nft", f"table ip firewall {{ {chain}; }}")
    assert reaches(world.node, ROUTER[0])
    rule = f"add rule ip firewall forward iifname {BRIDGE} oifname {BRIDGE} accept"
    return ON_BRIDGE, lambda: world.node.run("nft", rule)


@cure_of("subnet", *SLOW)
def subnet(_world):
    wrong = {"subnet": "192.168.0.0/24", "range": "192.168.0.200-209", "gateway": "192.168.0.1"}
    return NETWORK | wrong | {"parent": UPLINK}, lambda: NETWORK


@cure_of("vlan", pytest.mark.in_vm, *SLOW)
def vlan(world):
    add_vlan_router(world)
    return IN_VLAN, drop_at_ingress(world.peer, f"far-{UPLINK}", "vlan id 30")


@cure_of("vlan-bypass", pytest.mark.in_vm, *SLOW)
def vlan_bypass(world):
    """A rule stands in for Cilium's program, and its removal for Cilium's value."""
    add_vlan_router(world)
    return IN_VLAN, drop_at_ingress(world.node, UPLINK, "vlan id 30")


@cure_of("gateway", *SLOW)
def gateway(_world):
    return NETWORK | {"gateway": "192.0.2.99"}, lambda: NETWORK


@cure_of("mac-filter")
def mac_filter(world):
    own = world.node.links()[UPLINK]["address"]
    return NETWORK, drop_at_ingress(world.peer, f"far-{UPLINK}", f"ether saddr != {own}")


@cure_of("mac-filter", pytest.mark.in_vm, *SLOW)
def mac_filter_and_ipvlan(world):
    mac_filter(world)
    return NETWORK, lambda: {"type": "ipvlan"}


@cure_of("address-filter", *SLOW)
def address_filter(world):
    pods = "ip saddr 192.0.2.200-192.0.2.209"
    return NETWORK, drop_at_ingress(world.peer, f"far-{UPLINK}", pods)


@cure_of("parent", *SLOW)
def parent(world):
    world.cable("other0")
    world.node.ip("link set other0 up")
    return NETWORK | {"parent": "other0"}, lambda: {"parent": UPLINK}


@cure_of("path-mtu", *SLOW)
def path_mtu(world):
    configure(world.peer, f"link set far-{JUMBO} mtu 4000", f"link set {LAN} mtu 9000")
    return NETWORK | {"parent": JUMBO}, lambda: world.peer.ip(f"link set far-{JUMBO} mtu 9000")


@cure_of("network-mtu", *SLOW)
def network_mtu(world):
    return path_mtu(world)[0], lambda: {"mtu": 4000}


def test_each_cure_has_a_case():
    table = (ROOT / "statctl/diagnosis/silence.c").read_text()
    causes = re.findall(r'\[SILENCE_\w+\] =\s*\{\s*"([^"]+)"', table)
    declared = re.findall(
        r"^\tSILENCE_\w+,", (ROOT / "statctl/diagnosis/silence.h").read_text(), re.M
    )
    assert len(causes) == len(declared) > 0
    assert {case.values[0] for case in CASES} == set(causes)


def pod_reaches(node, address):
    """With a packet of the pod's full MTU."""
    size = "$(($(/bin/busybox ip -o link show net1 | sed 's/.* mtu //; s/ .*//') - 28))"
    options = "--statd-user", STATD_USER, "--quiet", "--network", "lan", "--"
    script = f"/bin/busybox ping -c1 -W1 -s {size} {address}"
    done = node.on_host("netclaim-run", *options, "sh", "-c", script)
    assert "packets transmitted" in done.stdout, done.stderr
    return done.returncode == 0


def run_test(node):
    done = node.on_host("statctl", "test", "-o", "json")
    [row] = json.loads(done.stdout)["tests"]
    return done.returncode, row


def has_settings(node, network):
    [pool] = json.loads(node.statctl("pools", "-o", "json", "lan"))["pools"]
    is_offered = pool.get("freeDevices", 0) > 1 and "whyUnavailable" not in pool
    return is_offered and network.items() <= pool["settings"].items()


@pytest.mark.needs_root
@pytest.mark.parametrize(("cause", "case"), CASES)
def test_cure(procs, rundir, world, cause, case):
    node = PlanningNode(procs, rundir, world)
    network, cure = case(world)
    node.start(network)
    assert not pod_reaches(node, network["gateway"])
    status, row = run_test(node)
    named = row["router"].get("causes", []) + row["mtu"].get("causes", [])
    assert status == 4 and cause in named, row
    changes = cure()
    if isinstance(changes, dict):
        network = network | changes
        node.change_spec(networks=[network])
        wait_for(lambda: has_settings(node, network), 10, "the changed network")
    wait_for(lambda: pod_reaches(node, network["gateway"]), 40, "an answer to the pod")
    status, row = run_test(node)
    assert (status, row["router"]["result"], row["mtu"]["result"]) == (0, "good", "good"), row
    assert row["outsideHostAnswered"]
