# SPDX-License-Identifier: Apache-2.0
"""The link with which a node tries a VLAN, by the calls that statd makes for it."""

import json

import pytest

from fake_statd import FakeStatd
from procs import wait_for
from world import WIRE, configure

pytestmark = [pytest.mark.needs_root, pytest.mark.in_vm]

ROUTER = "10.9.0.1"
MAC = "02:00:00:00:07:07"


def start(procs, rundir, world, daemon, config=None):
    directory = rundir / daemon
    directory.mkdir()
    statd = FakeStatd(directory, config).start()
    procs.start(daemon, "--runtime-dir", directory, via=world.node.inside())
    statd.next_hello()
    return statd


@pytest.mark.parametrize("kind", ["macvlan", "ipvlan"])
def test_it_hears_only_the_router_of_its_vlan(procs, rundir, world, kind):
    def is_heard(device):
        pod, probe = world.pod(), {"hardwareAddress": MAC} if kind == "macvlan" else {}
        allocation = {"device": device, "claimUID": "trial"}
        request = {"allocation": allocation, "ifName": "trial", "sandboxID": "trial"}
        manager.call_in_pod("device.attach", request | {"trial": True, "lanProbe": probe}, pod)
        question = {"ifName": "trial", "listenMilliseconds": 1000, "sharesMAC": not probe}
        question["packets"] = [{"kind": "probe", "address": ROUTER}]
        return ROUTER in netnsd.call("netns.ask", question, [pod.fd]).get("answers", {})

    def vlan_links():
        return [link for link in json.loads(world.node.ip("-j link show type vlan")) if link]

    configure(
        world.peer,
        f"link add link {WIRE} name v7 up type vlan id 7",
        f"address add {ROUTER}/24 dev v7",
    )
    world.cable("lan")
    world.node.ip("link set lan up")
    entry = {"parentIfName": "lan", "count": 1, "type": kind}
    ifaces = [entry | {"group": f"v{vlan}", "vlan": vlan} for vlan in (7, 8)]
    netnsd = start(procs, rundir, world, "netnsd")
    manager = start(procs, rundir, world, "dmgr-macvlan", {"enabled": True, "ifaces": ifaces})
    manager.restore()
    devices = {device["name"]: device for device in manager.next_inventory()}
    assert is_heard(devices["v7-0"]) and not is_heard(devices["v8-0"])
    wait_for(lambda: not vlan_links(), 30, "the end of the VLAN interfaces")
    procs.finish()
    manager.stop()
    netnsd.stop()
