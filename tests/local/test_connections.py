# SPDX-License-Identifier: Apache-2.0
"""Every connection that works for a pod without a claim works for a pod with one, and all hosts
outside the pod's node reach its address in the LAN.

    routed host ── router ─┬─ own node: the pods control, claiming and near
                           ├─ other node: the pod far
                           └─ LAN host

Each pod has a hostPort and a Service for each externalTrafficPolicy. Each Service has a load
balancer address on either node. table() lists the calls.
"""

import itertools
import json
from typing import NamedTuple

import pytest
import yaml

import demo
import lan_pods
from calls import PORT, PROTOCOLS, Call, Hosts
from lan_pods import SECONDS
from local_cluster import IPV4, IPV6, NODES, PROXY_MODE, ROUTER, LocalCluster, NetnsOf, ip
from nsfd import Netns
from procs import ROOT, Process, wait_for
from real_cluster import DRIVER, ENDS_WITH_US

OWN_NODE, OTHER_NODE, LAN_HOST, ROUTED_HOST = "own node", "other node", "LAN host", "routed host"
CONTROL, CLAIMING, NEAR, FAR = "control", "claiming", "near", "far"
THE_POD = "the pod"  # in the table: CONTROL or CLAIMING
NODE_NAMES = dict(zip((OWN_NODE, OTHER_NODE), NODES, strict=True))
NODE_OF = {CONTROL: OWN_NODE, CLAIMING: OWN_NODE, NEAR: OWN_NODE, FAR: OTHER_NODE}
HOST_PORTS = {pod: port for port, pod in enumerate(NODE_OF, 9000)}
CLIENTS = OWN_NODE, OTHER_NODE, NEAR, FAR, LAN_HOST, ROUTED_HOST

ROUTED = {IPV4: "192.168.30.{}", IPV6: "fd00:30::{}"}  # the subnet behind the router
HOST_NUMBER, FIRST_SERVICE_NUMBER = 20, 200  # outside the range of the pods
SERVICE_PORT = 80
CALL_SECONDS = 1  # the whole table is repeated if an answer takes longer
FOLLOW_SECONDS = 5  # until a running pod has the addresses of a new Service

[LAN] = yaml.safe_load((ROOT / "k8s/lan/values.yaml").read_text())["networks"]
RANGE_6 = {"subnet": "fd00:1::/64", "rangeStart": "fd00:1::100", "rangeEnd": "fd00:1::199"}
PREFERRED = {"gateway": ROUTER, "parameters": {"interface": {"defaultRoute": "Preferred"}}}
NETWORKS = {
    "lan": LAN,  # the chart always has it
    "dhcp": {"dhcp": True},
    "preferred": LAN | PREFERRED,
    "host-access": LAN | {"hostAccess": True},
    "ipv6": LAN | {"ranges": [RANGE_6]},
    "ipv6-preferred": LAN | PREFERRED | {"ranges": [RANGE_6 | {"gateway": IPV6.router}]},
}
MODES = "iptables", "nftables"


# --- the table


class Target(NamedTuple):
    """A way to reach a server."""

    kind: str
    node: str = ""  # that has or announces the address
    policy: str = ""


class Row(NamedTuple):
    client: str
    server: str
    target: Target


ADDRESS, LAN_ADDRESS = Target("address"), Target("LAN address")
CLUSTER_IP, HOST_PORT = Target("ClusterIP"), Target("hostPort")
EXTERNAL_IP = Target("externalIP", OWN_NODE, "Cluster")
POLICIES = "Cluster", "Local"
TARGETS = (
    ADDRESS,
    CLUSTER_IP,
    HOST_PORT,
    EXTERNAL_IP,
    *(Target("NodePort", node, policy) for node in NODE_NAMES for policy in POLICIES),
    *(Target("load balancer", node, policy) for node in NODE_NAMES for policy in POLICIES),
)


def table():
    """Each row is called by TCP and by UDP, in each family."""
    return [
        *(Row(client, THE_POD, target) for client in CLIENTS for target in TARGETS),
        *(Row(THE_POD, pod, target) for pod in (NEAR, FAR, THE_POD) for target in TARGETS),
        *(Row(THE_POD, host, ADDRESS) for host in (*NODE_NAMES, LAN_HOST, ROUTED_HOST)),
    ]


def lan_rows(network):
    """What the claim adds. A macvlan cannot talk to its parent, so its node needs hostAccess."""
    clients = [OTHER_NODE, FAR, LAN_HOST, ROUTED_HOST]
    clients += [OWN_NODE, NEAR] if network.get("hostAccess") else []
    return [Row(client, THE_POD, LAN_ADDRESS) for client in clients]


def works_without_a_claim(row, _family, protocol):
    """The control must pass these calls, so that a broken cluster cannot empty the table."""
    if (row.server, protocol) == (OWN_NODE, "UDP"):
        return False  # the node's server answers from the address of the pods' bridge
    node_of = {**NODE_OF, THE_POD: OWN_NODE, OWN_NODE: OWN_NODE, OTHER_NODE: OTHER_NODE}
    is_inside = row.client in node_of
    if row.target in (ADDRESS, CLUSTER_IP):
        return is_inside
    if row.target.policy == "Local" and row.target.node != node_of[row.server]:
        # A node without an endpoint serves only itself and its pods. A load balancer address is
        # translated by the client's node, whichever node announces it.
        is_translated_early = is_inside and row.target.kind == "load balancer"
        return is_translated_early or node_of.get(row.client) == row.target.node
    return True


