# SPDX-License-Identifier: Apache-2.0
"""The chart's value monitoring."""

import json
import shutil
import subprocess

import pytest
import yaml

import controlplane
import servers
import stored
from helm_chart import each_helm, helm_path
from monitoring_files import DASHBOARD, MONITORING, RULES
from procs import ROOT, wait_for

K8S = ROOT / "k8s"
PARTS = "podMonitor", "alerts", "dashboard"
ON = {"enabled": True}
ALL = {"monitoring": dict.fromkeys(PARTS, ON)}
STATD, PROXY = ("DaemonSet", "netclaim"), ("DaemonSet", "netclaim-metrics")
CONFIG_MAP = "ConfigMap", "netclaim-dashboard"
LOOPBACK = "--metrics-address=127.0.0.1:9109"

pytestmark = each_helm


def run(helm, values, *arguments):
    argv = [helm_path(helm), *arguments, "--namespace=kube-system", "--values=-"]
    text = json.dumps(values)
    return subprocess.run(argv, input=text, capture_output=True, text=True, check=False)


def template(helm, values, chart=K8S):
    return run(helm, values, "template", "netclaim", chart, "--kube-version=1.34.0", "--skip-tests")


def by_name(text):
    return {(o["kind"], o["metadata"]["name"]): o for o in yaml.safe_load_all(text) if o}


def rendered(helm, values, chart=K8S):
    done = template(helm, values, chart)
    assert done.returncode == 0, done.stderr
    return by_name(done.stdout)


def pod_of(daemon_set):
    return daemon_set["spec"]["template"]["spec"]


def options_of(daemon_set):
    return pod_of(daemon_set)["containers"][0]["args"]


@pytest.mark.parametrize("part", PARTS)
def test_part_adds_its_file(helm, part):
    expected, found = rendered(helm, {}), rendered(helm, {"monitoring": {part: ON}})
    assert found != expected
    if part == "dashboard":
        config_map = found.pop(CONFIG_MAP)
        assert json.loads(config_map["data"]["netclaim.json"]) == DASHBOARD
        assert config_map["metadata"]["labels"]["grafana_dashboard"] == "1"
    else:
        expected |= by_name((MONITORING / f"{part.lower()}.yaml").read_text())
    if part == "podMonitor":
        options_of(expected[STATD]).append(LOOPBACK)
    assert found == expected


def test_monitors_find_their_ports(helm):
    found = rendered(helm, ALL | {"operator": ON})
    pods = [o["spec"]["template"] for o in found.values() if "template" in o.get("spec", ())]
    for name in "netclaim", "netclaim-operator":
        monitor = found["PodMonitor", name]["spec"]
        wanted = monitor["selector"]["matchLabels"].items()
        [pod] = [pod for pod in pods if wanted <= pod["metadata"]["labels"].items()]
        [container] = pod["spec"]["containers"]
        [port] = container["ports"]
        assert port["name"] == monitor["podMetricsEndpoints"][0]["port"]
        assert f":{port['containerPort']}" in " ".join(container["args"])
        assert pod["metadata"]["labels"][monitor["jobLabel"]] == name


def test_values(helm):
    labelled = ON | {"labels": {"release": "stack"}}
    proxy = {"interval": "15s", "proxyImage": "example.com/proxy:1", "proxyPort": 9200}
    sidecar = {"labels": {"grafana_dashboard": "yes"}, "annotations": {"folder": "Network"}}
    monitoring = {"podMonitor": labelled | proxy, "alerts": labelled}
    monitoring["dashboard"] = ON | sidecar | {"namespace": "grafana"}
    nodes = {"nodeSelector": {"fast": "yes"}, "tolerations": []}
    nodes |= {"image": {"architectures": ["arm64"]}, "imagePullSecrets": [{"name": "login"}]}
    found = rendered(helm, nodes | {"monitoring": monitoring, "namespace": {"name": "devices"}})

    monitors = [found["PodMonitor", name] for name in ("netclaim", "netclaim-operator")]
    rule = found["PrometheusRule", "netclaim"]
    assert rule["spec"] == RULES
    for metadata in (o["metadata"] for o in (*monitors, rule)):
        assert (metadata["namespace"], metadata["labels"]["release"]) == ("devices", "stack")
    assert {o["spec"]["podMetricsEndpoints"][0]["interval"] for o in monitors} == {"15s"}
    assert "kube-system" not in json.dumps([o for k, o in found.items() if "metrics" in k[1]])

    [container] = pod_of(found[PROXY])["containers"]
    assert container["image"] == "example.com/proxy:1"
    assert container["ports"][0]["containerPort"] == 9200
    assert "--secure-listen-address=:9200" in container["args"]
    for field in "nodeSelector", "tolerations", "affinity", "imagePullSecrets":
        assert pod_of(found[PROXY])[field] == pod_of(found[STATD])[field]

    metadata = found[CONFIG_MAP]["metadata"]
    assert (metadata["namespace"], metadata["annotations"]) == ("grafana", sidecar["annotations"])
    assert metadata["labels"]["grafana_dashboard"] == "yes"


