# SPDX-License-Identifier: Apache-2.0
"""The objects of k8s/examples/cluster-rails.yaml, and simulated adapters that fit them."""

import yaml

from procs import ROOT

RAILS = range(1, 9)


def example():
    """Its objects by their kind."""
    text = (ROOT / "k8s/examples/cluster-rails.yaml").read_text()
    return {one["kind"]: one for one in yaml.safe_load_all(text)}


def root_of(rail):
    return f"pci0000:{0x10 * rail:02x}"


def add_adapters(rdma):
    """Returns the function of each rail. It is new, and below a PCIe root of its own."""
    functions = {}
    for rail in RAILS:
        adapter = rdma.add("mlx5", f"ens{rail}np0", 1)
        (functions[rail],) = adapter.functions
        (rdma.tree.path / "devices" / root_of(rail)).mkdir()
        for address in (adapter.address, functions[rail].address):
            link = rdma.tree.devices / address
            target = str(link.readlink()).replace("devices/", f"devices/{root_of(rail)}/../")
            link.unlink()
            link.symlink_to(target)
    return functions
