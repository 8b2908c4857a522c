# SPDX-License-Identifier: Apache-2.0
"""The plugin runs statctl in statd's container. If statctl exceeded the container's memory limit,
the kernel would end statd too."""

import json
import subprocess

import pytest

from lan_node import LanNode
from netclaim import DRIVER
from played_plugin import NODE_CONFIGS, PlayedPlugin, for_each_node
from procs import BUILD, wait_for

GOAL_MIB, LIMIT_MIB = 48, 128
NETWORKS = [{"name": f"net-{n}", "subnet": f"10.{n}.0.0/16"} for n in (1, 2, 3)]
INFO = {
    "operatingSystem": "linux",
    "architecture": "amd64",
    "kubeletVersion": "v1.36.0",
    "kernelVersion": "6.1.0",
    "containerRuntimeVersion": "containerd://2.1.0",
}
IS_SANITIZED = "asan" in BUILD.name


def fits(plugin):
    return plugin.peak_mib < GOAL_MIB or IS_SANITIZED


def items_of(files, kind):
    return [i for name, text in files.items() if f"/{kind}-" in name for i in json.loads(text)]


@pytest.mark.needs_root
def test_report_of_many_nodes(procs, rundir, world, tmp_path):
    node = LanNode(procs, rundir, world)
    node.start_networks(*NETWORKS)
    wait_for(lambda: len(node.offered()) == 3 * 64, 10, "the devices")
    slices = json.loads((node.claims_dir / "resourceslices.json").read_text())["items"]
    plugin = PlayedPlugin(tmp_path, {"resourceslices": [*map(json.dumps, slices)] * 100})
    archived = items_of(plugin.report(), "resourceslices")
    assert fits(plugin), plugin.peak_mib
    assert [each["spec"] for each in archived] == [each["spec"] for each in slices] * 100


@pytest.mark.parametrize("command", ["plan", "test", "summary"])
def test_other_commands_with_many_nodes(tmp_path, command):
    labels = {f"example.com/feature-{n}": "true" for n in range(100)}
    status = {"conditions": [{"type": "Ready", "status": "True"}], "nodeInfo": INFO}
    node = {"metadata": {"name": "NODE", "labels": labels}, "status": status}
    networks = [{"name": f"net-{n}", "subnet": f"10.{n}.0.0/16"} for n in range(1, 50)]
    offered = {"type": "NetworksOffered", "networks": [{"name": n["name"]} for n in networks]}
    config = {"metadata": {"name": "NODE"}, "spec": {"networks": networks}}
    config["status"] = {"conditions": [offered]}
    lists = {"nodes": node, NODE_CONFIGS: config}
    lists = {kind: for_each_node([each], "NODE", 3000) for kind, each in lists.items()}
    if command == "plan":  # it waits for pods on each node that has or gets a configuration
        del lists[NODE_CONFIGS][30:]
    values = {"networks": NETWORKS, "nodeSelector": {"edge": "yes"}}
    (tmp_path / "values.yaml").write_text(json.dumps(values))
    words = {"plan": [tmp_path / "values.yaml"], "test": ["net-1"], "summary": []}[command]
    plugin = PlayedPlugin(tmp_path, lists, NETWORKS)
    assert "net-1" in plugin.run(command, "-ojson", *words).read_text(), plugin.errors
    assert fits(plugin), plugin.peak_mib


def claim(name, parameters):
    config = [{"opaque": {"driver": DRIVER, "parameters": "@"}}]
    text = json.dumps({"metadata": {"name": name}, "spec": {"devices": {"config": config}}})
    return text.replace('"@"', parameters)


@pytest.mark.parametrize(
    ("parameters", "is_read"),
    [
        ("[" + "{}," * 300_000 + "{}]", False),
        ("[" * 1500 + "1," * 100_000 + "1" + "]" * 1500, True),
        (f'"{"a" * (9 << 20)}"', False),
        ("1e999", False),
        (r'{"items": ["]},\\", "\"]},"]}', True),
    ],
    ids=["many objects", "deep", "long", "no number", "brackets in texts"],
)
def test_odd_claim_of_a_tenant_hides_no_other(tmp_path, parameters, is_read):
    claims = [claim("first", "{}"), claim("odd", parameters), claim("last", "{}")]
    plugin = PlayedPlugin(tmp_path, {"resourceclaims": claims})
    text = b"".join(plugin.report().values())
    assert fits(plugin), plugin.peak_mib
    assert b'"first"' in text and b'"last"' in text
    assert (b'"odd"' in text, b'"notRead"' in text) == (is_read, not is_read)


@pytest.mark.skipif(IS_SANITIZED, reason="a build with sanitizers cannot limit its memory")
def test_statctl_stops_before_the_container_is_full(tmp_path):
    huge = json.dumps({"status": {"conditions": [{}] * 20_000}})
    plugin = PlayedPlugin(tmp_path, {"daemonsets": [huge] * 50})
    assert plugin.run("summary").read_text() == ""
    assert plugin.status == 1 and "to protect statd" in plugin.errors
    assert plugin.peak_mib < LIMIT_MIB - 16


@pytest.mark.parametrize("length", [55, 63, 252])
def test_nodes_with_long_names_keep_their_own_files(tmp_path, length):
    names = [f"{'n' * length}{n}" for n in range(3)]
    pods = [{"metadata": {"name": f"netclaim-{n[-1]}"}, "spec": {"nodeName": n}} for n in names]
    files = PlayedPlugin(tmp_path, {"pods": [*map(json.dumps, pods)]}).report()
    assert {f"netclaim-report/nodes/{name}/allocations.json" for name in names} <= set(files)
    listed = subprocess.check_output(["tar", "-tf", tmp_path / "output"], text=True)
    assert listed.split() == list(files)
