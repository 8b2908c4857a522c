# SPDX-License-Identifier: Apache-2.0
"""`statctl check` warns of a VF that asks for all frames, or all multicasts, without vf.trust."""

import subprocess

import pytest
import yaml

import netclaim as nc
from procs import BUILD

TRUST = {"vf": {"trust": True}}


def warnings(kind, of_network, of_claim):
    network = {"name": "lan", "type": kind, "parent": "ens1f0", "subnet": "10.9.0.0/24"}
    request = {"name": "r", "exactly": {"deviceClassName": f"lan.{nc.DRIVER}"}}
    config = [{"opaque": {"driver": nc.DRIVER, "parameters": of_claim}}]
    claim = {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaim", "metadata": {"name": "c"}}
    claim["spec"] = {"devices": {"requests": [request], "config": config}}
    text = yaml.safe_dump_all([{"networks": [network | {"parameters": of_network}]}, claim])
    command = [BUILD / "statctl", "check", "-"]
    done = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return [line for line in done.stderr.splitlines() if "vf.trust" in line]


@pytest.mark.parametrize("parameter", ["allMulticast", "promiscuous"])
def test_warning_is_where_the_parameter_is_written(parameter):
    on = {"interface": {parameter: True}}
    (of_network,) = warnings("sriov", on, {})
    (of_claim,) = warnings("sriov", {}, on)
    assert f"interface.{parameter} has no effect" in of_claim and "networks[0]" not in of_claim
    assert f"networks[0].parameters: interface.{parameter} has no effect" in of_network


def test_no_warning_with_trust_or_for_other_devices():
    on, off = ({"interface": {"allMulticast": value}} for value in (True, False))
    assert warnings("sriov", on | TRUST, {}) == warnings("sriov", TRUST, on) == []
    assert warnings("sriov", {}, on | TRUST) == warnings("sriov", off, off) == []
    assert warnings("macvlan", on, on) == warnings("nic", on, on) == []
