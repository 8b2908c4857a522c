# SPDX-License-Identifier: Apache-2.0
"""The rollout of one network beside many others, and what a stopped one costs the operator."""

from fleet import numbered_networks
from node import cpu_of
from operator_netclaim import CONFIGS, condition_of
from procs import wait_for
from scale_comparison import RELEASE, THIS_BUILD
from scale_control_plane import wait_idle
from scale_operator import report_ms

ROUTED = {"name": "routed", "subnet": "10.1.0.0/16", "gateway": "10.1.0.1"}


def change(fleet, operator, networks, reason):
    """Returns the operator's processor time in seconds until the rollout has this reason."""

    def has_ended():
        status = fleet.operator.status("all")
        found = condition_of(status, "RolledOut")
        return (found["observedGeneration"], found["reason"]) == (generation, reason)

    wait_idle(*fleet.cluster.processes.values())
    before = cpu_of(operator.pid)
    changed = fleet.operator.patch(f"{CONFIGS}/all", {"spec": {"spec": {"networks": networks}}})
    generation = changed["metadata"]["generation"]
    wait_for(has_ended, 300, reason)
    return (cpu_of(operator.pid) - before) / 1e9


def cost_of_change(comparison, n_nodes, n_networks):
    first, *others = numbered_networks(n_networks, shared=True)
    with comparison.fleet(THIS_BUILD, 1, n_nodes - 1) as fleet:
        fleet.configure([first, *others])
        operator = fleet.roll_out()
        comparison.progress(f"  changing one of {n_networks} networks")
        return change(fleet, operator, [first | {"mtu": 1400}, *others], "Complete")


def costs_of_reports(comparison, build, n_nodes):
    """Of one in a stream, before and after a mistyped gateway was undone."""
    others = numbered_networks(9, shared=True)
    with comparison.fleet(build, 1, n_nodes - 1) as fleet:
        fleet.configure([ROUTED, *others])
        operator = fleet.roll_out()
        name, machine = next(iter(fleet.played.machines.items()))
        machine.routers = (ROUTED["gateway"], *(n["subnet"].replace("0/16", "1") for n in others))
        fleet.played.start_pod(name, ROUTED["name"])
        _, usual = report_ms(comparison, fleet, operator, others[0]["name"])
        change(fleet, operator, [ROUTED | {"gateway": "10.1.0.254"}, *others], "Stopped")
        return usual, report_ms(comparison, fleet, operator, others[1]["name"])[1]


def rollouts(comparison):
    n_nodes, n_networks = comparison.size((1000, 50), (10, 3))
    alone, beside = (cost_of_change(comparison, n_nodes, n) for n in (1, n_networks))
    rows = [
        ("as the only network, s", None, alone, None),
        (f"as one of {n_networks} networks, s", None, beside, None),
        ("the quotient", None, beside / alone, 2),
    ]
    title = f"The operator's processor time for a change of one network on {n_nodes} nodes"
    comparison.table("rollout", title, rows)


def stopped(comparison):
    n_nodes = comparison.size(300, 10)
    old, new = (costs_of_reports(comparison, build, n_nodes) for build in (RELEASE, THIS_BUILD))
    rows = [
        ("after a complete rollout, ms", old[0], new[0], None),
        ("after an undone change, ms", old[1], new[1], None),
        ("the quotient", old[1] / old[0], new[1] / new[0], 1),
    ]
    title = f"The operator's processor time for a node's report: {n_nodes} nodes, 10 networks"
    comparison.table("stopped", title, rows)
