# SPDX-License-Identifier: Apache-2.0
"""operatord --network-status against a real API server, with the account and the policy of
k8s/network-status."""

import json
import time

import pytest

import faults
from annotated_pods import REQUIRED
from controlplane import MERGE_PATCH
from names_netclaim import DRIVER, SECONDS
from network_status_netclaim import MAC, NETWORKS, STATUS, NetworkStatus, interface
from procs import wait_for

NAME = "netclaim-network-status"
LEASE = f"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{NAME}"
POLICY = f"/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/{NAME}"
OF_MULTUS = '[{"name": "cbr0", "interface": "eth0", "ips": ["10.244.0.2"], "default": true}]'
FIRST, SECOND = "10.1.0.1", "10.1.0.2"


@pytest.fixture
def part(procs, rundir, cluster):
    cluster.api("DELETE", LEASE)
    return NetworkStatus(procs, rundir, cluster)


@pytest.fixture
def app(part):
    """The pod app, whose net1 has the address FIRST."""
    return part.make_pod("app", {NETWORKS: "lan"}, interface("net1", f"{FIRST}/24"))


def function(entry, address):
    """The entry as one of a VF."""
    state = {"Addr": address, "PFAddr": "0000:03:00.0"}
    return entry | {"data": entry["data"] | {"Manager": "sr-iov", "Dev": state}}


def on_vfio(name, address, **config):
    entry = function(interface(name), address)
    del entry["networkData"]
    entry["conditions"][0] |= {"type": "Ready", "reason": "Ready"}
    entry["data"]["Config"] = config
    return entry


def device_info(address):
    pci = {"pci-address": address, "pf-pci-address": "0000:03:00.0"}
    return {"type": "pci", "version": "1.1.0", "pci": pci}


def test_the_format_is_that_of_multus(part):
    networks = [
        {"name": "storage", "namespace": "infra", "interface": "lhnet1"},
        {"name": "lan", "default-route": ["10.1.0.254"]},
        {"name": "lan"},
        {"name": "dpdk"},
    ]
    part.make_pod(
        "app",
        {NETWORKS: json.dumps(networks)},
        on_vfio("vf1", "0000:03:02.1", driver="vfio-pci", vf={"mac": "02:00:00:00:00:04"}),
        interface("net3"),
        interface("unnamed", "10.9.0.1/24"),
        interface("net2", "10.1.0.1/24", "fd00::1/64"),
        function(interface("lhnet1", "10.2.0.1/16"), "0000:03:02.0"),
    )
    part.set_pod_ips("app", "10.244.0.2", "fd44::2")
    part.start()
    lan, own = f"{part.namespace}/lan", {"mac": MAC, "dns": {}}
    entries = [
        {"name": "pod_network", "interface": "eth0", "ips": ["10.244.0.2", "fd44::2"]}
        | {"default": True, "dns": {}},
        {"name": "infra/storage", "interface": "lhnet1", "ips": ["10.2.0.1"], **own}
        | {"device-info": device_info("0000:03:02.0")},
        {"name": lan, "interface": "net2", "ips": ["10.1.0.1", "fd00::1"], **own}
        | {"gateway": ["10.1.0.254"]},
        {"name": lan, "interface": "net3", **own},
        {"name": f"{part.namespace}/dpdk", "interface": "net4", "mac": "02:00:00:00:00:04"}
        | {"dns": {}, "device-info": device_info("0000:03:02.1")},
    ]
    text = wait_for(lambda: part.text("app"), SECONDS, "the annotation")
    assert text == f"[{','.join(json.dumps(entry, indent=4) for entry in entries)}]"


def test_functions_without_a_name_are_not_guessed(part):
    """The claim does not say which of two such functions is for which network."""
    first, second = on_vfio("vf0", "0000:03:02.0"), on_vfio("vf1", "0000:03:02.1")
    part.make_pod("one", {NETWORKS: "dpdk,lan"}, interface("net2"), first)
    part.make_pod("two", {NETWORKS: "left,right"}, first, second)
    part.make_pod(
        "early", {NETWORKS: "dpdk,lan"}, interface("net2", reason="NotAttached"), first, second
    )
    part.make_pod("few", {NETWORKS: "dpdk,lan"}, first)
    part.start()
    part.settle()
    assert json.loads(part.text("one"))[1]["device-info"] == device_info("0000:03:02.0")
    assert json.loads(part.text("two"))[1:] == [
        {"name": f"{part.namespace}/{name}", "interface": f"net{n}", "dns": {}}
        for n, name in ((1, "left"), (2, "right"))
    ]
    assert part.text("early") is None and part.text("few") is None


