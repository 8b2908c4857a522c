# SPDX-License-Identifier: Apache-2.0
"""The adapter of a claim's queue, or its rules, go and come back; or it fails to answer.

tests/vm/test_queues.py has the same for a lease.
"""

import errno

import pytest

import mprpc
import queue_adapter as sim
from procs import wait_for
from queue_node import IPS, NIC, QUEUES, QueueNode, add_veth

pytestmark = pytest.mark.needs_root

HTTP = {"podEndpoint": {"port": "8080", "protocol": "TCP"}}


@pytest.fixture
def adapter(rundir, world):
    add_veth(world)
    simulated = sim.QueueAdapter(rundir, NIC, QUEUES)
    yield simulated
    simulated.trap.close()


@pytest.fixture
def node(procs, rundir, world, adapter):
    node = QueueNode(procs, rundir, world, adapter)
    node.start()
    yield node
    procs.finish()  # they cannot end without the simulation


def wait_steered(node):
    adapter = node.adapter
    wait_for(lambda: list(adapter.targets().values()) == [7, 7], 8, "the rules")
    wait_for(lambda: 7 not in adapter.table, 8, "a table without the queue")
    node.wait_well()


def rename(node, name):
    node.world.node.ip(f"link set {NIC} down")
    node.adapter.name = name
    node.world.node.ip(f"link set {NIC} name {name} up")


@pytest.mark.parametrize("away", [(), ("dmgr-rxqueue",), ("statd",)], ids=str)
def test_rules_return_after_a_reset(node, adapter, away):
    with node.use(HTTP) as use:
        for name in away:
            node.kill(name)
        node.world.node.ip("link set far down")
        adapter.reset()
        node.world.node.ip("link set far up")
        node.restart(*away)
        node.wait_serving()
        if "statd" in away:
            node.wait_problem("lost", f"its n-tuple rule on {NIC} was deleted")
            use.attach()  # as nrihookd does
        wait_steered(node)
    assert adapter.rules == {}


def test_rules_are_turned_off_and_on(node, adapter):
    with node.use(HTTP) as use:
        adapter.has_ntuple, adapter.rules = False, {}
        node.report_a_change()
        node.wait_problem("lost", f"`ethtool -K {NIC} ntuple on`")
        wait_for(lambda: "DeviceLost" in str(use.claim.status), 5, "the condition")
        adapter.has_ntuple = True
        node.report_a_change()
        wait_steered(node)


@pytest.mark.parametrize("is_configured", [True, False])
def test_adapter_is_deleted_and_created_again(node, adapter, is_configured):
    with node.use(HTTP) as use:
        if not is_configured:
            node.offer(enabled=False)
            wait_for(lambda: 6 in adapter.table, 5, "a table with the free queue")
            node.wait_serving()
            use.attach()
        address = node.world.node.links()[NIC]["address"]  # as another port of a bond has it
        node.world.node.ip(f"link add twin address {address} numrxqueues 8 type veth")
        node.world.node.ip(f"link delete {NIC}")
        adapter.reset()
        node.wait_problem("lost", f"its adapter {NIC} does not exist")
        add_veth(node.world)
        wait_steered(node)
    assert adapter.rules == {}


def test_queue_goes_before_the_pod_starts(node, adapter):
    use = node.use(HTTP)
    use.prepare()
    node.world.node.ip(f"link set {NIC} down")
    node.wait_problem("lost", f"its adapter {NIC} is down")
    node.world.node.run("ethtool", "-L", NIC, "rx", "6")
    node.world.node.ip(f"link set {NIC} up")
    node.wait_problem("lost", f"it is queue 7 of {NIC}, which has only 6 receive queues now")
    node.report_a_change()
    node.wait_well("prepared")
    use.attach()
    wait_steered(node)


@pytest.mark.parametrize("away", [(), ("dmgr-rxqueue",)], ids=str)
def test_rules_end_with_the_pod_on_a_renamed_adapter(node, adapter, away):
    with node.use(HTTP):
        for name in away:
            node.kill(name)
        rename(node, "nic9")
        if not away:
            node.world.node.ip(f"link add {NIC} up numrxqueues 2 type veth peer name other")
        node.restart(*away)
        node.wait_serving()
    assert adapter.rules == {}


@pytest.mark.parametrize("error", [errno.EIO, errno.EINVAL], ids=errno.errorcode.get)
def test_read_that_fails_loses_no_record(node, adapter, error):
    adapter.refusals[sim.GRSSH] = error
    node.restart("dmgr-rxqueue")
    wait_for(lambda: "RSS" in node.notes(), 5, "a note")
    adapter.refusals.clear()
    node.offer(enabled=False)
    wait_for(lambda: adapter.is_default, 5, "the earlier table")


def test_detach_that_cannot_read_the_rules_is_repeated(node, adapter):
    with node.use(HTTP) as use:
        for command in sim.RULE_COUNT, sim.RULE_ALL, sim.RULE_GET:
            adapter.refusals = {command: errno.EIO}
            with pytest.raises(mprpc.Error, match="Input/output error"):
                use.detach()
        adapter.refusals = {}
    assert adapter.rules == {}


def test_rules_that_cannot_be_read_are_not_lost(node, adapter):
    with node.use(HTTP):
        adapter.refusals[sim.RULE_COUNT] = errno.EIO
        node.restart("dmgr-rxqueue")
        wait_for(lambda: "reading its n-tuple rules: Input/output" in node.notes(), 5, "a note")
        assert not node.problems() and not node.offered()
        adapter.refusals.clear()


def test_rule_of_a_failed_attach_ends_with_the_next(node, adapter):
    """The first rule cannot be deleted again, and the next sandbox has another address."""
    use = node.use(HTTP)
    use.prepare()
    adapter.size, adapter.refusals = 1, {sim.RULE_DELETE: errno.EIO}
    with pytest.raises(mprpc.Error, match="is full"):
        use.attach()
    adapter.size, adapter.refusals = 16, {}
    assert len(adapter.rules) == 1
    use.attach_with = {"ips": [IPS[0] + "0"]}
    use.attach()
    assert len(adapter.rules) == 1
    use.__exit__()
    assert adapter.rules == {}
