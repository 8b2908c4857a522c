# SPDX-License-Identifier: Apache-2.0
"""What a cluster could leave on the machine. Other tests run meanwhile, so what they may change
too is looked for by the cluster's name."""

import pathlib
import subprocess

# those that a kubelet writes
SYSCTLS = (
    "vm/overcommit_memory",
    "vm/panic_on_oom",
    "kernel/panic",
    "kernel/panic_on_oops",
    "kernel/keys/root_maxkeys",
    "kernel/keys/root_maxbytes",
)


def output_of(*argv):
    return subprocess.run(argv, capture_output=True, text=True, check=False).stdout.splitlines()


def sysctls():
    paths = [pathlib.Path("/proc/sys", name) for name in SYSCTLS]
    return {path: path.read_text() for path in paths if path.exists()}


def network():
    """Of the caller's network namespace."""
    forwarding = pathlib.Path("/proc/sys/net/ipv4/ip_forward").read_text()
    return output_of("ip", "-brief", "link"), output_of("ip", "route"), forwarding


def named(name):
    """The cgroups, files, mounts and processes whose names begin with this one."""
    found = output_of("find", "/sys/fs/cgroup", "-name", f"{name}*", "-prune")
    found += [str(path) for path in pathlib.Path("/dev/shm").glob(f"{name}*")]
    lines = output_of("findmnt", "--raw") + output_of("ps", "-e", "-ww", "-o", "args")
    return found + [line for line in lines if f"/{name}" in line]
