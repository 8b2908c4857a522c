# SPDX-License-Identifier: Apache-2.0
"""A node whose pool of children has a packet filter, and connections to and from its pods."""

import collections
import json
import shutil
import socket

from child_node import ChildNode
from procs import wait_for
from world import PEER

DENY_ALL = {"ingress": [], "egress": []}


def block(cidr, *exceptions):
    return {"ipBlock": {"cidr": cidr} | ({"except": list(exceptions)} if exceptions else {})}


def own(number):
    """The addresses of a pod on the wire."""
    return f"10.8.0.{number}", f"fd00:8::{number}"


def at(number, **more):
    addresses = [f"{own(number)[0]}/24", {"address": f"{own(number)[1]}/64", "noDAD": True}]
    return {"interface": {"addresses": addresses} | more.pop("interface", {})} | more


class FilterNode(ChildNode):
    def start_filtered(self, iface=None, spec=None, statd=(), **pool):
        iface = {"parentIfName": "lan", "count": 4} | (iface or {})
        pools = [{"name": "lan", "filter": {}} | pool]
        self.start(iface, spec={"pools": pools} | (spec or {}), statd=statd)

    def change_filter(self, *uses, **fields):
        """Replaces the pool's filter by a restart of statd, and attaches these pods again."""
        self.change_spec(pools=[{"name": "lan", "filter": {}} | fields])
        for use in uses:
            use.attach()

    def traffic_rows(self, use):
        rows = json.loads(self.statctl("traffic", "-o", "json"))["allocations"]
        return [row for row in rows if row["podUID"] == use.sandbox["podUID"]]

    def traffic(self, use):
        return self.traffic_rows(use)[0]

    def drops(self, use):
        """Each member of a bond has a table, and the first one that drops a packet counts it."""
        total = collections.Counter()
        for row in self.traffic_rows(use):
            total.update(row.get("filterDrops", {}))
        return dict(total)

    def connects(self, use, client, server, address, port):
        """Whether a TCP connection comes about, or else the filter of use drops it."""
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        before = self.drops(use)
        with server.entered():
            listener = socket.create_server(("", port), family=family)
        with client.entered():
            caller = socket.socket(family)
        with listener, caller:
            caller.setblocking(False)
            listener.setblocking(False)
            caller.connect_ex((address, port))

            def outcome():
                try:
                    listener.accept()[0].close()
                except BlockingIOError:
                    return self.drops(use) != before and "dropped"
                return "connected"

            return wait_for(outcome, 20, "a connection or a drop") == "connected"

    def accepts(self, use, address, port):
        return self.connects(use, self.world.peer, use.pod, address, port)

    def opens(self, use, port, family=0):
        return self.connects(use, use.pod, self.world.peer, PEER[family], port)


def tables(pod):
    """The tables of the pod's filters."""
    return [name for name in all_tables(pod) if name != "inet netclaim"]


def all_tables(pod):
    """As nft(8) reads them, but for the fence that nearly every pod has."""
    listed = json.loads(pod.run("nft", "-j", "list", "tables"))["nftables"]
    names = {f"{t['table']['family']} {t['table']['name']}" for t in listed if "table" in t}
    return sorted(names - {"inet netclaim-pod-is-no-router"})


def tamper(node, *injections):
    """Restarts netnsd under strace(1), which injects faults into it and its children."""
    node.kill("netnsd")
    node.wait_peer("netnsd", "missing")
    strace = [shutil.which("strace"), "-D", "-f", "-qq", "-o", node.directory / "strace"]
    strace += [word for injection in injections for word in ("-e", f"inject={injection}")]
    via = node.world.node.inside("env", "ASAN_OPTIONS=detect_leaks=0", *strace)
    node.start_netnsd(via=via)
    node.wait_peer("netnsd", "connected", 30)


def without_nftables(node):
    tamper(node, "socket:error=EPROTONOSUPPORT:when=1..2")
