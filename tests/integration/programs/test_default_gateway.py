# SPDX-License-Identifier: Apache-2.0
"""Python's netifaces, with which programs such as Home Assistant find their network."""

import json

import pytest

from program_sites import PREFERRED
from world import OUTSIDE, POD_GATEWAY, ROUTER, source_seen

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

PROGRAM = """
import json, netifaces
default = netifaces.gateways()["default"]
print(json.dumps([default.get(family) for family in (netifaces.AF_INET, netifaces.AF_INET6)]))
"""


def test_netifaces_finds_the_gateway_in_use(site, routing):
    pod = site.pod(routing)
    container = site.container(pod)
    gateways, link, sources = POD_GATEWAY, "eth0", pod.addresses
    if routing == PREFERRED:
        gateways, link, sources = ROUTER, "net1", pod.lan

    def check():
        assert tuple(source_seen(pod, site.world.peer, to) for to in OUTSIDE) == sources
        found = json.loads(container.run("python3 -c", PROGRAM))
        assert found == [[gateway, link] for gateway in gateways]

    site.verify(check)
