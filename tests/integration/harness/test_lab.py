# SPDX-License-Identifier: Apache-2.0
"""The lab itself: what the tests with a real containerd stand on."""
import pytest

pytestmark = [pytest.mark.needs_root, pytest.mark.slow]


def test_containerd_runs_a_pod(lab):
    pod = lab.pod("first")
    assert "eth0" in pod.ip("-brief", "link")
    container = pod.start_container()
    pid = lab.cri.container_info(container)["pid"]
    assert lab.check("cat", f"/proc/{pid}/cmdline").startswith("/pause")

    lab.kill_runtime()
    lab.start_runtime()
    assert [found["id"] for found in lab.cri.pods()] == [pod.id]

    pod.stop()
    pod.remove()
    assert lab.cri.pods() == []
    assert lab.check("ls", "/run/netns") == ""
