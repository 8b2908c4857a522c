# SPDX-License-Identifier: Apache-2.0
"""What the twin walk compares of two pods: lines of text, without what a pod keeps on purpose."""

import collections
import ipaddress
import itertools
import json
import os
import subprocess

from twin_foreign import is_foreign

# All that may differ between a running pod and a new one, with the fields of ip(8) and the sysctls
# that are left out for it. The comments say how the entries without fields are handled.
KEPT = {
    "addresses and their source": ("valid_life_time", "preferred_life_time"),  # and placeholders
    "name": (),  # the walk changes no name
    "MAC address": ("address",),  # and placeholders
    "VLAN, interface type and mode, vrf, bond": ("linkinfo", "master"),
    "addrGenMode": ("inet6_addr_gen_mode", "addr_gen_mode", "stable_secret", "disable_ipv6"),
    "vf, ethtool, driver, rdma": (),  # ip(8) does not show them in the pod
    "the parent of a link that still exists": (),  # Scene.keeps_another_parent()
    "which of two devices has the first route to one destination": (),  # route_lines()
    "the order of two devices' rules without a priority": (),  # order_lines()
}
# These identify a link or a rule of nftables, and are no settings.
IDENTIFIERS = ("ifindex", "ifalias", "link_index", "link_netnsid", "link", "handle")
LEFT_OUT = {*IDENTIFIERS, *itertools.chain(*KEPT.values())}

SOURCE_TABLES = 10000  # plus the link's index: the table of sourceRouting
ANSWER_TABLES = 2120000000  # the same for its router
CHOSEN_PRIORITIES = range(32000, 32766)  # netclaim chooses these for rules without a priority
CLUSTER_PROTOCOL = "112"
DIGEST = "digest-"  # the name of this chain depends on the pod's own addresses
OWN_LINKS = ("lo", "eth0")
LISTS = {
    "routes": "route show table all",
    "rules": "rule show",
    "neighbors": "neighbor show nud permanent",
    "proxies": "neighbor show proxy",
}


