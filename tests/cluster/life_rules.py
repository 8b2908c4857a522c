# SPDX-License-Identifier: Apache-2.0
"""What must hold after each step of a cluster's life, as the manual promises it.

- No address answers from two hosts.
- A pod that starts answers in the segment of its network, at an address of today's range. It goes
  on answering there while it runs.
- A pod starts unless may_wait() knows a cause. A mistaken change is no cause after a boot.
- A removed network is served while a pod has it, and goes after its last pod.
- After a boot a pod has its old address, if that address has been its network's all the time.

The objects of the API server only say when to look, and why a pod may wait.
"""

from life_networks import OF_TEAMS, STATEFUL, addresses_for
from operator_netclaim import NODES, condition_of
from played_nodes import part_of, span
from procs import wait_for


def wait_until_none(walk, find_problem, what):
    """Waits until find_problem() returns nothing."""
    last = []

    def is_over():
        for machine in walk.running_nodes():
            machine.check_daemons()
        last[:] = [find_problem()]
        return not last[0]

    wait_for(is_over, walk.seconds, lambda: f"{last[0]}: {what}")


def parents_of(entries):
    return {entry["name"]: entry.get("parent", "eth0") for entry in entries}


def spec_of(walk, machine):
    return walk.cluster.get(f"{NODES}/{machine.node}")["spec"]


def lost_networks(walk, machine, spec=None):
    """Those whose parent, in the node's NodeConfig, does not exist."""
    parents = parents_of((spec or spec_of(walk, machine)).get("networks", ()))
    return {name for name, parent in parents.items() if parent not in machine.links}


def is_current(found):
    return found.get("status", {}).get("observedGeneration") == found["metadata"]["generation"]


# --- the cluster has followed a step


def wait_settled(walk):
    wait_until_none(walk, lambda: next(unsettled(walk), None), "a cluster at rest")


def unsettled(walk):
    for machine in walk.running_nodes():
        machine.why_not_serving()  # a node runs its configuration only with a kubelet
    configs = {found["metadata"]["name"]: found for found in walk.cluster.items(NODES)}
    if walk.operatord:
        yield from follow_removals(walk, configs.values())
        yield from unsettled_rollouts(walk)
    for name, machine in walk.nodes.items():
        if name not in configs or (machine.is_on and not is_current(configs[name])):
            yield f"{name} has not reported"
        elif walk.operatord:
            yield from (
                f"{name} {text}" for text in faults_of(walk, machine, configs[name]["spec"])
            )


def follow_removals(walk, configs):
    """Forgets the removed networks that no node has, and yields those that should be gone."""
    served = {name for found in configs for name in parents_of(found["spec"].get("networks", ()))}
    for name in walk.leaving():
        pods = [p for machine in walk.nodes.values() for p in machine.pods if p.network == name]
        holders = [pod.name for pod in pods if pod.sandbox or pod.keeps_address]
        if name not in served:
            assert not holders, f"{name} is removed under {holders}"
            del walk.in_force[name]
        elif not pods and len(walk.running_nodes()) == len(walk.nodes):
            yield f"{name} has no pod, and is still served"


def unsettled_rollouts(walk):
    for found in walk.objects():
        name = found["metadata"]["name"]
        own = {name} if name in OF_TEAMS else {*walk.in_force, *walk.mistakes} - {*OF_TEAMS}
        causes = {"Stopped": walk.mistakes.keys(), "InUse": walk.leaving()}
        wanted = [reason for reason, names in causes.items() if own & names] or ["Complete"]
        condition = is_current(found) and condition_of(found["status"], "RolledOut")
        if not condition or condition["reason"] not in wanted:
            yield f"the rollout of {name} is not {wanted}: {condition}"


def faults_of(walk, machine, spec):
    """Of a NodeConfig that the operator has had time to write."""
    parents = parents_of(spec.get("networks", ()))
    if parents.keys() != walk.in_force.keys() or any(
        parent not in walk.parents[name] for name, parent in parents.items()
    ):
        yield f"has neither the last good networks nor those of a later change: {parents}"
        return
    for name in lost_networks(walk, machine, spec):
        if not machine.is_on or machine in walk.booted[name]:
            yield f"is not set back to the last good version of {name}"
    of_others = {pod.host.address for pod in walk.pods() if pod.sandbox and pod.node is not machine}
    for name, network in walk.in_force.items():
        part = part_of(spec, name)
        if part - network.addresses():
            yield f"may give out {sorted(part - network.addresses())}, which {name} does not have"
        if name != STATEFUL and part & of_others:
            yield f"may give out {sorted(part & of_others)}, which pods of other nodes have"


def wait_without_spare_addresses(walk, machine):
    def spare():
        spec = spec_of(walk, machine)
        parts = (part_of(spec, name) for name in walk.in_force if name != STATEFUL)
        return sorted(set().union(*parts) - {pod.claimed for pod in machine.pods})

    wait_until_none(walk, spare, f"the end of these addresses on {machine.node}")


# --- pods


def start_pods(walk):
    """Plays the kubelets until each pod runs or may wait, and asks the wire."""
    started = []

    def stuck():
        if walk.operatord and walk.leaving():
            wait_settled(walk)
        for machine in walk.running_nodes():
            started.extend(p for p in machine.pods if not p.sandbox and machine.try_to_start(p))
        waiting = (p for machine in walk.running_nodes() for p in machine.pods if not p.sandbox)
        pod = next((pod for pod in waiting if not may_wait(walk, pod)), None)
        return pod and f"{pod.name} does not start on {pod.node.node}: {pod.refusal}"

    wait_until_none(walk, stuck, "its start")
    for pod in started:
        if pod.network in walk.in_force:
            pod.segment = walk.in_force[pod.network].segment
    for name, segment in walk.segments.items():
        hosts = [pod.host for pod in walk.pods() if pod.sandbox and pod.segment == name]
        segment.check(hosts, walk.seconds)
    for pod in started:
        check_address(pod, walk.in_force.get(pod.network))
        pod.claimed, pod.keeps_address = pod.host.address, True


def check_address(pod, network):
    got = f"{pod.name} has started with {pod.host.address}"
    assert network, f"{got}, but its network was removed"
    assert pod.host.address in addresses_for(pod, network), f"{got}, which is not of {network}"
    assert not pod.keeps_address or pod.host.address == pod.claimed, f"{got}, not {pod.claimed}"


def offers(walk, pod):
    return pod.network in walk.in_force and pod.network not in lost_networks(walk, pod.node)


def may_wait(walk, pod):
    """The pod's node lacks its network, or each address that the pod could get is taken."""
    if not offers(walk, pod):
        return True
    if pod.keeps_address:
        return False
    free = addresses_for(pod, walk.in_force[pod.network])
    free -= {segment.printer.address for segment in walk.segments.values() if segment.printer}
    for other in walk.pods():
        if other.sandbox:
            free.discard(other.host.address)
        elif other.claimed in free and other is not pod and holds_while_waiting(walk, other):
            free.discard(other.claimed)
    if not free or pod.network == STATEFUL:
        return not free
    if not walk.operatord:
        return not free & part_of(spec_of(walk, pod.node), pod.network)
    running = {machine.node for machine in walk.running_nodes()}
    for node, holding in walk.operator.ledger().items():
        if node not in running:
            free = free.difference(*map(span, holding.get("part", []) + holding.get("retired", [])))
    return not free


def holds_while_waiting(walk, pod):
    """A claim that cannot be prepared may keep its old address from other pods."""
    return pod.node.is_on and not (
        offers(walk, pod) and pod.claimed in addresses_for(pod, walk.in_force[pod.network])
    )
