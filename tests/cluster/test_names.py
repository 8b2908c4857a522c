# SPDX-License-Identifier: Apache-2.0
"""operatord --names against a real API server, with the account and the policies of k8s/names.
tests/unit/test_names.c has the rules for endpoints, and tests/local/test_names.py real pods."""

import re

import pytest

import faults
from controlplane import MERGE_PATCH
from names_netclaim import (
    DRIVER,
    LEASE,
    MANAGED_BY,
    NETWORK,
    PODS,
    SECONDS,
    SERVICE_NAME,
    Names,
    device,
)
from objects import merged
from procs import ROOT, wait_for

HEADLESS = "service.kubernetes.io/headless"
POLICIES = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"
DB_0 = "db-0 10.1.0.1 ready serving"


@pytest.fixture
def names(procs, rundir, cluster):
    cluster.api("DELETE", LEASE)
    made = Names(procs, rundir, cluster)
    yield made
    for resource in ("services", "endpointslices"):  # a namespace takes its time to go
        cluster.delete_all(made.path(resource))


@pytest.fixture
def db(names):
    """The Service db, with the pod db-0."""
    names.make_service("db")
    names.make_pod("db-0", device("10.1.0.1/24"))


def test_slices_follow_the_pods(names, cluster):
    names.start()
    port = {"name": "sql", "port": 5432, "targetPort": "sql", "appProtocol": "postgresql"}
    service = names.make_service("db", ports=[port])
    container = {"name": "main", "image": "none", "ports": [{"name": "sql", "containerPort": 6432}]}
    spec = {"hostname": "db-0", "subdomain": "db", "containers": [container]}
    names.make_pod("db-0", device("10.1.0.1/24", "fd00::1/64"), **spec)
    names.make_pod("web", device("10.1.0.9/24"), app="web")
    Names(names.procs, names.rundir, cluster).make_pod("db-0", device("10.9.9.9/24"))
    names.wait_endpoints("db", DB_0, "db-0 fd00::1 ready serving")
    by_type = {found["addressType"]: found for found in names.slices("db")}
    assert by_type.keys() == {"IPv4", "IPv6"}
    found = by_type["IPv6"]
    assert found["metadata"]["labels"] == {
        SERVICE_NAME: "db",
        MANAGED_BY: "netclaim-names",
        HEADLESS: "",
    }
    assert [o["uid"] for o in found["metadata"]["ownerReferences"]] == [service["metadata"]["uid"]]
    assert found["ports"] == [
        {"name": "sql", "port": 6432, "protocol": "TCP", "appProtocol": "postgresql"}
    ]
    assert [(e["hostname"], e["nodeName"]) for e in found["endpoints"]] == [("db-0", "n1")]

    names.set_devices("db-0", device("10.1.0.1/24", ready=False))
    names.wait_endpoints("db", "db-0 10.1.0.1")
    names.set_devices("db-0", device("10.1.0.1/24"))
    names.make_pod("db-1", device("10.1.0.2/24"), extended=True)
    names.wait_endpoints("db", DB_0, "db-1 10.1.0.2 ready serving")
    names.set_ready("db-1", False)
    cluster.ok("DELETE", names.path("pods", "db-0"), {"gracePeriodSeconds": 600})
    names.wait_endpoints("db", "db-0 10.1.0.1 serving terminating", "db-1 10.1.0.2")
    names.set_ready("db-1", False, phase="Succeeded")
    names.patch("pods", "db-0", {"metadata": {"labels": {"app": "old"}}})
    wait_for(lambda: not names.slices("db"), SECONDS, "no slices")
    assert names.events("db") == []


@pytest.mark.usefixtures("db")
def test_changes_by_hand_are_undone(names, cluster):
    names.start()
    names.wait_endpoints("db", DB_0)
    changes = [
        {"endpoints": [], "metadata": {"annotations": {"by": "hand"}}},
        {"metadata": {"labels": {MANAGED_BY: "hand"}}},
        None,
    ]
    for number, change in enumerate(changes, 2):
        [name] = [found["metadata"]["name"] for found in names.slices("db")]
        if change:
            names.patch("endpointslices", name, change)
        else:
            cluster.ok("DELETE", names.path("endpointslices", name))
        wait_for(lambda: len(names.endpoints("db")) == 1, SECONDS, f"the repair after {change}")
        if change is changes[0]:
            assert names.slices("db")[0]["metadata"]["annotations"] == {"by": "hand"}
        names.set_devices("db-0", device(f"10.1.0.{number}/24"))
        names.wait_endpoints("db", f"db-0 10.1.0.{number} ready serving")

    for change, undone in [
        (
            {"spec": {"selector": {"app": "db"}, "ipFamilyPolicy": "SingleStack"}},
            {"spec": {"selector": None}},
        ),
        (
            {"metadata": {"annotations": None}},
            {"metadata": {"annotations": {PODS: "app", NETWORK: "link"}}},
        ),
    ]:
        names.patch("services", "db", change)
        wait_for(lambda: not names.slices("db"), SECONDS, f"no slices after {change}")
        names.patch("services", "db", undone)
        names.wait_endpoints("db", "db-0 10.1.0.4 ready serving")


