# SPDX-License-Identifier: Apache-2.0
"""k8s/ without a cluster: the forms of configuration against what statd itself accepts and understands,
and whether the manifests fit together. tests/cluster has the same cases with real servers."""
import json
import re
import subprocess

import pytest
import yaml

from crd_form import Form, Refused, nodes
from manifest_cases import (CASES, CHANGES, CLUSTER_CONFIGS, DEFAULTED, DRIVER, NODE_CONFIGS, PUBLISHED,
                            PUBLISHED_CLAIMS, cluster_config, definition, documents, node_config)
from procs import BUILD, ROOT
from statd_reads import refusal, understood

MANIFESTS = sorted(str(path.relative_to(ROOT / "k8s")) for path in (ROOT / "k8s").rglob("*.yaml")
                   if path.parent.name != "templates" and path.name not in ("kustomization.yaml", "Chart.yaml", "values.yaml"))
EXAMPLES = [path for path in MANIFESTS if path.startswith("examples/")]
# of Cilium's form alone; see the definitions
NOT_OURS = {"eswitchSriov"}


def form(plural):
    return Form(definition(plural))


def of_kind(objects, kind):
    return [found for found in objects if found["kind"] == kind]


class StrictLoader(yaml.SafeLoader):
    """Refuses a key that stands twice."""

    def construct_mapping(self, node, deep=False):
        keys = [key.value for key, _ in node.value]
        assert len(keys) == len(set(keys)), f"twice at {node.start_mark}: {keys}"
        return super().construct_mapping(node, deep)


@pytest.mark.parametrize("path", MANIFESTS)
def test_parses(path):
    objects = list(yaml.load_all((ROOT / "k8s" / path).read_text(), StrictLoader))
    assert objects
    for found in objects:
        assert found["apiVersion"] and found["kind"] and found["metadata"]["name"]
    assert path in (ROOT / "k8s/README.md").read_text() or path in EXAMPLES


# --- the forms


@pytest.mark.parametrize("plural,short", [(NODE_CONFIGS, "ndnc"), (CLUSTER_CONFIGS, "ndcc")])
def test_definition(plural, short):
    found = definition(plural)
    names = found["spec"]["names"]
    assert found["metadata"]["name"] == f"{plural}.cilium.io"
    assert found["spec"]["group"] == "cilium.io" and found["spec"]["scope"] == "Cluster"
    assert names["plural"] == plural and names["singular"] == names["kind"].lower() == plural[:-1]
    assert names["listKind"] == names["kind"] + "List"
    assert names["shortNames"] == [short] and names["categories"] == ["cilium"]
    [version] = found["spec"]["versions"]
    assert version["name"] == "v2alpha1" and version["served"] and version["storage"]
    assert version["subresources"] == {"status": {}}
    age = version["additionalPrinterColumns"][-1]
    assert age == {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}


@pytest.mark.parametrize("plural", (NODE_CONFIGS, CLUSTER_CONFIGS))
def test_every_field_is_described(plural):
    for path, node in nodes(form(plural).schema):
        if path.endswith("[]"):
            continue  # the list says what is in it
        if path == ".metadata":
            assert node == {"type": "object"}  # the server allows no word about it
            continue
        assert re.fullmatch(r"[A-Za-z].*[.]", node["description"], re.DOTALL), path


def spec_of(plural):
    spec = form(plural).schema["properties"]["spec"]
    return spec["properties"]["spec"] if plural == CLUSTER_CONFIGS else spec


def test_generated_files_are_current(builddir, tmp_path):
    subprocess.run([ROOT / "scripts/manifests.py", builddir / "statctl", tmp_path], check=True)
    written = sorted(str(path.relative_to(tmp_path)) for path in tmp_path.rglob("*.yaml"))
    assert written == [path for path in MANIFESTS if path.startswith("crds/") or path == "parameters.yaml"]
    stale = [path for path in (*written, "values.schema.json", "kubectl-netclaim") if (ROOT / "k8s" / path).read_text() != (tmp_path / path).read_text()]
    assert not stale, "run: make manifests"


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_server_and_statd(procs, rundir, builddir, case):
    """Each says of it what the case has, and where both accept they understand the same: a default that
    the server fills in is the one that statd would have taken."""
    given = node_config(case.spec)
    try:
        stored = form(NODE_CONFIGS).store(given)
        assert case.server is None, stored
    except Refused as e:
        assert case.server is not None and f".{case.server}: " in f"{e}"
        stored = None
    of_text = of_stored = None
    if case.of_text:
        assert case.of_text in refusal(builddir, rundir / "text", given)
    else:
        of_text = understood(procs, rundir / "text", given)
    if case.stored:
        assert case.stored in refusal(builddir, rundir / "stored", stored)
    elif stored:
        of_stored = understood(procs, rundir / "stored", stored)
    if of_text and of_stored:
        assert of_text == of_stored


