# SPDX-License-Identifier: Apache-2.0
"""Limits bind the device that a pod gets, however its claim is spelt and whatever it was."""

import ipaddress
import json
import random

import pytest

import limit_cases as cases
import mprpc
import netclaim as nc
from adapter_drivers import DOT1Q
from child_node import ChildNode, link_in
from dhcpd import Dhcpd
from world import PEER, WIRE, configure, reaches

pytestmark = pytest.mark.needs_root

LIMITS = [{"vlans": [0], "subnets": ["10.8.0.128/25"]}]
ALLOWED, OF_GATEWAY = {"ipv4Addr": "10.8.0.200/24"}, {"ipv4Addr": f"{PEER[0]}/24"}


@pytest.fixture
def node(procs, rundir, world):
    return ChildNode(procs, rundir, world)


def in_namespace(use, namespace):
    claim = use.claim
    claim.path.unlink()
    claim.namespace = claim.object["metadata"]["namespace"] = namespace
    claim.path = claim.path.with_name(f"{namespace}_{claim.name}.json")
    claim.write()
    return use


def test_shared_device_that_an_allocation_keeps_in_its_pool(node):
    node.start({"shared": True, "bandwidth": "1G"})
    node.change_pool(limits=LIMITS)
    with node.use("lan-shared", ALLOWED, "0"):
        for parents in [], ["other"]:
            node.change_pool(filter={"parentIfNames": parents})
            with pytest.raises(mprpc.Error, match="is not allowed"):
                node.use("lan-shared", OF_GATEWAY, "0").prepare()


def test_device_that_left_its_pool_after_the_allocation(node):
    """The kubelet repeats a refused prepare for as long as the pod exists."""
    node.start()
    node.change_pool(limits=LIMITS)
    use = node.use(0, OF_GATEWAY)
    with pytest.raises(mprpc.Error, match="is not allowed"):
        use.prepare()
    node.change_pool(filter={"ifNames": ["lan.3"]})
    with pytest.raises(mprpc.Error, match="is no longer in a pool"):
        use.prepare()


def test_mac_address_of_the_gateway(node):
    node.start()
    node.change_pool(limits=LIMITS)
    of_gateway = {"interface": {"hardwareAddr": link_in(node.world.peer, WIRE)["address"]}}
    with node.use(0, ALLOWED) as first:
        with pytest.raises(mprpc.Error, match="does not list it in parameters"):
            node.use(1, of_gateway).prepare()
        assert reaches(first.pod, PEER[0])
    node.change_pool(limits=[LIMITS[0] | {"parameters": ["podIfName", "vf.mac"]}])
    node.use(1, of_gateway).prepare()


def test_no_address_from_a_router_where_slaac_is_refused(node):
    """An advertisement goes to all. The pod of a namespace without limits waits for one."""
    configure(node.world.peer, f"address add fe80::8/64 dev {WIRE} nodad")
    router = Dhcpd(node.directory, node.world.peer, WIRE)
    slaac = {"interface": {"addressing": "SLAAC"}}
    node.start()
    node.change_pool(limits=[*LIMITS, {"namespaces": ["free"]}])
    with pytest.raises(mprpc.Error, match="SLAAC is not allowed"):
        node.use(0, slaac).prepare()
    with node.use(0, ALLOWED) as limited:
        router.start("--enable-ra", "--dhcp-range=fd00:8::,ra-only")
        try:
            with in_namespace(node.use(1, slaac), "free") as free:
                assert "fd00:8::" in free.pod.ip("address show net1")
                assert "fd00:8::" not in limited.pod.ip("address show net1")
        finally:
            router.stop()


def test_function_that_is_in_a_vlan_already(adapter_node):
    (function,) = adapter_node.simulation.add("ice", "port0", 1).functions
    function.port.vlan = (7, 0, DOT1Q)  # the administrator's
    adapter_node.start({"limits": [{"vlans": [0, 100]}]})
    with pytest.raises(mprpc.Error, match="is not allowed"):
        adapter_node.use(function, {"vlan": 7}).prepare()
    with adapter_node.use(function, {"podIfName": "net1"}):
        assert function.port.vlan[0] == 0
    assert function.port.vlan[0] == 7


