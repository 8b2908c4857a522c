# SPDX-License-Identifier: Apache-2.0
"""Chooses the events of a twin walk. They depend on the seed alone, not on what netclaim does.

Any combination of the values here is valid, so a new pod must start whenever its parents allow it.
"""

import itertools

from twin_parents import DEFAULT_MTU, SEGMENTS
from twin_scene import MANAGERS, MAX_PODS, set_field
from world import POD_NETWORK_KINDS, POD_NETWORKS, SERVICES

COMPARE = {"do": "compare"}
FAR, FAR6 = "172.30.0.0/16", "fd00:30::/48"  # behind the routers
WIDE = "10.0.0.0/8"  # covers the pods and Services of the cluster
TABLE = 100
METHODS = ("device.attach", "netns.apply")
CLUSTER_SUBNETS = ([POD_NETWORKS[0]], [*POD_NETWORKS, *SERVICES], [SERVICES[0]])


def peers(*subnets):
    return [{"ipBlock": {"cidr": subnet}} for subnet in subnets]


FILTERS = {
    direction: [
        [],
        [{"ports": [{"port": 80}, {"protocol": "UDP", "port": 81}]}],
        [{field: peers("192.0.2.0/29", "10.8.0.0/29", "2001:db8:1::/64")}],
        [{field: peers("192.0.2.8/29", "fd00:8::/64"), "ports": [{"port": 81}]}],
    ]
    for direction, field in (("ingress", "from"), ("egress", "to"))
}
# The values of parameters that fit any network.
PARAMETERS = FILTERS | {
    "interface.mtu": [1300, 1450],
    "interface.txQueueLen": [0, 77, 2000],
    "interface.promiscuous": [True, False],
    "interface.defaultRoute": ["Preferred", "Fallback", "None"],
    "interface.sourceRouting": [True, True, False],
    "interface.stableMAC": [True, False],
    "interfaceSysctlIPv4": [{"arp_ignore": "1"}, {"rp_filter": "2", "arp_notify": "0"}],
    "interfaceSysctlIPv6": [{"accept_ra": "0"}, {"accept_ra": "2", "hop_limit": "32"}],
    "neighborSysctlIPv4": [{"base_reachable_time_ms": "20000"}, {"ucast_solicit": "5"}],
    "rules": [
        [{"destination": FAR, "table": TABLE}],
        [{"destination": WIDE, "table": TABLE}, {"mark": 1, "table": TABLE + 1}],
        [{"mark": 1, "table": TABLE + 1}, {"destination": WIDE, "table": TABLE}],
        [{"priority": 100, "incoming": True, "table": TABLE}, {"destination": "172.31.0.0/16"}],
        [{"destination": FAR6, "table": TABLE}],
    ],
}


def routes_of(segment, has_ipv6):
    first, second = segment.ipv4(1), segment.ipv4(3)
    routes = [
        [{"destination": FAR}],
        [{"destination": FAR, "gateway": first}],
        [{"destination": FAR, "gateway": second, "metric": 50, "mtu": 1280}],
        [{"destination": WIDE, "gateway": first}, {"destination": FAR, "gateway": second}],
        [{"destination": "0.0.0.0/0", "gateway": first}],
        [{"destination": "0.0.0.0/0", "gateway": second, "table": TABLE}],
    ]
    if has_ipv6:
        routes += [[{"destination": to, "gateway": segment.ipv6(1)}] for to in (FAR6, "::/0")]
    return routes


def parameters_of(segment, has_ipv6):
    """The values of all parameters for devices on this segment."""
    neighbors = [
        [{"destination": segment.ipv4(77), "hardwareAddr": "02:00:00:00:77:01"}],
        [
            {"destination": segment.ipv4(77), "hardwareAddr": "02:00:00:00:77:02"},
            {"destination": segment.ipv4(78), "proxy": True},
        ],
    ]
    if has_ipv6:
        neighbors += [[{"destination": segment.ipv6(77), "hardwareAddr": "02:00:00:00:77:03"}]]
    return PARAMETERS | {"routes": routes_of(segment, has_ipv6), "neighbors": neighbors}


def fields_of(network, kind):
    """The values of all fields of a network that the walk changes."""
    segment, has_ipv6 = SEGMENTS[network["name"]], "ranges" in network
    fields = FILTERS | {"antiSpoofing": [True, True, False], "routes": routes_of(segment, has_ipv6)}
    if kind == "macvlan":
        fields["hostAccess"] = fields["shared"] = [True, True, False]
    if "subnet" in network:
        fields["gateway"] = [segment.ipv4(1), segment.ipv4(3)]
        fields["range"] = [f"{segment.ipv4(n)}-{segment.ipv4(n + 19)}" for n in (200, 220)]
    return fields


