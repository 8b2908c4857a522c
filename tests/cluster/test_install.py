# SPDX-License-Identifier: Apache-2.0
"""What an operator installs: the kustomization of k8s/ at real API servers, and the chart, which must be the same."""
import json
import re
import shutil
import subprocess

import pytest
import yaml

import clients
from controlplane import APPLY_PATCH
from manifest_cases import DRIVER, documents
from operator_netclaim import install_operator
from procs import BUILD, ROOT

K8S = ROOT / "k8s"
NAMESPACE = "kube-system"


def run(name, *arguments):
    program = clients.path_of(name)
    if not program:
        pytest.skip(f"{name} is neither installed nor built: make clustertest")
    return subprocess.run([program, *map(str, arguments)], capture_output=True, text=True, check=False, cwd=ROOT)


def objects_in(result):
    assert result.returncode == 0, result.stderr
    return [found for found in yaml.safe_load_all(result.stdout) if found]


def by_name(objects):
    found = {(given["kind"], given["metadata"]["name"]): given for given in objects}
    assert len(found) == len(objects)
    return found


def rendered(*options, chart=K8S):
    """The chart's objects, without the permission of `helm test`, which the plain manifests lack and test_wait_applied.py tests.
    Helm does not ask a server for its version here."""
    objects = by_name(objects_in(run("helm", "template", "netclaim", chart, "--namespace", NAMESPACE, "--kube-version", "1.36.0",
                                     "--include-crds", "--skip-tests", *options)))
    del objects["Role", "netclaim-test"], objects["RoleBinding", "netclaim-test"]
    return objects


@pytest.fixture(scope="module")
def kustomized():
    return by_name(objects_in(run("kustomize", "build", K8S)))


@pytest.fixture(scope="module")
def operator():
    return by_name(objects_in(run("kustomize", "build", K8S / "operator")))


@pytest.fixture(scope="module")
def names():
    return by_name(objects_in(run("kustomize", "build", K8S / "names")))


def containers(objects):
    pod = objects["DaemonSet", "netclaim"]["spec"]["template"]["spec"]
    return {container["name"]: container for container in pod["containers"]}


# --- the kustomization


def test_server_accepts_all(cluster, kustomized, operator, names):
    """It has no warning, and knows every field."""
    cluster.warnings.clear()
    for given in (*kustomized.values(), *operator.values(), *names.values()):
        path = f"{cluster._path_of(given)}/{given['metadata']['name']}"  # pylint: disable=protected-access
        stored = cluster.ok("PATCH", f"{path}?dryRun=All&fieldValidation=Strict&fieldManager=kubectl&force=true", given,
                            content_type=APPLY_PATCH)
        assert stored["kind"] == given["kind"]
    assert cluster.warnings == []


def test_server_accepts_the_pod(cluster, kustomized):
    """What the controller makes of the DaemonSet."""
    cluster.apply(K8S / "rbac.yaml")
    cluster.warnings.clear()
    template = kustomized["DaemonSet", "netclaim"]["spec"]["template"]
    pod = {"apiVersion": "v1", "kind": "Pod", "spec": template["spec"],
           "metadata": {**template["metadata"], "name": "netclaim-x", "namespace": NAMESPACE}}
    stored = cluster.ok("POST", f"/api/v1/namespaces/{NAMESPACE}/pods?dryRun=All&fieldValidation=Strict", pod)
    assert stored["spec"]["priority"] == 2000001000
    tokens = [container["name"] for container in stored["spec"]["containers"]
              if any("serviceaccount" in mount["mountPath"] for mount in container["volumeMounts"])]
    assert tokens == ["statd"]
    assert cluster.warnings == []


# --- the chart


def test_lint():
    result = run("helm", "lint", "--strict", K8S)
    assert result.returncode == 0, result.stdout + result.stderr


def test_chart_is_the_kustomization(kustomized, operator, names):
    assert rendered() == kustomized
    assert rendered("--set", "operator.enabled=true") == {**kustomized, **operator}
    assert rendered("--set", "names.enabled=true") == {**kustomized, **names}
    assert rendered("--set", "names=null") == kustomized  # as after helm upgrade --reuse-values


