# SPDX-License-Identifier: Apache-2.0
"""Prometheus scrapes statd, and has the rules of k8s/monitoring."""

import http.client
import json
import subprocess
import time

import pytest

import scrape
import tools
from breakages import DeadRouter
from monitoring_files import RULES
from procs import ROOT, wait_for
from watched_node import LONG

pytestmark = [pytest.mark.needs_root, pytest.mark.slow, *LONG]

STATUS_SKIP = 77
PORT = 9090
PROMISED_SECONDS = 300
INTERVAL = "30s"  # of scrapes and rules: the default of Prometheus's operator


@pytest.fixture
def program():
    fetch = [ROOT / "tests/tools.sh", "prometheus"]
    done = subprocess.run(fetch, capture_output=True, text=True, check=False)
    if done.returncode == STATUS_SKIP:
        pytest.skip(done.stderr.splitlines()[-1])
    assert done.returncode == 0, done.stderr
    return tools.program("prometheus")


def start_prometheus(program, procs, directory):
    target = {"targets": [f"{scrape.HOST}:{scrape.PORT}"], "labels": {"instance": "worker-1"}}
    config = {
        "global": {"scrape_interval": INTERVAL, "evaluation_interval": INTERVAL},
        "rule_files": ["rules.yaml"],
        "scrape_configs": [{"job_name": "netclaim", "static_configs": [target]}],
    }
    (directory / "rules.yaml").write_text(json.dumps(RULES))
    (directory / "prometheus.yaml").write_text(json.dumps(config))
    procs.start(
        *("/usr/bin/env", program, f"--config.file={directory}/prometheus.yaml"),
        *(f"--storage.tsdb.path={directory}/tsdb", f"--web.listen-address={scrape.HOST}:{PORT}"),
        name="prometheus",
    ).wait_log("Server is ready", 20)


def ask(what):
    _, _, text = scrape.get(f"/api/v1/{what}", http.client.HTTPConnection(scrape.HOST, PORT))
    return json.loads(text)["data"]


def firing():
    return [alert for alert in ask("alerts")["alerts"] if alert["state"] == "firing"]


def test_one_alert_fires_for_a_dead_router(program, node, procs, rundir):
    """With default settings."""
    dead, healthy = DeadRouter(node), node.add_lan("healthy")
    node.start()
    start_prometheus(program, procs, rundir)
    node.run_pods(dead.lan, dead.lan, healthy)
    assert dead.lan.works()

    began = time.monotonic()
    dead.happen()
    dead.confirm()
    (alert,) = wait_for(firing, PROMISED_SECONDS / 2, lambda: f"an alert of {ask('targets')}")
    seconds = time.monotonic() - began
    print(f"after {seconds:.0f} s: {alert}")
    assert seconds <= PROMISED_SECONDS
    wanted = {"alertname": "NetclaimPodNetworkFails", "cause": "router-lost"}
    assert alert["labels"].items() >= (wanted | {"parent": dead.lan.parent}).items()
    assert f"{dead.lan.name}-" in alert["annotations"]["summary"]

    dead.cure()
    dead.confirm_cure()
    wait_for(lambda: not firing(), 60, "the end of the alert")
