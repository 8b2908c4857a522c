# SPDX-License-Identifier: Apache-2.0
"""The control plane of tests/cluster, set up for measuring its own cost."""

import ssl
import time
import urllib.request
from unittest import mock

import controlplane
from node import Sample, cpu_of
from procs import wait_for

IDLE_SAMPLE_SECONDS = 0.5
IDLE_SHARE = 0.1  # of one processor
PROFILE_PATH = "/debug/pprof/profile"
PROTOBUF = "application/vnd.kubernetes.protobuf"


def wait_idle(*processes):
    """Waits until these processes together use almost no processor time."""

    def is_idle():
        before = sum(cpu_of(process.pid) for process in processes)
        time.sleep(IDLE_SAMPLE_SECONDS)  # this is what is measured
        spent = sum(cpu_of(process.pid) for process in processes) - before
        return spent / 1e9 < IDLE_SHARE * IDLE_SAMPLE_SECONDS

    wait_for(is_idle, 120, f"the end of the work of {', '.join(p.name for p in processes)}")


class ControlPlane(controlplane.Cluster):
    """Its servers collect garbage as in a real cluster, and its scheduler serves profiles."""

    def __init__(self, version):
        super().__init__(version)
        self.scheduler_port = controlplane.free_port()

    def _start(self, name, *flags):
        if name == "kube-scheduler":
            certificate, key = self.server_certificate
            flags += (
                f"--bind-address={self.address}",
                f"--secure-port={self.scheduler_port}",
                f"--tls-cert-file={certificate}",
                f"--tls-private-key-file={key}",
                f"--authorization-always-allow-paths={PROFILE_PATH}",
            )
        with mock.patch.dict(controlplane.GO_ENVIRONMENT, GOGC="100"):
            return super()._start(name, *flags)

    @property
    def scheduler(self):
        return self.processes["kube-scheduler"]

    def anonymous_mib(self):
        """Returns the anonymous memory of the four servers, after they have become idle."""
        wait_idle(*self.processes.values())
        return sum(Sample(process.pid).anonymous for process in self.processes.values()) / 1024

    def stored_bytes(self, path):
        """Returns the size of a built-in object in protobuf, which is how etcd stores it."""
        headers = {"Accept": PROTOBUF}
        status, answer = self._exchange(controlplane.ADMIN, "GET", path, None, headers)
        assert status == 200, f"GET {path}: {status}"
        return len(answer)

    def scheduler_profile(self, seconds):
        """Blocks for this time, and returns the scheduler's CPU profile in pprof's format."""
        url = f"https://{self.address}:{self.scheduler_port}{PROFILE_PATH}?seconds={seconds}"
        https = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), https)
        with opener.open(url) as response:
            return response.read()