def output_in(namespace, *argv, text=None):
    """Saves the start of nsenter(1), which would be half of a comparison's time."""
    with namespace.entered():
        done = subprocess.run(argv, input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{argv}: {done.stderr}"
    return done.stdout


def links_of(namespace):
    """The links with their addresses, by name."""
    listed = json.loads(output_in(namespace, "ip", "-details", "-json", "address", "show"))
    return {link["ifname"]: link for link in listed}


def placeholders_of(links):
    """Maps each value that is the pod's own to a text that is the same in its twin."""
    names = {}
    for name, link in links.items():
        if name == "lo":
            continue
        names[link["address"]] = f"<MAC of {name}>"
        names[str(SOURCE_TABLES + link["ifindex"])] = f"<table of {name}>"
        names[str(ANSWER_TABLES + link["ifindex"])] = f"<answers of {name}>"
        for address in link["addr_info"]:
            names[address["local"]] = f"<{address['family']} {address['scope']} of {name}>"
            for number in as_numbers(ipaddress.ip_address(address["local"]).packed):
                names[number] = names[address["local"]]
            of_calls = f"called-{address['local'].replace(':', '.')}"  # a set of nftables
            names[of_calls] = names[f"@{of_calls}"] = f"<calls to {names[address['local']]}>"
            if name == "eth0":  # hostAccess takes this for the subnet of the node's pods
                own = ipaddress.ip_network(address["local"])
                names[str(own.supernet(8))] = f"<{address['family']} pods beside eth0>"
        if name not in OWN_LINKS:  # antiSpoofing has these also before the kernel has made them
            mac = bytes.fromhex(link["address"].replace(":", ""))
            identifier = bytes([mac[0] ^ 2, *mac[1:3], 0xFF, 0xFE, *mac[3:]])
            link_local = ipaddress.ip_address("fe80::") + int.from_bytes(identifier)
            names[str(link_local)] = f"<inet6 link of {name}>"
            names |= dict.fromkeys(as_numbers(identifier), f"<identifier of {name}>")
            for rest in "080045", "86dd":
                head = as_numbers(mac + bytes.fromhex(rest))
                names |= dict.fromkeys(head, f"<MAC of {name}, {rest}>")
    return names


def as_numbers(raw):
    """The forms in which versions of nft(8) print these bytes of a frame."""
    return int.from_bytes(raw), int.from_bytes(raw, signed=True), f"{int.from_bytes(raw):#x}"


def as_text(value, names):
    """One line for a value of JSON, with placeholders and without the fields that are left out."""
    if isinstance(value, dict):
        fields = ((key, inner) for key, inner in value.items() if key not in LEFT_OUT)
        return " ".join(f"{key} {as_text(inner, names)}" for key, inner in fields)
    if isinstance(value, list):
        return f"[{', '.join(as_text(inner, names) for inner in value)}]"
    return str(names.get(value, value))


def link_lines(links, parents, names):
    """parents: the index of each link of the node that can be a parent, and its network."""
    for name, link in links.items():
        if link.get("linkinfo", {}).get("info_kind") == "macvlan":
            yield f"{name} parent {parents.get(link['link_index'], 'unknown')}"
        for key, value in link.items():
            if key not in LEFT_OUT and key != "addr_info":
                yield f"{name} {key} {as_text(value, names)}"
        for address in link["addr_info"]:
            if address["scope"] == "link":  # no pod waits for the duplicate detection of these
                address.pop("tentative", None)
            yield f"{name} address {as_text(address, names)}"


def route_lines(routes, names, n_devices):
    """A route may have yielded to another device's, so only its place beside eth0's counts."""
    rivals = collections.defaultdict(list)
    for route in routes:
        if not (route["table"] == "local" and route["dst"].startswith("fe80:")):  # as `tentative`
            rivals[route["table"], route["dst"]].append(route)
    for group in rivals.values():
        claimed = [route for route in group if route.get("dev") not in OWN_LINKS]
        own = [route.get("metric", 0) for route in group if route not in claimed]
        if n_devices > 1:
            for route in claimed:
                metric = route.pop("metric", 0)
                route["behind"] = f"{sum(other <= metric for other in own)} of the pod's own"
        yield from (as_text(route, names) for route in group)


def subnet_of(rule, end):
    """end: "src" or "dst". None: the rule matches any address."""
    if rule.get(end, "all") == "all":
        return None
    length = rule.get(f"{end}len")
    return ipaddress.ip_network(rule[end] if length is None else (rule[end], length), strict=False)


def order_matters(first, second):
    """Whether a packet can match both rules, and they lead to different tables."""
    for end in "src", "dst":
        subnets = subnet_of(first, end), subnet_of(second, end)
        if all(subnets) and not subnets[0].overlaps(subnets[1]):
            return False
    for key in "ipproto", "iif":
        if key in first and key in second and first[key] != second[key]:
            return False
    return first.get("table") != second.get("table")


def rule_text(rule, names):
    is_chosen = rule["priority"] in CHOSEN_PRIORITIES
    return as_text(rule | {"priority": "chosen"} if is_chosen else rule, names)


def is_placed_by_attach(rule):
    return rule["priority"] in CHOSEN_PRIORITIES and rule.get("protocol") != CLUSTER_PROTOCOL


def order_lines(rules, names, n_devices):
    for first, second in itertools.combinations(rules, 2):
        if n_devices > 1 and is_placed_by_attach(first) and is_placed_by_attach(second):
            continue
        if order_matters(first, second):
            yield f"{rule_text(first, names)} BEFORE {rule_text(second, names)}"


def sysctl_lines(pod, links):
    lines = []
    with pod.entered():
        for family, kind, name in itertools.product(("ipv4", "ipv6"), ("conf", "neigh"), links):
            directory = f"/proc/sys/net/{family}/{kind}/{name}"
            for leaf in set(os.listdir(directory)) - LEFT_OUT:
                with open(f"{directory}/{leaf}", "rb", buffering=0) as file:
                    lines.append(f"{family}.{kind}.{name}.{leaf} {file.read(256).decode().strip()}")
    return lines


def nftables_lines(pod, names):
    """A rule has its position in its chain. The kernel orders a set by its elements' values."""
    positions = collections.Counter()
    listed = json.loads(output_in(pod, "nft", "--json", "--stateless", "list", "ruleset"))
    for entry in listed["nftables"]:
        ((kind, fields),) = entry.items()
        if kind == "rule":
            chain = fields["family"], fields["table"], fields["chain"]
            positions[chain] += 1
            kind = f"rule {positions[chain]}"
        if fields.get("chain", fields.get("name", "")).startswith(DIGEST):
            continue
        if "timeout" in fields:  # the pod's traffic fills this set
            fields.pop("elem", None)
        for counted in "packets", "bytes", "size":  # the size counts foreign elements, too
            fields.pop(counted, None)
        yield f"{kind} {as_text(sort_sets(fields, names), names)}"


def sort_sets(value, names, is_set=False):
    if isinstance(value, dict):
        return {key: sort_sets(v, names, key in ("set", "elem")) for key, v in value.items()}
    if isinstance(value, list):
        items = [sort_sets(v, names) for v in value if not (is_set and is_foreign(str(v)))]
        return sorted(items, key=lambda item: as_text(item, names)) if is_set else items
    return value


def view_of(pod, parents):
    """The lines of each subject. Raises FileNotFoundError if a link is deleted meanwhile."""
    links = links_of(pod)
    for link in links.values():
        link["addr_info"] = [a for a in link["addr_info"] if not is_foreign(a["local"])]
    names = placeholders_of(links)
    view = {
        "links": list(link_lines(links, parents, names)),
        "sysctls": sysctl_lines(pod, links.keys() - {"lo"}),
        "nftables": list(nftables_lines(pod, names)),
    }
    n_devices = len(links.keys() - set(OWN_LINKS))
    for family in "4", "6":
        argv = "ip", f"-{family}", "-details", "-json", "-batch", "-"
        output = output_in(pod, *argv, text="\n".join(LISTS.values()) + "\n")
        listed = dict(zip(LISTS, map(json.loads, output.splitlines()), strict=True))
        listed = {key: [v for v in all_ if not is_foreign(str(v))] for key, all_ in listed.items()}
        neighbors = listed["neighbors"] + listed["proxies"]
        view |= {
            f"IPv{family} routes": list(route_lines(listed["routes"], names, n_devices)),
            f"IPv{family} rules": [rule_text(rule, names) for rule in listed["rules"]],
            f"IPv{family} order of rules": list(order_lines(listed["rules"], names, n_devices)),
            f"IPv{family} neighbors": [as_text(neighbor, names) for neighbor in neighbors],
        }
    return {key: [line for line in lines if not is_foreign(line)] for key, lines in view.items()}


def differences(running, new):
    """For each subject that differs, the lines that only one of the two views has."""
    found = {}
    for subject, lines in running.items():
        ours, theirs = collections.Counter(lines), collections.Counter(new[subject])
        only = [f"running: {line}" for line in sorted((ours - theirs).elements())]
        only += [f"new:     {line}" for line in sorted((theirs - ours).elements())]
        if only:
            found[subject] = only
    for family in "IPv4", "IPv6":  # a rule that one pod lacks is also in many pairs
        if f"{family} rules" in found:
            found.pop(f"{family} order of rules", None)
    return found
