# SPDX-License-Identifier: Apache-2.0
"""A message names the cure: of a mistake in an example, of a missing daemon, of an idle node."""

import re
import subprocess

import pytest
import yaml

import mprpc
import netclaim as nc
from procs import ROOT, wait_for

POOL = "addressPool: lan"
NAME = "podIfName: net1"
RANGES = re.search(r"ranges:(\n {8}.*)+", (ROOT / "k8s/examples/macvlan.yaml").read_text())[0]


@pytest.fixture
def check(builddir):
    """The result of statctl check for an example with one change."""

    def run(example, old, new):
        text = (ROOT / f"k8s/examples/{example}.yaml").read_text()
        assert old in text
        command = [builddir / "statctl", "check", "-"]
        text = text.replace(old, new, 1)
        return subprocess.run(command, input=text, capture_output=True, text=True, check=False)

    return run


def beside(line, more, indent):
    return line, f"{line}\n{' ' * indent}{more}"


MANAGERS = "spec.deviceManagerConfigs"
MISPLACED = [
    # too high
    (beside(NAME, "mtu: 9000", 14), {"interface.mtu", "routes[].mtu"}),
    (beside(NAME, "addresses: [10.0.0.2/24]", 14), {"interface.addresses"}),
    (beside(NAME, "dhcp: true", 14), {"interface.dhcp"}),
    (beside(NAME, POOL, 14), {"interface.addressPool"}),
    (beside(NAME, "RXUSECS: 1", 14), {"ethtool.coalesce.rxUsecs"}),
    (beside("enabled: true", "count: 1", 6), {f"{MANAGERS}.macvlan.ifaces[].count"}),
    (beside("- name: lan", "pfNames: [a]", 6), {"spec.pools[0].filter.pfNames"}),
    # too low
    (beside(POOL, NAME, 16), {"parameters.podIfName"}),
    (beside("count: 8", "enabled: true", 10), {f"{MANAGERS}.macvlan.enabled"}),
    # in a sibling
    (beside(POOL, "trust: true", 16), {"vf.trust"}),
    (beside("count: 8", "vfCount: 1", 10), {f"{MANAGERS}.sriov.ifaces[].vfCount"}),
    # in more than one place, or also one letter off
    (
        beside("- name: lan", "addressPools: []", 6),
        {"spec.pools[0].limits[].addressPools", "spec.addressPools"},
    ),
    (beside("- name: lan", "drivers: [a]", 6), {"driver", "spec.pools[0].filter.drivers"}),
    # also the first word of fields at its own level
    (
        beside("gateway: 192.168.1.1", "range: 192.168.1.200-209", 10),
        {"rangeStart", "rangeEnd", "spec.networks[].range"},
    ),
]


@pytest.mark.parametrize(("change", "places"), MISPLACED)
def test_field_at_the_wrong_level(check, change, places):
    done = check("macvlan", *change)
    assert done.returncode == 1 and "these are" not in done.stderr
    assert set(re.search(r"did you mean (.*)\?", done.stderr)[1].split(" or ")) == places


WRONG_VALUES = [
    ("macvlan", (POOL, "defaultRoute: true"), "must be one of Fallback, Preferred, None"),
    ("bond", ("mode: active-backup", "mode: 1"), "active-backup"),
    ("bond", ("mode: active-backup", "mode: [a]"), "active-backup"),
    ("dpdk", ("memlockLimit: 2Gi", "memlockLimit: -1"), "must be unlimited"),
    ("dpdk", ("memlockLimit: 2Gi", "memlockLimit: true"), "must be unlimited"),
    ("macvlan", (RANGES, "dhcp: true"), 'write "dhcp: {}"'),
    ("macvlan", (RANGES, "ranges: 198.18.0.0/24"), "each element has the fields subnet"),
    ("macvlan", (RANGES, "ranges: [198.18.0.0/24]"), "it has the fields subnet"),
    ("macvlan", ("count: 8", "count: many"), "the range is 0..4096"),
    ("macvlan", ("count: 8", 'count: "5000"'), "the range is 0..4096"),
    ("macvlan", ("enabled: true", "enabled: always"), "must be true or false"),
    ("macvlan", (NAME, "interfaceSysctlIPv4: {forwarding: true}"), "write a number"),
]


