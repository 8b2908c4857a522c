# SPDX-License-Identifier: Apache-2.0
"""Runs on a node where netclaim is installed and started: simulates kubelet and container runtime for one pod with one claim,
and prints what the pod has."""
import json
import pathlib

import fake_runtime
import netclaim as nc
import nri_wire
from world import NamedPod

POD_UID = "0d2f6c1e-8a43-4f7e-9a55-3f3c6f0a7b11"


class InstalledNetclaim(nc.Netclaim):
    """Everything is where it is by default."""

    def __init__(self):  # pylint: disable=super-init-not-called
        self.runtime_dir = pathlib.Path("/run/netclaim")
        self.kubelet_dir = pathlib.Path("/var/lib/kubelet")
        self.cdi_dir = pathlib.Path("/run/cdi")
        self.claims_dir = pathlib.Path("/var/lib/netclaim/claims")
        self.plugin_dir = self.kubelet_dir / "plugins" / nc.DRIVER

    def statd_is_away(self):
        return False


def main():
    netclaim = InstalledNetclaim()
    runtime = fake_runtime.Runtime("/run/nri/nri.sock").listen()
    plugin = runtime.accept()
    plugin.synchronize([])
    with netclaim.kubelet() as kubelet, NamedPod() as netns:
        kubelet.register()
        netclaim.wait_peer("draplugind", "registered")
        claim = nc.Claim(netclaim, "c1", [nc.result("dummy0")], pod_uid=POD_UID, config=[
            nc.opaque({"podIfName": "net1", "interfaceSysctlIPv4": {"arp_filter": "1"}})])
        entry = kubelet.prepare([claim.ref])[claim.uid]
        files = [str(path) for path in netclaim.files_left()]
        sandbox = fake_runtime.pod("s1", netns=netns.path, uid=POD_UID, name="pod1")
        refusal = plugin.event(nri_wire.RUN, sandbox)
        links = json.loads(netns.ip("-j", "link"))
        filtered = netns.sysctl("ipv4/conf/net1/arp_filter") if len(links) > 2 else None
        plugin.event(nri_wire.STOP, sandbox)
        plugin.event(nri_wire.REMOVE, sandbox)
        unprepared = kubelet.unprepare([claim.ref])[claim.uid]
        claim.path.unlink()
        print(json.dumps({"prepared": entry, "files": files, "refusal": refusal, "links": [link["ifname"] for link in links],
                          "arp_filter": filtered, "unprepared": unprepared, "rows": netclaim.rows(),
                          "left": [str(path) for path in netclaim.files_left()]}))
    plugin.close()
    runtime.stop()


if __name__ == "__main__":
    main()
