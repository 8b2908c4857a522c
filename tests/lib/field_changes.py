# SPDX-License-Identifier: Apache-2.0
"""Changes of a node's configuration, drawn from the schema that `statctl schema config` prints.

A path is a tuple of keys, in which EACH stands for an entry of a list. Booleans, enumerations and
numbers get their values from the schema. Texts and free objects get theirs from VALUES.
"""

import copy
import dataclasses
import functools
import json
import random
import subprocess

import netclaim as nc
from procs import BUILD

EACH = "[]"
MAC = "02:00:00:00:00:77"
# In a text, NET is the first three bytes of the scene's subnet. Its pods have NET.200 and up.
ADDRESSES = ["NET.1", "NET.200", "NET.201", "NET.209", "10.99.0.1", "fd00:77::1"]
SUBNETS = ["NET.0/24", "NET.0/25", "NET.200/30", "NET.0/23", "10.99.0.0/24", "fd00:77::/64"]
RANGES = ["NET.200", "NET.200-201", "NET.200-208", "NET.220-229", "NET.192/26"]
LINKS = ["missing0", "unplugged0", "small0", "spare0", "uplink0", "port0"]
NAMES = ["lan", "second", "renamed"]
HOST_LOCAL = [
    {"type": "host-local", "ranges": [[{"subnet": "NET.0/24", "rangeStart": "NET.220"}]]},
    {"type": "missing-plugin"},
]
WHEREABOUTS = {"type": "whereabouts", "range": "NET.0/24"}

# The end of a field's name -> values. The longest end that fits counts. Numbers get these values
# beside those of their bounds.
VALUES = {
    "address": ["NET.200/24", "NET.53/24"],
    "addresses": ["NET.53/24", "fd00:77::53/64"],
    "addressPool": NAMES,
    "addressPools": NAMES,
    "addressSpace": ["lab"],
    "allowedDrivers": ["vfio-pci"],
    "attributes": [{"rail": 1}, {"rail": "one"}],
    "bandwidth": ["1M", "10G"],
    "broadcast": ["NET.255"],
    "cidr": ["NET.0/24", "fd00:77::/64"],
    "clusterID": ["other"],
    "clusterSubnets": ["10.244.0.0/16", "NET.0/24"],
    "count": [1, 2, 3, 6, 16],
    "definitions": ["default/lan"],
    "destination": ["10.5.0.0/16", "0.0.0.0/0", "NET.0/24", "fd00:5::/64"],
    "deviceIDs": ["0x1018", "0xffff"],
    "deviceManagers": ["macvlan", "sr-iov", "dummy", "rxQueue"],
    "dnsServers": ["NET.1"],
    "driver": ["vfio-pci"],
    "driverName": ["other.example.com"],
    "drivers": ["mlx5_core", "vfio-pci"],
    "eswitchSriov": [{}],
    "except": ["NET.128/25"],
    "exclude": RANGES,
    "extendedResourceName": ["example.com/lan"],
    "features": [{"tx-checksum-ip-generic": False}, {"no-such-feature": True}],
    "fec": ["rs", "off"],
    "final": ["interface.mtu", "podIfName", "vlan"],
    "gateway": ADDRESSES,
    "gateways": ADDRESSES,
    "group": ["lan", "other"],
    "groups": ["lan", "other"],
    "guid": ["02:00:00:00:00:00:00:77"],
    "hardwareAddr": [MAC],
    "ifName": LINKS,
    "ifNames": ["missing0", "*0", "*"],
    "interface.name": ["lan0", "eth0"],
    "interfaceSysctlIPv4": [{"arp_ignore": "1"}, {"arp_ignor": "1"}, {"rp_filter": "on"}],
    "interfaceSysctlIPv6": [{"mtu": "1000"}, {"mtu": "1280"}, {"disable_ipv6": "1"}],
    "ipam": HOST_LOCAL,
    "ipv4Addr": ["NET.53/24"],
    "ipv6Addr": ["fd00:77::53/64"],
    "key": [":".join(["6d"] * 40)],
    "limits.parameters": ["interface.mtu", "podIfName", "vlan"],
    "mac": [MAC],
    "memlockLimit": ["unlimited", "64Mi"],
    "miimon": [100],
    "mode": ["private", "vepa", "passthru", "source", "l2"],
    "mtu": [576, 1280, 1501, 9000],
    "multusDefinitions": ["lan"],
    "name": NAMES,
    "namespaces": ["default", "team", "other"],
    "neighbors.destination": ["NET.77", "fd00:77::77"],
    "neighborSysctlIPv4": [{"ucast_solicit": "5"}, {"no_such": "1"}],
    "neighborSysctlIPv6": [{"ucast_solicit": "5"}, {"no_such": "1"}],
    "nics": LINKS,
    "nodeSelector": [{"zone": "a"}],
    "offer": ["virtualFunctions", "physicalFunctions", "infiniBandFunctions", "nics"],
    "parent": [*LINKS, "port0#0-1", "port0#6-7"],
    "parentIfName": LINKS,
    "parentIfNames": LINKS,
    "pciAddrs": ["0000:3b:02.0", "0000:3b:*", "0000:5e:*"],
    "peer": ["NET.54"],
    "pfNames": ["missing0", "port0#0", "port0#1-3", "port*"],
    "podIfName": ["lan0", "eth0", "lo"],
    "pool": NAMES,
    "port": [80],
    "privateFlags": [{"no-such-flag": True}],
    "range": RANGES,
    "rangeEnd": ["NET.200", "NET.201", "NET.229"],
    "rangeStart": ["NET.201", "NET.209", "NET.100"],
    "replacesResource": ["example.com/lan"],
    "resourceName": ["example.com/lan"],
    "routes.source": ADDRESSES,
    "rules.source": SUBNETS,
    "sourceMACs": [MAC],
    "statefulSet": ["default/web", "default/db"],
    "subnet": SUBNETS,
    "subnets": SUBNETS,
    "sysBusPCIDevPath": ["/missing/sys"],
    "table": [9],
    "vendorIDs": ["0x15b3", "0xffff"],
    "vfCount": [1, 2, 6, 16],
    "vfPool": ["common"],
    "vlan": [20, 21],
    "vlans": ["0", "20", "100-199"],
    "withoutPart": ["NET.0/24", "10.99.0.0/24"],
}

