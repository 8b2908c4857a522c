# SPDX-License-Identifier: Apache-2.0
"""Each test runs twice: with pods of the CNI plugins, and with pods of netclaim."""

import pytest

import containers
from program_sites import PLAIN, PREFERRED, NetclaimSite, PluginSite


@pytest.fixture(params=[PluginSite, NetclaimSite], ids=["plugins", "netclaim"])
def site(request, world, procs):
    containers.image()
    with request.param(procs, world) as made:
        yield made


@pytest.fixture(params=[PLAIN, PREFERRED])
def routing(request):
    return request.param
