# SPDX-License-Identifier: Apache-2.0
"""`kubectl netclaim pods` with the real kubectl, on what statd and the scheduler have written."""

import subprocess

import pytest

import netclaim as nc
import servers
import shells
from cluster_netclaim import RESOURCE, ClusterNetclaim
from controlplane import MERGE_PATCH
from procs import wait_for

ONE_VERSION = True
USER = "viewer"
BINDINGS = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
LIMIT = "example.com/fast"
HEADINGS = ["POD", "NODE", "NETWORK", "INTERFACE", "ADDRESS", "PROBLEM"]


@pytest.fixture
def node(cluster, procs, rundir):
    made = ClusterNetclaim(procs, rundir, cluster)
    made.create_config()
    made.start_statd()
    made.manager = nc.MockManager(made, "dummy", [nc.dedicated(f"dummy{i}") for i in range(3)])
    made.wait_published("dummy0", "dummy1", "dummy2")
    made.template("good", "fast-net", {"podIfName": "net1"})
    yield made
    made.manager.close()


@shells.each_system
def plugin(request, cluster, tmp_path):
    """Runs it as a user that may read all; the audit log leaves the administrator out."""
    servers.write_kubectl(cluster.version, tmp_path)
    binding = {
        "metadata": {"name": USER},
        "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "User", "name": USER}],
    }
    cluster.ok("POST", BINDINGS, binding)

    def run(*words, user=USER, verb="pods"):
        path = tmp_path / "viewer.kubeconfig"
        cluster.kubeconfig(path, certificate=cluster.authority.client(user))
        command, environment = shells.plugin_on(request.param, tmp_path)
        command += [f"--kubeconfig={path}", verb, *words]
        return subprocess.run(command, capture_output=True, text=True, check=False, env=environment)

    yield run
    cluster.ok("DELETE", f"{BINDINGS}/{USER}")


def table(done, columns=6):
    assert done.returncode == 0, done.stderr
    return [line.split(None, columns - 1) for line in done.stdout.splitlines()]


def ask_by_limit(node, name):
    resources = {"limits": {LIMIT: "1"}}
    spec = {"containers": [{"name": "main", "image": "localhost/none", "resources": resources}]}
    node.cluster.make_pod(node.namespace, name, spec=spec)


def test_pods(cluster, node, plugin):
    space = node.namespace
    path = f"{RESOURCE}/deviceclasses/{node.device_class('fast-net')}"
    cluster.ok("PATCH", path, {"spec": {"extendedResourceName": LIMIT}}, content_type=MERGE_PATCH)
    node.template("bad", "fast-net", {"vlann": 1})
    cluster.make_pod(space, "plain")
    cluster.make_pod(space, "typo", {"net": {"template": "god"}})
    node.hook.call("claim.prepare", node.ref(node.pod_with_claim("prepared", "good")))
    with pytest.raises(Exception, match="vlann"):
        node.hook.call("claim.prepare", node.ref(node.pod_with_claim("refused", "bad")))
    node.wait_event("PrepareFailed")
    ask_by_limit(node, "limit")
    cluster.wait_bound(space, "limit")
    ask_by_limit(node, "limit-waits")
    node.make_pod("waits", "good")
    reasons = [cluster.wait_pending(space, name) for name in ("limit-waits", "waits")]
    node.wait_status_written()

    since = cluster.mark()
    headings, *rows = table(plugin("-n", space))
    lists = [
        call.resource
        for call in cluster.calls(USER, since)
        if (call.verb, call.code) == ("list", 200)
    ]
    assert len(lists) == 9, " ".join(lists)  # a pod waits, so ClusterConfigs and Networks too
    assert headings == HEADINGS
    assert [row[:5] for row in rows] == [
        ["limit", node.node, "fast-net", "-", "-"],
        ["limit-waits", "-", "fast-net", "-", "-"],
        ["prepared", node.node, "fast-net", "net1", "-"],
        ["refused", node.node, "fast-net", "-", "-"],
        ["typo", "-", "-", "-", "-"],
        ["waits", "-", "fast-net", "-", "-"],
    ]
    problems = {row[0]: row[5] for row in rows}
    assert problems["limit"] == "not prepared yet"
    assert problems["prepared"] == "NotAttached: The pod's sandbox has not been made yet"
    assert problems["refused"].startswith("PrepareFailed: ") and "vlann" in problems["refused"]
    assert problems["typo"].startswith("no claim is made from the template god yet")
    for name, reason in zip(("limit-waits", "waits"), reasons, strict=False):
        assert problems[name].startswith(f"not scheduled: {reason[:20]}")

    assert [row[:2] for row in table(plugin("-A", "--node", node.node), 7)] == [
        ["NAMESPACE", "POD"],
        *([space, name] for name in ("limit", "prepared", "refused")),
    ]
    for words in (), ("-n", space, "--node", node.node, "--driver", "gpu.example.com"):
        done = plugin(*words)
        assert table(done) == [] and done.stderr.startswith("No pod has or waits for a device")
    done = plugin("-n", space, user="stranger")
    assert (done.returncode, done.stdout) == (1, "") and "you may not read" in done.stderr


