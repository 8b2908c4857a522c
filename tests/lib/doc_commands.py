# SPDX-License-Identifier: Apache-2.0
"""Runs the commands of a page of the documentation, word by word.

A page marks its commands as `sh`. A block marked `text` after them shows their output: each of its lines must occur there, in this
order; … stands for any text, and the number of spaces does not matter.

    commands = doc_commands.read("docs/installation.md", "Install", "Configure a node")  # the blocks of these sections
    doc_commands.run(commands, shell, {"node=worker-1": "node=test-1"})

shell(script) runs a script with bash, raises an exception if that fails, and returns its output.
"""
import re
from dataclasses import dataclass

import yaml

from procs import ROOT

MARK = "--- the next block ---"
RECOMMENDED_KUBERC = {
    "apiVersion": "kubectl.config.k8s.io/v1beta1", "kind": "Preference",
    "defaults": [{"command": "apply", "options": [{"name": "server-side", "default": "true"}]},
                 {"command": "delete", "options": [{"name": "interactive", "default": "true"}]}],
}


@dataclass
class Block:
    where: str
    script: str
    output: str = ""

    def check(self, printed):
        lines = iter(printed.splitlines())
        for wanted in self.output.splitlines():
            pattern = r"\s+".join(re.escape(word).replace("…", ".*") for word in wanted.split())
            assert any(re.fullmatch(pattern, line.strip()) for line in lines), f"{self.where}: no line {wanted!r} in\n{printed}"


def read(page, *sections):
    """The commands of these sections, or of the whole page."""
    blocks, section, text = [], "", (ROOT / page).read_text()
    for heading, kind, content in re.findall(r"^#+ ([^\n]*)$|^```(\w*)\n(.*?)^```$", text, re.MULTILINE | re.DOTALL):
        if heading:
            section = heading
        elif sections and section not in sections:
            continue
        elif kind == "sh":
            blocks.append(Block(f"{page}, {section}", content))
        elif kind == "text":
            blocks[-1].output = content
    assert {block.where.split(", ", 1)[1] for block in blocks} >= set(sections), f"{page} has no commands in one of {sections}"
    return blocks


def manifests(page, *sections):
    """The objects of Kubernetes that these sections have, or the whole page."""
    section, found = "", []
    for heading, content in re.findall(r"^#+ ([^\n]*)$|^```yaml\n(.*?)^```$", (ROOT / page).read_text(), re.MULTILINE | re.DOTALL):
        if heading:
            section = heading
        elif not sections or section in sections:
            found += yaml.safe_load_all(content)
    assert found, f"{page} has no objects in {sections}"
    return found


def run(blocks, shell, changes=None):
    """In one shell, so that a block has the variables of those before it. changes: text of the page -> what this test needs."""
    script = "\n".join(f"echo '{MARK}'\n{block.script}" for block in blocks)
    for before, after in (changes or {}).items():
        assert before in script, f"the page has no {before!r}"
        script = script.replace(before, after)
    for block, printed in zip(blocks, shell(f"set -eu\n{script}").split(f"{MARK}\n")[1:]):
        block.check(printed)
