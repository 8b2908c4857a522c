# SPDX-License-Identifier: Apache-2.0
"""Networks that work, however odd they look to a probe. Each has a LAN of a WatchedNode."""

import time

import workloads
from containers import Container
from lan_node import addresses_of
from nsfd import Netns
from procs import wait_for
from watched_node import HOST, LINK, NODE, ROUTER, Case, answers, mac_of
from world import OUTSIDE, add_guest, configure, source_seen


class Healthy(Case):
    """A macvlan with an address of a range, and a router."""

    pods = 1

    def on_start(self):
        """What the pods do at once, before netclaim has inspected them."""

    def on_running(self):
        """What happens once, after that."""

    def disturb(self):
        """What happens again and again."""

    def check(self):
        """With packets."""
        self.lan.wait_works()

    def wait_answer(self, namespace, address):
        what = f"an answer of {address} in {self.lan.name}"
        wait_for(lambda: answers(namespace, address), 20, what)

    def container(self, namespace):
        self.node.containers.append(Container(self.node.procs, namespace))
        return self.node.containers[-1]


# --- types of devices


class Macvlan(Healthy):
    pass


class Ipvlan(Healthy):
    fields = {"type": "ipvlan"}
    pods = 2  # with one MAC address


class Vlan(Healthy):
    def build(self):
        lan = self.lan
        lan.network["vlan"], lan.has_node_address = 7, False
        lan.plug_node()
        configure(
            self.peer,
            f"link set {lan.port} nomaster",
            f"link add link {lan.port} name tagged up master {lan.switch} type vlan id 7",
        )
        lan.add_router()


class BridgePort(Healthy):
    def build(self):
        lan = self.lan
        bridge, lan.has_node_address = f"br{lan.number}", False
        lan.network |= {"type": "bridge", "parent": bridge}
        super().build()
        configure(
            self.node.host,
            f"link add {bridge} up type bridge",
            f"link set {lan.parent} master {bridge}",
            f"address add {lan.address(NODE)}/24 dev {bridge}",
            f"link show {bridge}",
        )


class Vf(Healthy):
    def build(self):
        lan = self.lan
        (function,) = self.node.simulate().add("ice", lan.parent, 1).functions
        lan.network |= {"type": "sriov", "count": 1, "vlan": lan.number}
        lan.claims = [(function.device, None)]
        lan.add_router()


class Nic(Healthy):
    def build(self):
        lan = self.lan
        nic = self.node.simulate().add("ice", lan.parent)
        self.node.tree.set(nic.address, sriov_totalvfs=None, sriov_numvfs=None)
        nic.wanted_bridge = lambda: lan.switch
        nic.connect()
        self.node.host.ip(f"link set {lan.parent} down")
        lan.network["type"] = "nic"
        lan.leave_out("count")
        lan.claims = [(nic.device, None)]
        lan.add_router()


class Bond(Healthy):
    def build(self):
        workloads.load_module("bonding", "max_bonds=0")
        lan, simulation = self.lan, self.node.simulate()
        functions = [simulation.add("ice", f"member{n}", 1).functions[0] for n in (0, 1)]
        lan.network |= {"type": "sriov", "parent": "member*", "count": 1, "vlan": lan.number}
        bond = {"podIfName": "net1", "bond": {"mode": "active-backup"}}
        lan.claims = [([function.device for function in functions], bond)]
        lan.add_router()
        self.active = 0

    def disturb(self):
        self.active = 1 - self.active
        self.lan.uses[0].pod.ip(f"link set net1 type bond active_slave net1_{self.active}")


# --- sources of addresses, and other fields


class Dhcp(Healthy):
    def build(self):
        super().build()
        self.lan.use_dhcp("--dhcp-option=58,3")


class Slaac(Healthy):
    fields = {"routerAdvertisements": True}

    def build(self):
        super().build()
        prefix = f"--dhcp-range={self.lan.address(0, 1)},ra-only"
        self.lan.serve("--enable-ra", prefix, f"--ra-param={LINK},4,600")

    def advertised(self):
        return [address for address in addresses_of(self.lan.uses[0].pod) if ":" in address]

    def on_running(self):
        wait_for(self.advertised, 30, "an advertisement")

    def check(self):
        self.wait_answer(self.lan.router, *self.advertised())


class OnlySlaac(Slaac):
    fields = {}

    def build(self):
        super().build()
        self.lan.leave_out("subnet", "range", "gateway")


class DualStack(Healthy):
    fields = {"parameters": {"interface": {"defaultRoute": "Preferred"}}}

    def build(self):
        super().build()
        self.lan.use_ipv6()

    def check(self):
        self.lan.wait_works(0)
        self.lan.wait_works(1)


class Filtered(DualStack):
    """The pod may send nothing by itself, and only the client behind the router may reach it."""

    CLIENTS = [{"ipBlock": {"cidr": cidr}} for cidr in (f"{OUTSIDE[0]}/32", f"{OUTSIDE[1]}/128")]
    fields = {"ingress": [{"from": CLIENTS}], "egress": [], "antiSpoofing": True}


# --- routers


class RouterThatNeverAnswers(Healthy):
    def build(self):
        self.lan.plug_node()

    def check(self):
        self.wait_answer(self.lan.host, self.lan.uses[0].addresses[0])


class NoRouter(RouterThatNeverAnswers):
    def build(self):
        super().build()
        self.lan.leave_out("gateway")


class RouterThatIgnoresPings(DualStack):
    def build(self):
        super().build()
        ignore = "net.ipv4.icmp_echo_ignore_all=1", "net.ipv6.icmp.echo_ignore_all=1"
        self.lan.router.run("sysctl", "-w", *ignore)

    def on_running(self):
        assert not answers(self.lan.uses[0].pod, self.lan.address(ROUTER))


