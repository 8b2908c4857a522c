# SPDX-License-Identifier: Apache-2.0
"""Ways to break a running pod. Its objects are those that ip(8), nft(8) and sysctl(8) list.

Each function returns a list of Breaks. `names` has texts, of which a diagnosis must contain one.
"""

import dataclasses
import functools
import json
import re
from collections.abc import Callable

from world import HOST, configure

LINK = "net1"
NOBODY = ("192.0.2.99", "2001:db8:1::99")  # on the LAN


@dataclasses.dataclass
class Break:
    what: str
    apply: Callable[[], object]
    names: tuple[str, ...]


def by_ip(pod, family, names, *commands):
    def apply():
        for command in commands:
            pod.ip(f"-{family} {command}")

    return Break("; ".join(commands), apply, names)


def by_program(pod, names, *argv):
    return Break(" ".join(argv), functools.partial(pod.run, *argv), names)


# --- the objects that netclaim has made -----------------------------------------------------------


def routing_lines(pod):
    """The pod's routes and rules, each with its kind and family."""
    return {
        (kind, family, " ".join(line.split()))
        for kind, more in (("route", "show table all"), ("rule", ""))
        for family in (4, 6)
        for line in pod.ip(f"-{family} {kind} {more}").splitlines()
    }


def of_route(pod, family, line):
    first, second = line.split()[:2]
    if first in ("local", "broadcast", "multicast", "anycast"):
        return [by_ip(pod, family, ("does not deliver", second), f"route delete {line}")]
    names = (f"'{first} ", f"via {NOBODY[family == 6]}", "blackhole")
    add = "prepend" if family == 4 else "add"  # eth0's default route may have the same metric
    place = " ".join(re.findall(r"table \S+|metric \d+", line))
    changes = (
        f"route {add} {first} via {NOBODY[family == 6]} dev {LINK} onlink {place}",
        f"route {add} blackhole {first} {place}",
    )
    return [
        by_ip(pod, family, names, f"route delete {line}", *more)
        for more in ((), *((change,) for change in changes))
    ]


def of_rule(pod, family, line):
    priority, rule = line.split(": ")
    names = (re.search(r"lookup \S+", rule)[0],)
    delete = f"rule delete priority {priority} {rule}"
    other = re.sub(r"lookup \S+", "lookup 77", rule)
    return [
        by_ip(pod, family, names, delete),
        by_ip(pod, family, names, delete, f"rule add priority {priority} {other}"),
    ]


def of_routing(pod, before, of_family):
    """before: routing_lines() without the device."""
    return [
        each
        for kind, family, line in sorted(routing_lines(pod) - before)
        if family == of_family and "fe80::" not in line
        for each in (of_route if kind == "route" else of_rule)(pod, family, line)
    ]


def of_addresses(pod):
    (link,) = json.loads(pod.ip(f"-j address show {LINK} scope global"))
    breaks = []
    for address in filter(None, link["addr_info"]):
        family, names = 4 if address["family"] == "inet" else 6, (address["local"],)
        delete = f"address delete {address['local']}/{address['prefixlen']} dev {LINK}"
        breaks.append(by_ip(pod, family, names, delete))
        for other in address["local"], f"{NOBODY[family == 6]}/{address['prefixlen']}":
            breaks.append(by_ip(pod, family, names, delete, f"address add {other} dev {LINK}"))
    return breaks


def of_neighbors(pod):
    breaks = []
    for entry in json.loads(pod.ip(f"-j neighbor show dev {LINK} nud permanent")):
        which, names = f"{entry['dst']} dev {LINK}", (entry["dst"],)
        family = 6 if ":" in entry["dst"] else 4
        breaks.append(by_ip(pod, family, names, f"neighbor delete {which}"))
        breaks.append(
            by_ip(pod, family, names, f"neighbor replace {which} lladdr 02:00:00:00:00:99")
        )
    return breaks


def of_link(pod):
    changes = {
        "down": "down",
        "name other0": "other0",
        "address 02:00:00:00:00:98": "MAC address",
        "mtu 1200": "MTU",
        "group 5": "group",
        "alias mine": "alias",
        "arp off": "arp off",
    }
    breaks = [by_ip(pod, 4, (name,), f"link set {LINK} {how}") for how, name in changes.items()]
    return [
        *breaks,
        by_ip(pod, 4, ("deleted", "lost"), f"link delete {LINK}"),
        by_ip(pod, 4, ("lacks", "removed"), f"link set {LINK} down", f"link set {LINK} up"),
    ]


def of_sysctls(pod):
    """Those in which the link differs from a new one."""
    listing = pod.run("sysctl", "-a", "-r", rf"ipv[46]\.conf\.({LINK}|default)\.")
    values = dict(line.split(" = ") for line in listing.splitlines())
    return [
        by_program(pod, (key.rpartition(".")[2],), "sysctl", "-w", f"{key}={value}")
        for key in values
        if LINK in key and not key.endswith(".mtu")
        if values[key] != (usual := values.get(key.replace(LINK, "default"), values[key]))
        for value in (usual, *["8"] * key.endswith("arp_ignore"))
    ]


