# SPDX-License-Identifier: Apache-2.0
"""Pods that start at once in a range with few addresses. The time begins with the kubelet's calls.
statd refuses a pod that has waited for 30 s, and the benchmark does not try that pod again."""

import ipaddress
from typing import NamedTuple

import netclaim as nc
from fleet import each
from scale_control_plane import wait_idle
from scale_real_node import prepare_at_once

LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-192.168.1.250"}
DEVICES = 110  # the kubelet's default for the pods of a node


class Outcome(NamedTuple):
    served: int
    refused: int
    last_seconds: float | None
    duplicates: int


def start_pods(comparison, fleet, claims):
    wait_idle(*fleet.cluster.processes.values())
    comparison.progress(f"  preparing {len(claims)} pods")
    successes, refusals = prepare_at_once(claims)
    if refusals:
        comparison.progress(f"  the first refusal: {refusals[0]}")
    addresses = [address for node in fleet.real for address in node.addresses()]
    duplicates = len(addresses) - len(set(addresses))
    return Outcome(len(successes), len(refusals), max(successes, default=None), duplicates)


def rows_of(old, new, n_pods, seconds_goal):
    return [
        ("pods that got an address", old.served, new.served, n_pods),
        ("pods that were refused", old.refused, new.refused, 0),
        ("until the last of them got it, s", old.last_seconds, new.last_seconds, seconds_goal),
        ("addresses that two pods got", old.duplicates, new.duplicates, 0),
    ]


def burst(comparison):
    n_nodes, n_pods = comparison.size((100, 30), (20, 3))

    def measure(build):
        with comparison.fleet(build, 1, n_nodes - 1) as fleet:
            fleet.configure([LAN])
            fleet.roll_out()
            (node,) = fleet.real
            claims = fleet.scheduled_claims(n_pods, LAN["name"], node)
            return start_pods(comparison, fleet, [(node, claim) for claim in claims])

    title = f"{n_pods} pods at once on one of {n_nodes} nodes, with 51 addresses"
    comparison.table("burst", title, rows_of(*map(measure, comparison.builds), n_pods, 4))


def exact(comparison):
    n_nodes, n_pods = comparison.size((10, 1000), (2, 6))
    first = ipaddress.ip_address("10.100.0.2")
    network = {
        "name": "lan",
        "subnet": "10.100.0.0/22",
        "range": f"{first}-{first + n_pods - 1}",
        "count": DEVICES,
    }

    def measure(build):
        def allocate(number):
            index, at = divmod(number, n_nodes)
            node = fleet.real[at]
            return node, fleet.allocated_claim("lan", node.node, [nc.result(f"lan-{index}")])

        with comparison.fleet(build, n_nodes, 0) as fleet:
            fleet.configure([network])
            fleet.roll_out()
            comparison.progress(f"  allocating {n_pods} claims")
            return start_pods(comparison, fleet, each(allocate, range(n_pods)))

    title = f"{n_pods} pods at once on {n_nodes} real nodes, with exactly {n_pods} addresses"
    comparison.table("exact", title, rows_of(*map(measure, comparison.builds), n_pods, None))
