# SPDX-License-Identifier: Apache-2.0
"""Compares each running pod with its twin, a new pod with the same claim.

netclaim has no signal for "all changes are applied". So a pod may differ until a deadline, and the
twin is replaced meanwhile, in case it has started before netclaim knew of the last change.
"""

import ipaddress
import json
import re
import time

from twin_reach import reach_of
from twin_scene import Difference
from twin_view import differences, links_of, view_of

TWIN_SECONDS = 1.5  # after which a twin that differs is replaced
DIAGNOSED = 4  # of so many pods that are compared, one is also diagnosed
COMPARISONS = ("settings", "routing", "sysctls", "nftables")
FIRST_SILENCE, LAST_SILENCE = 0.05, 0.4  # seconds after which a probe counts as unanswered


def is_outside_its_range(scene, row, problem):
    """A running pod keeps such an address, and is rightly marked."""
    named = re.search(r"network (\w+) no longer has the address ([\d.]+)/", problem["message"])
    if not named or f'"{named[2]}/' not in json.dumps(row["Config"]):
        return False
    first, last = map(ipaddress.ip_address, scene.networks[named[1]]["range"].split("-"))
    return not first <= ipaddress.ip_address(named[2]) <= last


def problems_of(scene, pod):
    rows = scene.rows_of(pod)
    lines = [f"{row['DeviceName']} is {row['State']}" for row in rows if row["State"] != "attached"]
    return lines + [
        f"{problem['kind']}: {problem['message']}"
        for row in rows
        for problem in row.get("Problems", ())
        if not is_outside_its_range(scene, row, problem)
    ]


def look(scene, pod, twin, silence):
    """The differences at this moment."""
    sandboxes = pod.use.pod, twin.use.pod
    present = [parent for parent in scene.parents.values() if parent.index]
    networks = {parent.index: parent.segment.network for parent in present}
    try:
        found = differences(*(view_of(sandbox, networks) for sandbox in sandboxes))
    except FileNotFoundError as error:
        return {"links": [f"a link was deleted during the comparison: {error}"]}
    addresses = [address.partition("/")[0] for parent in present for address in parent.addresses]
    reach = reach_of(sandboxes, pod.networks, scene.world.node, addresses, scene.hosts, silence)
    found |= differences(*({"reach": lines} for lines in reach))
    if old := scene.old_leases(pod):
        found["leases"] = [f"running: {address}" for address in old]
    if (problems := problems_of(scene, pod)) and not problems_of(scene, twin):
        found["problems"] = [f"running: {line}" for line in problems]
    return found


def compare_with_one_twin(scene, pod, silence):
    twin = scene.launch(pod, scene.deadline())
    found = {}

    def is_equal():
        nonlocal found
        found = look(scene, pod, twin, silence)
        return not found

    try:
        scene.comes_true(is_equal, time.monotonic() + TWIN_SECONDS)
    finally:
        scene.remove(twin)
    return found


def false_differences(scene, pod):
    """The pod is as a new one, so statctl diagnose must find no difference from its description."""
    done = scene.node.run_statctl("-o", "json", "diagnose", pod.use.sandbox["podUID"])
    devices = json.loads(done.stdout)["devices"] if done.stdout else []
    checks = [check for device in devices for check in device["checks"]]
    return [c["message"] for c in checks if c["check"] in COMPARISONS and c["result"] == "bad"]


def compare_pod(scene, name, pod):
    deadline, silence = scene.deadline(), FIRST_SILENCE
    scene.comes_true(lambda: scene.is_attached(pod) and scene.node.proxy.quiet(), deadline)
    if scene.keeps_another_parent(pod):
        return
    scene.counts["pods compared"] += 1
    while found := compare_with_one_twin(scene, pod, silence):
        if time.monotonic() > deadline:
            raise Difference(f"pod {name} in {pod.networks} differs from a new pod", found)
        silence = min(2 * silence, LAST_SILENCE)
    while scene.counts["pods compared"] % DIAGNOSED == 0 and (
        found := false_differences(scene, pod)
    ):
        if time.monotonic() > deadline:
            raise Difference(
                f"pod {name} is as a new pod, but diagnose disagrees", {"shown": found}
            )


def check_loss_is_reported(scene, name, pod):
    """For a pod that can have no twin now."""

    def is_true():
        has_links = {f"net{n + 1}" for n in range(len(pod.networks))} <= {*links_of(pod.use.pod)}
        return has_links or not scene.is_attached(pod)

    if not scene.comes_true(is_true, scene.deadline()):
        raise Difference(f"pod {name} lacks a link", {"problems": ["no row reports the loss"]})


def compare(scene):
    """Raises a Difference."""
    for name, pod in scene.pods.items():
        (compare_pod if scene.can_start(pod) else check_loss_is_reported)(scene, name, pod)
        if missing := pod.foreign.missing():
            raise Difference(f"pod {name} has lost what it had added itself", {"lost": missing})
