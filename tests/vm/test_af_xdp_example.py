# SPDX-License-Identifier: Apache-2.0
"""The programs of k8s/examples/af-xdp.yaml, with its capabilities; tests/e2e runs them in pods."""

import json
import re
import sys

import pytest

import af_xdp_example as example
import netdev_queues
import netdevsim
from procs import wait_for
from queue_node import NIC, QueueNode

pytestmark = pytest.mark.in_vm

OBJECTS = example.objects()
NETKIT = example.parameters_of(OBJECTS)["rxQueue"]
READY = "^receiving on queue 1 of {} in copy mode$"
SECONDS = 60


class Example:
    def __init__(self, procs, rundir, world):
        self.procs, self.rundir = procs, rundir
        self.wire = netdevsim.Wire(world.node)
        self.node = QueueNode(procs, rundir, world)
        for name, text in OBJECTS["ConfigMap"]["data"].items():
            (rundir / name).write_text(text)

    def _start(self, spec, namespace, argument, name):
        (container,) = spec["containers"]
        kept = container["securityContext"]["capabilities"]["add"]
        confined = "setpriv", "--bounding-set=-all" + "".join(f",+{c.lower()}" for c in kept)
        script = self.rundir / container["command"][2].rpartition("/")[2]
        argv = sys.executable, "-uIS", script, argument, self.rundir / "agent.sock"
        return self.procs.start(*argv, name=name, via=namespace.inside(*confined))

    def start_agent(self):
        spec = OBJECTS["DaemonSet"]["spec"]["template"]["spec"]
        return self._start(spec, self.node.host, NIC, "agent")

    def start_pod(self, use):
        with self.node.kubelet() as kubelet:
            kubelet.register()
            assert not kubelet.prepare([use.claim.ref])[use.claim.uid].get("error")
        use.attach()
        (use.metadata,) = self.node.plugin_dir.glob(f"dra-device-metadata/*_{use.claim.name}/*/*")
        return use

    def start_receiver(self, use):
        return self._start(OBJECTS["Pod"]["spec"], use.pod, use.metadata, use.claim.name)

    def check_receives(self, receiver, queue, interface="rxq0", starts=1, count=3):
        """Once it has started so often, it gets the packets of its queue, and no others."""

        def lines(pattern):
            return re.findall(pattern, receiver.log, re.MULTILINE)

        wait_for(lambda: len(lines(READY.format(interface))) >= starts, SECONDS, "the receiver")
        before, texts = lines("bytes: b'(.*)'"), [f"packet {n}" for n in range(count)]
        self.wire.send(2, example.frame("for the node"))
        self.wire.send(queue, *map(example.frame, texts))
        wait_for(lambda: len(lines("bytes: ")) >= len(before) + count, SECONDS, "the packets")
        assert lines("bytes: b'(.*)'") == before + texts


@pytest.fixture
def site(procs, rundir, world):
    made = Example(procs, rundir, world)
    yield made
    try:
        procs.finish()
    finally:
        made.wire.close()


def test_pod_with_a_veth_receives_on_its_queue(site):
    site.start_agent()
    site.node.start()
    use = site.start_pod(site.node.use(NETKIT))
    site.check_receives(site.start_receiver(use), 7)
    use.__exit__()
    assert site.wire.leases() == {} and "rxq0" not in use.pod.links()


def test_pod_receives_on_a_queue_of_its_eth0(site):
    site.start_agent()
    site.node.start()
    use = site.node.use()
    use.pod = site.node.world.pod()
    use.pod.ip("link delete eth0")
    netdev_queues.make_netkit("eth0", use.pod.path, 4)
    use.pod.ip("link set eth0 up")
    site.check_receives(site.start_receiver(site.start_pod(use)), 7, "eth0")


def test_receivers_outlast_restarts_and_a_lost_adapter(site):
    """The first receiver starts before the agent, and gets more packets than it has frames."""
    site.node.start()
    uses = [site.start_pod(site.node.use(NETKIT)) for _ in range(2)]
    receivers = [site.start_receiver(use) for use in uses]
    receivers[0].wait_log("trying again", SECONDS)
    agent = site.start_agent()

    def check_both(*starts, count=3):
        for receiver, queue, times in zip(receivers, (7, 6), starts, strict=True):
            site.check_receives(receiver, queue, starts=times, count=count)

    for _ in range(2):
        check_both(1, 1, count=100)
    agent.kill()
    site.start_agent()
    check_both(2, 2)
    receivers[1].kill()
    receivers[1] = site.start_receiver(uses[1])
    check_both(2, 1)
    site.wire.remove_adapter()
    site.wire.add_adapter()
    check_both(3, 2)


def test_agent_refuses_a_queue_that_is_not_leased(site):
    """The device's own queue 0 can be bound, too."""
    site.start_agent()
    site.node.start()
    use = site.start_pod(site.node.use(NETKIT))
    document, _ = json.JSONDecoder().raw_decode(use.metadata.read_text())
    document["requests"][0]["devices"][0]["attributes"]["rxQueueID"]["int"] = 0
    use.metadata = site.rundir / "metadata.json"
    use.metadata.write_text(json.dumps(document))
    site.start_receiver(use).wait_log(f"refuses: this queue is not leased from {NIC}", SECONDS)
