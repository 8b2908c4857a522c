# SPDX-License-Identifier: Apache-2.0
"""The same pods on the node's LAN, made by the CNI plugins or by netclaim.

    pod = site.pod(PREFERRED)
    site.container(pod).start("dnsmasq ...")
    site.verify(check)  # with netclaim also after a restart and after a change

A pod has the attributes `lan`, the addresses of net1, and `addresses`, those of eth0.
"""

import contextlib
import dataclasses

from cni_plugins import pod_of_plugins
from containers import Container
from lan_node import NETWORK, LanNode, addresses_of, kinds, pod_named, routing_of
from nsfd import Netns
from procs import wait_for
from world import HOST, LAN_SUBNETS, OUTSIDE, ROUTER, UPLINK, configure

# The pod's default routes are on eth0, or on net1.
PLAIN, PREFERRED = "plain", "preferred"
BRIDGE = "br0"
NEW_SUBNET = "10.50.0.0/16"
NEW_NODE_ADDRESS = "192.0.2.77"
NEW_MTU = 1400


@dataclasses.dataclass
class Client:
    namespace: Netns
    addresses: tuple[str, str]


def lan_addresses(number):
    return f"192.0.2.{200 + number}", f"2001:db8:1::{200 + number}"


class Site(contextlib.ExitStack):
    """All pods of a site are on one network."""

    is_for_routers = False  # netclaim lets a pod forward only if its network says so

    def __init__(self, procs, world):
        super().__init__()
        self.procs, self.world = procs, world
        self.pods, self.containers = [], []
        self.lan_client = Client(world.host, HOST)
        self.routed_client = Client(world.peer, OUTSIDE)
        self.clients = [self.lan_client, self.routed_client]  # those that a pod must answer

    def pod(self, routing=PLAIN):
        """A pod with a macvlan on the uplink, and with addresses of both families."""
        lan = lan_addresses(len(self.pods))
        pod = self.attach_macvlan(routing, lan)
        pod.lan = lan
        self.pods.append(pod)
        assert addresses_of(pod) == list(lan)
        return pod

    def container(self, namespace):
        made = Container(self.procs, namespace)
        self.callback(made.close)
        self.containers.append(made)
        return made

    def verify_now(self, check, stage):
        print(f"checking {stage}")
        try:
            check()
        finally:  # the end of a program is the better explanation of a failure
            for container in self.containers:
                container.check_running()


class PluginSite(Site):
    def _attach(self, plugin):
        pod = self.world.pod()
        # The plugins return before duplicate address detection has ended.
        pod.run("sysctl", "-w", "net.ipv6.conf.default.accept_dad=0")
        return self.enter_context(pod_of_plugins(self.world, [plugin], pod=pod))

    def attach_macvlan(self, routing, lan):
        addresses = [{"address": f"{lan[0]}/24"}, {"address": f"{lan[1]}/64"}]
        ipam = {"type": "static", "addresses": addresses}
        pod = self._attach({"type": "macvlan", "master": UPLINK, "ipam": ipam})
        if routing == PREFERRED:  # what Multus does for default-route
            for to, router in zip(("0.0.0.0/0", "::/0"), ROUTER, strict=True):
                configure(pod, f"route del {to} dev eth0", f"route add {to} via {router} dev net1")
        else:  # the answers to other subnets leave by eth0, and the node drops them
            self.clients = [self.lan_client]
        return pod

    def bridge_pod(self):
        """A pod whose net1 is a port of the node's BRIDGE, and has no address."""
        return self._attach({"type": "bridge", "bridge": BRIDGE})

    def paused(self):
        return contextlib.nullcontext()

    def verify(self, check):
        self.verify_now(check, "after the start")


class NetclaimSite(Site):
    def __init__(self, procs, world):
        super().__init__(procs, world)
        self.node = LanNode(procs, procs.directory, world)
        self.network, self.uses = None, []

    def _attach(self, network):
        if not self.network:
            self.network = network
            self.node.start_networks(network)
        number = len(self.uses)
        self.uses.append(self.enter_context(pod_named(self.node, f"p{number}", f"lan-{number}")))
        return self.uses[-1].pod

    def attach_macvlan(self, routing, _lan):
        ipv6 = {"subnet": LAN_SUBNETS[1], "rangeStart": lan_addresses(0)[1]}
        network = NETWORK | {"ranges": [ipv6]}
        interface = {"forwarding": True} if self.is_for_routers else {}
        if routing == PREFERRED:
            network["gateway"], ipv6["gateway"] = ROUTER
            interface["defaultRoute"] = "Preferred"
        if interface:
            network["parameters"] = {"interface": interface}
        return self._attach(network)

    def bridge_pod(self):
        return self._attach({"name": "lan", "type": "bridge", "parent": BRIDGE})

    @contextlib.contextmanager
    def paused(self):
        """Delays what netclaim does after an attach, until a program has started."""
        self.node.statd.suspend()
        try:
            yield
        finally:
            self.node.statd.resume()

    def verify(self, check):
        self.verify_now(check, "after the start")
        self.restart()
        self.verify_now(check, "after a restart of the daemons")
        if "subnet" in self.network:
            self.change_routes()
        else:
            self.change_mtu()
        self.verify_now(check, "after a change of the network")
        assert kinds(self.node) == []

    def restart(self):
        self.node.restart(*self.node.daemons)
        self._report_sandboxes()

    def _report_sandboxes(self):
        """As nrihookd does after each start of statd."""
        for use in self.uses:
            use.attach()

    def _change(self, **fields):
        self.node.change_spec(networks=[self.network | fields])
        self._report_sandboxes()

    def _wait_for_pods(self, has_changed, what):
        wait_for(
            lambda: all(has_changed(use.pod) for use in self.uses),
            5,
            lambda: f"{self.node.statctl('status')}\n{what}",
        )
        self.node.wait_status_written()

    def _wait_for_routing(self, text):
        self._wait_for_pods(lambda pod: text in "".join(routing_of(pod)), f"{text} in the pods")

    def change_routes(self):
        """The network gets a route, and the node an address, as from kube-vip."""
        self._change(routes=[{"destination": NEW_SUBNET, "gateway": ROUTER[0]}])
        self._wait_for_routing(NEW_SUBNET)
        self.world.node.ip(f"address add {NEW_NODE_ADDRESS}/32 dev {UPLINK}")
        self._wait_for_routing(NEW_NODE_ADDRESS)

    def change_mtu(self):
        self._change(parameters={"interface": {"mtu": NEW_MTU}})
        self._wait_for_pods(lambda pod: NEW_MTU in mtus_of(pod), "the new MTU")


def mtus_of(pod):
    return [link["mtu"] for link in pod.links().values()]
