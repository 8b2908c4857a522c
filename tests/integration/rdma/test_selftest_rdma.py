# SPDX-License-Identifier: Apache-2.0
"""The self-test's claim with rdma, on a function of mlx5 that has no GUID yet."""

import subprocess

import pytest

from adapter_rdma import Rdma
from procs import BUILD, patient

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]

GID = {"gids/0": "0000:0000:0000:0000:0000:ffff:c000:022a", "gid_attrs/types/0": "RoCE v2"}


@pytest.mark.parametrize("has_gid", [True, False])
def test_selftest(world, simulation, has_gid):
    rdma = Rdma(simulation)
    function = rdma.add("mlx5", "port0", count=2).functions[-1]
    create, before = rdma._create, function.port.copy()

    def create_with_gid(cable, guid):
        create(cable, guid)
        port = f"infiniband/{rdma.devices[cable.address].name}/ports/1"
        simulation.tree.set(cable.address, **{f"{port}/{name}": v for name, v in GID.items()})

    if has_gid:
        rdma._create = create_with_gid
    command = [BUILD / "dmgr-sriov", "selftest", "--sysfs-root", simulation.tree.path, "port0"]
    command = world.node.inside(*simulation.via, *command)
    done = subprocess.run(command, capture_output=True, text=True, timeout=patient(60), check=False)
    assert done.returncode == (not has_gid), done.stdout + done.stderr
    assert ("ok        rdma " if has_gid else "has no GID for the pod's address") in done.stdout
    assert function.port == before


def test_new_function_of_infiniband(world, simulation):
    Rdma(simulation).add("mlx5-infiniband", "port0", 1)
    command = [BUILD / "dmgr-sriov", "selftest", "--sysfs-root", simulation.tree.path, "port0"]
    command = world.node.inside(*simulation.via, *command)
    done = subprocess.run(command, capture_output=True, text=True, timeout=patient(60), check=False)
    assert done.returncode == 0, done.stdout + done.stderr