# The end of a field's name -> fields that may have to stand beside it. None removes a field.
BESIDE = {
    "address": {"range": None},
    "addressPool": {"subnet": None, "range": None, "gateway": None},
    "attach": {"resourceName": "example.com/lan"},
    "bandwidth": {"shared": True},
    "dhcp": {"subnet": None, "range": None, "ranges": None},
    "endPort": {"port": 1},
    "gateways": {"gateway": None},
    "headerSplitThreshold": {"headerSplit": True},
    "ipam": {"subnet": None, "range": None, "ranges": None},
    "mask": {"mark": 1, "table": 9},
    "multusContract": {"attach": "multus", "resourceName": "example.com/lan"},
    "neighbors.destination": {"hardwareAddr": MAC},
    "onLink": {"gateway": "10.99.0.1"},
    "reconcilerDisabled": {"subnet": None, "range": None, "ranges": None, "ipam": WHEREABOUTS},
    "sourceMACs": {"mode": "source"},
    "subnet": {"range": None, "rangeStart": None, "rangeEnd": None, "gateway": None},
}


@dataclasses.dataclass
class Change:
    name: str
    scene: str
    spec: dict  # afterwards
    n_refused: int = 0  # of the values that were drawn before this one


def config_of(spec):
    return nc.config({}, []) | {"spec": spec}


def refusal_of(spec):
    """What `statctl check` says against it, or None."""
    argv, text = [BUILD / "statctl", "check", "-"], json.dumps(config_of(spec))
    done = subprocess.run(argv, input=text, capture_output=True, text=True, check=False)
    assert done.returncode in (0, 1), done
    return done.stdout + done.stderr if done.returncode else None


@functools.cache
def spec_schema():
    printed = subprocess.check_output([BUILD / "statctl", "schema", "config"])
    return json.loads(printed)["properties"]["spec"]


def forms_of(schema):
    return schema.get("anyOf", [schema])


def fields(schema=None, path=()):
    """Yields the path and the schema of each field that has no fields of its own."""
    plain = []
    for form in forms_of(schema or spec_schema()):
        if "properties" in form:
            for key, member in form["properties"].items():
                yield from fields(member, (*path, key))
        elif form.get("type") == "array":
            yield from fields(form["items"], (*path, EACH))
        else:
            plain.append(form)
    if plain:
        yield path, plain[0]


def name_of(path):
    return ".".join(key for key in path if isinstance(key, str) and key != EACH)


def entry_of(table, path, default):
    ends = [end for end in table if f".{name_of(path)}".endswith(f".{end}")]
    return table[max(ends, key=len)] if ends else default


