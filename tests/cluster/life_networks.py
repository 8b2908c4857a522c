# SPDX-License-Identifier: Apache-2.0
"""The networks of the walk over a cluster's life, and the mistakes that an administrator makes."""

from typing import NamedTuple

from life_wire import OF_NODES, SEGMENT_OF

# The name says which kind a network is. The others have an ordinary range.
FIXED, STATEFUL, PROBED = "dns", "db", "iot"
NAMES = ("lan", "store", PROBED, FIXED, STATEFUL)
OF_TEAMS = ("store", PROBED, FIXED)  # each is a Network; the others are in the ClusterConfig
NEW = "typo"  # the network of the mistake "new network"
REPLICAS = 3
LINKS = ("eth0", "eth1", "eth2")  # of every node
RARE_LINK = "eth3"  # of one node

# `statctl check` finds the first three. Only a node finds the others.
MISTAKES = ("new network", "range", "mode", "missing parent", "rare parent")


class Network(NamedTuple):
    parent: str
    subnet: str  # the first three bytes
    first: int
    last: int

    @property
    def segment(self):
        return SEGMENT_OF[self.parent]

    def addresses(self):
        return {f"{self.subnet}.{n}" for n in range(self.first, self.last + 1)}


def addresses_for(pod, network):
    """Those that this pod may get."""
    if pod.network == STATEFUL:
        return {f"{network.subnet}.{network.first + int(pod.name.rpartition('-')[2])}"}
    return network.addresses()


def is_probed(name, network):
    return name in (PROBED, STATEFUL) or network.subnet == OF_NODES


def entry_of(name, network, namespace, range_in=None):
    """As a user writes it. range_in: another subnet for the addresses, which is a mistake."""
    subnet = f"{network.subnet}.0/24"
    first, last = (f"{range_in or network.subnet}.{n}" for n in (network.first, network.last))
    entry = {"name": name, "count": 24}
    if network.parent != "eth0":
        entry["parent"] = network.parent
    if name == PROBED:
        entry["conflictDetection"] = True
    if name == STATEFUL:
        ends = {"rangeStart": first, "rangeEnd": last}
        return entry | {"ranges": [{"subnet": subnet, "statefulSet": f"{namespace}/{name}"} | ends]}
    addresses = {"address": first} if name == FIXED else {"range": f"{first}-{last}"}
    return entry | {"subnet": subnet} | addresses


def entries_of(networks, namespace, mistakes):
    """The entry of each network, by its name. mistakes has one of MISTAKES for some names."""
    entries = {name: entry_of(name, network, namespace) for name, network in networks.items()}
    for name, mistake in mistakes.items():
        if mistake == "new network":
            entries[NEW] = entry_of(NEW, Network("eth0", "10.40.0", 10, 20), namespace, "10.41.0")
        elif mistake == "range":
            entries[name] = entry_of(name, networks[name], namespace, "10.41.0")
        elif mistake == "mode":
            entries[name]["mode"] = "misspelt"
        else:
            entries[name]["parent"] = {"missing parent": "eth9", "rare parent": RARE_LINK}[mistake]
    return entries