@pytest.mark.usefixtures("db")
def test_a_new_leader_writes_only_what_changed(names, cluster):
    names.make_service("gone", {PODS: "app=db", NETWORK: "lan"}, ports=[{"port": 80}])
    names.make_service("same", {PODS: "app=db", NETWORK: "lan"}, ports=[{"port": 80}])
    first = names.start("first")
    for service in ("db", "gone", "same"):
        names.wait_endpoints(service, DB_0)
    names.wait_idle("first")
    first.stop()
    names.patch("services", "gone", {"metadata": {"annotations": None}})
    since = cluster.mark()
    names.start()
    names.wait_idle()
    names.patch("pods", "db-0", {"metadata": {"labels": {"other": "label"}}})
    names.patch("services", "db", {"spec": {"ports": [{"port": 81}]}})
    wait_for(lambda: names.slices("db")[0]["ports"], SECONDS, "the port")
    names.wait_idle()
    assert names.writes(since) == [("delete", "endpointslices"), ("patch", "endpointslices")]

    metrics = names.metrics()
    assert (
        metrics['netclaim_names_services{state="ok"}'] == metrics["netclaim_names_endpoints"] == 2
    )
    assert metrics['netclaim_names_writes_total{object="endpointslice",result="ok"}'] == 2
    page = (ROOT / "man/netclaim-operatord.8.scd").read_text()
    served = {sample.partition("{")[0] for sample in metrics if sample.startswith("netclaim")}
    assert served == set(re.findall(r"^\*(netclaim_names_\w+)\*", page, re.MULTILINE))


@pytest.mark.usefixtures("db")
def test_mistakes_are_reported_once(names):
    good = {PODS: "app=db", NETWORK: "lan"}
    # neither the list nor the watch may stop at a text that C cannot hold
    names.make_service("listed", good | {"note": "a\0b"})
    names.start()
    names.wait_endpoints("listed", DB_0)
    cases = {
        "nul": (good | {PODS: "app=db\0"}, {}, "InvalidService", "contains a NUL"),
        "network": (
            good | {NETWORK: "lna"},
            {},
            "NetworkNotFound",
            '"lna": pod db-0 has lan, link',
        ),
        "selector": (good | {PODS: "app: db"}, {}, "InvalidService", 'in or notin at "db"'),
        "misspelt": (
            {f"{DRIVER}/pod": "app=db", NETWORK: "lan"},
            {},
            "InvalidService",
            "unknown annotation",
        ),
        "cluster-ip": (
            good,
            {"clusterIP": "", "ports": [{"port": 80}]},
            "InvalidService",
            "not headless",
        ),
        "has-selector": (good, {"selector": {"app": "db"}}, "InvalidService", "has spec.selector"),
        "family": (
            good,
            {"ipFamilyPolicy": "SingleStack", "ipFamilies": ["IPv6"]},
            "NoAddresses",
            "IPv6",
        ),
    }
    for name, (annotations, spec, _, _) in cases.items():
        names.make_service(name, annotations, **spec)
    for name, (_, _, reason, cause) in cases.items():
        assert cause in names.wait_event(name, reason)
        assert names.slices(name) == []
    names.make_pod("db-1", device("10.1.0.2/24"))
    names.wait_endpoints("db", DB_0, "db-1 10.1.0.2 ready serving")
    names.wait_idle()
    assert names.metrics()['netclaim_names_services{state="problem"}'] == len(cases)
    names.patch("services", "network", {"metadata": {"annotations": good}})
    names.wait_event("network", "Published")
    assert {name: len(names.events(name)) for name in cases} == dict.fromkeys(cases, 1) | {
        "network": 2
    }


