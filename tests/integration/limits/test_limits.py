# SPDX-License-Identifier: Apache-2.0
"""Limits and attributes in a configuration: its mistakes, and what a node publishes and reports.
cluster/test_limits.py holds claims against them."""

import json
import subprocess

import pytest

import limit_cases as cases
import netclaim as nc
from procs import BUILD, wait_for

SRIOV = {"sriov": {"enabled": True}}


def configuration(more=None, **pool):
    found = nc.config(SRIOV, [{"name": "fast", "filter": {}, **pool}])
    found["spec"] |= {"addressPools": cases.ADDRESS_POOLS, **(more or {})}
    return found


def check(*objects, options=()):
    argv, text = [BUILD / "statctl", "check", *options, "-"], "\n".join(map(json.dumps, objects))
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


MULTUS = {"attach": "multus", "resourceName": "example.com/vf"}
MISTAKES = {
    "allows vf.trust, which is also final": {
        "limits": [{"parameters": ["vf.trust"], "final": ["vf"]}]
    },
    "allows vlan, which is also final": {
        "limits": [{"parameters": ["vf.vlan"], "final": ["VLAN"]}]
    },
    "no claim could have a device": {"limits": [{"vlans": []}]},
    '"200-100" must be a VLAN': {"limits": [{"vlans": ["200-100"]}]},
    '"4095" must be a VLAN': {"limits": [{"vlans": [4095]}]},
    "the entry is for no claim": {"limits": [{"namespaces": []}]},
    "namespace a, and so is limits[0]": {
        "limits": [{"namespaces": ["a"]}, {"namespaces": ["b", "a"]}]
    },
    "all other namespaces, and so is": {"limits": [{}, {}]},
    'has no "green"': {"limits": [{"addressPools": ["green"]}]},
    '"vf.trusted" is not a parameter': {"limits": [{"final": ["vf.trusted"]}]},
    "a CNI plugin sets them": {"limits": [{"subnets": []}], **MULTUS},
    "attributes.pool: netclaim sets": {"attributes": {"pool": "a"}},
    "attributes.top-of-rack: a name has": {"attributes": {"top-of-rack": "a"}},
    "attributes.rail: must be a text": {"attributes": {"rail": 1.5}},
    "at most 16": {"attributes": {f"a{n}": n for n in range(17)}},
}


def test_mistakes():
    for words, pool in MISTAKES.items():
        for options in (), ("--policy",):
            done = check(configuration(**pool), options=options)
            assert done.returncode == 1 and words in done.stderr, (words, done.stderr)
            assert "Policy" not in done.stdout


def test_which_pool_a_claim_is_of():
    """By its class's selector, or else by the name. An unknown class may still set the VLAN."""

    def claim(device_class, **parameters):
        devices = {"requests": [{"name": "a", "exactly": {"deviceClassName": device_class}}]}
        spec = {"devices": devices | {"config": [cases.opaque(parameters)]}}
        return {
            "apiVersion": cases.V1,
            "kind": "ResourceClaim",
            "metadata": {"name": "a"},
            "spec": spec,
        }

    def selecting(name, expression):
        spec = {
            "selectors": [{"cel": {"expression": f"device.attributes['{nc.DRIVER}']{expression}"}}]
        }
        return {
            "apiVersion": cases.V1,
            "kind": "DeviceClass",
            "metadata": {"name": name},
            "spec": spec,
        }

    config, in_a = configuration(limits=[{"namespaces": ["a"], "vlans": [7]}]), ("-n", "a")
    assert "not allowed in the namespace default" in check(config, claim("fast", vlan=7)).stderr
    assert check(config, claim("fast"), options=in_a).returncode == 0
    assert check(config, claim(f"fast.{nc.DRIVER}", vlan=8), options=in_a).returncode == 1
    assert (
        check(config, selecting("x", "['pool']=='fast'"), claim("x"), options=in_a).returncode == 1
    )
    assert check(config, selecting("fast", ".pool == 'slow'"), claim("fast")).returncode == 0
    done = check(config, selecting("x", ".pool == 'fast' || true"), claim("x"))
    assert done.returncode == 0 and "DeviceClass x selects no single pool" in done.stderr
    both = configuration(limits=[{}]), configuration(limits=[{"parameters": []}])
    assert "limits[0].parameters" in check(*both, claim("fast", routes=[])).stderr
    assert "has limits" in check(configuration(), options=["--policy"]).stderr


@pytest.mark.needs_root
@pytest.mark.needs_root
def test_attributes_and_a_restart_under_new_limits(procs, rundir):
    """Those of the configuration have room before the last ones of a full device."""
    entries = [
        {"filter": {"ifNames": ["vf0", "full"]}, "attributes": {"rail": 1, "example.com/up": True}},
        {"filter": {"ifNames": ["vf1"]}, "attributes": {"fabric": "b", "ifName": "other"}},
    ]
    more, pool = {"deviceAttributes": entries}, {"attributes": {"fabric": "a"}}
    node = nc.Netclaim(procs, rundir, configuration(more, **pool))
    statd = node.start_statd()
    devices = [nc.dedicated(name) for name in ("vf0", "vf1", "full")]
    devices[2]["attributes"] |= {f"a{n}": {"int": n} for n in range(28)}
    manager = nc.MockManager(node, "sr-iov", devices)
    path = node.claims_dir / "resourceslices.json"
    wait_for(path.exists, 10, "the slices")
    [items] = json.loads(path.read_text())["items"]
    found = {device["name"]: device["attributes"] for device in items["spec"]["devices"]}
    own = {"fabric": {"string": "a"}, "rail": {"int": 1}, "example.com/up": {"bool": True}}
    assert found["vf0"] | own == found["vf0"] and found["full"] | own == found["full"]
    assert len(found["full"]) == 32 and "a25" not in found["full"] and "rail" not in found["vf1"]
    assert (found["vf1"]["fabric"], found["vf1"]["ifName"]) == ({"string": "b"}, {"string": "vf1"})
    notes = {row["Name"]: row.get("Note", "") for row in node.rows(nc.DEVICES)}
    assert "'a27' is left out" in notes["full"] and "the device has its own" in notes["vf1"]

    node.start_draplugind()
    node.start_netnsd()
    node.wait_peer("netnsd", "connected")
    parameters = {"ipv4Addr": "10.1.0.5/24", "interface": {"addressPool": "red"}}
    claim = nc.Claim(node, "c", [nc.result("vf0")], [nc.opaque(parameters)])
    with node.kubelet() as kubelet:
        kubelet.register()
        assert "error" not in kubelet.prepare([claim.ref])[claim.uid]
    [metadata] = node.plugin_dir.rglob("metadata.json")
    assert '"example.com/up"' in metadata.read_text()
    reported = {
        "": {"addressPools": ["red"], "subnets": ["10.1.0.0/16"]},
        "10.1.0.5/24 is not allowed": {"addressPools": ["red"]},
        "addressPool: red is not allowed": {"subnets": ["10.1.0.0/16"]},
        "by limits[0].parameters": {"parameters": ["interface.addressPool"]},
    }
    for words, limit in reported.items():
        manager.close()
        statd.stop()
        node.configure(configuration(more, limits=[limit], **pool))
        statd = node.start_statd()
        manager = nc.MockManager(node, "sr-iov", devices)
        node.wait_ready()
        notes = [note for note in node.status()["notes"] if "would be refused now" in note]
        assert [words in note for note in notes] == [True] * bool(words), (limit, notes)
        assert len(node.rows()) == 1
    statd.wait_log("keeps device vf0")
    manager.close()
