# SPDX-License-Identifier: Apache-2.0
"""statctl check on many claims: its time and memory, and how they grow."""

import pathlib
import subprocess
import tempfile
import time

import procs
import releases
from file_forms import as_list, plain

COUNTS = 300, 3000


def claim(number):
    parameters = {
        "podIfName": "net1",
        "vlan": 100,
        "interface": {"mtu": 9000, "addresses": [f"10.{number >> 8}.{number & 255}.2/24"]},
        "routes": [{"destination": "default", "gateway": f"10.{number >> 8}.{number & 255}.1"}],
    }
    opaque = {"driver": "networkdriver.cilium.io", "parameters": parameters}
    requests = [{"name": "nic", "exactly": {"deviceClassName": "fast"}}]
    return {
        "apiVersion": "resource.k8s.io/v1",
        "kind": "ResourceClaim",
        "metadata": {"name": f"claim-{number}", "namespace": "default"},
        "spec": {"devices": {"requests": requests, "config": [{"opaque": opaque}]}},
    }


def measure(path, build=procs.BUILD):
    """Seconds, and the peak of resident memory in MiB. A child of Python would inherit its peak."""
    argv = ["/usr/bin/time", "-f", "%M", build / "statctl", "check", path]
    begin = time.monotonic()
    done = subprocess.run(argv, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, check=True)
    return time.monotonic() - begin, int(done.stderr.splitlines()[-1]) / 1024


def networks(count):
    listed = [{"name": f"n{n}", "vlan": n + 1, "subnet": f"10.{n}.0.0/24"} for n in range(count)]
    kind = {"apiVersion": "cilium.io/v2alpha1", "kind": "CiliumNetworkDriverNodeConfig"}
    return kind | {"metadata": {"name": "a"}, "spec": {"networks": listed}}


def check(report, chosen):
    rows, last = [], releases.last().build
    with tempfile.TemporaryDirectory(prefix="nb-", dir=chosen.dir) as directory:
        path = pathlib.Path(directory) / "claims.yaml"
        for form, objects in ("list", lambda claims: [as_list(claims)]), ("documents", list):
            first = None
            for count in COUNTS:
                path.write_text(plain(objects(map(claim, range(count)))))
                turns = [(measure(path), measure(path, last)) for _ in range(5)]
                (seconds, mib), (before, _) = (sorted(each)[2] for each in zip(*turns, strict=True))
                first = first or seconds
                size = path.stat().st_size / 2**20
                rows.append(
                    [
                        f"{count} claims as {form}",
                        size,
                        seconds,
                        mib,
                        seconds / first,
                        seconds / before,
                    ]
                )
        first = None
        for count in 20, 200:
            path.write_text(plain([networks(count)]))
            seconds, mib = sorted(measure(path) for _ in range(5))[2]
            first = first or seconds
            rows.append(
                [
                    f"{count} networks",
                    path.stat().st_size / 2**20,
                    seconds,
                    mib,
                    seconds / first,
                    "-",
                ]
            )
    columns = [
        "file",
        "MiB",
        "seconds",
        "peak MiB",
        "ratio to the smaller",
        f"ratio to {releases.LAST}",
    ]
    report.table("check", "statctl check; median of 5 runs", columns, rows)
