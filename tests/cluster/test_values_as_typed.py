# SPDX-License-Identifier: Apache-2.0
"""The chart's values as people write them."""

import json
import shutil
import subprocess

import pytest
import yaml

import stored
from helm_chart import each_helm, helm_path
from procs import BUILD, ROOT

pytestmark = each_helm

K8S = ROOT / "k8s"
NETWORK = {"name": "lan", "subnet": "192.168.1.0/24"}
LAN = "networks:\n  - name: lan\n    subnet: 192.168.1.0/24\n"


def with_input(text, *argv):
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


def template(helm, text, chart=K8S):
    options = "--kube-version=1.34.0", "--values=-"
    return with_input(text, helm_path(helm), "template", "netclaim", chart, *options)


def rendered(helm, text, chart=K8S):
    done = template(helm, text, chart)
    assert done.returncode == 0, f"{text}\n{done.stderr}"
    return done.stdout


def network_with(line):
    return json.dumps({"networks": [NETWORK | yaml.safe_load(line)]})


def node_accepts(text):
    return with_input(text, BUILD / "statctl", "check", "-").returncode == 0


def test_node_config_without_a_value(helm):
    text = LAN + "nodeConfig:\n  # clusterSubnets: [10.0.0.0/8]\n"
    assert rendered(helm, text) == rendered(helm, LAN)


@pytest.mark.parametrize("given", [{}, {"networks": [NETWORK]}], ids=["plain", "networks"])
def test_empty_key_has_its_default(helm, given):
    fields = json.loads((K8S / "values.schema.json").read_text())["properties"]
    inner = {
        name: dict.fromkeys(field["properties"])
        for name, field in fields.items()
        if "properties" in field
    }
    # An empty manager is off, and empty architectures select all nodes.
    del inner["managers"], inner["image"]["architectures"]
    expected = rendered(helm, json.dumps(given))
    for empty in dict.fromkeys(fields), inner:
        assert rendered(helm, json.dumps(empty | given)) == expected


def test_empty_key_of_a_network_is_absent(helm):
    empty = "".join(f"    {key}:\n" for key in ("type", "range", "dhcp", "routes", "parameters"))
    assert rendered(helm, LAN + empty) == rendered(helm, LAN)


@pytest.mark.parametrize("name", stored.names("values"))
def test_defaults_of_a_release(helm, name, tmp_path):
    """helm upgrade --reuse-values uses them in the place of this chart's."""
    chart = shutil.copytree(K8S, tmp_path / "chart")
    (chart / "values.yaml").write_text(json.dumps(stored.load(name)))
    assert "kind: CiliumNetworkDriverClusterConfig" in rendered(helm, LAN, chart)


@pytest.mark.parametrize(
    "line, hint",
    [
        ("gateway: 192.168.1.1/24", "like 192.168.1.1"),
        ("range: 192.168.1.200..239", "like 192.168.1.200-192.168.1.239"),
        ("range: 192.168.1.200/28", "address of a host"),
        ("exclude: 192.168.1.5", "exclude"),
        ("nodeSelector: {fast: true}", "in quotes"),
        ("nodeSelector: {fast: }", "in quotes"),
        ("subnet: 192.168.1.0", "like 192.168.1.0/24"),
        ("subnet: 192.168.1.10/24", "address of a host"),
        ("subnet: 192.168.1.0/23", "address of a host"),
        ("subnet: 192.168.1.0/33", "not a valid subnet"),
        ("subnet: 192.168.300.0/24", "not a valid subnet"),
        ("subnet: fd00:1:2:3::/48", "address of a host"),
        ("subnet: fd00::1/64", "address of a host"),
        ("ingress: [{from: [{ipBlock: {cidr: 10.0.0.1}}]}]", "cidr"),
        ("egress: [{to: [{ipBlock: {cidr: 10.0.0.1/8}}]}]", "address of a host"),
        ("limits: [{namespace: [team-a]}]", "namespace"),
        ("routes: [{destination: 10.0.0.0/8, via: 192.168.1.1}]", "via"),
        ("ranges: [{subnet: 'fd00::/64', rangeStart: 'fd00::5/64'}]", "rangeStart"),
        ("vlan: '20'", "vlan"),
        ("vlan: 4095", "vlan"),
        ("{shared: true, type: sriov, parent: eth1}", "a device of its own"),
        ("{shared: true, mode: passthru}", "a device of its own"),
    ],
)
def test_mistake_is_not_installed(helm, line, hint):
    done = template(helm, network_with(line))
    assert done.returncode != 0 and hint in done.stderr
    assert not node_accepts(network_with(line))


