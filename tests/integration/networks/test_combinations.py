# SPDX-License-Identifier: Apache-2.0
"""A pod gets what its network says, for every pair of settings. Only packets are judged."""

import ipaddress

import pytest

import mprpc
import netclaim as nc
from combinations import answers, covering_cases, families_of_pod, starts, way_out
from lan_node import PORT, LanNode, addresses_of, annotate, ask_by_limit, pod_named
from world import HOST, LAN, LAN_SUBNETS, NODE, OUTSIDE, ROUTER, UPLINK, configure, source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

FAR = ("198.51.100.0/24", "2001:db8:ff::/64")  # has OUTSIDE
ELSEWHERE = ("203.0.113.7", "2001:db8:fe::7")  # behind the router, and in no route
ODD = ("10.9.9.9/24", "fd09::9/64")
REFUSED_SECONDS = 0.2  # of waiting for a connection that must fail


def host(family, number):
    return str(ipaddress.ip_network(LAN_SUBNETS[family])[number])


def range_of(case, family, first, last):
    ends = {"rangeStart": host(family, first), "rangeEnd": host(family, last)}
    gateway = {"gateway": ROUTER[family]} if case.gateway else {}
    return {"subnet": LAN_SUBNETS[family]} | ends | gateway


def ranges_of_db(case):
    return [
        {"subnet": LAN_SUBNETS[f], "rangeStart": host(f, 190), "statefulSet": "default/db"}
        | {"rangeEnd": host(f, 194)}
        for f in case.families
        if case.source == "statefulSet"
    ]


def plugin_of(case, node):
    """host-local always names a gateway."""
    if case.gateway:
        ranges = [[range_of(case, family, 200, 239)] for family in case.families]
        return {"type": "host-local", "ranges": ranges} | node.plugin_state()
    lengths = [subnet.partition("/")[2] for subnet in LAN_SUBNETS]
    addresses = [{"address": f"{host(f, 200)}/{lengths[f]}"} for f in case.families]
    return {"type": "static", "addresses": addresses}


def source_of(case, node):
    if case.source in {"dhcp", "plugin"}:
        return {"dhcp": True} if case.source == "dhcp" else {"ipam": plugin_of(case, node)}
    last = 200 if case.source == "fixed" else 239
    first, *others = (range_of(case, family, 200, last) for family in case.families)
    fields = {name: first[name] for name in ("subnet", "gateway") if name in first}
    if case.source == "fixed":
        fields["address"] = first["rangeStart"]
    else:
        fields["range"] = f"{first['rangeStart']}-{first['rangeEnd']}"
    return fields | {"ranges": others + ranges_of_db(case)}


def routes_of(case):
    def route(family):
        more = {"viaRouter": {"viaRouter": True}, "byGateway": {"gateway": ROUTER[family]}}
        return {"destination": FAR[family]} | more.get(case.routes, {})

    if case.routes == "unset":
        return {}
    return {"routes": [route(family) for family in case.families if case.routes != "empty"]}


def network_of(case):
    """Without its addresses and routes."""
    interface = {"defaultRoute": case.default_route} if case.default_route != "unset" else {}
    interface |= {"stableMAC": False} if case.device == "vf" else {}  # a veth plays its adapter
    allowed = {"subnets": [*LAN_SUBNETS, "10.9.9.0/24", "fd09::/64"]}
    limit = allowed if "ips" in case.source else {"addressPools": ["lan"]}
    device = {
        "macvlan": {},
        "shared": {"shared": True},
        "bridge": {"type": "bridge", "parent": "br0"},
        "vf": {"type": "sriov", "parent": UPLINK},
    }
    network = {"name": "lan", "parameters": {"interface": interface}} | device[case.device]
    return network | ({"limits": [limit]} if case.limits else {})


def spec_of(case, node, has_part):
    if has_part:
        return {"networks": [network_of(case) | source_of(case, node) | routes_of(case)]}
    subnets = [LAN_SUBNETS[family] for family in case.families]
    pool = {"name": "lan", "ranges": ranges_of_db(case), "withoutPart": subnets}
    # as the operator of this build writes it; NETCLAIM_BUILD may name a release without the field
    if case.gateway and "addressSpace" in node.run_statctl("schema", "config").stdout:
        pool["subnets"] = [{"subnet": LAN_SUBNETS[f], "gateway": ROUTER[f]} for f in case.families]
    network = network_of(case) | {"addressPool": "lan"}
    return {"networks": [network], "addressPools": [pool | routes_of(case)]}


