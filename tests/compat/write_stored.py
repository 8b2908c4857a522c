# SPDX-License-Identifier: Apache-2.0
"""Lets the last release write its bundles of stored/. Run it once for each release:

tests/python -m pytest tests/compat/write_stored.py
"""

import contextlib

import pytest
import yaml

import mprpc
import releases
import stored
from filter_node import FilterNode, at
from lan_node import NETWORK, OF_POOL, RANGE, LanNode
from nri_wire import RUN
from planning_node import PlanningNode
from procs import wait_for
from updated_node import VF, make_pods
from world import LAN_SUBNETS, ROUTER, UPLINK

pytestmark = pytest.mark.needs_root


@pytest.fixture
def save(procs, old):
    procs.build = old.build

    def write(name, node):
        node.wait_status_written()
        stored.save(f"{releases.LAST}/{name}", stored.files_of(node))

    return write


def test_values(old):
    values = yaml.safe_load((old.source / "k8s/values.yaml").read_text())
    stored.save(f"{releases.LAST}/values", values)


def test_devices(updated_node, old, save):
    node = updated_node
    running, waiting = make_pods(node)
    node.start(old)
    for pod in *running, waiting:
        assert "error" not in node.prepare(pod)
    for pod in running:
        node.event(RUN, pod)
    node.sysfs.remove_netdev(VF, "vf0")
    node.shown([*running, waiting])
    save("devices", node)


@pytest.mark.parametrize("source", ["ranges", "ipam", "dhcp"])
def test_child(procs, rundir, world, save, source):
    """Its address is not the first that a new pod would get."""
    node = LanNode(procs, rundir, world)
    first = {"rangeStart": "192.0.2.100"}
    plugin = {"type": "host-local", "subnet": LAN_SUBNETS[0]} | first | node.plugin_state()
    if source == "dhcp":
        node.serve()
    pool = {"ranges": [RANGE | first], "ipam": plugin, "dhcp": {}}[source]
    node.start_on_lan(pool={source: pool, "routes": [{"destination": "198.51.100.0/24"}]})
    with node.claim(OF_POOL, 1) as other:
        node.claim(OF_POOL).__enter__()
    node.wait_status_written()
    wait_for(lambda: len([*rundir.glob("ipam/*")]) == (source == "ipam"), 10, "the release")
    other.claim.path.unlink()
    other.claim.status_path.unlink(missing_ok=True)
    save(f"child-{source}", node)


def test_filter(procs, rundir, world, save):
    node = FilterNode(procs, rundir, world)
    node.start_filtered(ingress=[{"ports": [{"port": 80}]}], antiSpoofing=True)
    with node.use(0, at(5)):
        save("filter", node)


def test_routing(procs, rundir, world, save):
    node = LanNode(procs, rundir, world)
    network = NETWORK | {"gateway": ROUTER[0]}
    network |= {"parameters": {"interface": {"sourceRoutingOnly": True}}}
    node.start_networks(network | {"addressSpace": "lab"})
    with node.use("lan-0"):
        save("routing", node)


def test_lost_device(procs, rundir, world, save):
    node = LanNode(procs, rundir, world)
    node.start_networks(NETWORK | {"parent": UPLINK})
    node.use("lan-0").__enter__()
    world.node.ip(f"link delete {UPLINK}")
    wait_for(lambda: node.rows()[0].get("Problem"), 10, "the loss")
    save("lost", node)


def test_failed_attach(procs, rundir, world, save):
    node = LanNode(procs, rundir, world)
    node.start_on_lan()
    use = node.claim({}, podIfName="eth0")
    use.prepare()
    with contextlib.suppress(mprpc.Error):
        use.attach()
    assert node.rows()[0]["Problem"]
    save("failed", node)


def test_queues(queue_node, save):
    queue_node.ethtool("-X nic0 weight 1 0 3 1 0 0 2 2")
    queue_node.start()
    save("rss", queue_node)


def test_host(procs, rundir, world, save):
    node = PlanningNode(procs, rundir, world)
    node.start(NETWORK | {"gateway": ROUTER[0]})
    for name in "first", "second":
        has_router = f"until [ -e {node.claims_dir}/.routers.json ]; do sleep 0.1; done"
        options = "--statd-user", stored.STATD_USER, "--network", "lan", "--name", name
        done = node.on_host("netclaim-run", *options, "--", "sh", "-c", has_router)
        assert done.returncode == 0, done.stderr
    save("host", node)