# --- random limits and claims, judged by what the pod has


def observed(function, pod):
    """Of the function's port and of its interface in the pod."""
    links = json.loads(pod.ip("-j address show"))
    (link,) = (each for each in links if each["ifname"] not in ("lo", "eth0"))
    name = link["ifname"]
    proxies = json.loads(pod.ip(f"-j neighbor show proxy dev {name}"))
    return {
        "vlan": function.port.vlan[0],
        "addresses": [a["local"] for a in link["addr_info"] if a["scope"] == "global"]
        + [proxy["dst"] for proxy in proxies],
        "takes any": [
            key
            for key in (
                "ipv4/conf/{}/proxy_arp",
                "ipv4/conf/{}/proxy_arp_pvlan",
                "ipv6/conf/{}/autoconf",
            )
            if pod.sysctl(key.format(name)) != "0"
        ],
        ("vf.mac", "interface.hardwareAddr"): link["address"] == cases.MACS[0]
        or link["address"] == cases.MACS[1].replace("-", ":"),
        ("podIfName", "interface.name"): name in ("net1", "net2"),
        ("interface.mtu",): link["mtu"] != 1500,
        ("vf.trust",): bool(function.port.trust),
        ("interfaceSysctlIPv4.forwarding", "interface.forwarding"): pod.sysctl(
            f"ipv4/conf/{name}/forwarding"
        )
        != "0",
    }


def outside(limit, has):
    found = []
    ranges = [[int(n) for n in str(text).split("-")] for text in limit.get("vlans", ["0-4094"])]
    if not any(ends[0] <= has["vlan"] <= ends[-1] for ends in ranges):
        found.append(f"VLAN {has['vlan']}")
    limits_addresses = "addressPools" in limit or "subnets" in limit
    if limits_addresses:
        pools = [p for p in cases.ADDRESS_POOLS if p["name"] in limit.get("addressPools", ())]
        subnets = [*limit.get("subnets", ()), *(pool["ranges"][0]["subnet"] for pool in pools)]
        found += has["takes any"] + [
            address
            for address in has["addresses"]
            if not any(ipaddress.ip_address(address) in ipaddress.ip_network(s) for s in subnets)
        ]
    for spellings in (key for key, is_set in has.items() if isinstance(key, tuple) and is_set):
        names = {*spellings, *(path.partition(".")[0] for path in spellings)}
        listed = limit.get("parameters", () if limits_addresses and "vf.mac" in names else names)
        if not names & {*listed} or names & {*limit.get("final", ())}:
            found.append(spellings[0])
    return found


@pytest.mark.parametrize("seed, count", [(1, 30), (2, 400), (3, 400)])
@pytest.mark.slow
def test_pod_has_nothing_outside_its_limits(adapter_node, seed, count):
    rng, node = random.Random(seed), adapter_node
    functions = node.simulation.add("ice", "port0", 12).functions
    pools = []
    for number, function in enumerate(functions):
        function.port.vlan = (rng.choice((0, 7, 100)), 0, DOT1Q)
        pool = cases.valid_pool(rng, f"p{number}")
        pools.append(pool | {"filter": {"pciAddrs": [function.address]}})
    node.configure(cases.configuration(pools))
    node.start_daemons()
    accepted = 0
    for _ in range(count):
        function, pool = rng.choice(list(zip(functions, pools, strict=True)))
        namespace, written = rng.choice(cases.NAMESPACES), cases.random_parameters(rng, 2)
        if "SLAAC" in json.dumps(written):
            continue  # its pod would wait for a router
        use = in_namespace(node.use(function), namespace)
        use.claim.object["status"]["allocation"]["devices"]["config"] = list(
            map(nc.opaque, written)
        )
        use.claim.write()
        try:
            use.prepare()
            use.attach()
        except mprpc.Error:
            pass
        else:
            accepted += 1
            has = observed(function, use.pod)
            assert outside(cases.entry_for(pool, namespace), has) == [], (written, pool, has)
            use.detach()
        use.unprepare()
    assert accepted > count / 5
