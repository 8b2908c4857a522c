# SPDX-License-Identifier: Apache-2.0
"""statctl reads and writes the kind Network."""

import json
import re
import subprocess

import pytest
import yaml

from procs import BUILD, ROOT

HEAD = "apiVersion: netclaim.io/v1alpha1\nkind: Network\nmetadata: {name: lan}\n"
GROUPS = "spec:\n  nodeGroups:\n    - {nodeSelector: {rack: a}, subnet: 10.1.0.0/24}\n"


def statctl(text, *words):
    argv = [BUILD / "statctl", *words, "-"]
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


def expanded(text):
    return json.loads(statctl(text, "check", "--expand", "--output=json").stdout)["items"]


def test_examples_of_the_manual_are_accepted():
    page = (ROOT / "docs/network-objects.md").read_text()
    examples = re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)
    done = statctl("---\n".join(examples), "check", "--strict")
    assert (done.returncode, done.stdout.count(": accepted")) == (0, len(examples)), done.stderr


def test_it_stands_for_the_same_as_an_entry_of_the_values():
    text = (ROOT / "k8s/lan/network.yaml").read_text()
    values = yaml.safe_dump({"networks": [yaml.safe_load(text)["spec"] | {"name": "lan"}]})
    (of_object, *classes), (of_values, *same) = expanded(text), expanded(values)
    assert (of_object["spec"], classes) == (of_values["spec"], same)


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("spec:\n  rangr: 10.0.0.5-9\n", ":5: spec.rangr: is not a field of a network"),
        ("spec:\n  subnet: 10.1.0.0/24\n  gateway: 10.2.0.1\n", ":5: spec: gateway: 10.2.0.1"),
        (GROUPS + "    - {nodeSelector: {rack: b}, vlan: 5000}\n", ":7: spec.nodeGroups[1].vlan"),
        (
            GROUPS + "    - {nodeSelector: {rack: b}, subnet: 10.2.0.0/24, gateway: 10.1.0.1}\n",
            ":7: spec.nodeGroups[1]: gateway: 10.1.0.1",
        ),
        ("spec: {definitions: [lan]}\n", ":4: spec.definitions: needs the chart's"),
        ("subnet: 10.1.0.0/24\nspec: {}\n", ":4: subnet: is not a field of a Network"),
    ],
)
def test_a_mistake_has_its_line_and_path(body, message):
    done = statctl(HEAD + body, "check")
    assert done.returncode == 1 and message in done.stderr


def test_convert_prints_objects_that_check_accepts():
    config = {"cniVersion": "0.3.1", "type": "macvlan", "master": "eth1"}
    config["ipam"] = {"type": "whereabouts", "range": "10.1.0.0/24"}
    head = {"apiVersion": "k8s.cni.cncf.io/v1", "kind": "NetworkAttachmentDefinition"}
    given = head | {"metadata": {"name": "lan"}, "spec": {"config": json.dumps(config)}}
    printed = statctl(json.dumps(given), "convert", "--network-objects").stdout
    spec = {"type": "macvlan", "parent": "eth1", "subnet": "10.1.0.0/24"}
    assert yaml.safe_load(printed) == yaml.safe_load(HEAD) | {"spec": spec}
    assert statctl(printed, "check", "--strict").returncode == 0