@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_of_a_group(case):
    """The form for a group of nodes says the same of its spec."""
    try:
        stored = form(CLUSTER_CONFIGS).store(cluster_config(case.spec))
    except Refused as e:
        assert case.server is not None and f".spec.{case.server}: " in f"{e}"
        return
    assert case.server is None
    assert stored["spec"]["spec"] == form(NODE_CONFIGS).store(node_config(case.spec))["spec"]


def test_defaults():
    given, stored = DEFAULTED
    assert form(NODE_CONFIGS).store(node_config(given))["spec"] == stored


@pytest.mark.parametrize("name,before,after,complaint", CHANGES, ids=[change[0] for change in CHANGES])
@pytest.mark.parametrize("wrap,plural", [(node_config, NODE_CONFIGS), (cluster_config, CLUSTER_CONFIGS)],
                         ids=("node", "cluster"))
def test_change(wrap, plural, name, before, after, complaint):
    stored = form(plural).store(wrap(before))
    try:
        form(plural).store(wrap(after), stored)
        assert complaint is None
    except Refused as e:
        assert complaint is not None and f"vfCount: {complaint}" in f"{e}"


@pytest.mark.parametrize("name", PUBLISHED)
def test_published(procs, rundir, name):
    """What is written for Cilium's driver is stored as it is, all of it, and statd understands the same."""
    given = PUBLISHED[name]
    cluster = given["kind"] == "CiliumNetworkDriverClusterConfig"
    stored = form(CLUSTER_CONFIGS if cluster else NODE_CONFIGS).store(given)

    def is_within(part, whole):
        if isinstance(part, dict):
            return all(key in whole and is_within(value, whole[key]) for key, value in part.items())
        if isinstance(part, list):
            return len(part) == len(whole) and all(map(is_within, part, whole))
        return part == whole
    assert is_within(given, stored)
    if cluster:
        given, stored = node_config(given["spec"]["spec"]), node_config(stored["spec"]["spec"])
    assert understood(procs, rundir / "given", given) == understood(procs, rundir / "stored", stored)


# --- the account


def account():
    """(namespace, name) of the ServiceAccount."""
    [found] = of_kind(documents("rbac.yaml"), "ServiceAccount")
    return found["metadata"]["namespace"], found["metadata"]["name"]


def test_rights():
    """Exactly these calls, and each rule has its reason."""
    allowed = {
        ("cilium.io", NODE_CONFIGS): {"list", "watch"},
        ("cilium.io", f"{NODE_CONFIGS}/status"): {"patch"},
        ("resource.k8s.io", "resourceclaims"): {"get"},
        ("resource.k8s.io", "resourceclaims/status"): {"patch", "update"},
        ("resource.k8s.io", "resourceclaims/driver", DRIVER): {"associated-node:patch", "associated-node:update"},
        ("resource.k8s.io", "resourceslices"): {"list", "watch", "create", "update", "delete"},
        ("networking.k8s.io", "servicecidrs"): {"list", "watch"},
        ("", "nodes"): {"get"},
        ("", "namespaces", "kube-system"): {"get"},
        ("", "pods"): {"impersonate-on:associated-node:list"},
        ("authentication.k8s.io", "nodes"): {"impersonate:associated-node"},
        ("events.k8s.io", "events"): {"create"},
    }
    found = {}
    [role] = of_kind(documents("rbac.yaml"), "ClusterRole")
    for rule in role["rules"]:
        [group], [resource] = rule.pop("apiGroups"), rule.pop("resources")
        key = (group, resource, *rule.pop("resourceNames", ()))
        assert key not in found
        found[key] = set(rule.pop("verbs"))
        assert not rule
    assert found == allowed
    text = (ROOT / "k8s/rbac.yaml").read_text()
    assert len(re.findall(r"^  #.*\n  - apiGroups:", text, re.MULTILINE)) == len(role["rules"])


