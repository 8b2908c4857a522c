# SPDX-License-Identifier: Apache-2.0
"""NetworkAttachmentDefinitions, and what `statctl convert` makes of them."""

import json
import subprocess

import yaml

from procs import BUILD

COMPLETE, FAILED, USAGE, INCOMPLETE = 0, 1, 2, 3


def definition(config, name="lan", **metadata):
    """config: an object, or its text."""
    return {
        "apiVersion": "k8s.cni.cncf.io/v1",
        "kind": "NetworkAttachmentDefinition",
        "metadata": {"name": name} | metadata,
        "spec": {"config": config if isinstance(config, str) else json.dumps(config)},
    }


def statctl(*argv, text=""):
    command = [BUILD / "statctl", *argv]
    return subprocess.run(command, input=text, capture_output=True, text=True, check=False)


class Converted:
    def __init__(self, *definitions, options=()):
        done = statctl("convert", *options, "-", text=json.dumps({"items": definitions}))
        self.status, self.errors = done.returncode, done.stderr
        self.values = yaml.safe_load(done.stdout) or {}
        self.networks = self.values.get("networks", [])

    def fields(self, level):
        """The paths of the fields with a remark of this level."""
        parts = [line.split(": ") for line in self.errors.splitlines()]
        return [part[3].removeprefix("spec.config.") for part in parts if part[1] == level]
