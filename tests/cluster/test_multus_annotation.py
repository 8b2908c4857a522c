# SPDX-License-Identifier: Apache-2.0
"""The annotation of Multus without Multus: the chart's policies, the real scheduler, and a node."""

import contextlib
import functools
import json
import os
import random
import subprocess

import pytest
import yaml

import mprpc
from annotated_pods import (  # noqa: F401 (a fixture)
    KEY,
    OF_MULTUS,
    REQUIRED,
    TAKEN,
    annotated_pods,
    chart,
    delete_all,
    has_limits,
)
from cluster_netclaim import ACCOUNT
from controlplane import MERGE_PATCH
from helm_chart import helm_path
from procs import ROOT, wait_for
from world import HOST, OUTSIDE, ROUTER, reaches

pytestmark = pytest.mark.needs_root

LAN = {
    "name": "lan",
    "subnet": "192.0.2.0/24",
    "range": "192.0.2.200-192.0.2.250",
    "gateway": ROUTER[0],
    "routes": [{"destination": "198.51.100.0/24"}],
    "definitions": ["lan", "infra/other"],
}
BARE = {"name": "bare", "definitions": ["x/other", "bare"]}
MAC = "02:00:00:aa:bb:cc"
API = "--api-versions=admissionregistration.k8s.io/v1/MutatingAdmissionPolicy"
PLUGINS = '["networkdriver.cilium.io"]'


def addresses(sandbox, name):
    (link,) = json.loads(sandbox.run("ip", "-j", "address", "show", name))
    found = [a for a in link["addr_info"] if a["scope"] == "global" and not a.get("dynamic")]
    return [f"{a['local']}/{a['prefixlen']}" for a in found]


def way_to(sandbox, address):
    (route,) = json.loads(sandbox.run("ip", "-j", "route", "get", address))
    return route["dev"], route.get("gateway")


def test_short_form_has_the_names_and_order_of_multus(pods):
    pods.install(LAN, BARE)
    sandbox = pods.run("bare, infra/other@side ,lan, x/other")
    pools = {row["PodIfName"]: row["LogicalPool"] for row in pods.node.rows()}
    assert pools == {"net1": "bare", "side": "lan", "net3": "lan", "net4": "bare"}
    assert addresses(sandbox, "side") != addresses(sandbox, "net3")
    assert not addresses(sandbox, "net1") and reaches(sandbox, ROUTER[0])


def test_address_and_mac_of_an_entry(pods, world):
    """The address is outside of the range, and has the network's routes all the same."""
    pods.install(LAN, BARE)
    since = pods.node.mark()
    sandbox = pods.run([{"name": "lan", "ips": ["192.0.2.77"], "mac": MAC, "cni-args": None}])
    assert [call.resource for call in pods.cluster.calls(ACCOUNT, since)].count("pods") == 1
    assert (addresses(sandbox, "net1"), sandbox.links()["net1"]["address"]) == (
        ["192.0.2.77/24"],
        MAC,
    )
    assert way_to(sandbox, OUTSIDE[0]) == ("net1", ROUTER[0]) and reaches(world.host, "192.0.2.77")

    changed = {k: v for k, v in LAN.items() if k != "definitions"}
    pods.played.configure(
        changed | {"routes": [{"destination": "203.0.113.0/24"}]}, {"name": "bare"}
    )
    pods.played.wait(lambda: way_to(sandbox, "203.0.113.1") == ("net1", ROUTER[0]))
    assert addresses(sandbox, "net1") == ["192.0.2.77/24"]
    assert not any(row.get("Problems") for row in pods.node.rows())


@pytest.mark.parametrize("entry", [{"name": "lan"}, {"name": "bare", "ips": ["192.0.2.78/24"]}])
def test_default_route_stays_when_the_network_changes(pods, entry):
    pods.install(LAN, BARE)
    sandbox = pods.run([entry | {"default-route": [HOST[0]]}])
    assert way_to(sandbox, "203.0.113.1") == ("net1", HOST[0])
    if entry["name"] == "lan":
        assert way_to(sandbox, OUTSIDE[0]) == ("net1", ROUTER[0])

    routes = {"routes": [{"destination": "198.18.0.0/24", "gateway": ROUTER[0]}]}
    lan = {k: v for k, v in LAN.items() if k != "definitions"}
    pods.played.configure(lan | routes, {"name": "bare", "parameters": routes})
    pods.played.wait(lambda: way_to(sandbox, "198.18.0.1") == ("net1", ROUTER[0]))
    assert way_to(sandbox, "203.0.113.1") == ("net1", HOST[0])


