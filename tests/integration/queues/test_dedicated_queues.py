# SPDX-License-Identifier: Apache-2.0
"""RSS and steering of dmgr-rxqueue on a simulated adapter; tests/vm has igb and netdevsim."""

import errno
import json
import uuid

import pytest

import mprpc
import netclaim as nc
import queue_adapter as sim
from procs import wait_for
from queue_drivers import as_it_was_given, with_more_bits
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
    yield QueueNode(procs, rundir, world, adapter)
    procs.finish()  # they cannot end without the simulation


def until(condition, what):
    wait_for(condition, 5, what)


def refusal(node, use):
    """Of the prepare or the attach. Nothing is left of it."""
    before = dict(node.adapter.rules), len(node.rows())
    with pytest.raises(mprpc.Error) as raised:
        use.prepare()
        use.attach()
    assert node.adapter.rules == before[0]
    use.unprepare()
    assert len(node.rows()) == before[1]
    return str(raised.value)


# --- RSS


@pytest.mark.parametrize("table", [None, "weight 1 0 3 1 0 0 2 2"])
@pytest.mark.parametrize("killed", [(), ("dmgr-rxqueue",)])
def test_table_is_restored_when_the_configuration_ends(node, adapter, table, killed):
    if table:
        node.ethtool(f"-X {NIC} {table}")
    before = adapter.table, adapter.is_default
    node.start()
    assert node.offered() == [7, 6] and set(adapter.table) == set(before[0]) - {6, 7}
    stayed = [now == was for now, was in zip(adapter.table, before[0], strict=True) if was < 6]
    assert all(stayed), "flows on the node's queues have moved"
    for name in killed:
        node.kill(name)
    node.offer(enabled=False)
    node.restart(*killed)
    until(lambda: (adapter.table, adapter.is_default) == before, "the earlier table")
    until(lambda: not (node.state_dir / "dmgr-rxqueue.json").exists(), "the end of the record")


def test_table_is_recorded_before_it_is_changed(node, adapter):
    path, seen = node.state_dir / "dmgr-rxqueue.json", []
    node.ethtool(f"-X {NIC} start 4 equal 4")
    before = adapter.table
    adapter.before[sim.SRSSH] = lambda: seen.append(path.exists() and path.read_text())
    node.start()
    (record,) = json.loads(seen[0])["record"]["adapters"]
    assert list(map(int, record["rss"]["table"].split())) == before


def test_table_of_another_program_takes_the_place_of_the_recorded_one(node, adapter):
    node.start()
    node.ethtool(f"-X {NIC} start 4 equal 4")
    theirs = adapter.table
    node.report_a_change()
    until(lambda: set(adapter.table) == {4, 5}, "their table without the reserved queues")
    node.offer(enabled=False)
    until(lambda: adapter.table == theirs, "their table")


def test_fewer_queues(node, adapter):
    node.start()
    adapter.queues = 6
    node.report_a_change(6)
    until(lambda: node.offered() == [5, 4], "other queues")
    assert set(adapter.table) == {0, 1, 2, 3}
    node.offer(enabled=False)
    until(lambda: adapter.is_default, "the default")


def test_queue_of_a_claim_stays_out_of_the_table(node, adapter):
    node.start()
    with node.use():
        node.offer(enabled=False)
        until(lambda: set(adapter.table) == {*range(7)}, "a table without the one queue")
        node.restart("dmgr-rxqueue")
        node.wait_serving()
        assert set(adapter.table) == {*range(7)}
    until(lambda: adapter.is_default, "the default")


def test_queue_that_the_table_still_names_is_not_offered(node, adapter):
    node.ethtool(f"-X {NIC} equal 7")
    adapter.refusals[sim.SRSSH] = errno.EOPNOTSUPP
    node.start()
    assert node.offered() == [7]
    assert "RSS: setting the RSS table: Operation not supported" in node.notes()
    assert f"RX queue {NIC}/6 is not offered: the RSS table sends it the node's" in node.notes()


def test_adapter_without_a_table(node, adapter):
    adapter.refusals[sim.GRSSH] = errno.EOPNOTSUPP
    node.start()
    assert node.offered() == [7, 6] and "its driver shows no RSS table" in node.notes()
    assert not (node.state_dir / "dmgr-rxqueue.json").exists()
    assert node.attributes()["dedicatedQueues"] is False


def test_attributes(node):
    node.start()
    wanted = {"dedicatedQueues": True, "canSteerFlows": True}
    wanted |= {"canLeaseQueues": False, "canSplitHeaders": False, "headerSplit": False}
    assert node.attributes().items() >= wanted.items()


