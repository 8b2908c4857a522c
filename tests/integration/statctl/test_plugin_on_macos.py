# SPDX-License-Identifier: Apache-2.0
"""/bin/sh of macOS is bash 3.2, which takes the ")" of a case pattern for the end of a "$(".

test_kubectl_plugin.py runs the plugin with the shells and tools of lib/shells.py.
"""

import re

from procs import ROOT

PLUGIN = ROOT / "k8s/kubectl-netclaim"


def end_of_substitution(text, start):
    """The index of the ")" at which bash 3.2 ends the "$(" before start."""
    depth = 1
    for token in re.finditer(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*"|[()]""", text[start:], re.DOTALL):
        depth += {"(": 1, ")": -1}.get(token[0], 0)
        if depth == 0:
            return start + token.start()
    return len(text)


def test_no_case_pattern_ends_a_command_substitution():
    text, cut = PLUGIN.read_text(), []
    for opening in re.finditer(r"\$\((?!\()", text):
        body = text[opening.end() : end_of_substitution(text, opening.end())]
        if len(re.findall(r"\bcase \S+ in\b", body)) > len(re.findall(r"\besac\b", body)):
            cut.append(text.count("\n", 0, opening.start()) + 1)
    assert cut == [], f"bash 3.2 cannot parse the substitutions in the lines {cut}"