def value_of(fields, path):
    name, _, rest = path.partition(".")
    return value_of(fields.get(name, {}), rest) if rest else fields.get(name)


def choose_network(random, segment, kind):
    selectors = [segment.mac, f"{segment.stem}?"]
    if kind == "macvlan" and segment.network == "lan":
        selectors.append(None)  # the interface of the default route
    network = {"parent": selector} if (selector := random.choice(selectors)) else {}
    source = random.choice(["dhcp", "IPv4", "both families"])
    if source == "dhcp":
        return network | {"dhcp": True}
    network |= {"subnet": segment.ipv4("0/24"), "range": f"{segment.ipv4(200)}-{segment.ipv4(219)}"}
    if source == "both families":
        ends = {"rangeStart": segment.ipv6(200), "rangeEnd": segment.ipv6(240)}
        network["ranges"] = [{"subnet": segment.ipv6("/64"), "gateway": segment.ipv6(1)} | ends]
    return network


def choose_setup(random, kind):
    """The first line of a walk."""
    networks = {name: choose_network(random, segment, kind) for name, segment in SEGMENTS.items()}
    setup = {"pods": kind, "podNetwork": random.choice(POD_NETWORK_KINDS), "networks": networks}
    return setup | {"renews": any(network.get("dhcp") for network in networks.values())}


