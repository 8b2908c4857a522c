# SPDX-License-Identifier: Apache-2.0
"""`statctl check` and ClusterConfigs that cannot be in one cluster."""

import json
import re
import subprocess

import pytest

from procs import BUILD

SPEC = {"networks": [{"name": "lan"}]}
GPU, EDGE = {"matchLabels": {"role": "gpu"}}, {"matchLabels": {"role": "edge"}}
FAST = {"matchExpressions": [{"key": "fast", "operator": "Exists"}]}


def config(name, selector=None):
    head = {"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverClusterConfig"}
    spec = {"spec": SPEC} | ({"nodeSelector": selector} if selector else {})
    return head | {"metadata": {"name": name}, "spec": spec}


@pytest.mark.parametrize(
    "objects, rivals",
    [
        ([SPEC, config("rails", GPU)], "netclaim and rails"),
        ([config("rails", GPU), SPEC], "rails and netclaim"),
        ([SPEC | {"nodeSelector": {"role": "gpu"}}, config("b", GPU)], "netclaim and b"),
        ([config("a", FAST), config("b", FAST)], "a and b"),
        ([config("a", {"matchLabels": {}}), config("b", FAST)], "a and b"),
        ([config("a", GPU), config("b", EDGE), config("c", FAST)], None),
        ([SPEC | {"nodeSelector": {"role": "edge"}}, config("rails", GPU)], None),
        ([SPEC, SPEC], None),  # for two clusters
    ],
)
def test_same_nodes(objects, rivals, tmp_path):
    files = [tmp_path / f"{number}.json" for number in range(len(objects))]
    for path, content in zip(files, objects, strict=True):
        path.write_text(json.dumps(content))
    argv = [BUILD / "statctl", "check", "--strict", *files]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    assert done.returncode == ("netclaim" in (rivals or "")), done.stderr
    assert re.findall(r"/1.json.*: the ClusterConfigs (\w+ and \w+) ", done.stderr) == [
        *filter(None, [rivals])
    ]