def values_of(path, schema):
    if "const" in schema:
        return [schema["const"]]
    if "enum" in schema:
        return schema["enum"]
    if schema.get("type") == "boolean":
        return [True, False]
    listed = entry_of(VALUES, path, [])
    if schema.get("type") == "integer":
        low, high = schema.get("minimum", 0), schema.get("maximum", 65535)
        return [n for n in dict.fromkeys([*listed, low, low + 1, high]) if low <= n <= high]
    assert listed, f"no value for {name_of(path)}: add some to VALUES in {__file__}"
    return listed


def put(holder, schema, path, value, beside, chance, at=()):
    """Returns holder with the value at path. What is missing on the way is made."""
    if not path:
        return value
    key, *rest = path
    at = (*at, key)
    if not isinstance(key, str) or key == EACH:
        entries = list(holder or [None])
        index = chance.randrange(len(entries)) if key == EACH else key
        entries[index] = put(entries[index], schema["items"], rest, value, beside, chance, at)
        return entries
    schema = next(form for form in forms_of(schema) if "properties" in form)
    members = dict(holder) if isinstance(holder, dict) else {}
    for name in schema.get("required", ()):
        if name not in members:
            needed, form = next(fields(schema["properties"][name], (name,)))
            first = values_of((*at[:-1], *needed), form)[0]
            members = put(members, schema | {"required": ()}, needed, first, {}, chance, at[:-1])
    members |= beside.get(name_of(at), {})
    members[key] = put(members.get(key), schema["properties"][key], rest, value, beside, chance, at)
    return {name: member for name, member in members.items() if member is not None}


def surroundings(path):
    """For put(): nothing, and then what BESIDE has for the field and the objects around it."""
    found = {name_of(path[:n]): entry_of(BESIDE, path[:n], {}) for n in range(1, len(path) + 1)}
    return [{}, found] if any(found.values()) else [{}]


def with_subnet(value, scene):
    return json.loads(json.dumps(value).replace("NET", scene.net))


def draw(path, schema, scenes, label, chance):
    """A change of this field that `check` accepts. Without one, the texts of the refusals."""
    refusals = []
    options = [(scene, value) for scene in scenes for value in values_of(path, schema)]
    chance.shuffle(options)
    # to write a default changes nothing, and most booleans are false by default
    options.sort(key=lambda option: option[1] is False and chance.random() < 0.7)
    for scene, value in options:
        for beside in surroundings(path):
            spec = with_subnet(put(scene.spec, spec_schema(), path, value, beside, chance), scene)
            if spec == scene.spec:
                continue
            if refusal := refusal_of(spec):
                refusals.append(refusal)
                continue
            name = f"{label}={json.dumps(with_subnet(value, scene))}"
            return Change(name, scene.name, spec, len(refusals))
    return refusals


def places(value, path=()):
    """Yields the path of all that a configuration has, with the numbers of its lists' entries."""
    if isinstance(value, (dict, list)):
        for key, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield (*path, key)
            yield from places(member, (*path, key))


def removal(path, scene, label, _chance):
    spec = copy.deepcopy(scene.spec)
    del functools.reduce(lambda holder, key: holder[key], path[:-1], spec)[path[-1]]
    refusal = refusal_of(spec)
    return [refusal] if refusal else Change(label, scene.name, spec)


def scenes_for(path, scenes):
    """Those whose pods use the section of this field; all for a section that none has."""
    section = path[: 2 if path[0] == "deviceManagerConfigs" else 1]
    return [scene for scene in scenes if section in places(scene.spec)] or scenes


class Draws:
    """What can be drawn, by label. A draw depends only on the seed and its label, so a new field
    leaves the other cases as they are."""

    def __init__(self, scenes, seed):
        self.seed = seed
        schemas = dict(fields())
        self.of_fields = {
            name_of(path): functools.partial(draw, path, schema, scenes_for(path, scenes))
            for path, schema in schemas.items()
        }
        self.of_scenes = {}  # what the running pods depend on gets another value, or is removed
        for scene in scenes:
            for path in places(scene.spec):
                label = f"{scene.name}:{'.'.join(map(str, path))}"
                self.of_scenes[f"{label} removed"] = functools.partial(removal, path, scene)
                general = tuple(key if isinstance(key, str) else EACH for key in path)
                if general in schemas:
                    self.of_scenes[label] = functools.partial(draw, path, schemas[general], [scene])

    def shuffled(self, labels):
        return sorted(labels, key=lambda label: random.Random(f"{self.seed} {label} at").random())

    def change(self, label):
        """A Change, or the refusals of `check`."""
        make = self.of_fields.get(label) or self.of_scenes[label]
        return make(label, random.Random(f"{self.seed} {label}"))