@pytest.mark.parametrize(("example", "change", "cure"), WRONG_VALUES)
def test_quotes_and_brackets_that_would_not_help(check, example, change, cure):
    done = check(example, *change)
    assert done.returncode == 1 and cure in done.stderr
    assert "quotes" not in done.stderr and "brackets" not in done.stderr


@pytest.mark.parametrize(
    ("example", "old", "wrong", "advice", "right"),
    [
        ("dpdk", "Limit: 2Gi", "Limit: 1073741824", "in quotes", 'Limit: "1073741824"'),
        ("macvlan", NAME, "ethtool: {fec: [off]}", "in quotes", 'ethtool: {fec: ["off"]}'),
        ("macvlan", "count: 8", 'count: "8"', "without quotes", "count: 8"),
        ("macvlan", "enabled: true", 'enabled: "yes"', "without quotes", "enabled: yes"),
    ],
)
def test_quotes_that_help(check, example, old, wrong, advice, right):
    assert advice in check(example, old, wrong).stderr
    assert "must be" not in check(example, old, right).stderr


def test_missing_daemons_have_units_and_values_that_exist(procs, rundir):
    sections = {name: {"enabled": True} for name in ("dummy", "sriov", "macvlan")}
    sections["rxQueue"] = {"enabled": True, "ifaces": [{"ifName": "eth0"}]}
    config = nc.config(sections, [])
    config["spec"]["addressPools"] = [
        {"name": "a", "dhcp": {}},
        {"name": "b", "ipam": {"type": "host-local"}},
    ]
    node = nc.Netclaim(procs, rundir, config)
    node.start_statd(hook=False)
    values = yaml.safe_load((ROOT / "k8s/values.yaml").read_text())
    manifest = (ROOT / "k8s/daemonset.yaml").read_text()
    named = set()
    for line in node.status()["missing"]:
        daemon = line.split()[0]
        named.add(daemon)
        assert f"start netclaim-{daemon}.service" in line
        assert (ROOT / f"systemd/netclaim-{daemon}.service").exists()
        if value := re.search(r"chart value (\w+)\.(\w+)$", line):
            assert value[2] in values[value[1]]
        else:
            assert line.endswith(f"container {daemon}") and f"- name: {daemon}\n" in manifest
    units = (ROOT / "systemd").glob("netclaim-*.service")
    assert named == {unit.stem.removeprefix("netclaim-") for unit in units} - {"statd"}


@pytest.mark.parametrize("pools", [[], [{"name": "a", "filter": {"ifNames": ["dummy1"]}}]])
def test_note_while_no_device_is_in_a_pool(procs, rundir, pools):
    node = nc.Netclaim(procs, rundir, nc.config({"dummy": {"enabled": True, "count": 2}}, pools))
    node.start_statd()
    manager = nc.MockManager(node, "dummy", [nc.dedicated("dummy0")])
    netnsd = mprpc.connect(node.runtime_dir / "manager.sock")
    netnsd.call("manager.hello", {"type": "netns", "version": mprpc.VERSION})
    draplugind = mprpc.connect(node.runtime_dir / "front.sock")
    draplugind.call("front.hello", {"role": "draplugind", "version": mprpc.VERSION})
    draplugind.notify("front.state", {"state": "registered"})
    wait_for(lambda: node.status()["state"] == "serving", what="a node that serves")
    [note] = node.status()["notes"]
    assert (
        note.startswith("no device is in a pool")
        and ("statctl pools" if pools else "no network or pool") in note
    )
    if pools:
        manager.publish([nc.dedicated("dummy0"), nc.dedicated("dummy1")])
        wait_for(lambda: node.status()["notes"] == [], what="the end of the note")
