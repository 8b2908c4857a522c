# SPDX-License-Identifier: Apache-2.0
"""Pods whose net1 is made by Debian's CNI plugins, as Multus calls them."""

import contextlib
import json
import subprocess

import pytest

PLUGINS = "/usr/lib/cni"


def call_plugin(world, pod, command, config):
    variables = {"COMMAND": command, "CONTAINERID": "pod", "NETNS": pod.path, "IFNAME": "net1"}
    environment = {f"CNI_{k}": v for k, v in (variables | {"PATH": PLUGINS}).items()}
    done = subprocess.run(
        world.node.inside(f"{PLUGINS}/{config['type']}"),
        input=json.dumps(config),
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    if "no default route interface found" in done.stdout and "default" in world.node.ip("route"):
        pytest.skip("this build of the macvlan plugin, as in Debian 13, finds no default route")
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout or "null")


@contextlib.contextmanager
def pod_of_plugins(world, plugins, addresses=(), pod=None):
    pod, result = pod or world.pod(), None
    configs = [{"cniVersion": "1.0.0", "name": "lan"} | plugin for plugin in plugins]
    if addresses:
        configs[0]["runtimeConfig"] = {"ips": addresses}
    for config in configs:
        result = call_plugin(world, pod, "ADD", config | {"prevResult": result})
    yield pod
    for config in reversed(configs):
        call_plugin(world, pod, "DEL", config | {"prevResult": result})
