# SPDX-License-Identifier: Apache-2.0
"""Ranges, exclude, fixed addresses and node selectors, as `statctl check` reads them."""

import itertools
import json
import subprocess

import pytest

from procs import BUILD

LAN = "name: lan, subnet: 10.0.0.0/24"


def check(networks, *options, head=""):
    text = head + "networks:\n" + "".join(f"    - {{{network}}}\n" for network in networks)
    argv = [BUILD / "statctl", "check", *options, "-"]
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    "networks, ends",
    [
        ([f"{LAN}, range: 10.0.0.200-239"], "200-239"),
        ([f"{LAN}, range: 10.0.0.53"], "53-53"),
        ([f"{LAN}, range: 10.0.0.64/26"], "64-127"),
        ([f"{LAN}, range: 10.0.0.192/26"], "192-"),
        ([f"{LAN}, range: 10.0.0.0/24"], "-"),
        (["name: lan, subnet: 'fd00::/64', range: 'fd00::a - ff'"], "fd00::a-fd00::ff"),
        ([f"{LAN}, address: 10.0.0.53"], "53-53"),
        ([f"{LAN}, exclude: [10.0.0.0/25, 10.0.0.200, 10.0.0.240-250]"], "128-199 201-239 251-253"),
        ([LAN, "name: dns, address: 10.0.0.53/24"], "2-52 54-253"),
        ([LAN, "name: dns, subnet: 10.0.0.0/24, range: 10.0.0.2-10.0.0.2"], "3-253"),
    ],
)
def test_ranges(networks, ends):
    done = check(networks, "--expand", "--strict", "-o", "json")
    assert done.returncode == 0, done.stderr
    ranges = json.loads(done.stdout)["items"][0]["spec"]["addressPools"][0]["ranges"]
    found = " ".join(f"{r.get('rangeStart', '')}-{r.get('rangeEnd', '')}" for r in ranges)
    assert found.replace("10.0.0.", "") == ends


@pytest.mark.parametrize(
    "network, message",
    [
        (f"{LAN}, range: 10.0.0.200-300", "range: must be a first and a last"),
        (f"{LAN}, range: 10.0.0.200-", "range: must be a first and a last"),
        (f"{LAN}, range: 10.0.0.200-100", "range: its last address is before"),
        (f"{LAN}, range: 10.0.0.200/28", "range: "),
        (f"{LAN}, range: 10.0.0.0/23", "range: 10.0.1.255 is no address of a host"),
        (f"{LAN}, exclude: [10.0.1.5]", "exclude[0]: 10.0.1.5 is in no subnet"),
        (f"{LAN}, exclude: [10.0.0.0/24]", "exclude: leaves no address"),
        (f"{LAN}, exclude: {[f'10.0.0.{n}' for n in range(2, 200, 2)]}", "exclude: splits"),
        ("name: a, address: 10.0.0.53", "address: must be one address with the length"),
        ("name: a, address: 10.0.0.53/33", "address: must be one address with the length"),
        ("name: a, address: 10.0.0.0/24", "address: 10.0.0.0 is no address of a host"),
        ("name: a, address: 10.0.0.1/24, gateway: 10.0.0.1", "address: is also the gateway"),
        (
            "name: a, address: 10.0.0.53/24, dhcp: true",
            "dhcp: the network has its addresses from address",
        ),
        (f"{LAN}, address: 10.0.0.53/25", "address: is in 10.0.0.0/25"),
        (f"{LAN}, address: 10.0.0.53, range: 10.0.0.1-9", "address: cannot be used with range"),
        ("name: a, nodeSelector: {fast: true}", "nodeSelector: fast: must be a label's value"),
        ("name: a, nodeSelector: rack=a", "nodeSelector: must be labels"),
    ],
)
def test_mistakes(network, message):
    done = check([network])
    assert done.returncode == 1 and f":2: spec.networks[0].{message}" in done.stderr.replace(
        "[0]: ", "[0].", 1
    )


def test_groups_of_nodes():
    racks = [
        f"{LAN}, nodeSelector: {{rack: a}}",
        "name: lan, type: ipvlan, nodeSelector: {rack: b}",
    ]
    items = json.loads(check(racks, "--strict", "--expand", "-o", "json").stdout)["items"]
    assert [item["kind"] for item in items] == ["CiliumNetworkDriverClusterConfig", "DeviceClass"]
    assert items[0]["spec"]["spec"]["networks"][1]["nodeSelector"] == {"rack": "b"}
    [line] = check([*racks, "name: all, vlan: 0"]).stderr.splitlines()
    assert ":4: spec.networks[2].vlan" in line
    assert (
        "networks[2].name: lan is also the name of spec.networks[1]"
        in check([*racks, racks[1]]).stderr
    )
    assert (
        ":4: spec.networks[2]: range"
        in check([*racks, "name: c, range: x, nodeSelector: {a: b}"]).stderr
    )
    assert "selects some of the same nodes" in check([*racks, LAN]).stderr
    head = "apiVersion: cilium.io/v2alpha1\nkind: CiliumNetworkDriverNodeConfig\n"
    head += "metadata: {name: a}\nspec:\n  "
    assert "only netclaim's operator" in check(racks[:1], head=head).stderr


def test_static_address_in_parameters():
    done = check(["name: a, parameters: {interface: {addresses: [10.0.0.5/24]}}"])
    assert done.returncode == 0 and "the same static address" in done.stderr


@pytest.mark.parametrize(
    "text, message", [("", "lacks the line"), ("9\nshort", "ends before"), ("2000000\n", "1 MiB")]
)
def test_broken_frames_on_standard_input(text, message):
    argv = [BUILD / "statctl", "convert", "--from-stdin", "mine.yaml"]
    done = subprocess.run(argv, input=text, capture_output=True, text=True, check=False)
    assert done.returncode != 0 and "mine.yaml: " in done.stderr and message in done.stderr


@pytest.mark.parametrize("count", [64, 255])
def test_many_fixed_addresses_within_a_range(count):
    wide = "name: lan, subnet: 10.0.0.0/16, ranges: [{subnet: 'fd00::/64'}]"
    fixed = [
        f"name: n{n}, count: 1, address: 10.0.{n}.9/16, "
        f"ranges: [{{subnet: 'fd00::/64', rangeStart: 'fd00::{n}:9', rangeEnd: 'fd00::{n}:9'}}]"
        for n in range(count)
    ]
    done = check([wide, *fixed], "--expand", "-o", "json")
    assert done.returncode == 0, done.stderr
    ranges = json.loads(done.stdout)["items"][0]["spec"]["addressPools"][0]["ranges"]
    gaps = [
        (before["rangeEnd"], after["rangeStart"])
        for before, after in itertools.pairwise(r for r in ranges if "." in r["subnet"])
    ]
    assert gaps == [(f"10.0.{n}.8", f"10.0.{n}.10") for n in range(count)]
    again = [BUILD / "statctl", "check", "-"]
    subprocess.run(again, input=done.stdout, text=True, check=True, capture_output=True)
