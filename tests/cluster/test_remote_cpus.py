# SPDX-License-Identifier: Apache-2.0
"""The Event for a container whose exclusive CPUs are on another NUMA node than its VF."""

import fake_runtime
import netclaim as nc
import nri_wire
from procs import wait_for
from sriov_netclaim import OWN, SriovNetclaim

ONE_VERSION = True


def test_only_containers_with_remote_exclusive_cpus_get_the_event(cluster, procs, rundir):
    node = SriovNetclaim(procs, rundir, cluster)
    node.tree.write("devices/system/node/node0/cpulist", "0-3")
    node.tree.write("devices/system/node/node1/cpulist", "4-7")
    node.wait_published(*node.all_functions())
    node.make_claim("app", expression=f"{OWN}.numaNode == 1")
    (device,) = node.allocated("app")
    uid = cluster.wait_bound(node.namespace, "app")["metadata"]["uid"]
    node.hook.call("claim.prepare", node.ref(node.claim("app")))

    runtime = fake_runtime.Runtime(rundir / "nri.sock").listen()
    node.start_nrihookd(
        *("--nri-socket", runtime.path, "--sysfs-root", node.tree.path),
        *("--kubelet-dir", node.kubelet_dir),
    )
    plugin = runtime.accept().synchronize()
    pod = fake_runtime.pod("a", uid=uid, name="app") | {"namespace": node.namespace}
    files = node.kubelet_dir / f"plugins/{nc.DRIVER}/dra-device-metadata/{node.namespace}_app"

    def create(name, cpus, requested, file="net/metadata.json", env=()):
        cpu = {"cpus": cpus, "shares": {"value": requested * 1024}}
        container = {"name": name, "env": list(env), "linux": {"resources": {"cpu": cpu}}}
        mounts = [str(files / file)] if file else []
        assert plugin.event(nri_wire.CREATE, pod, mounts=mounts, **container) == (0, "")

    assert plugin.event(nri_wire.RUN, pod) == (0, "")
    create("local", "4-5", 2)
    create("partly-local", "3-4", 2)
    create("shared", "0-3", 1)
    create("without-device", "0-1", 2, file=None)
    create("other-request", "0-1", 2, file="other/metadata.json")
    create("static", "0-1", 2)
    create("of-multus", "2", 1, file="net/devices.json")
    create("claimed", "", 2, env=["DRA_CPUSET_1f=2-3"])

    def notes():
        found = [event["note"].split(". ")[0] for event in node.events("RemoteCPUs")]
        return any("claimed" in note for note in found) and sorted(found)

    assert wait_for(notes, 30, "the last container's Event") == [
        f"The container {name} has its exclusive CPUs on NUMA node 0, "
        f"but its device {device} is on node 1"
        for name in ("claimed", "of-multus", "static")
    ]
    event = node.events("RemoteCPUs")[0]
    assert (event["type"], event["regarding"]["uid"]) == ("Warning", uid)
    runtime.stop()
