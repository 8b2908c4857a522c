# SPDX-License-Identifier: Apache-2.0
"""The commands of docs/cluster.md, and those that remove netclaim."""

import doc_commands
from real_cluster import NODE, REGISTRY


def test_getting_started(cluster):
    sections = "Make the image available", "Install", "Configure a node", "Ping from pod to pod"
    changes = {
        "registry.example.com": REGISTRY,
        "/usr/local/bin": str(cluster.desk),
        "node=worker-1": f"node={NODE}",
    }
    doc_commands.run(doc_commands.read("docs/cluster.md", *sections), cluster.shell, changes)
    doc_commands.run(doc_commands.read("docs/update.md", "Remove from a cluster"), cluster.shell)
    cluster.kubectl("delete", "-f", "k8s/crds")
    cluster.check_removed()