def move_node_to_bridge(world):
    configure(
        world.node,
        "link add br0 type bridge mcast_snooping 0",
        f"address flush dev {UPLINK}",
        f"link set {UPLINK} master br0",
        "link set br0 addrgenmode none",
        f"address add {NODE[0]}/24 dev br0",
        f"address add {NODE[1]}/64 dev br0 nodad",
        "address add fe80::10/64 dev br0 nodad",
        "link set br0 up",
        *(f"route replace default via {router} dev br0" for router in ROUTER),
        "link show br0",
    )


def start(case, node, world):
    """Only pods with an address of their own start without a part."""
    daemons = ["netnsd", "dmgr-sriov" if case.device == "vf" else "dmgr-macvlan"]
    configure(world.peer, *(f"address add {address} dev lo" for address in ELSEWHERE))
    if case.device == "bridge":
        move_node_to_bridge(world)
    if case.device == "vf":
        node.tree.pf(PORT, UPLINK, total=8, numvfs=1)
        node.tree.vf(PORT, 0, "0000:3b:02.0", "fn0")
        world.cable("fn0", LAN)
    if case.source == "dhcp":
        node.serve(*([] if case.gateway else ["--dhcp-option=3"]))
        daemons += ["netnsd-dhcp", "ipam-dhcp"]
    daemons += ["ipam-cni"] * (case.source == "plugin")
    has_part = case.has_part or case.source in {"range", "fixed"}
    node.configure(nc.config({}, []) | {"spec": spec_of(case, node, has_part)})
    node.start_daemons(*daemons, statd=("--prepare-wait=0",))


def pod_of(case, node):
    device = {"vf": "0000-3b-02-0", "shared": "lan-shared"}.get(case.device, "lan-0")
    use = pod_named(node, "db-0", device).book_shared()
    if case.asking != "annotation":
        return ask_by_limit(use) if case.asking == "limit" else use
    ips = [host(family, 77) for family in families_of_pod(case)]
    ips += [ODD[case.families[0]]] * (case.source == "odd-ips")
    return annotate(use, **({"ips": ips} if "ips" in case.source else {}))


def check_connection(client, server, address, wanted, source=""):
    """wanted: the addresses from which it may arrive; none if it must fail."""
    seen = source_seen(client, server, address, source, 3 if wanted else REFUSED_SECONDS)
    assert seen in (wanted or [None]), f"from {source or 'any address'} to {address}"


def check_packets(case, world, pod):
    for family in 0, 1:
        subnet = ipaddress.ip_network(LAN_SUBNETS[family])
        own = [a for a in addresses_of(pod) if (":" in a) == family]
        in_lan = [a for a in own if ipaddress.ip_address(a) in subnet]
        assert len(in_lan) == (family in families_of_pod(case))
        sources = {"net1": own, "eth0": [pod.addresses[family]], None: []}
        check_connection(pod, world.host, HOST[family], in_lan or sources["eth0"])
        for address in in_lan:
            check_connection(world.host, pod, address, [HOST[family]])
        for far in OUTSIDE[family], ELSEWHERE[family]:
            is_in_routes = far == OUTSIDE[family]
            way = way_out(case, is_in_routes) if in_lan else "eth0"
            check_connection(pod, world.peer, far, sources[way])
            for address in in_lan:
                check_connection(world.peer, pod, address, [far] * answers(case, is_in_routes), far)


@pytest.mark.parametrize("case", covering_cases(), ids=str)
def test_pod_gets_what_its_network_says(procs, rundir, world, case):
    node = LanNode(procs, rundir, world)
    start(case, node, world)
    use = pod_of(case, node)
    if not starts(case):
        with pytest.raises(mprpc.Error, match="viaRouter"):
            use.prepare()
        return
    with use:
        if not case.has_part:
            node.change_spec(**spec_of(case, node, has_part=False))
            use.attach()
        check_packets(case, world, use.pod)
        assert "would be refused" not in node.notes()