def test_later_entry_has_the_default_route(pods):
    """Each CNI plugin puts its default route first, and Multus then applies default-route."""
    preferred = {"interface": {"defaultRoute": "Preferred"}}
    networks = [
        {"name": name, "definitions": [name], "parameters": preferred | {"routes": [route]}}
        for name, route in zip(
            "ab",
            ({"destination": "default", "gateway": f"10.6.{n}.1"} for n in (1, 2)),
            strict=True,
        )
    ]
    pods.install(LAN, *networks)
    a, b = ({"name": name, "interface": name} for name in "ab")
    for host, entries, first in [
        (2, [a, b], "b"),
        (3, [b, a], "a"),
        (4, [a | {"default-route": ["10.6.1.1"]}, b], "a"),
    ]:
        ips = {"a": [f"10.6.1.{host}/24"], "b": [f"10.6.2.{host}/24"]}
        sandbox = pods.run([entry | {"ips": ips[entry["name"]]} for entry in entries])
        assert way_to(sandbox, "203.0.113.1")[0] == first, entries

    # A link that was down has lost its routes, and they come back in any order.
    for order in "ba", "ab":
        for name in order:
            sandbox.ip(f"link set dev {name} down")
        for name in order:
            sandbox.ip(f"link set dev {name} up")
            shown = functools.partial(sandbox.ip, f"route show default dev {name}")
            wait_for(shown, 10, f"the default route of {name}")
        assert way_to(sandbox, "203.0.113.1")[0] == "a", order


def test_key_that_multus_ignores_is_only_a_warning(pods):
    pods.install(LAN)
    assert reaches(pods.run([{"name": "lan", "gateway": [ROUTER[0]]}]), ROUTER[0])
    path = f"/api/v1/namespaces/{pods.node.namespace}/events"
    wait_for(lambda: 'gateway\\" is ignored' in json.dumps(pods.cluster.get(path)), 10, "the Event")


def test_network_replaces_the_resource_of_a_device_plugin(pods):
    def containers(count):
        amounts = {"example.com/vf": count, "cpu": "1m"}
        asking = {"name": "dpdk", "image": "none", "resources": {"limits": amounts}}
        return [{"name": "proxy", "image": "none"}, asking]

    pods.install(LAN | {"replacesResource": "example.com/vf"})
    assert "net2" in pods.run("lan, lan", containers=containers("2")).links()
    proxy, dpdk = pods.admit("lan", dry=True, containers=containers("1"))["spec"]["containers"]
    wanted = {"cpu": "1m", "networkdriver.cilium.io/lan.multus": "1"}
    assert (proxy["resources"], dpdk["resources"]) == ({}, {"limits": wanted, "requests": wanted})
    greedy = pods.admit("lan", dry=True, containers=containers("2"))["spec"]["containers"][1]
    assert greedy["resources"]["limits"]["example.com/vf"] == "2"


def test_other_required_plugins_stay(pods):
    pods.install(LAN)
    for own, wanted in [
        ("[a, b]", '["networkdriver.cilium.io", a, b]'),
        (PLUGINS, PLUGINS),
        ("- a", "- a"),
    ]:
        pod = pods.admit("lan", dry=True, annotations={REQUIRED: own})
        assert pod["metadata"]["annotations"][REQUIRED] == wanted
        preferred = dict.fromkeys((f"{REQUIRED}/pod", f"{REQUIRED}/container.main"), own)
        found = pods.admit("lan", dry=True, annotations=preferred)["metadata"]["annotations"]
        assert [found[key] for key in (*preferred, REQUIRED)] == [wanted, wanted, PLUGINS]


def test_default_network_can_be_refused(pods):
    def admit():
        return pods.admit(None, dry=True, annotations={"v1.multus-cni.io/default-network": "lan"})

    pods.install(LAN, refuseDefaultNetwork=True)
    if pods.beside:
        assert "spec" in admit()
    else:
        wait_for(lambda: "only Multus serves" in admit().get("message", ""), 30, "the refusal")


