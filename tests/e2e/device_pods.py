# SPDX-License-Identifier: Apache-2.0
"""Pods with a device of each kind that objects.yaml offers, and what must be seen in them."""
import contextlib
import json
from typing import NamedTuple

from procs import wait_for
from real_cluster import DRIVER, POD_SECONDS

METADATA = f"/var/run/kubernetes.io/dra-device-attributes/resourceclaimtemplates/net/link/{DRIVER}-metadata.json"
ADDRESS_LOCK = "/run/cni-ipam/pods/lock"  # of host-local, as node.sh configures it


class Kind(NamedTuple):
    link: str
    sysctl: str
    value: str
    vlan: int = 0


KINDS = {"dummy": Kind("net1", "arp_filter", "1"), "vf": Kind("data0", "rp_filter", "2", 42),  # by name of the template
         "other": Kind("data0", "rp_filter", "2", 43)}


def create(cluster, *names, capabilities=()):
    """A pod is named after its kind: dummy, vf-2."""
    for name in names:
        claims = {"net": {"template": name.partition("-")[0]}}
        cluster.make_pod("default", name, claims, capabilities=capabilities, spec={"terminationGracePeriodSeconds": 5})
    cluster.wait_ready(*(f"pod/{name}" for name in names))
    check(cluster, *names)


def check(cluster, *names):
    """Each has its link, up, with its sysctl and metadata; a virtual function is in its VLAN."""
    for name in names:
        kind = KINDS[name.partition("-")[0]]
        script = f"ip -o link show {kind.link}; cat /proc/sys/net/ipv4/conf/{kind.link}/{kind.sysctl} {METADATA}"
        link, value, metadata = cluster.in_pod(name, script).split("\n", 2)
        assert "UP" in link and value == kind.value
        [request] = json.JSONDecoder().raw_decode(metadata)[0]["requests"]
        assert request["devices"][0]["networkData"]["interfaceName"] == kind.link
    kinds = [KINDS.get(name.partition("-")[0]) for name in cluster.allocations()]
    assert sorted(vlans(cluster)) == sorted(kind.vlan for kind in kinds if kind and kind.vlan)


def vlans(cluster):
    """Of the virtual functions that are in one."""
    functions = cluster.links()["ens1f0"]["vfinfo_list"] or ()
    return [entry["vlan"] for function in functions for entry in function.get("vlan_list", ()) if entry.get("vlan")]


def delete(cluster, *names):
    """Returns when their devices are free."""
    cluster.kubectl("delete", "pod", *names, f"--timeout={POD_SECONDS}s")
    wait_for(lambda: not set(cluster.allocations()) & set(names), 60, f"free devices of {names}")


@contextlib.contextmanager
def starting_while_stopping(cluster):
    """The body makes netclaim stop, when a pod's claim is prepared and its sandbox is not made yet. The first thing that the pod
    does needs its link."""
    name = "dummy-meanwhile"
    # the network plugin waits for this lock, and the runtime for the plugin; it is free when draplugind has ended
    cluster.on_node(f"exec 9>{ADDRESS_LOCK}; flock 9; "
                    "tail -f /dev/null -s 0.1 --pid $(pgrep -ox draplugind) </dev/null >/dev/null 2>&1 &")
    container = {"name": "app", "image": "busybox", "command": ["ip", "link", "show", KINDS["dummy"].link],
                 "resources": {"claims": [{"name": "net"}]}}
    uid = cluster.make_pod("default", name, {"net": {"template": "dummy"}},
                           spec={"restartPolicy": "Never", "containers": [container]})["metadata"]["uid"]
    wait_for(lambda: name in cluster.allocations(), POD_SECONDS, "the prepared claim")
    yield
    wait_for(lambda: cluster.pod("default", name)["status"]["phase"] in ("Succeeded", "Failed"), POD_SECONDS, "the pod's end")
    assert cluster.pod("default", name)["status"]["phase"] == "Succeeded", "it has run without its link"
    assert uid not in [event["involvedObject"].get("uid") for event in cluster.events("AttachedLate")]
    delete(cluster, name)
