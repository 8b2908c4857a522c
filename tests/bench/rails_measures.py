# SPDX-License-Identifier: Apache-2.0
"""The prepare of the claim of k8s/examples/cluster-rails.yaml, on simulated adapters."""

import pathlib
import tempfile
import time

import netclaim as nc
import procs
import rails
from adapter_node import AdapterNode
from adapter_rdma import Rdma
from adapters import Simulation
from node_builder import Use
from world import World

LATER = 5  # claims of each kind after a node's first


def prepare(node, functions, parameters):
    """Nanoseconds."""
    use = Use(node, [function.device for function in functions.values()], parameters)
    begin = time.monotonic_ns()
    use.prepare()
    taken = time.monotonic_ns() - begin
    use.unprepare()
    use.claim.path.unlink()
    return taken


def measure(node):
    example = rails.example()
    (config,) = example["ResourceClaimTemplate"]["spec"]["spec"]["devices"]["config"]
    parameters = config["opaque"]["parameters"]
    functions = rails.add_adapters(Rdma(node.simulation))
    node.configure(nc.config({}, []))
    node.set_spec(**example["CiliumNetworkDriverClusterConfig"]["spec"]["spec"])
    node.start_daemons("netnsd", "dmgr-sriov")
    first = [prepare(node, functions, parameters)]
    later, plain = [], []
    for _ in range(LATER):
        later.append(prepare(node, functions, parameters))
        plain.append(prepare(node, functions, parameters | {"rdma": False}))
    return first, later, plain


def eight_rails(report, chosen):
    with tempfile.TemporaryDirectory(prefix="netclaim-bench-", dir=chosen.dir) as name:
        root = pathlib.Path(name)
        processes = procs.Processes(root)
        with World() as world, Simulation(root, world.node, world.peer) as simulation:
            try:
                first, later, plain = measure(AdapterNode(processes, root, world, simulation))
            finally:
                processes.finish()
    report.latencies(
        "rails",
        "The prepare of eight VFs with addresses, on simulated adapters",
        [
            ("without RDMA", plain, None),
            ("with RDMA", later, "without RDMA"),
            ("with RDMA, the first: eight binds", first, "without RDMA"),
        ],
    )