def test_pod_with_a_node_name(pods):
    """It starts on a cordoned node, as it would without the policy, and keeps its own affinity."""
    pods.install(LAN, wait=10)  # a cordoned node gets an address only when a pod needs one
    name, path = pods.node.node, f"/api/v1/nodes/{pods.node.node}"
    pods.cluster.ok("PATCH", path, {"spec": {"unschedulable": True}}, content_type=MERGE_PATCH)
    assert "net1" in pods.run("lan", nodeName=name).links()

    term = {"matchExpressions": [{"key": "none", "operator": "DoesNotExist"}]}
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term] * 2}}
    own = {
        "affinity": {"nodeAffinity": required},
        "tolerations": [{"key": "a", "operator": "Exists"}],
    }
    spec = pods.admit("lan", dry=True, nodeName=name, **own)["spec"]
    of_node = {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]}
    (selector,) = spec["affinity"]["nodeAffinity"].values()
    assert selector["nodeSelectorTerms"] == [term | of_node] * 2
    assert own["tolerations"][0] in spec["tolerations"] and "nodeName" not in spec


def test_what_cannot_be_served_stops_the_pod(pods):
    routes = {"routes": [{"destination": "default", "gateway": ROUTER[0]}]}
    pods.install(LAN, BARE, {"name": "routed", "definitions": ["routed"], "parameters": routes})
    for text, cause in [
        ("lan, lam", f'names "{pods.node.namespace}/lam", which no network'),
        ("other", "/other"),
        ('{"name"', "names no network"),
        (",".join(["lan"] * 33), "more than 32 networks"),
        ("lan@" + "x" * 9000, "longer than 8192 bytes"),
        ([{"name": "lan", "portMappings": [{"hostPort": 80}]}], '"portMappings" is not supported'),
        ([{"name": "bare", "ips": ["10.0.0.1"]}], "needs a length, as in 10.0.0.1/24"),
        ([{"name": "lan", "mac": "ff:ff:ff:ff:ff:ff"}], "hardwareAddr"),
        ('[{"name": "lan", "name": "bare"}]', "/bare) has no device"),
        ('[{"name": "lan"}, {"name": "lan"', "broken at line 1"),
        ("lan,", "has no name"),
        ([{"name": "lan", "default-route": ["10.9.0.1"]}], '"10.9.0.1" is in no subnet'),
        ([{"name": "lan", "default-route": [ROUTER[0]]}] * 2, "only one gateway"),
        ("routed", 'network routed gives no addresses: add "ips"'),
        ("lan@a, lan@a", 'have the name "a"'),
    ]:
        said = pods.refusal(text)
        assert cause in said or said == OF_MULTUS, text
    assert pods.node.rows() == []
    for text in "[]", " ":
        assert "limits" not in pods.admit(text)["spec"]["containers"][0]["resources"]
    assert "spec" in pods.admit("lam", hostNetwork=True)


def test_limits_for_tenants_apply(pods):
    limit = {
        "namespaces": [pods.node.namespace],
        "subnets": ["192.0.2.64/28"],
        "addressPools": ["lan"],
    }
    pods.install(LAN | {"limits": [limit]})
    assert "192.0.2.9/24 is not allowed" in pods.refusal([{"name": "lan", "ips": ["192.0.2.9"]}])
    assert "hardwareAddr: setting it" in pods.refusal([{"name": "lan", "mac": MAC}])
    sandbox = pods.run([{"name": "lan", "ips": ["192.0.2.70"]}])
    assert addresses(sandbox, "net1") == ["192.0.2.70/24"]
    assert "net1" in pods.run("lan").links()
    assert not any("limit" in note for note in pods.node.status().get("notes", ()))


def sidecar_policy():
    """Puts a container first, as Linkerd does. Its name sorts after those of the chart."""
    proxy = '{"name": "proxy", "image": "localhost/none"}'
    patch = f'[JSONPatch{{op: "add", path: "/spec/containers/0", value: {proxy}}}]'
    rule = {
        "apiGroups": [""],
        "apiVersions": ["v1"],
        "operations": ["CREATE"],
        "resources": ["pods"],
    }
    spec = {"matchConstraints": {"resourceRules": [rule]}, "reinvocationPolicy": "Never"}
    spec["mutations"] = [{"patchType": "JSONPatch", "jsonPatch": {"expression": patch}}]
    common = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "sidecar"}}
    return [
        common | {"kind": "MutatingAdmissionPolicy", "spec": spec},
        common | {"kind": "MutatingAdmissionPolicyBinding", "spec": {"policyName": "sidecar"}},
    ]


