# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/cluster.md and docs/installation.md, and those that remove netclaim."""

import shutil

import doc_commands
from local_cluster import NODES, REGISTRY
from procs import ROOT
from real_cluster import NODE


def test_getting_started(cluster):
    """The shell is on the LAN, as its router."""
    sections = "Install with a network", "Give pods the network", "Ping"
    changes = {
        "registry.example.com": f"{REGISTRY} SKOPEO_ARGS=--dest-tls-verify=false",
        "/usr/local/bin": str(cluster.desk),
        "values.yaml": str(cluster.desk / "values.yaml"),
    }
    doc_commands.run(
        doc_commands.read("docs/cluster.md", *sections), cluster.shell_of_reader, changes
    )
    pods = [cluster.pod("default", name) for name in cluster.pods_of("peer")]
    assert {pod["spec"]["nodeName"] for pod in pods} == set(NODES)
    refusal = cluster.shell("k8s/kubectl-netclaim uninstall 2>&1 && echo removed || true")
    assert "pods still have devices of netclaim, such as default/peer-" in refusal
    cluster.kubectl("get", "daemonset", "netclaim", "--namespace=kube-system")
    cluster.uninstall()


def test_with_kubectl(cluster):
    sections = "Make the image available", "Install", "Configure a node", "Ping from pod to pod"
    changes = {
        "registry.example.com": REGISTRY,
        "/usr/local/bin": str(cluster.desk),
        "node=worker-1": f"node={NODE}",
    }
    doc_commands.run(
        doc_commands.read("docs/installation.md", *sections), cluster.shell_of_reader, changes
    )
    cluster.remove_netclaim()
    shutil.copytree(ROOT / "k8s", cluster.source / "k8s", dirs_exist_ok=True)  # the page edits them
