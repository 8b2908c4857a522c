#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Starts a cluster of two nodes on this machine, installs netclaim, and lets two pods ping."""

import argparse
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Callable

if __name__ == "__main__":  # pytest imports this file, and must keep its bytecode
    sys.dont_write_bytecode = True
TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[1:1] = [
    str(TESTS / name) for name in ("e2e", "cluster", "lib") if str(TESTS / name) not in sys.path
]
os.environ["PATH"] += ":/usr/sbin:/sbin"
import local_cluster  # noqa: E402
from local_cluster import IPV4, IPV6, LocalCluster  # noqa: E402
from real_cluster import REGISTRY_PORT, VERSION  # noqa: E402

INSTALL = "helm install netclaim k8s --namespace kube-system --values k8s/lan/values.yaml"
ROLLOUT = "kubectl --namespace kube-system rollout status daemonset/netclaim --timeout=5m"
EXAMPLE = "k8s/lan/peers.yaml"
FAMILIES = {"IPv4": (IPV4,), "IPv6": (IPV6,), "IPv4,IPv6": (IPV4, IPV6), "IPv6,IPv4": (IPV6, IPV4)}


def say(text: str) -> None:
    print(text, flush=True)


def show(cluster: LocalCluster, tell: Callable[[str], None]) -> None:
    """Installs netclaim and the example, and pings from each pod to the other."""

    def run(command: str) -> None:
        tell(f"\n$ {command}")
        tell(cluster.shell(command).rstrip())

    run("kubectl get nodes")
    run("grep -v ^# k8s/lan/values.yaml")
    run(INSTALL)
    run(f"kubectl apply -f {EXAMPLE}")
    run(ROLLOUT)
    run("kubectl rollout status deployment/peer --timeout=5m")
    run("kubectl get resourceslices")
    run("kubectl get pods -o wide")
    left, right = cluster.pods_of("peer")
    addresses = {name: cluster.address_of(name) for name in (left, right)}
    run("k8s/kubectl-netclaim pods")
    for name, other in (left, right), (right, left):
        run(f"kubectl exec {name} -- ping -I net1 -c 1 {addresses[other]}")


def fetch() -> None:
    """Each says what it does and how far it is, unless its result is in the cache."""
    for script, *arguments in (
        ("containerd/lab.sh", "fetch", "21"),
        ("cluster/clients.py",),
        ("cluster/servers.py", "build", VERSION),
    ):
        if subprocess.run([TESTS / script, *arguments], check=False).returncode != 0:
            sys.exit(1)


def continue_in_child() -> int:
    """Returns in a child, with a descriptor. The parent ends when that is written or closed."""
    waits, done = os.pipe()
    if os.fork() == 0:
        return done
    os.close(done)
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the child gets it too, and cleans up
    sys.exit(0 if os.read(waits, 1) else 1)


def stay(cluster: LocalCluster, done: int) -> None:
    """Leaves the terminal, and waits for the signal that ends the cluster."""
    programs = cluster.directory / "bin"
    programs.mkdir()
    for name in ("kubectl", "helm"):
        (programs / name).write_text(
            f"#!/bin/sh\nexport KUBECONFIG={cluster.directory}/admin.kubeconfig\n"
            f"export HOME={cluster.desk}\n"
            f'exec nsenter --net=/proc/{os.getpid()}/ns/net {cluster.desk / name} "$@"\n'
        )
        (programs / name).chmod(0o755)
    say(f"\nThe cluster stays up. Every image but netclaim's is busybox. Logs: {cluster.job}")
    say(f"To use kubectl and helm:  export PATH={programs}:$PATH")
    in_lan = f"nsenter --net=/proc/{os.getpid()}/ns/net"
    registry = f"{cluster.host}:{REGISTRY_PORT}"
    deploy = f"make deploy REGISTRY={registry} SKOPEO_ARGS=--dest-tls-verify=false"
    pod_address = cluster.address_of(next(iter(cluster.pods_of("peer"))))
    say(f"To be a host of its LAN:  {in_lan} ping {pod_address}")
    for node in local_cluster.NODES:
        say(f"To enter {node}:   nsenter --target={cluster.init_of(node)} --all bash")
    say(f"To install a new build:   {in_lan} {deploy}")
    say(f"To end it:                kill {os.getpid()}")
    os.setsid()
    os.write(done, b"\n")
    with open(os.devnull, "r+b") as nothing:
        for descriptor in range(3):
            os.dup2(nothing.fileno(), descriptor)
    signal.pause()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--keep", action="store_true", help="leave the cluster up")
    parser.add_argument("--crio", action="store_true", help="one node has this machine's CRI-O")
    parser.add_argument("--image", type=pathlib.Path, help="use this OCI image layout of netclaim")
    parser.add_argument(
        "--families", choices=FAMILIES, default="IPv4", help="the IP families of the cluster"
    )
    parser.add_argument("--check", action="store_true", help="only check this machine")
    options = parser.parse_args()
    if lacks := local_cluster.missing(options.crio):
        sys.exit("\n  ".join(["demo.py: the cluster needs", *lacks]))
    if options.check:
        return
    fetch()
    done = continue_in_child() if options.keep else None
    started = time.monotonic()
    say(f"starting Kubernetes {VERSION} in namespaces, and a registry with netclaim's image ...")
    with LocalCluster(say, options.crio, options.image, FAMILIES[options.families]) as cluster:
        try:
            show(cluster, say)
        except AssertionError:
            for name, text in cluster.state():
                say(f"--- {name}\n{text}")
            raise
        say(f"\nBoth pings are answered, {time.monotonic() - started:.0f} s after the start.")
        if done is not None:
            stay(cluster, done)


if __name__ == "__main__":
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, signal.default_int_handler)
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(128 + signal.SIGINT)
