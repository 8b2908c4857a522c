# SPDX-License-Identifier: Apache-2.0
"""However a pod gets Multus's annotation, it never starts with fewer networks than that names."""

import collections
import json
import os
import random

import pytest

import mprpc
import pod_webhook
from annotated_pods import KEY, TAKEN, annotated_pods, has_limits  # noqa: F401 (a fixture)
from procs import wait_for

pytestmark = pytest.mark.needs_root

NETWORKS = [{"name": name, "definitions": [name]} for name in ("lan", "san")]
TEXTS = ["lan", "san", "lan, san", "san, lan, lan", "lan, ovs"]
CASES = int(os.environ.get("ANNOTATION_CASES", "40"))


def admit(pods, text, order, **spec):
    return pods.admit(text, annotations={pod_webhook.ORDER: json.dumps(order)}, **spec)


@pytest.fixture
def hooked(pods):
    with pod_webhook.serving(pods.cluster) as registration:
        pods.install(*NETWORKS, schedulers=["default-scheduler", "by-hand"])
        pods.installed.append(registration)
        pods.cluster.apply(registration)
        order = {"sidecar": True}
        wait_for(lambda: "proxy" in json.dumps(admit(pods, None, order, dry=True)), 30, "webhook")
        yield pods


def test_pod_gets_the_network_that_a_webhook_has_added(hooked):
    pod = admit(hooked, None, {"networks": "lan"})
    hooked.prepare(pod)
    assert "net1" in hooked.attach(pod, hooked.world.pod()).links()


def random_pod(rng, node):
    """Returns the pod's own annotation, the webhook's order, and the rest of the pod."""
    own = rng.choice([None, *TEXTS])
    order = {"networks": rng.choice(TEXTS)} if own is None or rng.random() < 0.3 else {}
    more = [{"sidecar": True}, {"scheduler": "volcano"}, {"turn": 2}]
    for change, chance in zip(more, (0.4, 0.1, 0.2), strict=True):
        order |= change if rng.random() < chance else {}
    init = {"name": "init", "image": "none"}
    parts = [
        {"initContainers": [init, init | {"name": "beside", "restartPolicy": "Always"}]},
        {"nodeName": node},
        {"schedulerName": rng.choice(["by-hand", "volcano"])},
    ]
    return own, order, {k: v for part in parts if rng.random() < 0.25 for k, v in part.items()}


def start(pods, pod):
    """Returns the pod's networks in each of two sandboxes. Other schedulers make no claim."""
    claim = None
    try:
        if has_limits(pod) and pod["spec"]["schedulerName"] == "default-scheduler":
            claim = pods.prepare(pod)
        seen = []
        for sandbox in pods.world.pod(), pods.world.pod():
            links = pods.attach(pod, sandbox).links()
            rows = sorted(pods.node.rows(), key=lambda row: row["PodIfName"])
            seen.append([row["LogicalPool"] for row in rows if row["PodIfName"] in links])
        return seen
    finally:
        if claim:
            pods.node.hook.call("claim.unprepare", pods.node.ref(claim))


def outcome(pods, own, order, spec):
    pod = admit(pods, own, order, **spec)
    if "spec" not in pod:
        assert not pods.beside and KEY in pod["message"] and "no such" not in pod["message"]
        return "refused by a policy"
    annotations = pod["metadata"]["annotations"]
    wanted = own if pod_webhook.ORDER in annotations else order.get("networks", own)
    try:
        if pods.beside and TAKEN not in annotations:
            assert annotations.get(KEY) == wanted and not has_limits(pod)
            return "left to Multus"
        seen = start(pods, pod)
        if pods.beside and KEY in annotations:  # Multus adds those of a webhook that came too late
            assert annotations[KEY] == wanted
            return "left to Multus"
        assert seen == [wanted.split(", ") if wanted else []] * 2
        return "started"
    except mprpc.Error as refusal:
        assert KEY in str(refusal)
        return "refused by the node"
    finally:
        pods.cluster.delete_pod(pods.node.namespace, pod["metadata"]["name"])


def test_pod_has_all_networks_or_is_refused_or_is_of_multus(hooked):
    rng, outcomes = random.Random(int(os.environ.get("NETCLAIM_SEED", "1"))), collections.Counter()
    for _ in range(CASES):
        case = random_pod(rng, hooked.node.node)
        print(case)
        outcomes[outcome(hooked, *case)] += 1
    assert len(outcomes) == 3 and outcomes["started"] >= CASES / 4, outcomes