def test_record_of_an_earlier_boot_is_not_used(node, adapter):
    node.ethtool(f"-X {NIC} start 4 equal 4")
    node.start()
    node.kill("statd")
    path = node.state_dir / "dmgr-rxqueue.json"
    path.write_text(json.dumps(json.loads(path.read_text()) | {"bootID": str(uuid.uuid4())}))
    node.offer(enabled=False)
    node.daemons["dmgr-rxqueue"].wait_log("is not enabled")
    assert set(adapter.table) == {4, 5}


# --- steering

FLOWS = {
    "tcp{} dst-ip {} dst-port 8080": HTTP,
    "udp{} dst-ip {} dst-port 53": {"podEndpoint": {"port": 53, "protocol": "UDP"}},
    "ip{} dst-ip {}": {"allTraffic": True},
}


@pytest.mark.parametrize("places", [False, True], ids=["in a free location", "driver places"])
@pytest.mark.parametrize("flow", FLOWS)
def test_rules_are_those_of_ethtool(node, adapter, flow, places):
    adapter.places, adapter.shown = places, with_more_bits if places else as_it_was_given
    node.ethtool(f"-N {NIC} flow-type tcp4 dst-port 22 action 0")
    theirs = dict(adapter.rules)
    for version, address in zip("46", IPS, strict=True):
        node.ethtool(f"-N {NIC} flow-type {flow.format(version, address)} action 7")
    expected = adapter.inserted[1:], adapter.rules
    adapter.inserted, adapter.rules = [], dict(theirs)
    node.start()
    with node.use(FLOWS[flow]) as use:
        assert (adapter.inserted, adapter.rules) == expected
        use.attach()
        assert (adapter.inserted, adapter.rules) == expected
        use.detach()
        assert adapter.rules == theirs


def test_port_of_a_container(node, adapter):
    node.start()
    node.ethtool(f"-N {NIC} flow-type udp4 dst-ip {IPS[0]} dst-port 4433 action 7")
    expected, adapter.rules = adapter.rules, {}
    use = node.use({"podEndpoint": {"port": "quic"}}, IPS[:1])
    quic = {"name": "quic", "containerPort": 4433, "protocol": "UDP"}
    node.write_pod(use, {"name": "http", "containerPort": 80}, quic)
    with use:
        assert adapter.rules == expected


@pytest.mark.parametrize(
    "endpoint, message",
    [
        ({"port": "quic"}, 'no container of the pod has a port "quic" (it has: http, ss7)'),
        ({"port": "http", "protocol": "UDP"}, 'is UDP, and the container\'s port "http" has TCP'),
        ({"port": "ss7"}, "is a port of SCTP"),
        ({"port": 65536}, "port: must be a number from 1 to 65535, or the name"),
        ({"protocol": "TCP"}, "port"),
    ],
)
def test_port_that_is_refused(node, endpoint, message):
    node.start()
    use = node.use({"podEndpoint": endpoint})
    sctp = {"name": "ss7", "containerPort": 2905, "protocol": "SCTP"}
    node.write_pod(use, {"name": "http", "containerPort": 80}, sctp)
    assert message in refusal(node, use)


def test_adapter_without_rules(node, adapter):
    adapter.has_ntuple = False
    node.start()
    assert (
        f"takes no n-tuple rules: if its driver has them, turn them on with `ethtool -K {NIC}"
        in (refusal(node, node.use(HTTP)))
    )


@pytest.mark.parametrize("places", [False, True])
def test_table_with_room_for_one_of_two_rules(node, adapter, places):
    adapter.size, adapter.places = 2, places
    node.ethtool(f"-N {NIC} flow-type tcp4 dst-port 22 action 0")
    node.start()
    assert "the table of n-tuple rules is full with 2 rules" in refusal(node, node.use(HTTP))


def test_rule_of_another_program_for_the_same_traffic(node):
    node.ethtool(f"-N {NIC} flow-type tcp6 dst-ip {IPS[1]} dst-port 8080 action 1")
    node.start()
    assert "n-tuple rule 15 has this traffic already" in refusal(node, node.use(HTTP))


def test_addresses_are_only_those_of_the_runtime(node, adapter):
    node.start()
    message = refusal(node, node.use(HTTP, ips=[]))
    assert "the container runtime reports no address" in message
    assert "reports pod addresses through NRI" in message
    with node.use(HTTP) as use:
        rules = dict(adapter.rules)
        use.pod.ip("address add 10.244.0.99/32 dev eth0")
        use.attach()
        assert adapter.rules == rules
    forged = node.use(HTTP)
    (config,) = forged.claim.object["status"]["allocation"]["devices"]["config"]
    config["opaque"]["parameters"]["learnt"] = {"podIPs": ["10.244.0.99"]}
    forged.claim.write()
    assert "learnt" in refusal(node, forged)