def test_network_status_comes_with_the_annotation():
    own = by_name(objects_in(run("kustomize", "build", K8S / "network-status")))

    def part(values):
        network = "networks[0].name=lan,networks[0].definitions={lan}"
        return {key: found for key, found in rendered("--set", values, "--set", network).items() if key[1] == "netclaim-network-status"}

    beside = "multusAnnotation.enabled=true,multusAnnotation.besideMultus=true"
    assert part(beside) == part(f"{beside},multusAnnotation.networkStatus=null") == own
    assert "--without-multus" in json.dumps(list(part("multusAnnotation.enabled=true").values()))
    assert not part("multusAnnotation.enabled=true,multusAnnotation.networkStatus=false")
    assert not part("multusAnnotation=null")  # as after helm upgrade --reuse-values
    text = json.dumps(list(part("multusAnnotation.enabled=true,driverName=net.example.com,namespace.name=devices").values()))
    assert "--network-status-driver=net.example.com" in text and DRIVER not in text and "kube-system" not in text


def test_image_in_the_plain_manifests_does_not_reach_the_chart(tmp_path):
    """The manual's commands for kubectl write an image into these files."""
    chart = shutil.copytree(K8S, tmp_path / "k8s")
    for path in chart.rglob("*.yaml"):
        path.write_text(path.read_text().replace("image: localhost/netclaim", "image: old.example.com/netclaim"))
    parts = "operator.enabled=true,names.enabled=true,multusAnnotation.enabled=true,networks[0].name=lan,networks[0].definitions={lan}"
    assert rendered("--set", parts, chart=chart) == rendered("--set", parts)


def test_packed_chart(tmp_path):
    result = run("helm", "package", K8S, "--destination", tmp_path)
    assert result.returncode == 0, result.stderr
    [archive] = tmp_path.glob("*.tgz")
    assert rendered(chart=archive) == rendered()


def test_values():
    objects = rendered("--set", "image.repository=example.com/netclaim,image.tag=2.0.1", "--set", "driverName=net.example.com",
                       "--set", "namespace.name=devices,namespace.create=true", "--set", "onePodPolicy=true,parametersPolicy=true,operator.enabled=true,names.enabled=true,ipamCni.enabled=true,ipamDhcp.enabled=true",
                       "--set", "managers.dummy=false", "--set", "kubeletDir=/var/lib/other", "--set",
                       "extraArgs.statd={--log-level=debug},extraArgs.netnsd={--log-level=warn}",
                       "--set-json", 'resources.netnsd={"limits":{"memory":"99Mi"}}', "--set-json", "tolerations=[]",
                       "--set-json", 'nodeSelector={"network":"fast"}')
    [of_cluster_id] = [rule for rule in objects["ClusterRole", "netclaim"]["rules"] if rule["resources"] == ["namespaces"]]
    assert of_cluster_id.pop("resourceNames") == ["kube-system"]
    text = json.dumps([found for key, found in objects.items() if key[0] != "CustomResourceDefinition"])
    assert DRIVER not in text and "kube-system" not in text and "/var/lib/kubelet" not in text
    assert ("Namespace", "devices") in objects and ("ValidatingAdmissionPolicy", "netclaim-one-pod") in objects
    assert ("ValidatingAdmissionPolicy", "netclaim-parameters") in objects
    [operatord] = objects["Deployment", "netclaim-operator"]["spec"]["template"]["spec"]["containers"]
    assert operatord["image"] == "example.com/netclaim:2.0.1"
    found = containers(objects)
    assert found.keys() == {"statd", "draplugind", "nrihookd", "netnsd", "dmgr-sriov", "dmgr-rxqueue", "dmgr-macvlan", "ipam-cni", "ipam-dhcp",
                            "netnsd-dhcp"}
    assert {container["image"] for container in found.values()} == {"example.com/netclaim:2.0.1"}
    assert found["statd"]["args"] == ["--node-name=$(NODE_NAME)", "--status-delay=5000", "--log-level=debug"]
    assert found["netnsd"]["args"][-1] == "--log-level=warn"
    assert found["netnsd"]["resources"] == {"limits": {"memory": "99Mi"}}
    pod = objects["DaemonSet", "netclaim"]["spec"]["template"]["spec"]
    assert {mount["name"] for container in pod["containers"] for mount in container["volumeMounts"]} == \
           {volume["name"] for volume in pod["volumes"]}
    assert pod["tolerations"] == [] and pod["nodeSelector"] == {"network": "fast"}