def test_explain_names_what_the_scheduler_does_not(cluster, node, plugin):
    def problem(name):
        cluster.wait_pending(node.namespace, name)
        return table(plugin(f"{node.namespace}/{name}", verb="explain"))[1][5]

    node.template("two", "fast-net", {}, count=2)
    node.template("absent", "storage", {})
    for name in "a", "b":
        node.pod_with_claim(name, "good")
    node.make_pod("greedy", "two")
    node.make_pod("lost", "absent")
    assert f"have a free interface of this network: {node.node}. Let the" in problem("greedy")
    assert "no node offers this network" in problem("lost")
    if cluster.minor >= 36:  # older servers drop taints
        devices = node.manager.devices
        fault = {"faults": [{"fault": "no-carrier", "message": "no carrier"}]}
        node.manager.publish([device | fault for device in devices])
        wait_for(lambda: "have a taint" in problem("greedy"), 30, lambda: problem("greedy"))
        node.manager.publish(devices)
    node.pod_with_claim("c", "good")
    assert "every interface of this network is in use" in problem("greedy")


def test_addresses_and_text_of_the_api(cluster, node, plugin, rundir):
    """The test writes the status, with text that statd would not write."""
    node.device_class("fast-net")
    of_chart = cluster.ok("GET", f"{RESOURCE}/deviceclasses/{node.classes['fast-net']}")
    node.classes["lan"] = f"lan.{nc.DRIVER}"
    cluster.create(of_chart | {"metadata": {"name": node.classes["lan"]}})
    node.template("of-network", "lan", {"podIfName": "net1"})
    claim = node.pod_with_claim("db-0", "of-network")
    (result,) = claim["status"]["allocation"]["devices"]["results"]
    path = f"{RESOURCE}/namespaces/{node.namespace}/resourceclaims/{claim['metadata']['name']}"

    def shown(status, message, reason="DeviceLost"):
        condition = {"type": "Ready", "status": status, "reason": reason, "message": message}
        entry = {key: result[key] for key in ("driver", "pool", "device")} | {
            "data": {"LogicalPool": "lan"},
            "networkData": {"interfaceName": "net1", "ips": ["10.0.0.2/24", "2001:db8::2/64"]},
            "conditions": [condition | {"lastTransitionTime": "2026-01-01T00:00:00Z"}],
        }
        patch = {"status": {"devices": [entry]}}
        cluster.ok("PATCH", f"{path}/status", patch, content_type=MERGE_PATCH)
        return table(plugin(f"--namespace={node.namespace}"))[1:]

    row = ["db-0", node.node, "lan", "net1", "10.0.0.2/24,2001:db8::2/64"]
    assert shown("True", "") == [[*row, "-"]]
    assert shown("True", "why", "DeviceOutdated") == [[*row, "DeviceOutdated: why"]]
    odd = f'"a"\x1b[31m\x9b\t%s\npod\t$(touch {rundir}/ran)'
    escaped = rf'DeviceLost: "a"\x1b[31m\u009b\t%s\npod\t$(touch {rundir}/ran)'
    assert shown("False", odd) == [[*row, escaped]]
    assert not (rundir / "ran").exists()
    node.manager.publish([nc.dedicated("dummy7")])
    node.wait_published("dummy7")
    assert "its node does not offer the network now" in shown("True", "")[0][5]
    node.manager.publish([])
    node.wait_published()
    assert "netclaim may not run there" in shown("True", "")[0][5]