def test_pod_with_a_sidecar_has_its_network_once_and_keeps_the_annotation(pods):
    def change(annotations):
        """Returns the pod's annotations, or None after a refusal."""
        path = f"/api/v1/namespaces/{pods.node.namespace}/pods/{pods.last['metadata']['name']}"
        patch = {"metadata": {"annotations": annotations}}
        code, pod = pods.cluster.api("PATCH", f"{path}?dryRun=All", patch, content_type=MERGE_PATCH)
        assert code == 200 or "create the pod again" in pod["message"], pod
        return pod["metadata"]["annotations"] if code == 200 else None

    pods.install(LAN)
    pods.installed += sidecar_policy()
    pods.cluster.apply(*sidecar_policy())
    wait_for(lambda: len(pods.admit("lan", dry=True)["spec"]["containers"]) == 2, 30, "the sidecar")
    pods.run("lan")
    assert len(pods.node.rows()) == 1

    own = {TAKEN if pods.beside else KEY: "lan", REQUIRED: PLUGINS}
    wait_for(lambda: not change({KEY: "lan, lan"}), 30, "the refusal")
    assert not change(dict.fromkeys(own)) and not change({TAKEN: "lan@x"})
    assert change({KEY: "lan", "other": "x"}) == own | {"other": "x"}


@pytest.mark.parametrize("pods", [True], indirect=True, ids=["beside Multus"])
def test_beside_multus_each_pod_has_one_owner(pods):
    pods.install(LAN, schedulers=["default-scheduler"])
    other = pods.admit("lan", schedulerName="volcano")
    assert other["metadata"]["annotations"] == {KEY: "lan"} and not has_limits(other)
    assert "side" in pods.run("lan@side").links()
    assert pods.last["metadata"]["annotations"] == {TAKEN: "lan@side", REQUIRED: PLUGINS}
    for text in "ovs", "lan, ovs":
        pod = pods.admit(text, nodeName=pods.node.node)
        assert pod["metadata"]["annotations"] == {KEY: text} and pod["spec"]["nodeName"]
        assert not pod["spec"]["containers"][0]["resources"]


def test_pod_that_multus_has_attached_too_does_not_start(pods, world):
    pods.install(LAN)
    pod, sandbox = pods.admit("lan"), world.pod()
    pods.prepare(pod)
    sandbox.ip("link add net1 type veth")
    with pytest.raises(mprpc.Error, match=r'"net1" already exists.*Delete the pod.*besideMultus'):
        pods.attach(pod, sandbox)


@pytest.mark.parametrize(
    "networks, cause",
    [
        ([LAN, BARE | {"definitions": ["lan"]}], "lan and bare both list the definition lan"),
        ([LAN, BARE | {"definitions": ["x/lan"]}], "lists lan for all namespaces"),
        ([{"name": "lan"}], "no network has definitions"),
        ([LAN | {"definitions": ['a"b']}], "must be NAMESPACE/NAME"),
    ],
)
def test_chart_refuses(networks, cause):
    assert cause in chart(*networks).stderr


# --- the policy and the node read the same

NAMES = [
    ("", "lan"),
    ("", "bare"),
    ("infra", "lan"),
    ("infra", "other"),
    ("x", "other"),
    ("", "no"),
]
NETWORK_OF = {name: network["name"] for network in (LAN, BARE) for name in network["definitions"]}


def random_member(rng, key, value):
    def spelt(text):
        escaped = "".join(f"\\u{ord(c):04x}" if rng.random() < 0.02 else c for c in text)
        return f'"{escaped}"'

    key = rng.choice([key] * 6 + [key.upper(), key.title()])
    return f"{spelt(key)}{rng.choice([':', ' : ', ':' + chr(10)])}{spelt(value)}"


