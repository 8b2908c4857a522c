# SPDX-License-Identifier: Apache-2.0
"""Random limits, classes and claims in every spelling, and whether what a node has made of a claim
is within its limits."""

import ipaddress
import json
import subprocess

import netclaim as nc
from procs import BUILD

V1 = "resource.k8s.io/v1"
VF_CONFIG = {"apiVersion": "sriovnetwork.k8snetworkplumbingwg.io/v1alpha1", "kind": "VfConfig"}
NAMESPACES = "team-a", "team-b", "team-c"
ADDRESS_POOLS = [
    {"name": name, "ranges": [{"subnet": f"10.{number}.0.0/16"}]}
    for name, number in (("red", 100), ("blue", 200))
]
SUBNETS = "10.1.0.0/16", "10.2.0.0/24", "fd00:1::/32"
IPV4, IPV6 = ("10.1.0.5/24", "10.2.0.5/16", "10.2.1.5/16"), ("fd00:1::5/64", "fd00:2::5/64")
MACS = "02:00:00:00:00:01", "02-00-00-00-00-02"

# Each setting: its spellings with their values, and its path in the node's canonical form.
SETTINGS = {
    "vlan": {"vlan": (0, 5, 100, 150.0, 300), "vf.vlan": (0, 100, 199, 200)},
    "podIfName": {"podIfName": ("net1",), "interface.name": ("net2",)},
    "vf.trust": {"vf.trust": (True, False)},
    "vf.spoofChk": {"vf.spoofChk": (False,)},
    "interface.mtu": {"interface.mtu": (1400, 9000)},
    "mac": {"vf.mac": MACS, "interface.hardwareAddr": MACS},
    "forwarding": {"interface.forwarding": (True,), "interfaceSysctlIPv4.forwarding": ("1", 0)},
    "arp": {"interface.arpIgnore": (1,), "interfaceSysctlIPv4.arp_ignore": (2,)},
    "proxy": {
        "interfaceSysctlIPv4.proxy_arp": ("0", 0, "1", 1),
        "interfaceSysctlIPv4.proxy_arp_pvlan": (0, 1),
    },
    "address": {
        "ipv4Addr": (*IPV4, ""),
        "ipv6Addr": IPV6,
        "interface.addresses": ([], [IPV4[0]], [IPV6[0], IPV4[1]], [{"Address": IPV4[2]}]),
        "interface.addressPool": ("red", "blue"),
    },
    "addressing": {"interface.addressing": ("static", "SLAAC"), "interface.dhcp": (False,)},
    "neighbors": {
        "neighbors": (
            [],
            [{"destination": "10.1.0.9", "Proxy": True}],
            [{"DESTINATION": "10.9.0.9", "proxy": True}],
            [{"destination": "10.9.0.9", "hardwareAddr": MACS[0]}],
        )
    },
    "ethtool": {"ethtool.features": ({}, {"tso": False}), "ethtool.rings": ({}, {"rx": 256})},
    "rdma": {"rdma": (False,), "driver": ("default",)},
}
PATHS = sorted({path for spellings in SETTINGS.values() for path in spellings})
GROUPS = "vf", "interface", "ethtool", "interfaceSysctlIPv4"
IN_VF_CONFIG = {"podIfName": "ifName", "driver": "driver"}


def some(rng, choices, most):
    return rng.sample(list(choices), rng.randint(0, most))


def random_limit(rng):
    lists = {
        "vlans": [rng.choice((0, "100-199", "300")), *some(rng, (0, "5", "100-199", 200), 3)],
        "addressPools": some(rng, ("red", "blue"), 2),
        "subnets": some(rng, SUBNETS, 3),
        "parameters": some(rng, PATHS, 16) + some(rng, GROUPS, 3),
        "final": some(rng, (*PATHS, *GROUPS), 2),
    }
    return {name: found for name, found in lists.items() if rng.random() < 0.4}


def random_pool(rng, name):
    """Its limits may contradict themselves."""
    limits = [random_limit(rng) | {"namespaces": [n]} for n in some(rng, NAMESPACES, 2)]
    limits += [random_limit(rng)] * (not limits or rng.random() < 0.8)
    return {"name": name, "filter": {"ifNames": [name]}, "limits": limits}


def statctl_check(objects, *options):
    text = "\n".join(map(json.dumps, objects))
    argv = [BUILD / "statctl", "check", *options, "-"]
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


def configuration(pools):
    found = nc.config({"sriov": {"enabled": True}}, pools)
    found["spec"]["addressPools"] = ADDRESS_POOLS
    return found


def valid_pool(rng, name):
    while True:
        pool = random_pool(rng, name)
        done = statctl_check([configuration([pool])])
        if done.returncode == 0:
            return pool
        assert "which is also final" in done.stderr


def spelt(rng, name):
    """The keys of maps are the kernel's, and have one spelling."""
    is_key = "_" in name or name == "forwarding"
    return name if is_key else rng.choice((name, name, name.lower(), name.upper()))


def written(rng, chosen):
    """One object of parameters with these paths and values."""
    fits = all(path in IN_VF_CONFIG or path.startswith("vf.") for path in chosen)
    is_vf_config = fits and rng.random() < 0.5
    own_form = {"apiVersion": "netclaim/v1", "kind": "LinkConfig"}
    found, names = dict(VF_CONFIG if is_vf_config else rng.choice(({}, {"vf": None}, own_form))), {}
    for path, value in chosen.items():
        outer, _, inner = (IN_VF_CONFIG.get(path, path) if is_vf_config else path).partition(".")
        name = names.setdefault(outer, "vf" if outer in found else spelt(rng, outer))
        found[name] = (found.get(name) or {}) | {spelt(rng, inner): value} if inner else value
    return found


