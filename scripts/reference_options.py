# SPDX-License-Identifier: Apache-2.0
"""The entries of command-line options: "options PROGRAM" lists those of PROGRAM --help.

common/base/cli.c prints that help from the program's table of options.
"""

import pathlib
import re
import subprocess

from man_lists import Entry, ManList, escaped, marked_up, underlined

OPTION = re.compile(r"^  (?:-(\w), |    )--([\w-]+)(?:=(\S+))?(.*\n(?: {8,}\S.*\n)*)", re.MULTILINE)
# what cli.c appends to the text of a row
HELP = re.compile(r"(?P<text>.*?)(?:, (?P<range>\d+ to \d+))?(?: \(default: (?P<default>.*)\))?")


def sentences_of(help_text: str) -> str:
    parts = HELP.fullmatch(" ".join(help_text.split()))
    assert parts
    text = marked_up(parts["text"][0].upper() + parts["text"][1:])
    sentences = [re.sub(r"(?<!\S)--[\w-]+", r"*\g<0>*", text)]
    if parts["range"]:
        sentences.append(f"The range is {parts['range']}")
    if default := parts["default"]:
        sentences.append(f"The default is {default if default.isdigit() else underlined(default)}")
    return " ".join(f"{sentence}." for sentence in sentences)


def entries(build: pathlib.Path, here: ManList) -> list[Entry]:
    found = []
    printed = subprocess.check_output([build / here.operands[0], "--help"], text=True)
    for letter, name, argument, text in OPTION.findall(printed):
        term = (f"*-{letter}*, " if letter else "") + f"*--{name}*"
        if argument:
            term += "=" + re.sub(r"[A-Z]+", r"_\g<0>_", escaped(argument))
        form = term if letter or argument else ""
        found.append(Entry(f"--{name}", form, term, sentences_of(text)))
    return found
