# SPDX-License-Identifier: Apache-2.0
"""Markers for tests that assert the right behaviour where netclaim has a defect.

Such a test counts as an expected failure only if it fails by that defect. If it fails otherwise,
or passes, the run fails: the change that mends the defect removes its marker.
"""

import pytest


class RouteConflict(Exception):
    """netclaim has refused a pod because of a route that the claim did not ask for."""


def raise_route_conflict(message):
    """Raises RouteConflict if this error message of netclaim reports one."""
    if "the pod has another route to it with the same metric" in message:
        raise RouteConflict(message)


route_conflict = pytest.mark.xfail(
    raises=RouteConflict,
    reason="a route from DHCP, an IPAM plugin or a pool collides with one that the pod has",
)
