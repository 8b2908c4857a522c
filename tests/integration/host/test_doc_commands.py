# SPDX-License-Identifier: Apache-2.0
"""docs/host.md on a new node under systemd: all of its commands, in their order. tests/builds has the same without the package."""
import doc_commands
import host_page
from procs import ROOT
from test_package import node, pytestmark  # noqa: F401 (a fixture, and what it needs)


def test_host_page(node):  # noqa: F811
    doc_commands.run(doc_commands.read(host_page.PAGE, "Install"), lambda script: node.run("bash", "-c", f"cd '{ROOT}'\n{script}"))
    host_page.follow(node)
