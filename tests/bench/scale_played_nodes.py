# SPDX-License-Identifier: Apache-2.0
"""Played nodes that follow their NodeConfigs in the background, and report as statd does."""

import contextlib
import http.client
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from controlplane import MERGE_PATCH, Cluster
from operator_netclaim import NODES
from played_nodes import Machine

ANSWER_SECONDS = 0.2  # from a changed NodeConfig until the node's report
THREADS = 4


class ReportingMachine(Machine):
    """Adds the members of statd's status that the tests' played nodes leave out."""

    def answer(self, config):
        status = super().answer(config)
        for condition in status["conditions"]:
            condition["observedGeneration"] = status["observedGeneration"]
            for network in condition.get("networks", ()):
                network["offeredWith"] = "00000000"
            if waiting := condition.get("waiting"):
                condition["subnets"] = [self.networks()[name]["subnet"] for name in waiting]
        return status


class BackgroundNodes:
    def __init__(self, cluster):
        self.cluster = cluster
        self.machines = {}
        self._configs = {}
        self._reports = []
        self._reporters = ThreadPoolExecutor(THREADS)
        self._lock = threading.Lock()  # for the machines and _is_closed
        self._is_closed = False

    def add(self, names):
        self.machines |= {name: ReportingMachine({}, ("eth0",)) for name in names}

    def start(self):
        """Call it before the operator writes the first NodeConfig."""
        since = self.cluster.get(NODES)["metadata"]["resourceVersion"]
        threading.Thread(target=self._watch, args=(since,), daemon=True).start()

    def close(self):
        """Raises the error of a report that failed. The watch ends with the API server."""
        with self._lock:
            self._is_closed = True
        self._reporters.shutdown()
        for report in self._reports:
            report.result()

    def start_pod(self, name, network):
        """The node gives an address to a new pod, and reports that."""
        machine = self.machines[name]
        with self._lock:
            n_pods = len(machine.pods)
            machine.waiting.append(network)
        self._report(name, time.monotonic())
        assert len(machine.pods) > n_pods, f"{name} has no free address of {network}"

    def _watch(self, since):
        while not self._is_closed:
            # A watch without events times out.
            with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
                for event in Cluster.events(self.cluster, NODES, since):
                    assert event["type"] != "ERROR", event
                    since = event["object"]["metadata"]["resourceVersion"]
                    self._on_config(event["object"])

    def _on_config(self, config):
        name = config["metadata"]["name"]
        with self._lock:
            before, self._configs[name] = self._configs.get(name, {}), config
            if (
                name in self.machines
                and not self._is_closed
                and before.get("spec") != config["spec"]
            ):
                due = time.monotonic() + ANSWER_SECONDS
                self._reports.append(self._reporters.submit(self._report, name, due))

    def _report(self, name, due):
        time.sleep(max(0, due - time.monotonic()))  # part of the measured time
        with self._lock:
            status = self.machines[name].answer(self._configs[name])
        path = f"{NODES}/{name}/status"
        self.cluster.ok("PATCH", path, {"status": status}, content_type=MERGE_PATCH)
