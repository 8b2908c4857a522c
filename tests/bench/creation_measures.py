# SPDX-License-Identifier: Apache-2.0
"""Claims on one simulated adapter while another creates its functions."""

import pathlib
import tempfile
import time

import procs
from adapter_node import AdapterNode
from adapters import Simulation
from world import World

FUNCTIONS, SECONDS = 64, 60
OTHERWISE_SECONDS = 10
PAUSE_SECONDS = 0.1  # between two claims, so that they are spread over the minute


def lives(node, function, pod, goes_on):
    """Nanoseconds of each claim's prepare, attach, detach and unprepare together."""
    taken = []
    while goes_on():
        use = node.use(function, {"vlan": 1001, "podIfName": "net1"})
        use.pod = pod
        begin = time.monotonic_ns()
        with use:
            pass
        taken.append(time.monotonic_ns() - begin)
        use.claim.path.unlink()
        time.sleep(PAUSE_SECONDS)
    return taken


def measure(node):
    function = node.simulation.add("bnxt", "port0", 1).functions[0]
    slow = node.simulation.add("mlx5", "port1")
    slow.driver.function_seconds = SECONDS / FUNCTIONS
    node.start(ifaces=[{"ifName": "port1", "vfCount": FUNCTIONS}])
    pod = node.world.pod()
    meanwhile = lives(node, function, pod, lambda: slow.is_creating)
    procs.wait_for(lambda: len(node.offered()) == FUNCTIONS + 1, 10, "all functions")
    end = time.monotonic() + OTHERWISE_SECONDS
    return meanwhile, lives(node, function, pod, lambda: time.monotonic() < end)


def creation(report, chosen):
    with tempfile.TemporaryDirectory(prefix="netclaim-bench-", dir=chosen.dir) as name:
        root = pathlib.Path(name)
        processes = procs.Processes(root)
        with World() as world, Simulation(root, world.node, world.peer) as simulation:
            try:
                meanwhile, otherwise = measure(AdapterNode(processes, root, world, simulation))
            finally:
                processes.finish()
    report.latencies(
        "creation",
        f"A claim's life on one simulated adapter, while another creates {FUNCTIONS} functions"
        f" in {SECONDS} s",
        [("afterwards", otherwise, None), ("meanwhile", meanwhile, "afterwards")],
    )
