# SPDX-License-Identifier: Apache-2.0
"""Joins the files of kubectl-plugin/ into one script. The README there has the two directives."""

import pathlib
import re

SOURCE = pathlib.Path(__file__).resolve().parents[1] / "kubectl-plugin"
HEAD = """#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Written by "make manifests". Edit the files in kubectl-plugin/ instead.
# shellcheck disable=SC2016 # awk and templates have variables of their own
#
"""
WIDTH = 100


def without_license(name: str) -> str:
    return (SOURCE / name).read_text().partition("\n")[2]


def as_word(match: re.Match[str]) -> str:
    text = "".join(map(without_license, match[1].split()))
    # A template's last newline would be printed.
    text = text.rstrip("\n") if match[1].endswith(".tmpl") else f"\n{text}"
    return "'" + text.replace("'", "'\\''") + "'"


def as_lines(match: re.Match[str]) -> str:
    name = match[1]
    if not name.endswith(".sh"):
        return expanded(name)
    return f"# --- {name} ".ljust(WIDTH, "-") + f"\n{expanded(name)}\n"


def expanded(name: str) -> str:
    text = re.sub(r"'@([\w/. ]+\.(?:awk|tmpl|sh|txt))'", as_word, without_license(name))
    return re.sub(r"^# include (\S+)\n", as_lines, text, flags=re.MULTILINE)


def write(path: pathlib.Path) -> None:
    path.write_text(HEAD + expanded("main.sh"))
    path.chmod(0o755)