@pytest.mark.parametrize("killed", ["statd", "dmgr-rxqueue"])
@pytest.mark.parametrize("moment", [sim.RULE_INSERT, sim.RULE_DELETE], ids=["adding", "deleting"])
def test_killed_between_two_rules(node, adapter, killed, moment):
    def kill_at_the_second():
        if len(adapter.rules) == 1 and adapter.before.pop(moment):
            node.daemons[killed].expected = True
            node.daemons[killed].popen.kill()

    node.start()
    use = node.use(HTTP)
    use.prepare()
    adapter.before[moment] = kill_at_the_second
    for step in use.attach, use.detach:
        try:
            step()
        except mprpc.Error, OSError, EOFError:
            break
    assert not adapter.before, "it was not killed"
    node.restart(killed)
    node.wait_serving()
    use.detach()
    use.unprepare()
    assert adapter.rules == {} and node.offered() == [7, 6]


def test_leftover_rule_is_found(node, adapter):
    node.ethtool(f"-N {NIC} flow-type udp4 dst-ip 10.244.0.3 dst-port 9 action 7")
    node.start()
    assert node.offered() == [6]
    assert f"if that is a leftover, `ethtool -N {NIC} delete 15`" in node.notes()
    node.ethtool(f"-N {NIC} delete 15")
    node.report_a_change()
    until(lambda: node.offered() == [7, 6], "both queues")
    node.ethtool(f"-N {NIC} flow-type udp4 dst-port 9 action 7")  # the kernel reports no rule
    with node.use(HTTP):
        assert sorted(adapter.targets().values()) == [6, 6, 7]
    assert list(adapter.targets().values()) == [7]


# --- other traffic

CONTEXT = 1


@pytest.mark.parametrize("queues, action, offered", [([4, 5, 6], 0, [7]), ([0, 2], 5, [6])])
def test_queue_of_an_rss_context_is_not_offered(node, adapter, queues, action, offered):
    """The rule's queue is added to the entries. A context without a rule gets no packets."""
    adapter.contexts = {CONTEXT: queues * 8, 2: [6, 7]}
    node.ethtool(f"-N {NIC} flow-type tcp4 dst-port 22 context {CONTEXT} action {action}")
    node.start()
    assert node.offered() == offered
    assert f"is not offered: n-tuple rule 15 sends it traffic by RSS context {CONTEXT}" in (
        node.notes()
    )


def test_rss_context_that_the_driver_does_not_show(node):
    node.ethtool(f"-N {NIC} flow-type tcp4 dst-port 22 context {CONTEXT}")
    node.start()
    assert node.offered() == [7, 6] and "its driver shows no RSS table" in node.notes()
    assert node.attributes()["dedicatedQueues"] is False


def test_rule_that_is_added_after_the_prepare(node):
    """The pod starts, because the rule may be meant for it. Its own rules are no problem."""
    node.start()
    use = node.use(HTTP)
    use.prepare()
    node.ethtool(f"-N {NIC} flow-type tcp4 dst-port 22 action 7")
    use.attach()
    node.wait_problem("impaired", f"RX queue {NIC}/7 is not dedicated: n-tuple rule 15, which no")
    until(lambda: use.claim.status[0]["conditions"][0]["reason"] == "Impaired", "the condition")
    assert f"RX queue {NIC}/7 of a claim is not dedicated" in node.notes()
    assert node.offered() == [7, 6] and node.attributes()["dedicatedQueues"] is False
    node.ethtool(f"-N {NIC} delete 15")
    node.report_a_change()
    node.wait_well()
    assert node.attributes()["dedicatedQueues"] is True


# --- rxQueue.netkit; tests/vm has a kernel that leases


def test_netkit_is_refused_without_a_lease(node):
    """The cause depends on this machine's kernel."""
    node.start()
    message = refusal(node, node.use(HTTP | {"netkit": True}))
    causes = "this kernel leases no queues", "this kernel has no netkit", "Lease device"
    assert any(cause in message for cause in causes), message


def test_netkit_under_limits(node):
    def refused(**limit):
        node.set_spec(pools=[{"name": "queues", "filter": {}, "limits": [limit]}])
        node.restart("statd")
        node.wait_serving()
        message = refusal(node, node.use({"netkit": True}))
        return "not allowed in namespace default" in message

    node.start()
    assert refused(subnets=[]) and refused(final=["rxQueue.netkit"])
    assert not refused(subnets=[], parameters=["rxQueue.netkit"])
    assert not refused(final=["podIfName"])


# --- zero copy


def test_what_zero_copy_lacks_on_a_veth(node):
    node.start(headerSplit=True)
    assert "headerSplit: its driver does not have the setting tcp-data-split" in node.notes()
    message = refusal(node, node.use({"requireZeroCopy": True}))
    assert "requireZeroCopy: no zero-copy receive on nic0" in message
    assert "driver cannot split headers" in message
    with node.use():
        (row,) = node.rows()
        assert "leasing RX queue" in nc.note(row) and "driver cannot split headers" in nc.note(row)