def test_the_list_is_whole_and_follows_the_pod(part, cluster):
    since = cluster.mark()
    operator = part.start()
    net1, waiting = interface("net1", f"{FIRST}/24"), interface("net2", reason="NotAttached")
    part.make_pod("app", {NETWORKS: "lan, other/lan"}, net1, waiting)
    part.settle()
    assert part.text("app") is None
    part.set_devices("app", net1, interface("net2", "10.2.0.1/24", reason="NoCarrier"))
    part.wait_addresses("app", eth0=[], net1=[FIRST], net2=["10.2.0.1"])
    part.set_pod_ips("app", "10.244.0.2")
    before = {"eth0": ["10.244.0.2"], "net1": [FIRST], "net2": ["10.2.0.1"]}
    part.wait_addresses("app", **before)

    for reason in ("DeviceLost", "NotAttached"):
        part.set_devices("app", net1, interface("net2", reason=reason))
        part.settle()
        assert part.addresses("app") == before
    part.set_pod_ips("app", "10.244.0.3")  # a new sandbox
    part.settle()
    part.set_devices("app", interface("net1", f"{SECOND}/24"), interface("net2", reason="NoLease"))
    part.wait_addresses("app", eth0=["10.244.0.3"], net1=[SECOND], net2=[])
    part.settle()
    assert part.patches("app", since) == [200] * 3

    operator.stop()
    since = cluster.mark()
    part.start()
    part.settle()
    assert part.patches("app", since) == []


def test_only_pods_of_netclaim_are_written(part):
    net1, asked = interface("net1", f"{FIRST}/24"), {NETWORKS: "lan"}
    left_alone = {
        "plain-limit": (asked, net1, f"{DRIVER}/lan"),
        "other-limit": (asked, net1, f"{DRIVER}.example/lan.multus"),
        "other-driver": (asked, net1 | {"driver": "example.com"}, f"{DRIVER}/lan.multus"),
        "broken": ({NETWORKS: '[{"name": "lan"'}, net1, f"{DRIVER}/lan.multus"),
        "long": ({NETWORKS: "n" * 254}, net1, f"{DRIVER}/lan.multus"),
        "none": ({}, net1, f"{DRIVER}/lan.multus"),
    }
    for name, (annotations, device, limit) in left_alone.items():
        part.make_pod(name, annotations | {STATUS: OF_MULTUS}, device, limit=limit)
    taken = {NETWORKS: "", "netclaim-networks": "lan@net1", STATUS: OF_MULTUS, "note": "\0"}
    part.make_pod("taken", taken, net1)
    part.start()
    part.wait_addresses("taken", eth0=[], net1=[FIRST])
    part.settle()
    assert {part.text(name) for name in left_alone} == {OF_MULTUS}
    found = part.metrics()
    assert found["netclaim_network_status_pods"] == 3  # other-driver, taken and the probe
    assert found['netclaim_network_status_writes_total{result="error"}'] == 0


