# SPDX-License-Identifier: Apache-2.0
"""What a container reads of its device is what ip(8) shows in its pod, for each kind of device, with a real containerd.
Virtual functions and dummy links are there in the test VM; elsewhere links of another kind stand in for these."""
import json
import uuid

import pytest

import netclaim as nc
import sriovlib
from netclaim import opaque, result
from pod_links import network_data

pytestmark = [pytest.mark.slow, pytest.mark.needs_root]

METADATA = f"/var/run/kubernetes.io/dra-device-attributes/resourceclaims/c1/net/{nc.DRIVER}-metadata.json"
LINK = {"podIfName": "net1", "interface": {"addresses": ["10.5.0.2/24", {"address": "fd05::2/64", "noDAD": True}]}}


class Dummy:
    manager, peer, interface, parameters = "dummy", "dmgr-dummy", "net1", LINK
    kind = "dummy"
    configuration = {"dummy": {"enabled": True, "count": 1}}

    def start(self, node):
        node.start_dummy(via=node.lab.via, kind=self.kind)

    def result(self):
        return result("dummy0")

    def close(self, lab):
        """All that it made ends with its claim."""


class StandIn(Dummy):
    kind = "ifb"


class Function(Dummy):
    manager, peer = "sr-iov", "dmgr-sriov"

    def __init__(self):
        self.pf = sriovlib.pfs()[0]

    @property
    def configuration(self):
        return {"sriov": {"enabled": True, "sysBusPCIDevPath": "/sys",
                          "ifaces": [{"ifName": sriovlib.link_of(self.pf), "vfCount": 1}]}}

    def start(self, node):
        sriovlib.ip("link", "set", sriovlib.link_of(self.pf), "up")
        node.start_sriov("--sysfs-root", "/sys")

    def result(self):
        return result(sriovlib.device_name(sriovlib.vfs_of(self.pf)[0]))


class Queue(Dummy):
    """The pod's network has given the interface its addresses."""
    manager, peer, interface, parameters = "rxQueue", "dmgr-rxqueue", "eth0", {}
    configuration = {"rxQueue": {"enabled": True, "ifaces": [{"ifName": "nic0"}]}}

    def start(self, node):
        node.lab.check("ip", "link", "add", "nic0", "numrxqueues", "4", "type", "veth", "peer", "name", "wire")
        for end in ("nic0", "wire"):
            node.lab.check("ip", "link", "set", end, "up")
        node.start_rxqueue(via=node.lab.via)

    def result(self):
        return result("nic0", share=str(uuid.uuid4()), capacity={"rxQueues": "1"})

    def close(self, lab):
        lab.check("ip", "link", "del", "nic0")


class Node(nc.Netclaim):
    def __init__(self, procs, rundir, lab, kind):
        super().__init__(procs, rundir, nc.config(kind.configuration, [{"name": "all", "filter": {"deviceManagers": [kind.manager]}}]))
        self.lab, self.kind = lab, kind
        self.cdi_dir = lab.run / "cdi"
        self.start_statd()
        self.start_netnsd(via=lab.via)
        kind.start(self)
        self.start_draplugind()
        self.start_hook()
        self.wait_peer("netnsd", "connected", 20)
        self.wait_peer(kind.peer, "published", 60)

    def start_hook(self):
        self.nrihookd = self.start_nrihookd("--nri-socket", self.lab.nri_socket, via=self.lab.via)
        self.wait_peer("nrihookd", "registered", 20)

    def read(self, container):
        """(generation, device) in the container's file."""
        pid = self.lab.cri.container_info(container)["pid"]
        metadata, _ = json.JSONDecoder().raw_decode(self.lab.check("cat", f"/proc/{pid}/root{METADATA}"))
        device, = metadata["requests"][0]["devices"]
        return metadata["metadata"]["generation"], device


@pytest.fixture(params=[
    StandIn, pytest.param(Dummy, marks=pytest.mark.needs_dummy), pytest.param(Function, marks=pytest.mark.needs_igb), Queue])
def node(request, procs, rundir, lab):
    kind = request.param()
    yield Node(procs, rundir, lab, kind)
    kind.close(lab)


def test_container_reads_what_the_pod_has(node):
    """Also in the pod's next sandbox, to which netclaim attaches the device late."""
    claim = nc.Claim(node, "c1", [node.kind.result()], [opaque(node.kind.parameters)], pod_uid=str(uuid.uuid4()))
    with node.kubelet() as kubelet:
        kubelet.register(20)
        device, = kubelet.prepare([claim.ref])[claim.uid]["devices"]
        generations = []
        for is_late in (False, True):
            if is_late:
                node.nrihookd.stop(20)
            pod = node.lab.pod("pod1", claim.object["status"]["reservedFor"][0]["uid"])
            if is_late:
                node.start_hook()
                node.nrihookd.wait_log(r"late attach: 1 device\b", 20)
            generation, read = node.read(pod.start_container(cdi_devices=device["cdi_device_ids"]))
            shown = network_data(pod.ip("-j", "addr"), node.kind.interface)
            assert shown["ips"] and read["networkData"] == shown
            assert claim.status[0]["networkData"] == shown
            generations.append(generation)
            pod.stop()
            pod.remove()
        # but for a queue's interface, which is the pod's own, all was known before
        assert generations[0] == (2 if isinstance(node.kind, Queue) else 1) and generations[1] >= generations[0]
        assert "error" not in kubelet.unprepare([claim.ref])[claim.uid]