class Loss(DualStack):
    """5% of the frames, in each direction."""

    def on_running(self):
        drop = f'device "{self.lan.port}" priority 0; numgen random mod 100 < 5 drop;'
        chains = (f"chain to_{h} {{ type filter hook {h} {drop} }};" for h in ("ingress", "egress"))
        self.peer.run("nft", f"table netdev loss {{ {' '.join(chains)} }}")


class Failover(Healthy):
    """A second router takes over the first one's IP and MAC addresses."""

    SILENCE_SECONDS = 3.6  # as with the defaults of VRRP: RFC 9568, 6.1
    shares_mac = True

    def build(self):
        super().build()
        self.standby = self.lan.router
        self.peer.ip(f"link set {self.standby.port} nomaster")
        self.lan.add_router(mac=mac_of(self.standby, LINK) if self.shares_mac else None)

    def disturb(self):
        lan = self.lan
        self.peer.ip(f"link set {lan.router.port} nomaster")
        time.sleep(self.SILENCE_SECONDS)
        lan.router, self.standby = self.standby, lan.router
        self.peer.ip(f"link set {lan.router.port} master {lan.switch}")
        lan.router.run("/bin/busybox", "arping", "-U", "-c1", "-I", LINK, lan.address(ROUTER))


class FailoverToAnotherMac(Failover):
    shares_mac = False


# --- programs in the pod


class Keepalived(Healthy):
    """The virtual address moves between two pods."""

    CONFIG = """
    vrrp_instance web {{
        version 3
        interface {link}
        virtual_router_id 51
        advert_int 0.5
        {more}
        virtual_ipaddress {{
            {address}/24
        }}
    }}
    """
    COMMAND = "keepalived --dont-fork --log-console --no-syslog --vrrp --use-file /run/config"
    pods = 2
    more = ""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.lan.has_net_admin = True

    def members(self):
        return [(use.pod, "net1") for use in self.lan.uses]

    def on_start(self):
        self.address, self.containers = self.lan.address(99), []
        for namespace, link in self.members():
            self.containers.append(self.container(namespace))
            config = self.CONFIG.format(link=link, more=self.more, address=self.address)
            self.containers[-1].write("config", config)
        self.programs = [self.containers[0].start(self.COMMAND, "Entering MASTER STATE")]
        self.programs.append(self.containers[1].start(self.COMMAND, "Entering BACKUP STATE"))

    def disturb(self):
        self.programs.pop(0).stop()
        self.programs[0].wait_log("Entering MASTER STATE", 10)
        self.containers.reverse()
        self.programs.append(self.containers[1].start(self.COMMAND, "Entering BACKUP STATE"))

    def check(self):
        super().check()
        self.wait_answer(self.lan.router, self.address)


class KeepalivedWithVmac(Keepalived):
    """The other member is a host: two macvlans of one parent cannot have the same MAC address."""

    pods = 1
    more = "use_vmac"

    def members(self):
        return [*super().members(), (self.lan.host, LINK)]


class Vpn(DualStack):
    """wg-quick sends all IPv4 traffic of the pod to the router, through a tunnel."""

    NEAR, FAR, WEB_SITE = "10.66.0.2", "10.66.0.1", "203.0.113.5"

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.lan.has_net_admin = True

    def on_start(self):
        router = self.lan.router
        router.ip(f"address add {self.WEB_SITE} dev lo")
        ends = self.container(router), self.container(self.lan.uses[0].pod)
        keys = [end.run("sh", "-c", "umask 77; wg genkey | tee key | wg pubkey") for end in ends]
        interfaces = f"Address = {self.FAR}/24\nListenPort = 51820", f"Address = {self.NEAR}/32"
        peers = f"{self.NEAR}/32", f"0.0.0.0/0\nEndpoint = {OUTSIDE[0]}:51820"
        for end, interface, key, peer in zip(ends, interfaces, keys[::-1], peers, strict=True):
            own = f"[Interface]\nPrivateKey = {(end.directory / 'key').read_text()}{interface}\n"
            config = end.write("wg0.conf", f"{own}[Peer]\nPublicKey = {key}AllowedIPs = {peer}\n")
            end.run(f"wg-quick up {config}")

    def check(self):
        (use,) = self.lan.uses
        assert source_seen(use.pod, self.lan.router, self.WEB_SITE, seconds=20) == self.NEAR
        self.wait_answer(self.lan.host, use.addresses[0])


class Guest(BridgePort):
    """As with KubeVirt, a guest takes over the pod's address when the pod starts."""

    def on_start(self):
        self.guest = self.node.world.enter_context(Netns())
        (use,) = self.lan.uses
        add_guest(use.pod, self.guest, f"{use.addresses[0]}/24")

    def check(self):
        (use,) = self.lan.uses
        seen = source_seen(self.guest, self.lan.host, self.lan.address(HOST), seconds=20)
        assert seen == use.addresses[0] and f"{seen}/" not in use.pod.ip("address show")


class LateGuest(Guest):
    """It starts in a running pod, and net1 keeps its name."""

    def on_start(self):
        pass

    def on_running(self):
        self.guest = self.node.world.enter_context(Netns())
        (use,) = self.lan.uses
        configure(
            use.pod,
            "link add guests up type bridge",
            f"link add tap1 up master guests type veth peer name {LINK} netns {self.guest.path}",
            "link set net1 master guests",
            "address flush dev net1",
        )
        configure(
            self.guest, f"address add {use.addresses[0]}/24 dev {LINK}", f"link set {LINK} up"
        )