def random_parameters(rng, most):
    """A few settings, each in one spelling, spread over one or two objects."""
    parts = [{} for _ in range(rng.randint(1, 2))]
    for setting in some(rng, SETTINGS, most) + ["vlan"] * (rng.random() < 0.4):
        if not any(path in part for part in parts for path in SETTINGS[setting]):
            path, values = rng.choice(list(SETTINGS[setting].items()))
            rng.choice(parts)[path] = rng.choice(values)
    return [written(rng, part) for part in parts]


def opaque(parameters, **more):
    return {"opaque": {"driver": nc.DRIVER, "parameters": parameters}, **more}


def random_class(rng, name, pool):
    expression = f'device.attributes["{nc.DRIVER}"].pool == "{pool}"'
    spec = {
        "selectors": [{"cel": {"expression": expression}}],
        "config": [opaque(found) for found in random_parameters(rng, 1)],
    }
    return {"apiVersion": V1, "kind": "DeviceClass", "metadata": {"name": name}, "spec": spec}


def random_claim(rng, name, device_class):
    """(claim or template, the name of its request in an allocation, the entries that apply to it).
    Another request, for a class without limits, has parameters that would be refused."""
    full = rng.choice(("nic", "nic/first"))
    wanted = {"deviceClassName": device_class}
    request = (
        {"exactly": wanted} if full == "nic" else {"firstAvailable": [{"name": "first"} | wanted]}
    )
    requests = [{"name": "nic"} | request]
    config = [opaque(p, requests=[rng.choice(("nic", full))]) for p in random_parameters(rng, 2)]
    others = []
    if rng.random() < 0.3:
        requests.append({"name": "other", "exactly": {"deviceClassName": "unlimited"}})
        others = [opaque({"vlan": 4000, "vf": {"trust": True}}, requests=["other"])]
    elif rng.random() < 0.5:
        del config[0]["requests"]
    spec = {"devices": {"requests": requests, "config": others + config}}
    kind = rng.choice(("ResourceClaim", "ResourceClaimTemplate"))
    metadata = {"name": name, "namespace": rng.choice(NAMESPACES)}
    found = {"apiVersion": V1, "kind": kind, "metadata": metadata}
    return found | {"spec": spec if kind == "ResourceClaim" else {"spec": spec}}, full, config


def entry_for(pool, namespace):
    named = [limit for limit in pool["limits"] if namespace in limit.get("namespaces", ())]
    return next(
        iter(named + [limit for limit in pool["limits"] if "namespaces" not in limit]), None
    )


def effects(config):
    """What a manager is asked to do, by each spelling under which a limit can name it."""
    interface, vf = config.get("interface", {}), config.get("vf", {})
    sysctls, ethtool = config.get("interfaceSysctlIPv4", {}), config.get("ethtool", {})
    return {
        ("vlan", "vf.vlan"): config.get("vlan"),
        ("podIfName", "interface.name"): config.get("podIfName"),
        ("vf.trust",): vf.get("trust"),
        ("vf.spoofChk",): vf.get("spoofChk"),
        ("interface.mtu",): interface.get("mtu"),
        ("vf.mac", "interface.hardwareAddr"): vf.get("mac") or interface.get("hardwareAddr"),
        ("interfaceSysctlIPv4.forwarding", "interface.forwarding"): sysctls.get("forwarding"),
        ("interfaceSysctlIPv4.arp_ignore", "interface.arpIgnore"): sysctls.get("arp_ignore"),
        ("interface.addressPool",): interface.get("addressPool"),
        ("ethtool.features",): ethtool.get("features"),
        ("neighbors",): config.get("neighbors"),
    }


def outside(limit, config, of_class):
    """What the parameters of an accepted claim do that the limit forbids. of_class: what the class
    does alone."""
    problems, interface = [], config.get("interface", {})
    ranges = [[int(n) for n in str(text).split("-")] for text in limit.get("vlans", ["0-4094"])]
    if not any(ends[0] <= config.get("vlan", 0) <= ends[-1] for ends in ranges):
        problems.append("vlan")
    if "addressPools" in limit or "subnets" in limit:
        pools = [p for p in ADDRESS_POOLS if p["name"] in limit.get("addressPools", ())]
        subnets = [*limit.get("subnets", ()), *(pool["ranges"][0]["subnet"] for pool in pools)]
        taken = [found["address"] for found in interface.get("addresses", ())]
        taken += [n["destination"] for n in config.get("neighbors", ()) if n.get("proxy")]
        for address in map(ipaddress.ip_interface, taken):
            if not any(address.ip in ipaddress.ip_network(subnet) for subnet in subnets):
                problems.append(str(address))
        sysctls = config.get("interfaceSysctlIPv4", {})
        problems += [key for key, value in sysctls.items() if "proxy" in key and value != "0"]
        problems += ["addressing"] * (interface.get("addressing", "Static") != "Static")
    # where VLANs are limited, a function without one is put into VLAN 0
    before = effects({"vlan": 0} | of_class if "vlans" in limit else of_class)
    for spellings, value in effects(config).items():
        names = {*spellings, *(path.partition(".")[0] for path in spellings)}
        is_allowed = names & {*limit.get("parameters", names)} and not names & {
            *limit.get("final", ())
        }
        if value != before[spellings] and not is_allowed:
            problems.append(spellings[0])
    return problems
