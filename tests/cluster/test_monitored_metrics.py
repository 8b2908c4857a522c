# SPDX-License-Identifier: Apache-2.0
"""A real statd and operatord export each metric, label and label value that k8s/monitoring uses."""

import re
import urllib.request

import pytest
from prometheus_client.parser import text_string_to_metric_families

from cluster_netclaim import ACCOUNT
from controlplane import free_port
from monitoring_files import ALERTS, TARGETS
from played_nodes import REFUSED
from real_node import start
from world import UPLINK

ONE_VERSION = True
LAN = {"name": "lan", "subnet": "192.168.1.0/24", "range": "192.168.1.200-192.168.1.250"}
OF_PROMETHEUS = {"instance", "job"}

pytestmark = pytest.mark.needs_root


def samples_at(port):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as answer:
        families = text_string_to_metric_families(answer.read().decode())
        return [sample for family in families for sample in family.samples]


def missing_for(query, text, samples):
    """Yields what the query, and the legend or annotations in text, use and no sample has."""
    labels = set(OF_PROMETHEUS)
    for metric, matchers in re.findall(r"\b((?:netclaim|process)_\w+)(?:\{(.*?)\})?", query):
        found = [sample.labels for sample in samples if sample.name == metric]
        labels.update(*found)
        if not found:
            yield metric
        for label, values in re.findall(r'(\w+)[=!~]+"(.*?)"', matchers):
            exported = {one.get(label) for one in found}
            if label not in OF_PROMETHEUS:
                yield from (f"{metric} {label}={v}" for v in {*values.split("|")} - exported)
    grouped = " ".join(re.findall(r"\b(?:by|without|on|ignoring) \((.*?)\)", query))
    named = re.findall(r"(?:\{\{(?=\w+\}\})|\$labels\.|\.Labels\.)(\w+)", text)
    yield from (f"{label} in {query}" for label in {*re.findall(r"\w+", grouped), *named} - labels)


def test_all_that_is_used_is_exported(real_node, played, world):
    node, port, samples = real_node, free_port(), []

    def wait_rollout(reason):
        def look():
            found = samples_at(played.operator.ports["operatord"])
            rollouts = [(s.labels, s.value) for s in found if s.name == "netclaim_operator_rollout"]
            return rollouts == [({"config": "all", "reason": reason}, 1)] and found

        samples.extend(played.wait(look))

    # as on a node with the package: a pod's token has no metrics
    node.token_file.write_text(node.cluster.service_account_token(*ACCOUNT, node=node.node))
    other = played.join("other")
    options = f"--metrics-address=127.0.0.1:{port}", "--metrics-traffic"
    start(node, played, world, LAN, statd=options)
    wait_rollout("Complete")
    claim = node.pod_with_claim("web", "lan")
    node.hook.call("claim.prepare", node.ref(claim))
    node.wait_peer("netnsd", "connected")
    ids = {"podUID": claim["status"]["reservedFor"][0]["uid"], "sandboxID": "web"}
    node.hook.call("pod.attach", ids, [world.pod().fd])
    samples += samples_at(port)

    def failing():
        return [s for s in samples_at(port) if s.name == "netclaim_pod_network_failing"]

    world.peer.ip(f"link set far-{UPLINK} down")
    samples += played.wait(failing)
    world.peer.ip(f"link set far-{UPLINK} up")
    played.wait(lambda: not failing())
    played.wait_status("Complete", '"reason": "Healthy"')

    other.is_reachable = False  # it is Ready, and does not answer the next change
    played.configure(LAN, {"name": "second"})
    wait_rollout("InProgress")
    other.is_reachable = True
    played.configure(LAN, REFUSED)
    wait_rollout("Stopped")

    uses = [(target["expr"], target["legendFormat"]) for target in TARGETS]
    uses += [(rule["expr"], str(rule["annotations"])) for rule in ALERTS.values()]
    assert not [lack for query, text in uses for lack in missing_for(query, text, samples)]