def test_account_has_the_rights():
    namespace, name = account()
    objects = documents("rbac.yaml")
    [role] = of_kind(objects, "ClusterRole")
    [binding] = of_kind(objects, "ClusterRoleBinding")
    assert len(objects) == 3
    assert binding["roleRef"] == {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole",
                                  "name": role["metadata"]["name"]}
    assert binding["subjects"] == [{"kind": "ServiceAccount", "name": name, "namespace": namespace}]


def test_policies_concern_the_account():
    objects = of_the_account(documents("admission.yaml"))
    policies = of_kind(objects, "ValidatingAdmissionPolicy")
    concerned = set()
    for policy in policies:
        spec = policy["spec"]
        [binding] = [found for found in of_kind(objects, "ValidatingAdmissionPolicyBinding")
                     if found["spec"]["policyName"] == policy["metadata"]["name"]]
        assert binding["spec"] == {"policyName": policy["metadata"]["name"], "validationActions": ["Deny"]}
        assert spec["failurePolicy"] == "Fail" and spec["matchConstraints"]["matchPolicy"] == "Equivalent"
        [condition] = spec["matchConditions"]
        assert condition["expression"] == \
            f'request.userInfo.username == "system:serviceaccount:{":".join(account())}"'
        variables = {variable["name"]: variable["expression"] for variable in spec["variables"]}
        assert variables.get("drivers", f'["{DRIVER}"]') == f'["{DRIVER}"]'
        assert all("message" in validation or "messageExpression" in validation for validation in spec["validations"])
        for rule in spec["matchConstraints"]["resourceRules"]:
            concerned |= {(resource, operation) for resource in rule["resources"] for operation in rule["operations"]}
    assert len(objects) == 2 * len(policies)
    assert concerned == {("resourceslices", "CREATE"), ("resourceslices", "UPDATE"), ("resourceslices", "DELETE"),
                         ("resourceclaims/status", "UPDATE"), (f"{NODE_CONFIGS}/status", "UPDATE")}


def test_policy_of_one_pod():
    """It concerns everybody, and the same drivers as the others."""
    policy, binding = documents("one-pod.yaml")
    spec = policy["spec"]
    assert binding["spec"] == {"policyName": policy["metadata"]["name"], "validationActions": ["Deny"]}
    assert spec["failurePolicy"] == "Fail" and spec["matchConstraints"]["matchPolicy"] == "Equivalent"
    assert "userInfo" not in str(spec)
    variables = {variable["name"]: variable["expression"] for variable in spec["variables"]}
    assert variables["drivers"] == f'["{DRIVER}"]'
    [rule] = spec["matchConstraints"]["resourceRules"]
    assert rule["resources"] == ["resourceclaims/status"] and rule["operations"] == ["UPDATE"]


def test_policy_of_parameters():
    """It concerns the same drivers as the others."""
    policy, binding = documents("parameters.yaml")
    assert binding["spec"] == {"policyName": policy["metadata"]["name"], "validationActions": ["Deny"]}
    variables = {variable["name"]: variable["expression"] for variable in policy["spec"]["variables"]}
    assert variables["drivers"] == f'["{DRIVER}"]'


def of_the_account(objects):
    return [found for found in objects if found["metadata"]["name"] != "netclaim-node-name"]


def test_namespace_can_be_changed():
    """As docs/installation.md describes it."""
    files = ("rbac.yaml", "admission.yaml", "daemonset.yaml")
    text = "".join((ROOT / "k8s" / path).read_text() + "\n---\n" for path in files)
    command = re.search(rf"sed -i 's/(\S+)/NAMESPACE/' {' '.join(f'k8s/{path}' for path in files)}",
                        (ROOT / "docs/installation.md").read_text())
    assert command[1] == account()[0]
    changed = re.sub(command[1], "other", text)
    objects = [found for found in yaml.safe_load_all(changed) if found]
    assert of_kind(objects, "ServiceAccount")[0]["metadata"]["namespace"] == "other"
    assert of_kind(objects, "ClusterRoleBinding")[0]["subjects"][0]["namespace"] == "other"
    assert of_kind(objects, "DaemonSet")[0]["metadata"]["namespace"] == "other"
    assert changed.count("system:serviceaccount:other:") == len(of_kind(of_the_account(objects), "ValidatingAdmissionPolicy"))
    # sed without g changes the first of a line
    assert all(line.count(command[1]) < 2 for line in text.splitlines())