def test_empty_filter_is_refused(helm):
    """It remains when the last rule is commented out, and would allow all connections."""
    assert "ingress" in template(helm, LAN + "    ingress:\n").stderr


@pytest.mark.parametrize(
    "line",
    [
        "range: 192.168.1.200 - 192.168.1.250",
        "subnet: 192.168.1.128/25",
        "{range: 192.168.1.200-250, exclude: [192.168.1.205, 192.168.1.240/29]}",
        "{address: 192.168.1.53/24, nodeSelector: {matchLabels: {fast: ''}}}",
        "{subnet: 'FD00:0:0:0:0:0:0:0/64', range: 'fd00::a-FD00::FF', gateway: 'fd00::1'}",
        "subnet: fd00::100/120",
        "routes: [{destination: default, gateway: 192.168.1.1}, {destination: 10.0.0.1/32}]",
        "ingress: [{from: [{ipBlock: {cidr: 0.0.0.0/0}}, {ipBlock: {cidr: '::/0'}}]}]",
        "limits: [{namespaces: [team-a], vlans: [0, 10-20]}]",
        "{subnet: null, parameters: {interface: {addresses: [192.168.1.5/24]}}}",
    ],
)
def test_chart_accepts_what_a_node_accepts(helm, line):
    assert node_accepts(network_with(line))
    assert "kind: CiliumNetworkDriverClusterConfig" in rendered(helm, network_with(line))


def test_entries_of_one_name(helm):
    racks = [NETWORK | {"nodeSelector": {"rack": rack}} for rack in "aba"]
    values = {"networks": racks[:2], "templateNamespaces": ["default"]}
    assert rendered(helm, json.dumps(values)).count("kind: ResourceClaimTemplate") == 1
    assert "two entries" in template(helm, json.dumps({"networks": racks})).stderr


def test_options_of_the_operator(helm):
    text = rendered(
        helm, LAN + "extraArgs: {operatord: [--address-hold=600]}\nnames: {enabled: true}"
    )
    [found] = (part for part in text.split("\n---") if "--address-hold=600" in part)
    assert yaml.safe_load(found)["metadata"]["name"] == "netclaim-operator"


def test_unknown_field_of_node_config_is_left_to_the_api_server(helm):
    assert "comment: mine" in rendered(helm, LAN + "nodeConfig: {comment: mine}")


def test_shared_networks(helm):
    objects = yaml.safe_load_all(rendered(helm, LAN + "sharedNetworks: true\n"))
    (config,) = (one for one in objects if one and one["kind"].endswith("ClusterConfig"))
    assert config["spec"]["spec"]["sharedNetworks"] is True
    assert rendered(helm, LAN + "sharedNetworks: false\n") == rendered(helm, LAN)


@pytest.mark.parametrize(
    "count, each, more, is_advised",
    [
        (4, {}, {}, True),
        (3, {}, {}, False),
        (4, {"count": 8}, {}, False),
        (4, {"shared": False}, {}, False),
        (4, {}, {"sharedNetworks": False}, False),
        (4, {}, {"sharedNetworks": True}, False),
    ],
)
def test_notes_and_check_advise_shared_networks(helm, count, each, more, is_advised, tmp_path):
    values = json.dumps({"networks": [{"name": f"n{i}"} | each for i in range(count)]} | more)
    chart = shutil.copytree(K8S, tmp_path / "chart")
    notes = (chart / "templates/NOTES.txt").read_text()
    shown = (
        f'{{{{- define "notes" }}}}{notes}{{{{ end }}}}notes: {{{{ include "notes" . | quote }}}}'
    )
    (chart / "templates/shown.yaml").write_text(shown)  # helm template prints no notes
    options = "--kube-version=1.36.0", "--values=-"
    done = with_input(values, helm_path(helm), "template", "netclaim", chart, *options)
    assert "resources.limits" in done.stdout, done.stderr
    checked = with_input(values, BUILD / "statctl", "check", "--strict", "-")
    assert checked.returncode == 0, checked.stderr
    assert ["saves most" in text for text in (done.stdout, checked.stderr)] == [is_advised] * 2
