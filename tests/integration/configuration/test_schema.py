# SPDX-License-Identifier: Apache-2.0
"""The schema of a claim's parameters that editors use, against what statd's table has, and the manual's
example against the schema."""
import json
import re
import subprocess

import jsonschema
import pytest
import yaml

from manifest_cases import DRIVER, PUBLISHED_CLAIMS, documents
from procs import ROOT


@pytest.fixture(name="schema")
def schema_of_statctl(builddir):
    done = subprocess.run([builddir / "statctl", "schema"], capture_output=True, text=True, check=True)
    assert done.stderr == ""
    return json.loads(done.stdout)


def template(parameters, driver=DRIVER):
    config = {"requests": ["net"], "opaque": {"driver": driver, "parameters": parameters}}
    return {"apiVersion": "resource.k8s.io/v1", "kind": "ResourceClaimTemplate", "metadata": {"name": "a"},
            "spec": {"spec": {"devices": {"requests": [{"name": "net"}], "config": [config]}}}}


def claim(parameters):
    return {**template(parameters), "kind": "ResourceClaim", "spec": template(parameters)["spec"]["spec"]}


def device_class(parameters):
    return {**template(parameters), "kind": "DeviceClass", "spec": {
        "config": [{"opaque": {"driver": DRIVER, "parameters": parameters}}]}}


def mistakes(schema, given):
    """The path below the parameters of each."""
    found = jsonschema.Draft7Validator(schema).iter_errors(given)
    paths = ("".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in error.absolute_path) for error in found)
    return {re.sub(r"^.*\.parameters\.?", "", path) for path in paths}


def parameters_of(schema):
    return schema["definitions"]["parameters"]


def test_is_a_schema(schema):
    jsonschema.Draft7Validator.check_schema(schema)


def test_every_field_is_described(schema):
    def look(node, path):
        if node.get("type") == "object" and "properties" in node:
            assert node["additionalProperties"] is False, path
            for name, field in node["properties"].items():
                assert field["description"], f"{path}.{name}"
                look(field, f"{path}.{name}")
        for item in [node.get("items", {}), *node.get("items", {}).get("anyOf", ())]:
            if item:
                look(item, path + "[]")
        if node.get("type") == "integer":
            assert node["minimum"] < node["maximum"], path
    assert len(parameters_of(schema)["properties"]) > 10
    look(parameters_of(schema), "")


GOOD = {
    "podIfName": "net1", "vlan": 100, "interfaceSysctlIPv4": {"arp_filter": "1"},
    "interface": {"mtu": 9000, "addresses": ["10.0.0.2/24", {"address": "fd00::2/64", "noDAD": True}],
                  "addrGenMode": "none", "vrf": {"name": "red"}},
    "routes": [{"destination": "default", "gateway": "10.0.0.1"}], "ethtool": {"features": {"rx-gro": False}, "fec": ["rs"]},
    "vf": {"qos": 3, "vlanProto": "802.1q", "trust": True}}


@pytest.mark.parametrize("wrap", (template, claim, device_class))
def test_objects(schema, wrap):
    assert mistakes(schema, wrap(GOOD)) == set()
    assert mistakes(schema, wrap({"podIfNam": "net1"})) == {""}
    assert mistakes(schema, wrap({**GOOD, "vlan": 4095})) == {"vlan"}


@pytest.mark.parametrize("wrong,path", [
    ({"vlan": "100"}, "vlan"),
    ({"interfaceSysctlIPv4": {"arp_filter": True}}, "interfaceSysctlIPv4.arp_filter"),
    ({"interface": {"mtu": 60}}, "interface.mtu"),
    ({"interface": {"addressing": "BOOTP"}}, "interface.addressing"),
    ({"interface": {"addresses": [{"peer": "10.0.0.1"}]}}, "interface.addresses[0]"),
    ({"routes": [{"gateway": "10.0.0.1"}]}, "routes[0]"),
    ({"ethtool": {"features": {"rx-gro": "off"}}}, "ethtool.features.rx-gro"),
    ({"vf": {"spoofCheck": True}}, "vf"),
])
def test_mistakes(schema, wrong, path):
    assert mistakes(schema, template(wrong)) == {path}


def test_nothing_else_is_judged(schema, builddir):
    """Other drivers' parameters, and other objects."""
    assert mistakes(schema, template({"anything": 1}, driver="gpu.example.com")) == set()
    done = subprocess.run([builddir / "statctl", "schema", "--driver=gpu.example.com"], capture_output=True, text=True, check=True)
    assert mistakes(json.loads(done.stdout), template({"anything": 1}, driver="gpu.example.com")) == {""}
    for given in PUBLISHED_CLAIMS:
        assert mistakes(schema, given) == set()
    for path in (ROOT / "k8s/examples").glob("*.yaml"):
        for given in documents(f"examples/{path.name}"):
            assert mistakes(schema, given) == set()


# --- the manual page


def page():
    return (ROOT / "man/netclaim.5.scd").read_text().replace("\\", "")


def test_example_of_the_manual(schema):
    example = re.search(r"```\n(parameters:.*?)```", page(), re.DOTALL)[1]
    assert mistakes(schema, template(yaml.safe_load(example)["parameters"])) == set()
