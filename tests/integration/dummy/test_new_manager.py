# SPDX-License-Identifier: Apache-2.0
"""A device manager that statd has never heard of (tests/dmgr-ifb): its directory and a row in the list of managers
are enough for all that netclaim promises of a device."""
import json
import os

import pytest

import netclaim as nc
import mprpc
import procs as procs_module
from netclaim import result
from netns import Netns
from test_attach import LookingManager
from world import POD_LINKS, NamedPod

pytestmark = pytest.mark.needs_root

DIRECTORY = procs_module.BUILD / "tests/dmgr-ifb"
CONFIG = nc.config({"ifb": {"enabled": True, "count": 2}, "lease": {"enabled": True}},
                  [{"name": "all", "filter": {"ifNames": ["nifb0", "nifb1"]}}])
NETLINK_GENERIC = 16
POD = {"podUID": "pod-1", "sandboxID": "sandbox-1"}


class Node(nc.Netclaim):
    def __init__(self, procs, rundir, host):
        super().__init__(procs, rundir, CONFIG)
        self.via = ["nsenter", f"--net={host.path}", "--"]
        self.statd = self.start_statd()
        self.start_netnsd(via=self.via)
        self.start_manager()
        self.connect()

    def start_statd(self, *more, via=()):
        statd = self.procs.start(DIRECTORY / "statd", "--config", self.config_path, "--claims-dir", self.claims_dir,
                                 "--runtime-dir", self.runtime_dir, "--user", procs_module.STATD_USER, *more, via=via)
        statd.wait_log(": ready$")
        return statd

    def start_manager(self):
        self.manager = self.procs.start(DIRECTORY / "dmgr-ifb", "--runtime-dir", self.runtime_dir, via=self.via)

    def connect(self):
        """The leases have no program: the test plays their manager."""
        self.leases = LookingManager(self, "lease", [nc.dedicated("lease0")])
        self.wait_peer("dmgr-ifb", "published")
        self.wait_peer("netnsd", "connected")
        self.wait_ready()
        self.front = self.as_nrihookd()

    def disconnect(self):
        self.leases.close()
        self.front.close()

    def prepare(self, name, *devices):
        claim = nc.Claim(self, name, [result(device) for device in devices])
        self.front.call("claim.prepare", claim.ref)
        return claim

    def attach(self, pod):
        fd = pod.open()
        try:
            self.front.call("pod.attach", POD, [fd])
        finally:
            os.close(fd)


def links(netns):
    """Name -> (kind, alias)."""
    return {link["ifname"]: (link.get("linkinfo", {}).get("info_kind"), link.get("ifalias"))
            for link in json.loads(netns.ip("-d", "-j", "link")) if link["ifname"] not in POD_LINKS}


@pytest.fixture
def host():
    with Netns() as netns:
        yield netns


@pytest.fixture
def pod():
    with NamedPod() as netns:
        yield netns


@pytest.fixture
def node(procs, rundir, host):
    made = Node(procs, rundir, host)
    yield made
    made.disconnect()


def test_life_of_a_claim(node, host, pod):
    """Two managers serve one pod; each gets the socket that it declares."""
    claim = node.prepare("c1", "nifb1", "lease0")
    (kind, alias), = links(host).values()
    assert kind == "ifb" and claim.uid in alias

    node.attach(pod)
    assert links(host) == {} and links(pod)["nifb1"][0] == "ifb"
    (_, (what, _, family)), = [d for d in node.leases.descriptors if d[0] == "device.attach" and d[1][0] == "socket"]
    assert (what, family) == ("socket", NETLINK_GENERIC)

    node.front.call("pod.detach", POD)
    assert links(pod) == {} and links(host) == {}
    node.front.call("claim.unprepare", claim.ref)
    assert links(host) == {} and node.rows() == [] and node.files_left() == []


def test_everything_is_killed(node, host, pod):
    """What is in the pod stays there, and ends with the claim."""
    claim = node.prepare("c1", "nifb0")
    node.attach(pod)
    node.disconnect()
    node.statd.kill()
    node.manager.kill()
    node.statd = node.start_statd()
    node.start_manager()
    node.connect()
    before = pod.ip("-d", "-j", "link")
    node.attach(pod)  # nrihookd reports running pods again
    assert pod.ip("-d", "-j", "link") == before and list(links(pod)) == ["nifb0"]
    node.front.call("pod.detach", POD)
    node.front.call("claim.unprepare", claim.ref)
    assert links(host) == {} and links(pod) == {} and node.rows() == []


def test_leftover(node, host):
    """A link that was made for a claim that nobody knows goes; another's stays."""
    node.disconnect()
    node.statd.stop()
    node.manager.stop()
    host.ip("link", "add", "nifb0", "type", "ifb")
    host.ip("link", "set", "nifb0", "alias", "netclaim:11111111-2222-3333-4444-555555555555:nifb0")
    host.ip("link", "add", "nifb1", "type", "ifb")
    node.statd = node.start_statd()
    node.start_manager()
    node.connect()
    procs_module.wait_for(lambda: list(links(host)) == ["nifb1"], what="the end of the leftover")
