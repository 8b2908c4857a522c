# SPDX-License-Identifier: Apache-2.0
"""statctl multus, a library for network annotations that many programs share, and the pod-resources API as the kubelet has it.

Multus itself is not among them: tests/integration/multus/test_statctl_multus.py has a model of it."""
import json
import random
import re
import subprocess

import pytest

import clients
import podresources
import servers
from procs import is_listening, wait_for
from test_statctl_multus import EXAMPLE, ORDER, VF, definition, multus, pod  # noqa: F401  pylint: disable=unused-import


@pytest.fixture(scope="module", name="networks")
def networks_program():
    try:
        return clients.program("networks")
    except servers.Unavailable as e:
        pytest.skip(str(e))


ANNOTATIONS = (
    "a", "a,b", " other/a@eth5 , b@x ", "a,a", "a@", "x/y/z", "a@b@c", "Net", "a@aaaabbbbccccddd", "a.b", "-a",
    '[{"name": "a"}]', '[{"name": "a", "namespace": "x", "interface": "e1"}, {"Name": "b"}]', '{"name": "a"}', '[{"name": 5}]',
    '[{"name": "a"', '"a"', "[]", '[{"name": "a", "namespace": null}]', '["a"]')


def random_annotations(n):
    """Most have a mistake or two. Interfaces have simple names: the library accepts only those, Multus what Linux does."""
    chosen = random.Random(1)
    while n:
        text = "".join(chosen.choice(("a", "b1", "c-d", "/", "@", ",", ", ", " ", "-", "A")) for _ in range(chosen.randint(1, 8)))
        if not re.search("@[^,/]*[A-]", text):
            n -= 1
            yield text


def test_annotations(networks, multus):  # noqa: F811
    """Both select the same networks, and refuse the same annotations. But statctl refuses a network without a name, which
    nobody finds."""
    given = [*ANNOTATIONS, *random_annotations(150)]
    asked = json.dumps([{"annotation": text, "namespace": "default"} for text in given])
    answers = json.loads(subprocess.run([networks, "annotations"], input=asked, capture_output=True, text=True, check=True).stdout)
    assert sum(answer is None for answer in answers) > 20 and sum(bool(answer) for answer in answers) > 20
    for text, answer in zip(given, answers):
        result = multus.json("--pod", multus.write("pod", pod(text)))
        refused = any(found["message"].startswith("annotation ") for found in result["findings"])
        assert refused == (answer is None or any(not name for _, name, _ in answer)), (text, answer, result)
        if not refused:
            assert [[network["namespace"], network["name"], network["interface"]] for network in result["networks"]] == [
                [namespace, name, interface or f"net{at + 1}"] for at, (namespace, name, interface) in enumerate(answer)], text


def test_api_of_the_kubelet(networks, multus, tmp_path):  # noqa: F811
    multus.write("pod", pod("a,b,c,d"), *(definition(name, VF) for name in "abcd"))
    socket = tmp_path / "kubelet.sock"
    with subprocess.Popen([networks, "kubelet", socket], stdin=subprocess.PIPE, text=True) as server:
        server.stdin.write(podresources.answer_json(EXAMPLE))
        server.stdin.close()
        wait_for(lambda: is_listening(socket), 60, "the API's socket")
        result = multus.json("--pod", "pod", "--pod-resources", "kubelet.sock")
        server.kill()
    assert [network["deviceID"] for network in result["networks"]] == ORDER
