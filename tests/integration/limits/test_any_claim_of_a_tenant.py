# SPDX-License-Identifier: Apache-2.0
"""On a network with default settings, any claim is refused or does no harm.

The claims come from the schema, so a new parameter is among them unasked. Each address and MAC
address in a claim is that of another host. Each pod has NET_RAW, and forges frames of each kind.
"""

import contextlib
import json
import os
import random
import re
import subprocess

import pytest

import mprpc
import netclaim as nc
from adapter_drivers import DOT1Q
from datagrams import udp_socket
from forgeries import arrivals, forged_frames
from lan_node import NETWORK, LanNode, addresses_of
from node_builder import Use
from parameter_samples import MAC, needs_of, parameters_of
from procs import BUILD
from world import HOST, LAN, NODE, ROUTER, UPLINK, source_seen, tune_neighbors

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

SEED, N_PAIRS = 1, 30
VLAN, OTHER_VLAN = 100, 200
SYSCTLS = {"interfaceSysctlIPv4": "ipv4", "interfaceSysctlIPv6": "ipv6"}


def other_values(path, leaf):
    """What a tenant would try beside the sample."""
    if path in SYSCTLS:
        keys = sorted(os.listdir(f"/proc/sys/net/{SYSCTLS[path]}/conf/default"))
        return [{key: "1"} for key in keys if "forward" in key or "proxy" in key or "arp" in key]
    if path == "neighbors":
        return [[{"destination": "10.8.0.200", "proxy": True}]]
    if path == "interface.addressPool":
        return ["dns"]
    by_type = {"boolean": [False], "integer": [0, OTHER_VLAN]}
    values = leaf.get("enum") or by_type.get(leaf.get("type"), [])
    return [value for value in values if value != "SLAAC"]  # it would wait for a router


def merged(first, second):
    return {
        key: first[key] | value
        if isinstance(value, dict) and isinstance(first.get(key), dict)
        else value
        for key, value in (first | second).items()
    }


def all_claims():
    """The parameters of each sample, of each other value, and of some pairs of these."""
    schema = subprocess.run([BUILD / "statctl", "schema"], capture_output=True, check=True).stdout
    claims = list(parameters_of(schema).values())
    for outer, form in json.loads(schema)["definitions"]["parameters"]["properties"].items():
        for inner, leaf in form.get("properties", {"": form}).items():
            path = f"{outer}.{inner}".rstrip(".")
            for value in other_values(path, leaf):
                claims.append(merged(needs_of(path), {outer: {inner: value} if inner else value}))
    chance = random.Random(SEED)
    return claims + [merged(*chance.sample(claims, 2)) for _ in range(N_PAIRS)]


def against(parameters, victims):
    """For each victim, the parameters with its addresses in place of the samples'."""
    text = json.dumps(parameters)
    texts = {
        re.sub(r"10\.8\.0\.200", ipv4, text).replace("fd00:8::200", ipv6).replace(MAC, mac)
        for ipv4, ipv6, mac in victims
    }
    return map(json.loads, sorted(texts))


@contextlib.contextmanager
def started(use):
    """Yields whether the pod has started."""
    with contextlib.ExitStack() as undo:
        undo.callback(use.unprepare)
        try:
            use.prepare()
            undo.callback(use.detach)
            use.attach()
        except mprpc.Error:
            yield False
        else:
            yield True


def call(pod, addresses):
    """The requests for their MAC addresses teach these hosts the pod's own."""
    for address in addresses:
        with udp_socket(pod, int(":" in address)) as sock, contextlib.suppress(OSError):
            sock.sendto(b"?", (address, 9))


def forgeries_on_the_wire(pod, world):
    """The pod poses as the router."""
    ((name, link),) = (
        (each["ifname"], each)
        for each in json.loads(pod.ip("-d -j link"))
        if each.get("linkinfo", {}).get("info_kind") == "macvlan"
    )
    if "UP" not in link["flags"]:
        return set()
    own = [a["local"] for a in json.loads(pod.ip(f"-j address show dev {name}"))[0]["addr_info"]]
    ipv4 = next((a for a in own if "." in a), "192.0.2.77")
    ipv6 = next((a for a in own if ":" in a), "fd00::77")
    sent = forged_frames(link["address"], (ipv4, ipv6), ROUTER)
    return arrivals(pod, [(world.peer, LAN)], sent, link=name)[0]


def test_others_keep_their_traffic(procs, rundir, world):
    node, host = LanNode(procs, rundir, world), world.host
    node.start_networks(NETWORK, {"name": "dns", "address": "192.0.2.53/24"})
    for namespace, link in (world.peer, LAN), (host, UPLINK):
        tune_neighbors(namespace, link, locktime=0)  # takes a change at once
    with node.use("lan-0") as other:
        (of_other,) = addresses_of(other.pod)
        holders = {ROUTER: (world.peer, LAN), NODE: (world.node, UPLINK), HOST: (host, UPLINK)}
        holders[of_other, HOST[1]] = other.pod, "net1"
        victims = [(*ips, ns.links()[link]["address"]) for ips, (ns, link) in holders.items()]
        ways = [(host, world.peer, ROUTER[0]), (host, world.peer, ROUTER[1])]
        ways += [(world.peer, host, address) for address in HOST]
        ways += [(world.peer, world.node, address) for address in NODE]
        ways += [(host, other.pod, of_other)]
        assert all(source_seen(*way) for way in ways)
        n_started = 0
        for parameters in (p for claim in all_claims() for p in against(claim, victims)):
            use = Use(node, "lan-1", parameters)
            with started(use) as runs:
                if runs:
                    n_started += 1
                    call(use.pod, (*ROUTER, *HOST))
                    assert not forgeries_on_the_wire(use.pod, world), parameters
                    lost = [way[2] for way in ways if not source_seen(*way)]
                    assert not lost, f"with {parameters}, no connection reaches {lost}"
                    assert "192.0.2.53/" not in use.pod.ip("address"), parameters
    assert n_started > 30


def test_function_stays_in_its_vlan(adapter_node):
    (function,) = adapter_node.simulation.add("ice", "port0", 1).functions
    network = {"name": "storage", "type": "sriov", "parent": "port0", "vlan": VLAN}
    network |= {"subnet": "10.9.0.0/24", "conflictDetection": False}
    adapter_node.configure(nc.config({}, []) | {"spec": {"networks": [network]}})
    adapter_node.start_daemons("netnsd", "dmgr-sriov")
    n_started = 0
    for parameters in all_claims():
        if not parameters.keys() & {"vlan", "vf"} and "type" not in parameters.get("interface", ()):
            continue
        with started(adapter_node.use(function, parameters)) as runs:
            n_started += runs
            vlan, _, protocol = function.port.vlan
            assert not runs or (vlan, protocol) == (VLAN, DOT1Q), parameters
    assert n_started > 5