# --- the daemons

# that a process needs to change to its user and group, and to give up capabilities for good
TO_DROP = {"SETUID", "SETGID", "SETPCAP"}
STATE_DIRECTORY = {"CHOWN", "DAC_OVERRIDE", "FOWNER"}


def test_kustomization_has_all():
    resources = yaml.safe_load((ROOT / "k8s/kustomization.yaml").read_text())["resources"]
    optional = (*EXAMPLES, "ipam-cni.yaml", "ipam-dhcp.yaml", "all-pods.yaml", "parameters.yaml", "monitoring/alerts.yaml", "monitoring/podmonitor.yaml",
                "openshift.yaml", "operator/operator.yaml", "names/names.yaml", "network-status/network-status.yaml", "lan/peers.yaml", "lan/network.yaml",
                "priority-quota.yaml", "rails/trainer.yaml", "operator/multus-pods.yaml", "token-renewal.yaml", "network-readers.yaml")
    assert sorted(resources) == [path for path in MANIFESTS if path not in optional]


def test_openshift_admits_the_pods_and_nothing_more():
    [constraints] = documents("openshift.yaml")
    [manifest] = documents("daemonset.yaml")
    spec = manifest["spec"]["template"]["spec"]
    namespace, name = account()
    assert constraints["users"] == [f"system:serviceaccount:{namespace}:{name}"]
    contexts = [container["securityContext"] for container in spec["containers"]]
    assert set(constraints["allowedCapabilities"]) == {name for found in contexts for name in found["capabilities"]["add"]}
    assert set(constraints["volumes"]) == {kind for volume in spec["volumes"] for kind in volume if kind != "name"}
    names = {"RuntimeDefault": "runtime/default", "Unconfined": "unconfined"}
    assert set(constraints["seccompProfiles"]) == {
        names[found["seccompProfile"]["type"]] for found in (spec["securityContext"], *contexts) if "seccompProfile" in found}
    assert constraints["readOnlyRootFilesystem"] and all(found["readOnlyRootFilesystem"] for found in contexts)
    assert not constraints["allowPrivilegeEscalation"] and not any(found["allowPrivilegeEscalation"] for found in contexts)
    allowed = {key for key, value in constraints.items() if key.startswith("allow") and value is True}
    assert allowed == {"allowHostDirVolumePlugin"} | ({"allowHostNetwork"} if spec.get("hostNetwork") else set())


