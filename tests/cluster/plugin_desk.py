# SPDX-License-Identifier: Apache-2.0
"""The kubectl plugin with the real kubectl, in a cluster without kubelets. A script takes the
place of `kubectl exec`."""

import os
import shlex
import subprocess

import servers
from controlplane import MERGE_PATCH
from procs import BUILD, ROOT, patient

LABELS = {"app.kubernetes.io/name": "netclaim"}
RBAC = "/apis/rbac.authorization.k8s.io/v1"
REAL_STATCTL = f'while [ "$1" != statctl ]; do shift; done; shift; exec {BUILD}/statctl "$@"'


class Desk:
    def __init__(self, cluster, directory, on_exec):
        self.cluster, self.directory = cluster, directory
        real = shlex.join(servers.command(cluster.version, "kubectl"))
        (directory / "kubectl").write_text(
            '#!/bin/sh\ncase " $* " in\n*" exec "*) ;;\n'
            '*" ${FAILS:-none}"*) echo "etcdserver: request timed out" >&2; exit 1 ;;\n'
            f'*) exec {real} "$@" ;;\nesac\n{on_exec}\n'
        )
        (directory / "kubectl").chmod(0o755)
        (directory / ".kube").mkdir()
        root = cluster.authority.client("root", ["system:masters"])
        cluster.kubeconfig(directory / ".kube/config", certificate=root)

    def run(self, *words, **variables):
        """With FAILS=RESOURCE, that resource cannot be listed."""
        variables |= {"HOME": str(self.directory), "PATH": f"{self.directory}:{os.environ['PATH']}"}
        return subprocess.run(
            [ROOT / "k8s/kubectl-netclaim", *words],
            env=variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=patient(90),
            check=False,
        )

    def add_daemon_pod(self, namespace, has_host_path=True):
        volume = {"name": "run", "hostPath": {"path": "/run/netclaim"}}
        spec = {"containers": [{"name": "statd", "image": "localhost/netclaim"}]}
        spec["volumes"] = [volume] if has_host_path else []
        self.cluster.make_pod(
            namespace, "netclaim-x", node="worker", metadata={"labels": LABELS}, spec=spec
        )
        path = f"/api/v1/namespaces/{namespace}/pods/netclaim-x/status"
        self.cluster.ok("PATCH", path, {"status": {"phase": "Running"}}, content_type=MERGE_PATCH)
