# SPDX-License-Identifier: Apache-2.0
"""What statd believes about a pod's nftables stays true, or is corrected."""

import contextlib
import subprocess

import pytest

import netclaim as nc
from filter_node import FilterNode, at, own
from lan_node import NETWORK, kinds
from procs import BUILD, STATD_USER, wait_for
from scrape import ENDPOINT, Metrics
from twin_daemons import ProxiedNode

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

WEB = [{"ports": [{"port": 80}]}]
RESTORED = "has restored its tables"


@pytest.fixture
def node(procs, rundir, world):
    return FilterNode(procs, rundir, world)


def is_filtered(node, use):
    return node.accepts(use, own(5)[0], 80) and not node.accepts(use, own(5)[0], 81)


def replace_parent(node, meanwhile):
    node.world.node.ip("link delete lan")
    wait_for(lambda: "lost" in kinds(node), 10, node.rows)
    meanwhile()
    node.world.cable("lan")
    node.world.node.ip("link set lan up")
    wait_for(lambda: "has device lan-0 again" in node.statd.log, 10, node.rows)


def test_queue_with_the_name_of_a_filtered_link_leaves_its_tables(node, world):
    world.node.ip("link add nic0 up numrxqueues 8 type veth peer name nic0-peer")
    world.node.ip("link set nic0-peer up")
    managers = {
        "macvlan": {"enabled": True, "ifaces": [{"parentIfName": "lan", "count": 1}]},
        "rxQueue": {"enabled": True, "ifaces": [{"ifName": "nic0", "count": 1}]},
    }
    pools = [
        {"name": "lan", "filter": {"deviceManagers": ["macvlan"]}, "ingress": WEB},
        {"name": "queues", "filter": {"deviceManagers": ["rxQueue"]}},
    ]
    node.tree = None
    node.configure(nc.config(managers, pools))
    node.start_daemons()
    node.play_draplugind()
    use = node.use(0, at(5))
    share = nc.result(
        "nic0", share="a" * 8 + "-aaaa" * 3 + "-" + "a" * 12, capacity={"rxQueues": "1"}
    )
    parameters = [nc.opaque({"podIfName": "net1"})]
    use.prepare()
    use.attach()
    queue = nc.Claim(node, "queue", [share], parameters, pod_uid=use.sandbox["podUID"])
    node.hook.call("claim.prepare", queue.ref)
    before = use.pod.run("nft", "--handle", "--stateless", "list ruleset")
    use.attach()
    assert [row["State"] for row in node.rows()] == ["attached"] * 2
    assert use.pod.run("nft", "--handle", "--stateless", "list ruleset") == before
    assert is_filtered(node, use)


def test_filter_comes_back_while_the_manager_is_away(node):
    node.start_filtered(ingress=WEB, statd=("--watch-interval", "0.3"))
    use = node.use(0, at(5))
    use.prepare()
    use.attach()
    node.kill("dmgr-macvlan")
    use.pod.run("nft", "flush ruleset")
    node.statd.wait_log(RESTORED)
    assert is_filtered(node, use)


def test_another_change_does_not_end_the_report_of_a_missing_filter(node):
    node.start_filtered(ingress=WEB, statd=("--watch-interval", "1", *ENDPOINT))
    with node.use(0, at(5)) as use:
        for times in 1, 2, 3:
            use.pod.run("nft", "delete table inet netclaim-net1")
            wait_for(lambda n=times: node.statd.log.count(RESTORED) == n, 10, RESTORED)
        use.pod.run("nft", "delete table inet netclaim-net1")
        wait_for(lambda: kinds(node) == ["altered"], 10, node.rows)
        sysctls = {"interfaceSysctlIPv4": {"arp_accept": "1"}}
        node.set_spec(pools=[node.spec()["pools"][0] | {"parameters": sysctls}])
        options = "--config", node.config_path, "--runtime-dir", node.runtime_dir
        subprocess.run([BUILD / "statd", "--reload", *options, "--user", STATD_USER], check=True)
        node.statd.wait_log("has new values for: arp_accept")
        looks = Metrics().value("netclaim_watch_looks_total")
        wait_for(lambda: Metrics().value("netclaim_watch_looks_total") > looks, 10, "a look")
        assert kinds(node) == ["altered"] and "is over" not in node.statd.log


def test_new_link_gets_the_filter_that_the_pod_has_removed_meanwhile(node):
    node.start_filtered(ingress=WEB, statd=("--watch-interval", "0"))
    with node.use(0, at(5)) as use:
        replace_parent(node, lambda: use.pod.run("nft", "flush ruleset"))
        assert is_filtered(node, use)


def test_link_of_a_removed_pool_is_repaired_behind_its_filter(node):
    node.start_filtered(ingress=WEB)
    with node.use(0, at(5)) as use:
        node.change_spec(pools=[{"name": "other", "filter": {}}])
        use.attach()
        replace_parent(node, lambda: None)
        assert is_filtered(node, use)


def test_update_that_keeps_failing_has_pauses(procs, rundir, world):
    def routed(gateway):
        return NETWORK | {"routes": [{"destination": "198.18.2.0/24", "gateway": gateway}]}

    with contextlib.closing(ProxiedNode(procs, rundir, world)) as node:
        node.start_networks(routed("192.0.2.1"))
        with node.use("lan-0") as use:
            node.change_spec(networks=[routed("192.0.2.255")])
            node.recover([use])
            wait_for(lambda: kinds(node) == ["outdated"], 10, node.rows)
            wait_for(lambda: node.proxy.is_idle_for(0.5), 5, "a pause")
