# SPDX-License-Identifier: Apache-2.0
"""netclaim as docs/installation.md installs it, with the pods of that page; then pods with a device of each kind."""
import cilium_examples
import device_pods
import pytest
from procs import wait_for
from real_cluster import HERE

pytestmark = pytest.mark.needs_root


def test_pods(cluster, documented):
    cluster.kubectl("apply", "-f", HERE / "objects.yaml")
    cluster.configure()  # another configuration takes effect at once
    cluster.wait_applied()
    before = cluster.links()
    device_pods.create(cluster, "dummy", "vf")
    assert "serving: pods with claims can start" in cluster.kubectl("netclaim", "status")
    assert "attached" in cluster.kubectl("netclaim", "explain", "default/dummy")
    check_apparmor(cluster)

    # if netdevsim could be built; the scheduler of 1.34 finds no queue behind other devices: docs/interoperability.md
    if "ens3f0" in before and cluster.minor > 34:
        cilium_examples.check_queue(cluster)
    cluster.replace_driver()
    device_pods.check(cluster, "dummy", "vf")

    device_pods.delete(cluster, "dummy", "vf")
    assert cluster.links() == before


def test_packets_stay_in_their_vlan(cluster, documented):
    """Two pods are in VLAN 42. The third is in 43, and so is a link of the node's other adapter, on the same wire: it shows
    that the third pod's function works."""
    cluster.configure()
    cluster.wait_applied()
    addresses = {"vf-1": "10.9.0.1", "vf-2": "10.9.0.2", "other": "10.9.0.3"}
    peer = "10.9.0.4"
    device_pods.create(cluster, *addresses, capabilities=["NET_ADMIN"])
    cluster.on_node(f"ip link add link ens2f0 name peer up type vlan id 43 && ip address add {peer}/24 dev peer")
    for name, address in addresses.items():
        cluster.in_pod(name, f"ip address add {address}/24 dev data0")

    def reaches(name, address, count=1):
        return "yes" in cluster.in_pod(name, f"ping -I data0 -c {count} -W 1 {address} >/dev/null && echo yes || true")
    for name, address in ("vf-1", addresses["vf-2"]), ("vf-2", addresses["vf-1"]), ("other", peer):
        wait_for(lambda name=name, address=address: reaches(name, address), 20, f"an answer of {address} to {name}")
    for name, address in ("vf-1", addresses["other"]), ("other", addresses["vf-2"]), ("vf-1", peer):
        assert not reaches(name, address, 2), f"{name} reaches {address}"
    cluster.on_node("ip link delete peer")
    device_pods.delete(cluster, *addresses)


def check_apparmor(cluster):
    """Each daemon does its work under the profile that the runtime has for every container."""
    profiles = cluster.on_node("for p in /proc/[0-9]*; do paste -d' ' $p/comm $p/attr/current; done 2>/dev/null || true")
    for daemon in ("statd", "draplugind", "nrihookd", "netnsd", "dmgr-dummy", "dmgr-sriov", "dmgr-rxqueue", "dmgr-macvlan"):
        assert f"{daemon} cri-containerd.apparmor.d (enforce)" in profiles
