# SPDX-License-Identifier: Apache-2.0
"""A valid value for each parameter in the schema of `statctl schema`."""

import copy
import json

MAC, ADDRESS = "02:00:00:00:0f:01", "10.8.0.200/24"
# path -> a value that has an effect, where the schema does not tell one
VALUES = {
    "podIfName": "net1",
    "bond.mode": "broadcast",
    "bond.miimon": 50,
    "interface.name": "net1",
    "interface.hardwareAddr": MAC,
    "interface.mtu": 1400,
    "interface.type": "MACVLAN",
    "interface.ipvlan": {"mode": "L2"},
    "interface.vrf": {"name": "red"},
    "interface.addressing": "Unnumbered",
    "interface.addresses": [ADDRESS],
    "interface.addressPool": "red",
    "routes": [{"destination": "10.9.0.0/24", "scope": 253}],
    "rules": [{"source": "10.9.0.0/24", "table": 7}],
    "neighbors": [{"destination": "10.8.0.9", "hardwareAddr": MAC}],
    "interfaceSysctlIPv4": {"arp_filter": "1"},
    "interfaceSysctlIPv6": {"accept_dad": "0"},
    "neighborSysctlIPv4": {"retrans_time_ms": "500"},
    "neighborSysctlIPv6": {"retrans_time_ms": "500"},
    "vf.mac": MAC,
    "vf.guid": "02:00:00:00:00:00:0f:01",
    "ethtool.features": {"tso": False},
    "ethtool.privateFlags": {"legacy-rx": False},
    "ethtool.rings": {"rx": 256},
    "ethtool.channels": {"rx": 1},
    "ethtool.coalesce": {"rxUsecs": 1},
    "ethtool.pause": {"rx": True},
    "ethtool.fec": ["auto"],
    "ethtool.rss": {"equal": 1},
    "rxQueue.podEndpoint": {"port": 80},
    "ingress": [{"ports": [{"port": 80}]}],
    "egress": [{"ports": [{"port": 80}]}],
    "driver": "vfio-pci",
    "pool": "lan",
    "multusDefinitions": ["default/lan"],
    "ipv4Addr": ADDRESS,
    "ipv6Addr": "fd00:8::200/64",
}
# what a parameter needs beside it
BOND = {"podIfName": "bond0", "bond": {"mode": "active-backup"}}
NEEDS = {
    "bond.xmitHashPolicy": {"bond": {"mode": "balance-xor"}},
    "bond.lacpRate": {"bond": {"mode": "802.3ad"}},
    "bond.tlbDynamicLb": {"bond": {"mode": "balance-tlb"}},
    "vf.vlanProto": {"vlan": 7},
    "vf.qos": {"vlan": 7},
    "interface.sourceRouting": {"ipv4Addr": ADDRESS},
    "interface.sourceRoutingOnly": {"ipv4Addr": ADDRESS},
    "rdmaUmad": {"rdma": True},
}


def needs_of(path):
    return copy.deepcopy((BOND if path.startswith("bond.") else {}) | NEEDS.get(path, {}))


def parameters_of(schema):
    """Each path of the schema, with parameters that set it."""
    found = {}
    for outer, form in json.loads(schema)["definitions"]["parameters"]["properties"].items():
        for inner, leaf in form.get("properties", {"": form}).items():
            path = f"{outer}.{inner}".rstrip(".")
            if "const" in leaf:
                continue
            by_type = {"boolean": True, "integer": 100 if "delay" in path else 1}
            value = VALUES.get(path) or by_type.get(leaf.get("type")) or leaf["enum"][0]
            found[path] = needs_of(path)
            found[path][outer] = found[path].get(outer, {}) | {inner: value} if inner else value
    return found
