#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""A random walk of a statd that was taken over, or that passes on what such a manager says.

It answers draplugind's prepares with what containers are to get: nearly right, or not at all. No
CDI specification may then have a file, a variable or an edit beside those of network functions.

    files_walk.py --seconds 60            walk after walk, with seeds from a random one on
    files_walk.py --seed 7 --walks 1      one walk
    files_walk.py --replay FILE           a list of steps, as it was printed

Needs root.
"""

import json
import pathlib
import random
import re
import sys
import tempfile

if __name__ == "__main__":
    sys.dont_write_bytecode = True
    TESTS = pathlib.Path(__file__).resolve().parents[1]
    sys.path[:0] = [str(TESTS / name) for name in ("lib", "crash", "model")]

import made_up_devices as devices
import netclaim as nc
import procs
from walks import Walks

STEPS = 300
FILES = {
    *(f"/dev/{name}" for name in ("vfio/vfio", "vfio/40", "vhost-net", "net/tun")),
    *(f"/dev/infiniband/{name}" for name in ("uverbs3", "umad2", "rdma_cm")),
}
VARIABLE = re.compile(r"(PCIDEVICE|NETCLAIM_DEVICE)_[A-Z0-9_-]+=[ -~]+")
ESCAPES = ("../../../dev/mem", "/dev/sda", "a\nLD_PRELOAD=/x", "a=b", '"}, {"path": "/dev/mem', "")
# for each field: values that its checks accept, and others
VALUES = {
    "pciAddress": ([*devices.ADDRESSES, devices.VFIO, devices.RDMA], [f"{devices.VFIO}/../x"]),
    "vfio": (["group", "group", "cdev"], ["uio", 2]),
    "noIOMMU": ([True], ["yes"]),
    "vhost": ([True, False], [1]),
    "rdma": (["mlx5_3", "mlx5_9", "issm2"], ["../uverbs9"]),
    "umad": ([True], ["issm"]),
    "resourceName": (["a.b/c", "ld.so/preload"], ["PATH", "a.b/c=d"]),
    "memlock": ([1 << 30], [-1, "1/../x"]),
}
OTHERS = {"deviceNodes": [{"path": "/dev/mem"}], "env": ["LD_PRELOAD=/x"], "hooks": [{}]}


def random_access(rng):
    access = {name: rng.choice(good) for name, (good, _) in VALUES.items() if rng.random() < 0.4}
    access.setdefault("pciAddress", rng.choice(VALUES["pciAddress"][0]))
    if rng.random() < 0.15:
        name = rng.choice(sorted(VALUES))
        access[name] = rng.choice([*VALUES[name][1], *ESCAPES])
    return access | (OTHERS if rng.random() < 0.1 else {})


def random_steps(seed):
    rng = random.Random(seed)
    return [
        {"accesses": [random_access(rng) for _ in range(rng.randint(1, 2))]} for _ in range(STEPS)
    ]


def forbidden(edits, store):
    yield from edits.keys() - {"mounts", "deviceNodes", "env"}
    yield from (m for m in edits["mounts"] if not m["hostPath"].startswith(f"{store}/"))
    yield from (text for text in edits.get("env", ()) if not VARIABLE.fullmatch(text))
    for file in edits.get("deviceNodes", ()):
        if file.keys() != {"path", "permissions"} or file["path"] not in FILES:
            yield file


def do(node, step, given):
    """Returns what was found, or None. Adds the files that containers would get to given."""
    node.prepare(*({"access": access} for access in step["accesses"]))
    for path in node.cdi_dir.glob("*.json"):
        for device in json.loads(path.read_text())["devices"]:
            edits = device["containerEdits"]
            given.update(file["path"] for file in edits.get("deviceNodes", ()))
            if found := list(forbidden(edits, node.plugin_dir / "dra-device-metadata")):
                return f"containers get {found}"
    node.unprepare()
    return None


def walk(_, steps, given=None):
    """Returns the steps that were done, and what was found or None."""
    with tempfile.TemporaryDirectory(dir=procs.MEMORY) as directory:
        processes = procs.Processes(pathlib.Path(directory))
        try:
            with devices.Node(processes, pathlib.Path(directory)) as node:
                for count, step in enumerate(steps, 1):
                    if found := do(node, step, set() if given is None else given):
                        return steps[:count], found
        finally:
            processes.finish()
    return steps, None


WALKS = Walks(__doc__, "driver", (nc.DRIVER,), walk, random_steps)

if __name__ == "__main__":
    sys.exit(WALKS.main())