def test_the_account_is_confined_to_its_own_slices(names, cluster):
    names.make_service("db")
    names.make_service("plain", {})
    names.make_service("selecting", selector={"app": "db"})
    names.make_service("balanced", clusterIP="", ports=[{"port": 80}])
    path = names.path("endpointslices")

    def slice_of(service, **changes):
        owner = {"apiVersion": "v1", "kind": "Service", "name": service}
        owner["uid"] = cluster.get(names.path("services", service))["metadata"]["uid"]
        labels = {SERVICE_NAME: service, MANAGED_BY: "netclaim-names", HEADLESS: ""}
        metadata = {"generateName": "s-", "labels": labels, "ownerReferences": [owner]}
        return merged({"metadata": metadata, "addressType": "IPv4", "endpoints": []}, changes)

    def refusal(method, path, body=None):
        options = {"content_type": MERGE_PATCH} if method == "PATCH" else {}
        status, answer = cluster.api(
            method, f"{path}?dryRun=All", body, user=names.token, **options
        )
        return answer["message"] if status == 403 else ""

    def labelled(labels):
        return {"metadata": {"labels": labels}}

    foreign = cluster.ok("POST", path, slice_of("db", **labelled({MANAGED_BY: "other"})))
    foreign = f"{path}/{foreign['metadata']['name']}"
    own = f"{path}/{cluster.ok('POST', path, slice_of('db'))['metadata']['name']}"
    event = {
        "metadata": {"name": "e"},
        "eventTime": "2026-01-01T00:00:00.000000Z",
        "type": "Normal",
        "reason": "R",
        "action": "A",
        "reportingController": "c",
        "reportingInstance": "i",
        "regarding": {"kind": "Pod", "namespace": names.namespace, "name": "p"},
    }
    events = f"/apis/events.k8s.io/v1/namespaces/{names.namespace}/events"
    unlabelled = slice_of("db")
    unlabelled["metadata"]["labels"] = None
    for message, *call in [
        ("only for a headless Service", "POST", path, slice_of("balanced")),
        ("only for a headless Service", "POST", path, slice_of("selecting")),
        ("only for a headless Service", "POST", path, slice_of("plain")),
        ("only for a headless Service", "PATCH", own, {"metadata": slice_of("plain")["metadata"]}),
        ("of another controller", "DELETE", foreign),
        ("of another controller", "PATCH", foreign, labelled({MANAGED_BY: "netclaim-names"})),
        ("managed-by=netclaim-names", "POST", path, unlabelled),
        ("managed-by=netclaim-names", "PATCH", own, labelled({MANAGED_BY: "other"})),
        ("service.kubernetes.io/headless", "PATCH", own, labelled({HEADLESS: None})),
        ("has IP addresses", "POST", path, slice_of("db", addressType="FQDN")),
        ("the owner of", "PATCH", own, {"metadata": {"ownerReferences": None}}),
        ("the owner of", "PATCH", own, labelled({SERVICE_NAME: "missing"})),
        ("only about Services", "POST", events, event),
        ("cannot patch resource", "PATCH", names.path("services", "db"), {}),
    ]:  # a new policy or Service takes a moment to be known
        wait_for(lambda m=message, c=call: m in refusal(*c), SECONDS, f"{message}: {call}")
    cluster.ok("POST", path, slice_of("db"), user=names.token)
    cluster.ok("DELETE", own, user=names.token)
    for name in ("slices", "services", "events"):
        policy = f"{POLICIES}/netclaim-names-{name}"
        status = wait_for(lambda p=policy: cluster.get(p)["status"], SECONDS, "the check of types")
        assert not status["typeChecking"]


@pytest.mark.usefixtures("db")
def test_faults_of_writes(names, proxy):
    """A lost answer leaves no second slice, and a lasting refusal is reported."""
    lost = proxy.rule("POST", "endpointslices", faults.cut_after())
    names.start(server=proxy.url)
    lost.wait()
    names.wait_endpoints("db", DB_0)
    names.wait_idle()
    assert len(names.slices("db")) == 1
    proxy.rule("PATCH", "endpointslices", faults.answer(403, message="exceeded quota"), times=3)
    names.set_ready("db-0", False)
    assert "exceeded quota" in names.wait_event("db", "EndpointSliceRefused")
    names.wait_endpoints("db", "db-0 10.1.0.1")
    names.wait_event("db", "Published")


@pytest.mark.usefixtures("db")
def test_outage_and_expired_watches(names, cluster, proxy):
    """What was deleted meanwhile is missing from the new lists; no event reports it."""
    names.make_service("gone", {PODS: "app=db", NETWORK: "lan"})
    names.make_pod("db-1", device("10.1.0.2/24"))
    names.make_service("web")
    names.make_pod("web", device("10.1.0.9/24"), app="web")
    names.start(server=proxy.url)
    names.wait_idle()
    proxy.refuse()
    proxy.cut()
    cluster.delete_pod(names.namespace, "db-1")
    names.patch("services", "gone", {"metadata": {"annotations": None}})
    cluster.ok("DELETE", names.path("endpointslices", names.slices("web")[0]["metadata"]["name"]))
    expired = [
        proxy.rule("GET", f"{resource}.*watch=true", faults.answer(410))
        for resource in ("services", "pods", "resourceclaims", "endpointslices")
    ]
    proxy.listen()
    for rule in expired:
        rule.wait()
    names.wait_endpoints("db", DB_0)
    names.wait_endpoints("gone")
    names.wait_endpoints("web", "web 10.1.0.9 ready serving")


@pytest.mark.usefixtures("db")
def test_a_standby_takes_over_from_a_killed_leader(names):
    first = names.start("first", lease_seconds=6)
    names.wait_idle("first")
    names.start("second", lease_seconds=6)
    wait_for(lambda: names.metrics("second").get("netclaim_names_synced"), SECONDS, "the standby")
    names.set_ready("db-0", False)
    names.wait_endpoints("db", "db-0 10.1.0.1")
    assert not any(v for key, v in names.metrics("second").items() if "writes_total" in key)
    first.kill()
    names.set_ready("db-0", True)
    names.wait_endpoints("db", DB_0)
