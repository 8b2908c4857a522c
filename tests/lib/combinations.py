# SPDX-License-Identifier: Apache-2.0
"""The ways to configure a network, and what the manual promises for each. No code of netclaim."""

import collections
import itertools
import random
from typing import NamedTuple


class Case(NamedTuple):
    source: str
    families: tuple  # 0 is IPv4, and 1 is IPv6
    gateway: bool
    routes: str
    default_route: str
    device: str
    asking: str
    limits: bool
    has_part: bool

    def __str__(self):
        families = "+".join(f"v{4 + 2 * family}" for family in self.families)
        flags = (
            ["gateway"] * self.gateway + ["limits"] * self.limits + ["full"] * (not self.has_part)
        )
        words = self.source, families, self.routes, self.default_route, self.device, self.asking
        return "-".join((*words, *flags))


VALUES = Case(
    # "odd-ips" has the network's first family only, and a second address in another subnet.
    source=("range", "fixed", "statefulSet", "ips", "odd-ips", "dhcp", "plugin"),
    families=((0,), (1,), (0, 1)),
    gateway=(True, False),
    routes=("unset", "plain", "viaRouter", "byGateway", "empty"),
    default_route=("unset", "Preferred", "Fallback", "None"),
    device=("macvlan", "bridge", "shared", "vf"),
    asking=("limit", "template", "annotation"),
    limits=(True, False),
    has_part=(True, False),
)


def is_possible(case):
    if "ips" in case.source and case.asking != "annotation":
        return False
    if case.source == "dhcp" and case.families != (0,):
        return False
    return case.has_part or case.source not in {"dhcp", "plugin"}


def pairs_of(case):
    """A gateway shows only in a route that takes it, so each source also meets such a route."""
    pairs = set(itertools.combinations(enumerate(case), 2))
    takes_gateway = case.gateway and case.routes == "plain"
    return pairs | ({(case.source, case.has_part)} if takes_gateway else set())


def covering_cases():
    """Each possible pair of values is in one of them. A pod that does not start shows no route, so
    such cases count only for the pair that causes the refusal."""
    cases = [case for case in map(Case._make, itertools.product(*VALUES)) if is_possible(case)]
    random.Random(80).shuffle(cases)
    chosen = [next(case for case in cases if not starts(case))]
    # A set of pairs is a bit mask, because each process of pytest computes this when it starts.
    bits = collections.defaultdict(lambda: 1 << len(bits))
    pairs = {case: sum(map(bits.__getitem__, pairs_of(case))) for case in cases if starts(case)}
    missing = sum(bits.values())
    while missing:
        chosen.append(max(pairs, key=lambda case: (pairs[case] & missing).bit_count()))
        missing &= ~pairs[chosen[-1]]
    return chosen


# --- docs/routes.md, docs/addresses.md and "Address pools" in netclaim(5)


def starts(case):
    return case.gateway or case.routes != "viaRouter"


def families_of_pod(case):
    return case.families[:1] if case.source == "odd-ips" else case.families


def way_out(case, is_in_routes):
    """The interface by which a pod reaches a host behind the router, or None if it cannot.
    is_in_routes: the host is in the destination of the network's route, if there is one."""
    has_routes = case.routes in {"plain", "viaRouter", "byGateway"}
    if has_routes and is_in_routes:
        is_on_link = case.routes == "plain" and (not case.gateway or case.source == "dhcp")
        return None if is_on_link else "net1"
    has_default = case.gateway and case.routes != "empty"
    if has_routes and case.source == "dhcp":  # they replace the server's default route
        has_default = False
    return "net1" if has_default and case.default_route == "Preferred" else "eth0"


def answers(case, is_in_routes):
    """Whether such a host can connect to the pod. The node has an address in the subnet, so its
    router stands in for a gateway."""
    return case.routes != "empty" and way_out(case, is_in_routes) is not None