@pytest.mark.parametrize(
    "given, added, upstream",
    [
        ("--metrics-traffic", [LOOPBACK], "127.0.0.1:9109"),
        (LOOPBACK, [], "127.0.0.1:9109"),
        ("--metrics-address=[::1]:9300", [], "[::1]:9300"),
        ("--metrics-address=[::]:9300", [], "127.0.0.1:9300"),
        ("--metrics-address=0.0.0.0:9300", [], "127.0.0.1:9300"),
    ],
)
def test_extra_args_stay(helm, given, added, upstream):
    found = rendered(helm, ALL | {"extraArgs": {"statd": [given]}})
    assert options_of(found[STATD])[2:] == [given, *added]
    assert f"--upstream=http://{upstream}/" in options_of(found[PROXY])


@pytest.mark.parametrize(
    "address, cure", [("unix:/run/netclaim/m", "Remove --metrics"), ("[::]:9110", "proxyPort")]
)
def test_address_that_the_proxy_cannot_use(helm, address, cure):
    values = {"extraArgs": {"statd": [f"--metrics-address={address}"]}}
    assert template(helm, values).returncode == 0
    assert cure in template(helm, values | ALL).stderr


@pytest.mark.parametrize("name", stored.names("values"))
def test_with_the_defaults_of_a_release(helm, name, tmp_path):
    """helm upgrade --reuse-values uses them in the place of this chart's."""
    chart = shutil.copytree(K8S, tmp_path / "chart")
    (chart / "values.yaml").write_text(json.dumps(stored.load(name)))
    assert PROXY not in rendered(helm, {}, chart)
    found, expected = rendered(helm, ALL, chart), rendered(helm, ALL)
    assert PROXY in found and options_of(found[STATD])[2:] == [LOOPBACK]
    for key in expected.keys() - rendered(helm, {}).keys():
        assert found[key] == expected[key]


def crd_of(kind):
    plural = f"{kind.lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {"group": "monitoring.coreos.com", "scope": "Namespaced"}
    spec["names"] = {"kind": kind, "plural": plural}
    spec["versions"] = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    head = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition"}
    return head | {"metadata": {"name": f"{plural}.monitoring.coreos.com"}, "spec": spec}


@pytest.fixture
def empty_cluster():
    if not servers.built_versions():
        pytest.skip("no servers of Kubernetes are built: make clustertest")
    with controlplane.Cluster() as running:
        yield running


def test_missing_crd_is_named(helm, empty_cluster, tmp_path):
    admin = empty_cluster.authority.client("admin", ["system:masters"])
    kubeconfig = empty_cluster.kubeconfig(tmp_path / "kubeconfig", certificate=admin)

    def refusal(part):
        argv = "install", "netclaim", K8S, "--dry-run=server", f"--kubeconfig={kubeconfig}"
        done = run(helm, {"monitoring": {part: ON}}, *argv)
        return done.stderr if done.returncode else ""

    assert not refusal("dashboard")
    for part, kind in ("podMonitor", "PodMonitor"), ("alerts", "PrometheusRule"):
        assert f"no CRD for the kind {kind}. Install the Prometheus Operator" in refusal(part)
        empty_cluster.apply(crd_of(kind))
        wait_for(lambda part=part: not refusal(part), 30, lambda part=part: refusal(part))
