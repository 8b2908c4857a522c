# SPDX-License-Identifier: Apache-2.0
"""The attach of a receive queue: beside the last release, and with steering."""

import contextlib
import pathlib
import subprocess
import sys
import tempfile
import time

import procs
import releases
from queue_adapter import GFLAGS, SIOCETHTOOL, QueueAdapter
from queue_node import NIC, QUEUES, QueueNode, add_veth
from world import World

STEERED = {"podEndpoint": {"port": 8080}}
# prints the nanoseconds of so many requests of ethtool, for each line
REQUESTS = f"""
import array, fcntl, socket, struct, sys, time
sock, data = socket.socket(), array.array("I", [{GFLAGS}, 0])
request = struct.pack("16sP16x", b"{NIC}", data.buffer_info()[0])
for line in sys.stdin:
    begin = time.monotonic_ns()
    for _ in range(int(line)):
        fcntl.ioctl(sock, {SIOCETHTOOL}, request)
    print(time.monotonic_ns() - begin, flush=True)
"""


@contextlib.contextmanager
def started(directory, build=procs.BUILD, simulated=False):
    with contextlib.ExitStack() as stack:
        name = stack.enter_context(tempfile.TemporaryDirectory(prefix="nb-", dir=directory))
        root, world = pathlib.Path(name), stack.enter_context(World())
        add_veth(world)
        adapter = QueueAdapter(root, NIC, QUEUES) if simulated else None
        if adapter:
            stack.callback(adapter.trap.close)
        processes = procs.Processes(root, build)
        stack.callback(processes.finish)
        node = QueueNode(processes, root, world, adapter)
        node.start()
        node.pod = world.pod()
        yield node


def attach(node, options=None):
    """Nanoseconds, and the number of requests that the simulated adapter has got."""
    use = node.use(options)
    use.pod = node.pod
    use.prepare()
    before, begin = node.adapter.requests if node.adapter else 0, time.monotonic_ns()
    use.attach()
    taken = time.monotonic_ns() - begin, node.adapter and node.adapter.requests - before
    use.__exit__()
    use.claim.path.unlink()
    return taken


def queues(report, chosen):
    version = releases.LAST
    old, new, plain, steered, bare = ([] for _ in range(5))
    with started(chosen.dir, releases.last().build) as then, started(chosen.dir) as now:
        for _ in range(chosen.reps):
            old.append(attach(then)[0])
            new.append(attach(now)[0])
    with started(chosen.dir, simulated=True) as node:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        with subprocess.Popen([*node.via, sys.executable, "-c", REQUESTS], **pipes) as asker:
            for _ in range(chosen.reps):
                plain.append(attach(node)[0])
                taken, requests = attach(node, STEERED)
                steered.append(taken)
                print(requests, file=asker.stdin, flush=True)
                bare.append(plain[-1] + int(asker.stdout.readline()))
    floor = "simulated: no steering, and as many requests alone"
    rows = [(version, old, None), ("this build", new, version)]
    rows += [("simulated: no steering", plain, None), (floor, bare, None)]
    rows += [("simulated: steering for two addresses", steered, floor)]
    report.latencies("queues", "pod.attach of a receive queue", rows)
