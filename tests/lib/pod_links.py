# SPDX-License-Identifier: Apache-2.0
"""What a claim can ask of its link in the pod, and what ip(8) says there when it has it."""
import json

from procs import wait_for

MAC = "02:00:00:00:00:09"
ADDRESSES = {"interface": {"addresses": ["10.5.0.2/24", {"address": "fd05::2/64", "noDAD": True}]}}
# option -> (claim's parameters, [(arguments of ip -d -j, a part of its answer)])
OPTIONS = {
    "hardwareAddr": ({"interface": {"hardwareAddr": "02:00:00:00:00:77"}},
                     [("link show net1", [{"address": "02:00:00:00:00:77"}])]),
    "mtu": ({"interface": {"mtu": 1400}}, [("link show net1", [{"mtu": 1400}])]),
    "txQueueLen": ({"interface": {"txQueueLen": 33}}, [("link show net1", [{"txqlen": 33}])]),
    "gsoMaxSize": ({"interface": {"gsoMaxSize": 32000}}, [("link show net1", [{"gso_max_size": 32000}])]),
    "groMaxSize": ({"interface": {"groMaxSize": 32000}}, [("link show net1", [{"gro_max_size": 32000}])]),
    "promiscuous": ({"interface": {"promiscuous": True, "allMulticast": True}},
                    [("link show net1", [{"flags": ["PROMISC", "ALLMULTI", "UP"]}])]),
    "addrGenMode": ({"interface": {"addrGenMode": "none"}}, [("link show net1", [{"inet6_addr_gen_mode": "none"}])]),
    "addresses": ({"interface": {"addresses": ["10.5.0.2/24", {"address": "10.6.0.2/32", "peer": "10.6.0.1"},
                                               {"address": "fd05::2/64", "noDAD": True, "noPrefixRoute": True}]}},
                  [("addr show net1", [{"addr_info": [
                      {"local": "10.5.0.2", "prefixlen": 24}, {"local": "10.6.0.2", "address": "10.6.0.1", "prefixlen": 32},
                      {"local": "fd05::2", "prefixlen": 64, "nodad": True, "noprefixroute": True}]}])]),
    "routes": (ADDRESSES | {"routes": [
        {"destination": "default", "gateway": "10.5.0.1", "metric": 9}, {"destination": "10.7.0.0/16", "mtu": 1300},
        {"destination": "fd07::/64", "gateway": "fd05::1", "source": "fd05::2", "table": 100}]},
               [("route show dev net1", [{"dst": "default", "gateway": "10.5.0.1", "metric": 9},
                                         {"dst": "10.7.0.0/16", "scope": "link", "metrics": [{"mtu": 1300}]}]),
                ("-6 route show table 100 dev net1", [{"dst": "fd07::/64", "gateway": "fd05::1"}])]),
    "rules": ({"rules": [{"source": "10.5.0.0/24", "table": 100}, {"incoming": True, "priority": 500, "table": 101}]},
              [("rule show", [{"priority": 32765, "src": "10.5.0.0", "srclen": 24, "table": "100"},
                              {"priority": 500, "iif": "net1", "table": "101"}])]),
    "neighbors": (ADDRESSES | {"neighbors": [{"destination": "10.5.0.9", "hardwareAddr": MAC},
                                             {"destination": "fd05::9", "hardwareAddr": MAC},
                                             {"destination": "10.5.0.10", "proxy": True}]},
                  [("neigh show dev net1 nud permanent", [{"dst": "10.5.0.9", "lladdr": MAC}, {"dst": "fd05::9", "lladdr": MAC}]),
                   ("neigh show proxy dev net1", [{"dst": "10.5.0.10"}])]),
    "vrf": ({"interface": {"vrf": {"name": "blue"}, **ADDRESSES["interface"]},
             "routes": [{"destination": "default", "gateway": "10.5.0.1"},
                        {"destination": "fd07::/64", "gateway": "fd05::1", "source": "fd05::2"}]},
            [("link show blue", [{"flags": ["UP"], "linkinfo": {"info_kind": "vrf", "info_data": {"table": 1000}}}]),
             ("addr show net1", [{"master": "blue", "addr_info": [{"local": "10.5.0.2"}, {"local": "fd05::2"}]}]),
             ("route show vrf blue", [{"dst": "default", "gateway": "10.5.0.1", "dev": "net1"}]),
             ("-6 route show vrf blue", [{"dst": "fd07::/64", "gateway": "fd05::1", "dev": "net1"}])]),
}