class Chooser:
    """Each story is a generator of a few events. The scene has done one before the next is made."""

    def __init__(self, random, scene):
        self.random, self.scene = random, scene
        self.pod_names = (f"p{number}" for number in itertools.count(1))

    def events(self):
        """Without an end."""
        for network in SEGMENTS:
            for _ in range(self.random.randrange(4)):
                yield self.change_of(network)
        while True:
            stories, weights = zip(*self.stories(), strict=True)
            yield from self.random.choices(stories, weights)[0]()
            if self.random.random() < 0.75:
                yield COMPARE

    def stories(self):
        pods = self.scene.pods
        obstacles = not all(map(self.scene.can_start, pods.values()))
        if not pods:
            return [(self.start, 3), (self.mend, 1)]
        return [
            (self.start, 4 * (len(pods) < MAX_PODS)),
            (self.end, 1),
            (self.configure, 14),
            (self.configure_cluster, 1.5),
            (self.addresses, 5),
            (self.leases, 4 * self.scene.renews),
            (self.carrier, 3),
            (self.mtu, 2),
            (self.rename, 2),
            (self.exchange, 1),
            (self.replug, 6),
            (self.restart, 2),
            (self.while_away, 2),
            (self.mend, 40 * obstacles),
        ]

    # --- parts of events

    def network(self):
        """Mostly one that a pod uses."""
        used = [name for pod in self.scene.pods.values() for name in pod.networks]
        return self.random.choice([*used * 4, *SEGMENTS])

    def daemon(self):
        names = list(self.scene.node.daemons)
        return self.random.choice([*names, "statd", MANAGERS[self.scene.kind]])

    def change_of(self, name):
        """Sets, changes or removes up to three fields. A field that is set is chosen more often."""
        network = self.scene.networks[name]
        own = fields_of(network, self.scene.kind)
        parameters = parameters_of(SEGMENTS[name], "ranges" in network)
        values = own | {f"parameters.{path}": each for path, each in parameters.items()}
        present = {path: value_of(network, path) for path in values}
        removable = {path for path in values if present[path] is not None} - {"range"}
        weights = [(1 + (path in own)) * (1 + 2 * (path in removable)) for path in values]
        fields = {}
        for path in self.random.choices(list(values), weights, k=self.random.randint(1, 3)):
            others = [value for value in values[path] if value != present[path]]
            removes = path in removable and self.random.random() < 0.5
            fields[path] = None if removes else self.random.choice(others)
        return {"do": "configure", "network": name, "fields": fields}

    def interrupted(self, event, chance, parent):
        """The event, which with this chance is interrupted at one of the messages that follow."""
        random = self.random
        if random.random() >= chance:
            return event
        unplug, plug = ({"do": verb, "parent": parent} for verb in ("unplug", "plug"))
        kill = {"do": "kill", "daemon": self.daemon()}
        by = random.choice(
            [[unplug, plug], [unplug, plug], [unplug], [kill], [kill], [kill, unplug]]
        )
        if random.random() < 0.5:
            where = {"at": random.randint(1, 16)}
        else:
            where = {"at": random.randint(1, 2), "method": random.choice(METHODS)}
        return event | {"interrupt": where | {"by": by}}

    def new_addresses(self, name):
        """The node gains or loses one or two: its usual ones, second ones, and virtual ones."""
        segment, number = SEGMENTS[name], list(SEGMENTS).index(name)
        possible = [*segment.usual_addresses, segment.ipv4("41/24"), segment.ipv6("41/64")]
        possible += [segment.ipv4("40/32"), segment.ipv6("40/128"), f"172.30.0.{5 + number}/32"]
        changed = self.random.sample(possible, self.random.randint(1, 2))
        present = self.scene.parents[name].addresses
        addresses = [each for each in possible if (each in present) != (each in changed)]
        return {"do": "addresses", "parent": name, "addresses": addresses}

    def new_name(self, name):
        present = self.scene.parents[name].name
        digit = self.random.choice([digit for digit in "012" if digit != present[-1]])
        return {"do": "rename", "parent": name, "name": present[:-1] + digit}

    # --- stories

    def start(self):
        networks = self.random.choice(
            [["lan"], ["lan"], ["store"], ["lan", "store"], ["store", "lan"], ["lan", "lan"]]
        )
        values, parameters = PARAMETERS, {}
        if len(set(networks)) == 1:
            has_ipv6 = "ranges" in self.scene.networks[networks[0]]
            values = parameters_of(SEGMENTS[networks[0]], has_ipv6)
        for path in self.random.sample(list(values), self.random.choice([0, 0, 1, 2, 3])):
            set_field(parameters, path, self.random.choice(values[path]))
        if "neighbors" in parameters:  # only a network may make its pods a proxy
            parameters["neighbors"] = [n for n in parameters["neighbors"] if "proxy" not in n]
        event = {"do": "start", "pod": next(self.pod_names), "networks": networks}
        if len(networks) > 1 and self.random.random() < 0.6:
            event["claims"] = "each"
        yield event | ({"parameters": parameters} if parameters else {})

    def end(self):
        yield {"do": "end", "pod": self.random.choice(list(self.scene.pods))}

    def configure(self):
        name = self.network()
        yield self.interrupted(self.change_of(name), 0.15, name)

    def configure_cluster(self):
        subnets = self.random.choice([*CLUSTER_SUBNETS, None])
        yield {"do": "configure", "fields": {"clusterSubnets": subnets}}

    def addresses(self):
        name = self.network()
        yield self.interrupted(self.new_addresses(name), 0.15, name)

    def leases(self):
        yield {"do": "leases"}

    def carrier(self):
        """Something else may change while the cable is out."""
        name = self.network()
        yield {"do": "carrier", "parent": name, "present": False}
        yield from self.random.choice([self.configure, self.leases, self.restart, list])()
        yield self.interrupted({"do": "carrier", "parent": name, "present": True}, 0.15, name)

    def mtu(self):
        name = self.network()
        others = [mtu for mtu in (1400, DEFAULT_MTU, 9000) if mtu != self.scene.parents[name].mtu]
        yield {"do": "mtu", "parent": name, "mtu": self.random.choice(others)}

    def rename(self):
        yield self.new_name(self.network())

    def exchange(self):
        """Half of the time as after a reload of the driver: both come back with the other name."""
        names = list(SEGMENTS) if self.random.random() < 0.5 else []
        yield from ({"do": "unplug", "parent": name} for name in names)
        yield {"do": "exchange"}
        self.random.shuffle(names)
        yield from ({"do": "plug", "parent": name} for name in names)

    def replug(self):
        """Something else may change while the parent is away, or its addresses may come late."""
        name = self.network()
        yield {"do": "unplug", "parent": name}
        if self.random.random() < 0.5:
            yield COMPARE
        if self.random.random() < 0.4:
            yield self.random.choice([self.change_of, self.new_name, self.new_addresses])(name)
        late = self.scene.parents[name].addresses if self.random.random() < 0.25 else None
        if late:
            yield {"do": "addresses", "parent": name, "addresses": []}
        yield self.interrupted({"do": "plug", "parent": name}, 0.65, name)
        if late:
            yield COMPARE
            yield {"do": "addresses", "parent": name, "addresses": late}

    def restart(self):
        everything = self.random.random() < 0.25
        daemons = list(self.scene.node.daemons) if everything else [self.daemon()]
        yield {"do": "restart", "daemons": daemons, "how": self.random.choice(["stop", "kill"])}

    def while_away(self):
        yield {"do": "kill", "daemon": self.daemon()}
        stories = [self.addresses, self.leases, self.mtu, self.rename, self.exchange, self.replug]
        for event in self.random.choice(stories)():
            if event is not COMPARE:
                yield {key: value for key, value in event.items() if key != "interrupt"}

    def mend(self):
        """Removes what keeps new pods from starting."""
        if any(map(self.scene.is_misplaced, SEGMENTS)):
            yield {"do": "exchange"}
        for name, parent in self.scene.parents.items():
            if parent.mtu < DEFAULT_MTU:
                yield {"do": "mtu", "parent": name, "mtu": DEFAULT_MTU}
            if not parent.is_plugged:
                yield self.interrupted({"do": "plug", "parent": name}, 0.3, name)
