# SPDX-License-Identifier: Apache-2.0
"""statctl check knows what a node knows: the examples, each with one mistake of a first user."""

import json
import subprocess

import pytest

import limit_cases
import netclaim as nc
from procs import BUILD, ROOT

POOL, NAME = "addressPool: lan", "podIfName: net1"
SYSCTL = '              interfaceSysctlIPv4:\n                rp_filter: "2"\n'
# Turns the network of dpdk.yaml into a pool with the field driver.
DPDK_AS_POOL = [
    ("networks:", "deviceManagerConfigs: {sriov: {enabled: true}}\n  pools:"),
    ("type: sriov\n      parent: ens2f0\n      count: 8\n      vlan: 42", "filter: {}"),
    ("parameters:\n        driver:", "driver:"),
]
REQUEST = "deviceClassName: dpdk.networkdriver.cilium.io\n"
OPAQUE = "{driver: networkdriver.cilium.io, parameters: {interface: {mtu: 1400}}}"
MTU_IN_THE_CLAIM = REQUEST, f"{REQUEST}      config:\n        - opaque: {OPAQUE}\n"


def check(text, *options):
    command = [BUILD / "statctl", "check", *options, "-"]
    return subprocess.run(command, input=text, capture_output=True, text=True, check=False)


def changed(example, *changes):
    text = (ROOT / f"k8s/examples/{example}.yaml").read_text()
    for old, new in changes:
        assert old in text
        text = text.replace(old, new, 1)
    return text


def beside(field, more):
    """Adds a line at the level of the parameters."""
    return field, f"{field}\n              {more}"


# The example, its changes, words of the message, and the exit status without --strict: other
# files may have the rest of a configuration, and a node runs with a pool that is empty.
CERTAIN = {
    "address-pool": ("macvlan", [(POOL, "addressPool: lam")], 'an address pool "lam"', 1),
    "pool-of-the-class": ("macvlan", [('.pool == "lan"', '.pool == "lam"')], 'a pool "lam"', 0),
    "no-count": ("macvlan", [("          count: 8\n", "")], "count", 0),
    "manager-that-is-off": ("macvlan", [("- macvlan", "- sr-iov")], "sr-iov", 0),
    "vf-of-a-macvlan": ("macvlan", [beside(NAME, "vf: {trust: true}")], "vf: is for VFs", 1),
    "mtu-in-a-vfio-network": (
        "dpdk",
        [MTU_IN_THE_CLAIM],
        "and with interface.mtu the claim is for",
        1,
    ),
    "mtu-in-a-vfio-pool": (
        "dpdk",
        [*DPDK_AS_POOL, MTU_IN_THE_CLAIM],
        "without an interface",
        1,
    ),
    "driver-that-the-pool-lacks": (
        "sriov",
        [(SYSCTL, ""), ("podIfName: data0", "driver: vfio-pci")],
        "into the network's parameters",
        0,
    ),
    "mac-of-an-ipvlan": (
        "macvlan",
        [(POOL, 'type: IPVLAN\n                hardwareAddr: "02:00:00:00:00:01"')],
        "hardwareAddr: an ipvlan interface has the address of its parent",
        1,
    ),
}


@pytest.mark.parametrize("case", CERTAIN)
def test_no_pod_could_start(case):
    example, changes, words, status = CERTAIN[case]
    assert check(changed(example), "--strict").returncode == 0
    done = check(changed(example, *changes))
    assert words in done.stderr and done.returncode == status, done.stderr
    assert check(changed(example, *changes), "--strict").returncode == 1


def test_words_for_a_vfio_pool():
    assert "without an interface, for a program in user space" in check(changed("dpdk")).stdout


@pytest.mark.parametrize(
    "other",
    [
        {"vlan": 100},
        {"vf": {"trust": True}},
        {"routes": [{"destination": "default"}]},
        {"interface": {"mtu": 9000}},
    ],
)
def test_parameters_that_fit_no_device_together(other):
    done = check(claim_of({"requireQueueLease": True} | other))
    assert done.returncode == 1 and "requireQueueLease: is for receive queues" in done.stderr


def test_configuration_that_a_node_runs():
    managers = {"sriov": {"enabled": True}, "dummy": {"count": 3}}
    text = json.dumps(nc.config(managers, [{"name": "lan", "filter": {}}]))
    done = check(text)
    assert done.returncode == 0 and done.stderr.startswith("warning: ")
    assert check(text, "--strict").returncode == 1


def claim_of(parameters, count=1):
    request = {"name": "net", "exactly": {"deviceClassName": "lan", "count": count}}
    config = [limit_cases.opaque(parameters)] if parameters else []
    claim = {"apiVersion": limit_cases.V1, "kind": "ResourceClaim", "metadata": {"name": "c1"}}
    return json.dumps(claim | {"spec": {"devices": {"requests": [request], "config": config}}})


def test_name_of_the_pool_for_two_devices():
    pool = {"name": "lan", "filter": {}, "parameters": {"podIfName": "net1"}}
    config = json.dumps(nc.config({"dummy": {"enabled": True, "count": 2}}, [pool]))
    assert "would all be net1" in check(config + claim_of(None, 2)).stderr
    assert check(config + claim_of(None)).returncode == 0


def test_refusal_is_that_of_the_nearest_kind():
    assert (
        "a VF of" in check(claim_of({"vf": {"guid": "02:00:00:00:00:00:0f:01"}, "vlan": 1})).stderr
    )