# --- the hosts, pods and Services


class Site:
    """Creates all that the table names, and makes its calls."""

    def __init__(self, cluster, hosts):
        self.cluster, self.hosts, self.families = cluster, hosts, cluster.families
        self.endpoints = {}  # (server, target) -> (an address of each family, port)
        self.numbers = itertools.count(FIRST_SERVICE_NUMBER)

    def add_node(self, node, rp_filter):
        netns = self.cluster.netns_of_node(NODE_NAMES[node])
        self.hosts.add(node, netns)
        netns.run("sysctl", f"net.ipv4.conf.all.rp_filter={rp_filter}")
        self.hosts.callback(netns.run, "sysctl", "net.ipv4.conf.all.rp_filter=0")
        self.endpoints[node, ADDRESS] = self.addresses_of(node), PORT

    def addresses_of(self, node):
        return [family.node(NODE_NAMES[node]) for family in self.families]

    def add_host(self, host):
        """Its MAC address is fixed, because the nodes remember it from the test before."""
        netns, link = Netns(), host.replace(" ", "-")
        self.hosts.add(host, netns)
        peer = f"name eth0 address 02:00:00:00:02:00 netns {netns.path}"
        ip(f"link add {link} {'master br0' if host == LAN_HOST else ''} up type veth peer {peer}")
        self.hosts.callback(ip, f"link delete {link}")
        netns.ip("link set eth0 up")
        addresses = []
        for family in self.families:
            subnet = family.lan if host == LAN_HOST else ROUTED[family]
            router, address = subnet.format(1), subnet.format(HOST_NUMBER)
            if host == ROUTED_HOST:
                ip(family.add_address(router, link))
            netns.ip(family.add_address(address, "eth0"))
            netns.ip(f"route add default via {router}")
            addresses.append(address)
        self.endpoints[host, ADDRESS] = addresses, PORT

    def create_pod(self, pod, network, rp_filter):
        ports = [
            {"protocol": protocol, "containerPort": PORT, "hostPort": HOST_PORTS[pod]}
            for protocol in PROTOCOLS
        ]
        sysctls = [
            {"name": f"net.ipv4.conf.{link}.rp_filter", "value": str(rp_filter)}
            for link in ("all", "default", "eth0")
        ]
        limits = {f"{DRIVER}/{network}": 1} if pod == CLAIMING else {}
        lan_pods.create_pod(
            self.cluster,
            pod,
            NODE_NAMES[NODE_OF[pod]],
            resourceClaims=[],
            containers=[lan_pods.container(resources={"limits": limits}, ports=ports)],
            securityContext={"sysctls": sysctls},
        )

    def add_pod(self, pod):
        lan_pods.wait_running(self.cluster, pod)
        netns = self.cluster.netns_of_pod(pod)
        self.hosts.add(pod, netns)

        def addresses_on(link):
            [shown] = json.loads(netns.ip(f"-json address show {link}"))
            return [found["local"] for found in shown["addr_info"] if found["scope"] == "global"]

        self.endpoints[pod, ADDRESS] = addresses_on("eth0"), PORT
        self.endpoints[pod, HOST_PORT] = self.addresses_of(NODE_OF[pod]), HOST_PORTS[pod]
        if pod == CLAIMING:
            self.endpoints[pod, LAN_ADDRESS] = addresses_on("net1"), PORT

    def announce(self, pod, target):
        """Returns the target's addresses, which are new ones of the LAN."""
        number = next(self.numbers)
        addresses = [family.lan.format(number) for family in self.families]
        for address in addresses:
            self.hosts.announce(target.node, address)
        self.endpoints[pod, target] = addresses, SERVICE_PORT
        return addresses

    def create_services(self, pod):
        ports = [
            {"name": name.lower(), "protocol": name, "port": SERVICE_PORT, "targetPort": PORT}
            for name in PROTOCOLS
        ]
        for policy in POLICIES:
            balancers = [Target("load balancer", node, policy) for node in NODE_NAMES]
            spec = lan_pods.create_load_balancer(
                self.cluster,
                f"{pod}-{policy.lower()}",
                [address for target in balancers for address in self.announce(pod, target)],
                externalIPs=self.announce(pod, EXTERNAL_IP) if policy == EXTERNAL_IP.policy else [],
                externalTrafficPolicy=policy,
                ipFamilyPolicy="PreferDualStack",
                selector={"name": pod},
                ports=ports,
            )
            self.endpoints.setdefault((pod, CLUSTER_IP), (spec["clusterIPs"], SERVICE_PORT))
            [node_port] = {port["nodePort"] for port in spec["ports"]}
            for node in NODE_NAMES:
                target = Target("NodePort", node, policy)
                self.endpoints[pod, target] = self.addresses_of(node), node_port

    def cases_of(self, rows):
        return list(itertools.product(rows, self.families, PROTOCOLS))

    def call_of(self, pod, row, family, protocol):
        client, server = (pod if name == THE_POD else name for name in (row.client, row.server))
        addresses, port = self.endpoints[server, row.target]
        return Call(client, server, protocol, addresses[self.families.index(family)], port)

    def wait_working(self, pod, cases, required, seconds):
        """Repeats all cases until the required ones work in one pass. Returns all that work."""
        calls = {case: self.call_of(pod, *case) for case in cases}
        failures = {}

        def broken():
            return [
                describe(case[0].target, calls[case], failures[calls[case]])
                for case in required
                if calls[case] in failures
            ]

        def works():
            nonlocal failures
            failures = self.hosts.failures(calls.values(), CALL_SECONDS)
            return not broken()

        def report():
            head = f"{len(broken())} of {len(required)} calls fail for the pod {pod}:"
            return "\n  ".join([head, *broken()]) + "\nTheir answers"

        wait_for(works, seconds, report)
        return [case for case, call in calls.items() if call not in failures]


