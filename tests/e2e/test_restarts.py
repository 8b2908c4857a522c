# SPDX-License-Identifier: Apache-2.0
"""Daemons are killed while pods have devices: they keep them, and a later pod gets its own. tests/local has the other parts."""
import device_pods
import pytest

pytestmark = pytest.mark.needs_root

DAEMONS = ("statd", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue")


def check_all_work(cluster, pods, later="dummy-later"):
    """At once: what was killed may still be away."""
    device_pods.create(cluster, later)
    device_pods.check(cluster, *pods)
    device_pods.delete(cluster, later)


@pytest.mark.parametrize("name", DAEMONS)
def test_daemon_is_killed(cluster, pods, name):
    cluster.on_node(f"kill -KILL $(pidof {name})")
    check_all_work(cluster, pods, "vf-later" if name == "dmgr-sriov" else "dummy-later")