def nft_commands(kind, item):
    table = f"{item['family']} {item.get('table', item.get('name'))}"
    if kind == "table":
        return f"delete table {table}", f"add table {table} {{ flags dormant; }}"
    if kind == "chain":
        policy = [f"add chain {table} {item['name']} {{ policy drop; }}"] * ("hook" in item)
        return f"flush chain {table} {item['name']}", *policy
    if kind == "rule":
        rule = f"rule {table} {item['chain']} handle {item['handle']}"
        return f"delete {rule}", f"replace {rule} drop"
    return [f"flush set {table} {item['name']}"] * ("elem" in item)


def of_nftables(pod):
    listing = json.loads(pod.run("nft", "-j", "list", "ruleset"))["nftables"]
    return [
        by_program(pod, (item.get("table", item.get("name")), "antiSpoofing"), "nft", command)
        for entry in listing
        for kind, item in entry.items()
        if kind in ("table", "chain", "rule", "set")
        for command in nft_commands(kind, item)
    ]


# --- what programs set up -------------------------------------------------------------------------


def vpns(pod, family):
    """What wg-quick and OpenVPN do, and a kill switch. The tunnel leads nowhere."""
    tunnel = (
        "link add tun0 up type veth peer name tun0-end",
        "link set tun0-end up",
        "address add 10.66.0.2/32 dev tun0",
        "address add fd66::2/128 dev tun0 nodad",
    )
    halves = ("0.0.0.0/1", "128.0.0.0/1") if family == 4 else ("::/3", "2000::/4", "3000::/4")
    wg_quick = (
        "route add default dev tun0 table 51820",
        "rule add not fwmark 51820 table 51820",
        "rule add table main suppress_prefixlength 0",
    )
    set_ups = (
        wg_quick,
        [f"route add {half} dev tun0" for half in halves],
        ("route add default dev tun0 table 52", "rule add priority 5270 table 52"),
        ("rule add priority 100 prohibit",),
        (f"route add unreachable {HOST[family == 6]}",),
    )
    breaks = [
        by_ip(pod, family, ("tun0", "prohibit", "unreachable", "rp_filter"), *c) for c in set_ups
    ]
    for each in breaks:
        each.apply = lambda routes=each.apply: (configure(pod, *tunnel), routes())
    return breaks


def firewalls(pod, port, dice):
    """Rulesets of a few random rules, for nft(8) and for iptables(8)."""
    known, discovery = "ct state established,related accept", "meta l4proto ipv6-icmp accept"
    rules = [
        *[known, discovery] * 4,
        "ct state vmap { established : accept, related : accept, invalid : drop }",
        "iif lo accept",
        f"tcp dport {port} accept",
        f"udp dport {{ 53, {port} }} accept",
        f"meta l4proto {{ tcp, udp }} th dport {port - 5}-{port + 5} counter accept",
        f"ip saddr . tcp dport {{ {HOST[0]} . {port} }} accept",
        "ip saddr { 10.0.0.0/8, 192.0.2.0/28 } accept",
        "ip daddr != 192.0.2.0/24 drop",
        "ip6 daddr 2001:db8:1::/64 accept",
        f'iifname "{LINK}" udp dport < 1024 drop',
        'oifname "net*" jump other',
        'oifname "eth0" drop',
        "tcp flags syn / syn,ack limit rate 100/second goto other",
        "fib daddr type local meta l4proto udp accept",
        "meta length > 20 meta l4proto udp drop",
    ]
    chains = "".join(
        f"chain {hook} {{ type filter hook {hook} priority {dice.choice((0, 50))}; "
        f"policy {dice.choice(('accept', 'drop'))}; {'; '.join(dice.sample(rules, 5))}; }}; "
        for hook in dice.sample(
            ("input", "output", "prerouting", "postrouting"), dice.randint(1, 2)
        )
    )
    other = f"chain other {{ {dice.choice(('return', 'accept', 'udp sport 1-65535 drop'))}; }}; "
    table = f"table inet mine {{ {other}{chains}}}"
    matches = (
        "-m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT",
        "-m state --state NEW -p udp -j REJECT",
        f"-p tcp -m multiport --dports 22,{port}:{port + 1} -m comment --comment web -j ACCEPT",
        f"-p udp --dport {port} -j ACCEPT",
        "-p tcp ! --syn -j ACCEPT",
        "-p ipv6-icmp -j ACCEPT",
        "-j LOG",
    )
    chain = dice.choice(("INPUT", "OUTPUT"))
    words = [f"-P {chain} DROP", *(f"-A {chain} {match}" for match in dice.sample(matches, 3))]
    script = "; ".join(
        f"{program} {w}" for program in ("iptables-nft", "ip6tables-nft") for w in words
    )
    return [
        by_program(pod, ("inet mine",), "nft", table),
        by_program(pod, ("inet mine", "netclaim"), "nft", f"flush ruleset; {table}"),
        by_program(pod, (chain,), "sh", "-ec", script),
    ]
