# SPDX-License-Identifier: Apache-2.0
"""The files that the releases have stored, in stored/RELEASE/NAME.json.

Such a bundle has the text of each file by its path in the node's directory.
"""

import gzip
import json
import os
import pathlib

from procs import STATD_USER

DIRECTORY = pathlib.Path(__file__).with_suffix("")
NODE = "@NODE@"  # stands for the node's directory
PATTERNS = "netclaim.yaml", "claims/default_*", "claims/.*", "run/state/**/*", "ipam/*", "cni/**/*"
MAX_PLAIN = 1 << 16  # a longer bundle is compressed


def names(*patterns):
    """Such as "0.3.0/dhcp"."""
    found = (path for pattern in patterns for path in DIRECTORY.glob(f"*/{pattern}.json*"))
    return sorted(f"{path.parent.name}/{path.name.partition('.')[0]}" for path in found)


def load(name):
    """As if the release had written them in this boot."""
    path = DIRECTORY / f"{name}.json"
    packed = path.with_suffix(".json.gz")
    text = (path.read_bytes() if path.exists() else gzip.decompress(packed.read_bytes())).decode()
    boot = pathlib.Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    return json.loads(text.replace(json.loads(text).get("run/state/boot", boot), boot))


def save(name, bundle):
    path, text = DIRECTORY / f"{name}.json", json.dumps(bundle, indent=1, sort_keys=True) + "\n"
    path.parent.mkdir(parents=True, exist_ok=True)
    if len(text) <= MAX_PLAIN:
        path.write_text(text)
    else:
        path.with_suffix(".json.gz").write_bytes(gzip.compress(text.encode(), mtime=0))


def files_of(node):
    top = node.directory
    paths = [path for pattern in PATTERNS for path in top.glob(pattern) if path.is_file()]
    return {str(p.relative_to(top)): p.read_bytes().decode().replace(str(top), NODE) for p in paths}


def put_back(node, files):
    """As if the release had written them on this node."""
    for name, text in files.items():
        path = node.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text.replace(NODE, str(node.directory)))
        if name.startswith("claims/"):
            os.chown(path, *map(int, STATD_USER.split(":")))