def random_object(rng):
    namespace, name = rng.choices(NAMES, [6, 6, 4, 4, 2, 1])[0]
    members = [("name", name), *[("namespace", namespace)] * bool(namespace)]
    extras = [
        ("name", "bare"),
        ("namespace", "infra"),
        ("interface", rng.choice(["a}", "{b", "c"])),
    ]
    members += [extra for extra in extras if rng.random() < 0.1]
    texts = [random_member(rng, *member) for member in members]
    texts += ['"cni-args": {"name": "bare"}'] * (rng.random() < 0.05)
    rng.shuffle(texts)
    return f"{{{', '.join(texts)}}}"


def random_text(rng):
    count = rng.randint(1, 3)
    if rng.random() < 0.7:
        return f"[{','.join(random_object(rng) for _ in range(count))}]"
    forms = ["{0}/{1}", " {0} / {1} ", "{0}/{1}@e{2}", "{0}/{1}@", "{0}/{1}/lan", "{0}/{1}@x/lan"]
    entries = (
        rng.choices(forms, [8, 4, 4, 2, 1, 1])[0].format(*rng.choice(NAMES[:5]), n)
        for n in range(count)
    )
    return ",".join(entry.removeprefix("/") for entry in entries)


def as_multus_reads(text, own_namespace):
    """Returns the network of each interface. In Go the last member counts, in any case."""
    if text.startswith("["):
        entries = json.loads(text, object_pairs_hook=lambda pairs: {k.lower(): v for k, v in pairs})
    else:
        entries = []
        for entry in text.split(","):
            namespace, _, rest = entry.rpartition("/")
            name, _, interface = rest.partition("@")
            entries.append(
                {"namespace": namespace.strip(), "name": name.strip(), "interface": interface}
            )
    return {
        entry.get("interface") or f"net{n}": NETWORK_OF.get(
            f"{entry.get('namespace') or own_namespace}/{entry['name']}",
            NETWORK_OF.get(entry["name"]),
        )
        for n, entry in enumerate(entries, 1)
    }


def test_pod_has_what_multus_would_read_or_is_refused(pods):
    rng, node = random.Random(int(os.environ.get("NETCLAIM_SEED", "1"))), pods.node
    pods.install(LAN, BARE)
    outcomes = []
    for text in (random_text(rng) for _ in range(50)):
        pod = pods.admit(text)
        outcomes.append("refused by the policy")
        if not has_limits(pod):
            continue
        outcomes[-1] = "refused by the node"
        with contextlib.suppress(mprpc.Error):
            claim = pods.prepare(pod)
            found = {row["Config"]["podIfName"]: row["LogicalPool"] for row in node.rows()}
            assert found == as_multus_reads(text, node.namespace), text
            node.hook.call("claim.unprepare", node.ref(claim))
            outcomes[-1] = "started"
        assert node.rows() == []
        pods.cluster.delete_pod(node.namespace, pod["metadata"]["name"])
    assert len(set(outcomes)) == 3 and outcomes.count("started") >= 15, outcomes


def test_limits_and_templates_require_nrihookd(cluster):
    if cluster.minor < 36:
        pytest.skip("MutatingAdmissionPolicy is stable from Kubernetes 1.36")
    namespace = cluster.make_namespace()
    values = {"networks": [{"name": "lan"}], "templateNamespaces": [namespace]}
    command = helm_path("helm4"), "template", "netclaim", ROOT / "k8s", API
    command += "--values=-", "--show-only=templates/limits.yaml"
    text = subprocess.check_output(command, input=json.dumps(values), text=True)
    policy = [found for found in yaml.safe_load_all(text) if found]

    def required(limit="example.com/vf", template="other"):
        container = {"name": "main", "image": "none", "resources": {"limits": {limit: "1"}}}
        claims = [{"name": "link", "resourceClaimTemplateName": template}]
        pod = {"metadata": {"name": "web"}}
        pod["spec"] = {"containers": [container], "resourceClaims": claims}
        made = cluster.ok("POST", f"/api/v1/namespaces/{namespace}/pods?dryRun=All", pod)
        return made["metadata"].get("annotations", {}).get(REQUIRED)

    cluster.apply(*policy)
    try:
        wait_for(lambda: required(template="lan") == PLUGINS, 30, "the policy")
        assert required(limit="networkdriver.cilium.io/lan") == PLUGINS
        assert required() is None
    finally:
        delete_all(cluster, policy)
        wait_for(lambda: required(template="lan") is None, 30, "the end of the policy")
