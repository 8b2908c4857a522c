# SPDX-License-Identifier: Apache-2.0
"""Claims on one simulated adapter while another creates its functions, or is slow to return one."""

import pathlib
import tempfile
import time

import procs
from adapter_node import AdapterNode
from adapters import Simulation
from world import World

FUNCTIONS, SECONDS = 64, 60
OTHERWISE_SECONDS = 10
LEAVING_SECONDS, USUAL = 1.5, "the VF leaves at once"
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


def start_beside_a_stop(node, leaving, function, slow_down):
    """Nanoseconds of a pod's prepare and attach, just after the runtime has stopped another pod."""
    with node.use(leaving, {"podIfName": "net1"}) as ending:
        ending.pod.ip("link set net1 mtu 1300")  # an adapter that resets refuses to restore it
        use = node.use(function, {"podIfName": "net1"})
        use.pod = node.world.pod()
        slow_down()
        node.hook.call("pod.detach", ending.sandbox | {"early": True})
        time.sleep(PAUSE_SECONDS)
        begin = time.monotonic_ns()
        with use:
            return time.monotonic_ns() - begin


def measure_leaving(node, count):
    leaving = node.simulation.add("mlx5", "port0", 1).functions[0]
    function = node.simulation.add("bnxt", "port1", 1).functions[0]
    node.start()
    driver = leaving.adapter.driver

    def block():
        def close(_):
            del driver.close
            yield LEAVING_SECONDS

        driver.close = close

    cases = {
        USUAL: lambda: None,
        "the adapter refuses requests": lambda: leaving.adapter.reset(LEAVING_SECONDS),
        "the driver blocks in the kernel": block,
    }
    times = {name: [] for name in cases}
    for name in [*cases] * count:
        times[name].append(start_beside_a_stop(node, leaving, function, cases[name]))
    return [(name, taken, None if name == USUAL else USUAL) for name, taken in times.items()]


def simulated(chosen, work):
    with tempfile.TemporaryDirectory(prefix="netclaim-bench-", dir=chosen.dir) as name:
        root = pathlib.Path(name)
        processes = procs.Processes(root)
        with World() as world, Simulation(root, world.node, world.peer) as simulation:
            try:
                return work(AdapterNode(processes, root, world, simulation))
            finally:
                processes.finish()


def leaving(report, chosen):
    report.latencies(
        "leaving",
        f"A pod's start on one simulated adapter, while a VF of another needs {LEAVING_SECONDS} s"
        " to leave its pod",
        simulated(chosen, lambda node: measure_leaving(node, min(chosen.reps, 15))),
    )


def creation(report, chosen):
    meanwhile, otherwise = simulated(chosen, measure)
    report.latencies(
        "creation",
        f"A claim's life on one simulated adapter, while another creates {FUNCTIONS} functions"
        f" in {SECONDS} s",
        [("afterwards", otherwise, None), ("meanwhile", meanwhile, "afterwards")],
    )
