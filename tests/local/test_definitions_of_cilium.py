# SPDX-License-Identifier: Apache-2.0
"""Cilium's operator replaces the two CRDs by its own. No pod is without its filter."""

import pytest

import lan_pods
import other_crds
from controlplane import MERGE_PATCH
from lan_pods import SECONDS
from local_cluster import NODES
from procs import wait_for
from real_cluster import DRIVER

pytestmark = pytest.mark.usefixtures("workloads")

CONFIG = "/apis/cilium.io/v2alpha1/ciliumnetworkdriverclusterconfigs/netclaim"
NODE = NODES[1]
ADDRESS = "192.168.1.77"
GUARDED = {
    "deviceManagerConfigs": {
        "macvlan": {"enabled": True, "ifaces": [{"parentIfName": "eth0", "count": 1}]}
    },
    "pools": [{"name": "guarded", "filter": {"deviceManagers": ["macvlan"]}, "ingress": []}],
}


@pytest.fixture
def guarded(cluster):
    """A pod of that name, in a pool whose filter allows nothing."""

    def set_spec(spec):
        cluster.ok("PATCH", CONFIG, {"spec": {"spec": spec}}, content_type=MERGE_PATCH)

    def is_recorded():
        config = cluster.get(CONFIG)
        return any(
            "pools.ingress" in found.get("fields", ())
            and found["observedGeneration"] == config["metadata"]["generation"]
            for found in config["status"]["conditions"]
        )

    set_spec(GUARDED)
    # an operator that starts under the other CRD knows the fields only from this list
    wait_for(is_recorded, SECONDS, "the list of fields in the status")
    of_pool = {"cel": {"expression": f'device.attributes["{DRIVER}"].pool == "guarded"'}}
    spec = {"selectors": [of_pool]}
    lan_pods.create(cluster, "resource.k8s.io/v1", "DeviceClass", "guarded", spec)
    parameters = {"podIfName": "net1", "ipv4Addr": f"{ADDRESS}/24"}
    lan_pods.create_claim(cluster, "guarded", parameters, deviceClassName="guarded")
    lan_pods.create_pod(cluster, "guarded", NODE, claim="guarded")
    lan_pods.wait_running(cluster, "guarded")
    yield
    set_spec(dict.fromkeys(GUARDED))


def check_filtered(cluster):
    cluster.in_pod("guarded", " ".join(lan_pods.PING))
    assert cluster.run("busybox", "ping", "-c1", "-W1", ADDRESS, check=False) is None


@pytest.mark.usefixtures("guarded")
@pytest.mark.parametrize("change", [other_crds.as_cilium, other_crds.with_plain_pools])
def test_pod_keeps_its_filter_over_a_restart_and_a_boot(cluster, change):
    def wait_reports(count):
        def look():
            events = cluster.events("FieldsHidden")
            found = [e["message"] for e in events if e["involvedObject"]["name"] == NODE]
            return len(found) >= before + count and found

        return wait_for(look, SECONDS, f"Event {count} about hidden fields")

    def container():
        return cluster.pod("default", "guarded")["status"]["containerStatuses"][0].get(
            "containerID"
        )

    check_filtered(cluster)
    before = sum(e["involvedObject"]["name"] == NODE for e in cluster.events("FieldsHidden"))
    first = container()
    with other_crds.replaced(cluster, change):
        wait_reports(1)
        check_filtered(cluster)

        cluster.on_node("kill -KILL $(pidof statd)", NODE)
        wait_reports(2)
        wait_for(lambda: cluster.is_serving(NODE), SECONDS, "statd")
        check_filtered(cluster)

        cluster.power_off(NODE)
        cluster.power_on(NODE)
        assert any("no pod with a claim starts" in note for note in wait_reports(3))
        assert not cluster.is_serving(NODE)
        assert cluster.run("busybox", "ping", "-c1", "-W1", ADDRESS, check=False) is None
    wait_for(lambda: cluster.is_serving(NODE), SECONDS, "netclaim after the cure")
    for name in "guarded", *cluster.pods_of("peer"):  # ends the kubelet's wait
        cluster.kubectl("annotate", "pod", name, "--overwrite", f"retry={first}")
    wait_for(
        lambda: container() != first and lan_pods.is_running(cluster, "guarded"),
        SECONDS,
        "a new container",
    )
    check_filtered(cluster)
    lan_pods.wait_running(cluster, *cluster.pods_of("peer"))
