# SPDX-License-Identifier: Apache-2.0
"""netclaim as docs/cluster.md installs it, with the pod of that page; then pods with a device of each kind."""
import cilium_examples
import device_pods
import pytest
from real_cluster import HERE

pytestmark = pytest.mark.needs_root


def test_pods(cluster, documented):
    cluster.kubectl("apply", "-f", HERE / "objects.yaml")
    device_pods.create(cluster, "dummy")
    assert "serving: pods with claims can start" in cluster.kubectl("netclaim", "status")
    assert "attached" in cluster.kubectl("netclaim", "explain", "default/dummy")
    check_apparmor(cluster)

    # a change of the configuration takes effect at once; pods keep their devices, also when netclaim is replaced
    cluster.configure()
    cluster.wait_applied()
    before = cluster.links()
    device_pods.create(cluster, "vf")
    # if netdevsim could be built; the scheduler of 1.34 finds no queue behind other devices: docs/interoperability.md
    if "ens3f0" in before and cluster.minor > 34:
        cilium_examples.check_queue(cluster)
    cluster.replace_driver()
    device_pods.check(cluster, "dummy", "vf")

    device_pods.delete(cluster, "dummy", "vf")
    assert cluster.links() == before


def check_apparmor(cluster):
    """Each daemon does its work under the profile that the runtime has for every container."""
    profiles = cluster.on_node("for p in /proc/[0-9]*; do paste -d' ' $p/comm $p/attr/current; done 2>/dev/null || true")
    for daemon in ("statd", "draplugind", "nrihookd", "netnsd", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue"):
        assert f"{daemon} cri-containerd.apparmor.d (enforce)" in profiles
