# SPDX-License-Identifier: Apache-2.0
"""netclaim in large clusters, beside the last release: the groups and their options."""

import argparse
import subprocess

import cluster_measures  # noqa: F401  # isort: skip, it extends the path

import scale_addresses
import scale_annotation
import scale_operator
import scale_rollouts
import scale_scheduler
import scale_writes
import servers
from scale_comparison import Comparison

GROUPS = {
    "scheduler": scale_scheduler.scheduler,
    "burst": scale_addresses.burst,
    "exact": scale_addresses.exact,
    "operator": scale_operator.operator,
    "rollouts": scale_rollouts.rollouts,
    "stopped": scale_rollouts.stopped,
    "writes": scale_writes.writes,
    "annotation": scale_annotation.annotation,
}


def parse_groups(text):
    for name in text.split(","):
        if name not in GROUPS:
            raise argparse.ArgumentTypeError(f"{name} is none of {','.join(GROUPS)}")
    return text.split(",")


def parse_version(text):
    """Accepts 1.34, v1.34 and v1.34.3."""
    wanted = servers.number_of(text)
    for version in servers.versions():
        if len(wanted) >= 2 and servers.number_of(version)[: len(wanted)] == wanted:
            return version
    raise argparse.ArgumentTypeError(f"{text} is none of {', '.join(servers.versions())}")


def add_options(parser):
    parser.add_argument(
        "--scale-only",
        type=parse_groups,
        default=list(GROUPS),
        metavar="A,B",
        help=f"groups of scale: {','.join(GROUPS)} (all)",
    )
    parser.add_argument(
        "--scale-kubernetes",
        type=parse_version,
        metavar="VERSION",
        help="the control plane of scale, such as 1.34 (the newest that is built)",
    )
    parser.add_argument(
        "--scale-profiles", metavar="DIR", help="save CPU profiles of the scheduler there"
    )


def scale(report, chosen):
    built = servers.built_versions()
    version = chosen.scale_kubernetes or (built or servers.versions())[0]
    if version not in built:
        # This network namespace reaches no registry.
        print(f"\nNo cluster: 'tests/cluster/servers.py build {version}' makes it", flush=True)
        return
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    print(flush=True)
    comparison = Comparison(report, chosen, version)
    for name in chosen.scale_only:
        comparison.progress(f"scale: {name}")
        GROUPS[name](comparison)
