# SPDX-License-Identifier: Apache-2.0
"""`summary` counts the pods for which `pods` shows a problem. The test writes what nodes would."""

import json

import pytest

from netclaim import DRIVER
from plugin_scene import LAN, Scene

ONE_VERSION = True


@pytest.fixture
def scene(cluster, tmp_path):
    made = Scene(cluster, tmp_path)
    made.add_running("healthy")
    return made


def test_both_find_the_same_pods(cluster, scene):
    space = scene.namespace
    for name in "twin-1", "twin-2":
        scene.add_running(name, mac=99)
    scene.add_running("removed-network", of_class=f"old.{DRIVER}")
    scene.add_running("node-off", node="off")
    scene.add_running("no-netclaim", node="other")
    scene.add_running("incomplete", problems=["incomplete"])
    scene.add_running("unattached", status="False", reason="NotAttached")
    scene.add_refused("refused")
    scene.add_pod("own-class", {"exactly": {"deviceClassName": "sriov-net"}})
    scene.add_pod("alternatives", {"firstAvailable": [{"name": "a", "deviceClassName": LAN}]})
    cluster.make_pod(space, "second-user", {"net": "healthy"}, "worker")
    cluster.make_pod(space, "no-template", {"net": {"template": "missing"}})
    container = {"name": "main", "image": "none", "resources": {"limits": {"netclaim.io/lan": 1}}}
    cluster.make_pod(space, "wrong-prefix", spec={"containers": [container]})
    faulty = {pod["metadata"]["name"] for pod in cluster.items(f"/api/v1/namespaces/{space}/pods")}
    cluster.make_pod(space, "plain")
    for name in "own-class", "alternatives", "plain":
        cluster.wait_pending(space, name)

    rows = json.loads(scene.run("pods", "-A", "-ojson").stdout)
    shown = {row["pod"]: row["problem"] for row in rows if row["problem"]}
    assert set(shown) == faulty - {"healthy"}
    expected = {"withDevices": 8, "withProblems": len(shown), "result": "bad"}
    expected["problems"] = [{"pod": f"{space}/{n}", "problem": text} for n, text in shown.items()]
    assert json.loads(scene.summary("-ojson"))["pods"] == expected
    for number in range(100):  # in a large cluster, summary does not read the devices
        scene.add_slice(f"node-{number}")
    assert json.loads(scene.summary("-ojson"))["pods"] == expected


def test_unread_list_is_not_empty(scene):
    assert json.loads(scene.summary("-ojson"))["pods"]["result"] == "good"
    for resource in "deviceclasses", "resourceslices", "nodes", "events", "resourceclaims", "pods":
        pods = json.loads(scene.summary("-ojson", FAILS=resource))["pods"]
        assert (pods["result"], pods["withProblems"]) == ("not-checked", 0), resource
    assert "not checked fully: cannot list Nodes" in scene.summary(FAILS="nodes")
    assert "not checked fully: cannot list Nodes" in scene.run("pods", FAILS="nodes").stderr
