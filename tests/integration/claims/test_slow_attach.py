# SPDX-License-Identifier: Apache-2.0
"""With a real containerd, a pod starts however long its devices take, and not before they are
there."""

import uuid

import pytest

import cri
import mprpc
import netclaim as nc
from procs import wait_for
from slow_hardware import slow_down
from test_gates import Kubelet, Node

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]


@pytest.fixture
def node(procs, rundir, lab):
    made = Node(procs, rundir, lab)
    yield made
    made.close()


@pytest.mark.parametrize(
    "count, seconds", [(1, 2.5), (8, 0.3)], ids=["one slow device", "eight devices"]
)
def test_attach_outlives_the_deadline_of_the_runtime(node, count, seconds):
    """The runtime waits 2 s."""
    names = [f"dummy{i}" for i in range(count)]
    node.manager.publish([nc.dedicated(name) for name in names])
    slow_down(node.manager, "device.attach", seconds)
    uid = str(uuid.uuid4())
    claim = nc.Claim(node, "c1", [nc.result(name, name) for name in names], pod_uid=uid)
    front = mprpc.connect(node.runtime_dir / "front.sock")
    front.call("front.hello", {"role": "draplugind", "version": mprpc.VERSION})
    front.call("claim.prepare", claim.ref)
    front.close()
    kubelet = Kubelet(node, "slow", uid)

    def runs():
        try:
            return kubelet.sync()
        except cri.RpcError as error:
            assert kubelet.pod, f"the sandbox was refused: {error.details()}"
            return None

    wait_for(runs, 10, "the container")
    assert [row["State"] for row in node.rows()] == ["attached"] * count
    links = kubelet.pod.ip("-br", "link")
    assert all(name in links for name in names)
    assert len(node.manager.asked("device.attach")) == count
    assert node.manager.asked("device.detach") == []
    assert "lost the container runtime" not in node.hookd.log
