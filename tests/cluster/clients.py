#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""helm and kustomize, for the tests of what k8s/ installs: those of this machine, or of conda-forge if there is micromamba, or built
from the Go modules that client/go.mod names. They are kept beside the servers, and so are the programs of other directories here.

  clients.py [DIRECTORY...]    build them, and the programs of these directories, unless they are there

Ends with 77 where they cannot be had: without a Go toolchain, or their modules.
"""
import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys

import servers

SOURCES = pathlib.Path(__file__).resolve().parent / "client"
PACKAGES = {"helm": "kubernetes-helm", "kustomize": "kustomize"}  # of conda-forge


def directory():
    digest = hashlib.sha256((SOURCES / "go.mod").read_bytes() + (SOURCES / "go.sum").read_bytes())
    return servers.cache() / f"clients-{digest.hexdigest()[:12]}"


def path_of(name):
    """None: it is neither installed nor built."""
    return shutil.which(name, path=str(directory())) or shutil.which(name)


def go(arguments, **environment):
    return subprocess.run([servers.go_command(), *arguments], cwd=SOURCES, env=servers.environment(**environment),
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)


def install(target):
    """Whether both are there."""
    prefix = target / servers.CONDA
    if servers.conda_install(prefix, *PACKAGES.values()):
        for name in PACKAGES:
            (target / name).unlink(missing_ok=True)
            (target / name).symlink_to(prefix / "bin" / name)
    return all(map(path_of, PACKAGES))


def build():
    target = directory()
    target.mkdir(parents=True, exist_ok=True)
    with open(target / "lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if all(map(path_of, PACKAGES)) or install(target):
            return
        servers.say("building helm and kustomize, about 5 minutes the first time")
        listed = go(["list", "-deps", "tool"])  # fetches the modules
        if listed.returncode != 0:
            raise servers.Unavailable(f"the modules of helm and kustomize cannot be had: {listed.stderr.strip()[-300:]}")
        objects = target / "go-build"
        built = go(["install", "-trimpath", "-ldflags=-s -w", "tool"], GOBIN=str(target), GOCACHE=str(objects))
        if built.returncode != 0:
            raise RuntimeError(f"helm and kustomize do not build:\n{built.stderr}")
        shutil.rmtree(objects)


def program(name):
    """The path of the program in the directory `name`, which is built if it is not there."""
    sources = pathlib.Path(__file__).resolve().parent / name
    digest = hashlib.sha256(b"".join((sources / part).read_bytes() for part in ("main.go", "go.mod", "go.sum")))
    path = servers.cache() / f"{name}-{digest.hexdigest()[:12]}"
    if path.exists():
        return path
    servers.say(f"building tests/cluster/{name}, a minute or two the first time")
    command, environment = servers.go_command(), servers.environment()
    listed = subprocess.run([command, "list", "-deps", "."], cwd=sources, env=environment, capture_output=True, text=True, check=False)
    if listed.returncode != 0:
        raise servers.Unavailable(f"the modules of {name} cannot be had: {listed.stderr.strip()[-300:]}")
    path.parent.mkdir(parents=True, exist_ok=True)
    fresh = path.with_name(f"{path.name}.{os.getpid()}")
    subprocess.run([command, "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", fresh, "."], cwd=sources, env=environment, check=True)
    return fresh.rename(path)


def main():
    try:
        build()
        for name in sys.argv[1:]:
            program(name)
    except servers.Unavailable as e:
        servers.say(str(e))
        sys.exit(servers.STATUS_SKIP)
    except RuntimeError as e:
        sys.exit(str(e))


if __name__ == "__main__":
    main()
