# SPDX-License-Identifier: Apache-2.0
"""The processor time of a small UDP request and its answer, beside a pod of the CNI plugin.

The pods of the plugin, this build and the last release take turns, and each round gives one ratio
for each build, so the machine's other work meets all.
"""

import contextlib
import os
import pathlib
import socket
import struct
import subprocess
import tempfile

import procs
import releases
from cni_plugins import pod_of_plugins
from datagrams import udp_socket
from lan_node import NETWORK, LanNode, addresses_of, pod_named
from report import median, percentile
from world import OUTSIDE, ROUTER, UPLINK, World, configure

ROUNDS, PORT = 31, 5001
IPAM = {"type": "static", "addresses": [{"address": "192.0.2.99/24"}]}
PLUGIN = {"type": "macvlan", "master": UPLINK, "ipam": IPAM}
PREFERRED = {"gateway": ROUTER[0], "parameters": {"interface": {"defaultRoute": "Preferred"}}}
PLAIN = {"parameters": {"interface": {"plain": True}}}


def near_ways(world, pod):
    """By name: the client's socket, the server's, and the address that is called."""
    lan = addresses_of(pod)[0]
    return {
        "bound, LAN": ((world.peer,), (pod, 0, lan, PORT), lan),
        "wildcard, LAN": ((world.peer,), (pod, 0, "", PORT), lan),
        "wildcard, eth0": ((world.node,), (pod, 0, "", PORT), pod.addresses[0]),
        "wildcard, loopback": ((pod,), (pod, 0, "", PORT), "127.0.0.1"),
    }


def routed_ways(world, pod):
    far, own = (world.peer, 0, OUTSIDE[0]), (pod, 0, "", PORT)
    return {
        "a routed client calls": (far, own, addresses_of(pod)[0]),
        "the pod sends from a fixed port": (own, far, OUTSIDE[0]),
    }


# name, further fields of the network, the ways, the goal of each one's ratio
SETTINGS = [
    ("default", {}, near_ways, (1.18, 1.18, 1.12, 1.08)),
    ("Preferred", PREFERRED, routed_ways, (1.15, 1.15)),
    ("plain", PLAIN, near_ways, (1.0,) * 4),
]


@contextlib.contextmanager
def two_pods(build, fields, directory):
    """Yields the world, the pod of netclaim and the pod of the plugin."""
    with contextlib.ExitStack() as stack:
        root = stack.enter_context(tempfile.TemporaryDirectory(prefix="nb-", dir=directory))
        os.chmod(root, 0o755)  # daemons have users of their own
        world = stack.enter_context(World())
        processes = procs.Processes(pathlib.Path(root), build)
        stack.callback(processes.finish)
        node = LanNode(processes, processes.directory, world)
        node.start_networks(NETWORK | fields)
        use = stack.enter_context(pod_named(node, "server"))
        other = stack.enter_context(pod_of_plugins(world, [PLUGIN]))
        if fields is PREFERRED:  # what Multus does for default-route
            configure(other, "route del default", f"route add default via {ROUTER[0]} dev net1")
        yield world, use.pod, other


def timer(stack, client, server, address):
    """Returns a function that measures the nanoseconds of one exchange."""
    ends = [stack.enter_context(udp_socket(*end)) for end in (client, server)]
    for end in ends:
        end.setblocking(True)
        end.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 3, 0))
    fds = [end.fileno() for end in ends]
    words = *fds, address, ends[1].getsockname()[1]
    command = [procs.BUILD / "tests/bench/exchange", *map(str, words)]
    return lambda: int(subprocess.check_output(command, pass_fds=fds))


def compare(ways, rounds):
    """ways: of the plugin and netclaim with this build, and the same with the last release."""
    with contextlib.ExitStack() as stack:
        timers = [timer(stack, *way) for way in ways]
        taken = [[each() for each in timers] for _ in range(rounds)]
    ratios = [own / plugin for plugin, own, _, _ in taken]
    times = [median(each) / 1e3 for each in zip(*taken, strict=True)]
    of_release = median([own / plugin for _, _, plugin, own in taken])
    return [*times[:2], *(percentile(ratios, percent) for percent in (25, 50, 75)), of_release]


def packets(report, chosen):
    rows = []
    for setting, fields, ways_of, goals in SETTINGS:
        with contextlib.ExitStack() as stack:
            ways = []
            for build in procs.BUILD, releases.last().build:
                world, own, other = stack.enter_context(two_pods(build, fields, chosen.dir))
                ways += ways_of(world, other), ways_of(world, own)
            for name, goal in zip(ways[0], goals, strict=True):
                figures = compare([each[name] for each in ways], min(chosen.reps, ROUNDS))
                rows.append([f"{setting}: {name}", *figures, goal])
    columns = ["µs", "plugin", "netclaim", "p25", "ratio", "p75", releases.LAST, "goal"]
    report.table("packets", "Processor time of a 64-byte UDP request and its answer", columns, rows)
