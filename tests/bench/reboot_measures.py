# SPDX-License-Identifier: Apache-2.0
"""The return of a node's pods after a reboot with no change, beside the last release.

The pods have addresses in the node's own subnet, where netclaim asks other hosts first. The two
builds take turns, so that the machine's other work meets both.
"""

import contextlib
import json
import shutil
import subprocess
import time
import types

import netclaim as nc
import procs
import releases
from children_measures import PARENT, ip
from lan_measures import HOST
from measures import settle
from node import Node, daemons_with
from world import add_pod_network

PODS, BOOTS = 100, 7
SMOKE_PODS = 5
GOAL = 1.2
NETWORK = {"name": "lan", "parent": PARENT, "subnet": "192.0.2.0/24", "range": "192.0.2.100-239"}


def add_parent():
    ip(f"link add {PARENT} up type veth peer name wire")
    ip("link set wire up")
    ip(f"address add 192.0.2.10/24 dev {PARENT}")
    ip(f"route add default via 192.0.2.1 dev {PARENT}")


def address_in(sandbox):
    argv = ["nsenter", f"--net={sandbox}", "ip", "-4", "-json", "address", "show", "net1"]
    (link,) = json.loads(subprocess.run(argv, check=True, capture_output=True).stdout)
    return link["addr_info"][0]["local"]


def boot(node, claims):
    """Returns the nanoseconds until all claims are prepared and until all pods have their devices,
    and the pods' addresses. The kubelet prepares all claims at once. The sandboxes exist before."""
    add_parent()
    sandboxes = [node.netns(claim.pod_uid) for claim in claims]
    for path in sandboxes:
        add_pod_network(types.SimpleNamespace(path=path), HOST, "calico")
    began = time.monotonic_ns()
    node.start()
    node.kubelet_peer.ask("prepare", *(word for claim in claims for word in claim.words))
    prepared = time.monotonic_ns() - began
    for claim, path in zip(claims, sandboxes, strict=True):
        claim.run(path)
    attached = time.monotonic_ns() - began
    addresses = [address_in(path) for path in sandboxes]
    power_off(node)
    return prepared, attached, addresses


def power_off(node):
    """Only the claims and their status are left."""
    node.wait_status_written()
    settle(node)
    while node.daemons:
        node.daemons.popitem()[1].kill()
    for path in list(node.namespaces):
        node.end_netns(path)
    ip(f"link delete {PARENT}")
    for directory in node.state_dir, node.runtime_dir, node.cdi_dir, node.plugin_dir:
        shutil.rmtree(directory, ignore_errors=True)
    for path in (node.kubelet_dir / "plugins_registry").iterdir():
        path.unlink()
    procs.wait_for(lambda: node.links() == node.own_links, 30, "the end of the pods' namespaces")


def reboot(report, chosen):
    count, boots = (SMOKE_PODS, 1) if chosen.smoke else (PODS, BOOTS)
    builds = {releases.LAST: releases.last().build, "this build": procs.BUILD}
    times, nodes = {name: [] for name in builds}, {}
    with contextlib.ExitStack() as stack:
        for name, build in builds.items():
            node = stack.enter_context(Node(directory=chosen.dir, build=build))
            node.configure(nc.config({}, []) | {"spec": {"networks": [NETWORK | {"count": count}]}})
            node.daemon_names, node.own_links = daemons_with("dmgr-macvlan"), node.links()
            claims = [node.claim(f"lan-{number}") for number in range(count)]
            # In reverse: a node that forgot the addresses would give them out in another order.
            nodes[name] = node, claims, boot(node, claims[::-1])[2][::-1]
        for _ in range(boots):
            for name, (node, claims, before) in nodes.items():
                *took, addresses = boot(node, claims)
                assert addresses == before, f"{name}: pods have other addresses after a reboot"
                times[name].append(took)
    rows = [
        (f"{stage}, {name}", [took[at] for took in times[name]], compared)
        for at, stage in enumerate(("all prepared", "all attached"))
        for name, compared in zip(builds, (None, f"{stage}, {releases.LAST}"), strict=True)
    ]
    title = (
        f"{count} pods after a reboot, from the daemons' start; the last ratio should be at most"
    )
    report.latencies("reboot", f"{title} {GOAL}", rows)