def test_containers():
    """One for each daemon, with the capabilities that it keeps and those that it needs to start."""
    containers = {found["name"]: found for name in ("daemonset.yaml", "ipam-cni.yaml", "ipam-dhcp.yaml")
                  for found in documents(name)[0]["spec"]["template"]["spec"]["containers"]}
    assert containers.keys() == {path.parent.name for path in ROOT.glob("*/main.c")} - {"statctl", "netclaim-run", "operatord"} | {"netnsd-dhcp"}
    version = (ROOT / "VERSION").read_text().strip()
    for name, container in containers.items():
        program = "netnsd" if name == "netnsd-dhcp" else name
        assert container["command"] == [program] and container["image"] == f"localhost/netclaim:{version}"
        caps = "dhcp_caps" if name == "netnsd-dhcp" else "int caps"
        table = re.search(rf"{caps}\[\] = \{{(.*?)\}}", (ROOT / program / "sandbox.c").read_text())
        kept = set(re.findall(r"CAP_(\w+)", table[1])) if table else set()
        security = container["securityContext"]
        assert security["capabilities"]["drop"] == ["ALL"] and "privileged" not in security
        added = set(security["capabilities"]["add"])
        assert added - TO_DROP == kept | (STATE_DIRECTORY if name == "statd" else set())
        assert security["readOnlyRootFilesystem"] and not security["allowPrivilegeEscalation"]
    chart = yaml.safe_load((ROOT / "k8s/Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == version


def test_operator():
    """It may do what it does and nothing else, and starts without any privilege."""
    objects = documents("operator/operator.yaml")
    rights = {(role["metadata"].get("namespace"), resource, *rule.get("resourceNames", ())): set(rule["verbs"])
              for role in of_kind(objects, "ClusterRole") + of_kind(objects, "Role")
              for rule in role["rules"] for resource in rule["resources"]}
    assert rights == {
        (None, "ciliumnodes"): {"list", "watch"}, (None, "nodes"): {"list", "watch"}, (None, "services"): {"list", "watch"},
        (None, CLUSTER_CONFIGS): {"list", "watch"}, (None, f"{CLUSTER_CONFIGS}/status"): {"patch"},
        (None, NODE_CONFIGS): {"list", "watch", "create", "patch", "delete"},
        (None, "networks"): {"list", "watch", "patch"}, (None, "networks/status"): {"patch"},
        (None, "deviceclasses"): {"list", "watch", "create", "patch", "delete"},
        ("kube-system", "leases"): {"create"}, ("kube-system", "leases", "netclaim-operator"): {"get", "update"},
        ("kube-system", "configmaps", "netclaim-addresses"): {"list", "watch", "create", "patch"},
        ("kube-system", "configmaps", *(f"netclaim-addresses-{i}" for i in range(128))): {"get", "create", "patch"},
        ("default", "endpointslices", "kubernetes"): {"list", "watch"},
        ("default", "events"): {"create"}}
    [deployment] = of_kind(objects, "Deployment")
    pod = deployment["spec"]["template"]["spec"]
    [container] = pod["containers"]
    assert container["image"] == f"localhost/netclaim:{(ROOT / 'VERSION').read_text().strip()}"
    assert deployment["spec"]["replicas"] == 2 and pod["securityContext"]["runAsNonRoot"]
    assert container["securityContext"] == {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True,
                                            "capabilities": {"drop": ["ALL"]}}


def test_names():
    """The same of operatord --names, whose pod differs from the operator's only in its name, options and memory."""
    objects = documents("names/names.yaml")
    rights = {(role["metadata"].get("namespace"), resource, *rule.get("resourceNames", ())): set(rule["verbs"])
              for role in of_kind(objects, "ClusterRole") + of_kind(objects, "Role")
              for rule in role["rules"] for resource in rule["resources"]}
    assert rights == {
        (None, "services"): {"list", "watch"}, (None, "pods"): {"list", "watch"}, (None, "resourceclaims"): {"list", "watch"},
        (None, "endpointslices"): {"list", "watch", "create", "patch", "delete"}, (None, "events"): {"create"},
        ("kube-system", "leases"): {"create"}, ("kube-system", "leases", "netclaim-names"): {"get", "update"}}
    [ours], [theirs] = (of_kind(found, "Deployment") for found in (objects, documents("operator/operator.yaml")))
    theirs = json.loads(json.dumps(theirs).replace("netclaim-operator", "netclaim-names"))
    [container] = theirs["spec"]["template"]["spec"]["containers"]
    container["args"][:1] = ["--names", "--names-driver=networkdriver.cilium.io"]
    container["resources"]["limits"]["memory"] = "256Mi"
    assert ours == theirs


def test_network_status():
    """The same of operatord --network-status, whose pod is that of the names with other options."""
    objects = documents("network-status/network-status.yaml")
    rights = {(role["metadata"].get("namespace"), resource, *rule.get("resourceNames", ())): set(rule["verbs"])
              for role in of_kind(objects, "ClusterRole") + of_kind(objects, "Role")
              for rule in role["rules"] for resource in rule["resources"]}
    assert rights == {
        (None, "pods"): {"list", "watch"}, (None, "resourceclaims"): {"list", "watch"}, (None, "pods/status"): {"patch"},
        ("kube-system", "leases"): {"create"}, ("kube-system", "leases", "netclaim-network-status"): {"get", "update"}}
    [ours], [theirs] = (of_kind(found, "Deployment") for found in (objects, documents("names/names.yaml")))
    assert ours == json.loads(json.dumps(theirs).replace("m-names", "m-network-status").replace("--names", "--network-status"))


# --- the examples


def device_parameters():
    schema = json.loads(subprocess.check_output([BUILD / "statctl", "schema"]))
    return set(schema["definitions"]["parameters"]["properties"])


@pytest.mark.parametrize("path", EXAMPLES)
def test_example_is_a_configuration(procs, rundir, path):
    for given in documents(path):
        if given["kind"] == "CiliumNetworkDriverClusterConfig":
            given = node_config(form(CLUSTER_CONFIGS).store(given)["spec"]["spec"])
        elif given["kind"] != "CiliumNetworkDriverNodeConfig":
            continue
        given["metadata"]["name"] = "worker-node-1"
        stored = form(NODE_CONFIGS).store(given)
        told = understood(procs, rundir / "stored", stored)
        assert told["pools"]
        assert any(told[manager] for manager in ("dummy", "sr-iov", "rxQueue", "macvlan"))


def _fit(objects):
    """One class, one template and its pods, each of which refers to the one before."""
    [device_class] = of_kind(objects, "DeviceClass")
    [template] = of_kind(objects, "ResourceClaimTemplate")
    pod, *others = of_kind(objects, "Pod")
    assert all(other["spec"] == pod["spec"] for other in others)
    devices = template["spec"]["spec"]["devices"]
    [request] = devices["requests"]
    assert request["exactly"]["deviceClassName"] == device_class["metadata"]["name"]
    for config in devices.get("config", ()):
        assert config["requests"] == [request["name"]]
        assert config["opaque"]["driver"] == DRIVER
        assert set(config["opaque"]["parameters"]) <= device_parameters()
    [claim] = pod["spec"]["resourceClaims"]
    assert claim["resourceClaimTemplateName"] == template["metadata"]["name"]
    assert [c["resources"]["claims"] for c in pod["spec"]["containers"]] == [[{"name": claim["name"]}]]
    [selector] = device_class["spec"]["selectors"]
    assert f'device.driver == "{DRIVER}"' in selector["cel"]["expression"]
    return re.search(r'\.pool == "([^"]+)"', selector["cel"]["expression"])[1]


@pytest.mark.parametrize("path", [path for path in EXAMPLES if "cluster" not in path])
def test_example_fits_together(path):
    objects = documents(path)
    [configuration] = of_kind(objects, "CiliumNetworkDriverNodeConfig")
    assert len(objects) == 3 + sum(len(of_kind(objects, kind)) for kind in ("Pod", "DaemonSet", "ConfigMap"))
    spec = configuration["spec"]
    assert [_fit(objects)] == [pool["name"] for pool in spec.get("networks") or spec["pools"]]


def test_examples_can_be_applied_together():
    """No object replaces another, and the pods have an image that exists."""
    objects = [found for path in EXAMPLES for found in documents(path)]
    names = [(found["kind"], found["metadata"]["name"]) for found in objects]
    assert sorted(names) == sorted(set(names))
    assert {container["image"] for pod in of_kind(objects, "Pod") for container in pod["spec"]["containers"]} == {"alpine", "busybox", "python:3-slim"}


def test_examples_have_every_kind_of_device():
    managers = set()
    for path in EXAMPLES:
        for found in of_kind(documents(path), "CiliumNetworkDriverNodeConfig"):
            managers |= set(found["spec"].get("deviceManagerConfigs", ()))
    assert managers == set(spec_of(NODE_CONFIGS)["properties"]["deviceManagerConfigs"]["properties"]) - NOT_OURS


def test_published_claims_use_what_there_is():
    for template in of_kind(PUBLISHED_CLAIMS, "ResourceClaimTemplate"):
        for config in template["spec"]["spec"]["devices"].get("config", ()):
            assert set(config["opaque"]["parameters"]) <= device_parameters()


def test_unit_of_draplugind_drains_like_the_daemonset():
    """The options of the administrator come later, so they win."""
    [option] = [word for word in (ROOT / "k8s/daemonset.yaml").read_text().split() if word.startswith("--drain=")]
    assert f" {option} $DRAPLUGIND_OPTIONS" in (ROOT / "systemd/netclaim-draplugind.service").read_text()