@pytest.mark.parametrize("seconds", ["0", "0.5", "30"])
def test_watch_interval(seconds):
    objects = rendered("--set-json", f"watchInterval={seconds}", "--set", "extraArgs.statd={--log-level=debug},monitoring.podMonitor.enabled=true",
                       "--api-versions", "monitoring.coreos.com/v1", "--api-versions", "monitoring.coreos.com/v1/PodMonitor")
    assert containers(objects)["statd"]["args"][-3:-1] == [f"--watch-interval={seconds}", "--log-level=debug"]


def test_networks(cluster, tmp_path):
    """The chart turns on what they need, and its templates name the classes that statctl prints."""
    networks = [{"name": "lan", "dhcp": True}, {"name": "1", "type": "sriov", "parent": "ens2f*", "vlan": 20, "parameters": {"interface": {"mtu": 9000}}}]
    values = {"networks": networks, "templateNamespaces": ["default"], "managers": {"sriov": False}, "nodeConfig": {"clusterSubnets": ["10.244.0.0/16"]}}
    (tmp_path / "values.json").write_text(json.dumps(values))
    objects = rendered("--values", tmp_path / "values.json")
    of_kind = {kind: [o for o in objects.values() if o["kind"] == kind] for kind in {o["kind"] for o in objects.values()}}
    assert {"dmgr-sriov", "ipam-dhcp"} <= set(containers(objects)) and "ipam-cni" not in containers(objects) and of_kind["Deployment"]
    [config] = of_kind["CiliumNetworkDriverClusterConfig"]
    assert config["spec"]["spec"]["networks"] == networks and config["spec"]["spec"]["clusterSubnets"]
    text = "\n".join(map(json.dumps, [config, *of_kind["ResourceClaimTemplate"]]))
    printed = subprocess.check_output([BUILD / "statctl", "check", "--strict", "--expand", "-o", "json", "-"], input=text, text=True)
    asked = [t["spec"]["spec"]["devices"]["requests"][0]["exactly"]["deviceClassName"] for t in of_kind["ResourceClaimTemplate"]]
    assert [found["metadata"]["name"] for found in json.loads(printed)["items"][1:]] == asked
    install_operator(cluster)
    for found in config, json.loads(printed)["items"][0]:
        stored = cluster.ok("POST", "/apis/cilium.io/v2alpha1/ciliumnetworkdriverclusterconfigs?dryRun=All&fieldValidation=Strict", found)
        assert stored["spec"]["spec"] | found["spec"]["spec"] == stored["spec"]["spec"]


def pods(*options):
    """Name -> spec, of all that the chart can start."""
    objects = rendered("--skip-tests=false", "--set", "operator.enabled=true,names.enabled=true", *options)
    found = {name: given["spec"] if kind == "Pod" else given["spec"]["template"]["spec"]
             for (kind, name), given in objects.items() if kind in ("Pod", "DaemonSet", "Deployment")}
    assert found.keys() == {"netclaim", "netclaim-operator", "netclaim-names", "netclaim-test"}
    return found


def test_pod_of_helm_test_has_the_node_selector():
    assert pods("--set", "nodeSelector.lan=a")["netclaim-test"]["nodeSelector"]["lan"] == "a"


