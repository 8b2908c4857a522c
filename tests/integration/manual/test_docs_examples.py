# SPDX-License-Identifier: Apache-2.0
"""Every configuration in the README and the guides passes `statctl check --strict`.

An example is a block marked `yaml`, or a here-document that a command writes into a YAML file or
gives to kubectl. A fragment is completed to the object that a reader would put it into.
"""

import json
import re
import subprocess

import pytest
import yaml

import netclaim as nc
from procs import BUILD, ROOT

PAGES = [ROOT / "README.md", *sorted(ROOT.glob("docs/*.md"))]
EXAMPLE = re.compile(
    r"^ *```yaml\n(?P<block>.*?)^ *```$"
    r"|(?:\.yaml|apply -f -) <<'?(?P<end>\w+)'?\n(?P<here>.*?)^(?P=end)$",
    re.MULTILINE | re.DOTALL,
)
CHECKED_KINDS = {
    "CiliumNetworkDriverNodeConfig",
    "CiliumNetworkDriverClusterConfig",
    "DeviceClass",
    "ResourceClaim",
    "ResourceClaimTemplate",
}
SPEC_KEYS = {"networks", "pools", "addressPools", "deviceManagerConfigs", "clusterSubnets"}
CHART_KEYS = set(json.loads((ROOT / "k8s/values.schema.json").read_text())["properties"])
# Parts of pods and workloads, and settings of Talos and Cilium.
FOREIGN_KEYS = {"metadata", "spec", "resources", "containers", "initContainers", "volumes"}
FOREIGN_KEYS |= {"securityContext", "machine", "bpf"}
FOREIGN_KEYS |= {"resource.customizations.health.cilium.io_CiliumNetworkDriverClusterConfig"}


def claim_with(parameters):
    request = {"name": "net", "exactly": {"deviceClassName": f"lan.{nc.DRIVER}"}}
    config = {"opaque": {"driver": nc.DRIVER, "parameters": parameters}}
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": "example"},
        "spec": {"devices": {"requests": [request], "config": [config]}},
    }


def completed(document):
    """What statctl check reads for this document, or None if it is for another program."""
    if not isinstance(document, dict):
        return document
    keys = set(document)
    if "kind" in keys:
        return document if document["kind"] in CHECKED_KINDS else None
    if keys == {"parameters"}:
        return claim_with(document["parameters"])
    if keys & SPEC_KEYS and not keys <= CHART_KEYS:
        return nc.config({}, []) | {"spec": document}
    if "networks" not in keys and (keys <= CHART_KEYS or keys <= FOREIGN_KEYS):
        return None
    return document  # the chart's values; statctl refuses an unknown fragment


def configurations():
    for page in PAGES:
        text = page.read_text()
        for found in EXAMPLE.finditer(text):
            documents = yaml.safe_load_all(found["block"] or found["here"])
            line = text.count("\n", 0, found.start()) + 1
            if objects := [*filter(None, map(completed, documents))]:
                yield pytest.param(objects, id=f"{page.name}:{line}")


@pytest.mark.parametrize("objects", list(configurations()))
def test_configuration_passes_strict_check(objects):
    argv = [BUILD / "statctl", "check", "--strict", "-"]
    text = "\n---\n".join(map(json.dumps, objects))
    done = subprocess.run(argv, input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_no_example_is_in_an_unmarked_block(page):
    outside = EXAMPLE.sub("", page.read_text())
    keys = "|".join([*SPEC_KEYS, "parameters", "podIfName", "interface"])
    assert re.findall(rf"^\s*(?:{keys}):.*", outside, re.MULTILINE) == []


@pytest.mark.parametrize("page", ["installation.md", "update.md"])
def test_command_that_sets_the_image_names_every_manifest(page):
    (patterns,) = re.findall(r'sed -i ".*/netclaim.*" (.*)', (ROOT / "docs" / page).read_text())
    named = {path for pattern in patterns.split() for path in ROOT.glob(pattern)}
    manifests = ROOT.glob("k8s/**/*.yaml")
    assert {path for path in manifests if "image: localhost/netclaim" in path.read_text()} <= named