def together(options):
    """Parameters and answers of several of them at once."""
    config, expected = {}, []
    for option in options:
        given, answers = OPTIONS[option]
        interface = config.get("interface", {}) | given.get("interface", {})
        config |= given | ({"interface": interface} if interface else {})
        expected += answers
    return config, expected


def has(actual, expected):
    """Whether what is expected is a part of it: of an object some members, of a list some elements in any order."""
    if isinstance(expected, dict):
        return isinstance(actual, dict) and all(name in actual and has(actual[name], value) for name, value in expected.items())
    if isinstance(expected, list):
        return isinstance(actual, list) and all(any(has(one, value) for one in actual) for value in expected)
    return actual == expected


def check(ip, expected):
    """ip runs ip(8) in the pod with a text of arguments."""
    for arguments, part in expected:
        answer = json.loads(ip(f"-d -j {arguments}") or "[]")
        assert has(answer, part), f"ip {arguments}: {answer}"


def dress_routing(ip, name, number=0):
    """Gives a link of the host routes and neighbors. It is up, with addresses in 10.66.{number}.0/24 and fd66:{number}::/64,
    of which .2 and ::1 are its own."""
    ip(f"route add 10.67.{number}.0/24 dev {name} src 10.66.{number}.2 mtu 1300 metric 7")
    ip(f"route add 10.68.{number}.0/24 via 10.66.{number}.9 dev {name} proto static initcwnd 20")
    ip(f"route add 10.69.{number}.0/24 via 10.9.9.9 dev {name} onlink table 77")
    wait_for(lambda: ip(f"-6 addr show dev {name} to fd66:{number}::1 -tentative"), what="a source address that is not tentative")
    ip(f"-6 route add fd67:{number}::/64 via fd66:{number}::9 dev {name} src fd66:{number}::1 metric 9")
    ip(f"neigh add 10.66.{number}.9 lladdr {MAC} dev {name}")
    ip(f"neigh add fd66:{number}::9 lladdr {MAC} dev {name} router")
    ip(f"neigh add proxy 10.66.{number}.10 dev {name}")


def routing(ip, name):
    """Routes and permanent neighbors of a link, but for what the wire decides and what the kernel adds when it has looked
    for duplicate addresses. The kernel's list has no order of its own."""
    found = {}
    for what in ("route show table all", "-6 route show table all", "neigh show nud permanent", "neigh show proxy"):
        entries = [entry for entry in json.loads(ip(f"-d -j {what} dev {name}") or "[]") if entry.get("protocol") != "kernel"]
        for entry in entries:
            entry["flags"] = [flag for flag in entry.get("flags", []) if flag != "linkdown"]
        found[what] = sorted(entries, key=json.dumps)
    return found


def network_data(listing, name):
    """What a claim says of this interface, by `ip -j addr` in the pod: to its containers, and in its status."""
    link, = [link for link in json.loads(listing) if link["ifname"] == name]
    ips = {"link": [], "global": []}
    for a in link["addr_info"]:
        length = a["prefixlen"] if "address" not in a else 32 if a["family"] == "inet" else 128  # it has a peer, no subnet
        ips.setdefault(a["scope"], []).append(f"{a['local']}/{length}")
    found = ips["global"] or ips["link"]
    return {"interfaceName": name, "hardwareAddress": link["address"]} | ({"ips": found} if found else {})
