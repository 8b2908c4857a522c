# SPDX-License-Identifier: Apache-2.0
"""How long pods with devices take to become ready. The figures are shown at the end of the run."""
import statistics
import time

import pytest
from procs import wait_for
from real_cluster import POD_SECONDS

pytestmark = pytest.mark.needs_root

REPETITIONS = 5
FUNCTIONS = 4  # that configuration.yaml offers
STAGES = {"PodScheduled": "scheduled", "PodReadyToStartContainers": "sandbox", "Ready": "ready"}
CASES = {"without a claim": {}, "with a dummy link": {"net": {"template": "dummy"}},
         "with a virtual function": {"net": {"template": "vf"}}}


def create(cluster, name, claims):
    return cluster.make_pod("default", name, claims, spec={"terminationGracePeriodSeconds": 5})["metadata"]["uid"]


def seconds_to_stages(cluster, name, uid):
    """From now to each condition of the pod."""
    started, seconds = time.monotonic(), {}

    def ready():
        pod = cluster.pod("default", name)
        assert pod["metadata"]["uid"] == uid
        for condition in pod["status"].get("conditions", ()):
            if condition["status"] == "True" and condition["type"] in STAGES:
                seconds.setdefault(condition["type"], time.monotonic() - started)
        return "Ready" in seconds
    wait_for(ready, POD_SECONDS, f"pod {name}")
    return seconds


def test_time_to_ready(cluster, chart):
    measured = {case: [] for case in CASES}
    for number in range(REPETITIONS):
        for index, (case, claims) in enumerate(CASES.items()):
            name = f"timed-{number}-{index}"
            measured[case].append(seconds_to_stages(cluster, name, create(cluster, name, claims)))
            cluster.kubectl("delete", "pod", name)
    print(f"{'a pod':<26}" + "".join(f"{stage:>11}" for stage in STAGES.values()) + "   (median seconds)")
    for case, runs in measured.items():
        print(f"{case:<26}" + "".join(f"{statistics.median(run[stage] for run in runs):11.2f}" for stage in STAGES))


@pytest.mark.parametrize("how", [(), ("--grace-period=0", "--force")], ids=["deleted", "forced"])
def test_successor(cluster, chart, how):
    """It gets the device of the pod before it, as all others are in use. The kubelet may ask for it before it has given it back:
    a refusal would cost the pod more than a minute."""
    claims = {"net": {"template": "vf"}}
    names = [f"vf-{number}" for number in range(FUNCTIONS)]
    for name in names:
        create(cluster, name, claims)
    cluster.wait_ready(*(f"pod/{name}" for name in names))
    cluster.kubectl("delete", "pod", names[0], *how)
    uid = create(cluster, names[0], claims)
    seconds = seconds_to_stages(cluster, names[0], uid)
    print(f"the successor of a pod that was {'killed' if how else 'deleted'} was ready after {seconds['Ready']:.1f} s")
    refused = [event["message"] for event in cluster.items(f"/api/v1/namespaces/default/events?fieldSelector=involvedObject.uid={uid}")
               if event["reason"] == "FailedPrepareDynamicResources"]
    assert not refused
    cluster.kubectl("delete", "pod", *names)
