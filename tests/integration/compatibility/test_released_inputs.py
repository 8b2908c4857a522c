# SPDX-License-Identifier: Apache-2.0
"""Claims and hosts that release 0.2.0 accepted, and that a stricter check could refuse."""

import json
import pathlib
import subprocess

import pytest

import netclaim as nc
from procs import wait_for
from world import OUTSIDE, PEER, configure, source_seen
from world_node import FUNCTIONS

pytestmark = pytest.mark.needs_root

NET1 = {"podIfName": "net1"}
INHERIT = NET1 | {"interface": {"addressing": "Inherit"}}
OWN = "10.8.0.5"  # of fn0
OF_GPU = {"opaque": {"driver": "gpu.example.com", "parameters": {"a": 1, "vlan": "none"}}}


def configure_as_a_cloud(node, with_rules=True):
    """Each function has a default route in a table of its own."""
    for n, name in enumerate(FUNCTIONS):
        address, table = f"10.8.0.{5 + n}", 100 + n
        configure(
            node,
            f"link set {name} up",
            f"address add {address}/24 dev {name}",
            f"route add default via {PEER[0]} dev {name} table {table}",
            *(f"rule add {side} {address} table {table}" for side in ("from", "to") if with_rules),
        )


@pytest.mark.parametrize("with_rules", [False, True])
def test_inherit_with_a_default_route_in_another_table(machine, world, with_rules):
    """The pod gets the route in the same table, and the rules stay on the host."""

    def routing():
        return world.node.ip("route show table 100"), world.node.ip("rule")

    configure_as_a_cloud(world.node, with_rules)
    before = routing()
    machine.start()
    done = machine.run(world.pod(), INHERIT, "sh", "-c", "ip route show table 100; ip rule")
    assert done.returncode == 0, done.stderr
    assert done.stdout.startswith(f"default via {PEER[0]} dev net1")
    assert "lookup 100" not in done.stdout
    wait_for(lambda: routing() == before, what=routing)
    again = machine.run(world.pod(), {"interface": INHERIT["interface"]}, "true", count=2)
    assert again.returncode == 0, again.stderr


def test_rule_of_the_claim_selects_the_inherited_table(machine, world):
    configure_as_a_cloud(world.node)
    machine.start()
    rules = {"rules": [{"source": f"{OWN}/32", "table": 100}]}
    with machine.use("0000-3b-02-0", INHERIT | rules) as use:
        assert " dev net1 table 100 " in use.pod.ip(f"route get {OUTSIDE[0]} from {OWN}")
        assert " dev eth0 " in use.pod.ip(f"route get {OUTSIDE[0]}")
        assert source_seen(use.pod, world.peer, OUTSIDE[0], OWN) == OWN


def run_changed(machine, change):
    """Shows net1 with netclaim-run. change makes the file's objects of the claim."""
    machine.start()
    argv = machine.command(machine.world.pod(), NET1, "ip", "link", "show", "net1")
    path = pathlib.Path(argv[argv.index("--claim") + 1])
    path.write_text("\n---\n".join(map(json.dumps, change(json.loads(path.read_text())))))
    return subprocess.run(argv, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("at", [0, 1])
def test_command_whose_claim_has_parameters_for_another_driver(machine, at):
    def change(claim):
        claim["spec"]["devices"]["config"].insert(at, OF_GPU)
        return [claim]

    done = run_changed(machine, change)
    assert done.returncode == 0, done.stderr


def test_command_whose_class_has_parameters_for_another_driver(machine):
    of_pool = {"kind": "DeviceClass", "metadata": {"name": "lan"}, "spec": {"config": [OF_GPU]}}
    done = run_changed(machine, lambda claim: [claim, of_pool])
    assert done.returncode == 0, done.stderr


def test_command_whose_claim_misspells_the_driver_is_refused(machine):
    def change(claim):
        claim["spec"]["devices"]["config"][0]["opaque"]["driver"] = nc.DRIVER[:-1]
        return [claim]

    assert f"this driver's name is {nc.DRIVER}" in run_changed(machine, change).stderr
