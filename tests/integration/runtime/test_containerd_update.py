# SPDX-License-Identifier: Apache-2.0
"""containerd is updated under a running pod. From 2.3 on it reports no namespaces for the
sandboxes of an older version."""

import subprocess
import tempfile

import pytest

import crilib
import test_end_to_end
from test_end_to_end import CONFIG, World

pytestmark = [pytest.mark.slow, pytest.mark.needs_root, pytest.mark.xdist_group("containerd")]

OLD, NEW = "21", "23"
node, kubelet = test_end_to_end.node, test_end_to_end.kubelet


@pytest.fixture
def lab():
    """A containerd of its own, because the old version cannot read the state of the new one."""
    fetched = subprocess.run(
        [crilib.SCRIPT, "fetch", NEW], capture_output=True, text=True, check=False
    )
    if fetched.returncode == crilib.SKIP:
        pytest.skip(fetched.stderr.strip().splitlines()[-1])
    assert fetched.returncode == 0, fetched.stderr
    with tempfile.TemporaryDirectory(prefix="netclaim-lab-") as directory:
        made = crilib.Lab(OLD, directory)
        made.up()
        yield made
        made.remove_pods()
        made.down()


@pytest.mark.parametrize("restarted", ["nrihookd", "all"])
def test_pod_keeps_its_device(lab, node, kubelet, restarted):
    world = World(node, kubelet, config=CONFIG)
    cdi_devices = world.prepare()[0]["cdi_device_ids"]
    world.run()
    world.pod.start_container("c1", cdi_devices)
    netns = world.pod.netns()

    lab.stop_runtime()
    lab.start_runtime(NEW)
    node.daemons["nrihookd"].wait_log(r"registered with the container runtime.*2\.3", 30)
    if restarted == "all":
        node.restart_all()
    else:
        node.daemons["nrihookd"].stop()
        node.start("nrihookd")
        node.wait_working()

    world.pod.start_container("c2", cdi_devices)
    assert "net1" in lab.check("nsenter", f"--net={netns}", "ip", "-br", "link")
    assert {c["status"] for c in world.claim.status[0]["conditions"]} == {"True"}
    world.stop()  # containerd does not report the end of a sandbox from before its start
    world.unprepare()
    assert node.rows() == []