@pytest.mark.parametrize(
    ("options", "has_it"),
    [
        ((), True),
        (("--set", "probesFromPods=false"), False),
        (("--api-versions", "security.openshift.io/v1"), False),
        (("--api-versions", "security.openshift.io/v1", "--set", "probesFromPods=true"), True),
    ],
)
def test_net_raw_of_netnsd(options, has_it):
    """An SCC from an earlier release would refuse the pods."""
    netnsd = containers(rendered(*options))["netnsd"]
    assert ("NET_RAW" in netnsd["securityContext"]["capabilities"]["add"]) == has_it


def test_pull_secrets():
    for pod in pods("--set", "imagePullSecrets[0].name=one,imagePullSecrets[1].name=two").values():
        assert pod["imagePullSecrets"] == [{"name": "one"}, {"name": "two"}]


@pytest.mark.parametrize("value,expected", [
    ('nodeSelector={"kubernetes.io/arch":"arm64"}', ["amd64", "arm64"]),
    ('image.architectures=["arm64"]', ["arm64"]),
    ("image.architectures=[]", None),
    ("image.architectures=null", None),  # as after helm upgrade --reuse-values
    ('nodeSelector={"kubernetes.io/arch":"ppc64le"}', ["ppc64le"]),
])
def test_architectures(value, expected):
    """The pod of `helm test` runs beside one of the DaemonSet."""
    found = pods("--set-json", value)
    term = {"matchExpressions": [{"key": "kubernetes.io/arch", "operator": "In", "values": expected}]}
    for name in ("netclaim", "netclaim-operator", "netclaim-names"):
        assert found[name].get("affinity", {}).get("nodeAffinity") == (
            expected and {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}})
    assert "podAntiAffinity" in found["netclaim-operator"]["affinity"]


@pytest.mark.parametrize("wrong,message", [
    ("imagePullSecrets={login}", "'/imagePullSecrets/0': got string, want object"),
    ("image.architectures={x86_64}", "'/image/architectures/0': 'x86_64' does not match"),
    ("managers.dumy=true", "'/managers': additional properties 'dumy' not allowed"),
    ("resources.stad.limits.memory=1Mi", "'/resources': additional properties 'stad' not allowed"),
    ("image.pullPolicy=Sometimes", "'/image/pullPolicy': value must be one of"),
    ("driverName=a_b", "'/driverName': 'a_b' does not match"),
    ("networks[0].name=a,networks[0].ingres=x", "additional properties 'ingres' not allowed"),
    ("networks[0].name=a,networks[0].ingress[0].port=80", "additional properties 'port' not allowed"),
    ("onePodPolicy=maybe", "'/onePodPolicy': got string, want null or boolean"),
    ("namespace.create=true", "namespace.create needs namespace.name"),
])
def test_wrong_value(wrong, message):
    result = run("helm", "template", K8S, "--kube-version", "1.34.0", "--set", wrong)
    assert result.returncode != 0 and message in result.stderr


def test_values_name_all_fields_of_a_network():
    network = json.loads((K8S / "values.schema.json").read_text())["properties"]["networks"]["items"]
    (version,) = documents("crds/ciliumnetworkdrivernodeconfigs.yaml")[0]["spec"]["versions"]
    spec = version["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
    assert list(network["properties"]) == sorted(spec["networks"]["items"]["properties"])


def test_values_name_all_containers():
    schema = json.loads((K8S / "values.schema.json").read_text())["properties"]
    names = [container["name"] for name in ("daemonset.yaml", "ipam-cni.yaml", "ipam-dhcp.yaml")
             for container in documents(name)[0]["spec"]["template"]["spec"]["containers"]]
    names.insert(0, "operatord")
    assert list(schema["resources"]["properties"]) == list(schema["extraArgs"]["properties"]) == names
    managers = [name.removeprefix("dmgr-") for name in names if name.startswith("dmgr-")]
    assert list(schema["managers"]["properties"]) == managers
    values = yaml.safe_load((K8S / "values.yaml").read_text())
    assert values["managers"] == dict.fromkeys(managers, True)
    assert re.search(r"By container \((.*)\)", (K8S / "values.yaml").read_text())[1] == ", ".join(names)