@pytest.mark.parametrize("more", [[], ["--without-multus"]])
def test_pod_that_multus_has_left_requires_nrihookd(part, cluster, more):
    own = f'["{DRIVER}"]'
    cases = {  # annotations, and the plugins that the pod then requires
        "left": ({NETWORKS: "lan"}, own),
        "with-list": ({NETWORKS: "lan", REQUIRED: "[a, b]"}, f'["{DRIVER}", a, b]'),
        "in-list": ({NETWORKS: "lan", REQUIRED: f"[a, {DRIVER}]"}, f"[a, {DRIVER}]"),
        "block-style": ({NETWORKS: "lan", REQUIRED: "- a"}, "- a"),
        "long-list": ({NETWORKS: "lan", REQUIRED: f"[{'a' * 1024}]"}, f"[{'a' * 1024}]"),
        "plain": ({STATUS: OF_MULTUS}, None),
    }
    for name, (annotations, _) in cases.items():
        part.make_pod(name, annotations, limit="example.com/vf")
    part.make_pod("waiting", {NETWORKS: "lan"})
    on_host = {"metadata": {"annotations": {NETWORKS: "lan"}}, "spec": {"hostNetwork": True}}
    cluster.make_pod(part.namespace, "on-host", **on_host)
    part.start(more=more)
    part.settle()
    for name, (before, after) in (cases | {"waiting": ({}, None), "on-host": ({}, None)}).items():
        annotations = cluster.pod(part.namespace, name)["metadata"]["annotations"]
        assert annotations.get(REQUIRED) == (after if more else before.get(REQUIRED)), name


@pytest.mark.usefixtures("app")
def test_another_writer_is_undone_more_and_more_slowly(part):
    part.start()
    part.wait_addresses("app", eth0=[], net1=[FIRST])
    start = time.monotonic()
    for text in (None, OF_MULTUS, "[]", None):
        part.annotate("app", text)
        part.wait_addresses("app", eth0=[], net1=[FIRST])
    assert time.monotonic() - start > 0.8 * (0.5 + 1 + 2)  # kube_backoff_ms()


@pytest.mark.usefixtures("app")
def test_a_new_pod_of_the_same_name_is_not_written(part, cluster, proxy):
    """Neither by a write that is under way, nor from a claim that is reserved for another pod."""
    since = cluster.mark()
    held = proxy.rule("PATCH", "pods/app/status", faults.delay())
    part.start(server=proxy.url)
    held.wait()
    cluster.delete_pod(part.namespace, "app")
    part.make_pod("other", {NETWORKS: "lan"}, interface("net1"))
    part.make_pod("app", {NETWORKS: "lan"}, claim="other")
    held.release()
    assert wait_for(lambda: part.patches("app", since), SECONDS, "the old write") != [200]
    part.settle()
    assert part.text("app") is None


@pytest.mark.usefixtures("app")
def test_faults_of_writes(part, cluster, proxy):
    since = cluster.mark()
    held = proxy.rule("PATCH", "pods/app/status", faults.delay())
    part.start(server=proxy.url)
    held.wait()
    part.set_pod_ips("app", "10.244.0.2")
    held.release()
    part.wait_addresses("app", eth0=["10.244.0.2"], net1=[FIRST])
    assert part.patches("app", since) == [409, 200]
    for n, fault in enumerate((faults.cut_before(), faults.answer(503), faults.answer(403))):
        rule = proxy.rule("PATCH", "pods/app/status", fault, times=2)
        start = time.monotonic()
        part.set_devices("app", interface("net1", f"10.3.0.{n}/16"))
        rule.wait(2)
        part.wait_addresses("app", eth0=["10.244.0.2"], net1=[f"10.3.0.{n}"])
        assert time.monotonic() - start > 0.8 * 0.5  # kube_backoff_ms()

    refused = proxy.rule("PATCH", "pods/app/status", faults.answer(403), times=1000)
    part.annotate("app", None)
    refused.wait(2)
    part.make_pod("other", {NETWORKS: "lan"}, interface("net1"))
    part.wait_addresses("other", eth0=[], net1=[])


@pytest.mark.usefixtures("app")
def test_outage_and_expired_watches(part, cluster, proxy):
    part.make_pod("gone", {NETWORKS: "lan"}, interface("net1"))
    part.start(server=proxy.url)
    part.wait_addresses("gone", eth0=[], net1=[])
    part.wait_idle()
    proxy.refuse()
    proxy.cut()
    cluster.delete_pod(part.namespace, "gone")
    part.set_devices("app", interface("net1", f"{SECOND}/24"))
    expired = [
        proxy.rule("GET", f"{resource}.*watch=true", faults.answer(410))
        for resource in ("pods", "resourceclaims")
    ]
    proxy.listen()
    for rule in expired:
        rule.wait()
    part.wait_addresses("app", eth0=[], net1=[SECOND])
    wait_for(lambda: part.metrics()["netclaim_network_status_pods"] == 1, SECONDS, "one pod")