def describe(target, call, why):
    way = f"{target.kind} ({target.node}, {target.policy})" if target.node else target.kind
    return (
        f"{call.protocol} {call.client} -> {call.server} by {way}, "
        f"{call.address} port {call.port}: {why}"
    )


def check_table(cluster, network, rp_filter):
    with Hosts(dual_stack=IPV6 in cluster.families) as hosts:
        site = Site(cluster, hosts)
        for node in NODE_NAMES:
            site.add_node(node, rp_filter)
        for pod in CONTROL, CLAIMING, FAR:
            site.create_services(pod)
        for pod in NODE_OF:
            site.create_pod(pod, network, rp_filter)
        for host in LAN_HOST, ROUTED_HOST:
            site.add_host(host)
        for pod in NODE_OF:
            site.add_pod(pod)
        site.create_services(NEAR)  # these addresses are new to the running pods

        cases = site.cases_of(table())
        expected = [case for case in cases if works_without_a_claim(*case)]
        working = site.wait_working(CONTROL, cases, expected, SECONDS)
        required = working + site.cases_of(lan_rows(NETWORKS[network]))
        print(f"calls: {len(working)} of {len(cases)} work without a claim, {len(expected)} must")
        site.wait_working(CLAIMING, required, required, FOLLOW_SECONDS)


# --- the set-ups


def install(cluster, *names):
    """Returns when the nodes run the chart with these networks beside lan."""
    networks = [LAN, *(NETWORKS[name] | {"name": name} for name in names)]
    options = "--install", "--namespace=kube-system", f"--set-json=networks={json.dumps(networks)}"
    cluster.run("helm", "upgrade", "netclaim", "k8s", *options)
    cluster.shell(demo.ROLLOUT)
    cluster.shell("helm test netclaim --namespace=kube-system --logs")


def start_dhcp_server(cluster):
    """On the router, which its leases name as the gateway."""
    argv = [*ENDS_WITH_US, "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0"]
    argv += ["--interface=br0", "--dhcp-range=192.168.1.60,192.168.1.99"]
    argv += ["--dhcp-authoritative", "--leasefile-ro", "--no-ping"]
    return Process("dnsmasq", argv, cluster.job / "dnsmasq.log")


@pytest.fixture
def dual_stack_cluster(possible):
    """A second cluster. Afterwards this thread is back in the namespace of the session's."""
    with (
        NetnsOf("/proc/thread-self/ns/net") as own,
        own.entered(),
        LocalCluster(print, families=(IPV4, IPV6)) as cluster,
    ):
        yield cluster


@pytest.mark.usefixtures("workloads")
@pytest.mark.parametrize(
    "network, mode, rp_filter",
    [
        *itertools.product(["lan"], MODES, [0, 1, 2]),
        *itertools.product(["dhcp", "preferred", "host-access"], ["iptables"], [1]),
        *itertools.product(["dhcp", "preferred", "host-access"], ["nftables"], [2]),
    ],
)
def test_ipv4(cluster, request, network, mode, rp_filter):
    request.addfinalizer(lambda: cluster.set_proxy_mode(PROXY_MODE))
    cluster.set_proxy_mode(mode)
    if network == "dhcp":
        request.addfinalizer(start_dhcp_server(cluster).kill)
    if network != "lan":
        request.addfinalizer(lambda: install(cluster))
        request.addfinalizer(lambda: lan_pods.delete_all(cluster))  # before their network goes
        install(cluster, network)
    check_table(cluster, network, rp_filter)


@pytest.mark.parametrize(
    "network, mode, rp_filter",
    [("ipv6", "iptables", 2), ("ipv6", "nftables", 1), ("ipv6-preferred", "iptables", 0)],
)
def test_dual_stack(dual_stack_cluster, network, mode, rp_filter):
    dual_stack_cluster.set_proxy_mode(mode)
    install(dual_stack_cluster, network)
    check_table(dual_stack_cluster, network, rp_filter)