@pytest.mark.usefixtures("app")
def test_a_standby_writes_only_when_it_leads(part, proxy):
    first = part.start("first", server=proxy.url)
    part.wait_idle("first")
    part.start("second")
    wait_for(
        lambda: part.metrics("second").get("netclaim_network_status_synced"), SECONDS, "the standby"
    )
    # while the leader pauses, a standby that writes would come first
    proxy.rule("PATCH", "pods/app/status", faults.answer(503), times=2)
    part.set_pod_ips("app", "10.244.0.2")
    part.wait_addresses("app", eth0=["10.244.0.2"], net1=[FIRST])
    part.wait_idle("first")
    assert not any(v for key, v in part.metrics("second").items() if "writes_total" in key)
    first.stop()
    part.set_pod_ips("app", "10.244.0.3")
    part.wait_addresses("app", eth0=["10.244.0.3"], net1=[FIRST])


def test_the_account_is_confined_to_one_annotation(part, cluster, app):
    part.make_pod("of-multus", {NETWORKS: "lan"}, limit="example.com/lan.multus")
    part.make_pod("plain", {}, limit="example.com/vf")
    part.make_pod("labelled", {NETWORKS: "lan"})
    part.patch("pods", "labelled", {"metadata": {"labels": {"app": "db"}}})

    def attempt(name, change):
        path = f"{part.path('pods', name)}?dryRun=All"
        return cluster.api("PATCH", path, change, user=part.token, content_type=MERGE_PATCH)

    def refusal(*call):
        status, answer = attempt(*call)
        return answer["message"] if status == 403 else ""

    def metadata(**fields):
        return {"metadata": fields}

    allowed, requiring = metadata(annotations={STATUS: "[]"}), {REQUIRED: f'["{DRIVER}"]'}
    owner = {"apiVersion": "v1", "kind": "Pod", "name": "x", "uid": app["metadata"]["uid"]}
    for message, *call in [
        ("only on a pod with a limit", "of-multus/status", allowed),
        ("only on a pod with a limit", "of-multus/status", metadata(annotations={REQUIRED: "[a]"})),
        ("only on a pod with a limit", "plain/status", metadata(annotations=requiring)),
        (
            "no annotation of a pod but",
            "of-multus/status",
            metadata(annotations=requiring | {STATUS: "[]"}),
        ),
        ("no annotation of a pod but", "app/status", metadata(annotations={STATUS: "", "a": ""})),
        ("no annotation of a pod but", "app/status", metadata(annotations={NETWORKS: "other"})),
        ("no annotation of a pod but", "app/status", metadata(annotations={NETWORKS: None})),
        ("no annotation of a pod but", "app/status", metadata(annotations=None)),
        ("labels or other metadata", "app/status", metadata(labels={"app": "db"})),
        ("labels or other metadata", "labelled/status", metadata(labels={"app": "web"})),
        ("labels or other metadata", "labelled/status", metadata(labels=None)),
        ("labels or other metadata", "app/status", metadata(finalizers=["example.com/stay"])),
        ("labels or other metadata", "app/status", metadata(generateName="other-")),
        ("spec or status", "app/status", {"status": {"phase": "Failed"}}),
        ("spec or status", "app/status", {"status": {"podIP": "10.0.0.1"}}),
        ("cannot patch resource", "app", allowed),
    ]:  # a new policy takes a moment to be known
        wait_for(lambda m=message, c=call: m in refusal(*c), SECONDS, f"{message}: {call}")
    assert attempt("app/status", allowed)[0] == attempt("labelled/status", allowed)[0] == 200

    # the API server drops these from a write to the status
    change = metadata(ownerReferences=[owner]) | {"spec": {"activeDeadlineSeconds": 1}}
    status, pod = attempt("app/status", change)
    assert status == 200
    assert "ownerReferences" not in pod["metadata"] and "activeDeadlineSeconds" not in pod["spec"]
    checked = wait_for(lambda: cluster.get(POLICY)["status"], SECONDS, "the check of types")
    assert not checked["typeChecking"]
